//! The GPUs of workers and of tasks.

use std::collections::BTreeMap;

use super::Queue;
use super::listing::MOST_COUNTED;
use crate::domain::gpus::{self, WorkerGpus};
use crate::error::Error;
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

    /// The devices of the latest attempt that had some.
    pub(super) async fn devices_of(&self, id: &str) -> Result<Vec<String>, Error> {
        let history = self.history(id).await?;
        let evidence = history.iter().rev().filter_map(|entry| entry.evidence_refs.as_ref());
        let mut assigned = evidence.map(|evidence| gpus::assigned(&evidence.0));
        Ok(assigned.find(|devices| !devices.is_empty()).unwrap_or_default())
    }
}
