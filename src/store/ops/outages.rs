//! Reads how long the model of a task has not answered.

use super::limits::needs_of;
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
use crate::store::schema::leasehold_limits::dsl;

/// The outage of a running task, including the attempt that ends unanswered `at` this time.
pub(super) fn outage_of(conn: &mut AnyConn, task_id: &str, at: f64) -> QueryResult<Outage> {
    let (history, needs) =
        (history_of(conn, Entity::ScheduleRun, task_id)?, needs_of(conn, task_id)?);
    let limits = dsl::leasehold_limits.filter(dsl::name.eq_any(Vec::from_iter(used(&needs))));
    let limits: Vec<(Option<f64>, Option<i32>)> =
        limits.select((dsl::closed_until, dsl::openings)).load(conn)?;
    let openings = limits.iter().filter_map(|(_, count)| *count).sum();
    // The session of an unanswered attempt may be empty, and starting over does not end the outage.
    let is_end = |entry: &HistoryEntry| {
        entry.previous_status.as_deref() == Some(Status::Running.as_str())
            && entry.reason_code != ReasonCode::SESSION_LOST.as_str()
    };
    let continued = || {
        let [parked, queued, .., started] = &history[history.iter().rposition(is_end)?..] else {
            return None;
        };
        let ends = limits.iter().filter_map(|(until, _)| until.filter(|until| *until <= at));
        Some(parked.outage()?.after(Round {
            parked_at: ends.fold(parked.created_at, f64::max),
            queued_at: queued.created_at,
            started_at: started.created_at,
            ended_at: at,
            openings,
        }))
    };
    Ok(continued().unwrap_or(Outage { openings, ..Outage::FIRST }))
}

impl HistoryEntry {
    /// Present if it has parked a task whose model has not answered.
    pub(crate) fn outage(&self) -> Option<Outage> {
        Grounds::of_evidence(&self.evidence_refs.as_ref()?.0)?.outage
    }

    /// Present if a provider's quota has parked a task. It is 0 unless the quota was already known to be closed.
    pub(crate) fn refused_probes(&self) -> Option<u32> {
        Grounds::of_evidence(&self.evidence_refs.as_ref()?.0)?.refused_probes
    }
}
