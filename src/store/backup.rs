//! Backups of a SQLite store, and restoring one.

mod draft;
mod restore;

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use diesel::sql_types::Text;
use thiserror::Error;

pub use restore::{Restore, Restored};

use super::connection::open::connect_sqlite;
use super::engine::query;
use super::files::{JOURNAL, SHM, WAL, beside, has_data, id_of, resolve};
use super::prelude::*;
use super::url::sqlite_uri;
use super::{AnyConn, Mode, Store, StoreError, StoreUrl};
use crate::process::disk::found;
use crate::process::sqlite_file::{Locked, SqliteFile};
use draft::Draft;

/// Why no backup was written or restored.
#[derive(Debug, Error)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the messages explain the fields")]
pub enum BackupError {
    /// The store cannot be used.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The name cannot be that of a backup.
    #[error("{file} {problem}: name another file")]
    Name { file: PathBuf, problem: &'static str },
    /// The backup would overwrite a file.
    #[error("{file} exists: name another file, or overwrite it with --force")]
    Exists { file: PathBuf },
    /// The disk is full.
    #[error("no space left for {file}; nothing was changed: free some space on its disk")]
    Full { file: PathBuf },
    /// A file cannot be used.
    #[error("cannot {doing} {file}: {source}; check the path and its permissions")]
    File { doing: &'static str, file: PathBuf, source: io::Error },
    /// The file is no sound backup.
    #[error("cannot restore {file}: {why}; the store is unchanged")]
    Unusable { file: PathBuf, why: String },
    /// Other programs have the store open.
    #[error(
        "cannot restore while {users} using {file}: stop workers with `leasehold stop`, close other programs, and try again"
    )]
    InUse { file: PathBuf, users: String },
}

/// A complete and checked copy of a store.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Backup {
    /// The absolute path.
    pub file: PathBuf,
    /// How many tasks it holds, in any status.
    pub tasks: u64,
    /// Its size.
    pub bytes: u64,
}

/// Copies one snapshot of the store at `store` to `file`. Writers are not blocked. `file` is complete or unchanged at any moment.
///
/// # Errors
/// `file` is unchanged. An existing one is an error unless `overwrite` is set.
pub fn back_up(store: &Path, file: &Path, overwrite: bool) -> Result<Backup, BackupError> {
    let url = StoreUrl::Sqlite(store.to_owned());
    let mut source = Store::open(&url, Mode::Read)?;
    let target = resolve_apart(file, store, "write")?;
    check_target(&target, file, overwrite)?;
    let draft = Draft::create(&target, file)?;
    let uri = sqlite_uri(draft.path(), "rw");
    // Unlike a copy of the pages, this leaves out deleted data, which may be secret.
    let copy =
        |conn: &mut AnyConn| diesel::sql_query("VACUUM INTO ?").bind::<Text, _>(&uri).execute(conn);
    source.read(&query("copy the store", copy)).map_err(|error| draft.blame(error))?;
    let mut conn = connect_sqlite(draft.path(), &url.to_string(), "ro")?;
    let tasks = draft::check(&mut conn, &url.to_string())?;
    drop(conn);
    check_target(&target, file, overwrite)?;
    for suffix in [WAL, SHM, JOURNAL] {
        // SQLite would apply the log of the overwritten file to the backup.
        found(fs::remove_file(beside(&target, suffix))).map_err(failed("replace", file))?;
    }
    let bytes = draft.sync()?.len();
    draft.publish(&target, overwrite)?;
    Ok(Backup { file: target, tasks, bytes })
}

fn check_target(target: &Path, file: &Path, overwrite: bool) -> Result<(), BackupError> {
    let refused = |problem| Err(BackupError::Name { file: file.into(), problem });
    let log = beside(target, WAL);
    match found(fs::metadata(target)).map_err(failed("write", file))? {
        Some(kind) if !kind.is_file() => refused("is not a regular file"),
        Some(_) if !overwrite => Err(BackupError::Exists { file: file.into() }),
        Some(_) if is_open(target) => refused("is a database in use"),
        None if !overwrite && has_data(&log) => Err(BackupError::Exists { file: log }),
        _ => Ok(()),
    }
}

fn is_open(database: &Path) -> bool {
    SqliteFile::open(database).is_some_and(|file| file.lock_exclusive() == Locked::Busy)
}

/// Resolves the name of a backup, which must be none of the files of the store.
fn resolve_apart(file: &Path, store: &Path, doing: &'static str) -> Result<PathBuf, BackupError> {
    let refused = |problem| Err(BackupError::Name { file: file.into(), problem });
    if file.is_dir() || file.as_os_str().as_encoded_bytes().ends_with(b"/") {
        return refused("names a directory");
    }
    // A pipe has no path to resolve.
    if fs::metadata(file).is_ok_and(|kind| !kind.is_file()) {
        return Ok(file.to_owned());
    }
    let resolved = resolve(file).map_err(failed(doing, file))?;
    let Ok(store) = resolve(store) else { return Ok(resolved) };
    let is_same = |suffix| {
        let own = beside(&store, suffix);
        own == resolved || id_of(&own).is_some_and(|id| Some(id) == id_of(&resolved))
    };
    match ["", WAL, SHM, JOURNAL].into_iter().any(is_same) {
        true => refused("is a file of the store itself"),
        false => Ok(resolved),
    }
}

fn failed(doing: &'static str, file: &Path) -> impl Fn(io::Error) -> BackupError {
    move |source| match source.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
            BackupError::Full { file: file.into() }
        }
        _ => BackupError::File { doing, file: file.into(), source },
    }
}
