//! The rows that queries return. In JSON their fields have the names of the columns.

use diesel::backend::Backend;
use diesel::deserialize::{self, FromSql};
use diesel::sql_types::{Double, Nullable};
use serde::{Serialize, Serializer};

use super::abridged::{Args, ScheduleStdin};
use super::columns::JsonText;
use super::prelude::*;
use super::schema::{
    dispatch_outbox, leasehold_attempts, leasehold_outputs, leasehold_schedules, leasehold_steps,
    schedule_runs, status_transitions, workers,
};
use crate::domain::QueueTime;
use crate::domain::agent_outcome::{AgentOutcome, Declared};
use crate::domain::capability::BATCHES;
use crate::domain::diagnosis::Diagnosis;
use crate::domain::event::EventId;
use crate::domain::grounds::Grounds;
use crate::domain::merge::{KIND, MergeRequest};
use crate::domain::reason::ReasonCode;
use crate::domain::results::Cause;
use crate::domain::status::Status;
use crate::domain::stored_text;
use crate::domain::work::facts::{Facts, TurnOutcome};
use crate::domain::workflow::BegunStep;
use crate::domain::worktree::TARGET;

/// A task: one row of `schedule_runs`. Times are in Unix seconds.
#[derive(Debug, Clone, Default, PartialEq, Queryable, Selectable, Serialize)]
#[diesel(table_name = schedule_runs)]
#[expect(missing_docs, reason = "the columns are those of ADR-0071 D2")]
pub struct Run {
    pub id: String,
    pub schedule_id: Option<String>,
    pub invocation_id: Option<String>,
    pub trigger_context: JsonText,
    pub action_kind: String,
    #[diesel(select_expression = Args, select_expression_type = Args)]
    pub action_args: JsonText,
    pub status: String,
    pub exit_code: Option<i32>,
    pub chain_parent_id: Option<String>,
    pub chain_depth: i32,
    pub fired_at: f64,
    pub ended_at: Option<f64>,
    pub error_detail: Option<String>,
    pub created_at: f64,
    pub updated_at: Option<f64>,
    pub status_reason_code: Option<String>,
    pub status_reason_summary: Option<String>,
    #[serde(serialize_with = "without_grounds")]
    pub status_evidence_refs: Option<JsonText>,
    /// The real time. The column holds a time that is later if lionagi cannot run the
    /// task.
    #[diesel(deserialize_as = RealTime)]
    pub queued_at: Option<f64>,
    pub leased_by: Option<String>,
    pub lease_expires_at: Option<f64>,
    pub concurrency_key: Option<String>,
    pub lease_attempts: i32,
    pub required_capabilities: Option<JsonText>,
    pub execution_target: Option<String>,
    pub library_ref: Option<String>,
    pub library_content_hash: Option<String>,
}

impl Run {
    /// Whether it may be a turn of a coding agent.
    pub(crate) fn has_prompt(&self) -> bool {
        self.action_args.0.contains("\"prompt\"")
    }

    /// Whether it may belong to a repository.
    pub(crate) fn is_work(&self) -> bool {
        self.has_prompt() || self.execution_target.as_deref() == Some(TARGET)
    }

    /// The typed form of [`Run::status`]. `None` for a status that only a later version knows.
    ///
    /// ```
    /// use leasehold::Run;
    /// use leasehold::Status;
    ///
    /// let task = Run { status: "timed_out".into(), ..Run::default() };
    /// assert_eq!(task.state(), Some(Status::TimedOut));
    /// assert!(task.has_ended());
    /// ```
    pub fn state(&self) -> Option<Status> {
        Status::parse(&self.status)
    }

    /// Whether the status is terminal. An unknown status counts as terminal, since this version cannot change it.
    pub fn has_ended(&self) -> bool {
        self.state().is_none_or(Status::is_terminal)
    }

    /// Whether it is unfinished and paused, by itself or with its batch. A running task then gets no further attempt.
    pub fn is_paused(&self) -> bool {
        let needs = self.required_capabilities.as_ref().map(|text| text.0.as_str());
        !self.has_ended() && crate::domain::capability::is_paused(needs)
    }

    /// Whether it is stacked, and no worker has found yet that the work before it is merged.
    pub(crate) fn is_behind(&self) -> bool {
        let needs = self.required_capabilities.as_ref().map(|text| text.0.as_str());
        !self.has_ended() && crate::domain::capability::is_behind(needs)
    }

    /// What the coding agent of an ended task has said of its own work, if it has.
    pub fn agent_outcome(&self) -> Option<AgentOutcome> {
        self.declared().map(|declared| declared.outcome)
    }

    /// Whether the task has ended with a question of its agent, or blocked.
    pub fn needs_reply(&self) -> bool {
        self.agent_outcome().is_some_and(AgentOutcome::needs_reply)
    }

    /// Whether the task has ended without meeting its completion contract, also if it needs a reply.
    pub fn has_failed_check(&self) -> bool {
        self.status_reason_code.as_deref() == Some(ReasonCode::CONTRACT_UNMET.as_str())
            || self.declared().is_some_and(|declared| !declared.is_contract_met)
    }

    /// Whether the task merges or reverts the result of another one.
    pub fn is_merge(&self) -> bool {
        self.action_kind == KIND
    }

    pub(crate) fn merge_request(&self) -> Option<MergeRequest> {
        MergeRequest::of(&self.action_kind, self.action_args.value().as_object()?)
    }

    pub(crate) fn grounds(&self) -> Grounds {
        let evidence = self.status_evidence_refs.as_ref().map(|refs| refs.0.as_str());
        stored_text::grounds(evidence, self.status_reason_summary.as_deref())
    }

    /// How it has ended. An unfinished task counts as completed so far.
    pub(crate) fn turn_outcome(&self) -> TurnOutcome {
        let has_code = |code: ReasonCode| self.status_reason_code.as_deref() == Some(code.as_str());
        match self.state() {
            None => TurnOutcome::Unknown,
            Some(Status::Completed) => match self.grounds() {
                grounds if !grounds.attention.is_empty() => TurnOutcome::Doubted,
                grounds if grounds.changed_nothing => TurnOutcome::ChangedNothing,
                _ => TurnOutcome::Completed,
            },
            Some(Status::Failed) if has_code(ReasonCode::AGENT_QUESTION) => TurnOutcome::Question,
            Some(Status::Failed) if has_code(ReasonCode::AGENT_BLOCKED) => TurnOutcome::Blocked,
            Some(Status::Failed) if self.has_failed_check() => TurnOutcome::CheckFailed,
            Some(Status::Failed | Status::TimedOut) => TurnOutcome::Failed,
            Some(Status::Skipped) => TurnOutcome::Expired,
            Some(Status::Cancelled) if has_code(ReasonCode::AFTER_FAILED) => {
                TurnOutcome::DependencyFailed
            }
            Some(Status::Cancelled) => TurnOutcome::Cancelled,
            Some(
                Status::Queued | Status::WaitingDependency | Status::Running | Status::RetryWait,
            ) => TurnOutcome::Completed,
        }
    }

    /// Why it has failed or timed out, if it has.
    pub(crate) fn cause(&self) -> Option<Cause> {
        let detail = self.error_detail.as_deref().unwrap_or_default();
        Cause::of(self.state()?, &self.grounds(), self.exit_code.unwrap_or(0), detail)
    }

    /// The facts about its work that this row has.
    pub(crate) fn facts(&self) -> Facts {
        let has_red_base = self.state() == Some(Status::Failed)
            && matches!(self.grounds().diagnosis, Some(Diagnosis::RedBase(_)));
        let needs = self.required_capabilities.as_ref();
        let is_of_batch = needs.is_some_and(|needs| needs.0.contains(&format!("\"{BATCHES}\"")));
        Facts { turn: self.turn_outcome(), has_red_base, is_of_batch, ..Facts::default() }
    }

    pub(crate) fn declared(&self) -> Option<Declared> {
        Declared::of_evidence(&self.status_evidence_refs.as_ref().filter(|refs| refs.0 != "[]")?.0)
    }

    /// The slot in which the task was claimed, if it is running under a [kept lease](crate::domain::kept_lease).
    pub(crate) fn kept_in(&self) -> Option<std::path::PathBuf> {
        let evidence = self.status_evidence_refs.as_ref().filter(|_| self.status == "running")?;
        crate::domain::kept_lease::slot(&evidence.0)
    }
}

/// Reads `queued_at` as a place in the queue.
pub struct RealTime(Option<f64>);

impl<DB: Backend> Queryable<Nullable<Double>, DB> for RealTime
where
    Option<f64>: FromSql<Nullable<Double>, DB>,
{
    type Row = Option<f64>;

    fn build(stored: Option<f64>) -> deserialize::Result<Self> {
        Ok(RealTime(stored.map(|at| QueueTime(at).place())))
    }
}

impl From<RealTime> for Option<f64> {
    fn from(RealTime(time): RealTime) -> Option<f64> {
        time
    }
}

fn without_grounds<S: Serializer>(evidence: &Option<JsonText>, out: S) -> Result<S::Ok, S::Error> {
    match evidence.as_ref().and_then(|stored| Grounds::removed_from(&stored.0)) {
        Some(rest) => rest.serialize(out),
        None => evidence.serialize(out),
    }
}

/// A status transition: one row of `status_transitions`.
#[derive(Debug, Clone, PartialEq, Queryable, Selectable, Serialize)]
#[diesel(table_name = status_transitions)]
#[expect(missing_docs, reason = "the columns are those of ADR-0071 D3")]
pub struct HistoryEntry {
    pub id: String,
    pub entity_type: String,
    pub entity_id: String,
    pub previous_status: Option<String>,
    pub status: String,
    pub reason_code: String,
    pub reason_summary: Option<String>,
    #[serde(serialize_with = "without_grounds")]
    pub evidence_refs: Option<JsonText>,
    pub source: String,
    pub actor: Option<String>,
    pub created_at: f64,
    pub metadata: Option<JsonText>,
}

/// How an attempt ended: one row of `leasehold_attempts`.
#[derive(Debug, Clone, PartialEq, Queryable, Selectable, Serialize)]
#[diesel(table_name = leasehold_attempts)]
#[expect(missing_docs, reason = "the columns are those of the table")]
pub struct EndedAttempt {
    #[serde(skip)]
    pub task_id: String,
    pub attempt: i32,
    pub owner: String,
    pub ended_at: f64,
    pub ended_by: String,
    pub exit_code: Option<i32>,
    pub signal: Option<i32>,
    pub core_dumped: Option<i32>,
    pub user_seconds: Option<f64>,
    pub system_seconds: Option<f64>,
    pub max_rss_kib: Option<i64>,
    pub leftovers: Option<i32>,
    pub input_tokens: Option<i64>,
    pub output_tokens: Option<i64>,
    pub cost_usd: Option<f64>,
}

/// The end of what an attempt has written: one row of `leasehold_outputs`.
#[derive(Debug, Clone, PartialEq, Queryable, Selectable, Insertable)]
#[diesel(table_name = leasehold_outputs)]
pub struct StoredOutput {
    /// The host that has the whole output.
    pub host: String,
    /// The end of the standard output.
    pub stdout: Vec<u8>,
    /// The end of the standard error.
    pub stderr: Vec<u8>,
}

impl StoredOutput {
    /// How much of each output is stored.
    pub const BYTES: usize = 16 << 10;
}

/// A schedule: one row of `leasehold_schedules`. The values of its task's variables are not shown.
#[derive(Debug, Clone, PartialEq, Queryable, Selectable, Insertable, Serialize)]
#[diesel(table_name = leasehold_schedules)]
#[expect(missing_docs, reason = "the columns are those of the table")]
pub struct Schedule {
    pub name: String,
    pub cron: String,
    pub zone: String,
    pub catch_up: f64,
    pub jitter: f64,
    pub overlap: String,
    pub task: JsonText,
    #[serde(skip)]
    pub variables: Option<JsonText>,
    #[serde(skip)]
    #[diesel(select_expression = ScheduleStdin, select_expression_type = ScheduleStdin)]
    pub stdin: Option<Vec<u8>>,
    pub created_at: f64,
    pub next_at: f64,
    pub paused_at: Option<f64>,
    pub fired_at: Option<f64>,
    pub last_task_id: Option<String>,
    pub note: Option<String>,
}

/// A started step of a workflow: one row of `leasehold_steps`.
#[derive(Debug, Clone, PartialEq, Queryable, Selectable, Serialize)]
#[diesel(table_name = leasehold_steps)]
#[expect(missing_docs, reason = "the columns are those of the table")]
pub struct StepRow {
    #[serde(skip)]
    pub task_id: String,
    pub step: i32,
    pub name: Option<String>,
    pub kind: String,
    pub attempt: i32,
    pub begun_at: f64,
    pub ended_at: Option<f64>,
    pub exit_code: Option<i32>,
}

impl From<&StepRow> for BegunStep {
    fn from(row: &StepRow) -> BegunStep {
        let StepRow { step, attempt, begun_at, exit_code, .. } = *row;
        BegunStep { step, attempt, begun_at, exit_code }
    }
}

/// A task was inserted, or its status changed.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Event {
    /// The position in the feed. A reader continues after it.
    pub id: EventId,
    /// The time in Unix seconds, by the clock of the program that made the change. Order events by `id` instead.
    pub created_at: f64,
    /// The task, which may have been removed since.
    pub task_id: String,
    /// The status before. Empty if the task was inserted.
    pub previous_status: Option<String>,
    /// The new status. This and the following fields are empty if the transition was removed.
    pub status: Option<String>,
    /// The reason code. Empty if the task was inserted.
    pub reason_code: Option<String>,
    /// The kind of the principal that made the change.
    pub source: Option<String>,
    /// The principal that made the change.
    pub actor: Option<String>,
    /// The id of the transition. Empty if the task was inserted.
    pub transition_id: Option<String>,
}

/// A worker's last heartbeat: one row of `workers`.
#[derive(Debug, Clone, PartialEq, Queryable, Selectable, Serialize)]
#[diesel(table_name = workers)]
#[expect(missing_docs, reason = "the columns are those of ADR-0071 D4")]
pub struct Worker {
    pub worker_id: String,
    pub advertised_capabilities: JsonText,
    pub execution_targets: JsonText,
    pub last_heartbeat_at: f64,
    pub leased_run_id: Option<String>,
}

/// A notification about a finished task: one row of `dispatch_outbox`.
#[derive(Debug, Clone, PartialEq, Queryable, Selectable, Serialize)]
#[diesel(table_name = dispatch_outbox)]
#[expect(missing_docs, reason = "the columns are those of lionagi's table")]
pub struct Notification {
    pub id: String,
    pub kind: String,
    pub deliver_to: String,
    pub payload: JsonText,
    pub status: String,
    pub attempt: i32,
    pub max_attempts: i32,
    /// The real time. The column holds a time that is [later](crate::domain::notification::LATER).
    pub next_attempt_at: f64,
    pub schedule_run_id: Option<String>,
    pub last_error: Option<String>,
    pub created_at: f64,
    pub expires_at: Option<f64>,
    pub updated_at: Option<f64>,
}
