//! Starts all other actors, and again when one dies. Running tasks do not notice.

pub(crate) mod crash;

use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use actix::fut::wrap_future;
use actix::{
    Actor, ActorContext, ActorFutureExt, Addr, Arbiter, AsyncContext, Context, Handler, Message,
    Recipient, ResponseFuture,
};
use tokio::sync::{Notify, oneshot};
use tracing::{Instrument, error, info, warn};

use super::awake::keep_awake;
use super::claim::ClaimActor;
use super::db::DbActor;
use super::executor::finish_without_executor;
use super::executor::outcome::exception;
use super::executor::retention::remove_old_logs;
use super::executor::sharing::share_output;
use super::executor::worktrees;
use super::heartbeat::HeartbeatActor;
use super::orders::Panic;
use super::outbox::OutboxActor;
use super::outbox::announcer;
use super::reaper::ReaperActor;
use super::recovery::adopt::{adopt_all, readopt};
use super::scheduler::SchedulerActor;
use super::state::exit::ExitReason;
use super::state::{Activity, State, Ticked};
use super::worker::{Steps, Tick, WorkerActor};
use super::{ActorName, Child, ChildDown, DeathWatch};
use crate::domain::restart::RestartBudget;
use crate::domain::run::Attempt;
use crate::store::{Store, StoreError};

/// How long a detaching worker waits for claimed tasks to start.
const LAST_STARTS: Duration = Duration::from_secs(3);
/// The time for the last writes after the last task was killed.
const LAST_WRITES: Duration = Duration::from_secs(10);
/// How long a stopping worker without tasks waits for notifications that are being sent, and for a silent store. The next
/// worker does what is left.
const NOTHING_RUNS: Duration = Duration::from_secs(5);

/// Owns all other actors.
pub(crate) struct SupervisorActor {
    state: Rc<State>,
    /// Opens the writer's connection.
    open: Box<dyn Fn() -> Store>,
    writer_thread: Arbiter,
    /// The writer outlives restarts of the others.
    writer: Option<Recipient<Panic>>,
    worker: Option<Addr<WorkerActor>>,
    /// The actors of this start. The first one keeps leases, the second sends notifications.
    actors: Vec<Started>,
    incarnation: u64,
    budget: RestartBudget,
    /// How often the executor of a task has died.
    executor_deaths: HashMap<Attempt, u32>,
    /// Notifies when a dead actor has been replaced, or the task of a dead executor has been dealt with.
    restarted: Rc<Notify>,
}

/// A running actor. It ends when this is dropped.
struct Started {
    name: ActorName,
    panic: Recipient<Panic>,
    _keeps_running: oneshot::Sender<()>,
}

/// Asks whether the actors still answer.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub(crate) struct AreYouThere;

impl SupervisorActor {
    pub fn new(state: Rc<State>, open: Box<dyn Fn() -> Store>) -> SupervisorActor {
        SupervisorActor {
            budget: RestartBudget::new(state.services.config.restarts),
            state,
            open,
            writer_thread: Arbiter::new(),
            writer: None,
            worker: None,
            actors: Vec::new(),
            incarnation: 0,
            executor_deaths: HashMap::new(),
            restarted: Rc::default(),
        }
    }

    /// Starts the actors. They keep no durable state, so all of them start again when one has died.
    fn start_actors(&mut self) {
        self.stop_actors();
        if self.writer.is_none() {
            let (store, services) = ((self.open)(), Arc::clone(&self.state.services));
            let watch = DeathWatch { supervisor: self.state.supervisor.clone(), child: Child::Db };
            let writer = DbActor::start_in_arbiter(&self.writer_thread.handle(), move |_| {
                DbActor::new(services, store, watch)
            });
            self.writer = Some(writer.recipient());
        }
        let heartbeat = self.start_actor(ActorName::Heartbeat, HeartbeatActor::new);
        self.start_actor(ActorName::Outbox, OutboxActor::new);
        let reaper = self.start_actor(ActorName::Reaper, ReaperActor::new);
        let claim = self.start_actor(ActorName::Claim, ClaimActor::new);
        let worker = self.start_actor(ActorName::Worker, |state, watch| {
            WorkerActor::new(Steps { state, heartbeat, reaper, claim }, watch)
        });
        self.worker = Some(worker.clone());
        let worker = worker.recipient();
        self.start_actor(ActorName::Scheduler, |state, watch| {
            SchedulerActor::new(state, worker, watch)
        });
        // After a restart during the shutdown, some of them are not needed any more.
        if self.state.is_stopping.get() {
            self.actors.truncate(if self.state.stop_grace.get().is_some() { 1 } else { 2 });
        }
    }

    fn start_actor<A: Actor<Context = Context<A>> + Handler<Panic>>(
        &mut self,
        name: ActorName,
        new: impl FnOnce(Rc<State>, DeathWatch) -> A,
    ) -> Addr<A> {
        let (sender, dropped) = oneshot::channel::<()>();
        let state = Rc::clone(&self.state);
        let child = Child::Named { name: name.label(), incarnation: self.incarnation };
        let watch = DeathWatch { supervisor: state.supervisor.clone(), child };
        let address = A::create(|ctx| {
            ctx.spawn(wrap_future::<_, A>(dropped).map(|_, _, ctx| ctx.stop()));
            new(state, watch)
        });
        let panic = address.clone().recipient();
        self.actors.push(Started { name, panic, _keeps_running: sender });
        address
    }

    fn stop_actors(&mut self) {
        self.incarnation += 1;
        self.worker = None;
        self.actors.clear();
    }

    fn restart(&mut self, name: &'static str, panicked: bool, ctx: &mut Context<Self>) {
        self.stop_actors();
        match self.budget.record(Instant::now()) {
            Some(delay) => {
                warn!(actor = name, panicked, ?delay, "an actor died, restarting");
                ctx.run_later(delay, |supervisor, _| {
                    supervisor.start_actors();
                    info!("restarted");
                    supervisor.restarted.notify_waiters();
                });
            }
            None => {
                error!(actor = name, "actors died too often; exiting");
                self.state.end(ExitReason::RestartsSpent { actor: name });
            }
        }
    }

    /// The executor stored no outcome.
    fn executor_died(&mut self, attempt: Attempt) {
        let state = &self.state;
        if !state.remove_running(&attempt) {
            return;
        }
        state.start_worked(&attempt);
        if state.services.slots.is_empty() {
            error!(task_id = %attempt.task_id, "an executor died, its task was stopped");
            let why = "the executor of this task died; its process group was killed";
            finish_without_executor(state, attempt, exception(why));
            self.restarted.notify_waiters();
        } else {
            let deaths = self.executor_deaths.entry(attempt.clone()).or_default();
            *deaths += 1;
            let adoption =
                readopt(Rc::clone(state), attempt, *deaths, state.begin(Activity::Finish));
            let restarted = Rc::clone(&self.restarted);
            actix::spawn(async move {
                adoption.await;
                restarted.notify_waiters();
            });
        }
    }

    fn stop_tasks(&mut self, max_grace: Duration) {
        let state = Rc::clone(&self.state);
        let tasks = state.running().len();
        let grace = state.stop_tasks(max_grace, false);
        if tasks > 0 {
            info!(tasks, "stopping the remaining tasks");
        }
        self.actors.truncate(1);
        let before = state.stop_grace.get();
        state.stop_grace.set(Some(before.map_or(max_grace, |before| before.min(max_grace))));
        end_after(&state, grace);
        state.check_idle();
    }
}

/// Ends the worker after the last writes had their time, whatever is left.
fn end_after(state: &Rc<State>, grace: impl Future<Output = Duration> + 'static) {
    let late = Rc::clone(state);
    state.later(LAST_WRITES, async move {
        tokio::time::sleep(grace.await).await;
        let tasks = late.running().len();
        warn!(tasks, "the store is not responding; tasks without a stored outcome are recovered when their leases expire");
        late.end(ExitReason::Shutdown);
    });
}

impl Handler<AreYouThere> for SupervisorActor {
    type Result = ();

    fn handle(&mut self, _: AreYouThere, _: &mut Self::Context) {}
}

impl Actor for SupervisorActor {
    type Context = Context<Self>;

    fn started(&mut self, _: &mut Self::Context) {
        self.start_actors();
        let state = &self.state;
        if !state.services.slots.is_empty() {
            actix::spawn(
                adopt_all(Rc::clone(state), state.begin(Activity::Claim))
                    .instrument(state.span.clone()),
            );
            let sweeps = worktrees::sweep(Rc::clone(state), state.begin(Activity::Sweep));
            actix::spawn(sweeps.instrument(state.span.clone()));
        }
        if state.services.is_store_shared {
            let sharing = share_output(Rc::clone(state));
            actix::spawn(sharing.instrument(state.span.clone()));
        }
        if state.services.keep_awake {
            actix::spawn(keep_awake(Rc::clone(state)).instrument(state.span.clone()));
        }
        actix::spawn(remove_old_logs(Rc::clone(state)).instrument(state.span.clone()));
    }
}

impl Drop for SupervisorActor {
    fn drop(&mut self) {
        // If nobody gave a reason before, the supervisor died.
        self.state.end(ExitReason::SupervisorDied);
    }
}

impl Handler<ChildDown> for SupervisorActor {
    type Result = ();

    fn handle(&mut self, down: ChildDown, ctx: &mut Self::Context) {
        let _in = self.state.span.clone().entered();
        match down.child {
            // The whole system ends.
            _ if self.state.exit.get().is_some() => {}
            Child::Executor(attempt) => self.executor_died(attempt),
            Child::Db => {
                self.writer = None;
                self.restart("db", down.panicked, ctx);
            }
            Child::Named { incarnation, .. } if incarnation != self.incarnation => {}
            // Halted, since the worker is stopping.
            Child::Named { .. } if self.state.is_stopping.get() && !down.panicked => {}
            Child::Named { name, .. } => self.restart(name, down.panicked, ctx),
        }
    }
}

/// Asks for a tick, from any thread. Nothing while the actors are being restarted.
#[derive(Debug, Message)]
#[rtype(result = "Option<Result<Ticked, StoreError>>")]
pub(crate) struct TickNow;

impl Handler<TickNow> for SupervisorActor {
    type Result = ResponseFuture<Option<Result<Ticked, StoreError>>>;

    fn handle(&mut self, _: TickNow, _: &mut Self::Context) -> Self::Result {
        self.state.services.due.must_look.store(true, Ordering::Relaxed);
        let worker = self.worker.clone();
        Box::pin(async move { worker?.send(Tick).await.ok() })
    }
}

/// Waits until no task runs and no notification is being sent.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub(crate) struct WhenIdle;

impl Handler<WhenIdle> for SupervisorActor {
    type Result = ResponseFuture<()>;

    fn handle(&mut self, _: WhenIdle, _: &mut Self::Context) -> Self::Result {
        let state = Rc::clone(&self.state);
        Box::pin(async move {
            let idle = state.idle.notified();
            state.check_idle();
            idle.await;
        })
    }
}

/// Is never answered. The sender learns that the worker has ended.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub(crate) struct WhenGone;

impl Handler<WhenGone> for SupervisorActor {
    type Result = ResponseFuture<()>;

    fn handle(&mut self, _: WhenGone, _: &mut Self::Context) -> Self::Result {
        Box::pin(std::future::pending())
    }
}

/// Ends the worker. Send it again, with shorter times, to end it sooner.
#[derive(Debug, Clone, Copy, Message)]
#[rtype(result = "()")]
pub(crate) struct Shutdown {
    /// How long running tasks may take to end by themselves.
    pub drain: Duration,
    /// After that they get TERM and their own grace period, but no more than this.
    pub max_grace: Duration,
    /// Leave running tasks to their guardians, for the next worker on this host.
    pub detach: bool,
}

impl Handler<Shutdown> for SupervisorActor {
    type Result = ();

    fn handle(&mut self, shutdown: Shutdown, ctx: &mut Self::Context) {
        let Shutdown { drain, max_grace, detach } = shutdown;
        let state = Rc::clone(&self.state);
        let _in = state.span.clone().entered();
        info!(?drain, tasks = state.running().len(), "shutting down");
        if state.is_detaching.get() {
            return state.end(ExitReason::Shutdown);
        }
        if !state.is_stopping.replace(true) {
            self.actors.truncate(2);
            if state.services.sender.receiver().is_some() {
                let last = announcer::before_stop(Rc::clone(&state), state.begin(Activity::Notify));
                actix::spawn(last.instrument(state.span.clone()));
            }
        }
        // Tasks that are being stopped go back to the queue.
        if detach && !state.services.slots.is_empty() && state.stop_grace.get().is_none() {
            info!("running tasks are left to their guardians");
            state.is_detaching.set(true);
            state.finishes_starts.set(true);
            let late = Rc::clone(&state);
            state.later(LAST_STARTS, async move {
                late.finishes_starts.set(false);
                late.check_idle();
            });
            end_after(&state, state.stop_tasks(max_grace, true));
            return state.check_idle();
        }
        if drain.is_zero() {
            self.stop_tasks(max_grace);
        } else {
            ctx.run_later(drain, move |supervisor, _| supervisor.stop_tasks(max_grace));
        }
        if state.nothing_runs() {
            let idle = Rc::clone(&state);
            state.later(NOTHING_RUNS, async move {
                // A task that was adopted meanwhile, or is being adopted, has the whole time to drain.
                if idle.nothing_runs() && !idle.is_adopting() {
                    info!("leaving the remaining work to the next worker");
                    idle.end(ExitReason::Shutdown);
                }
            });
        }
        state.check_idle();
    }
}
