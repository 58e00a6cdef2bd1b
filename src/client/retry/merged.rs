//! Keeps a retry from repeating work that is already merged.

use std::collections::{HashMap, HashSet};

use super::{CHUNK, RetryReport};
use crate::client::Queue;
use crate::client::left_out::{LeftOut, LeftOutReason, TaskRef};
use crate::client::merge::inbox::Entry;
use crate::domain::merge::{ResultState, TaskResult};
use crate::domain::status::Status;
use crate::error::Error;
use crate::store::ops::last_merges;

impl Queue {
    /// Skips failures that were merged later, unless the user named them. Warns if any other task is already merged.
    pub(super) async fn skip_merged(
        &self,
        named: &[TaskRef],
        matched: &mut Vec<TaskRef>,
        report: &mut RetryReport,
    ) -> Result<(), Error> {
        let (mut skipped, mut held, mut taken) = (HashSet::new(), Vec::new(), Vec::new());
        let chunks = named.chunks(CHUNK).map(|tasks| (tasks, true));
        for (tasks, is_named) in chunks.chain(matched.chunks(CHUNK).map(|tasks| (tasks, false))) {
            let merges =
                self.read(last_merges(tasks.iter().map(|it| it.id.clone()).collect())).await?;
            if merges.is_empty() {
                continue;
            }
            let entries = self.inbox_of(merges.into_keys().collect()).await?;
            let entries: HashMap<_, _> =
                entries.iter().map(|it| (&it.stored.task.id, it)).collect();
            for task in tasks {
                let Some(Entry { stored, result, .. }) = entries.get(&task.id) else { continue };
                if !is_named
                    && stored.task.state() != Some(Status::Completed)
                    && is_accepted(result)
                {
                    skipped.insert(task.id.clone());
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
        let skipped = matched.extract_if(.., |task| skipped.contains(&task.id));
        report.skipped.extend(skipped.map(|task| LeftOut::new(task, LeftOutReason::Merged)));
        Ok(())
    }
}

fn is_accepted(result: &TaskResult) -> bool {
    result.has_passed_merge || result.state == ResultState::Merging && !result.has_revert
}
