//! Finds the attempts of dead workers on this host, and cleans up after dead guardians.

use std::path::{Path, PathBuf};

use tracing::{info, warn};

use crate::actors::executor::outcome::{shut_down, unkillable};
use crate::actors::services::Services;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::run::Attempt;
use crate::guardian::{
    AttemptDir, ConnectError, ExitRecord, Guardian, LeftoversError, kill_guardian, kill_leftovers,
};
use crate::off_thread::off_thread;
use crate::process::slot::Slot;
use crate::store::ops::{Loss, Outcome, find_settings, find_task};

/// Returns each attempt with its slot, and the removed directories that did not say whose they were.
pub(super) fn find_attempts(slots: &[Slot]) -> (Vec<(PathBuf, AttemptDir)>, Vec<PathBuf>) {
    let (mut attempts, mut removed) = (Vec::new(), Vec::new());
    for slot in slots {
        match AttemptDir::list(slot.path()) {
            Ok(found) => {
                found.runs.iter().flat_map(AttemptDir::damage).for_each(|what| warn!("{what}"));
                removed.extend(found.unreadable.into_iter().filter(|path| remove(path)));
                attempts.extend(found.runs.into_iter().map(|dir| (slot.path().to_owned(), dir)));
            }
            Err(error) => warn!(%error, slot = %slot.path().display(), "cannot scan for tasks"),
        }
    }
    (attempts, removed)
}

pub(super) fn attempt_of(dir: &AttemptDir) -> Attempt {
    let attempt = i32::try_from(dir.attempt()).unwrap_or(i32::MAX);
    Attempt { task_id: dir.task_id().to_owned(), attempt }
}

/// Removes a directory that does not say whose it is, unless a guardian lives in it.
fn remove(path: &Path) -> bool {
    let removed = AttemptDir::remove_at(path);
    let path = path.display();
    match &removed {
        Ok(()) => warn!(%path, "removed a directory that belonged to no identifiable task"),
        Err(error) => {
            warn!(%path, %error, "a directory belongs to no identifiable task; remove it")
        }
    }
    removed.is_ok()
}

/// The state of an attempt's guardian.
pub(super) enum Found {
    Ended(Box<ExitRecord>),
    Answers(Box<Guardian>),
    Silent,
}

pub(super) async fn look(dir: &AttemptDir) -> Found {
    if dir.is_in_process() {
        // There was no guardian, and the process is dead: its slot is ours.
        return Found::Silent;
    }
    match Guardian::connect(dir).await {
        Ok(guardian) => Found::Answers(Box::new(guardian)),
        Err(ConnectError::Ended(record)) => Found::Ended(record),
        Err(_) => Found::Silent,
    }
}

/// Kills what a silent guardian left, once it is proved dead. Returns what becomes of the task, or nothing if it must be
/// looked at again. Sets `is_frozen` if the guardian lives and does not answer.
pub(super) async fn clean(dir: &AttemptDir, max: i32, is_frozen: &mut bool) -> Option<Outcome> {
    if dir.is_in_process() {
        info!("it ran inside a worker that died");
        return Some(Outcome::Lost { loss: Loss::Worker, max });
    }
    match kill_leftovers(dir).await {
        Ok(left) if !left.unkillable.is_empty() => Some(unkillable(&left.unkillable)),
        Ok(_) if matches!(dir.exit_record(), Ok(Some(_))) => None,
        Ok(_) if dir.was_stopping() => Some(shut_down()),
        Ok(left) if !left.begun => {
            let why = "its guardian was never started";
            Some(Outcome::Requeued(Reason::new(ReasonCode::START_FAILED, why)))
        }
        Ok(left) => {
            info!(killed = left.killed, "its guardian was killed");
            Some(Outcome::Lost { loss: Loss::Guardian, max })
        }
        Err(LeftoversError::GuardianLives) => {
            if !std::mem::replace(is_frozen, true) {
                warn!(
                    "the task's guardian is alive but not responding; if it is stopped, continue or kill it"
                );
            }
            None
        }
        Err(error) => {
            warn!(%error, "cannot kill leftover processes");
            None
        }
    }
}

/// Carries out the cancel of a kept task whose guardian cannot be reached. No kill deadline would end that task.
pub(super) async fn kill_if_cancelled(services: &Services, dir: &AttemptDir) {
    let task_id = dir.task_id().to_owned();
    let settings = services.reader.read(find_settings(task_id.clone())).await;
    if !matches!(settings, Ok(Some(settings)) if settings.is_cancel_requested) {
        return;
    }
    if matches!(services.reader.read(find_task(task_id)).await, Ok(Some(task)) if task.kept_in().is_some())
    {
        let dir = dir.clone();
        if let Err(error) = off_thread(move || kill_guardian(&dir)).await.flatten() {
            warn!(%error, "cannot kill the guardian of a cancelled task");
        }
    }
}
