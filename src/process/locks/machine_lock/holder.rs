//! Finds the process that holds a lock.
//!
//! `/proc/locks` names the process that took the lock. But a worker passes the lock of a task on to a guardian, and may
//! be dead. So this checks the named process first, and then all others. The holder has a descriptor whose `fdinfo`
//! shows the lock.

use std::ffi::OsStr;
use std::fmt;
use std::os::fd::AsFd;

use rustix::fs::fstat;

use crate::process::os::lock_table::LockTable;
use crate::process::os::procfs::{name_of, open_files_of, processes};

/// A process that holds a lock. Other processes may share the lock.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Holder {
    /// The process id, for people to read: the kernel may reuse it.
    pub pid: i32,
    /// The first 15 bytes of the program's name.
    pub name: String,
}

impl fmt::Display for Holder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "process {} ({})", self.pid, self.name)
    }
}

/// Finds a holder of the lock on `file`, whose name is `name`. Checks `known` first.
pub(crate) fn find(file: impl AsFd, name: &str, known: Option<&Holder>) -> Option<Holder> {
    let stat = fstat(file.as_fd()).ok()?;
    let listed = LockTable::read().and_then(|table| table.taker(file)).ok().flatten();
    let listed = listed.and_then(|pid| i32::try_from(pid).ok());
    let is_holder = |pid: &i32| match holds(*pid, name, stat.st_ino) {
        Some(holds) => holds,
        // Another user's process cannot be examined. Most likely the process that took the lock still holds it.
        None => listed == Some(*pid),
    };
    let first = known.map(|holder| holder.pid).into_iter().chain(listed);
    // `of` skips dead processes.
    first.chain(processes().into_iter().flatten()).filter(is_holder).find_map(of)
}

/// Whether a process holds the lock. Nothing if the process cannot be examined.
fn holds(pid: i32, name: &str, inode: u64) -> Option<bool> {
    let mut files = open_files_of(pid).ok()?;
    Some(files.any(|file| file.path.file_name() == Some(OsStr::new(name)) && file.has_lock(inode)))
}

fn of(pid: i32) -> Option<Holder> {
    Some(Holder { pid, name: name_of(pid)? })
}
