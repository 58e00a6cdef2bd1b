//! Tasks that have the status `running` while no worker attends to them.

use std::collections::{HashMap, HashSet};
use std::io;
use std::path::Path;

use super::Queue;
use crate::domain::ending::EndedBy;
use crate::domain::lease::is_stale;
use crate::domain::status::Status;
use crate::error::Error;
use crate::guardian::{AttemptDir, Guardian};
use crate::off_thread::off_thread;
use crate::process::presence::{Presence, tasks_with_processes};
use crate::store::Run;
use crate::store::ops::{WorkerReport, find_task, last_heartbeat, list_reports};

impl Queue {
    /// Finds the ids of those running tasks whose processes are gone. The next worker stores their outcome or restarts them.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) async fn interrupted<'a>(
        &self,
        tasks: impl IntoIterator<Item = &'a Run>,
    ) -> Result<HashSet<String>, Error> {
        let is_leased =
            |task: &&Run| task.state() == Some(Status::Running) && task.leased_by.is_some();
        let mut tasks: Vec<&Run> = tasks.into_iter().filter(is_leased).collect();
        if tasks.is_empty() {
            return Ok(HashSet::new());
        }
        let presence = self.presence();
        tasks.retain(|task| presence.is_free(&task.id));
        let mut gone = Vec::new();
        if !tasks.is_empty() {
            let reports = self.read(list_reports()).await?.into_iter().collect();
            for task in tasks {
                if self.is_unattended(task, &presence, &reports).await? {
                    gone.push((task.id.clone(), task.lease_attempts));
                }
            }
        }
        if !gone.is_empty() {
            let alive = off_thread(tasks_with_processes).await.flatten().unwrap_or_default();
            gone.retain(|attempt| !alive.contains(attempt));
        }
        Ok(gone.into_iter().map(|(id, _)| id).collect())
    }

    /// Passes a cancel to the guardian of a kept task whose worker is away. No kill deadline would end that task.
    pub(super) async fn stop_unattended(&self, id: &str) -> Result<(), Error> {
        let Some(task) = self.read(find_task(id.to_owned())).await? else { return Ok(()) };
        let Some(slot) = task.kept_in() else { return Ok(()) };
        if self.is_unattended(&task, &self.presence(), &HashMap::new()).await? {
            // If the guardian cannot be reached, the next worker finds the request in the store.
            let _ = off_thread(move || stop(&slot, &task)).await;
        }
        Ok(())
    }

    fn presence(&self) -> Presence {
        Presence::new(self.url().file(), self.shared.locks.clone())
    }

    /// Whether the owner of the task is dead, or has been silent for too long.
    async fn is_unattended(
        &self,
        task: &Run,
        presence: &Presence,
        reports: &HashMap<String, WorkerReport>,
    ) -> Result<bool, Error> {
        let (owner, now) = (task.leased_by.clone().unwrap_or_default(), self.shared.clock.now());
        let (report, is_kept) = (reports.get(&owner), task.kept_in().is_some());
        if presence.is_dead(&owner, report.and_then(|report| report.machine.as_deref()), is_kept) {
            return Ok(true);
        }
        if is_kept {
            let seen_at = self.read(last_heartbeat(owner)).await?;
            return Ok(is_stale(seen_at, now, self.shared.config.heartbeat_ttl));
        }
        // lionagi's workers report nothing, and their tasks outlive their leases.
        Ok(report.is_some() && task.lease_expires_at.is_some_and(|expiry| expiry < now))
    }
}

fn stop(slot: &Path, task: &Run) -> io::Result<()> {
    let Some(dir) = AttemptDir::find(slot, &task.id, task.lease_attempts.into())? else {
        return Ok(());
    };
    // The caller may have any executor, and the connection needs tokio.
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
        let guardian = Guardian::connect(&dir).await.map_err(io::Error::other)?;
        guardian.stop(guardian.grace, EndedBy::Cancel)
    })
}
