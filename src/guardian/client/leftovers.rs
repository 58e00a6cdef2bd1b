//! Kills the processes that a killed guardian left.
//!
//! The first process of a task dies with its guardian. Other processes of the task may live on, and nobody knows their
//! ids. They are recognized by the attempt's [`Tag`], by its cgroup, or by three environment variables, one of them
//! random. Their children belong to the task, too.

use std::collections::HashMap;
use std::ffi::OsStr;
use std::io;
use std::os::fd::OwnedFd;
use std::thread::sleep;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, getpid};

use super::AttemptDir;
use crate::guardian::protocol::files::CGROUP;
use crate::off_thread::off_thread;
use crate::process::LockTable;
use crate::process::cgroup::{Version, delegated, is_cgroup, memory_cgroup};
use crate::process::children::has_left;
use crate::process::os::procfs::{Environment, cgroups_of, children_of, processes, stat_of};
use crate::process::os::{hold_process, signal_process};
use crate::process::tag::Tag;

/// How long a dying guardian may take to release its lock.
const LOCK_TIMEOUT: Duration = Duration::from_secs(2);
/// How long killed processes may take to disappear.
const KILL_TIMEOUT: Duration = Duration::from_secs(5);
/// How often to search and kill, if new processes keep appearing.
const MAX_ROUNDS: usize = 100;
const RETRY_PAUSE: Duration = Duration::from_millis(5);

/// The result of killing the leftover processes of an attempt.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Leftovers {
    /// Whether the guardian may have started the task.
    pub begun: bool,
    /// How many processes were killed.
    pub killed: usize,
    /// Processes that survived SIGKILL.
    pub unkillable: Vec<i32>,
}

/// Why the leftover processes could not be killed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum LeftoversError {
    /// The guardian lives. Stop the task through the guardian.
    #[error(
        "cannot kill leftover processes: the guardian of the task is alive; stop the task through its guardian"
    )]
    GuardianLives,
    /// The process list or the attempt's directory cannot be read.
    #[error("cannot kill leftover processes: /proc or the attempt's directory cannot be read")]
    System(#[from] io::Error),
}

/// Kills every process that an attempt without a guardian left, and waits until they are gone. Afterwards no guardian
/// can start a task in this directory.
///
/// Without cgroups, an orphan is not found if it has reset both its environment and its resource limits.
///
/// # Errors
/// The guardian lives, or the processes cannot be found. Some may have been killed or stopped already.
pub async fn kill_leftovers(dir: &AttemptDir) -> Result<Leftovers, LeftoversError> {
    let dir = dir.clone();
    off_thread(move || sweep(&dir)).await.unwrap_or_else(|error| Err(error.into()))
}

/// Kills a guardian that takes no orders, and with it the first process of its task. This blocks.
///
/// # Errors
/// The guardian cannot be found or signalled.
pub(crate) fn kill_guardian(dir: &AttemptDir) -> io::Result<()> {
    let holder = || dir.guardian_pid(&LockTable::read()?);
    let Some(pid) = holder()? else { return Ok(()) };
    let Some(number) = Pid::from_raw(pid.cast_signed()) else { return Ok(()) };
    let process = hold_process(number)?;
    // The id may have been reused before the pidfd held the process.
    if holder()? == Some(pid) {
        signal_process(&process, Signal::KILL)?;
    }
    Ok(())
}

fn sweep(dir: &AttemptDir) -> Result<Leftovers, LeftoversError> {
    let deadline = Instant::now() + LOCK_TIMEOUT;
    let _lock = loop {
        match dir.try_lock_guard()? {
            Some(lock) => break lock,
            None if Instant::now() >= deadline => return Err(LeftoversError::GuardianLives),
            None => sleep(RETRY_PAUSE),
        }
    };
    let mut sweep = Sweep {
        tag: Tag::new(dir.process_marks().each_ref().map(|(_, value)| value.as_str())),
        variables: dir.process_marks(),
        cgroup: dir.cgroup_name(),
        found: HashMap::new(),
    };
    let mut killed = 0;
    for _ in 0..MAX_ROUNDS {
        // All processes are stopped first, so that they cannot start others during the search.
        while sweep.find()? > 0 {}
        if sweep.found.is_empty() {
            break;
        }
        let before = sweep.found.len();
        sweep.kill();
        killed += before - sweep.found.len();
        if !sweep.found.is_empty() {
            break;
        }
    }
    remove_cgroup(dir, sweep.found.is_empty());
    if let Some((parent, Version::One)) = memory_cgroup() {
        let _ = std::fs::remove_dir(parent.join(dir.cgroup_name()));
    }
    // No guardian can start the task any more: this function holds the lock.
    let begun = dir.has_begun()?;
    Ok(Leftovers { begun, killed, unkillable: sweep.found.into_keys().collect() })
}

/// Kills whatever is still in the attempt's cgroup, and removes the cgroup.
fn remove_cgroup(dir: &AttemptDir, is_empty: bool) {
    // A guardian that defers its files may have been killed before it made the link.
    let linked = std::fs::read_link(dir.path().join(CGROUP)).ok();
    let Some(path) = linked.or_else(|| Some(delegated()?.join(dir.cgroup_name()))) else { return };
    let is_ours = path.file_name() == Some(OsStr::new(&dir.cgroup_name()));
    if !is_ours || !is_cgroup(&path) {
        return;
    }
    let _ = std::fs::write(path.join("cgroup.kill"), "1");
    let deadline = Instant::now() + if is_empty { KILL_TIMEOUT } else { Duration::ZERO };
    // Killed processes leave the cgroup a moment later.
    while std::fs::remove_dir(&path).is_err_and(|error| error.kind() != io::ErrorKind::NotFound)
        && Instant::now() < deadline
    {
        sleep(RETRY_PAUSE);
    }
}

struct Sweep {
    /// Each of these three identifies a process of the attempt.
    tag: Tag,
    variables: [(&'static str, String); 3],
    cgroup: String,
    /// Processes of the attempt. All of them are stopped.
    found: HashMap<i32, OwnedFd>,
}

impl Sweep {
    fn is_marked(&self, pid: i32) -> bool {
        if Tag::of_process(pid) == Some(self.tag) {
            return true;
        }
        let environment = Environment::of(pid).unwrap_or_default();
        let cgroups = cgroups_of(pid);
        let mut variables = self.variables.iter();
        let mut unified = cgroups.lines().filter_map(|line| line.strip_prefix("0::"));
        variables
            .all(|(name, value)| environment.get(name).is_some_and(|own| own == value.as_str()))
            || unified.any(|path| path.split('/').any(|name| name == self.cgroup))
    }

    /// Stops each process of the attempt that was not found before. Returns their number.
    fn find(&mut self) -> io::Result<usize> {
        let mut new = 0;
        for pid in processes()? {
            if self.is_marked(pid) {
                new += usize::from(self.stop(pid, |sweep| sweep.is_marked(pid)));
            }
        }
        let parents: Vec<i32> = self.found.keys().copied().collect();
        for parent in parents {
            for child in children_of(parent) {
                let is_child = |sweep: &Self| {
                    stat_of(child).is_some_and(|stat| stat.parent == parent)
                        && sweep.found.get(&parent).is_some_and(|parent| !has_left(parent, None))
                };
                new += usize::from(self.stop(child, is_child));
            }
        }
        Ok(new)
    }

    /// Stops a process if it belongs to the attempt.
    ///
    /// The process id may have been reused since the search. So `belongs` checks again while a pidfd holds the process.
    fn stop(&mut self, pid: i32, belongs: impl FnOnce(&Self) -> bool) -> bool {
        let Some(number) = Pid::from_raw(pid) else { return false };
        if number == getpid() || number.is_init() || self.found.contains_key(&pid) {
            return false;
        }
        let Ok(process) = hold_process(number) else { return false };
        if !belongs(self) || has_left(&process, None) {
            return false;
        }
        let _ = signal_process(&process, Signal::STOP);
        self.found.insert(pid, process);
        true
    }

    /// Kills the processes in `found`, and keeps those that survive.
    fn kill(&mut self) {
        for process in self.found.values() {
            let _ = signal_process(process, Signal::KILL);
        }
        let deadline = Instant::now() + KILL_TIMEOUT;
        self.found.retain(|_, process| !has_left(process, Some(deadline)));
    }
}
