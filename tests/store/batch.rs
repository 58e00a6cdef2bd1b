//! A failed operation stores nothing, and the store keeps working.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU32, Ordering};

use diesel::connection::SimpleConnection;
use diesel::result::QueryResult;
use leasehold::internal::store::ops::{find_task, list_tasks};
use leasehold::internal::store::{AnyConn, Operation, StoreError};
use testkit::places::{Engine, Place, engines};
use testkit::polling::{check, until};
use testkit::processes::unhurried;

use crate::store::kit::{snapshot, store, submit, task_ids};

/// Submits a task, then calls a function of the test in the same transaction.
struct Then<F>(&'static str, F);

fn then<F: Fn(&mut AnyConn) -> QueryResult<()>>(id: &'static str, more: F) -> Then<F> {
    Then(id, more)
}

impl<F: Fn(&mut AnyConn) -> QueryResult<()>> Operation for Then<F> {
    const NAME: &'static str = "submit and more";

    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        submit(self.0).run(conn)?;
        (self.1)(conn)
    }
}

#[test]
fn an_operation_that_panics_stores_nothing_and_the_store_goes_on() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        let before = snapshot(&mut place.raw());
        let nested = |conn: &mut AnyConn| {
            conn.batch_execute("SAVEPOINT inside").unwrap();
            submit("b").run(conn).unwrap();
            panic!("inside a savepoint")
        };
        let plain = |_: &mut AnyConn| panic!("plain");
        assert!(catch_unwind(AssertUnwindSafe(|| store.write(&then("a", plain)))).is_err());
        assert!(catch_unwind(AssertUnwindSafe(|| store.write(&then("a", nested)))).is_err());
        assert_eq!(snapshot(&mut place.raw()), before, "{engine:?}");
        store.write(&submit("c")).unwrap();
        assert_eq!(store.read(&list_tasks(vec![], 100)).unwrap().len(), 1);
        // Another connection sees the task, so the write was committed.
        assert!(crate::store::kit::store(&place).read(&find_task("c".into())).unwrap().is_some());
    }
}

#[test]
fn an_operation_that_fails_late_stores_nothing_and_the_store_goes_on() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        let error = store.write(&then("a", |conn| conn.batch_execute("SELECT * FROM nowhere")));
        let error = error.expect_err("there is no such table");
        assert!(matches!(error, StoreError::Sql { .. }), "{error}");
        assert_eq!(error.to_string().lines().count(), 1, "{error}");
        assert!(store.read(&list_tasks(vec![], 100)).unwrap().is_empty());
        store.write(&submit("a")).unwrap();
        // A second submit with the same id fails and leaves the first task unchanged.
        assert!(store.write(&then("a", |_| Ok(()))).is_err());
        assert_eq!(store.read(&list_tasks(vec![], 100)).unwrap().len(), 1);
    }
}

/// SQLite rolls a transaction back by itself after some errors.
#[test]
fn a_write_whose_transaction_was_rolled_back_fails() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut store = store(&place);
        let result = store.write(&then("a", |conn| conn.batch_execute("ROLLBACK")));
        let stored = store.read(&list_tasks(vec![], 100)).unwrap().len();
        assert!(result.is_err() && stored == 0, "{engine:?}: {result:?}, {stored} stored");
        store.write(&submit("b")).unwrap();
        assert_eq!(store.read(&list_tasks(vec![], 100)).unwrap().len(), 1);
    }
}

#[test]
fn deadlocks_and_serialization_failures_are_retried() {
    for engine in engines().into_iter().filter(|engine| *engine == Engine::Postgres) {
        for state in ["40P01", "40001"] {
            let place = Place::with_store(engine);
            let executions = AtomicU32::new(0);
            let message =
                if state == "40P01" { "deadlock detected" } else { "could not serialize" };
            let victim = then("a", |conn| {
                if executions.fetch_add(1, Ordering::Relaxed) >= 3 {
                    return Ok(());
                }
                conn.batch_execute(&format!(
                    "DO $$ BEGIN RAISE EXCEPTION '{message}' USING ERRCODE = '{state}'; END $$"
                ))
            });
            store(&place).write(&victim).unwrap();
            assert_eq!(executions.into_inner(), 4);
            assert_eq!(store(&place).read(&list_tasks(vec![], 100)).unwrap().len(), 1);
        }
    }
}

#[test]
fn two_deadlocked_writers_both_succeed() {
    unhurried(|| {
        for engine in engines().into_iter().filter(|engine| *engine == Engine::Postgres) {
            let executions = deadlock(&Place::with_store(engine));
            // If both writers look for deadlocks at the same moment, the server aborts both.
            assert!(executions >= 3, "a writer was aborted and retried: {executions}");
        }
    });
}

/// Two writers update the same two rows in opposite order. Returns how often their operations were executed.
fn deadlock(place: &Place) -> u32 {
    for id in ["a", "b"] {
        store(place).write(&submit(id)).unwrap();
    }
    let barrier = std::sync::Barrier::new(2);
    let executions = AtomicU32::new(0);
    let (barrier, executions) = (&barrier, &executions);
    let orders = [("x", "a", "b"), ("y", "b", "a")];
    std::thread::scope(|scope| {
        for (id, first, second) in orders {
            scope.spawn(move || {
                let update =
                    |id| format!("UPDATE schedule_runs SET updated_at = 1 WHERE id = '{id}'");
                let updates = then(id, |conn| {
                    conn.batch_execute(&update(first))?;
                    if executions.fetch_add(1, Ordering::SeqCst) < 2 {
                        barrier.wait();
                    }
                    conn.batch_execute(&update(second))
                });
                store(place).write(&updates).unwrap();
            });
        }
    });
    assert_eq!(store(place).read(&list_tasks(vec![], 100)).unwrap().len(), 4);
    executions.load(Ordering::SeqCst)
}

#[test]
fn a_lost_connection_is_replaced() {
    for engine in engines().into_iter().filter(|engine| *engine == Engine::Postgres) {
        let mut place = Place::with_store(engine);
        place.url.push_str(&format!("%20-capplication_name%3Dlost_{}", std::process::id()));
        let mut store = store(&place);
        store.write(&submit("a")).unwrap();
        // Lost between two calls: the next read succeeds.
        kill_backends(&place);
        assert_eq!(store.read(&list_tasks(vec![], 100)).unwrap().len(), 1);
        // Lost before a write: the write has not begun, so the store can retry it.
        kill_backends(&place);
        store.write(&submit("b")).unwrap();
        // Lost during a write: the write stores nothing, and the next write succeeds.
        let error = store.write(&then("c", |conn| {
            kill_backends(&place);
            conn.batch_execute("SELECT 1")
        }));
        let error = error.expect_err("its connection was lost");
        assert!(matches!(error, StoreError::Unreachable { .. }), "{error}");
        assert!(error.is_retryable());
        store.write(&submit("d")).unwrap();
        // Lost at the commit: the store cannot know whether the task is stored, and says so.
        let error = store.write(&then("e", |_: &mut AnyConn| {
            kill_backends(&place);
            Ok(())
        }));
        let error = error.expect_err("its connection was lost");
        assert!(matches!(error, StoreError::OutcomeUnknown { .. }), "{error}");
        assert!(error.is_retryable());
        assert_eq!(task_ids(&mut store), ["a", "b", "d"]);
    }
}

/// Ends every other session of this store, and waits until they are gone.
fn kill_backends(place: &Place) {
    let mut raw = place.raw();
    let sessions = "SELECT pid::text AS value FROM pg_stat_activity
        WHERE pid <> pg_backend_pid() AND application_name = current_setting('application_name')";
    let pids: Vec<String> = raw.texts(sessions).into_iter().flatten().collect();
    assert!(!pids.is_empty(), "there is no session to end");
    for pid in pids {
        raw.texts(&format!("SELECT pg_terminate_backend({pid})::text AS value"));
    }
    until(|| {
        let left = raw.texts(sessions);
        check(left.is_empty(), format!("sessions {left:?} still exist"))
    });
}
