//! Reads a task's settings before the start, and stores its outcome after the end.

use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::actors::services::patience::{PAUSES, wait};
use crate::domain::json::Map;
use crate::environment::cleanup;
use metrics::counter;
use tracing::{debug, info, warn};

use super::results::Sources;
use super::retention::retain_logs;
use super::{exit_record, host, merges, outage, output, payment, results, sharing, worktrees};
use crate::actors::services::Services;
use crate::actors::state::{State, TaskEnded};
use crate::domain::ending::{EndedBy, Ending, Execution};
use crate::domain::grounds::{Grounds, StartFault};
use crate::domain::kinds::COMMAND;
use crate::domain::obstacles::Traits;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::run::{Attempt, read_args};
use crate::domain::settings::TaskSettings;
use crate::domain::status::Status;
use crate::execution::guardian::keep;
use crate::execution::{LaunchFailure, TaskEnd};
use crate::guardian::{AttemptDir, Findings, Spares, TaskDir};
use crate::launch::{LI_NOT_FOUND, failure};
use crate::off_thread::off_thread;
use crate::runner::script::needs_runner;
use crate::store::ops::{
    AttemptEnd, Finish, FinishWith, Loss, Outcome, StoreProvenance, StoredSettings, StoredTask,
    find_settings, find_task, is_stored,
};
use crate::store::{Evidence, Lane, StoreError};

/// After so many refusals the outcome is stored without the task's own words.
const MOST_REFUSALS: u32 = 12;
/// The outcome of a shorter attempt cannot be late by much, so its exit record is not read again.
const SHORT_ATTEMPT: Duration = Duration::from_secs(1);

/// Returns the arguments, the settings and the standard input of a claimed task.
pub(crate) fn parts_of(
    stored: StoredTask,
) -> Result<(Map, TaskSettings, Option<Vec<u8>>), LaunchFailure> {
    let (settings, stdin) = match stored.settings {
        Some(StoredSettings { is_cancel_requested: true, .. }) => {
            return Err(LaunchFailure::Stopped(EndedBy::Cancel));
        }
        // Somebody requeued a task that had ended.
        Some(StoredSettings { removed_variables, .. }) if !removed_variables.is_empty() => {
            let names = removed_variables.join(", ");
            let why = format!(
                "the values of its variables were removed when it ended: {names}; submit it again with `leasehold retry`"
            );
            return Err(failure("VariablesRemoved", &why).into());
        }
        Some(stored) => {
            // The settings may hold secrets, so they are not shown.
            let why =
                "a later version of leasehold wrote its settings: run a worker of that version";
            (stored.settings.map_err(|_| failure("SettingsUnreadable", &why))?, stored.stdin)
        }
        None => (TaskSettings::default(), None),
    };
    Ok((read_args(stored.args.as_deref())?, settings, stdin))
}

/// Reads how long a task may be silent, in seconds. Asks the store until it answers.
pub(crate) async fn read_idle_timeout(services: &Services, task_id: &str) -> Option<f64> {
    services.read(|| find_settings(task_id.to_owned())).await?.settings.ok()?.idle_timeout
}

/// What may need cleaning up or collecting when a task ends. If its settings were not read, all of it is assumed.
#[derive(Debug, Clone)]
pub(crate) struct Belongings {
    pub worktree: bool,
    pub snapshot: bool,
    pub gpus: bool,
    runner: bool,
    results: Sources,
    /// Only on a shared store.
    traits: Option<Traits>,
    /// When this worker started the attempt.
    begun: Option<Instant>,
    /// The provenance, if it has not been stored yet.
    pub provenance: Option<StoreProvenance>,
}

impl Belongings {
    pub const UNKNOWN: Belongings = Belongings {
        worktree: true,
        snapshot: true,
        gpus: true,
        runner: true,
        results: Sources::Settings,
        traits: None,
        begun: None,
        provenance: None,
    };

    pub fn of(settings: &TaskSettings, traits: Option<Traits>) -> Belongings {
        Belongings {
            worktree: settings.worktree.is_some(),
            snapshot: settings.snapshot.is_some(),
            gpus: settings.gpus.is_some(),
            runner: needs_runner(COMMAND, settings),
            results: Sources::of(settings),
            traits,
            begun: Some(Instant::now()),
            provenance: None,
        }
    }
}

/// Stores the outcome of an attempt of this worker. Returns the end of the task, if it has ended for good.
pub(crate) async fn finish(
    state: &Rc<State>,
    attempt: &Attempt,
    outcome: Outcome,
    end: Option<AttemptEnd>,
    belongings: Belongings,
) -> Option<TaskEnded> {
    let services = &state.services;
    let exit_code = match &outcome {
        Outcome::Ended(ending) => Some(ending.exit_code),
        _ => None,
    };
    let owner = services.worker_id.clone();
    let status = conclude(services, owner, attempt, outcome, end, belongings).await;
    let status = status.filter(|status| status.is_terminal());
    // The logs are put away before the end is announced.
    if services.launcher.needs_outcome_stored() {
        let (services, attempt) = (Arc::clone(services), attempt.clone());
        match off_thread(move || put_away(&services, &attempt, status.is_some())).await {
            Ok(bytes) => retain_logs(state, bytes),
            Err(error) => warn!(%error, "cannot archive the directory of a task"),
        }
    }
    Some(TaskEnded { task_id: attempt.task_id.clone(), status: status?, exit_code })
}

/// Keeps the directory of an attempt, and returns its size in bytes. This blocks.
fn put_away(services: &Services, attempt: &Attempt, has_task_ended: bool) -> u64 {
    let spares = services.spares.as_ref().filter(|_| has_task_ended);
    let keep_only_record =
        |all: &Arc<Spares>| all.keep_only_record(&attempt.task_id, attempt.attempt.into());
    if let Some(bytes) = spares.and_then(keep_only_record) {
        return bytes;
    }
    services.launcher.outcome_stored(attempt);
    let slots = services.slot_paths();
    // The launcher knows only the slots of its start.
    slots.iter().skip(services.slots.len()).any(|slot| keep(slot, attempt));
    // Files that the task has left there are kept for a while.
    let own = services.slots.first().filter(|_| has_task_ended);
    if let Some(dir) = own.and_then(|slot| TaskDir::of(slot.path(), &attempt.task_id)) {
        dir.put_away(services.time());
    }
    let size =
        |slot: &PathBuf| AttemptDir::kept_bytes(slot, &attempt.task_id, attempt.attempt.into());
    slots.iter().find_map(size).unwrap_or(0)
}

/// As [`finish`], for an attempt of `owner`. Returns the new status; nothing if the lease is no longer the owner's.
pub(crate) async fn finish_of(
    services: &Arc<Services>,
    owner: String,
    attempt: &Attempt,
    outcome: Outcome,
    end: Option<AttemptEnd>,
) -> Option<Status> {
    conclude(services, owner, attempt, outcome, end, Belongings::UNKNOWN).await
}

/// Reads the attempt's output, commits its work, and stores its outcome. Whoever sees the status can merge the branch.
async fn conclude(
    services: &Arc<Services>,
    owner: String,
    attempt: &Attempt,
    outcome: Outcome,
    mut end: Option<AttemptEnd>,
    belongings: Belongings,
) -> Option<Status> {
    if matches!(outcome, Outcome::Lost { loss: Loss::Lease, .. }) {
        counter!("leasehold_leases_lost_total").increment(1);
    }
    let found = match belongings.worktree {
        true => worktrees::find(services, attempt).await,
        false => None,
    };
    let is_silent = output::is_silent(services, attempt);
    let setup = found.as_ref().and_then(|found| found.failed_setup(&outcome));
    let has_failed = matches!(&outcome, Outcome::Ended(ending) if ending.exit_code != 0);
    let is_short = belongings.begun.is_some_and(|begun| begun.elapsed() < SHORT_ATTEMPT);
    let record = match end.is_some() && (has_failed || !is_short) {
        true => exit_record::read(services, attempt).await.map(Box::new),
        false => None,
    };
    let Findings { unmet, progress, start, .. } =
        match belongings.runner && has_failed && end.is_some() {
            true => findings(services, &attempt.task_id).await,
            false => Findings::default(),
        };
    let failure = setup.as_ref().unwrap_or(&outcome);
    let refusal = host::refusal(services, attempt, failure, start, end.is_some());
    let (mut outcome, report) = match refusal.await.or(setup) {
        // The output is not the agent's.
        Some(mut failure) => {
            Box::pin(outage::mark_offline_setup(services, &attempt.task_id, &mut failure)).await;
            (failure, None)
        }
        None => output::look(services, attempt, is_silent, outcome, &mut end).await,
    };
    if let (Outcome::Ended(ending), Some(_)) = (&mut outcome, &unmet)
        && ending.reason.code == ReasonCode::EXIT_NONZERO
    {
        ending.reason.set_grounds(&Grounds { unmet, progress, ..Grounds::default() });
    }
    if let Some(end) = end.as_ref().filter(|_| has_failed) {
        let (task_id, seen) = (&attempt.task_id, (end, record.as_deref()));
        Box::pin(exit_record::note_out_of_memory(services, task_id, seen, &mut outcome)).await;
    }
    if belongings.gpus {
        let ending = if let Outcome::Ended(ending) = &mut outcome { Some(ending) } else { None };
        Box::pin(services.gpus.end(&attempt.task_id, ending)).await;
    }
    let (sources, is_agent) = (belongings.results, report.is_some());
    if let Some(traits) = belongings.traits {
        Box::pin(host::judge(services, &attempt.task_id, traits, is_agent, &mut outcome)).await;
    }
    let results =
        results::collect(services, attempt, sources, is_silent, is_agent, &mut outcome).await;
    let committed = match found {
        Some(found) => found.commit(services, report.as_ref(), &mut outcome).await,
        None => None,
    };
    if let Outcome::Ended(ending) = &mut outcome
        && belongings.runner
    {
        Box::pin(payment::judge(services, attempt, ending)).await;
    }
    if committed.as_ref().is_some_and(|it| it.tree.record.is_unchanged_attempt) {
        Box::pin(payment::judge_unchanged(services, attempt, &mut outcome)).await;
    }
    let mut sequel = None;
    if let Some(committed) = &committed {
        let (record, report) = (&committed.tree.record, report.as_ref());
        let concluded = merges::conclude(services, attempt, record, report, &mut outcome);
        sequel = Box::pin(concluded).await.map(Box::new);
    }
    let last_output = if is_silent { None } else { sharing::last_output(services, attempt).await };
    let finish = Finish {
        attempt: attempt.clone(),
        owner,
        outcome,
        end,
        at: services.clock.now(),
        transition_id: services.ids.transition_id(),
    };
    let ended_at = exit_record::earlier_end(record.as_deref(), finish.at);
    let has_sequel = sequel.is_some();
    let provenance = belongings.provenance;
    let write = FinishWith { finish, ended_at, report, last_output, sequel, results, provenance };
    let status = store(services, write).await;
    if has_sequel {
        services.due.wake();
    }
    if belongings.snapshot && status.is_some_and(Status::is_terminal) {
        cleanup::release_task(&services.reader, &services.config.store, &attempt.task_id).await;
    }
    if let Some(committed) = committed {
        committed.release(services, status).await;
    }
    status
}

/// What the runner of the latest attempt has passed on.
async fn findings(services: &Services, task_id: &str) -> Findings {
    let directory = services.slots.first().and_then(|slot| TaskDir::of(slot.path(), task_id));
    off_thread(move || directory?.findings()).await.ok().flatten().unwrap_or_default()
}

/// A finished result is kept for as long as it takes: a busy, full or unreachable store is asked again. If an answer was
/// lost, the id of the transition tells whether the outcome is stored.
async fn store(services: &Services, mut write: FinishWith) -> Option<Status> {
    let attempt = &write.finish.attempt.clone();
    let (mut pause, mut tries, mut refusals) = (PAUSES.0, 0, 0);
    let status = loop {
        write.sequel.take_if(|_| refusals > MOST_REFUSALS);
        match services.writer.write_grouped(write.clone(), Lane::First).await {
            Ok(Some(status)) => {
                info!(%status, "ended");
                break status;
            }
            Ok(None) => match stored_before(services, &write.finish).await {
                Ok(Some(status)) => break status,
                Ok(None) => {
                    warn!("conflict: the lease was lost, the result is dropped");
                    return None;
                }
                Err(error) => debug!(%error, "cannot check whether the outcome is stored"),
            },
            Err(error) => {
                warn!(%error, "cannot store the outcome yet");
                if matches!(error, StoreError::Sql { .. } | StoreError::Busy { .. }) {
                    // It may be the cause, and only followers miss it.
                    write.last_output = None;
                }
                refusals += u32::from(matches!(error, StoreError::Sql { .. }));
                if let Outcome::Ended(ending) = &mut write.finish.outcome
                    && (error.is_rule_broken() || refusals == MOST_REFUSALS)
                {
                    warn!("storing the outcome without the task's output");
                    ending.reason.summary = "the store rejected this task's output".into();
                    ending.reason.set_grounds(&Grounds::default());
                    ending.error_detail = None;
                    write.report = None;
                    write.results = None;
                    write.provenance = None;
                }
                if tries == 0 {
                    let (launcher, waits) = (Arc::clone(&services.launcher), attempt.clone());
                    drop(off_thread(move || launcher.outcome_waits(&waits)));
                }
                tries += 1;
            }
        }
        wait(&mut pause, PAUSES.1).await;
    };
    counter!("leasehold_attempts_ended_total", "status" => status.as_str()).increment(1);
    Some(status)
}

/// Returns the status that an earlier try gave the task, if its answer was lost.
async fn stored_before(services: &Services, finish: &Finish) -> Result<Option<Status>, StoreError> {
    let evidence = Evidence::HistoryEntry(&finish.transition_id);
    if !services.reader.read(is_stored(evidence)).await? {
        return Ok(None);
    }
    let query = find_task(finish.attempt.task_id.clone());
    let task = services.reader.read(query).await?;
    Ok(task.and_then(|task| Status::parse(&task.status)))
}

impl From<&TaskEnd> for AttemptEnd {
    fn from(end: &TaskEnd) -> AttemptEnd {
        let TaskEnd { execution, ended_by, usage, .. } = end;
        let (ended_by, exit_code, usage) = (*ended_by, execution.exit_code, *usage);
        AttemptEnd { ended_by, exit_code, usage, output: None }
    }
}

/// Decides what becomes of a task.
pub(crate) fn outcome_of(services: &Services, result: &Result<TaskEnd, LaunchFailure>) -> Outcome {
    let max = services.config.queue.max_lost_leases;
    let start_failed = |why: &str| Outcome::Requeued(Reason::new(ReasonCode::START_FAILED, why));
    match result {
        Ok(end) => outcome_of_end(end, max),
        Err(LaunchFailure::Stopped(ended_by)) => {
            outcome_of_end(&TaskEnd::new(Execution::OK, *ended_by), max)
        }
        Err(
            LaunchFailure::NoResources(what)
            | LaunchFailure::NotHere(what)
            | LaunchFailure::Unprepared(what),
        ) => start_failed(what),
        Err(LaunchFailure::Billed(why)) => Outcome::Requeued(Reason::new(ReasonCode::ACCOUNT, why)),
        Err(LaunchFailure::ModelLimit(name)) => Outcome::Requeued(Reason::new(
            ReasonCode::MODEL_LIMIT,
            format!("not started, since the limit {name} is closed"),
        )),
        Err(LaunchFailure::Final(why)) => failed(ReasonCode::NOT_RETRYABLE, why),
        Err(LaunchFailure::GuardianLost) => Outcome::Lost { loss: Loss::Guardian, max },
        Err(LaunchFailure::Unkillable(pids)) => unkillable(pids),
        Err(LaunchFailure::Exception(words)) => exception(words),
        // The next heartbeat that finds `li` makes such tasks claimable again.
        Err(LaunchFailure::Failed(error))
            if error.kind == LI_NOT_FOUND && services.li.note_missing() =>
        {
            start_failed(&error.message)
        }
        Err(LaunchFailure::Failed(error)) => {
            Outcome::Ended(Ending::from(Execution::from(error.clone())))
        }
        Err(LaunchFailure::Invalid(error)) => {
            let mut ending = Ending::from(Execution::from(error.clone()));
            ending
                .reason
                .set_grounds(&Grounds { start: Some(StartFault::Task), ..Grounds::default() });
            Outcome::Ended(ending)
        }
    }
}

/// Decides what becomes of a task that ran. It fails after `max` lost leases.
pub(crate) fn outcome_of_end(end: &TaskEnd, max: i32) -> Outcome {
    if !end.unkillable.is_empty() {
        return unkillable(&end.unkillable);
    }
    match end.ended_by {
        EndedBy::Task => Outcome::Ended(Ending::from(end.execution.clone()).after(&end.usage)),
        EndedBy::Cancel => Outcome::Cancelled,
        EndedBy::Timeout => Outcome::TimedOut,
        EndedBy::Silence => Outcome::Silent { exit_code: end.execution.exit_code },
        // If another worker has the task by now, the store refuses this.
        EndedBy::LostLease => Outcome::Lost { loss: Loss::Lease, max },
        EndedBy::Stop => shut_down(),
    }
}

/// A shutdown counts neither as a failure nor as a lost lease.
pub(crate) fn shut_down() -> Outcome {
    Outcome::Requeued(Reason::new(ReasonCode::SHUTDOWN, "the worker was shut down"))
}

/// Processes that cannot be killed may still be at work, so the task must not start again.
pub(crate) fn unkillable(pids: &[i32]) -> Outcome {
    failed(ReasonCode::UNKILLABLE, &format!("processes of this task cannot be killed: {pids:?}"))
}

/// The task fails by a fault of this program.
pub(crate) fn exception(summary: &str) -> Outcome {
    failed(ReasonCode::EXCEPTION, summary)
}

fn failed(code: ReasonCode, why: &str) -> Outcome {
    Outcome::Ended(Ending {
        status: Status::Failed,
        reason: Reason::new(code, why),
        exit_code: 1,
        error_detail: Some(why.into()),
    })
}
