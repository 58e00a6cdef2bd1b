//! In-process adapters: a host program runs tasks of its own kinds.

use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use leasehold::internal::QueueExt;
use leasehold::internal::RuntimeExt;
use leasehold::internal::domain::allow::AllowList;
use leasehold::internal::domain::ending::{ExecuteError, Execution};
use leasehold::internal::domain::settings::{TaskLimits, TaskSettings};
use leasehold::internal::domain::task::TaskApplication;
use leasehold::internal::domain::transition::Principal;
use leasehold::internal::guardian::{DEFAULT_LOG_CAP, Retention};
use leasehold::internal::launch::{Adapter, AdapterTask};
use leasehold::internal::process::GuardianProgram;
use leasehold::internal::runtime::Outside;
use leasehold::internal::store::ops::{Cancelled, list_attempts, task_history};
use leasehold::internal::store::{Query, Run, StoreUrl};
use leasehold::{Handle, NewTask, Runtime, RuntimeConfig, Supervision};
use serde_json::{Value, json};
use testkit::places::{Engine, Place, engines};
use testkit::polling::{PATIENCE, check, until};
use tokio_util::sync::CancellationToken;

/// An adapter that does what the argument `do` says, and counts its calls.
#[derive(Clone, Default)]
struct TestAdapter {
    begun: Arc<AtomicUsize>,
    /// Calls that have returned or were dropped.
    ended: Arc<AtomicUsize>,
    open: Arc<tokio::sync::Notify>,
    unblocked: Arc<AtomicBool>,
}

/// Counts its drop.
struct CountDrop(Arc<AtomicUsize>);

impl Drop for CountDrop {
    fn drop(&mut self) {
        self.0.fetch_add(1, Ordering::SeqCst);
    }
}

impl Adapter for TestAdapter {
    async fn run(
        &self,
        task: AdapterTask,
        cancelled: CancellationToken,
    ) -> Result<Execution, ExecuteError> {
        self.begun.fetch_add(1, Ordering::SeqCst);
        let _count = CountDrop(Arc::clone(&self.ended));
        match task.task.action_args["do"].as_str().unwrap() {
            "end" => {
                let exit_code = task.task.action_args["code"].as_number().unwrap();
                Ok(Execution { exit_code, detail: "its words".into() })
            }
            "fail" => Err(ExecuteError { kind: "Oops".into(), message: "it broke".into() }),
            "panic" => panic!("a fault"),
            "wait" => {
                self.open.notified().await;
                Ok(Execution::OK)
            }
            "wait for cancel" => {
                cancelled.cancelled().await;
                Ok(Execution::OK)
            }
            "block" => {
                while !self.unblocked.load(Ordering::SeqCst) {
                    std::thread::sleep(Duration::from_millis(10));
                }
                Ok(Execution::OK)
            }
            other => panic!("{other}"),
        }
    }
}

struct Host {
    adapter: TestAdapter,
    runtime: Runtime,
    waiting: tokio::runtime::Runtime,
}

impl Host {
    fn new(place: &Place, settings: impl FnOnce(&mut RuntimeConfig)) -> Host {
        let adapter = TestAdapter::default();
        let mut config = RuntimeConfig::new(place.store_url());
        config.concurrency = 8;
        config.launch.adapters.in_process("own", adapter.clone()).unwrap();
        settings(&mut config);
        let waiting = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
        Host { adapter, runtime: Runtime::start(config).unwrap(), waiting }
    }

    fn handle(&self) -> Handle {
        self.runtime.handle()
    }

    fn submit(&self, args: Value, settings: TaskSettings) -> String {
        let mut app = TaskApplication::new("own", "host");
        app.args =
            leasehold::internal::domain::json::Value::from(args).as_object().unwrap().clone();
        self.waiting
            .block_on(self.handle().queue().submit(NewTask { settings, ..app.into() }))
            .unwrap()
    }

    fn run(&self, id: &str) -> Run {
        self.waiting.block_on(self.handle().queue().task(id)).unwrap()
    }

    fn read<Q: Query<Output: Send> + Send + 'static>(&self, query: Q) -> Q::Output {
        self.waiting.block_on(self.handle().queue().read(query)).unwrap()
    }

    fn until(&self, id: &str, status: &str) -> Run {
        until(|| {
            let run = self.run(id);
            if run.status == status { Ok(run) } else { Err(format!("{run:?}")) }
        })
    }

    fn until_begun(&self, count: usize) {
        until(|| match self.adapter.begun.load(Ordering::SeqCst) {
            begun if begun >= count => Ok(()),
            begun => Err(format!("{begun} calls have begun")),
        });
    }

    fn until_ended(&self, count: usize) {
        until(|| match self.adapter.ended.load(Ordering::SeqCst) {
            ended if ended >= count => Ok(()),
            ended => Err(format!("{ended} calls have ended")),
        });
    }

    fn cancel(&self, id: &str) {
        let handle = self.handle();
        let answer =
            self.waiting.block_on(handle.queue().cancel(id, &Principal::operator("test"))).unwrap();
        assert_eq!(answer, Cancelled::Requested);
    }

    /// The reasons of all transitions of a task.
    fn reasons(&self, id: &str) -> Vec<String> {
        let history = self.read(task_history(id.into()));
        history.into_iter().map(|transition| transition.reason_code).collect()
    }

    fn shut_down(self) {
        self.handle().shut_down_now();
        assert_eq!(self.runtime.join(Duration::MAX).unwrap().code(), 0);
    }
}

/// Runs a test on all engines at once, so that their waiting times are shared.
fn on_engines(test: impl Fn(&Place) + Sync) {
    std::thread::scope(|scope| {
        for engine in engines() {
            let test = &test;
            scope.spawn(move || test(&Place::with_store(engine)));
        }
    });
}

fn short_grace() -> TaskSettings {
    TaskSettings { grace: Some(0.1), ..TaskSettings::default() }
}

fn guardians(state: &Path) -> Supervision {
    Supervision::Guardians {
        state_dir: state.to_owned(),
        program: Some(GuardianProgram::at(env!("CARGO_BIN_EXE_leasehold"))),
        log_cap: DEFAULT_LOG_CAP,
        retention: Retention { age: Duration::from_secs(3600), bytes: 1 << 20 },
    }
}

#[test]
fn results_errors_and_panics_of_an_adapter_end_only_its_own_task() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let host = Host::new(&place, |_| {});
        let of = |args| host.submit(args, TaskSettings::default());
        let panics = of(json!({"do": "panic"}));
        let good = of(json!({"do": "end", "code": 0}));
        let bad = of(json!({"do": "end", "code": 3}));
        let fails = of(json!({"do": "fail"}));
        assert_eq!(host.until(&good, "completed").exit_code, Some(0));
        let run = host.until(&bad, "failed");
        assert_eq!((run.exit_code, run.error_detail.as_deref()), (Some(3), Some("its words")));
        let run = host.until(&fails, "failed");
        assert_eq!((run.exit_code, run.error_detail.as_deref()), (Some(1), Some("Oops: it broke")));
        let attempts = host.read(list_attempts(fails));
        assert_eq!((attempts[0].ended_by.as_str(), attempts[0].exit_code), ("task", Some(1)));
        let run = host.until(&panics, "failed");
        assert_eq!(run.status_reason_code.as_deref(), Some("run.failed.exception"));
        let words = "the adapter of the kind \"own\" panicked: a fault";
        assert_eq!(run.error_detail.as_deref(), Some(words));
        // The worker still runs other tasks.
        let after = of(json!({"do": "end", "code": 0}));
        host.until(&after, "completed");
        host.shut_down();
    }
}

#[test]
fn a_cancel_reaches_the_adapter_which_is_dropped_after_its_grace() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let host = Host::new(&place, |_| {});
        let obeys = host.submit(json!({"do": "wait for cancel"}), TaskSettings::default());
        let waits = host.submit(json!({"do": "wait"}), short_grace());
        host.until_begun(2);
        host.cancel(&obeys);
        host.cancel(&waits);
        // This adapter obeys at once, long before its grace period of five seconds ends.
        let run = host.until(&obeys, "cancelled");
        assert_eq!(run.exit_code, None, "a cancelled task has no exit code");
        host.until(&waits, "cancelled");
        host.until_ended(2);
        host.shut_down();
    }
}

#[test]
fn an_adapter_that_blocks_its_thread_blocks_no_other_task() {
    let place = Place::new(Engine::Sqlite);
    let host = Host::new(&place, |config| config.concurrency = 1);
    let blocks = host.submit(json!({"do": "block"}), short_grace());
    host.until_begun(1);
    host.cancel(&blocks);
    host.until(&blocks, "cancelled");
    // The cancelled task has freed its place in the worker, although its adapter still blocks a thread.
    let after = host.submit(json!({"do": "end", "code": 0}), TaskSettings::default());
    host.until(&after, "completed");
    assert_eq!(
        host.adapter.ended.load(Ordering::SeqCst),
        1,
        "the first adapter still blocks its thread"
    );
    host.adapter.unblocked.store(true, Ordering::SeqCst);
    host.until_ended(2);
    host.shut_down();
}

#[test]
fn a_timeout_ends_an_adapter() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let host = Host::new(&place, |_| {});
        let settings = TaskSettings { timeout: Some(0.2), ..short_grace() };
        let id = host.submit(json!({"do": "wait"}), settings);
        host.until(&id, "timed_out");
        // On a slow machine the task may time out before the adapter is called.
        until(|| {
            match (
                host.adapter.begun.load(Ordering::SeqCst),
                host.adapter.ended.load(Ordering::SeqCst),
            ) {
                (begun, ended) if begun == ended => Ok(()),
                seen => Err(format!("{seen:?}")),
            }
        });
        host.shut_down();
    }
}

#[test]
fn a_shutdown_waits_for_adapters_that_end_in_time_and_requeues_the_rest() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let host = Host::new(&place, |_| {});
        let id = host.submit(json!({"do": "wait"}), TaskSettings::default());
        host.until_begun(1);
        host.handle().shut_down(PATIENCE);
        host.adapter.open.notify_one();
        assert_eq!(host.runtime.join(Duration::MAX).unwrap().code(), 0);
        assert_eq!(place.queue().run(&id).unwrap().status, "completed");

        let host = Host::new(&place, |_| {});
        let id = host.submit(json!({"do": "wait"}), TaskSettings::default());
        host.until_begun(1);
        host.handle().shut_down_now();
        let adapter = host.adapter.clone();
        assert_eq!(host.runtime.join(Duration::MAX).unwrap().code(), 0);
        // The shutdown does not wait for the adapter, which ends soon after.
        until(|| check(adapter.ended.load(Ordering::SeqCst) == 1, "the adapter still runs"));
        let run = place.queue().run(&id).unwrap();
        assert_eq!(run.status_reason_code.as_deref(), Some("run.queued.shutdown"));
    }
}

#[test]
fn the_lease_of_an_adapter_is_renewed_and_its_result_is_dropped_when_the_lease_is_lost() {
    on_engines(|place| {
        let host = Host::new(place, |config| config.queue.lease_ttl = 10.0);
        let id = host.submit(json!({"do": "wait"}), short_grace());
        host.until_begun(1);
        let first = host.run(&id).lease_expires_at.unwrap();
        until(|| match host.run(&id).lease_expires_at {
            Some(at) if at > first => Ok(()),
            at => Err(format!("{at:?}")),
        });
        // Another worker claims the task.
        place.raw().run("UPDATE schedule_runs SET lease_attempts = 2, leased_by = 'other', lease_expires_at = 9e9");
        host.until_ended(1);
        let run = host.run(&id);
        assert_eq!((run.status.as_str(), run.leased_by.as_deref()), ("running", Some("other")));
        host.shut_down();
    });
}

#[test]
fn an_adapter_task_with_resource_limits_is_refused() {
    let place = Place::new(Engine::Sqlite);
    let host = Host::new(&place, |_| {});
    let limits = TaskLimits { open_files: Some(10), ..TaskLimits::default() };
    let settings = TaskSettings { limits: Some(limits), ..TaskSettings::default() };
    let id = host.submit(json!({"do": "end", "code": 0}), settings);
    let run = host.until(&id, "failed");
    assert!(run.error_detail.unwrap().starts_with("LimitsNeedGuardian: "));
    assert_eq!(host.adapter.begun.load(Ordering::SeqCst), 0);
    host.shut_down();
}

/// No other worker can adopt a task that runs inside this process.
#[test]
fn a_worker_that_detaches_requeues_its_adapter_tasks() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let state = place.dir.path().join("state");
        let host = Host::new(&place, |config| config.supervision = guardians(&state));
        let id = host.submit(json!({"do": "wait for cancel"}), TaskSettings::default());
        host.until_begun(1);
        host.handle().detach();
        assert_eq!(host.runtime.join(Duration::MAX).unwrap().code(), 0);
        let run = place.queue().run(&id).unwrap();
        assert_eq!(run.status_reason_code.as_deref(), Some("run.queued.shutdown"));
    }
}

#[test]
fn a_worker_that_detaches_during_a_claim_still_starts_that_command() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut config = RuntimeConfig::new(StoreUrl::parse(&place.url).unwrap());
        config.supervision = guardians(&place.dir.path().join("state"));
        config.queue.allow_commands = AllowList::parse("touch");
        let handle = Arc::new(OnceLock::<Handle>::new());
        let of_hook = Arc::downgrade(&handle);
        let detach = move |write: &str, _: Option<&str>| {
            if write == "claim a task" {
                of_hook.upgrade().unwrap().wait().detach();
            }
        };
        let outside = Outside { test_hook: Some(Arc::new(detach)), ..Outside::default() };
        let runtime = Runtime::start_with(config, outside).unwrap();
        handle.set(runtime.handle()).unwrap();
        let file = place.dir.path().join("started");
        let task = NewTask::command("touch").arg(file.to_str().unwrap());
        futures_executor::block_on(runtime.queue().submit(task)).unwrap();
        assert_eq!(runtime.join(PATIENCE).unwrap().code(), 0);
        until(|| check(file.exists(), "the command has not started"));
    }
}

const HOST_STORE: &str = "TEST_HOST_STORE";
const HOST_STATE: &str = "TEST_HOST_STATE";

/// A host is killed while its adapter runs a task. The next host counts a lost lease at once, and restarts the task.
#[test]
fn a_crash_of_the_host_counts_as_a_lost_lease() {
    if let Ok(url) = std::env::var(HOST_STORE) {
        return run_as_host(&url);
    }
    for engine in engines() {
        let place = Place::with_store(engine);
        let state = place.dir.path().join("state");
        let mut app = TaskApplication::new("own", "host");
        app.args.insert("do".into(), serde_json::json!("wait").into());
        let config = leasehold::Config {
            own_kinds: ["own".to_owned()].into(),
            ..leasehold::Config::adr0071()
        };
        let mut queue = place.open(config);
        let id = queue.submit_task(&app).unwrap();
        let name = &testkit::processes::test_name();
        let mut first_host = Command::new(std::env::current_exe().unwrap())
            .args(["--exact", name, "--nocapture"])
            .env(HOST_STORE, &place.url)
            .env(HOST_STATE, &state)
            .stdout(Stdio::null())
            .spawn()
            .unwrap();
        let begun = state.join("begun");
        until(|| check(begun.exists(), "the adapter was not called"));
        first_host.kill().unwrap();
        first_host.wait().unwrap();
        assert_eq!(queue.run(&id).unwrap().status, "running");

        let host = Host::new(&place, |config| config.supervision = guardians(&state));
        host.until_begun(1);
        assert_eq!(
            host.reasons(&id),
            ["run.started.ok", "run.queued.lease_expired", "run.started.ok"]
        );
        let lost = "SELECT CAST(lease_expiries AS TEXT) AS value FROM leasehold_tasks";
        assert_eq!(place.raw().texts(lost), [Some("1".to_owned())]);
        host.adapter.open.notify_one();
        assert_eq!(host.until(&id, "completed").lease_attempts, 2);
        host.shut_down();
    }
}

/// The part of the test that runs in the process to be killed.
fn run_as_host(url: &str) {
    let state = std::env::var_os(HOST_STATE).unwrap();
    let adapter = TestAdapter::default();
    let mut config = RuntimeConfig::new(StoreUrl::parse(url).unwrap());
    config.launch.adapters.in_process("own", adapter.clone()).unwrap();
    config.supervision = guardians(Path::new(&state));
    let _runtime = Runtime::start(config).unwrap();
    until(|| check(adapter.begun.load(Ordering::SeqCst) == 1, "the adapter was not called"));
    std::fs::write(Path::new(&state).join("begun"), "").unwrap();
    // The test kills this process.
    std::thread::sleep(PATIENCE);
}
