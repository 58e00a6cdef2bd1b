//! Requested changes of a status. A request that is repeated with the same idempotency key changes the status only
//! once.

use super::Operation;
use super::change::{AttemptNumber, Change, DispatchChange, swap, swap_dispatch};
use super::events::event_of;
use super::tasks::locked_status;
use crate::domain::dispatch::{DispatchStatus, check_edge};
use crate::domain::event::EventId;
use crate::domain::idempotency_key::IdempotencyKey;
use crate::domain::notification::{KINDS, LATER, moment};
use crate::domain::status::Status;
use crate::domain::transition::{
    DispatchTransition, Transition, TransitionRefusal, TransitionResult,
};
use crate::store::engine::{AnyConn, Evidence};
use crate::store::moment::Moment;
use crate::store::prelude::*;
use crate::store::schema::{
    dispatch_outbox, leasehold_dispatch_keys, leasehold_transition_keys, schedule_runs,
};
use crate::store::words::{known_dispatch_status, known_status};

/// Changes the status of a task.
#[derive(Debug, Clone)]
pub struct ChangeStatus {
    /// The request.
    pub transition: Transition,
    /// How the task ended, for a change that an executor makes.
    pub exit: Option<Exit>,
    /// The idempotency key.
    pub key: Option<IdempotencyKey>,
    /// Whether the answer names the event. This costs a read.
    pub asks_event: bool,
    /// When, in Unix seconds.
    pub at: f64,
    /// The id of the transition that is written if the change applies.
    pub transition_id: String,
}

/// The columns that only an executor fills.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Exit {
    /// The exit code; `-N` for signal N.
    pub code: i32,
    /// What went wrong; absent for a success.
    pub error_detail: Option<String>,
}

/// Why a request was rejected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Rejected {
    /// There is no such task or notification.
    NotFound,
    /// The rules do not allow this change.
    Refused(TransitionRefusal),
    /// The idempotency key belongs to another change, which has this transition id.
    KeyTaken(String),
}

impl Operation for ChangeStatus {
    const NAME: &'static str = "change a status";
    type Output = Result<TransitionResult, Rejected>;

    fn subject(&self) -> Option<&str> {
        Some(&self.transition.id)
    }

    fn evidence(&self, output: &Self::Output) -> Option<Evidence<'_>> {
        evidence_of(output, &self.transition_id)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        use leasehold_transition_keys::dsl;
        let Some(key) = &self.key else { return self.change(conn) };
        // This locks the row. A repeated request waits here for the first one, and then finds its key.
        if locked_status(conn, &self.transition.id)?.is_none() {
            return Ok(Err(Rejected::NotFound));
        }
        let exit = self.exit.as_ref().map(|exit| (exit.code, exit.error_detail.as_deref()));
        let hash = self.transition.content_hash(exit);
        let answer = (dsl::content_hash, dsl::transition_id, dsl::previous_status, dsl::status);
        let first: Option<(Answer, String)> = dsl::leasehold_transition_keys
            .find((&self.transition.id, key.as_str()))
            .select((answer, dsl::event_id))
            .first(conn)
            .optional()?;
        if let Some((first, event_id)) = first {
            return first.repeated(&hash, Some(&event_id), known_status);
        }
        let output = self.change(conn)?;
        // A change that did not apply leaves the key free.
        if let Ok(TransitionResult::Applied { event_id: Some(event_id), previous, .. }) = &output {
            let row = (
                dsl::task_id.eq(&self.transition.id),
                dsl::key.eq(key.as_str()),
                dsl::content_hash.eq(&hash),
                dsl::transition_id.eq(&self.transition_id),
                dsl::event_id.eq(event_id.to_string()),
                dsl::previous_status.eq(previous.as_str()),
                dsl::status.eq(self.transition.to.as_str()),
                dsl::created_at.eq(self.at),
            );
            diesel::insert_into(dsl::leasehold_transition_keys).values(row).execute(conn)?;
        }
        Ok(output)
    }
}

impl ChangeStatus {
    fn change(&self, conn: &mut AnyConn) -> QueryResult<Result<TransitionResult, Rejected>> {
        let asked = &self.transition;
        // If the caller names the old status, the swap checks everything at once. The row is read only if the swap
        // fails.
        let named = asked.from.as_deref().and_then(Status::parse);
        if let Some(from) = named.filter(|from| from.may_become(asked.to))
            && let Some(applied) = self.swap_from(conn, from)?
        {
            return Ok(Ok(applied));
        }
        let Some(seen) = self.see(conn)? else { return Ok(Err(Rejected::NotFound)) };
        let found = known_status(&seen.0)?;
        if asked.from.as_deref().is_some_and(|from| from != seen.0) {
            return Ok(Ok(TransitionResult::Conflict { found }));
        }
        if !found.may_become(asked.to) {
            let refusal = TransitionRefusal::undeclared(found, asked.to, found.next());
            return Ok(Err(Rejected::Refused(refusal)));
        }
        if !asked.guard.admits(seen.1.as_deref(), seen.2, seen.3) {
            return Ok(Ok(TransitionResult::Conflict { found }));
        }
        if let Some(applied) = self.swap_from(conn, found)? {
            return Ok(Ok(applied));
        }
        // Another writer changed the row between the read and the swap. This can happen on PostgreSQL only.
        Ok(match self.see(conn)? {
            Some(seen) => Ok(TransitionResult::Conflict { found: known_status(&seen.0)? }),
            None => Err(Rejected::NotFound),
        })
    }

    fn swap_from(&self, conn: &mut AnyConn, from: Status) -> QueryResult<Option<TransitionResult>> {
        let asked = &self.transition;
        let change = Change {
            id: &asked.id,
            from,
            to: asked.to,
            reason: &asked.reason,
            principal: &asked.principal,
            precondition: &asked.guard,
            patch: &asked.patch,
            attempt: AttemptNumber::AsPatched,
            exit_code: self.exit.as_ref().map(|exit| exit.code),
            error_detail: self.exit.as_ref().and_then(|exit| exit.error_detail.as_deref()),
            at: self.at,
            ended_at: None,
            transition_id: &self.transition_id,
            machine: "",
        };
        if swap(conn, &change)?.is_none() {
            return Ok(None);
        }
        let asks_event = self.asks_event || self.key.is_some();
        Ok(Some(TransitionResult::Applied {
            transition_id: self.transition_id.clone(),
            event_id: asks_event.then(|| event_of(conn, &self.transition_id)).transpose()?,
            previous: from,
            current: asked.to,
        }))
    }

    fn see(&self, conn: &mut AnyConn) -> QueryResult<Option<SeenTask>> {
        use schedule_runs::dsl;
        dsl::schedule_runs
            .find(&self.transition.id)
            .select((dsl::status, dsl::leased_by, dsl::lease_expires_at, dsl::lease_attempts))
            .first(conn)
            .optional()
    }
}

/// Changes the status of a notification of any kind.
#[derive(Debug, Clone)]
pub struct ChangeDispatch {
    /// The request.
    pub transition: DispatchTransition,
    /// The idempotency key.
    pub key: Option<IdempotencyKey>,
    /// When, in Unix seconds.
    pub at: f64,
    /// The id of the transition that is written if the change applies.
    pub transition_id: String,
}

impl Operation for ChangeDispatch {
    const NAME: &'static str = "change the status of a notification";
    type Output = Result<TransitionResult<DispatchStatus>, Rejected>;

    fn subject(&self) -> Option<&str> {
        Some(&self.transition.id)
    }

    fn evidence(&self, output: &Self::Output) -> Option<Evidence<'_>> {
        evidence_of(output, &self.transition_id)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        use leasehold_dispatch_keys::dsl;
        // This locks the row. A repeated request waits here for the first one, and then finds its key.
        let Some(seen) = self.lock(conn)? else { return Ok(Err(Rejected::NotFound)) };
        let Some(key) = &self.key else { return self.change(conn, &seen) };
        let id = &self.transition.id;
        let hash = self.transition.content_hash();
        let first: Option<Answer> = dsl::leasehold_dispatch_keys
            .find((id, key.as_str()))
            .select((dsl::content_hash, dsl::transition_id, dsl::previous_status, dsl::status))
            .first(conn)
            .optional()?;
        if let Some(first) = first {
            return first.repeated(&hash, None, known_dispatch_status);
        }
        let output = self.change(conn, &seen)?;
        // A change that did not apply leaves the key free.
        if let Ok(TransitionResult::Applied { previous, .. }) = &output {
            let row = (
                dsl::dispatch_id.eq(id),
                dsl::key.eq(key.as_str()),
                dsl::content_hash.eq(&hash),
                dsl::transition_id.eq(&self.transition_id),
                dsl::previous_status.eq(previous.as_str()),
                dsl::status.eq(self.transition.to.as_str()),
                dsl::created_at.eq(self.at),
            );
            diesel::insert_into(dsl::leasehold_dispatch_keys).values(row).execute(conn)?;
        }
        Ok(output)
    }
}

impl ChangeDispatch {
    fn change(
        &self,
        conn: &mut AnyConn,
        seen: &SeenNotification,
    ) -> QueryResult<<Self as Operation>::Output> {
        let asked = &self.transition;
        let found = known_dispatch_status(&seen.status)?;
        if asked.from.as_deref().is_some_and(|from| from != seen.status) {
            return Ok(Ok(TransitionResult::Conflict { found }));
        }
        let edge = (found, asked.to);
        if let Err(refusal) = check_edge(edge, &asked.guard, &asked.patch, &asked.principal) {
            return Ok(Err(Rejected::Refused(refusal)));
        }
        if asked.to == DispatchStatus::Acked && seen.ack_required == 0 {
            return Ok(Err(Rejected::Refused(TransitionRefusal::AckNotRequired)));
        }
        // Leasehold's own times are stored shifted by `LATER`.
        let (shift, next) = match KINDS.contains(&seen.kind.as_str()) {
            true => (LATER, moment(seen.next_attempt_at)),
            false => (0.0, seen.next_attempt_at),
        };
        if !asked.guard.admits(seen.attempt, next, seen.last_error.as_deref()) {
            return Ok(Ok(TransitionResult::Conflict { found }));
        }
        let patch = &asked.patch;
        let change = DispatchChange {
            id: &asked.id,
            from: found,
            to: asked.to,
            reason: &asked.reason,
            principal: &asked.principal,
            seen_attempt: None,
            attempt: patch.attempt,
            next: patch.next_attempt_at.map(|at| Moment::At(at + shift)),
            last_error: patch.last_error.as_ref().map(Option::as_deref),
            at: self.at,
            transition_id: &self.transition_id,
        };
        // The row is locked, so it still has this status.
        swap_dispatch(conn, &change)?;
        Ok(Ok(TransitionResult::Applied {
            transition_id: self.transition_id.clone(),
            // The event feed has only changes of tasks.
            event_id: None,
            previous: found,
            current: asked.to,
        }))
    }

    /// Reads the notification, and locks the row until this transaction ends.
    fn lock(&self, conn: &mut AnyConn) -> QueryResult<Option<SeenNotification>> {
        use dispatch_outbox::dsl;
        let row = dsl::dispatch_outbox.find(&self.transition.id).select((
            dsl::kind,
            dsl::status,
            dsl::attempt,
            dsl::next_attempt_at,
            dsl::last_error,
            dsl::ack_required,
        ));
        match conn {
            #[cfg(feature = "postgres")]
            AnyConn::Postgres(c) => row.for_update().first(c).optional(),
            AnyConn::Sqlite(c) => row.first(c).optional(),
        }
    }
}

/// The new transition, if this request wrote one. A repeated request returns the transition of the first one.
fn evidence_of<'a, S>(
    output: &Result<TransitionResult<S>, Rejected>,
    new_id: &'a str,
) -> Option<Evidence<'a>> {
    match output {
        Ok(TransitionResult::Applied { transition_id, .. }) if transition_id == new_id => {
            Some(Evidence::HistoryEntry(new_id))
        }
        _ => None,
    }
}

/// `status`, `leased_by`, `lease_expires_at` and `lease_attempts`.
type SeenTask = (String, Option<String>, Option<f64>, i32);

/// The stored answer to a request with an idempotency key.
#[derive(Queryable)]
struct Answer {
    content_hash: String,
    transition_id: String,
    previous_status: String,
    status: String,
}

impl Answer {
    /// Answers a repeated request as the first one. Rejects a different request with the same key.
    fn repeated<S>(
        self,
        content_hash: &str,
        event_id: Option<&str>,
        known: fn(&str) -> QueryResult<S>,
    ) -> QueryResult<Result<TransitionResult<S>, Rejected>> {
        if self.content_hash != content_hash {
            return Ok(Err(Rejected::KeyTaken(self.transition_id)));
        }
        let event_id: Option<EventId> = event_id
            .map(str::parse)
            .transpose()
            .map_err(|error| diesel::result::Error::DeserializationError(Box::new(error)))?;
        Ok(Ok(TransitionResult::Applied {
            transition_id: self.transition_id,
            event_id,
            previous: known(&self.previous_status)?,
            current: known(&self.status)?,
        }))
    }
}

#[derive(Queryable)]
struct SeenNotification {
    kind: String,
    status: String,
    attempt: i32,
    next_attempt_at: f64,
    last_error: Option<String>,
    ack_required: i32,
}
