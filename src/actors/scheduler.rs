//! Decides when there is a tick: by a timer, and at once when something has happened.

use std::rc::Rc;
use std::sync::atomic::Ordering;

use actix::{Actor, AsyncContext, Context, Recipient, WrapFuture};

use super::DeathWatch;
use super::state::State;
use super::worker::Tick;

/// Sends ticks.
pub(crate) struct SchedulerActor {
    state: Rc<State>,
    worker: Recipient<Tick>,
    _watch: DeathWatch,
}

impl SchedulerActor {
    pub fn new(state: Rc<State>, worker: Recipient<Tick>, watch: DeathWatch) -> Self {
        SchedulerActor { state, worker, _watch: watch }
    }
}

impl Actor for SchedulerActor {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        if self.state.services.config.own_ticks {
            let ticks = send_ticks(Rc::clone(&self.state), self.worker.clone());
            ctx.spawn(ticks.into_actor(self));
        }
    }
}

async fn send_ticks(state: Rc<State>, worker: Recipient<Tick>) {
    let span = tracing::info_span!("scheduler");
    loop {
        drop(state.services.enter("scheduler", &span));
        // A full mailbox already holds a tick.
        let _ = worker.try_send(Tick);
        let due = &state.services.due;
        if tokio::time::timeout(state.services.config.tick, due.tick.notified()).await.is_err() {
            due.must_look.store(true, Ordering::Relaxed);
        }
    }
}
