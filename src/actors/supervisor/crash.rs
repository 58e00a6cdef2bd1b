//! Crashes an actor on purpose, so that a host can test its recovery.

use std::rc::Rc;

use actix::{Handler, Message, Recipient, ResponseFuture};

use super::SupervisorActor;
use crate::actors::ActorName;
use crate::actors::claim::ClaimActor;
use crate::actors::db::DbActor;
use crate::actors::executor::ExecutorActor;
use crate::actors::heartbeat::HeartbeatActor;
use crate::actors::orders::Panic;
use crate::actors::outbox::OutboxActor;
use crate::actors::reaper::ReaperActor;
use crate::actors::scheduler::SchedulerActor;
use crate::actors::worker::WorkerActor;

/// Sends [`Panic`] to an actor, and waits for its restart.
#[derive(Debug, Message)]
#[rtype(result = "Crashed")]
pub(crate) struct Crash(pub ActorName);

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Crashed {
    Restarted,
    /// The actors are being restarted, or the process of the task is being started.
    NotYet,
    /// The worker is not running this task, or has begun to stop.
    NotRunning,
}

impl Handler<Crash> for SupervisorActor {
    type Result = ResponseFuture<Crashed>;

    fn handle(&mut self, Crash(name): Crash, _: &mut Self::Context) -> Self::Result {
        let actor = self.address_of(&name);
        let restarted = Rc::clone(&self.restarted);
        Box::pin(async move {
            let actor = match actor {
                Ok(actor) => actor,
                Err(answer) => return answer,
            };
            let restart = restarted.notified();
            actor.do_send(Panic);
            restart.await;
            Crashed::Restarted
        })
    }
}

impl SupervisorActor {
    fn address_of(&self, name: &ActorName) -> Result<Recipient<Panic>, Crashed> {
        // A restart that is already pending must not count as the answer to this crash.
        if self.worker.is_none() {
            return Err(Crashed::NotYet);
        }
        let address = match name {
            // Without a process, there is nothing for a new executor to adopt.
            ActorName::Executor(id) if self.state.is_starting(id) => return Err(Crashed::NotYet),
            ActorName::Executor(id) => self.state.executor_of(id),
            ActorName::Db => self.writer.clone(),
            _ => self.actors.iter().find(|it| it.name == *name).map(|it| it.panic.clone()),
        };
        address.ok_or(Crashed::NotRunning)
    }
}

#[expect(clippy::panic, reason = "the host has asked for it")]
fn crash(actor: &str) {
    panic!("{actor} was told to crash");
}

macro_rules! panic_on_request {
    ($($actor:ident),*) => {$(
        impl Handler<Panic> for $actor {
            type Result = ();

            fn handle(&mut self, _: Panic, _: &mut Self::Context) {
                crash(stringify!($actor));
            }
        }
    )*};
}

panic_on_request!(
    SchedulerActor,
    WorkerActor,
    HeartbeatActor,
    ReaperActor,
    ClaimActor,
    OutboxActor,
    DbActor,
    ExecutorActor
);
