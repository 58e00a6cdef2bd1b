//! Two writers on PostgreSQL whose batches lock the same rows.

use std::sync::{Arc, Barrier};
use std::thread;

use testkit::places::{Engine, Place, engines};
use testkit::processes::unhurried;

use crate::group_commit::operation::{Behaviour, Op, Outcome};
use crate::group_commit::support::{Answer, OPERATION_TIMEOUT, TestStore, all_done, open, run_all};

const ROUNDS: usize = 8;
const ROWS: usize = 6;

/// Adds one to the row, slowly. Counts each execution in a sequence, which a rollback does not reset.
fn add_one(row: usize) -> Behaviour {
    Behaviour::Run(format!(
        "SELECT nextval('runs');
         UPDATE leasehold_meta SET value = (value::int + 1)::text WHERE key = 'row {row}';
         SELECT pg_sleep(0.004)"
    ))
}

/// Two writers add one to each row, many times, in opposite orders. Checks that the value of each row is the number of
/// operations reported as done. Returns how many operations were repeated.
fn race(settings: &str, with_subjects: bool) -> usize {
    let place = Place::new(Engine::Postgres);
    let url = format!("{}{settings}", place.url);
    let stores = [open(&url), open(&url)];
    let mut beside = place.raw();
    beside.run("CREATE SEQUENCE runs");
    for row in 0..ROWS {
        beside.run(&format!("INSERT INTO leasehold_meta VALUES ('row {row}', '0')"));
    }
    let start = Arc::new(Barrier::new(stores.len()));
    let writers = stores.into_iter().enumerate().map(|(writer, mut store)| {
        let start = Arc::clone(&start);
        thread::spawn(move || {
            let mut answers: Vec<(usize, Answer)> = Vec::new();
            for round in 0..ROUNDS {
                let mut order: Vec<usize> = (0..ROWS).collect();
                if writer == 1 {
                    order.reverse();
                }
                let op = |&row: &usize| Op {
                    subject: with_subjects.then(|| format!("row {row}")),
                    ..Op::new(format!("{writer}-{round}-{row}"), add_one(row))
                };
                let ops: Vec<Op> = order.iter().map(op).collect();
                start.wait();
                answers.extend(order.into_iter().zip(run_all(&mut store, &ops, OPERATION_TIMEOUT)));
            }
            answers
        })
    });
    let writers: Vec<_> = writers.collect();
    let answers: Vec<(usize, Answer)> =
        writers.into_iter().flat_map(|writer| writer.join().unwrap()).collect();
    for row in 0..ROWS {
        let is_done = |&&(of, ref answer): &&(usize, Answer)| {
            of == row && matches!(answer, Ok(Outcome::Done))
        };
        let done = answers.iter().filter(is_done).count();
        let sql = format!("SELECT value FROM leasehold_meta WHERE key = 'row {row}'");
        assert_eq!(beside.texts(&sql), [Some(done.to_string())], "row {row}: {answers:?}");
    }
    let done = answers.iter().filter(|(_, answer)| answer.is_ok()).count();
    assert_eq!(done, answers.len(), "{answers:?}");
    let runs = beside.texts("SELECT last_value::text AS value FROM runs").remove(0).unwrap();
    runs.parse::<usize>().unwrap() - answers.len()
}

#[test]
fn batches_that_deadlock_are_retried_and_lose_no_answer() {
    if !engines().contains(&Engine::Postgres) {
        return;
    }
    // The server looks for deadlocks after 5 ms. Without a repeated operation there was none, and the test
    // proves nothing.
    let deadlocks = (0..10).any(|_| race("%20-cdeadlock_timeout%3D5", false) > 0);
    assert!(deadlocks, "there was no deadlock");
}

#[test]
fn two_writers_lock_rows_in_one_order_and_do_not_deadlock() {
    unhurried(|| {
        if !engines().contains(&Engine::Postgres) {
            return;
        }
        assert_eq!(race("", true), 0, "operations were repeated");
    });
}

/// Raises the error of a deadlock three times, or always. Counts in a sequence, which a rollback does not reset.
#[test]
fn a_deadlock_victim_is_retried_and_gives_up_at_last() {
    if !engines().contains(&Engine::Postgres) {
        return;
    }
    let mut bench = TestStore::new(Engine::Postgres);
    bench.beside.run("CREATE SEQUENCE tries");
    for (state, message) in [
        ("40001", "could not serialize access"),
        ("40P01", "deadlock detected"),
        ("40P01", "Verklemmung entdeckt"),
    ] {
        for (times, count) in [(3, 1), (3, 5), (1000, 1), (1000, 5)] {
            bench.beside.run("ALTER SEQUENCE tries RESTART");
            let raise = format!(
                "DO $$ BEGIN IF nextval('tries') <= {times} THEN
                     RAISE EXCEPTION SQLSTATE '{state}' USING MESSAGE = '{message}';
                 END IF; END $$"
            );
            let mut ops: Vec<Op> =
                (0..count).map(|i| Op::write(format!("{message}-{times}-{count}-{i}"))).collect();
            ops[count / 2].behaviour = Behaviour::Run(raise);
            let mut answers = bench.run(&ops);
            let victim = answers.remove(count / 2);
            assert_eq!(victim.is_ok(), times == 3, "{victim:?}");
            assert!(all_done(&answers), "{answers:?}");
        }
    }
    bench.assert_works("after");
}
