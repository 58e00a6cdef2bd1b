//! The actors of a worker: who does what, and when.
//!
//! ```text
//! SchedulerActor --Tick--> WorkerActor --Beat--> HeartbeatActor --.
//!                           |  --Reap--> ReaperActor -------------+--> DbActor (their writes)
//!                           |  --Claim--> ClaimActor -------------'
//!                           '            `--> ExecutorActor (one per subprocess) --> the task
//! HeartbeatActor --Renewed, StopTask--> ExecutorActor <--StopTask-- SupervisorActor
//! SupervisorActor starts them all, and again when one dies.     OutboxActor --> notifications
//! ```
//!
//! All actors except DbActor run on one thread. They share the [`State`](state::State), which lists the running tasks and
//! the adoptions, and records whether the worker is stopping. Most messages therefore carry no data and only wake their
//! receiver. ExecutorActor is different: it keeps the state of its attempt to itself, and other actors control it with
//! [messages](orders). No two actors wait for each other.
//!
//! Each module here is an actor with its helpers below it, except `state`, `services`, `orders` and `recovery`, which several share,
//! and `awake`, which the supervisor runs.
//! A handler does little: it calls a pure function of [`domain`](crate::domain) or one operation of the store.

mod awake;
pub(crate) mod claim;
pub(crate) mod db;
pub(crate) mod executor;
pub(crate) mod heartbeat;
mod orders;
pub(crate) mod outbox;
pub(crate) mod reaper;
pub(crate) mod recovery;
pub(crate) mod scheduler;
pub(crate) mod services;
pub(crate) mod state;
pub(crate) mod supervisor;
pub(crate) mod worker;

#[cfg(test)]
mod tests;

use actix::Message;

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
