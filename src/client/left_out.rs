//! What an operation on many tasks has left out, and why.

use std::collections::HashSet;
use std::fmt;

use crate::domain::redrive::{REMOVED, RedriveRefusal, ended_in_words};
use crate::domain::status::Status;
use crate::error::Error;

/// How many tasks a sentence names.
const MAX_LISTED: usize = 20;

/// A task in a report. It is displayed as its name, or else as its id.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct TaskRef {
    /// The id of the task.
    pub id: String,
    /// Its name, if it has one.
    pub name: Option<String>,
}

impl TaskRef {
    /// Lists tasks for a sentence: `a, b, c`. A long list ends with how many more there are. Returns nothing for no tasks.
    pub fn list<'a>(tasks: impl IntoIterator<Item = &'a TaskRef>) -> Option<String> {
        // The turns of one piece of work share a name.
        let mut seen = HashSet::new();
        let mut tasks =
            tasks.into_iter().filter(|task| seen.insert(task.name.as_ref().unwrap_or(&task.id)));
        let names: Vec<String> = tasks.by_ref().take(MAX_LISTED).map(TaskRef::to_string).collect();
        (!names.is_empty()).then(|| match tasks.count() {
            0 => names.join(", "),
            more => format!("{} and {more} more", names.join(", ")),
        })
    }
}

impl fmt::Display for TaskRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name.as_ref().unwrap_or(&self.id))
    }
}

/// A task that an operation did not apply to.
#[derive(Debug)]
#[non_exhaustive]
pub struct LeftOut {
    /// The task.
    pub task: TaskRef,
    /// Why.
    pub reason: LeftOutReason,
}

impl LeftOut {
    pub(super) fn new(task: TaskRef, reason: LeftOutReason) -> LeftOut {
        LeftOut { task, reason }
    }
}

impl fmt::Display for LeftOut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.task, self.reason)
    }
}

/// What an edit, a pause or a resume of many tasks did.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct ChangeReport {
    /// The tasks that were changed.
    pub changed: Vec<TaskRef>,
    /// The tasks that were given by id or name and were not changed, and those for which the change is not valid.
    pub left_out: Vec<LeftOut>,
    /// The other unfinished tasks that matched, such as those that have started.
    pub skipped: Vec<LeftOut>,
    /// Likely mistakes in an edit, and the settings that it leaves unchanged.
    pub warnings: Vec<String>,
}

/// Why a task was left out.
#[derive(Debug)]
#[non_exhaustive]
pub enum LeftOutReason {
    /// It has already ended with this status.
    Ended(Status),
    /// It is waiting or running.
    Unfinished,
    /// It belongs to a batch, and has ended with this status, which is no failure.
    NoFailure(Status),
    /// It has this status, and does not meet the selection's conditions on status and time.
    NotSelected(String),
    /// It matches a pattern that also matches one's own tasks, and has this submitter. `None` if none was recorded.
    OtherSubmitter(Option<String>),
    /// It was removed meanwhile.
    Removed,
    /// It belongs to a schedule of lionagi.
    Scheduled,
    /// Its worktree is still on disk, in this directory.
    HasWorktree(String),
    /// An unfinished task builds on its branch.
    IsBase,
    /// It is a dependent whose expiry has passed.
    Expired,
    /// It also needs a task that did not complete, and comes back with that task's retry.
    DependencyFailed {
        /// The dependency, or its latest retry.
        task: TaskRef,
        /// How that ended. Nothing if it was removed.
        status: Option<Status>,
    },
    /// It needs this task, which was left out too.
    DependencyLeftOut(TaskRef),
    /// It would have to wait for a task that waits for it.
    Cycle,
    /// The operation failed for this task.
    Refused(Error),
    /// The store's answer was lost with the reason.
    Unknown,
    /// It belongs to the batch with this name, which has unfinished tasks.
    InRunningBatch(String),
    /// It belongs to the batch with this name, which has halted and can be resumed.
    InHaltedBatch(String),
    /// This task stays, and retrying it needs the other one or brings it back.
    NeededForRetry(TaskRef),
    /// It is a coding agent that is waiting for a reply.
    AwaitsReply,
    /// It is in the merged branch with this name, which the user has not taken.
    InMergedBranch(String),
    /// Its merge is unfinished, or has failed.
    NotMergedYet,
    /// It was discarded.
    Discarded,
    /// It is running.
    Started,
    /// It has results, and other tasks of the batch with this name stay.
    HasResults(String),
    /// It ran in a worker's own clone, and only the store has its branch.
    NotImported,
    /// It matches a pattern that also matches work in the current repository, and belongs to this other one.
    OtherRepository(String),
    /// It is a turn of work that the user has neither taken nor discarded.
    StillOpen,
    /// It did not complete, but its work was merged or taken since, or is in the merge queue.
    Merged,
    /// git has failed with this error, so nobody can tell whether its work is merged or taken.
    GitFailed(String),
    /// It was discarded in the last 30 days, so a merge can still bring it back.
    Restorable,
}

impl From<Error> for LeftOutReason {
    fn from(error: Error) -> LeftOutReason {
        LeftOutReason::Refused(error)
    }
}

impl fmt::Display for LeftOutReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ended(status) => write!(f, "already ended ({status})"),
            Self::Unfinished => f.write_str("still waiting or running"),
            Self::NoFailure(status) => {
                write!(
                    f,
                    "{status}, not failed; select such tasks by their status (--status {status})"
                )
            }
            Self::NotSelected(status) => {
                write!(f, "outside the selected status or time ({status})")
            }
            Self::OtherSubmitter(Some(name)) => {
                write!(f, "submitted by {name}; select them with --submitter {name}")
            }
            Self::OtherSubmitter(None) => {
                f.write_str("the submitter is unknown; include them with --submitter '*'")
            }
            Self::Removed => f.write_str("removed a moment ago"),
            Self::Scheduled => f.write_str("belongs to a schedule of lionagi"),
            Self::HasWorktree(path) => {
                write!(
                    f,
                    "its worktree is still in {path}; delete it with `leasehold prune --worktrees`"
                )
            }
            Self::IsBase => f.write_str("an unfinished task builds on its branch"),
            Self::InRunningBatch(name) => write!(f, "batch {name} has not finished"),
            Self::InHaltedBatch(name) => {
                write!(f, "batch {name} has halted; retry it, or remove the whole batch by name")
            }
            Self::NeededForRetry(task) => {
                write!(f, "needed for a retry of {task}; remove them together, or by name")
            }
            Self::AwaitsReply => f.write_str("waiting for a reply; answer or discard it"),
            Self::InMergedBranch(name) => write!(f, "it is in {name}, which you have not merged"),
            Self::GitFailed(error) => write!(f, "its repository cannot be read: {error}"),
            Self::Restorable => f.write_str("discarded, and kept for 30 days so that you can merge it again; or remove it by name"),
            Self::NotMergedYet => f.write_str("its merge has not completed; merge or discard it"),
            Self::Discarded => f.write_str("it was discarded; name it to retry it anyway"),
            Self::HasResults(name) => {
                write!(f, "batch {name} still needs the results; remove the whole batch by name")
            }
            Self::NotImported => f.write_str(
                "its branch is not imported; import it with `leasehold wait TASK` in your repository, or discard it",
            ),
            Self::OtherRepository(path) => write!(f, "queued in {path}; run the command there"),
            Self::StillOpen => {
                f.write_str("still open; merge or discard the work, or remove it by name")
            }
            Self::Merged => {
                f.write_str("its work is merged, being merged or taken; name it to retry it anyway")
            }
            Self::Started => f.write_str("already running"),
            Self::Expired => {
                f.write_str("its expiry has passed; retry it by itself to run it anyway")
            }
            Self::DependencyFailed { task, status: Some(status) } => {
                write!(f, "dependency {task} {}; retry that too", ended_in_words(status.as_str()))
            }
            Self::DependencyFailed { task, status: None } => {
                write!(f, "dependency {task} {} without having completed", ended_in_words(REMOVED))
            }
            Self::DependencyLeftOut(task) => write!(f, "dependency {task} was not retried"),
            Self::Cycle => f.write_str("it would wait for a task that waits for it"),
            // Without the id, so that the tasks of a batch share one message.
            Self::Refused(Error::Retry(
                RedriveRefusal::VariablesRemoved { names, .. }
                | RedriveRefusal::VariablesDiffer { names, .. },
            )) => {
                let flags: String = names.iter().map(|name| format!(" --env {name}=VALUE")).collect();
                write!(f, "its variables were erased when it ended: set them again with{flags}")
            }
            Self::Refused(error) => error.fmt(f),
            Self::Unknown => {
                f.write_str("the reason was lost with the connection; retry it by itself")
            }
        }
    }
}
