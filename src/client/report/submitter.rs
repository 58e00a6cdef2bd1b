//! The parts of a report that differ if it is about one submitter.

use indexmap::IndexMap;

use crate::client::batch_overview::is_batched;
use crate::client::overview::{FEW, MOST_LISTED};
use crate::client::{BatchOverview, MOST_COUNTED, Queue, TaskFilter, TaskGroup};
use crate::domain::submitter::SubmitterFilter;
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::count_waiting;

impl Queue {
    /// Reads the running and waiting tasks and the batches, and the exact number of waiting tasks.
    pub(super) async fn unfinished_of(
        &self,
        submitter: Option<&SubmitterFilter>,
    ) -> Result<(BatchOverview, usize), Error> {
        let mut seen = self.overview_by_status(0).await?;
        let Some(submitter) = submitter else {
            return Ok((seen, usize::try_from(self.read(count_waiting()).await?).unwrap_or(0)));
        };
        // The lists of the overview are short, so the tasks of others may have filled them.
        let mut batches = self.batches(Some(0.0), MOST_COUNTED).await?;
        batches.retain(|batch| submitter.matches(batch.submitter.as_deref()));
        batches.truncate(MOST_LISTED as usize);
        seen.batches = self.batch_states(batches).await?;

        let (mut running, mut interrupted) = self.running_and_interrupted().await?;
        for tasks in [&mut running, &mut interrupted] {
            self.keep_submitted(tasks, submitter).await?;
        }
        seen.running_count = running.len();
        running.retain(|task| !is_batched(task));
        (seen.tasks.running, seen.tasks.interrupted) = (running, interrupted);

        let filter = TaskFilter::Group(TaskGroup::Waiting).submitted_by(Some(submitter.clone()));
        let mut waiting = self.list(&filter, None, MOST_COUNTED).await?.tasks;
        waiting.retain(|task| !is_batched(task));
        seen.tasks.waiting = self.explained_groups(groups(waiting)).await?;
        Ok((seen, self.count(&filter, u32::MAX).await?))
    }

    /// Keeps the items whose task has this submitter, if one is given.
    pub(super) async fn only_of<T>(
        &self,
        submitter: Option<&SubmitterFilter>,
        mut items: Vec<T>,
        task_id: fn(&T) -> &String,
    ) -> Result<Vec<T>, Error> {
        if let Some(filter) = submitter {
            let submitters = self.submitters(items.iter().map(task_id).cloned().collect()).await?;
            items.retain(|item| filter.matches(submitters.get(task_id(item)).map(String::as_str)));
        }
        Ok(items)
    }
}

/// The size and the oldest task of each group of tasks that need the same. A few tasks each get a group. `tasks` are newest first.
fn groups(tasks: Vec<Run>) -> Vec<(usize, Run)> {
    let (are_few, mut groups) = (tasks.len() <= FEW as usize, IndexMap::new());
    for task in tasks.into_iter().rev() {
        let key = [
            are_few.then(|| task.id.clone()),
            Some(task.status.clone()),
            Some(task.action_kind.clone()),
            task.required_capabilities.as_ref().map(|needs| needs.0.clone()),
            task.execution_target.clone(),
            task.concurrency_key.clone(),
        ];
        groups.entry(key).or_insert((0, task)).0 += 1;
    }
    groups.into_values().take(MOST_LISTED as usize).collect()
}
