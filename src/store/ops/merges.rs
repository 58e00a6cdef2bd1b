//! Links tasks with their merges and repairs, and orders those of one branch.

use super::dependencies::{After, store_dependencies};
use super::limits::SetLimit;
use super::worktrees::worktrees_of;
use super::{Operation, conversations};
use crate::domain::merge::{KIND, MergeRequest};
use crate::domain::status::Status;
use crate::store::engine::{AnyConn, Query, lock_keys, on};
use crate::store::prelude::*;
use crate::store::schema::leasehold_results::dsl;
use crate::store::schema::schedule_runs;

/// Gives a task its row in `leasehold_results`, unless it was removed.
pub(super) fn add_row(conn: &mut AnyConn, task_id: &str) -> QueryResult<()> {
    if schedule_runs::table.find(task_id).count().get_result::<i64>(conn)? > 0 {
        let insert = diesel::insert_into(dsl::leasehold_results).values(dsl::task_id.eq(task_id));
        on!(conn, c => insert.on_conflict_do_nothing().execute(c))?;
    }
    Ok(())
}

/// Registers a new merge. The repairs that are waiting also wait for the merge of an earlier repair.
pub(super) fn join_merge(conn: &mut AnyConn, id: &str, request: &MergeRequest) -> QueryResult<()> {
    let unfinished = join(conn, id, &request.task, request)?;
    SetLimit { name: request.limit.clone(), slots: Some(1), only_missing: true }.run(conn)?;
    for (repair, kind, status) in unfinished.iter().filter(|_| request.repairs > 0) {
        if kind != KIND && status == Status::WaitingDependency.as_str() {
            store_dependencies(
                conn,
                repair,
                &[After { task_id: id.into(), must_complete: false }],
            )?;
        }
    }
    pin(conn, id, request)
}

/// Registers a new repair, and adds the unfinished merges and repairs of its branch to `after`.
///
/// Otherwise tasks that change the same lines would be repaired against the same tip, and all but one would conflict again.
pub(super) fn join_repair(
    conn: &mut AnyConn,
    id: &str,
    follows: &str,
    request: &MergeRequest,
    after: &mut Vec<After>,
) -> QueryResult<()> {
    for (task_id, ..) in join(conn, id, follows, request)? {
        if after.iter().all(|after| after.task_id != task_id) {
            after.push(After { task_id, must_complete: false });
        }
    }
    Ok(())
}

/// Returns the id, the kind and the status of the other unfinished tasks of the branch.
fn join(
    conn: &mut AnyConn,
    id: &str,
    follows: &str,
    request: &MergeRequest,
) -> QueryResult<Vec<(String, String, String)>> {
    lock_keys(conn, vec![&request.limit])?;
    let open = Status::ALL.into_iter().filter(|status| !status.is_terminal()).map(Status::as_str);
    let unfinished = dsl::leasehold_results
        .inner_join(schedule_runs::table.on(schedule_runs::id.eq(dsl::task_id)))
        .filter(dsl::merge_limit.eq(&request.limit))
        .filter(schedule_runs::status.eq_any(open))
        .select((schedule_runs::id, schedule_runs::action_kind, schedule_runs::status))
        .load(conn)?;
    let row = (dsl::task_id.eq(id), dsl::merge_limit.eq(&request.limit));
    diesel::insert_into(dsl::leasehold_results).values(row).execute(conn)?;
    add_row(conn, follows)?;
    let link = (dsl::next_id.eq(id), dsl::discarded_at.eq(None::<f64>));
    diesel::update(dsl::leasehold_results.find(follows)).set(link).execute(conn)?;
    Ok(unfinished)
}

/// Lets only the host with the task's branch claim its merge.
pub(super) fn pin(conn: &mut AnyConn, id: &str, request: &MergeRequest) -> QueryResult<()> {
    let tree = worktrees_of(vec![request.task.clone()]).run(conn)?.pop();
    match tree.filter(|_| !matches!(conn, AnyConn::Sqlite(_))) {
        Some(tree) => conversations::pin_to_host(conn, id, &tree.host_id),
        None => Ok(()),
    }
}
