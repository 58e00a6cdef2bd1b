//! Uses the directory of a short, silent attempt again.
//!
//! Such an attempt would create five files and directories, and remove three of them a moment later. On ext4 without a journal,
//! each removal also slows down every creation for a minute. So the empty directory of the task becomes the kept directory, and
//! that of the attempt waits in `<slot>/spare/` for the next attempt. No task ever gets a directory that another task knew.

use std::ffi::CStr;
use std::fs;
use std::io;
use std::os::fd::{BorrowedFd, OwnedFd};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use rustix::fs::{
    AtFlags, Dir, FlockOperation, Mode, OFlags, flock, linkat, open, openat, unlinkat,
};

use super::TaskDir;
use super::attempt_dir::{IDENTITY, KEPT, RUNS};
use super::names::{attempt_in, directory_name};
use crate::guardian::protocol::files::{LOCK, RECORD};
use crate::process::disk;

const SPARE: &str = "spare";

/// The spare directories of a slot. There are never more than attempts ran at once. Dropping this removes them.
#[derive(Debug)]
pub(crate) struct Spares {
    slot: PathBuf,
    free: Mutex<Vec<PathBuf>>,
    made: AtomicU64,
}

impl Spares {
    /// The caller must hold the slot. This removes what a killed worker has left.
    pub(crate) fn of(slot: &Path) -> Spares {
        let _ = fs::remove_dir_all(slot.join(SPARE));
        Spares { slot: slot.to_owned(), free: Mutex::default(), made: AtomicU64::new(0) }
    }

    /// A directory with a free lock and the identity of an earlier attempt.
    pub(crate) fn take_for(&self, task_id: &str) -> Option<PathBuf> {
        // Only the name would show that a loss of power has brought that identity back.
        attempt_in(&directory_name(task_id, 1))?;
        self.free().pop()
    }

    /// Keeps the exit record of a task that has ended for good, and returns the size of its kept directory in bytes. If the
    /// attempt or the task has left anything else, this changes nothing.
    pub(crate) fn keep_only_record(&self, task_id: &str, attempt: i64) -> Option<u64> {
        let name = directory_name(task_id, attempt);
        // Without `run.json`, only the name says which attempt it is.
        attempt_in(&name)?;
        let (used, own) = (self.slot.join(RUNS).join(&name), TaskDir::of(&self.slot, task_id)?);
        let from = holding_only(&used, &[IDENTITY, LOCK, RECORD])?;
        let to = holding_only(own.path(), &[])?;
        let (from, found, to) = (from.fd().ok()?, to.stat().ok()?, to.fd().ok()?);
        if found.st_mode & 0o7777 != 0o700 || !is_free(from) {
            return None;
        }
        // With a link, readers find the record at every moment.
        linkat(from, RECORD, to, RECORD, AtFlags::empty()).ok()?;
        if fs::rename(own.path(), self.slot.join(KEPT).join(&name)).is_err() {
            let _ = unlinkat(to, RECORD, AtFlags::empty());
            return None;
        }
        match self.set_aside(&used, from) {
            Ok(spare) => self.free().push(spare),
            Err(_) => drop(fs::remove_dir_all(&used)),
        }
        // The record of a silent attempt fits into one block.
        Some(found.st_blocks as u64 * 512 + found.st_blksize as u64)
    }

    fn set_aside(&self, used: &Path, directory: BorrowedFd<'_>) -> io::Result<PathBuf> {
        let spares = self.slot.join(SPARE);
        let spare = spares.join(self.made.fetch_add(1, Ordering::Relaxed).to_string());
        let rename = || fs::rename(used, &spare);
        rename().or_else(|_| disk::make_directory(&spares).and_then(|()| rename()))?;
        unlinkat(directory, RECORD, AtFlags::empty())?;
        Ok(spare)
    }

    fn free(&self) -> MutexGuard<'_, Vec<PathBuf>> {
        self.free.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Spares {
    fn drop(&mut self) {
        for spare in self.free().drain(..) {
            let _ = fs::remove_dir_all(spare);
        }
        let _ = fs::remove_dir(self.slot.join(SPARE));
    }
}

/// Opens a directory, if it has exactly these entries.
fn holding_only(path: &Path, names: &[&str]) -> Option<Dir> {
    let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    let mut directory = Dir::new(open(path, flags, Mode::empty()).ok()?).ok()?;
    let is_listed = |name: &CStr| name.to_str().is_ok_and(|name| names.contains(&name));
    let mut count = 0;
    for entry in &mut directory {
        match entry.ok()?.file_name() {
            name if name == c"." || name == c".." => {}
            name if is_listed(name) => count += 1,
            _ => return None,
        }
    }
    (count == names.len()).then_some(directory)
}

/// Whether the guardian has released the lock of the attempt.
fn is_free(directory: BorrowedFd<'_>) -> bool {
    let flags = OFlags::RDWR | OFlags::CLOEXEC | OFlags::NOFOLLOW;
    let lock: Result<OwnedFd, _> = openat(directory, LOCK, flags, Mode::empty());
    // A helper that this process is starting may have a copy of the descriptor, so closing it would not be enough.
    lock.is_ok_and(|lock| {
        disk::lock(&lock).unwrap_or(false) && flock(&lock, FlockOperation::Unlock).is_ok()
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::guardian::AttemptDir;

    const SILENT: &str = r#"{"ended_by":"task","code":0,"user_seconds":0,"system_seconds":0,"max_rss_kib":0,
        "started_at":1,"ended_at":2,"leftovers_killed":0,"unkillable":[],
        "stdout":{"bytes":0,"head":0,"cut":0,"lost":0,"whole":true,"tail":""},
        "stderr":{"bytes":0,"head":0,"cut":0,"lost":0,"whole":true,"tail":""}}"#;

    fn run(spares: &Spares, task_id: &str) -> AttemptDir {
        TaskDir::of(&spares.slot, task_id).unwrap().make().unwrap();
        let spare = spares.take_for(task_id);
        let dir = AttemptDir::create_with(&spares.slot, task_id, 1, 9999, true, spare).unwrap();
        assert!(!dir.has_begun().unwrap());
        fs::write(dir.path().join(RECORD), SILENT).unwrap();
        dir
    }

    fn in_slot(test: impl FnOnce(&Spares)) {
        let state = tempfile::tempdir().unwrap();
        let slot = state.path().join("store/0");
        fs::create_dir_all(slot.join(KEPT)).unwrap();
        test(&Spares::of(&slot));
        assert!(!slot.join(SPARE).exists());
    }

    #[test]
    fn an_attempt_in_a_spare_directory_has_its_own_identity() {
        in_slot(|spares| {
            let first = run(spares, "aaaa");
            let old = fs::read(first.path().join(IDENTITY)).unwrap();
            assert!(spares.keep_only_record("aaaa", 1).is_some());
            let kept = AttemptDir::find_kept(&spares.slot, "aaaa", 1).unwrap().unwrap();
            assert!(kept.exit_record().unwrap().is_some() && kept.damage().is_empty());
            assert_eq!(AttemptDir::find(&spares.slot, "aaaa", 1).unwrap(), None);

            let second = run(spares, "b");
            assert!(spares.free().is_empty());
            assert_eq!(AttemptDir::open(second.path()).unwrap(), second);
            assert_ne!(second.token().unwrap(), first.token().unwrap());

            // A loss of power has undone the write, but not the renaming.
            fs::write(second.path().join(IDENTITY), old).unwrap();
            let found = AttemptDir::find(&spares.slot, "b", 1).unwrap().unwrap();
            assert!(found.is_recovered() && found.exit_record().unwrap().is_some());
        });
    }

    #[test]
    fn a_directory_is_not_spare_while_it_is_locked_or_has_other_files() {
        in_slot(|spares| {
            let dir = run(spares, "a");
            let lock = fs::File::open(dir.path().join(LOCK)).unwrap();
            assert!(disk::lock(&lock).unwrap());
            assert_eq!(spares.keep_only_record("a", 1), None);
            flock(&lock, FlockOperation::Unlock).unwrap();
            let own = TaskDir::of(&spares.slot, "a").unwrap();
            for file in [dir.path().join("out.log"), own.path().join("checkpoint")] {
                fs::write(&file, "").unwrap();
                assert_eq!(spares.keep_only_record("a", 1), None);
                fs::remove_file(file).unwrap();
            }
            assert!(spares.keep_only_record("a", 1).is_some());
        });
    }
}
