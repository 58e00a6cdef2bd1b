//! `leasehold runs`.

use std::io;
use std::path::Path;
use std::time::UNIX_EPOCH;

use futures_util::stream::{self, StreamExt};
use leasehold::Queue;
use leasehold::internal::QueueExt;
use leasehold::internal::Sort;
use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::guardian::{AttemptDir, ConnectError, Glimpse, Guardian, TreeUse};
use leasehold::internal::process::slot::Slot;
use leasehold::internal::process::{BootTime, LockTable};
use serde::Serialize;

use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::output::failure::Failure;
use crate::cli::output::out;
use crate::cli::output::text::{self, Column};

/// How many guardians are asked at once. Each takes a few descriptors.
const AT_ONCE: usize = 64;

const ABOUT_STATES: &str = "\
STATE:
  running      the task is running
  ending       the task is being stopped
  ended        the task has ended, and a worker has yet to store its outcome
  starting     the task is starting
  not started  its worker died before the start: the next one requeues it
  killed       it was killed with its guardian: the next worker stores that
  in worker    the task is running inside a host program
  silent       the guardian is not responding
  unknown      the guardian has another version, or cannot be inspected

Examples:
  leasehold runs
  leasehold runs --json";

/// List the tasks running on this machine, oldest first
///
/// WORKER is the process that supervises the task, or `dead`: then the next worker on this machine adopts it. KILL IN is
/// the time until the guardian kills the task unless a worker renews its lease; with --on-lease-loss keep there is none.
/// MEMORY and PROCESSES include everything that the task has started. Tasks of a worker with --supervision direct have no
/// guardian and are not listed.
#[derive(Debug, clap::Args)]
#[command(after_help = ABOUT_STATES)]
pub(crate) struct Runs {
    /// Print a JSON array of tasks, with their attempts, kinds and owners
    ///
    /// Times are in seconds, memory is in bytes. Unknown values are null.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    state: StateOption,
}

/// A running attempt. `None` means unknown.
#[derive(Debug, Serialize)]
struct Row {
    /// The beginning of the id that names the task.
    #[serde(skip)]
    short: String,
    task_id: String,
    attempt: i64,
    kind: Option<String>,
    status: Option<String>,
    owner: Option<String>,
    worker_lives: Option<bool>,
    worker_pid: Option<u32>,
    state: &'static str,
    guardian_pid: Option<u32>,
    task_pid: Option<u32>,
    kill_deadline_left: Option<f64>,
    memory_bytes: Option<u64>,
    processes: Option<usize>,
    age: f64,
    directory: String,
}

const COLUMNS: &[Column<Row>] = &[
    ("ID", |row| row.short.clone()),
    ("STATE", |row| row.state.to_owned()),
    ("AGE", |row| text::length(row.age.floor())),
    ("WORKER", |row| match row.worker_lives {
        Some(false) => "dead".to_owned(),
        _ => text::or_none(row.worker_pid),
    }),
    ("GUARDIAN", |row| text::or_none(row.guardian_pid)),
    ("TASK", |row| text::or_none(row.task_pid)),
    ("KILL IN", |row| text::or_none(row.kill_deadline_left.map(|left| text::length(left.round())))),
    ("MEMORY", |row| text::or_none(row.memory_bytes.map(mebibytes))),
    ("PROCESSES", |row| text::or_none(row.processes)),
];

impl Runs {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let queue = store.read()?;
        let mut rows = look_at_all(&queue, &self.state).await?;
        for row in &mut rows {
            let task = match queue.task(&row.task_id).await {
                Err(error) if error.is_not_found() => continue,
                task => task?,
            };
            row.kind = Some(task.action_kind);
            row.status = Some(task.status);
            row.owner = task.leased_by;
        }
        rows.sort_with(|a, b| b.age.total_cmp(&a.age).then_with(|| a.task_id.cmp(&b.task_id)));
        if rows.is_empty() && !self.json {
            return out::print("no tasks are running on this machine\n");
        }
        let ids: Vec<String> = rows.iter().map(|row| row.task_id.clone()).collect();
        let length = queue.short_length(&ids).await?;
        for row in &mut rows {
            row.short = row.task_id.chars().take(length).collect();
        }
        out::print(&match self.json {
            true => text::json_array(&rows)?,
            false => text::table(&rows, COLUMNS),
        })
    }
}

async fn look_at_all(queue: &Queue, state: &StateOption) -> Result<Vec<Row>, Failure> {
    // A store of lionagi has no tasks under guardians.
    if !queue.is_complete() {
        return Ok(Vec::new());
    }
    let directory = state.directory()?;
    let dirs = run_dirs(&directory, &queue.store_id().await?).map_err(|error| {
        let directory = directory.display();
        Failure::Refused(format!(
            "cannot scan {directory} for tasks: {error}; run this as the user of the worker, or name another --state-dir"
        ))
    })?;
    let looks = stream::iter(dirs).map(async |(dir, worker): (AttemptDir, Worker)| {
        let answer = Guardian::look(&dir).await;
        (dir, worker, answer)
    });
    let looked: Vec<_> = looks.buffered(AT_ONCE).collect().await;
    // Read after the answers: a guardian that holds its lock lives, even if it did not answer.
    let any_silent =
        looked.iter().any(|(_, _, answer)| matches!(answer, Err(ConnectError::NoAnswer(_))));
    let locks = if any_silent { LockTable::read().ok() } else { None };
    let row = |(dir, worker, answer)| Row::of(&dir, worker, answer, locks.as_ref());
    Ok(looked.into_iter().filter_map(row).collect())
}

/// `None` is unknown, `Some(None)` a dead worker, otherwise its process id.
type Worker = Option<Option<u32>>;
type Answer = Result<Glimpse, ConnectError>;

/// Returns the directory of every attempt, with the worker that takes care of it.
fn run_dirs(state_dir: &Path, store_id: &str) -> io::Result<Vec<(AttemptDir, Worker)>> {
    let slots = Slot::paths(state_dir, store_id)?;
    let locks = if slots.is_empty() { None } else { LockTable::read().ok() };
    let mut dirs = Vec::new();
    for slot in slots {
        let worker = locks.as_ref().and_then(|locks| Slot::worker_pid(&slot, locks).ok());
        dirs.extend(AttemptDir::list(&slot)?.runs.into_iter().map(|dir| (dir, worker)));
    }
    Ok(dirs)
}

/// What decides about the state if the guardian does not answer.
#[derive(Debug, Clone, Copy)]
struct Place {
    /// Whether the task may have been started.
    begun: bool,
    /// Whether there is an exit record.
    ended: bool,
    /// Whether the task runs inside its worker.
    in_process: bool,
    /// As in [`Worker`]: the guardian, which holds the lock of the attempt.
    guardian: Option<Option<u32>>,
    worker_lives: bool,
}

fn state(answer: &Answer, place: Place) -> &'static str {
    match (answer, place.guardian) {
        _ if place.in_process && place.worker_lives => "in worker",
        _ if place.in_process => "killed",
        (Ok(glimpse), _) if glimpse.is_ending => "ending",
        (Ok(_), _) => "running",
        (Err(ConnectError::Ended(_)), _) => "ended",
        (Err(ConnectError::NoAnswer(_)), _) if place.ended => "ended",
        (Err(ConnectError::NoAnswer(_)), Some(Some(_))) if !place.begun => "starting",
        (Err(ConnectError::NoAnswer(_)), Some(Some(_))) => "silent",
        (Err(ConnectError::NoAnswer(_)), Some(None)) if place.begun => "killed",
        // Its worker may be about to start it.
        (Err(ConnectError::NoAnswer(_)), Some(None)) if place.worker_lives => "starting",
        (Err(ConnectError::NoAnswer(_)), Some(None)) => "not started",
        (Err(_), _) => "unknown",
    }
}

/// Negative if the moment has passed.
fn seconds_until(moment: BootTime, now: BootTime) -> f64 {
    let ahead = moment.saturating_since(now).as_secs_f64();
    ahead - now.saturating_since(moment).as_secs_f64()
}

impl Row {
    /// What the machine knows of an attempt; the store knows the rest. Nothing if the attempt has left its directory
    /// meanwhile.
    fn of(
        dir: &AttemptDir,
        worker: Worker,
        answer: Answer,
        locks: Option<&LockTable>,
    ) -> Option<Row> {
        let place = Place {
            begun: dir.has_begun().unwrap_or(true),
            ended: matches!(dir.exit_record(), Ok(Some(_))),
            in_process: dir.is_in_process(),
            guardian: locks.and_then(|locks| dir.guardian_pid(locks).ok()),
            worker_lives: worker.is_none_or(|pid| pid.is_some()),
        };
        let since = dir.made_at().ok()?.duration_since(UNIX_EPOCH);
        let made_at = since.map_or(0.0, |since| since.as_secs_f64());
        let state = state(&answer, place);
        let glimpse = answer.ok();
        let guardian_pid =
            glimpse.map(|glimpse| glimpse.guardian_pid).or_else(|| place.guardian.flatten());
        let usage = guardian_pid.map(TreeUse::below);
        Some(Row {
            short: String::new(),
            task_id: dir.task_id().to_owned(),
            attempt: dir.attempt(),
            kind: None,
            status: None,
            owner: None,
            worker_lives: worker.map(|pid| pid.is_some()),
            worker_pid: worker.flatten(),
            state,
            guardian_pid,
            task_pid: glimpse.map(|glimpse| glimpse.task_pid),
            kill_deadline_left: glimpse
                .filter(|glimpse| glimpse.kill_deadline != BootTime::NEVER)
                .map(|glimpse| seconds_until(glimpse.kill_deadline, BootTime::now())),
            memory_bytes: usage.map(|usage| usage.resident_bytes),
            processes: usage.map(|usage| usage.processes),
            age: (SystemClock.now() - made_at).max(0.0),
            directory: dir.path().display().to_string(),
        })
    }
}

fn mebibytes(bytes: u64) -> String {
    format!("{:.1} MiB", bytes as f64 / f64::from(1 << 20))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn silence() -> Answer {
        Err(ConnectError::NoAnswer(io::ErrorKind::ConnectionRefused.into()))
    }

    fn place(begun: bool, guardian_lives: bool, worker_lives: bool) -> Place {
        let guardian = Some(guardian_lives.then_some(7));
        Place { begun, ended: false, in_process: false, guardian, worker_lives }
    }

    #[test]
    fn a_guardian_that_answers_says_itself_how_it_is() {
        let glimpse = |is_ending| {
            Ok(Glimpse {
                guardian_pid: 1,
                task_pid: 2,
                kill_deadline: BootTime::from_nanos(0),
                is_ending,
            })
        };
        assert_eq!(state(&glimpse(false), place(true, true, false)), "running");
        assert_eq!(state(&glimpse(true), place(true, true, false)), "ending");
    }

    #[test]
    fn of_a_silent_one_the_lock_tells() {
        assert_eq!(state(&silence(), place(true, true, true)), "silent");
        assert_eq!(state(&silence(), place(false, true, true)), "starting");
        assert_eq!(state(&silence(), place(true, false, true)), "killed");
        assert_eq!(state(&silence(), place(false, false, true)), "starting");
        assert_eq!(state(&silence(), place(false, false, false)), "not started");
        let left = Place { ended: true, ..place(true, false, true) };
        assert_eq!(state(&silence(), left), "ended");
        let inside = |worker_lives| Place { in_process: true, ..place(false, false, worker_lives) };
        assert_eq!(state(&silence(), inside(true)), "in worker");
        assert_eq!(state(&silence(), inside(false)), "killed");
        let unseen = Place { guardian: None, ..place(true, true, true) };
        assert_eq!(state(&silence(), unseen), "unknown");
        assert_eq!(state(&Err(ConnectError::Refused), place(true, true, true)), "unknown");
    }

    #[test]
    fn a_fence_that_has_passed_is_negative() {
        let at = |seconds: u64| BootTime::from_nanos(seconds * 1_000_000_000);
        assert_eq!(seconds_until(at(12), at(10)), 2.0);
        assert_eq!(seconds_until(at(10), at(12)), -2.0);
    }
}
