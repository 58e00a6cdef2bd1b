//! The first process of a task, which leads its process group.
//!
//! The kernel can reuse the leader's process id as soon as the leader is reaped. So reaping and
//! signalling take the same lock, and [`Leader::look`] does not reap.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use rustix::process::{Pid, Signal};
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::process::End;
use crate::process::children::{peek, reap, signal_group};
use crate::process::os::group_of;
use crate::process::stretch::stretched;

/// How long a process may take to end after SIGKILL.
const KILL_PATIENCE: Duration = Duration::from_secs(5);

/// Used for a grace that is too long for the clock.
const FAR: Duration = Duration::from_secs(365 * 24 * 3600);

/// Stops a task, from any thread.
#[derive(Debug)]
pub struct Leader {
    pub(crate) pid: Pid,
    state: Mutex<State>,
    /// Notified when a deadline has changed or the leader was killed.
    pub(crate) changed: Notify,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct State {
    /// The process id may belong to another process.
    reaped: bool,
    /// A signal was sent while the leader was running.
    pub(crate) stopped: bool,
    /// When the grace is over.
    pub(crate) kill_at: Option<Instant>,
    /// When SIGKILL was first sent.
    pub(crate) killed_at: Option<Instant>,
}

impl State {
    /// When to kill the leader. If it was killed, when to give up waiting for its end.
    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.killed_at.map(|at| at + KILL_PATIENCE).or(self.kill_at)
    }
}

impl Leader {
    /// `pid` must be a child of this process that leads its group. Nothing else may reap it.
    pub(crate) fn new(pid: Pid) -> Self {
        Self { pid, state: Mutex::default(), changed: Notify::new() }
    }

    /// Returns how the leader ended, or nothing while it runs. It stays a zombie.
    pub(crate) fn look(&self) -> Option<End> {
        peek(self.pid).map_or(Some(End::Lost), |status| status.map(End::from))
    }

    /// Sends TERM to the task's group, and kills the group after `grace`.
    ///
    /// A second call can only make the kill earlier. It sends no second TERM, because many programs would abort their
    /// cleanup.
    ///
    /// Returns whether the task was still running. If not, this call changes nothing.
    pub fn terminate(&self, grace: Duration) -> bool {
        let mut state = self.lock();
        if state.reaped || self.look().is_some() {
            return false;
        }
        let now = Instant::now();
        let at = now.checked_add(grace).unwrap_or(now + FAR);
        if state.kill_at.is_none() && state.killed_at.is_none() {
            self.signal(&mut state, Signal::TERM);
            // A stopped process sees the TERM only after CONT.
            self.signal(&mut state, Signal::CONT);
        }
        state.stopped = true;
        state.kill_at = Some(state.kill_at.map_or(at, |earlier| earlier.min(at)));
        self.changed.notify_one();
        true
    }

    /// Kills the task's group at once. Returns whether the task was still running.
    pub fn kill(&self) -> bool {
        let mut state = self.lock();
        let running = !state.reaped && self.look().is_none();
        state.stopped |= running;
        state.killed_at.get_or_insert_with(Instant::now);
        self.signal(&mut state, Signal::KILL);
        self.changed.notify_one();
        running
    }

    pub(crate) fn state(&self) -> State {
        *self.lock()
    }

    /// Kills the rest of the group, then reaps the leader.
    pub(crate) fn kill_and_reap(&self) {
        let mut state = self.lock();
        self.signal(&mut state, Signal::KILL);
        if !state.reaped && matches!(reap(self.pid), Ok(None)) {
            unreaped().push(self.pid);
        }
        state.reaped = true;
    }

    /// Kills the group, waits for the leader's end and reaps it. Blocks for up to 2 s, usually for
    /// less than a millisecond.
    pub(crate) fn kill_and_reap_blocking(&self) -> End {
        self.kill();
        let patience = Instant::now() + stretched(Duration::from_secs(2));
        while self.look().is_none() && Instant::now() < patience {
            std::thread::sleep(Duration::from_micros(200));
        }
        let end = self.look().unwrap_or(End::Unkillable);
        self.kill_and_reap();
        end
    }

    fn signal(&self, state: &mut State, signal: Signal) {
        if state.reaped {
            return;
        }
        if self.look() == Some(End::Lost) {
            // Other code has reaped the leader, so its number may belong to another process.
            state.reaped = true;
            return;
        }
        if self.pid.is_init() || Some(self.pid) == group_of(None) {
            return;
        }
        if let Err(errno) = signal_group(self.pid, signal) {
            let pid = self.pid.as_raw_nonzero().get();
            tracing::warn!(pid, ?signal, %errno, "a task could not be signalled");
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Reaps the children from [`reap_later`] that have ended.
pub(crate) fn reap_stragglers() {
    unreaped().retain(|pid| matches!(reap(*pid), Ok(None)));
}

/// Leaves a child that still runs to a later [`reap_stragglers`].
pub(crate) fn reap_later(pid: Pid) {
    unreaped().push(pid);
}

fn unreaped() -> MutexGuard<'static, Vec<Pid>> {
    static UNREAPED: Mutex<Vec<Pid>> = Mutex::new(Vec::new());
    UNREAPED.lock().unwrap_or_else(PoisonError::into_inner)
}
