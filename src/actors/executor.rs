//! One actor per running task: it starts the task, enforces the kill deadline and stores the outcome.

mod agent;
mod bounds;
mod clones;
mod host;
mod merges;
mod outage;
pub(super) mod outcome;
mod output;
mod results;
pub(super) mod retention;
pub(super) mod sharing;
pub(crate) mod studio;
mod usage;
pub(super) mod worktrees;

use std::cell::Cell;
use std::convert::Infallible;
use std::future::pending;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use actix::fut::wrap_future;
use actix::{Actor, ActorContext, ActorFutureExt, AsyncContext, Context};
use metrics::{counter, histogram};
use tracing::{Instrument, Span, info, warn};

use super::services::task_span;
use super::state::{Activity, Running, State};
use super::{Child, DeathWatch};
use crate::agents::Briefing;
use crate::domain::batch::is_batch_limit;
use crate::domain::ending::EndedBy;
use crate::domain::health::family_of;
use crate::domain::limit;
use crate::domain::obstacles::Traits;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::run::{Attempt, QueuedTask};
use crate::domain::status::Status;
use crate::execution::guardian::attend;
use crate::execution::{
    Controls, KillDeadline, LaunchFailure, Launched, Orders, Stop, StopOrder, TaskEnd, TaskStart,
    in_process,
};
use crate::gpus::Assignment;
use crate::guardian::Guardian;
use crate::guardian::TaskDir;
use crate::off_thread::off_thread;
use crate::process::BootTime;
use crate::store::ops::{AttemptEnd, Outcome, StoredTask};
use agent::brief;
use outcome::{Belongings, finish, outcome_of, parts_of, read_idle_timeout};
use studio::{begin_invocation, link_invocation};

/// The time between TERM and KILL, unless the task's settings say otherwise.
const GRACE: Duration = Duration::from_secs(5);

/// How often to check whether a task with an idle timeout still writes.
const SHORTEST_LOOK: Duration = Duration::from_millis(50);
const LONGEST_LOOK: Duration = Duration::from_secs(10);

/// What an executor starts with.
enum Work {
    /// A claimed task with its devices, and all machine locks that were taken for it.
    Claimed(QueuedTask, Box<StoredTask>, Assignment),
    /// A running task whose guardian was adopted.
    Adopted(Box<Guardian>),
}

/// Supervises one subprocess.
pub(crate) struct ExecutorActor {
    _watch: DeathWatch,
}

impl Actor for ExecutorActor {
    type Context = Context<Self>;
}

struct Task {
    state: Rc<State>,
    attempt: Attempt,
    controls: Rc<Controls>,
    /// Whether somebody may have to hear of its end.
    notifies: Cell<bool>,
    /// Whether its end may end a batch.
    is_of_batch: Cell<bool>,
    /// Whether its end may halt a batch or close the limit of an account. The next claim must then wait for its outcome.
    may_halt: Cell<bool>,
    /// Unknown for an adopted task, and before the settings are read.
    belongings: Cell<Belongings>,
    has_gpus: bool,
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

fn start(state: &Rc<State>, work: Work, attempt: Attempt, kill_deadline: BootTime) {
    let (kind, grace, dies_with_worker) = match &work {
        Work::Claimed(task, ..) => {
            let kind = task.action_kind.as_str();
            let adapters = &state.services.config.launch.adapters;
            (kind, GRACE, adapters.in_process_of(kind).is_some())
        }
        Work::Adopted(guardian) => ("", guardian.grace, false),
    };
    let span = task_span("executor", &attempt, kind);
    let (told, started) = (Rc::clone(state), attempt.clone());
    let (controls, orders) =
        Controls::new(kill_deadline, grace, move || told.process_started(&started));
    let controls = Rc::new(controls);
    let child = Child::Executor(attempt.clone());
    let watch = DeathWatch { supervisor: state.supervisor.clone(), child };
    let is_starting = Cell::new(matches!(work, Work::Claimed(..)));
    let has_gpus = match &work {
        Work::Claimed(.., held) => !held.devices.is_empty(),
        Work::Adopted(_) => state.services.gpus.are_held_by(&attempt.task_id),
    };
    let running = Running {
        controls: Rc::clone(&controls),
        is_starting,
        dies_with_worker,
        is_over: Cell::default(),
        has_gpus,
    };
    state.add_running(attempt.clone(), running);
    let task = Task {
        state: Rc::clone(state),
        attempt,
        controls,
        notifies: Cell::new(true),
        is_of_batch: Cell::new(false),
        may_halt: Cell::new(true),
        belongings: Cell::new(Belongings::UNKNOWN),
        has_gpus,
    };
    let executed = async move {
        drop(task.state.services.enter("executor", &Span::current()));
        let begun = Instant::now();
        task.execute(work, orders).await;
        histogram!("leasehold_run_seconds").record(begun.elapsed());
    };
    ExecutorActor::create(|ctx| {
        // The future belongs to this actor and is dropped with it.
        let executed = wrap_future::<_, ExecutorActor>(executed.instrument(span));
        ctx.spawn(executed.map(|(), _, ctx| ctx.stop()));
        ExecutorActor { _watch: watch }
    });
}

impl Task {
    async fn execute(&self, work: Work, orders: Orders) {
        let (deadline, stop) = (orders.kill_deadline.clone(), orders.stop.clone());
        let may_use_limits = match &work {
            Work::Claimed(task, ..) => task.limits().any(|name| !is_batch_limit(name)),
            Work::Adopted(_) => true,
        };
        // Boxed, so that other tasks do not pay for its size.
        let watch_usage =
            async { Box::pin(usage::watch(&self.state.services, &self.attempt)).await };
        let result = tokio::select! {
            biased;
            result = self.run(work, orders) => result,
            never = self.enforce(deadline, stop) => match never {},
            never = watch_usage, if may_use_limits => match never {},
        };
        self.controls.has_ended.set(true);
        // A failure may set this host aside, so the next claim waits for its outcome too.
        let is_shared = self.state.services.is_store_shared;
        let is_harmless = |end: &TaskEnd| end.execution.exit_code == 0 || !is_shared;
        if result.as_ref().is_ok_and(is_harmless) && !self.may_halt.get() {
            self.state.process_ended(&self.attempt);
        }
        self.store(result).await;
    }

    /// Stops the task at the kill deadline. Its guardian, if it has one, does the same.
    async fn enforce(&self, mut deadline: KillDeadline, mut stop: Stop) -> Infallible {
        loop {
            let left = deadline.now().saturating_since(BootTime::now());
            if left.is_zero() {
                warn!("the lease could not be renewed in time");
                let grace = Duration::from_secs_f64(self.state.services.times.grace);
                self.controls.stop(EndedBy::LostLease, Some(grace));
                deadline.moved().await;
            }
            tokio::select! {
                () = tokio::time::sleep(left) => {}
                _ = deadline.moved() => {}
                StopOrder { ended_by, grace } = stop.asked() => {
                    info!(reason = ?ended_by, ?grace, "stopping the task");
                }
            }
        }
    }

    async fn run(&self, work: Work, orders: Orders) -> Result<TaskEnd, LaunchFailure> {
        let (task, stored, held) = match work {
            Work::Claimed(task, stored, held) => (task, stored, held),
            Work::Adopted(guardian) => {
                info!("adopted");
                counter!("leasehold_adoptions_total").increment(1);
                let idle = read_idle_timeout(&self.state.services, &self.attempt.task_id).await;
                return tokio::select! {
                    biased;
                    ended = attend(*guardian, orders) => ended,
                    never = self.stop_when_silent(idle) => match never {},
                };
            }
        };
        let mut stop = orders.stop.clone();
        let start = tokio::select! {
            biased;
            order = stop.asked() => return Err(LaunchFailure::Stopped(order.ended_by)),
            prepared = self.prepare(task, *stored, held) => prepared?,
        };
        info!("launch");
        let limit = start.settings.attempt_limit().map(Duration::from_secs_f64);
        let idle = start.settings.idle_timeout;
        let services = &self.state.services;
        let adapter = services.config.launch.adapters.in_process_of(&start.task.action_kind);
        let launched: Launched = match adapter {
            Some(adapter) => {
                let slot = services.slots.first().map(|slot| slot.path().to_owned());
                Box::pin(in_process::run(adapter, start, orders, slot))
            }
            None => services.launcher.launch(start, orders),
        };
        tokio::select! {
            biased;
            ended = launched => ended,
            never = self.stop_after(limit) => match never {},
            never = self.stop_when_silent(idle) => match never {},
        }
    }

    /// Stops the task after its timeout.
    async fn stop_after(&self, limit: Option<Duration>) -> Infallible {
        let Some(limit) = limit else { return pending().await };
        tokio::time::sleep(limit).await;
        info!("the task reached its timeout");
        self.controls.stop(EndedBy::Timeout, None);
        pending().await
    }

    /// Stops the task when it has written nothing but heartbeats for `idle` seconds. This worker counts them, so that neither
    /// a jump of the clock nor the sleep of the machine ends a task.
    async fn stop_when_silent(&self, idle: Option<f64>) -> Infallible {
        let Some(idle) = idle.map(Duration::from_secs_f64) else { return pending().await };
        let (mut written, mut since) = ([0; 2], Instant::now());
        loop {
            tokio::time::sleep((idle / 10).clamp(SHORTEST_LOOK, LONGEST_LOOK)).await;
            let (state, attempt) = (Arc::clone(&self.state.services), self.attempt.clone());
            let look = move || {
                let has_progressed = state.find(&attempt)?.has_progressed(&mut written).ok()?;
                let mut directories = state
                    .slots
                    .iter()
                    .filter_map(|slot| TaskDir::of(slot.path(), &attempt.task_id));
                Some((has_progressed || directories.any(|it| it.is_excused()), written))
            };
            let last = off_thread(look).await.ok().flatten();
            written = last.map_or(written, |(_, written)| written);
            if last.is_some_and(|(has_progressed, _)| has_progressed) {
                since = Instant::now();
            } else if since.elapsed() >= idle {
                info!("the task reached its idle timeout");
                self.controls.stop(EndedBy::Silence, None);
                return pending().await;
            }
        }
    }

    /// Looks at what the task needs to start.
    async fn prepare(
        &self,
        task: QueuedTask,
        stored: StoredTask,
        Assignment { devices, locks }: Assignment,
    ) -> Result<TaskStart, LaunchFailure> {
        let services = &self.state.services;
        let (args, mut settings, stdin) = parts_of(stored)?;
        let task = task.claimed(self.attempt.attempt, args);
        let traits = || Traits::of(&task.id, &task.action_kind, &task.action_args, &settings);
        let traits = services.is_store_shared.then(traits);
        if let Some(traits) = traits {
            host::admit(services, traits)?;
            Box::pin(host::localize(services, &task.id, &mut settings)).await;
        }
        if let Some(defaults) = services.config.defaults.get(&task.action_kind) {
            settings = settings.or(defaults);
        }
        if settings.gpus.unwrap_or(0) as usize != devices.len() {
            return Err(LaunchFailure::NotHere("its number of GPUs was just changed".into()));
        }
        if !devices.is_empty() {
            info!(gpus = devices.join(","), "assigned");
            let family = family_of(settings.batch.as_deref(), &task.action_kind, &task.action_args);
            settings.env.extend(services.gpus.begin(&self.attempt.task_id, &family, &devices));
        }
        self.notifies.set(settings.notify.is_some());
        self.is_of_batch.set(settings.batch.is_some());
        let needs = task.required_capabilities.as_deref().unwrap_or_default();
        let agent = services.config.launch.adapters.agent_of(&task.action_kind, &task.action_args);
        self.may_halt.set(limit::used(needs).any(|name| agent.is_some() || is_batch_limit(name)));
        self.belongings.set(Belongings::of(&settings, traits));
        if let Some(seconds) = settings.grace {
            self.controls.grace.set(Duration::from_secs_f64(seconds));
        }
        let check = settings.contract.as_ref().and_then(|contract| contract.check.as_ref());
        if let Some(check) = check.filter(|_| !settings.permitted)
            && !services.offer.allows(check.program(), None)
        {
            // The work would be lost.
            let program = check.program();
            let why = format!("this worker does not allow the check {program:?}");
            return Err(LaunchFailure::Unprepared(why));
        }
        if limit::used(needs).next().is_some() {
            Box::pin(bounds::admit(services, &task, &settings)).await?;
        }
        let worktree = worktrees::open(services, &task, &mut settings).await?;
        let briefing = match services.config.launch.adapters.is_agent(&task.action_kind) {
            true => brief(services, &task, &mut settings).await?,
            false if settings.agent.is_some() => {
                let why = format!("the kind {} has no format on this worker", task.action_kind);
                return Err(LaunchFailure::Final(why));
            }
            false => Briefing::default(),
        };
        let invocation = match &settings.studio {
            Some(run) => {
                link_invocation(&self.state, &task, run).await;
                None
            }
            None => begin_invocation(&self.state, &task).await,
        };
        let grace = self.controls.grace.get();
        Ok(TaskStart { task, settings, stdin, grace, locks, invocation, briefing, worktree })
    }

    /// Stores the outcome, however long that takes.
    async fn store(&self, result: Result<TaskEnd, LaunchFailure>) {
        let Task { state, attempt, .. } = self;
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
        let ended = finish(state, attempt, outcome, end, self.belongings.get()).await;
        if !state.remove_running(attempt) {
            return;
        }
        ended.iter().cloned().for_each(|ended| state.announce(ended));
        match result {
            Err(LaunchFailure::NoResources(what)) => state.start_failed(attempt, what),
            _ => state.start_worked(attempt),
        }
        let is_plain = !self.notifies.get() && !self.has_gpus;
        match ended.filter(|ended| ended.status == Status::Completed && is_plain) {
            // Nothing else is due because of this end, or it can wait until a slot is free.
            Some(_) => state.services.due.fill(),
            None => state.services.due.wake(),
        }
        if self.is_of_batch.get() {
            state.check_batches_soon();
        }
        state.check_idle();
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
