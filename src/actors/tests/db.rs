//! DbActor alone, with the writes that other actors send it.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use super::stage::{RIVAL, Stage, alone};
use crate::actors::db::DbActor;
use crate::domain::status::Status;
use crate::store::ops::{ClaimOutcome, Renew};
use crate::store::{Lane, StoreError, TestHook};

/// Starts the actor, which takes over the writes from the stage.
async fn start_with(stage: &Stage, hook: TestHook) {
    let mut store = stage.store.borrow().another();
    store.set_test_hook(hook);
    stage.start(|state, watch| DbActor::new(Arc::clone(&state.services), store, watch));
    stage.run_actors().await;
}

async fn start(stage: &Stage) {
    start_with(stage, Arc::new(|_, _| {})).await;
}

#[test]
fn of_two_claims_in_one_batch_the_first_wins() {
    alone(async |stage| {
        start(stage).await;
        let id = stage.submit("{}").await;
        let claim =
            |worker| stage.state.services.writer.write(stage.claim_by(worker, &id), Lane::Second);
        let outcomes = tokio::try_join!(biased; claim(RIVAL), claim(stage.us())).unwrap();
        assert_eq!(outcomes, (ClaimOutcome::Won { attempt: 1 }, ClaimOutcome::Lost));
        assert_eq!(stage.task(&id).leased_by.as_deref(), Some(RIVAL));
        assert_eq!(stage.reasons(&id), ["run.started.ok"]);
    });
}

#[test]
fn an_outcome_overtakes_a_waiting_write_of_the_reaper() {
    alone(async |stage| {
        start(stage).await;
        let attempt = stage.lease(stage.us(), &stage.submit("{}").await);
        let writer = &stage.state.services.writer;
        let reaped = writer.write(stage.reaping(), Lane::Second);
        let finished = writer.write(stage.success_of(stage.us(), &attempt), Lane::First);
        let statuses = tokio::try_join!(biased; reaped, finished).unwrap();
        assert_eq!(statuses, (None, Some(Status::Completed)));
    });
}

/// The same worker has both attempts, so only their numbers tell them apart.
#[test]
fn a_stale_attempt_is_neither_renewed_nor_finished() {
    alone(async |stage| {
        start(stage).await;
        let (services, id) = (&stage.state.services, stage.submit("{}").await);
        let stale = stage.lease(stage.us(), &id);
        stage.write(stage.reaping());
        let current = stage.lease(stage.us(), &id);
        let renew = Renew {
            owner: stage.us().into(),
            attempts: vec![stale.clone()],
            lease_expires_at: services.lease_end(),
        };
        assert!(!services.writer.write(renew, Lane::First).await.unwrap().contains(&stale));
        let finish =
            |attempt| services.writer.write(stage.success_of(stage.us(), attempt), Lane::First);
        assert_eq!(finish(&stale).await.unwrap(), None);
        assert_eq!(stage.task(&id).status, "running");
        assert_eq!(finish(&current).await.unwrap(), Some(Status::Completed));
    });
}

#[test]
fn a_panic_interrupts_the_current_writes_and_leaves_later_ones_to_the_next_actor() {
    alone(async |stage| {
        let id = stage.submit("{}").await;
        let claim = || stage.state.services.writer.write(stage.claim_by(RIVAL, &id), Lane::Second);
        start_with(stage, Arc::new(|_, _| panic!("on purpose"))).await;
        assert!(matches!(claim().await, Err(StoreError::Interrupted)));
        stage.run_actors().await;
        assert!(stage.deaths.take()[0].panicked);
        let (later, ()) = tokio::join!(biased; claim(), start(stage));
        assert_eq!(later.unwrap(), ClaimOutcome::Won { attempt: 1 });
    });
}

#[test]
fn a_write_by_another_process_wakes_the_worker() {
    alone(async |stage| {
        let id = stage.submit("{}").await;
        start(stage).await;
        stage.pass(1.0).await;
        let must_look = &stage.state.services.due.must_look;
        must_look.store(false, Ordering::Relaxed);
        stage.lease(RIVAL, &id);
        stage.pass(1.0).await;
        assert!(must_look.load(Ordering::Relaxed));
    });
}
