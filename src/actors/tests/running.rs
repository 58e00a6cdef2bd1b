//! How tasks end or are requeued.

use std::time::Duration;

use super::support::{Plan, TestRuntime, failing, until, wait};
use crate::domain::ending::Execution;
use crate::domain::status::Status;
use crate::domain::task::TaskApplication;
use crate::domain::transition::Principal;
use crate::runtime::{ExitReason, LaunchFailure};
use crate::store::ops::Cancelled;
use crate::store::tests::write_sql;

#[test]
fn exit_codes_and_errors_are_stored() {
    let bench = TestRuntime::new();
    let ends = [
        ("agent", Plan::End(Ok(Execution { exit_code: 0, detail: "dropped".into() }))),
        ("flow", Plan::End(Ok(Execution { exit_code: 7, detail: "bad".into() }))),
        ("play", Plan::End(Ok(Execution { exit_code: -9, detail: String::new() }))),
        ("fanout", failing("LiNotFound", "no li")),
    ];
    let ids: Vec<_> = ends
        .into_iter()
        .map(|(kind, plan)| {
            bench.tasks.plan(kind, plan);
            bench.submit(kind)
        })
        .collect();
    let task = bench.until(&ids[0], "completed");
    assert_eq!((task.exit_code, task.error_detail, task.lease_attempts), (Some(0), None, 1));
    let task = bench.until(&ids[1], "failed");
    assert_eq!((task.exit_code, task.error_detail.as_deref()), (Some(7), Some("bad")));
    let task = bench.until(&ids[2], "failed");
    assert_eq!((task.exit_code, task.error_detail.as_deref()), (Some(-9), Some("exit code -9")));
    let task = bench.until(&ids[3], "failed");
    assert_eq!(
        (task.exit_code, task.error_detail.as_deref()),
        (Some(1), Some("LiNotFound: no li"))
    );
    assert_eq!(bench.reasons(&ids[1]), ["run.started.ok", "run.failed.exit_nonzero"]);
}

#[test]
fn a_task_that_cannot_start_for_lack_of_resources_is_requeued() {
    let bench = TestRuntime::new();
    bench.tasks.plan("agent", Plan::End(Err(LaunchFailure::NoResources("no descriptors".into()))));
    let id = bench.submit("agent");
    until(|| {
        let reasons = bench.reasons(&id);
        if reasons.iter().any(|code| code == "run.queued.start_failed") {
            Ok(())
        } else {
            Err(format!("{reasons:?}"))
        }
    });
    bench.tasks.plan("agent", Plan::End(Ok(Execution::OK)));
    bench.until(&id, "completed");
}

#[test]
fn a_task_with_unreadable_arguments_fails() {
    let bench = TestRuntime::new();
    let mut app = TaskApplication::new("agent", "host");
    app.required_capabilities = vec!["later".into()];
    let mut other = bench.other();
    let id = other.submit_task(&app).unwrap();
    drop(other);
    let path = bench.url.strip_prefix("sqlite:").unwrap();
    write_sql(
        path,
        "UPDATE schedule_runs SET action_args = 'not json', required_capabilities = '[]'",
    );
    wait(bench.runtime.handle().tick()).unwrap();
    let task = bench.until(&id, "failed");
    assert!(task.error_detail.unwrap().contains("action_args"));
    assert!(bench.tasks.launches().is_empty());
}

#[test]
fn a_queued_task_is_cancelled_at_once_and_a_running_one_when_it_has_ended() {
    let bench = TestRuntime::with(|config| config.concurrency = 1, None);
    bench.tasks.plan("agent", Plan::Wait);
    let (running, queued) = (bench.submit("agent"), bench.submit("agent"));
    bench.until(&running, "running");
    let cancel = |id: &str| {
        wait(bench.runtime.handle().queue().cancel(id, &Principal::operator("test"))).unwrap()
    };
    assert!(matches!(cancel(&queued), Cancelled::Yes { .. }));
    assert_eq!(cancel(&running), Cancelled::Requested);
    let task = bench.until(&running, "cancelled");
    assert_eq!(task.status_reason_code.as_deref(), Some("run.cancelled.operator"));
    assert_eq!(
        bench.history(&running)[1].actor.as_deref(),
        Some("test"),
        "the history names who cancelled the task"
    );
    assert_eq!(cancel(&running), Cancelled::TooLate(Status::Cancelled));
    assert_eq!(cancel("nobody"), Cancelled::NotFound);
    let nul = wait(bench.runtime.handle().queue().cancel("no\0body", &Principal::operator("test")));
    assert_eq!(nul.unwrap_err().code(), "nul");
    assert_eq!(bench.tasks.launches(), [running]);
}

#[test]
fn a_cancel_by_another_process_reaches_the_task() {
    let bench = TestRuntime::new();
    bench.tasks.plan("agent", Plan::Wait);
    let id = bench.submit("agent");
    bench.until(&id, "running");
    let by = Principal::operator("elsewhere");
    assert_eq!(
        wait(bench.other().queue().unwrap().cancel(&id, &by)).unwrap(),
        Cancelled::Requested
    );
    bench.until(&id, "cancelled");
}

#[test]
fn a_shutdown_requeues_running_tasks() {
    let bench = TestRuntime::new();
    bench.tasks.plan("agent", Plan::Wait);
    let ids: Vec<_> = (0..5).map(|_| bench.submit("agent")).collect();
    for id in &ids {
        bench.until(id, "running");
    }
    let mut other = bench.other();
    assert_eq!(bench.end(), ExitReason::Shutdown);
    for id in &ids {
        let task = other.run(id).unwrap();
        assert_eq!(
            (task.status.as_str(), task.leased_by, task.lease_attempts),
            ("queued", None, 1)
        );
        assert_eq!(task.status_reason_code.as_deref(), Some("run.queued.shutdown"));
    }
}

#[test]
fn a_worker_that_drains_finishes_its_tasks_and_starts_no_others() {
    let bench = TestRuntime::with(|config| config.concurrency = 1, None);
    bench.tasks.plan("agent", Plan::Wait);
    let (first, second) = (bench.submit("agent"), bench.submit("agent"));
    bench.until(&first, "running");
    let mut other = bench.other();
    bench.runtime.handle().shut_down(Duration::from_secs(3600));
    bench.tasks.release();
    assert_eq!(bench.runtime.join(Duration::MAX), Some(ExitReason::Shutdown));
    assert_eq!(other.run(&first).unwrap().status, "completed");
    assert_eq!(other.run(&second).unwrap().status, "queued");
}
