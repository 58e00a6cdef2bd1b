//! The results of tasks with a worktree: their merges, and what the user has discarded.

use std::collections::{HashMap, HashSet};

use super::limits::close;
use super::merges::add_row;
use super::overview::names_of;
use super::submits::Submit;
use super::tasks::{find_task, stored_settings, tasks_with_ids};
use super::worktrees::{base_worktree, latest_worktree, worktrees_in};
use super::{Operation, grouped};
use crate::domain::erased::Sort;
use crate::domain::limit::UNTIL_OPENED;
use crate::domain::merge::{Work, base_branch};
use crate::domain::reason::ReasonCode;
use crate::domain::status::Status;
use crate::domain::words::short_id;
use crate::domain::work::ids::{CommitId, TaskId, WorkId};
use crate::domain::worktree::Worktree;
use crate::store::engine::{AnyConn, Evidence, Query, at_one_moment, query};
use crate::store::prelude::*;
use crate::store::rows::Run;
use crate::store::schema::leasehold_results::dsl;
use crate::store::schema::{
    leasehold_batch_tasks as members, leasehold_worktrees as trees, schedule_runs,
};

const CHUNK: usize = 500;

#[derive(Debug, Default, Queryable, Selectable)]
#[diesel(table_name = crate::store::schema::leasehold_results)]
struct Link {
    task_id: String,
    next_id: Option<String>,
    merge_limit: Option<String>,
    merged_tip: Option<String>,
    discarded_at: Option<f64>,
}

/// The rows of some tasks, and of the merges and repairs that follow them.
struct Links(HashMap<String, Link>);

impl Links {
    fn read(conn: &mut AnyConn, mut ids: Vec<String>) -> QueryResult<Links> {
        let mut links = HashMap::new();
        while !ids.is_empty() {
            let chunk = ids.split_off(ids.len().saturating_sub(CHUNK));
            let rows = dsl::leasehold_results.filter(dsl::task_id.eq_any(chunk));
            for link in rows.select(Link::as_select()).load::<Link>(conn)? {
                ids.extend(
                    link.next_id
                        .clone()
                        .filter(|id| *id != link.task_id && !links.contains_key(id)),
                );
                links.insert(link.task_id.clone(), link);
            }
        }
        Ok(Links(links))
    }

    /// The merges and repairs that follow a task, in their order.
    fn after<'a>(&'a self, id: &str) -> impl Iterator<Item = &'a String> + use<'a> {
        let next = |id: &str| self.0.get(id)?.next_id.as_ref().filter(|next| *next != id);
        std::iter::successors(next(id), move |id| next(id)).take(self.0.len())
    }

    fn is_held_back(&self, id: &str) -> bool {
        self.0.get(id).is_some_and(|link| link.next_id.as_deref() == Some(id))
    }

    /// Whether it is a merge, a revert or a repair.
    fn is_step(&self, id: &str) -> bool {
        self.0.get(id).is_some_and(|link| link.merge_limit.is_some())
    }
}

/// Reads the last merge or repair that follows each of these tasks, by the id of the task. It is the task itself
/// if that is the last one, or if its merge is held back.
pub(crate) fn last_merges(ids: Vec<String>) -> impl Query<Output = HashMap<String, Run>> {
    query("read the merges of tasks", move |conn| {
        at_one_moment(conn, |conn| {
            let links = Links::read(conn, ids.clone())?;
            let ends = ids.iter().map(|id| (id, links.after(id).last().unwrap_or(id)));
            let ends = ends.filter(|(_, last)| links.is_step(last) || links.is_held_back(last));
            let tasks = by_id(conn, ends.clone().map(|(_, last)| last.clone()).collect())?;
            Ok(ends.filter_map(|(id, last)| Some((id.clone(), tasks.get(last)?.clone()))).collect())
        })
    })
}

/// Finds those of the tasks that are merges or repairs.
pub(crate) fn merges_among(ids: Vec<String>) -> impl Query<Output = HashSet<String>> {
    query("find merges and repairs", move |conn| {
        let links = Links::read(conn, ids.clone())?;
        Ok(ids.iter().filter(|id| links.is_step(id)).cloned().collect())
    })
}

/// Lists the ids of the tasks of a batch that have a merge.
pub(crate) fn merged_members(batch_id: String) -> impl Query<Output = Vec<String>> {
    query("find the merges of a batch", move |conn| {
        let members =
            members::table.filter(members::batch_id.eq(&batch_id)).select(members::task_id);
        let linked = dsl::leasehold_results.filter(dsl::next_id.is_not_null());
        linked.filter(dsl::task_id.eq_any(members)).select(dsl::task_id).load(conn)
    })
}

/// Lists the ids of the discarded tasks.
pub(crate) fn discarded() -> impl Query<Output = HashSet<String>> {
    query("find the discarded tasks", move |conn| {
        let ids =
            dsl::leasehold_results.filter(dsl::discarded_at.is_not_null()).select(dsl::task_id);
        Ok(ids.load::<String>(conn)?.into_iter().collect())
    })
}

/// Finds those of the tasks that are discarded.
pub(crate) fn discarded_among(ids: Vec<String>) -> impl Query<Output = HashSet<String>> {
    query("check whether tasks are discarded", move |conn| {
        let links = Links::read(conn, ids.clone())?.0.into_values();
        Ok(links.filter(|link| link.discarded_at.is_some()).map(|link| link.task_id).collect())
    })
}

fn by_id(conn: &mut AnyConn, ids: Vec<String>) -> QueryResult<HashMap<String, Run>> {
    Ok(tasks_with_ids(ids).run(conn)?.into_iter().map(|task| (task.id.clone(), task)).collect())
}

/// The stored result of one worktree, which a task shares with its replies and repairs.
#[derive(Debug, Clone)]
pub(crate) struct StoredResult {
    /// That of the latest task.
    pub tree: Worktree,
    pub work: Work,
    pub base_branch: String,
    /// The latest task that is no repair.
    pub task: Run,
    /// All tasks that have used the tree.
    pub task_ids: Vec<String>,
    /// The repairs since `task`.
    pub repair_ids: Vec<String>,
    /// The merges, reverts and repairs since `task`, and the last of them.
    pub merge_ids: Vec<String>,
    pub last_merge: Option<Run>,
    pub is_discarded: bool,
    pub discarded_at: Option<f64>,
    /// Whether it was to be merged, but needs attention.
    pub is_held_back: bool,
}

/// Reads the results of these trees, or else of all. Oldest first.
pub(crate) fn stored_results(
    tree_ids: Option<Vec<String>>,
) -> impl Query<Output = Vec<StoredResult>> {
    query("read the results of worktrees", move |conn| {
        at_one_moment(conn, |conn| {
            let rows = worktrees_in(conn, tree_ids.as_deref())?;
            let ids: Vec<String> = rows.iter().map(|tree| tree.task_id.clone()).collect();
            let (links, names) =
                (Links::read(conn, ids.clone())?, names_of(ids.clone()).run(conn)?);
            let tasks = by_id(conn, ids.into_iter().chain(links.0.keys().cloned()).collect())?;
            let mut results = Vec::new();
            for trees in grouped(rows.into_iter().map(|it| (it.tree_id.clone(), it))).into_values()
            {
                let task_ids: Vec<String> = trees.iter().map(|tree| tree.task_id.clone()).collect();
                let own = task_ids.iter().rposition(|id| !links.is_step(id)).unwrap_or(0);
                let Some((tree, task)) = trees.last().zip(tasks.get(&task_ids[own])) else {
                    continue;
                };
                let link = links.0.get(&tree.task_id);
                let last = links.after(&tree.task_id).last().unwrap_or(&tree.task_id);
                // Only a task that builds on another one starts from such a branch.
                let inherited = match tree.base_name.starts_with("leasehold") {
                    true => foundations(tree.task_id.clone()).run(conn)?.0,
                    false => None,
                };
                let work_of = |tree: &Worktree| Work {
                    name: names.get(&task.id).cloned().unwrap_or_else(|| short_id(&task.id)),
                    tree_id: WorkId::new(&tree.tree_id),
                    task_id: TaskId::new(&tree.task_id),
                    base: CommitId::new(&tree.base),
                    head: CommitId::new(&tree.head),
                    branch: tree.branch.clone(),
                    merged_tip: links
                        .0
                        .get(&tree.task_id)
                        .and_then(|link| link.merged_tip.as_ref().map(CommitId::new)),
                    ..Work::default()
                };
                let earlier = trees.iter().filter(|it| it.head != tree.head).map(work_of).collect();
                results.push(StoredResult {
                    work: Work { earlier, ..work_of(tree) },
                    base_branch: base_branch(inherited.as_ref().unwrap_or(&tree.base_name)).into(),
                    repair_ids: task_ids[own + 1..].to_vec(),
                    merge_ids: links.after(&task.id).cloned().collect(),
                    last_merge: tasks.get(last).filter(|_| links.is_step(last)).cloned(),
                    is_discarded: link.is_some_and(|link| link.discarded_at.is_some()),
                    discarded_at: link.and_then(|link| link.discarded_at),
                    is_held_back: links.is_held_back(&tree.task_id),
                    tree: tree.clone(),
                    task: task.clone(),
                    task_ids,
                });
            }
            results.sort_with(|a, b| a.task.created_at.total_cmp(&b.task.created_at));
            Ok(results)
        })
    })
}

/// Follows the base tasks of a task. Returns the name of the first one's base, and the ids of their trees, nearest first.
pub(crate) fn foundations(task_id: String) -> impl Query<Output = (Option<String>, Vec<String>)> {
    query("find the tasks that a task builds on", move |conn| {
        let (mut name, mut tree_ids, mut seen) = (None, Vec::new(), HashSet::new());
        let mut next = Some(task_id.clone());
        while let Some(id) = next.filter(|id| seen.insert(id.clone())) {
            let options =
                stored_settings(conn, &id)?.and_then(|it| it.worktree).unwrap_or_default();
            let tree = match base_worktree(id.clone()).run(conn)? {
                Some(tree) => Some(tree),
                None => latest_worktree(id.clone()).run(conn)?,
            };
            // A scheduled task finds its base only when it starts.
            let found = tree.as_ref().map(|tree| tree.base_name.clone());
            name = options.origin.map(|origin| origin.name).or(found).or(name);
            tree_ids.extend(tree.filter(|_| id != task_id).map(|tree| tree.tree_id));
            next = options.base_task;
        }
        Ok((name, tree_ids))
    })
}

/// Takes tasks out of the report.
#[derive(Debug, Clone)]
pub(crate) struct Discard {
    pub task_ids: Vec<String>,
    pub at: f64,
}

impl Operation for Discard {
    const NAME: &'static str = "discard a result";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        self.task_ids.iter().try_for_each(|id| {
            add_row(conn, id)?;
            diesel::update(members::table.filter(members::task_id.eq(id)))
                .set(members::discarded_id.eq(id))
                .execute(conn)?;
            let row = (dsl::discarded_at.eq(self.at), dsl::merged_tip.eq(None::<String>));
            diesel::update(dsl::leasehold_results.find(id)).set(row).execute(conn).map(drop)
        })
    }
}

/// Stores a merge or a revert on request. It counts as the retry of one that has failed.
#[derive(Debug, Clone)]
pub(crate) struct SubmitMerge {
    pub submit: Submit,
    pub failed: Option<String>,
    pub new_base: Option<NewBase>,
}

/// Gives a piece of work another base branch, for this merge and for all later turns.
#[derive(Debug, Clone)]
pub(crate) struct NewBase {
    pub work_id: WorkId,
    pub branch: String,
}

impl NewBase {
    fn store(&self, conn: &mut AnyConn) -> QueryResult<()> {
        let own = || trees::table.filter(trees::tree_id.eq(&*self.work_id));
        diesel::update(own()).set(trees::base_name.eq(&self.branch)).execute(conn)?;
        // The merged branch of the new base has never held it.
        let turns: Vec<String> = own().select(trees::task_id).load(conn)?;
        let links = dsl::leasehold_results.filter(dsl::task_id.eq_any(turns));
        diesel::update(links).set(dsl::merged_tip.eq(None::<String>)).execute(conn).map(drop)
    }
}

impl Operation for SubmitMerge {
    const NAME: &'static str = "submit a merge";
    type Output = ();

    fn evidence(&self, (): &()) -> Option<Evidence<'_>> {
        Some(Evidence::Run(&self.submit.id))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        self.new_base.iter().try_for_each(|base| base.store(conn))?;
        match find_task(self.failed.clone().unwrap_or_default()).run(conn)? {
            Some(failed) => self.submit.retry_of(conn, &failed.id, &[]).map(drop),
            None => self.submit.run(conn).map(drop),
        }
    }
}

/// Stores all of these merges, or none.
impl Operation for Vec<SubmitMerge> {
    const NAME: &'static str = "submit merges";
    type Output = ();

    fn evidence(&self, (): &()) -> Option<Evidence<'_>> {
        self.first()?.evidence(&())
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        self.iter().try_for_each(|merge| merge.run(conn))
    }
}

/// What the merge queue stores in the transaction of an outcome, so that no crash can drop a step.
#[derive(Debug, Clone, Default)]
pub(crate) struct Sequel {
    /// The limit of the merged branch.
    pub limit: String,
    /// The task that follows, if this one ends for this reason.
    pub next: Option<(ReasonCode, Submit)>,
    /// The new tip of the merged branch, and the ids of the tasks that it holds.
    pub merged: Option<(String, Vec<String>)>,
    /// The task that it has merged. Through it, workers find the branch, and keep it current.
    pub watched: Option<String>,
    pub discard: Option<Discard>,
    /// Whether the task gets no merge, because it needs attention.
    pub is_held_back: bool,
    /// Why the limit closes.
    pub closes: Option<String>,
}

impl Sequel {
    /// The keys that its transaction must lock first.
    pub(super) fn keys(&self) -> impl Iterator<Item = &str> {
        let session = self.next.iter().filter_map(|(_, next)| next.settings.reply_to());
        session.chain([&*self.limit])
    }

    pub(super) fn store(
        &self,
        conn: &mut AnyConn,
        task_id: &str,
        status: Status,
    ) -> QueryResult<()> {
        use schedule_runs::dsl as runs;
        if let Some((tip, ids)) = &self.merged {
            for chunk in ids.chunks(CHUNK) {
                let rows = || dsl::leasehold_results.filter(dsl::task_id.eq_any(chunk));
                let known: Vec<String> = rows().select(dsl::task_id).load(conn)?;
                chunk
                    .iter()
                    .filter(|id| !known.contains(id))
                    .try_for_each(|id| add_row(conn, id))?;
                // A discard may have come between a request and its merge.
                let row = (dsl::merged_tip.eq(tip), dsl::discarded_at.eq(None::<f64>));
                diesel::update(rows()).set(row).execute(conn)?;
            }
        }
        if let Some(id) = &self.watched {
            diesel::update(dsl::leasehold_results.find(id))
                .set(dsl::examined_tips.eq(""))
                .execute(conn)?;
        }
        if self.is_held_back {
            add_row(conn, task_id)?;
            diesel::update(dsl::leasehold_results.find(task_id))
                .set(dsl::next_id.eq(task_id))
                .execute(conn)?;
        }
        self.discard.iter().try_for_each(|discard| discard.run(conn))?;
        if let Some(why) = self.closes.as_ref().filter(|_| !status.is_terminal()) {
            close(conn, std::slice::from_ref(&self.limit), UNTIL_OPENED, why)?;
        }
        let ended =
            runs::schedule_runs.find(task_id).select((runs::status_reason_code, runs::queued_at));
        let (code, place): (Option<String>, Option<f64>) = ended.first(conn)?;
        if let Some((wanted, submit)) = &self.next
            && code.as_deref() == Some(wanted.as_str())
            && super::tasks::requested_cancel(conn, task_id)?.is_none()
        {
            let failed = (status != Status::Completed).then(|| task_id.into());
            SubmitMerge { submit: submit.clone(), failed, new_base: None }.run(conn)?;
            // It keeps the task's position, so that a long queue cannot starve it.
            diesel::update(runs::schedule_runs.find(&submit.id))
                .set(runs::queued_at.eq(place))
                .execute(conn)?;
        }
        Ok(())
    }
}
