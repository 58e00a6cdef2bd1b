//! What a fair worker reads: queued and running tasks, each with its submitter. That is empty if none was recorded.

use std::collections::HashMap;

use diesel::dsl::sql;
use diesel::expression::SqlLiteral;
use diesel::sql_types::Text;

use super::claims::Row;
use super::submitters::OF_RUN;
use crate::domain::run::QueuedTask;
use crate::store::engine::{AnyConn, Query, query};
#[cfg(feature = "postgres")]
use crate::store::fragments::POSTGRES_CLASS;
use crate::store::fragments::{After, Class, Condition, Kept, Position, QUEUED, SQLITE_CLASS};
use crate::store::prelude::*;
use crate::store::schema::schedule_runs::dsl;
use crate::store::sets::Ids;

/// A queued task, with what a fair worker groups it by.
#[derive(Debug, Queryable)]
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

fn submitter() -> SqlLiteral<Text> {
    sql(&format!("coalesce({OF_RUN}, '')"))
}

/// Reads up to `limit` queued tasks after a position, whose `queued_at` is below `end`.
pub(crate) fn grouped_tasks(
    after: Position,
    end: f64,
    limit: usize,
) -> impl Query<Output = Vec<Grouped>> {
    query("read the submitters of the queue", move |conn| {
        let tasks = dsl::schedule_runs
            .select((dsl::id, dsl::queued_at, class(conn), submitter()))
            .filter(QUEUED)
            .filter(After("(queued_at, id)", after.clone()))
            .filter(dsl::queued_at.lt(end))
            .order((dsl::queued_at.asc(), dsl::id.asc()))
            .limit(limit as i64);
        Kept(tasks).load(conn)
    })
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
        let tasks = dsl::schedule_runs
            .select((submitter(), dsl::updated_at))
            .filter(Condition("status = 'running'"))
            .filter(dsl::leased_by.ne(&worker_id));
        Kept(tasks).load(conn)
    })
}
