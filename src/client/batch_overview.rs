//! The state of the queue, with one entry for each batch in place of its tasks.

use super::listing::{MOST_COUNTED, TaskFilter, TaskGroup};
use super::overview::{FEW, MOST_LISTED};
use super::{Overview, Queue, Waiting};
use crate::domain::batch::Batch;
use crate::domain::capability::BATCHES;
use crate::domain::erased::Sort;
use crate::domain::limit::used;
use crate::domain::status::Status;
use crate::domain::why::limits::of_limits;
use crate::domain::why::{Finding, TASK};
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::{Unbatched, unanswered_since, unbatched_ids};

/// The result of [`Queue::overview_with_batches`]. The counts of tasks stop at [`MOST_COUNTED`].
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct BatchOverview {
    /// The workers, and the lists and counts of the tasks outside batches. `interrupted` has those of batches too, last.
    pub tasks: Overview,
    /// The unfinished batches, oldest first, and then some that ended in the last 24 hours, newest first.
    pub batches: Vec<BatchState>,
    /// Whether some such batches are not listed.
    pub has_more_batches: bool,
    /// How many tasks are running, including those of batches.
    pub running_count: usize,
    /// As [`Overview::waiting_count`], including the tasks of batches.
    pub waiting_count: usize,
    /// As [`Overview::ended_count`], including the tasks of batches.
    pub ended_count: usize,
    /// As [`Overview::failed_count`], including the tasks of batches.
    pub failed_count: usize,
    /// Those of the failed tasks whose agents are waiting for a reply.
    pub question_count: usize,
    /// How many pieces of work of the last 24 hours [need their user](super::WorkState::NeedsYou).
    pub needs_you_count: usize,
    /// Those of the failed tasks that are plain commands. The state of its work stands for any other.
    pub plain_failed_count: usize,
}

/// A batch in a [`BatchOverview`].
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct BatchState {
    /// The batch and its progress.
    pub batch: Batch,
    /// Its waiting tasks, and why the first of them is waiting.
    pub waiting: Option<Waiting>,
}

impl BatchState {
    /// The findings that are worth showing beside its progress. While it has running tasks, those are the obstacles other than
    /// its own limit.
    pub fn findings(&self) -> Vec<Finding> {
        let Some(Waiting { first, found, .. }) = &self.waiting else { return Vec::new() };
        let needs = first.required_capabilities.as_ref().map_or("", |needs| &needs.0);
        let own = of_limits(used(needs), found)
            .find(|(name, _)| self.batch.limit.as_deref() == Some(name));
        let is_own = |finding: &Finding| own.is_some_and(|(_, own)| own == finding);
        let is_shown = |finding: &&Finding| {
            self.batch.counts.running == 0 || (finding.blocks && !is_own(finding))
        };
        found.iter().filter(is_shown).cloned().collect()
    }
}

impl Queue {
    /// As [`Queue::overview`], with one entry for each batch in place of its tasks. However large a batch is, it pushes no
    /// other task out of the lists. Up to `ended` ended batches are listed, and further ones if they have failures.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn overview_with_batches(&self, ended: u32) -> Result<BatchOverview, Error> {
        let mut seen = self.overview_by_status(ended).await?;
        for state in &mut seen.batches {
            self.tally_work(&mut state.batch).await?;
        }
        let (needs_you_count, failed_work) = self.count_needing_user(seen.failed_count).await?;
        seen.needs_you_count = needs_you_count;
        seen.plain_failed_count = seen.failed_count.saturating_sub(failed_work);
        Ok(seen)
    }

    /// The same without the states of work, so git is not asked.
    pub(super) async fn overview_by_status(&self, ended: u32) -> Result<BatchOverview, Error> {
        let mut batches = self.batches(Some(TaskGroup::WINDOW), MOST_LISTED + 1).await?;
        if batches.is_empty() {
            let tasks = self.overview(ended).await?;
            return Ok(BatchOverview {
                batches: Vec::new(),
                has_more_batches: false,
                running_count: tasks.running.len(),
                waiting_count: tasks.waiting_count,
                ended_count: tasks.ended_count,
                failed_count: tasks.failed_count,
                question_count: self.recent_questions(tasks.failed_count).await?,
                needs_you_count: 0,
                plain_failed_count: tasks.failed_count,
                tasks,
            });
        }
        let (found, mut ended_batches) = (batches.len(), 0);
        batches.truncate(MOST_LISTED as usize);
        batches.retain(|batch| {
            ended_batches += u32::from(batch.has_ended());
            !batch.has_ended() || ended_batches <= ended || batch.counts.open_failures() > 0
        });
        let (mut running, mut interrupted) = self.running_and_interrupted().await?;
        let running_count = running.len();
        running.retain(|task| !is_batched(task));
        interrupted.sort_on(is_batched);
        let count = async |group| self.count(&TaskFilter::Group(group), MOST_COUNTED).await;
        let failed_count = count(TaskGroup::Failed).await?;
        Ok(BatchOverview {
            has_more_batches: found > batches.len(),
            batches: self.batch_states(batches).await?,
            tasks: self.outside_batches(running, interrupted, ended).await?,
            running_count,
            waiting_count: count(TaskGroup::Waiting).await?,
            ended_count: count(TaskGroup::Ended).await?,
            failed_count,
            question_count: self.recent_questions(failed_count).await?,
            needs_you_count: 0,
            plain_failed_count: failed_count,
        })
    }

    /// Failures that are too many to count are not searched.
    async fn recent_questions(&self, failed_count: usize) -> Result<usize, Error> {
        if failed_count == 0 || failed_count >= MOST_COUNTED as usize {
            return Ok(0);
        }
        Ok(self.read(unanswered_since(self.window_start())).await?.len().min(failed_count))
    }

    /// Returns the first waiting task of a batch. Queued tasks come before those that wait for a time or a dependency.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn first_waiting(&self, batch: &Batch) -> Result<Option<Run>, Error> {
        if batch.counts.waiting == 0 {
            return Ok(None);
        }
        for status in [Status::Queued, Status::RetryWait, Status::WaitingDependency] {
            if let Some(first) = self.batch_tasks(batch, &[status], 0, 1).await?.pop() {
                return Ok(self.tasks_by_id(vec![first.task_id]).await?.pop());
            }
        }
        Ok(None)
    }

    pub(super) async fn batch_states(&self, batches: Vec<Batch>) -> Result<Vec<BatchState>, Error> {
        let mut firsts = Vec::new();
        for batch in &batches {
            firsts.push(self.first_waiting(batch).await?);
        }
        let tasks: Vec<Run> = firsts.iter().flatten().cloned().collect();
        let mut found = self.why_each(&tasks).await?.into_iter();
        let mut states = Vec::new();
        for (batch, first) in batches.into_iter().zip(firsts) {
            let mut waiting = first.map(|first| Waiting {
                count: batch.counts.waiting,
                first,
                found: found.next().unwrap_or_default(),
            });
            if let Some(waiting) = &mut waiting {
                self.trace_back(waiting, &batch).await?;
            }
            states.push(BatchState { batch, waiting });
        }
        Ok(states)
    }

    /// Prefers a task that waits for a quota or a backoff to one that only waits for another task.
    async fn trace_back(&self, waiting: &mut Waiting, batch: &Batch) -> Result<(), Error> {
        let obstacle = waiting.found.iter().find(|finding| finding.blocks);
        if obstacle.is_none_or(|finding| finding.check != TASK) {
            return Ok(());
        }
        let delayed = self.batch_tasks(batch, &[Status::RetryWait], 0, 1).await?;
        let delayed = self.tasks_by_id(delayed.into_iter().map(|it| it.task_id).collect()).await?;
        let groups = delayed.into_iter().map(|task| (waiting.count, task)).collect();
        if let Some(cause) = self.explained_groups(groups).await?.pop() {
            *waiting = cause;
        }
        Ok(())
    }

    async fn outside_batches(
        &self,
        mut running: Vec<Run>,
        mut interrupted: Vec<Run>,
        ended: u32,
    ) -> Result<Overview, Error> {
        let (mut waiting_count, queued) = self.unbatched(Unbatched::Queued, FEW).await?;
        let mut firsts = match waiting_count <= FEW as usize {
            true => queued.into_iter().map(|task| (1, task)).collect(),
            false => self.classes_where(|first| !is_batched(first)).await?,
        };
        for status in [Status::WaitingDependency, Status::RetryWait] {
            let (count, newest) = self.unbatched(Unbatched::With(status), MOST_LISTED).await?;
            waiting_count += count;
            firsts.extend(newest.into_iter().rev().map(|task| (1, task)));
        }
        let since = self.window_start();
        let (ended_count, mut ends) = self.unbatched(Unbatched::EndedSince(since), ended).await?;
        let (failed_count, failed) = self.unbatched(Unbatched::FailedSince(since), ended).await?;
        ends.extend(failed);
        ends.extend(self.unbatched(Unbatched::AttentionSince(since), ended).await?.1);
        let end = |task: &Run| task.updated_at.unwrap_or(0.0);
        ends.sort_with(|a, b| end(b).total_cmp(&end(a)).then_with(|| b.id.cmp(&a.id)));
        ends.dedup_by(|a, b| a.id == b.id);
        // A task may have ended since the first read.
        for tasks in [&mut running, &mut interrupted] {
            tasks.retain(|task| ends.iter().all(|ended| ended.id != task.id));
        }
        Ok(Overview {
            workers: self.live_workers().await?,
            running,
            interrupted,
            waiting: self.explained_groups(firsts).await?,
            waiting_count: waiting_count.min(MOST_COUNTED as usize),
            ended: ends,
            ended_count,
            failed_count,
        })
    }

    /// Counts the tasks, and reads the first `limit` of them.
    async fn unbatched(&self, tasks: Unbatched, limit: u32) -> Result<(usize, Vec<Run>), Error> {
        let mut ids = self.read(unbatched_ids(tasks, MOST_COUNTED)).await?;
        let count = ids.len();
        ids.truncate(limit as usize);
        Ok((count, self.tasks_by_id(ids).await?))
    }
}

/// Also true of a task whose retry has taken its place.
pub(super) fn is_batched(task: &Run) -> bool {
    task.required_capabilities.iter().any(|needs| needs.0.contains(&format!("\"{BATCHES}\"")))
}
