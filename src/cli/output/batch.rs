//! The first failures of a batch, and the commands to type next.

use leasehold::client::{BatchTask, Found, ResultState};
use leasehold::domain::describe::quoted;
use leasehold::domain::reason::ReasonCode;
use leasehold::domain::status::Status;
use leasehold::internal::{has_red_base, is_completed_merge, is_discarded};
use leasehold::store::Run;
use leasehold::types::Batch;
use leasehold::{Error, Queue};
use serde::Serialize;

use crate::view::comparison::Caveats;
use crate::view::tasks::outcome_of;

pub(crate) const FAILED: [Status; 2] = [Status::Failed, Status::TimedOut];
/// Further failures are only counted.
const MAX_FAILURES: u32 = 5;

/// A task of a batch that failed, timed out, or needs attention.
#[derive(Serialize)]
pub(crate) struct Failed {
    id: String,
    name: String,
    status: &'static str,
    reason: String,
    #[serde(skip)]
    needs_reply: bool,
    #[serde(skip)]
    is_removed: bool,
    #[serde(skip)]
    has_red_base: bool,
    /// The merge status of its branch.
    #[serde(skip)]
    result: Option<ResultState>,
}

impl Failed {
    /// Such as `sweep.17 failed: exit code 1`.
    pub(crate) fn in_words(&self) -> String {
        if self.needs_reply {
            return format!("{} {}", self.name, self.reason);
        }
        let since = if self.is_merged() { ", but was merged since" } else { "" };
        format!("{} {}{since}: {}", self.name, self.status.replace('_', " "), self.reason)
    }

    fn is_merged(&self) -> bool {
        matches!(self.result, Some(ResultState::Merged | ResultState::Taken))
    }
}

pub(crate) async fn first_failures(queue: &Queue, batch: &Batch) -> Result<Vec<Failed>, Error> {
    let mut failures =
        described(queue, queue.batch_tasks(batch, &FAILED, 0, MAX_FAILURES).await?).await?;
    for failure in &mut failures {
        failure.result = queue.task_result(&failure.id).await?.map(|result| result.state);
    }
    Ok(failures)
}

/// Describes the first few results that the merge queue did not merge, and returns their total.
pub(crate) async fn first_unmerged(
    queue: &Queue,
    batch: &Batch,
) -> Result<(Vec<String>, usize), Error> {
    let mut merges = queue.last_merges_of_batch(&batch.id).await?;
    merges.retain(|last| last.has_ended() && !is_completed_merge(last));
    let count = merges.len();
    merges.truncate(MAX_FAILURES as usize);
    Ok((merges_in_words(queue, &merges).await, count))
}

/// One line for each merge or repair, with its name and outcome.
pub(crate) async fn merges_in_words(queue: &Queue, merges: &[Run]) -> Vec<String> {
    let ids: Vec<String> = merges.iter().map(|merge| merge.id.clone()).collect();
    let (names, mut lines) = (queue.names(&ids).await.unwrap_or_default(), Vec::new());
    for merge in merges {
        let problem = queue.task_result(&merge.id).await.ok().flatten().and_then(|it| it.problem);
        let mut words = problem.or_else(|| outcome_of(merge)).unwrap_or_default();
        if !is_completed_merge(merge) && is_discarded(queue, merge).await.unwrap_or(false) {
            words.push_str("; its result was discarded");
        }
        lines.push(format!("{}: {words}", names.get(&merge.id).unwrap_or(&merge.id)));
    }
    lines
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
    let failed = |place: BatchTask| Failed {
        name: place.name(),
        status: place.status.unwrap_or(Status::Failed).as_str(),
        reason: match tasks.iter().find(|task| task.id == place.task_id) {
            Some(task) => outcome_of(task).unwrap_or_default(),
            None => "the task was removed".into(),
        },
        needs_reply: tasks.iter().any(|task| task.id == place.task_id && task.needs_reply()),
        is_removed: !tasks.iter().any(|task| task.id == place.task_id),
        has_red_base: tasks.iter().any(|task| task.id == place.task_id && has_red_base(task)),
        result: None,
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

/// The commands that deal with the tasks that did not complete, each with its purpose.
pub(crate) async fn remedies(
    queue: &Queue,
    batch: &Batch,
    failures: &[Failed],
) -> Vec<(String, &'static str)> {
    let (name, mut commands) = (argument(queue, &batch.id, &batch.name).await, Vec::new());
    if let Some(asking) = failures.iter().find(|task| task.needs_reply) {
        let task = argument(queue, &asking.id, &asking.name).await;
        commands.push((format!("leasehold reply {task} TEXT"), "answers its agent"));
    }
    let is_settled = |task: &&Failed| task.is_removed || task.is_merged();
    let has_others =
        batch.counts.failed > failures.iter().filter(|it| it.needs_reply || is_settled(it)).count();
    let first = failures
        .iter()
        .find(|task| !is_settled(task))
        .or(failures.iter().find(|task| !task.is_removed));
    if let Some(first) = first.filter(|_| has_others) {
        let task = argument(queue, &first.id, &first.name).await;
        commands.push((format!("leasehold log {task}"), "shows the output of the first failure"));
        if batch.counts.failed > failures.len() {
            let list = format!("leasehold list {name} --status failed --status timed_out");
            commands.push((list, "lists all failures"));
        }
        commands.extend(recheck_command(queue, failures).await);
        let is_red = failures.iter().any(|task| task.has_red_base);
        commands.push((
            format!("leasehold retry {name}{}", if is_red { " --update-base" } else { "" }),
            match batch.is_halted {
                true => "retries the failures, and the tasks that the halt cancelled",
                false => "retries the failures",
            },
        ));
    }
    if batch.counts.attention > MAX_FAILURES as usize {
        commands.push((
            format!("leasehold list {name} --group attention"),
            "lists all that need attention",
        ));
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

/// The `merge` command that rechecks the work of tasks that failed on a red base.
async fn recheck_command(queue: &Queue, failures: &[Failed]) -> Option<(String, &'static str)> {
    let mut names = Vec::new();
    for Failed { id, name, result, .. } in failures.iter().filter(|task| task.has_red_base) {
        let is_local = queue.worktree(id).await.ok()?.is_some_and(|tree| tree.remote.is_none());
        if is_local && matches!(result, Some(ResultState::Open | ResultState::Conflicting)) {
            names.push(argument(queue, id, name).await);
        }
    }
    let purpose = "checks that work again once the base passes, instead of paying for a retry";
    (!names.is_empty()).then(|| (format!("leasehold merge {}", names.join(" ")), purpose))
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
    format!("{}: {}{halted}", batch.name, batch.counts.outcomes())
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
