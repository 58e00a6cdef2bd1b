//! Reads and releases the stacked tasks that wait for earlier work, and tracks the merged branches that workers keep current.

use std::collections::{HashMap, HashSet};

use super::Operation;
use super::batches::{batch_members, batch_names, members_among};
use super::limits::closed_for_good;
use super::state_tokens::set_token;
use super::submits::Submit;
use super::tasks::{find_task, settings_of, tasks_with_ids};
use crate::domain::capability::{BEHIND, is_behind, is_paused, is_stacked_turn};
use crate::domain::merge::{self, MergeRequest, base_branch, limit_name};
use crate::domain::status::Status;
use crate::domain::work::order::{Earlier, Order};
use crate::domain::worktree;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, at_one_moment, lock_keys, query};
use crate::store::fragments::{Condition, Kept};
use crate::store::prelude::*;
use crate::store::rows::Run;
use crate::store::schema::{
    leasehold_dependencies as dependencies, leasehold_replies as replies,
    leasehold_results as results, schedule_runs,
};
use crate::store::sets::Ids;

/// The condition of the index `leasehold_watched`.
pub(super) const WATCHED: Condition = Condition("examined_tips IS NOT NULL");

/// The condition of the index `leasehold_behind`.
pub(super) fn behind(conn: &AnyConn) -> Condition {
    Condition(match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => {
            r#"required_capabilities::text LIKE '%"leasehold:behind"%' AND status IN ('queued', 'waiting_dependency')"#
        }
        AnyConn::Sqlite(_) => {
            r#"instr(required_capabilities, '"leasehold:behind"') > 0 AND status IN ('queued', 'waiting_dependency')"#
        }
    })
}

/// Reads the stacked tasks that no worker has released yet, and the work before them. Of that work it knows only the rows that
/// are unfinished.
pub(crate) fn stacked_order() -> impl Query<Output = Order> {
    query("read the order of stacked tasks", |conn| {
        at_one_moment(conn, |conn| {
            let waiting = schedule_runs::table.select(schedule_runs::id).filter(behind(conn));
            let mut order = Order { waiting: waiting.load(conn)?, ..Order::default() };
            if !order.waiting.is_empty() {
                order.dependencies = merged_dependencies(conn, &order.waiting)?;
                add_later_steps(conn, &mut order)?;
                add_rows(conn, &mut order)?;
            }
            Ok(order)
        })
    })
}

/// Finds the replies and the merges among the waiting tasks, and the rows of their sessions.
fn add_later_steps(conn: &mut AnyConn, order: &mut Order) -> QueryResult<()> {
    let merges = schedule_runs::table
        .select((schedule_runs::id, schedule_runs::action_args))
        .filter(behind(conn))
        .filter(schedule_runs::action_kind.eq(merge::KIND));
    let merged_turn = |(id, args): (String, JsonText)| Some((id, request_in(&args)?.task));
    let merged: HashMap<String, String> =
        merges.load(conn)?.into_iter().filter_map(merged_turn).collect();
    let sessions = replies_by(conn, "task_id", order.waiting.iter().chain(merged.values()))?;
    let first_turn = |id: &String| match merged.get(id) {
        Some(turn) => Some(sessions.get(turn).unwrap_or(turn)),
        None => sessions.get(id),
    };
    let steps = Vec::from_iter(order.waiting.iter().filter_map(|id| Some((id, first_turn(id)?))));
    if steps.is_empty() {
        return Ok(());
    }

    let mut turns = replies_by(conn, "conversation", steps.iter().map(|(_, first)| *first))?;
    turns.extend(steps.iter().map(|(_, first)| (String::clone(first), String::clone(first))));
    let (rows, _) = members_among(turns.keys().cloned().collect()).run(conn)?;
    for (id, first) in steps {
        let row = rows.iter().find(|row| turns.get(&row.task_id) == Some(first));
        order.later_steps.insert(id.clone(), row.map(|row| row.task_id.clone()));
        if order.waiting.contains(first) {
            order.dependencies.entry(id.clone()).or_default().push(first.clone());
        }
    }
    Ok(())
}

/// The first turn of each reply that has one of these ids in a column.
fn replies_by<'a>(
    conn: &mut AnyConn,
    column: &'static str,
    ids: impl Iterator<Item = &'a String>,
) -> QueryResult<HashMap<String, String>> {
    let ids = Ids::new(conn, ids);
    let found = replies::table.select((replies::task_id, replies::conversation));
    Ok(Kept(found.filter(ids.have(column))).load::<(String, String)>(conn)?.into_iter().collect())
}

fn request_in(args: &JsonText) -> Option<MergeRequest> {
    serde_json::from_str(&args.0).ok()
}

fn add_rows(conn: &mut AnyConn, order: &mut Order) -> QueryResult<()> {
    let ids = order.waiting.iter().chain(order.later_steps.values().flatten());
    let (waiting, _) = members_among(ids.cloned().collect()).run(conn)?;
    let chained = waiting.into_iter().filter(|row| row.follows.is_some());
    for batch_id in HashSet::<String>::from_iter(chained.map(|row| row.batch_id)) {
        let rows = batch_members(batch_id, Vec::new(), 0, u32::MAX).run(conn)?;
        let ids: HashMap<i32, &String> = rows.iter().map(|it| (it.number, &it.task_id)).collect();
        for row in &rows {
            if let Some(previous) = row.follows.and_then(|number| ids.get(&number)) {
                order.previous.insert(row.task_id.clone(), String::clone(previous));
            }
            if Status::parse(&row.status).is_some_and(|status| !status.is_terminal()) {
                order.earlier.insert(row.task_id.clone(), Earlier::InProgress);
            }
        }
    }
    Ok(())
}

/// The tasks with a worktree that must complete before each of these. A batch stands for its tasks.
fn merged_dependencies(
    conn: &mut AnyConn,
    task_ids: &[String],
) -> QueryResult<HashMap<String, Vec<String>>> {
    let ids = Ids::new(conn, task_ids);
    let edges = dependencies::table
        .select((dependencies::task_id, dependencies::after_id))
        .filter(ids.have("task_id"))
        .filter(dependencies::must_complete.ne(0));
    let edges: Vec<(String, String)> = Kept(edges).load(conn)?;
    let mut tasks: HashMap<String, Vec<String>> =
        edges.iter().map(|(_, after)| (after.clone(), vec![after.clone()])).collect();
    for id in batch_names(tasks.keys().cloned().collect()).run(conn)?.into_keys() {
        let rows = batch_members(id.clone(), Vec::new(), 0, u32::MAX).run(conn)?;
        tasks.insert(id, rows.into_iter().map(|row| row.task_id).collect());
    }

    let ids = Ids::new(conn, tasks.values().flatten());
    let with_worktree = schedule_runs::table
        .select(schedule_runs::id)
        .filter(schedule_runs::execution_target.eq(worktree::TARGET))
        .filter(ids.have("id"));
    let merged: HashSet<String> = with_worktree.load(conn)?.into_iter().collect();

    let mut found: HashMap<String, Vec<String>> = HashMap::new();
    for (id, after) in edges {
        let awaited = tasks.get(&after).into_iter().flatten().filter(|it| merged.contains(*it));
        found.entry(id).or_default().extend(awaited.cloned());
    }
    Ok(found)
}

/// Lets workers claim these stacked tasks.
#[derive(Debug, Clone)]
pub(crate) struct Release(pub Vec<String>);

impl Operation for Release {
    const NAME: &'static str = "release stacked tasks";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        set_token(conn, &self.0, BEHIND, false).map(drop)
    }
}

/// A merge, a revert or a repair that has not ended.
#[derive(Debug, Clone)]
pub(crate) struct PendingMerge {
    pub task_id: String,
    /// The limit of its merged branch.
    pub limit: String,
    pub is_rebuild: bool,
    /// Absent for a repair, and for a merge that is yet to be stored.
    pub request: Option<MergeRequest>,
}

/// Lists the merges that are running or can start: they are not paused or behind earlier work, and their branch is not checked out.
pub(crate) fn pending_merges() -> impl Query<Output = Vec<PendingMerge>> {
    query("read the pending merges", |conn| {
        let open = Status::ALL.into_iter().filter(|it| !it.is_terminal()).map(Status::as_str);
        let rows: Vec<(String, Option<String>, Option<JsonText>, JsonText)> = results::table
            .inner_join(schedule_runs::table.on(schedule_runs::id.eq(results::task_id)))
            .filter(results::merge_limit.is_not_null())
            .filter(schedule_runs::status.eq_any(open))
            .select((
                results::task_id,
                results::merge_limit,
                schedule_runs::required_capabilities,
                schedule_runs::action_args,
            ))
            .order(schedule_runs::created_at.asc())
            .load(conn)?;
        let closed = if rows.is_empty() { Default::default() } else { closed_for_good(conn)? };
        let pending = |(task_id, limit, needs, args): (_, Option<String>, Option<JsonText>, _)| {
            let limit = limit.filter(|limit| !closed.contains(limit))?;
            let needs = needs.as_ref().map(|it| &*it.0);
            let request = request_in(&args).filter(|request| !request.task.is_empty());
            let is_rebuild = request.as_ref().is_some_and(|request| request.is_rebuild);
            let merge = PendingMerge { task_id, limit, is_rebuild, request };
            (!is_paused(needs) && !is_behind(needs)).then_some(merge)
        };
        Ok(rows.into_iter().filter_map(pending).collect())
    })
}

/// Reads the last merge, revert or rebuild that has ended under this limit.
pub(crate) fn last_ended_merge(limit: String) -> impl Query<Output = Option<Run>> {
    query("read the last merge of a branch", move |conn| {
        let id: Option<String> = results::table
            .inner_join(schedule_runs::table.on(schedule_runs::id.eq(results::task_id)))
            .filter(results::merge_limit.eq(&limit))
            .filter(schedule_runs::action_kind.eq(merge::KIND))
            .filter(schedule_runs::ended_at.is_not_null())
            .select(results::task_id)
            .order(schedule_runs::ended_at.desc())
            .first(conn)
            .optional()?;
        id.map_or(Ok(None), |id| find_task(id).run(conn))
    })
}

/// Reads the merges and reverts that are unfinished or have failed, and that no later one has followed.
pub(crate) fn unsettled_merges() -> impl Query<Output = Vec<Run>> {
    query("find the unsettled merges", move |conn| {
        let settled = [Status::Completed, Status::Cancelled].map(Status::as_str);
        let ids: Vec<String> = results::table
            .inner_join(schedule_runs::table.on(schedule_runs::id.eq(results::task_id)))
            .filter(results::merge_limit.is_not_null())
            .filter(results::next_id.is_null())
            .filter(schedule_runs::action_kind.eq(merge::KIND))
            .filter(schedule_runs::status.ne_all(settled))
            .select(results::task_id)
            .load(conn)?;
        tasks_with_ids(ids).run(conn)
    })
}

/// Finds a pending merge into the branch of each of these tasks, by the id of the task. `ending` are tasks whose outcome is
/// being stored, and so stand for the merge that is stored with it.
pub(crate) fn merges_before(
    task_ids: Vec<String>,
    ending: Vec<String>,
) -> impl Query<Output = HashMap<String, PendingMerge>> {
    query("find the merges before stacked tasks", move |conn| {
        let mut pending = pending_merges().run(conn)?;
        let coming = merge_limits(conn, ending.clone())?.into_iter();
        pending.extend(coming.map(|(task_id, limit)| PendingMerge {
            task_id,
            limit,
            is_rebuild: false,
            request: None,
        }));
        if pending.is_empty() {
            return Ok(HashMap::new());
        }
        let merge_before = |(id, limit): (String, String)| {
            Some((id, pending.iter().rfind(|merge| merge.limit == limit)?.clone()))
        };
        Ok(merge_limits(conn, task_ids.clone())?.into_iter().filter_map(merge_before).collect())
    })
}

/// The limit of the merged branch of each task that has one.
fn merge_limits(conn: &mut AnyConn, task_ids: Vec<String>) -> QueryResult<Vec<(String, String)>> {
    let mut limits = Vec::new();
    for (id, stored) in settings_of(task_ids).run(conn)? {
        if let Ok(settings) = stored.settings
            && settings.options.merge
            && let Some(origin) = settings.worktree.and_then(|tree| tree.origin)
        {
            limits.push((id, limit_name(&origin.repository, base_branch(&origin.name))));
        }
    }
    Ok(limits)
}

/// A result through which workers find a merged branch that they keep current.
#[derive(Debug, Clone, Queryable)]
pub(crate) struct Watched {
    pub task_id: String,
    /// What git said of the branch and its base then. Empty after a merge.
    pub examined_tips: Option<String>,
}

pub(crate) fn watched_results() -> impl Query<Output = Vec<Watched>> {
    query("read the watched results", |conn| {
        let columns = (results::task_id, results::examined_tips);
        results::table.select(columns).filter(WATCHED).load(conn)
    })
}

/// Records what a worker has found out about a merged branch.
#[derive(Debug, Clone)]
pub(crate) struct Examine {
    /// The limit of the branch.
    pub limit: String,
    pub tips: String,
    /// The results that are still watched, and those that no longer are.
    pub offered: Vec<String>,
    pub gone: Vec<String>,
    pub rebuild: Option<Submit>,
}

impl Operation for Examine {
    const NAME: &'static str = "record the state of a merged branch";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        lock_keys(conn, vec![&self.limit])?;
        // A merge that was queued meanwhile changes the branch, so it is examined again after that.
        if pending_merges().run(conn)?.iter().any(|merge| merge.limit == self.limit) {
            return Ok(());
        }
        let gone = results::table.filter(results::task_id.eq_any(&self.gone));
        diesel::update(gone).set(results::examined_tips.eq(None::<String>)).execute(conn)?;
        let offered = results::table.filter(results::task_id.eq_any(&self.offered));
        let unexamined = offered.filter(results::examined_tips.ne(&self.tips));
        let changed =
            diesel::update(unexamined).set(results::examined_tips.eq(&self.tips)).execute(conn)?;
        // Otherwise another worker has come first.
        if let Some(submit) = self.rebuild.as_ref().filter(|_| changed > 0) {
            submit.run(conn)?;
            wait_again(conn)?;
        }
        Ok(())
    }
}

/// A rebuild may set aside the work that a released turn follows.
fn wait_again(conn: &mut AnyConn) -> QueryResult<()> {
    use schedule_runs::dsl;
    let unstarted = dsl::schedule_runs
        .select((dsl::id, dsl::action_kind, dsl::required_capabilities))
        .filter(dsl::status.eq_any([Status::Queued, Status::WaitingDependency].map(Status::as_str)))
        .filter(dsl::execution_target.eq(worktree::TARGET))
        .filter(dsl::lease_attempts.eq(0));
    let mut tasks: Vec<(String, String, Option<JsonText>)> = unstarted.load(conn)?;
    tasks.retain(|(_, kind, needs)| is_stacked_turn(kind, needs.as_ref().map(|it| &*it.0)));
    set_token(conn, &Vec::from_iter(tasks.into_iter().map(|(id, ..)| id)), BEHIND, true).map(drop)
}
