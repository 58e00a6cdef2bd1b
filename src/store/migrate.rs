//! Creates or migrates a store.
//!
//! All migrations run in one transaction, so a killed process leaves the store unchanged.

use std::time::{Duration, Instant};

use diesel::migration::MigrationSource;

use super::engine::{AnyConn, LONGEST_WAIT, MultiBackend, TxError, lock_keys, write_tx};
use super::error::{is_busy, is_transaction_victim};
use super::inspect::{Inspection, Verdict};
use super::migrations::{self, CONTRACT};
use super::old_formats::{format1, in_use, lock_out_old_releases};
use super::prelude::*;
use super::privileges;
use super::restored::raise_event_offset;
use crate::domain::erased::Sort;

/// The key of the migration lock. lionagi uses the same one. On SQLite the transaction itself is the lock.
const LOCK: &str = "lionagi.state.schema.migration";
/// How long to wait for the migration lock. On PostgreSQL all stores of a database share it.
const PATIENCE: Duration = Duration::from_secs(60);

/// Runs `body` in a write transaction that holds the migration lock.
///
/// It waits longer for the migration lock than for other locks. Once it holds this lock it tries again only after a deadlock with
/// a running worker, since it blocks all other users of the store.
///
/// # Errors
/// Those of [`write_tx`].
pub(crate) fn with_migration_lock<T>(
    conn: &mut AnyConn,
    mut body: impl FnMut(&mut AnyConn) -> QueryResult<T>,
) -> Result<T, TxError<T>> {
    let began = Instant::now();
    loop {
        let mut is_locked = false;
        let result = write_tx(conn, LONGEST_WAIT, |conn| {
            lock_keys(conn, vec![LOCK])?;
            is_locked = true;
            body(conn)
        });
        match result {
            Err(TxError::NotBegun(error) | TxError::Undone(error))
                if !is_locked && is_busy(&error) && began.elapsed() < PATIENCE => {}
            Err(TxError::Undone(error))
                if is_transaction_victim(&error) && began.elapsed() < PATIENCE => {}
            result => return result,
        }
    }
}

/// Applies the pending migrations, and raises the event offset of a restored store.
///
/// The caller holds the migration lock. The store is inspected again, since another process may have migrated it
/// meanwhile.
///
/// # Errors
/// An error of the database. A store that must not be changed is a [`Verdict`], not an error.
pub(crate) fn migrate(conn: &mut AnyConn) -> QueryResult<Verdict> {
    let inspection = Inspection::read(conn)?;
    let verdict = inspection.verdict();
    if let Some(why) = in_use::obstacle(conn, &verdict)? {
        return Ok(Verdict::InUse(why));
    }
    let mut applied = inspection.migrations;
    let tables = privileges::tables(conn)?;
    match verdict {
        Verdict::Foreign(_) | Verdict::TooNew(_) | Verdict::InUse(_) => return Ok(verdict),
        Verdict::Format1 => {
            format1::convert(conn)?;
            applied = format1::EQUIVALENT.map(str::to_owned).into();
        }
        Verdict::Behind => applied.push(CONTRACT.into()),
        Verdict::Fresh | Verdict::Readable | Verdict::Ready => {}
    }
    if !inspection.tables.contains_key(migrations::APPLIED) {
        migrations::create_table(conn)?;
        lock_out_old_releases(conn)?;
    }
    if verdict != Verdict::Ready {
        apply_missing(conn, &applied)?;
        privileges::extend_to_new_tables(conn, &tables)?;
    }
    raise_event_offset(conn)?;
    Ok(Verdict::Ready)
}

/// Diesel's own harness is not used, since it always records in the host's table.
fn apply_missing(conn: &mut AnyConn, applied: &[String]) -> QueryResult<()> {
    let mut all =
        MigrationSource::<MultiBackend>::migrations(&migrations::source(conn)).map_err(failed)?;
    all.sort_on(|migration| migration.name().to_string());
    for migration in all {
        let version = migration.name().version().to_string();
        if !applied.contains(&version) {
            migration.run(conn).map_err(failed)?;
        }
        migrations::record(conn, &version)?;
    }
    Ok(())
}

fn failed(error: Box<dyn std::error::Error + Send + Sync>) -> diesel::result::Error {
    match error.downcast::<diesel::result::Error>() {
        Ok(error) => *error,
        Err(other) => diesel::result::Error::QueryBuilderError(other),
    }
}
