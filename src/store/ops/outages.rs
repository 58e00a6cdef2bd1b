//! Reads how long the model of a task has not answered.

use super::limits;
use super::tasks::history_of;
use crate::domain::grounds::Grounds;
use crate::domain::limit::used;
use crate::domain::outage::{Outage, Round};
use crate::domain::reason::ReasonCode;
use crate::domain::status::Status;
use crate::domain::transition::Entity;
use crate::store::HistoryEntry;
use crate::store::engine::AnyConn;
use crate::store::prelude::*;

/// The outage of a running task, including the attempt that ends unanswered `at` this time.
pub(super) fn outage_of(conn: &mut AnyConn, task_id: &str, at: f64) -> QueryResult<Outage> {
    let history = history_of(conn, Entity::ScheduleRun, task_id)?;
    // The session of an unanswered attempt may be empty, and starting over does not end the outage.
    let is_end = |entry: &HistoryEntry| {
        entry.previous_status.as_deref() == Some(Status::Running.as_str())
            && entry.reason_code != ReasonCode::SESSION_LOST.as_str()
    };
    let since_end = history.iter().rposition(is_end).map(|index| &history[index..]);
    let Some([parked, queued, .., started]) = since_end else { return Ok(Outage::FIRST) };
    let grounds = parked.evidence_refs.as_ref().and_then(|it| Grounds::of_evidence(&it.0));
    let Some(outage) = grounds.and_then(|grounds| grounds.outage) else { return Ok(Outage::FIRST) };
    let needs = limits::needs_of(conn, task_id)?;
    let openings = limits::named(conn, used(&needs))?.into_iter().filter_map(|it| it.closed_until);
    Ok(outage.after(Round {
        parked_at: openings.filter(|until| *until <= at).fold(parked.created_at, f64::max),
        queued_at: queued.created_at,
        started_at: started.created_at,
        ended_at: at,
    }))
}
