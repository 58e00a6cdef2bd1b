//! Requests to change a status, and the checks before the database is read (ADR-0071 D3).

mod dispatch;
mod key;
mod refusal;

pub use dispatch::{DispatchPatch, DispatchPrecondition};
pub use refusal::TransitionRefusal;

use super::ending::storable;
use super::event::EventId;
use super::reason::{Reason, ReasonCode};
use super::status::DispatchStatus;
use super::status::Status;
use crate::domain::text::stored_names::stored_names;

stored_names! {
    /// Who may change a status. Stored in the `source` column of a transition.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    #[non_exhaustive]
    pub enum PrincipalType {
        /// The scheduler.
        Scheduler = "scheduler",
        /// A person.
        Operator = "operator",
        /// The queue itself.
        System = "system",
        /// A webhook.
        Webhook = "webhook",
        /// An agent.
        Agent = "agent",
    }
}

/// Who changes a status. ADR-0071 calls this `Actor`, but here that means an actor of the runtime.
#[doc(alias = "Actor")]
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Principal {
    /// The type of principal, stored as the transition's `source`.
    pub kind: PrincipalType,
    /// The principal's name, stored as the transition's `actor`. May be empty.
    pub id: String,
}

impl Principal {
    /// The queue itself. `id` names the part of it.
    pub fn system(id: impl Into<String>) -> Principal {
        Principal { kind: PrincipalType::System, id: id.into() }
    }

    /// A person.
    pub fn operator(id: impl Into<String>) -> Principal {
        Principal { kind: PrincipalType::Operator, id: id.into() }
    }
}

/// Why a status should change. The code is not checked yet.
pub type StateReason = Reason<String>;

/// A request to change a status, with the fields of ADR-0071 D3.
#[derive(Debug, Clone, PartialEq)]
pub struct TransitionRequest {
    /// `schedule_run` for a task, `dispatch` for a notification.
    pub entity_type: String,
    /// The id of the task or notification.
    pub entity_id: String,
    /// The status that the caller expects. Absent means any.
    pub from_state: Option<String>,
    /// The new status.
    pub to_state: String,
    /// Why.
    pub reason: StateReason,
    /// Who.
    pub actor: Principal,
    /// Required. With [`Config::idempotency`](crate::Config::idempotency) the key has 1 to 255 visible characters, and a repeated
    /// request with the same key returns the first result. [`Config::default`](crate::Config) ignores the key: there a
    /// repeated request is safe only if its expected status or its precondition no longer matches.
    pub idempotency_key: String,
}

/// The lease columns must have these values, or the change is a conflict. Absent values are not compared.
///
/// The fields are the allow-list of ADR-0071 D3: no other column can be named.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Precondition {
    /// The owner.
    pub leased_by: Option<String>,
    /// When the lease expires, compared exactly.
    pub lease_expires_at: Option<f64>,
    /// The attempt.
    pub lease_attempts: Option<i32>,
}

impl Precondition {
    /// Whether a task with these values meets the precondition.
    pub fn admits(&self, leased_by: Option<&str>, expires_at: Option<f64>, attempts: i32) -> bool {
        let owner = self.leased_by.as_deref();
        (owner.is_none() || owner == leased_by)
            && (self.lease_expires_at.is_none() || self.lease_expires_at == expires_at)
            && self.lease_attempts.is_none_or(|attempt| attempt == attempts)
    }
}

/// Lease columns to write with the change. `None` keeps a column, `Some(None)` clears it.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Patch {
    /// The owner.
    pub leased_by: Option<Option<String>>,
    /// When the lease expires.
    pub lease_expires_at: Option<Option<f64>>,
    /// The attempt.
    pub lease_attempts: Option<i32>,
}

impl Patch {
    /// Clears the owner and the expiry, and keeps the attempt.
    pub fn release() -> Patch {
        Patch { leased_by: Some(None), lease_expires_at: Some(None), lease_attempts: None }
    }
}

stored_names! {
    /// What has a status that `transition` can change. Stored in the `entity_type` column of a transition.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum Entity {
        /// A task: a row of `schedule_runs`.
        ScheduleRun = "schedule_run",
        /// A notification: a row of `dispatch_outbox`.
        Dispatch = "dispatch",
    }
}

/// A checked request for a task, or for a notification as a [`DispatchTransition`]. The status graph is checked later,
/// when the current status is known.
#[derive(Debug, Clone, PartialEq)]
pub struct Transition<S = Status, G = Precondition, P = Patch> {
    /// The id of the task or notification. Never empty.
    pub id: String,
    /// The expected status. An unknown word never matches, so the request is a conflict.
    pub from: Option<String>,
    /// The new status.
    pub to: S,
    /// Why.
    pub reason: Reason,
    /// Who.
    pub principal: Principal,
    /// The precondition.
    pub guard: G,
    /// The columns to write.
    pub patch: P,
    /// The request's idempotency key, not checked yet. Changes by the queue itself have none.
    pub idempotency_key: Option<String>,
}

/// A checked request for a notification.
pub type DispatchTransition = Transition<DispatchStatus, DispatchPrecondition, DispatchPatch>;

impl TransitionRequest {
    /// Checks a request for a task in the order of ADR-0071: entity, reason code, precondition and patch, id, new
    /// status.
    ///
    /// # Errors
    /// The first check that fails.
    pub fn check(
        &self,
        guard: Precondition,
        patch: Patch,
    ) -> Result<Transition, TransitionRefusal> {
        let times = [guard.lease_expires_at, patch.lease_expires_at.flatten()];
        let owners =
            [guard.leased_by.as_deref(), patch.leased_by.as_ref().and_then(Option::as_deref)];
        let code = self.check_values(Entity::ScheduleRun, ("lease_expires_at", times), owners)?;
        let known = "one of the nine statuses, such as \"cancelled\"";
        self.checked(code, Status::parse(&self.to_state), known, guard, patch)
    }

    /// Checks a request for a notification.
    ///
    /// # Errors
    /// As [`TransitionRequest::check`].
    pub fn check_dispatch(
        &self,
        guard: DispatchPrecondition,
        patch: DispatchPatch,
    ) -> Result<DispatchTransition, TransitionRefusal> {
        let times = [guard.next_attempt_at, patch.next_attempt_at];
        let errors =
            [guard.last_error.as_deref(), patch.last_error.as_ref().and_then(Option::as_deref)];
        let code = self.check_values(Entity::Dispatch, ("next_attempt_at", times), errors)?;
        let known = "one of the six statuses of a notification, such as \"acked\"";
        self.checked(code, DispatchStatus::parse(&self.to_state), known, guard, patch)
    }

    /// Checks everything but the new status. Returns the reason code.
    fn check_values(
        &self,
        expected: Entity,
        (column, times): (&'static str, [Option<f64>; 2]),
        texts: [Option<&str>; 2],
    ) -> Result<ReasonCode, TransitionRefusal> {
        let entity = Entity::parse(&self.entity_type)
            .ok_or_else(|| TransitionRefusal::UnsupportedEntity(self.entity_type.clone()))?;
        let code = ReasonCode::parse(&self.reason.code)
            .ok_or_else(|| TransitionRefusal::ReasonCode(self.reason.code.clone()))?;
        if entity != expected {
            return Err(TransitionRefusal::OtherEntity(self.entity_type.clone()));
        }
        if times.into_iter().flatten().any(|at| !at.is_finite()) {
            return Err(TransitionRefusal::TimeNotFinite(column));
        }
        if code.is_schedule_definition() {
            return Err(TransitionRefusal::ReasonFamily(code.as_str()));
        }
        if self.entity_id.is_empty() {
            return Err(TransitionRefusal::EntityIdEmpty);
        }
        let ids = [Some(self.entity_id.as_str()), Some(self.actor.id.as_str())];
        if ids.into_iter().chain(texts).flatten().any(|id| id.contains('\0')) {
            return Err(TransitionRefusal::Nul);
        }
        Ok(code)
    }

    /// `to` is the new status, or `None` if it is not one of the `known` statuses.
    fn checked<S, G, P>(
        &self,
        code: ReasonCode,
        to: Option<S>,
        known: &'static str,
        guard: G,
        patch: P,
    ) -> Result<Transition<S, G, P>, TransitionRefusal> {
        let unknown = || TransitionRefusal::ToStatus { given: self.to_state.clone(), known };
        Ok(Transition {
            id: self.entity_id.clone(),
            from: self.from_state.clone(),
            to: to.ok_or_else(unknown)?,
            reason: Reason {
                code,
                summary: storable(&self.reason.summary),
                evidence_refs: self.reason.evidence_refs.clone(),
                metadata: self.reason.metadata.clone(),
            },
            principal: self.actor.clone(),
            guard,
            patch,
            idempotency_key: Some(self.idempotency_key.clone()),
        })
    }
}

/// The result of a request to change a status.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TransitionResult<S = Status> {
    /// The status changed.
    Applied {
        /// The transition's id: 32 lower-case hex digits.
        transition_id: String,
        /// The id of the change in the event feed. Absent with `Config::adr0071()`.
        event_id: Option<EventId>,
        /// The old status.
        previous: S,
        /// The new status.
        current: S,
    },
    /// The status or the precondition did not match. Nothing was written.
    Conflict {
        /// The current status.
        found: S,
    },
}

impl<S> TransitionResult<S> {
    /// Whether the status changed.
    pub fn is_applied(&self) -> bool {
        matches!(self, TransitionResult::Applied { .. })
    }
}
