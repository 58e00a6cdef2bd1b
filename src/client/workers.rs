//! Listing workers.

use std::collections::{HashMap, HashSet};

use serde::Serialize;

use super::Queue;
use crate::domain::allow::AllowList;
use crate::domain::claim_plan::required_tokens;
use crate::domain::gpus::WorkerGpus;
use crate::domain::obstacles::HostObstacle;
use crate::domain::resources::{Amounts, ENFORCES_MEMORY, MIB};
use crate::error::Error;
use crate::store::Worker;
use crate::store::ops::{
    HostReport, WorkerReport, host_reports, list_builds, list_reports, list_workers,
};

/// A worker, with what it has reported about itself. Workers of lionagi report nothing.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct WorkerInfo {
    /// Its last heartbeat.
    #[serde(flatten)]
    pub worker: Worker,
    /// Why it cannot start tasks at the moment.
    pub trouble: Option<String>,
    /// When it stopped, in Unix seconds.
    pub left_at: Option<f64>,
    /// The name of its host.
    pub host: Option<String>,
    /// Whether its host is paused, so that it starts no tasks.
    #[serde(rename = "paused")]
    pub is_paused: bool,
    /// Its version of leasehold.
    pub version: Option<String>,
    /// Its GPUs, and who holds them.
    pub gpus: Option<WorkerGpus>,
    /// The names and paths of the commands that it allows, with the targets of their links.
    pub commands: Option<Vec<String>>,
    /// The git repositories that it may clone.
    pub repositories: Vec<String>,
    /// Why it leaves some tasks to other hosts.
    pub obstacles: Vec<HostObstacle>,
    /// How many CPUs tasks may reserve.
    pub cpus: Option<u64>,
    /// How much memory tasks may reserve, in bytes.
    pub mem: Option<u64>,
    /// Whether it kills a task that uses more memory than it has reserved.
    pub enforces_mem: bool,
}

impl Queue {
    /// Lists all workers by id, including those that have stopped or died. See also [`Queue::live_workers`].
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn workers(&self) -> Result<Vec<WorkerInfo>, Error> {
        let mut reports: HashMap<_, _> = self.read(list_reports()).await?.into_iter().collect();
        let mut builds = self.read(list_builds()).await?;
        let mut gpus = self.gpus().await?;
        let mut hosts = self.read(host_reports()).await?;
        let pauses = self.pauses().await?;
        let info = |worker: Worker| {
            let tokens = required_tokens(Some(&worker.advertised_capabilities.0));
            let tokens: HashSet<String> = tokens.into_iter().flatten().collect();
            let Amounts { cpus, mib } = Amounts::offered(&tokens);
            let is_paused = pauses.iter().any(|pause| pause.scope.stops(&tokens));
            let version = builds.remove(&worker.worker_id).map(|build| build.version);
            let WorkerReport { trouble, left_at, host, commands, .. } =
                reports.remove(&worker.worker_id).unwrap_or_default();
            let gpus = gpus.remove(&worker.worker_id);
            let commands = commands.and_then(|list| required_tokens(Some(&list.0))).map(|list| {
                let list = AllowList::of(list.iter().map(String::as_str));
                list.allowing().map(str::to_owned).collect()
            });
            let HostReport { repositories, obstacles } =
                hosts.remove(&worker.worker_id).unwrap_or_default();
            WorkerInfo {
                worker,
                trouble,
                left_at,
                host,
                is_paused,
                version,
                gpus,
                commands,
                repositories,
                obstacles,
                cpus: (cpus > 0).then_some(cpus),
                mem: (mib > 0).then(|| mib.saturating_mul(MIB)),
                enforces_mem: tokens.contains(ENFORCES_MEMORY),
            }
        };
        Ok(self.read(list_workers()).await?.into_iter().map(info).collect())
    }
}
