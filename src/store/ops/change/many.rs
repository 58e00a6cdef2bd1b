//! The same change for many waiting tasks, in a few statements.

use std::collections::HashSet;

use crate::domain::json;
use crate::domain::reason::Reason;
use crate::domain::status::Status;
use crate::domain::transition::Principal;
use crate::store::encoding::fit;
use crate::store::engine::AnyConn;
use crate::store::fragments::{Condition, Kept};
use crate::store::ops::new_notification::leave_notification;
use crate::store::prelude::*;
use crate::store::schema::leasehold_tasks;
use crate::store::sets::{Bulk, Ids, Shared};

/// The status is hidden from the planner, which might otherwise scan an index of all tasks that have it.
const UPDATE: &str =
    "UPDATE schedule_runs SET status = $2, updated_at = $3, ended_at = $4, status_reason_code = $5,
  status_reason_summary = $6, status_evidence_refs = '[]'
FROM {rows} WHERE schedule_runs.id = new.task_id AND status || '' = $1 RETURNING id";
const HISTORY: &str = "INSERT INTO status_transitions (id, entity_type, entity_id, previous_status, status, reason_code,
  reason_summary, evidence_refs, source, actor, created_at, metadata)
SELECT transition_id, 'schedule_run', task_id, $1, $2, $3, $4, '[]', $5, $6, $7, metadata FROM {rows}";

/// A change of tasks that have no lease. The caller has checked that the status graph allows it. The reason has no evidence.
#[derive(Debug)]
pub(crate) struct Changes<'a> {
    pub from: Status,
    pub to: Status,
    pub reason: &'a Reason,
    pub principal: &'a Principal,
    /// In Unix seconds.
    pub at: f64,
}

/// As [`swap`](super::swap). Each task comes with the id of its transition. Returns the tasks that were changed.
pub(crate) fn swap_all(
    conn: &mut AnyConn,
    &Changes { from, to, reason, principal, at }: &Changes<'_>,
    tasks: &[(&str, &str)],
) -> QueryResult<HashSet<String>> {
    if tasks.is_empty() {
        return Ok(HashSet::new());
    }
    let summary = fit(conn, &reason.summary)?;
    let [from_word, to_word, code, summary, source, actor] = [
        from.as_str(),
        to.as_str(),
        reason.code.as_str(),
        &summary,
        principal.kind.as_str(),
        &principal.id,
    ]
    .map(Shared::Text);
    let (now, ended_at) = (Shared::Time(Some(at)), Shared::Time(to.is_terminal().then_some(at)));
    let shared = &[from_word, to_word, now, ended_at, code, summary];
    let update = Bulk { sql: UPDATE, columns: [("task_id", "TEXT")], shared };
    let changed = update.run(conn, tasks.iter().map(|(id, _)| [Some(*id)]))?;
    let changed: HashSet<String> = changed.into_iter().collect();
    let made = || tasks.iter().filter(|(id, _)| changed.contains(*id));

    let metadata = json::dumps(&reason.metadata);
    let columns = [("task_id", "TEXT"), ("transition_id", "TEXT"), ("metadata", "JSON")];
    let shared = &[from_word, to_word, code, summary, source, actor, now];
    let rows = made().map(|(id, transition_id)| [*id, *transition_id, &metadata].map(Some));
    Bulk { sql: HISTORY, columns, shared }.run(conn, rows)?;

    if to.is_terminal() && !changed.is_empty() {
        let ids = Ids::new(conn, made().map(|(id, _)| id));
        let notifying = leasehold_tasks::table
            .select(leasehold_tasks::task_id)
            .filter(ids.have("task_id"))
            .filter(Condition(r#"CAST(settings AS TEXT) LIKE '%"notify"%'"#));
        let notifying: HashSet<String> = Kept(notifying).load(conn)?.into_iter().collect();
        for (id, transition_id) in made().filter(|(id, _)| notifying.contains(*id)) {
            leave_notification(conn, id, at, transition_id)?;
        }
    }
    Ok(changed)
}
