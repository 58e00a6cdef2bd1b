//! The files of a SQLite store: the database, its write-ahead log (`-wal`) and the log's index (`-shm`).
//!
//! SQLite pairs them by name alone. It keeps writing to files that were deleted, and applies a log to any file that has taken the
//! name of the database. `admission` keeps a new connection away from a wrong pair, and `guard` watches an open one.

pub(super) mod admission;
pub(super) mod guard;
pub(super) mod header;
pub(super) mod pin;

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rustix::fs::fsync;

use super::StoreUrl;
use crate::process::disk::{DirectoryLock, found};
use crate::process::file_system::network_name;

pub(super) const WAL: &str = "-wal";
pub(super) const SHM: &str = "-shm";
pub(super) const JOURNAL: &str = "-journal";
/// A log that has lost its database.
const ORPHAN: &str = "-wal.orphaned";

/// Device and inode.
pub(super) type FileId = (u64, u64);

pub(super) fn id_of(path: &Path) -> Option<FileId> {
    fs::metadata(path).ok().map(|file| (file.dev(), file.ino()))
}

/// Whether an open file is still at its path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fate {
    /// It has this length. Also if it cannot be examined now: that proves nothing.
    Same(u64),
    Deleted,
    Replaced,
}

fn fate_of(path: &Path, id: FileId) -> Fate {
    match fs::metadata(path) {
        Ok(file) if (file.dev(), file.ino()) == id => Fate::Same(file.len()),
        Ok(_) => Fate::Replaced,
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            Fate::Deleted
        }
        Err(_) => Fate::Same(0),
    }
}

/// `path` with `suffix` appended to its name.
pub(super) fn beside(path: &Path, suffix: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(suffix);
    name.into()
}

pub(super) fn has_data(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|file| file.len() > 0)
}

pub(super) fn directory_of(path: &Path) -> &Path {
    path.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

pub(super) fn sync_directory_of(path: &Path) -> io::Result<()> {
    Ok(fsync(File::open(directory_of(path))?)?)
}

/// The absolute path without symbolic links, beside which SQLite keeps the log. The file need not exist.
pub(super) fn resolve(path: &Path) -> io::Result<PathBuf> {
    match fs::canonicalize(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => match fs::read_link(path) {
            Ok(target) => resolve(&directory_of(path).join(target)),
            Err(_) => {
                let name = path.file_name().ok_or(error)?;
                Ok(fs::canonicalize(directory_of(path))?.join(name))
            }
        },
        resolved => resolved,
    }
}

/// Orders the processes that create, close or replace the store. Nothing if the lock cannot be had in time.
pub(super) fn take_turn(path: &Path, patience: Duration) -> Option<DirectoryLock> {
    DirectoryLock::take(directory_of(path), patience)
}

/// Takes away the log of another database, which would damage the one at `path`. Those who have it open can keep using it.
pub(super) fn detach_log(path: &Path) -> io::Result<()> {
    let log = beside(path, WAL);
    // The database may only have been moved, and then needs these commits.
    found(match has_data(&log) {
        true => fs::rename(log, beside(path, ORPHAN)),
        false => fs::remove_file(log),
    })?;
    found(fs::remove_file(beside(path, SHM))).map(drop)
}

impl StoreUrl {
    /// A warning if the store is a file on a network file system.
    pub fn network_warning(&self) -> Option<String> {
        let StoreUrl::Sqlite(path) = self else { return None };
        let name = network_name(path)?;
        Some(format!(
            "{self} is on {name}, where SQLite can lose tasks or corrupt the store: move it to a local disk, or use PostgreSQL"
        ))
    }
}
