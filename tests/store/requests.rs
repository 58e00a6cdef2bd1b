//! Idempotency keys of transitions: a repeated request gets the first answer and changes nothing.

use std::collections::BTreeMap;

use leasehold::internal::domain::dispatch::DispatchStatus;
use leasehold::internal::domain::reason::{Reason, ReasonCode};
use leasehold::internal::domain::transition::{
    DispatchPatch, DispatchPrecondition, DispatchTransition, Patch, Precondition, Principal,
    StateReason, TransitionRequest, TransitionResult,
};
use leasehold::{Config, Error};
use testkit::places::{Db, Place, engines};

use crate::store::children::{self, Beside};
use crate::store::kit::{
    assert_one_path, at_once, claim, count, snapshot, store, submit, task, write,
};

fn queue(place: &Place) -> Db {
    Db::open(&place.url, Config::default()).unwrap()
}

/// Without `from` the transition may start from any status.
fn request(task_id: &str, from: Option<&str>, to: &str, key: &str) -> TransitionRequest {
    TransitionRequest {
        entity_type: "schedule_run".into(),
        entity_id: task_id.into(),
        from_state: from.map(str::to_owned),
        to_state: to.into(),
        reason: StateReason { code: "run.cancelled.operator".into(), ..StateReason::default() },
        actor: Principal::operator("ada"),
        idempotency_key: key.into(),
    }
}

/// Sends the request, and again for as long as the store is busy.
fn ask(queue: &mut Db, request: &TransitionRequest) -> Result<TransitionResult, Error> {
    loop {
        match queue.transition(request, Precondition::default(), Patch::default()) {
            Err(error) if error.is_retryable() => {}
            answer => return answer,
        }
    }
}

#[test]
fn a_repeated_request_gets_its_first_answer() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut queue = queue(&place);
        let id = queue.submit_task(&task()).unwrap();
        store(&place).write(&claim(&id, None, "w", "f")).unwrap();
        let requeue = request(&id, None, "queued", "k");
        let first = ask(&mut queue, &requeue).unwrap();
        assert!(matches!(first, TransitionResult::Applied { event_id: Some(_), .. }), "{first:?}");
        // The task is running again. Without the key the repeated request would requeue it.
        store(&place).write(&claim(&id, None, "w", "f2")).unwrap();
        let before = snapshot(&mut place.raw());
        assert_eq!(ask(&mut queue, &requeue).unwrap(), first);
        // Another connection gets the same answer.
        assert_eq!(ask(&mut self::queue(&place), &requeue).unwrap(), first);
        assert_eq!(snapshot(&mut place.raw()), before, "nothing was written again");
        // Another key is another request.
        let again = ask(&mut queue, &request(&id, None, "queued", "k2")).unwrap();
        assert!(again.is_applied() && again != first);
        // The answer is the same after the task has ended.
        ask(&mut queue, &request(&id, None, "cancelled", "k3")).unwrap();
        assert_eq!(ask(&mut queue, &requeue).unwrap(), first);
        assert_one_path(&mut place.raw(), &id);
    }
}

#[test]
fn an_idempotency_key_belongs_to_one_transition_of_its_task() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut queue = queue(&place);
        let (a, b) = (queue.submit_task(&task()).unwrap(), queue.submit_task(&task()).unwrap());
        let first = ask(&mut queue, &request(&a, Some("queued"), "running", "k")).unwrap();
        let TransitionResult::Applied { transition_id, .. } = first else { panic!("{first:?}") };
        let before = snapshot(&mut place.raw());
        let same = || request(&a, Some("queued"), "running", "k");
        let mut others = vec![
            request(&a, None, "running", "k"),
            request(&a, Some("running"), "completed", "k"),
            // The key is checked first: without it this transition would be refused.
            request(&a, None, "skipped", "k"),
        ];
        others.push(TransitionRequest { actor: Principal::operator("eve"), ..same() });
        let summary = StateReason { summary: "why".into(), ..same().reason };
        others.push(TransitionRequest { reason: summary, ..same() });
        for other in &others {
            let error = ask(&mut queue, other).unwrap_err();
            let Error::TransitionKeyTaken { key, id, existing, .. } = &error else {
                panic!("{error}")
            };
            assert_eq!((key.as_str(), id, existing), ("k", &a, &transition_id));
            assert_eq!((error.code(), error.is_invalid()), ("idempotency_conflict", false));
            assert!(error.to_string().contains(&transition_id), "{error}");
        }
        let precondition = Precondition { lease_attempts: Some(0), ..Precondition::default() };
        let answer = queue.transition(&same(), precondition, Patch::default());
        assert!(matches!(answer, Err(Error::TransitionKeyTaken { .. })), "{answer:?}");
        assert_eq!(snapshot(&mut place.raw()), before);
        // Another task may use the same key.
        assert!(
            ask(&mut queue, &request(&b, Some("queued"), "running", "k")).unwrap().is_applied()
        );
    }
}

#[test]
fn a_transition_that_does_not_apply_leaves_its_key_free() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut queue = queue(&place);
        let id = queue.submit_task(&task()).unwrap();
        let before = snapshot(&mut place.raw());
        let lost = ask(&mut queue, &request(&id, Some("running"), "completed", "k")).unwrap();
        assert!(!lost.is_applied(), "{lost:?}");
        let refused = ask(&mut queue, &request(&id, None, "completed", "k")).unwrap_err();
        assert_eq!(refused.code(), "undeclared_edge");
        let missing = ask(&mut queue, &request("nobody", None, "cancelled", "k")).unwrap_err();
        assert!(missing.is_not_found(), "{missing}");
        assert_eq!(snapshot(&mut place.raw()), before);
        assert!(ask(&mut queue, &request(&id, None, "cancelled", "k")).unwrap().is_applied());
    }
}

#[test]
fn a_malformed_key_is_refused_and_adr0071_ignores_keys() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut queue = queue(&place);
        let id = queue.submit_task(&task()).unwrap();
        let before = snapshot(&mut place.raw());
        for key in ["", "two words", "a\n", "a\0", "\u{200b}", &"k".repeat(256)] {
            let error = ask(&mut queue, &request(&id, None, "running", key)).unwrap_err();
            assert_eq!((error.code(), error.is_invalid()), ("idempotency_key", true), "{key:?}");
        }
        assert_eq!(snapshot(&mut place.raw()), before);
        let mut plain = place.queue();
        for (to, key) in [("running", "two words"), ("queued", "two words"), ("running", "")] {
            let applied = ask(&mut plain, &request(&id, None, to, key)).unwrap();
            assert!(
                matches!(applied, TransitionResult::Applied { event_id: None, .. }),
                "{applied:?}"
            );
        }
        assert_eq!(count(&mut place.raw(), "leasehold_transition_keys"), 0);
    }
}

#[test]
fn a_key_is_removed_with_its_task() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut queue = queue(&place);
        let id = queue.submit_task(&task()).unwrap();
        let cancel = request(&id, None, "cancelled", "k");
        assert!(ask(&mut queue, &cancel).unwrap().is_applied());
        place.raw().run("DELETE FROM schedule_runs");
        assert!(ask(&mut queue, &cancel).unwrap_err().is_not_found());
        assert_eq!(count(&mut place.raw(), "leasehold_transition_keys"), 0);
    }
}

const NOTIFICATION: &str =
    "INSERT INTO dispatch_outbox (id, kind, deliver_to, payload, status, attempt, max_attempts,
        next_attempt_at, ack_required, created_at)
    VALUES ('n', 'terminal_notify', 'x', '{}', 'pending', 0, 8, 1, 0, 1)";

fn ask_notification(
    queue: &mut Db,
    from: Option<&str>,
    to: &str,
    key: &str,
) -> Result<TransitionResult<DispatchStatus>, Error> {
    let change = DispatchTransition {
        id: "n".into(),
        from: from.map(str::to_owned),
        to: DispatchStatus::parse(to).unwrap(),
        reason: Reason::new(ReasonCode::DISPATCH_ATTEMPT, ""),
        principal: Principal::operator("ada"),
        guard: DispatchPrecondition { attempt: Some(0), ..DispatchPrecondition::default() },
        patch: DispatchPatch::default(),
        idempotency_key: Some(key.into()),
    };
    loop {
        match queue.change_dispatch(change.clone()) {
            Err(error) if error.is_retryable() => {}
            answer => return answer,
        }
    }
}

#[test]
fn notification_transitions_take_keys_as_task_transitions_do() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut queue = queue(&place);
        place.raw().run(NOTIFICATION);
        let lost = ask_notification(&mut queue, Some("delivering"), "pending", "k").unwrap();
        assert!(!lost.is_applied(), "{lost:?}");
        let refused = ask_notification(&mut queue, None, "dead_letter", "k").unwrap_err();
        assert_eq!(refused.code(), "undeclared_edge");
        assert_eq!(count(&mut place.raw(), "leasehold_dispatch_keys"), 0, "the key is free");

        // `delivering` may follow itself. So without the key each repetition would apply.
        let first = ask_notification(&mut queue, None, "delivering", "k").unwrap();
        let TransitionResult::Applied { transition_id, .. } = &first else { panic!("{first:?}") };
        let before = snapshot(&mut place.raw());
        assert_eq!(ask_notification(&mut queue, None, "delivering", "k").unwrap(), first);
        let error = ask_notification(&mut queue, Some("pending"), "delivering", "k").unwrap_err();
        assert_eq!((error.code(), error.is_invalid()), ("idempotency_conflict", false));
        assert!(
            error.to_string().contains(&format!("{transition_id} of the dispatch n")),
            "{error}"
        );
        let blank = ask_notification(&mut queue, None, "delivering", "two words").unwrap_err();
        assert_eq!(blank.code(), "idempotency_key");
        assert_eq!(snapshot(&mut place.raw()), before, "nothing was written");

        // The answer is the same after a later transition.
        assert!(ask_notification(&mut queue, None, "delivered", "k2").unwrap().is_applied());
        assert_eq!(ask_notification(&mut queue, None, "delivering", "k").unwrap(), first);
        place.raw().run("DELETE FROM dispatch_outbox");
        assert!(ask_notification(&mut queue, None, "delivering", "k").unwrap_err().is_not_found());
        assert_eq!(count(&mut place.raw(), "leasehold_dispatch_keys"), 0);

        // The functions of ADR-0071 ignore keys.
        let mut plain = place.queue();
        place.raw().run(NOTIFICATION);
        for _ in 0..2 {
            assert!(ask_notification(&mut plain, None, "delivering", "k").unwrap().is_applied());
        }
        assert_eq!(count(&mut place.raw(), "leasehold_dispatch_keys"), 0);
    }
}

#[test]
fn simultaneous_notification_transitions_with_one_key_apply_once() {
    for engine in engines() {
        let place = Place::with_store(engine);
        queue(&place);
        place.raw().run(NOTIFICATION);
        let answers = at_once(8, |_| {
            let mut queue = queue(&place);
            [(); 4].map(|()| ask_notification(&mut queue, None, "delivering", "one").unwrap())
        });
        let first = &answers[0][0];
        assert!(first.is_applied() && answers.iter().flatten().all(|answer| answer == first));
        assert_eq!(count(&mut place.raw(), "status_transitions"), 1);
    }
}

/// Runs in a child process: sends one request 16 times on four threads, and prints each answer.
pub fn asks(url: &str) {
    let answers = at_once(4, |_| {
        let mut queue = Db::open(url, Config::default()).unwrap();
        [(); 4].map(|()| format!("{:?}", ask(&mut queue, &request("r", None, "running", "one"))))
    });
    answers.iter().flatten().for_each(|answer| children::say(answer));
}

#[test]
fn sixty_four_requests_of_four_processes_with_one_key_apply_once() {
    for engine in engines() {
        let place = Place::with_store(engine);
        store(&place).write(&submit("r")).unwrap();
        let children = [(); 4].map(|()| Beside::start("ask", &place.url));
        let mut answers: BTreeMap<String, usize> = BTreeMap::new();
        for child in children {
            while let Some(answer) = child.line() {
                *answers.entry(answer).or_default() += 1;
            }
            assert!(child.wait().success(), "{engine:?}: {answers:?}");
        }
        assert_eq!(answers.len(), 1, "{engine:?}: {answers:?}");
        let (answer, times) = answers.pop_first().unwrap();
        assert!(answer.starts_with("Ok(Applied") && times == 64, "{engine:?}: {times} {answer}");
        assert_eq!(count(&mut place.raw(), "status_transitions"), 1);
    }
}

/// A repeated request waits for the row of its task. By then the task may be running again, but the key is stored.
#[test]
fn a_request_that_waited_for_its_own_repetition_applies_once() {
    for engine in engines() {
        let place = Place::with_store(engine);
        store(&place).write(&submit("r")).unwrap();
        let applied = at_once(8, |number| {
            let mut queue = queue(&place);
            let mut store = store(&place);
            let mut answers = Vec::new();
            for round in 0..10 {
                let key = format!("k{round}");
                if number % 2 == 0 {
                    let requeue = request("r", None, "queued", &key);
                    answers.push((round, ask(&mut queue, &requeue)));
                } else {
                    let transition = format!("{number}-{round}");
                    write(&mut store, &claim("r", None, "w", &transition));
                }
            }
            answers
        });
        let mut first: BTreeMap<usize, TransitionResult> = BTreeMap::new();
        for (round, answer) in applied.into_iter().flatten() {
            // A request that found no running task was not applied.
            if let Ok(outcome @ TransitionResult::Applied { .. }) = answer {
                assert_eq!(*first.entry(round).or_insert_with(|| outcome.clone()), outcome);
            }
        }
        let mut raw = place.raw();
        let requeued = "status_transitions WHERE reason_code = 'run.cancelled.operator'";
        assert_eq!(count(&mut raw, requeued), first.len(), "{engine:?}");
        assert_one_path(&mut raw, "r");
    }
}
