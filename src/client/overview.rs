//! What happens in the queue now, however long it is.

use std::collections::{BTreeMap, HashMap};

use super::Queue;
use super::listing::{ENDED, MOST_COUNTED, TaskFilter, TaskGroup};
use crate::domain::build::Build;
use crate::domain::erased::Sort;
use crate::domain::limit::used;
use crate::domain::status::Status;
use crate::domain::why::{Finding, SeenWorker};
use crate::error::Error;
use crate::store::ops::{
    PartOfDay, SeeCircumstances, count_ended, count_ready, list_builds, needing_attention,
    newest_tasks, part_of_day, ready_classes, ready_tasks, tasks_with_ids, waiting_needs,
};
use crate::store::{JsonText, Run};

/// A queue of so many tasks is listed task by task. A longer one is grouped by what the tasks need.
pub(super) const FEW: u32 = 8;
/// The most groups, and the most tasks of each other status.
pub(super) const MOST_LISTED: u32 = 20;

/// The state of the queue. Each count is the size of a [`TaskGroup`], up to [`MOST_COUNTED`].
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
    /// How many of them have failed or timed out, and have not been retried.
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

/// The waiting tasks of one status.
#[derive(Debug, Clone, Default, PartialEq)]
#[non_exhaustive]
pub struct Backlog {
    /// How many there are, up to [`MOST_COUNTED`].
    pub count: usize,
    /// Since when the oldest has had the status, in Unix seconds.
    pub since: Option<f64>,
    /// For each limit, how many of the tasks use it and since when the oldest of those has waited.
    pub limits: BTreeMap<String, (usize, f64)>,
}

impl Backlog {
    fn add(&mut self, count: usize, needs: Option<&JsonText>, since: f64) {
        self.count += count;
        self.since = Some(self.since.map_or(since, |oldest| oldest.min(since)));
        for name in used(needs.map_or("", |needs| needs.0.as_str())) {
            let (users, oldest) = self.limits.entry(name.to_owned()).or_insert((0, since));
            (*users, *oldest) = (*users + count, oldest.min(since));
        }
    }
}

/// The throughput of the queue in a period.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
#[non_exhaustive]
pub struct Activity {
    /// How many tasks completed, failed or timed out. Each status counts up to 5000.
    pub ended: usize,
    /// The median time in the queue of a sample of them, in seconds.
    pub median_wait: Option<f64>,
}

impl Queue {
    /// Reads the state of the queue.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn overview(&self, ended: u32) -> Result<Overview, Error> {
        let (mut running, mut interrupted) = self.running_and_interrupted().await?;
        let queued = self.count(&TaskFilter::Status(Status::Queued), FEW + 1).await?;
        let mut firsts = match queued <= FEW as usize {
            true => self.each(Status::Queued).await?,
            false => self.classes().await?,
        };
        firsts.extend(self.each(Status::WaitingDependency).await?);
        firsts.extend(self.each(Status::RetryWait).await?);
        let waiting = self.explained_groups(firsts).await?;
        let mut ends = Vec::new();
        for status in ENDED {
            ends.extend(self.read(newest_tasks(Some(status), ended)).await?);
        }
        let newest_first =
            |a: &Run, b: &Run| b.updated_at.unwrap_or(0.0).total_cmp(&a.updated_at.unwrap_or(0.0));
        ends.sort_with(newest_first);
        ends.truncate(ended as usize);
        let failed = self.list(&TaskFilter::Group(TaskGroup::Failed), None, ended).await?.tasks;
        let attention = self.read(needing_attention(self.window_start(), ended)).await?;
        for task in failed.into_iter().chain(self.read(tasks_with_ids(attention)).await?) {
            if ends.iter().all(|listed| listed.id != task.id) {
                ends.push(task);
            }
        }
        ends.sort_with(newest_first);
        // A task may have ended since the first read.
        for tasks in [&mut running, &mut interrupted] {
            tasks.retain(|task| ends.iter().all(|ended| ended.id != task.id));
        }
        Ok(Overview {
            workers: self.live_workers().await?,
            running,
            interrupted,
            waiting,
            waiting_count: self.count(&TaskFilter::Group(TaskGroup::Waiting), MOST_COUNTED).await?,
            ended: ends,
            ended_count: self.count(&TaskFilter::Group(TaskGroup::Ended), MOST_COUNTED).await?,
            failed_count: self.count(&TaskFilter::Group(TaskGroup::Failed), MOST_COUNTED).await?,
        })
    }

    /// Sums up the tasks with a status in which tasks wait.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn backlog(&self, status: Status) -> Result<Backlog, Error> {
        let mut backlog = Backlog::default();
        for (needs, since) in self.read(waiting_needs(status, MOST_COUNTED)).await? {
            backlog.add(1, needs.as_ref(), since);
        }
        // The head of a very long queue may lack all tasks of a limit.
        if status == Status::Queued && backlog.count >= MOST_COUNTED as usize {
            let mut classes = Backlog::default();
            for (count, first) in self.classes().await? {
                let since = first.updated_at.unwrap_or(first.created_at);
                classes.add(count, first.required_capabilities.as_ref(), since);
            }
            backlog.since = backlog.since.into_iter().chain(classes.since).reduce(f64::min);
            backlog.limits.extend(classes.limits);
        }
        Ok(backlog)
    }

    /// Returns the throughput between two times, in Unix seconds.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn activity(&self, from: f64, to: f64) -> Result<Activity, Error> {
        let PartOfDay { ended, mut waits } = self.read(part_of_day(from, to)).await?;
        waits.sort_with(f64::total_cmp);
        Ok(Activity { ended, median_wait: waits.get(waits.len() / 2).copied() })
    }

    /// Counts the tasks that ended with this status between two times, in Unix seconds, up to 5000.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn count_ended(&self, status: Status, from: f64, to: f64) -> Result<usize, Error> {
        if status.is_terminal() { self.read(count_ended(status, from, to)).await } else { Ok(0) }
    }

    /// Returns the version of each worker by its id. Workers of lionagi are left out.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn worker_builds(&self) -> Result<HashMap<String, Build>, Error> {
        self.read(list_builds()).await
    }

    /// The workers that live, as far as the store and the locks of this machine tell.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn live_workers(&self) -> Result<Vec<SeenWorker>, Error> {
        let seen = self.read(SeeCircumstances::default()).await?;
        let around = self.surroundings(&seen);
        let mut workers = around.workers.clone();
        workers.retain(|worker| worker.is_live(&around));
        Ok(workers)
    }

    /// Adds the findings to the size and the first task of each group.
    pub(super) async fn explained_groups(
        &self,
        firsts: Vec<(usize, Run)>,
    ) -> Result<Vec<Waiting>, Error> {
        let (counts, tasks): (Vec<usize>, Vec<Run>) = firsts.into_iter().unzip();
        let found = self.why_each(&tasks).await?;
        let waiting = counts.into_iter().zip(tasks).zip(found);
        Ok(waiting.map(|((count, first), found)| Waiting { count, first, found }).collect())
    }

    /// Each task with this status, the oldest first.
    async fn each(&self, status: Status) -> Result<Vec<(usize, Run)>, Error> {
        let newest = self.read(newest_tasks(Some(status), MOST_LISTED)).await?;
        Ok(newest.into_iter().rev().map(|task| (1, task)).collect())
    }

    /// The first task of each class of queued tasks, with the size of the class.
    async fn classes(&self) -> Result<Vec<(usize, Run)>, Error> {
        self.classes_where(|_| true).await
    }

    /// The classes whose first task is wanted.
    pub(super) async fn classes_where(
        &self,
        is_wanted: fn(&Run) -> bool,
    ) -> Result<Vec<(usize, Run)>, Error> {
        let mut firsts = Vec::new();
        let classes = self.read(ready_classes(String::new())).await?.rows;
        for class in classes {
            if firsts.len() == MOST_LISTED as usize {
                break;
            }
            let page = self.read(ready_tasks(class.clone(), None)).await?;
            let count = match page.next {
                None => page.rows.len(),
                Some(_) => self.read(count_ready(class, MOST_COUNTED)).await?,
            };
            if let Some(first) = page.rows.first() {
                match self.task(&first.id).await {
                    Ok(task) => firsts.extend(is_wanted(&task).then_some((count, task))),
                    // It was removed meanwhile.
                    Err(error) if error.is_not_found() => {}
                    Err(error) => return Err(error),
                }
            }
        }
        Ok(firsts)
    }
}
