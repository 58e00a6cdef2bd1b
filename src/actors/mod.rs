//! The actors of a worker: who does what, and when.
//!
//! ```text
//! SchedulerActor --Tick--> WorkerActor --Beat--> HeartbeatActor --.
//!                           |  --Reap--> ReaperActor -------------+--> DbActor (every write)
//!                           |  --Claim--> ClaimActor -------------'
//!                           '            `--> ExecutorActor (one per subprocess) --> the task
//! SupervisorActor starts them all, and again when one dies.     OutboxActor --> notifications
//! ```
//!
//! All of them but the DbActor run on one thread and share the [`State`](state::State): what runs, what is being adopted,
//! whether the worker is stopping. So a message only says that there is something to do. No two actors wait for each other.
//!
//! A handler does little: it calls a pure function of [`domain`](crate::domain) or one operation of the store.

mod abandoned;
mod adopt;
mod agent;
pub(crate) mod announcer;
mod awaited;
pub(crate) mod claim;
mod compat;
pub(crate) mod db;
mod executor;
pub(crate) mod exit;
pub(crate) mod heartbeat;
pub(crate) mod li;
pub(crate) mod orphans;
mod outbox;
mod outcome;
mod output;
mod ownerless;
pub(crate) mod paths;
mod patience;
mod postponed;
pub(crate) mod reaper;
pub(crate) mod scheduler;
mod schedules;
pub(crate) mod services;
mod sharing;
mod start_trouble;
pub(crate) mod state;
pub(crate) mod studio;
pub(crate) mod supervisor;
pub(crate) mod worker;
mod worktrees;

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
