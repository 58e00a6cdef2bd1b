//! Keeps a retry from repeating work that is already merged.

use std::collections::HashMap;

use super::{CHUNK, RetryReport};
use crate::client::Queue;
use crate::client::left_out::{LeftOut, LeftOutReason, TaskRef};
use crate::client::merge::inbox::Entry;
use crate::domain::merge::ResultState;
use crate::domain::status::Status;
use crate::domain::work::facts::{Location, MergeOutcome};
use crate::domain::work::state::{Decision, WorkReason, WorkState};
use crate::error::Error;

impl Queue {
    /// Skips failures that were merged or taken later, unless the user named them. Warns if any other task is already merged.
    pub(super) async fn skip_merged(
        &self,
        named: &[TaskRef],
        matched: &mut Vec<TaskRef>,
        report: &mut RetryReport,
    ) -> Result<(), Error> {
        let mut skipped = HashMap::new();
        let mut held = Vec::new();
        let mut taken = Vec::new();
        let chunks = named.chunks(CHUNK).map(|tasks| (tasks, true));
        for (tasks, is_named) in chunks.chain(matched.chunks(CHUNK).map(|tasks| (tasks, false))) {
            let entries = self.inbox_of(tasks.iter().map(|it| it.id.clone()).collect()).await?;
            let entries: HashMap<_, _> =
                entries.iter().map(|it| (&it.stored.task.id, it)).collect();
            for task in tasks {
                let Some(entry @ Entry { stored, result, git, .. }) = entries.get(&task.id) else {
                    continue;
                };
                let is_matched_failure =
                    !is_named && stored.task.state() != Some(Status::Completed);
                if is_matched_failure && let Some(error) = &git.error {
                    // It may have been merged or taken.
                    skipped.insert(task.id.clone(), LeftOutReason::GitFailed(error.clone()));
                } else if is_matched_failure && is_accepted(entry) {
                    skipped.insert(task.id.clone(), LeftOutReason::Merged);
                } else if result.state == ResultState::Merged {
                    held.push(task.clone());
                } else if result.state == ResultState::Taken {
                    taken.push(task.clone());
                }
            }
        }
        report.warnings.extend(TaskRef::list(&held).map(|names| {
            format!("warning: the merged branch has {names}; to replace that with the retry, discard the old result")
        }));
        report.warnings.extend(
            TaskRef::list(&taken)
                .map(|names| format!("warning: the base branch already has the work of {names}")),
        );
        for task in std::mem::take(matched) {
            match skipped.remove(&task.id) {
                Some(reason) => report.skipped.push(LeftOut::new(task, reason)),
                None => matched.push(task),
            }
        }
        Ok(())
    }
}

/// Whether the user has asked for the work of a failed task as it is.
fn is_accepted(entry: &Entry) -> bool {
    let Decision { state, reason } = entry.piece.decision;
    matches!(state, WorkState::Ready | WorkState::Taken)
        || matches!(reason, WorkReason::Merge | WorkReason::Repair)
        || entry.piece.facts.merge == MergeOutcome::Passed
            && entry.location() == Location::MergedBranch
}
