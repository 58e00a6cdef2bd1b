//! Halting and ending the batches that are due.

use std::time::Duration;

use tracing::warn;

use crate::client::Queue;
use crate::domain::work::state::WorkState;
use crate::domain::work::tally::WorkTally;
use crate::error::Error;
use crate::store::StoreError;
use crate::store::ops::{EndBatch, HaltBatch, due_batches, wants_notification};
use crate::store::sets::TASKS_PER_TRANSACTION;

/// A worker's tick waits for this.
const GIT_TIMEOUT: Duration = Duration::from_secs(5);

impl Queue {
    /// Cancels the waiting tasks of batches with too many failures or an unfinished cancel, and records the end of finished batches. Returns the
    /// cancelled tasks, and whether any batch was due. Workers do this at each tick.
    pub(crate) async fn settle_batches(&self) -> Result<(Vec<String>, bool), StoreError> {
        let (clock, ids) = (&self.shared.clock, &self.shared.ids);
        let (due, mut cancelled) = (self.reader.read(due_batches()).await?, Vec::new());
        let was_due = !due.is_empty();
        for (id, must_halt) in due {
            let mut has_more = must_halt;
            while has_more {
                let transition_ids =
                    (0..TASKS_PER_TRANSACTION).map(|_| ids.transition_id()).collect();
                let halt = HaltBatch { id: id.clone(), at: clock.now(), transition_ids };
                let tasks = self.write(halt).await?;
                has_more = !tasks.is_empty();
                cancelled.extend(tasks);
            }
            // The batch must end even if its work cannot be read. Its notification then counts statuses.
            let work = Box::pin(self.announced_work(&id)).await.unwrap_or_else(|error| {
                warn!(%error, "cannot read the state of a batch's work");
                None
            });
            let notification_id = ids.transition_id();
            self.write(EndBatch { id, at: clock.now(), notification_id, work }).await?;
        }
        self.release_paths(self.snapshots(cancelled.clone()).await.unwrap_or_default()).await;
        Ok((cancelled, was_due))
    }

    /// The states of a batch's work and the names that need their user, if a notification will show them.
    async fn announced_work(&self, id: &str) -> Result<Option<(WorkTally, Vec<String>)>, Error> {
        if !self.read(wants_notification(id.into())).await? {
            return Ok(None);
        }
        let mut batch = self.batch_with_id(id.into()).await?;
        let pieces = self.impatient(GIT_TIMEOUT).tally_work(&mut batch).await?;
        let stuck = pieces.iter().filter(|(_, work)| work.state == WorkState::NeedsYou);
        let ids = Vec::from_iter(stuck.map(|(task, _)| task.id.clone()));
        let mut names = self.names(&ids).await?;
        let names = ids.iter().filter_map(|id| names.remove(id)).collect();
        Ok(batch.work.map(|tally| (tally, names)))
    }
}
