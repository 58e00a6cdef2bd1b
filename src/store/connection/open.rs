//! Opens a store. It is inspected before anything is written.

use std::fs;
use std::io;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::Path;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use diesel::connection::{Connection, SimpleConnection};
use diesel::dsl::sql;
use diesel::sql_types::Text;
use rustix::io::Errno;
use tracing::warn;

use super::settings::{BUSY_TIMEOUT_MS, Mode};
use crate::process::disk;
use crate::store::encoding::{LimitedEncoding, limited_encoding};
use crate::store::engine::{AnyConn, LONGEST_WAIT, Query};
use crate::store::error::{StoreError, one_line};
use crate::store::files::admission::admit;
use crate::store::files::pin::Pin;
use crate::store::files::{
    JOURNAL, WAL, beside, detach_log, has_data, resolve, sync_directory_of, take_turn,
};
use crate::store::inspect::{Inspection, Verdict};
use crate::store::migrate::{migrate, with_migration_lock};
use crate::store::old_formats::in_use;
use crate::store::ops::is_sound_sqlite;
use crate::store::prelude::*;
use crate::store::process;
use crate::store::restored::is_restored;
use crate::store::url::{StoreUrl, sqlite_uri};

/// SQLite cuts a longer log back to so many bytes when it restarts it. Otherwise the file never shrinks.
const KEPT_LOG: u32 = 8 << 20;

/// Opens the store, and migrates it for [`Mode::Write`].
///
/// Also returns the state of the store, which a reader leaves as it is, and its file.
pub(crate) fn open(
    url: &StoreUrl,
    mode: Mode,
) -> Result<(AnyConn, Verdict, Option<Arc<Pin>>), StoreError> {
    const DOING: &str = "open the store";
    let shown = &url.to_string();
    process::check_system()?;
    if let StoreUrl::Sqlite(path) = url {
        process::check()?;
        admit(path, shown)?;
    }
    // Taken before the connection, so that a file which is replaced meanwhile is noticed.
    let pin = || match url {
        StoreUrl::Sqlite(path) => Pin::new(path, shown),
        StoreUrl::Postgres(_) => None,
    };
    let inspected = pin();
    let (verdict, conn) = inspect(url, shown, mode)?;
    let verdict = check(verdict, shown)?;
    let connect = || conn.map_or_else(|| connect(url, mode), Ok);
    if mode == Mode::Read {
        return match verdict {
            Verdict::Fresh => Err(StoreError::Missing { store: shown.into() }),
            verdict => Ok((connect()?, verdict, inspected)),
        };
    }
    if let Some(warning) = url.network_warning() {
        warn!("{warning}");
    }
    let is_ready = verdict == Verdict::Ready;
    if let StoreUrl::Sqlite(path) = url
        && !is_ready
    {
        create_file(path, shown)?;
    }
    let pin = inspected.or_else(pin);
    let mut conn = connect()?;
    let fault = |error| StoreError::from_diesel(shown, DOING, error);
    if !is_ready || is_restored(&mut conn).map_err(fault)? {
        // A new index of a large table would not fit into the memory.
        keep_temporary_data(&mut conn, "FILE").map_err(fault)?;
        let migrated = with_migration_lock(&mut conn, migrate);
        keep_temporary_data(&mut conn, "MEMORY").map_err(fault)?;
        check(migrated.map_err(|error| error.into_fault(shown, DOING))?, shown)?;
    } else if let Some(why) = in_use::obstacle(&mut conn, &verdict).map_err(fault)? {
        // Release 0.11.0 migrated stores under older workers.
        return Err(StoreError::UpgradeBlocked { store: shown.into(), why });
    }
    Ok((conn, Verdict::Ready, pin))
}

/// Refuses databases that belong to another program or to a newer version.
pub(in crate::store) fn check(verdict: Verdict, shown: &str) -> Result<Verdict, StoreError> {
    match verdict {
        Verdict::Foreign(why) => Err(StoreError::Foreign { store: shown.into(), why }),
        Verdict::TooNew(why) => Err(StoreError::TooNew { store: shown.into(), why }),
        Verdict::InUse(why) => Err(StoreError::UpgradeBlocked { store: shown.into(), why }),
        usable => Ok(usable),
    }
}

/// Inspects the store without writing. Returns the connection if it can be used further.
fn inspect(
    url: &StoreUrl,
    shown: &str,
    mode: Mode,
) -> Result<(Verdict, Option<AnyConn>), StoreError> {
    match url {
        StoreUrl::Sqlite(path) => match (mode == Mode::Write).then(|| open_if_ready(path, shown)) {
            Some(Some(mut conn)) => {
                prepare_to_write(&mut conn, shown)?;
                Ok((Verdict::Ready, Some(conn)))
            }
            _ => Ok((inspect_file(path, shown, mode)?, None)),
        },
        StoreUrl::Postgres(_) => {
            let mut conn = connect(url, mode)?;
            let verdict = read_verdict(&mut conn, shown)?;
            if verdict == Verdict::Fresh {
                check_encoding(&mut conn, shown)?;
            }
            Ok((verdict, Some(conn)))
        }
    }
}

/// Inspects a store on a connection that can write. Each connection parses the whole schema, which takes longer than a submit.
/// Returns nothing unless the store is ready.
fn open_if_ready(path: &Path, shown: &str) -> Option<AnyConn> {
    let resolved = fs::canonicalize(path).ok()?;
    let is_writable = rustix::fs::access(path, rustix::fs::Access::WRITE_OK).is_ok();
    // A connection that can write would roll a journal back.
    let has_journal = beside(&resolved, JOURNAL).exists();
    if !is_writable || has_journal || !is_database_file(path, shown).ok()? {
        return None;
    }
    let log = beside(&resolved, WAL);
    let had_log = log.exists();
    let mut conn = connect_sqlite(path, shown, "rw").ok()?;
    if matches!(read_verdict(&mut conn, shown), Ok(Verdict::Ready)) {
        return Some(conn);
    }
    // The last connection to close merges the log and deletes it. Only an empty log that this one has created may go.
    let keeps_log = had_log || has_data(&log);
    let mut reader = keeps_log.then(|| connect_sqlite(path, shown, "ro").ok()).flatten();
    let _ = reader.as_mut().map(|reader| reader.batch_execute("PRAGMA schema_version"));
    drop(conn);
    None
}

/// Refuses a database in which a new store could not hold every character.
fn check_encoding(conn: &mut AnyConn, shown: &str) -> Result<(), StoreError> {
    let query = limited_encoding();
    match query.run(conn).map_err(|error| StoreError::from_diesel(shown, query.name(), error))? {
        Some(LimitedEncoding { name: encoding, create_database: statement }) => {
            Err(StoreError::Encoding { store: shown.into(), encoding, statement })
        }
        None => Ok(()),
    }
}

fn inspect_file(path: &Path, shown: &str, mode: Mode) -> Result<Verdict, StoreError> {
    if !is_database_file(path, shown)? {
        return Ok(Verdict::Fresh);
    }
    if let Some(result) = inspect_unused_file(path, shown) {
        return result;
    }
    let inspect_as = |open_mode| read_verdict(&mut connect_sqlite(path, shown, open_mode)?, shown);
    match inspect_as("ro") {
        // A killed writer left a journal. Only a writer can roll it back.
        Err(StoreError::ReadOnly { .. }) if mode == Mode::Write => inspect_as("rw"),
        result => result.map_err(StoreError::while_reading),
    }
}

pub(in crate::store) fn read_verdict(
    conn: &mut AnyConn,
    shown: &str,
) -> Result<Verdict, StoreError> {
    let inspection = Inspection::read(conn)
        .map_err(|error| StoreError::from_diesel(shown, "inspect the store", error))?;
    Ok(inspection.verdict())
}

/// Inspects a file that no program has open. Returns nothing if one has it open, or opens it meanwhile.
///
/// A normal connection would leave `-wal` and `-shm` files, even beside the file of another program.
fn inspect_unused_file(path: &Path, shown: &str) -> Option<Result<Verdict, StoreError>> {
    let before = unused_file_state(path)?;
    let result =
        connect_sqlite(path, shown, IMMUTABLE).and_then(|mut conn| read_verdict(&mut conn, shown));
    (unused_file_state(path)? == before).then_some(result)
}

/// The open mode for a file that does not change. SQLite then uses no locks and creates no files.
pub(in crate::store) const IMMUTABLE: &str = "ro&immutable=1";

/// Identifies the file and its state. Returns nothing if there is a journal, which may hold a part of the data.
fn unused_file_state(path: &Path) -> Option<(u64, u64, u64, i64, i64)> {
    let path = &fs::canonicalize(path).ok()?;
    if beside(path, WAL).exists() || beside(path, JOURNAL).exists() {
        return None;
    }
    let file = fs::metadata(path).ok()?;
    Some((file.dev(), file.ino(), file.len(), file.mtime(), file.mtime_nsec()))
}

/// Even a reader needs room for the files beside the database. If that is missing, SQLite only reports an I/O error.
pub(super) fn blame_full_disk(url: &StoreUrl, error: StoreError) -> StoreError {
    match error {
        StoreError::Sql { store, .. } if url.file().is_some_and(disk::is_full) => {
            StoreError::Full { store }
        }
        error => error,
    }
}

/// Connects to a store that was inspected before.
pub(crate) fn connect(url: &StoreUrl, mode: Mode) -> Result<AnyConn, StoreError> {
    let shown = &url.to_string();
    match url {
        StoreUrl::Sqlite(path) => {
            admit(path, shown)?;
            let access = rustix::fs::access(path, rustix::fs::Access::WRITE_OK);
            if mode == Mode::Read {
                // A normal connection creates a `-shm` file, which a read-only file system refuses.
                let is_fixed = access == Err(Errno::ROFS) && unused_file_state(path).is_some();
                return connect_sqlite(path, shown, if is_fixed { IMMUTABLE } else { "ro" });
            }
            // SQLite would silently open a file that is not writable for reading.
            access.map_err(|error| not_writable("open", shown, error.into()))?;
            let mut conn = connect_sqlite(path, shown, "rw")?;
            prepare_to_write(&mut conn, shown).map_err(|error| blame_full_disk(url, error))?;
            Ok(conn)
        }
        #[cfg(feature = "postgres")]
        StoreUrl::Postgres(url) => super::postgres::connect_postgres(url, shown, mode),
        #[cfg(not(feature = "postgres"))]
        StoreUrl::Postgres(_) => {
            Err(StoreError::Url { given: shown.into(), problem: crate::store::url::NO_POSTGRES })
        }
    }
}

pub(in crate::store) fn connect_sqlite(
    path: &Path,
    shown: &str,
    mode: &str,
) -> Result<AnyConn, StoreError> {
    let fault = |error| StoreError::from_diesel(shown, "open the database", error);
    let mut conn = diesel::SqliteConnection::establish(&sqlite_uri(path, mode))
        .map_err(|error| place("open", shown, io::Error::other(one_line(&error.to_string()))))?;
    // The timeout comes first: the statements after it may meet a lock.
    conn.batch_execute(&format!("PRAGMA busy_timeout = {BUSY_TIMEOUT_MS}")).map_err(fault)?;
    conn.batch_execute("PRAGMA foreign_keys = ON").map_err(fault)?;
    Ok(AnyConn::Sqlite(conn))
}

fn prepare_to_write(conn: &mut AnyConn, shown: &str) -> Result<(), StoreError> {
    let fault = |error| StoreError::from_diesel(shown, "prepare the database for writing", error);
    let linked: String = sql::<Text>("SELECT sqlite_version()").get_result(conn).map_err(fault)?;
    if !is_sound_sqlite(&linked) {
        let why = format!("SQLite {linked} has a bug that loses commits; link 3.51.3 or later");
        return Err(StoreError::NotDurable { store: shown.into(), why });
    }
    let mode = enable_wal(conn, shown)?;
    if mode != "wal" {
        let why = format!("its journal mode stays {mode:?}; use a local file system");
        return Err(StoreError::NotDurable { store: shown.into(), why });
    }
    keep_temporary_data(conn, "MEMORY").map_err(fault)?;
    conn.batch_execute(&format!("PRAGMA journal_size_limit = {KEPT_LOG}")).map_err(fault)?;
    // Deleted data may be secret. FAST overwrites it only where that needs no extra write.
    conn.batch_execute("PRAGMA synchronous = FULL; PRAGMA secure_delete = FAST").map_err(fault)
}

/// Sets where SQLite keeps temporary data. With it SQLite can undo a failed statement, and saves some for each row that fires a
/// trigger. In files this would take a third of the time of an insert.
fn keep_temporary_data(conn: &mut AnyConn, place: &str) -> QueryResult<()> {
    match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => Ok(()),
        AnyConn::Sqlite(c) => c.batch_execute(&format!("PRAGMA temp_store = {place}")),
    }
}

/// Turns the write-ahead log on.
///
/// SQLite ignores the busy timeout here, so two processes that create a store at once could fail.
fn enable_wal(conn: &mut AnyConn, shown: &str) -> Result<String, StoreError> {
    let deadline = Instant::now() + Duration::from_millis(BUSY_TIMEOUT_MS.into());
    loop {
        let tried = sql::<Text>("PRAGMA journal_mode = WAL").get_result(conn);
        match tried
            .map_err(|error| StoreError::from_diesel(shown, "turn on the write-ahead log", error))
        {
            Err(StoreError::Busy { .. }) if Instant::now() < deadline => {
                thread::sleep(Duration::from_millis(5));
            }
            result => return result,
        }
    }
}

/// Whether there is a file that is not empty. SQLite checks the contents later.
///
/// This must not open the file. POSIX locks belong to the process, so closing the file would drop the locks of the
/// other connections of this process.
fn is_database_file(path: &Path, shown: &str) -> Result<bool, StoreError> {
    let refused =
        |found: &str| StoreError::NotADatabase { store: shown.into(), found: found.into() };
    match fs::metadata(path) {
        Ok(kind) if kind.is_dir() => Err(refused("it is a directory")),
        Ok(kind) if !kind.is_file() => Err(refused("it is not a regular file")),
        // SQLite treats such a file as empty, and would overwrite it.
        Ok(kind) if kind.len() == 1 => Err(refused("it is a file of one byte")),
        Ok(kind) => Ok(kind.len() > 0),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(place("look at", shown, error)),
    }
}

/// Creates the file, which only its owner can read, and syncs its directory. SQLite syncs only the file.
fn create_file(path: &Path, shown: &str) -> Result<(), StoreError> {
    let _turn = take_turn(path, LONGEST_WAIT);
    // Programs may still use the log of a deleted store. Tasks that were added to it would vanish with them.
    if let Ok(resolved) = resolve(path)
        && matches!(resolved.try_exists(), Ok(false))
    {
        detach_log(&resolved).map_err(|error| not_writable("create", shown, error))?;
    }
    let created = fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(path);
    match created {
        Ok(_) => {}
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => return Ok(()),
        Err(error) => return Err(not_writable("create", shown, error)),
    }
    sync_directory_of(path).map_err(|error| place("create", shown, error))
}

fn not_writable(doing: &'static str, shown: &str, error: io::Error) -> StoreError {
    match error.kind() {
        io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem => {
            StoreError::ReadOnly { store: shown.into() }
        }
        _ => place(doing, shown, error),
    }
}

fn place(doing: &'static str, shown: &str, error: io::Error) -> StoreError {
    StoreError::Place { doing, store: shown.into(), source: Arc::new(error) }
}
