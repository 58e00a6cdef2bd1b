//! What dead workers left on this host: attempts, guardians, logs.

use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use tracing::{info, warn};

use super::outcome::unkillable;
use super::services::Services;
use super::state::State;
use crate::domain::capability::SNAPSHOTS;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::run::Attempt;
use crate::domain::status::Status;
use crate::environment::cleanup;
use crate::guardian::{
    AttemptDir, ConnectError, ExitRecord, Guardian, LeftoversError, TaskDir, kill_guardian,
    kill_leftovers,
};
use crate::off_thread::off_thread;
use crate::process::slot::Slot;
use crate::process::sys::give_memory_back;
use crate::store::ops::{LastUser, Loss, Outcome, find_settings, find_task};

/// How often old logs are looked for, unless they expire sooner.
const REMOVE_EVERY: Duration = Duration::from_secs(600);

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

/// Removes old logs now and from time to time, in all slots of the store: some workers never come back.
pub(super) async fn remove_old_logs(state: Rc<State>) {
    let pause = state.services.retention.age.clamp(Duration::from_secs(1), REMOVE_EVERY);
    loop {
        remove_old(&state).await;
        remove_snapshots(&state.services).await;
        tokio::time::sleep(pause).await;
    }
}

/// A task has ended, and its logs of this size are kept. Older ones may have to go.
pub(super) fn retain_logs(state: &Rc<State>, bytes: u64) {
    state.kept_bytes.set(state.kept_bytes.get() + bytes);
    if state.kept_bytes.get() > state.services.retention.step() {
        state.kept_bytes.set(0);
        let state = Rc::clone(state);
        actix::spawn(async move { remove_old(&state).await });
    }
}

/// Removes the directories of ended tasks, if they have not changed for as long as logs are kept.
async fn remove_task_dirs(services: &Arc<Services>) {
    let Some(slot) = services.slots.first().map(|slot| slot.path().to_owned()) else { return };
    let (of, age, now) = (slot.clone(), services.retention.age, services.time());
    let unchanged = off_thread(move || TaskDir::unchanged(&of, age, now)).await.unwrap_or_default();
    for task_id in unchanged {
        let Ok(task) = services.reader.read(find_task(task_id.clone())).await else { return };
        let has_ended =
            task.is_none_or(|task| Status::parse(&task.status).is_some_and(Status::is_terminal));
        if let Some(dir) = TaskDir::of(&slot, &task_id).filter(|_| has_ended) {
            let _ = off_thread(move || dir.remove()).await;
        }
    }
}

/// Removes the environment snapshots of tasks whose output is gone, and secrets that a crash has left.
async fn remove_snapshots(services: &Services) {
    if !services.offer.capabilities.contains(SNAPSHOTS) {
        return;
    }
    let slot = services.slots.first().map(Slot::path);
    let oldest = services.clock.now() - services.retention.age.as_secs_f64();
    let has_output = |last: &LastUser| {
        let is_kept = |slot| {
            AttemptDir::before(slot, &last.id, i64::from(last.lease_attempts) + 1).next().is_some()
        };
        last.updated_at.is_some_and(|at| at > oldest)
            && (last.lease_attempts == 0 || slot.is_none_or(is_kept))
    };
    let state_dir = slot.and_then(|slot| slot.ancestors().nth(2)).map(Path::to_owned);
    cleanup::sweep(
        &services.reader,
        &services.config.store,
        state_dir,
        services.time(),
        has_output,
    )
    .await;
}

async fn remove_old(state: &State) {
    state.kept_bytes.set(0);
    remove_task_dirs(&state.services).await;
    let services = Arc::clone(&state.services);
    let removed = off_thread(move || {
        let Some(slot) = services.slots.first() else { return };
        slot.reserve_space();
        match slot.siblings().and_then(|all| services.retention.apply(&all, services.time())) {
            Ok(0) => {}
            Ok(removed) => info!(removed, "removed old logs"),
            Err(error) => warn!(%error, "cannot scan for old logs"),
        }
        // The scan lists every kept attempt, and each thread that ever ran it would keep that much in its malloc arena.
        give_memory_back();
    });
    let _ = removed.await;
}
