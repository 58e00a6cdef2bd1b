//! Tasks that wait for other tasks.
//!
//! When a task ends, a trigger stores its final status for each task that waits for it. This works even if lionagi ended the
//! task. A waiting task that can still start keeps its start time, if it has one. All others get the wake time 0, so the next
//! tick of any worker checks them. A task can also wait for a batch, whose id then takes the place of a task's.

use std::collections::{HashMap, HashSet, VecDeque};

use super::batches::{BatchName, batch_statuses, end_of_batch};
use super::tasks::locked_status;
use super::{Called, Operation, Preference, called, grouped, is_stored, missing_limit};
use crate::domain::status::Status;
use crate::store::engine::{AnyConn, Evidence, Query, query};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_dependencies, leasehold_tasks, schedule_runs};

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
        self.find(conn, &vec![None])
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

/// Stores what a new task waits for. Its own row is there already.
pub(super) fn store_dependencies(
    conn: &mut AnyConn,
    task_id: &str,
    after: &[After],
) -> QueryResult<Awaited> {
    use leasehold_dependencies::dsl;
    if after.is_empty() {
        return Ok(Awaited::None);
    }
    for After { task_id: after_id, must_complete } in after {
        let row = (
            dsl::task_id.eq(task_id),
            dsl::after_id.eq(after_id),
            dsl::must_complete.eq(i32::from(*must_complete)),
            dsl::ended_as.eq(end_of(conn, after_id)?),
        );
        diesel::insert_into(dsl::leasehold_dependencies).values(row).execute(conn)?;
    }
    awaited(conn, task_id)
}

/// Returns the final status of a task. On PostgreSQL, this waits for a transaction that is changing the task.
fn end_of(conn: &mut AnyConn, task_id: &str) -> QueryResult<Option<String>> {
    let row = schedule_runs::table.find(task_id).select(schedule_runs::status);
    let word: Option<String> = match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => row.for_share().first(c).optional()?,
        AnyConn::Sqlite(c) => row.first(c).optional()?,
    };
    Ok(match word {
        Some(word) if Status::parse(&word).is_some_and(Status::is_terminal) => Some(word),
        Some(_) => None,
        None => end_of_batch(conn, task_id)?.unwrap_or_else(|| Some("removed".into())),
    })
}

/// Returns the combined state of all tasks that this task waits for.
pub(super) fn awaited(conn: &mut AnyConn, task_id: &str) -> QueryResult<Awaited> {
    use leasehold_dependencies::dsl;
    let rows: Vec<(String, i32, Option<String>)> = dsl::leasehold_dependencies
        .filter(dsl::task_id.eq(task_id))
        .select((dsl::after_id, dsl::must_complete, dsl::ended_as))
        .load(conn)?;
    let mut state = if rows.is_empty() { Awaited::None } else { Awaited::Over };
    for (after_id, must_complete, ended_as) in rows {
        match ended_as {
            None => state = Awaited::Open,
            Some(end) if must_complete != 0 && end != Status::Completed.as_str() => {
                return Ok(Awaited::Failed(after_id, end));
            }
            Some(_) => {}
        }
    }
    Ok(state)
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

/// Lists the waiting tasks for which this one has ended without completing. The flag is [`After::must_complete`].
pub(super) fn stranded_by(conn: &mut AnyConn, ended_id: &str) -> QueryResult<Vec<(String, bool)>> {
    let is_stranded = |edge: &Dependent| edge.is_waiting() && edge.ended_as.is_some();
    let stranded = dependents(conn, ended_id)?.into_iter().filter(is_stranded);
    Ok(stranded.map(|edge| (edge.task_id, edge.must_complete != 0)).collect())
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
    if matches!(store_dependencies(conn, task_id, &[after])?, Awaited::Failed(..)) {
        diesel::update(row).set(leasehold_tasks::wake_at.eq(0.0)).execute(conn)?;
    }
    Ok(())
}

/// A task that depends on another one, which has not completed.
#[derive(Debug, Queryable)]
pub(super) struct Dependent {
    pub task_id: String,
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

/// Lists the dependents of a task. A task that has completed has none.
pub(super) fn dependents(conn: &mut AnyConn, after_id: &str) -> QueryResult<Vec<Dependent>> {
    use leasehold_dependencies::dsl;
    let mut rows: Vec<Dependent> = dsl::leasehold_dependencies
        .inner_join(schedule_runs::table.on(schedule_runs::id.eq(dsl::task_id)))
        .filter(dsl::after_id.eq(after_id))
        .select((
            dsl::task_id,
            dsl::must_complete,
            dsl::ended_as,
            schedule_runs::status,
            schedule_runs::status_reason_code,
        ))
        .load(conn)?;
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
        let (mut found, mut open) = (Vec::new(), VecDeque::from(task_ids.clone()));
        while let Some(id) = open.pop_front() {
            for edge in dependents(conn, &id)? {
                if edge.must_complete != 0 && edge.is_waiting() {
                    if seen.insert(edge.task_id.clone()) {
                        open.push_back(edge.task_id.clone());
                    }
                    found.push((edge.task_id, id.clone()));
                }
            }
        }
        Ok(found)
    })
}

/// Reads the dependencies of a task that have not completed, each with its final status if it has one.
pub(super) fn unmet(
    conn: &mut AnyConn,
    task_id: &str,
) -> QueryResult<Vec<(After, Option<String>)>> {
    use leasehold_dependencies::dsl;
    let rows: Vec<(String, i32, Option<String>)> = dsl::leasehold_dependencies
        .filter(dsl::task_id.eq(task_id))
        .filter(dsl::ended_as.is_null().or(dsl::ended_as.ne(Status::Completed.as_str())))
        .select((dsl::after_id, dsl::must_complete, dsl::ended_as))
        .load(conn)?;
    let after =
        |(task_id, must, end): (_, i32, _)| (After { task_id, must_complete: must != 0 }, end);
    Ok(rows.into_iter().map(after).collect())
}

/// Reads what a task waits for or has waited for. Tasks that have completed are left out.
pub fn dependencies_of(task_id: String) -> impl Query<Output = Vec<After>> {
    query("read what a task waits for", move |conn| {
        Ok(unmet(conn, &task_id)?.into_iter().map(|(after, _)| after).collect())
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
