//! Queues the runs of lionagi Studio and refreshes their keys, using the same operations as for other tasks.

use std::collections::BTreeSet;

use super::retry::RetryOptions;
use super::selection::Selection;
use super::{Draft, NewTask, Queue};
use crate::agents::Agent;
use crate::domain::limit::used;
use crate::domain::reason::ReasonCode;
use crate::domain::status::Status;
use crate::environment::{Environment, Variables, providers};
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::{ProbeNow, find_task, list_limits};
use crate::studio::{PREFIX, RecordedCommand};

/// The variables that select the account of a coding agent. `*` ends a prefix.
pub fn account_variables() -> Vec<&'static str> {
    providers()
        .flat_map(|provider| [provider.keys, provider.endpoints])
        .flatten()
        .copied()
        .collect()
}

/// The environment of a recorded run, to save as its task's snapshot.
pub fn environment_of_run(command: &RecordedCommand) -> Environment {
    Environment::of(command.environment().clone())
}

/// Queues the task of a run. Studio's Resume becomes a `retry --resume` of the task that it continues.
///
/// # Errors
/// As [`Queue::submit`].
pub async fn submit_run(
    queue: &Queue,
    mut task: NewTask,
    command: &RecordedCommand,
) -> Result<String, Error> {
    if command.branch.is_some() {
        // Store the branch in the task, so that a retry sends the instruction to the same session.
        task.settings.options.li_branch.clone_from(&command.branch);
        task.settings.studio.iter_mut().for_each(|run| run.is_resume = false);
    }
    let earlier = queue.read(find_task(command.continues.clone().unwrap_or_default())).await?;
    let Some(earlier) = earlier else { return queue.submit(task).await };
    let old = queue.stored_task(&earlier).await?;
    // A new instruction for an agent that has completed is new work, and keeps its own name.
    if command.branch.is_none() || earlier.state() != Some(Status::Completed) {
        task.settings.name = old.settings.name.or(task.settings.name);
    }
    if command.branch.is_none() {
        (task.app.action_kind, task.app.args) = (old.app.action_kind, old.app.args);
        let lacks_arguments = old.settings.studio.is_some_and(|run| run.is_resume);
        task.settings.studio.iter_mut().for_each(|run| run.is_resume = lacks_arguments);
    }
    let options = RetryOptions {
        key: task.app.idempotency_key.clone(),
        resume: true,
        caller: Some(command.environment().clone()),
        replacement: Some(Draft::of(task)),
        ..RetryOptions::default()
    };
    let report = queue.retry_many(&Selection::of([earlier.id.clone()]), &options).await?;
    Ok(report.into_queued(&earlier.id)?.id)
}

/// Lets the closed accounts for which these invocations are waiting be probed at once.
///
/// # Errors
/// When the store fails.
pub async fn probe_accounts_of_runs(queue: &Queue, invocations: &[&str]) -> Result<(), Error> {
    let closed = queue.next_probes().await?;
    if closed.is_empty() {
        return Ok(());
    }
    let mut limits = BTreeSet::new();
    for invocation in invocations {
        let task = task_of_run(queue, invocation).await?;
        let Some(task) = task.filter(|task| task.state() == Some(Status::Queued)) else { continue };
        let names = task.required_capabilities.iter().flat_map(|needs| used(&needs.0));
        limits.extend(names.filter(|name| closed.contains_key(*name)).map(str::to_owned));
    }
    Ok(queue
        .write(ProbeNow { limits, includes_quotas: false, at: queue.shared.clock.now() })
        .await?)
}

async fn task_of_run(queue: &Queue, invocation: &str) -> Result<Option<Run>, Error> {
    let id = queue.task_id_for_key(&format!("{PREFIX}{invocation}")).await?;
    queue.read(find_task(id.unwrap_or_default())).await
}

/// Gives the tasks of these invocations the provider keys of `caller`, and lets them try those at once, whichever limit the old
/// keys have closed. Returns the invocations that are running, since only a waiting task can be changed.
///
/// # Errors
/// As [`Queue::submit`].
pub async fn refresh_keys_of_runs(
    queue: &Queue,
    invocations: &[&str],
    caller: &Variables,
) -> Result<Vec<String>, Error> {
    let (mut waiting, mut running, mut limits) = (Vec::new(), Vec::new(), Vec::new());
    for invocation in invocations {
        let Some(task) = task_of_run(queue, invocation).await? else { continue };
        if task.status_reason_code.as_deref() == Some(ReasonCode::PARKED.as_str()) {
            let names = task.required_capabilities.iter().flat_map(|needs| used(&needs.0));
            limits.extend(names.filter(|name| Agent::named(name).is_some()).map(str::to_owned));
        }
        match task.state() {
            Some(Status::Running) => running.push((*invocation).to_owned()),
            _ if !task.has_ended() => waiting.push(task),
            _ => {}
        }
    }
    queue.refresh_keys_of(waiting, caller).await?;
    for (limit, _) in queue.read(list_limits()).await? {
        if limits.contains(&limit.name) && !limit.is_closed_for_good() {
            queue.open_limit(&limit.name).await?;
        }
    }
    probe_accounts_of_runs(queue, invocations).await?;
    Ok(running)
}
