//! Waiting for a batch.

use leasehold::client::{Selection, WaitEvent, WaitOptions};
use leasehold::domain::pause::{Pause, Scope};
use leasehold::domain::reason::ReasonCode;
use leasehold::domain::status::Status;
use leasehold::domain::task::COMMAND;
use leasehold::domain::worktree;
use leasehold::store::Run;
use leasehold::types::Batch;
use leasehold::{Error, Queue};

use super::{
    CANCELLED, Chosen, MAX_REPORTED, NOT_FINISHED, TIMED_OUT, exit_code, merge_code,
    outcome_unknown, reporter, say_branches, say_end, say_merges,
};
use crate::cli::output::batch::{
    FAILED, argument, first_failures, first_task, remedies, results_command, summary,
};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::progress::ProgressLine;
use crate::cli::output::queued::say_why_it_waits;
use crate::cli::watch::Watch;

/// Says why a batch has no running task. The wait itself reports a missing worker and pauses.
pub(super) async fn say_why_it_is_idle(queue: &Queue, batch: &Batch) {
    let is_of_host = |pause: &Pause| matches!(pause.scope, Scope::Host(_));
    if batch.counts.running == 0
        && queue.live_workers().await.is_ok_and(|workers| !workers.is_empty())
        && queue.pauses().await.is_ok_and(|pauses| pauses.iter().all(is_of_host))
        && let Ok(Some(task)) = queue.first_waiting(batch).await
    {
        say_why_it_waits(queue, &task.id).await;
    }
}

/// Waits with a progress line, reports the result, and returns the exit code.
pub(super) async fn wait(queue: &Queue, id: &str, options: WaitOptions) -> Result<u8, Failure> {
    let (mut line, mut report) = (ProgressLine::default(), reporter());
    let on_event = move |event| match event {
        WaitEvent::Progress(batch) => line.draw(&batch),
        event => report(event),
    };
    let batch = queue.wait_batch(id, options, on_event).await.map_err(outcome_unknown)?;
    failure::say(&summary(&batch));
    if !batch.has_ended() {
        let name = argument(queue, id, &batch.name).await;
        return Err(Failure::Unknown(format!(
            "{TIMED_OUT}; run `leasehold show {name}` for the batch's status"
        )));
    }
    // After an outage, the connection of `queue` may be dead.
    let read = async |queue: &Queue| {
        Ok((
            queue.clone(),
            exit_code_of(queue, &batch).await?,
            queue.last_merges_of_batch(id).await?,
        ))
    };
    let (queue, code, merges) =
        Watch::new(queue.clone()).read(read).await.map_err(outcome_unknown)?;
    // Of the details, only a failed import changes the exit code.
    let import_code = say_details(&queue, &batch).await.unwrap_or(0);
    say_merges(&queue, &merges).await;
    if !merges.iter().all(Run::has_ended) {
        return Err(Failure::Unknown(format!(
            "{TIMED_OUT}; run `leasehold report` for the merges"
        )));
    }
    let merges = merges.iter().map(merge_code);
    Ok([code].into_iter().chain(merges).chain([import_code]).find(|code| *code != 0).unwrap_or(0))
}

async fn say_details(queue: &Queue, batch: &Batch) -> Result<u8, Error> {
    let failures = first_failures(queue, batch).await?;
    failures.iter().for_each(|task| failure::say(&task.in_words()));
    let flagged = queue.batch_attention(batch).await?.into_iter().take(MAX_REPORTED);
    queue.tasks_by_id(flagged.map(|task| task.task_id).collect()).await?.iter().for_each(say_end);
    let has_result = |task: Run| {
        task.action_kind != COMMAND || task.execution_target.as_deref() == Some(worktree::TARGET)
    };
    let mut code = 0;
    if first_task(queue, batch, &[]).await?.is_some_and(has_result) {
        code =
            say_branches(queue, &queue.select(&Selection::of([&batch.id])).await?, Chosen::Several)
                .await;
    }
    for (command, purpose) in results_command(queue, batch)
        .await
        .into_iter()
        .chain(remedies(queue, batch, &failures).await)
    {
        failure::say(&format!("`{command}` {purpose}"));
    }
    Ok(code)
}

/// That of the first task that did not complete, or of the first failure if a halt cancelled that task.
async fn exit_code_of(queue: &Queue, batch: &Batch) -> Result<u8, Error> {
    if batch.status() == Status::Completed {
        return Ok(0);
    }
    let others = [Status::Failed, Status::TimedOut, Status::Cancelled, Status::Skipped];
    let mut first = first_task(queue, batch, &others).await?;
    let is_halted =
        |task: &Run| task.status_reason_code.as_deref() == Some(ReasonCode::HALTED.as_str());
    if first.as_ref().is_some_and(is_halted) {
        first = first_task(queue, batch, &FAILED).await?;
    }
    Ok(match (first, batch.status()) {
        (Some(task), _) => exit_code(&task),
        // The task was removed.
        (None, Status::Cancelled) => CANCELLED,
        (None, Status::Skipped) => NOT_FINISHED,
        (None, _) => 1,
    })
}
