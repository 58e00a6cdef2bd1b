//! The processes of a task, and how to end them.
//!
//! A process id may only be signalled while no other process can get it. That holds for a child until it is reaped. It
//! also holds for the leader's process group until the leader is reaped. Orphans of the tree become children of the
//! guardian, and only the guardian reaps them.
//!
//! A deeper process gets TERM through a pidfd. It gets KILL once its ancestors are dead, because it is then a child of
//! the guardian.

use std::os::fd::OwnedFd;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

use rustix::io::{Errno, pread};
use rustix::process::{
    Pid, Signal, WaitId, WaitIdOptions, kill_process, kill_process_group, waitid,
};

use super::cgroup::Cgroup;
use crate::process::End;
use crate::process::children::{has_left, is_git_daemon, peek, signal_group};
use crate::process::os::group_of;
use crate::process::os::procfs::{children_of, stat_of};
use crate::process::os::{Used, hold_process, reap_counting, signal_process};

/// The maximum number of unkillable processes in a record.
const MAX_NAMED: usize = 8;

/// How many processes get TERM in one call, so that KILL is not late. The others get only KILL.
const MAX_TERMINATED: usize = 4096;

/// The result of one round of KILL, without the leader.
pub(crate) struct Round {
    /// How many children there were.
    pub(crate) seen: usize,
    /// How many of them were reaped.
    pub(crate) reaped: usize,
}

/// The task's processes. The leader is the first one.
pub(crate) struct Tree {
    pub(crate) leader: Pid,
    is_leader_reaped: bool,
    children: OwnedFd,
    pub(crate) cgroup: Option<Cgroup>,
    /// Whether the leader passes TERM on to its processes, as the workflow runner does.
    forwards_term: bool,
    /// The processes that got TERM, by process id and start time.
    terminated: Vec<(i32, u64)>,
    /// Whether a process was reaped since [`terminate_the_rest`](Self::terminate_the_rest) last looked.
    has_reaped: bool,
    /// The daemons of git that got TERM. Each leads a process group, or was about to.
    git_daemons: Vec<i32>,
    /// How many processes were ended by TERM or KILL, besides the leader and git's daemons.
    pub(crate) leftovers: u64,
    /// The resource usage of the reaped processes.
    pub(crate) used: Used,
}

impl Tree {
    /// `leader` must be a child that was not reaped. It leads its own session and group, or is about to. `children` must
    /// come from `open_children`, before the first child was made.
    pub(crate) fn new(
        leader: Pid,
        children: OwnedFd,
        cgroup: Option<Cgroup>,
        forwards_term: bool,
    ) -> Self {
        Self {
            leader,
            is_leader_reaped: false,
            children,
            cgroup,
            forwards_term,
            terminated: Vec::new(),
            has_reaped: true,
            git_daemons: Vec::new(),
            leftovers: 0,
            used: Used::default(),
        }
    }

    /// Removes the cgroup, and returns the list of children for the next task.
    pub(crate) fn into_children(self) -> OwnedFd {
        self.children
    }

    /// Returns how the leader ended, or `None` while it runs. The leader stays a zombie.
    pub(crate) fn leader_end(&self) -> Option<End> {
        if self.is_leader_reaped {
            return Some(End::Lost);
        }
        peek(self.leader).map_or(Some(End::Lost), |status| status.map(End::from))
    }

    /// Signals the group of the leader. A leader that has no group yet is signalled alone.
    pub(crate) fn signal(&self, signal: Signal) {
        if self.is_leader_reaped || self.leader.is_init() || Some(self.leader) == group_of(None) {
            return;
        }
        let _ = signal_group(self.leader, signal);
    }

    /// Sends TERM to every process, once each.
    ///
    /// Processes that start later get no TERM: another process may need them to end cleanly.
    pub(crate) fn terminate(&mut self, buffer: &mut [u8]) {
        let mut found = self.children(buffer);
        let most = self.terminated.len() + MAX_TERMINATED;
        let forwards_term = self.forwards_term && self.leader_end().is_none();
        while let Some((pid, started)) = found.pop().filter(|_| self.terminated.len() < most) {
            let Some(process) =
                Pid::from_raw(pid).filter(|_| !self.terminated.contains(&(pid, started)))
            else {
                continue;
            };
            let Ok(process) = hold_process(process) else { continue };
            let Some(stat) = stat_of(pid).filter(|stat| stat.started == started) else { continue };
            let children = children_of(pid).into_iter();
            let children = children.filter_map(|child| Some((child, stat_of(child)?)));
            let children: Vec<_> = children.filter(|(_, stat)| stat.parent == pid).collect();
            // The process still lived after its children were read. So its id was not reused, and these were its
            // children.
            if has_left(&process, None) {
                continue;
            }
            found.extend(children.into_iter().map(|(child, stat)| (child, stat.started)));
            self.terminated.push((pid, started));
            let leader = self.leader.as_raw_nonzero().get();
            if pid != leader && is_git_daemon(pid) {
                self.git_daemons.push(pid);
            }
            if !forwards_term && pid != leader && stat.group != leader {
                let _ = signal_process(&process, Signal::TERM);
                let _ = signal_process(&process, Signal::CONT);
            }
        }
        self.signal(Signal::TERM);
        // A stopped process handles TERM only after CONT.
        self.signal(Signal::CONT);
    }

    /// Sends TERM to the processes that started later, once no process that got TERM before is left to need them.
    pub(crate) fn terminate_the_rest(&mut self, buffer: &mut [u8]) {
        if !std::mem::take(&mut self.has_reaped) {
            return;
        }
        let leader = self.leader.as_raw_nonzero().get();
        // A living process that got TERM is a child, or below one that got TERM. The leader has ended.
        let is_terminated =
            |child: &(i32, u64)| child.0 != leader && self.terminated.contains(child);
        if !self.children(buffer).iter().any(is_terminated) {
            self.terminate(buffer);
        }
    }

    /// Returns the process ids and start times of the children.
    fn children(&self, buffer: &mut [u8]) -> Vec<(i32, u64)> {
        let mut children = Vec::new();
        each_child(&self.children, buffer, |pid| {
            let pid = pid.as_raw_nonzero().get();
            children.extend(stat_of(pid).map(|stat| (pid, stat.started)));
        });
        children
    }

    /// Reaps dead children except the leader. Returns how many children are left besides the leader.
    pub(crate) fn reap_orphans(&mut self, ending: bool, buffer: &mut [u8]) -> usize {
        loop {
            let (mut left, mut reaped) = (0, 0);
            let (leader, mut killed) = (self.unreaped_leader(), 0);
            each_child(&self.children, buffer, |pid| {
                if Some(pid) == leader {
                    return;
                }
                let counts = ending && !is_led_by(pid, &self.git_daemons);
                match reap_counting(pid, &mut self.used) {
                    Ok(Some(status)) => {
                        reaped += 1;
                        killed += u64::from(counts && was_killed(status));
                    }
                    Ok(None) => left += 1,
                    // Not a child: the list changed while it was read.
                    Err(_) => {}
                }
            });
            self.leftovers += killed;
            self.has_reaped |= reaped > 0;
            // Reaping changes the list during the read, so some children may have been missed.
            if reaped == 0 {
                return left;
            }
        }
    }

    /// Kills the group of the leader and every child, and reaps dead children.
    pub(crate) fn kill(&mut self, buffer: &mut [u8]) -> Round {
        self.signal(Signal::KILL);
        if let Some(cgroup) = &self.cgroup {
            cgroup.kill();
        }
        let (mut seen, mut reaped) = (0, 0);
        let (leader, mut killed) = (self.unreaped_leader(), 0);
        each_child(&self.children, buffer, |pid| {
            if Some(pid) == leader {
                return;
            }
            seen += 1;
            // A dead process cannot change its group, and the group keeps its id until the process is reaped. Killing
            // the whole group at once leaves no time to fork.
            if let Ok(Some(_)) = peek(pid)
                && let Some(group) = group_of(Some(pid))
                && Some(group) != group_of(None)
                && !group.is_init()
            {
                let _ = kill_process_group(group, Signal::KILL);
            }
            let counts = !is_led_by(pid, &self.git_daemons);
            match reap_counting(pid, &mut self.used) {
                Ok(Some(status)) => {
                    reaped += 1;
                    killed += u64::from(counts && was_killed(status));
                }
                // The id is safe to signal: only this process can reap its child.
                Ok(None) => drop(kill_process(pid, Signal::KILL)),
                // Not a child: the list changed while it was read. Never signal this process id.
                Err(_) => {}
            }
        });
        self.leftovers += killed;
        Round { seen, reaped }
    }

    /// Kills and reaps a leader that failed to execute its program.
    pub(crate) fn abandon(&mut self) {
        self.signal(Signal::KILL);
        while matches!(waitid(WaitId::Pid(self.leader), WaitIdOptions::EXITED), Err(Errno::INTR)) {}
        self.is_leader_reaped = true;
    }

    fn unreaped_leader(&self) -> Option<Pid> {
        (!self.is_leader_reaped).then_some(self.leader)
    }

    /// Reaps the leader if it has ended. Afterwards its process id may belong to another process.
    pub(crate) fn reap_leader(&mut self) {
        self.is_leader_reaped = self.is_leader_reaped
            || !matches!(reap_counting(self.leader, &mut self.used), Ok(None));
    }

    /// Whether there are no children, not even zombies.
    pub(crate) fn is_gone(&self) -> bool {
        let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        matches!(waitid(WaitId::All, options), Err(Errno::CHILD))
    }

    /// Returns some of the living children.
    pub(crate) fn living(&self, buffer: &mut [u8]) -> Vec<i32> {
        let mut pids = Vec::new();
        each_child(&self.children, buffer, |pid| {
            if pids.len() < MAX_NAMED && matches!(peek(pid), Ok(None)) {
                pids.push(pid.as_raw_nonzero().get());
            }
        });
        pids
    }
}

/// Whether the process is one of `leaders`, or in the group of one.
fn is_led_by(pid: Pid, leaders: &[i32]) -> bool {
    let is_listed = |pid: Pid| leaders.contains(&pid.as_raw_nonzero().get());
    !leaders.is_empty() && (is_listed(pid) || group_of(Some(pid)).is_some_and(is_listed))
}

/// Whether the process ended by a signal that this module sends.
fn was_killed(status: ExitStatus) -> bool {
    let signal = status.signal();
    signal == Some(Signal::KILL.as_raw()) || signal == Some(Signal::TERM.as_raw())
}

/// Calls `act` with every child in the list. The list may miss some while processes start and end. To see all, repeat
/// until nothing is left.
fn each_child(list: &OwnedFd, buffer: &mut [u8], mut act: impl FnMut(Pid)) {
    let (mut offset, mut number) = (0, 0i32);
    loop {
        let length = match pread(list, &mut *buffer, offset) {
            Ok(length) => length,
            Err(Errno::INTR) => continue,
            Err(_) => return,
        };
        if length == 0 {
            return;
        }
        offset += length as u64;
        for byte in &buffer[..length] {
            match byte {
                b'0'..=b'9' => {
                    number = number.saturating_mul(10).saturating_add(i32::from(byte - b'0'));
                }
                _ => {
                    if let Some(pid) = Pid::from_raw(number) {
                        act(pid);
                    }
                    number = 0;
                }
            }
        }
    }
}
