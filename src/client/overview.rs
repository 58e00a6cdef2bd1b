//! What happens in the queue now, however long it is.

use super::Queue;
use crate::domain::status::Status;
use crate::domain::why::{Finding, SeenWorker};
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::{
    Group, SeeCircumstances, count_ready, count_tasks, find_task, needing_attention, newest_tasks,
    ready_classes, ready_tasks,
};

/// A queue of so many tasks is listed task by task. A longer one is grouped by what the tasks need.
const FEW: usize = 8;
/// The most groups, and the most tasks of each other status.
const MOST_LISTED: u32 = 20;
/// No count goes further.
pub const MOST_COUNTED: u32 = 10_000;
const DAY: f64 = 24.0 * 3600.0;
const ENDS: [Status; 5] =
    [Status::Completed, Status::Failed, Status::TimedOut, Status::Skipped, Status::Cancelled];

/// The state of the queue. No count is higher than [`MOST_COUNTED`].
#[derive(Debug, Clone)]
pub struct Overview {
    /// The workers that live.
    pub workers: Vec<SeenWorker>,
    /// The running tasks, the oldest first.
    pub running: Vec<Run>,
    /// The tasks with the status `running` whose processes are gone. They are not in `running`.
    pub interrupted: Vec<Run>,
    /// What waits. Together the groups may have fewer tasks than wait.
    pub waiting: Vec<Waiting>,
    /// How many tasks wait.
    pub waiting_count: usize,
    /// The newest ended tasks, and the newest of the last 24 hours that failed or need attention. The newest first.
    pub ended: Vec<Run>,
    /// How many tasks have ended in the last 24 hours.
    pub ended_count: usize,
    /// How many of them have failed.
    pub failed_count: usize,
}

/// Tasks that wait for the same.
#[derive(Debug, Clone)]
pub struct Waiting {
    /// How many there are.
    pub count: usize,
    /// The one that comes first.
    pub first: Run,
    /// Everything that decides when it starts.
    pub found: Vec<Finding>,
}

impl Queue {
    /// Reads the state of the queue.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn overview(&self, ended: u32) -> Result<Overview, Error> {
        let mut running = self.read(newest_tasks(Some(Status::Running), MOST_COUNTED)).await?;
        running.sort_by(|a, b| a.updated_at.unwrap_or(0.0).total_cmp(&b.updated_at.unwrap_or(0.0)));
        let queued = self.read(count_tasks(Group::Queued, MOST_COUNTED)).await?;
        let other = self.read(count_tasks(Group::Waiting, MOST_COUNTED)).await?;
        let mut firsts = match queued <= FEW {
            true => self.each(Status::Queued).await?,
            false => self.classes().await?,
        };
        firsts.extend(self.each(Status::WaitingDependency).await?);
        firsts.extend(self.each(Status::RetryWait).await?);
        let (counts, tasks): (Vec<usize>, Vec<Run>) = firsts.into_iter().unzip();
        let found = self.why_each(&tasks).await?;
        let waiting = counts.into_iter().zip(tasks).zip(found);
        let waiting = waiting.map(|((count, first), found)| Waiting { count, first, found });
        let since = self.shared.clock.now() - DAY;
        let mut ends = Vec::new();
        for status in ENDS {
            ends.extend(self.read(newest_tasks(Some(status), ended)).await?);
        }
        let newest_first =
            |a: &Run, b: &Run| b.updated_at.unwrap_or(0.0).total_cmp(&a.updated_at.unwrap_or(0.0));
        ends.sort_by(newest_first);
        let most = ended as usize;
        let older = ends.split_off(most.min(ends.len()));
        let has_failed = |task: &Run| {
            matches!(task.status.as_str(), "failed" | "timed_out") && task.updated_at >= Some(since)
        };
        ends.extend(older.into_iter().filter(has_failed).take(most));
        for id in self.read(needing_attention(since, ended)).await? {
            if ends.iter().all(|task| task.id != id) {
                ends.extend(self.read(find_task(id)).await?);
            }
        }
        ends.sort_by(newest_first);
        // One may have ended since the first look.
        running.retain(|task| ends.iter().all(|ended| ended.id != task.id));
        let gone = self.interrupted(&running).await?;
        let (interrupted, running) = running.into_iter().partition(|task| gone.contains(&task.id));
        Ok(Overview {
            workers: self.live_workers().await?,
            running,
            interrupted,
            waiting: waiting.collect(),
            waiting_count: (queued + other).min(MOST_COUNTED as usize),
            ended: ends,
            ended_count: self.read(count_tasks(Group::EndedSince(since), MOST_COUNTED)).await?,
            failed_count: self.read(count_tasks(Group::FailedSince(since), MOST_COUNTED)).await?,
        })
    }

    /// The workers that live, as far as the store and the locks of this machine tell.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn live_workers(&self) -> Result<Vec<SeenWorker>, Error> {
        let is_complete = self.is_complete();
        let seen =
            self.read(SeeCircumstances { is_complete, ..SeeCircumstances::default() }).await?;
        let around = self.surroundings(&seen);
        let mut workers = around.workers.clone();
        workers.retain(|worker| worker.is_live(&around));
        Ok(workers)
    }

    /// Each task with this status, the oldest first.
    async fn each(&self, status: Status) -> Result<Vec<(usize, Run)>, Error> {
        let newest = self.read(newest_tasks(Some(status), MOST_LISTED)).await?;
        Ok(newest.into_iter().rev().map(|task| (1, task)).collect())
    }

    /// The first task of each class of queued tasks, with the size of the class.
    async fn classes(&self) -> Result<Vec<(usize, Run)>, Error> {
        let mut firsts = Vec::new();
        let classes = self.read(ready_classes(String::new())).await?.rows;
        for class in classes.into_iter().take(MOST_LISTED as usize) {
            let page = self.read(ready_tasks(class.clone(), None)).await?;
            let count = match page.next {
                None => page.rows.len(),
                Some(_) => self.read(count_ready(class, MOST_COUNTED)).await?,
            };
            if let Some(first) = page.rows.first() {
                match self.task(&first.id).await {
                    Ok(task) => firsts.push((count, task)),
                    // It was removed meanwhile.
                    Err(error) if error.is_not_found() => {}
                    Err(error) => return Err(error),
                }
            }
        }
        Ok(firsts)
    }
}
