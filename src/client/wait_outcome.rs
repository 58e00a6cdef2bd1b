//! Which task decides the outcome of a wait. The command line, the HTTP API and MCP all ask here.

use super::{Queue, StuckTask, Waited};
use crate::domain::batch::Batch;
use crate::domain::reason::ReasonCode;
use crate::domain::status::Status;
use crate::domain::work::released::WaitOutcome;
use crate::domain::worktree::TARGET;
use crate::error::Error;
use crate::store::Run;

/// A task that keeps a wait from succeeding, because it has failed or has not ended.
#[derive(Debug, Clone)]
pub struct Obstacle {
    /// `None` if it was removed.
    pub task: Option<Run>,
    /// What the wait reports for it.
    pub outcome: WaitOutcome,
}

impl Obstacle {
    /// Whether the wait has ended with it.
    pub fn has_ended(&self) -> bool {
        self.outcome.status.is_none_or(Status::is_terminal)
    }

    fn of_task(task: &Run) -> Option<Obstacle> {
        Obstacle::unless_success(task, outcome_of(task))
    }

    fn of_last_step(last: &Run) -> Option<Obstacle> {
        Obstacle::unless_success(last, outcome_of(last).of_last_step(last.is_merge()))
    }

    fn unless_success(task: &Run, outcome: WaitOutcome) -> Option<Obstacle> {
        (!outcome.is_success()).then(|| Obstacle { task: Some(task.clone()), outcome })
    }
}

impl Waited {
    /// Whether every task has completed, and so have their merges.
    pub fn is_success(&self) -> bool {
        let has_all_ended = self.unfinished.is_empty() && self.stuck.is_empty();
        has_all_ended && self.removed.is_empty() && first_failure(self).is_none()
    }
}

/// The outcome of a task by itself.
pub fn outcome_of(task: &Run) -> WaitOutcome {
    WaitOutcome { status: task.state(), process_code: task.exit_code.filter(|_| task.has_ended()) }
}

/// The first of the ended tasks that did not complete, or else the first of their merges.
pub fn first_failure(waited: &Waited) -> Option<Obstacle> {
    let of_task = waited.ended.iter().find_map(Obstacle::of_task);
    of_task.or_else(|| unmerged(&waited.merges).into_iter().next())
}

/// Removes the tasks that cannot start until the user has dealt with earlier work, and returns them.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn take_stuck(queue: &Queue, tasks: &mut Vec<Run>) -> Result<Vec<StuckTask>, Error> {
    if !tasks.iter().any(Run::is_behind) {
        return Ok(Vec::new());
    }
    let mut stuck = queue.stuck_tasks().await?;
    stuck.retain(|one| tasks.iter().any(|task| task.id == one.task.id));
    tasks.retain(|task| stuck.iter().all(|one| one.task.id != task.id));
    Ok(stuck)
}

/// Those of the [last merges](Queue::last_merges) that have not succeeded.
pub fn unmerged(last_merges: &[Run]) -> Vec<Obstacle> {
    last_merges.iter().filter_map(Obstacle::of_last_step).collect()
}

/// The first task of an ended or stuck batch that did not complete, or the first failure if a halt has cancelled that task.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn first_failure_of_batch(
    queue: &Queue,
    batch: &Batch,
) -> Result<Option<Obstacle>, Error> {
    let of_batch = WaitOutcome { status: Some(batch.status()), process_code: None };
    if of_batch.is_success() {
        return Ok(None);
    }
    let first_with = async |statuses: &[Status]| -> Result<Option<Run>, Error> {
        let first = queue.batch_tasks(batch, statuses, 0, 1).await?.pop();
        Ok(queue.tasks_by_id(first.into_iter().map(|row| row.task_id).collect()).await?.pop())
    };
    let mut statuses = vec![Status::Failed, Status::TimedOut];
    if batch.counts.has_missed_rows() {
        statuses.extend([Status::Cancelled, Status::Skipped]);
    }
    let mut first = first_with(&statuses).await?;
    let is_halted =
        |task: &Run| task.status_reason_code.as_deref() == Some(ReasonCode::HALTED.as_str());
    if first.as_ref().is_some_and(is_halted) {
        first = first_with(&[Status::Failed, Status::TimedOut]).await?;
    }
    if first.is_none() && !batch.has_ended() {
        return Ok(None);
    }
    Ok(Some(Obstacle { outcome: first.as_ref().map_or(of_batch, outcome_of), task: first }))
}

/// The merge or the repair that a wait reports in place of this task, with its outcome.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn deciding_step(queue: &Queue, task: &Run) -> Result<Option<(Run, WaitOutcome)>, Error> {
    if !task.has_ended() || task.execution_target.as_deref() != Some(TARGET) {
        return Ok(None);
    }
    let Some(last) = queue.last_merges(vec![task.id.clone()]).await?.pop() else { return Ok(None) };
    let outcome = outcome_of(&last).of_last_step(last.is_merge());
    // The name of a task also means its repairs. A merge or a repair that was handed on has not failed for good.
    let settings = queue.settings_of(task).await?.and_then(|stored| stored.settings.ok());
    let is_step = task.is_merge() || settings.is_some_and(|it| it.options.repair.is_some());
    Ok((is_step || !outcome.is_success()).then_some((last, outcome)))
}
