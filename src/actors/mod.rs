//! The actors of a worker, and what a host needs to drive them in its tests.
//!
//! [`Runtime::start`](crate::Runtime::start) starts these actix actors on a thread of their own:
//!
//! ```text
//! SchedulerActor ── Tick ──▶ WorkerActor ─┬─▶ HeartbeatActor   renews leases
//!                                         ├─▶ ReaperActor      requeues tasks whose lease has expired
//!                                         └─▶ ClaimActor ──▶ ExecutorActor   one per running task
//! DbActor           serializes their writes
//! OutboxActor       sends notifications
//! SupervisorActor   starts them all, and restarts them after a panic
//! ```
//!
//! A host reaches them through a [`Handle`](crate::Handle):
//!
//! * [`Handle::tick`](crate::Handle::tick) sends a `Tick`, and returns what it did. Turn off
//!   [`own_ticks`](crate::RuntimeConfig::own_ticks) if nothing else should send one.
//! * [`Handle::crash`](crate::Handle::crash) makes an actor panic, and returns when it has been restarted.
//! * [`Runtime::start_with_clock`](crate::Runtime::start_with_clock) gives them a [`Clock`], such as a [`ManualClock`].

// All actors except DbActor run on one thread. They share the `State`, which lists the running tasks and the adoptions, and
// records whether the worker is stopping. Most messages therefore carry no data and only wake their receiver. ExecutorActor is
// different: it keeps the state of its attempt to itself, and other actors control it with the messages of `orders`. No two
// actors wait for each other.
//
// Each module here is an actor with its helpers below it, except `state`, `services`, `orders` and `recovery`, which several
// share, `awake`, which the supervisor runs, and `name` and `manual_clock`, which are for hosts. A handler does little: it calls a
// pure function of `domain` or one operation of the store.

mod awake;
pub(crate) mod claim;
pub(crate) mod db;
pub(crate) mod executor;
pub(crate) mod heartbeat;
mod manual_clock;
mod name;
mod orders;
pub(crate) mod outbox;
pub(crate) mod reaper;
pub(crate) mod recovery;
pub(crate) mod sandbox;
pub(crate) mod scheduler;
pub(crate) mod services;
pub(crate) mod state;
pub(crate) mod supervisor;
pub(crate) mod worker;

#[cfg(test)]
mod tests;

use actix::Message;

pub use manual_clock::ManualClock;
pub use name::ActorName;

#[doc(inline)]
pub use crate::clock::Clock;
use crate::domain::run::Attempt;
use crate::store::StoreError;

impl From<actix::MailboxError> for StoreError {
    fn from(_: actix::MailboxError) -> StoreError {
        StoreError::Interrupted
    }
}

/// The actors that the supervisor watches.
#[derive(Debug, Clone)]
pub(crate) enum Child {
    Db,
    Executor(Attempt),
    /// Any other actor, by its name in logs.
    Named {
        name: &'static str,
        /// The start of the actors that it belonged to. Messages about an earlier start are ignored.
        incarnation: u64,
    },
}

/// An actor has ended.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub(crate) struct ChildDown {
    pub child: Child,
    pub panicked: bool,
}

/// Tells the supervisor of its own drop.
///
/// A panic in a handler ends an actor for good and tells nobody. So each actor holds a watch as its last field. All other
/// fields are released before the supervisor hears of it.
#[derive(Debug)]
pub(crate) struct DeathWatch {
    pub supervisor: actix::Recipient<ChildDown>,
    pub child: Child,
}

impl Drop for DeathWatch {
    fn drop(&mut self) {
        // This must arrive, even if the mailbox is full.
        self.supervisor
            .do_send(ChildDown { child: self.child.clone(), panicked: std::thread::panicking() });
    }
}
