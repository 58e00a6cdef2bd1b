//! Retrying tasks together with their dependents.
//!
//! The client reads the [candidates](retry_candidates) and prepares a copy of each, also of those that still wait.
//! [`RetryTasks`] decides under locks which copies are needed, so it does not matter how far a worker has got with
//! cancelling the dependents in between.

mod graph;

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

pub use graph::Obstacle;
use graph::{Graph, Node, Step};

use super::Operation;
use super::batches::reopen;
use super::dependencies::{After, Dependent, stranded_by, unended, wait_for_retry};
use super::lineage::{latest, lineages};
use super::schedules::open_tasks;
use super::submits::{Submit, Submitted, insert_retries};
use super::submitters::shared_submitters;
use super::tasks::{SettingsRow, StoredSettings, locked_status, locked_statuses, tasks_with_ids};
use crate::domain::QueueTime;
use crate::domain::erased::Sort;
use crate::domain::schedule::ScheduledTask;
use crate::domain::settings::When;
use crate::domain::status::Status;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Evidence, Query, query, with_large_cache};
use crate::store::fragments::Kept;
use crate::store::prelude::*;
use crate::store::rows::Run;
use crate::store::schema::{leasehold_schedules, leasehold_tasks};
use crate::store::sets::Ids;

/// A task that a retry may have to copy.
#[derive(Debug)]
pub(crate) struct Candidate {
    pub task: Run,
    pub stored: Option<StoredSettings>,
    pub submitter: Option<String>,
    /// The times and the priority as the user set them. The times may have passed.
    pub when: When,
    /// The latest retry of the same work, which may be this task.
    pub latest_id: String,
    pub is_latest_unfinished: bool,
}

/// Reads these tasks and the dependents that a retry of them concerns, oldest first.
pub(crate) fn retry_candidates(task_ids: Vec<String>) -> impl Query<Output = Vec<Candidate>> {
    let read = move |conn: &mut AnyConn| {
        let mut graph = Graph::default();
        for (id, lineage) in task_ids.iter().zip(lineages(conn, &task_ids)?) {
            graph.add(Node { id: id.clone(), is_waiting: false, lineage });
        }
        graph.add_dependents(conn, false)?;
        let nodes: HashMap<&String, &Node> = graph.nodes.iter().map(|it| (&it.id, it)).collect();
        let ids: Vec<String> = graph.nodes.iter().map(|node| node.id.clone()).collect();
        let mut rows = rows_beside(conn, &ids)?;
        let unsigned =
            ids.iter().filter(|id| rows.get(*id).is_none_or(|(_, (.., by))| by.is_none()));
        let mut shared = shared_submitters(conn, unsigned.collect())?;
        let mut candidates = Vec::with_capacity(ids.len());
        for task in tasks_with_ids(ids).run(conn)? {
            let latest = nodes.get(&task.id).and_then(|node| latest(&node.lineage));
            let status = latest.and_then(|latest| Status::parse(&latest.status));
            let (settings, beside) = rows.remove(&task.id).unzip();
            let (stored, (not_before, not_after, submitter)) =
                (settings.map(SettingsRow::read), beside.unwrap_or_default());
            candidates.push(Candidate {
                when: when_of(&task, stored.as_ref(), not_before, not_after),
                stored,
                submitter: submitter.or_else(|| shared.remove(&task.id)),
                latest_id: latest.map_or(&task.id, |latest| &latest.id).clone(),
                is_latest_unfinished: !status.is_some_and(Status::is_terminal),
                task,
            });
        }
        // The tasks of a batch have the same time, and their ids are in order.
        candidates.sort_with(|Candidate { task: a, .. }, Candidate { task: b, .. }| {
            a.created_at.total_cmp(&b.created_at).then_with(|| a.id.cmp(&b.id))
        });
        Ok(candidates)
    };
    query("read the tasks to retry", move |conn| with_large_cache(conn, &read))
}

/// The start time, the expiry and the submitter.
type Beside = (Option<f64>, Option<f64>, Option<String>);

fn rows_beside(
    conn: &mut AnyConn,
    task_ids: &[String],
) -> QueryResult<HashMap<String, (SettingsRow, Beside)>> {
    use leasehold_tasks::dsl;
    let ids = Ids::new(conn, task_ids);
    let columns = (SettingsRow::columns(), (dsl::not_before, dsl::not_after, dsl::submitter));
    let rows = dsl::leasehold_tasks.select((dsl::task_id, columns)).filter(ids.have("task_id"));
    Ok(Kept(rows).load(conn)?.into_iter().collect())
}

fn when_of(
    task: &Run,
    stored: Option<&StoredSettings>,
    not_before: Option<f64>,
    not_after: Option<f64>,
) -> When {
    let (wake_at, expires_at) = stored.map(|it| (it.wake_at, it.expires_at)).unwrap_or_default();
    // After an attempt, the wake time is the end of a backoff.
    let start = wake_at.filter(|at| *at > 0.0).or(not_before).filter(|_| task.lease_attempts == 0);
    let priority = task.queued_at.map_or(0, |at| QueueTime(at).priority(task.created_at));
    When { not_before: start, expires: expires_at.or(not_after), priority }
}

/// An ended task that the user wants to retry.
#[derive(Debug, Clone)]
pub struct Root {
    /// The id of the task.
    pub id: String,
    /// Whether nothing is retried unless this task is.
    pub is_required: bool,
    /// The task is left out unless this is still the latest of its lineage.
    pub latest_id: Option<String>,
}

/// Retries tasks. Dependents that were cancelled because of them are retried too, and those that still wait then wait for the
/// retries.
#[derive(Debug, Clone)]
pub struct RetryTasks {
    /// The tasks that the user has named.
    pub roots: Vec<Root>,
    /// The copy of each candidate, by the candidate's id, if one could be built. Only a single root may have a key.
    pub copies: Arc<HashMap<String, Option<Submit>>>,
    /// When, in Unix seconds.
    pub at: f64,
}

/// What became of a task.
#[derive(Debug, Clone, PartialEq)]
pub enum Fate {
    /// Its copy was submitted.
    Copied(Submitted),
    /// It had not been cancelled yet, and waits for the retry.
    Waiting,
    /// It cannot be retried.
    LeftOut(Obstacle),
}

/// The result of [`RetryTasks`].
#[derive(Debug, Clone, PartialEq)]
pub enum RetriedTasks {
    /// What became of each root and dependent.
    Done(Vec<(String, Fate)>),
    /// This required root cannot be retried. Nothing was written.
    Refused(String, Obstacle),
    /// A dependent is no candidate, since it was submitted later. Nothing was written.
    Outdated,
}

impl Operation for RetryTasks {
    const NAME: &'static str = "retry tasks";
    type Output = RetriedTasks;

    fn evidence(&self, output: &RetriedTasks) -> Option<Evidence<'_>> {
        let RetriedTasks::Done(fates) = output else { return None };
        let (id, _) = fates.iter().find(|(_, fate)| *fate == Fate::Copied(Submitted::New))?;
        Some(Evidence::Run(&self.copy(id)?.id))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<RetriedTasks> {
        with_large_cache(conn, |conn| self.retry(conn))
    }
}

impl RetryTasks {
    fn retry(&self, conn: &mut AnyConn) -> QueryResult<RetriedTasks> {
        let (mut graph, mut fates) = self.lock_roots(conn)?;
        graph.add_dependents(conn, true)?;
        if graph.nodes.iter().any(|node| !node.is_waiting && !self.copies.contains_key(&node.id)) {
            return Ok(RetriedTasks::Outdated);
        }
        let mut copied = Vec::new();
        for (node, step) in graph.plan(conn, |id| Some(self.copy(id)?.id.as_str()))? {
            match step {
                Step::Copy(after) => {
                    copied.extend(self.copy(&node.id).map(|copy| (node, copy, after)))
                }
                Step::KeepWaiting => fates.push((node.id.clone(), Fate::Waiting)),
                Step::Leave(obstacle) => fates.push((node.id.clone(), Fate::LeftOut(obstacle))),
            }
        }
        let required: HashSet<&String> =
            self.roots.iter().filter(|root| root.is_required).map(|root| &root.id).collect();
        for (id, fate) in fates.iter().filter(|(id, _)| required.contains(id)) {
            if let Fate::LeftOut(obstacle) = fate {
                return Ok(RetriedTasks::Refused(id.clone(), obstacle.clone()));
            }
        }

        let schedules: HashSet<String> = leasehold_schedules::table
            .select(leasehold_schedules::name)
            .load(conn)?
            .into_iter()
            .collect();
        // Only dependencies that a retry has added can close a cycle: the caller's, and those that order replies and firings.
        let (mut may_cycle, mut ordinary) = (false, Vec::new());
        for (node, copy, after) in &copied {
            let schedule = copy.settings.name.as_deref().filter(|name| schedules.contains(*name));
            if schedule.is_some() || !copy.is_ordinary() {
                // It may wait for them.
                insert_retries(conn, &std::mem::take(&mut ordinary))?;
            }
            let firings = match schedule {
                Some(name) => open_firings(conn, name, node, copy)?,
                None => None,
            };
            let more: Vec<&After> = copy.after.iter().chain(firings.iter().flatten()).collect();
            may_cycle |= !more.is_empty()
                || copy.settings.reply_to().is_some()
                || after.iter().any(|after| !after.must_complete);
            let after = merged(after.iter().chain(more));
            let submitted = if schedule.is_none() && copy.is_ordinary() {
                ordinary.push((node.id.as_str(), *copy, after));
                Submitted::New
            } else {
                copy.retry_of(conn, &node.id, &after)?
            };
            if submitted != Submitted::New {
                // Only the single root has a key, and it comes first.
                return Ok(RetriedTasks::Done(vec![(node.id.clone(), Fate::Copied(submitted))]));
            }
            if let (Some(name), Some(_)) = (schedule, firings) {
                let last = leasehold_schedules::last_task_id.eq(&copy.id);
                diesel::update(leasehold_schedules::table.find(name)).set(last).execute(conn)?;
            }
            fates.push((node.id.clone(), Fate::Copied(submitted)));
        }
        insert_retries(conn, &ordinary)?;
        let mut batches = BTreeMap::<&String, Vec<&str>>::new();
        for (_, copy, _) in &copied {
            copy.settings.batch.iter().for_each(|id| batches.entry(id).or_default().push(&copy.id));
        }
        for (batch, retry_ids) in batches {
            reopen(conn, batch, &retry_ids, self.at)?;
        }
        let members = copied.iter().flat_map(|(node, ..)| &node.lineage);
        let stranded = stranded_by(conn, members.map(|member| &member.id))?;
        for (node, copy, _) in &copied {
            let edges = node.lineage.iter().filter_map(|member| stranded.get(&member.id));
            for id in self.redirect(conn, edges.flatten().collect(), &copy.id, may_cycle)? {
                fates.retain(|(other, _)| *other != id);
                fates.push((id, Fate::LeftOut(Obstacle::Cycle)));
            }
        }
        Ok(RetriedTasks::Done(fates))
    }

    fn copy(&self, id: &str) -> Option<&Submit> {
        self.copies.get(id)?.as_ref()
    }

    /// Returns a graph of the roots that can still be retried, and the fates of the others.
    fn lock_roots(&self, conn: &mut AnyConn) -> QueryResult<(Graph, Vec<(String, Fate)>)> {
        let (mut graph, mut fates) = (Graph::default(), Vec::new());
        let ids: Vec<String> = self.roots.iter().map(|root| root.id.clone()).collect();
        // The lock makes a second retry wait, and keeps the task from being removed.
        let stored = locked_statuses(conn, &ids)?;
        for (root, lineage) in self.roots.iter().zip(lineages(conn, &ids)?) {
            let id = root.id.clone();
            if !stored.contains_key(&id) {
                fates.push((id, Fate::LeftOut(Obstacle::Removed)));
                continue;
            }
            match latest(&lineage).zip(root.latest_id.as_ref()) {
                Some((latest, expected)) if latest.id != *expected => {
                    fates.push((id, Fate::LeftOut(Obstacle::Superseded(latest.id.clone()))));
                }
                _ => graph.add(Node { id, is_waiting: false, lineage }),
            }
        }
        Ok((graph, fates))
    }

    /// Makes the tasks that still wait for a node wait for its retry. Returns those that need the retry but cannot wait for
    /// it, because it waits for them.
    fn redirect(
        &self,
        conn: &mut AnyConn,
        stranded: Vec<&Dependent>,
        retry_id: &str,
        may_cycle: bool,
    ) -> QueryResult<Vec<String>> {
        let mut cyclic = Vec::new();
        let upstream = match may_cycle && !stranded.is_empty() {
            true => upstream(conn, retry_id)?,
            false => HashSet::new(),
        };
        for Dependent { task_id, after_id, must_complete, .. } in stranded {
            if task_id != retry_id && !upstream.contains(task_id) {
                wait_for_retry(conn, task_id, after_id, retry_id, self.at)?;
            } else if *must_complete != 0 {
                cyclic.push(task_id.clone());
            }
        }
        Ok(cyclic)
    }
}

/// Returns all unfinished tasks that a task waits for, directly or through others.
fn upstream(conn: &mut AnyConn, id: &str) -> QueryResult<HashSet<String>> {
    let (mut seen, mut open) = (HashSet::new(), vec![id.to_owned()]);
    while let Some(id) = open.pop() {
        open.extend(unended(conn, &id)?.into_iter().filter(|id| seen.insert(id.clone())));
    }
    Ok(seen)
}

/// If the retried task is a firing of the schedule with its name, returns the unfinished firings. The retry waits for them and
/// becomes the schedule's last task, so that the overlap rule covers it.
fn open_firings(
    conn: &mut AnyConn,
    name: &str,
    node: &Node,
    copy: &Submit,
) -> QueryResult<Option<Vec<After>>> {
    use leasehold_schedules::dsl;
    let schedule = dsl::leasehold_schedules.find(name);
    // This locks the row against a firing.
    diesel::update(schedule).set(dsl::next_at.eq(dsl::next_at)).execute(conn)?;
    let row: Option<(JsonText, f64, Option<String>)> =
        schedule.select((dsl::task, dsl::next_at, dsl::last_task_id)).first(conn).optional()?;
    let Some((task, next_at, Some(last))) = row else { return Ok(None) };
    // Any task may have the name of a schedule.
    let is_same = |task: ScheduledTask| {
        task.spec.action_kind == copy.spec.action_kind && task.spec.args == copy.spec.args
    };
    let is_firing = node.lineage.iter().any(|member| member.id == last)
        || serde_json::from_str(&task.0).is_ok_and(is_same);
    // A retry that was put off must not hold up the firings before it.
    if !is_firing || copy.settings.when.not_before.is_some_and(|start| start >= next_at) {
        return Ok(None);
    }
    let open = match locked_status(conn, &last)? {
        Some(status) if !status.is_terminal() => vec![(last, status)],
        _ => open_tasks(conn, Some(last))?,
    };
    Ok(Some(open.into_iter().map(|(task_id, _)| After { task_id, must_complete: false }).collect()))
}

/// Merges dependencies on the same task.
fn merged<'a>(all: impl Iterator<Item = &'a After>) -> Vec<After> {
    let mut musts: BTreeMap<&String, bool> = BTreeMap::new();
    for after in all {
        *musts.entry(&after.task_id).or_default() |= after.must_complete;
    }
    let after = |(id, must_complete): (&String, bool)| After { task_id: id.clone(), must_complete };
    musts.into_iter().map(after).collect()
}
