//! Signals and reaps children, and tells whether a process or its group has ended.

use std::os::fd::OwnedFd;
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::Errno;
use rustix::process::{
    Pid, Signal, WaitId, WaitIdOptions, WaitIdStatus, kill_process, kill_process_group, waitid,
};
use rustix::time::Timespec;

use super::os::group_of;
use super::os::procfs::{Stat, arguments_of, processes, stat_of};

/// Whether a process of this group is alive. Zombies do not count, because their parent may reap
/// them late. If `/proc` cannot be read, this returns true.
pub(crate) fn has_living_members(group: Pid) -> bool {
    let group = group.as_raw_nonzero().get();
    let is_member = |stat: Stat| stat.is_alive && stat.group == group;
    processes().map_or(true, |mut all| all.any(|pid| stat_of(pid).is_some_and(is_member)))
}

/// Whether a process is below this one.
pub(crate) fn is_descendant(pid: i32) -> bool {
    let ancestors = std::iter::successors(stat_of(pid), |stat| stat_of(stat.parent));
    ancestors.map(|stat| stat.parent).any(|parent| parent == std::process::id().cast_signed())
}

/// Whether git started this process in the background on its own, so that killing it loses no work. Since git 2.47, every
/// commit leaves one running for a moment.
pub(crate) fn is_git_daemon(pid: i32) -> bool {
    let words = arguments_of(pid).unwrap_or_default();
    match Vec::from_iter(words.iter().map(String::as_str))[..] {
        [program, "maintenance", "run", "--auto", ..]
        | [program, "gc", "--auto", ..]
        | [program, "credential-cache--daemon" | "fsmonitor--daemon", ..] => {
            program == "git" || program.ends_with("/git")
        }
        _ => false,
    }
}

/// Signals the group of a child that leads one and is not reaped. Signals the child itself only if it is not in its
/// group. Otherwise it would get the signal twice.
pub(crate) fn signal_group(leader: Pid, signal: Signal) -> Result<(), Errno> {
    let sent = kill_process_group(leader, signal);
    if group_of(Some(leader)) == Some(leader) { sent } else { kill_process(leader, signal) }
}

/// Returns the status of a child that has ended, and nothing while it runs. It stays a zombie.
pub(crate) fn peek(child: Pid) -> Result<Option<WaitIdStatus>, Errno> {
    let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
    waitid(WaitId::Pid(child), options)
}

/// Reaps a child if it has ended, and returns its status. Returns nothing while it runs.
pub(crate) fn reap(child: Pid) -> Result<Option<WaitIdStatus>, Errno> {
    waitid(WaitId::Pid(child), WaitIdOptions::EXITED | WaitIdOptions::NOHANG)
}

/// Waits until `patience` at the latest. Returns whether the process has ended.
pub(crate) fn has_left(process: &OwnedFd, patience: Option<Instant>) -> bool {
    loop {
        let left =
            patience.map_or(Duration::ZERO, |at| at.saturating_duration_since(Instant::now()));
        let left = Timespec::try_from(left).unwrap_or(Timespec { tv_sec: 0, tv_nsec: 0 });
        let mut fds = [PollFd::new(process, PollFlags::IN)];
        match poll(&mut fds, Some(&left)) {
            Err(Errno::INTR) => {}
            Ok(ready) => return ready > 0,
            Err(_) => return false,
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_group_of_this_process_is_alive() {
        assert!(super::has_living_members(super::group_of(None).unwrap()));
    }
}
