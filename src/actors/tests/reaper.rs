//! ReaperActor alone, with `Reap`.

use actix::Addr;

use super::stage::{RIVAL, Stage, TTL, alone};
use crate::actors::reaper::{Reap, ReaperActor};
use crate::domain::run::Attempt;
use crate::domain::status::Status;
use crate::store::ops::Renew;

/// Starts the actor beside a task that another worker has just claimed. This worker could not run the task itself.
async fn with_lease(stage: &Stage) -> (Addr<ReaperActor>, Attempt) {
    let id = stage.submit(r#"{"required_capabilities": ["elsewhere"]}"#).await;
    (stage.start(ReaperActor::new), stage.lease(RIVAL, &id))
}

/// Returns how many tasks were requeued, and how many failed.
async fn reap(stage: &Stage, reaper: &Addr<ReaperActor>) -> (usize, usize) {
    let reaped = stage.serve(reaper.send(Reap)).await.unwrap().unwrap();
    (reaped.requeued, reaped.failed)
}

/// Lets the lease expire, and calls `rival` after the reaper has read it and before the reaper's write.
async fn reap_against(stage: &Stage, reaper: &Addr<ReaperActor>, rival: impl FnOnce()) -> usize {
    stage.clock.advance(TTL + 1.0);
    let reaped = reaper.send(Reap);
    stage.until_write().await;
    rival();
    stage.serve(reaped).await.unwrap().unwrap().requeued
}

#[test]
fn a_lease_is_reaped_only_after_its_expiry() {
    alone(async |stage| {
        let (reaper, Attempt { task_id: id, .. }) = with_lease(stage).await;
        stage.clock.advance(TTL);
        assert_eq!(reap(stage, &reaper).await, (0, 0));
        stage.clock.advance(0.5);
        assert_eq!(reap(stage, &reaper).await, (1, 0));
        let task = stage.task(&id);
        assert_eq!((&*task.status, task.leased_by, task.lease_attempts), ("queued", None, 1));
    });
}

/// Otherwise a task that kills its workers would be requeued for ever.
#[test]
fn the_third_expiry_fails_the_task() {
    alone(async |stage| {
        let (reaper, Attempt { task_id: id, .. }) = with_lease(stage).await;
        for _ in 0..2 {
            stage.clock.advance(TTL + 1.0);
            assert_eq!(reap(stage, &reaper).await, (1, 0));
            stage.lease(RIVAL, &id);
        }
        stage.clock.advance(TTL + 1.0);
        assert_eq!(reap(stage, &reaper).await, (0, 1));
        assert_eq!(stage.reasons(&id).pop().unwrap(), "run.failed.lease_attempts_exhausted");
        assert_eq!(stage.task(&id).lease_attempts, 3);
        assert_eq!(stage.endings.borrow_mut().try_recv().unwrap().status, Status::Failed);
    });
}

#[test]
fn an_outcome_that_comes_before_the_reaper_stands() {
    alone(async |stage| {
        let (reaper, attempt) = with_lease(stage).await;
        let finish = || {
            assert_eq!(stage.write(stage.success_of(RIVAL, &attempt)), Some(Status::Completed));
        };
        assert_eq!(reap_against(stage, &reaper, finish).await, 0);
        assert_eq!(stage.reasons(&attempt.task_id), ["run.started.ok", "run.completed.ok"]);
    });
}

#[test]
fn an_outcome_that_comes_after_the_reaper_is_refused() {
    alone(async |stage| {
        let (reaper, attempt) = with_lease(stage).await;
        stage.clock.advance(TTL + 1.0);
        assert_eq!(reap(stage, &reaper).await, (1, 0));
        assert_eq!(stage.write(stage.success_of(RIVAL, &attempt)), None);
        assert_eq!(stage.reasons(&attempt.task_id), ["run.started.ok", "run.queued.lease_expired"]);
    });
}

#[test]
fn a_renewal_that_comes_before_the_reaper_keeps_the_lease() {
    alone(async |stage| {
        let (reaper, attempt) = with_lease(stage).await;
        let renew = || {
            let (attempts, lease_expires_at) =
                (vec![attempt.clone()], stage.state.services.lease_end());
            stage.write(Renew { owner: RIVAL.into(), attempts, lease_expires_at });
        };
        assert_eq!(reap_against(stage, &reaper, renew).await, 0);
        assert_eq!(stage.task(&attempt.task_id).status, "running");
    });
}

#[test]
fn a_cancelled_task_whose_worker_is_gone_ends_at_its_expiry() {
    alone(async |stage| {
        let (reaper, Attempt { task_id: id, .. }) = with_lease(stage).await;
        stage.cancel(&id).await;
        reap(stage, &reaper).await;
        assert_eq!(stage.task(&id).status, "running");
        stage.clock.advance(TTL + 1.0);
        reap(stage, &reaper).await;
        assert_eq!(stage.reasons(&id), ["run.started.ok", "run.cancelled.operator"]);
    });
}

#[test]
fn after_a_clock_jump_other_workers_have_time_to_renew_their_leases() {
    alone(async |stage| {
        let (reaper, _) = with_lease(stage).await;
        assert_eq!(reap(stage, &reaper).await, (0, 0));
        // By this clock the lease expired long ago, but its owner has had no time to renew it.
        stage.clock.set(3600.0);
        assert_eq!(reap(stage, &reaper).await, (0, 0));
        stage.clock.advance(TTL - 1.0);
        assert_eq!(reap(stage, &reaper).await, (0, 0));
        stage.clock.advance(2.0);
        assert_eq!(reap(stage, &reaper).await, (1, 0));
    });
}
