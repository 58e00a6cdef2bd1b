//! Health checks of a store and its engine. All of them only read.

use diesel::dsl::sql;
use diesel::sql_types::Text;

use crate::store::engine::{AnyConn, Query, query};
use crate::store::erased::with_stand_ins;
use crate::store::inspect::Inspection;
use crate::store::migrations;
use crate::store::prelude::*;

/// Reads the version of the store's schema and counts its migrations.
pub fn check_schema() -> impl Query<Output = SchemaFacts> {
    query("read the store's version", move |conn| {
        let inspection = Inspection::read(conn)?;
        let version =
            inspection.meta.and_then(|mut meta| meta.remove("version")).unwrap_or_default();
        let known = migrations::known();
        let applied = known.iter().filter(|name| inspection.migrations.contains(name)).count();
        Ok(SchemaFacts { version, applied, pending: known.len() - applied })
    })
}

/// What [`check_schema`] found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SchemaFacts {
    /// The version of the contract's tables.
    pub version: String,
    /// The number of applied migrations.
    pub applied: usize,
    /// The number of missing migrations. The next write applies them.
    pub pending: usize,
}

/// Reads the engine's version, and the settings that decide whether commits can be lost.
pub fn check_engine() -> impl Query<Output = EngineFacts> {
    query("read the engine's settings", move |conn| match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => postgres::settings(c),
        AnyConn::Sqlite(c) => {
            let version: String = sql::<Text>("SELECT sqlite_version()").get_result(c)?;
            let journal_mode =
                with_stand_ins(None, || sql::<Text>("PRAGMA journal_mode").get_result(c))?;
            Ok(EngineFacts::Sqlite { is_sound: is_sound_sqlite(&version), version, journal_mode })
        }
    })
}

/// What [`check_engine`] found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EngineFacts {
    /// SQLite.
    Sqlite {
        /// The version of the SQLite library.
        version: String,
        /// Whether this version is free of the bug that loses commits.
        is_sound: bool,
        /// `wal` after the first writer has opened the store.
        journal_mode: String,
    },
    /// PostgreSQL.
    Postgres {
        /// The server's `server_version_num`: 150004 is 15.4.
        version: u32,
        /// With `off`, a crash can lose acknowledged commits.
        synchronous_commit: String,
        /// With `off`, a crash can destroy the database.
        fsync: String,
        /// Whether the server is a standby, which takes no writes.
        in_recovery: bool,
        /// Whether transactions are read-only by default.
        read_only: bool,
    },
}

/// Reads the whole SQLite file and returns up to ten faults. Returns none for PostgreSQL, which checks its own files.
pub fn check_integrity() -> impl Query<Output = Vec<String>> {
    query("check the file for damage", move |conn| match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => Ok(Vec::new()),
        AnyConn::Sqlite(c) => {
            let mut faults: Vec<String> =
                with_stand_ins(None, || sql::<Text>("PRAGMA quick_check(10)").load(c))?;
            faults.retain(|fault| fault != "ok");
            Ok(faults)
        }
    })
}

/// Looks for events that readers cannot see yet. On PostgreSQL an older open transaction holds them back.
pub fn check_feed() -> impl Query<Output = Option<HeldBack>> {
    query("look for events that are held back", move |conn| match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => postgres::held_back(c),
        AnyConn::Sqlite(_) => Ok(None),
    })
}

/// Events that readers cannot see yet.
#[derive(Debug, Clone, PartialEq)]
pub struct HeldBack {
    /// When the oldest of these events happened, in Unix seconds, by the clock of its writer.
    pub since: f64,
    /// A description of the server's oldest transaction, if this user may see it.
    pub by: String,
}

/// Returns whether this version of SQLite keeps all commits. Versions before 3.51.3 can lose one when a checkpoint meets a
/// writer.
pub(crate) fn is_sound_sqlite(version: &str) -> bool {
    let numbers: Vec<u32> = version.split('.').filter_map(|part| part.parse().ok()).collect();
    numbers.as_slice() >= [3, 51, 3].as_slice()
}

#[cfg(feature = "postgres")]
mod postgres {
    use diesel::dsl::sql;
    use diesel::sql_types::{Bool, Double, Integer, Nullable, Text};

    use super::{EngineFacts, HeldBack};
    use crate::store::prelude::*;

    pub fn settings(conn: &mut PgConnection) -> QueryResult<EngineFacts> {
        let settings = (
            sql::<Integer>("current_setting('server_version_num')::integer"),
            sql::<Text>("current_setting('synchronous_commit')"),
            sql::<Text>("current_setting('fsync')"),
            sql::<Bool>("pg_is_in_recovery()"),
            sql::<Bool>("current_setting('default_transaction_read_only')::boolean"),
        );
        let (version, synchronous_commit, fsync, in_recovery, read_only): (i32, _, _, _, _) =
            diesel::select(settings).get_result(conn)?;
        let version = version.unsigned_abs();
        Ok(EngineFacts::Postgres { version, synchronous_commit, fsync, in_recovery, read_only })
    }

    pub fn held_back(conn: &mut PgConnection) -> QueryResult<Option<HeldBack>> {
        // Without privileges, a user cannot see the transactions of other users.
        let settled = crate::store::ops::events::settled().0;
        let since = format!("(SELECT min(created_at) FROM leasehold_events WHERE NOT {settled})");
        let since = sql::<Nullable<Double>>(&since);
        let by = sql::<Text>(
            "coalesce(
                      (SELECT format('process %s of user %s in database %s (%s), open since %s', pid, usename,
                                coalesce(datname, '-'), coalesce(state, '-'), date_trunc('second', xact_start))
                       FROM pg_stat_activity WHERE backend_xid IS NOT NULL AND pid <> pg_backend_pid()
                       ORDER BY age(backend_xid) DESC LIMIT 1),
                      (SELECT format('the prepared transaction %s in database %s', gid, database)
                       FROM pg_prepared_xacts ORDER BY age(transaction) DESC LIMIT 1),
                      'a session that this user cannot see')",
        );
        let (since, by): (Option<f64>, String) = diesel::select((since, by)).get_result(conn)?;
        Ok(since.map(|since| HeldBack { since, by }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_compared_by_their_numbers() {
        for (version, sound) in
            [("3.51.2", false), ("3.51.3", true), ("3.52.0", true), ("3.9.9", false), ("4.0", true)]
        {
            assert_eq!(is_sound_sqlite(version), sound, "{version}");
        }
    }
}
