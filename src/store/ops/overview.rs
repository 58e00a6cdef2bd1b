//! Short lists and counts for people. However many tasks there are, each statement reads a bounded number of rows.

use std::collections::HashMap;

use diesel::backend::Backend;
use diesel::query_builder::{BoxedSqlQuery, SqlQuery};
use diesel::serialize::ToSql;
use diesel::sql_types::{BigInt, Double, HasSqlType, Text};

use super::Page;
use crate::domain::QueueTime;
use crate::domain::erased::Sort;
use crate::domain::status::Status;
use crate::domain::transition::Entity;
use crate::store::engine::{AnyConn, Query, query};
use crate::store::fragments::{
    After, Before, Condition, Kept, LAST, LISTED, NOT_DISCARDED, Position, QUEUED, SETTLED, START,
};
use crate::store::prelude::*;
use crate::store::rows::Run;
use crate::store::schema::{leasehold_tasks, schedule_runs, status_transitions};
use crate::store::sets::Ids;

/// The texts of partial indexes.
const RUNNING: Condition = Condition("status = 'running'");
/// Ids in one statement.
const PARTS: usize = 50;

/// Lists the newest tasks first: of one status by their last change, or of all by their submit.
pub fn newest_tasks(status: Option<Status>, limit: u32) -> impl Query<Output = Vec<Run>> {
    query("list the newest tasks", move |conn| {
        use schedule_runs::dsl;
        if status == Some(Status::Queued) {
            return newest_queued(conn, limit);
        }
        let list = dsl::schedule_runs.select(Run::as_select()).filter(Condition(LISTED));
        let list = list.limit(limit.into()).into_boxed();
        let list = match status {
            None => list
                .filter(After("(created_at, id)", START))
                .order((dsl::created_at.desc(), dsl::id.desc())),
            Some(Status::Running) => list.filter(RUNNING).order(dsl::lease_expires_at.desc()),
            Some(status) => list
                .filter(SETTLED)
                .filter(dsl::status.eq(status.as_str()))
                .order((dsl::updated_at.desc(), dsl::id.desc())),
        };
        Kept(list).load(conn)
    })
}

/// Lists tasks in pages: the queue in its order, those that run or all by their submit, and others by their last change, the newest
/// first.
pub fn task_page(
    status: Option<Status>,
    before: Option<Position>,
    limit: u32,
) -> impl Query<Output = Page<Run>> {
    query("list a page of tasks", move |conn| {
        use schedule_runs::dsl;
        if status == Some(Status::Queued) {
            return queued_page(conn, before.clone(), limit);
        }
        let before = before.clone().unwrap_or((f64::INFINITY, String::new()));
        let list = dsl::schedule_runs.select(Run::as_select()).filter(Condition(LISTED));
        let list = list.limit(limit.into()).into_boxed();
        let list = match status {
            None => list
                .filter(Before("(created_at, id)", before))
                .order((dsl::created_at.desc(), dsl::id.desc())),
            // Leases are renewed all the time, so they are no order. The sum keeps PostgreSQL from reading all tasks in the
            // order of an index until it has found enough that run.
            Some(Status::Running) => list
                .filter(RUNNING)
                .filter(Before("(created_at + 0, id)", before))
                .order(((dsl::created_at + 0.0).desc(), dsl::id.desc())),
            Some(status) => list
                .filter(SETTLED)
                .filter(dsl::status.eq(status.as_str()))
                .filter(Before("(updated_at, id)", before))
                .order((dsl::updated_at.desc(), dsl::id.desc())),
        };
        let rows = Kept(list).load(conn)?;
        Ok(Page::new(rows, limit.into(), |last: &Run| {
            let at = match status {
                None | Some(Status::Running) => Some(last.created_at),
                Some(_) => last.updated_at,
            };
            Some((at?, last.id.clone()))
        }))
    })
}

/// The place of tasks that were queued without one. They come first.
const NO_PLACE: f64 = -1.0;

/// Lists the queue in its order.
fn queued_page(conn: &mut AnyConn, after: Option<Position>, limit: u32) -> QueryResult<Page<Run>> {
    use schedule_runs::dsl;
    let list = |limit| {
        let list = dsl::schedule_runs.select((dsl::queued_at, Run::as_select())).filter(QUEUED);
        list.limit(limit).into_boxed()
    };
    let after = after.unwrap_or((NO_PLACE, String::new()));
    let mut rows: Vec<(Option<f64>, Run)> = Vec::new();
    if let (NO_PLACE, id) = &after {
        let first = list(limit.into()).filter(dsl::queued_at.is_null()).filter(dsl::id.gt(id));
        rows = Kept(first.order(dsl::id.asc())).load(conn)?;
    }
    let left = i64::from(limit) - rows.len() as i64;
    if left > 0 {
        let placed = list(left).filter(After("(queued_at, id)", after));
        rows.extend(Kept(placed.order((dsl::queued_at.asc(), dsl::id.asc()))).load(conn)?);
    }
    let last = rows.last().map(|(at, task)| (at.unwrap_or(NO_PLACE), task.id.clone()));
    let rows = rows.into_iter().map(|(_, task)| task).collect();
    Ok(Page::new(rows, limit.into(), |_| last))
}

/// What happened in a part of a day.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct PartOfDay {
    /// How many tasks have ended. Some may be left out, if there are very many.
    pub ended: usize,
    /// How long some of these tasks had waited in the queue, in seconds.
    pub waits: Vec<f64>,
}

/// No more ended tasks of one status are counted for a part of a day, and the waits of so many are read.
const MOST_ENDED: u32 = 5_000;
const MOST_WAITS: i64 = 25;

/// Reads what happened between two times, in Unix seconds.
pub fn part_of_day(from: f64, to: f64) -> impl Query<Output = PartOfDay> {
    query("read a part of the day", move |conn| {
        use schedule_runs::dsl;
        let (mut ended, mut ids) = (0, Vec::<String>::new());
        for status in [Status::Completed, Status::Failed, Status::TimedOut] {
            let count = ended_between(conn, status, from, to)?;
            if count == 0 {
                continue;
            }
            ended += count;
            let some = dsl::schedule_runs
                .select(dsl::id)
                .filter(SETTLED)
                .filter(Condition(LISTED))
                .filter(dsl::status.eq(status.as_str()))
                .filter(dsl::updated_at.ge(from))
                .filter(dsl::updated_at.lt(to))
                .order((dsl::updated_at.asc(), dsl::id.asc()))
                .limit(MOST_WAITS);
            ids.extend(Kept(some).load::<String>(conn)?);
        }
        let waits = if ids.is_empty() { Vec::new() } else { waits_of(conn, &ids)? };
        Ok(PartOfDay { ended, waits })
    })
}

/// Counts the tasks that ended with this status between two times, in Unix seconds.
pub(crate) fn count_ended(status: Status, from: f64, to: f64) -> impl Query<Output = usize> {
    query("count ended tasks", move |conn| ended_between(conn, status, from, to))
}

fn ended_between(conn: &mut AnyConn, status: Status, from: f64, to: f64) -> QueryResult<usize> {
    // In the order of an index, or PostgreSQL would read all of them before it counts some.
    let sql = |from, to| {
        format!(
                    "SELECT count(*) AS count FROM (SELECT 1 FROM schedule_runs
                       WHERE {LISTED} AND status = '{status}' AND status NOT IN ('queued', 'running')
                         AND updated_at >= {from} AND updated_at < {to}
                       ORDER BY status, updated_at LIMIT {MOST_ENDED}) AS counted"
                )
    };
    let count: Count = match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => {
            let counted = diesel::sql_query(sql("$1", "$2"));
            Kept(counted.bind::<Double, _>(from).bind::<Double, _>(to)).get_result(c)
        }
        AnyConn::Sqlite(c) => {
            let counted = diesel::sql_query(sql("?", "?"));
            Kept(counted.bind::<Double, _>(from).bind::<Double, _>(to)).get_result(c)
        }
    }?;
    Ok(usize::try_from(count.count).unwrap_or(0))
}

/// How long each of these tasks had waited in the queue before its latest start, in seconds.
fn waits_of(conn: &mut AnyConn, ids: &[String]) -> QueryResult<Vec<f64>> {
    use status_transitions::dsl;
    let words = [Status::Queued.as_str(), Status::Running.as_str()];
    let changes: Vec<(String, String, f64)> = dsl::status_transitions
        .select((dsl::entity_id, dsl::status, dsl::created_at))
        .filter(dsl::entity_type.eq(Entity::ScheduleRun.as_str()))
        .filter(dsl::entity_id.eq_any(ids))
        .filter(dsl::status.eq_any(words))
        .order(dsl::created_at.asc())
        .load(conn)?;
    // A task that was submitted to the queue has no transition to it.
    let submits: Vec<(String, f64)> = schedule_runs::table
        .select((schedule_runs::id, schedule_runs::created_at))
        .filter(schedule_runs::id.eq_any(ids))
        .load(conn)?;
    let mut queued: HashMap<String, f64> = submits.into_iter().collect();
    let mut waits = HashMap::new();
    for (id, status, at) in changes {
        if status == words[0] {
            queued.insert(id, at);
        } else if let Some(since) = queued.get(&id) {
            waits.insert(id, (at - since).max(0.0));
        }
    }
    Ok(waits.into_values().collect())
}

/// Tasks that lionagi cannot run are stored behind all others, so the queue has two parts.
fn newest_queued(conn: &mut AnyConn, limit: u32) -> QueryResult<Vec<Run>> {
    use schedule_runs::dsl;
    let mut newest = Vec::new();
    for part in 0..3 {
        let queue = dsl::schedule_runs
            .select(Run::as_select())
            .filter(QUEUED)
            .order((dsl::queued_at.desc(), dsl::id.desc()))
            .limit(limit.into())
            .into_boxed();
        let queue = match part {
            0 => queue.filter(dsl::queued_at.ge(QueueTime::OURS)),
            1 => queue.filter(dsl::queued_at.lt(QueueTime::OURS)),
            _ => queue.filter(dsl::queued_at.is_null()),
        };
        newest.extend(Kept(queue).load(conn)?);
    }
    newest
        .sort_with(|a: &Run, b| b.queued_at.unwrap_or(0.0).total_cmp(&a.queued_at.unwrap_or(0.0)));
    newest.truncate(usize::try_from(limit).unwrap_or(usize::MAX));
    Ok(newest)
}

/// Which tasks to count.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Group {
    /// All tasks.
    All,
    /// The queue. The scheduler of lionagi starts the tasks of its schedules itself.
    Queued,
    /// Those that wait for something else than a worker.
    Waiting,
    /// Those with one status, which is neither queued nor running.
    With(Status),
    /// Those that have ended since this time, in Unix seconds.
    EndedSince(f64),
    /// Those of them that have failed, and that nobody has retried.
    LeftSince(f64),
}

#[derive(QueryableByName)]
struct Count {
    #[diesel(sql_type = BigInt)]
    count: i64,
}

/// Counts tasks, up to `most`.
pub fn count_tasks(group: Group, most: u32) -> impl Query<Output = usize> {
    query("count tasks", move |conn| {
        let all = f64::MIN;
        let (which, order, since) = match group {
            Group::All => ("created_at", "created_at", all),
            Group::With(status) => {
                let of = format!("status = '{status}' AND status NOT IN ('queued', 'running') AND coalesce(updated_at, 0)");
                return counted(conn, &of, "status, updated_at", all, most);
            }
            Group::Queued => {
                ("status = 'queued' AND schedule_id IS NULL AND coalesce(queued_at, 0)", "queued_at, id", all)
            }
            Group::Waiting => (
                "status IN ('waiting_dependency', 'retry_wait') AND status NOT IN ('queued', 'running')
                 AND coalesce(updated_at, 0)",
                "status, updated_at",
                all,
            ),
            Group::EndedSince(since) => (
                "status IN ('completed', 'failed', 'timed_out', 'skipped', 'cancelled') AND status NOT IN ('queued', 'running')
                 AND updated_at",
                "status, updated_at",
                since,
            ),
            Group::LeftSince(since) => {
                let left = format!(
                    "status IN ('failed', 'timed_out') AND status NOT IN ('queued', 'running') AND {} AND {} AND updated_at",
                    super::lineage::NOT_RETRIED,
                    NOT_DISCARDED
                );
                return counted(conn, &left, "status, updated_at", since, most);
            }
        };
        counted(conn, which, order, since, most)
    })
}

/// Counts the rows that match `which`, a condition whose last value is at least `since`.
fn counted(
    conn: &mut AnyConn,
    which: &str,
    order: &str,
    since: f64,
    most: u32,
) -> QueryResult<usize> {
    // In the order of an index. PostgreSQL would rather read the table from its beginning, in hope of an early end.
    let sql = |value| {
        format!(
            "SELECT count(*) AS count FROM (
               SELECT 1 FROM schedule_runs WHERE {which} >= {value} AND {LISTED} ORDER BY {order} LIMIT {most}) AS counted"
        )
    };
    let count: Count = match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => {
            Kept(diesel::sql_query(sql("$1")).bind::<Double, _>(since)).get_result(c)
        }
        AnyConn::Sqlite(c) => {
            Kept(diesel::sql_query(sql("?")).bind::<Double, _>(since)).get_result(c)
        }
    }?;
    Ok(usize::try_from(count.count).unwrap_or(0))
}

/// Reads the names of these tasks.
pub fn names_of(task_ids: Vec<String>) -> impl Query<Output = HashMap<String, String>> {
    query("read the names of tasks", move |conn| {
        use leasehold_tasks::dsl;
        if task_ids.is_empty() {
            return Ok(HashMap::new());
        }
        let ids = Ids::new(conn, &task_ids);
        let rows = dsl::leasehold_tasks.select((dsl::task_id, dsl::name));
        let rows: Vec<(String, Option<String>)> =
            Kept(rows.filter(ids.have("task_id"))).load(conn)?;
        Ok(rows.into_iter().filter_map(|(id, name)| Some((id, name?))).collect())
    })
}

/// Lists the ids that begin with `start`, in their order.
pub fn ids_beginning_with(start: String, limit: u32) -> impl Query<Output = Vec<String>> {
    query("look up the beginning of an id", move |conn| {
        use schedule_runs::dsl;
        let ids: Vec<String> = dsl::schedule_runs
            .select(dsl::id)
            .filter(dsl::id.ge(&start))
            .filter(dsl::id.lt(format!("{start}{LAST}")))
            .order(dsl::id.asc())
            .limit(limit.into())
            .load(conn)?;
        Ok(ids.into_iter().filter(|id| id.starts_with(&start)).collect())
    })
}

/// Whether the first `length` characters of each of these ids belong to no other task.
pub fn are_unique(ids: Vec<String>, length: usize) -> impl Query<Output = bool> {
    query("look for similar ids", move |conn| {
        // In the order of the ids, each part reads two rows at the most, however many begin alike.
        let part = |first: &str, last: &str| {
            format!(
                "SELECT 1::bigint AS count WHERE (SELECT count(*) FROM
                   (SELECT 1 FROM schedule_runs WHERE id >= {first} AND id < {last} ORDER BY id LIMIT 2) AS found) > 1"
            )
        };
        for ids in ids.chunks(PARTS) {
            let starts: Vec<String> =
                ids.iter().map(|id| id.chars().take(length).collect()).collect();
            let found: Vec<Count> = match conn {
                #[cfg(feature = "postgres")]
                AnyConn::Postgres(c) => {
                    let place =
                        |at: usize| part(&format!("${}", 2 * at + 1), &format!("${}", 2 * at + 2));
                    bound::<diesel::pg::Pg>((0..ids.len()).map(place), starts).load(c)?
                }
                AnyConn::Sqlite(c) => {
                    let place = |_| part("?", "?").replace("::bigint", "");
                    bound::<diesel::sqlite::Sqlite>((0..ids.len()).map(place), starts).load(c)?
                }
            };
            if !found.is_empty() {
                return Ok(false);
            }
        }
        Ok(true)
    })
}

/// Joins the parts of a statement, and binds to each part the range of ids with one of these beginnings.
fn bound<'a, DB>(
    parts: impl Iterator<Item = String>,
    starts: Vec<String>,
) -> BoxedSqlQuery<'a, DB, SqlQuery>
where
    DB: Backend + HasSqlType<Text>,
    String: ToSql<Text, DB>,
{
    let sql = parts.collect::<Vec<_>>().join(" UNION ALL ");
    let mut statement = diesel::sql_query(sql).into_boxed::<DB>();
    for start in starts {
        let end = format!("{start}{LAST}");
        statement = statement.bind::<Text, _>(start).bind::<Text, _>(end);
    }
    statement
}
