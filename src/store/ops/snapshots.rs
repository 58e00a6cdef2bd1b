//! Finds the tasks and schedules that use an environment snapshot. Only SQLite stores have snapshots.

use std::collections::HashMap;

use diesel::dsl::sql;
use diesel::sql_types::{Double, Integer, Nullable, Text};

use crate::domain::schedule::ScheduledTask;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, query};
use crate::store::fragments::{Kept, SNAPSHOT};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_schedules, leasehold_tasks};
use crate::store::sets::Ids;

/// Whether a snapshot is still in use.
#[derive(Debug)]
pub(crate) enum SnapshotUse {
    /// A schedule, or a task that has not ended.
    Needed,
    Ended(LastUser),
    Unused,
}

/// The task that ended last among those of a snapshot.
#[derive(Debug, QueryableByName)]
pub(crate) struct LastUser {
    #[diesel(sql_type = Text)]
    pub id: String,
    #[diesel(sql_type = Integer)]
    pub lease_attempts: i32,
    #[diesel(sql_type = Nullable<Double>)]
    pub updated_at: Option<f64>,
}

pub(crate) fn snapshot_use(path: String) -> impl Query<Output = SnapshotUse> {
    query("find the tasks of an environment snapshot", move |conn| {
        let Some(conn) = sqlite(conn) else { return Ok(SnapshotUse::Needed) };
        // Schedules come first, since one may fire and be removed between the reads.
        let scheduled: Vec<JsonText> =
            leasehold_schedules::table.select(leasehold_schedules::task).load(conn)?;
        let uses =
            |task: &JsonText| ScheduledTask::snapshot_in(&task.0).is_some_and(|used| used == path);
        let mut first = |rest: &str| {
            let sql = format!(
                "SELECT id, lease_attempts, updated_at FROM leasehold_tasks AS t INDEXED BY leasehold_snapshots
                 CROSS JOIN schedule_runs ON id = task_id WHERE {SNAPSHOT} = ? {rest} LIMIT 1"
            );
            Kept(diesel::sql_query(sql).bind::<Text, _>(&path))
                .get_result::<LastUser>(conn)
                .optional()
        };
        // The last task of a batch usually ends last, so this finds an open one at once.
        let open = "AND status IN ('queued', 'running', 'waiting_dependency', 'retry_wait') ORDER BY t.rowid DESC";
        if scheduled.iter().any(uses) || first(open)?.is_some() {
            return Ok(SnapshotUse::Needed);
        }
        Ok(first("ORDER BY updated_at DESC")?.map_or(SnapshotUse::Unused, SnapshotUse::Ended))
    })
}

/// Reads the snapshots of those tasks that have one.
pub(crate) fn snapshots_of(task_ids: Vec<String>) -> impl Query<Output = HashMap<String, String>> {
    query("read the environment snapshots of tasks", move |conn| {
        let ids = Ids::new(conn, &task_ids);
        let Some(conn) = sqlite(conn).filter(|_| !task_ids.is_empty()) else {
            return Ok(HashMap::new());
        };
        let columns = (leasehold_tasks::task_id, sql::<Nullable<Text>>(SNAPSHOT));
        let rows = leasehold_tasks::table.select(columns).filter(ids.have("task_id"));
        let rows: Vec<(String, Option<String>)> = Kept(rows).load(conn)?;
        Ok(rows.into_iter().filter_map(|(id, path)| Some((id, path?))).collect())
    })
}

/// Reads the first and the last path of all snapshots.
pub(crate) fn outer_snapshots() -> impl Query<Output = Vec<String>> {
    query("find the environment snapshots", move |conn| {
        let Some(conn) = sqlite(conn) else { return Ok(Vec::new()) };
        let end = |order| {
            format!(
                "SELECT * FROM (SELECT {SNAPSHOT} FROM leasehold_tasks INDEXED BY leasehold_snapshots
                 WHERE {SNAPSHOT} IS NOT NULL ORDER BY 1 {order} LIMIT 1)"
            )
        };
        sql::<Text>(&format!("{} UNION ALL {}", end("ASC"), end("DESC"))).load(conn)
    })
}

fn sqlite(conn: &mut AnyConn) -> Option<&mut SqliteConnection> {
    match conn {
        AnyConn::Sqlite(conn) => Some(conn),
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => None,
    }
}
