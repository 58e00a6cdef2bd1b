//! Pausing and resuming.

use std::collections::BTreeSet;
use std::time::Duration;

use super::left_out::{ChangeReport, LeftOutReason};
use super::selection::Selected;
use super::{Queue, Selection, sleep};
use crate::domain::pause::{Pause, Scope, TaskPause};
use crate::domain::transition::Principal;
use crate::error::Error;
use crate::store::ops::{
    PauseTasks, Paused, Resume, StorePause, list_pauses, task_pauses, writes_under_way,
};

/// Claims in progress are looked at every 5 ms, for 5 s at most. A longer transaction is no claim, or its worker is stopped.
const LOOK_EVERY: Duration = Duration::from_millis(5);
const LOOKS: usize = 1000;

impl Queue {
    /// Keeps all workers from starting tasks in this scope. Running tasks go on, and new ones are accepted.
    ///
    /// When this returns, claims that were in progress have finished.
    ///
    /// # Errors
    /// [`Error::Pause`] for a reason that no store can hold, [`Error::Store`] when the store cannot be written.
    ///
    /// ```
    /// # tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
    /// # use leasehold::Queue;
    /// use leasehold::internal::domain::{pause::Scope, transition::Principal};
    /// # let dir = tempfile::tempdir()?;
    /// # let queue = Queue::open(&format!("sqlite:{}", dir.path().join("queue.db").display()))?;
    /// let flows = Scope::kind("flow")?;
    /// queue.pause(flows.clone(), Principal::operator("ada"), Some("new model".into())).await?;
    /// assert_eq!(queue.pauses().await?[0].scope, flows);
    /// queue.resume(&flows).await?;
    /// # Ok::<_, Box<dyn std::error::Error>>(()) }).unwrap();
    /// ```
    pub async fn pause(
        &self,
        scope: Scope,
        by: Principal,
        reason: Option<String>,
    ) -> Result<Paused, Error> {
        let pause = StorePause(Pause::new(scope, self.shared.clock.now(), by, reason)?);
        let paused = self.write(pause).await?;
        let mut in_progress = self.read(writes_under_way()).await?;
        for _ in 0..LOOKS {
            if in_progress.is_empty() {
                break;
            }
            sleep(LOOK_EVERY).await;
            let now = self.read(writes_under_way()).await?;
            in_progress.retain(|transaction| now.contains(transaction));
        }
        Ok(paused)
    }

    /// Lifts the pause of exactly this scope, and returns the pause if there was one.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be written.
    pub async fn resume(&self, scope: &Scope) -> Result<Option<Pause>, Error> {
        Ok(self.write(Resume { scope: scope.clone() }).await?)
    }

    /// Lists the pauses: first that of the whole queue, then kinds, targets and hosts by name.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn pauses(&self) -> Result<Vec<Pause>, Error> {
        self.read(list_pauses()).await
    }

    /// Keeps the selected tasks from starting until [`Queue::resume_many`]. They keep their status and their place.
    ///
    /// The running tasks of a batch continue, but its further attempts and retries wait too. Tasks that were paused already are not
    /// reported.
    ///
    /// # Errors
    /// As [`Queue::select`] and [`Queue::pause`]. Nothing was paused then.
    pub async fn pause_many(
        &self,
        selection: &Selection,
        by: Principal,
        reason: Option<String>,
    ) -> Result<ChangeReport, Error> {
        let Pause { since, by, reason, .. } =
            Pause::new(Scope::Queue, self.shared.clock.now(), by, reason)?;
        self.set_paused(selection, Some((by, since, reason))).await
    }

    /// Lets the selected tasks start again, also one whose batch stays paused. Tasks that were not paused are not reported.
    ///
    /// # Errors
    /// As [`Queue::select`]. Nothing was resumed then.
    pub async fn resume_many(&self, selection: &Selection) -> Result<ChangeReport, Error> {
        // The name of a paused agent means its reply, once there is one.
        self.set_paused(&selection.with_turns(), None).await
    }

    /// Lists the paused tasks and batches, oldest pause first.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn task_pauses(&self) -> Result<Vec<TaskPause>, Error> {
        self.read(task_pauses(None)).await
    }

    async fn set_paused(
        &self,
        selection: &Selection,
        pause: Option<(Principal, f64, Option<String>)>,
    ) -> Result<ChangeReport, Error> {
        let (mut report, is_pause) = (ChangeReport::default(), pause.is_some());
        let tasks = self.select_unfinished(selection, &mut report).await?;
        let batch_of =
            |one: &Selected| one.of_batch.clone().filter(|_| selection.has_whole_batches());
        let batch_ids: BTreeSet<_> = tasks.iter().filter_map(batch_of).collect();
        let singles = || tasks.iter().filter(|one| batch_of(one).is_none());
        let operation = PauseTasks {
            task_ids: singles().map(|one| one.task.id.clone()).collect(),
            batch_ids: batch_ids.iter().map(|id| id.to_string()).collect(),
            pause,
            meter: self.meter.clone(),
        };
        let (changed, running) =
            self.meter.count(tasks.len(), self.write(operation), |done| done.0.len()).await?;
        for one in &tasks {
            if is_pause && running.contains(&one.task.id) {
                report.leave_out(one, LeftOutReason::Started);
            } else if changed.contains(&one.task.id) {
                report.changed.push(one.task.label());
            }
        }
        Ok(report)
    }
}
