//! Pausing and resuming.

use std::time::Duration;

use super::{Queue, sleep};
use crate::domain::pause::{Pause, Scope};
use crate::domain::transition::Principal;
use crate::error::Error;
use crate::store::ops::{Paused, Resume, StorePause, list_pauses, writes_under_way};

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
    /// use leasehold::domain::{pause::Scope, transition::Principal};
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

    /// Lists the pauses: first that of the whole queue, then kinds and targets by name.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn pauses(&self) -> Result<Vec<Pause>, Error> {
        self.read(list_pauses()).await
    }
}
