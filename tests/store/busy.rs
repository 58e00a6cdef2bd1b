//! Locks of other programs: the store waits, and reports an error only after a timeout.

use std::sync::Barrier;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::channel;
use std::thread;
use std::time::{Duration, Instant};

use diesel::result::QueryResult;
use leasehold::internal::store::{AnyConn, Operation, StoreError};
use testkit::places::{Engine, Place, engines, patiently};
use testkit::processes::unhurried;

use crate::store::kit::{store, submit, write};

/// Slightly less than the store's timeout for a lock.
const ALMOST_THE_TIMEOUT: Duration = Duration::from_millis(4_500);

/// SQL that takes the write lock: of the file on SQLite, of the table on PostgreSQL.
fn write_lock(engine: Engine) -> &'static str {
    match engine {
        Engine::Sqlite => "BEGIN IMMEDIATE",
        Engine::Postgres => "BEGIN; LOCK TABLE schedule_runs IN EXCLUSIVE MODE",
    }
}

/// Submits a task while another program holds the lock for the time `hold`. Returns whether the submit waited.
fn submit_while_locked(engine: Engine, hold: Duration) -> bool {
    let place = Place::with_store(engine);
    let mut store = store(&place);
    let locked = Barrier::new(2);
    let released = AtomicBool::new(false);
    thread::scope(|scope| {
        scope.spawn(|| {
            let mut other = place.raw();
            other.run(write_lock(engine));
            locked.wait();
            thread::sleep(hold);
            released.store(true, Ordering::SeqCst);
            other.run("ROLLBACK");
        });
        locked.wait();
        store.write(&submit("a")).unwrap();
        released.load(Ordering::SeqCst)
    })
}

#[test]
fn a_write_waits_for_a_lock_held_for_three_seconds() {
    unhurried(|| {
        thread::scope(|scope| {
            for engine in engines() {
                scope.spawn(move || {
                    assert!(submit_while_locked(engine, Duration::from_secs(3)), "{engine:?}");
                });
            }
        });
    });
}

#[test]
fn a_write_fails_as_busy_when_a_lock_is_held_past_the_timeout() {
    thread::scope(|scope| {
        for engine in engines() {
            scope.spawn(move || {
                let place = Place::with_store(engine);
                let mut store = store(&place);
                let mut other = place.raw();
                other.run(write_lock(engine));
                let (answered, is_answered) = channel::<()>();
                // Holds the lock until the write has failed. A write that never ends fails the test after a minute.
                let holder = thread::spawn(move || {
                    let _ = is_answered.recv_timeout(Duration::from_secs(60));
                    other.run("ROLLBACK");
                });
                let began = Instant::now();
                let result = store.write(&submit("a"));
                let took = began.elapsed();
                drop(answered);
                let error = result.expect_err("the store was locked past the timeout");
                assert!(matches!(error, StoreError::Busy { .. }), "{engine:?}: {error}");
                assert!(error.is_retryable());
                assert!(took > ALMOST_THE_TIMEOUT, "{engine:?}: {took:?}");
                // The other program now releases the lock, and the same write succeeds.
                write(&mut store, &submit("a"));
                holder.join().unwrap();
            });
        }
    });
}

/// SQL that takes the lock under which a store is created.
fn creation_lock(engine: Engine) -> &'static str {
    match engine {
        Engine::Sqlite => "PRAGMA journal_mode = WAL; BEGIN IMMEDIATE",
        Engine::Postgres => {
            "BEGIN; SELECT pg_advisory_xact_lock(hashtextextended('lionagi.state.schema.migration', 0))"
        }
    }
}

#[test]
fn opening_a_store_waits_while_another_program_creates_it() {
    thread::scope(|scope| {
        for engine in engines() {
            scope.spawn(move || {
                let place = Place::new(engine);
                let mut other = place.raw();
                other.run(creation_lock(engine));
                let released = AtomicBool::new(false);
                thread::scope(|scope| {
                    let opened = scope.spawn(|| {
                        write(&mut store(&place), &submit("a"));
                        released.load(Ordering::SeqCst)
                    });
                    // Longer than the timeout for any other lock.
                    thread::sleep(Duration::from_secs(6));
                    released.store(true, Ordering::SeqCst);
                    other.run("ROLLBACK");
                    assert!(opened.join().unwrap(), "{engine:?}: the open did not wait");
                });
            });
        }
    });
}

/// Submits a task, and then says nothing for a while, like a host that has lost its power.
struct Vanished<'a>(&'a Barrier);

impl Operation for Vanished<'_> {
    const NAME: &'static str = "vanish";

    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        submit("a").run(conn)?;
        self.0.wait();
        self.0.wait();
        Ok(())
    }
}

#[test]
fn a_host_that_vanishes_in_a_transaction_does_not_keep_its_locks() {
    for engine in engines().into_iter().filter(|engine| *engine == Engine::Postgres) {
        let place = Place::with_store(engine);
        let mut other = store(&place);
        let step = Barrier::new(2);
        thread::scope(|scope| {
            let vanished = scope.spawn(|| store(&place).write(&Vanished(&step)));
            step.wait();
            let written = patiently(|| other.write(&submit("a")));
            step.wait();
            written.unwrap();
            let error = vanished.join().unwrap().expect_err("the server has ended the transaction");
            assert!(matches!(error, StoreError::OutcomeUnknown { .. }), "{error}");
        });
    }
}
