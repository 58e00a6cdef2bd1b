//! Pauses of the whole queue, of a kind, of an execution target, of a host, or of single tasks and batches.
//!
//! No worker on the store claims a paused task. Running tasks go on, and new tasks can still be submitted.

use std::collections::{BTreeSet, HashSet};
use std::fmt;

use thiserror::Error;

use super::host_name::HostName;
use crate::domain::tasks::kinds::{ACTION_KINDS, COMMAND, without_alias};
use crate::domain::tasks::task::EXECUTION_TARGETS;
use crate::domain::tasks::transition::Principal;

/// What can be paused.
///
/// ```
/// use leasehold::types::Scope;
/// assert_eq!(Scope::kind("playbook").unwrap(), Scope::Kind("play".into()));
/// assert!(Scope::target("moon").is_err());
/// assert_eq!(Scope::Queue.to_string(), "the whole queue");
/// ```
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Scope {
    /// All tasks.
    Queue,
    /// The tasks of one kind.
    Kind(String),
    /// The tasks with one execution target.
    Target(String),
    /// The workers of one host. Other hosts may still run any task.
    Host(HostName),
    /// The tasks from `todo` that need an agent's sandbox, on one host. A worker stores this pause when that sandbox is broken.
    Todo(HostName),
}

/// Why a pause is refused. Nothing was written.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum PauseRefusal {
    /// No task has such a kind or target.
    #[error("no task has the {what} {given:?}: use one of {known}")]
    Unknown {
        /// `kind` or `target`.
        what: &'static str,
        /// The given value.
        given: String,
        /// The known names.
        known: String,
    },
    /// The `reason` or the `actor` contains U+0000, which PostgreSQL's `text` cannot hold.
    #[error("the {0} of a pause contains the character U+0000: remove it")]
    Nul(&'static str),
}

impl Scope {
    /// The scope of a kind. The alias `playbook` is accepted too.
    ///
    /// # Errors
    /// [`PauseRefusal::Unknown`] for an unknown kind, whose pause would have no effect.
    pub fn kind(name: &str) -> Result<Scope, PauseRefusal> {
        one_of("kind", without_alias(name), [&ACTION_KINDS[..], &[COMMAND]].concat())
            .map(Scope::Kind)
    }

    /// The scope of an execution target.
    ///
    /// # Errors
    /// [`PauseRefusal::Unknown`] for an unknown target.
    pub fn target(name: &str) -> Result<Scope, PauseRefusal> {
        one_of("target", name, EXECUTION_TARGETS.to_vec()).map(Scope::Target)
    }

    /// The scope with this [word](Scope::word) and [value](Scope::value).
    pub fn parse(word: &str, value: &str) -> Option<Scope> {
        match word {
            "queue" => Some(Scope::Queue),
            "kind" => Some(Scope::Kind(value.into())),
            "target" => Some(Scope::Target(value.into())),
            "host" => value.parse().ok().map(Scope::Host),
            "todo" => value.parse().ok().map(Scope::Todo),
            _ => None,
        }
    }

    /// The name of this type of scope.
    pub const fn word(&self) -> &'static str {
        match self {
            Scope::Queue => "queue",
            Scope::Kind(_) => "kind",
            Scope::Target(_) => "target",
            Scope::Host(_) => "host",
            Scope::Todo(_) => "todo",
        }
    }

    /// The kind, the target or the host. Empty for the whole queue.
    pub fn value(&self) -> &str {
        match self {
            Scope::Queue => "",
            Scope::Kind(value) | Scope::Target(value) => value,
            Scope::Host(name) | Scope::Todo(name) => name.as_str(),
        }
    }

    /// Whether the scope contains tasks of this kind and target.
    pub fn has(&self, kind: &str, target: &str) -> bool {
        match self {
            Scope::Queue => true,
            Scope::Kind(paused) => paused == kind,
            Scope::Target(paused) => paused == target,
            Scope::Host(_) | Scope::Todo(_) => false,
        }
    }

    /// Whether this is the host of a worker with these capabilities.
    pub(crate) fn stops(&self, capabilities: &HashSet<String>) -> bool {
        matches!(self, Scope::Host(name) if capabilities.contains(&name.token()))
    }

    /// Whether these are the tasks from `todo` on the host of a worker with these capabilities.
    pub(crate) fn stops_todo(&self, capabilities: &HashSet<String>) -> bool {
        matches!(self, Scope::Todo(name) if capabilities.contains(&name.token()))
    }
}

fn one_of(
    what: &'static str,
    name: &str,
    mut known: Vec<&'static str>,
) -> Result<String, PauseRefusal> {
    if known.contains(&name) {
        return Ok(name.into());
    }
    known.sort_unstable();
    Err(PauseRefusal::Unknown { what, given: name.into(), known: known.join(", ") })
}

impl fmt::Display for Scope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Scope::Queue => f.write_str("the whole queue"),
            Scope::Kind(kind) => write!(f, "the kind {kind:?}"),
            Scope::Target(target) => write!(f, "the target {target:?}"),
            Scope::Host(name) => write!(f, "the host {name}"),
            Scope::Todo(name) => write!(f, "the tasks from todo on {name}"),
        }
    }
}

/// A stored pause.
#[derive(Debug, Clone, PartialEq)]
pub struct Pause {
    /// What is paused.
    pub scope: Scope,
    /// When it began, in Unix seconds.
    pub since: f64,
    /// Who paused it.
    pub by: Principal,
    /// Why, as that person wrote it.
    pub reason: Option<String>,
}

impl Pause {
    /// Creates a pause.
    ///
    /// # Errors
    /// [`PauseRefusal::Nul`] if a text contains U+0000.
    pub fn new(
        scope: Scope,
        since: f64,
        by: Principal,
        reason: Option<String>,
    ) -> Result<Pause, PauseRefusal> {
        for (what, text) in [("reason", reason.as_ref()), ("actor", Some(&by.id))] {
            if text.is_some_and(|text| text.contains('\0')) {
                return Err(PauseRefusal::Nul(what));
            }
        }
        Ok(Pause { scope, since, by, reason })
    }

    /// For a pause of [`Scope::Todo`]: what waits, why, and the command that resumes it.
    pub fn of_todo_in_words(&self) -> Option<String> {
        let Scope::Todo(host) = &self.scope else { return None };
        let reason = self.reason.as_ref().map_or(String::new(), |reason| format!(": {reason}"));
        Some(format!(
            "{} are paused{reason}. To try again, run `leasehold resume --host {host}`",
            self.scope
        ))
    }
}

/// The pause of one task or batch.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub struct TaskPause {
    /// The id of the task or the batch.
    pub id: String,
    /// Its name, if it has one.
    pub name: Option<String>,
    /// Whether it is a batch.
    pub is_batch: bool,
    /// When the pause began, in Unix seconds.
    pub since: f64,
    /// Who paused it.
    pub by: Principal,
    /// Why, as that person wrote it.
    pub reason: Option<String>,
}

impl TaskPause {
    /// The name, or else the id.
    pub fn label(&self) -> &str {
        self.name.as_ref().unwrap_or(&self.id)
    }

    /// `batch` or `task`.
    pub fn noun(&self) -> &'static str {
        if self.is_batch { "batch" } else { "task" }
    }
}

impl fmt::Display for TaskPause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the {} {}", self.noun(), self.label())
    }
}

/// All scopes that are paused.
///
/// ```
/// use leasehold::internal::domain::pause::{Pauses, Scope};
/// let pauses: Pauses = [Scope::Kind("flow".into())].into_iter().collect();
/// assert!(pauses.hold("flow", "host") && !pauses.hold("agent", "host"));
/// ```
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Pauses(BTreeSet<Scope>);

impl FromIterator<Scope> for Pauses {
    fn from_iter<I: IntoIterator<Item = Scope>>(scopes: I) -> Pauses {
        Pauses(scopes.into_iter().collect())
    }
}

impl Pauses {
    /// Whether the whole queue is paused.
    pub fn are_of_all(&self) -> bool {
        self.0.contains(&Scope::Queue)
    }

    /// The pauses as they affect a worker with these capabilities. To it, a pause of its host is one of the whole queue.
    pub(crate) fn for_worker(&self, capabilities: &HashSet<String>) -> Pauses {
        let own =
            |scope: &Scope| if scope.stops(capabilities) { Scope::Queue } else { scope.clone() };
        self.0.iter().map(own).collect()
    }

    /// Whether a worker with these capabilities must leave the tasks from `todo` queued.
    pub(crate) fn hold_todo(&self, capabilities: &HashSet<String>) -> bool {
        self.0.iter().any(|scope| scope.stops_todo(capabilities))
    }

    /// Whether tasks of this kind and target are paused.
    pub fn hold(&self, kind: &str, target: &str) -> bool {
        self.0.iter().any(|scope| scope.has(kind, target))
    }

    /// The paused scopes.
    pub fn scopes(&self) -> impl Iterator<Item = &Scope> {
        self.0.iter()
    }
}

impl fmt::Display for Pauses {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words: Vec<String> = self.0.iter().map(Scope::to_string).collect();
        f.write_str(if words.is_empty() { "nothing" } else { "" })?;
        f.write_str(&words.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kind(name: &str) -> Scope {
        Scope::kind(name).unwrap()
    }

    #[test]
    fn unknown_scopes_and_nul_are_refused() {
        assert_eq!(kind("command"), Scope::Kind("command".into()));
        let error = Scope::kind("agnet").unwrap_err().to_string();
        assert!(error.starts_with("no task has the kind \"agnet\": use one of agent, command, "));
        assert!(Scope::target("Host").is_err());
        let by = Principal::operator("ada");
        assert!(Pause::new(Scope::Queue, 1.0, by.clone(), Some("a\0".into())).is_err());
        assert!(Pause::new(Scope::Queue, 1.0, Principal::operator("\0"), None).is_err());
        assert!(Pause::new(Scope::Queue, 1.0, by, None).is_ok());
    }

    #[test]
    fn stored_scopes_read_back_the_same() {
        let host = Scope::Host("vm".parse().unwrap());
        let todo = Scope::Todo("vm".parse().unwrap());
        for scope in [Scope::Queue, kind("flow"), Scope::target("host").unwrap(), host, todo] {
            assert_eq!(Scope::parse(scope.word(), scope.value()), Some(scope));
        }
        assert_eq!(Scope::parse("rack", "vm"), None);
    }

    #[test]
    fn pauses_hold_only_their_own_tasks() {
        let none = Pauses::default();
        let flows: Pauses = [kind("flow")].into_iter().collect();
        let more: Pauses = [kind("flow"), Scope::Target("host".into())].into_iter().collect();
        let all: Pauses = [Scope::Queue].into_iter().collect();
        assert!(!none.hold("flow", "") && flows.hold("flow", "") && !flows.hold("play", "host"));
        assert!(more.hold("play", "host") && !more.hold("play", "") && all.hold("x", ""));
        assert_eq!(more.to_string(), "the kind \"flow\", the target \"host\"");
        assert_eq!(none.to_string(), "nothing");
    }
}
