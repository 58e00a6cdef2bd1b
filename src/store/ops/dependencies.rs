//! Tasks that wait for other tasks.
//!
//! When a task ends, a trigger stores its final status for each task that waits for it. This works even if lionagi ended the
//! task. A waiting task that can still start keeps its start time, if it has one. All others get the wake time 0, so the next
//! tick of any worker checks them. A task can also wait for a batch, whose id then takes the place of a task's.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::batches::{BatchName, batch_statuses, end_of_batch};
use super::tasks::locked_status;
use super::{Called, Operation, Preference, called, grouped, is_stored, missing_limit};
use crate::domain::status::Status;
use crate::store::engine::{AnyConn, Evidence, Query, query};
use crate::store::fragments::Kept;
use crate::store::prelude::*;
use crate::store::schema::{leasehold_dependencies, leasehold_tasks, schedule_runs};
use crate::store::sets::{Bulk, Ids};

/// Another task that a task waits for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct After {
    /// The other task.
    pub task_id: String,
    /// Whether it must complete. Otherwise any end will do.
    pub must_complete: bool,
}

/// Finds the tasks that a new task waits for, by id or by name, and checks that its limits exist.
#[derive(Debug)]
pub struct FindLinks {
    /// The other tasks.
    pub after: Vec<After>,
    /// The names of the limits.
    pub limits: Vec<String>,
}

/// What does not exist.
#[derive(Debug, PartialEq, Eq)]
pub enum Missing {
    /// The task with this id or name.
    Task(String),
    /// The limit with this name.
    Limit(String),
}

impl Operation for FindLinks {
    const NAME: &'static str = "find what a task waits for";

    /// The other tasks by their ids.
    type Output = Result<Vec<After>, Missing>;

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        self.find(conn, &Preference { submitters: vec![None], ..Preference::default() })
    }
}

/// [`FindLinks`] for a client with an identity.
#[derive(Debug)]
pub(crate) struct FindOwnLinks(pub FindLinks, pub Preference);

impl Operation for FindOwnLinks {
    const NAME: &'static str = FindLinks::NAME;
    type Output = Result<Vec<After>, Missing>;

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        self.0.find(conn, &self.1)
    }
}

impl FindLinks {
    fn find(
        &self,
        conn: &mut AnyConn,
        preference: &Preference,
    ) -> QueryResult<Result<Vec<After>, Missing>> {
        let mut found = self.after.clone();
        for after in &mut found {
            if is_stored(Evidence::Run(&after.task_id)).run(conn)? {
                continue;
            }
            match called(after.task_id.clone(), preference.clone()).run(conn)? {
                Some(Called::Task(id) | Called::Batch(BatchName { id, .. })) => after.task_id = id,
                None => return Ok(Err(Missing::Task(after.task_id.clone()))),
            }
        }
        Ok(match missing_limit(self.limits.clone()).run(conn)? {
            Some(name) => Err(Missing::Limit(name)),
            None => Ok(found),
        })
    }
}

/// The combined state of all tasks that one task waits for.
#[derive(Debug, PartialEq)]
pub(super) enum Awaited {
    /// It waits for no task.
    None,
    /// All have ended as they must.
    Over,
    /// At least one has not ended.
    Open,
    /// The task with this id had to complete, but ended with this status. The waiting task can never start.
    Failed(String, String),
}

/// Stores what each task waits for, and returns the state of that. The tasks' own rows are there already.
pub(super) fn store_dependencies(
    conn: &mut AnyConn,
    tasks: &[(&str, &[After])],
) -> QueryResult<Vec<Awaited>> {
    let edges = || tasks.iter().flat_map(|(id, after)| after.iter().map(move |after| (*id, after)));
    let ends = ends_of(conn, edges().map(|(_, after)| after.task_id.as_str()).collect())?;
    let end_of = |after: &After| ends.get(&after.task_id)?.as_deref();
    let insert = Bulk {
        sql: "INSERT INTO leasehold_dependencies (task_id, after_id, must_complete, ended_as) SELECT * FROM {rows}",
        columns: [
            ("task_id", "TEXT"),
            ("after_id", "TEXT"),
            ("must", "INTEGER"),
            ("ended_as", "TEXT"),
        ],
        shared: &[],
    };
    let rows = edges().map(|(id, after)| {
        let must = if after.must_complete { "1" } else { "0" };
        [Some(id), Some(&after.task_id), Some(must), end_of(after)]
    });
    insert.run(conn, rows)?;
    let state = |after: &[After]| Awaited::of(after.iter().map(|after| (after, end_of(after))));
    Ok(tasks.iter().map(|(_, after)| state(after)).collect())
}

/// Returns the final status of each task or batch, if it has one. On PostgreSQL, this waits for a transaction that is changing it.
fn ends_of(
    conn: &mut AnyConn,
    all: BTreeSet<&str>,
) -> QueryResult<HashMap<String, Option<String>>> {
    if all.is_empty() {
        return Ok(HashMap::new());
    }
    let ids = Ids::new(conn, &all);
    let rows = schedule_runs::table.select((schedule_runs::id, schedule_runs::status));
    let rows = rows.filter(ids.have("id"));
    let rows: Vec<(String, String)> = match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => Kept(rows.for_share()).load(c)?,
        AnyConn::Sqlite(c) => Kept(rows).load(c)?,
    };
    let is_end = |word: &String| Status::parse(word).is_some_and(Status::is_terminal);
    let mut ends: HashMap<_, _> =
        rows.into_iter().map(|(id, word)| (id, Some(word).filter(is_end))).collect();
    for id in all {
        if !ends.contains_key(id) {
            ends.insert(
                id.into(),
                end_of_batch(conn, id)?.unwrap_or_else(|| Some("removed".into())),
            );
        }
    }
    Ok(ends)
}

impl Awaited {
    /// Combines dependencies, each with its final status if it has one.
    fn of<'a>(edges: impl Iterator<Item = (&'a After, Option<&'a str>)>) -> Awaited {
        let mut state = Awaited::None;
        for (After { task_id, must_complete }, ended_as) in edges {
            match ended_as {
                None => state = Awaited::Open,
                Some(end) if *must_complete && end != Status::Completed.as_str() => {
                    return Awaited::Failed(task_id.clone(), end.into());
                }
                Some(_) if state == Awaited::None => state = Awaited::Over,
                Some(_) => {}
            }
        }
        state
    }
}

/// Returns the combined state of all tasks that this task waits for.
pub(super) fn awaited(conn: &mut AnyConn, task_id: &str) -> QueryResult<Awaited> {
    let edges = edges_of(conn, [task_id])?.remove(task_id).unwrap_or_default();
    Ok(Awaited::of(edges.iter().map(|(after, end)| (after, end.as_deref()))))
}

/// The dependencies of a task, each with its final status if it has one.
pub(super) type Edges = Vec<(After, Option<String>)>;

fn edges_of(
    conn: &mut AnyConn,
    task_ids: impl IntoIterator<Item: AsRef<str>>,
) -> QueryResult<HashMap<String, Edges>> {
    let ids = Ids::new(conn, task_ids);
    let rows: Vec<(String, String, i32, Option<String>)> =
        Kept(leasehold_dependencies::table.filter(ids.have("task_id"))).load(conn)?;
    Ok(grouped(
        rows.into_iter().map(|(id, task_id, must, end)| {
            (id, (After { task_id, must_complete: must != 0 }, end))
        }),
    ))
}

/// Reads what these tasks still wait for, each with its status.
pub(super) fn open_dependencies(
    conn: &mut AnyConn,
    task_ids: &[String],
) -> QueryResult<HashMap<String, Vec<(String, String)>>> {
    use leasehold_dependencies::dsl;
    let rows: Vec<(String, String, Option<String>)> = dsl::leasehold_dependencies
        .left_join(schedule_runs::table.on(schedule_runs::id.eq(dsl::after_id)))
        .filter(dsl::task_id.eq_any(task_ids))
        .filter(dsl::ended_as.is_null())
        .select((dsl::task_id, dsl::after_id, schedule_runs::status.nullable()))
        .load(conn)?;
    let others = rows.iter().filter(|(.., status)| status.is_none()).map(|(_, id, _)| id.clone());
    let batches = batch_statuses(conn, others.collect())?;
    Ok(grouped(rows.into_iter().filter_map(|(task_id, after_id, status)| {
        let status = status.or_else(|| Some(batches.get(&after_id)?.to_string()))?;
        Some((task_id, (after_id, status)))
    })))
}

/// Returns the dependencies of a task that have not ended. The task itself may be cancelled already.
pub(super) fn unended(conn: &mut AnyConn, task_id: &str) -> QueryResult<Vec<String>> {
    use leasehold_dependencies::dsl;
    dsl::leasehold_dependencies
        .filter(dsl::task_id.eq(task_id))
        .filter(dsl::ended_as.is_null())
        .select(dsl::after_id)
        .load(conn)
}

/// Lists the waiting tasks for which each of these has ended without completing.
pub(super) fn stranded_by(
    conn: &mut AnyConn,
    ended_ids: impl IntoIterator<Item: AsRef<str>>,
) -> QueryResult<HashMap<String, Vec<Dependent>>> {
    let mut edges = dependents(conn, ended_ids)?;
    edges.retain(|edge| edge.is_waiting() && edge.ended_as.is_some());
    Ok(grouped(edges.into_iter().map(|edge| (edge.after_id.clone(), edge))))
}

/// Makes a task wait for the retry of one of its dependencies, unless it has stopped waiting.
pub(super) fn wait_for_retry(
    conn: &mut AnyConn,
    task_id: &str,
    ended_id: &str,
    retry_id: &str,
    now: f64,
) -> QueryResult<()> {
    use leasehold_dependencies::dsl;
    if locked_status(conn, task_id)? != Some(Status::WaitingDependency) {
        return Ok(());
    }
    // The task may wait for two runs of the same work, which now become one dependency.
    let both = dsl::leasehold_dependencies
        .filter(dsl::task_id.eq(task_id))
        .filter(dsl::after_id.eq(ended_id).or(dsl::after_id.eq(retry_id)));
    let musts: Vec<i32> = both.select(dsl::must_complete).load(conn)?;
    diesel::delete(both).execute(conn)?;
    let must_complete = musts.iter().any(|must| *must != 0);

    // The trigger has replaced the start time by 0. The row is written before the dependencies are read, so that the
    // trigger of another dependency that ends now either is seen here, or writes later.
    let row = leasehold_tasks::table.find(task_id);
    let times = row.select((leasehold_tasks::wake_at, leasehold_tasks::not_before));
    let (wake_at, not_before): (Option<f64>, Option<f64>) =
        times.first(conn).optional()?.unwrap_or_default();
    let start = wake_at.filter(|at| *at > 0.0).or(not_before).filter(|at| *at > now);
    diesel::update(row).set(leasehold_tasks::wake_at.eq(start)).execute(conn)?;
    let after = After { task_id: retry_id.to_owned(), must_complete };
    store_dependencies(conn, &[(task_id, &[after])])?;
    if matches!(awaited(conn, task_id)?, Awaited::Failed(..)) {
        diesel::update(row).set(leasehold_tasks::wake_at.eq(0.0)).execute(conn)?;
    }
    Ok(())
}

/// A task that depends on another one, which has not completed.
#[derive(Debug, Queryable)]
pub(super) struct Dependent {
    pub task_id: String,
    pub after_id: String,
    pub must_complete: i32,
    /// The final status of the other task.
    pub ended_as: Option<String>,
    pub status: String,
    pub reason_code: Option<String>,
}

impl Dependent {
    pub fn is_waiting(&self) -> bool {
        self.status == Status::WaitingDependency.as_str()
    }
}

/// Lists the dependents of these tasks. A task that has completed has none.
pub(super) fn dependents(
    conn: &mut AnyConn,
    after_ids: impl IntoIterator<Item: AsRef<str>>,
) -> QueryResult<Vec<Dependent>> {
    use leasehold_dependencies::dsl;
    let ids = Ids::new(conn, after_ids);
    let rows = dsl::leasehold_dependencies
        .inner_join(schedule_runs::table.on(schedule_runs::id.eq(dsl::task_id)))
        .filter(ids.have("after_id"))
        .select((
            dsl::task_id,
            dsl::after_id,
            dsl::must_complete,
            dsl::ended_as,
            schedule_runs::status,
            schedule_runs::status_reason_code,
        ));
    let mut rows: Vec<Dependent> = Kept(rows).load(conn)?;
    rows.retain(|row| row.ended_as.as_deref() != Some(Status::Completed.as_str()));
    Ok(rows)
}

/// Lists the waiting tasks that cannot start unless these complete, directly or through others, each with a task that
/// it waits for. The nearest come first.
pub(crate) fn waiting_dependents(
    task_ids: Vec<String>,
) -> impl Query<Output = Vec<(String, String)>> {
    query("read the dependents of tasks", move |conn| {
        let mut seen: HashSet<String> = task_ids.iter().cloned().collect();
        let (mut found, mut open) = (Vec::new(), task_ids.clone());
        while !open.is_empty() {
            for edge in dependents(conn, std::mem::take(&mut open))? {
                if edge.must_complete != 0 && edge.is_waiting() {
                    if seen.insert(edge.task_id.clone()) {
                        open.push(edge.task_id.clone());
                    }
                    found.push((edge.task_id, edge.after_id));
                }
            }
        }
        Ok(found)
    })
}

/// Reads the dependencies of these tasks that have not completed.
pub(super) fn unmet(
    conn: &mut AnyConn,
    task_ids: impl IntoIterator<Item: AsRef<str>>,
) -> QueryResult<HashMap<String, Edges>> {
    let mut edges = edges_of(conn, task_ids)?;
    for edges in edges.values_mut() {
        edges.retain(|(_, end)| end.as_deref() != Some(Status::Completed.as_str()));
    }
    Ok(edges)
}

/// Reads what a task waits for or has waited for. Tasks that have completed are left out.
pub fn dependencies_of(task_id: String) -> impl Query<Output = Vec<After>> {
    query("read what a task waits for", move |conn| {
        Ok(unmet(conn, [&task_id])?.into_values().flatten().map(|(after, _)| after).collect())
    })
}

/// Lists the tasks that were cancelled because this one has not completed.
pub fn cancelled_after(task_id: String) -> impl Query<Output = Vec<String>> {
    query("read which tasks were cancelled with another one", move |conn| {
        use leasehold_dependencies::dsl;
        dsl::leasehold_dependencies
            .inner_join(schedule_runs::table.on(schedule_runs::id.eq(dsl::task_id)))
            .filter(dsl::after_id.eq(&task_id))
            .filter(dsl::must_complete.ne(0))
            .filter(schedule_runs::status_reason_code.eq("run.cancelled.dependency"))
            .select(dsl::task_id)
            .order(dsl::task_id.asc())
            .load(conn)
    })
}
