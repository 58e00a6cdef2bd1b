//! Reads everything that decides when tasks start. Many tasks need about as many statements as one task.

use std::collections::{HashMap, HashSet};

use diesel::dsl::count_star;

use super::batches::{awaiting_cancel, batch_names};
use super::claims::RUNNING_WITH_KEY;
use super::dependencies::open_dependencies;
use super::grouped;
use super::limits::{list_limits, users_of_limits};
use super::overview::names_of;
use super::pauses::list_pauses;
use super::tasks::list_workers;
use super::workers::{WorkerReport, list_reports};
use crate::domain::QueueTime;
use crate::domain::erased::Sort;
use crate::domain::limit::Limit;
use crate::domain::pause::Pause;
use crate::domain::why::MOST_AHEAD;
use crate::domain::workflow::BegunStep;
use crate::store::engine::{AnyConn, Query, query};
use crate::store::fragments::{Condition, IDS_PER_STATEMENT, QUEUED};
use crate::store::prelude::*;
use crate::store::rows::{StepRow, Worker};
use crate::store::schema::{leasehold_keys, leasehold_steps, leasehold_tasks, schedule_runs};

/// Reads what decides when these tasks start.
#[derive(Debug, Clone, Default)]
pub struct SeeCircumstances {
    /// The ids of the tasks.
    pub task_ids: Vec<String>,
    /// The concurrency keys for which tasks wait.
    pub keys: HashSet<String>,
    /// The places of the queued tasks: the queue time in Unix seconds, and the id.
    pub places: Vec<(f64, String)>,
    /// The ids of the workflows.
    pub workflows: Vec<String>,
}

/// What decides when some tasks start.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Circumstances {
    /// The times and requests stored for each task.
    pub beside: HashMap<String, Beside>,
    /// The running tasks of each concurrency key.
    pub holders: HashMap<String, Vec<HoldingRun>>,
    /// How many tasks are before each queued task.
    pub ahead: HashMap<String, usize>,
    /// All workers.
    pub workers: Vec<Worker>,
    /// What each worker reports about itself, by name.
    pub reports: HashMap<String, WorkerReport>,
    /// How many tasks each worker is running.
    pub running: HashMap<String, usize>,
    /// All pauses.
    pub pauses: Vec<Pause>,
    /// The steps that each workflow has begun.
    pub steps: HashMap<String, Vec<BegunStep>>,
    /// The tasks that each task still waits for, with their statuses.
    pub awaited: HashMap<String, Vec<(String, String)>>,
    /// All limits, each with how many running tasks use it.
    pub limits: Vec<(Limit, usize)>,
    /// The running tasks that use limits, each with its capabilities.
    pub using: Vec<(String, String)>,
    /// The names of the tasks in `awaited` and `using`.
    pub names: HashMap<String, String>,
}

/// A running task with a concurrency key: its id, its owner, and since when it runs.
pub type HoldingRun = (String, Option<String>, Option<f64>);

/// The times and requests stored for a task. Times are in Unix seconds.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Beside {
    /// When a waiting task returns to the queue.
    pub wake_at: Option<f64>,
    /// When a task that is still queued is skipped.
    pub expires_at: Option<f64>,
    /// Whether a cancel was requested.
    pub is_cancel_requested: bool,
}

impl Query for SeeCircumstances {
    type Output = Circumstances;

    fn name(&self) -> &'static str {
        "read why tasks wait"
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Circumstances> {
        let mut seen = Circumstances::default();
        for task_ids in self.workflows.chunks(IDS_PER_STATEMENT) {
            let steps: Vec<StepRow> = leasehold_steps::table
                .filter(leasehold_steps::task_id.eq_any(task_ids))
                .select(StepRow::as_select())
                .load(conn)?;
            let begun = steps.iter().map(|row| (row.task_id.clone(), BegunStep::from(row)));
            seen.steps.extend(grouped(begun));
        }
        for task_ids in self.task_ids.chunks(IDS_PER_STATEMENT) {
            seen.beside.extend(beside_of(conn, task_ids)?);
            seen.awaited.extend(open_dependencies(conn, task_ids)?);
        }
        seen.limits = list_limits().run(conn)?;
        if seen.limits.iter().any(|(_, used)| *used > 0) {
            seen.using = users_of_limits(conn)?;
        }
        let awaited = seen.awaited.values().flatten().map(|(id, _)| id);
        let batches = batch_names(awaited.clone().cloned().collect()).run(conn)?;
        let named = awaited.chain(seen.using.iter().map(|(id, _)| id)).cloned().collect();
        seen.names = names_of(named).run(conn)?;
        seen.names.extend(batches);
        seen.pauses = list_pauses().run(conn)?;
        seen.reports.extend(list_reports().run(conn)?);
        let keys: Vec<&String> = self.keys.iter().collect();
        for keys in keys.chunks(IDS_PER_STATEMENT) {
            seen.holders.extend(grouped(holders_of(conn, keys)?));
        }
        seen.ahead = ahead_of(conn, &self.places)?;
        seen.workers = list_workers().run(conn)?;
        seen.running = running(conn)?;
        Ok(seen)
    }
}

/// Counts the tasks before a time in the queue, up to [`MOST_AHEAD`].
pub fn count_ahead(queued_at: f64) -> impl Query<Output = usize> {
    query("count the tasks ahead in the queue", move |conn| Ok(queue_until(conn, queued_at)?.len()))
}

/// Reads the ids of the first tasks of the queue, up to a time.
fn queue_until(conn: &mut AnyConn, last: f64) -> QueryResult<Vec<String>> {
    use schedule_runs::dsl;
    let mut queue: Vec<(f64, String)> = Vec::new();
    for (first, last) in QueueTime::up_to(last) {
        let part = dsl::schedule_runs
            .select((dsl::queued_at.assume_not_null(), dsl::id))
            .filter(QUEUED)
            .filter(dsl::queued_at.between(first, last))
            .order((dsl::queued_at.asc(), dsl::id.asc()))
            .limit(MOST_AHEAD as i64);
        let part: Vec<(f64, String)> = part.load(conn)?;
        queue.extend(part.into_iter().map(|(at, id)| (QueueTime(at).place(), id)));
    }
    queue.sort_with(|a, b| a.0.total_cmp(&b.0).then_with(|| a.1.cmp(&b.1)));
    queue.truncate(MOST_AHEAD);
    Ok(queue.into_iter().map(|(_, id)| id).collect())
}

/// Finds the task of an idempotency key: its payload hash and its id.
pub fn find_key(key: String) -> impl Query<Output = Option<(String, String)>> {
    query("look up an idempotency key", move |conn| {
        use leasehold_keys::dsl;
        let row = dsl::leasehold_keys.find(&key).select((dsl::payload_hash, dsl::task_id));
        row.first(conn).optional()
    })
}

fn beside_of(conn: &mut AnyConn, task_ids: &[String]) -> QueryResult<Vec<(String, Beside)>> {
    use leasehold_tasks::dsl;
    type Row = (String, Option<f64>, Option<f64>, Option<f64>);
    let rows: Vec<Row> = dsl::leasehold_tasks
        .select((dsl::task_id, dsl::wake_at, dsl::expires_at, dsl::cancel_requested_at))
        .filter(dsl::task_id.eq_any(task_ids))
        .load(conn)?;
    let doomed = awaiting_cancel(conn, task_ids)?;
    let beside = |(id, wake_at, expires_at, cancel): Row| {
        let is_cancel_requested = cancel.is_some() || doomed.contains(&id);
        (id, Beside { wake_at, expires_at, is_cancel_requested })
    };
    Ok(rows.into_iter().map(beside).collect())
}

fn holders_of(conn: &mut AnyConn, keys: &[&String]) -> QueryResult<Vec<(String, HoldingRun)>> {
    use schedule_runs::dsl;
    type Row = (Option<String>, String, Option<String>, Option<f64>);
    let mut rows: Vec<Row> = dsl::schedule_runs
        .select((dsl::concurrency_key, dsl::id, dsl::leased_by, dsl::updated_at))
        .filter(RUNNING_WITH_KEY)
        .filter(dsl::concurrency_key.eq_any(keys.iter().copied()))
        .load(conn)?;
    // Otherwise the plan would decide which of several holders is named.
    rows.sort_with(|a, b| a.1.cmp(&b.1));
    let holder = |(key, id, owner, since): Row| Some((key?, (id, owner, since)));
    Ok(rows.into_iter().filter_map(holder).collect())
}

/// Counts the tasks before each place, up to [`MOST_AHEAD`]. The queue is read once, down to the last place.
fn ahead_of(conn: &mut AnyConn, places: &[(f64, String)]) -> QueryResult<HashMap<String, usize>> {
    let Some(last) = places.iter().map(|(at, _)| *at).max_by(f64::total_cmp) else {
        return Ok(HashMap::new());
    };
    let mut missing: HashSet<&str> = places.iter().map(|(_, id)| id.as_str()).collect();
    let queue = queue_until(conn, last)?;
    let seen = queue.len();
    let placed = queue.into_iter().enumerate().filter(|(_, id)| missing.remove(id.as_str()));
    let mut ahead: HashMap<String, usize> = placed.map(|(place, id)| (id, place)).collect();
    // Either it is far behind, or it was claimed a moment ago.
    let others = if seen < MOST_AHEAD { 0 } else { MOST_AHEAD };
    ahead.extend(missing.into_iter().map(|id| (id.to_owned(), others)));
    Ok(ahead)
}

/// Counts the running tasks of each worker.
fn running(conn: &mut AnyConn) -> QueryResult<HashMap<String, usize>> {
    use schedule_runs::dsl;
    let rows: Vec<(Option<String>, i64)> = dsl::schedule_runs
        .group_by(dsl::leased_by)
        .select((dsl::leased_by, count_star()))
        .filter(Condition("status = 'running'"))
        .load(conn)?;
    let count = |(owner, count): (Option<String>, i64)| {
        Some((owner?, usize::try_from(count).unwrap_or(usize::MAX)))
    };
    Ok(rows.into_iter().filter_map(count).collect())
}
