//! Signals, times and writes to a file, each as a descriptor that `poll` can wait for.

use std::io;
use std::mem::MaybeUninit;
use std::os::fd::{FromRawFd, OwnedFd};
use std::path::Path;
use std::time::Duration;

use rustix::fs::inotify;
use rustix::io::{Errno, read};
use rustix::process::Signal;
use rustix::time::{
    ClockId, Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, Timespec, clock_gettime,
    timerfd_create, timerfd_settime,
};

use crate::process::os::unix::last_errno;

/// Returns a descriptor that becomes readable at these signals, which must be blocked.
pub(crate) fn signal_events(signals: &[Signal]) -> Result<OwnedFd, Errno> {
    let mut set = MaybeUninit::uninit();
    #[expect(unsafe_code, reason = "there is no safe signalfd")]
    // SAFETY: the set is initialised before it is read.
    let fd = unsafe {
        libc::sigemptyset(set.as_mut_ptr());
        for signal in signals {
            libc::sigaddset(set.as_mut_ptr(), signal.as_raw());
        }
        libc::signalfd(-1, set.as_ptr(), libc::SFD_NONBLOCK | libc::SFD_CLOEXEC)
    };
    if fd < 0 {
        return Err(last_errno());
    }
    #[expect(unsafe_code, reason = "the kernel returns plain numbers")]
    // SAFETY: the descriptor is new, and nothing else owns it.
    let owned = unsafe { OwnedFd::from_raw_fd(fd) };
    Ok(owned)
}

/// Takes the next signal from a descriptor of [`signal_events`], and returns the pid of its sender.
pub(crate) fn next_sender(signals: &OwnedFd) -> Option<i32> {
    let mut info = [0; size_of::<libc::signalfd_siginfo>()];
    read(signals, &mut info).ok()?;
    let pid = info[std::mem::offset_of!(libc::signalfd_siginfo, ssi_pid)..].first_chunk()?;
    Some(i32::from_ne_bytes(*pid))
}

/// The time since the machine was started, including the time that it has slept.
pub(crate) fn since_boot() -> Duration {
    clock_gettime(ClockId::Boottime).try_into().unwrap_or_default()
}

/// Returns a timer on the clock of [`since_boot`].
pub(crate) fn boot_timer() -> Result<OwnedFd, Errno> {
    timerfd_create(TimerfdClockId::Boottime, TimerfdFlags::CLOEXEC | TimerfdFlags::NONBLOCK)
}

/// Makes a [`boot_timer`] readable at this time after the boot, which must not be zero.
pub(crate) fn set_boot_timer(timer: &OwnedFd, at: Duration) -> Result<(), Errno> {
    let it_value = Timespec::try_from(at).map_err(|_| Errno::INVAL)?;
    let setting = Itimerspec { it_interval: Timespec::default(), it_value };
    timerfd_settime(timer, TimerfdTimerFlags::ABSTIME, &setting).map(drop)
}

/// Returns a descriptor that becomes readable when the file is written to or deleted.
pub(crate) fn write_events(file: &Path) -> io::Result<OwnedFd> {
    let events = inotify::init(inotify::CreateFlags::NONBLOCK | inotify::CreateFlags::CLOEXEC)?;
    let flags = inotify::WatchFlags::MODIFY | inotify::WatchFlags::DELETE_SELF;
    inotify::add_watch(&events, file, flags)?;
    Ok(events)
}

/// Empties a descriptor of [`write_events`]. Fails if the file is gone.
pub(crate) fn take_write_events(events: &OwnedFd) -> io::Result<()> {
    let mut buffer = [MaybeUninit::uninit(); 1024];
    let mut reader = inotify::Reader::new(events, &mut buffer);
    loop {
        match reader.next() {
            Ok(event) if event.events().contains(inotify::ReadFlags::IGNORED) => {
                return Err(io::ErrorKind::NotFound.into());
            }
            Ok(_) => {}
            Err(Errno::WOULDBLOCK) => return Ok(()),
            Err(error) => return Err(error.into()),
        }
    }
}
