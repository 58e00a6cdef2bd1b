//! The directory of a task, which lasts through all of its attempts on this machine.

use std::fs::{self, DirBuilder, File};
use std::io::{self, BufReader, ErrorKind};
use std::os::unix::fs::{DirBuilderExt, symlink};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use tracing::warn;

use super::names::directory_name;
use crate::agents::{Turn, Unchecked, UsageLimit, is_session, li};
use crate::domain::check_progress::FailedCheck;
use crate::domain::diagnosis::CheckProgress;
use crate::domain::grounds::{StartFault, Unmet};
use crate::domain::json::Map;
use crate::domain::run::Attempt;
use crate::domain::work::phase::Phase;
use crate::process::{damage, disk};

/// The variable that names the directory to the processes of the task.
pub const VARIABLE: &str = "LEASEHOLD_TASK_DIR";
/// The directory of all tasks, in the state directory.
const TASKS: &str = "tasks";
/// The file in which a task asks for a pause.
const WISH: &str = "leasehold-park.json";
/// The file with the session of a coding agent. It is empty if none is known.
const SESSION: &str = ".leasehold-session";
/// The file in which a runner counts the leftover processes that it has killed. The guardian never sees those.
const LEFTOVERS: &str = ".leasehold-leftovers";
/// The progress and the result of a run of `li`, and the events of its agents. They outlast the task, for a resume.
const LI: &str = ".leasehold-li.json";
const LI_EVENTS: &str = ".leasehold-li-events";
/// What the runner of an attempt has found.
const FINDINGS: &str = ".leasehold-findings.json";
/// The work of an agent whose check was interrupted.
const UNCHECKED: &str = ".leasehold-unchecked.json";
/// How the task's check failed after its last attempt.
const FAILED_CHECK: &str = ".leasehold-failed-check.json";
/// What the runner is doing, with the number of its attempt.
const PHASE: &str = ".leasehold-phase.json";
/// Exists while the runner waits for other checks, or repeats one without output.
const EXCUSED: &str = ".leasehold-excused";
/// Exists if the task has queued others. They may need its directory, even an empty one.
const CHILDREN: &str = ".leasehold-children";
/// The directory with a file for each wait of the task.
pub(super) const WAITS: &str = ".leasehold-waits";
/// The files that are of no use after the task has ended.
const NOTES: [&str; 7] = [WISH, SESSION, LEFTOVERS, FINDINGS, UNCHECKED, FAILED_CHECK, PHASE];

/// The directory of a task, `<state directory>/tasks/<store id>/<task id>/`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TaskDir(PathBuf);

#[derive(Serialize, Deserialize)]
struct Wish {
    until: f64,
    reason: Option<String>,
}

/// What only the runner sees, and the worker stores with the outcome.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Findings {
    /// The fields of the document that has met the contract. A later task may overwrite the file itself.
    pub results: Option<Map>,
    /// Why the task needs attention if it completes.
    pub warning: Option<String>,
    /// How much of the end of the standard output and of the standard error is the check's, and so has no results.
    pub check_bytes: [usize; 2],
    pub unmet: Option<Unmet>,
    pub progress: Option<CheckProgress>,
    pub start: Option<StartFault>,
    /// The agent's turn in an earlier attempt, if this one has run only the check.
    pub earlier_turn: Option<Turn>,
}

impl TaskDir {
    /// The directory of a task whose attempts are in this slot.
    pub(crate) fn of(slot: &Path, task_id: &str) -> Option<TaskDir> {
        Some(TaskDir(below(slot)?.join(name_of(task_id))))
    }

    /// Whether a task has left files in a state directory. If it ended while no worker ran, even an empty directory is kept.
    pub(crate) fn has_files_in(state_dir: &Path, store_id: &str, task_id: &str) -> bool {
        let entries = fs::read_dir(state_dir.join(TASKS).join(store_id).join(name_of(task_id)));
        let mut names = entries.into_iter().flatten().flatten().map(|entry| entry.file_name());
        names.any(|name| name != WAITS && !NOTES.iter().any(|note| name == *note))
    }

    /// Makes this a link to the directory of an earlier task. Checkpoints may contain that path.
    pub(crate) fn link_to(&self, earlier: &TaskDir) -> io::Result<()> {
        earlier.make()?;
        match symlink(earlier.0.file_name().unwrap_or_default(), &self.0) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(()),
            linked => linked,
        }
    }

    /// The directory of the task that this process belongs to.
    pub fn of_this_task(variable: PathBuf) -> TaskDir {
        TaskDir(variable)
    }

    /// The path.
    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Makes the directory if it is missing. Removes a pause that an earlier attempt has asked for.
    pub(crate) fn make(&self) -> io::Result<()> {
        match DirBuilder::new().mode(0o700).create(&self.0) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists && self.0.is_dir() => {
                for name in [WISH, SESSION, LEFTOVERS, FINDINGS] {
                    damage::make_way_for_file(&self.0.join(name));
                }
                disk::found(fs::remove_file(self.0.join(LEFTOVERS)))?;
                disk::found(fs::remove_file(self.0.join(FINDINGS)))?;
                self.set_excused(false);
                disk::found(fs::remove_file(self.0.join(WISH))).map(drop)
            }
            Err(_) => damage::make_directory(&self.0, 2),
            Ok(()) => Ok(()),
        }
    }

    /// Asks the worker to try the task again at this time, in Unix seconds, when this attempt has ended.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn park(&self, until: f64, reason: Option<String>) -> io::Result<()> {
        let (path, text) = (self.0.join(WISH), serde_json::to_vec(&Wish { until, reason })?);
        let draft = path.with_extension("new");
        disk::write(&draft, &text)?;
        fs::rename(draft, path)
    }

    /// Keeps the directory of the task that this process belongs to, for the tasks that it queues.
    pub fn keep_for_children() {
        if let Some(path) = std::env::var_os(VARIABLE).filter(|path| !path.is_empty()) {
            let _ = File::create(Path::new(&path).join(CHILDREN));
        }
    }

    /// Whether the attempt has left a [wish](Self::wish), a count of [leftovers](Self::leftovers) or a report.
    pub(crate) fn has_notes(&self) -> bool {
        [WISH, LEFTOVERS, LI].iter().any(|name| self.0.join(name).exists())
    }

    /// The pause that the attempt has asked for.
    pub(crate) fn wish(&self) -> Option<UsageLimit> {
        let path = self.0.join(WISH);
        let Ok(Wish { until, reason }) = serde_json::from_slice(&fs::read(&path).ok()?) else {
            warn!("{} is damaged: the task is not parked", path.display());
            return None;
        };
        let what = reason.unwrap_or_else(|| "requested by the task".into());
        Some(UsageLimit { until: Some(until).filter(|until| until.is_finite()), what })
    }

    /// What a run of `li` has reported in this attempt.
    pub(crate) fn li_report(&self, attempt: &Attempt) -> Option<li::Report> {
        let progress = fs::read(self.0.join(LI)).ok()?;
        match File::open(self.0.join(LI_EVENTS)) {
            Ok(events) => li::Report::read(&progress, BufReader::new(events), attempt),
            Err(_) => li::Report::read(&progress, io::empty(), attempt),
        }
    }

    pub(crate) fn note_leftovers(&self, count: u64) -> io::Result<()> {
        fs::write(self.0.join(LEFTOVERS), count.to_string())
    }

    pub(crate) fn leftovers(&self) -> Option<i32> {
        fs::read_to_string(self.0.join(LEFTOVERS)).ok()?.parse().ok()
    }

    /// Whether the task's silence does not count towards its idle timeout now.
    pub(crate) fn is_excused(&self) -> bool {
        self.0.join(EXCUSED).exists()
    }

    pub(crate) fn set_excused(&self, is_excused: bool) {
        let file = self.0.join(EXCUSED);
        // A failure only changes when a silent task is stopped.
        let _ = if is_excused { fs::write(file, "") } else { fs::remove_file(file) };
    }

    pub(crate) fn note_phase(&self, attempt: i32, phase: Option<&Phase>) -> io::Result<()> {
        let path = self.0.join(PHASE);
        match phase {
            Some(phase) => fs::write(path, serde_json::to_vec(&(attempt, phase))?),
            None => disk::found(fs::remove_file(path)).map(drop),
        }
    }

    /// A runner that was killed leaves its note behind, so the note must be of this attempt.
    pub(super) fn phase(&self, attempt: i64) -> Option<Phase> {
        let note = fs::read(self.0.join(PHASE)).ok()?;
        let (noted_in, phase): (i64, Phase) = serde_json::from_slice(&note).ok()?;
        (noted_in == attempt).then_some(phase)
    }

    pub(crate) fn note_findings(&self, findings: &Findings) -> io::Result<()> {
        fs::write(self.0.join(FINDINGS), serde_json::to_vec(findings)?)
    }

    pub(crate) fn findings(&self) -> Option<Findings> {
        serde_json::from_slice(&fs::read(self.0.join(FINDINGS)).ok()?).ok()
    }

    pub(crate) fn note_unchecked(&self, work: &Unchecked) -> io::Result<()> {
        fs::write(self.0.join(UNCHECKED), serde_json::to_vec(work)?)
    }

    pub(crate) fn forget_unchecked(&self) -> io::Result<()> {
        disk::found(fs::remove_file(self.0.join(UNCHECKED))).map(drop)
    }

    pub(crate) fn unchecked(&self) -> Option<Unchecked> {
        serde_json::from_slice(&fs::read(self.0.join(UNCHECKED)).ok()?).ok()
    }

    pub(crate) fn note_failed_check(&self, failure: &FailedCheck) -> io::Result<()> {
        fs::write(self.0.join(FAILED_CHECK), serde_json::to_vec(failure)?)
    }

    /// Returns `None` if no earlier attempt on this machine has noted one.
    pub(crate) fn failed_check(&self) -> io::Result<Option<FailedCheck>> {
        let text = disk::found(fs::read(self.0.join(FAILED_CHECK)))?;
        Ok(text.map(|text| serde_json::from_slice(&text)).transpose()?)
    }

    /// Stores the session for the next attempt, in case the logs are gone by then.
    pub(crate) fn remember(&self, session: Option<&str>) -> io::Result<()> {
        fs::write(self.0.join(SESSION), session.unwrap_or_default())
    }

    /// Reads what [`remember`](TaskDir::remember) has stored, if it was called.
    pub(crate) fn remembered(&self) -> Option<Option<String>> {
        let path = self.0.join(SESSION);
        let session = String::from_utf8_lossy(&fs::read(&path).ok()?).into_owned();
        if !session.is_empty() && !is_session(&session) {
            warn!("{} is damaged: the agent starts a new session", path.display());
        }
        Some(Some(session).filter(|session| is_session(session)))
    }

    /// Removes the directory if it is empty. Otherwise it is kept for a while, counted from `now`.
    pub(crate) fn put_away(&self, now: SystemTime) {
        if fs::remove_dir(&self.0).is_ok() {
            return;
        }
        for name in NOTES {
            let _ = fs::remove_file(self.0.join(name));
        }
        let _ = fs::remove_dir_all(self.0.join(WAITS));
        if fs::remove_dir(&self.0).is_err() {
            // Writing to a file does not change the time of its directory.
            let _ = File::open(&self.0).and_then(|dir| dir.set_modified(now));
        }
    }

    /// Lists the ids of tasks whose directories have not changed for `age`. Unusual ids are left out, because the directory
    /// name has only an encoded form or a hash of them.
    pub(crate) fn unchanged(slot: &Path, age: Duration, now: SystemTime) -> Vec<String> {
        let entries = below(slot).and_then(|path| fs::read_dir(path).ok()).into_iter().flatten();
        let is_old = |entry: &fs::DirEntry| {
            let changed = entry.metadata().and_then(|metadata| metadata.modified());
            changed.is_ok_and(|at| now.duration_since(at).is_ok_and(|since| since > age))
        };
        let old = entries.flatten().filter(is_old);
        let names = old.filter_map(|entry| entry.file_name().into_string().ok());
        names.filter(|name| !name.starts_with(['x', 'h'])).collect()
    }

    /// Removes the directory and its contents.
    pub(crate) fn remove(&self) -> io::Result<()> {
        fs::remove_dir_all(&self.0)
    }
}

fn name_of(task_id: &str) -> String {
    let name = directory_name(task_id, 0);
    name.strip_suffix(".0").unwrap_or(&name).to_owned()
}

fn below(slot: &Path) -> Option<PathBuf> {
    let store = slot.parent()?;
    Some(store.parent()?.join(TASKS).join(store.file_name()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_directory_or_one_with_only_notes_has_nothing_to_resume() {
        let state = tempfile::tempdir().unwrap();
        let has_files = || TaskDir::has_files_in(state.path(), "store", "a");
        let dir = TaskDir(state.path().join(TASKS).join("store").join(name_of("a")));
        fs::create_dir_all(dir.path().join(WAITS)).unwrap();
        dir.note_leftovers(1).unwrap();
        assert!(!has_files());
        fs::write(dir.path().join("checkpoint"), "").unwrap();
        assert!(has_files());
    }
}
