//! Watches the files of one connection, bounds its log, and closes it safely.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use diesel::SqliteConnection;
use diesel::connection::{Connection, SimpleConnection};

use super::header::Header;
use super::pin::{Counted, Pin};
use super::{Fate, FileId, SHM, WAL, beside, detach_log, fate_of, has_data, id_of, take_turn};
use crate::process::disk::DirectoryLock;
use crate::process::sqlite_file::SqliteFile;
use crate::store::engine::LONGEST_WAIT;
use crate::store::url::sqlite_uri;
use crate::store::{AnyConn, Mode, StoreError};

/// SQLite restarts the log at 4 MiB, but only in a moment without readers. Above this length a writer waits for them.
const MAX_LOG: u64 = 16 << 20;
/// If a reader was too slow, the next try comes after so many more bytes.
const LOG_STEP: u64 = 4 << 20;
/// How long a checkpoint waits for readers. It blocks other writers meanwhile.
const CHECKPOINT_WAIT: Duration = Duration::from_millis(250);
/// The same for the last chance to save the commits of a log that has lost its name.
const RESCUE_WAIT: Duration = Duration::from_secs(1);
/// How long a connection waits for others to close.
const TURN_WAIT: Duration = Duration::from_millis(500);
/// The cheapest statement that opens the log.
const READ: &str = "PRAGMA schema_version";

/// Belongs to one SQLite connection, and must be dropped after it. The fields are dropped in their order.
pub(in crate::store) struct Guard {
    mode: Mode,
    /// Without symbolic links.
    path: PathBuf,
    log_path: PathBuf,
    index_path: PathBuf,
    /// Absent until the database is in WAL mode. From then on SQLite removes neither file while the connection is open.
    log: Option<Log>,
    /// The length of the log above which the next commit forces a checkpoint.
    limit: u64,
    /// A connection that may write, to close after a read-only one.
    last: Option<SqliteConnection>,
    file: SqliteFile,
    turn: Option<DirectoryLock>,
    pin: Counted,
}

struct Log {
    id: FileId,
    index: FileId,
    length: u64,
    header: Header,
    is_overwritten: bool,
}

impl Guard {
    /// Nothing if the file cannot be opened.
    pub fn new(path: &Path, mode: Mode, pin: Arc<Pin>) -> Option<Guard> {
        let path = fs::canonicalize(path).ok()?;
        Some(Guard {
            mode,
            log_path: beside(&path, WAL),
            index_path: beside(&path, SHM),
            log: None,
            limit: MAX_LOG,
            last: None,
            file: SqliteFile::open(&path)?,
            turn: None,
            pin: Counted::new(pin),
            path,
        })
    }

    /// Fails if the files of the connection are no longer the store.
    pub fn check(&mut self, conn: &mut AnyConn) -> Result<(), StoreError> {
        let pin = &self.pin.0;
        let Some(log) = &mut self.log else {
            pin.check()?;
            self.find_log(conn);
            return self.pin.0.check();
        };
        // A checkpoint may be writing the header, so only a second reading is believed.
        let mut readings = (0..2).map(|_| Header::of(&self.file).unwrap_or(log.header));
        match readings.find(|now| now.can_follow(&log.header)) {
            Some(header) => log.header = header,
            None => log.is_overwritten = true,
        }
        pin.check()?;
        if log.is_overwritten {
            return Err(pin.lose("was overwritten"));
        }
        match (fate_of(&self.log_path, log.id), fate_of(&self.index_path, log.index)) {
            (Fate::Same(length), Fate::Same(_)) => log.length = length,
            (Fate::Same(_), _) => return Err(pin.lose("lost its -shm file")),
            _ => return Err(pin.lose("lost its -wal file")),
        }
        Ok(())
    }

    fn find_log(&mut self, conn: &mut AnyConn) {
        let header = Header::of(&self.file).filter(|header| header.is_wal);
        // The files are only certain to stay once the connection has read.
        if let Some(header) = header
            && conn.batch_execute(READ).is_ok()
            && let (Some(id), Some(index)) = (id_of(&self.log_path), id_of(&self.index_path))
        {
            let length = fs::metadata(&self.log_path).map_or(0, |log| log.len());
            // Otherwise each short command would wait for the same slow reader.
            self.limit = MAX_LOG.max(length + LOG_STEP);
            self.log = Some(Log { id, index, length, header, is_overwritten: false });
        }
    }

    /// Call this after a commit and a [`Guard::check`].
    pub fn bound_log(&mut self, conn: &mut AnyConn) {
        let length = self.log.as_ref().map_or(0, |log| log.length);
        if length > self.limit {
            self.limit = length + LOG_STEP;
            self.checkpoint(conn);
        } else if length < MAX_LOG {
            self.limit = MAX_LOG;
        }
    }

    /// Moves all commits into the database file and empties the log, unless a reader is too slow.
    pub fn checkpoint(&self, conn: &mut AnyConn) {
        self.checkpoint_within(conn, CHECKPOINT_WAIT);
    }

    fn checkpoint_within(&self, conn: &mut AnyConn, patience: Duration) {
        if self.mode == Mode::Write {
            let usual = LONGEST_WAIT.as_millis();
            // After a failure the commits are still in the log.
            let _ = conn.batch_execute(&format!(
                "PRAGMA busy_timeout = {}; PRAGMA wal_checkpoint(TRUNCATE)",
                patience.as_millis()
            ));
            let _ = conn.batch_execute(&format!("PRAGMA busy_timeout = {usual}"));
        }
    }

    /// Call this right before the connection closes.
    ///
    /// The connection that closes last merges the log into the database and deletes it, but not if it is read-only. And of two
    /// that close at once, neither is the last.
    pub fn prepare_to_close(&mut self, conn: &mut AnyConn) {
        if self.check(conn).is_err() {
            self.abandon(conn);
        } else if self.log.is_some() {
            self.turn = take_turn(&self.path, TURN_WAIT);
            if self.mode == Mode::Read {
                self.last = SqliteConnection::establish(&sqlite_uri(&self.path, "rw")).ok();
                // If this fails, the log stays for the next connection.
                let _ = self.last.as_mut().map(|last| last.batch_execute(READ));
            }
        }
    }

    /// Saves the commits of the log in the old database if it can, and keeps the log away from a new one.
    fn abandon(&mut self, conn: &mut AnyConn) {
        // The last connection to close deletes the WAL by path, even a new store's. This lock prevents that.
        self.file.lock_shared();
        let Some(log) = &self.log else { return };
        let is_named = || matches!(fate_of(&self.log_path, log.id), Fate::Same(_));
        let is_in_place = matches!(self.pin.0.fate(), Fate::Same(_));
        // Another program may have begun a new log for this database. The old commits cannot be merged with those.
        let has_rival = is_in_place && !is_named() && has_data(&self.log_path);
        if !log.is_overwritten && !has_rival {
            self.checkpoint_within(conn, RESCUE_WAIT);
        }
        let _turn = take_turn(&self.path, TURN_WAIT);
        // A symbolic link may have changed instead of the file. The log is then still in the right place.
        let is_replaced = fate_of(&self.path, self.pin.0.id()) == Fate::Replaced;
        if (log.is_overwritten || is_replaced) && is_named() {
            // If the log stays, admission may still refuse it.
            let _ = detach_log(&self.path);
        }
    }
}
