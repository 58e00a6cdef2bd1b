//! What a worker is doing now. All actors but the database writer run on one thread and share this.

pub(crate) mod exit;
mod postponed;
mod recent;
mod start_trouble;
pub(crate) mod surveys;

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::{HashMap, HashSet};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use actix::{Recipient, System};
use futures_util::future::join_all;
use tokio::sync::{Notify, broadcast, watch};
use tokio::task::JoinHandle;
use tracing::{Instrument, Span, warn};

use super::ChildDown;
use super::orders::{Panic, Renewed, StopTask};
use super::services::Services;
use crate::domain::clocks::{JumpGuard, Look};
use crate::domain::run::Attempt;
use crate::domain::status::Status;
use crate::store::StoreError;
use exit::ExitReason;
use postponed::Postponed;
use surveys::Surveys;

/// A task has ended for good.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TaskEnded {
    /// The task.
    pub task_id: String,
    /// Its final status.
    pub status: Status,
    /// Its exit code, `-N` for signal N. Absent if it never ran.
    pub exit_code: Option<i32>,
}

/// What a tick did.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Ticked {
    /// Tasks that went back to the queue because their lease had expired, and tasks that have become due.
    pub requeued: usize,
    /// Tasks that failed because their leases had expired too often.
    pub failed: usize,
    /// Tasks that were claimed and have an executor now.
    pub claimed: usize,
}

/// A task that has an executor.
pub(crate) struct Running {
    /// The address of its executor, for each of its messages.
    pub stop: Recipient<StopTask>,
    pub renewed: Recipient<Renewed>,
    pub panic: Recipient<Panic>,
    /// False for a kept lease.
    pub has_deadline: bool,
    /// No other worker can adopt it.
    pub dies_with_worker: bool,
    /// It is claimed, and its process does not exist yet.
    pub is_starting: Cell<bool>,
    /// Its process has ended, and its outcome is being stored. It takes no slot any more.
    pub is_over: Cell<bool>,
    pub has_gpus: bool,
    /// The timeout that it is known to have, in seconds. For an adopted task that is 0 until its settings are read.
    pub timeout: Cell<Option<f64>>,
}

/// Present while this machine has no resources to start a task.
pub(crate) struct StartTrouble {
    pub pause: Duration,
    pub trial: Trial,
}

/// After a pause, the worker tries one task. When that has started, it claims others again.
#[derive(PartialEq)]
pub(crate) enum Trial {
    /// The worker claims nothing. The text says what the machine lacks.
    Paused(String),
    /// The worker may claim one task.
    Due,
    /// This attempt is the one that is tried.
    Running(Attempt),
}

/// What the worker waits for before it ends.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Activity {
    /// A claim is on its way, or tasks that dead workers claimed and never started are being requeued.
    Claim,
    /// The outcome of a task without an executor is being stored. This takes a slot.
    Finish,
    /// Notifications are being sent, or looked for.
    Notify,
    /// The worktrees of tasks that ended without this worker are being removed.
    Sweep,
    /// The reaper is changing a task. If that ends the task, its secrets are erased afterwards.
    Reap,
}

pub(crate) struct State {
    pub services: Arc<Services>,
    pub supervisor: Recipient<ChildDown>,
    running: RefCell<HashMap<Attempt, Running>>,
    /// Attempts that dead workers left and that are not adopted yet, and whether their guardian is frozen. A frozen one
    /// takes no slot, and nobody waits for it.
    pub adopting: RefCell<HashMap<Attempt, bool>>,
    /// The first tick waits until tasks of dead workers are adopted.
    pub may_tick: watch::Sender<bool>,
    /// Whether the tasks that earlier workers of these slots never started are back in the queue.
    pub has_requeued_unstarted: Cell<bool>,
    /// How many tasks may run at once. `leasehold parallel` changes it.
    pub concurrency: Cell<usize>,
    /// Whether tasks with GPUs count towards it. They do once a number was set.
    pub concurrency_includes_gpus: Cell<bool>,
    busy: [Cell<usize>; 5],
    /// No more claims.
    pub is_stopping: Cell<bool>,
    /// Running tasks are left to their guardians.
    pub is_detaching: Cell<bool>,
    /// A detaching worker still starts what it has claimed, since the next one would need a new attempt.
    pub finishes_starts: Cell<bool>,
    /// Running tasks are being stopped, with at most this grace.
    pub stop_grace: Cell<Option<Duration>>,
    pub jumps: RefCell<JumpGuard>,
    pub postponed: RefCell<Postponed>,
    pub surveys: Surveys,
    pub trouble: RefCell<Option<StartTrouble>>,
    /// Tasks whose claims are on their way. Each takes a slot.
    pub claiming: RefCell<HashSet<String>>,
    /// Tasks whose claims may be stored although they returned an error. They are not claimed again until the store answers.
    pub unanswered_claims: RefCell<HashSet<String>>,
    /// Whether the worker knows tasks that it can claim without a look at the queue.
    pub knows_more: Cell<bool>,
    /// If the last tick found nothing queued, due or unsent: the Unix time at which something is due, or infinity.
    pub empty_until: Cell<Option<f64>>,
    /// Whether a running task is waiting for other tasks.
    pub has_waiting_tasks: Cell<bool>,
    /// When the tick of [`State::check_batches_soon`] comes, or came.
    batch_check: Cell<Option<Instant>>,
    /// How often cancels and lost leases were looked for.
    pub lease_checks: Cell<u64>,
    /// Whether lionagi's Studio shares the store, as it was seen last. Once it does, it does for good.
    pub studio: Cell<Option<(Instant, bool)>>,
    /// Bytes of logs that were kept since old ones were last looked for.
    pub kept_bytes: Cell<u64>,
    /// How many such bytes the last look has left room for.
    pub retention_step: Cell<u64>,
    /// Tells those who wait that nothing is left to do for now.
    pub idle: Notify,
    endings: broadcast::Sender<TaskEnded>,
    /// Why the worker ends.
    pub exit: Rc<OnceCell<ExitReason>>,
    pub span: Span,
}

impl State {
    pub fn new(
        services: Arc<Services>,
        supervisor: Recipient<ChildDown>,
        endings: broadcast::Sender<TaskEnded>,
        exit: Rc<OnceCell<ExitReason>>,
    ) -> Rc<State> {
        let jumps = JumpGuard::new(services.times.margin, services.clock.steady());
        let may_tick = watch::Sender::new(services.slots.is_empty());
        let concurrency =
            Cell::new(services.config.parallel.unwrap_or(services.config.concurrency));
        let concurrency_includes_gpus = Cell::new(
            services.config.concurrency_includes_gpus || services.config.parallel.is_some(),
        );
        let has_requeued_unstarted = Cell::new(services.slots.is_empty());
        Rc::new(State {
            services,
            supervisor,
            running: RefCell::default(),
            adopting: RefCell::default(),
            may_tick,
            has_requeued_unstarted,
            concurrency,
            concurrency_includes_gpus,
            busy: Default::default(),
            is_stopping: Cell::default(),
            is_detaching: Cell::default(),
            finishes_starts: Cell::default(),
            stop_grace: Cell::default(),
            jumps: RefCell::new(jumps),
            postponed: RefCell::default(),
            surveys: Surveys::default(),
            trouble: RefCell::default(),
            claiming: RefCell::default(),
            unanswered_claims: RefCell::default(),
            knows_more: Cell::default(),
            empty_until: Cell::default(),
            has_waiting_tasks: Cell::default(),
            batch_check: Cell::default(),
            lease_checks: Cell::default(),
            studio: Cell::default(),
            kept_bytes: Cell::default(),
            retention_step: Cell::default(),
            idle: Notify::default(),
            endings,
            exit,
            span: tracing::info_span!("worker"),
        })
    }

    /// How many more tasks may start.
    pub fn free_slots(&self) -> usize {
        if self.is_stopping.get() {
            return 0;
        }
        let adopting = self.adopting.borrow().values().filter(|is_frozen| !**is_frozen).count();
        let includes_gpus = self.concurrency_includes_gpus.get();
        let has_slot = |task: &&Running| !task.is_over.get() && (includes_gpus || !task.has_gpus);
        let running = self.running.borrow().values().filter(has_slot).count();
        let claiming = self.claiming.borrow().len();
        let taken = running + claiming + self.count(Activity::Finish) + adopting;
        let free = self.concurrency.get().saturating_sub(taken);
        match &*self.trouble.borrow() {
            None => free,
            Some(trouble) if trouble.trial == Trial::Due => free.min(1),
            Some(_) => 0,
        }
    }

    /// Whether waiting tasks should lend their slots: the worker is healthy, and is either full or holds tasks back for a reservation.
    pub fn may_lend(&self) -> bool {
        self.has_waiting_tasks.get()
            && !self.is_stopping.get()
            && self.trouble.borrow().is_none()
            && (self.free_slots() == 0 || self.services.gpus.has_waiters())
    }

    /// How many tasks with GPUs a pass may try besides those that fit into the free slots.
    pub fn gpu_slots(&self) -> usize {
        let is_held_back = self.is_stopping.get() || self.trouble.borrow().is_some();
        match self.services.gpus.capacity() {
            _ if is_held_back || self.concurrency_includes_gpus.get() => 0,
            0 => 0,
            // One more, so that the pass reaches the first task that must wait.
            devices => devices + 1,
        }
    }

    /// How many tasks can run at once, with and without GPUs.
    pub fn total_concurrency(&self) -> usize {
        let devices = self.services.gpus.device_count();
        self.concurrency.get() + if self.concurrency_includes_gpus.get() { 0 } else { devices }
    }

    /// The tasks that have an executor.
    pub fn running(&self) -> Vec<Attempt> {
        self.running.borrow().keys().cloned().collect()
    }

    /// The ids of the tasks that are being claimed, or whose process has not ended.
    pub fn active_tasks(&self) -> HashSet<String> {
        let running = self.running.borrow();
        let running = running.iter().filter(|(_, task)| !task.is_over.get());
        running.map(|(it, _)| &it.task_id).chain(self.claiming.borrow().iter()).cloned().collect()
    }

    /// The ids of the tasks whose process has ended, and whose outcome is being stored.
    pub fn ending_tasks(&self) -> Vec<String> {
        let running = self.running.borrow();
        let ending = running.iter().filter(|(_, task)| task.is_over.get());
        ending.map(|(attempt, _)| attempt.task_id.clone()).collect()
    }

    pub fn add_running(&self, attempt: Attempt, running: Running) {
        if let Some(max_grace) = self.stop_grace.get() {
            running.stop.do_send(StopTask::Shutdown { max_grace });
        }
        self.running.borrow_mut().insert(attempt, running);
    }

    pub fn process_started(&self, attempt: &Attempt) {
        if let Some(task) = self.running.borrow().get(attempt) {
            task.is_starting.set(false);
        }
        self.start_worked(attempt);
        self.check_idle();
    }

    /// The process of a task has ended. Another task can take its slot, so that one transaction stores the end of the one and the
    /// claim of the other.
    pub fn process_ended(&self, attempt: &Attempt) {
        if let Some(task) = self.running.borrow().get(attempt) {
            task.is_over.set(true);
        }
        if self.knows_more.get() {
            self.services.due.fill();
        }
    }

    /// Forgets an executor. Returns whether it was there.
    pub fn remove_running(&self, attempt: &Attempt) -> bool {
        self.running.borrow_mut().remove(attempt).is_some()
    }

    /// The running tasks that have a timeout, each with the one that is known.
    pub fn timeouts(&self) -> Vec<(Attempt, f64)> {
        let running = self.running.borrow();
        running
            .iter()
            .filter_map(|(attempt, task)| Some((attempt.clone(), task.timeout.get()?)))
            .collect()
    }

    pub fn has_timeout(&self, attempt: &Attempt) -> bool {
        self.running.borrow().get(attempt).is_some_and(|task| task.timeout.get().is_some())
    }

    pub fn set_timeout(&self, attempt: &Attempt, timeout: Option<f64>) {
        if let Some(task) = self.running.borrow().get(attempt) {
            task.timeout.set(timeout);
        }
    }

    /// Whether some running task is killed unless its lease is renewed.
    pub fn has_deadlines(&self) -> bool {
        self.running.borrow().values().any(|task| task.has_deadline)
    }

    /// Whether a task is being claimed or adopted, or its process is being started.
    pub fn is_starting(&self, task_id: &str) -> bool {
        let running = self.running.borrow();
        self.claiming.borrow().contains(task_id)
            || self
                .adopting
                .borrow()
                .iter()
                .any(|(it, is_frozen)| it.task_id == task_id && !is_frozen)
            || running.iter().any(|(it, task)| it.task_id == task_id && task.is_starting.get())
    }

    /// The executor of a task.
    pub fn executor_of(&self, task_id: &str) -> Option<Recipient<Panic>> {
        let running = self.running.borrow();
        running.iter().find(|(it, _)| it.task_id == task_id).map(|(_, task)| task.panic.clone())
    }

    /// Sends the new kill deadline to the executor of `attempt`, if it still has one.
    pub fn send_renewal(&self, attempt: &Attempt, renewed: Renewed) {
        if let Some(task) = self.running.borrow().get(attempt) {
            task.renewed.do_send(renewed);
        }
    }

    /// Sends a stop order to the executor of `attempt`, if it still has one.
    pub fn stop_task(&self, attempt: &Attempt, order: StopTask) {
        if let Some(task) = self.running.borrow().get(attempt) {
            task.stop.do_send(order);
        }
    }

    /// Stops the running tasks, or only those that no other worker could adopt. The future returns the longest grace period.
    /// The orders are sent at once, but actix discards them if the future is dropped before they are handled.
    pub fn stop_tasks(
        &self,
        max_grace: Duration,
        only_dying: bool,
    ) -> impl Future<Output = Duration> + use<> {
        let running = self.running.borrow();
        let tasks = running.values().filter(|task| task.dies_with_worker || !only_dying);
        let graces = join_all(tasks.map(|task| task.stop.send(StopTask::Shutdown { max_grace })));
        async { graces.await.into_iter().flatten().max().unwrap_or_default() }
    }

    /// Keeps the worker from ending until the answer is dropped.
    pub fn begin(self: &Rc<Self>, activity: Activity) -> Busy {
        let count = &self.busy[activity as usize];
        count.set(count.get() + 1);
        Busy { state: Rc::clone(self), activity }
    }

    pub fn count(&self, activity: Activity) -> usize {
        self.busy[activity as usize].get()
    }

    /// Whether no task runs and no outcome is being stored.
    pub fn nothing_runs(&self) -> bool {
        self.running.borrow().is_empty() && self.count(Activity::Finish) == 0
    }

    /// Whether an adoption is in progress that is worth waiting for.
    pub fn is_adopting(&self) -> bool {
        self.adopting.borrow().values().any(|is_frozen| !is_frozen)
    }

    fn has_starts_to_finish(&self) -> bool {
        let is_starting = || self.running.borrow().values().any(|task| task.is_starting.get());
        self.finishes_starts.get() && (self.count(Activity::Claim) > 0 || is_starting())
    }

    fn is_idle(&self) -> bool {
        self.nothing_runs()
            && self.count(Activity::Claim) == 0
            && self.count(Activity::Sweep) == 0
            && self.count(Activity::Reap) == 0
            && !self.is_adopting()
            && (self.stop_grace.get().is_some() || self.nothing_to_notify())
    }

    fn nothing_to_notify(&self) -> bool {
        self.count(Activity::Notify) == 0
            && !self.services.due.may_have_to_notify.load(Ordering::Relaxed)
    }

    /// Answers those who wait for idleness, and ends a worker that is stopping, if there is nothing left to do.
    pub fn check_idle(&self) {
        let dies_with_worker = || self.running.borrow().values().any(|task| task.dies_with_worker);
        if self.is_detaching.get() && !dies_with_worker() && !self.has_starts_to_finish() {
            return self.end(ExitReason::Shutdown);
        }
        if self.is_idle() {
            self.idle.notify_waiters();
            if self.is_stopping.get() {
                self.end(ExitReason::Shutdown);
            }
        }
    }

    /// Ends the actor system of this thread. The first reason stands.
    pub fn end(&self, reason: ExitReason) {
        if self.exit.set(reason).is_ok()
            && let Some(system) = System::try_current()
        {
            system.stop();
        }
    }

    pub fn announce(&self, ended: TaskEnded) {
        // Nobody may be listening.
        let _ = self.endings.send(ended);
    }

    /// Leaves a task alone for a while, since it cannot start here now.
    pub fn postpone(&self, task_id: String) {
        let pause = self.postponed.borrow_mut().add(task_id, Instant::now());
        self.wake_after(pause);
    }

    pub fn wake_after(&self, pause: Duration) -> JoinHandle<()> {
        let due = Arc::clone(&self.services.due);
        self.later(pause, async move { due.wake() })
    }

    /// Waits for `woken`, and returns false on a timeout. The timeout is `pause` or one tick, whichever is shorter. Without a
    /// `pause`, it keeps waiting while the ticks find the store empty, because the caller would find nothing either.
    pub async fn until_woken(&self, woken: &Notify, pause: Option<Duration>) -> bool {
        let config = &self.services.config;
        let time = pause.map_or(config.tick, |pause| pause.min(config.tick));
        while tokio::time::timeout(time, woken.notified()).await.is_err() {
            if pause.is_some() || !config.own_ticks || self.empty_until.get().is_none() {
                return false;
            }
        }
        true
    }

    /// Makes sure that a full tick follows, which finds a batch that has ended. Tasks that end close together share one.
    pub fn check_batches_soon(&self) {
        const DELAY: Duration = Duration::from_millis(200);
        let now = Instant::now();
        if self.batch_check.get().is_none_or(|at| at <= now) {
            self.batch_check.set(Some(now + DELAY));
            self.wake_after(DELAY);
        }
    }

    /// Runs `work` after a while, on the thread of the actors.
    pub fn later(
        &self,
        pause: Duration,
        work: impl Future<Output = ()> + 'static,
    ) -> JoinHandle<()> {
        let late = async move {
            tokio::time::sleep(pause).await;
            work.await;
        };
        actix::spawn(late.instrument(self.span.clone()))
    }

    /// Checks whether the clock of leases has jumped since the last look. If so, all leases are renewed: a worker that starts
    /// now may believe that they have expired.
    pub async fn check_clock(&self) -> Result<(), StoreError> {
        self.clock_seen(self.services.look_at_clock(|clock| clock.steady()).await?);
        Ok(())
    }

    /// As [`State::check_clock`], with a look that was just taken.
    pub fn clock_seen(&self, look: Look) {
        let jump = self.jumps.borrow_mut().look(look);
        if let Some(seconds) = jump {
            warn!(
                seconds,
                "the clock has jumped: renewing leases, and giving other workers time to renew theirs"
            );
            self.services.due.renewal.notify_one();
        }
    }
}

/// Something that the worker waits for before it ends.
pub(crate) struct Busy {
    state: Rc<State>,
    activity: Activity,
}

impl Drop for Busy {
    fn drop(&mut self) {
        let count = &self.state.busy[self.activity as usize];
        count.set(count.get() - 1);
        self.state.check_idle();
    }
}
