//! Replaces `linux/` so that the client compiles. The client never calls these functions; they fail or do nothing.

use std::fs::File;
use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, SystemTime};

use rustix::io::Errno;
use rustix::process::{Pid, Signal};

use super::{Peer, RangeLock};

/// Defines functions that return ENOSYS.
macro_rules! absent {
    ($($visibility:vis fn $name:ident($($argument:ty),*) -> $result:ty;)*) => {$(
        #[doc = "Only Linux has this."]
        $visibility fn $name($(_: $argument),*) -> $result {
            Err(Errno::NOSYS.into())
        }
    )*};
}

absent! {
    pub(crate) fn signal_events(&[Signal]) -> Result<OwnedFd, Errno>;
    pub(crate) fn boot_timer() -> Result<OwnedFd, Errno>;
    pub(crate) fn set_boot_timer(&OwnedFd, Duration) -> Result<(), Errno>;
    pub(crate) fn write_events(&Path) -> io::Result<OwnedFd>;
    pub(crate) fn take_write_events(&OwnedFd) -> io::Result<()>;

    pub(crate) fn pipe(bool) -> Result<(OwnedFd, OwnedFd), Errno>;
    pub fn named_pipe(&Path) -> io::Result<File>;
    pub fn pseudo_terminal() -> io::Result<(File, File)>;
    pub(crate) fn memory_file(&str) -> io::Result<File>;
    pub(crate) fn unnamed_file(BorrowedFd<'_>) -> Result<OwnedFd, Errno>;
    pub(crate) fn sync_file_system(&Path) -> io::Result<()>;
    pub(crate) fn lock_range(BorrowedFd<'_>, RangeLock, i64, i64) -> io::Result<()>;
    pub(crate) fn conflicting_range(BorrowedFd<'_>, RangeLock, i64, i64) -> io::Result<Option<(i64, i64)>>;

    pub(crate) fn fork_into(BorrowedFd<'_>) -> Result<Option<Pid>, Errno>;
    pub(crate) fn hold_process(Pid) -> Result<OwnedFd, Errno>;
    pub(crate) fn signal_process(&OwnedFd, Signal) -> Result<(), Errno>;
    pub(crate) fn adopt_orphans() -> Result<(), Errno>;
    pub(crate) fn die_with_parent() -> Result<(), Errno>;
    pub(crate) fn forbid_new_privileges() -> Result<(), Errno>;
    pub(crate) fn set_tag(u64) -> Result<(), Errno>;

    pub(crate) fn unix_socket() -> Result<OwnedFd, Errno>;
    pub(crate) fn accept(&OwnedFd) -> Result<OwnedFd, Errno>;
    pub fn address_without_file(impl AsRef<[u8]>) -> io::Result<SocketAddr>;
    pub fn peer_of(impl AsFd) -> io::Result<Peer>;
    pub fn close_when_stuck(impl AsFd, Duration) -> io::Result<()>;
    pub(crate) fn send(impl AsFd, &[u8], bool) -> Result<usize, Errno>;
    pub(crate) fn send_descriptors(impl AsFd, &[u8], &[BorrowedFd<'_>]) -> Result<usize, Errno>;
}

#[cfg(feature = "postgres")]
pub(crate) struct OpenSockets;

#[cfg(feature = "postgres")]
impl OpenSockets {
    pub(crate) fn now() -> io::Result<OpenSockets> {
        Ok(OpenSockets)
    }

    pub(crate) fn find_new(&self, _: impl FnMut() -> io::Result<()>) -> io::Result<OwnedFd> {
        Err(Errno::NOSYS.into())
    }
}

#[cfg(feature = "postgres")]
pub(crate) fn bytes_carried(_: impl AsFd) -> Option<u64> {
    None
}

pub(crate) fn next_sender(_: &OwnedFd) -> Option<i32> {
    None
}

pub(crate) fn since_boot() -> Duration {
    rustix::time::clock_gettime(rustix::time::ClockId::Monotonic).try_into().unwrap_or_default()
}

pub(crate) fn is_in_memory(_: &Path) -> bool {
    false
}

pub(crate) fn created_at(_: &Path) -> Option<SystemTime> {
    None
}

pub(crate) fn can_adopt_orphans() -> bool {
    false
}

pub(crate) fn reset_signal_actions() {}

pub(crate) fn close_from(_: u32, _: bool) -> bool {
    false
}

/// Reading the keychain would need Apple's SDK, and the box sends all notifications.
pub(crate) fn trusted_certificates() -> Vec<Vec<u8>> {
    Vec::new()
}

pub(crate) fn receive_descriptors(
    _: impl AsFd,
    _: &mut [u8],
    _: &mut Vec<OwnedFd>,
) -> Option<usize> {
    None
}

pub(crate) struct Lent<T>(T);

#[expect(unsafe_code, reason = "the functions have the signatures that they have on Linux")]
impl<T> Lent<T> {
    pub(crate) unsafe fn start(
        value: T,
        _: Option<BorrowedFd<'_>>,
        _: extern "C" fn(&T) -> !,
    ) -> Result<(Pid, Lent<T>), T> {
        Err(value)
    }

    pub(crate) unsafe fn take_back(self) -> T {
        self.0
    }
}

pub(crate) struct Heritage;

impl Heritage {
    pub(crate) fn read() -> Option<Heritage> {
        None
    }

    pub(crate) fn is_unchanged(&self) -> bool {
        false
    }
}
