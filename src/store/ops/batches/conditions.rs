//! When a batch halts or ends, in SQL.

use crate::store::engine::AnyConn;
use crate::store::fragments::Condition;
use crate::store::prelude::*;
use crate::store::schema::leasehold_batches as batches;

macro_rules! tasks_with {
    ($statuses:literal) => {
        concat!(
            "FROM leasehold_batch_tasks AS m WHERE m.batch_id = leasehold_batches.id AND m.status IN (",
            $statuses,
            ")"
        )
    };
}
/// Counts a batch's failures, excluding agents that are waiting for a reply.
macro_rules! failures {
    () => {
        concat!(
            "(SELECT count(*) ",
            tasks_with!("'failed', 'timed_out'"),
            // The index of statuses lacks `m.task_id`. For that column SQLite would read the whole batch.
            " AND coalesce((SELECT r.status_reason_code FROM schedule_runs AS r WHERE r.id = (SELECT t.task_id",
            " FROM leasehold_batch_tasks AS t WHERE t.batch_id = m.batch_id AND t.number = m.number)), '')",
            " NOT IN ('run.failed.agent_question', 'run.failed.agent_blocked'))"
        )
    };
}
macro_rules! must_halt {
    () => {
        concat!("(halt_after IS NOT NULL AND ", failures!(), " - old_failures >= halt_after)")
    };
}

pub(super) const FAILURES: &str = failures!();

/// Batches that have too many failures.
pub(super) const MUST_HALT: Condition = Condition(must_halt!());

/// Batches whose tasks have all ended, whose waiting tasks must be cancelled, or whose cancel is still marked.
pub(in crate::store::ops) const DUE: Condition = Condition(concat!(
    "ended_at IS NULL AND CASE WHEN id IN (SELECT batch_id FROM leasehold_batch_cancels) THEN TRUE WHEN EXISTS (SELECT 1 ",
    tasks_with!("'queued', 'waiting_dependency', 'retry_wait'"),
    ") THEN ",
    must_halt!(),
    " ELSE NOT EXISTS (SELECT 1 ",
    tasks_with!("'running'"),
    ") END"
));

/// Lists the limits of the batches that may start no more tasks. A claim can come before the next `HaltBatch`.
pub(in crate::store::ops) fn halted_limits(conn: &mut AnyConn) -> QueryResult<Vec<String>> {
    let halted = batches::table.filter(batches::ended_at.is_null()).filter(MUST_HALT);
    halted.select(batches::limit_name.assume_not_null()).load(conn)
}
