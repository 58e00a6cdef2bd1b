//! Removes the logs, directories and environment snapshots of ended tasks once they are old.

use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use tracing::{info, warn};

use crate::actors::services::Services;
use crate::actors::state::State;
use crate::domain::capability::SNAPSHOTS;
use crate::domain::status::Status;
use crate::environment::cleanup;
use crate::guardian::{AttemptDir, TaskDir};
use crate::off_thread::off_thread;
use crate::process::os::give_memory_back;
use crate::process::slot::Slot;
use crate::store::Lane;
use crate::store::ops::{
    ForgetOrphans, LastUser, directory_user, find_task, has_invocations, latest_retry,
};

/// How often to scan for old logs. A shorter retention period shortens it.
const REMOVE_EVERY: Duration = Duration::from_secs(600);

/// Periodically removes old logs. Covers all slots of the store, since some workers never restart.
pub(crate) async fn remove_old_logs(state: Rc<State>) {
    let pause = state.services.retention.age.clamp(Duration::from_secs(1), REMOVE_EVERY);
    loop {
        remove_old(&state).await;
        remove_snapshots(&state.services).await;
        forget_orphans(&state.services).await;
        tokio::time::sleep(pause).await;
    }
}

/// Removes the rows that are left when a plain `li studio` deletes old tasks. After an error, the next scan tries again.
async fn forget_orphans(services: &Services) {
    if services.reader.read(has_invocations()).await.unwrap_or(false) {
        let _ = services.writer.write(ForgetOrphans, Lane::Second).await;
    }
}

/// Counts a finished task's log bytes, and starts a cleanup once enough have accumulated.
pub(crate) fn retain_logs(state: &Rc<State>, bytes: u64) {
    state.kept_bytes.set(state.kept_bytes.get() + bytes);
    if state.kept_bytes.get() > state.retention_step.get().max(state.services.retention.step()) {
        state.kept_bytes.set(0);
        let state = Rc::clone(state);
        actix::spawn(async move { remove_old(&state).await });
    }
}

/// Removes the directories of ended tasks, if they have not changed for as long as logs are kept and no other task needs them.
async fn remove_task_dirs(services: &Arc<Services>) {
    let Some(slot) = services.slots.first().map(|slot| slot.path().to_owned()) else { return };
    let (of, age, now) = (slot.clone(), services.retention.age, services.time());
    let unchanged = off_thread(move || TaskDir::unchanged(&of, age, now)).await.unwrap_or_default();
    let is_unused = async |path: &Path| {
        matches!(services.reader.read(directory_user(path, |_| false)).await, Ok(None))
    };
    // Each search reads the whole queue. Usually one shows that no task names any of these directories.
    let Some(first) = unchanged.iter().find_map(|id| TaskDir::of(&slot, id)) else { return };
    let are_all_unused = is_unused(first.path().parent().unwrap_or(first.path())).await;
    for task_id in unchanged {
        // A retry may resume in this directory.
        let Ok(latest) = services.reader.read(latest_retry(task_id.clone())).await else { return };
        let Ok(task) = services.reader.read(find_task(latest.unwrap_or_default())).await else {
            return;
        };
        let has_ended =
            task.is_none_or(|task| Status::parse(&task.status).is_some_and(Status::is_terminal));
        let Some(dir) = TaskDir::of(&slot, &task_id).filter(|_| has_ended) else { continue };
        if are_all_unused || is_unused(dir.path()).await {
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
        let slot = services.slots.first()?;
        slot.reserve_space();
        let apply = |all: Vec<_>| services.retention.apply_with_step(&all, services.time());
        let applied = slot.siblings().and_then(apply);
        match &applied {
            Ok((0, _)) => {}
            Ok((removed, _)) => info!(removed, "removed old logs"),
            Err(error) => warn!(%error, "cannot scan for old logs"),
        }
        // The scan lists every kept attempt, and each thread that ever ran it would keep that much in its malloc arena.
        give_memory_back();
        applied.ok().map(|(_, step)| step)
    });
    state.retention_step.set(removed.await.ok().flatten().unwrap_or(0));
}
