//! What a tick does, and what causes one.

use std::sync::{Arc, Mutex, mpsc};
use std::time::Duration;

use super::support::{NOW, Plan, TestRuntime, until, wait};
use crate::NewTask;
use crate::domain::settings::{TaskSettings, When};
use crate::domain::task::TaskApplication;
use crate::runtime::ExitReason;
use crate::store::ops::WakeTask;
use crate::store::{Operation, TestHook};

/// A hook that records the names of all writes, in order.
fn record_writes() -> (Arc<Mutex<Vec<&'static str>>>, TestHook) {
    let names = Arc::new(Mutex::new(Vec::new()));
    let written = names.clone();
    (names, Arc::new(move |name, _| written.lock().unwrap().push(name)))
}

#[test]
fn a_tick_is_heartbeat_then_reaping_then_claiming() {
    let (names, test_hook) = record_writes();
    // Only the ticks of this test run.
    let bench = TestRuntime::with(|config| config.own_ticks = false, Some(test_hook));
    bench.tasks.plan("agent", Plan::Wait);
    bench.submit("agent");
    assert_eq!(wait(bench.runtime.handle().tick()).unwrap().claimed, 1);
    names.lock().unwrap().clear();
    bench.submit("agent");
    // The lease of the first task expires, and a heartbeat is due.
    bench.clock.advance(1000.0);
    let ticked = wait(bench.runtime.handle().tick()).unwrap();
    // The first task is also claimed again if its old attempt has ended by now.
    assert!(ticked.requeued == 1 && ticked.claimed >= 1, "{ticked:?}");
    let order: Vec<_> = names.lock().unwrap().clone();
    let place = |name| {
        order.iter().position(|there| *there == name).unwrap_or_else(|| panic!("{name}: {order:?}"))
    };
    assert!(place("write a heartbeat") < place("reap an expired lease"), "{order:?}");
    assert!(place("reap an expired lease") < place("claim a task"), "{order:?}");
}

/// This also holds without machine locks.
#[test]
fn a_requeued_task_waits_for_the_end_of_its_old_attempt() {
    let bench = TestRuntime::with(|config| config.own_ticks = false, None);
    bench.tasks.plan("agent", Plan::Wait);
    let id = bench.submit("agent");
    let tick = || wait(bench.runtime.handle().tick()).unwrap();
    assert_eq!(tick().claimed, 1);
    bench.clock.advance(1000.0);
    let ticked = tick();
    assert_eq!((ticked.requeued, ticked.claimed), (1, 0));
    assert_eq!(bench.tasks.launches(), std::slice::from_ref(&id));
    // That tick has stopped the old attempt.
    until(|| if tick().claimed == 1 { Ok(()) } else { Err("not claimed".into()) });
    until(|| match bench.tasks.launches() {
        launches if launches == [id.clone(), id.clone()] => Ok(()),
        launches => Err(format!("{launches:?}")),
    });
}

#[test]
fn a_submit_in_this_process_starts_a_tick_at_once() {
    let bench = TestRuntime::with(|config| config.poll = Duration::from_secs(3600), None);
    let mut endings = bench.runtime.handle().endings();
    let id = bench.submit("agent");
    let ended = wait(endings.recv()).unwrap();
    assert_eq!((ended.task_id, ended.exit_code), (id, Some(0)));
}

#[test]
fn a_submit_by_another_process_is_noticed_without_the_timer() {
    let bench = TestRuntime::new();
    let id = bench.other().submit_task(&TaskApplication::new("agent", "host")).unwrap();
    bench.until(&id, "completed");
}

#[test]
fn an_ended_task_makes_room_for_the_next_at_once() {
    let bench = TestRuntime::with(
        |config| {
            config.concurrency = 1;
            config.poll = Duration::from_secs(3600);
        },
        None,
    );
    let ids: Vec<_> = (0..10).map(|_| bench.submit("agent")).collect();
    for id in &ids {
        bench.until(id, "completed");
    }
    assert_eq!(bench.tasks.launches(), ids, "oldest first");
}

#[test]
fn ticks_requested_during_a_tick_are_merged() {
    // The first heartbeat blocks its tick until all other ticks are requested.
    let gate = Arc::new(std::sync::Barrier::new(2));
    let held = Mutex::new(Some(gate.clone()));
    let test_hook: TestHook = Arc::new(move |name, _| {
        if name == "write a heartbeat"
            && let Some(gate) = held.lock().unwrap().take()
        {
            gate.wait();
        }
    });
    let bench = TestRuntime::with(|_| {}, Some(test_hook));
    let handle = bench.runtime.handle();
    let ticked = wait(async {
        let ticks = futures_util::future::join_all((0..100).map(|_| handle.tick()));
        let open = tokio::task::spawn_blocking(move || gate.wait());
        let (ticks, _) = tokio::join!(ticks, open);
        ticks
    });
    // All hundred requests are answered by one or two ticks.
    assert_eq!(ticked.len(), 100);
    assert!(ticked.into_iter().all(|tick| tick.is_ok()));
    assert_eq!(bench.heartbeats(), [NOW]);
}

#[test]
fn many_tasks_for_other_workers_do_not_hide_the_next_task() {
    let bench = TestRuntime::new();
    let mut app = TaskApplication::new("agent", "host");
    app.required_capabilities = vec!["lean".into()];
    let foreign = vec![NewTask::from(app); 5001];
    assert!(wait(bench.other().queue().unwrap().submit_all(foreign)).iter().all(Result::is_ok));
    let id = bench.submit("agent");
    bench.until(&id, "completed");
}

#[test]
fn a_task_that_requires_a_very_long_capability_is_found() {
    let token = |number: usize| format!("{}{number}", "x".repeat(700));
    let bench = TestRuntime::with(|config| config.advertise = vec![token(70)], None);
    let mut other = bench.other();
    let submit = |number| {
        let mut app = TaskApplication::new("agent", "host");
        app.required_capabilities = vec![token(number)];
        other.submit_task(&app).unwrap()
    };
    let mut ids: Vec<String> = (0..=70).map(submit).collect();
    let mine = ids.pop().unwrap();
    bench.until(&mine, "completed");
    assert!(ids.iter().all(|id| bench.task(id).status == "queued"));
}

/// The priority puts the task before others that the worker has already checked.
#[test]
fn an_urgent_task_is_found_before_older_tasks_for_other_workers() {
    let bench = TestRuntime::new();
    let mut other = bench.other();
    for _ in 0..60 {
        other.submit_task(&TaskApplication::new("agent", "daytona")).unwrap();
    }
    bench.clock.advance(30.0);
    wait(bench.runtime.handle().tick()).unwrap();
    let urgent =
        TaskSettings { when: When { priority: 1, ..When::default() }, ..TaskSettings::default() };
    let app = TaskApplication::new("agent", "host");
    let id =
        wait(other.queue().unwrap().submit(NewTask { settings: urgent, ..app.into() })).unwrap();
    bench.until(&id, "completed");
}

#[test]
fn tasks_that_need_the_same_exclusive_capability_run_one_after_another() {
    let bench = TestRuntime::with(|config| config.advertise = vec!["gpu-exclusive".into()], None);
    bench.tasks.plan("agent", Plan::Wait);
    let mut app = TaskApplication::new("agent", "host");
    app.required_capabilities = vec!["gpu-exclusive".into()];
    let handle = bench.runtime.handle();
    let ids: Vec<_> = (0..3).map(|_| wait(handle.queue().submit(app.clone())).unwrap()).collect();
    bench.until(&ids[0], "running");
    wait(handle.tick()).unwrap();
    let statuses: Vec<_> = ids.iter().map(|id| bench.task(id).status).collect();
    assert_eq!(statuses, ["running", "queued", "queued"]);
    bench.tasks.release();
    for id in &ids {
        bench.until(id, "completed");
    }
    assert_eq!(bench.tasks.launches(), ids);
}

#[test]
fn a_full_mailbox_refuses_submits_and_keeps_accepted_ones() {
    let gate = Arc::new((Mutex::new(false), std::sync::Condvar::new()));
    let held = gate.clone();
    let test_hook: TestHook = Arc::new(move |name, _| {
        if name == "submit tasks" {
            let open = held.0.lock().unwrap();
            drop(held.1.wait_while(open, |open| !*open).unwrap());
        }
    });
    let bench = TestRuntime::with(|config| config.mailbox = 16, Some(test_hook));
    let handle = bench.runtime.handle();
    let app = TaskApplication::new("agent", "host");
    // The first refusal lets the writer continue.
    let submit = || async {
        let result = handle.queue().submit(app.clone()).await;
        if result.is_err() {
            *gate.0.lock().unwrap() = true;
            gate.1.notify_all();
        }
        result
    };
    let results = wait(futures_util::future::join_all((0..200).map(|_| submit())));
    let (accepted, refused): (Vec<_>, Vec<_>) = results.into_iter().partition(Result::is_ok);
    assert!(!refused.is_empty() && !accepted.is_empty(), "{} accepted", accepted.len());
    assert!(
        refused.iter().all(|error| error.as_ref().is_err_and(|error| error.code() == "overloaded"))
    );
    for id in accepted {
        bench.until(&id.unwrap(), "completed");
    }
}

/// `--until-empty` stops the worker as soon as the last end is stored, but the task's secrets are erased after that.
#[test]
fn a_stopping_worker_finishes_with_a_task_that_the_reaper_ends() {
    let ((begin, has_begun), (resume, resumed)) = (mpsc::channel(), mpsc::channel::<()>());
    let resumed = Mutex::new(resumed);
    let hook: TestHook = Arc::new(move |name, _| {
        if name == WakeTask::NAME {
            begin.send(()).unwrap();
            let _ = resumed.lock().unwrap().recv();
        }
    });
    let bench = TestRuntime::with(|config| config.own_ticks = false, Some(hook));
    let handle = bench.runtime.handle();
    let when = When { expires: Some(NOW + 1.0), ..When::default() };
    let settings = TaskSettings { when, ..TaskSettings::default() };
    let task = NewTask { settings, ..TaskApplication::new("agent", "daytona").into() };
    let id = wait(handle.queue().submit(task)).unwrap();
    let mut endings = handle.endings();
    bench.clock.advance(2.0);
    std::thread::scope(|threads| {
        threads.spawn(|| wait(handle.tick()).map(drop).ok());
        has_begun.recv().unwrap();
        handle.shut_down(Duration::ZERO);
        // The supervisor handles its messages in order.
        wait(handle.answers());
        drop(resume);
    });
    assert_eq!(bench.runtime.join(Duration::MAX), Some(ExitReason::Shutdown));
    assert_eq!(endings.try_recv().unwrap().task_id, id);
}
