//! Submits an ended task again, as a new task. (Other queues call this a redrive.)

use std::collections::BTreeMap;
use std::fmt;

use thiserror::Error;

use super::settings::When;

/// What the new task does not copy from the old one.
#[derive(Clone, Default, PartialEq)]
pub struct NewTry {
    /// The idempotency key. A repeated retry with the same key returns the existing task.
    pub key: Option<String>,
    /// The start time, the expiry and the priority.
    pub when: When,
    /// Environment variables. They replace those of the old task.
    pub env: BTreeMap<String, String>,
}

impl fmt::Debug for NewTry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let NewTry { key, when, env } = self;
        // The values may be secrets.
        let env: Vec<&String> = env.keys().collect();
        f.debug_struct("NewTry").field("key", key).field("when", when).field("env", &env).finish()
    }
}

/// Why an ended task cannot be submitted again. Nothing was written.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum RedriveRefusal {
    /// The task has not ended.
    #[error("cannot retry task {id} while it is {status}: wait for it to end, or cancel it first")]
    NotEnded {
        /// The task.
        id: String,
        /// Its status.
        status: String,
    },
    /// A schedule created this task.
    #[error(
        "task {0} belongs to a schedule, which creates the next task itself: submit a new task instead"
    )]
    Scheduled(String),
    /// The task resumed a session of lionagi Studio.
    #[error("task {0} resumed a run of lionagi Studio: resume that run again in Studio")]
    StudioResume(String),
    /// The task waited for another one, which has failed.
    #[error(
        "cannot retry task {id}: its dependency {other} {}; {}",
        ended_in_words(status),
        if *status == REMOVED { "submit a new task instead" } else { "retry the dependency first" }
    )]
    OtherFailed {
        /// The task.
        id: String,
        /// The other task.
        other: String,
        /// Its status, or `removed` if it was removed without having completed.
        status: &'static str,
    },
    /// Somebody else has just retried the task.
    #[error("task {id} was already retried as {retry}: to run it once more, retry it by its id")]
    AlreadyRetried {
        /// The task.
        id: String,
        /// Its retry.
        retry: String,
    },
    /// The values of the task's environment variables were deleted from the store.
    #[error(
        "the values of the environment variables of task {id} were erased when it ended: set them again with{}",
        names.iter().map(|name| format!(" --env {name}=VALUE")).collect::<String>()
    )]
    VariablesRemoved {
        /// The task.
        id: String,
        /// The variables that must be set again.
        names: Vec<String>,
    },
    /// The caller's environment has other values than those that the task was given, and which were erased.
    #[error(
        "task {id} was given another value for {} than this shell has, and it was erased when the task ended: set it again with{}",
        differing.join(", "),
        names.iter().map(|name| format!(" --env {name}=VALUE")).collect::<String>()
    )]
    #[non_exhaustive]
    VariablesDiffer {
        /// The task.
        id: String,
        /// The variables with other values.
        differing: Vec<String>,
        /// All variables that must be set again.
        names: Vec<String>,
    },
    /// The stored task cannot be read.
    #[error("cannot retry task {id}: {what}; submit a new task instead")]
    Unreadable {
        /// The task.
        id: String,
        /// The problem.
        what: &'static str,
    },
}

/// Stands for the status of a dependency that no longer exists.
pub(crate) const REMOVED: &str = "removed";

/// Completes a sentence about a task with this final status: `failed`, `timed out`, `was cancelled`.
pub(crate) fn ended_in_words(status: &str) -> String {
    match status {
        "completed" | "failed" | "timed_out" => status.replace('_', " "),
        _ => format!("was {status}"),
    }
}
