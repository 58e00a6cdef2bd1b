//! Notifications in the store: each ended task has one, and only one sender at a time sends it.

use leasehold::internal::StateDbExt;
use leasehold::internal::clock::Clock;
use leasehold::internal::domain::dispatch::DispatchStatus;
use leasehold::internal::domain::ending::{Ending, Execution};
use leasehold::internal::domain::notification::{Backoff, Failed, KIND, LATER, Notify};
use leasehold::internal::domain::reason::{Reason, ReasonCode};
use leasehold::internal::domain::run::Attempt;
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::transition::{
    DispatchPatch, DispatchPrecondition, Principal, PrincipalType, Transition, TransitionRequest,
    TransitionResult,
};
use leasehold::internal::store::ops::{self, ChangeDispatch, Rejected, Taken};
use leasehold::internal::store::{Notification, Store};
use leasehold::{Config, Error};
use serde_json::json;
use testkit::places::{Engine, Place, Raw, engines};

use crate::store::kit::{at_once, change, claim, count, one, snapshot, store, submit, task, write};

const HOOK: &str = "https://example.com/hook";

/// A submit of a task that asks for a notification.
fn submit_notifying(id: &str) -> ops::Submit {
    let mut submit = submit(id);
    submit.settings.notify = Some(Notify { within: Some(100.0), ..Notify::to(HOOK) });
    submit
}

fn notification_of(store: &mut Store, task_id: &str) -> Option<Notification> {
    store.read(&ops::notification_of(task_id.into())).unwrap()
}

/// A store with the cancelled task `r` and its notification `end`.
fn with_a_notification(place: &Place) -> Store {
    let mut store = store(place);
    store.write(&submit_notifying("r")).unwrap();
    let end = change("r", Some(Status::Queued), Status::Cancelled, "end");
    assert!(store.write(&end).unwrap().unwrap().is_applied());
    store
}

fn take(from: DispatchStatus, attempt: i32, transition: &str) -> ops::TakeNotification {
    ops::TakeNotification {
        id: "end".into(),
        from,
        attempt,
        worker_id: "w".into(),
        lease: 15.0,
        at: 1_010.0,
        transition_id: transition.into(),
    }
}

fn settle(attempt: i32, result: Result<(), Failed>, transition: &str) -> ops::SettleNotification {
    ops::SettleNotification {
        id: "end".into(),
        attempt,
        worker_id: "w".into(),
        result,
        backoff: Backoff { base: 2.0, cap: 3600.0 },
        at: 1_020.0,
        transition_id: transition.into(),
    }
}

fn finish(task_id: &str, outcome: ops::Outcome, transition: &str) -> ops::Finish {
    ops::Finish {
        attempt: Attempt { task_id: task_id.into(), attempt: 1 },
        owner: "w".into(),
        outcome,
        end: None,
        at: 1_500.0,
        transition_id: transition.into(),
    }
}

#[test]
fn every_ended_task_has_one_notification() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        let failed: Ending = Execution { exit_code: 7, detail: "a secret".into() }.into();
        let outcomes = [
            ("completed", ops::Outcome::Ended(Execution::OK.into())),
            ("failed", ops::Outcome::Ended(failed)),
            ("cancelled", ops::Outcome::Cancelled),
            ("timed_out", ops::Outcome::TimedOut),
        ];
        let mut ended: Vec<(String, &str)> = Vec::new();
        for (status, outcome) in outcomes {
            let id = format!("r-{status}");
            store.write(&submit_notifying(&id)).unwrap();
            store.write(&claim(&id, None, "w", &format!("claim-{id}"))).unwrap();
            let transition = format!("end-{id}");
            assert!(store.write(&finish(&id, outcome, &transition)).unwrap().is_some());
            ended.push((id, status));
        }
        // Cancelled in the queue.
        store.write(&submit_notifying("waits")).unwrap();
        let by = Principal::operator("o");
        let cancel = ops::Cancel::new("waits", by, 1_500.0, "end-waits".into()).unwrap();
        let cancelled = store.write(&cancel).unwrap();
        assert!(matches!(cancelled, ops::Cancelled::Yes { .. }), "{cancelled:?}");
        ended.push(("waits".into(), "cancelled"));
        // Expired in the queue.
        let mut late = submit_notifying("late");
        late.settings.when.expires = Some(1_200.0);
        store.write(&late).unwrap();
        let (task_id, due) = ("late".into(), ops::Due::Expiry);
        let transition_ids = ["end-late".into(), "unused".into()];
        let skipped = store
            .write(&ops::WakeTask {
                task_id,
                due,
                now: 1_500.0.into(),
                at: 1_500.0,
                transition_ids,
            })
            .unwrap();
        assert_eq!(skipped, Some(Status::Skipped));
        ended.push(("late".into(), "skipped"));
        // Failed, because its last lease expired.
        store.write(&submit_notifying("lost")).unwrap();
        store.write(&claim("lost", None, "w", "claim-lost")).unwrap();
        let seen = ops::ExpiredLease {
            task_id: "lost".into(),
            lease_expires_at: 2_000.0,
            lease_attempts: 1,
            claimed_at: None,
            leased_by: None,
        };
        let (counted, max_attempts) = (ops::Counted::Attempts, 1);
        let reap = ops::Reap {
            seen,
            counted,
            max_attempts,
            at: 1_500.0,
            transition_id: "end-lost".into(),
        };
        assert_eq!(store.write(&reap).unwrap(), Some(Status::Failed));
        ended.push(("lost".into(), "failed"));
        // Ended by a program that changes the status itself.
        store.write(&submit_notifying("raw")).unwrap();
        let mut end = change("raw", Some(Status::Queued), Status::Skipped, "end-raw");
        end.at = 1_500.0;
        assert!(store.write(&end).unwrap().unwrap().is_applied());
        ended.push(("raw".into(), "skipped"));

        for (id, status) in &ended {
            let notification = notification_of(&mut store, id).unwrap();
            assert_eq!(notification.id, format!("end-{id}"), "the id of the last transition");
            assert_eq!((notification.status.as_str(), notification.attempt), ("pending", 0));
            assert_eq!(
                (notification.kind.as_str(), notification.deliver_to.as_str()),
                (KIND, HOOK)
            );
            assert_eq!(notification.max_attempts, 12);
            assert_eq!(notification.expires_at, Some(1_600.0), "100 s after the end");
            let said: serde_json::Value = serde_json::from_str(&notification.payload.0).unwrap();
            assert_eq!(said["event"], notification.id.as_str());
            assert_eq!(said["data"]["task_id"], id.as_str());
            assert_eq!(said["data"]["status"], *status, "{said}");
            assert_eq!(said["data"]["ended_at"], json!(1500.0));
            let code = if *status == "failed" && id != "lost" { json!(7) } else { json!(null) };
            let code = if *status == "completed" { json!(0) } else { code };
            assert_eq!(said["data"]["exit_code"], code, "{said}");
            assert!(!notification.payload.0.contains("secret"), "{said}");
        }
        assert_eq!(count(&mut place.raw(), "dispatch_outbox"), ended.len());
        // No notification is stored for a task without `notify`, or for a task that has not ended.
        store.write(&submit("plain")).unwrap();
        store.write(&submit_notifying("queued")).unwrap();
        let end = change("plain", Some(Status::Queued), Status::Cancelled, "end-plain");
        store.write(&end).unwrap().unwrap();
        assert_eq!(count(&mut place.raw(), "dispatch_outbox"), ended.len());
        let verified = verify(&mut store);
        assert_eq!((verified.notifications, verified.faults), (ended.len(), vec![]), "{engine:?}");
    }
}

fn verify(store: &mut Store) -> ops::Verified {
    store.read(&ops::Verify { most_expiries: 3, is_complete: true }).unwrap()
}

#[test]
fn a_requeued_task_has_no_notification() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        store.write(&submit_notifying("r")).unwrap();
        store.write(&claim("r", None, "w", "c")).unwrap();
        let requeued = ops::Outcome::Requeued(Reason::new(ReasonCode::SHUTDOWN, ""));
        assert_eq!(store.write(&finish("r", requeued, "f")).unwrap(), Some(Status::Queued));
        assert_eq!(notification_of(&mut store, "r"), None);
    }
}

#[test]
fn a_conflicting_outbox_row_does_not_stop_a_task_from_ending() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        store.write(&submit_notifying("r")).unwrap();
        place.raw().run(
            "INSERT INTO dispatch_outbox (id, kind, deliver_to, payload, dedup_key, next_attempt_at, created_at)
             VALUES ('x', 'other', 'y', '{}', 'leasehold.task_ended:r', 0, 0)",
        );
        let end = change("r", Some(Status::Queued), Status::Cancelled, "end");
        assert!(store.write(&end).unwrap().unwrap().is_applied());
        assert_eq!(count(&mut place.raw(), "dispatch_outbox"), 1);
    }
}

/// Replaces the outbox with the notification `n` in this status, and deletes the history.
fn reset_outbox(raw: &mut Raw, status: DispatchStatus, ack_required: i32) {
    raw.run("DELETE FROM status_transitions; DELETE FROM dispatch_outbox");
    raw.run(&format!(
        "INSERT INTO dispatch_outbox (id, kind, deliver_to, payload, status, attempt, next_attempt_at, last_error, ack_required, created_at)
         VALUES ('n', 'terminal_notify', 'x', '{{}}', '{status}', 2, 5.5, 'bad', {ack_required}, 0)"
    ));
}

/// A change of the notification `n`. `wrong` names the precondition that does not hold.
fn change_notification(
    from: Option<DispatchStatus>,
    to: DispatchStatus,
    wrong: &str,
) -> ChangeDispatch {
    ChangeDispatch {
        transition: Transition {
            id: "n".into(),
            from: from.map(|status| status.as_str().into()),
            to,
            reason: Reason::new(ReasonCode::DISPATCH_BACKOFF, "because a test says so"),
            principal: Principal::operator("test"),
            guard: DispatchPrecondition {
                attempt: Some(if wrong == "attempt" { 1 } else { 2 }),
                next_attempt_at: Some(if wrong == "time" { 5.0 } else { 5.5 }),
                last_error: Some(if wrong == "error" { "good".into() } else { "bad".into() }),
            },
            patch: DispatchPatch {
                attempt: Some(7),
                next_attempt_at: Some(9.25),
                last_error: Some(None),
            },
            idempotency_key: None,
        },
        key: None,
        at: 1_002.0,
        transition_id: "f".into(),
    }
}

#[test]
fn only_declared_notification_transitions_apply_and_others_write_nothing() {
    use DispatchStatus::Acked;
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        let mut raw = place.raw();
        let pairs =
            DispatchStatus::ALL.iter().flat_map(|from| DispatchStatus::ALL.map(|to| (*from, to)));
        for (from, to) in pairs {
            let declared = from.may_become(to);
            reset_outbox(&mut raw, from, 1);
            let before = snapshot(&mut raw);
            // An undeclared transition is refused even if every precondition holds.
            let right = (!declared).then_some("");
            for wrong in ["attempt", "time", "error"].into_iter().chain(right) {
                for named in [Some(from), None] {
                    let outcome = store.write(&change_notification(named, to, wrong)).unwrap();
                    let what =
                        format!("{engine:?}: {named:?} {from} to {to}, {wrong:?}: {outcome:?}");
                    match declared {
                        true => {
                            assert_eq!(
                                outcome,
                                Ok(TransitionResult::Conflict { found: from }),
                                "{what}"
                            )
                        }
                        false => assert!(matches!(outcome, Err(Rejected::Refused(_))), "{what}"),
                    }
                }
            }
            assert_eq!(snapshot(&mut raw), before, "{engine:?}: {from} to {to}");
            if !declared {
                continue;
            }
            for named in [Some(from), None] {
                reset_outbox(&mut raw, from, 1);
                let outcome = store.write(&change_notification(named, to, "")).unwrap();
                let (transition_id, previous) = ("f".into(), from);
                let (event_id, current) = (None, to);
                let applied =
                    TransitionResult::Applied { transition_id, event_id, previous, current };
                assert_eq!(outcome, Ok(applied));
                let row = "SELECT status || ' ' || attempt || ' ' || next_attempt_at || ' ' || coalesce(last_error, '-') AS value FROM dispatch_outbox";
                assert_eq!(one(&mut raw, row), format!("{to} 7 9.25 -"));
                let transition = "SELECT entity_type || ' ' || entity_id || ' ' || previous_status || ' ' || status || ' ' || source AS value FROM status_transitions";
                assert_eq!(one(&mut raw, transition), format!("dispatch n {from} {to} operator"));
                assert_eq!(count(&mut raw, "status_transitions"), 1);
            }
            if to == Acked {
                reset_outbox(&mut raw, from, 0);
                let refused = store.write(&change_notification(None, to, "")).unwrap();
                assert!(
                    matches!(refused, Err(Rejected::Refused(_))),
                    "no acknowledgement is required: {refused:?}"
                );
            }
        }
        let mut nobody = change_notification(None, Acked, "");
        nobody.transition.id = "nobody".into();
        assert_eq!(store.write(&nobody).unwrap(), Err(Rejected::NotFound));
    }
}

#[test]
fn a_consumer_acknowledges_a_notification_by_a_request() {
    let place = Place::new(Engine::Sqlite);
    let mut queue = place.queue();
    let mut raw = place.raw();
    let request = |entity: &str, to: &str| TransitionRequest {
        entity_type: entity.into(),
        entity_id: "n".into(),
        from_state: None,
        to_state: to.into(),
        reason: Reason { code: "dispatch.acked.consumer".to_owned(), ..Reason::default() },
        actor: Principal { kind: PrincipalType::Webhook, id: "w".into() },
        idempotency_key: "k".into(),
    };
    let check = |request: TransitionRequest| {
        let guard = DispatchPrecondition { attempt: Some(2), ..DispatchPrecondition::default() };
        let patch = DispatchPatch { last_error: Some(None), ..DispatchPatch::default() };
        request.check_dispatch(guard, patch)
    };
    reset_outbox(&mut raw, DispatchStatus::Delivered, 1);
    let transition = check(request("dispatch", "acked")).unwrap();
    let nobody = Transition { id: "nobody".into(), ..transition.clone() };
    assert!(queue.change_dispatch(transition).unwrap().is_applied());
    match queue.change_dispatch(nobody) {
        Err(Error::NotFound { entity: "dispatch", .. }) => {}
        other => panic!("{other:?}"),
    }
    assert_eq!(one(&mut raw, "SELECT status AS value FROM dispatch_outbox"), "acked");
    let refused = |entity, to| check(request(entity, to)).unwrap_err().category();
    assert_eq!(refused("dispatch", "completed"), "to_status_invalid");
    assert_eq!(refused("schedule_run", "cancelled"), "other_entity");
}

#[test]
fn of_sixteen_claims_of_a_notification_one_wins() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut first = with_a_notification(&place);
        let winners = |from: DispatchStatus, attempt: i32| {
            let taken = at_once(16, |number| {
                let transition = format!("take-{attempt}-{number}");
                write(&mut store(&place), &take(from, attempt, &transition))
            });
            taken.into_iter().filter(|taken| matches!(taken, Taken::Won(_))).count()
        };
        assert_eq!(winners(DispatchStatus::Pending, 0), 1);
        // The winner dies, and sixteen others claim the notification again.
        assert_eq!(winners(DispatchStatus::Delivering, 1), 1);
        assert_eq!(count(&mut place.raw(), "status_transitions WHERE entity_type = 'dispatch'"), 2);
        // The result of the first attempt arrives too late and changes nothing.
        assert_eq!(first.write(&settle(1, Ok(()), "late")).unwrap(), None);
        let delivered = first.write(&settle(2, Ok(()), "in-time")).unwrap();
        assert_eq!(delivered, Some(DispatchStatus::Delivered));
        assert_eq!(verify(&mut first).faults, []);
    }
}

#[test]
fn a_failed_notification_is_retried_later_and_given_up_after_the_last_attempt() {
    let place = Place::new(Engine::Sqlite);
    let mut store = with_a_notification(&place);
    let failed = || Err(Failed { wait: Some(30.0), ..Failed::again("it is\0 down") });
    store.write(&take(DispatchStatus::Pending, 0, "t1")).unwrap();
    let leased = notification_of(&mut store, "r").unwrap();
    assert!((leased.next_attempt_at - 1_025.0).abs() < 1e-4, "{leased:?}");
    let pending = store.write(&settle(1, failed(), "s1")).unwrap();
    assert_eq!(pending, Some(DispatchStatus::Pending));
    let waits = notification_of(&mut store, "r").unwrap();
    assert!((waits.next_attempt_at - 1_050.0).abs() < 1e-4, "{waits:?}");
    assert_eq!(waits.last_error.as_deref(), Some("it is\u{fffd} down"));
    // The next attempt is never due later than the notification expires.
    store.write(&take(DispatchStatus::Pending, 1, "t2")).unwrap();
    let far = Err(Failed { wait: Some(3000.0), ..Failed::again("x") });
    store.write(&settle(2, far, "s2")).unwrap();
    let waits = notification_of(&mut store, "r").unwrap();
    assert!((waits.next_attempt_at - waits.expires_at.unwrap()).abs() < 1e-4, "{waits:?}");
    let mut over = take(DispatchStatus::Pending, 2, "t3");
    over.at = waits.expires_at.unwrap();
    assert_eq!(store.write(&over).unwrap(), Taken::Settled(DispatchStatus::Expired));
    // A retry by an operator restores all attempts and removes the expiry.
    let retry = |transition: &str| ops::RetryNotification {
        id: "end".into(),
        by: Principal::operator("o"),
        at: 2_000.0,
        transition_id: transition.into(),
    };
    assert_eq!(store.write(&retry("again")).unwrap(), ops::Resent::Yes);
    let not = ops::Resent::NotGivenUp(DispatchStatus::Pending);
    assert_eq!(store.write(&retry("twice")).unwrap(), not);
    let again = notification_of(&mut store, "r").unwrap();
    assert_eq!((again.attempt, again.expires_at, again.last_error), (0, None, None));
    place.raw().run("UPDATE dispatch_outbox SET max_attempts = 1");
    store.write(&take(DispatchStatus::Pending, 0, "t4")).unwrap();
    let dead = store.write(&settle(1, failed(), "s4")).unwrap();
    assert_eq!(dead, Some(DispatchStatus::DeadLetter));
    // If the sender dies during the last attempt, the notification is given up.
    assert_eq!(store.write(&retry("third")).unwrap(), ops::Resent::Yes);
    store.write(&take(DispatchStatus::Pending, 0, "t5")).unwrap();
    let lost = store.write(&take(DispatchStatus::Delivering, 1, "t6")).unwrap();
    assert_eq!(lost, Taken::Settled(DispatchStatus::DeadLetter));
    assert_eq!(verify(&mut store).faults, []);
}

#[test]
fn outbox_rows_of_others_are_ignored() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = with_a_notification(&place);
        let mut raw = place.raw();
        raw.run(
            "INSERT INTO dispatch_outbox (id, kind, deliver_to, payload, status, next_attempt_at, created_at)
             VALUES ('theirs', 'terminal_notify', 'x', '{}', 'pending', 0, 0),
                    ('dead', 'terminal_notify', 'x', '{}', 'dead_letter', 0, 0)",
        );
        let now = (leasehold::internal::clock::SystemClock.now() + 1e6).into();
        let due = store.read(&ops::due_notifications(now, ops::START)).unwrap().rows;
        let ids: Vec<&str> = due.iter().map(|notification| notification.id.as_str()).collect();
        assert_eq!(ids, ["end"]);
        assert!(due[0].next_attempt_at >= LATER, "lionagi must not see it as due");
        let first = store.read(&ops::next_notification(None)).unwrap();
        assert_eq!(first, Some(due[0].next_attempt_at));
        let all = store.read(&ops::list_notifications(None, 9)).unwrap();
        assert_eq!(all.len(), 1);
        let retry = ops::RetryNotification {
            id: "dead".into(),
            by: Principal::operator("o"),
            at: 1.0,
            transition_id: "f".into(),
        };
        assert_eq!(store.write(&retry).unwrap(), ops::Resent::NotFound);
        assert_eq!(verify(&mut store).notifications, 1);
    }
}

/// `next_attempt_at` is stored with an offset, so that lionagi does not send our notifications. Callers of
/// `transition()` read and write the real time.
#[test]
fn the_hidden_offset_of_next_attempt_at_never_shows() {
    let place = Place::new(Engine::Sqlite);
    let mut store = with_a_notification(&place);
    store.write(&take(DispatchStatus::Pending, 0, "t1")).unwrap();
    let stored = notification_of(&mut store, "r").unwrap();
    let mut again = change_notification(None, DispatchStatus::Pending, "");
    again.transition.id = "end".into();
    let seen = Some(stored.next_attempt_at);
    again.transition.guard =
        DispatchPrecondition { next_attempt_at: seen, ..DispatchPrecondition::default() };
    assert!(store.write(&again).unwrap().unwrap().is_applied());
    let stored = notification_of(&mut store, "r").unwrap();
    assert!((stored.next_attempt_at - 9.25).abs() < 1e-4, "{stored:?}");
    let column = "SELECT CAST(next_attempt_at AS TEXT) AS value FROM dispatch_outbox";
    assert!(one(&mut place.raw(), column).parse::<f64>().unwrap() >= LATER);
}

#[test]
fn verify_names_a_missing_or_wrong_notification() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = with_a_notification(&place);
        let mut raw = place.raw();
        assert_eq!(verify(&mut store).faults, []);
        raw.run("UPDATE dispatch_outbox SET status = 'delivered'");
        let found = verify(&mut store).faults;
        assert_eq!((found.len(), found[0].0.as_str(), found[0].1.check), (1, "r", "notification"));
        raw.run("DELETE FROM dispatch_outbox");
        let found = verify(&mut store).faults;
        assert!(found.len() == 1 && found[0].1.what.contains("missing"), "{found:?}");
        // A notification that was sent may be deleted later.
        raw.run(
            "INSERT INTO status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, source, created_at)
             VALUES ('d', 'dispatch', 'end', 'pending', 'delivering', 'x', 'system', 0)",
        );
        assert_eq!(verify(&mut store).faults, []);
    }
}

#[test]
fn a_command_that_is_not_allowed_is_refused_at_submit() {
    let place = Place::new(Engine::Sqlite);
    let (queue, _) = place.manual_queue(Config::adr0071());
    let settings =
        TaskSettings { notify: Some(Notify::to("command:tell")), ..TaskSettings::default() };
    let refused = queue.submit_task_with(&task(), settings, None).unwrap_err();
    assert!(refused.is_invalid() && refused.to_string().contains("tell"), "{refused}");
    assert_eq!(count(&mut place.raw(), "schedule_runs"), 0);
}

#[test]
fn pruning_a_task_removes_its_notification_but_keeps_an_unsent_one() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut queue = place.queue();
        let settings = TaskSettings { notify: Some(Notify::to(HOOK)), ..TaskSettings::default() };
        let ids = [0, 1, 2].map(|_| {
            let id = queue.submit_task_with(&task(), settings.clone(), None).unwrap();
            assert!(queue.cancel_task(&id, &Principal::operator("test")).unwrap());
            id
        });
        let notifications = ids
            .clone()
            .map(|task_id| queue.read(&ops::notification_of(task_id)).unwrap().unwrap().id);
        let mut store = store(&place);
        // The first notification is never sent. The second is delivered. The third is given up, and retried before the
        // tasks are pruned.
        for (number, id) in notifications.iter().enumerate().skip(1) {
            let sent = ops::TakeNotification {
                id: id.clone(),
                ..take(DispatchStatus::Pending, 0, &format!("take-{number}"))
            };
            assert!(matches!(store.write(&sent).unwrap(), Taken::Won(_)));
            let result = if number == 1 {
                Ok(())
            } else {
                Err(Failed { is_final: true, ..Failed::again("no") })
            };
            let settled = ops::SettleNotification {
                id: id.clone(),
                ..settle(1, result, &format!("settle-{number}"))
            };
            assert!(store.write(&settled).unwrap().is_some());
        }
        let mut found = store.read(&ops::settled_notifications(ids.to_vec())).unwrap();
        found.sort();
        let mut expected = notifications[1..].to_vec();
        expected.sort();
        assert_eq!(found, expected);
        assert_eq!(
            queue.retry_notification(&notifications[2], &Principal::operator("o")).unwrap(),
            ops::Resent::Yes
        );
        let prune =
            ops::Prune { task_ids: ids.to_vec(), notification_ids: found, with_history: true };
        let pruned = store.write(&prune).unwrap();
        assert_eq!((pruned.tasks, pruned.history), (3, 3 + 2), "{engine:?}");
        let left = queue.read(&ops::list_notifications(None, 9)).unwrap();
        let left: Vec<_> = left
            .iter()
            .map(|notification| (notification.id.as_str(), &notification.schedule_run_id))
            .collect();
        let mut expected =
            vec![(notifications[0].as_str(), &None), (notifications[2].as_str(), &None)];
        expected.sort_by_key(|(id, _)| {
            notifications.iter().position(|notification| notification == id)
        });
        assert_eq!(left, expected);
        assert_eq!(verify(&mut store).faults, []);
        // The payload still names the task.
        let pending =
            queue.read(&ops::find_notification(notifications[0].clone())).unwrap().unwrap();
        assert!(pending.payload.0.contains(&format!("\"task_id\": \"{}\"", ids[0])));
    }
}
