//! The one error of the public API.

mod codes;

use thiserror::Error;

pub use codes::ERROR_CODES;

use crate::domain::batch::{BatchRefusal, task_name};
use crate::domain::event::CursorRefusal;
use crate::domain::idempotency_key::IdempotencyKey;
use crate::domain::notation::{abridged, excerpt};
use crate::domain::pause::PauseRefusal;
use crate::domain::pruning::PruneRefusal;
use crate::domain::redrive::RedriveRefusal;
use crate::domain::schedule::ScheduleRefusal;
use crate::domain::settings::SettingsRefusal;
use crate::domain::spec::{EditRefusal, NewTaskRefusal};
use crate::domain::task::SubmitRefusal;
use crate::domain::transition::{Entity, TransitionRefusal, TransitionResult};
use crate::store::ops::{Rejected, Submit, Submitted};
use crate::store::{HostRefusal, StoreError};

/// Why a call failed. A conflict of two changes is not an error, but a [`TransitionResult`].
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum Error {
    /// The task is invalid. Nothing was written.
    #[error(transparent)]
    Submit(#[from] SubmitRefusal),
    /// The settings of the task are invalid. Nothing was written.
    #[error(transparent)]
    Settings(#[from] SettingsRefusal),
    /// The spec or the patch is invalid. Nothing was written.
    #[error(transparent)]
    Spec(#[from] NewTaskRefusal),
    /// The task cannot be changed. Nothing was written.
    #[error(transparent)]
    Edit(#[from] EditRefusal),
    /// The pause is invalid. Nothing was written.
    #[error(transparent)]
    Pause(#[from] PauseRefusal),
    /// The change of status is invalid. Nothing was written.
    #[error(transparent)]
    Transition(#[from] TransitionRefusal),
    /// A setting or an argument is invalid. Nothing was written.
    #[error(transparent)]
    Argument(#[from] InvalidArgument),
    /// The idempotency key belongs to a task with a different payload. Nothing was written.
    #[error(
        "the idempotency key {key:?} already belongs to the task {existing}, which has a different payload: give this task its own key, or leave the key out"
    )]
    KeyTaken {
        /// The key.
        key: String,
        /// The id of the task that has it.
        existing: String,
    },
    /// The task cannot be retried. Nothing was written.
    #[error(transparent)]
    Retry(#[from] RedriveRefusal),
    /// The request to remove tasks is invalid. Nothing was removed.
    #[error(transparent)]
    Prune(#[from] PruneRefusal),
    /// The archive cannot be written. The tasks that are not in the archive were not removed.
    #[error("cannot write to the archive, so the remaining tasks were not removed: {source}")]
    Archive {
        /// The cause.
        source: std::io::Error,
    },
    /// The log files of a task cannot be read.
    #[error("cannot read the task's output: {source}")]
    Output {
        /// The cause.
        source: std::io::Error,
    },
    /// The task would run in a checkout on a box, which could not be given the laptop's code.
    #[error("{source}; the task was not queued")]
    Checkout {
        /// What is in the way.
        source: std::io::Error,
    },
    /// Two different tasks of a batch have the same idempotency key. Nothing was written.
    #[error(
        "the idempotency key {key:?} already belongs to task {} of this batch, which has a different payload: give each task its own key",
        first + 1
    )]
    KeyTwice {
        /// The key.
        key: String,
        /// The index of the first task with the key.
        first: usize,
    },
    /// Some tasks of an atomic batch are refused. Nothing was written.
    #[error("{} of {of} tasks rejected; nothing was queued; task {}: {}",
        refused.len(), first_of(refused).0, first_of(refused).1)]
    Batch {
        /// The index of each refused task, and its error.
        refused: Vec<(usize, Error)>,
        /// The number of tasks in the batch.
        of: usize,
    },
    /// The parameters or the template of a batch are invalid. Nothing was written.
    #[error(transparent)]
    Template(#[from] BatchRefusal),
    /// The operation needs one task, and got a batch.
    #[error("{name} is a batch: name one of its tasks, such as {}", task_name(name, 1))]
    IsBatch {
        /// The name of the batch.
        name: String,
    },
    /// The connection of the host program cannot be used to submit. Nothing was written.
    #[error(transparent)]
    Host(#[from] HostRefusal),
    /// The idempotency key belongs to another change of the same task or notification. Nothing was written.
    #[error(
        "the idempotency key {key:?} already belongs to the transition {existing} of the {entity} {id}, which is a different change: give this change its own key"
    )]
    TransitionKeyTaken {
        /// The key.
        key: String,
        /// `schedule_run` or `dispatch`.
        entity: &'static str,
        /// The id of the task or notification.
        id: String,
        /// The id of the transition that has the key.
        existing: String,
    },
    /// The cursor of an event reader is invalid or too old.
    #[error(transparent)]
    Cursor(#[from] CursorRefusal),
    /// The id does not exist.
    #[error("there is no {entity} with the id {:?}: see `leasehold list`", excerpt(id))]
    NotFound {
        /// The kind of the missing thing, such as `task`.
        entity: &'static str,
        /// The id.
        id: String,
    },
    /// There is no limit with this name.
    #[error("there is no limit {:?}: {}", excerpt(name), match near {
        Some(near) => format!("did you mean {near}?"),
        None => format!("see `leasehold limit list`, or create it with `leasehold limit set {} 1`", excerpt(name)),
    })]
    NoLimit {
        /// The name.
        name: String,
        /// A similar name of an existing limit.
        near: Option<String>,
    },
    /// The schedule cannot be added or found. Nothing was written.
    #[error(transparent)]
    Schedule(#[from] ScheduleRefusal),
    /// A word names several tasks.
    #[error("{start:?} matches several tasks, such as {}: give more of the id", ids.join(", "))]
    Ambiguous {
        /// The word: a name, or the beginning of an id.
        start: String,
        /// Some of the ids.
        ids: Vec<String>,
    },
    /// The store cannot be used.
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl Error {
    /// Converts the result of a submit to the id of the task.
    pub(crate) fn or_id(submitted: Submitted, submit: &Submit) -> Result<String, Error> {
        match submitted {
            Submitted::New => Ok(submit.id.clone()),
            Submitted::Again(existing) => Ok(existing),
            Submitted::Taken(existing) => {
                let key = submit.spec.idempotency_key.as_ref();
                let key = key.map(|key| key.as_str().to_owned()).unwrap_or_default();
                Err(Error::KeyTaken { key, existing })
            }
        }
    }

    /// Converts the result of a status change.
    pub(crate) fn or_outcome<S>(
        changed: Result<TransitionResult<S>, Rejected>,
        (entity, id): (Entity, String),
        key: Option<&IdempotencyKey>,
    ) -> Result<TransitionResult<S>, Error> {
        changed.map_err(|rejected| match rejected {
            Rejected::Refused(refusal) => refusal.into(),
            Rejected::NotFound => Error::NotFound { entity: entity.as_str(), id },
            Rejected::KeyTaken(existing) => {
                let key = key.map(|key| key.as_str().to_owned()).unwrap_or_default();
                Error::TransitionKeyTaken { key, entity: entity.as_str(), id, existing }
            }
        })
    }

    /// Whether the request itself is invalid, so that it can never succeed.
    pub fn is_invalid(&self) -> bool {
        match self {
            Error::Submit(_)
            | Error::Settings(_)
            | Error::Spec(_)
            | Error::Pause(_)
            | Error::Transition(_)
            | Error::Argument(_)
            | Error::Template(_)
            | Error::IsBatch { .. }
            | Error::Prune(_) => true,
            Error::Store(error) => error.is_unencodable(),
            Error::Batch { refused, .. } => refused.iter().any(|(_, error)| error.is_invalid()),
            _ => false,
        }
    }

    /// Whether the id does not exist.
    pub fn is_not_found(&self) -> bool {
        matches!(self, Error::NotFound { .. })
    }

    /// Whether the same call may succeed a little later.
    pub fn is_retryable(&self) -> bool {
        match self {
            Error::Store(error) => error.is_retryable(),
            _ => false,
        }
    }

    /// A stable name, for programs.
    pub fn code(&self) -> &'static str {
        match self {
            Error::Submit(refusal) => refusal.check(),
            Error::Settings(refusal) => refusal.setting,
            Error::Spec(refusal) => refusal.code(),
            Error::Edit(EditRefusal::Started(_)) => "has_started",
            Error::Edit(EditRefusal::NoStartTime) => "no_start_time",
            Error::Pause(_) => "pause",
            Error::Transition(refusal) => refusal.category(),
            Error::Argument(_) => "argument",
            Error::KeyTaken { .. } | Error::KeyTwice { .. } | Error::TransitionKeyTaken { .. } => {
                "idempotency_conflict"
            }
            Error::Batch { .. } => "batch_refused",
            Error::Template(refusal) => refusal.code(),
            Error::IsBatch { .. } => "is_batch",
            Error::Host(HostRefusal::NoTransaction) => "no_transaction",
            Error::Host(HostRefusal::OtherStore { .. }) => "other_store",
            Error::Retry(RedriveRefusal::NotEnded { .. }) => "not_ended",
            Error::Retry(RedriveRefusal::Scheduled(_)) => "scheduled",
            Error::Retry(RedriveRefusal::StudioResume(_)) => "studio_resume",
            Error::Retry(
                RedriveRefusal::VariablesRemoved { .. } | RedriveRefusal::VariablesDiffer { .. },
            ) => "variables_removed",
            Error::Retry(RedriveRefusal::Unreadable { .. }) => "unreadable",
            Error::Retry(RedriveRefusal::OtherFailed { .. }) => "other_failed",
            Error::Retry(RedriveRefusal::AlreadyRetried { .. }) => "already_retried",
            Error::Prune(PruneRefusal::Age(_)) => "older_than",
            Error::Prune(PruneRefusal::NotAnEnd(_)) => "status",
            Error::Prune(PruneRefusal::Nothing) => "keep_failed",
            Error::Archive { .. } => "archive",
            Error::Output { .. } => "output",
            Error::Checkout { .. } => "checkout",
            Error::Cursor(CursorRefusal::Unknown { .. }) => "cursor_unknown",
            Error::Cursor(CursorRefusal::Removed { .. }) => "cursor_removed",
            Error::NotFound { .. } => "not_found",
            Error::NoLimit { .. } => "no_limit",
            Error::Schedule(_) => "schedule",
            Error::Ambiguous { .. } => "ambiguous",
            Error::Store(error) => error.code(),
        }
    }
}

/// The number of the first refused task, counted from 1, and its error.
fn first_of(refused: &[(usize, Error)]) -> (usize, String) {
    let first = refused.first();
    first.map_or_else(Default::default, |(index, error)| (index + 1, error.to_string()))
}

/// An invalid setting or argument. Nothing was written.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("{what} cannot be {}: {rule}", abridged(given))]
pub struct InvalidArgument {
    /// The name of the setting or argument.
    pub what: &'static str,
    /// Its value.
    pub given: String,
    /// The values that are allowed.
    pub rule: &'static str,
}
