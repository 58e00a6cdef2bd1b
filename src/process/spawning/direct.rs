//! Runs a task as a direct child of this process, in its own process group.
//!
//! A descendant that leaves the group (`setsid`, a shell with job control) outlives the task. The
//! whole task lives on if this process gets SIGKILL.
//!
//! The task inherits ignored signals, except SIGPIPE. It also inherits descriptors that were opened
//! without close-on-exec.

use std::io;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout_at};

use super::exit_watch::ExitWatch;
use super::leader::{Leader, State, reap_stragglers};
use super::output::Output;
use super::spawn::spawn;
use super::temp_file::OwnedFile;
use crate::off_thread::off_thread;
use crate::process::children::has_living_members;
use crate::process::stretch::stretched;
use crate::process::{End, Ending, SpawnError, SpawnFault, TaskCommand};

/// How long the pipes may stay open after the leader has exited.
const PIPES_PATIENCE: Duration = Duration::from_secs(2);
/// How long killed members of the group may take to disappear.
const GONE_PATIENCE: Duration = Duration::from_secs(1);
/// The time to read the last output of killed processes.
const LAST_BYTES: Duration = Duration::from_millis(20);
/// The first and the longest pause between two checks for members of the group. The kernel does not
/// report the end of a group.
const GROUP_PAUSES: (Duration, Duration) = (Duration::from_millis(2), Duration::from_millis(200));

/// A started task. Its output is read even if nobody waits for it.
///
/// Dropping this value kills the task, and so does dropping the tokio runtime that started it.
#[derive(Debug)]
pub struct Running {
    leader: Arc<Leader>,
    ending: watch::Receiver<Option<Ending>>,
}

impl Running {
    /// Starts the task, and holds these machine locks until its process group is gone. Call this inside a tokio runtime
    /// with IO and time enabled.
    ///
    /// The locks must be close-on-exec. They are closed before [`Running::wait`] returns, unless some process cannot be
    /// killed.
    ///
    /// Blocks until the program is running. That takes less than a millisecond, or up to 42 ms more
    /// if the program is open for writing.
    ///
    /// # Errors
    /// When the task could not be started. Nothing is left behind, and the locks are closed.
    ///
    /// # Panics
    /// When IO or time is not enabled in the runtime.
    pub fn spawn(command: &TaskCommand, locks: Vec<OwnedFd>) -> Result<Self, SpawnError> {
        let failed = |error| SpawnError::new(SpawnFault::Other, Some(error));
        let runtime = Handle::try_current().map_err(|error| failed(io::Error::other(error)))?;
        reap_stragglers();
        // This panics if the runtime has no timer. That must happen before the process exists.
        drop(tokio::time::sleep(Duration::ZERO));
        let (output, writers) = Output::open().map_err(failed)?;
        let (pid, temp_file) = spawn(command, writers)?;

        let leader = Arc::new(Leader::new(pid));
        let (publish, ending) = watch::channel(None);
        let watch = ExitWatch::new(&leader);
        let watcher = Watcher { leader: leader.clone(), watch, output, temp_file, locks, publish };
        runtime.spawn(watcher.run());
        Ok(Self { leader, ending })
    }

    /// Calls [`Running::spawn`] on another thread. Dropping the future kills the task.
    pub(crate) async fn start(
        command: TaskCommand,
        locks: Vec<OwnedFd>,
    ) -> Result<Self, SpawnError> {
        let runtime = Handle::current();
        let spawn = move || {
            let _in = runtime.enter();
            Self::spawn(&command, locks)
        };
        let failed = |error| Err(SpawnError::new(SpawnFault::Other, Some(error)));
        off_thread(spawn).await.unwrap_or_else(failed)
    }

    /// The process id of the leader, for people to read. To signal the task, use
    /// [`stopper`](Self::stopper): the kernel may reuse the id.
    pub fn pid(&self) -> u32 {
        self.leader.pid.as_raw_nonzero().get().unsigned_abs()
    }

    /// A handle that stops the task.
    pub fn stopper(&self) -> Arc<Leader> {
        self.leader.clone()
    }

    /// Waits until the task has ended, its group is killed and its temporary file is removed.
    ///
    /// That takes at most 3 s after the leader has exited: other processes have 2 s to close the
    /// pipes. If the task is being stopped, they have the rest of the grace instead.
    ///
    /// Dropping the future changes nothing. A later call returns the same value.
    pub async fn wait(&mut self) -> Ending {
        // The watcher always publishes an ending, even when its runtime is dropped.
        let ending = self.ending.wait_for(Option::is_some).await;
        ending.ok().and_then(|ending| ending.clone()).unwrap_or_default()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.leader.kill();
    }
}

/// Runs a task to its end, and blocks until then. Needs no tokio runtime, but also works inside one.
///
/// # Errors
/// When the task could not be started. Nothing is left behind.
pub fn run_to_end(command: &TaskCommand) -> Result<Ending, SpawnError> {
    let failed = |error| SpawnError::new(SpawnFault::Other, Some(error));
    let run = || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(failed)?;
        runtime.block_on(async { Ok(Running::spawn(command, Vec::new())?.wait().await) })
    };
    // This thread may already be inside a runtime, which cannot contain another one.
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().spawn_scoped(scope, run).map_err(failed)?;
        let panicked = |_| Err(failed(io::Error::other("the thread that ran the task panicked")));
        thread.join().unwrap_or_else(panicked)
    })
}

/// Watches one task to its end, and then reaps it.
struct Watcher {
    leader: Arc<Leader>,
    watch: ExitWatch,
    output: Output,
    temp_file: Option<OwnedFile>,
    locks: Vec<OwnedFd>,
    publish: watch::Sender<Option<Ending>>,
}

impl Watcher {
    async fn run(mut self) {
        let end = self.leader_exit().await;
        let exited = Instant::now();
        if end != End::Unkillable {
            self.wait_for_descendants(exited + stretched(PIPES_PATIENCE)).await;
        }
        self.leader.kill_and_reap();
        let gone = self.group_gone().await;
        let last = (exited + stretched(PIPES_PATIENCE)).max(Instant::now() + LAST_BYTES);
        let _ = timeout_at(last, self.output.drain()).await;
        if gone {
            self.locks.clear();
        }
        self.finish(end);
        // Processes that cannot be killed may still use what the locks protect.
        while !self.locks.is_empty() && self.has_members() {
            tokio::time::sleep(GROUP_PAUSES.1).await;
        }
    }

    async fn leader_exit(&mut self) -> End {
        loop {
            let state = self.leader.state();
            tokio::select! {
                biased;
                end = self.watch.exited(&self.leader) => return end,
                () = self.leader.changed.notified() => {}
                () = until(state.deadline()) => {
                    if state.killed_at.is_some() {
                        return End::Unkillable;
                    }
                    self.leader.kill();
                }
                () = self.output.drain(), if !self.output.is_ended() => {}
            }
        }
    }

    /// Lets the descendants of the exited leader write their last output. They have until `patience`.
    /// If the task is being stopped, they have the rest of its grace instead.
    async fn wait_for_descendants(&mut self, patience: Instant) {
        let mut pause = GROUP_PAUSES.0;
        loop {
            let State { kill_at, killed_at, .. } = self.leader.state();
            let now = Instant::now();
            let done = match kill_at {
                Some(kill_at) => now >= kill_at || !has_living_members(self.leader.pid),
                None => now >= patience || self.output.is_ended(),
            };
            if done || killed_at.is_some() {
                return;
            }
            let next_check = kill_at.map_or(patience, |at| at.min(now + pause));
            pause = (pause * 2).min(GROUP_PAUSES.1);
            tokio::select! {
                biased;
                () = self.leader.changed.notified() => {}
                () = sleep_until(next_check) => {}
                () = self.output.drain(), if !self.output.is_ended() => {}
            }
        }
    }

    /// Waits until the killed processes have disappeared, because the next task may need what they
    /// hold. Returns whether none is left.
    async fn group_gone(&mut self) -> bool {
        let patience = Instant::now() + GONE_PATIENCE;
        let mut pause = GROUP_PAUSES.0;
        while self.has_members() {
            if Instant::now() >= patience {
                tracing::warn!(
                    group = self.leader.pid.as_raw_nonzero().get(),
                    "processes of an ended task were killed but have not exited"
                );
                return false;
            }
            let next_check = Instant::now() + pause;
            pause = (pause * 2).min(GROUP_PAUSES.1);
            tokio::select! {
                () = sleep_until(next_check) => {}
                () = self.output.drain(), if !self.output.is_ended() => {}
            }
        }
        true
    }

    /// The leader is reaped, so its number may belong to another group. Never signal it here.
    fn has_members(&self) -> bool {
        let pid = self.leader.pid;
        rustix::process::test_kill_process_group(pid).is_ok() && has_living_members(pid)
    }

    fn finish(&mut self, end: End) {
        // Remove the file before anybody learns of the end.
        self.temp_file = None;
        let (stdout, stderr) = (self.output.stdout.take(), self.output.stderr.take());
        let stopped = self.leader.state().stopped;
        self.publish.send_replace(Some(Ending { end, stopped, stdout, stderr }));
    }
}

/// Kills the task if the runtime is dropped or panics, because nothing watches the task any more.
impl Drop for Watcher {
    fn drop(&mut self) {
        if self.publish.borrow().is_none() {
            let end = self.leader.kill_and_reap_blocking();
            self.finish(end);
        }
    }
}

/// Waits forever if there is no deadline.
pub(crate) async fn until(deadline: Option<Instant>) {
    match deadline {
        Some(deadline) => sleep_until(deadline).await,
        None => std::future::pending().await,
    }
}
