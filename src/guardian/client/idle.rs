//! Guardians that wait for another attempt.

use std::os::unix::net::UnixStream;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use tokio::time::{Instant, sleep_until};

use crate::process::stretch::stretched;

/// How long a guardian is kept without a task.
const KEPT_FOR: Duration = Duration::from_millis(500);

/// The connections to idle guardians. A guardian exits when its connection is closed.
///
/// The worker keeps the timer. One in the guardian could fire while a task is being sent to it.
#[derive(Debug, Default)]
pub(crate) struct IdleGuardians(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// The connections with their expiry times, earliest first.
    waiting: Vec<(UnixStream, Instant)>,
    /// Whether [`close_in_time`] is running.
    is_timed: bool,
}

impl IdleGuardians {
    /// Takes the guardian that was used last, so that surplus ones expire.
    pub(crate) fn take(&self) -> Option<UnixStream> {
        self.lock().waiting.pop().map(|(socket, _)| socket)
    }

    /// Call this inside a tokio runtime with time enabled.
    pub(super) fn put(self: &Arc<Self>, socket: UnixStream) {
        let mut state = self.lock();
        state.waiting.push((socket, Instant::now() + stretched(KEPT_FOR)));
        if !std::mem::replace(&mut state.is_timed, true) {
            tokio::spawn(close_in_time(Arc::downgrade(self)));
        }
    }

    /// Closes expired connections. Returns the next expiry time.
    fn close_due(&self) -> Option<Instant> {
        let (mut state, now) = (self.lock(), Instant::now());
        state.waiting.retain(|(_, until)| *until > now);
        state.is_timed = !state.waiting.is_empty();
        state.waiting.first().map(|(_, until)| *until)
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn close_in_time(idle: Weak<IdleGuardians>) {
    while let Some(next) = idle.upgrade().and_then(|idle| idle.close_due()) {
        sleep_until(next).await;
    }
}
