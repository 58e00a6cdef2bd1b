//! One actor per running task: it starts the task, enforces the kill deadline and stores the outcome.
//!
//! An attempt is a chain of steps: resolve the settings, set up, launch, store. Each step is a future in the actor's context, so
//! [`StopTask`] and [`Renewed`] are handled during any of them. Actix empties the mailbox before it polls those futures. A stop
//! therefore overtakes a start that has not happened yet, and a renewal overtakes a deadline that is due at the same moment.

mod agent;
mod bounds;
mod clones;
mod exit_record;
mod host;
mod merges;
mod models;
mod outage;
pub(super) mod outcome;
mod output;
mod payment;
mod prepare;
mod provenance;
mod results;
pub(super) mod retention;
pub(super) mod sharing;
mod silence;
pub(crate) mod studio;
mod timeout;
mod usage;
pub(super) mod worktrees;

use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use actix::fut::wrap_future;
use actix::{
    Actor, ActorContext, ActorFutureExt, Addr, AsyncContext, Context, Handler, MessageResult,
};
use futures_util::future::LocalBoxFuture;
use metrics::{counter, histogram};
use tracing::{Instrument, Span, info, warn};

use super::orders::{Renewed, StopTask};
use super::services::task_span;
use super::state::{Activity, Running, State, TaskEnded};
use super::{Child, DeathWatch};
use crate::domain::batch::is_batch_limit;
use crate::domain::ending::EndedBy;
use crate::domain::limit;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::results::Provenance;
use crate::domain::run::{Attempt, QueuedTask};
use crate::domain::status::Status;
use crate::execution::guardian::attend;
use crate::execution::{
    Controls, LaunchFailure, Launched, Orders, StopOrder, TaskEnd, TaskStart, in_process,
};
use crate::gpus::Assignment;
use crate::guardian::Guardian;
use crate::process::BootTime;
use crate::store::Lane;
use crate::store::ops::{AttemptEnd, Outcome, StoreProvenance, StoredTask};
use outcome::{Belongings, finish, outcome_of, read_idle_timeout};
use prepare::{Resolved, resolve, set_up};
use silence::until_silent;

/// The time between TERM and KILL, unless the task's settings say otherwise.
const GRACE: Duration = Duration::from_secs(5);

/// What an executor starts with.
pub(super) enum Work {
    /// A claimed task with its devices, and all machine locks that were taken for it.
    Claimed(QueuedTask, Box<StoredTask>, Assignment),
    /// A running task whose guardian was adopted.
    Adopted(Box<Guardian>),
}

/// Owns one attempt, from its claim or adoption until its outcome is stored.
pub(crate) struct ExecutorActor {
    state: Rc<State>,
    attempt: Attempt,
    controls: Controls,
    /// The task's own time between TERM and KILL.
    grace: Duration,
    /// Another worker may have the task, so renewals no longer count.
    is_lease_lost: bool,
    /// Only the outcome is left to store.
    has_ended: bool,
    /// Whether somebody may have to hear of its end.
    notifies: bool,
    /// Whether its end may end a batch.
    is_of_batch: bool,
    /// Whether its end may halt a batch or close the limit of an account. The next claim must then wait for its outcome.
    may_halt: bool,
    /// Unknown for an adopted task, and before the settings are read.
    belongings: Belongings,
    has_gpus: bool,
    begun: Instant,
    span: Span,
    _watch: DeathWatch,
}

impl Actor for ExecutorActor {
    type Context = Context<Self>;
}

impl Handler<StopTask> for ExecutorActor {
    type Result = MessageResult<StopTask>;

    fn handle(&mut self, order: StopTask, _: &mut Self::Context) -> Self::Result {
        let _in = self.span.clone().entered();
        let (ended_by, grace) = match order {
            StopTask::Cancel => (EndedBy::Cancel, self.grace),
            StopTask::Shutdown { max_grace } => (EndedBy::Stop, self.grace.min(max_grace)),
            StopTask::LeaseLost => {
                // Storing the outcome ends the lease too.
                if !self.has_ended && !self.is_lease_lost {
                    let Attempt { task_id, attempt } = &self.attempt;
                    warn!(%task_id, attempt, "the lease is lost");
                }
                (EndedBy::LostLease, self.lease_grace())
            }
        };
        self.stop(ended_by, grace);
        MessageResult(grace)
    }
}

impl Handler<Renewed> for ExecutorActor {
    type Result = ();

    fn handle(&mut self, Renewed { kill_deadline }: Renewed, ctx: &mut Self::Context) {
        let before = self.controls.kill_deadline();
        if before == BootTime::NEVER {
            return;
        }
        let margin = before.saturating_since(BootTime::now());
        histogram!("leasehold_lease_margin_seconds").record(margin);
        // A task that is being stopped for another reason can then use its whole grace period.
        if !self.is_lease_lost {
            self.controls.extend(kill_deadline);
            self.enforce_deadline(ctx);
        }
    }
}

/// Starts the executor of a claimed task.
pub(crate) fn start_claimed(
    state: &Rc<State>,
    task: QueuedTask,
    stored: StoredTask,
    attempt: Attempt,
    kill_deadline: BootTime,
    held: Assignment,
) {
    let can_detach = || {
        state.finishes_starts.get()
            && state.services.config.launch.adapters.in_process_of(&task.action_kind).is_none()
    };
    if state.is_stopping.get() && !can_detach() {
        // The claim succeeded after the worker had begun to stop.
        let reason = Reason::new(ReasonCode::SHUTDOWN, "the worker was shut down before the start");
        return finish_without_executor(state, attempt, Outcome::Requeued(reason));
    }
    state.note_launch(&attempt);
    counter!("leasehold_attempts_started_total").increment(1);
    start(state, Work::Claimed(task, Box::new(stored), held), attempt, kill_deadline);
}

/// Starts the executor of an adopted task.
pub(crate) fn start_adopted(
    state: &Rc<State>,
    guardian: Box<Guardian>,
    attempt: Attempt,
    kill_deadline: BootTime,
) {
    // The task of a kept lease stays without a deadline, whatever the settings of this worker.
    let is_kept = guardian.state.kill_deadline == BootTime::NEVER;
    let kill_deadline = if is_kept { BootTime::NEVER } else { kill_deadline };
    start(state, Work::Adopted(guardian), attempt, kill_deadline);
    // Somebody may have cancelled the task while no worker listened.
    state.services.due.store_changed();
}

/// Starts an executor, and adds it to the running tasks.
pub(super) fn start(
    state: &Rc<State>,
    work: Work,
    attempt: Attempt,
    kill_deadline: BootTime,
) -> Addr<ExecutorActor> {
    let services = &state.services;
    let (kind, grace, dies_with_worker, has_gpus) = match &work {
        Work::Claimed(QueuedTask { action_kind: kind, .. }, _, held) => {
            let is_in_process = services.config.launch.adapters.in_process_of(kind).is_some();
            (kind.as_str(), GRACE, is_in_process, !held.devices.is_empty())
        }
        Work::Adopted(guardian) => {
            ("", guardian.grace, false, services.gpus.are_held_by(&attempt.task_id))
        }
    };
    let span = task_span("executor", &attempt, kind);
    let (told, started) = (Rc::clone(state), attempt.clone());
    let checks = state.lease_checks.get();
    let (controls, orders) = Controls::new(kill_deadline, move || {
        told.process_started(&started);
        // A timeout that was extended during the set-up could not be written yet, so check again.
        if told.lease_checks.get() != checks && told.has_timeout(&started) {
            told.services.due.lease_check.notify_one();
        }
    });
    let child = Child::Executor(attempt.clone());
    let actor = ExecutorActor {
        state: Rc::clone(state),
        attempt: attempt.clone(),
        controls,
        grace,
        is_lease_lost: false,
        has_ended: false,
        notifies: true,
        is_of_batch: false,
        may_halt: true,
        belongings: Belongings::UNKNOWN,
        has_gpus,
        begun: Instant::now(),
        span,
        _watch: DeathWatch { supervisor: state.supervisor.clone(), child },
    };
    ExecutorActor::create(|ctx| {
        // Zero means unbounded, so no order is refused or waits for room.
        ctx.set_mailbox_capacity(0);
        let running = Running {
            stop: ctx.address().recipient(),
            renewed: ctx.address().recipient(),
            panic: ctx.address().recipient(),
            has_deadline: kill_deadline != BootTime::NEVER,
            is_starting: matches!(work, Work::Claimed(..)).into(),
            dies_with_worker,
            is_over: false.into(),
            timeout: matches!(work, Work::Adopted(_)).then_some(0.0).into(),
            has_gpus,
        };
        state.add_running(attempt, running);
        // This code runs in the caller's task, where a panic would kill the wrong actor.
        actor.after(ctx, async {}, |actor, (), ctx| actor.begin(work, orders, ctx));
        actor
    })
}

impl ExecutorActor {
    fn begin(&mut self, work: Work, orders: Orders, ctx: &mut Context<Self>) {
        drop(self.state.services.enter("executor", &self.span));
        match work {
            Work::Claimed(task, stored, held) => {
                let state = Rc::clone(&self.state);
                let resolved = resolve(state, task, self.attempt.attempt, stored, held);
                self.unless_stopped(ctx, Box::pin(resolved), orders, Self::set_up);
            }
            Work::Adopted(guardian) => self.adopt(guardian, orders, ctx),
        }
        self.enforce_deadline(ctx);
    }

    fn adopt(&mut self, guardian: Box<Guardian>, orders: Orders, ctx: &mut Context<Self>) {
        info!("adopted");
        counter!("leasehold_adoptions_total").increment(1);
        self.await_end(Box::pin(attend(*guardian, orders)), true, ctx);
        let (services, task_id) = (Arc::clone(&self.state.services), self.attempt.task_id.clone());
        let idle = async move { read_idle_timeout(&services, &task_id).await };
        self.after(ctx, idle, Self::enforce_idle_timeout);
    }

    fn set_up(&mut self, resolved: Resolved, orders: Orders, ctx: &mut Context<Self>) {
        let Resolved { task, settings, traits, .. } = &resolved;
        let needs = task.required_capabilities.as_deref().unwrap_or_default();
        let adapters = &self.state.services.config.launch.adapters;
        let agent = adapters.agent_of(&task.action_kind, &task.action_args);
        self.may_halt = limit::used(needs).any(|name| agent.is_some() || is_batch_limit(name));
        self.notifies = settings.notify.is_some();
        self.is_of_batch = settings.batch.is_some();
        self.belongings = Belongings::of(settings, *traits);
        self.grace = settings.grace.map_or(self.grace, Duration::from_secs_f64);
        let start = set_up(Rc::clone(&self.state), resolved, self.grace);
        self.unless_stopped(ctx, Box::pin(start), orders, Self::launch);
    }

    fn launch(
        &mut self,
        (start, provenance): (TaskStart, Option<Provenance>),
        orders: Orders,
        ctx: &mut Context<Self>,
    ) {
        info!("launch");
        if let Some(provenance) = provenance {
            self.keep_provenance(&provenance, ctx);
        }
        let (limit, idle) = (start.settings.attempt_limit(), start.settings.idle_timeout);
        self.state.set_timeout(&self.attempt, start.settings.timeout);
        let needs = start.task.required_capabilities.as_deref().unwrap_or_default();
        let may_use_limits = limit::used(needs).any(|name| !is_batch_limit(name));
        let services = &self.state.services;
        let adapter = services.config.launch.adapters.in_process_of(&start.task.action_kind);
        let launched: Launched = match adapter {
            Some(adapter) => {
                let slot = services.slots.first().map(|slot| slot.path().to_owned());
                Box::pin(in_process::run(adapter, start, orders, slot))
            }
            None => services.launcher.launch(start, orders),
        };
        self.await_end(launched, may_use_limits, ctx);
        if let Some(limit) = limit {
            let (state, attempt) = (Rc::clone(&self.state), self.attempt.clone());
            let reached = timeout::reached(state, attempt, Duration::from_secs_f64(limit));
            self.while_running(ctx, reached, |actor| {
                info!("the task reached its timeout");
                actor.stop(EndedBy::Timeout, actor.grace);
            });
        }
        self.enforce_idle_timeout(idle, ctx);
    }

    /// Stores the provenance early, since a worker that adopts the task would not know it. A short task stores it with its outcome.
    fn keep_provenance(&mut self, provenance: &Provenance, ctx: &mut Context<Self>) {
        let write = StoreProvenance::new(self.attempt.clone(), provenance);
        self.belongings.provenance = Some(write.clone());
        let due = async { tokio::time::sleep(provenance::STORE_AFTER).await };
        self.after(ctx, due, move |actor, (), ctx| {
            if actor.has_ended {
                return;
            }
            let services = Arc::clone(&actor.state.services);
            let stored = async move { services.writer.write_grouped(write, Lane::Second).await };
            actor.after(ctx, stored, |actor, result, _| match result {
                Ok(()) => actor.belongings.provenance = None,
                Err(error) => warn!(%error, "cannot store the provenance yet"),
            });
        });
    }

    fn await_end(&self, launched: Launched, may_use_limits: bool, ctx: &mut Context<Self>) {
        let (services, attempt) = (Arc::clone(&self.state.services), self.attempt.clone());
        let ended = async move {
            // Boxed, so that other tasks do not pay for its size.
            let watch_usage = async { Box::pin(usage::watch(&services, &attempt)).await };
            tokio::select! {
                biased;
                ended = launched => ended,
                never = watch_usage, if may_use_limits => match never {},
            }
        };
        self.after(ctx, ended, Self::store);
    }

    /// Stores the outcome, however long that takes.
    fn store(&mut self, result: Result<TaskEnd, LaunchFailure>, ctx: &mut Context<Self>) {
        self.has_ended = true;
        // A failure may set this host aside, so the next claim waits for its outcome too.
        let is_shared = self.state.services.is_store_shared;
        let is_harmless = |end: &TaskEnd| end.execution.exit_code == 0 || !is_shared;
        if result.as_ref().is_ok_and(is_harmless) && !self.may_halt {
            self.state.process_ended(&self.attempt);
        }
        let (state, attempt) = (Rc::clone(&self.state), self.attempt.clone());
        let belongings = self.belongings.clone();
        let stored = async move {
            let mut outcome = outcome_of(&state.services, &result);
            if let Err(failure @ (LaunchFailure::NotHere(why) | LaunchFailure::Unprepared(why))) =
                &result
            {
                warn!(why, "the task cannot start here now");
                // Before the task is back in the queue.
                match Box::pin(host::put_off(&state.services, &attempt.task_id, failure)).await {
                    Some(requeued) => outcome = requeued,
                    None => state.postpone(attempt.task_id.clone()),
                }
            }
            let end = result.as_ref().ok().map(AttemptEnd::from);
            (finish(&state, &attempt, outcome, end, belongings).await, result.err())
        };
        self.after(ctx, stored, |actor, (ended, failure), ctx| {
            actor.leave(ended, failure);
            histogram!("leasehold_run_seconds").record(actor.begun.elapsed());
            ctx.stop();
        });
    }

    /// Frees the slot, and wakes the actors that have work because of this end.
    fn leave(&self, ended: Option<TaskEnded>, failure: Option<LaunchFailure>) {
        let ExecutorActor { state, attempt, .. } = self;
        if !state.remove_running(attempt) {
            return;
        }
        ended.iter().cloned().for_each(|ended| state.announce(ended));
        match failure {
            Some(LaunchFailure::NoResources(what)) => state.start_failed(attempt, what),
            _ => state.start_worked(attempt),
        }
        let is_plain = !self.notifies && !self.has_gpus;
        match ended.filter(|ended| ended.status == Status::Completed && is_plain) {
            // Nothing else is due because of this end, or it can wait until a slot is free.
            Some(_) => state.services.due.fill(),
            None => state.services.due.wake(),
        }
        if self.is_of_batch {
            state.check_batches_soon();
        }
        state.check_idle();
    }

    /// Stops the task at the current kill deadline. Its guardian, if it has one, does the same.
    fn enforce_deadline(&self, ctx: &mut Context<Self>) {
        let deadline = self.controls.kill_deadline();
        if deadline == BootTime::NEVER {
            return;
        }
        // The timer is created at the first poll, since actix also calls handlers while the runtime is being dropped.
        let reached = async move {
            let left = deadline.saturating_since(BootTime::now());
            if !left.is_zero() {
                tokio::time::sleep(left).await;
            }
        };
        self.while_running(ctx, reached, move |actor| {
            // Cancelling the timer at a renewal would not be enough: actix may poll a cancelled future once more.
            if actor.controls.kill_deadline() == deadline {
                warn!("the lease could not be renewed in time");
                actor.stop(EndedBy::LostLease, actor.lease_grace());
            }
        });
    }

    fn enforce_idle_timeout(&mut self, seconds: Option<f64>, ctx: &mut Context<Self>) {
        let Some(idle) = seconds.map(Duration::from_secs_f64) else { return };
        let silent = until_silent(Arc::clone(&self.state.services), self.attempt.clone(), idle);
        self.while_running(ctx, silent, |actor| {
            info!("the task reached its idle timeout");
            actor.stop(EndedBy::Silence, actor.grace);
        });
    }

    fn stop(&mut self, ended_by: EndedBy, grace: Duration) {
        self.is_lease_lost |= ended_by == EndedBy::LostLease;
        if !self.has_ended
            && let Some(StopOrder { ended_by, grace }) = self.controls.stop(ended_by, grace)
        {
            info!(reason = ?ended_by, ?grace, "stopping the task");
        }
    }

    /// The grace period that fits between the kill deadline and the expiry of the lease.
    fn lease_grace(&self) -> Duration {
        Duration::from_secs_f64(self.state.services.times.grace)
    }

    /// Runs a step that comes before the launch. If it fails or the task is stopped first, that is the outcome.
    fn unless_stopped<T: 'static>(
        &self,
        ctx: &mut Context<Self>,
        step: LocalBoxFuture<'static, Result<T, LaunchFailure>>,
        orders: Orders,
        next: fn(&mut Self, T, Orders, &mut Context<Self>),
    ) {
        let mut stop = orders.stop.clone();
        let step = async move {
            tokio::select! {
                biased;
                order = stop.asked() => Err(LaunchFailure::Stopped(order.ended_by)),
                result = step => result,
            }
        };
        self.after(ctx, step, move |actor, result, ctx| match result {
            Ok(output) => next(actor, output, orders, ctx),
            Err(failure) => actor.store(Err(failure), ctx),
        });
    }

    /// Calls `then` at `event`, unless the task has ended by then.
    fn while_running(
        &self,
        ctx: &mut Context<Self>,
        event: impl Future<Output = ()> + 'static,
        then: impl FnOnce(&mut Self) + 'static,
    ) {
        self.after(ctx, event, |actor, (), _| {
            if !actor.has_ended {
                then(actor);
            }
        });
    }

    /// Runs `work` and passes its output to `then`, both in the task's span. The future is dropped with the actor.
    fn after<T>(
        &self,
        ctx: &mut Context<Self>,
        work: impl Future<Output = T> + 'static,
        then: impl FnOnce(&mut Self, T, &mut Context<Self>) + 'static,
    ) {
        let work = wrap_future::<_, Self>(work.instrument(self.span.clone()));
        ctx.spawn(work.map(|output, actor, ctx| {
            let _in = actor.span.clone().entered();
            then(actor, output, ctx);
        }));
    }
}

/// Stores the outcome of a task that has no executor. The task keeps its slot until then.
pub(crate) fn finish_without_executor(state: &Rc<State>, attempt: Attempt, outcome: Outcome) {
    let (state, busy) = (Rc::clone(state), state.begin(Activity::Finish));
    let span = task_span("executor", &attempt, "");
    let stored = async move {
        let ended = finish(&state, &attempt, outcome, None, Belongings::UNKNOWN).await;
        ended.into_iter().for_each(|ended| state.announce(ended));
        drop(busy);
        state.services.due.wake();
    };
    actix::spawn(stored.instrument(span));
}
