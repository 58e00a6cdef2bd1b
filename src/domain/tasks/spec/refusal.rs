//! Why a spec is not a task.

use thiserror::Error;

use crate::domain::tasks::options::SettingsRefusal;
use crate::domain::tasks::task::SubmitRefusal;

/// Why a spec or its JSON text is not a task. Nothing was written.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum NewTaskRefusal {
    /// The text is not strict JSON, holds more than one value, or has an object with a repeated field.
    #[error("it is not valid JSON: {problem}")]
    NotJson {
        /// The parser's message.
        problem: String,
    },
    /// The text is JSON, but no object.
    #[error("a task is a JSON object, not {given}")]
    NoObject {
        /// The type of the JSON value.
        given: &'static str,
    },
    /// The spec has no command, agent or kind.
    #[error(
        "the task has nothing to run: give command, such as [\"make\"], agent with prompt, or action_kind with args"
    )]
    NothingToRun,
    /// A field has an invalid value.
    #[error("{field} cannot be {given}: {rule}")]
    Field {
        /// The field.
        field: &'static str,
        /// The value, or its type.
        given: String,
        /// What to give instead.
        rule: String,
    },
    /// The task breaks a rule.
    #[error(transparent)]
    Task(#[from] SubmitRefusal),
    /// A worker could not follow the settings.
    #[error(transparent)]
    Settings(#[from] SettingsRefusal),
}

impl NewTaskRefusal {
    /// A stable error code, for programs.
    pub fn code(&self) -> &'static str {
        match self {
            NewTaskRefusal::NotJson { .. } => "not_json",
            NewTaskRefusal::NoObject { .. } => "not_an_object",
            NewTaskRefusal::NothingToRun => "nothing_to_run",
            NewTaskRefusal::Field { field, .. } => field,
            NewTaskRefusal::Task(refusal) => refusal.check(),
            NewTaskRefusal::Settings(refusal) => refusal.setting,
        }
    }
}

/// Why a task cannot be changed. Nothing was written.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum EditRefusal {
    /// The task is running or has ended. This is its status.
    #[error("the task is {0}: only a task that has not started can be changed")]
    Started(String),
    /// A start time was given, but the task is not waiting for one.
    #[error("the task has no start time to change: cancel it and add it again with --after")]
    NoStartTime,
}

pub(super) fn invalid(
    field: &'static str,
    given: impl Into<String>,
    rule: impl Into<String>,
) -> NewTaskRefusal {
    NewTaskRefusal::Field { field, given: given.into(), rule: rule.into() }
}

pub(super) fn conflict(field: &'static str, other: &str) -> NewTaskRefusal {
    invalid(field, format!("combined with {other}"), "give only one of them")
}

/// Rejects the first field that is given, since it means nothing without `needed`.
pub(super) fn alone<const N: usize>(
    fields: [(&'static str, bool); N],
    needed: &str,
) -> Result<(), NewTaskRefusal> {
    match fields.into_iter().find(|(_, is_given)| *is_given) {
        Some((field, _)) => Err(invalid(field, "used alone", format!("give {needed} too"))),
        None => Ok(()),
    }
}

/// The parser's message without its line and column, which are those of a text that the user has not seen.
pub(super) fn without_position(error: &serde_json::Error) -> String {
    let mut message = error.to_string();
    message.truncate(message.rfind(" at line ").unwrap_or(message.len()));
    message
}
