//! A tick: heartbeat, then reaping, then claiming, in this order (ADR-0071 D4).

use std::rc::Rc;
use std::sync::atomic::Ordering;

use actix::{
    Actor, ActorFutureExt, Addr, AsyncContext, Context, Handler, Message, ResponseFuture,
    WrapFuture,
};
use tokio::sync::oneshot;
use tracing::{Instrument, Span, debug, warn};

use super::DeathWatch;
use super::claim::{Claim, ClaimActor, Lend, Refill};
use super::heartbeat::{Beat, HeartbeatActor};
use super::reaper::{Reap, ReaperActor};
use super::state::{State, Ticked};
use crate::store::StoreError;

/// Asks for a tick. Ticks that are asked for during a tick become one tick after it.
#[derive(Debug, Clone, Copy, Message)]
#[rtype(result = "Result<Ticked, StoreError>")]
pub(crate) struct Tick;

/// Coordinates ticks.
pub(crate) struct WorkerActor {
    steps: Rc<Steps>,
    is_ticking: bool,
    /// Who waits for the next tick.
    waiters: Vec<oneshot::Sender<Result<Ticked, StoreError>>>,
    span: Span,
    _watch: DeathWatch,
}

impl WorkerActor {
    pub fn new(steps: Steps, watch: DeathWatch) -> Self {
        let (steps, span) = (Rc::new(steps), tracing::info_span!("tick"));
        WorkerActor { steps, is_ticking: false, waiters: Vec::new(), span, _watch: watch }
    }

    fn start_tick(&mut self, ctx: &mut Context<Self>) {
        self.is_ticking = true;
        let (steps, waiters) = (Rc::clone(&self.steps), std::mem::take(&mut self.waiters));
        let tick = async move { steps.tick().await }.instrument(self.span.clone());
        ctx.spawn(tick.into_actor(self).map(move |result, actor, ctx| {
            let _in = actor.steps.state.services.enter("worker", &actor.span);
            match &result {
                Ok(ticked) => debug!(?ticked, "tick"),
                Err(error) => warn!(%error, "tick"),
            }
            let state = &actor.steps.state;
            state.empty_until.update(|until| until.filter(|_| result.is_ok()));
            state.services.due.has_tick_failed.store(result.is_err(), Ordering::Relaxed);
            state.services.due.ticked.notify_one();
            for waiter in waiters {
                let _ = waiter.send(result.clone());
            }
            actor.is_ticking = false;
            if !actor.waiters.is_empty() {
                actor.start_tick(ctx);
            }
        }));
    }
}

impl Actor for WorkerActor {
    type Context = Context<Self>;
}

impl Handler<Tick> for WorkerActor {
    type Result = ResponseFuture<Result<Ticked, StoreError>>;

    fn handle(&mut self, _: Tick, ctx: &mut Self::Context) -> Self::Result {
        let _in = self.steps.state.services.enter("worker", &self.span);
        let (waiter, answer) = oneshot::channel();
        self.waiters.push(waiter);
        if !self.is_ticking {
            self.start_tick(ctx);
        }
        Box::pin(async { answer.await.unwrap_or(Err(StoreError::Interrupted)) })
    }
}

/// The actors that do the steps of a tick.
pub(crate) struct Steps {
    pub state: Rc<State>,
    pub heartbeat: Addr<HeartbeatActor>,
    pub reaper: Addr<ReaperActor>,
    pub claim: Addr<ClaimActor>,
}

impl Steps {
    async fn tick(&self) -> Result<Ticked, StoreError> {
        let _ = self.state.may_tick.subscribe().wait_for(|may_tick| *may_tick).await;
        let due = &self.state.services.due;
        if !due.must_look.swap(false, Ordering::Relaxed) && !self.state.has_waiting_tasks.get() {
            let limit = self.state.services.config.limit.min(self.state.free_slots());
            if let Some(claimed) = self.claim.send(Refill { limit }).await? {
                return Ok(Ticked { claimed, ..Ticked::default() });
            }
        }
        let is_empty = || self.state.empty_until.get().is_some();
        let was_idle = !due.is_woken.swap(false, Ordering::Relaxed) && is_empty();
        self.heartbeat.send(Beat).await??;
        let reaped = self.reaper.send(Reap).await??;
        // The reaper has just seen that there is nothing to claim, and the last pass has released all reservations.
        if was_idle && is_empty() && self.state.nothing_runs() {
            return Ok(reaped);
        }
        let mut claimed = self.claim_rounds().await?;
        // Without a timer of ticks, no later one would start the tasks that wait for `nvidia-smi`.
        while !self.state.services.config.own_ticks && self.state.services.gpus.settle().await {
            claimed += self.claim_rounds().await?;
        }
        if self.state.may_lend() {
            claimed += self.claim.send(Lend).await??;
        }
        Ok(Ticked { claimed, ..reaped })
    }

    /// Claims until the slots are full or a whole round finds nothing. A task that another worker claimed does not come
    /// up again, so this ends.
    async fn claim_rounds(&self) -> Result<usize, StoreError> {
        let (mut claimed, mut has_met, mut after) = (0, false, None);
        loop {
            let free = self.state.free_slots();
            let limit = self.state.services.config.limit.min(free);
            let gpu_slots = self.state.gpu_slots();
            if limit + gpu_slots == 0 {
                // This worker could not use the devices that it has reserved.
                self.state.services.gpus.withdraw();
                return Ok(claimed);
            }
            let pass = self.claim.send(Claim { limit, gpu_slots, after }).await??;
            claimed += pass.won;
            if pass.was_refused {
                // The tasks of a cancelled batch would come up again until somebody cancels them.
                self.reaper.send(Reap).await??;
            }
            // The end of each task makes another tick.
            let may_have_gpu_tasks = gpu_slots > 0 && (pass.has_sized_tasks || pass.next.is_some());
            if pass.won == free && !may_have_gpu_tasks {
                return Ok(claimed);
            }
            has_met |= pass.won + pass.lost > 0;
            after = pass.next;
            if after.is_none() && !std::mem::take(&mut has_met) {
                return Ok(claimed);
            }
        }
    }
}
