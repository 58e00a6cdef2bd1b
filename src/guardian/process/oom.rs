//! Reads the counters of the kernel's OOM killer, for the exit record.

use std::fs::File;
use std::io::Read;
use std::os::fd::{AsFd, BorrowedFd};

use rustix::fs::{CWD, Mode, OFlags, openat};

use super::memory_limit::MemoryLimit;
use super::watch::Watch;
use crate::domain::out_of_memory::OomKills;
use crate::process::End;
use crate::process::os::procfs::MEMORY_EVENTS;

/// The kills on this machine since it has booted.
pub(super) fn machine_kills(buffer: &mut [u8]) -> Option<u64> {
    counter(CWD, MEMORY_EVENTS, buffer)
}

/// Uses no heap, since memory may be short.
fn counter(directory: BorrowedFd<'_>, name: &str, buffer: &mut [u8]) -> Option<u64> {
    let flags = OFlags::RDONLY | OFlags::CLOEXEC;
    let (mut file, mut length) =
        (File::from(openat(directory, name, flags, Mode::empty()).ok()?), 0);
    while let read @ 1.. = file.read(&mut buffer[length..]).ok()? {
        length += read;
    }
    let mut lines = std::str::from_utf8(&buffer[..length]).ok()?.lines();
    lines.find_map(|line| line.strip_prefix("oom_kill "))?.parse().ok()
}

impl Watch {
    /// The kills during this attempt. Nothing is read after a success.
    pub(super) fn oom_kills(&mut self) -> OomKills {
        if self.leader_end == Some(End::Exited(0)) {
            return OomKills::default();
        }
        let (cgroup, buffer) = (self.tree.cgroup.as_ref(), &mut self.buffer);
        let in_cgroup = match self.memory_limit.as_ref().and_then(MemoryLimit::oom_control) {
            Some(file) => file.to_str().and_then(|file| counter(CWD, file, buffer)),
            // The file exists only if the cgroup has the memory controller.
            None => cgroup.and_then(|it| counter(it.open().ok()?.as_fd(), "memory.events", buffer)),
        };
        OomKills {
            cgroup: in_cgroup,
            machine: self.earlier_oom_kills.and_then(|it| machine_kills(buffer)?.checked_sub(it)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_counter_of_killed_processes_is_read() {
        let directory = tempfile::tempdir().unwrap();
        let events = "low 0\nhigh 0\nmax 41\noom 3\noom_kill 2\noom_group_kill 1\n";
        std::fs::write(directory.path().join("memory.events"), events).unwrap();
        let directory = File::open(directory.path()).unwrap();
        let read = |name| counter(directory.as_fd(), name, &mut [0; 256]);
        assert_eq!([read("memory.events"), read("missing")], [Some(2), None]);
    }
}
