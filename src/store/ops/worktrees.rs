//! The git worktrees of tasks, and the changes on their branches.

use std::collections::HashSet;
use std::sync::Arc;

use super::Operation;
use super::bundles::store_bundle;
use super::tasks::{find_task, is_stored, list_children, stored_settings, tasks_with_ids};
use crate::domain::erased::Sort;
use crate::domain::json;
use crate::domain::remote::Bundle;
use crate::domain::status::Status;
use crate::domain::worktree::{BranchPlace, Diff, DiffStat, Imported, TARGET, TreeState, Worktree};
use crate::store::columns::JsonText;
use crate::store::encoding::{fit, fit_optional};
use crate::store::engine::{AnyConn, Evidence, Query, on, query};
use crate::store::prelude::*;
use crate::store::schema::leasehold_worktrees::dsl;
use crate::store::schema::{leasehold_replies, leasehold_worktrees, schedule_runs};

/// How many ids one query takes.
const CHUNK: usize = 500;

#[derive(Debug, Queryable, Selectable, Insertable, AsChangeset)]
#[diesel(table_name = leasehold_worktrees, treat_none_as_null = true)]
struct Row {
    task_id: String,
    attempt: i32,
    tree_id: String,
    host_id: String,
    host: String,
    repository: String,
    path: String,
    base: String,
    base_name: String,
    branch: Option<String>,
    head: String,
    is_committed: i32,
    files: i64,
    insertions: i64,
    deletions: i64,
    state: String,
    kept_reason: Option<String>,
    kept_bytes: Option<i64>,
    updated_at: f64,
    remote: Option<String>,
    diff_base: Option<String>,
    #[diesel(skip_insertion, skip_update)]
    imported_head: Option<String>,
    #[diesel(skip_insertion, skip_update)]
    imported_branch: Option<String>,
    #[diesel(skip_insertion, skip_update)]
    imported_host: Option<String>,
    #[diesel(skip_insertion, skip_update)]
    imported_to: Option<String>,
}

impl From<Row> for Worktree {
    fn from(row: Row) -> Worktree {
        let imported = row.imported_head.zip(row.imported_branch).zip(row.imported_host);
        let imported = imported.filter(|_| row.remote.is_some());
        let imported = imported.map(|((head, branch), host)| Imported { head, branch, host });
        Worktree {
            task_id: row.task_id,
            attempt: row.attempt,
            tree_id: row.tree_id,
            host_id: row.host_id,
            host: row.host,
            repository: row.imported_to.filter(|_| imported.is_some()).unwrap_or(row.repository),
            path: row.path,
            base: row.base,
            base_name: row.base_name,
            branch: row.branch.map(|own| imported.as_ref().map_or(own, |it| it.branch.clone())),
            head: row.head,
            is_committed: row.is_committed != 0,
            stat: DiffStat {
                files: row.files.cast_unsigned(),
                insertions: row.insertions.cast_unsigned(),
                deletions: row.deletions.cast_unsigned(),
            },
            state: TreeState::parse(&row.state).unwrap_or(TreeState::Kept),
            kept_reason: row.kept_reason,
            kept_bytes: row.kept_bytes.map(i64::cast_unsigned),
            remote: row.remote,
            diff_base: row.diff_base,
            place: BranchPlace::Here,
            imported,
        }
    }
}

impl Row {
    fn of(tree: Worktree, updated_at: f64) -> Row {
        Row {
            task_id: tree.task_id,
            attempt: tree.attempt,
            tree_id: tree.tree_id,
            host_id: tree.host_id,
            host: tree.host,
            repository: tree.repository,
            path: tree.path,
            base: tree.base,
            base_name: tree.base_name,
            branch: tree.branch,
            head: tree.head,
            is_committed: tree.is_committed.into(),
            files: tree.stat.files.cast_signed(),
            insertions: tree.stat.insertions.cast_signed(),
            deletions: tree.stat.deletions.cast_signed(),
            state: tree.state.as_str().into(),
            kept_reason: tree.kept_reason,
            kept_bytes: tree.kept_bytes.map(u64::cast_signed),
            updated_at,
            remote: tree.remote,
            diff_base: tree.diff_base,
            imported_head: None,
            imported_branch: None,
            imported_host: None,
            imported_to: None,
        }
    }
}

/// Stores the worktree of an attempt, unless a later attempt has stored its own.
#[derive(Debug, Clone)]
pub(crate) struct StoreWorktree {
    pub worktree: Worktree,
    /// Absent if the stored one is still the latest.
    pub diff: Option<Diff>,
    /// The branch of a tree in a worker's clone.
    pub bundle: Option<Arc<Bundle>>,
    pub at: f64,
}

impl Operation for StoreWorktree {
    const NAME: &'static str = "store the worktree of a task";
    /// Whether it was stored.
    type Output = bool;

    fn subject(&self) -> Option<&str> {
        Some(&self.worktree.task_id)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        let Worktree { task_id, attempt, tree_id, host_id, .. } = &self.worktree;
        let stored = dsl::leasehold_worktrees.find(task_id);
        let latest: Option<i32> = stored.select(dsl::attempt).first(conn).optional()?;
        if latest > Some(*attempt) || !is_stored(Evidence::Run(task_id)).run(conn)? {
            return Ok(false);
        }
        self.bundle.iter().try_for_each(|bundle| store_bundle(conn, bundle, self.at))?;
        // Only the latest task of a tree answers for its directory.
        let earlier = dsl::leasehold_worktrees
            .filter(dsl::tree_id.eq(tree_id).and(dsl::host_id.eq(host_id)))
            .filter(dsl::task_id.ne(task_id).and(dsl::state.ne(TreeState::Removed.as_str())));
        for id in earlier.select(dsl::task_id).load::<String>(conn)? {
            ForgetTree(id).run(conn)?;
        }
        let mut row = Row::of(self.worktree.clone(), self.at);
        row.base_name = fit(conn, &self.worktree.base_name)?.into_owned();
        row.kept_reason = fit_optional(conn, self.worktree.kept_reason.as_deref())?;
        on!(&mut *conn, c => {
            let insert = diesel::insert_into(dsl::leasehold_worktrees).values(&row);
            insert.on_conflict(dsl::task_id).do_update().set(&row).execute(c)
        })?;
        if let Some(diff) = &self.diff {
            diesel::update(stored).set(dsl::diff.eq(JsonText(json::dumps(diff)))).execute(conn)?;
        }
        Ok(true)
    }
}

/// Records that the tree of the task with this id is gone.
#[derive(Debug, Clone)]
pub(crate) struct ForgetTree(pub String);

impl Operation for ForgetTree {
    const NAME: &'static str = "record the removal of a worktree";
    type Output = ();

    fn subject(&self) -> Option<&str> {
        Some(&self.0)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        let gone = (
            dsl::state.eq(TreeState::Removed.as_str()),
            dsl::kept_reason.eq(None::<String>),
            dsl::kept_bytes.eq(None::<i64>),
        );
        diesel::update(dsl::leasehold_worktrees.find(&self.0)).set(gone).execute(conn).map(drop)
    }
}

/// Reads the worktrees of these tasks, in no order.
pub(crate) fn worktrees_of(task_ids: Vec<String>) -> impl Query<Output = Vec<Worktree>> {
    query("read the worktrees of tasks", move |conn| {
        let mut rows: Vec<Row> = Vec::new();
        for ids in task_ids.chunks(CHUNK) {
            let found = dsl::leasehold_worktrees.filter(dsl::task_id.eq_any(ids));
            rows.extend(found.select(Row::as_select()).load::<Row>(conn)?);
        }
        Ok(rows.into_iter().map(Worktree::from).collect())
    })
}

/// Reads the worktrees of all tasks of these trees, or else of all trees. Oldest first.
pub(super) fn worktrees_in(
    conn: &mut AnyConn,
    tree_ids: Option<&[String]>,
) -> QueryResult<Vec<Worktree>> {
    let all = || dsl::leasehold_worktrees.select(Row::as_select());
    let mut rows: Vec<Row> = if tree_ids.is_none() { all().load(conn)? } else { Vec::new() };
    let tree_ids = Vec::from_iter(tree_ids.into_iter().flatten().collect::<HashSet<_>>());
    for ids in tree_ids.chunks(CHUNK) {
        rows.extend(all().filter(dsl::tree_id.eq_any(ids)).load::<Row>(conn)?);
    }
    rows.sort_with(|a, b| a.updated_at.total_cmp(&b.updated_at));
    Ok(rows.into_iter().map(Worktree::from).collect())
}

/// Reads the worktrees of a task and its replies, oldest first.
pub(crate) fn session_worktrees(tree_id: String) -> impl Query<Output = Vec<Worktree>> {
    query("read the worktrees of a session", move |conn| {
        worktrees_in(conn, Some(std::slice::from_ref(&tree_id)))
    })
}

/// Lists the ids of the tasks whose worktrees [await an import](Worktree::awaits_import), oldest first.
pub(crate) fn unimported() -> impl Query<Output = Vec<String>> {
    query("list the results that are not imported", move |conn| {
        let is_new = dsl::imported_head.is_null().or(dsl::imported_head.ne(dsl::head.nullable()));
        let rows = dsl::leasehold_worktrees.filter(dsl::remote.is_not_null().and(is_new));
        let rows = rows.filter(dsl::head.ne(dsl::base)).order(dsl::updated_at.asc());
        rows.select(dsl::task_id).load(conn)
    })
}

/// Lists the worktrees that have not been removed, oldest first.
pub(crate) fn worktrees_on_disk() -> impl Query<Output = Vec<Worktree>> {
    query("list the worktrees", move |conn| {
        let rows = dsl::leasehold_worktrees.filter(dsl::state.ne(TreeState::Removed.as_str()));
        let rows: Vec<Row> =
            rows.order(dsl::updated_at.asc()).select(Row::as_select()).load(conn)?;
        Ok(rows.into_iter().map(Worktree::from).collect())
    })
}

/// Reads the diff that the latest ended attempt of a task has left.
pub(crate) fn stored_diff(task_id: String) -> impl Query<Output = Option<Diff>> {
    query("read the diff of a task", move |conn| {
        let diff = dsl::leasehold_worktrees.find(&task_id).select(dsl::diff);
        let diff: Option<Option<JsonText>> = diff.first(conn).optional()?;
        Ok(diff.flatten().and_then(|text| serde_json::from_str(&text.0).ok()))
    })
}

/// Reads the worktree of the task that used a tree last.
pub(crate) fn latest_worktree(tree_id: String) -> impl Query<Output = Option<Worktree>> {
    query("read the latest worktree of a session", move |conn| {
        let rows = dsl::leasehold_worktrees.filter(dsl::tree_id.eq(&tree_id));
        let row: Option<Row> =
            rows.order(dsl::updated_at.desc()).select(Row::as_select()).first(conn).optional()?;
        Ok(row.map(Worktree::from))
    })
}

/// Reads the worktree of a base task, or of its latest retry that completed.
pub(crate) fn base_worktree(task_id: String) -> impl Query<Output = Option<Worktree>> {
    query("read the worktree of a base task", move |conn| {
        let completed = schedule_runs::table
            .filter(schedule_runs::status.eq(Status::Completed.as_str()))
            .order(schedule_runs::created_at.desc())
            .select(schedule_runs::id);
        let tries = with_retries(conn, &task_id)?;
        let completed: Vec<String> =
            completed.filter(schedule_runs::id.eq_any(tries)).load(conn)?;
        let base = completed.iter().find(|id| **id == task_id).or(completed.first());
        Ok(worktrees_of(base.cloned().into_iter().collect()).run(conn)?.pop())
    })
}

/// The task and all that descend from it.
fn with_retries(conn: &mut AnyConn, task_id: &str) -> QueryResult<Vec<String>> {
    let (mut ids, mut next) = (vec![task_id.to_owned()], 0);
    while let Some(id) = ids.get(next).cloned() {
        let mut children = list_children(id).run(conn)?;
        children.retain(|child| !ids.contains(child));
        ids.extend(children);
        next += 1;
    }
    Ok(ids)
}

/// Finds those of the tasks on whose branch an unfinished task builds, as a reply or through its base task.
pub(crate) fn needed_bases(task_ids: Vec<String>) -> impl Query<Output = HashSet<String>> {
    query("find the tasks that others build on", move |conn| {
        let tasks = schedule_runs::table
            .filter(schedule_runs::execution_target.eq(TARGET))
            .select(schedule_runs::id);
        let mut candidates: HashSet<String> = HashSet::new();
        for ids in task_ids.chunks(CHUNK) {
            candidates.extend(tasks.filter(schedule_runs::id.eq_any(ids)).load::<String>(conn)?);
        }
        if candidates.is_empty() {
            return Ok(HashSet::new());
        }
        let unfinished = Status::ALL.into_iter().filter(|status| !status.is_terminal());
        let unfinished = schedule_runs::status.eq_any(unfinished.map(Status::as_str));
        let mut needed = HashSet::new();
        for id in tasks.filter(unfinished).load::<String>(conn)? {
            needed.extend(bases_of(conn, &id)?);
        }
        Ok(&needed & &candidates)
    })
}

/// The tasks whose rows a worker reads to find where the worktree of this one starts.
pub(super) fn bases_of(conn: &mut AnyConn, id: &str) -> QueryResult<Vec<String>> {
    let settings = stored_settings(conn, id)?.unwrap_or_default();
    let (mut bases, tree_id) = match (settings.reply_to(), settings.base_task()) {
        (Some(first), _) => (Vec::new(), Some(first.to_owned())),
        (None, Some(base)) => {
            let tree = base_worktree(base.to_owned()).run(conn)?;
            (with_retries(conn, base)?, tree.map(|tree| tree.tree_id))
        }
        (None, None) => return Ok(Vec::new()),
    };
    bases.extend(match tree_id {
        // The last reply has the head of the branch.
        Some(tree_id) => latest_worktree(tree_id).run(conn)?.map(|tree| tree.task_id),
        // If the base task was removed, a retry starts where its parent did.
        None => find_task(id.to_owned()).run(conn)?.and_then(|task| task.chain_parent_id),
    });
    Ok(bases)
}

/// Whether an unfinished reply will run in this tree.
pub(crate) fn has_open_reply(tree_id: String) -> impl Query<Output = bool> {
    query("find the replies that need a worktree", move |conn| {
        use leasehold_replies::dsl;
        let replies = dsl::leasehold_replies.filter(dsl::conversation.eq(&tree_id));
        let replies = tasks_with_ids(replies.select(dsl::task_id).load(conn)?).run(conn)?;
        Ok(replies.iter().any(|reply| !reply.has_ended()))
    })
}

/// As [`has_open_reply`], for all trees.
pub(crate) fn trees_with_open_replies() -> impl Query<Output = HashSet<String>> {
    query("find the unfinished replies", move |conn| {
        let open = Status::ALL.into_iter().filter(|status| !status.is_terminal());
        let ids = leasehold_replies::table
            .inner_join(schedule_runs::table.on(schedule_runs::id.eq(leasehold_replies::task_id)))
            .filter(schedule_runs::status.eq_any(open.map(Status::as_str)))
            .select(leasehold_replies::conversation);
        Ok(ids.load::<String>(conn)?.into_iter().collect())
    })
}
