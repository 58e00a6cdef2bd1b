//! Links tasks with their merges and repairs, and orders those of one branch.
//!
//! Repairs take turns. Otherwise tasks that change the same lines would be repaired against the same tip, and all but one would
//! conflict again.

use super::change::{Change, WORKER, swap};
use super::dependencies::{After, store_dependencies};
use super::limits::SetLimit;
use super::tasks::locked_status;
use super::worktrees::{worktrees_in, worktrees_of};
use super::{Operation, conversations};
use crate::domain::capability::is_behind;
use crate::domain::merge::{KIND, MergeRequest};
use crate::domain::payload::canonical_hash;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::status::Status;
use crate::domain::transition::Principal;
use crate::domain::words::prefix;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, lock_keys, on};
use crate::store::prelude::*;
use crate::store::schema::leasehold_results::dsl;
use crate::store::schema::{leasehold_batch_tasks as members, schedule_runs};

/// Gives a task its row in `leasehold_results`, unless it was removed.
pub(super) fn add_row(conn: &mut AnyConn, task_id: &str) -> QueryResult<()> {
    if schedule_runs::table.find(task_id).count().get_result::<i64>(conn)? > 0 {
        let insert = diesel::insert_into(dsl::leasehold_results).values(dsl::task_id.eq(task_id));
        on!(conn, c => insert.on_conflict_do_nothing().execute(c))?;
    }
    Ok(())
}

/// Registers a new merge. After a repair, the next repairs wait for it, so that they start from its result.
pub(super) fn join_merge(
    conn: &mut AnyConn,
    id: &str,
    request: &MergeRequest,
    at: f64,
) -> QueryResult<()> {
    let unfinished = join(conn, id, request)?;
    SetLimit { name: request.limit.clone(), slots: Some(1), only_missing: true }.run(conn)?;
    // A rebuild says nothing about any one piece of work.
    if request.is_rebuild {
        return pin(conn, id, request);
    }
    link(conn, &request.task, id)?;
    for (repair, _) in unfinished.iter().filter(|(_, kind)| request.repairs > 0 && kind != KIND) {
        let Some(status @ (Status::Queued | Status::WaitingDependency)) =
            locked_status(conn, repair)?
        else {
            continue;
        };
        let after = After { task_id: id.into(), must_complete: false };
        store_dependencies(conn, &[(repair, &[after])])?;
        if status == Status::Queued {
            let reason = Reason::new(ReasonCode::AFTER, "waiting for the merge of another repair");
            let (by, hash) = (Principal::system(WORKER), canonical_hash(&(id, repair)));
            let edge = (status, Status::WaitingDependency);
            swap(conn, &Change::unleased(repair, edge, &reason, &by, at, prefix(&hash, 32)))?;
        }
    }
    let trees = worktrees_of(vec![request.task.clone()]).run(conn)?.into_iter();
    for tree in worktrees_in(conn, Some(&Vec::from_iter(trees.map(|tree| tree.tree_id))))? {
        let member = members::table.filter(members::task_id.eq(&tree.task_id));
        diesel::update(member).set(members::discarded_id.eq(None::<String>)).execute(conn)?;
        let row = dsl::leasehold_results.find(tree.task_id);
        diesel::update(row).set(dsl::discarded_at.eq(None::<f64>)).execute(conn)?;
    }
    pin(conn, id, request)
}

/// Registers a new repair, and adds the unfinished merges of its branch to `after`.
pub(super) fn join_repair(
    conn: &mut AnyConn,
    id: &str,
    follows: &str,
    request: &MergeRequest,
    after: &mut Vec<After>,
) -> QueryResult<()> {
    SetLimit { name: request.repair_limit(), slots: Some(1), only_missing: true }.run(conn)?;
    let unfinished = join(conn, id, request)?;
    link(conn, follows, id)?;
    for (task_id, kind) in unfinished {
        if kind == KIND && after.iter().all(|after| after.task_id != task_id) {
            after.push(After { task_id, must_complete: false });
        }
    }
    Ok(())
}

/// Returns the id and the kind of the other unfinished tasks of the branch, except those that wait for earlier stacked work.
fn join(
    conn: &mut AnyConn,
    id: &str,
    request: &MergeRequest,
) -> QueryResult<Vec<(String, String)>> {
    lock_keys(conn, vec![&request.limit])?;
    let open = Status::ALL.into_iter().filter(|status| !status.is_terminal()).map(Status::as_str);
    let unfinished: Vec<(String, String, Option<JsonText>)> = dsl::leasehold_results
        .inner_join(schedule_runs::table.on(schedule_runs::id.eq(dsl::task_id)))
        .filter(dsl::merge_limit.eq(&request.limit))
        .filter(schedule_runs::status.eq_any(open))
        .select((
            schedule_runs::id,
            schedule_runs::action_kind,
            schedule_runs::required_capabilities,
        ))
        .load(conn)?;
    let row = (dsl::task_id.eq(id), dsl::merge_limit.eq(&request.limit));
    diesel::insert_into(dsl::leasehold_results).values(row).execute(conn)?;
    let free =
        unfinished.into_iter().filter(|(.., needs)| !is_behind(needs.as_ref().map(|it| &*it.0)));
    Ok(free.map(|(id, kind, _)| (id, kind)).collect())
}

/// Records the merge or the repair that follows a task.
fn link(conn: &mut AnyConn, task_id: &str, next_id: &str) -> QueryResult<()> {
    add_row(conn, task_id)?;
    let row = dsl::leasehold_results.find(task_id);
    diesel::update(row).set(dsl::next_id.eq(next_id)).execute(conn).map(drop)
}

/// Lets only the host with the task's branch claim its merge.
pub(super) fn pin(conn: &mut AnyConn, id: &str, request: &MergeRequest) -> QueryResult<()> {
    let tree = worktrees_of(vec![request.task.clone()]).run(conn)?.pop();
    match tree.filter(|_| !matches!(conn, AnyConn::Sqlite(_))) {
        Some(tree) => conversations::pin_to_host(conn, id, &tree.host_id),
        None => Ok(()),
    }
}
