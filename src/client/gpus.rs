//! The GPUs of workers and of tasks.

use std::collections::BTreeMap;

use super::Queue;
use super::listing::MOST_COUNTED;
use crate::domain::erased::Sort;
use crate::domain::gpus::{self, Gpu, WorkerGpus};
use crate::domain::status::Status;
use crate::domain::why::Finding;
use crate::error::Error;
use crate::report::SetAsideGpu;
use crate::store::Run;
use crate::store::ops::{count_ready, list_gpus, ready_classes};

impl Queue {
    /// Returns the GPUs of each worker that has some, by the worker's id, with the holder of each device. Workers that have
    /// stopped are included, as they were last seen.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn gpus(&self) -> Result<BTreeMap<String, WorkerGpus>, Error> {
        self.read(list_gpus()).await
    }

    /// Counts the queued tasks that need more GPUs than any live worker has, by the number that they need.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn tasks_lacking_gpus(&self) -> Result<BTreeMap<usize, usize>, Error> {
        let workers = self.live_workers().await?;
        let tokens = workers.iter().flat_map(|worker| &worker.capabilities);
        let most = tokens.filter_map(|token| gpus::of_token(token)).max().unwrap_or(0);
        let mut counts = BTreeMap::new();
        for class in self.read(ready_classes(String::new())).await?.rows {
            let needs = class.task(String::new(), None).required_capabilities;
            let needed = gpus::needed(needs.as_deref());
            if needed > most {
                let count = self.read(count_ready(class, MOST_COUNTED)).await?;
                *counts.entry(needed).or_default() += count;
            }
        }
        Ok(counts)
    }

    /// The devices that are set aside, as the latest worker of each has reported since this Unix time.
    pub(super) async fn gpus_set_aside(&self, since: f64) -> Result<Vec<SetAsideGpu>, Error> {
        let reports = self.gpus().await?;
        if reports.values().flat_map(|gpus| &gpus.devices).all(|gpu| gpu.set_aside.is_none()) {
            return Ok(Vec::new());
        }
        let now = self.shared.clock.now();
        let since = since.min(now - self.shared.config.heartbeat_ttl);
        let mut workers = self.workers().await?;
        workers.retain(|it| it.worker.last_heartbeat_at >= since);
        workers.sort_with(|a, b| a.worker.last_heartbeat_at.total_cmp(&b.worker.last_heartbeat_at));
        let mut latest = BTreeMap::new();
        for worker in workers {
            let host = worker.host.unwrap_or(worker.worker.worker_id);
            for gpu in worker.gpus.into_iter().flat_map(|gpus| gpus.devices) {
                latest.insert((host.clone(), gpu.id.clone()), gpu);
            }
        }
        let reported = |((host, id), gpu): (_, Gpu)| {
            Some(SetAsideGpu {
                host,
                id,
                reason: gpu.set_aside_in_words(now)?,
                task_ids: gpu.set_aside?.task_ids,
            })
        };
        Ok(latest.into_iter().filter_map(reported).collect())
    }

    /// Names the devices on which a task has failed, if they are set aside. A queued task is told of all devices.
    pub(super) async fn gpu_faults_of(&self, task: &Run) -> Result<Vec<Finding>, Error> {
        let has_gpus =
            task.required_capabilities.as_ref().is_some_and(|it| gpus::are_mentioned(&it.0));
        if !has_gpus || !matches!(task.state(), Some(Status::Failed | Status::RetryWait)) {
            return Ok(Vec::new());
        }
        let finding = |SetAsideGpu { host, id, reason, .. }| {
            let what = format!("it failed on GPU {id} of {host}, which is {reason}");
            Finding { check: "gpus", blocks: false, what, short: Default::default() }
        };
        let aside = self.gpus_set_aside(0.0).await?.into_iter();
        Ok(aside.filter(|gpu| gpu.task_ids.contains(&task.id)).map(finding).collect())
    }

    /// The devices of the latest attempt that had some.
    pub(super) async fn devices_of(&self, id: &str) -> Result<Vec<String>, Error> {
        let history = self.history(id).await?;
        let evidence = history.iter().rev().filter_map(|entry| entry.evidence_refs.as_ref());
        let mut assigned = evidence.map(|evidence| gpus::assigned(&evidence.0));
        Ok(assigned.find(|devices| !devices.is_empty()).unwrap_or_default())
    }
}
