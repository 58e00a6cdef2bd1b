//! Process groups.
//!
//! A group that began outside our pid namespace, as after `unshare` or `nsenter`, has the id 0. rustix assumes that none does.

use std::os::fd::AsFd;

use rustix::process::Pid;
use rustix::termios::tcgetpgrp;

/// The group of a process, or else of this one. `None` if the process is gone, or if its group has no id here.
pub(crate) fn group_of(pid: Option<Pid>) -> Option<Pid> {
    #[expect(unsafe_code, reason = "the safe wrapper cannot return 0")]
    // SAFETY: the call uses no memory.
    let group = unsafe { libc::getpgid(Pid::as_raw(pid)) };
    Pid::from_raw(group.max(0))
}

/// Whether this process is in the foreground of a terminal. `None` if that is not its controlling terminal.
pub fn is_foreground(terminal: impl AsFd) -> Option<bool> {
    tcgetpgrp(terminal).ok().map(|group| Some(group) == group_of(None))
}
