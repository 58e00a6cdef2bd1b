//! At most one task with a given concurrency key runs at a time, even when several workers claim at once.

use std::sync::Mutex;
use std::sync::mpsc;
use std::thread;

use diesel::result::QueryResult;
use leasehold::internal::domain::status::Status;
use leasehold::internal::store::ops::{Claim, ClaimOutcome};
use leasehold::internal::store::{AnyConn, Operation};
use testkit::places::{Engine, Place, engines};
use testkit::polling::{check, until};

use crate::store::kit::{at_once, change, claim, count, store, submit_requiring, write};

/// A suffix for the store's address that changes the default isolation level. A claim that waited for the key's lock
/// must see the commits made meanwhile at every level.
const REPEATABLE_READ: &str = "%20-cdefault_transaction_isolation%3Drepeatable%5C%20read";

#[test]
fn two_tasks_with_one_concurrency_key_never_run_at_once() {
    for engine in engines() {
        assert_never_two_at_once(Place::with_store(engine));
    }
}

fn assert_never_two_at_once(place: Place) {
    const TASKS: usize = 40;
    let mut first = store(&place);
    for task in 0..TASKS {
        first.write(&submit_requiring(&format!("r{task}"), &["gpu-exclusive"])).unwrap();
    }
    // Each thread claims every task, and completes a task as soon as its claim has won.
    let running = Mutex::new(0);
    let won = at_once(8, |number| {
        let mut store = store(&place);
        let mut won = 0;
        for step in 0..TASKS {
            let task = (number * 5 + step) % TASKS;
            let (id, transition) = (format!("r{task}"), format!("{number}-{task}"));
            let claim = claim(&id, Some("here:gpu-exclusive"), "w", &transition);
            let outcome = write(&mut store, &claim);
            if let ClaimOutcome::Won { .. } = outcome {
                won += 1;
                let mut now = running.lock().unwrap();
                *now += 1;
                assert_eq!(*now, 1, "two tasks with one key run at once");
                drop(now);
                thread::yield_now();
                // Counted down before the task ends, because the next claim may win at that moment.
                *running.lock().unwrap() -= 1;
                let end = change(
                    &id,
                    Some(Status::Running),
                    Status::Completed,
                    &format!("e{transition}"),
                );
                assert!(write(&mut store, &end).unwrap().is_applied());
            }
        }
        won
    });
    let mut raw = place.raw();
    let won: usize = won.into_iter().sum();
    assert!(won > 0);
    assert_eq!(count(&mut raw, "schedule_runs WHERE status = 'completed'"), won);
}

/// A claim that calls a function between its last statement and its commit.
struct SlowClaim<F>(Claim, F);

impl<F: Fn()> Operation for SlowClaim<F> {
    const NAME: &'static str = "claim and wait";

    type Output = ClaimOutcome;

    fn exclusive_keys(&self) -> Vec<&str> {
        self.0.exclusive_keys()
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<ClaimOutcome> {
        let outcome = self.0.run(conn)?;
        (self.1)();
        Ok(outcome)
    }
}

#[test]
fn a_claim_that_waited_for_another_with_its_key_sees_that_claim() {
    for engine in engines() {
        assert_the_second_claim_is_busy(Place::with_store(engine));
    }
    for engine in engines().into_iter().filter(|engine| *engine == Engine::Postgres) {
        let mut place = Place::with_store(engine);
        place.url.push_str(REPEATABLE_READ);
        assert_the_second_claim_is_busy(place);
    }
}

fn assert_the_second_claim_is_busy(place: Place) {
    let mut first = store(&place);
    for id in ["a", "b"] {
        first.write(&submit_requiring(id, &["gpu-exclusive"])).unwrap();
    }
    // The key is unique, because all tests on the server share one table of locks.
    let key = format!("{}:gpu-exclusive", place.dir.path().display());
    place.raw().run(&format!("UPDATE schedule_runs SET concurrency_key = '{key}'"));
    let (claimed, was_claimed) = mpsc::channel();
    let wait_for_the_second = || {
        claimed.send(()).unwrap();
        // SQLite does not show who waits for a lock, so there the second claim may come later.
        if place.engine == Engine::Postgres {
            let waiting = format!(
                "pg_locks WHERE locktype = 'advisory' AND NOT granted AND objid::bigint = (hashtextextended('{key}', 0) & 4294967295)"
            );
            let mut raw = place.raw();
            until(|| {
                check(count(&mut raw, &waiting) == 1, "the second claim does not wait for the lock")
            });
        }
    };
    let slow = SlowClaim(claim("a", Some(&key), "w1", "f1"), wait_for_the_second);
    thread::scope(|scope| {
        let (place, key) = (&place, &key);
        let second = scope.spawn(move || {
            let mut store = store(place);
            was_claimed.recv().unwrap();
            write(&mut store, &claim("b", Some(key), "w2", "f2"))
        });
        assert_eq!(first.write(&slow).unwrap(), ClaimOutcome::Won { attempt: 1 });
        assert_eq!(second.join().unwrap(), ClaimOutcome::Busy);
    });
}
