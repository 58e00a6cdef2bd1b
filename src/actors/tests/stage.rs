//! Runs one actor alone. The test plays the other actors, the other workers and the task's process.
//!
//! Time stands still until the test moves it, and an actor's write waits until the test commits it. A test can therefore put a
//! rival's write exactly between an actor's read and its write.

use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::pin;
use std::rc::Rc;
use std::sync::{Arc, Mutex, mpsc};
use std::time::Duration;

use actix::{Actor, Addr, Context, Handler, Message, MessageResult, Recipient};
use tempfile::TempDir;
use testkit::polling::PATIENCE;
use tokio::sync::{broadcast, oneshot, watch};
use tokio::task::{LocalSet, spawn_blocking, yield_now};

use super::manual::{CountedIds, ManualClock};
use super::support::NOW;
use crate::actors::state::{State, TaskEnded};
use crate::actors::{Child, ChildDown, DeathWatch};
use crate::domain::ending::{EndedBy, Ending, Execution};
use crate::domain::run::Attempt;
use crate::domain::transition::Principal;
use crate::execution::{KillDeadline, Launched, Launcher, Orders, Stop, TaskEnd, TaskStart};
use crate::runtime::{Outside, Runtime, RuntimeOptions};
use crate::store::ops::{
    Claim, ClaimOutcome, Counted, Finish, Outcome, Reap, START, expired_leases, find_task,
    read_clock, task_history,
};
use crate::store::{Moment, Operation, Query, Run, Store, StoreUrl};
use crate::{NewTask, RuntimeConfig};

/// The default lifetime of a lease, in seconds.
pub(super) const TTL: f64 = 300.0;
/// Another worker.
pub(super) const RIVAL: &str = "host:rival";
/// No actor makes more reads in a row than this.
const MAX_READS: usize = 20;

/// Everything around the actor that is tested.
pub(super) struct Stage {
    pub state: Rc<State>,
    pub clock: Arc<ManualClock>,
    pub store: RefCell<Store>,
    /// The messages that the supervisor has received.
    pub deaths: Inbox<ChildDown>,
    pub endings: RefCell<broadcast::Receiver<TaskEnded>>,
    has_writes: watch::Sender<bool>,
    launcher: Arc<FakeLauncher>,
}

/// Runs `test` on a stage with the default settings.
pub(super) fn alone(test: impl AsyncFnOnce(&Stage)) {
    alone_with(|_| {}, test);
}

pub(super) fn alone_with(
    settings: impl FnOnce(&mut RuntimeConfig),
    test: impl AsyncFnOnce(&Stage),
) {
    let dir = TempDir::new().unwrap();
    let mut config = RuntimeConfig::new(StoreUrl::Sqlite(dir.path().join("queue.db")));
    config.concurrency = 8;
    settings(&mut config);
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_all().start_paused(true).build().unwrap();
    LocalSet::new().block_on(&runtime, async {
        // Tokio skips to the next timer whenever its thread is idle, as during a read, unless a blocking task is running.
        let (_running, ended) = mpsc::channel::<()>();
        let patience = spawn_blocking(move || ended.recv_timeout(PATIENCE));
        let stage = Stage::new(config);
        tokio::select! {
            () = test(&stage) => {}
            _ = patience => panic!("the test is waiting for something that does not happen"),
        }
    });
}

impl Stage {
    fn new(config: RuntimeConfig) -> Stage {
        let (clock, launcher) = (Arc::new(ManualClock::at(NOW)), Arc::<FakeLauncher>::default());
        let outside = Outside {
            clock: Some(clock.clone()),
            ids: Some(Arc::new(CountedIds::default())),
            launcher: Some(launcher.clone()),
            ..Outside::default()
        };
        let (services, store) =
            Runtime::services(config, outside, RuntimeOptions::default()).unwrap();
        let has_writes = watch::Sender::new(false);
        let told = has_writes.clone();
        services.writer.served_by(move || told.send_modify(|has_writes| *has_writes = true));
        let (supervisor, deaths) = probe(|| ());
        let (announce, endings) = broadcast::channel(16);
        let state = State::new(services, supervisor, announce, Rc::default());
        let (store, endings) = (store.into(), endings.into());
        Stage { state, clock, store, deaths, endings, has_writes, launcher }
    }

    pub fn start<A: Actor<Context = Context<A>>>(
        &self,
        new: impl FnOnce(Rc<State>, DeathWatch) -> A,
    ) -> Addr<A> {
        let child = Child::Named { name: "tested", incarnation: 0 };
        let watch = DeathWatch { supervisor: self.state.supervisor.clone(), child };
        new(Rc::clone(&self.state), watch).start()
    }

    /// The worker that the actor belongs to.
    pub fn us(&self) -> &str {
        &self.state.services.worker_id
    }

    /// Lets the actors run until they wait for a write, a timer or a message.
    pub async fn run_actors(&self) {
        for _ in 0..MAX_READS {
            yield_now().await;
            // The reader answers in order, so this read ends after those of the actors.
            self.state.services.reader.read(read_clock()).await.unwrap();
        }
    }

    /// Returns when an actor has asked for a write. The write is not committed.
    pub async fn until_write(&self) {
        self.has_writes.subscribe().wait_for(|has_writes| *has_writes).await.unwrap();
    }

    /// Commits the waiting writes, as DbActor would. Returns whether there were any.
    pub fn commit(&self) -> bool {
        let had_writes = self.has_writes.send_replace(false);
        if had_writes {
            self.state.services.writer.run(&mut self.store.borrow_mut());
        }
        had_writes
    }

    /// Fails the waiting writes, as if DbActor had died.
    pub fn fail_writes(&self) {
        assert!(self.has_writes.send_replace(false), "no write is waiting");
        let mut store = self.store.borrow().another();
        store.set_test_hook(Arc::new(|_, _| resume_unwind(Box::new(()))));
        catch_unwind(AssertUnwindSafe(|| self.state.services.writer.run(&mut store))).unwrap_err();
    }

    /// Commits writes until `answer` is ready.
    pub async fn serve<T>(&self, answer: impl Future<Output = T>) -> T {
        let mut answer = pin!(answer);
        loop {
            tokio::select! {
                biased;
                answer = &mut answer => return answer,
                () = self.until_write() => self.commit(),
            };
        }
    }

    /// Commits writes until the actors wait for a timer or a message.
    pub async fn settle(&self) {
        self.run_actors().await;
        while self.commit() {
            self.run_actors().await;
        }
    }

    /// Commits writes until `holds`. This is for work on other threads, which [`Stage::settle`] does not wait for.
    pub async fn until(&self, holds: impl Fn() -> bool) {
        self.settle().await;
        while !holds() {
            self.settle().await;
        }
    }

    /// Moves the worker's clock and the timers. The actors have not reacted when this returns.
    pub async fn advance(&self, seconds: f64) {
        self.clock.advance(seconds);
        tokio::time::advance(Duration::from_secs_f64(seconds)).await;
    }

    /// Lets time pass, and the actors react.
    pub async fn pass(&self, seconds: f64) {
        self.settle().await;
        self.advance(seconds).await;
        self.settle().await;
    }

    /// Submits an agent task with these further fields, given as JSON.
    pub async fn submit(&self, fields: &str) -> String {
        let mut task: serde_json::Value = serde_json::from_str(fields).unwrap();
        task["action_kind"] = "agent".into();
        let task: NewTask = serde_json::from_str(&task.to_string()).unwrap();
        self.serve(self.state.services.queue().submit(task)).await.unwrap()
    }

    pub async fn cancel(&self, id: &str) {
        let (queue, by) = (self.state.services.queue(), Principal::operator("ada"));
        self.serve(queue.cancel(id, &by)).await.unwrap();
    }

    /// Writes at once, before the waiting writes of the actors.
    pub fn write<O: Operation>(&self, operation: O) -> O::Output {
        self.store.borrow_mut().write(&operation).unwrap()
    }

    pub fn read<Q: Query>(&self, query: Q) -> Q::Output {
        self.store.borrow_mut().read(&query).unwrap()
    }

    pub fn task(&self, id: &str) -> Run {
        self.read(find_task(id.into())).unwrap()
    }

    pub fn reasons(&self, id: &str) -> Vec<String> {
        self.read(task_history(id.into())).into_iter().map(|entry| entry.reason_code).collect()
    }

    pub fn claim_by(&self, worker: &str, id: &str) -> Claim {
        let services = &self.state.services;
        Claim {
            task_id: id.into(),
            concurrency_key: self.task(id).concurrency_key,
            limits: Vec::new(),
            worker_id: worker.into(),
            machine: None,
            lease_expires_at: services.lease_end(),
            at: services.clock.now(),
            transition_id: services.ids.transition_id(),
        }
    }

    /// Gives the task to `worker`.
    pub fn lease(&self, worker: &str, id: &str) -> Attempt {
        match self.write(self.claim_by(worker, id)) {
            ClaimOutcome::Won { attempt } => Attempt { task_id: id.into(), attempt },
            lost => panic!("{worker} cannot claim {id}: {lost:?}"),
        }
    }

    /// The write of a reaper whose clock is so far ahead that the only lease has expired.
    pub fn reaping(&self) -> Reap {
        let services = &self.state.services;
        let at = services.clock.now();
        let mut expired = self.read(expired_leases(Moment::At(at + 2.0 * TTL), START));
        Reap {
            seen: expired.rows.pop().unwrap(),
            counted: Counted::Expiries,
            max_attempts: 3,
            at,
            transition_id: services.ids.transition_id(),
        }
    }

    /// The write of an attempt that has exited with 0.
    pub fn success_of(&self, worker: &str, attempt: &Attempt) -> Finish {
        let services = &self.state.services;
        Finish {
            attempt: attempt.clone(),
            owner: worker.into(),
            outcome: Outcome::Ended(Ending::from(Execution::OK)),
            end: None,
            at: services.clock.now(),
            transition_id: services.ids.transition_id(),
        }
    }

    /// The processes that were launched since the last call.
    pub fn launched(&self) -> Vec<Process> {
        std::mem::take(&mut self.launcher.0.lock().unwrap())
    }
}

/// A launched task. It ignores its orders, and runs until the test ends it.
#[derive(Debug)]
pub(super) struct Process {
    pub task_id: String,
    pub stop: Stop,
    pub kill_deadline: KillDeadline,
    exit: oneshot::Sender<TaskEnd>,
}

impl Process {
    /// The reason of its stop order, and the grace period in seconds.
    pub fn stop_order(&self) -> Option<(EndedBy, u64)> {
        self.stop.given().map(|order| (order.ended_by, order.grace.as_secs()))
    }

    pub fn succeed(self) {
        self.exit.send(TaskEnd::new(Execution::OK, EndedBy::Task)).unwrap();
    }

    /// Ends because of its stop order.
    pub fn obey(self) {
        let killed = Execution { exit_code: -15, detail: String::new() };
        self.exit.send(TaskEnd::new(killed, self.stop.given().unwrap().ended_by)).unwrap();
    }
}

#[derive(Debug, Default)]
struct FakeLauncher(Mutex<Vec<Process>>);

impl Launcher for FakeLauncher {
    fn launch(&self, start: TaskStart, mut orders: Orders) -> Launched {
        orders.task_started();
        let (Orders { stop, kill_deadline, .. }, (exit, exited)) = (orders, oneshot::channel());
        self.0.lock().unwrap().push(Process { task_id: start.task.id, stop, kill_deadline, exit });
        Box::pin(async {
            match exited.await {
                Ok(end) => Ok(end),
                Err(_) => std::future::pending().await,
            }
        })
    }

    fn needs_outcome_stored(&self) -> bool {
        false
    }
}

/// The messages that a [`probe`] has received. `take` empties it.
pub(super) type Inbox<M> = Rc<RefCell<Vec<M>>>;

/// Stands in for an actor that receives `M`.
pub(super) fn probe<M>(answer: fn() -> M::Result) -> (Recipient<M>, Inbox<M>)
where
    M: Message<Result: Send> + Send + 'static,
{
    let inbox = Inbox::default();
    (Probe { inbox: Rc::clone(&inbox), answer }.start().recipient(), inbox)
}

struct Probe<M: Message> {
    inbox: Inbox<M>,
    answer: fn() -> M::Result,
}

impl<M: Message + 'static> Actor for Probe<M> {
    type Context = Context<Self>;
}

impl<M: Message + 'static> Handler<M> for Probe<M> {
    type Result = MessageResult<M>;

    fn handle(&mut self, message: M, _: &mut Self::Context) -> Self::Result {
        self.inbox.borrow_mut().push(message);
        MessageResult((self.answer)())
    }
}
