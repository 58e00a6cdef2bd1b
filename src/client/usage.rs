//! The time and the memory that tasks have used.

use std::collections::{HashMap, HashSet};

use schemars::JsonSchema;
use serde::Serialize;

use super::Queue;
use crate::domain::out_of_memory::OutOfMemory;
use crate::domain::status::Status;
use crate::environment::state_dir_beside;
use crate::error::Error;
use crate::guardian::AttemptDir;
use crate::off_thread::off_thread;
use crate::process::slot::Slot;
use crate::store::Run;
use crate::store::ops::{attempts_of, store_id};

/// The resource usage of a task's attempts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct TaskUsage {
    /// How long all attempts together have run, without the waits between them.
    pub total_seconds: Option<f64>,
    /// The CPU time of all processes of all ended attempts.
    pub cpu_seconds: Option<f64>,
    /// The peak resident memory of the largest process of any ended attempt.
    pub peak_memory_kib: Option<i64>,
    /// Whether the latest attempt was killed for lack of memory.
    pub out_of_memory: Option<OutOfMemory>,
    /// When the latest attempt started, in Unix seconds.
    #[serde(skip)]
    pub started_at: Option<f64>,
    /// When it ended, in Unix seconds.
    #[serde(skip)]
    pub stopped_at: Option<f64>,
}

impl Queue {
    /// Returns the usage of each task by its id. For many tasks this is much cheaper than [`Queue::summaries`].
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn usage<'a>(
        &self,
        tasks: impl IntoIterator<Item = &'a Run>,
    ) -> Result<HashMap<String, TaskUsage>, Error> {
        let tasks = Vec::from_iter(tasks);
        self.usage_of(&tasks, &self.interrupted(tasks.clone()).await?).await
    }

    pub(super) async fn usage_of(
        &self,
        tasks: &[&Run],
        interrupted: &HashSet<String>,
    ) -> Result<HashMap<String, TaskUsage>, Error> {
        let ids = tasks.iter().map(|task| task.id.clone()).collect();
        let (mut all, now) = (self.read(attempts_of(ids)).await?, self.shared.clock.now());
        let gone = tasks.iter().copied().filter(|task| interrupted.contains(&task.id));
        let recorded = self.recorded_ends(gone.collect()).await?;
        let usage = |task: &&Run| {
            let attempts = all.remove(&task.id).unwrap_or_default();
            let stopped_at = recorded.get(&task.id).copied().or(attempts.stopped_at);
            // Another program may have changed the status without a transition.
            let is_running = task.state() == Some(Status::Running);
            let end = stopped_at.or(task.updated_at.filter(|_| !is_running)).unwrap_or(now);
            let open = attempts.started_at.filter(|_| attempts.stopped_at.is_none());
            let open = open.map(|start| end - start);
            let total = attempts.seconds.into_iter().chain(open).reduce(|a, b| a + b);
            let usage = TaskUsage {
                total_seconds: total.filter(|it| it.is_finite()).map(|it| it.max(0.0)),
                // The kernel counts microseconds, so further digits are rounding errors.
                cpu_seconds: attempts.cpu_seconds.map(|seconds| (seconds * 1e6).round() / 1e6),
                peak_memory_kib: attempts.max_rss_kib,
                out_of_memory: task.grounds().out_of_memory,
                started_at: attempts.started_at,
                stopped_at,
            };
            (task.id.clone(), usage)
        };
        Ok(tasks.iter().map(usage).collect())
    }

    /// Reads the exit records of tasks whose outcome no worker has stored yet. It finds those of a kept lease, and those in the
    /// state directory beside the store.
    async fn recorded_ends(&self, tasks: Vec<&Run>) -> Result<HashMap<String, f64>, Error> {
        if tasks.is_empty() {
            return Ok(HashMap::new());
        }
        let place = |task: &Run| (task.kept_in(), task.id.clone(), task.lease_attempts);
        let places: Vec<_> = tasks.into_iter().map(place).collect();
        let (url, store_id) = (self.url().clone(), self.read(store_id()).await?);
        let read = move || {
            let slots = state_dir_beside(&url).and_then(|dir| Slot::paths(&dir, &store_id).ok());
            let ends = places.into_iter().filter_map(|(kept_in, id, attempt)| {
                let mut slots = kept_in.iter().chain(slots.iter().flatten());
                let dir = slots.find_map(|it| AttemptDir::find(it, &id, attempt.into()).ok()?)?;
                Some((id, dir.exit_record().ok()??.ended_at))
            });
            ends.collect()
        };
        Ok(off_thread(read).await.unwrap_or_default())
    }
}
