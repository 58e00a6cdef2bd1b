//! Reports how the tasks of a wait have ended, and where their work stands.

use std::collections::HashMap;
use std::sync::LazyLock;

use leasehold::client::{Waited, WorkState, WorkSummary, WorkTally};
use leasehold::internal::QueueExt;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::words::plural;
use leasehold::internal::is_piece_of_work;
use leasehold::internal::store::Run;
use leasehold::internal::waits::Obstacle;
use leasehold::{Error, Queue};

use super::{MAX_REPORTED, NO_TASKS};
use crate::cli::output::failure;
use crate::cli::output::work::{by_urgency, line};
use crate::view::merges::has_check;
use crate::view::tasks::{attention_of, outcome_of};
use crate::view::times::now;
use crate::view::work::shows_state;

/// When the first wait of this process began, in Unix seconds.
pub(super) static BEGAN: LazyLock<f64> = LazyLock::new(now);

/// Whether a task is reported as soon as it ends. Work is reported after its merge, and a task that ended earlier may have been
/// discarded since.
pub(super) fn is_reported_at_once(task: &Run) -> bool {
    !is_piece_of_work(task) && task.updated_at >= Some(*BEGAN)
}

/// Reports the tasks that were not reported at once, and returns the states of their work by their ids.
pub(super) async fn say_states(queue: &Queue, waited: &Waited) -> HashMap<String, WorkSummary> {
    let is_notable = |task: &&Run| is_piece_of_work(task) || end_message(task).is_some();
    let tasks = waited.ended.iter().filter(|task| !is_reported_at_once(task)).filter(is_notable);
    let tasks = Vec::from_iter(tasks.chain(&waited.merges));
    let states = queue.work_states(tasks.iter().copied()).await.unwrap_or_else(|error| {
        failure::say(&format!("cannot read the state of the work: {error}"));
        HashMap::new()
    });
    let state_of = |task: &Run| states.get(&task.id).filter(|work| shows_state(task, work));
    let plain = tasks.iter().filter(|task| state_of(task).is_none());
    plain.take(MAX_REPORTED).for_each(|task| say_end(task));
    say_merges(queue, &waited.merges).await;
    say_work(queue, &by_urgency(tasks.iter().filter_map(|task| state_of(task)))).await;
    states
}

/// Reports the completed merges that lack a check, or whose check has left a doubt. The others are just part of their work.
pub(super) async fn say_merges(queue: &Queue, last_merges: &[Run]) {
    let is_done = |last: &&Run| last.is_merge() && last.state() == Some(Status::Completed);
    let done = Vec::from_iter(last_merges.iter().filter(is_done).take(MAX_REPORTED));
    let ids = Vec::from_iter(done.iter().map(|merge| merge.id.clone()));
    let names = queue.names(&ids).await.unwrap_or_default();
    let states = queue.work_states(done.iter().copied()).await.unwrap_or_default();
    for merge in done {
        // If that is unknown, a line too many does no harm.
        if let Some(work) = states.get(&merge.id)
            && matches!(is_routine(queue, merge, work).await, Ok(true))
        {
            continue;
        }
        let name = names.get(&merge.id).unwrap_or(&merge.id);
        failure::say(&format!("{name}: {}", outcome_of(merge).unwrap_or_default()));
    }
}

async fn is_routine(queue: &Queue, merge: &Run, work: &WorkSummary) -> Result<bool, Error> {
    if work.state != WorkState::Ready || attention_of(merge).is_some() {
        return Ok(false);
    }
    let turn = queue.stored_task(&queue.task(&work.task).await?).await?;
    Ok(has_check(&turn.settings))
}

/// A line for each of the first pieces of work, unless it is simply done.
pub(super) async fn say_work(queue: &Queue, states: &[&WorkSummary]) {
    let is_notable = |work: &&&WorkSummary| work.state != WorkState::Done || work.note().is_some();
    for work in states.iter().filter(is_notable).take(MAX_REPORTED) {
        failure::say(&line(queue, work).await.unwrap_or_else(|_| work.message.clone()));
    }
}

/// The exit code for a task that did not complete. If its work no longer needs the user, nothing else would explain that code.
pub(super) async fn exit_code(queue: &Queue, obstacle: &Obstacle) -> u8 {
    let code = obstacle.outcome.exit_code();
    if let Some(task) = &obstacle.task
        && let Ok(work) = queue.work_state(task).await
        && shows_state(task, &work)
        && work.state != WorkState::NeedsYou
    {
        failure::say(&format!(
            "exit code {code} is that of task {:.8}, which did not complete",
            task.id
        ));
    }
    code
}

/// Whether the wait was for a single piece of work, whose own line leaves nothing to sum up.
pub(super) fn is_one_result(waited: &Waited, states: &HashMap<String, WorkSummary>) -> bool {
    let [task] = &waited.ended[..] else { return false };
    let has_line = states.get(&task.id).is_some_and(|work| work.state == WorkState::Ready);
    has_line && waited.unfinished.is_empty() && waited.stuck.is_empty() && waited.removed.is_empty()
}

/// Such as `5 tasks: 3 completed, 2 failed` or `3 tasks: 2 ready, 1 needs you`.
pub(super) fn summary(waited: &Waited, states: &HashMap<String, WorkSummary>) -> String {
    let state_of = |task: &Run| states.get(&task.id).filter(|work| shows_state(task, work));
    let pieces = by_urgency(waited.ended.iter().filter_map(state_of));
    let plain = Vec::from_iter(waited.ended.iter().filter(|task| state_of(task).is_none()));
    let others = [
        (waited.unfinished.len(), "unfinished".to_owned()),
        (waited.stuck.len(), "waiting".into()),
        (waited.removed.len(), "removed".into()),
    ];
    let total = pieces.len() + plain.len() + others.iter().map(|(count, _)| count).sum::<usize>();
    if total == 0 {
        return NO_TASKS.into();
    }
    let by_status = Status::ALL.into_iter().map(|status| {
        let count = plain.iter().filter(|task| task.state() == Some(status)).count();
        (count, status.as_str().replace('_', " "))
    });
    let counts = by_status.chain(others).filter(|(count, _)| *count > 0);
    let mut parts = WorkTally::from_iter(pieces.iter().map(|work| work.state)).in_words();
    parts.extend(counts.map(|(count, what)| format!("{count} {what}")));
    format!("{}: {}", plural(total, "task"), parts.join(", "))
}

/// Reports how a task has ended, unless all is well.
pub(crate) fn say_end(task: &Run) {
    if let Some(message) = end_message(task) {
        failure::say(&message);
    }
}

pub(super) fn end_message(task: &Run) -> Option<String> {
    let id = &task.id;
    let end = match task.state() {
        Some(Status::Completed) => {
            return Some(format!("task {id} completed with a warning: {}", attention_of(task)?));
        }
        Some(Status::Failed) if task.needs_reply() => "waits for `leasehold reply`",
        Some(Status::Failed) => "failed",
        Some(Status::TimedOut) => "timed out",
        Some(Status::Cancelled) => "was cancelled",
        Some(Status::Skipped) => "was skipped",
        _ => return Some(format!("task {id} has the unknown status {:?}", task.status)),
    };
    Some(format!("task {id} {end}: {}", outcome_of(task).unwrap_or_default()))
}
