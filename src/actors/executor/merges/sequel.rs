//! Prepares what [follows](next_step) a task, a merge or a repair.

use std::sync::Arc;

use tracing::warn;

use super::start::result_of;
use crate::actors::services::Services;
use crate::actors::services::patience::until_answered;
use crate::client::NewTask;
use crate::client::merge::in_repository;
use crate::domain::ending::{Ending, storable};
use crate::domain::grounds::{Grounds, Unmet};
use crate::domain::harmless::Terminal;
use crate::domain::merge::{Candidate, Ended, MergeRequest, Next, Verdict, Work, next_step};
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::run::Attempt;
use crate::domain::secret::masked;
use crate::domain::status::Status;
use crate::domain::stored_text;
use crate::error::Error;
use crate::guardian::LogStream;
use crate::off_thread::off_thread;
use crate::store::Lane;
use crate::store::ops::{
    AgentReport, CloseLimit, Discard, Outcome, Sequel, find_conversation, has_open_reply,
    list_limits,
};
use crate::worktree::Record;

/// How much of the end of each output an agent gets.
const OUTPUT_BYTES: u64 = 6000;

/// Corrects the outcome of an attempt with a worktree, and returns what must be stored with it.
pub(in crate::actors::executor) async fn conclude(
    services: &Arc<Services>,
    attempt: &Attempt,
    record: &Record,
    report: Option<&AgentReport>,
    outcome: &mut Outcome,
) -> Option<Sequel> {
    if record.attempt != attempt.attempt {
        return None;
    }
    match (&record.candidate, outcome) {
        (Some(candidate), outcome) => {
            after_merge(services, attempt, record, candidate, outcome).await
        }
        (None, Outcome::Ended(ending)) => after_task(services, record, report, ending).await,
        _ => None,
    }
}

async fn after_task(
    services: &Services,
    record: &Record,
    report: Option<&AgentReport>,
    ending: &mut Ending,
) -> Option<Sequel> {
    let task = read_task(services, &record.task_id).await.filter(|it| it.settings.options.merge)?;
    let result =
        result_of(services, &record.tree_id).await.filter(|it| it.work.branch.is_some())?;
    let repaired = task.settings.options.repair.as_deref().cloned().map(|old| MergeRequest {
        task: record.task_id.clone(),
        is_restored: false,
        ..old
    });
    let (request, grounds) =
        (repaired.unwrap_or_else(|| (&result).into()), ending.reason.grounds());
    let output = report.and_then(|report| report.run.check_output.as_deref()).map(masked);
    let ended = if ending.status == Status::Completed {
        // A reply to work that the user has taken starts afresh, and so may have nothing to merge.
        if grounds.changed_nothing && result.work.head == result.work.base {
            return None;
        }
        Ended::Work { attention: &grounds.attention }
    } else {
        let has_markers = match &grounds.unmet {
            Some(unmet) => matches!(unmet, Unmet::Markers(_)),
            None => stored_text::has_markers(output.as_ref()?),
        };
        Ended::Check { has_markers, is_fault_of_work: grounds.diagnosis.is_none() }
    };
    let (limit, running) = (request.limit.clone(), task.settings.clone());
    let (code, next) = match next_step(&request, ended) {
        Next::Merge(request) => (ending.reason.code, task.into_merge(&request)),
        Next::Repair(request) => {
            (ReasonCode::CONTRACT_UNMET, task.into_repair(request, running, &output?)?)
        }
        Next::HoldBack => return Some(Sequel { limit, is_held_back: true, ..Sequel::default() }),
        _ => return None,
    };
    let submit = services.queue().checked_step(next);
    let submit = submit
        .map_err(|error| ending.add_attention(vec![format!("its merge was rejected: {error}")]));
    Some(Sequel { limit, next: Some((code, submit.ok()?)), ..Sequel::default() })
}

async fn after_merge(
    services: &Arc<Services>,
    attempt: &Attempt,
    record: &Record,
    candidate: &Candidate,
    outcome: &mut Outcome,
) -> Option<Sequel> {
    let Candidate { request, work, verdict, .. } = candidate;
    let (verdict, mut sequel) =
        (verdict.as_ref()?, Sequel { limit: request.limit.clone(), ..Sequel::default() });
    let words = storable(verdict.words());
    let failed = |why: &str| {
        let reason = Reason::new(ReasonCode::NOT_RETRYABLE, why);
        Outcome::Ended(Ending {
            status: Status::Failed,
            reason,
            exit_code: 1,
            error_detail: Some(why.into()),
        })
    };
    let has_agent = has_free_session(services, work).await;
    *outcome = match next_step(request, Ended::Merge { verdict, has_agent }) {
        // Once the branch has moved, a cancel or a kill has come too late.
        Next::Finish => {
            sequel.merged = Some((candidate.commit.clone(), candidate.held.clone()));
            if !request.is_revert && !request.is_rebuild {
                sequel.watched = Some(request.task.clone());
            }
            let mut warnings = record.warnings.clone();
            if request.is_revert {
                let task_ids =
                    result_of(services, &work.tree_id).await.map(|result| result.task_ids);
                let (work, at) = (work.clone(), services.clock.now());
                let base = request.base_branch.clone();
                let deleted =
                    in_repository(&record.repository, move |it| it.discard(&work, &base, at)).await;
                warnings
                    .extend(deleted.err().map(|error| format!("the task's branch stays: {error}")));
                sequel.discard = task_ids.map(|task_ids| Discard { task_ids, at });
            }
            if let Some(first) = warnings.first_mut() {
                *first = format!("{} has moved, although {first}", request.merged_branch());
            }
            let grounds = Grounds { diagnosis: record.diagnosis.clone(), ..Grounds::default() };
            let reason = Reason::new(ReasonCode::COMPLETED, words).with_grounds(&grounds);
            let ending =
                Ending { status: Status::Completed, reason, exit_code: 0, error_detail: None };
            Outcome::Ended(ending.needing_attention(warnings))
        }
        _ if !matches!(outcome, Outcome::Ended(_)) => return None,
        Next::Merge(_) | Next::HoldBack => return None,
        Next::Repeat { waits } => {
            sequel.closes = waits.then(|| words.clone());
            Outcome::Requeued(Reason::new(ReasonCode::START_FAILED, words))
        }
        Next::Stop(why) => failed(&storable(&why)),
        Next::Repair(next) => {
            let repair = repair(services, attempt, next, verdict).await;
            let repair = repair.map(|task| services.queue().checked_step(task)).transpose();
            let repair =
                repair.inspect_err(|error| warn!(%error, "cannot queue a repair")).ok().flatten();
            sequel.next = repair.map(|submit| (ReasonCode::NOT_RETRYABLE, submit));
            match sequel.next {
                Some(_) => failed(&format!("{words}; handed back to its agent")),
                None => failed(&request.still(&words)),
            }
        }
    };
    Some(sequel)
}

/// Whether the work has a session, in which the user has not replied meanwhile.
async fn has_free_session(services: &Services, work: &Work) -> bool {
    services.read(|| find_conversation(work.tree_id.to_string())).await.is_some()
        && !services.read(|| has_open_reply(work.tree_id.to_string())).await
        && result_of(services, &work.tree_id)
            .await
            .is_some_and(|it| it.work.task_id == work.task_id)
}

async fn repair(
    services: &Arc<Services>,
    attempt: &Attempt,
    request: MergeRequest,
    verdict: &Verdict,
) -> Option<NewTask> {
    let (shared, of) = (Arc::clone(services), attempt.clone());
    let read = move || {
        let directory = shared.find(&of)?;
        let tail = |stream| directory.last_bytes(stream, OUTPUT_BYTES).unwrap_or_default().0;
        Some(
            Terminal::default()
                .plain(&[tail(LogStream::Stdout), tail(LogStream::Stderr)].join(&b'\n')),
        )
    };
    let output = match verdict {
        Verdict::CheckFailed(_) => off_thread(read).await.ok().flatten().unwrap_or_default(),
        _ => String::new(),
    };
    let running = read_task(services, &attempt.task_id).await?.settings;
    read_task(services, &request.task).await?.into_repair(
        request,
        running,
        &storable(&masked(&output)),
    )
}

/// Asks the store until it answers.
async fn read_task(services: &Services, id: &str) -> Option<NewTask> {
    let queue = services.queue();
    let read = async || match async { queue.signed_task(&queue.task(id).await?).await }.await {
        Err(Error::Store(error)) => Err(error),
        result => Ok(result.ok()),
    };
    until_answered("read a task", read).await
}

/// Opens the limit that a merge has closed, once its branch is no longer checked out or the merge `has_ended`.
pub(in crate::actors::executor) async fn reopen(
    services: &Services,
    record: &Record,
    has_ended: bool,
) {
    let Some(Candidate { request, verdict: Some(Verdict::CheckedOut(why)), .. }) =
        &record.candidate
    else {
        return;
    };
    let name = request.merged_branch();
    let is_checked_out =
        in_repository(&record.repository, move |it| Ok(it.checked_out(&name).is_some()));
    if !has_ended && is_checked_out.await.unwrap_or(false) {
        return;
    }
    let limits = services.read(list_limits).await;
    if limits
        .iter()
        .any(|(limit, _)| limit.name == request.limit && limit.reason.as_ref() == Some(why))
    {
        let open = CloseLimit { name: request.limit.clone(), until: None, reason: None };
        // The next sweep tries again, and the report shows a limit that stays closed.
        let _ = services.writer.write(open, Lane::Second).await;
        services.due.store_changed();
    }
}
