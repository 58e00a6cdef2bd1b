//! Finds programs older than [`OLDEST_SUPPORTED`] that are still using a store. Nothing is written to such a store.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use diesel::dsl::sql;
use diesel::sql_types::{Binary, Double, Text};

use super::stand_ins;
use crate::clock::{Clock, SystemClock};
use crate::domain::build::{Build, OLDEST_SUPPORTED, REPLACE_WORKER, is_unsupported};
use crate::domain::lease::DEFAULT_HEARTBEAT_TTL;
use crate::process::file_users::users_of;
use crate::store::engine::AnyConn;
use crate::store::erased::with_stand_ins;
use crate::store::inspect::Verdict;
use crate::store::prelude::*;
use crate::store::schema::{leasehold_workers, workers};

/// Returns the reason why a store in this state cannot be written to now, with the step to take.
pub(crate) fn obstacle(conn: &mut AnyConn, verdict: &Verdict) -> QueryResult<Option<String>> {
    let stand_ins = match verdict {
        Verdict::Behind | Verdict::Readable | Verdict::Format1 => stand_ins::find(conn, false)?,
        Verdict::Ready => None,
        Verdict::Fresh | Verdict::InUse(_) | Verdict::Foreign(_) | Verdict::TooNew(_) => {
            return Ok(None);
        }
    };
    let now = SystemClock.now();
    // A killed worker has not recorded its stop, so a heartbeat alone proves nothing. A live one is still connected.
    for (host, heartbeat) in with_stand_ins(stand_ins, || older_workers(conn))? {
        let left = (heartbeat + DEFAULT_HEARTBEAT_TTL - now).ceil();
        let may_have_written = |age: &Option<f64>| age.is_none_or(|age| now - age <= heartbeat);
        if left > 0.0 && connection_ages(conn)?.iter().any(may_have_written) {
            let host = host.as_deref().unwrap_or("an unknown host");
            return Ok(Some(format!(
                "a worker older than {OLDEST_SUPPORTED} is running on {host}; {REPLACE_WORKER} \
                 (a killed worker counts for up to {left} s more)"
            )));
        }
    }
    if *verdict == Verdict::Format1 { task_of_format_1(conn, now) } else { Ok(None) }
}

/// The host and the last heartbeat of each older worker that has not recorded its stop. Those of lionagi have no report.
fn older_workers(conn: &mut AnyConn) -> QueryResult<Vec<(Option<String>, f64)>> {
    use leasehold_workers::dsl;
    let reports: Vec<(String, Option<String>, Option<String>)> = dsl::leasehold_workers
        .select((dsl::worker_id, dsl::version, dsl::host))
        .filter(dsl::left_at.is_null())
        .load(conn)?;
    let mut older = Vec::new();
    for (id, version, host) in reports {
        if version.is_none_or(|version| is_unsupported(&Build { version, committed_at: None })) {
            let heartbeat = workers::table.find(id).select(workers::last_heartbeat_at);
            older.extend(heartbeat.first(conn).optional()?.map(|at: f64| (host, at)));
        }
    }
    Ok(older)
}

/// Finds a task whose guardian may be alive. Those of format 1 cannot be adopted, and each kills its task before the lease expires.
fn task_of_format_1(conn: &mut AnyConn, now: f64) -> QueryResult<Option<String>> {
    let latest: Option<(String, f64)> = sql::<(Text, Double)>(
        "SELECT id, lease_expires_at FROM schedule_runs JOIN leasehold_adapters ON worker_id = leased_by
         WHERE status = 'running' AND lease_expires_at IS NOT NULL ORDER BY lease_expires_at DESC",
    )
    .get_result(conn)
    .optional()?;
    Ok(latest.filter(|(_, expiry)| *expiry > now).map(|(id, expiry)| {
        let left = (expiry - now).ceil();
        format!(
            "the task {id} may still be running under leasehold 0.1.0; let a worker of that version finish it, \
             or wait {left} s for its lease to expire, after which it runs again"
        )
    }))
}

/// For how many seconds each connection to the database has been open, if that is visible to this user.
fn connection_ages(conn: &mut AnyConn) -> QueryResult<Vec<Option<f64>>> {
    match conn {
        // This session is included, since a pooler may have lent it to a worker before.
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => sql::<diesel::sql_types::Nullable<Double>>(
            "SELECT extract(epoch FROM clock_timestamp() - backend_start)::float8
             FROM pg_stat_activity WHERE datname = current_database() AND usename IS NOT NULL AND application_name <> 'psql'",
        )
        .load(c),
        AnyConn::Sqlite(c) => {
            // SQLite holds a shared lock for as long as a connection in WAL mode is open.
            let file: Vec<u8> = sql::<Binary>(
                "SELECT CAST(file AS BLOB) FROM pragma_database_list WHERE name = 'main'",
            )
            .get_result(c)?;
            Ok(users_of(Path::new(OsStr::from_bytes(&file))).iter().map(|user| user.age).collect())
        }
    }
}
