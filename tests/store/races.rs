//! Many writers on one task: its history stays consistent, and no attempt is lost or counted twice.

use std::sync::{Arc, Barrier};
use std::thread;

use leasehold::internal::domain::run::Attempt;
use leasehold::internal::domain::status::Status;
use leasehold::internal::ids::RandomIds;
use leasehold::internal::store::Moment;
use leasehold::internal::store::ops::{self, ClaimOutcome};
use testkit::places::{Db, ManualClock, Place, engines, patiently};

use crate::store::kit::{
    assert_one_path, at_once, change, claim, count, one, store, submit, write,
};

#[test]
fn of_sixteen_claims_of_one_task_one_wins() {
    for engine in engines() {
        let place = Place::with_store(engine);
        store(&place).write(&submit("r")).unwrap();
        let outcomes = at_once(16, |number| {
            let worker = format!("w{number}");
            write(&mut store(&place), &claim("r", None, &worker, &format!("f{number}")))
        });
        let won = outcomes.iter().filter(|o| **o == ClaimOutcome::Won { attempt: 1 }).count();
        let lost = outcomes.iter().filter(|o| **o == ClaimOutcome::Lost).count();
        assert_eq!((won, lost), (1, 15), "{engine:?}");
        let mut raw = place.raw();
        assert_eq!(count(&mut raw, "status_transitions"), 1);
        assert_eq!(
            one(&mut raw, "SELECT CAST(lease_attempts AS TEXT) AS value FROM schedule_runs"),
            "1"
        );
        assert_one_path(&mut raw, "r");
    }
}

#[test]
fn sixty_four_simultaneous_transitions_of_one_task_leave_a_consistent_history() {
    for engine in engines() {
        let place = Place::with_store(engine);
        store(&place).write(&submit("r")).unwrap();
        let applied = at_once(8, |thread| {
            let mut store = store(&place);
            (0..8)
                .filter(|round| {
                    // The threads ask for each of the four open statuses. Some name an attempt as a precondition,
                    // right or wrong.
                    let number = thread * 8 + round;
                    let to = Status::ALL[number * 5 % 4];
                    let from = (number % 3 == 0).then(|| Status::ALL[number % 4]);
                    let mut asked = change("r", from, to, &format!("f{number}"));
                    asked.transition.guard.lease_attempts =
                        (number % 5 == 0).then_some((number % 2) as i32);
                    matches!(write(&mut store, &asked), Ok(outcome) if outcome.is_applied())
                })
                .count()
        });
        let applied: usize = applied.into_iter().sum();
        let mut raw = place.raw();
        assert_eq!(count(&mut raw, "status_transitions"), applied);
        assert!(applied > 0);
        assert_one_path(&mut raw, "r");
    }
}

#[test]
fn a_reaper_and_the_owner_end_a_task_once() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut first = store(&place);
        let rounds = 150;
        for row in 0..rounds {
            let id = format!("r{row}");
            first.write(&submit(&id)).unwrap();
            first.write(&claim(&id, None, "w", &format!("c{row}"))).unwrap();
        }
        let barrier = Barrier::new(2);
        let (owner, reaper) = thread::scope(|scope| {
            let owner = scope.spawn(|| {
                let mut store = store(&place);
                (0..rounds)
                    .map(|row| {
                        let mut end = change(
                            &format!("r{row}"),
                            Some(Status::Running),
                            Status::Completed,
                            &format!("o{row}"),
                        );
                        end.transition.guard.leased_by = Some("w".into());
                        end.transition.guard.lease_expires_at = Some(2_000.0);
                        barrier.wait();
                        // A panic here would leave the other thread at the barrier forever.
                        let done = patiently(|| store.write(&end));
                        matches!(done, Ok(Ok(outcome)) if outcome.is_applied())
                    })
                    .collect::<Vec<_>>()
            });
            let reaper = scope.spawn(|| {
                let mut store = store(&place);
                (0..rounds)
                    .map(|row| {
                        let seen = ops::ExpiredLease {
                            task_id: format!("r{row}"),
                            claimed_at: None,
                            leased_by: None,
                            lease_expires_at: 2_000.0,
                            lease_attempts: 1,
                        };
                        let reap = ops::Reap {
                            counted: ops::Counted::Attempts,
                            seen,
                            max_attempts: 1,
                            at: 3_000.0,
                            transition_id: format!("x{row}"),
                        };
                        barrier.wait();
                        let done = patiently(|| store.write(&reap));
                        matches!(done, Ok(Some(Status::Failed)))
                    })
                    .collect::<Vec<_>>()
            });
            (owner.join().unwrap(), reaper.join().unwrap())
        });
        let mut raw = place.raw();
        for row in 0..rounds {
            assert!(
                owner[row] ^ reaper[row],
                "{engine:?} r{row}: {} and {}",
                owner[row],
                reaper[row]
            );
            assert_one_path(&mut raw, &format!("r{row}"));
        }
        assert_eq!(count(&mut raw, "status_transitions"), (2 * rounds));
    }
}

#[test]
fn no_attempt_is_lost_between_claims_reaping_and_requeueing() {
    for engine in engines() {
        let place = Place::with_store(engine);
        store(&place).write(&submit("r")).unwrap();
        let won = at_once(4, |thread| {
            let mut store = store(&place);
            let mut attempts = Vec::new();
            for round in 0..15 {
                let transition = format!("{thread}-{round}");
                let mut claim = claim("r", None, "w", &transition);
                // Each claim has its own expiry, as in production.
                let expiry = f64::from(thread as u32 * 100 + round);
                claim.lease_expires_at = expiry.into();
                if let ClaimOutcome::Won { attempt } = write(&mut store, &claim) {
                    attempts.push(attempt);
                    if round % 2 == 0 {
                        let seen = ops::ExpiredLease {
                            task_id: "r".into(),
                            claimed_at: None,
                            leased_by: None,
                            lease_expires_at: expiry,
                            lease_attempts: attempt,
                        };
                        let reap = ops::Reap {
                            counted: ops::Counted::Attempts,
                            seen,
                            max_attempts: i32::MAX,
                            at: 1.0,
                            transition_id: format!("r{transition}"),
                        };
                        assert_eq!(write(&mut store, &reap), Some(Status::Queued));
                    } else {
                        let requeue = change(
                            "r",
                            Some(Status::Running),
                            Status::Queued,
                            &format!("q{transition}"),
                        );
                        assert!(write(&mut store, &requeue).unwrap().is_applied());
                    }
                }
            }
            attempts
        });
        let mut attempts: Vec<i32> = won.into_iter().flatten().collect();
        attempts.sort_unstable();
        assert_eq!(attempts, (1..=attempts.len() as i32).collect::<Vec<_>>(), "{engine:?}");
        let mut raw = place.raw();
        assert_eq!(
            one(&mut raw, "SELECT CAST(lease_attempts AS TEXT) AS value FROM schedule_runs"),
            attempts.len().to_string()
        );
        assert_one_path(&mut raw, "r");
    }
}

/// In riverqueue/river#1258 the reaper never got past the valid leases at the head of its list.
#[test]
fn one_pass_reaps_all_expired_leases() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let config = leasehold::Config { max_lost_leases: 3, ..Default::default() };
        let mut queue: Db =
            place.queue_with(config, Arc::new(ManualClock::at(5_000.0)), Arc::new(RandomIds));
        let mut raw = place.raw();
        let numbers = match engine {
            testkit::places::Engine::Sqlite => {
                "WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 4000)"
            }
            testkit::places::Engine::Postgres => {
                "WITH numbers (n) AS (SELECT generate_series(1, 4000))"
            }
        };
        // The older half of the tasks has valid leases.
        raw.run(&format!(
            "INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, fired_at, created_at, queued_at, leased_by, lease_expires_at, lease_attempts)
             {numbers} SELECT 'r' || (10000 + n), '{{}}', 'agent', '{{}}', 'running', n, n, n, 'w', CASE WHEN n <= 2000 THEN 9000 + n ELSE n END, 1 + n % 3 FROM numbers"
        ));
        let counts = queue.reap_expired_leases(None).unwrap();
        assert_eq!((counts.requeued, counts.failed), (1_334, 666), "{engine:?}");
        let valid = "schedule_runs WHERE status = 'running' AND lease_expires_at > 5000";
        assert_eq!(count(&mut raw, valid), 2000);
        assert_eq!(count(&mut raw, "schedule_runs WHERE status = 'running'"), 2000);
    }
}

#[test]
fn a_claim_of_an_expired_task_skips_the_task() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        let mut late = submit("late");
        late.settings.when.expires = Some(1_000.5);
        store.write(&late).unwrap();
        let mut queue = place.queue();
        let mut status = || queue.run("late").unwrap().status;
        assert_eq!(store.write(&claim("late", None, "w", "f")).unwrap(), ClaimOutcome::Expired);
        assert_eq!(status(), "skipped");
        assert_eq!(store.write(&claim("late", None, "w", "g")).unwrap(), ClaimOutcome::Lost);
    }
}

#[test]
fn a_task_that_was_started_in_time_does_not_expire_when_its_worker_is_lost() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        let mut task = submit("r");
        task.settings.when.expires = Some(1_500.0);
        store.write(&task).unwrap();
        assert_eq!(
            store.write(&claim("r", None, "w", "f")).unwrap(),
            ClaimOutcome::Won { attempt: 1 }
        );
        let lost = ops::Finish {
            attempt: Attempt { task_id: "r".into(), attempt: 1 },
            owner: "w".into(),
            outcome: ops::Outcome::Lost { loss: ops::Loss::Lease, max: 3 },
            end: None,
            at: 2_000.0,
            transition_id: "g".into(),
        };
        assert_eq!(store.write(&lost).unwrap(), Some(Status::Queued));
        assert_eq!(store.read(&ops::due_tasks(Moment::At(2_000.0))).unwrap().0, []);
    }
}

#[test]
fn a_task_whose_start_was_changed_is_not_woken_at_the_old_time() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        let mut task = submit("r");
        task.settings.when.not_before = Some(1_500.0);
        store.write(&task).unwrap();
        let wake = |now: f64| ops::WakeTask {
            task_id: "r".into(),
            due: ops::Due::Wake,
            now: now.into(),
            at: now,
            transition_ids: [format!("{now}"), "unused".into()],
        };
        let mut edit = ops::Edit {
            task_id: "r".into(),
            args: task.spec.args.clone(),
            needs: task.spec.required_capabilities.clone(),
            settings: task.settings.clone(),
            stdin: None,
            priority: None,
        };
        edit.settings.when.not_before = Some(3_000.0);
        assert_eq!(store.write(&edit).unwrap(), ops::Edited::Yes);
        // The worker has looked before the change.
        assert_eq!(store.write(&wake(2_000.0)).unwrap(), None);
        assert_eq!(store.write(&wake(3_000.0)).unwrap(), Some(Status::Queued));
        assert_eq!(store.write(&edit).unwrap(), ops::Edited::WaitsForNoTime);
    }
}
