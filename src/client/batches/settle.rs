//! Halting and ending the batches that are due.

use crate::client::Queue;
use crate::store::StoreError;
use crate::store::ops::{EndBatch, HaltBatch, due_batches};
use crate::store::sets::TASKS_PER_TRANSACTION;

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
            self.write(EndBatch { id, at: clock.now(), notification_id: ids.transition_id() })
                .await?;
        }
        self.release_paths(self.snapshots(cancelled.clone()).await.unwrap_or_default()).await;
        Ok((cancelled, was_due))
    }
}
