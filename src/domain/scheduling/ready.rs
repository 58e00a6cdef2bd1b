//! Classes of queued tasks: a worker may claim either all tasks of a class, or none.
//!
//! A class has one kind, command, target, capabilities and concurrency key. A claim pass checks each class once. So a
//! million tasks that this worker cannot claim cost no more than one.

use std::collections::HashSet;

use super::claim_plan::Offer;
use super::pause::Pauses;
use crate::domain::tasks::run::QueuedTask;
use crate::domain::tasks::task::COMMAND;

/// Separates the parts of a class name. Only the last part, the key, can contain this character itself.
const SEPARATOR: char = '\u{1f}';
/// Class names are truncated to this many characters, because PostgreSQL's indexes refuse long values.
pub const NAME_CHARS: usize = 600;

/// A class of queued tasks.
#[derive(Debug, Clone, PartialEq)]
pub struct ReadyClass {
    name: String,
    /// The id and the queue time of its first task, if they were read.
    head: Option<(String, Option<f64>)>,
}

impl ReadyClass {
    /// The class with this stored name.
    pub fn new(name: String) -> ReadyClass {
        ReadyClass { name, head: None }
    }

    /// The same class with its first task: the id, and the queue time in Unix seconds.
    #[must_use]
    pub fn beginning_with(self, id: String, queued_at: Option<f64>) -> ReadyClass {
        ReadyClass { head: Some((id, queued_at)), ..self }
    }

    /// The first task, if it was read. Not for [truncated](ReadyClass::is_cut) names.
    pub fn head(&self) -> Option<QueuedTask> {
        let (id, queued_at) = self.head.clone()?;
        Some(self.task(id, queued_at))
    }

    /// The stored name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Whether the name may be truncated. Truncated names can collide, so each task must be checked with [`may_claim`].
    pub fn is_cut(&self) -> bool {
        self.name.chars().count() >= NAME_CHARS
    }

    /// The kind and the command of the tasks. The command is empty for other kinds, and if the tasks name no command.
    fn kind_and_command(&self) -> (&str, &str) {
        let first = self.name.split(SEPARATOR).next().unwrap_or_default();
        match first.split_once(' ') {
            Some((COMMAND, command)) => (COMMAND, command),
            _ => (first, ""),
        }
    }

    /// The kind of the tasks.
    pub fn kind(&self) -> &str {
        self.kind_and_command().0
    }

    /// The stored capabilities of the tasks. They may be incomplete if the name is [truncated](ReadyClass::is_cut).
    pub(crate) fn needs(&self) -> Option<String> {
        self.task(String::new(), None).required_capabilities
    }

    /// Builds a task of this class from its name. Not for [truncated](ReadyClass::is_cut) names.
    pub fn task(&self, id: String, queued_at: Option<f64>) -> QueuedTask {
        let mut parts = self.name.splitn(4, SEPARATOR).skip(1);
        let mut part = || parts.next().filter(|part| !part.is_empty()).map(str::to_owned);
        // Each call returns the next part, so the order of the fields matters.
        QueuedTask {
            id,
            action_kind: self.kind().to_owned(),
            execution_target: part(),
            required_capabilities: part(),
            concurrency_key: part(),
            queued_at,
        }
    }

    /// Whether a worker with this offer may claim tasks of this class now.
    ///
    /// ```
    /// use leasehold::types::CapabilityClasses;
    /// use leasehold::internal::domain::claim_plan::Offer;
    /// use leasehold::internal::domain::pause::Pauses;
    /// use leasehold::internal::domain::ready::ReadyClass;
    ///
    /// let offer = Offer::new(&["gpu-exclusive".into()], &[], CapabilityClasses::default());
    /// let class = ReadyClass::new("agent\u{1f}host\u{1f}[\"gpu-exclusive\"]\u{1f}gpu-exclusive:here".into());
    /// let (free, busy) = (Default::default(), ["gpu-exclusive:here".to_owned()].into());
    /// assert!(class.is_claimable(&offer, &free, &Pauses::default()));
    /// assert!(!class.is_claimable(&offer, &busy, &Pauses::default()));
    /// ```
    pub fn is_claimable(&self, offer: &Offer, busy: &HashSet<String>, pauses: &Pauses) -> bool {
        let (_, command) = self.kind_and_command();
        let task = self.task(String::new(), None);
        let is_key_busy = busy.contains(task.concurrency_key.as_deref().unwrap_or_default());
        offer.allows(command, task.required_capabilities.as_deref())
            && (self.is_cut() || !is_key_busy && may_claim(&task, offer, pauses))
    }
}

/// Whether a worker with this offer may claim the task, if the task's concurrency key is free.
pub fn may_claim(task: &QueuedTask, offer: &Offer, pauses: &Pauses) -> bool {
    let target = task.execution_target.as_deref().unwrap_or_default();
    !pauses.hold(&task.action_kind, target) && offer.score(task).is_some()
}

#[cfg(test)]
mod tests {
    use super::super::pause::Scope;
    use super::*;
    use crate::domain::tasks::allow::AllowList;
    use crate::domain::tasks::capability::CapabilityClasses;
    use crate::domain::tasks::kinds::Kinds;

    fn class(parts: [&str; 4]) -> ReadyClass {
        ReadyClass::new(parts.join("\u{1f}"))
    }

    #[test]
    fn a_class_is_claimable_if_its_tasks_are() {
        let mut offer = Offer::new(&["a".into()], &[], CapabilityClasses::default());
        offer.kinds = Kinds::of(["agent"]);
        let is = |parts, pauses: &Pauses| {
            let busy = HashSet::from(["held".to_owned()]);
            class(parts).is_claimable(&offer, &busy, pauses)
        };
        let none = Pauses::default();
        for right in [
            ["agent", "host", "[]", ""],
            ["agent", "", "", ""],
            ["agent", "host", "null", ""],
            ["agent", "host", r#"["a"]"#, "free"],
            ["agent", "host", r#"["a"]"#, "held\u{1f}by whom"],
        ] {
            assert!(is(right, &none), "{right:?}");
        }
        for wrong in [
            ["flow", "host", "[]", ""],
            ["agent", "daytona", "[]", ""],
            ["agent", "host", r#"["b"]"#, ""],
            ["agent", "host", "no json", ""],
            ["agent", "host", "[]", "held"],
        ] {
            assert!(!is(wrong, &none), "{wrong:?}");
        }
        let paused = |scope| [scope].into_iter().collect::<Pauses>();
        let plain = ["agent", "host", "[]", ""];
        assert!(is(plain, &paused(Scope::kind("flow").unwrap())));
        assert!(!is(plain, &paused(Scope::kind("agent").unwrap())));
        assert!(!is(plain, &paused(Scope::target("host").unwrap())));
        assert!(!is(plain, &paused(Scope::Queue)));
    }

    #[test]
    fn a_class_of_commands_is_claimable_where_they_are_allowed() {
        let offer =
            |commands| Offer { commands, ..Offer::new(&[], &[], CapabilityClasses::default()) };
        let make = Some(AllowList::parse("make"));
        for (first, commands, is) in [
            ("command make", make.clone(), true),
            ("command rm", make.clone(), false),
            ("command rm", None, true),
            // An invalid name: the task is claimed and fails with an explanation.
            ("command /bin/rm", make.clone(), true),
            ("command ", make, true),
        ] {
            let class = class([first, "host", "[]", ""]);
            let found = class.is_claimable(&offer(commands), &HashSet::new(), &Pauses::default());
            assert_eq!(found, is, "{first}");
            assert_eq!(class.task("r".into(), None).action_kind, "command");
        }
    }

    #[test]
    fn a_truncated_class_is_always_claimable() {
        let (offer, none) = (Offer::new(&[], &[], CapabilityClasses::default()), HashSet::new());
        let long = class(["agent", "host", &"é".repeat(NAME_CHARS), ""]).name;
        let cut: String = long.chars().take(NAME_CHARS).collect();
        assert!(ReadyClass::new(cut.clone()).is_claimable(&offer, &none, &Pauses::default()));
        let whole = ReadyClass::new(cut.chars().skip(1).collect());
        assert!(!whole.is_claimable(&offer, &none, &Pauses::default()));
    }
}
