//! Tasks in a few words: their names, commands, durations and outcomes.

use std::collections::HashMap;

use leasehold::client::{LinkedTask, MOST_COUNTED, TaskSummary, WorkSummary};
use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::json::Value;
use leasehold::internal::domain::notation::size_in_words;
use leasehold::internal::domain::schedule::ScheduledTask;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::words::short_id;
use leasehold::internal::report::phrases::described;
pub(crate) use leasehold::internal::report::phrases::{attention_of, command_of, outcome_of};
use leasehold::internal::store::{Run, Schedule};
use leasehold::{Error, Queue};

/// The label and the explanation for a `running` task whose processes are gone.
pub(crate) const INTERRUPTED: &str = "interrupted";
pub(crate) const AFTER_INTERRUPTION: &str = "its processes are gone; waiting for a worker";

/// The summaries of the tasks of a list, and the states of their work.
pub(crate) struct Labels(HashMap<String, TaskSummary>, HashMap<String, WorkSummary>);

impl Labels {
    pub(crate) async fn of<'a>(
        queue: &Queue,
        tasks: impl IntoIterator<Item = &'a Run>,
    ) -> Result<Labels, Error> {
        let tasks = Vec::from_iter(tasks);
        let states = queue.work_states(tasks.iter().copied()).await?;
        Ok(Labels(queue.summaries(tasks).await?, states))
    }

    pub(crate) fn work(&self, task: &Run) -> WorkSummary {
        self.1.get(&task.id).cloned().unwrap_or_default()
    }

    pub(crate) fn summary(&self, task: &Run) -> TaskSummary {
        self.0.get(&task.id).cloned().unwrap_or_default()
    }

    pub(crate) fn name(&self, task: &Run) -> Option<&str> {
        self.0.get(&task.id)?.name.as_deref()
    }
}

/// The command of a task, or the agent and the title of its work.
pub(crate) fn purpose_of(task: &Run, summary: &TaskSummary) -> String {
    let turn = if summary.is_later_turn { " ↳" } else { "" };
    summary
        .title
        .as_ref()
        .map_or_else(|| command_of(task), |title| format!("{}{turn} {title}", task.action_kind))
}

/// The same without the agent.
pub(crate) fn title_of(task: &Run, summary: &TaskSummary) -> String {
    match &summary.title {
        Some(title) if summary.is_later_turn => format!("↳ {title}"),
        Some(title) => title.clone(),
        None => command_of(task),
    }
}

/// How long the latest attempt has run, in seconds.
pub(crate) fn duration_of(task: &Run, summary: &TaskSummary) -> Option<f64> {
    let is_running = task.state() == Some(Status::Running);
    let end = if is_running { Some(SystemClock.now()) } else { task.ended_at.or(task.updated_at) };
    Some(summary.usage.stopped_at.or(end)? - summary.started_at?)
}

/// The peak memory of a task's largest process, such as `1.5 GiB (largest process)`.
pub(crate) fn peak_memory_of(summary: &TaskSummary) -> Option<String> {
    let bytes = u64::try_from(summary.usage.peak_memory_kib?).ok()?.saturating_mul(1024);
    Some(size_in_words(bytes) + " (largest process)")
}

/// The name of a task, or a prefix of its id.
pub(crate) fn label_of(task: &LinkedTask) -> String {
    task.name.clone().unwrap_or_else(|| short_id(&task.id))
}

/// A count, with `+` if counting stopped there.
pub(crate) fn number(count: usize) -> String {
    omitted(count, 0).unwrap_or_else(|| "0".into())
}

/// How many of the counted tasks a list leaves out, if any.
pub(crate) fn omitted(count: usize, shown: usize) -> Option<String> {
    let plus = if count >= MOST_COUNTED as usize { "+" } else { "" };
    (count > shown).then(|| format!("{}{plus}", count - shown))
}

pub(crate) fn has_failed(task: &Run) -> bool {
    matches!(task.state(), Some(Status::Failed | Status::TimedOut))
}

/// Marks the note of a task that was retried, which explains why it does not count as failed.
pub(crate) fn with_retried(is_retried: bool, note: Option<String>) -> Option<String> {
    match note {
        Some(note) if is_retried => Some(format!("retried; {note}")),
        None if is_retried => Some("retried".into()),
        note => note,
    }
}

/// What a schedule does. Nothing if its task cannot be read.
pub(crate) fn command_of_schedule(schedule: &Schedule) -> Option<String> {
    let task = serde_json::from_str::<ScheduledTask>(&schedule.task.0).ok()?;
    Some(described(&task.spec.action_kind, Value::Object(task.spec.args)))
}
