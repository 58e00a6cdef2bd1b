//! All 81 pairs of statuses, with and without a matching precondition.

use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::transition::TransitionResult;
use leasehold::internal::store::ops::{ChangeStatus, Rejected};
use testkit::places::{Place, Raw, engines};

use crate::store::kit::{change, count, one, snapshot, store, submit};

/// The parts of a precondition. Each is wrong in one case.
const PARTS: [&str; 3] = ["owner", "expiry", "attempt"];

/// Empties the store and inserts one task with `status`.
fn reset_to_one_task(raw: &mut Raw, status: Status) {
    raw.run("DELETE FROM status_transitions; DELETE FROM schedule_runs");
    raw.run(&format!(
        "INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, fired_at, created_at, leased_by, lease_expires_at, lease_attempts)
         VALUES ('r', '{{}}', 'agent', '{{}}', '{status}', 0, 0, 'w', 5.5, 2)"
    ));
}

/// A change with a precondition whose part `wrong` does not match. All parts match if `wrong` is empty.
fn change_with_precondition(from: Option<Status>, to: Status, wrong: &str) -> ChangeStatus {
    let mut change_status = change("r", from, to, "f");
    let precondition = &mut change_status.transition.guard;
    precondition.leased_by = Some(if wrong == "owner" { "x".into() } else { "w".into() });
    precondition.lease_expires_at = Some(if wrong == "expiry" { 5.0 } else { 5.5 });
    precondition.lease_attempts = Some(if wrong == "attempt" { 1 } else { 2 });
    change_status
}

#[test]
fn only_allowed_transitions_apply_and_others_write_nothing() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        let mut raw = place.raw();
        for (from, to) in Status::ALL.iter().flat_map(|from| Status::ALL.map(|to| (*from, to))) {
            let is_allowed = from.may_become(to);
            reset_to_one_task(&mut raw, from);
            let before = snapshot(&mut raw);
            // A transition that is not allowed is refused even if the whole precondition matches.
            let none = (!is_allowed).then_some("");
            for wrong in PARTS.into_iter().chain(none) {
                for named in [Some(from), None] {
                    let outcome = store.write(&change_with_precondition(named, to, wrong)).unwrap();
                    let case = format!(
                        "{engine:?}: {named:?} {from} to {to}, wrong {wrong:?}: {outcome:?}"
                    );
                    match is_allowed {
                        true => {
                            assert_eq!(
                                outcome,
                                Ok(TransitionResult::Conflict { found: from }),
                                "{case}"
                            )
                        }
                        false => assert!(matches!(outcome, Err(Rejected::Refused(_))), "{case}"),
                    }
                }
            }
            assert_eq!(snapshot(&mut raw), before, "{engine:?}: {from} to {to}");
            for named in [Some(from), None].into_iter().filter(|_| is_allowed) {
                reset_to_one_task(&mut raw, from);
                let outcome = store.write(&change_with_precondition(named, to, "")).unwrap();
                let (transition_id, previous) = ("f".into(), from);
                assert_eq!(
                    outcome,
                    Ok(TransitionResult::Applied {
                        transition_id,
                        event_id: None,
                        previous,
                        current: to
                    })
                );
                assert_eq!(count(&mut raw, "status_transitions"), 1);
                let stored = one(&mut raw, "SELECT status AS value FROM schedule_runs");
                assert_eq!(stored, to.as_str());
            }
        }
    }
}

#[test]
fn a_change_from_a_wrong_status_or_of_a_missing_task_writes_nothing() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        store.write(&submit("r")).unwrap();
        let before = snapshot(&mut place.raw());
        let change_status = change("r", Some(Status::Running), Status::Completed, "f1");
        assert_eq!(
            store.write(&change_status).unwrap(),
            Ok(TransitionResult::Conflict { found: Status::Queued })
        );
        let change_status = change("nobody", Some(Status::Queued), Status::Running, "f2");
        assert_eq!(store.write(&change_status).unwrap(), Err(Rejected::NotFound));
        assert_eq!(snapshot(&mut place.raw()), before);
    }
}
