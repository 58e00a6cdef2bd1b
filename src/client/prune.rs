//! Removing tasks that have ended.

use std::io;
use std::time::{Duration, Instant};

use super::{Queue, sleep};
use crate::domain::pruning::Pruning;
use crate::error::Error;
use crate::off_thread::off_thread;
use crate::store::ops::{
    Prune, Pruned, START, ended_tasks, restart_log, settled_notifications, whole_history,
};
use crate::store::{HistoryEntry, Mode, Store, StoreError};

/// The longest pause after a transaction.
const LONGEST_PAUSE: Duration = Duration::from_millis(500);

/// What happens to the history of removed tasks.
#[non_exhaustive]
pub enum HistoryFate<'a> {
    /// The history stays in the store.
    Keep,
    /// The history is removed with the tasks.
    Drop,
    /// This function gets the history before it is removed, and returns when it is safe on disk. After a crash the same
    /// entries may come again.
    Archive(&'a mut (dyn FnMut(&[HistoryEntry]) -> io::Result<()> + Send)),
}

impl Queue {
    /// Removes tasks that ended long enough ago, with their settings, attempts and sent notifications. Idempotency keys
    /// stay taken. Tasks of schedules are never removed.
    ///
    /// Each transaction removes a few hundred tasks, so workers are not held up. After an interruption the same call goes
    /// on.
    ///
    /// # Errors
    /// [`Error::Prune`] if the choice makes no sense. [`Error::Archive`] and [`Error::Store`] stop half way.
    pub async fn prune(
        &self,
        pruning: &Pruning,
        mut history: HistoryFate<'_>,
    ) -> Result<Pruned, Error> {
        let mut removed = Pruned::default();
        let statuses = pruning.chosen()?;
        let period = f64::NEG_INFINITY..self.shared.clock.now() - pruning.older_than;
        let mut next = Some(START);
        while let Some(after) = next {
            let ended = ended_tasks(statuses.clone(), period.clone(), false, after);
            let page = self.read(ended).await?;
            next = page.next;
            let task_ids: Vec<String> = page.rows.into_iter().map(|(_, id)| id).collect();
            if task_ids.is_empty() {
                break;
            }
            let notification_ids = self.read(settled_notifications(task_ids.clone())).await?;
            let with_history = match &mut history {
                HistoryFate::Keep => false,
                HistoryFate::Drop => true,
                HistoryFate::Archive(archive) => {
                    let (task_ids, notification_ids) = (task_ids.clone(), notification_ids.clone());
                    let entries = self.read(whole_history(task_ids, notification_ids)).await?;
                    archive(&entries).map_err(|source| Error::Archive { source })?;
                    true
                }
            };
            let began = Instant::now();
            let step = self.remove_rows(Prune { task_ids, notification_ids, with_history }).await?;
            removed.tasks += step.tasks;
            removed.history += step.history;
            if next.is_some() {
                // Without a pause this loop would always get SQLite's lock first.
                sleep(began.elapsed().min(LONGEST_PAUSE)).await;
            }
        }
        Ok(removed)
    }

    /// Removes these tasks, if they have ended. Their history stays.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be written.
    #[doc(hidden)]
    pub async fn remove(&self, task_ids: Vec<String>) -> Result<Pruned, Error> {
        let notification_ids = self.read(settled_notifications(task_ids.clone())).await?;
        self.remove_rows(Prune { task_ids, notification_ids, with_history: false }).await
    }

    async fn remove_rows(&self, prune: Prune) -> Result<Pruned, Error> {
        let snapshots = self.snapshots(prune.task_ids.clone()).await?;
        let mut removed = Pruned::default();
        let (mut rest, mut size) = (&prune.task_ids[..], prune.task_ids.len());
        let mut is_log_restarted = false;
        while !rest.is_empty() {
            let (now, later) = rest.split_at(size.min(rest.len()));
            match self.write(Prune { task_ids: now.to_vec(), ..prune.clone() }).await {
                Ok(step) => {
                    removed.tasks += step.tasks;
                    removed.history += step.history;
                    (rest, is_log_restarted) = (later, false);
                }
                // Deleting takes space too. On a full disk each transaction must fit into the log that is there.
                Err(StoreError::Full { .. }) if !is_log_restarted => {
                    let url = self.url().clone();
                    // If this fails, so does the next write, with the better message.
                    let _ =
                        off_thread(move || Store::open(&url, Mode::Write)?.read(&restart_log()))
                            .await;
                    is_log_restarted = true;
                }
                Err(StoreError::Full { .. }) if now.len() > 1 => size = now.len() / 2,
                Err(error) => return Err(error.into()),
            }
        }
        self.release_paths(snapshots).await;
        Ok(removed)
    }

    /// Counts the tasks that [`Queue::prune`] would remove now.
    ///
    /// # Errors
    /// As [`Queue::prune`].
    pub async fn count_prunable(&self, pruning: &Pruning) -> Result<usize, Error> {
        let mut count = 0;
        self.for_each_prunable(pruning, |_| count += 1).await?;
        Ok(count)
    }

    /// Passes on the id of each task that [`Queue::prune`] would remove now.
    ///
    /// # Errors
    /// As [`Queue::prune`].
    #[doc(hidden)]
    pub async fn for_each_prunable(
        &self,
        pruning: &Pruning,
        mut each: impl FnMut(String),
    ) -> Result<(), Error> {
        let statuses = pruning.chosen()?;
        let period = f64::NEG_INFINITY..self.shared.clock.now() - pruning.older_than;
        let mut next = Some(START);
        while let Some(after) = next {
            let ended = ended_tasks(statuses.clone(), period.clone(), false, after);
            let page = self.read(ended).await?;
            page.rows.into_iter().for_each(|(_, id)| each(id));
            next = page.next;
        }
        Ok(())
    }
}
