//! Why a submitted task is refused.

use std::path::Path;

use thiserror::Error;

use super::{
    ACTION_KINDS, COMMAND, EXECUTION_TARGETS, PLAY_ALIAS, Place, Step, SubmitRules, workflow,
};
use crate::domain::tasks::allow::AllowList;
use crate::domain::tasks::idempotency_key::InvalidKey;
use crate::domain::tasks::workflow::PlanRefusal;
use crate::domain::text::json::MAX_DEPTH;
use crate::domain::text::nearest::hint;
use crate::domain::text::quote::{quoted, quoted_list, shell_word};

/// The rule that a submitted task breaks. Nothing was stored.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum SubmitRefusal {
    /// An idempotency key was given, but keys are not supported.
    #[error(
        "idempotency_key is not supported here: a repeated submit would insert a second task; leave the key out"
    )]
    IdempotencyKey,
    /// The idempotency key is not valid.
    #[error(transparent)]
    InvalidKey(#[from] InvalidKey),
    /// The kind is unknown.
    #[error(
        "unknown action_kind {given}: use one of {known} ('{PLAY_ALIAS}' means 'play'){hint}",
        hint = hint_for_kind(given)
    )]
    ActionKind {
        /// The value, quoted.
        given: String,
        /// The accepted names, sorted and quoted.
        known: String,
    },
    /// This execution target is unknown. It is already quoted.
    #[error(
        "unknown execution_target {0}: use one of {known}",
        known = quoted_list(EXECUTION_TARGETS)
    )]
    ExecutionTarget(String),
    /// The capabilities are not a list of non-empty strings.
    #[error("required_capabilities must be a list of non-empty strings, not {0}")]
    RequiredCapabilities(String),
    /// The arguments are not an object, but a value of this type.
    #[error("args must be a dict (a JSON object), not {0}")]
    Args(&'static str),
    /// The text is not strict JSON.
    #[error(
        "args are not valid JSON ({problem}); Out of range float values are not JSON compliant, so NaN and infinities are refused"
    )]
    NotJson {
        /// The parser's error.
        problem: String,
    },
    /// This number is too large for a double.
    #[error(
        "args hold the number {0}: Out of range float values are not JSON compliant; send it as a string"
    )]
    NumberOutOfRange(String),
    /// The arguments are nested too deeply to be read back.
    #[error(
        "args nest deeper than {MAX_DEPTH} levels: make them flatter, or send a part as a string"
    )]
    TooDeep,
    /// No built-in kind has this argument.
    #[error("there is no argument {key}: {hint}")]
    UnknownArgument {
        /// The name of the argument, quoted.
        key: String,
        /// What to use instead.
        hint: String,
    },
    /// The operator does not allow the command.
    #[error(
        "the command {given} is not allowed: allow it with --allow-command{}",
        alternatives(given, known)
    )]
    CommandNotAllowed {
        /// The value, quoted.
        given: String,
        /// The allowed commands, sorted and quoted.
        known: String,
    },
    /// The operator does not allow the program at this path.
    #[error(
        "the command {given} is not allowed{}: allow it with --allow-command {}{}",
        target.as_ref().map_or(String::new(), |target| format!(", since a link leads to {target}")),
        shell_word(entry),
        alternatives(given, known)
    )]
    PathNotAllowed {
        /// The value, quoted.
        given: String,
        /// The entry of the allow-list that would allow it.
        entry: Box<str>,
        /// Where a link leads it out of an allowed directory, quoted.
        target: Option<Box<str>>,
        /// The allowed commands, sorted and quoted.
        known: String,
    },
    /// The program has a relative path, and the task no directory.
    #[error(
        "the command {given} is a relative path, and the task has no directory: set cwd (--cwd), or give an absolute path"
    )]
    RelativeCommand {
        /// The value, quoted.
        given: String,
    },
    /// The steps of a workflow are not valid.
    #[error(transparent)]
    Plan(#[from] PlanRefusal),
    /// A step of a workflow breaks a rule.
    #[error("{place}: {refusal}")]
    Step {
        /// The step.
        place: String,
        /// The rule that the step breaks.
        refusal: Box<SubmitRefusal>,
    },
    /// This field is stored as text, but holds U+0000.
    #[error("{0} contains the character U+0000, which cannot be stored: remove it")]
    Nul(&'static str),
    /// A field is not a string.
    #[error("{field} must be a string or null, not {given}")]
    NotText {
        /// The field.
        field: &'static str,
        /// The type of the given value.
        given: &'static str,
    },
    /// The JSON object has an unknown field.
    #[error("unknown field {field}: {}", hint(field.trim_matches('\''), known.split(", ")))]
    UnknownField {
        /// The field, quoted.
        field: String,
        /// The known fields.
        known: &'static str,
    },
    /// A part of the task exceeds its size limit.
    #[error("{what} may have at most {max} bytes, not {bytes}: pass large data in a file")]
    TooLarge {
        /// The part.
        what: &'static str,
        /// Its size.
        bytes: usize,
        /// The limit.
        max: usize,
    },
    /// No worker could start the task, for this reason.
    #[error("{0}")]
    NeverStarts(String),
}

impl SubmitRefusal {
    /// A stable name of the broken rule, for programs.
    pub fn check(&self) -> &'static str {
        match self {
            SubmitRefusal::IdempotencyKey | SubmitRefusal::InvalidKey(_) => "idempotency_key",
            SubmitRefusal::ActionKind { .. } => "action_kind",
            SubmitRefusal::ExecutionTarget(_) => "execution_target",
            SubmitRefusal::RequiredCapabilities(_) => "required_capabilities",
            SubmitRefusal::Args(_) => "args",
            SubmitRefusal::NotJson { .. }
            | SubmitRefusal::NumberOutOfRange(_)
            | SubmitRefusal::TooDeep => "args_not_json",
            SubmitRefusal::UnknownArgument { .. } => "unknown_argument",
            SubmitRefusal::CommandNotAllowed { .. }
            | SubmitRefusal::PathNotAllowed { .. }
            | SubmitRefusal::RelativeCommand { .. } => "command_not_allowlisted",
            SubmitRefusal::Plan(_) => "workflow_plan",
            SubmitRefusal::Step { refusal, .. } => refusal.check(),
            SubmitRefusal::Nul(_) => "nul",
            SubmitRefusal::NotText { .. } => "not_text",
            SubmitRefusal::UnknownField { .. } => "unknown_field",
            SubmitRefusal::TooLarge { .. } => "too_large",
            SubmitRefusal::NeverStarts(_) => "never_starts",
        }
    }

    pub(crate) fn in_step(self, index: usize, step: &Step) -> SubmitRefusal {
        let place = Place { step: workflow::number(index), of: None, name: step.name.as_deref() };
        SubmitRefusal::Step { place: place.to_string(), refusal: Box::new(self) }
    }

    /// `given` is already quoted.
    pub(crate) fn kind(given: String, rules: Option<&SubmitRules>) -> SubmitRefusal {
        let command = rules.filter(|rules| !rules.allow_commands.is_empty()).map(|_| COMMAND);
        let own = rules.into_iter().flat_map(|rules| &rules.own_kinds).map(String::as_str);
        let mut names: Vec<_> =
            ACTION_KINDS.into_iter().chain(command).chain([PLAY_ALIAS]).chain(own).collect();
        names.sort_unstable();
        SubmitRefusal::ActionKind { given, known: quoted_list(names) }
    }

    pub(crate) fn command(given: &str, allow: &AllowList) -> SubmitRefusal {
        SubmitRefusal::CommandNotAllowed { given: quoted(given), known: known(allow) }
    }

    /// `path` is the absolute form of `given`.
    pub(crate) fn path(
        given: &str,
        path: &str,
        target: Option<&Path>,
        allow: &AllowList,
    ) -> SubmitRefusal {
        // Commas separate the entries of a list.
        let mut entries = Path::new(path).ancestors().filter_map(Path::to_str);
        let entry = entries.find(|entry| !entry.contains(',')).unwrap_or(path).into();
        let target = target.map(|target| quoted(&target.to_string_lossy()).into());
        SubmitRefusal::PathNotAllowed { given: quoted(given), entry, target, known: known(allow) }
    }
}

/// The entries that allow something, sorted and quoted.
fn known(allow: &AllowList) -> String {
    quoted_list(allow.names().filter(|entry| entry.starts_with('/') || !entry.contains('/')))
}

/// What to run instead of a refused command. Both arguments are quoted.
fn alternatives(given: &str, known: &str) -> String {
    match known {
        "" => String::new(),
        // A list with paths is meant to avoid `sh`.
        _ if given == "'sh'" && known.contains("'/") => format!(
            ", or use one of {known}; a command line runs in sh, and a list such as [\"./run.sh\", \"arg\"] does not"
        ),
        _ => format!(", or use one of {known}"),
    }
}

/// The library knows the coding agents only on request. `given` is quoted.
fn hint_for_kind(given: &str) -> &'static str {
    match given {
        "'claude'" | "'codex'" | "'gemini'" => {
            "; a Rust host allows this agent with `RuntimeConfig::allow_agents`, or in `Config::own_kinds`"
        }
        _ => "",
    }
}
