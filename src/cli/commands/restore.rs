//! `leasehold restore`.

use std::path::{Path, PathBuf};

use jiff::Timestamp;
use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::pause::{Pause, Scope};
use leasehold::internal::domain::words::plural;
use leasehold::internal::guardian::AttemptDir;
use leasehold::internal::process::LockTable;
use leasehold::internal::process::slot::Slot;
use leasehold::internal::store::{StoreUrl, backup};
use serde_json::json;

use super::backup::file_in;
use super::relocate;
use crate::cli::args::operator::operator;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::tracker::Tracker;
use crate::cli::output::{out, text};
use crate::cli::place::Place;
use crate::cli::user::user;
use crate::view::harmless::harmless;

const EXAMPLES: &str = "\
Examples:
  leasehold stop && leasehold restore nightly.db
  leasehold list && leasehold resume && leasehold start";

/// Replace the store with a backup, and pause the queue
///
/// The backup is checked first, and is not changed. No worker, task or other program may be using the store. The replaced store is
/// saved beside it. Tasks that ended after the backup run again after `leasehold resume`, unless you cancel them.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Restore {
    /// A file from `leasehold backup`, or a copy of a store
    file: PathBuf,
    /// Then run `leasehold relocate`, as on a new machine
    #[arg(long)]
    refresh_env: bool,
    /// Print a JSON object: store, tasks, saved, paused
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    state: StateOption,
}

impl Restore {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let (file, (url, _)) = (file_in(&self.file)?, store.address()?);
        let StoreUrl::Sqlite(path) = &url else {
            let (file, url) = (quoted(&file.to_string_lossy()), quoted(&url.to_string()));
            return Err(Failure::Refused(format!(
                "nothing was restored, since the store is on PostgreSQL; stop all workers, create an empty database, and run: pg_restore --single-transaction --dbname={url} {file}"
            )));
        };
        // It may be waiting to start again, and have no connection now.
        if let Some(pid) = Place::of(&url, &self.state)?.worker()? {
            return Err(worker_runs(pid.as_raw_pid().cast_unsigned()));
        }
        let (now, state_dir) = (SystemClock.now(), self.state.directory()?);
        let reason = Some(format!("restored from {}", file.display()));
        let pause = Pause { scope: Scope::Queue, since: now, by: operator(), reason };
        let tracker = Tracker::of_work("checking the backup");
        let fetched = user().copy_here(file, path).map_err(|error| {
            Failure::Refused(format!("cannot read {}: {error}", file.display()))
        })?;
        let restore = backup::Restore::prepare(path, fetched.as_deref().unwrap_or(file), pause)?;
        drop(tracker);
        restore.store_ids().iter().try_for_each(|id| check_idle(&state_dir, id))?;
        let label = Timestamp::from_second(now as i64)?.strftime("%Y%m%dT%H%M%SZ").to_string();
        let restored = restore.finish(&label)?;
        if let Err(failure) = supersede_attempts(store, &state_dir, &label).await {
            let why = failure.words();
            failure::say(&format!("`log` may show output from before the restore: {why}"));
        }
        match relocate::from_this_shell(&self.state, !self.refresh_env)?.run(&url) {
            Ok(done) => {
                let needs_repair = !(done.moved.is_empty() && done.refreshed.is_empty());
                if needs_repair && !self.refresh_env {
                    failure::say(
                        "a backup lacks the state directory, so run `leasehold relocate` before you resume",
                    );
                }
                relocate::changes(&done, !self.refresh_env)
                    .iter()
                    .for_each(|line| failure::say(line));
                relocate::say_rest(&done);
            }
            Err(error) => {
                failure::say(&format!("the restored tasks may need `leasehold relocate`: {error}"))
            }
        }
        let saved = restored.saved.as_deref().map(Path::to_string_lossy);
        if self.json {
            let store = url.to_string();
            let all =
                json!({ "store": store, "tasks": restored.tasks, "saved": saved, "paused": true });
            return out::print(&text::json_object(&all)?);
        }
        let lines = [
            Some(format!("restored {} from {}", plural(restored.tasks, "task"), file.display())),
            saved.map(|saved| format!("the replaced store is saved as {saved}")),
            Some("the queue is paused: check `leasehold list`, then run `leasehold resume`".into()),
        ];
        out::print(&lines.iter().flatten().map(|line| harmless(line) + "\n").collect::<String>())
    }
}

fn worker_runs(pid: u32) -> Failure {
    Failure::Refused(format!(
        "cannot restore while a worker is running (process {pid}): stop it with `leasehold stop`, or with `kill {pid}`"
    ))
}

/// Guardians have no connection to the store, so only the state directory shows them.
fn check_idle(state_dir: &Path, store_id: &str) -> Result<(), Failure> {
    let (locks, mut running) = (LockTable::read()?, Vec::new());
    for slot in Slot::paths(state_dir, store_id)? {
        if let Some(pid) = Slot::worker_pid(&slot, &locks)? {
            return Err(worker_runs(pid));
        }
        for attempt in AttemptDir::list(&slot)?.runs {
            running.extend(attempt.guardian_pid(&locks)?.map(|pid| pid.to_string()));
        }
    }
    if running.is_empty() {
        return Ok(());
    }
    let (count, pids) = (plural(running.len(), "task"), running.join(" "));
    Err(Failure::Refused(format!(
        "cannot restore while guardians are running {count} of this store: wait for them, or run `kill -9 {pids}`, after which their tasks run again"
    )))
}

/// Sets aside the output of attempts that began after the backup.
async fn supersede_attempts(
    store: &StoreOption,
    state_dir: &Path,
    label: &str,
) -> Result<(), Failure> {
    let queue = store.read()?;
    for slot in Slot::paths(state_dir, &queue.store_id().await?)? {
        for dir in AttemptDir::list_ended(&slot)? {
            let task = match queue.task(dir.task_id()).await {
                Err(error) if error.is_not_found() => continue,
                task => task?,
            };
            if dir.attempt() > task.lease_attempts.into() {
                dir.supersede(&slot, label)?;
            }
        }
    }
    Ok(())
}
