//! The kinds of tasks that a worker can run.
//!
//! An *adapter* tells a worker how to run one kind of task. A worker claims only tasks of kinds that it has adapters for.

use std::collections::BTreeSet;

/// The kinds of ADR-0071. The kind `command` is accepted too if the operator allows a command.
pub const ACTION_KINDS: [&str; 7] =
    ["agent", "engine", "fanout", "flow", "flow_yaml", "play", "workflow"];
/// The kind that runs an allow-listed program.
pub const COMMAND: &str = "command";
/// The kind of tasks that run steps of other kinds, one after another.
pub const WORKFLOW: &str = "workflow";
/// Another name for the kind `play`, accepted at submission only.
pub const PLAY_ALIAS: &str = "playbook";
/// The longest name of a custom kind, in characters.
const MAX_NAME: usize = 64;

/// The kind that this name means. The alias `playbook` means `play`.
pub fn without_alias(kind: &str) -> &str {
    if kind == PLAY_ALIAS { "play" } else { kind }
}

/// The built-in kinds that run one program. These are all but `workflow`.
pub fn launched() -> impl Iterator<Item = &'static str> {
    ACTION_KINDS.into_iter().filter(|kind| *kind != WORKFLOW).chain([COMMAND])
}

/// The arguments that the built-in kinds know, except `workflow`.
pub const ARGUMENTS: [&str; 11] = [
    "action_prompt",
    "action_agent",
    "action_model",
    "action_project",
    "action_playbook",
    "action_playbook_args",
    "action_flow_yaml",
    "action_engine_options",
    "action_extra_args",
    "action_command",
    "action_command_args",
];

/// Whether the program `li` runs tasks of this kind.
pub fn need_li(kind: &str) -> bool {
    kind != COMMAND && launched().any(|launched| launched == kind)
}

/// A set of kinds.
///
/// ```
/// use leasehold::internal::domain::kinds::Kinds;
/// let kinds = Kinds::of(["agent", "thumbnail"]);
/// assert!(kinds.have("agent") && !kinds.have("workflow"));
/// assert!(Kinds::Any.have("workflow"));
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Kinds {
    /// All kinds. The functions of ADR-0071 need this, because their caller executes the tasks.
    Any,
    /// Only these kinds.
    Only(BTreeSet<String>),
}

impl Kinds {
    /// The set of these kinds.
    pub fn of<K: Into<String>>(kinds: impl IntoIterator<Item = K>) -> Kinds {
        Kinds::Only(kinds.into_iter().map(Into::into).collect())
    }

    /// Removes the kinds that need the program `li`.
    #[must_use]
    pub fn without_li(mut self) -> Kinds {
        if let Kinds::Only(kinds) = &mut self {
            kinds.retain(|kind| !need_li(kind));
        }
        self
    }

    /// Whether the set contains `kind`. A merge needs no adapter.
    pub fn have(&self, kind: &str) -> bool {
        match self {
            Kinds::Any => true,
            Kinds::Only(kinds) => kinds.contains(kind) || kind == super::merge::KIND,
        }
    }
}

/// Returns why `name` cannot name a custom kind, or `None` if it can.
///
/// ```
/// use leasehold::internal::domain::kinds::name_problem;
/// assert_eq!(name_problem("thumbnail"), None);
/// assert!(name_problem("agent").is_some() && name_problem("Thumb nail").is_some());
/// ```
pub fn name_problem(name: &str) -> Option<&'static str> {
    if name == PLAY_ALIAS || name == WORKFLOW || launched().any(|kind| kind == name) {
        return Some("it is a built-in kind: give the new kind another name");
    }
    let begins_well = name.starts_with(|c: char| c.is_ascii_lowercase());
    let fits = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_' || c == '-';
    match begins_well && name.chars().all(fits) && name.len() <= MAX_NAME {
        true => None,
        false => {
            Some("give 1 to 64 lower-case letters, digits, '_' and '-', beginning with a letter")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_custom_kinds_are_checked() {
        for name in ["a", "thumbnail", "render-3d", "x_1", &"a".repeat(64)] {
            assert_eq!(name_problem(name), None, "{name}");
        }
        for name in
            ["", "1a", "A", "a b", "é", "a.b", &"a".repeat(65), "command", "workflow", "playbook"]
        {
            assert!(name_problem(name).is_some(), "{name}");
        }
    }
}
