//! Refuses a new connection while the database and the log beside it do not belong together.

use std::fs;
use std::path::Path;
use std::thread;
use std::time::Instant;

use super::header::Header;
use super::{SHM, WAL, beside, has_data, id_of};
use crate::process::file_users::{has_open, locker_of};
use crate::process::sqlite_file::{Locked, SqliteFile};
use crate::store::StoreError;
use crate::store::engine::LONGEST_WAIT;

/// Why no connection may be opened now.
enum Obstacle {
    Busy,
    /// Programs use the database with a log or an index that was deleted.
    LogDeleted,
    /// Programs use the log with a database that was replaced.
    LogInUse,
    /// The log cannot come from this database.
    StaleLog,
}

/// Waits until a connection to the file at `path` is safe. A worker lets go of deleted files in a moment.
pub(in crate::store) fn admit(path: &Path, shown: &str) -> Result<(), StoreError> {
    // Opening the store says what is wrong with such a path.
    let Some(path) = fs::canonicalize(path).ok().filter(|path| path.is_file()) else {
        return Ok(());
    };
    let began = Instant::now();
    let obstacle = loop {
        match obstacle(&path) {
            None => return Ok(()),
            Some(Obstacle::StaleLog) => break Obstacle::StaleLog,
            Some(obstacle) if began.elapsed() > LONGEST_WAIT => break obstacle,
            // Most likely another connection is just opening or closing.
            Some(_) => thread::sleep((began.elapsed() / 4).min(LONGEST_WAIT / 100)),
        }
    };
    let (store, log) = (shown.to_owned(), beside(&path, WAL));
    let log = log.display();
    let why = match obstacle {
        Obstacle::Busy => return Err(StoreError::Busy { store }),
        Obstacle::LogDeleted => format!(
            "{log} or its -shm was deleted while programs use the store; stop them, then try again"
        ),
        Obstacle::LogInUse => format!(
            "the file was replaced, and programs still use {log} with the old one; stop them, then run `leasehold restore FILE`"
        ),
        Obstacle::StaleLog => format!(
            "the file was replaced or damaged, and {log} does not belong to it; run `leasehold restore FILE`, or move the log away"
        ),
    };
    Err(StoreError::WrongLog { store, why })
}

fn obstacle(path: &Path) -> Option<Obstacle> {
    let id = id_of(path)?;
    let file = SqliteFile::open(path)?;
    match file.lock_shared() {
        // A restore may have replaced the file before it released its lock.
        Locked::Yes if id_of(path) == Some(id) => {}
        Locked::Yes | Locked::Busy => return Some(Obstacle::Busy),
        Locked::Unsupported => return None,
    }
    let (log, index) = (beside(path, WAL), beside(path, SHM));
    let is_wal = Header::of(&file)?.is_wal;
    if !is_wal && !log.exists() && !index.exists() {
        return None;
    }
    match file.lock_exclusive() {
        Locked::Busy if is_wal && !(log.exists() && index.exists()) => Some(Obstacle::LogDeleted),
        Locked::Yes if is_index_of_another(path) => Some(Obstacle::LogInUse),
        Locked::Yes if !is_wal && has_data(&log) => Some(Obstacle::StaleLog),
        _ => None,
    }
}

/// Whether a connection to another file uses the index beside `path`. No connection may hold a lock on `path`.
pub(in crate::store) fn is_index_of_another(path: &Path) -> bool {
    let index = beside(path, SHM);
    // A program that has read the database as a plain file has lost its lock on it, but still uses it.
    index.exists()
        && (has_open(std::process::id(), &index)
            || locker_of(&index).is_some_and(|pid| !has_open(pid, path)))
}
