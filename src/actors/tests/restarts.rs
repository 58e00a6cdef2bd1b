//! Panics in each actor, and the work that continues afterwards.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use super::support::{Plan, TestRuntime, until, wait};
use crate::RuntimeConfig;
use crate::domain::restart::RestartLimit;
use crate::domain::task::TaskApplication;
use crate::runtime::{ExitReason, Outside, Runtime};
use crate::store::TestHook;

/// A hook that panics before writes with this name. The counter says how many panics are left.
fn panic_before_write(name: &'static str) -> (Arc<AtomicU32>, TestHook) {
    let left = Arc::new(AtomicU32::new(0));
    let armed = left.clone();
    let test_hook: TestHook = Arc::new(move |write, _| {
        let take = |left: u32| left.checked_sub(1);
        if write == name && armed.try_update(Ordering::SeqCst, Ordering::SeqCst, take).is_ok() {
            panic!("armed: {name}");
        }
    });
    (left, test_hook)
}

#[test]
fn a_panic_of_the_writer_loses_no_submit() {
    let (panics, test_hook) = panic_before_write("submit tasks");
    let bench = TestRuntime::with(|_| {}, Some(test_hook));
    let first = bench.submit("agent");
    bench.until(&first, "completed");
    panics.store(1, Ordering::SeqCst);
    let second = bench.submit("agent");
    bench.until(&second, "completed");
    assert_eq!(bench.history(&second).len(), 2);
    assert_eq!(bench.end(), ExitReason::Shutdown);
}

#[test]
fn a_panic_of_the_writer_loses_no_outcome() {
    let (panics, test_hook) = panic_before_write("change a status");
    let bench = TestRuntime::with(|_| {}, Some(test_hook));
    panics.store(2, Ordering::SeqCst);
    let id = bench.submit("agent");
    let task = bench.until(&id, "completed");
    assert_eq!(task.lease_attempts, 1);
    assert_eq!(bench.reasons(&id), ["run.started.ok", "run.completed.ok"]);
}

#[test]
fn a_panic_of_an_executor_fails_only_its_task() {
    let bench = TestRuntime::new();
    bench.tasks.plan("flow", Plan::Panic);
    bench.tasks.plan("agent", Plan::Wait);
    let healthy = bench.submit("agent");
    bench.until(&healthy, "running");
    let poisoned = bench.submit("flow");
    let task = bench.until(&poisoned, "failed");
    assert_eq!(task.status_reason_code.as_deref(), Some("run.failed.exception"));
    assert_eq!(task.exit_code, Some(1));
    bench.tasks.release();
    bench.until(&healthy, "completed");
    wait(bench.runtime.handle().idle()).unwrap();
    assert_eq!(bench.end(), ExitReason::Shutdown);
}

/// Makes one actor panic at its next messages.
#[derive(Debug, Default)]
struct ActorPanics {
    left: AtomicU32,
    actor: Mutex<&'static str>,
}

impl ActorPanics {
    fn arm(&self, actor: &'static str, times: u32) {
        *self.actor.lock().unwrap() = actor;
        self.left.store(times, Ordering::SeqCst);
    }

    fn on_message(&self, actor: &'static str) {
        let armed = *self.actor.lock().unwrap() == actor;
        let take = |left: u32| left.checked_sub(1);
        if armed && self.left.try_update(Ordering::SeqCst, Ordering::SeqCst, take).is_ok() {
            panic!("armed: {actor}");
        }
    }

    fn is_spent(&self) -> bool {
        self.left.load(Ordering::SeqCst) == 0
    }
}

fn bench_with_panics(settings: impl FnOnce(&mut RuntimeConfig)) -> (Arc<ActorPanics>, TestRuntime) {
    let panics = Arc::new(ActorPanics::default());
    let hook = panics.clone();
    (panics, TestRuntime::with_actor_hook(settings, Arc::new(move |actor| hook.on_message(actor))))
}

const ACTORS: [&str; 7] = ["scheduler", "worker", "heartbeat", "reaper", "claim", "outbox", "db"];

#[test]
fn the_worker_goes_on_after_a_panic_in_any_actor() {
    for actor in ACTORS {
        let (panics, bench) = bench_with_panics(|_| {});
        let first = bench.submit("agent");
        bench.until(&first, "completed");
        panics.arm(actor, 1);
        let second = bench.submit("agent");
        bench.until(&second, "completed");
        until(|| if panics.is_spent() { Ok(()) } else { Err(format!("{actor} did not panic")) });
        // The actor may still be restarting.
        until(|| match wait(bench.runtime.handle().tick()) {
            Err(error) if error.is_retryable() => Err(format!("{actor}: {error}")),
            answer => Ok(answer.unwrap_or_else(|error| panic!("{actor}: {error}"))),
        });
        let third = bench.submit("agent");
        bench.until(&third, "completed");
        for id in [first, second, third] {
            assert_eq!(bench.history(&id).len(), 2, "{actor}: {id} ran once");
        }
        assert_eq!(bench.end(), ExitReason::Shutdown, "{actor}");
    }
}

#[test]
fn running_tasks_do_not_notice_the_restart_of_an_actor() {
    for actor in ACTORS {
        let (panics, bench) = bench_with_panics(|_| {});
        bench.tasks.plan("flow", Plan::Wait);
        let running = bench.submit("flow");
        bench.until(&running, "running");
        panics.arm(actor, 1);
        let other = bench.submit("agent");
        bench.until(&other, "completed");
        bench.tasks.release();
        let task = bench.until(&running, "completed");
        assert_eq!(task.lease_attempts, 1, "{actor}");
    }
}

#[test]
fn twenty_panics_in_a_row_lose_no_task() {
    let (panics, bench) = bench_with_panics(|config| {
        config.restarts = RestartLimit { deaths: 100, within: Duration::from_millis(50) };
    });
    let mut ids = Vec::new();
    for round in 0..20 {
        panics.arm(ACTORS[round % ACTORS.len()], 1);
        ids.push(bench.submit("agent"));
        until(|| if panics.is_spent() { Ok(()) } else { Err(format!("round {round}: no panic")) });
    }
    for id in &ids {
        bench.until(id, "completed");
        assert_eq!(bench.history(id).len(), 2);
    }
    assert_eq!(bench.end(), ExitReason::Shutdown);
}

#[test]
fn an_actor_that_panics_too_often_ends_the_worker_with_exit_code_70() {
    let (panics, bench) = bench_with_panics(|_| {});
    let mut other = bench.other();
    panics.arm("claim", 1000);
    // The runtime may have ended, so another connection submits the task.
    let id = other.submit_task(&TaskApplication::new("agent", "host")).unwrap();
    let reason = bench.runtime.join(Duration::MAX).unwrap();
    assert_eq!((reason, reason.code()), (ExitReason::RestartsSpent { actor: "claim" }, 70));
    // A claim that had begun before the first panic may have taken it.
    let status = other.run(&id).unwrap().status;
    assert!(status == "queued" || status == "completed", "the task is lost: {status}");
}

#[test]
fn a_submit_to_a_worker_that_has_ended_is_refused() {
    let bench = TestRuntime::new();
    let handle = bench.runtime.handle();
    assert_eq!(bench.end(), ExitReason::Shutdown);
    let app = TaskApplication::new("agent", "host");
    assert_eq!(wait(handle.queue().submit(app.clone())).unwrap_err().code(), "interrupted");
}

#[test]
fn unsafe_settings_are_refused_with_their_value() {
    let mut config = RuntimeConfig::new(crate::store::StoreUrl::Sqlite("/nowhere/queue.db".into()));
    config.queue.lease_ttl = 1.0;
    let error = Runtime::start_with(config, Outside::default()).unwrap_err();
    assert!(error.to_string().contains("1 s"), "{error}");
}
