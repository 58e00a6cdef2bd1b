//! `leasehold workers`.

use leasehold::client::WorkerInfo;
use leasehold::internal::domain::capability::OURS;
use leasehold::internal::domain::gpus;
use leasehold::internal::domain::json::Value;
use leasehold::internal::memory_in_words;

use crate::cli::args::locks::LockOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::output::failure::Failure;
use crate::cli::output::out;
use crate::cli::output::text::{self, Column};
use crate::view::harmless::harmless;
use crate::view::times::now;

const COLUMNS: &[Column<WorkerInfo>] = &[
    ("WORKER", |listed| listed.worker.worker_id.clone()),
    ("HOST", |listed| {
        text::or_none(listed.host.as_ref()) + if listed.is_paused { " (paused)" } else { "" }
    }),
    ("VERSION", |listed| text::or_none(listed.version.as_ref())),
    ("LAST SEEN", |listed| text::time(listed.worker.last_heartbeat_at)),
    ("STOPPED", |listed| text::or_none(listed.left_at.map(text::time))),
    ("TARGETS", |listed| tokens(&listed.worker.execution_targets.value())),
    ("CAPABILITIES", |listed| tokens(&listed.worker.advertised_capabilities.value())),
    ("ALLOWS", allows),
    ("GPUS", |listed| text::or_none(listed.gpus.as_ref().map(|gpus| gpus.devices.len()))),
    ("CPUS", |listed| text::or_none(listed.cpus)),
    ("MEMORY", |listed| {
        let note = if listed.enforces_mem { "" } else { " (counted)" };
        text::or_none(listed.mem.map(|bytes| memory_in_words(bytes) + note))
    }),
    ("TASK", |listed| text::or_none(listed.worker.leased_run_id.as_ref())),
    ("TROUBLE", trouble),
];

/// A device of a worker: the worker's id, the name of the device and its holder.
const DEVICES: &[Column<[String; 3]>] = &[
    ("WORKER", |row| row[0].clone()),
    ("GPU", |row| row[1].clone()),
    ("HELD BY", |row| row[2].clone()),
];

/// Without the tokens that the columns GPUS and VERSION stand for.
fn tokens(stored: &Value) -> String {
    let Value::Array(all) = stored else { return stored.to_string() };
    let words =
        all.iter().map(|token| token.as_str().map_or_else(|| token.to_string(), Into::into));
    let own =
        words.filter(|word| gpus::of_token(word).is_none() && word.split(':').next() != Some(OURS));
    text::or_none(own.reduce(|a, b| format!("{a},{b}")))
}

fn allows(listed: &WorkerInfo) -> String {
    text::or_none(listed.commands.as_ref().filter(|all| !all.is_empty()).map(|all| all.join(",")))
}

fn trouble(listed: &WorkerInfo) -> String {
    let of_gpus = || listed.gpus.as_ref()?.trouble.as_ref();
    text::or_none(listed.trouble.as_ref().or_else(of_gpus))
}

/// List the workers, by name
///
/// LAST SEEN is the time of the last heartbeat. TROUBLE shows why a worker cannot start tasks; it retries automatically.
/// ALLOWS has its allowed commands. CPUS and MEMORY are what tasks may reserve; memory that is only counted is not enforced.
/// A second table shows who holds each GPU, and which are set aside. Below that are the reasons why a host
/// leaves tasks to others.
#[derive(Debug, clap::Args)]
pub(crate) struct Workers {
    /// Include workers that have stopped or died
    #[arg(long)]
    all: bool,
    /// Print a JSON array of all rows, with the column names of the table workers, trouble, left_at, host, paused, gpus, commands, repositories, obstacles, cpus, mem and enforces_mem
    ///
    /// Times are in Unix seconds.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    locks: LockOption,
    #[command(flatten)]
    state: StateOption,
}

impl Workers {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let queue = store.read_with(self.locks.if_usable(&self.state))?;
        let mut workers = queue.workers().await?;
        if !self.all && !self.json {
            let live = queue.live_workers().await?;
            workers.retain(|listed| live.iter().any(|seen| seen.id == listed.worker.worker_id));
        }
        if workers.is_empty() && !self.json {
            return out::print("no worker is running: start one with `leasehold start`\n");
        }
        text::print_rows(self.json, &workers, COLUMNS)?;
        let (mut devices, mut notes) = (Vec::new(), String::new());
        for WorkerInfo { worker, gpus, host, obstacles, .. } in
            workers.iter().filter(|it| it.left_at.is_none())
        {
            let all = gpus.iter().flat_map(|gpus| &gpus.devices);
            devices.extend(all.map(|gpu| [worker.worker_id.clone(), gpu.id.clone(), gpu.holder()]));
            let mut reasons: Vec<&String> = obstacles.iter().map(|it| &it.reason).collect();
            reasons.sort();
            reasons.dedup();
            let waits = reasons.into_iter().map(|why| format!("some tasks do not start: {why}"));
            for advice in gpus.iter().flat_map(|gpus| gpus.advice(now())).chain(waits) {
                let host = host.as_ref().unwrap_or(&worker.worker_id);
                notes += &format!("\n{}\n", harmless(&format!("On {host}, {advice}")));
            }
        }
        if self.json {
            return Ok(());
        }
        if devices.is_empty() {
            return out::print(&notes);
        }
        out::print(&format!("\n{}{notes}", text::table(&devices, DEVICES)))
    }
}
