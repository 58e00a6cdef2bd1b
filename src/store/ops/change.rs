//! The only place that changes a status. Each change updates the row if its status is still the expected one, and writes a
//! transition.
//!
//! [`swap`] changes a task, [`swap_all`] many waiting ones, and [`swap_dispatch`] a notification. All run in the caller's transaction.

mod batch;
mod dispatch;
mod many;
mod plain;
mod statement;

pub(crate) use batch::swap_members;
pub(crate) use dispatch::{DispatchChange, swap_dispatch};
pub(crate) use many::{Changes, swap_all};
pub use plain::{Made, PlainChange, PlainKind};
#[cfg(feature = "postgres")]
pub(crate) use plain::{is_large, make_plain_changes};
use statement::update_task;

use super::new_notification::leave_notification;
use super::pauses::{HOST_PAUSED, PAUSED};
use super::studio::end_invocation;
use crate::domain::json;
use crate::domain::reason::Reason;
use crate::domain::status::Status;
use crate::domain::transition::{Entity, Patch, Precondition, Principal};
use crate::store::columns::JsonText;
use crate::store::encoding::fit;
use crate::store::engine::{AnyConn, on};
use crate::store::moment::Moment;
use crate::store::prelude::*;
use crate::store::schema::status_transitions;

/// The actor in the history of a worker's transitions.
pub(super) const WORKER: &str = "task_worker";

/// A change of a task's status. The caller has checked that the status graph allows it.
#[derive(Debug)]
pub(crate) struct Change<'a> {
    pub id: &'a str,
    pub from: Status,
    pub to: Status,
    pub reason: &'a Reason,
    pub principal: &'a Principal,
    pub precondition: &'a Precondition,
    pub patch: &'a Patch,
    pub attempt: AttemptNumber,
    pub exit_code: Option<i32>,
    pub error_detail: Option<&'a str>,
    /// In Unix seconds: the row's `updated_at` and the transition's `created_at`.
    pub at: f64,
    /// The row's `ended_at` after a terminal status, if that is not `at`.
    pub ended_at: Option<f64>,
    pub transition_id: &'a str,
    /// The machine of the worker that claims the task.
    pub machine: &'a str,
}

/// What a claim requires of a queued task: neither it nor the worker's host is paused, it has not expired, and no other machine has reserved it.
///
/// The subquery finds the task by its id. With a join, the planner may search all expired tasks instead.
const CLAIMABLE: [Part; 13] = [
    Part::Sql(" AND NOT "),
    Part::Sql(PAUSED.0),
    Part::Sql(" AND NOT "),
    Part::Sql(HOST_PAUSED[0]),
    Part::Worker,
    Part::Sql(HOST_PAUSED[1]),
    Part::Sql(" AND coalesce((SELECT coalesce(expires_at > "),
    Part::Time,
    Part::Sql(", TRUE) AND coalesce(home_until <= "),
    Part::Time,
    Part::Sql(" OR home = "),
    Part::Machine,
    Part::Sql(", TRUE) FROM leasehold_tasks WHERE task_id = schedule_runs.id), TRUE)"),
];

/// A SQL fragment or a parameter.
enum Part {
    Sql(&'static str),
    Time,
    Machine,
    Worker,
}

static NO_PRECONDITION: Precondition =
    Precondition { leased_by: None, lease_expires_at: None, lease_attempts: None };
static NO_PATCH: Patch = Patch { leased_by: None, lease_expires_at: None, lease_attempts: None };

impl<'a> Change<'a> {
    /// Returns a change of a task without a lease. Its only precondition is the status.
    pub fn unleased(
        id: &'a str,
        (from, to): (Status, Status),
        reason: &'a Reason,
        principal: &'a Principal,
        at: f64,
        transition_id: &'a str,
    ) -> Change<'a> {
        Change {
            id,
            from,
            to,
            reason,
            principal,
            precondition: &NO_PRECONDITION,
            patch: &NO_PATCH,
            attempt: AttemptNumber::AsPatched,
            exit_code: None,
            error_detail: None,
            at,
            ended_at: None,
            transition_id,
            machine: "",
        }
    }
}

/// The new value of `lease_attempts`.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum AttemptNumber {
    /// The value in the patch, or else the old value.
    AsPatched,
    /// The old value plus one, for a claim whose lease expires at this moment. The database counts, so two claims never get
    /// the same number. Paused and expired tasks do not match.
    Next(Moment),
}

/// Changes the task and writes the transition, if the task has the expected status and meets the precondition. Returns the
/// task's attempt after the change, or `None` if nothing was written.
pub(crate) fn swap(conn: &mut AnyConn, change: &Change<'_>) -> QueryResult<Option<i32>> {
    let Some((attempt, invocation)) = update_task(conn, change)? else { return Ok(None) };
    insert_transition(
        conn,
        change.transition_id,
        (Entity::ScheduleRun, change.id),
        (change.from.as_str(), change.to.as_str()),
        change.reason,
        change.principal,
        change.at,
    )?;
    if change.to.is_terminal() {
        leave_notification(conn, change.id, change.at, change.transition_id)?;
    }
    if let Some(invocation) = invocation.filter(|_| change.from == Status::Running) {
        end_invocation(conn, &invocation, change.to, change.reason, change.at)?;
    }
    Ok(Some(attempt))
}

fn insert_transition(
    conn: &mut AnyConn,
    id: &str,
    (entity, entity_id): (Entity, &str),
    (previous_status, status): (&'static str, &'static str),
    reason: &Reason,
    principal: &Principal,
    at: f64,
) -> QueryResult<()> {
    use status_transitions::dsl;
    let summary = fit(conn, &reason.summary)?;
    let transition = (
        dsl::id.eq(id),
        dsl::entity_type.eq(entity.as_str()),
        dsl::entity_id.eq(entity_id),
        dsl::previous_status.eq(previous_status),
        dsl::status.eq(status),
        dsl::reason_code.eq(reason.code.as_str()),
        dsl::reason_summary.eq(&*summary),
        dsl::evidence_refs.eq(JsonText(reason.evidence_text())),
        dsl::source.eq(principal.kind.as_str()),
        dsl::actor.eq(&principal.id),
        dsl::created_at.eq(at),
        dsl::metadata.eq(JsonText(json::dumps(&reason.metadata))),
    );
    on!(conn, c => diesel::insert_into(dsl::status_transitions).values(transition).execute(c).map(drop))
}
