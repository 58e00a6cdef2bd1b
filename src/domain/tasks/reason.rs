//! Why a status changed: reason codes, and the reason that is stored with each transition.

use std::fmt;

use serde::Serialize;

use crate::domain::text::json::{self, Map};

/// A registered reason code, such as `run.started.ok`. Only the constants and [`ReasonCode::parse`] create one, so no
/// transition can have an unregistered code (ADR-0071 D3).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize)]
pub struct ReasonCode(&'static str);

impl ReasonCode {
    /// Looks up a registered code.
    ///
    /// ```
    /// use leasehold::types::ReasonCode;
    /// assert!(ReasonCode::parse("run.completed.ok").is_some());
    /// assert!(ReasonCode::parse("run.completed.maybe").is_none());
    /// ```
    pub fn parse(code: &str) -> Option<ReasonCode> {
        USED.iter().chain(OTHERS).find(|known| **known == code).map(|known| ReasonCode(known))
    }

    /// The code's text.
    pub const fn as_str(self) -> &'static str {
        self.0
    }

    /// Whether the code is for schedule definitions. Such a code is never the reason of a task.
    pub fn is_schedule_definition(self) -> bool {
        self.0.starts_with("schedule_definition.")
    }
}

impl fmt::Display for ReasonCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.0)
    }
}

/// Why a status changes.
///
/// ```
/// use leasehold::types::{Reason, ReasonCode};
/// let reason = Reason::new(ReasonCode::STARTED, "claimed by host worker host:0badf00d");
/// assert!(reason.evidence_refs.is_empty());
/// ```
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub struct Reason<C = ReasonCode> {
    /// The reason code.
    pub code: C,
    /// One sentence for people. May be empty.
    pub summary: String,
    /// Objects that point at evidence, such as a log file.
    pub evidence_refs: Vec<Map>,
    /// More information, for programs.
    pub metadata: Map,
}

impl Reason {
    /// A reason without evidence and metadata.
    pub fn new(code: ReasonCode, summary: impl Into<String>) -> Reason {
        Reason { code, summary: summary.into(), evidence_refs: Vec::new(), metadata: Map::new() }
    }

    /// The evidence as stored JSON text.
    pub fn evidence_text(&self) -> String {
        json::dumps(&self.evidence_refs)
    }
}

/// Defines constants of [`ReasonCode`], and the list of their codes.
macro_rules! reason_codes {
    ($($(#[$doc:meta])* $name:ident = $code:literal,)+) => {
        impl ReasonCode {
            $($(#[$doc])* pub const $name: ReasonCode = ReasonCode($code);)+
        }

        /// The codes that this queue stores.
        const USED: &[&str] = &[$($code),+];
    };
}

reason_codes! {
    /// A worker claimed the task.
    STARTED = "run.started.ok",
    /// The task exited with code 0.
    COMPLETED = "run.completed.ok",
    /// The task exited with code 0, but its completion contract is not met.
    CONTRACT_UNMET = "run.failed.contract_unmet",
    /// The task exited with another code, was ended by a signal, or could not be started.
    EXIT_NONZERO = "run.failed.exit_nonzero",
    /// The task exceeded its time limit.
    DEADLINE = "run.timed_out.deadline",
    /// The running task was stopped on request.
    CANCELLED_OPERATOR = "run.cancelled.operator",
    /// The task's executor died.
    EXCEPTION = "run.failed.exception",
    /// The task's worker was shut down.
    SHUTDOWN = "run.queued.shutdown",
    /// The task's guardian was killed.
    GUARDIAN_LOST = "run.queued.guardian_lost",
    /// A process of the task cannot be killed, so the task must not be started again.
    UNKILLABLE = "run.failed.unkillable",
    /// The worker could not start the task. The task is not the cause.
    START_FAILED = "run.queued.start_failed",
    /// The pause after a failure is over.
    RETRY_DUE = "run.queued.retry_due",
    /// The task's start time has come.
    DUE = "run.queued.due",
    /// The task failed and is retried after a pause.
    BACKOFF = "run.retry_wait.backoff",
    /// The task waits for its start time.
    NOT_BEFORE = "run.waiting_dependency.not_before",
    /// The task waits for other tasks.
    AFTER = "run.waiting_dependency.tasks",
    /// The tasks that this one waited for have ended.
    AFTER_OVER = "run.queued.tasks_ended",
    /// A task that this one waited for has not completed.
    AFTER_FAILED = "run.cancelled.dependency",
    /// Too many tasks of its batch have failed.
    HALTED = "run.cancelled.halted",
    /// A usage limit of a provider ended the attempt, or the task asked for a pause.
    PARKED = "run.retry_wait.parked",
    /// The account of a coding agent cannot be used. The task waits for its limit to be opened.
    ACCOUNT = "run.queued.account",
    /// The quota of a coding agent's model is closed. The task waits for the limit of that model.
    MODEL_LIMIT = "run.queued.model_limit",
    /// A coding agent could not resume its session, and starts over.
    SESSION_LOST = "run.queued.session_lost",
    /// The sandbox of its agent could not start, so no command has run. The task is not the cause.
    SANDBOX = "run.queued.sandbox",
    /// A coding agent has failed, and another attempt would not help.
    NOT_RETRYABLE = "run.failed.provider_nonretryable",
    /// A coding agent has ended with a question.
    AGENT_QUESTION = "run.failed.agent_question",
    /// A coding agent has said that it cannot do the work.
    AGENT_BLOCKED = "run.failed.agent_blocked",
    /// The task was not started before it expired.
    EXPIRED = "run.skipped.expired",
    /// The lease expired, and the task is queued again.
    LEASE_EXPIRED = "run.queued.lease_expired",
    /// The lease expired too many times.
    LEASE_ATTEMPTS_EXHAUSTED = "run.failed.lease_attempts_exhausted",
    /// A worker is sending the notification.
    DISPATCH_ATTEMPT = "dispatch.delivering.attempt",
    /// The notification was sent.
    DISPATCH_SENT = "dispatch.delivered.transport_ok",
    /// The notification will be sent again, after a pause or on request.
    DISPATCH_BACKOFF = "dispatch.pending.retry_backoff",
    /// The last allowed attempt to send the notification failed.
    DISPATCH_MAX_ATTEMPTS = "dispatch.dead_letter.max_attempts",
    /// The receiver refused the notification.
    DISPATCH_REFUSED = "dispatch.dead_letter.refused",
    /// The notification was not sent in time.
    DISPATCH_EXPIRED = "dispatch.expired.deadline",
    /// The program that submitted the task cancelled it.
    CANCELLED_ORCHESTRATOR = "run.cancelled.orchestrator",
}

/// The other registered codes. All but `run.failed.spawn_error` are those of lionagi 0.36.
const OTHERS: &[&str] = &[
    "run.aborted.user",
    "run.cancelled.force_kill",
    "run.cancelled.manual_kill",
    "run.cancelled.sigint",
    "run.cancelled.sigterm",
    "run.cancelled.stale_auto",
    "run.cancelled.system",
    "run.completed.finalize_error",
    "run.completed.gate_rejected",
    "run.completed.spawn_refused",
    "run.completed_empty.no_evidence",
    "run.failed.artifact_write",
    "run.failed.cwd_inherit_refused",
    "run.failed.escalated",
    "run.failed.missing_artifact",
    "run.failed.missing_cwd",
    "run.failed.never_dispatched",
    "run.failed.provider_retryable",
    "run.paused.operator",
    "run.skipped.duration_exceeds_lease",
    "run.skipped.waiter_cap_exceeded",
    "schedule.budget.exhausted",
    "schedule.deferred.capacity",
    "schedule.fired.due",
    "schedule.queued.created",
    "schedule.skipped.missed_fire",
    "schedule.skipped.overlap",
    "schedule.skipped.precondition",
    "dispatch.acked.consumer",
    "dispatch.dead_letter.ack_timeout",
    "dispatch.pending.enqueued",
    "play.blocked.dep_failed",
    "play.blocked.invalid_deps",
    "play.escalated.gate_twice",
    "play.gate_failed.verdict",
    "play.merged.ok",
    "play.pending.created",
    "play.pending.ready",
    "play.pending.waiting_on_deps",
    "session.orphaned.no_process",
    "session.phantom.missing_artifacts",
    "session.phantom.process_dead",
    "session.reopened.by_resume",
    "session.stale.no_heartbeat",
    "session.zombie.stale_locks",
    "show.aborted.operator",
    "show.active.created",
    "show.blocked.no_ready_plays",
    "show.completed.all_plays_merged",
    "show.completed.final_gate",
    "team.archived.operator",
    "schedule_definition.created.observed",
    "schedule_definition.deleted.observed",
    "schedule_definition.disabled.budget_exhausted",
    "schedule_definition.disabled.declared",
    "schedule_definition.disabled.manual",
    "schedule_definition.disabled.max_runs",
    "schedule_definition.disabled.omitted",
    "schedule_definition.disabled.unspecified",
    "schedule_definition.enabled.observed",
    "legacy.imported",
    "run.failed.spawn_error",
];

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn codes_are_complete_and_unique() {
        let all: BTreeSet<_> = USED.iter().chain(OTHERS).collect();
        assert_eq!((USED.len(), OTHERS.len(), all.len()), (37, 62, 99));
    }

    #[test]
    fn codes_have_three_lower_case_segments() {
        for code in USED.iter().chain(OTHERS).filter(|code| **code != "legacy.imported") {
            assert_eq!(code.split('.').count(), 3, "{code}");
            assert!(code.chars().all(|c| c.is_ascii_lowercase() || "._".contains(c)), "{code}");
        }
    }
}
