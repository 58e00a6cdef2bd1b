//! Moves the directory of an ended attempt to the kept ones.

use std::os::fd::AsFd;
use std::path::Path;
use std::{fs, io};

use rustix::fs::{AtFlags, Dir, unlinkat};

use super::attempt_dir::{IDENTITY, KEPT, RUNS, descriptor};
use super::names::{attempt_in, directory_name};
use super::retention::disk_bytes;
use super::{AttemptDir, ExitRecord};
use crate::guardian::protocol::files::{CGROUP, LOCK, LogStream, ORDER, RECORD, TOKEN};
use crate::process::damage;

impl AttemptDir {
    /// Moves the directory of an attempt to the kept ones, once the end of the attempt is stored. Returns whether there
    /// was a directory.
    ///
    /// Of an attempt without output, only the exit record is kept.
    ///
    /// # Errors
    /// The directory could not be moved.
    pub fn keep(slot: &Path, task_id: &str, attempt: i64) -> io::Result<bool> {
        let name = directory_name(task_id, attempt);
        let (from, kept) = (slot.join(RUNS).join(&name), slot.join(KEPT));
        let to = kept.join(&name);
        let moved = match fs::rename(&from, &to) {
            // The parent does not exist before the first attempt is kept.
            Err(error) if damage::is_damage(&error) && from.exists() => {
                damage::make_directory(&kept, 0).and_then(|()| fs::rename(&from, &to))
            }
            // The same attempt was kept before the store was restored from a backup.
            Err(error) if error.kind() == io::ErrorKind::DirectoryNotEmpty => {
                Self::remove_at(&to).and_then(|()| fs::rename(&from, &to))
            }
            moved => moved,
        };
        let is_kept = damage::intact(moved)?.is_some();
        // Without `run.json`, only the name says which attempt it is.
        if is_kept && attempt_in(&name).is_some() {
            // A failure only wastes some disk space.
            let _ = compact(&to);
        }
        Ok(is_kept)
    }

    /// The disk space of a kept attempt in bytes, if it is in this slot.
    pub(crate) fn kept_bytes(slot: &Path, task_id: &str, attempt: i64) -> Option<u64> {
        disk_bytes(&slot.join(KEPT).join(directory_name(task_id, attempt))).ok()
    }

    /// Whether an attempt in this slot has ended before it needed logs. This reads no file.
    pub(crate) fn has_ended_without_logs(slot: &Path, task_id: &str, attempt: i64) -> bool {
        let path = slot.join(RUNS).join(directory_name(task_id, attempt));
        let lacks = |stream: LogStream| matches!(path.join(stream.file()).try_exists(), Ok(false));
        lacks(LogStream::Stdout) && lacks(LogStream::Stderr) && path.join(RECORD).exists()
    }
}

impl ExitRecord {
    /// Whether the task wrote nothing, and its guardian has let go of the attempt.
    pub(super) fn is_silent(&self) -> bool {
        self.stdout.tail.total() == 0 && self.stderr.tail.total() == 0 && self.unkillable.is_empty()
    }
}

/// If the attempt had no output, removes the files that are no longer needed.
fn compact(path: &Path) -> io::Result<()> {
    if !ExitRecord::parse(&fs::read(path.join(RECORD))?)?.is_silent() {
        return Ok(());
    }
    let (stdout, stderr) = (LogStream::Stdout.file(), LogStream::Stderr.file());
    let needless = [IDENTITY, LOCK, TOKEN, CGROUP, ORDER, stdout, stderr].map(str::as_bytes);
    let directory = descriptor(path)?;
    for entry in Dir::read_from(directory.as_fd())? {
        let entry = entry?;
        if needless.contains(&entry.file_name().to_bytes()) {
            unlinkat(&directory, entry.file_name(), AtFlags::empty())?;
        }
    }
    Ok(())
}
