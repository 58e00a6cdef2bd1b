//! Tasks in a few words: their names, commands, durations and outcomes.

use std::collections::{HashMap, HashSet};

use leasehold::clock::{Clock, SystemClock};
use leasehold::domain::agent::said;
use leasehold::domain::describe::describe;
use leasehold::domain::ending::{ATTENTION, UNMET, start_failure};
use leasehold::domain::json::{Map, Value};
use leasehold::domain::reason::ReasonCode;
use leasehold::domain::schedule::ScheduledTask;
use leasehold::domain::secret;
use leasehold::domain::status::Status;
use leasehold::store::ops::{list_reports, names_of, starts_of};
use leasehold::store::{Run, Schedule};
use leasehold::{Error, Queue};

use super::harmless::{cut, last_line};

/// How much of a task's last line is shown.
const LINE: usize = 200;

/// The label and the explanation for a `running` task whose processes are gone.
pub(crate) const INTERRUPTED: &str = "interrupted";
pub(crate) const AFTER_INTERRUPTION: &str = "its processes are gone; waiting for a worker";

/// What short lists need to name their tasks.
pub(crate) struct Labels {
    length: usize,
    names: HashMap<String, String>,
    starts: HashMap<String, f64>,
    hosts: HashMap<String, String>,
    interrupted: HashSet<String>,
}

impl Labels {
    pub(crate) async fn of<'a>(
        queue: &Queue,
        tasks: impl IntoIterator<Item = &'a Run>,
    ) -> Result<Labels, Error> {
        let tasks: Vec<&Run> = tasks.into_iter().collect();
        let ids: Vec<String> = tasks.iter().map(|task| task.id.clone()).collect();
        let is_any_running = tasks.iter().any(|task| task.leased_by.is_some());
        let interrupted = queue.interrupted(tasks).await?;
        let length = queue.short_length(&ids).await?;
        let names = match queue.is_complete() {
            true => queue.read(names_of(ids.clone())).await?,
            false => HashMap::new(),
        };
        let workers = match is_any_running && queue.is_complete() {
            true => queue.read(list_reports()).await?,
            false => Vec::new(),
        };
        let hosts =
            workers.into_iter().filter_map(|(id, report)| Some((id, report.host?))).collect();
        Ok(Labels { length, names, starts: queue.read(starts_of(ids)).await?, hosts, interrupted })
    }

    /// The beginning of the id that names the task.
    pub(crate) fn id(&self, task: &Run) -> String {
        task.id.chars().take(self.length).collect()
    }

    /// Whether the task has the status `running`, and its processes are gone.
    pub(crate) fn is_interrupted(&self, task: &Run) -> bool {
        self.interrupted.contains(&task.id)
    }

    /// How long the latest attempt has run, in seconds.
    pub(crate) fn duration(&self, task: &Run) -> Option<f64> {
        let is_running = task.status == Status::Running.as_str();
        let end = if is_running { Some(SystemClock.now()) } else { task.updated_at };
        Some(end? - self.starts.get(&task.id)?)
    }

    /// The host of the worker that has the task or had it last.
    pub(crate) fn host(&self, task: &Run) -> Option<&str> {
        self.hosts.get(task.leased_by.as_ref()?).map(String::as_str)
    }

    pub(crate) fn name(&self, task: &Run) -> Option<&str> {
        self.names.get(&task.id).map(String::as_str)
    }
}

/// What a task does, in one line and without secrets.
pub(crate) fn command_of(task: &Run) -> String {
    described(&task.action_kind, task.action_args.value())
}

fn described(kind: &str, mut args: Value) -> String {
    // Before the words are quoted, so that the end of each value is known.
    secret::mask(&mut args);
    let args = if let Value::Object(args) = args { args } else { Map::new() };
    let lines = describe(kind, &args);
    secret::masked(&lines.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// What a schedule does. Nothing if its task cannot be read.
pub(crate) fn command_of_schedule(schedule: &Schedule) -> Option<String> {
    let task = serde_json::from_str::<ScheduledTask>(&schedule.task.0).ok()?;
    Some(described(&task.spec.action_kind, Value::Object(task.spec.args)))
}

/// Whether the task was cancelled since another one had failed.
fn is_of_another(task: &Run) -> bool {
    task.status_reason_code.as_deref() == Some(ReasonCode::AFTER_FAILED.as_str())
}

/// Why somebody should look at a task although it has completed.
pub(crate) fn attention_of(task: &Run) -> Option<&str> {
    task.status_reason_summary
        .as_deref()?
        .strip_prefix(ATTENTION)
        .filter(|_| task.status == Status::Completed.as_str())
}

/// Why a task ended as it did, in a few words.
pub(crate) fn outcome_of(task: &Run) -> Option<String> {
    let detail = task.error_detail.as_deref().unwrap_or_default();
    if let Some(why) = start_failure(detail) {
        return Some(why);
    }
    // Standard error comes first, and says more about a failure.
    let last_line = detail.split("[stdout]").find_map(last_line);
    let last_line = last_line.map(|line| said(&line).unwrap_or(line));
    match (task.status.as_str(), task.exit_code) {
        ("failed", Some(code)) if code != 0 => {
            let how =
                if code < 0 { format!("signal {}", -code) } else { format!("exit code {code}") };
            let line = last_line.filter(|line| !line.ends_with(&format!("exit code {code}")));
            Some(line.map_or_else(|| how.clone(), |line| format!("{how}: {}", cut(&line, LINE))))
        }
        ("running", _) => None,
        ("completed", _) => attention_of(task).map(|why| format!("needs attention: {why}")),
        ("cancelled", _) if is_of_another(task) => task.status_reason_summary.clone(),
        ("cancelled", _) if task.lease_attempts == 0 => Some("cancelled before it started".into()),
        _ => {
            let why = task.status_reason_summary.as_deref()?;
            Some(why.strip_prefix(UNMET).unwrap_or(why).to_owned())
        }
    }
}
