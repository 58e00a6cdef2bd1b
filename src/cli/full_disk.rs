//! Makes room for `prune` and `remove` on a full disk, where even deleting rows fails.

use std::collections::HashMap;
use std::path::PathBuf;

use leasehold::Queue;
use leasehold::client::{LeftOutReason, Removable};
use leasehold::internal::QueueExt;
use leasehold::internal::domain::words::plural;
use leasehold::internal::guardian::AttemptDir;
use leasehold::internal::process::reserve;
use leasehold::internal::process::slot::Slot;

use crate::cli::args::store::StateOption;
use crate::cli::output::failure::{self, Failure};
use crate::cli::user::user;

/// The advice for a full disk on a box.
pub(crate) const REMEDY: &str =
    "`leasehold prune --checkouts` and `leasehold prune` free space there";

/// On a box with a full disk, says so. That is the likely cause of any failure, and the user cannot see it from the laptop.
pub(crate) fn mention_on_box() {
    if let Some(host) = user().box_host()
        && StateOption::default().directory().is_ok_and(|it| reserve::is_disk_full(&it))
    {
        failure::say(&format!("the disk of {host} is full; {REMEDY}"));
    }
}

/// A state directory on a full disk. Its reserve is released until this is dropped.
pub(crate) struct FullDisk {
    state_dir: PathBuf,
}

impl FullDisk {
    /// Call this before the store is opened. Returns nothing if there is room.
    pub(crate) fn detect() -> Option<FullDisk> {
        let state_dir = StateOption::default().directory().ok()?;
        reserve::is_disk_full(&state_dir).then(|| {
            reserve::release(&state_dir);
            FullDisk { state_dir }
        })
    }

    /// Deletes the output of these tasks, and with `orphans` also that of tasks that were removed earlier.
    pub(crate) async fn free(
        &self,
        queue: &Queue,
        tasks: &Removable,
        orphans: bool,
    ) -> Result<(), Failure> {
        let mut kept = self.kept(queue).await?;
        // A batch that has filled the disk needs its rows to finish, but also needs the space.
        let of_batches = tasks.skipped.iter().filter(|left| {
            matches!(
                left.reason,
                LeftOutReason::InRunningBatch(_) | LeftOutReason::InHaltedBatch(_)
            )
        });
        let ids = tasks.task_ids.iter().chain(of_batches.map(|left| &left.task.id));
        let mut freed: Vec<_> = ids.filter_map(|id| kept.remove(id)).collect();
        for (id, directories) in kept.into_iter().filter(|_| orphans) {
            match queue.task(&id).await {
                Err(error) if error.is_not_found() => freed.push(directories),
                task => drop(task?),
            }
        }
        self.delete(&freed);
        Ok(())
    }

    async fn kept(&self, queue: &Queue) -> Result<HashMap<String, Vec<PathBuf>>, Failure> {
        if !queue.is_complete() {
            return Ok(HashMap::new());
        }
        let slots = Slot::paths(&self.state_dir, &queue.output_id().await?)?;
        Ok(AttemptDir::kept_by_task(&slots)?)
    }

    fn delete(&self, outputs: &[Vec<PathBuf>]) {
        let delete = |paths: &&Vec<PathBuf>| {
            paths.iter().filter(|path| AttemptDir::remove_at(path).is_ok()).count() > 0
        };
        if let count @ 1.. = outputs.iter().filter(delete).count() {
            let (place, tasks) = (self.state_dir.display(), plural(count, "task"));
            let note = format!("the disk of {place} is full: deleted the output of {tasks}");
            failure::say(&failure::on_this_machine(&note));
        }
    }
}

impl Drop for FullDisk {
    fn drop(&mut self) {
        reserve::create(&self.state_dir);
    }
}
