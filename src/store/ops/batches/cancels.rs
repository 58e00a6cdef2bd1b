//! Cancels that take several transactions.
//!
//! The first one marks the batch. No claim of its tasks succeeds from then on, and any worker cancels those that are still waiting.

use std::collections::HashSet;

use super::reading::has_status;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::status::Status;
use crate::domain::transition::{Principal, PrincipalType};
use crate::store::engine::{AnyConn, on};
use crate::store::prelude::*;
use crate::store::schema::leasehold_batch_cancels::dsl;
use crate::store::schema::{leasehold_batch_tasks as members, schedule_runs};

/// Why a task with this status was cancelled on request.
pub(in crate::store::ops) fn cancel_reason(status: Status) -> Reason {
    let summary = match status {
        Status::RetryWait => "cancelled while waiting for its next attempt",
        _ => "task application cancelled before lease",
    };
    Reason::new(ReasonCode::CANCELLED_ORCHESTRATOR, summary)
}

/// Marks a batch. The first cancel wins.
pub(in crate::store::ops) fn begin_cancel(
    conn: &mut AnyConn,
    id: &str,
    by: &Principal,
) -> QueryResult<()> {
    let row = (dsl::batch_id.eq(id), dsl::source.eq(by.kind.as_str()), dsl::actor.eq(&by.id));
    let insert = diesel::insert_into(dsl::leasehold_batch_cancels).values(row);
    on!(conn, c => insert.on_conflict_do_nothing().execute(c).map(drop))
}

/// Returns who has marked the batch.
pub(super) fn begun_cancel(conn: &mut AnyConn, id: &str) -> QueryResult<Option<Principal>> {
    let row = dsl::leasehold_batch_cancels.find(id).select((dsl::source, dsl::actor));
    Ok(row.first::<(String, String)>(conn).optional()?.map(|(source, id)| Principal {
        kind: PrincipalType::parse(&source).unwrap_or(PrincipalType::Operator),
        id,
    }))
}

/// Returns the tasks that are still waiting in a batch that is being cancelled.
pub(in crate::store::ops) fn awaiting_cancel(
    conn: &mut AnyConn,
    task_ids: &[String],
) -> QueryResult<HashSet<String>> {
    let marked: Vec<String> = dsl::leasehold_batch_cancels.select(dsl::batch_id).load(conn)?;
    if marked.is_empty() {
        return Ok(HashSet::new());
    }
    let waiting = members::table
        .inner_join(schedule_runs::table.on(schedule_runs::id.eq(members::task_id)))
        .filter(members::task_id.eq_any(task_ids))
        .filter(members::batch_id.eq_any(marked))
        .filter(schedule_runs::status.eq_any(Status::WAITING.map(Status::as_str)));
    Ok(waiting.select(members::task_id).load(conn)?.into_iter().collect())
}

/// Removes the mark, unless tasks are still waiting.
pub(super) fn finish_cancel(conn: &mut AnyConn, id: &str) -> QueryResult<()> {
    if !has_status(conn, id, &Status::WAITING)? {
        diesel::delete(dsl::leasehold_batch_cancels.find(id)).execute(conn)?;
    }
    Ok(())
}
