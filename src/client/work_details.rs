//! Details for `why` and `show` that cost too much to read for a list: the unfinished task, the failed check and the next commands.

use super::Queue;
use super::copy::copy_of;
use crate::domain::cause::cause_of_check;
use crate::domain::describe::quoted;
use crate::domain::grounds::{CommandEnd, Unmet};
use crate::domain::harmless::{cut, uncoloured};
use crate::domain::redrive::{NewTry, RedriveRefusal};
use crate::domain::secret::masked;
use crate::domain::work::advice::Step;
use crate::domain::work::state::{WorkReason, WorkState};
use crate::environment::Variables;
use crate::error::Error;
use crate::report::work::WorkSummary;
use crate::store::Run;
use crate::store::ops::{stored_results, stored_turns};

/// The most columns of a line of a check's output.
const MAX_LINE: usize = 250;

/// The check that keeps work from being ready. Values that look secret are masked.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct FailedCheck {
    /// Such as `"make test" ended with exit code 2`.
    pub ending: String,
    /// The line of its output that says why, if one is known.
    pub line: Option<String>,
}

/// The turn, merge or repair of this task's work that is running now, or else runs next.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn unfinished_task(queue: &Queue, task: &Run) -> Result<Option<Run>, Error> {
    let own = Some(task.clone()).filter(|task| !task.has_ended());
    if own.is_some() && task.is_merge() {
        return Ok(own);
    }
    let Some(work_id) = queue.work_ids(&[task]).await?.remove(&task.id) else { return Ok(own) };
    let Some(turns) = queue.read(stored_turns(vec![work_id.clone()])).await?.remove(&work_id)
    else {
        return Ok(own);
    };
    let result = queue.read(stored_results(Some(vec![work_id]))).await?.pop();
    let merge = result.and_then(|it| it.last_merge).filter(|last| !last.has_ended());
    Ok(merge.or(turns.unfinished.map(|(turn, _)| turn)).or(own))
}

/// The failed check of work that needs its user: that of its merge or repair, or else of its latest turn.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn failed_check(queue: &Queue, work: &WorkSummary) -> Result<Option<FailedCheck>, Error> {
    if work.state != WorkState::NeedsYou {
        return Ok(None);
    }
    let task = if matches!(work.reason, WorkReason::MergeFailed | WorkReason::RevertFailed) {
        queue.last_merges(vec![work.task.clone()]).await?.pop()
    } else if work.is_rechecked {
        None
    } else {
        queue.tasks_by_id(vec![work.task.clone()]).await?.pop()
    };
    let Some(task) = task else { return Ok(None) };
    let (ending, has_exited) = match task.grounds().unmet {
        Some(ref unmet @ Unmet::Check { ref end, .. }) => {
            (masked(&unmet.brief()), matches!(end, CommandEnd::Failed(_)))
        }
        // An agent that asks or is blocked records only that its check has failed.
        None if task.has_failed_check() => {
            let settings = queue.settings_of(&task).await?.and_then(|it| it.settings.ok());
            let Some(check) = settings.and_then(|it| it.contract?.check) else { return Ok(None) };
            (format!("{} failed", check.name()), true)
        }
        _ => return Ok(None),
    };
    // Only an agent's output is stored apart from that of its check.
    let output = queue.agent_result(&task.id).await?.check_output.filter(|_| has_exited);
    let line = output.and_then(|output| cause_of_check(&masked(&uncoloured(&output))));
    Ok(Some(FailedCheck { ending, line: line.map(|line| cut(line.trim(), MAX_LINE)) }))
}

/// As [`WorkSummary::advice`], with `--env` for each erased variable that the shell of the `caller` cannot supply.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn advice_for(
    queue: &Queue,
    work: &WorkSummary,
    name: &str,
    caller: &Variables,
) -> Result<Vec<(String, &'static str)>, Error> {
    let mut advice = work.advice(name);
    if !work.steps.iter().any(Step::needs_variables) {
        return Ok(advice);
    }
    let task = queue.task(&work.task).await?;
    let settings = queue.settings_of(&task).await?;
    match copy_of(task, settings, &NewTry::default(), Some(caller)) {
        Ok(_) => {}
        Err(
            RedriveRefusal::VariablesRemoved { names, .. }
            | RedriveRefusal::VariablesDiffer { names, .. },
        ) => {
            let flag = |name: &String| format!(" --env {}=VALUE", quoted(name));
            for ((command, _), step) in advice.iter_mut().zip(&work.steps) {
                if step.needs_variables() {
                    command.extend(names.iter().map(flag));
                }
            }
        }
        // No flag would help.
        Err(_) => {
            let steps = advice.into_iter().zip(&work.steps);
            advice = steps.filter(|(_, step)| !step.needs_variables()).map(|it| it.0).collect();
        }
    }
    Ok(advice)
}
