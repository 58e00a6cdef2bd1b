//! Finds the tasks that are parked at a limit, and wakes them before their time.

use crate::domain::grounds::Grounds;
use crate::domain::limit::{token, used};
use crate::domain::reason::ReasonCode;
use crate::domain::status::Status;
use crate::domain::stored_text;
use crate::store::columns::JsonText;
use crate::store::engine::AnyConn;
use crate::store::prelude::*;
use crate::store::schema::{leasehold_tasks, schedule_runs};

struct ParkedTask {
    id: String,
    /// Its stored capabilities.
    needs: String,
    grounds: Grounds,
}

impl ParkedTask {
    fn uses(&self, limit: &str) -> bool {
        used(&self.needs).any(|name| name == limit)
    }

    fn has_closed(&self, limit: &str) -> bool {
        self.grounds.closed.iter().any(|name| name == limit)
    }
}

fn list(conn: &mut AnyConn) -> QueryResult<Vec<ParkedTask>> {
    type Row = (String, Option<JsonText>, Option<JsonText>, Option<String>);
    let rows: Vec<Row> = schedule_runs::table
        .filter(schedule_runs::status.eq(Status::RetryWait.as_str()))
        .filter(schedule_runs::status_reason_code.eq(ReasonCode::PARKED.as_str()))
        .select((
            schedule_runs::id,
            schedule_runs::required_capabilities,
            schedule_runs::status_evidence_refs,
            schedule_runs::status_reason_summary,
        ))
        .load(conn)?;
    let task = |(id, needs, evidence, summary): Row| ParkedTask {
        id,
        needs: needs.map(|needs| needs.0).unwrap_or_default(),
        grounds: stored_text::grounds(evidence.as_ref().map(|it| &*it.0), summary.as_deref()),
    };
    Ok(rows.into_iter().map(task).collect())
}

pub(super) fn wake(conn: &mut AnyConn, task_id: &str) -> QueryResult<()> {
    let task = leasehold_tasks::table.find(task_id);
    diesel::update(task).set(leasehold_tasks::wake_at.eq(0.0)).execute(conn).map(drop)
}

/// Wakes the parked tasks that use this limit, or that have closed it.
pub(super) fn wake_all(conn: &mut AnyConn, limit: &str) -> QueryResult<()> {
    let mut tasks = list(conn)?;
    tasks.retain(|task| task.uses(limit) || task.has_closed(limit));
    tasks.iter().try_for_each(|task| wake(conn, &task.id))
}

/// The ids of the tasks that a provider's quota has parked at this limit. A task that has asked for its pause is not among them.
pub(super) fn by_quota(conn: &mut AnyConn, limit: &str) -> QueryResult<Vec<String>> {
    let mut tasks = list(conn)?;
    tasks.retain(|task| task.has_closed(limit) && task.grounds.refused_probes.is_some());
    Ok(tasks.into_iter().map(|task| task.id).collect())
}

/// Wakes the parked tasks that an edit takes away from the limit that they have closed, as when they get another model or
/// account. `new_needs` has the capabilities that each edited task is about to get.
pub(super) fn wake_moved(conn: &mut AnyConn, new_needs: &[(&str, &[String])]) -> QueryResult<()> {
    if new_needs.is_empty() {
        return Ok(());
    }
    for task in list(conn)? {
        let Some((_, needs)) = new_needs.iter().find(|(id, _)| *id == task.id) else { continue };
        let is_left = |limit: &String| task.uses(limit) && !needs.contains(&token(limit));
        if task.grounds.closed.iter().any(is_left) {
            wake(conn, &task.id)?;
        }
    }
    Ok(())
}
