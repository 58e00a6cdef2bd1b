//! Proves that a worker or a task of this machine is gone. Whatever cannot be examined counts as alive.

use std::collections::HashSet;
use std::fs;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::path::{Path, PathBuf};

use rustix::fs::{Mode, OFlags, open};

use super::machine_lock::{LockDir, LockState, id_lock};
use crate::process::file_system::network_name;
use crate::process::os::procfs::{Environment, boot_id, processes, stat_of};
use crate::process::tag::{Tag, VARIABLES};

/// Locks on the directory of a SQLite store, one byte for each worker and each kept task.
///
/// Every program that opens the store sees them, whatever its lock directory. They need no file that could be deleted. The
/// store's own file cannot carry them: closing it would drop SQLite's locks.
#[derive(Debug, Clone)]
pub(crate) struct StoreLocks {
    directory: PathBuf,
}

impl StoreLocks {
    /// The locks of the store in this file.
    ///
    /// # Errors
    /// The directory cannot be read, or other machines may use it.
    pub fn of(store: &Path) -> io::Result<StoreLocks> {
        let mut directory = fs::canonicalize(store)?;
        directory.pop();
        if let Some(name) = network_name(&directory) {
            return Err(io::Error::other(format!("it is on {name}")));
        }
        let locks = StoreLocks { directory };
        locks.open().map(|_| locks)
    }

    /// Holds the lock of `id` until the last copy of the descriptor is closed. The claim decides between two holders.
    ///
    /// # Errors
    /// The directory cannot be opened or locked.
    pub fn hold(&self, id: &str) -> io::Result<OwnedFd> {
        let directory = self.open()?;
        id_lock::share(directory.as_fd(), id).map(|()| directory)
    }

    /// Whether nobody holds the lock of `id`.
    pub fn is_free(&self, id: &str) -> bool {
        matches!(self.open().and_then(|file| id_lock::is_taken(file.as_fd(), id)), Ok(false))
    }

    fn open(&self) -> io::Result<OwnedFd> {
        let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC;
        Ok(open(&self.directory, flags, Mode::empty())?)
    }
}

/// The locks that tell who is alive.
#[derive(Debug, Clone)]
pub(crate) struct Presence {
    /// Absent unless the store is a file on a local file system.
    pub store: Option<StoreLocks>,
    locks: Option<LockDir>,
}

impl Presence {
    /// For a store in the file `store`, or on a server.
    pub fn new(store: Option<&Path>, locks: Option<LockDir>) -> Presence {
        Presence { store: store.and_then(|file| StoreLocks::of(file).ok()), locks }
    }

    /// Whether the owner of a lease is dead. `machine` is what the owner reported.
    pub fn is_dead(&self, owner: &str, machine: Option<&str>, is_kept: bool) -> bool {
        let shares_locks = || {
            let here = self.locks.as_ref().and_then(|locks| locks.machine().ok());
            here.is_some() && here.as_deref() == machine
        };
        self.is_free(owner)
            && (is_kept && self.store.is_some() || shares_locks() || self.has_rebooted(machine))
    }

    /// Whether the store was on this machine before its last boot, or on another one, when a worker reported `machine`.
    pub fn has_rebooted(&self, machine: Option<&str>) -> bool {
        let then = machine.and_then(|machine| machine.split(':').next());
        let differs = |now: String| then.is_some_and(|then| then.len() == now.len() && then != now);
        self.store.is_some() && boot_id().is_ok_and(differs)
    }

    /// Whether nobody holds a lock for the id of this task or worker.
    pub fn is_free(&self, id: &str) -> bool {
        self.store.as_ref().is_none_or(|store| store.is_free(id))
            && self.locks.as_ref().is_none_or(|locks| locks.look_at_id(id) == LockState::Free)
    }
}

/// The attempts that have a live process.
#[derive(Default)]
pub(crate) struct LiveAttempts {
    by_environment: HashSet<(String, i32)>,
    tags: Vec<Tag>,
}

impl LiveAttempts {
    pub fn contains(&self, attempt: &(String, i32)) -> bool {
        self.by_environment.contains(attempt)
            || self.tags.iter().any(|tag| tag.is_of(&attempt.0, attempt.1))
    }
}

/// Scans all processes, since some may have outlived their guardian. This blocks.
///
/// # Errors
/// `/proc` cannot be read.
pub(crate) fn tasks_with_processes() -> io::Result<LiveAttempts> {
    let task_of = |pid: i32| {
        let environment = Environment::of(pid).ok()?;
        let [task_id, attempt, _] = VARIABLES.map(|name| environment.get(name)?.to_str());
        Some((task_id?.to_owned(), attempt?.parse().ok()?))
    };
    let tag_of =
        |pid| Tag::of_process(pid).filter(|_| stat_of(pid).is_some_and(|stat| stat.is_alive));
    Ok(LiveAttempts {
        by_environment: processes()?.filter_map(task_of).collect(),
        tags: processes()?.filter_map(tag_of).collect(),
    })
}
