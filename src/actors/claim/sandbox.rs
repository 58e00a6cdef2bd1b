//! Keeps a pass from claiming the tasks from `todo` while they are [paused on this host](crate::actors::sandbox).

use std::time::Duration;

use tracing::warn;

use super::Pass;
use crate::actors::sandbox::resume_if_repaired;
use crate::domain::run::QueuedTask;
use crate::store::StoreError;
use crate::store::ops::sandboxed_items;

/// A probe takes milliseconds, and its user may be waiting after a repair.
const PROBE_INTERVAL: Duration = Duration::from_secs(10);

impl Pass {
    pub(super) fn is_todo_paused(&self) -> bool {
        self.paused.borrow().hold_todo(&self.offer.capabilities)
    }

    pub(super) async fn drop_paused_items(
        &self,
        tasks: &mut Vec<QueuedTask>,
    ) -> Result<(), StoreError> {
        if !self.is_todo_paused() || tasks.is_empty() {
            return Ok(());
        }
        let ids = tasks.iter().map(|task| task.id.clone()).collect();
        let items = self.state.services.reader.read(sandboxed_items(ids)).await?;
        tasks.retain(|task| !items.contains(&task.id));
        Ok(())
    }

    /// Probes the sandbox in the background for as long as that may lift the pause.
    pub(super) fn watch_sandbox(&self) {
        if !self.is_todo_paused() || self.is_probing.replace(true) {
            return;
        }
        let pass = self.clone();
        self.state.later(Duration::ZERO, async move {
            loop {
                match resume_if_repaired(&pass.state.services).await {
                    Ok(false) => break,
                    Ok(true) => {}
                    Err(error) => warn!(%error, "cannot check whether the sandbox works again"),
                }
                tokio::time::sleep(PROBE_INTERVAL).await;
            }
            pass.is_probing.set(false);
        });
    }
}
