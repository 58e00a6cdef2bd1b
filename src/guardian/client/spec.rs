//! The settings of a task that runs under a guardian.

use std::ffi::OsString;
use std::os::fd::OwnedFd;
use std::path::PathBuf;
use std::time::Duration;

use super::BootTime;
use crate::domain::settings::TaskLimits;
use crate::process::TaskCommand;
use crate::process::os::MAX_DESCRIPTORS;

/// How many bytes of each output are kept by default.
pub const DEFAULT_LOG_CAP: u64 = 16 * 1024 * 1024;

/// Everything that a guardian needs to run a task, except the directory.
#[derive(Default)]
pub struct GuardianSpec {
    /// The command. Its temporary file, if any, is written to the attempt's directory.
    pub command: TaskCommand,
    /// The variables that the task inherits. Secrets of leasehold are removed from them later.
    pub inherited: Vec<(OsString, OsString)>,
    /// When the guardian kills the task, unless a worker renews.
    pub kill_deadline: BootTime,
    /// The time between TERM and KILL at the timeout.
    pub grace: Duration,
    /// The maximum time between the kill deadline and KILL. After that, another worker may hold the lease.
    pub lease_grace: Duration,
    /// How long the task may run.
    pub timeout: Option<Duration>,
    /// Resource limits of the task.
    pub limits: TaskLimits,
    /// Whether the task is barred from gaining privileges. This breaks `sudo` and rootless containers.
    pub no_new_privileges: bool,
    /// Whether the task itself passes TERM on to its processes. Otherwise the guardian sends TERM to each.
    pub forwards_term: bool,
    /// The parent of the cgroup that is made for the task, if possible. See
    /// [`delegated`](crate::process::cgroup::delegated).
    pub cgroup: Option<PathBuf>,
    /// Machine locks, at most [`GuardianSpec::MOST_LOCKS`]. The guardian keeps them until every process of the task is
    /// gone.
    ///
    /// Once this process closes its copy of an `flock` lock, only the guardian holds the lock.
    pub locks: Vec<OwnedFd>,
}

impl GuardianSpec {
    /// One of the descriptors is the directory.
    pub const MOST_LOCKS: usize = MAX_DESCRIPTORS - 1;

    /// Settings for a task without standard input, timeout or limits. `grace` is also the lease grace.
    pub fn new(command: TaskCommand, kill_deadline: BootTime, grace: Duration) -> Self {
        Self {
            inherited: command.inherit.variables().collect(),
            command,
            kill_deadline,
            grace,
            lease_grace: grace,
            ..Self::default()
        }
    }
}
