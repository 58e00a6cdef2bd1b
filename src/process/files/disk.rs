//! Helpers for files and directories.

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use rustix::fs::{CWD, FlockOperation, RenameFlags, flock, renameat_with, statvfs};
use rustix::io::Errno;

use crate::domain::erased::Sort;

/// Makes a directory and its missing parents, for this user only.
pub(crate) fn make_directory(path: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)
}

/// Writes a file, for this user only. The file may exist.
pub(crate) fn write(path: &Path, contents: &[u8]) -> io::Result<File> {
    let mut options = OpenOptions::new();
    let mut file = options.write(true).create(true).truncate(true).mode(0o600).open(path)?;
    file.write_all(contents)?;
    Ok(file)
}

/// The entries of a directory in order, if it can be read.
pub(crate) fn children(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    paths.sort_with(|one, other| one.as_os_str().cmp(other.as_os_str()));
    paths
}

/// Whether a path exists and has no link in it. A task could make a link lead to files that are not its own.
pub(crate) fn is_real(path: &Path) -> bool {
    path.canonicalize().is_ok_and(|real| real == path)
}

/// Returns nothing if the file or directory does not exist.
pub(crate) fn found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

/// Whether the disk has no room for the 32 KiB that each open database needs.
pub(crate) fn is_full(path: &Path) -> bool {
    free_bytes(path).is_some_and(|free| free < 32 << 10)
}

pub(crate) fn free_bytes(path: &Path) -> Option<u64> {
    statvfs(path).ok().map(|disk| disk.f_bavail.saturating_mul(disk.f_frsize))
}

/// Renames a file, unless `to` exists.
pub(crate) fn rename_new(from: &Path, to: &Path) -> io::Result<()> {
    match renameat_with(CWD, from, CWD, to, RenameFlags::NOREPLACE) {
        // NFS lacks the flag.
        Err(Errno::INVAL | Errno::NOSYS) if to.try_exists()? => Err(Errno::EXIST.into()),
        Err(Errno::INVAL | Errno::NOSYS) => fs::rename(from, to),
        renamed => Ok(renamed?),
    }
}

/// Takes the `flock` of a file. Returns false if it is held.
pub(crate) fn lock(file: impl AsFd) -> io::Result<bool> {
    match flock(file, FlockOperation::NonBlockingLockExclusive) {
        Ok(()) => Ok(true),
        Err(Errno::WOULDBLOCK) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// An exclusive `flock` on a directory.
#[derive(Debug)]
pub(crate) struct DirectoryLock(File);

impl DirectoryLock {
    /// Nothing if the directory cannot be locked, or if its holder keeps it for longer than `patience`.
    pub(crate) fn take(path: &Path, patience: Duration) -> Option<DirectoryLock> {
        let (directory, began) = (File::open(path).ok()?, Instant::now());
        while !lock(&directory).ok()? {
            if began.elapsed() > patience {
                return None;
            }
            thread::sleep(Duration::from_millis(1));
        }
        Some(DirectoryLock(directory))
    }
}

impl Drop for DirectoryLock {
    fn drop(&mut self) {
        // A process that was forked meanwhile has a copy of the descriptor.
        let _ = flock(&self.0, FlockOperation::Unlock);
    }
}
