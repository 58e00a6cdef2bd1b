//! What a fair worker reads: queued and running tasks, each with its submitter. That is empty if none was recorded.

use std::collections::HashMap;

use diesel::dsl::sql;
use diesel::sql_types::Text;

use super::claims::Row;
use super::submitters::{OF_RUN, own_submitters};
use crate::domain::erased::Sort;
use crate::domain::run::QueuedTask;
use crate::store::engine::{AnyConn, Query, query};
#[cfg(feature = "postgres")]
use crate::store::fragments::POSTGRES_CLASS;
use crate::store::fragments::{
    After, Class, Condition, IDS_PER_STATEMENT, Kept, Position, QUEUED, SQLITE_CLASS,
};
use crate::store::prelude::*;
use crate::store::schema::leasehold_submitters;
use crate::store::schema::schedule_runs::dsl;
use crate::store::sets::Ids;

/// A queued task, with what a fair worker groups it by.
#[derive(Debug)]
pub(crate) struct Grouped {
    pub id: String,
    pub queued_at: Option<f64>,
    pub class: String,
    pub submitter: String,
}

fn class(conn: &AnyConn) -> Class {
    Class(match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => POSTGRES_CLASS,
        AnyConn::Sqlite(_) => SQLITE_CLASS,
    })
}

/// Reads up to `limit` queued tasks after a position, whose `queued_at` is below `end`.
pub(crate) fn grouped_tasks(
    after: Position,
    end: f64,
    limit: usize,
) -> impl Query<Output = Vec<Grouped>> {
    query("read the submitters of the queue", move |conn| {
        let tasks = dsl::schedule_runs
            .select((dsl::id, dsl::queued_at, class(conn), dsl::created_at))
            .filter(QUEUED)
            .filter(After("(queued_at, id)", after.clone()))
            .filter(dsl::queued_at.lt(end))
            .order((dsl::queued_at.asc(), dsl::id.asc()))
            .limit(limit as i64);
        let rows: Vec<(String, Option<f64>, String, f64)> = Kept(tasks).load(conn)?;
        if rows.is_empty() {
            return Ok(Vec::new());
        }
        // On PostgreSQL, a subquery for each row would take most of the time of a scan.
        let mut own = own_submitters(conn, rows.iter().map(|(id, ..)| id))?;
        let others = rows.iter().filter(|(id, ..)| !own.contains_key(id));
        let shared = submitters_at(conn, others.map(|(.., created_at)| *created_at).collect())?;
        let grouped = |(id, queued_at, class, created_at): (String, _, _, f64)| {
            let submitter = own.remove(&id).or_else(|| shared.get(&created_at.to_bits()).cloned());
            Grouped { id, queued_at, class, submitter: submitter.unwrap_or_default() }
        };
        Ok(rows.into_iter().map(grouped).collect())
    })
}

/// Reads the shared submitters of these submit times, by the bits of each time.
fn submitters_at(conn: &mut AnyConn, mut times: Vec<f64>) -> QueryResult<HashMap<u64, String>> {
    times.sort_with(f64::total_cmp);
    times.dedup();
    let mut rows: Vec<(f64, String)> = Vec::new();
    for times in times.chunks(IDS_PER_STATEMENT) {
        let shared =
            leasehold_submitters::table.filter(leasehold_submitters::submitted_at.eq_any(times));
        rows.extend(shared.load::<(f64, String)>(conn)?);
    }
    Ok(rows.into_iter().map(|(at, submitter)| (at.to_bits(), submitter)).collect())
}

/// Reads those of these tasks that are still queued, each with the name of its class.
pub(crate) fn still_queued(
    ids: Vec<String>,
) -> impl Query<Output = HashMap<String, (QueuedTask, String)>> {
    query("check the candidates of submitters", move |conn| {
        let ids = Ids::new(conn, &ids);
        // The concatenation keeps the planner from scanning an index of the queue.
        let tasks = dsl::schedule_runs
            .select((Row::as_select(), class(conn)))
            .filter(ids.have("id"))
            .filter(Condition("status || '' = 'queued'"));
        let rows: Vec<(Row, String)> = Kept(tasks).load(conn)?;
        let tasks = rows.into_iter().map(|(row, class)| (QueuedTask::from(row), class));
        Ok(tasks.map(|(task, class)| (task.id.clone(), (task, class))).collect())
    })
}

/// Reads the submitter and the start time of each task that another worker is running.
pub(crate) fn running_elsewhere(
    worker_id: String,
) -> impl Query<Output = Vec<(String, Option<f64>)>> {
    query("read the submitters of running tasks", move |conn| {
        dsl::schedule_runs
            .select((sql::<Text>(&format!("coalesce({OF_RUN}, '')")), dsl::updated_at))
            .filter(Condition("status = 'running'"))
            .filter(dsl::leased_by.ne(&worker_id))
            .load(conn)
    })
}
