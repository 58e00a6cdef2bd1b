//! The lineage of a task: the first run of some work, and all of its retries. The latest retry stands for all of them.
//!
//! `chain_parent_id` links a retry to its task. When either is removed, `leasehold_lineage` keeps the link, so removing
//! tasks never changes what a later retry does.

use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};

use diesel::dsl::exists;

use crate::domain::status::Status;
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::fragments::{Condition, IDS_PER_STATEMENT, Kept};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_dependencies, leasehold_lineage, schedule_runs};
use crate::store::sets::Ids;

/// A longer lineage is kept for good, since reading it would hold up other writers.
const MAX_FORGOTTEN: usize = 200;

/// One task of a lineage.
#[derive(Debug, Clone)]
pub(super) struct Member {
    pub id: String,
    pub status: String,
    pub is_removed: bool,
    pub created_at: f64,
    is_retried: bool,
}

/// Tasks by their ids, each with the ids of its parent and its retries.
#[derive(Default)]
struct Links(HashMap<String, (Option<Member>, Vec<String>)>);

impl Links {
    /// Reads these tasks from both tables. Returns their neighbours that are not read yet.
    fn read(&mut self, conn: &mut AnyConn, task_ids: Vec<String>) -> QueryResult<Vec<String>> {
        use leasehold_lineage::dsl as saved;
        use schedule_runs::dsl as runs;
        type Row = (String, Option<String>, f64, Option<String>);
        let ids = Ids::new(conn, &task_ids);
        self.0.extend(task_ids.into_iter().map(|id| (id, Default::default())));
        let removed = saved::leasehold_lineage;
        let stored = (runs::id, runs::chain_parent_id, runs::created_at, runs::status.nullable());
        let stored = runs::schedule_runs.select(stored);
        let mut neighbours = Vec::new();
        // A stored task comes last, and so replaces its saved link.
        for (rows, is_removed) in [
            (Kept(removed.filter(ids.have("task_id"))).load::<Row>(conn)?, true),
            (Kept(stored.filter(ids.have("id"))).load(conn)?, false),
        ] {
            for (id, parent, created_at, status) in rows {
                let Some((member, linked)) = self.0.get_mut(&id) else { continue };
                let status = status.unwrap_or_default();
                *member = Some(Member { id, status, is_removed, created_at, is_retried: false });
                linked.extend(parent.clone());
                neighbours.extend(parent);
            }
        }
        let mut retries: Vec<Row> = Kept(removed.filter(ids.have("parent_id"))).load(conn)?;
        retries.extend(Kept(stored.filter(ids.have("chain_parent_id"))).load::<Row>(conn)?);
        for (id, parent, ..) in retries {
            let Some((member, linked)) = parent.and_then(|id| self.0.get_mut(&id)) else {
                continue;
            };
            member.iter_mut().for_each(|member| member.is_retried = true);
            linked.push(id.clone());
            neighbours.push(id);
        }
        neighbours.retain(|id| !self.0.contains_key(id));
        Ok(neighbours)
    }

    fn lineage(&self, id: &str) -> Vec<Member> {
        let (mut members, mut open, mut seen) = (Vec::new(), vec![id], HashSet::from([id]));
        while let Some((member, linked)) = open.pop().and_then(|id| self.0.get(id)) {
            members.extend(member.clone());
            open.extend(linked.iter().map(String::as_str).filter(|id| seen.insert(id)));
        }
        members
    }
}

/// Reads the lineage of each task. It is empty for a removed task that had no retries.
pub(super) fn lineages(conn: &mut AnyConn, task_ids: &[String]) -> QueryResult<Vec<Vec<Member>>> {
    let (mut links, mut open) = (Links::default(), task_ids.to_vec());
    while !open.is_empty() {
        open = links.read(conn, open)?;
    }
    Ok(task_ids.iter().map(|id| links.lineage(id)).collect())
}

/// Returns those of the tasks that are retries. It is much cheaper than reading their lineages.
pub(super) fn retries_among(conn: &mut AnyConn, task_ids: &[String]) -> QueryResult<Vec<String>> {
    let ids = Ids::new(conn, task_ids);
    let stored = schedule_runs::table.select(schedule_runs::id).filter(ids.have("id"));
    // The cast keeps the planner from scanning the index of all retries.
    let stored = stored.filter(Condition("CAST(chain_parent_id AS TEXT) IS NOT NULL"));
    let saved = leasehold_lineage::table.select(leasehold_lineage::task_id);
    let mut found: Vec<String> = Kept(stored).load(conn)?;
    found.extend(Kept(saved.filter(ids.have("task_id"))).load::<String>(conn)?);
    Ok(found)
}

/// As [`lineages`], for one task.
pub(super) fn lineage(conn: &mut AnyConn, id: &str) -> QueryResult<Vec<Member>> {
    Ok(lineages(conn, &[id.to_owned()])?.concat())
}

/// Returns the newest member that has completed and is still stored.
pub(super) fn last_completed(members: &[Member]) -> Option<&Member> {
    let is_completed = |it: &&Member| !it.is_removed && it.status == Status::Completed.as_str();
    members.iter().filter(is_completed).max_by(|a, b| a.created_at.total_cmp(&b.created_at))
}

/// Returns the member that stands for a lineage. The links decide before the times do, since clocks differ between hosts.
pub(super) fn latest(members: &[Member]) -> Option<&Member> {
    let last = members.iter().filter(|member| !member.is_retried);
    last.max_by(|a, b| a.created_at.total_cmp(&b.created_at).then_with(|| a.id.cmp(&b.id)))
}

/// Finds the id of the task that stands for this one: its latest retry, or itself.
pub(crate) fn latest_retry(id: String) -> impl Query<Output = Option<String>> {
    query("find the latest retry of a task", move |conn| {
        Ok(latest(&lineage(conn, &id)?).map(|member| member.id.clone()))
    })
}

/// Matches the rows of `schedule_runs` that have no retry, not even a removed one.
pub(super) const NOT_RETRIED: &str = "NOT EXISTS (SELECT 1 FROM schedule_runs AS child WHERE child.chain_parent_id = schedule_runs.id) \
     AND NOT EXISTS (SELECT 1 FROM leasehold_lineage WHERE parent_id = schedule_runs.id)";

/// Finds those of these tasks that have a retry, perhaps a removed one, or are gone.
pub(crate) fn retried_among(task_ids: Vec<String>) -> impl Query<Output = HashSet<String>> {
    query("check which tasks were retried", move |conn| {
        let not_retried = Condition(NOT_RETRIED);
        let mut retried: HashSet<String> = task_ids.iter().cloned().collect();
        let ids = Ids::new(conn, &task_ids);
        let rows = schedule_runs::table.filter(ids.have("id")).filter(not_retried);
        for id in Kept(rows.select(schedule_runs::id)).load::<String>(conn)? {
            retried.remove(&id);
        }
        Ok(retried)
    })
}

/// Saves the links of tasks that are about to be removed. Returns the tasks whose lineages may then be unused: those of
/// them that have links, and linked tasks that they depend on.
pub(super) fn keep(conn: &mut AnyConn, task_ids: &[String]) -> QueryResult<Vec<String>> {
    use leasehold_lineage::dsl;
    use schedule_runs::dsl as runs;
    type Link = (String, Option<String>, f64, String);
    let links = runs::schedule_runs.select((
        runs::id,
        runs::chain_parent_id,
        runs::created_at,
        runs::status,
    ));
    let removed: Vec<Link> = links.filter(runs::id.eq_any(task_ids)).load(conn)?;
    let retries: Vec<Link> = links.filter(runs::chain_parent_id.eq_any(task_ids)).load(conn)?;
    let saved: Vec<(String, Option<String>)> = dsl::leasehold_lineage
        .select((dsl::task_id, dsl::parent_id))
        .filter(dsl::task_id.eq_any(task_ids).or(dsl::parent_id.eq_any(task_ids)))
        .load(conn)?;
    let mut linked: HashSet<String> = retries.iter().filter_map(|link| link.1.clone()).collect();
    linked.extend(saved.into_iter().flat_map(|(id, parent)| parent.into_iter().chain([id])));

    let mut rows = BTreeMap::new();
    rows.extend(retries.into_iter().map(|(id, parent, at, _)| (id, (parent, at, None))));
    let mut related = Vec::new();
    for (id, parent, at, status) in removed {
        if parent.is_some() || linked.contains(&id) {
            related.push(id.clone());
            rows.insert(id, (parent, at, Some(status)));
        }
    }
    for (id, (parent, created_at, ended_as)) in &rows {
        let row = (
            dsl::task_id.eq(id),
            dsl::parent_id.eq(parent),
            dsl::created_at.eq(created_at),
            dsl::ended_as.eq(ended_as),
        );
        on!(&mut *conn, c => {
            let insert = diesel::insert_into(dsl::leasehold_lineage).values(row);
            insert.on_conflict(dsl::task_id).do_update().set(dsl::ended_as.eq(ended_as)).execute(c)
        })?;
    }
    let awaited = leasehold_dependencies::table
        .inner_join(dsl::leasehold_lineage.on(dsl::task_id.eq(leasehold_dependencies::after_id)))
        .filter(leasehold_dependencies::task_id.eq_any(task_ids))
        .select(dsl::task_id);
    related.extend(awaited.load::<String>(conn)?);
    Ok(related)
}

/// Deletes the lineages of these removed tasks, if no task belongs to them or depends on them any more.
pub(super) fn forget_unused(conn: &mut AnyConn, removed: Vec<String>) -> QueryResult<()> {
    let (mut needed, mut unused) = (HashSet::new(), HashSet::new());
    for id in removed {
        if needed.contains(&id) || unused.contains(&id) {
            continue;
        }
        let (mut seen, mut open) = (HashSet::from([id.clone()]), VecDeque::from([id]));
        let mut is_needed = false;
        while !is_needed && let Some(id) = open.pop_front() {
            let mut links = Links::default();
            let neighbours = links.read(conn, vec![id.clone()])?;
            let found = links.0.remove(&id).and_then(|(member, _)| member);
            let edges =
                leasehold_dependencies::table.filter(leasehold_dependencies::after_id.eq(&id));
            is_needed = seen.len() > MAX_FORGOTTEN
                || needed.contains(&id)
                || found.is_some_and(|member| !member.is_removed)
                || diesel::select(exists(edges)).get_result::<bool>(conn)?;
            open.extend(neighbours.into_iter().filter(|id| seen.insert(id.clone())));
        }
        if is_needed { needed.extend(seen) } else { unused.extend(seen) }
    }
    for ids in Vec::from_iter(unused).chunks(IDS_PER_STATEMENT) {
        let rows = leasehold_lineage::table.filter(leasehold_lineage::task_id.eq_any(ids));
        diesel::delete(rows).execute(conn)?;
    }
    Ok(())
}
