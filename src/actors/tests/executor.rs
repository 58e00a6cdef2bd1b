//! ExecutorActor alone, with `StopTask` and `Renewed`.

use std::time::Duration;

use actix::Addr;

use super::stage::{Process, RIVAL, Stage, alone};
use crate::actors::executor::{ExecutorActor, Work, start};
use crate::actors::orders::{Renewed, StopTask};
use crate::domain::ending::EndedBy;
use crate::domain::run::{Attempt, QueuedTask};
use crate::gpus::Assignment;
use crate::process::BootTime;
use crate::store::ops::StartTask;

/// The boot clock cannot be paused, so the tests leave minutes between a deadline and the time at which they expect nothing.
fn in_seconds(seconds: u64) -> BootTime {
    BootTime::now().saturating_add(Duration::from_secs(seconds))
}

fn shutdown(seconds: u64) -> StopTask {
    StopTask::Shutdown { max_grace: Duration::from_secs(seconds) }
}

/// Claims a new task and creates its executor, which has not run yet.
async fn claimed(stage: &Stage, fields: &str, deadline: BootTime) -> (String, Addr<ExecutorActor>) {
    let id = stage.submit(fields).await;
    let (_, stored) = stage.write(StartTask(stage.claim_by(stage.us(), &id)));
    let task = QueuedTask {
        id: id.clone(),
        action_kind: "agent".into(),
        required_capabilities: None,
        execution_target: None,
        concurrency_key: None,
        queued_at: None,
    };
    let work = Work::Claimed(task, Box::new(stored), Assignment::default());
    let attempt = Attempt { task_id: id.clone(), attempt: 1 };
    (id, start(&stage.state, work, attempt, deadline))
}

/// As [`claimed`], and waits for the launch.
async fn running(
    stage: &Stage,
    fields: &str,
    deadline: BootTime,
) -> (String, Addr<ExecutorActor>, Process) {
    let (id, executor) = claimed(stage, fields, deadline).await;
    stage.settle().await;
    (id, executor, stage.launched().pop().unwrap())
}

/// Waits for the end of the executor, and returns the task's last reason.
async fn outcome(stage: &Stage, id: &str) -> String {
    stage.until(|| stage.state.nothing_runs()).await;
    stage.reasons(id).pop().unwrap()
}

#[test]
fn the_executor_stores_the_outcome_announces_it_and_ends() {
    alone(async |stage| {
        let (id, executor, process) = running(stage, "{}", in_seconds(1000)).await;
        assert_eq!(stage.state.free_slots(), 7);
        process.succeed();
        assert_eq!(outcome(stage, &id).await, "run.completed.ok");
        assert_eq!(stage.endings.borrow_mut().try_recv().unwrap().task_id, id);
        assert_eq!((stage.state.free_slots(), executor.connected()), (8, false));
        assert!(!stage.deaths.take()[0].panicked);
    });
}

#[test]
fn a_stop_before_the_start_launches_nothing() {
    alone(async |stage| {
        let (id, executor) = claimed(stage, "{}", in_seconds(1000)).await;
        executor.do_send(shutdown(60));
        stage.settle().await;
        assert!(stage.launched().is_empty());
        assert_eq!(outcome(stage, &id).await, "run.queued.shutdown");
    });
}

#[test]
fn an_executor_that_is_created_during_a_shutdown_launches_nothing() {
    alone(async |stage| {
        stage.state.stop_grace.set(Some(Duration::ZERO));
        let (id, _) = claimed(stage, "{}", in_seconds(1000)).await;
        stage.settle().await;
        assert!(stage.launched().is_empty());
        assert_eq!(outcome(stage, &id).await, "run.queued.shutdown");
    });
}

#[test]
fn later_stops_keep_the_first_reason_and_only_shorten_the_grace_period() {
    alone(async |stage| {
        let (id, executor, process) = running(stage, r#"{"grace": 30}"#, in_seconds(1000)).await;
        stage.cancel(&id).await;
        let orders = [(StopTask::Cancel, 30, 30), (shutdown(2), 2, 2), (shutdown(60), 30, 2)];
        for (order, answer, grace) in orders {
            assert_eq!(executor.send(order).await.unwrap().as_secs(), answer);
            assert_eq!(process.stop_order(), Some((EndedBy::Cancel, grace)));
        }
        process.obey();
        assert_eq!(outcome(stage, &id).await, "run.cancelled.operator");
    });
}

#[test]
fn without_a_renewal_the_task_is_stopped_at_its_kill_deadline() {
    alone(async |stage| {
        let (id, _, process) = running(stage, r#"{"grace": 30}"#, in_seconds(1000)).await;
        stage.pass(800.0).await;
        assert_eq!(process.stop_order(), None);
        stage.pass(201.0).await;
        // The task's own grace period would outlast the lease.
        assert_eq!(process.stop_order(), Some((EndedBy::LostLease, 10)));
        process.obey();
        assert_eq!(outcome(stage, &id).await, "run.queued.lease_expired");
    });
}

#[test]
fn a_renewal_in_the_mailbox_overtakes_a_deadline_that_is_due() {
    alone(async |stage| {
        let (_, executor, process) = running(stage, "{}", in_seconds(1000)).await;
        stage.advance(1001.0).await;
        let kill_deadline = in_seconds(2000);
        executor.do_send(Renewed { kill_deadline });
        stage.pass(1800.0).await;
        assert_eq!((process.stop_order(), process.kill_deadline.now()), (None, kill_deadline));
        stage.pass(201.0).await;
        assert_eq!(process.stop_order(), Some((EndedBy::LostLease, 10)));
    });
}

#[test]
fn a_renewal_extends_a_cancelled_task_but_not_one_whose_lease_is_lost() {
    alone(async |stage| {
        let (_, executor, process) = running(stage, r#"{"grace": 30}"#, in_seconds(1000)).await;
        let kill_deadline = in_seconds(2000);
        executor.do_send(StopTask::Cancel);
        executor.do_send(Renewed { kill_deadline });
        executor.do_send(StopTask::LeaseLost);
        executor.send(Renewed { kill_deadline: in_seconds(3000) }).await.unwrap();
        assert_eq!(process.kill_deadline.now(), kill_deadline);
        assert_eq!(process.stop_order(), Some((EndedBy::Cancel, 10)));
    });
}

#[test]
fn a_renewal_gives_no_deadline_to_a_kept_lease() {
    alone(async |stage| {
        let (_, executor, process) = running(stage, "{}", BootTime::NEVER).await;
        executor.do_send(Renewed { kill_deadline: in_seconds(1000) });
        stage.pass(2000.0).await;
        assert_eq!((process.stop_order(), process.kill_deadline.now()), (None, BootTime::NEVER));
        assert!(!stage.state.has_deadlines());
    });
}

#[test]
fn the_mailbox_is_never_full() {
    alone(async |stage| {
        let (_, executor, process) = running(stage, "{}", in_seconds(1000)).await;
        let deadlines: Vec<_> = (2000..2100).map(in_seconds).collect();
        for &kill_deadline in &deadlines {
            executor.try_send(Renewed { kill_deadline }).unwrap();
        }
        assert_eq!(stage.state.stop_tasks(Duration::MAX, false).await.as_secs(), 5);
        assert_eq!(process.kill_deadline.now(), deadlines[99]);
        assert_eq!(process.stop_order(), Some((EndedBy::Stop, 5)));
    });
}

#[test]
fn a_task_is_stopped_at_its_timeout() {
    alone(async |stage| {
        let (id, _, process) = running(stage, r#"{"timeout": 60}"#, in_seconds(1000)).await;
        stage.pass(59.0).await;
        assert_eq!(process.stop_order(), None);
        stage.pass(2.0).await;
        assert_eq!(process.stop_order(), Some((EndedBy::Timeout, 5)));
        process.obey();
        assert_eq!(outcome(stage, &id).await, "run.timed_out.deadline");
        assert!(stage.task(&id).ended_at.is_some());
    });
}

#[test]
fn an_outcome_outlasts_failing_writes_late_stops_and_the_kill_deadline() {
    alone(async |stage| {
        let (id, executor, process) = running(stage, "{}", in_seconds(1000)).await;
        process.succeed();
        for order in [StopTask::Cancel, StopTask::LeaseLost, shutdown(0)].repeat(5) {
            stage.until_write().await;
            stage.fail_writes();
            executor.send(order).await.unwrap();
            stage.run_actors().await;
            stage.advance(3600.0).await;
        }
        assert_eq!(stage.task(&id).status, "running");
        assert_eq!(outcome(stage, &id).await, "run.completed.ok");
    });
}

#[test]
fn the_outcome_of_a_stale_owner_is_dropped() {
    alone(async |stage| {
        let (id, _, process) = running(stage, "{}", in_seconds(1000)).await;
        process.succeed();
        stage.until_write().await;
        stage.write(stage.reaping());
        stage.lease(RIVAL, &id);
        assert_eq!(outcome(stage, &id).await, "run.started.ok");
        assert_eq!(stage.task(&id).leased_by.as_deref(), Some(RIVAL));
        assert!(stage.endings.borrow().is_empty());
    });
}
