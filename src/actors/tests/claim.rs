//! ClaimActor alone, with `Claim` and `Refill`. It starts real executors.

use std::time::Duration;

use actix::Addr;

use super::stage::{RIVAL, Stage, TTL, alone, alone_with};
use super::support::NOW;
use crate::actors::claim::{Claim, ClaimActor, Refill};
use crate::domain::transition::Principal;
use crate::process::BootTime;
use crate::store::ops::{Cancel, Heartbeat};

fn up_to(limit: usize) -> Claim {
    Claim { limit, gpu_slots: 0, after: None }
}

/// Returns how many claims were won, and how many were lost.
async fn claim(stage: &Stage, claimer: &Addr<ClaimActor>, limit: usize) -> (usize, usize) {
    let claimed = stage.serve(claimer.send(up_to(limit))).await.unwrap().unwrap();
    (claimed.won, claimed.lost)
}

/// As [`claim`], and calls `rival` after the actor has read the queue and before its write.
async fn claim_against(stage: &Stage, rival: impl FnOnce()) -> (usize, usize) {
    let claimed = stage.start(ClaimActor::new).send(up_to(8));
    stage.until_write().await;
    rival();
    let claimed = stage.serve(claimed).await.unwrap().unwrap();
    (claimed.won, claimed.lost)
}

/// Submits tasks one second apart.
async fn submit_many(stage: &Stage, count: usize, fields: &str) -> Vec<String> {
    let mut ids = Vec::new();
    for _ in 0..count {
        ids.push(stage.submit(fields).await);
        stage.clock.advance(1.0);
    }
    ids
}

async fn launched(stage: &Stage) -> Vec<String> {
    stage.settle().await;
    let mut ids: Vec<_> = stage.launched().into_iter().map(|process| process.task_id).collect();
    ids.sort();
    ids
}

/// lionagi reads the clock once for several claims, so a later lease may have expired before its claim.
#[test]
fn the_oldest_tasks_are_claimed_each_with_a_whole_lease() {
    alone(async |stage| {
        let (ids, claimer) = (submit_many(stage, 4, "{}").await, stage.start(ClaimActor::new));
        for (ids, now) in [(&ids[..2], NOW + 4.0), (&ids[2..], NOW + 1004.0)] {
            assert_eq!(claim(stage, &claimer, 2).await, (2, 0));
            assert_eq!(launched(stage).await, ids);
            for task in ids.iter().map(|id| stage.task(id)) {
                assert_eq!(task.leased_by.as_deref(), Some(stage.us()));
                assert_eq!((task.lease_attempts, task.lease_expires_at), (1, Some(now + TTL)));
            }
            stage.clock.advance(1000.0);
        }
    });
}

/// Otherwise a slow write would let the task outlive its lease.
#[test]
fn the_kill_deadline_counts_from_before_the_write() {
    alone(async |stage| {
        stage.submit("{}").await;
        let deadline_from_now = || BootTime::now().saturating_add(Duration::from_secs(288));
        let (earliest, mut latest) = (deadline_from_now(), BootTime::default());
        claim_against(stage, || latest = deadline_from_now()).await;
        stage.settle().await;
        assert!((earliest..=latest).contains(&stage.launched()[0].kill_deadline.now()));
    });
}

#[test]
fn a_lost_claim_starts_nothing_and_spares_the_other_claims() {
    alone(async |stage| {
        let ids = submit_many(stage, 2, "{}").await;
        assert_eq!(claim_against(stage, || drop(stage.lease(RIVAL, &ids[0]))).await, (1, 1));
        assert_eq!(launched(stage).await, ids[1..]);
        let lost = stage.task(&ids[0]);
        assert_eq!((lost.leased_by.as_deref(), lost.lease_attempts), (Some(RIVAL), 1));
    });
}

#[test]
fn a_task_that_is_cancelled_during_its_claim_does_not_start() {
    alone(async |stage| {
        let id = stage.submit("{}").await;
        let cancel = Cancel::new(&id, Principal::operator("ada"), NOW, "cancel".into()).unwrap();
        assert_eq!(claim_against(stage, || drop(stage.write(cancel))).await, (0, 1));
        assert_eq!(launched(stage).await, [""; 0]);
        assert_eq!(stage.task(&id).status, "cancelled");
    });
}

#[test]
fn a_claim_that_succeeds_during_a_shutdown_is_given_back() {
    alone(async |stage| {
        let id = stage.submit("{}").await;
        assert_eq!(claim_against(stage, || stage.state.is_stopping.set(true)).await, (1, 0));
        assert_eq!(launched(stage).await, [""; 0]);
        stage.until(|| stage.state.nothing_runs()).await;
        assert_eq!(stage.reasons(&id), ["run.started.ok", "run.queued.shutdown"]);
    });
}

#[test]
fn a_worker_with_a_stale_heartbeat_claims_nothing() {
    alone(async |stage| {
        stage.submit("{}").await;
        let claimer = stage.start(ClaimActor::new);
        for (age, won) in [(91.0, 0), (90.0, 1)] {
            stage.write(Heartbeat {
                worker_id: stage.us().into(),
                capabilities: Vec::new(),
                targets: Vec::new(),
                report: None,
                at: NOW - age,
            });
            assert_eq!(claim(stage, &claimer, 1).await, (won, 0));
        }
    });
}

/// lionagi tries only twenty rows, so an idle worker never sees the task behind them.
#[test]
fn twenty_five_tasks_on_a_busy_key_do_not_hide_the_free_task_behind_them() {
    alone_with(
        |config| config.advertise = vec!["gpu-exclusive".into()],
        async |stage| {
            let keyed = r#"{"required_capabilities": ["gpu-exclusive"]}"#;
            stage.lease(RIVAL, &submit_many(stage, 26, keyed).await[0]);
            let free = stage.submit("{}").await;
            assert_eq!(claim(stage, &stage.start(ClaimActor::new), 4).await, (1, 0));
            assert_eq!(launched(stage).await, [free]);
        },
    );
}

#[test]
fn a_refill_claims_what_the_last_pass_has_left_while_that_is_fresh() {
    alone(async |stage| {
        let (ids, claimer) = (submit_many(stage, 4, "{}").await, stage.start(ClaimActor::new));
        let refill = async || claimer.send(Refill { limit: 1 }).await.unwrap();
        assert_eq!(refill().await, None);
        claim(stage, &claimer, 1).await;
        assert_eq!(refill().await, Some(1));
        assert_eq!(launched(stage).await, ids[..2]);
        stage.pass(1.0).await;
        assert_eq!(refill().await, None);
    });
}
