//! Adopts the tasks that dead workers of this host left.
//!
//! The reaper leaves such a task alone, and nobody claims it: its old processes may be alive. A frozen guardian holds up
//! only its own task. [`domain::adoption`](crate::domain::adoption) decides what to do; this module does it.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tracing::{Instrument, debug, error, info, warn};

use super::abandoned::{Found, attempt_of, clean, find_attempts, kill_if_cancelled, look};
use crate::actors::executor::outcome::{exception, finish_of, outcome_of_end};
use crate::actors::executor::{finish_without_executor, start_adopted};
use crate::actors::services::Services;
use crate::actors::services::patience::{until_answered, wait};
use crate::actors::state::{Busy, State};
use crate::domain::adoption::{SeenGuardian, Step, next_step};
use crate::domain::ending::EndedBy;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::run::Attempt;
use crate::domain::status::Status;
use crate::execution::guardian::{keep, task_end};
use crate::guardian::{AttemptDir, Guardian};
use crate::off_thread::off_thread;
use crate::process::BootTime;
use crate::process::slot::Slot;
use crate::store::ops::{Adopt, AttemptEnd, Loss, Outcome, find_settings, running_of, see_task};
use crate::store::{Lane, Query};

/// The first and the longest pause between two looks at a task that cannot be adopted yet.
const PAUSES: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(2));
/// How long the first tick waits. Tasks whose guardians answer are adopted by then.
const BEFORE_CLAIMS: Duration = Duration::from_secs(1);
/// How long a server gets to finish the commit of a claim whose connection was lost.
const COMMIT_WAIT: Duration = Duration::from_secs(1);
/// How often a task gets a new executor after its executor died. Then it is stopped.
const MOST_DEATHS: u32 = 3;

/// Adopts everything that dead workers left.
///
/// `busy` comes from the caller: an order to stop may be handled before this future is first polled, and must not find the worker idle.
pub(crate) async fn adopt_all(state: Rc<State>, busy: Busy) {
    let (attempts, removed) = find_attempts(&state.services.slots);
    let known: HashSet<Attempt> = attempts.iter().map(|(_, dir)| attempt_of(dir)).collect();
    state.adopting.borrow_mut().extend(known.iter().map(|attempt| (attempt.clone(), false)));
    if !attempts.is_empty() {
        info!(tasks = attempts.len(), "adopting the tasks of an earlier worker");
    }
    let adopted = attempts.into_iter().map(|(slot, dir)| {
        let span = tracing::info_span!("task", task_id = %dir.task_id(), attempt = dir.attempt());
        adopt(&state, slot, dir).instrument(span)
    });
    let unstarted = async {
        requeue_unstarted(&state.services, &known, &removed).await;
        state.has_requeued_unstarted.set(true);
        if *state.may_tick.borrow() {
            state.services.due.wake();
        }
        forget_owners(&state.services).await;
        drop(busy);
    };
    let mut all = pin!(async { tokio::join!(join_all(adopted), unstarted) });
    let is_slow = tokio::time::timeout(BEFORE_CLAIMS, &mut all).await.is_err();
    state.may_tick.send_replace(true);
    if is_slow {
        all.await;
    }
}

/// Adopts the tasks of a worker that exited after this one had started.
pub(crate) fn adopt_slot(state: &Rc<State>, slot: Slot) {
    let (attempts, _) = find_attempts(std::slice::from_ref(&slot));
    info!(tasks = attempts.len(), "adopting the tasks of another worker");
    state.services.late_slots().push(slot);
    for (slot, dir) in attempts {
        state.adopting.borrow_mut().insert(attempt_of(&dir), false);
        let span = tracing::info_span!("task", task_id = %dir.task_id(), attempt = dir.attempt());
        let state = Rc::clone(state);
        actix::spawn(async move { adopt(&state, slot, dir).await }.instrument(span));
    }
}

async fn adopt(state: &Rc<State>, slot: PathBuf, dir: AttemptDir) {
    let attempt = attempt_of(&dir);
    let adopted = settle(state, &slot, &dir, &attempt).await;
    state.adopting.borrow_mut().remove(&attempt);
    match adopted {
        Some((guardian, requested)) => {
            let time = state.services.times.time_to_deadline();
            start_adopted(state, guardian, attempt, requested.saturating_add(time));
        }
        None => {
            state.services.due.wake();
            state.check_idle();
        }
    }
}

/// Looks at an attempt until its lease is this worker's, or nothing is left to do. Returns the guardian, and when the
/// adoption was sent to the store.
async fn settle(
    state: &Rc<State>,
    slot: &Path,
    dir: &AttemptDir,
    attempt: &Attempt,
) -> Option<(Box<Guardian>, BootTime)> {
    let services = &state.services;
    let max = services.config.queue.max_lost_leases;
    let (mut pause, mut is_frozen) = (PAUSES.0, false);
    // The oldest adoption without an answer. If it succeeded, the kill deadline counts from it.
    let mut unanswered: Option<BootTime> = None;
    loop {
        let query = see_task(attempt.task_id.clone(), services.lease_now());
        let mut row = match services.reader.read(query).await {
            Ok(row) => row,
            Err(error) => {
                warn!(%error, "cannot read the task yet; its kill deadline still applies");
                wait(&mut pause, PAUSES.1).await;
                continue;
            }
        };
        let found = look(dir).await;
        let seen = match &found {
            Found::Ended(_) => SeenGuardian::Ended,
            Found::Answers(_) => SeenGuardian::Answers,
            Found::Silent => SeenGuardian::Silent,
        };
        let is_ours = row.as_ref().is_some_and(|row| {
            row.status == Status::Running
                && row.attempt == attempt.attempt
                && row.owner.as_ref() == Some(&services.worker_id)
        });
        // The wall clock may have jumped. A guardian counts its lease by a clock that nobody sets.
        let is_lease_valid = matches!(&found, Found::Answers(guardian) if guardian.state.kill_deadline > BootTime::now());
        if let Some(row) = &mut row {
            row.is_lease_valid |= is_lease_valid;
        }
        match (next_step(row.as_ref(), attempt.attempt, seen), found) {
            (_, Found::Answers(guardian)) if is_ours && unanswered.is_some() => {
                return unanswered.map(|requested| (guardian, requested));
            }
            (Step::WriteEnd { owner }, Found::Ended(record)) => {
                let end = task_end(&record);
                let outcome = unless_unchecked(services, dir, outcome_of_end(&end, max)).await;
                let end = Some(AttemptEnd::from(&end));
                if finish_of(services, owner, attempt, outcome, end).await.is_some() {
                    break;
                }
            }
            (Step::Adopt { from }, Found::Answers(guardian)) => {
                let requested = BootTime::now();
                let adopt = Adopt {
                    attempt: attempt.clone(),
                    from,
                    to: services.worker_id.clone(),
                    now: (!is_lease_valid).then(|| services.lease_now()),
                    lease_expires_at: services.lease_end(),
                };
                match services.writer.write(adopt, Lane::First).await {
                    Ok(true) => return Some((guardian, requested)),
                    Ok(false) => {}
                    Err(error) => {
                        warn!(%error, "cannot store the adoption yet");
                        unanswered.get_or_insert(requested);
                    }
                }
            }
            (Step::StopAndLookAgain, Found::Answers(mut guardian)) => {
                info!("this attempt no longer has the lease: stopping the task");
                let grace = Duration::from_secs_f64(services.times.grace);
                if guardian.stop(grace, EndedBy::LostLease).is_ok() {
                    guardian.exited().await;
                    continue;
                }
            }
            (Step::RequeueAsLost { owner }, _) => {
                if is_frozen {
                    kill_if_cancelled(services, dir).await;
                }
                if let Some(outcome) = clean(dir, max, &mut is_frozen).await
                    && finish_of(services, owner, attempt, outcome, None).await.is_some()
                {
                    break;
                }
            }
            (Step::OnlyClean, _) => {
                if clean(dir, max, &mut is_frozen).await.is_some() {
                    break;
                }
            }
            (Step::Done, _) => break,
            (Step::Leave, found) => {
                // A pruned task has no row. After a restore of the store it may come back, so the directory stays a while.
                if let Found::Ended(record) = found
                    && services.clock.now() - record.ended_at > services.retention.age.as_secs_f64()
                {
                    break;
                }
                warn!(
                    "the store has no such task: leaving it alone; its kill deadline still applies"
                );
                return None;
            }
            // The guardian ended between the two looks.
            (Step::WriteEnd { .. } | Step::Adopt { .. } | Step::StopAndLookAgain, _) => {}
        }
        if is_frozen && state.adopting.borrow_mut().insert(attempt.clone(), true) == Some(false) {
            state.services.due.wake();
            state.check_idle();
        }
        wait(&mut pause, PAUSES.1).await;
    }
    let (slot, attempt) = (slot.to_owned(), attempt.clone());
    if let Err(error) = off_thread(move || keep(&slot, &attempt)).await {
        warn!(%error, "cannot archive the directory of a task");
    }
    None
}

/// An exit record of format 1 does not include the checks, which the worker ran afterwards. So its exit code 0 is no success.
async fn unless_unchecked(services: &Services, dir: &AttemptDir, outcome: Outcome) -> Outcome {
    if dir.is_format_1()
        && matches!(&outcome, Outcome::Ended(ending) if ending.exit_code == 0)
        && let Some(stored) = services.read(|| find_settings(dir.task_id().to_owned())).await
        // Unreadable settings may have a check too.
        && !stored.settings.is_ok_and(|settings| settings.contract.is_none())
    {
        let why = "its worker was upgraded before it ran the checks";
        return Outcome::Requeued(Reason::new(ReasonCode::SHUTDOWN, why));
    }
    outcome
}

/// Requeues tasks that dead workers claimed and never started: they are running and have no directory. `known` are the
/// attempts that had one, `removed` the directories that had to be removed.
async fn requeue_unstarted(
    services: &Arc<Services>,
    known: &HashSet<Attempt>,
    removed: &[PathBuf],
) {
    let mut owners = HashSet::new();
    for slot in &services.slots {
        match slot.owners() {
            Ok(names) => owners.extend(names),
            Err(error) => warn!(%error, "cannot read which workers used this slot"),
        }
    }
    // This worker may have claimed tasks by now that it is about to start.
    owners.remove(&services.worker_id);
    let running = running_of(owners);
    let read = async || services.reader.read(running.clone()).await;
    let mut running = until_answered(running.name(), read).await;
    // An adopted task's directory stays in the slot of its first worker. That slot may be another worker's by now.
    running.retain(|(attempt, _)| !known.contains(attempt) && !services.is_on_this_host(attempt));
    // Somebody may have deleted the directory of a kept task.
    let store = services.presence.store.as_ref();
    running.retain(|(attempt, _)| store.is_none_or(|store| store.is_free(&attempt.task_id)));
    let requeued = running.into_iter().map(async |(attempt, owner)| {
        let number = attempt.attempt.into();
        let had_directory =
            removed.iter().any(|path| AttemptDir::is_place_of(path, &attempt.task_id, number));
        let outcome = if had_directory {
            Outcome::Lost { loss: Loss::Guardian, max: services.config.queue.max_lost_leases }
        } else {
            never_started()
        };
        finish_of(services, owner, &attempt, outcome, None).await;
    });
    join_all(requeued).await;
}

/// Requeues a task if its claim was stored although it returned an error. Otherwise it would wait for its lease to expire.
pub(crate) fn requeue_unanswered(state: &Rc<State>, task_id: String) {
    let state = Rc::clone(state);
    state.unanswered_claims.borrow_mut().insert(task_id.clone());
    let span = tracing::info_span!("task", %task_id);
    let requeued = async move {
        tokio::time::sleep(COMMIT_WAIT).await;
        let (services, owner) = (&state.services, &state.services.worker_id);
        let running = services.read(|| running_of(HashSet::from([owner.clone()]))).await;
        if let Some((attempt, _)) = running.iter().find(|(attempt, _)| attempt.task_id == task_id) {
            finish_of(services, owner.clone(), attempt, never_started(), None).await;
        }
        state.unanswered_claims.borrow_mut().remove(&task_id);
        services.due.wake();
    };
    actix::spawn(requeued.instrument(span));
}

fn never_started() -> Outcome {
    Outcome::Requeued(Reason::new(ReasonCode::START_FAILED, "claimed but never started"))
}

/// Forgets earlier workers of these slots that have no running tasks. Otherwise their list would only grow.
async fn forget_owners(services: &Arc<Services>) {
    let owners = services.slots.iter().filter_map(|slot| slot.owners().ok()).flatten().collect();
    let running = match services.reader.read(running_of(owners)).await {
        Ok(running) => running.into_iter().map(|(_, owner)| owner),
        Err(error) => return debug!(%error, "cannot check which workers have running tasks"),
    };
    let kept = running.chain([services.worker_id.clone()]).collect();
    let services = Arc::clone(services);
    let forget = move || services.slots.iter().try_for_each(|slot| slot.keep_owners(&kept));
    if let Err(error) = off_thread(forget).await.flatten() {
        warn!(%error, "cannot forget earlier workers");
    }
}

/// Gives a task another executor after its executor died. The task itself goes on under its guardian.
pub(crate) async fn readopt(state: Rc<State>, attempt: Attempt, deaths: u32, _busy: Busy) {
    error!(task_id = %attempt.task_id, "an executor died; its task keeps running under its guardian");
    let max = state.services.config.queue.max_lost_leases;
    let outcome = match state.services.find(&attempt) {
        None => exception("the executor of this task died before its start"),
        Some(dir) if dir.is_in_process() => {
            exception("the executor of this task died, and the task with it")
        }
        Some(dir) => loop {
            let mut is_frozen = false;
            match look(&dir).await {
                Found::Answers(mut guardian) if deaths > MOST_DEATHS => {
                    let grace = Duration::from_secs_f64(state.services.times.grace);
                    if guardian.stop(grace, EndedBy::Stop).is_ok() {
                        guardian.exited().await;
                    }
                    break exception("the executors of this task died too often; it was stopped");
                }
                Found::Answers(guardian) => {
                    // The guardian's kill deadline stands until the next renewal.
                    let kill_deadline = guardian.state.kill_deadline;
                    return start_adopted(&state, guardian, attempt, kill_deadline);
                }
                Found::Ended(record) => break outcome_of_end(&task_end(&record), max),
                Found::Silent => {
                    if let Some(outcome) = clean(&dir, max, &mut is_frozen).await {
                        break outcome;
                    }
                }
            }
            tokio::time::sleep(PAUSES.0).await;
        },
    };
    finish_without_executor(&state, attempt, outcome);
}
