//! The answers of the API.

mod batch;

use jiff::Timestamp;
use std::collections::BTreeMap;

use leasehold::client::{ReportCost, TaskDetail, TaskResult, TaskSummary, TaskUsage, WorkSummary};
use leasehold::internal::domain::event::EventId;
use leasehold::internal::domain::gpus::WorkerGpus;
use leasehold::internal::domain::json::{Map, Value};
use leasehold::internal::domain::limit::Limit as StoredLimit;
use leasehold::internal::domain::pause::Pause;
use leasehold::internal::domain::secret;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::why::{Finding as Found, SeenWorker};
use leasehold::internal::domain::worktree::Worktree;
use leasehold::internal::result_of;
use leasehold::internal::store::{
    EndedAttempt, Event as StoredEvent, HistoryEntry, Run, Schedule as StoredSchedule,
};
use leasehold::types::AgentOutcome;
use leasehold::types::{Payer, Quota};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Serialize, Serializer};

use super::problem::without_advice;
use crate::view::results::{Definition, Reported};
use crate::view::tasks::{attention_of, command_of, duration_of, outcome_of, purpose_of};
use crate::view::work::{note_of, shows_state, status_of};
use crate::view::worktrees::left_by;
pub(crate) use batch::{BATCH_MEDIA, BatchPlace, OrBatch, ShownBatch, media_of};

/// A time as text, such as `2026-12-17T14:05:07.123Z`.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Time(Timestamp);

impl Time {
    /// Nothing for a time that the calendar lacks.
    pub(crate) fn of(seconds: f64) -> Option<Time> {
        let micros = (seconds * 1e6).round();
        Timestamp::from_microsecond(micros as i64).ok().filter(|_| micros.is_finite()).map(Time)
    }

    /// Unix seconds.
    pub(crate) fn seconds(self) -> f64 {
        self.0.as_duration().as_secs_f64()
    }
}

impl Serialize for Time {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("{:.3}", self.0))
    }
}

impl JsonSchema for Time {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Time".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "type": "string", "format": "date-time" })
    }
}

/// A task.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Task {
    pub id: String,
    /// A prefix of the id that no other task has.
    pub short_id: String,
    pub name: Option<String>,
    /// The title of a coding agent's work, from its first prompt.
    pub title: Option<String>,
    /// The cost of all turns of that work. null once a later reply has started.
    pub total_cost: Option<ReportCost>,
    /// The command or the title, and the status, for people.
    #[serde(skip)]
    pub purpose: String,
    #[serde(skip)]
    pub status_in_words: String,
    /// Whether those words are the state of its work, and what a list says beside them.
    #[serde(skip)]
    pub shows_state: bool,
    #[serde(skip)]
    pub note: Option<String>,
    /// Where its piece of work stands: the task with its replies, repairs and merges.
    pub work: WorkSummary,
    /// USER@HOST or the name of a token. null if none was recorded.
    pub submitter: Option<String>,
    #[serde(skip)]
    pub is_foreign: bool,
    /// queued, running, waiting_dependency, retry_wait, completed, failed, timed_out, skipped or cancelled.
    pub status: String,
    #[serde(skip)]
    pub state: Option<Status>,
    /// command, agent, claude, and so on.
    pub kind: String,
    /// What it does, in one line.
    pub command: String,
    /// Why it is waiting, or how it ended.
    pub reason: Option<String>,
    /// The worker that is running it.
    pub worker: Option<String>,
    /// The host that is running it, or ran it last.
    pub host: Option<String>,
    /// Whether `host` is another machine than the server's.
    #[serde(skip)]
    pub is_remote: bool,
    /// How many attempts have started.
    pub attempts: i32,
    /// -N after signal N.
    pub exit_code: Option<i32>,
    pub submitted_at: Option<Time>,
    /// When the latest attempt started.
    pub started_at: Option<Time>,
    pub changed_at: Option<Time>,
    /// When it ended, which may be long before a worker stored that change.
    #[serde(skip)]
    pub ended_at: Option<Time>,
    /// How long the latest attempt has run.
    pub seconds: Option<f64>,
    #[serde(flatten)]
    pub usage: TaskUsage,
    /// The task that this one is a retry of.
    pub retry_of: Option<String>,
    /// Whether it has completed, but with a warning, such as a denied tool or a removed test. `reason` says which.
    pub needs_attention: bool,
    /// What its coding agent has said of its own work. After question or blocked, the task has failed and waits for a reply.
    pub agent_outcome: Option<AgentOutcome>,
    /// Whether its status is running, but its processes are gone. The next worker stores its outcome or restarts it.
    pub interrupted: bool,
    /// Whether it has ended and another task is its retry.
    pub retried: bool,
    /// The branch of a task with a worktree. null before it starts, and if it changed nothing.
    pub branch: Option<String>,
    /// Its batch, with its number and parameters. null without a batch, and once a retry has taken its place.
    pub batch: Option<BatchPlace>,
    /// The numbers, texts and booleans that a task of a batch or with a metric has reported. NaN and Infinity are texts.
    #[schemars(with = "std::collections::BTreeMap<String, serde_json::Value>")]
    pub results: Map,
    /// Whether it is paused, by itself or with its batch.
    pub paused: bool,
    /// What an ended task with a worktree has left, in a few words.
    #[serde(skip)]
    pub left: Option<String>,
    /// Warnings about this request, such as a missing sandbox, or about a branch that is not imported.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

impl Task {
    /// Whether its status is terminal.
    pub(crate) fn is_over(&self) -> bool {
        self.state.is_none_or(Status::is_terminal)
    }

    /// The submitter, unless the task is the caller's own.
    pub(crate) fn foreign_submitter(&self) -> Option<&str> {
        self.submitter.as_deref().filter(|_| self.is_foreign)
    }

    /// The host, unless it is this machine.
    pub(crate) fn remote_host(&self) -> Option<&str> {
        self.host.as_deref().filter(|_| self.is_remote)
    }

    pub(crate) fn is_running(&self) -> bool {
        self.state == Some(Status::Running)
    }

    pub(crate) fn of(
        task: &Run,
        summary: TaskSummary,
        work: WorkSummary,
        reason: Option<String>,
    ) -> Task {
        let is_running = task.state() == Some(Status::Running);
        let reason = reason.map(|reason| secret::masked(&without_advice(&reason)));
        let seconds = duration_of(task, &summary).filter(|seconds| seconds.is_finite());
        Task {
            id: task.id.clone(),
            purpose: purpose_of(task, &summary),
            status_in_words: status_of(task, &work).into(),
            shows_state: shows_state(task, &work),
            note: match &reason {
                Some(reason) => Some(reason.clone()),
                None if shows_state(task, &work) => note_of(task, &work, summary.is_retried),
                None => outcome_of(task),
            },
            work,
            title: summary.title,
            total_cost: summary.total_cost,
            short_id: summary.short_id,
            name: summary.name,
            submitter: summary.submitter,
            is_foreign: summary.is_foreign,
            state: task.state(),
            status: task.status.clone(),
            kind: task.action_kind.clone(),
            command: command_of(task),
            reason: reason.or_else(|| outcome_of(task)),
            worker: task.leased_by.clone().filter(|_| is_running),
            host: summary.host,
            is_remote: summary.is_remote,
            attempts: task.lease_attempts,
            exit_code: task.exit_code.filter(|_| !is_running),
            submitted_at: Time::of(task.created_at),
            started_at: summary.started_at.and_then(Time::of),
            changed_at: task.updated_at.and_then(Time::of),
            ended_at: task.ended_at.filter(|_| task.has_ended()).and_then(Time::of),
            seconds,
            usage: summary.usage,
            retry_of: task.chain_parent_id.clone(),
            needs_attention: attention_of(task).is_some(),
            agent_outcome: task.agent_outcome(),
            interrupted: summary.is_interrupted,
            retried: summary.is_retried,
            branch: None,
            batch: None,
            results: Map::new(),
            paused: task.is_paused(),
            left: None,
            warnings: Vec::new(),
        }
    }

    pub(crate) fn with_worktree(mut self, task: &Run, tree: Option<&Worktree>) -> Task {
        let branch = tree.and_then(|tree| tree.branch.clone());
        let import = tree.filter(|tree| task.has_ended() && tree.awaits_import()).map(|_| {
            format!(
                "its branch is not imported; run `leasehold wait {:.8}` in your repository",
                task.id
            )
        });
        self.warnings.extend(import);
        Task { branch, left: tree.and_then(|tree| left_by(task, tree)), ..self }
    }
}

/// A task with its arguments, settings and result.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct WholeTask {
    #[serde(flatten)]
    pub task: Task,
    #[serde(flatten)]
    pub reported: Reported,
    /// The arguments of its kind. Values that look secret are hidden.
    #[schemars(with = "serde_json::Value")]
    pub args: Value,
    #[serde(flatten)]
    pub definition: Definition,
    /// The merge status of its branch. null if it has no branch.
    pub result: Option<TaskResult>,
    /// After a wait, the id of the earlier work that needs you before this stacked task can start. Waiting longer does not help.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stuck_behind: Option<String>,
}

impl WholeTask {
    /// `reason` says why the task is waiting.
    pub(crate) fn of(detail: &TaskDetail, work: WorkSummary, reason: Option<String>) -> WholeTask {
        let result = result_of(&detail.task, &work).filter(|_| detail.task.has_ended()).cloned();
        let task = Task::of(&detail.task, detail.summary.clone(), work, reason)
            .with_worktree(&detail.task, detail.worktree.as_ref());
        WholeTask {
            task: Task { batch: detail.batch.clone().map(BatchPlace::from), ..task },
            reported: detail.result.clone().into(),
            args: detail.task.action_args.value(),
            definition: detail.into(),
            result,
            stuck_behind: None,
        }
    }
}

/// One page of a list of tasks.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Tasks {
    pub tasks: Vec<Task>,
    /// Pass this as `cursor` to get the next page. It is null on the last page.
    pub next: Option<String>,
    /// Warnings about the filter, such as an unknown host.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// The ids of submitted tasks, in their order.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Submitted {
    pub ids: Vec<String>,
    /// What the submitter should know, for the first task of each kind and directory.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// The result of one check that decides whether a task can start.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Finding {
    /// The name of the check, such as `limit`.
    pub check: &'static str,
    /// Whether it keeps the task from starting.
    pub blocks: bool,
    pub what: String,
}

impl From<Found> for Finding {
    fn from(found: Found) -> Finding {
        let what = secret::masked(&without_advice(&found.what));
        Finding { check: found.check, blocks: found.blocks, what }
    }
}

/// A transition of a task's status.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Change {
    pub at: Option<Time>,
    pub from: Option<String>,
    pub to: String,
    /// A stable code.
    pub code: String,
    pub reason: Option<String>,
    /// system, operator or another kind of principal, and its name.
    pub by: String,
}

impl From<HistoryEntry> for Change {
    fn from(entry: HistoryEntry) -> Change {
        let HistoryEntry { source, actor, .. } = entry;
        Change {
            at: Time::of(entry.created_at),
            from: entry.previous_status,
            to: entry.status,
            code: entry.reason_code,
            reason: entry.reason_summary,
            by: actor
                .filter(|name| !name.is_empty())
                .map_or_else(|| source.clone(), |name| format!("{source} {name}")),
        }
    }
}

/// An attempt that has ended.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Attempt {
    pub attempt: i32,
    pub worker: String,
    pub ended_at: Option<Time>,
    /// task, cancel, timeout, and so on.
    pub ended_by: String,
    pub exit_code: Option<i32>,
    pub signal: Option<i32>,
    pub cpu_seconds: Option<f64>,
    pub memory_kib: Option<i64>,
    pub input_tokens: Option<i64>,
    pub output_tokens: Option<i64>,
    pub cost_usd: Option<f64>,
    /// Who pays for it, if that is known.
    pub payer: Option<Payer>,
}

impl Attempt {
    pub(crate) fn of(ended: EndedAttempt, payers: &BTreeMap<i32, Payer>) -> Attempt {
        let cpu = ended.user_seconds.zip(ended.system_seconds).map(|(user, system)| user + system);
        Attempt {
            attempt: ended.attempt,
            worker: ended.owner,
            ended_at: Time::of(ended.ended_at),
            ended_by: ended.ended_by,
            exit_code: ended.exit_code,
            signal: ended.signal,
            cpu_seconds: cpu,
            memory_kib: ended.max_rss_kib,
            input_tokens: ended.input_tokens,
            output_tokens: ended.output_tokens,
            cost_usd: ended.cost_usd,
            payer: payers.get(&ended.attempt).copied(),
        }
    }
}

/// A live worker.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Worker {
    pub id: String,
    pub host: Option<String>,
    pub seen_at: Option<Time>,
    /// How many tasks it is running.
    pub running: usize,
    pub capabilities: Vec<String>,
    /// Whether its host is paused, so that it starts no tasks.
    pub paused: bool,
    /// Why it cannot start tasks at the moment.
    pub trouble: Option<String>,
    /// Its GPUs, and who holds them. null if it has none.
    pub gpus: Option<WorkerGpus>,
}

impl Worker {
    pub(crate) fn of(worker: SeenWorker, gpus: Option<WorkerGpus>, pauses: &[Pause]) -> Worker {
        let paused = worker.is_paused(pauses);
        let mut capabilities: Vec<String> = worker.capabilities.into_iter().collect();
        capabilities.sort_unstable();
        let seen_at = Time::of(worker.seen_at);
        Worker {
            id: worker.id,
            host: worker.host,
            seen_at,
            running: worker.running,
            capabilities,
            paused,
            trouble: worker.trouble,
            gpus,
        }
    }
}

/// A number of slots that tasks share.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Limit {
    pub name: String,
    /// How many tasks may use it at once. null means any number.
    pub slots: Option<i32>,
    /// How many running tasks use it.
    pub used: usize,
    pub is_closed: bool,
    /// When it opens automatically.
    pub opens_at: Option<Time>,
    /// Why it is closed.
    pub reason: Option<String>,
    /// Its bounds and usage, if it has a bound or a known weekly usage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quota: Option<Quota>,
    /// The caveats of its bounds.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub caveats: Vec<String>,
}

impl Limit {
    /// Whether it has reached a bound, so that opening it starts nothing.
    pub(crate) fn is_held(&self) -> bool {
        self.quota.as_ref().and_then(Quota::hold).is_some()
    }

    pub(crate) fn of(
        (limit, used): (StoredLimit, usize),
        quotas: &[Quota],
        warnings: &[String],
        now: f64,
    ) -> Limit {
        let is_closed = limit.is_closed(now);
        let opens = limit.closed_until.filter(|_| is_closed && !limit.is_closed_for_good());
        let (opens_at, reason) = (opens.and_then(Time::of), limit.reason.filter(|_| is_closed));
        let reason = reason.map(|reason| secret::masked(&reason));
        let quota = quotas.iter().find(|quota| quota.name == limit.name).cloned();
        let bounded = quota.as_ref().filter(|quota| quota.is_bounded());
        let caveats = bounded
            .map(|quota| [warnings, &quota.caveats(limit.slots)].concat())
            .unwrap_or_default();
        Limit {
            name: limit.name,
            slots: limit.slots,
            used,
            is_closed,
            opens_at,
            reason,
            quota,
            caveats,
        }
    }
}

/// A task that is submitted at recurring times.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Schedule {
    pub name: String,
    pub cron: String,
    pub zone: String,
    /// skip, queue or replace: what happens if the last task has not ended.
    pub overlap: String,
    pub is_paused: bool,
    /// When it submits the next task.
    pub next_at: Option<Time>,
    pub last_at: Option<Time>,
    pub last_task: Option<String>,
    /// Why the last run submitted nothing.
    pub note: Option<String>,
    /// Where the cron expression probably does not mean what its author thinks.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(default)]
    pub warnings: Vec<String>,
}

impl From<StoredSchedule> for Schedule {
    fn from(schedule: StoredSchedule) -> Schedule {
        let times =
            leasehold::internal::domain::schedule::Times::parse(&schedule.cron, &schedule.zone);
        Schedule {
            warnings: times.map(|times| times.warnings()).unwrap_or_default(),
            is_paused: schedule.paused_at.is_some(),
            next_at: Time::of(schedule.next_at).filter(|_| schedule.paused_at.is_none()),
            last_at: schedule.fired_at.and_then(Time::of),
            last_task: schedule.last_task_id,
            note: schedule.note,
            name: schedule.name,
            cron: schedule.cron,
            zone: schedule.zone,
            overlap: schedule.overlap,
        }
    }
}

/// The name of the removed limit or schedule.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Removed {
    pub removed: String,
}

/// A submit or a transition.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Event {
    /// The cursor in the feed. Pass it as `after` to resume.
    #[schemars(with = "String")]
    pub id: EventId,
    pub at: Option<Time>,
    pub task: String,
    /// null if the task was submitted.
    pub from: Option<String>,
    pub to: Option<String>,
    pub code: Option<String>,
    pub by: Option<String>,
}

impl From<StoredEvent> for Event {
    fn from(event: StoredEvent) -> Event {
        let by = event.actor.filter(|name| !name.is_empty()).or(event.source);
        let (id, at, task) = (event.id, Time::of(event.created_at), event.task_id);
        Event {
            id,
            at,
            task,
            from: event.previous_status,
            to: event.status,
            code: event.reason_code,
            by,
        }
    }
}

/// One page of events, oldest first.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Events {
    pub events: Vec<Event>,
    /// Pass this as `after` to get the next events. It is null until the first event.
    pub next: Option<String>,
}

/// Whether the server can work.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Health {
    /// ok
    pub status: &'static str,
    /// The number of live workers.
    pub workers: usize,
}

/// The version of the server.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Version {
    pub version: &'static str,
}
