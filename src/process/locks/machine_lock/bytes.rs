//! Named locks in the file `ids` that can be shared, and tickets that order the processes that wait for them.

use std::io;
use std::os::fd::{AsFd, OwnedFd};

use super::backup::BackupLocks;
use super::{LockDir, id_lock};
use crate::domain::fnv::fnv;
use crate::process::BootTime;
use crate::process::os::RangeLock;

/// Tickets lie behind the bytes of ids.
const TICKETS: i64 = 1 << 62;
/// A ticket's offset ends with a time in milliseconds. The bits before it are a hash of its line.
const TIME_BITS: u32 = 42;
const LINE_BITS: u32 = 20;
/// A ticket is valid in the period in which it was posted and in the next one. So a frozen process loses its place.
const PERIOD_NANOS: u64 = 10_000_000_000;

/// One opening of the file `ids`. It holds its locks until its last copy is closed, and does not see its own.
#[derive(Debug)]
pub(crate) struct ByteLocks(OwnedFd, BackupLocks);

impl LockDir {
    pub(crate) fn byte_locks(&self) -> io::Result<ByteLocks> {
        Ok(ByteLocks(self.ids()?, self.backup()))
    }
}

impl ByteLocks {
    /// Takes a lock alone. Returns false if it is held.
    pub fn take(&self, name: &str) -> io::Result<bool> {
        Ok(id_lock::take(self.0.as_fd(), name)? && self.1.take(name))
    }

    /// Takes a lock together with others. Returns false if a process holds it alone.
    pub fn share(&self, name: &str) -> io::Result<bool> {
        match id_lock::share(self.0.as_fd(), name) {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => Ok(false),
            shared => shared.map(|()| self.1.share(name)),
        }
    }

    /// Whether the lock is held in any way.
    pub fn is_held(&self, name: &str) -> io::Result<bool> {
        Ok(id_lock::is_taken(self.0.as_fd(), name)? || self.1.is_held(name))
    }

    /// Whether a process holds the lock alone.
    pub fn is_held_alone(&self, name: &str) -> io::Result<bool> {
        Ok(id_lock::conflicts(self.0.as_fd(), RangeLock::Shared, id_lock::byte_of(name), 1)?
            || self.1.is_held_alone(name))
    }

    /// Joins a line, as one that has waited since this Unix time. The ticket lasts at least 10 s.
    pub fn post_ticket(&self, line: &str, since: f64) -> io::Result<()> {
        let now = period();
        [now, now + 1].into_iter().try_for_each(|period| {
            id_lock::share_byte(self.0.as_fd(), start_of(line, period) + place(since))
        })
    }

    /// Whether a line has a ticket from before this Unix time.
    pub fn has_earlier_ticket(&self, line: &str, before: f64) -> io::Result<bool> {
        id_lock::conflicts(
            self.0.as_fd(),
            RangeLock::Exclusive,
            start_of(line, period()),
            place(before),
        )
    }

    /// The descriptors that hold the locks.
    pub fn into_descriptors(self) -> impl Iterator<Item = OwnedFd> {
        self.1.root.into_iter().chain([self.0])
    }
}

fn period() -> u64 {
    BootTime::now().as_nanos() / PERIOD_NANOS
}

fn start_of(line: &str, period: u64) -> i64 {
    let hash = fnv(format!("{period} {line}").as_bytes()) % (1 << LINE_BITS);
    TICKETS + (i64::try_from(hash).unwrap_or_default() << TIME_BITS)
}

/// At least 1, since a range of length 0 would reach to the end of the file.
fn place(seconds: f64) -> i64 {
    ((seconds * 1000.0) as i64).clamp(1, (1 << TIME_BITS) - 2)
}
