//! Waiting for a batch.

use leasehold::client::{Selection, WaitEvent, WaitOptions, WorkReason, WorkState, WorkSummary};
use leasehold::internal::domain::pause::{Pause, Scope};
use leasehold::internal::domain::task::COMMAND;
use leasehold::internal::domain::worktree;
use leasehold::internal::store::Run;
use leasehold::internal::waits::{first_failure_of_batch, take_stuck, unmerged};
use leasehold::types::Batch;
use leasehold::{Error, Queue};

use super::outcome::{exit_code, say_end, say_merges, say_work};
use super::{
    Chosen, MAX_REPORTED, STUCK, TIMED_OUT, outcome_unknown, reporter, say_branches, say_stuck,
};
use crate::cli::output::batch::{
    argument, first_open_failures, first_task, remedies, remedies_for_work, results_command,
    summary,
};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::progress::ProgressLine;
use crate::cli::output::queued::say_why_it_waits;
use crate::cli::output::work::by_urgency;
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
    // After an outage, the connection of `queue` may be dead.
    let read = async |queue: &Queue| {
        let mut tallied = batch.clone();
        Ok((queue.clone(), queue.tally_work(&mut tallied).await?, tallied))
    };
    let (queue, pieces, batch) =
        Watch::new(queue.clone()).read(read).await.map_err(outcome_unknown)?;
    let queue = &queue;
    failure::say(&summary(&batch));
    let mut stuck = queue.stuck_rest(&batch).await.map_err(outcome_unknown)?;
    if !batch.has_ended() && stuck.is_empty() {
        let name = argument(queue, id, &batch.name).await;
        return Err(Failure::Unknown(format!(
            "{TIMED_OUT}; run `leasehold show {name}` for the batch's status"
        )));
    }
    let of_tasks = first_failure_of_batch(queue, &batch).await.map_err(outcome_unknown)?;
    let mut merges = queue.last_merges_of_batch(id).await.map_err(outcome_unknown)?;
    stuck.extend(take_stuck(queue, &mut merges).await.map_err(outcome_unknown)?);
    // Of the details, only a failed import changes the exit code.
    let import_code = say_details(queue, &batch, &pieces).await.unwrap_or(0);
    say_merges(queue, &merges).await;
    if !merges.iter().all(Run::has_ended) {
        return Err(Failure::Unknown(format!(
            "{TIMED_OUT}; run `leasehold report` for the merges"
        )));
    }
    say_stuck(&stuck);
    match of_tasks.or_else(|| unmerged(&merges).into_iter().next()) {
        Some(obstacle) => Ok(exit_code(queue, &obstacle).await),
        None if !stuck.is_empty() => Err(Failure::Unknown(STUCK.into())),
        None => Ok(import_code),
    }
}

async fn say_details(
    queue: &Queue,
    batch: &Batch,
    pieces: &[(Run, WorkSummary)],
) -> Result<u8, Error> {
    let commands = if pieces.is_empty() {
        let failures = first_open_failures(queue, batch).await?;
        failures.iter().for_each(|task| failure::say(&task.in_words()));
        let warned = queue.batch_attention(batch).await?.into_iter().take(MAX_REPORTED);
        let warned = queue.tasks_by_id(warned.map(|task| task.task_id).collect()).await?;
        warned.iter().for_each(say_end);
        remedies(queue, batch, &failures).await
    } else {
        let states = by_urgency(pieces.iter().map(|(_, work)| work));
        let stuck = states.partition_point(|work| work.state == WorkState::NeedsYou);
        say_work(queue, &states[..stuck]).await;
        if states.iter().any(|work| work.reason == WorkReason::Reply) {
            // Taking the results now would miss them.
            let purpose = "waits for the unfinished replies, which are no tasks of the batch";
            vec![("leasehold wait --all".into(), purpose)]
        } else {
            remedies_for_work(queue, batch, &states).await?
        }
    };
    let has_result = |task: Run| {
        task.action_kind != COMMAND || task.execution_target.as_deref() == Some(worktree::TARGET)
    };
    let mut code = 0;
    if first_task(queue, batch, &[]).await?.is_some_and(has_result) {
        code =
            say_branches(queue, &queue.select(&Selection::of([&batch.id])).await?, Chosen::Several)
                .await;
    }
    for (command, purpose) in results_command(queue, batch).await.into_iter().chain(commands) {
        failure::say(&format!("`{command}` {purpose}"));
    }
    Ok(code)
}
