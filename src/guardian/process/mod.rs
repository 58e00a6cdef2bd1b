//! The guardian process. It supervises one attempt at a time, and outlives the worker.
//!
//! The guardian owns everything that must not end with the worker: the task's processes, the kill deadline, the log
//! files, the machine locks and the exit record. It has one thread and no async runtime.
//!
//! * It holds the lock of the attempt's directory to the end. Without the lock, or after the kill deadline, it does
//!   not start the task.
//! * The task gets its own session, descriptors 0 to 2, default signals and the given environment. It dies with its
//!   guardian.
//! * At the kill deadline the guardian ends the task, whether or not a worker is connected.
//! * SIGTERM or SIGHUP means a [shutdown](crate::process::shutdown): the task is stopped, and its exit code does not count.
//! * When the task has ended, the guardian ends everything that the task started: TERM to each process in any session,
//!   then KILL, also to the task's cgroup.
//! * The exit record is written before any worker hears of the end. The record is synced to disk if no worker is
//!   connected.
//! * It stays for another attempt only if the worker asks for that, and the task ended by itself within 100 ms, left no
//!   process and did not change what the next task would inherit.

pub(crate) mod cgroup;
mod ending;
pub(crate) mod facilities;
pub(crate) mod fork_server;
mod link;
mod memory_limit;
mod oom;
mod opening;
pub(crate) mod output;
mod program;
mod record;
mod settling;
pub(crate) mod task;
pub(crate) mod tree;
mod watch;

use crate::process::BootTime;

/// Nanoseconds since boot, including time spent suspended.
pub(crate) fn clock_now() -> u64 {
    BootTime::now().as_nanos()
}
