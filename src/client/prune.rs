//! Removing tasks that have ended.

mod choice;
mod rows;

use std::collections::BTreeSet;
use std::io;
use std::time::{Duration, Instant};

use super::left_out::LeftOut;
use super::{Queue, sleep};
use crate::domain::batch::APPEND_MEMORY;
use crate::domain::pruning::Pruning;
use crate::error::Error;
use crate::off_thread::off_thread;
use crate::store::meter::Stage;
use crate::store::ops::{
    DropRows, ForgetBatches, Prune, PruneRows, Pruned, RowFate, resize_cache, restart_log,
    settled_notifications, store_id, whole_history,
};
use crate::store::{HistoryEntry, Mode, Store, StoreError};
pub use rows::{count_pruned_rows, forgettable, losing_results};

/// The longest pause after a transaction. A writer that waits for SQLite's lock tries again every 100 ms.
const LONGEST_PAUSE: Duration = Duration::from_millis(120);
/// How many tasks share a transaction.
const CHUNK: usize = 2000;
/// So many of the oldest tasks are removed in the order of their ids. Some tables and indexes are ordered by time, and others by
/// the random ids. With either order alone, each transaction would rewrite most pages of the other kind.
const WINDOW: usize = 10 * CHUNK;

/// What the transactions of one call have removed.
#[derive(Default)]
struct Removed {
    counts: Pruned,
    /// The environment snapshots of those tasks.
    snapshots: BTreeSet<String>,
}

/// The tasks of a selection that can be removed.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Removable {
    /// Their ids.
    pub task_ids: Vec<String>,
    /// The selected tasks that stay.
    pub skipped: Vec<LeftOut>,
    /// What becomes of their rows in batches.
    fate: RowFate,
    /// Tasks that were removed earlier, and whose rows are treated in the same way.
    pruned_rows: Vec<String>,
}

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
    /// stay taken, costs stay in [`Queue::costs`], and a task that was retried still counts as retried. Tasks of lionagi's
    /// schedules are never removed. A task stays while its worktree is on disk, its batch is running or halted, or a
    /// task that stays needs it to run or to be retried. Unless statuses are given, so does work that the report keeps open.
    ///
    /// The row of a batch keeps its parameters, its results and its provenance for as long as the batch remembers it.
    ///
    /// Each transaction removes about 2000 tasks, so workers are not held up. After an interruption the same call
    /// continues.
    ///
    /// # Errors
    /// [`Error::Prune`] if the choice makes no sense. [`Error::Archive`] and [`Error::Store`] stop half way.
    pub async fn prune(
        &self,
        pruning: &Pruning,
        history: HistoryFate<'_>,
    ) -> Result<Pruned, Error> {
        self.prune_many(&self.prunable(pruning).await?, history).await
    }

    /// Each transaction visits most pages of the indexes again, so they stay in memory until `work` is done.
    async fn with_large_cache<T>(
        &self,
        work: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        let before = self.read(resize_cache(None)).await?;
        let done = work.await;
        // A new connection has the usual size.
        let _ = self.read(resize_cache(Some(before))).await;
        done
    }

    /// Removes the tasks that [`Queue::removable`] found, as [`Queue::prune`] does.
    ///
    /// # Errors
    /// [`Error::Archive`] and [`Error::Store`] stop half way.
    pub async fn prune_many(
        &self,
        tasks: &Removable,
        mut history: HistoryFate<'_>,
    ) -> Result<Pruned, Error> {
        let work = async {
            let mut removed = Removed::default();
            if tasks.fate == RowFate::Forget {
                // The end of a batch follows from its rows, so it must be recorded before some of them go.
                self.settle_batches().await?;
            }
            self.meter.reach(Stage::Storing, 0, tasks.task_ids.len());
            let mut windows = tasks.task_ids.chunks(WINDOW);
            while let Some(window) = windows.next() {
                self.prune_window(
                    window.to_vec(),
                    tasks.fate,
                    &mut history,
                    windows.len() > 0,
                    &mut removed,
                )
                .await?;
            }
            for task_ids in tasks.pruned_rows.chunks(CHUNK) {
                self.write(DropRows { task_ids: task_ids.to_vec(), fate: tasks.fate }).await?;
            }
            Ok(self.released(removed).await)
        };
        self.with_large_cache(work).await
    }

    /// Checking a snapshot reads all of its tasks, so each is checked once. After an error, a worker's next sweep does it.
    async fn released(&self, Removed { counts, snapshots }: Removed) -> Pruned {
        self.release_paths(snapshots.into_iter().collect()).await;
        // The tasks are gone, and a worker tries this again.
        let _ = self.prune_bundles().await;
        let _ = self.write(ForgetBatches { before: self.shared.clock.now() - APPEND_MEMORY }).await;
        counts
    }

    async fn prune_window(
        &self,
        mut task_ids: Vec<String>,
        fate: RowFate,
        history: &mut HistoryFate<'_>,
        has_more: bool,
        removed: &mut Removed,
    ) -> Result<(), Error> {
        task_ids.sort_unstable();
        let mut chunks = task_ids.chunks(CHUNK);
        while let Some(chunk) = chunks.next() {
            let has_more = has_more || chunks.len() > 0;
            self.prune_chunk(chunk.to_vec(), fate, history, has_more, removed).await?;
        }
        Ok(())
    }

    async fn prune_chunk(
        &self,
        mut task_ids: Vec<String>,
        fate: RowFate,
        history: &mut HistoryFate<'_>,
        has_more: bool,
        removed: &mut Removed,
    ) -> Result<(), Error> {
        // A task that builds on one of these may have been submitted since they were chosen.
        let held = self.held(task_ids.clone()).await?;
        task_ids.retain(|id| !held.contains_key(id));
        let notification_ids = self.read(settled_notifications(task_ids.clone())).await?;
        let with_history = match history {
            HistoryFate::Keep => false,
            HistoryFate::Drop => true,
            HistoryFate::Archive(archive) => {
                let (task_ids, notification_ids) = (task_ids.clone(), notification_ids.clone());
                let entries = self.read(whole_history(task_ids, notification_ids)).await?;
                archive(&entries).map_err(|source| Error::Archive { source })?;
                true
            }
        };
        removed.snapshots.extend(self.snapshots(task_ids.clone()).await?);
        let began = Instant::now();
        let step =
            self.remove_rows(Prune { task_ids, notification_ids, with_history }, fate).await?;
        removed.counts.tasks += step.tasks;
        removed.counts.history += step.history;
        if has_more {
            // Without a pause this loop would always get SQLite's lock first.
            sleep(began.elapsed().min(LONGEST_PAUSE)).await;
        }
        Ok(())
    }

    async fn remove_rows(&self, prune: Prune, fate: RowFate) -> Result<Pruned, Error> {
        let mut removed = Pruned::default();
        let (mut rest, mut size) = (&prune.task_ids[..], prune.task_ids.len());
        let mut is_log_restarted = false;
        while !rest.is_empty() {
            let (now, later) = rest.split_at(size.min(rest.len()));
            let write =
                self.write(PruneRows(Prune { task_ids: now.to_vec(), ..prune.clone() }, fate));
            match self.meter.count(now.len(), write, |step| step.tasks).await {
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
        Ok(removed)
    }

    /// Returns the id that names this store's directories in a state directory.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) async fn output_id(&self) -> Result<String, Error> {
        self.read(store_id()).await
    }

    /// Counts the tasks that [`Queue::prune`] would remove now.
    ///
    /// # Errors
    /// As [`Queue::prune`].
    pub async fn count_prunable(&self, pruning: &Pruning) -> Result<usize, Error> {
        Ok(self.prunable(pruning).await?.task_ids.len())
    }
}
