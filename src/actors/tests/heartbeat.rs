//! HeartbeatActor alone, with `Beat` and its timers.

use std::time::Duration;

use super::stage::{Inbox, RIVAL, Stage, TTL, alone, probe};
use super::support::NOW;
use crate::actors::heartbeat::{Beat, HeartbeatActor};
use crate::actors::orders::{Renewed, StopTask};
use crate::actors::state::Running;
use crate::process::BootTime;
use crate::store::ops::list_workers;

/// A running task, and the messages that its executor has received.
struct Task {
    id: String,
    stops: Inbox<StopTask>,
    renewals: Inbox<Renewed>,
}

/// Starts the actor beside one running task.
async fn with_task(stage: &Stage) -> Task {
    let id = stage.submit("{}").await;
    let ((stop, stops), (renewed, renewals)) = (probe(Duration::default), probe(|| ()));
    let running = Running {
        stop,
        renewed,
        panic: probe(|| ()).0,
        has_deadline: true,
        dies_with_worker: false,
        is_starting: false.into(),
        is_over: false.into(),
        has_gpus: false,
        timeout: None.into(),
    };
    stage.state.add_running(stage.lease(stage.us(), &id), running);
    stage.start(HeartbeatActor::new);
    stage.settle().await;
    Task { id, stops, renewals }
}

fn heartbeats(stage: &Stage) -> Vec<f64> {
    stage.read(list_workers()).into_iter().map(|worker| worker.last_heartbeat_at).collect()
}

#[test]
fn a_beat_is_written_only_when_it_is_due_or_has_news() {
    alone(async |stage| {
        let heartbeat = stage.start(HeartbeatActor::new);
        let beat_after = async |seconds| {
            stage.clock.advance(seconds);
            stage.serve(heartbeat.send(Beat)).await.unwrap().unwrap();
            heartbeats(stage)
        };
        assert_eq!(beat_after(0.0).await, [NOW]);
        assert_eq!(beat_after(29.0).await, [NOW]);
        assert_eq!(beat_after(1.0).await, [NOW + 30.0]);
        stage.state.concurrency.set(3);
        assert_eq!(beat_after(1.0).await, [NOW + 31.0]);
    });
}

#[test]
fn the_heartbeat_continues_without_ticks() {
    alone(async |stage| {
        stage.start(HeartbeatActor::new);
        for beat in [30.0, 60.0] {
            stage.pass(30.0).await;
            assert_eq!(heartbeats(stage), [NOW + beat]);
        }
    });
}

#[test]
fn a_lease_is_renewed_after_each_third_of_its_lifetime() {
    alone(async |stage| {
        let task = with_task(stage).await;
        for round in 1..=7 {
            stage.pass(99.0).await;
            assert_eq!(task.renewals.take(), []);
            stage.pass(1.0).await;
            assert_eq!(task.renewals.take().len(), 1);
            let expiry = NOW + 100.0 * f64::from(round) + TTL;
            assert_eq!(stage.task(&task.id).lease_expires_at, Some(expiry));
        }
        assert_eq!(task.stops.take(), []);
        assert_eq!(stage.reasons(&task.id), ["run.started.ok"], "a renewal is no transition");
    });
}

/// Otherwise a slow write would let the task outlive its lease.
#[test]
fn the_new_kill_deadline_counts_from_before_the_write() {
    alone(async |stage| {
        let task = with_task(stage).await;
        let deadline_from_now = || BootTime::now().saturating_add(Duration::from_secs(288));
        let earliest = deadline_from_now();
        stage.state.services.due.renewal.notify_one();
        stage.until_write().await;
        let latest = deadline_from_now();
        stage.settle().await;
        assert!((earliest..=latest).contains(&task.renewals.take()[0].kill_deadline));
    });
}

#[test]
fn a_failed_renewal_moves_no_deadline_and_is_retried() {
    alone(async |stage| {
        let task = with_task(stage).await;
        stage.state.services.due.renewal.notify_one();
        stage.until_write().await;
        stage.fail_writes();
        stage.settle().await;
        assert_eq!((task.renewals.take(), task.stops.take()), (vec![], vec![]));
        stage.pass(1.0).await;
        assert_eq!(task.renewals.take().len(), 1);
    });
}

#[test]
fn a_stale_owner_renews_nothing_and_stops_its_task() {
    alone(async |stage| {
        let task = with_task(stage).await;
        stage.write(stage.reaping());
        stage.lease(RIVAL, &task.id);
        stage.clock.advance(100.0);
        stage.state.services.due.renewal.notify_one();
        stage.until_write().await;
        stage.commit();
        stage.run_actors().await;
        assert_eq!((task.renewals.take(), task.stops.take()), (vec![], vec![StopTask::LeaseLost]));
        assert_eq!(stage.task(&task.id).lease_expires_at, Some(NOW + TTL));
    });
}

#[test]
fn a_requeue_by_another_worker_is_noticed_before_the_next_renewal() {
    alone(async |stage| {
        let task = with_task(stage).await;
        stage.write(stage.reaping());
        stage.state.services.due.store_changed();
        stage.settle().await;
        assert_eq!(task.stops.take(), [StopTask::LeaseLost]);
    });
}

#[test]
fn a_cancel_reaches_the_executor() {
    alone(async |stage| {
        let task = with_task(stage).await;
        stage.cancel(&task.id).await;
        stage.settle().await;
        assert_eq!(task.stops.take(), [StopTask::Cancel]);
    });
}
