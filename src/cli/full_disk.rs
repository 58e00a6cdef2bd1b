//! Makes room for `prune` and `remove` on a full disk, where even deleting rows fails.

use std::collections::HashMap;
use std::path::PathBuf;

use leasehold::Queue;
use leasehold::domain::pruning::Pruning;
use leasehold::domain::words::plural;
use leasehold::guardian::AttemptDir;
use leasehold::process::reserve;
use leasehold::process::slot::Slot;

use crate::cli::args::store::StateOption;
use crate::cli::output::failure::{self, Failure};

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

    /// Deletes the output of the tasks that `pruning` selects, and of tasks that were removed earlier.
    pub(crate) async fn free_pruned(
        &self,
        queue: &Queue,
        pruning: &Pruning,
    ) -> Result<(), Failure> {
        let (mut kept, mut freed) = (self.kept(queue).await?, Vec::new());
        queue.for_each_prunable(pruning, |id| freed.extend(kept.remove(&id))).await?;
        for (id, directories) in kept {
            match queue.task(&id).await {
                Err(error) if error.is_not_found() => freed.push(directories),
                task => drop(task?),
            }
        }
        self.delete(&freed);
        Ok(())
    }

    /// Deletes the output of these tasks.
    pub(crate) async fn free(&self, queue: &Queue, ids: &[String]) -> Result<(), Failure> {
        let mut kept = self.kept(queue).await?;
        self.delete(&ids.iter().filter_map(|id| kept.remove(id)).collect::<Vec<_>>());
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
            failure::say(&format!("the disk of {place} is full: deleted the output of {tasks}"));
        }
    }
}

impl Drop for FullDisk {
    fn drop(&mut self) {
        reserve::create(&self.state_dir);
    }
}
