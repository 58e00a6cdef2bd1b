//! Finds the process that holds a lock.
//!
//! `/proc/locks` names the process that took the lock. But a worker passes the lock of a task on to a guardian, and may
//! be dead. So this checks the named process first, and then all others. The holder has a descriptor whose `fdinfo`
//! shows the lock.

use std::ffi::OsStr;
use std::fmt;
use std::fs;
use std::os::fd::AsFd;

use rustix::fs::fstat;

use crate::process::children::processes;
use crate::process::locks::lock_table::LockTable;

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
///
/// This compares only the names of open files. A call on the files themselves could hang on a dead network mount.
fn holds(pid: i32, name: &str, inode: u64) -> Option<bool> {
    let descriptors = fs::read_dir(format!("/proc/{pid}/fd")).ok()?.flatten();
    let mut candidates = descriptors.filter(|entry| {
        fs::read_link(entry.path()).is_ok_and(|link| link.file_name() == Some(OsStr::new(name)))
    });
    Some(candidates.any(|entry| {
        let path = format!("/proc/{pid}/fdinfo/{}", entry.file_name().to_string_lossy());
        fs::read_to_string(path).is_ok_and(|info| shows_lock(&info, inode))
    }))
}

fn shows_lock(info: &str, inode: u64) -> bool {
    let file = format!(":{inode}");
    info.lines().filter_map(|line| line.strip_prefix("lock:")).any(|lock| {
        let mut fields = lock.split_ascii_whitespace();
        fields.any(|field| field == "FLOCK") && fields.any(|field| field.ends_with(&file))
    })
}

fn of(pid: i32) -> Option<Holder> {
    let name = fs::read(format!("/proc/{pid}/comm")).ok()?;
    Some(Holder { pid, name: String::from_utf8_lossy(&name).trim_end().to_owned() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fdinfo_shows_the_lock() {
        let info = "pos:\t0\nflags:\t0100001\nmnt_id:\t27\nino:\t77\n";
        let lock = "lock:\t1: FLOCK  ADVISORY  WRITE 27526 fe:00:77 0 EOF\n";
        assert!(!shows_lock(info, 77));
        assert!(shows_lock(&format!("{info}{lock}"), 77));
        assert!(!shows_lock(&format!("{info}{lock}"), 7));
        let other = lock.replace("FLOCK", "POSIX");
        assert!(!shows_lock(&format!("{info}{other}"), 77));
    }
}
