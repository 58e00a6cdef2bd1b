//! Detects whether release c796925 is still using a store.
//!
//! Its workers do not record that they stop, so a recent heartbeat proves nothing alone. A running worker also has a connection.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use diesel::dsl::sql;
use diesel::sql_types::{Binary, Double, Nullable, Text};

use crate::clock::{Clock, SystemClock};
use crate::domain::kinds::WORKFLOW;
use crate::domain::lease::DEFAULT_HEARTBEAT_TTL;
use crate::domain::settings::TaskSettings;
use crate::process::file_users::users_of;
use crate::store::engine::AnyConn;
use crate::store::prelude::*;

/// A process or session that has the database open.
struct Client {
    name: String,
    /// Its start in Unix seconds, if that is visible to this user.
    since: Option<f64>,
    /// Whether it is recognizable as a worker. If not, it may still be a host with a worker inside.
    is_worker: bool,
}

/// Returns the reason why the store cannot be converted now, with the step to take.
pub(crate) fn obstacle(conn: &mut AnyConn) -> QueryResult<Option<String>> {
    let now = SystemClock.now();
    match running_worker(conn, now)? {
        None => unadoptable_task(conn, now),
        found => Ok(found),
    }
}

fn running_worker(conn: &mut AnyConn, now: f64) -> QueryResult<Option<String>> {
    // Workers of lionagi have no adapters, and may keep running.
    let latest =
        "SELECT max(last_heartbeat_at) FROM workers JOIN leasehold_adapters USING (worker_id)";
    let heartbeat: Option<f64> = sql::<Nullable<Double>>(latest).get_result(conn)?;
    let Some(heartbeat) = heartbeat else { return Ok(None) };
    let mut clients = clients(conn, now)?;
    let left = (heartbeat + DEFAULT_HEARTBEAT_TTL - now).ceil();
    // A client that started after the last heartbeat did not write it. A stalled worker counts even with a stale heartbeat.
    clients.retain(|client| {
        client.since.is_none_or(|since| since <= heartbeat) && (client.is_worker || left > 0.0)
    });
    let suspect = clients.into_iter().max_by_key(|client| client.is_worker);
    Ok(suspect.map(|Client { name, is_worker, .. }| match is_worker {
        true => format!("a worker of 0.1.0 is still running ({name}); stop all old workers, then try again"),
        false => format!(
            "a worker of 0.1.0 may still be running ({name} is connected); stop all old workers, then close that connection or wait {left} s"
        ),
    }))
}

/// Finds a running task that this release cannot adopt: the old workflow runner writes to the old tables, and the old worker ran
/// the checks itself.
fn unadoptable_task(conn: &mut AnyConn, now: f64) -> QueryResult<Option<String>> {
    let running: Vec<(String, String, Option<String>, f64)> = sql::<(Text, Text, Nullable<Text>, Double)>(
        "SELECT id, action_kind, CAST(settings AS TEXT), lease_expires_at FROM schedule_runs LEFT JOIN leasehold_runs ON run_id = id
         WHERE status = 'running' AND lease_expires_at IS NOT NULL ORDER BY lease_expires_at DESC",
    )
    .load(conn)?;
    let has_checks =
        |text: &str| TaskSettings::parse(text).is_ok_and(|settings| settings.contract.is_some());
    let found = running.into_iter().find(|(_, kind, settings, expiry)| {
        *expiry > now && (kind == WORKFLOW || settings.as_deref().is_some_and(has_checks))
    });
    Ok(found.map(|(id, _, _, expiry)| {
        let left = (expiry - now).ceil();
        format!(
            "the running task {id} has steps or checks, which only 0.1.0 can finish; let an old worker finish it, or wait {left} s for its lease to end"
        )
    }))
}

fn clients(conn: &mut AnyConn, now: f64) -> QueryResult<Vec<Client>> {
    match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => {
            // Old workers poll the position of the WAL. This session is included, since a pooler may have lent it to one before.
            let sessions: Vec<(String, Option<f64>, bool)> = sql::<(Text, Nullable<Double>, diesel::sql_types::Bool)>(
                "SELECT 'PostgreSQL session ' || pid, extract(epoch FROM clock_timestamp() - backend_start)::float8,
                   starts_with(query, 'SELECT pg_wal_lsn_diff(pg_current_wal_insert_lsn()')
                 FROM pg_stat_activity WHERE datname = current_database() AND usename IS NOT NULL AND application_name <> 'psql'",
            )
            .load(c)?;
            let clients = sessions.into_iter().map(|(name, age, is_worker)| Client {
                name,
                since: age.map(|age| now - age),
                is_worker,
            });
            Ok(clients.collect())
        }
        AnyConn::Sqlite(c) => {
            // SQLite holds a shared lock for as long as a connection in WAL mode is open.
            let file: Vec<u8> = sql::<Binary>(
                "SELECT CAST(file AS BLOB) FROM pragma_database_list WHERE name = 'main'",
            )
            .get_result(c)?;
            let clients =
                users_of(Path::new(OsStr::from_bytes(&file))).into_iter().map(|user| Client {
                    name: user
                        .pid
                        .map_or_else(|| "another process".into(), |pid| format!("process {pid}")),
                    since: user.age.map(|age| now - age),
                    is_worker: user.arguments.iter().any(|argument| argument == "worker"),
                });
            Ok(clients.collect())
        }
    }
}
