//! The tasks that a retry affects, and what becomes of each.

use std::collections::{HashMap, HashSet, VecDeque};

use crate::domain::reason::ReasonCode;
use crate::domain::status::Status;
use crate::store::engine::AnyConn;
use crate::store::fragments::Kept;
use crate::store::ops::batches::{batch_row, has_status};
use crate::store::ops::dependencies::{After, Edges, dependents, unmet};
use crate::store::ops::lineage::{Member, latest, lineage, lineages};
use crate::store::ops::tasks::load_locked;
use crate::store::prelude::*;
use crate::store::schema::schedule_runs;
use crate::store::sets::Ids;

/// Why a task cannot run again.
#[derive(Debug, Clone, PartialEq)]
pub enum Obstacle {
    /// The caller could not build a new task from it.
    NoCopy,
    /// This dependency has ended without completing. It has no status if it was removed.
    Failed(String, Option<Status>),
    /// This dependency is left out too.
    LeftOut(String),
    /// It would have to wait for a task that waits for it.
    Cycle,
    /// It has been retried as this task meanwhile.
    Superseded(String),
    /// It has been removed meanwhile.
    Removed,
}

/// A task to retry, or one of its dependents.
#[derive(Debug)]
pub(super) struct Node {
    pub id: String,
    /// Whether it still waits, and so needs no new task.
    pub is_waiting: bool,
    pub lineage: Vec<Member>,
}

/// What becomes of a node.
#[derive(Debug, Clone)]
pub(super) enum Step {
    /// Its new task is stored, with these dependencies.
    Copy(Vec<After>),
    KeepWaiting,
    Leave(Obstacle),
}

/// Tasks to retry and their dependents.
#[derive(Debug, Default)]
pub(super) struct Graph {
    pub nodes: Vec<Node>,
    /// The node for each member of a lineage.
    index: HashMap<String, usize>,
}

impl Graph {
    pub fn add(&mut self, node: Node) {
        for member in &node.lineage {
            self.index.entry(member.id.clone()).or_insert(self.nodes.len());
        }
        self.nodes.push(node);
    }

    /// Adds all tasks that need the nodes to complete, and that still wait or were cancelled for a dependency.
    ///
    /// With `lock`, each is locked before its own dependents are read. A worker that is cancelling them one after the other
    /// then stops at the first that this transaction holds.
    pub fn add_dependents(&mut self, conn: &mut AnyConn, lock: bool) -> QueryResult<()> {
        let (mut next, mut seen) = (0, HashSet::new());
        while next < self.nodes.len() {
            let members = self.nodes[next..].iter().flat_map(|node| &node.lineage);
            let mut edges = dependents(conn, members.map(|member| &member.id))?;
            next = self.nodes.len();
            edges.retain(|edge| {
                edge.must_complete != 0
                    && follows(&edge.status, edge.reason_code.as_deref()).is_some()
                    && !self.index.contains_key(&edge.task_id)
                    && seen.insert(edge.task_id.clone())
            });
            let ids: Vec<String> = edges.into_iter().map(|edge| edge.task_id).collect();
            if ids.is_empty() {
                break;
            }
            let followers = followers_among(conn, &ids, lock)?;
            let lineages = lineages(conn, &ids)?;
            for (id, lineage) in ids.into_iter().zip(lineages) {
                let Some(&is_waiting) = followers.get(&id) else { continue };
                let is_latest = latest(&lineage).is_some_and(|latest| latest.id == id);
                if (is_waiting || is_latest) && !self.index.contains_key(&id) {
                    self.add(Node { id, is_waiting, lineage });
                }
            }
        }
        Ok(())
    }

    /// Decides about each node, and returns them with the dependencies first. `new_id` returns the id of a task's copy.
    pub fn plan<'a>(
        &self,
        conn: &mut AnyConn,
        new_id: impl Fn(&str) -> Option<&'a str>,
    ) -> QueryResult<Vec<(&Node, Step)>> {
        let mut edges = Vec::with_capacity(self.nodes.len());
        let mut all_unmet = unmet(conn, self.nodes.iter().map(|node| &node.id))?;
        for (at, node) in self.nodes.iter().enumerate() {
            let mut unmet = all_unmet.remove(&node.id).unwrap_or_default();
            unmet.retain(|(after, _)| self.index.get(&after.task_id) != Some(&at));
            edges.push(unmet);
        }
        let order = self.order(&edges);
        let mut steps: Vec<Option<Step>> = vec![None; self.nodes.len()];
        let mut outside = HashMap::new();
        for &at in &order {
            let node = &self.nodes[at];
            let (mut after, mut obstacle) = (Vec::new(), None);
            for (After { task_id, must_complete }, ended_as) in &edges[at] {
                let awaited = match self.index.get(task_id) {
                    Some(&other) => inside(&self.nodes[other], steps[other].as_ref(), &new_id),
                    // A worker goes by the row of a waiting task, whatever has become of the dependency since.
                    None if node.is_waiting => match ended_as {
                        Some(end) => Err(Obstacle::Failed(task_id.clone(), Status::parse(end))),
                        None => Ok(None),
                    },
                    None => match outside.get(task_id) {
                        Some(known) => Result::clone(known),
                        None => {
                            let found = awaited_outside(conn, task_id)?;
                            outside.insert(task_id, found.clone());
                            found
                        }
                    },
                };
                let must_complete = *must_complete;
                match awaited {
                    Ok(id) => after.extend(id.map(|task_id| After { task_id, must_complete })),
                    Err(found) if must_complete => obstacle = obstacle.or(Some(found)),
                    // Any end will do. The edge stays, since the dependency may still wait, or be retried later.
                    Err(Obstacle::LeftOut(task_id) | Obstacle::Failed(task_id, _)) => {
                        after.push(After { task_id, must_complete });
                    }
                    Err(_) => {}
                }
            }
            steps[at] = Some(match obstacle {
                Some(obstacle) => Step::Leave(obstacle),
                None if node.is_waiting => Step::KeepWaiting,
                None if new_id(&node.id).is_none() => Step::Leave(Obstacle::NoCopy),
                None => Step::Copy(after),
            });
        }
        Ok(order.into_iter().filter_map(|at| Some((&self.nodes[at], steps[at].take()?))).collect())
    }

    /// Sorts the nodes topologically.
    fn order(&self, edges: &[Edges]) -> Vec<usize> {
        let count = self.nodes.len();
        // For each node, how many of its dependencies have no place yet: all, and those that must complete.
        let (mut open, mut required) = (vec![0usize; count], vec![0usize; count]);
        let mut behind = vec![Vec::new(); count];
        for (at, edges) in edges.iter().enumerate() {
            for (after, _) in edges {
                let Some(&other) = self.index.get(&after.task_id) else { continue };
                open[at] += 1;
                required[at] += usize::from(after.must_complete);
                behind[other].push((at, after.must_complete));
            }
        }
        let mut ready: VecDeque<usize> = (0..count).filter(|at| open[*at] == 0).collect();
        let (mut order, mut is_placed) = (Vec::with_capacity(count), vec![false; count]);
        // Lineages can wait for each other although tasks cannot: the retry of a reply waits for later replies. Such a
        // cycle is opened where it only orders tasks.
        while let Some(at) = ready
            .pop_front()
            .or_else(|| (0..count).filter(|at| !is_placed[*at]).min_by_key(|at| required[*at]))
        {
            is_placed[at] = true;
            order.push(at);
            for &(next, must_complete) in &behind[at] {
                open[next] -= 1;
                required[next] -= usize::from(must_complete);
                if open[next] == 0 && !is_placed[next] {
                    ready.push_back(next);
                }
            }
        }
        order
    }
}

/// The task to wait for in place of a dependency, if any, or why the dependency will never complete.
type Awaited = Result<Option<String>, Obstacle>;

fn inside<'a>(
    node: &Node,
    step: Option<&Step>,
    new_id: impl Fn(&str) -> Option<&'a str>,
) -> Awaited {
    match step {
        Some(Step::Copy(_)) => Ok(new_id(&node.id).map(str::to_owned)),
        Some(Step::KeepWaiting) => Ok(Some(node.id.clone())),
        Some(Step::Leave(_)) => Err(Obstacle::LeftOut(node.id.clone())),
        None => Err(Obstacle::Cycle),
    }
}

/// Resolves a dependency that has not completed and is no node: its latest retry counts.
fn awaited_outside(conn: &mut AnyConn, id: &str) -> QueryResult<Awaited> {
    let lineage = lineage(conn, id)?;
    let Some(latest) = latest(&lineage) else { return awaited_batch(conn, id) };
    Ok(match Status::parse(&latest.status) {
        Some(Status::Completed) => Ok(None),
        Some(status) if status.is_terminal() && !latest.is_removed => {
            Err(Obstacle::Failed(latest.id.clone(), Some(status)))
        }
        _ if latest.is_removed => Err(Obstacle::Failed(latest.id.clone(), None)),
        _ => Ok(Some(latest.id.clone())),
    })
}

/// Resolves a dependency that is no task: it is a batch, or was removed.
fn awaited_batch(conn: &mut AnyConn, id: &str) -> QueryResult<Awaited> {
    if batch_row(conn, id)?.is_none() {
        return Ok(Err(Obstacle::Failed(id.into(), None)));
    }
    for status in [Status::Failed, Status::TimedOut, Status::Cancelled, Status::Skipped] {
        if has_status(conn, id, &[status])? {
            return Ok(Err(Obstacle::Failed(id.into(), Some(status))));
        }
    }
    Ok(Ok(Some(id.into())))
}

/// Returns whether a dependent still waits, or nothing if a retry of its dependency does not concern it.
fn follows(status: &str, reason_code: Option<&str>) -> Option<bool> {
    match Status::parse(status)? {
        Status::WaitingDependency => Some(true),
        Status::Cancelled if reason_code == Some(ReasonCode::AFTER_FAILED.as_str()) => Some(false),
        _ => None,
    }
}

/// Returns what [`follows`] says of each task, unless a retry does not concern it.
fn followers_among(
    conn: &mut AnyConn,
    task_ids: &[String],
    lock: bool,
) -> QueryResult<HashMap<String, bool>> {
    use schedule_runs::dsl;
    let ids = Ids::new(conn, task_ids);
    let rows = dsl::schedule_runs.select((dsl::id, dsl::status, dsl::status_reason_code));
    let rows = rows.filter(ids.have("id"));
    let rows: Vec<(String, String, Option<String>)> =
        if lock { load_locked!(conn, rows) } else { Kept(rows).load(conn) }?;
    let follower = |(id, status, code): (_, String, Option<String>)| {
        Some((id, follows(&status, code.as_deref())?))
    };
    Ok(rows.into_iter().filter_map(follower).collect())
}
