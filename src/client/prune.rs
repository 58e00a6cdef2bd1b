//! Removing tasks that have ended.

use std::io;
use std::time::{Duration, Instant};

use super::{Queue, sleep};
use crate::domain::pruning::Pruning;
use crate::error::Error;
use crate::store::HistoryEntry;
use crate::store::ops::{Prune, Pruned, START, ended_tasks, settled_notifications, whole_history};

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
        let pruned = self.write(prune).await?;
        self.release_paths(snapshots).await;
        Ok(pruned)
    }

    /// Counts the tasks that [`Queue::prune`] would remove now.
    ///
    /// # Errors
    /// As [`Queue::prune`].
    pub async fn count_prunable(&self, pruning: &Pruning) -> Result<usize, Error> {
        let statuses = pruning.chosen()?;
        let period = f64::NEG_INFINITY..self.shared.clock.now() - pruning.older_than;
        let (mut count, mut next) = (0, Some(START));
        while let Some(after) = next {
            let ended = ended_tasks(statuses.clone(), period.clone(), false, after);
            let page = self.read(ended).await?;
            count += page.rows.len();
            next = page.next;
        }
        Ok(count)
    }
}
