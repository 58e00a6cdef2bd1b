//! OutboxActor alone, with a receiver on this machine.

use testkit::receiver::{Receiver, status};

use super::stage::{RIVAL, Stage, alone_with};
use super::support::NOW;
use crate::RuntimeConfig;
use crate::actors::outbox::OutboxActor;
use crate::domain::dispatch::DispatchStatus;
use crate::domain::notification::Backoff;
use crate::domain::notification::address::Allowed;
use crate::store::Notification;
use crate::store::ops::{TakeNotification, Taken, notification_of};

fn settings(config: &mut RuntimeConfig) {
    config.notify.allowed = Allowed::parse(["127.0.0.0/8"]).unwrap();
    config.notify.backoff = Backoff { base: 600.0, cap: 600.0 };
}

/// Ends a task that notifies `receiver`. Returns a function that reads its notification.
async fn notified<'a>(
    stage: &'a Stage,
    receiver: &Receiver,
) -> impl Fn() -> Notification + use<'a> {
    let id = stage.submit(&format!(r#"{{"notify": "{}"}}"#, receiver.url("/"))).await;
    stage.write(stage.success_of(RIVAL, &stage.lease(RIVAL, &id)));
    move || stage.read(notification_of(id.clone())).unwrap()
}

#[test]
fn a_failed_notification_is_sent_again_after_its_backoff() {
    alone_with(settings, async |stage| {
        let receiver = Receiver::answering(|number| status(if number == 0 { 500 } else { 204 }));
        let notification = notified(stage, &receiver).await;
        stage.start(OutboxActor::new);
        stage.until(|| notification().last_error.is_some()).await;
        let backoff = notification().next_attempt_at - NOW;
        assert!((300.0..=600.0).contains(&backoff), "{backoff} s, with jitter");
        stage.pass(backoff - 1.0).await;
        assert_eq!((&*notification().status, notification().attempt), ("pending", 1));
        stage.pass(2.0).await;
        assert_eq!(notification().attempt, 2);
        stage.until(|| notification().status == "delivered").await;
        assert_eq!(receiver.requests().len(), 2);
    });
}

#[test]
fn a_notification_that_another_worker_has_taken_is_sent_only_after_that_lease() {
    alone_with(settings, async |stage| {
        let receiver = Receiver::start();
        let notification = notified(stage, &receiver).await;
        stage.start(OutboxActor::new);
        stage.until_write().await;
        let taken = stage.write(TakeNotification {
            id: notification().id,
            from: DispatchStatus::Pending,
            attempt: 0,
            worker_id: RIVAL.into(),
            lease: 15.0,
            at: NOW,
            transition_id: "taken".into(),
        });
        assert!(matches!(taken, Taken::Won(_)));
        stage.pass(14.0).await;
        assert_eq!((notification().attempt, receiver.requests().len()), (1, 0));
        stage.pass(2.0).await;
        assert_eq!(notification().attempt, 2);
        stage.until(|| notification().status == "delivered").await;
        assert_eq!(receiver.requests().len(), 1);
    });
}
