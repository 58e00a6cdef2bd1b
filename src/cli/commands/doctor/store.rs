//! Checks of the store and its workers.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use leasehold::client::{EngineFacts, HeldBack, WorkerInfo};
use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::build::{REPLACE_WORKER, is_unsupported};
use leasehold::internal::domain::kill_deadline::LeaseTimes;
use leasehold::internal::domain::lease::is_live;
use leasehold::internal::domain::pause::{Pause, Scope};
use leasehold::internal::domain::words::plural;
use leasehold::internal::relocation::lost_environments;
use leasehold::internal::store::{StoreError, StoreUrl};
use leasehold::{Config, Error, Queue};
use rustix::fs::{Access, access};
use tokio::time::timeout;

use super::finding::{Finding, PATIENCE, Trouble, finding, problem, warning};
use super::machine::can_create;
use crate::cli::args::store::open_for_reading;

/// The oldest PostgreSQL that is tested.
const OLDEST_SERVER: u32 = 150_000;
/// Seconds after which events that cannot be read yet are worth a word.
const HELD_BACK: f64 = 10.0;

/// Adds the checks of the store, and returns it if it could be opened.
pub(super) async fn check_store(
    url: &StoreUrl,
    is_default: bool,
    findings: &mut Vec<Finding>,
) -> Option<Queue> {
    let queue = match open(url, is_default).await {
        Ok(Some(queue)) => queue,
        Ok(None) => {
            findings
                .push(finding("store", Ok(format!("{url}: the first task or worker creates it"))));
            return None;
        }
        Err(trouble) => {
            findings.push(finding("store", Err(trouble)));
            return None;
        }
    };
    findings.push(finding("store", schema(url, &queue).await));
    if let StoreUrl::Sqlite(file) = url
        && let Ok(seen) = fs::metadata(file)
    {
        findings.push(finding("store-file", store_file(file, seen.mode() & 0o7777)));
    }
    findings.push(finding("engine", engine(&queue).await));
    if matches!(url, StoreUrl::Postgres(_)) {
        findings.push(finding("clock", clock(&queue).await));
        if let Ok(Some(limited)) = queue.check_encoding().await {
            findings.push(finding("encoding", Err(warning(limited.to_string(), limited.remedy()))));
        }
    }
    findings.push(finding("workers", live_workers(&queue).await));
    findings.extend(gpus(&queue).await.unwrap_or_default());
    findings.extend(hosts(&queue).await.unwrap_or_default());
    findings
        .extend(paused_todo(&queue).await.unwrap_or_else(|it| vec![finding("sandbox", Err(it))]));
    findings.extend(super::paths::paths(&queue).await);
    if let Some(lost) = lost_environments(url).ok().filter(|lost| !lost.is_empty()) {
        let what = format!("the saved environment of {lost} is missing");
        findings.push(finding("environment", Err(warning(what, "run `leasehold relocate`"))));
    }
    Some(queue)
}

/// Returns nothing if the default store is not there yet. A missing store that the user has named is more likely a wrong URL.
async fn open(url: &StoreUrl, is_default: bool) -> Result<Option<Queue>, Trouble> {
    let place = url.clone();
    let opening = tokio::task::spawn_blocking(move || open_for_reading(&place));
    match timeout(PATIENCE, opening).await {
        Ok(Ok(Err(Error::Store(StoreError::Missing { .. })))) if is_default && is_fresh(url) => {
            Ok(None)
        }
        Ok(Ok(opened)) => Ok(Some(opened?)),
        _ => Err(problem(format!("{url} is not responding"), "check that the server is running")),
    }
}

/// Whether a missing store can be created, and has not merely been deleted. Workers leave a directory with its id beside it.
fn is_fresh(url: &StoreUrl) -> bool {
    let StoreUrl::Sqlite(file) = url else { return false };
    let is_id = |name: &[u8]| name.len() == 32 && name.iter().all(u8::is_ascii_hexdigit);
    let mut beside = file.parent().into_iter().flat_map(fs::read_dir).flatten().flatten();
    can_create(file) && !beside.any(|entry| is_id(entry.file_name().as_encoded_bytes()))
}

async fn schema(url: &StoreUrl, queue: &Queue) -> Result<String, Trouble> {
    let schema = queue.check_schema().await?;
    match schema.pending {
        0 => Ok(format!("{url} opens, with {}", plural(schema.applied, "migration"))),
        pending => Err(warning(
            format!("{url} opens, and lacks {}", plural(pending, "migration")),
            "the next command that writes to the store applies them",
        )),
    }
}

fn store_file(file: &Path, mode: u32) -> Result<String, Trouble> {
    let (what, close) = (format!("mode {mode:04o}"), format!("chmod 600 {}", file.display()));
    if access(file, Access::WRITE_OK).is_err() {
        Err(problem(format!("{what}: this user cannot write it"), "run as its owner"))
    } else if mode & 0o002 != 0 {
        Err(problem(format!("{what}: every user of this machine can change it"), close))
    } else if mode & 0o004 != 0 {
        Err(warning(format!("{what}: every user of this machine can read all tasks"), close))
    } else {
        Ok(what)
    }
}

async fn engine(queue: &Queue) -> Result<String, Trouble> {
    let (version, commit, fsync, can_write) = match queue.check_engine().await? {
        EngineFacts::Sqlite { version, is_sound: false, .. } => {
            let what = format!("SQLite {version} can lose commits");
            return Err(problem(what, "build with SQLite 3.51.3 or later"));
        }
        EngineFacts::Sqlite { version, .. } => {
            return match queue.check_integrity().await?.first() {
                None => Ok(format!("SQLite {version}, and the file is not damaged")),
                Some(fault) => Err(problem(
                    format!("the file is damaged: {}", fault.replace('\n', " ")),
                    "stop everything that uses it and restore a copy with `leasehold restore FILE`",
                )),
            };
        }
        EngineFacts::Postgres { version, synchronous_commit, fsync, in_recovery, read_only } => {
            (version, synchronous_commit, fsync, !in_recovery && !read_only)
        }
    };
    let what = format!("PostgreSQL {}.{}", version / 10_000, version % 10_000);
    if version < OLDEST_SERVER {
        return Err(problem(what, "use version 15 or later"));
    }
    if fsync == "off" || commit == "off" {
        let what = format!("{what} can lose commits: fsync {fsync}, synchronous_commit {commit}");
        return Err(problem(what, "turn fsync and synchronous_commit on"));
    }
    if !can_write {
        let todo = "name the primary, or turn default_transaction_read_only off";
        return Err(problem(format!("{what} is read-only"), todo));
    }
    let held = queue.check_events().await?;
    let now = SystemClock.now();
    match held {
        Some(HeldBack { since, by }) if now - since > HELD_BACK => Err(warning(
            format!("the events of the last {:.0} s cannot be read yet: {by}", now - since),
            "end that transaction; no event is lost",
        )),
        _ => Ok(format!("{what}, durable and writable")),
    }
}

async fn clock(queue: &Queue) -> Result<String, Trouble> {
    let before = SystemClock.now();
    let server = queue.store_time().await?;
    let after = SystemClock.now();
    let offset = server - f64::midpoint(before, after);
    let margin = LeaseTimes::of(Config::default().lease_ttl).margin;
    let what = format!("the server's clock is {offset:+.3} s from this one");
    // The way of the answer may explain a part of the offset.
    match offset.abs() - (after - before) / 2.0 > margin {
        true => Err(problem(what, "run NTP on both: a worker with a wrong clock claims no tasks")),
        false => Ok(what),
    }
}

/// One check for each live worker with GPUs and each device that is set aside, and one for tasks that fit on no worker.
async fn gpus(queue: &Queue) -> Result<Vec<Finding>, Trouble> {
    let (reports, mut checks) = (queue.gpus().await?, Vec::new());
    let workers = queue.live_workers().await?;
    for worker in &workers {
        let Some(gpus) = reports.get(&worker.id) else { continue };
        let host = worker.host.as_ref().unwrap_or(&worker.id);
        let what = format!("{host}: {gpus}");
        checks.push(match gpus.trouble {
            Some(_) => Err(warning(what, "check nvidia-smi there, and the worker's --gpus")),
            None => Ok(what),
        });
        for gpu in &gpus.devices {
            let Some(words) = gpu.set_aside_in_words(SystemClock.now()) else { continue };
            let what = format!("GPU {} of {host} is {words}", gpu.id);
            checks.push(Err(warning(what, "repair it, or leave it out of the worker's --gpus")));
        }
    }
    if !workers.is_empty() {
        for (needed, tasks) in queue.tasks_lacking_gpus().await? {
            let (gpus, tasks) = (plural(needed, "GPU"), plural(tasks, "queued task"));
            let what = format!("no worker has {gpus}, so {tasks} cannot start");
            checks.push(Err(warning(what, "start one that has, or use `leasehold edit --gpus`")));
        }
    }
    Ok(checks.into_iter().map(|check| finding("gpus", check)).collect())
}

/// One warning for each reason why a live worker leaves tasks to other hosts.
async fn hosts(queue: &Queue) -> Result<Vec<Finding>, Trouble> {
    let (live, mut problems) = (queue.live_workers().await?, std::collections::BTreeSet::new());
    for WorkerInfo { worker, host, obstacles, .. } in queue.workers().await? {
        if live.iter().any(|seen| seen.id == worker.worker_id) {
            let host = host.unwrap_or(worker.worker_id);
            problems.extend(obstacles.iter().map(|it| format!("{host}: {}", it.reason)));
        }
    }
    let advice = "then run `leasehold restart` there";
    Ok(problems.into_iter().map(|what| finding("hosts", Err(warning(what, advice)))).collect())
}

/// One warning for each host whose tasks from `todo` are paused. The probe of this command may miss that fault.
async fn paused_todo(queue: &Queue) -> Result<Vec<Finding>, Trouble> {
    let of_pause = |Pause { scope, reason, .. }| {
        let Scope::Todo(host) = &scope else { return None };
        let what =
            format!("{scope} are paused: {}", reason.as_deref().unwrap_or("no reason given"));
        let advice = format!("to try again, run `leasehold resume --host {host}`");
        Some(finding("sandbox", Err(warning(what, advice))))
    };
    Ok(queue.pauses().await?.into_iter().filter_map(of_pause).collect())
}

async fn live_workers(queue: &Queue) -> Result<String, Trouble> {
    let (now, ttl) = (SystemClock.now(), Config::default().heartbeat_ttl);
    let mut live = queue.workers().await?;
    live.retain(|listed| is_live(listed.worker.last_heartbeat_at, listed.left_at, now, ttl));
    let builds = queue.worker_builds().await?;
    for WorkerInfo { worker, trouble, .. } in &live {
        if let Some(build) = builds.get(&worker.worker_id).filter(|build| is_unsupported(build)) {
            let what = format!(
                "worker {} has version {}, so this program cannot write to the store",
                worker.worker_id, build.version
            );
            return Err(problem(what, REPLACE_WORKER));
        }
        if let Some(trouble) = trouble {
            let what = format!("worker {} cannot start tasks: {trouble}", worker.worker_id);
            return Err(problem(what, "fix that: the worker retries automatically"));
        }
    }
    Ok(format!("{} live", live.len()))
}
