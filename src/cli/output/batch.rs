//! The first failures of a batch, and the commands to type next.

use leasehold::client::{BatchTask, Found, WorkReason, WorkSummary};
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::reason::ReasonCode;
use leasehold::internal::domain::status::Status;
use leasehold::internal::open_failures;
use leasehold::internal::store::Run;
use leasehold::types::Batch;
use leasehold::{Error, Queue};
use serde::Serialize;

use super::work::next_commands;
use crate::view::comparison::Caveats;
use crate::view::tasks::outcome_of;

const FAILED: [Status; 2] = [Status::Failed, Status::TimedOut];
/// Further failures are only counted.
const MAX_FAILURES: u32 = 5;

/// A task of a batch that failed, timed out, or needs attention.
#[derive(Serialize)]
pub(crate) struct Failed {
    id: String,
    name: String,
    status: &'static str,
    reason: String,
    /// Absent if the task was removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    work: Option<WorkSummary>,
}

impl Failed {
    /// Such as `sweep.17 failed: exit code 1`.
    pub(crate) fn in_words(&self) -> String {
        if self.needs_reply() {
            return format!("{} {}", self.name, self.reason);
        }
        format!("{} {}: {}", self.name, self.status.replace('_', " "), self.reason)
    }

    fn needs_reply(&self) -> bool {
        let reason = self.work.as_ref().map(|work| work.reason);
        matches!(reason, Some(WorkReason::Question | WorkReason::Blocked))
    }
}

/// The first failed tasks, whatever has become of them.
pub(crate) async fn first_failures(queue: &Queue, batch: &Batch) -> Result<Vec<Failed>, Error> {
    described(queue, queue.batch_tasks(batch, &FAILED, 0, MAX_FAILURES).await?).await
}

/// The first failed tasks that the user has not dealt with.
pub(crate) async fn first_open_failures(
    queue: &Queue,
    batch: &Batch,
) -> Result<Vec<Failed>, Error> {
    if batch.counts.open_failures() == 0 {
        return Ok(Vec::new());
    }
    described(queue, open_failures(queue, batch, MAX_FAILURES).await?).await
}

/// The first completed tasks that need attention.
pub(crate) async fn first_attention(queue: &Queue, batch: &Batch) -> Result<Vec<Failed>, Error> {
    let mut places = queue.batch_attention(batch).await?;
    places.truncate(MAX_FAILURES as usize);
    described(queue, places).await
}

async fn described(queue: &Queue, places: Vec<BatchTask>) -> Result<Vec<Failed>, Error> {
    let tasks =
        queue.tasks_by_id(places.iter().map(|place| place.task_id.clone()).collect()).await?;
    let mut states = queue.work_states(&tasks).await?;
    let failed = |place: BatchTask| Failed {
        name: place.name(),
        status: place.status.unwrap_or(Status::Failed).as_str(),
        reason: match tasks.iter().find(|task| task.id == place.task_id) {
            Some(task) => outcome_of(task).unwrap_or_default(),
            None => "the task was removed".into(),
        },
        work: states.remove(&place.task_id),
        id: place.task_id,
    };
    Ok(places.into_iter().map(failed).collect())
}

/// The first task with one of these statuses, unless it was removed. No status means any.
pub(crate) async fn first_task(
    queue: &Queue,
    batch: &Batch,
    statuses: &[Status],
) -> Result<Option<Run>, Error> {
    let first = queue.batch_tasks(batch, statuses, 0, 1).await?.pop();
    Ok(queue.tasks_by_id(first.into_iter().map(|place| place.task_id).collect()).await?.pop())
}

/// The argument that names a task or a batch in a command: its name, unless that now refers to a newer one.
pub(crate) async fn argument(queue: &Queue, id: &str, name: &str) -> String {
    let is_same = match queue.lookup(name).await {
        Ok(Found::Task(task)) => task.id == id,
        Ok(Found::Batch(batch)) => batch.id == id,
        Err(_) => false,
    };
    if is_same && !name.starts_with('-') { quoted(name) } else { id.to_owned() }
}

/// The commands for a batch of agents or worktrees, each with its purpose.
pub(crate) async fn remedies_for_work(
    queue: &Queue,
    batch: &Batch,
    states: &[&WorkSummary],
) -> Result<Vec<(String, &'static str)>, Error> {
    let name = argument(queue, &batch.id, &batch.name).await;
    let count =
        |wanted: &[WorkReason]| states.iter().filter(|it| wanted.contains(&it.reason)).count();
    let mut commands = next_commands(queue, states).await?;
    if batch.is_halted || count(&[WorkReason::Failed, WorkReason::CheckFailed]) > 1 {
        commands.push((format!("leasehold retry {name}"), purpose_of_retry(batch)));
    }
    if batch.is_paused {
        commands.push((format!("leasehold resume {name}"), "lets its tasks start again"));
    }
    if count(&[WorkReason::Cancelled]) > 0 && !batch.is_halted {
        let retry = format!("leasehold retry {name} --status cancelled");
        commands.push((retry, "retries the cancelled tasks"));
    }
    Ok(commands)
}

fn purpose_of_retry(batch: &Batch) -> &'static str {
    if batch.is_halted {
        "retries the failures, and the tasks that the halt cancelled"
    } else {
        "retries the failures"
    }
}

/// The commands that deal with the tasks that did not complete, each with its purpose. `failures` are the first open ones.
pub(crate) async fn remedies(
    queue: &Queue,
    batch: &Batch,
    failures: &[Failed],
) -> Vec<(String, &'static str)> {
    let name = argument(queue, &batch.id, &batch.name).await;
    let mut commands = Vec::new();
    if let Some(asking) = failures.iter().find(|task| task.needs_reply()) {
        let task = argument(queue, &asking.id, &asking.name).await;
        commands.push((format!("leasehold reply {task} TEXT"), "answers its agent"));
    }
    let is_retryable = |task: &&Failed| task.work.is_some() && !task.needs_reply();
    let has_unlisted = batch.counts.open_failures() > failures.len();
    let stored = failures.iter().find(|task| task.work.is_some() && has_unlisted);
    if let Some(first) = failures.iter().find(is_retryable).or(stored) {
        let task = argument(queue, &first.id, &first.name).await;
        commands.push((format!("leasehold log {task}"), "shows the output of the first failure"));
        if has_unlisted {
            let list = format!("leasehold list {name} --status failed --status timed_out");
            commands.push((list, "lists all failures"));
        }
        commands.push((format!("leasehold retry {name}"), purpose_of_retry(batch)));
    }
    if batch.counts.attention > MAX_FAILURES as usize {
        commands
            .push((format!("leasehold list {name} --group attention"), "lists all with a warning"));
    }
    if batch.is_paused {
        commands.push((format!("leasehold resume {name}"), "lets its tasks start again"));
    }
    if let Some(dependency) = failed_dependency(queue, batch).await {
        commands.push((
            format!("leasehold retry {dependency}"),
            "retries a dependency that did not complete, and the tasks that needed it",
        ));
    } else if batch.counts.cancelled > 0 && !batch.is_halted {
        commands.push((
            format!("leasehold retry {name} --status cancelled"),
            "retries the cancelled tasks",
        ));
    }
    if batch.counts.skipped > 0 {
        commands.push((
            format!("leasehold retry {name} --status skipped"),
            "retries the skipped tasks",
        ));
    }
    commands
}

/// Finds the dependency that caused the first cancellation, and returns it as a command-line argument.
async fn failed_dependency(queue: &Queue, batch: &Batch) -> Option<String> {
    let first = first_task(queue, batch, &[Status::Cancelled]).await.ok()??;
    first.status_reason_code.filter(|code| code == ReasonCode::AFTER_FAILED.as_str())?;
    let mut dependencies = queue.detail(&first.id).await.ok()?.dependencies.into_iter();
    let failed = dependencies.find(|it| it.status.is_some_and(Status::is_terminal))?;
    Some(argument(queue, &failed.id, failed.name.as_ref().unwrap_or(&failed.id)).await)
}

/// The command that shows the results, if the first completed task has some.
pub(crate) async fn results_command(
    queue: &Queue,
    batch: &Batch,
) -> Option<(String, &'static str)> {
    let first = queue.batch_tasks(batch, &[Status::Completed], 0, 1).await.ok()?.pop()?;
    let name = argument(queue, &batch.id, &batch.name).await;
    (!first.results.is_empty()).then(|| {
        (format!("leasehold list {name} --results"), "compares the results; --sort ranks them")
    })
}

/// Such as `sweep: 58 completed, 2 failed`.
pub(crate) fn summary(batch: &Batch) -> String {
    let halted = if batch.is_halted { "; halted by --halt-after" } else { "" };
    format!("{}: {}{halted}", batch.name, batch.outcomes())
}

/// A batch in JSON.
#[derive(Serialize)]
pub(crate) struct BatchJson<'a> {
    #[serde(flatten)]
    batch: &'a Batch,
    status: &'static str,
}

impl BatchJson<'_> {
    pub(crate) fn of(batch: &Batch) -> BatchJson<'_> {
        BatchJson { batch, status: batch.status().as_str() }
    }
}

/// The place of a task in its batch, in JSON.
#[derive(Serialize)]
pub(crate) struct PlaceJson<'a> {
    id: &'a str,
    name: &'a str,
    number: u32,
    parameters: indexmap::IndexMap<&'a String, &'a String>,
    #[serde(flatten)]
    caveats: Caveats,
}

impl PlaceJson<'_> {
    pub(crate) fn of(place: &BatchTask) -> PlaceJson<'_> {
        let parameters = place.parameters.iter().map(|(name, value)| (name, value)).collect();
        PlaceJson {
            id: &place.batch_id,
            name: &place.batch,
            number: place.number,
            parameters,
            caveats: Caveats::of(place),
        }
    }
}
