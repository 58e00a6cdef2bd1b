//! A database that is being written beside its final place, and the checks that it must pass.

use std::ffi::OsStr;
use std::fs::{self, File, Metadata, OpenOptions};
use std::io::{self, ErrorKind};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use diesel::dsl::sql;
use diesel::sql_types::Text;
use rustix::fs::fsync;

use super::{BackupError, failed};
use crate::process::disk::{self, found, lock, rename_new};
use crate::store::connection::open;
use crate::store::engine::LONGEST_WAIT;
use crate::store::error::one_line;
use crate::store::files::{
    JOURNAL, SHM, WAL, beside, directory_of, id_of, sync_directory_of, take_turn,
};
use crate::store::inspect::Verdict;
use crate::store::prelude::*;
use crate::store::schema::schedule_runs;
use crate::store::{AnyConn, StoreError};

/// Leaves room for the suffixes in a name of 255 bytes.
const MAX_NAME: usize = 200;

/// A hidden file that only this user can read. It is removed on drop, and after a crash by the next draft of the same target.
#[derive(Debug)]
pub(super) struct Draft {
    path: PathBuf,
    /// The name for messages.
    shown: PathBuf,
    /// Its `flock` shows that the writer is alive.
    pub file: File,
}

impl Draft {
    pub fn create(target: &Path, shown: &Path) -> Result<Draft, BackupError> {
        let name = target.file_name().unwrap_or_default().as_bytes();
        let name = [b".", &name[..name.len().min(MAX_NAME)], b".leasehold-partial"].concat();
        let path = target.with_file_name(OsStr::from_bytes(&name));
        let taken = || BackupError::Name {
            file: shown.into(),
            problem: "is being written by another backup or restore",
        };
        let is_held = |file: &File| matches!(lock(file), Ok(false));
        // Until its lock is taken, a new draft looks like the remains of a crash.
        let _turn = take_turn(target, LONGEST_WAIT);
        if path.is_file() && File::open(&path).is_ok_and(|file| is_held(&file)) {
            return Err(taken());
        }
        remove(&path).map_err(failed("write", shown))?;
        let mut options = OpenOptions::new();
        let file = options.write(true).create_new(true).mode(0o600).open(&path);
        let file = file.map_err(failed("write", shown))?;
        match is_held(&file) {
            true => Err(taken()),
            false => Ok(Draft { path, shown: shown.into(), file }),
        }
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// A full disk is that of the draft, whichever connection reports it.
    pub fn blame(&self, error: StoreError) -> BackupError {
        match error {
            StoreError::Full { .. } => BackupError::Full { file: self.shown.clone() },
            StoreError::Sql { .. } if disk::is_full(directory_of(&self.path)) => {
                BackupError::Full { file: self.shown.clone() }
            }
            error => error.into(),
        }
    }

    pub fn sync(&self) -> Result<Metadata, BackupError> {
        let synced = fsync(&self.file).map_err(io::Error::from).and_then(|()| self.file.metadata());
        synced.map_err(failed("write", &self.shown))
    }

    /// Gives the synced draft its name, durably.
    pub fn publish(&self, target: &Path, overwrite: bool) -> Result<(), BackupError> {
        let renamed = match overwrite {
            true => fs::rename(&self.path, target),
            false => rename_new(&self.path, target),
        };
        renamed.and_then(|()| sync_directory_of(target)).map_err(|error| match error.kind() {
            ErrorKind::AlreadyExists => BackupError::Exists { file: self.shown.clone() },
            _ => failed("write", &self.shown)(error),
        })
    }
}

impl Drop for Draft {
    fn drop(&mut self) {
        // After the draft was published, the name may belong to the next one.
        if self.file.metadata().is_ok_and(|own| id_of(&self.path) == Some((own.dev(), own.ino()))) {
            let _ = remove(&self.path);
        }
    }
}

fn remove(path: &Path) -> io::Result<()> {
    let remove = |suffix| found(fs::remove_file(beside(path, suffix))).map(drop);
    [WAL, SHM, JOURNAL, ""].into_iter().try_for_each(remove)
}

/// Checks that the database is a sound store that this release can use. Returns the number of its tasks.
pub(super) fn check(conn: &mut AnyConn, shown: &str) -> Result<u64, StoreError> {
    check_pages(conn, shown)?;
    check_schema(conn, shown)?;
    let count = schedule_runs::table.count().get_result(conn).map(i64::unsigned_abs);
    count.map_err(|error| StoreError::from_diesel(shown, "count the tasks", error))
}

pub(super) fn check_schema(conn: &mut AnyConn, shown: &str) -> Result<(), StoreError> {
    match open::check(open::read_verdict(conn, shown)?, shown)? {
        Verdict::Fresh => Err(StoreError::Missing { store: shown.into() }),
        _ => Ok(()),
    }
}

/// Reads each page, and compares each index with its table.
pub(super) fn check_pages(conn: &mut AnyConn, shown: &str) -> Result<(), StoreError> {
    let first = sql::<Text>("PRAGMA integrity_check(1)").get_result::<String>(conn);
    match first.map_err(|error| StoreError::from_diesel(shown, "check the file", error))? {
        fault if fault == "ok" => Ok(()),
        fault => Err(StoreError::Corrupt { store: shown.into(), detail: one_line(&fault) }),
    }
}
