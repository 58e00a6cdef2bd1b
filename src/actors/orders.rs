//! The messages of an ExecutorActor. They have their own module because the shared state sends them, and the executor uses that state.

use std::time::Duration;

use actix::Message;

use crate::process::BootTime;

/// Stops the task, or keeps it from starting. The answer is the grace period of this order.
///
/// The first order decides the outcome. A later one can only shorten the grace period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Message)]
#[rtype(result = "Duration")]
pub(crate) enum StopTask {
    /// Somebody has cancelled the task.
    Cancel,
    /// Another worker may start the task soon.
    LeaseLost,
    /// The worker is stopping, and waits at most this long.
    Shutdown { max_grace: Duration },
}

/// The store has renewed the lease, so the task may run until this deadline.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Message)]
#[rtype(result = "()")]
pub(crate) struct Renewed {
    pub kill_deadline: BootTime,
}

/// Makes its receiver panic. Every actor that the supervisor restarts handles it, for the tests of hosts.
#[derive(Debug, Clone, Copy, Message)]
#[rtype(result = "()")]
pub(crate) struct Panic;
