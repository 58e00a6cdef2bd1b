use std::collections::HashMap;
use std::future::Future;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tempfile::TempDir;
pub(crate) use testkit::polling::until;
use tokio::sync::Notify;

use super::manual::{CountedIds, ManualClock};
use crate::RuntimeConfig;
use crate::adr0071::StateDb;
use crate::domain::ending::{EndedBy, ExecuteError, Execution};
use crate::domain::task::TaskApplication;
use crate::runtime::{
    ActorTestHook, ExitReason, LaunchFailure, Launched, Launcher, Orders, Outside, Runtime,
    TaskEnd, TaskStart,
};
use crate::store::ops::{find_task, list_workers, task_history};
use crate::store::{HistoryEntry, Mode, Query, Run, StoreUrl, TestHook};

/// The first time of the manual clock.
pub(crate) const NOW: f64 = 1_700_000_000.0;

/// A runtime whose clock, ids and launcher are controlled by the test.
pub(crate) struct TestRuntime {
    pub runtime: Runtime,
    pub clock: Arc<ManualClock>,
    ids: Arc<CountedIds>,
    pub tasks: Arc<Tasks>,
    pub url: String,
    _dir: TempDir,
}

/// The plans and the launches of the stub launcher.
#[derive(Debug, Default)]
pub(crate) struct Tasks {
    /// The ids of launched tasks, in order.
    pub launched: Mutex<Vec<String>>,
    /// What tasks of each kind do. Other tasks succeed at once.
    plans: Mutex<HashMap<String, Plan>>,
    released: Notify,
    is_released: std::sync::atomic::AtomicBool,
}

#[derive(Debug, Clone)]
pub(crate) enum Plan {
    /// Ends with this result.
    End(Result<Execution, LaunchFailure>),
    /// Runs until it is released or asked to stop.
    Wait,
    /// Panics instead of starting.
    Panic,
}

impl Tasks {
    pub fn plan(&self, kind: &str, plan: Plan) {
        self.plans.lock().unwrap().insert(kind.into(), plan);
    }

    pub fn release(&self) {
        self.is_released.store(true, std::sync::atomic::Ordering::SeqCst);
        self.released.notify_waiters();
    }

    pub fn launches(&self) -> Vec<String> {
        self.launched.lock().unwrap().clone()
    }
}

#[derive(Debug)]
struct Stub(Arc<Tasks>);

impl Launcher for Stub {
    fn launch(&self, start: TaskStart, orders: Orders) -> Launched {
        let mut stop = orders.stop;
        let task = start.task;
        self.0.launched.lock().unwrap().push(task.id.clone());
        let tasks = Arc::clone(&self.0);
        let plan = tasks.plans.lock().unwrap().get(&task.action_kind).cloned();
        Box::pin(async move {
            match plan {
                None => Ok(ended_by_itself(Execution::OK)),
                Some(Plan::End(result)) => result.map(ended_by_itself),
                Some(Plan::Panic) => panic!("a launcher that panics"),
                Some(Plan::Wait) => {
                    let released = tasks.released.notified();
                    if tasks.is_released.load(std::sync::atomic::Ordering::SeqCst) {
                        return Ok(ended_by_itself(Execution::OK));
                    }
                    tokio::select! {
                        () = released => Ok(ended_by_itself(Execution::OK)),
                        order = stop.asked() => {
                            let killed = Execution { exit_code: -15, detail: String::new() };
                            Ok(TaskEnd::new(killed, order.ended_by))
                        }
                    }
                }
            }
        })
    }
}

fn ended_by_itself(execution: Execution) -> TaskEnd {
    TaskEnd::new(execution, EndedBy::Task)
}

impl TestRuntime {
    pub fn new() -> TestRuntime {
        TestRuntime::with(|_| {}, None)
    }

    /// A bench with changed settings and a hook before each write. The timer never fires.
    pub fn with(
        settings: impl FnOnce(&mut RuntimeConfig),
        test_hook: Option<TestHook>,
    ) -> TestRuntime {
        TestRuntime::start(settings, test_hook, None)
    }

    /// A bench with a hook that runs before each message to an actor.
    pub fn with_actor_hook(
        settings: impl FnOnce(&mut RuntimeConfig),
        hook: ActorTestHook,
    ) -> TestRuntime {
        TestRuntime::start(settings, None, Some(hook))
    }

    fn start(
        settings: impl FnOnce(&mut RuntimeConfig),
        test_hook: Option<TestHook>,
        actor_test_hook: Option<ActorTestHook>,
    ) -> TestRuntime {
        let dir = TempDir::new().unwrap();
        let url = format!("sqlite:{}", dir.path().join("queue.db").display());
        let mut config = RuntimeConfig::new(StoreUrl::parse(&url).unwrap());
        config.tick = Duration::from_secs(3600);
        config.concurrency = 8;
        settings(&mut config);
        let (clock, tasks) = (Arc::new(ManualClock::at(NOW)), Arc::new(Tasks::default()));
        let ids = Arc::new(CountedIds::default());
        let outside = Outside {
            clock: Some(clock.clone()),
            ids: Some(ids.clone()),
            launcher: Some(Arc::new(Stub(tasks.clone()))),
            test_hook,
            actor_test_hook,
        };
        let runtime = Runtime::start_with(config, outside).unwrap();
        TestRuntime { runtime, clock, ids, tasks, url, _dir: dir }
    }

    pub fn submit(&self, kind: &str) -> String {
        wait(self.runtime.handle().queue().submit(TaskApplication::new(kind, "host"))).unwrap()
    }

    pub fn read<Q>(&self, query: Q) -> Q::Output
    where
        Q: Query + Send + 'static,
        Q::Output: Send,
    {
        wait(self.runtime.handle().queue().read(query)).unwrap()
    }

    pub fn task(&self, id: &str) -> Run {
        self.read(find_task(id.into())).unwrap()
    }

    pub fn history(&self, id: &str) -> Vec<HistoryEntry> {
        self.read(task_history(id.into()))
    }

    pub fn reasons(&self, id: &str) -> Vec<String> {
        self.history(id).into_iter().map(|transition| transition.reason_code).collect()
    }

    pub fn heartbeats(&self) -> Vec<f64> {
        self.read(list_workers()).into_iter().map(|worker| worker.last_heartbeat_at).collect()
    }

    /// Waits until the task has this status.
    pub fn until(&self, id: &str, status: &str) -> Run {
        until(|| {
            let task = self.task(id);
            if task.status == status { Ok(task) } else { Err(format!("{id} is {}", task.status)) }
        })
    }

    /// A second connection to the store. To the runtime, this is another process.
    pub fn other(&self) -> StateDb {
        let url = StoreUrl::parse(&self.url).unwrap();
        let (clock, ids) = (self.clock.clone(), self.ids.clone());
        StateDb::open_with(&url, Mode::Write, crate::Config::adr0071(), clock, ids).unwrap()
    }

    pub fn end(&self) -> ExitReason {
        self.runtime.handle().shut_down(Duration::ZERO);
        self.runtime.join(Duration::MAX).unwrap()
    }
}

/// Runs a future to its end, in a runtime of its own.
pub(crate) fn wait<F: Future>(future: F) -> F::Output {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
    runtime.block_on(async {
        tokio::time::timeout(testkit::polling::PATIENCE, future).await.expect("an answer in time")
    })
}

pub(crate) fn failing(kind: &str, message: &str) -> Plan {
    Plan::End(Err(LaunchFailure::Failed(ExecuteError {
        kind: kind.into(),
        message: message.into(),
    })))
}
