//! Asks the kernel about any process: its children, parent and group, and whether it has ended.

use std::io;
use std::os::fd::OwnedFd;
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::Errno;
use rustix::process::{
    Pid, Signal, WaitId, WaitIdOptions, WaitIdStatus, getpgid, kill_process, kill_process_group,
    waitid,
};
use rustix::time::Timespec;

/// Some fields of `/proc/PID/stat`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Stat {
    /// Not a zombie.
    pub is_alive: bool,
    pub parent: i32,
    pub group: i32,
    /// The start time in clock ticks. Together with the process id it identifies one process, although ids are reused.
    pub started: u64,
}

/// Returns nothing if the process is gone.
pub(crate) fn stat_of(pid: i32) -> Option<Stat> {
    parse(&std::fs::read(format!("/proc/{pid}/stat")).ok()?)
}

/// Reads `pid (name) state parent group ...`. The name can contain any byte, even `)`.
fn parse(stat: &[u8]) -> Option<Stat> {
    let end = stat.iter().rposition(|byte| *byte == b')')?;
    let mut fields = std::str::from_utf8(&stat[end + 1..]).ok()?.split_ascii_whitespace();
    Some(Stat {
        is_alive: !matches!(fields.next()?, "Z" | "X"),
        parent: fields.next()?.parse().ok()?,
        group: fields.next()?.parse().ok()?,
        started: fields.nth(16)?.parse().ok()?,
    })
}

/// Returns the ids of all processes.
pub(crate) fn processes() -> io::Result<impl Iterator<Item = i32>> {
    let entries = std::fs::read_dir("/proc")?.flatten();
    Ok(entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()))
}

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
    let command = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    let command = String::from_utf8_lossy(&command);
    match command.split('\0').collect::<Vec<_>>()[..] {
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
    if getpgid(Some(leader)) == Ok(leader) { sent } else { kill_process(leader, signal) }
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

/// Returns the children of a process, including zombies. Empty if the kernel does not list them.
pub(crate) fn children_of(pid: i32) -> Vec<i32> {
    let threads = std::fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let lists = threads.map(|thread| std::fs::read_to_string(thread.path().join("children")));
    // The kernel writes a blank after each number, so the lists can be joined.
    let children: String = lists.flatten().collect();
    children.split_ascii_whitespace().filter_map(|pid| pid.parse().ok()).collect()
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
    use super::*;

    #[test]
    fn stat_shows_parent_group_and_start_time() {
        let mut child = std::process::Command::new("sleep").arg("60").spawn().unwrap();
        let stat = stat_of(child.id().cast_signed()).unwrap();
        assert_eq!(stat.parent, std::process::id().cast_signed());
        assert_eq!(stat.group, rustix::process::getpgrp().as_raw_nonzero().get());
        let ours = stat_of(std::process::id().cast_signed()).unwrap();
        assert!(0 < ours.started && ours.started <= stat.started, "{ours:?} {stat:?}");
        child.kill().unwrap();
        child.wait().unwrap();
    }

    #[test]
    fn a_process_name_cannot_fake_the_other_fields() {
        let rest = "9 0 -1 0 0 0 0 0 0 0 0 0 0 0 0 0 5";
        let is_member = |stat: &str| {
            parse(format!("{stat} {rest}").as_bytes())
                .is_some_and(|stat| stat.is_alive && stat.group == 6)
        };
        assert!(is_member("7 (sh) S 1 6"));
        assert!(is_member("7 (a) Z 1 0 (b)) R 1 6"));
        assert!(!is_member("7 (sh) Z 1 6"));
        assert!(!is_member("7 (x) S 1 6 9 0) S 1 0"));
        assert!(!is_member(""));
        assert!(has_living_members(rustix::process::getpgrp()));
    }
}
