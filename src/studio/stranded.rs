//! Finds the unfinished runs of Studio in a store that an upgrade of lionagi has made unusable.

use std::fs;
use std::path::{Path, PathBuf};

use serde::Serialize;

use super::PREFIX;
use super::record::{RecordedCommand, journal};
use crate::domain::describe::quoted;
use crate::domain::ending::EndedBy;
use crate::domain::status::Status;
use crate::guardian::AttemptDir;
use crate::process::LockTable;
use crate::process::slot::Slot;
use crate::store::ops::{find_key, find_task, store_id};
use crate::store::{Run, Store, StoreUrl};

/// A run whose outcome the queue cannot store.
#[derive(Debug, Serialize)]
#[non_exhaustive]
pub struct StrandedRun {
    /// The id of Studio's invocation.
    pub invocation: String,
    /// The name of its task.
    pub name: String,
    /// Whether a guardian still runs it.
    pub is_running: bool,
    /// Present if it has finished.
    pub exit_code: Option<i32>,
    /// Its state, and the steps to finish it.
    pub advice: String,
}

/// Lists the runs in the journal of a store. It reads the store whatever its version is, and changes nothing. This blocks.
pub fn stranded_runs(url: &StoreUrl, state_dir: &Path) -> Vec<StrandedRun> {
    let mut store = Store::unchecked(url.clone());
    let Ok(id) = store.read(&store_id()) else { return Vec::new() };
    let journal = journal(state_dir, &id);
    let slots = Slot::paths(state_dir, &id).unwrap_or_default();
    let attempts: Vec<AttemptDir> =
        slots.iter().flat_map(|slot| AttemptDir::list(slot).unwrap_or_default().runs).collect();
    let files = fs::read_dir(&journal).into_iter().flatten().flatten();
    let mut records: Vec<PathBuf> = files.map(|file| file.path()).collect();
    records.sort();
    let describe = |record: &PathBuf| {
        let invocation = record.file_name()?.to_str()?.strip_suffix(".json")?;
        let key = store.read(&find_key(format!("{PREFIX}{invocation}"))).ok().flatten();
        let (_, task_id) = key.unwrap_or_default();
        let attempt =
            attempts.iter().filter(|dir| dir.task_id() == task_id).max_by_key(|dir| dir.attempt());
        let task = store.read(&find_task(task_id)).ok().flatten();
        let name = RecordedCommand::load(&journal, invocation)
            .map_or("unnamed".into(), |command| command.name);
        Some(StrandedRun::new(invocation, name, record, task, attempt))
    };
    records.iter().filter_map(describe).collect()
}

impl StrandedRun {
    fn new(
        invocation: &str,
        name: String,
        record: &Path,
        task: Option<Run>,
        attempt: Option<&AttemptDir>,
    ) -> StrandedRun {
        // Check the guardian first: it writes the exit record before it exits.
        let is_alive =
            attempt.and_then(|dir| dir.guardian_pid(&LockTable::read().ok()?).ok()?).is_some();
        let end = attempt.and_then(|dir| dir.exit_record().ok()?);
        let is_running = is_alive && end.is_none();
        let ended = task.as_ref().filter(|task| task.state().is_some_and(Status::is_terminal));
        let exit_code = end
            .filter(|end| end.ended_by == EndedBy::Task)
            .map(|end| end.end.code())
            .or_else(|| ended?.exit_code);
        let has_begun =
            attempt.is_some() || task.as_ref().is_some_and(|task| task.lease_attempts > 0);
        let output = attempt
            .map(|dir| format!("; its output is in {}", dir.path().display()))
            .unwrap_or_default();
        let forget =
            format!("run `rm {}` so that it never runs twice", quoted(&record.to_string_lossy()));
        let advice = match (exit_code, ended) {
            _ if is_running => format!("is still running, until its lease expires{output}"),
            (Some(0), _) => format!("finished with exit code 0, so do not repeat it{output}"),
            (Some(code), _) => format!(
                "failed with exit code {code}{output}. If you repeat it in Studio, {forget}"
            ),
            (None, Some(task)) => format!("has ended as {}", task.status),
            _ if has_begun => format!(
                "was interrupted{output}. Resume it in Studio or start it again, and {forget}"
            ),
            _ => format!("has not started. Start it again in Studio, and {forget}"),
        };
        StrandedRun { invocation: invocation.into(), name, is_running, exit_code, advice }
    }
}
