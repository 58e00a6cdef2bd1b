//! `leasehold parallel`.

use std::fs;
use std::path::Path;

use leasehold::internal::QueueExt;
use leasehold::internal::domain::why::SeenWorker;
use leasehold::internal::domain::words::plural;
use leasehold::internal::store::Mode;
use leasehold::{Config, Error, Queue, RuntimeConfig};
use serde::{Deserialize, Serialize};
use tracing::{info, warn};

use crate::cli::args::locks::LockOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::config;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::place::Place;

const EXAMPLES: &str = "\
Examples:
  leasehold parallel        prints the current number
  leasehold parallel 2
  leasehold parallel 0      starts no more tasks";

/// Show or change how many tasks run at once
///
/// A change applies to the running workers of this machine. The background worker keeps it across restarts, until `leasehold stop`
/// or a new --concurrency. `worker.concurrency` in the configuration file sets the default. Running tasks are not stopped.
///
/// Without N, the current number is printed. If no worker is running, it is the number that `leasehold start` would use.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Parallel {
    /// How many tasks each worker runs at once
    #[arg(value_name = "N", value_parser = clap::value_parser!(i32).range(0..=100_000))]
    count: Option<i32>,
    /// Only this worker, on any machine; `leasehold workers` lists them
    #[arg(long, value_name = "ID")]
    worker: Option<String>,
    #[command(flatten)]
    locks: LockOption,
    #[command(flatten)]
    state: StateOption,
}

impl Parallel {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        match self.count {
            Some(count) => self.set(store, count).await,
            None => out::print(&format!("{}\n", self.current(store).await?)),
        }
    }

    async fn set(&self, store: &StoreOption, count: i32) -> Result<(), Failure> {
        // With the locks, workers that were killed do not count.
        let chosen = self.chosen(&store.read_with(self.locks.if_usable(&self.state))?).await?;
        if chosen.is_empty() {
            return Err(Failure::Refused(format!(
                "no worker is running on this machine; start one with `leasehold start --concurrency {}`",
                count.max(1)
            )));
        }
        let queue = store.write_existing(Config::default())?;
        for worker in &chosen {
            if !queue.set_concurrency(&worker.id, count).await? {
                return Err(foreign(worker));
            }
        }
        let who = match chosen.len() {
            1 => "the worker now runs".to_owned(),
            workers => format!("each of {workers} workers now runs"),
        };
        out::print(&format!("{who} up to {} at once\n", plural(count, "task")))
    }

    async fn current(&self, store: &StoreOption) -> Result<usize, Failure> {
        let locks = self.locks.if_usable(&self.state);
        let queue = match self.worker {
            Some(_) => Some(store.read_with(locks)?),
            None => store.read_if_there(Config::default(), locks)?,
        };
        let mut counts = Vec::new();
        if let Some(queue) = &queue {
            for worker in self.chosen(queue).await? {
                counts.push(queue.concurrency(&worker.id).await?.ok_or_else(|| foreign(&worker))?);
            }
        }
        let Some(highest) = counts.iter().copied().max() else {
            failure::say("no worker is running; `leasehold start` would use this number");
            return self.at_next_start(store, queue.as_ref()).await;
        };
        if counts.iter().any(|count| *count != highest) {
            failure::say(
                "the workers differ, and this is the highest number; choose one with --worker",
            );
        }
        Ok(highest)
    }

    async fn at_next_start(
        &self,
        store: &StoreOption,
        queue: Option<&Queue>,
    ) -> Result<usize, Failure> {
        let (url, _) = store.address()?;
        let file = Place::of(&url, &self.state)?.parallel();
        let setting = config::worker_section().and_then(|worker| worker.get("concurrency"));
        let configured = setting.and_then(|value| match value.as_integer() {
            Some(number) => usize::try_from(number).ok(),
            None => value.as_str()?.trim().parse().ok(),
        });
        let default = configured.unwrap_or_else(|| RuntimeConfig::new(url).concurrency);
        Ok(match (Predecessor::load(&file, default), queue) {
            (Some(last), Some(queue)) => last.setting(queue).await?.unwrap_or(default),
            _ => default,
        })
    }

    /// The live workers that the command applies to.
    async fn chosen(&self, queue: &Queue) -> Result<Vec<SeenWorker>, Failure> {
        let locks = self.locks.if_usable(&self.state);
        let machine = locks.and_then(|locks| locks.machine().ok());
        let mut workers = queue.live_workers().await?;
        workers.retain(|worker| match &self.worker {
            Some(id) => worker.id == *id,
            None => worker.machine.is_some() && worker.machine == machine,
        });
        match &self.worker {
            Some(id) if workers.is_empty() => Err(Failure::Refused(format!(
                "worker {id:?} is not running; list the workers with `leasehold workers`"
            ))),
            _ => Ok(workers),
        }
    }
}

fn foreign(worker: &SeenWorker) -> Failure {
    Failure::Refused(format!(
        "worker {:?} is not a leasehold worker, so its concurrency cannot be read or changed",
        worker.id
    ))
}

/// What a background worker leaves for the next one. The store has the setting under the worker's id, which is new at each start.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Predecessor {
    pub worker_id: String,
    /// Its --concurrency. A worker with another one inherits nothing.
    pub concurrency: usize,
    /// What it has inherited itself.
    pub parallel: Option<usize>,
}

impl Predecessor {
    pub(crate) fn save(&self, file: &Path) {
        let saved =
            serde_json::to_vec(self).map_err(Into::into).and_then(|json| fs::write(file, json));
        if let Err(error) = saved {
            warn!(%error, file = %file.display(), "`leasehold parallel` will not survive a restart");
        }
    }

    /// Returns the predecessor of a worker with this --concurrency.
    fn load(file: &Path, concurrency: usize) -> Option<Predecessor> {
        let last = serde_json::from_slice::<Predecessor>(&fs::read(file).ok()?).inspect_err(|_| {
            warn!("{} is damaged: the setting of `leasehold parallel` is lost", file.display());
        });
        last.ok().filter(|last| last.concurrency == concurrency)
    }

    async fn setting(&self, queue: &Queue) -> Result<Option<usize>, Error> {
        Ok(queue.concurrency_override(&self.worker_id).await?.or(self.parallel))
    }
}

/// Reads the setting that the last background worker had. This blocks.
pub(crate) fn inherited(file: &Path, config: &RuntimeConfig) -> Result<Option<usize>, Error> {
    let Some(last) = Predecessor::load(file, config.concurrency) else { return Ok(None) };
    let queue = Queue::connect(&config.store, Mode::Write, Config::default(), None)?;
    let parallel = futures_executor::block_on(last.setting(&queue))?;
    Ok(parallel.inspect(|parallel| info!(parallel, "keeping the setting of `leasehold parallel`")))
}

/// Lets the next background worker start with its own --concurrency.
pub(crate) fn forget(place: &Place) {
    // Most of the time there is no file.
    let _ = fs::remove_file(place.parallel());
}
