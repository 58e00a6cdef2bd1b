//! Another program holds a lock that a batch needs.

use std::sync::mpsc::{Receiver, channel};
use std::thread;
use std::time::{Duration, Instant};

use leasehold::internal::store::StoreError;
use testkit::places::{Engine, Place, Raw};
use testkit::processes::unhurried;

use crate::group_commit::operation::{Behaviour, Op};
use crate::group_commit::support::{
    Answer, Batch, OPERATION_TIMEOUT, TestStore, all_done, five_writes,
};

const SHORT: Duration = Duration::from_millis(300);

/// Checks that an answer came before the five seconds that the engine itself would wait for a lock.
#[track_caller]
fn assert_prompt(took: Duration) {
    assert!(took < Duration::from_millis(4900), "{took:?}");
}

fn hold_writer_lock(place: &Place) -> Raw {
    let mut foreign = place.raw();
    foreign.run("BEGIN IMMEDIATE");
    foreign
}

fn busy(answer: &Answer) -> bool {
    matches!(answer, Err(StoreError::Busy { .. }))
}

#[test]
fn a_lock_released_in_time_only_delays_the_batch() {
    unhurried(|| {
        let mut bench = TestStore::new(Engine::Sqlite);
        // The time spent waiting for the lock must not count towards the length of the batch.
        let mut foreign = hold_writer_lock(&bench.place);
        let release = thread::spawn(move || {
            thread::sleep(SHORT);
            foreign.run("COMMIT");
        });
        let ops = five_writes("waiting");
        let mut batch = Batch::of(&ops, OPERATION_TIMEOUT);
        let left = batch.run_once(&mut bench.store);
        let answers = batch.finish(&mut bench.store);
        release.join().unwrap();
        bench.check(&ops, &answers);
        assert!(all_done(&answers), "{answers:?}");
        assert_eq!(left, 0);
    });
}

#[test]
fn a_lock_that_stays_is_reported_as_busy_at_the_deadline() {
    let mut bench = TestStore::new(Engine::Sqlite);
    for count in [1, 5] {
        let mut foreign = hold_writer_lock(&bench.place);
        let began = Instant::now();
        let ops = &five_writes(&format!("refused-{count}"))[..count];
        let answers = Batch::of(ops, SHORT).finish(&mut bench.store);
        let took = began.elapsed();
        assert!(answers.iter().all(busy), "{answers:?}");
        assert!(took >= SHORT, "{took:?}");
        foreign.run("COMMIT");
        bench.check(ops, &answers);
        bench.assert_works(&format!("after-{count}"));
        assert_prompt(took);
    }
}

#[test]
fn each_operation_waits_until_its_own_deadline() {
    for position in 0..5 {
        let mut bench = TestStore::new(Engine::Sqlite);
        let foreign = hold_writer_lock(&bench.place);
        let began = Instant::now();
        let ops = five_writes("mixed");
        let mut batch = Batch::new();
        for (i, op) in ops.iter().enumerate() {
            batch.add(op.clone(), if i == position { SHORT } else { OPERATION_TIMEOUT });
        }
        let first = release_after_an_answer(foreign, batch.watch());
        let mut answers = batch.finish(&mut bench.store);
        bench.check(&ops, &answers);
        let blocked = answers.remove(position);
        assert!(busy(&blocked), "at {position}: {blocked:?}");
        assert!(all_done(&answers), "at {position}: {answers:?}");
        assert_prompt(first.recv().unwrap() - began);
    }
}

/// Releases the lock after the first answer, or after a long time without one. Sends the time of the first answer.
fn release_after_an_answer(
    mut foreign: Raw,
    answered: impl Fn() -> usize + Send + 'static,
) -> Receiver<Instant> {
    let (sender, first) = channel();
    thread::spawn(move || {
        let began = Instant::now();
        while answered() == 0 && began.elapsed() < 2 * OPERATION_TIMEOUT {
            thread::sleep(Duration::from_millis(1));
        }
        let _ = sender.send(Instant::now());
        foreign.run("COMMIT");
    });
    first
}

/// The batch fails, and another program takes the lock before the operations are repeated one by one. The waiting times
/// must not add up: each operation is answered at its deadline.
#[test]
fn a_lock_taken_after_a_failed_batch_delays_nobody_past_the_deadline() {
    unhurried(|| {
        let mut bench = TestStore::new(Engine::Sqlite);
        let (place, ops) = (&bench.place, five_writes("late"));
        let path = place.url.strip_prefix("sqlite:").unwrap().to_owned();
        let holder = std::sync::Mutex::new(None);
        let mut batch = Batch::of(&ops, SHORT);
        batch.add(Locker { path, holder: holder.into() }, SHORT);
        let began = Instant::now();
        let mut answers = batch.finish(&mut bench.store);
        let took = began.elapsed();
        assert!(bench.stored().is_empty());
        answers.pop();
        assert!(answers.iter().all(busy), "{answers:?}");
        assert_prompt(took);
    });
}

/// An operation that fails the batch. Before that, it lets another connection take the lock.
struct Locker {
    path: String,
    holder: std::sync::Arc<std::sync::Mutex<Option<Raw>>>,
}

impl leasehold::internal::store::Operation for Locker {
    const NAME: &'static str = "test";

    type Output = crate::group_commit::operation::Outcome;

    fn run(
        &self,
        conn: &mut leasehold::internal::store::AnyConn,
    ) -> diesel::QueryResult<Self::Output> {
        use diesel::connection::{Connection, SimpleConnection};
        conn.batch_execute("ROLLBACK")?;
        let mut holder = self.holder.lock().unwrap();
        if holder.is_none() {
            let mut foreign = diesel::SqliteConnection::establish(&self.path).unwrap();
            foreign.batch_execute("BEGIN IMMEDIATE")?;
            *holder = Some(Raw::Sqlite(foreign));
        }
        Err(diesel::result::Error::RollbackTransaction)
    }
}

fn touch(row: &str) -> Behaviour {
    Behaviour::Run(format!("UPDATE leasehold_meta SET value = 'touched' WHERE key = '{row}'"))
}

/// Locks a row on another connection.
fn hold_row(bench: &mut TestStore) -> Raw {
    bench.beside.run("INSERT INTO leasehold_meta VALUES ('held', '') ON CONFLICT DO NOTHING");
    let mut foreign = bench.place.raw();
    foreign.run("BEGIN; UPDATE leasehold_meta SET value = 'theirs' WHERE key = 'held'");
    foreign
}

/// A key that no other test uses, since all tests on a server share the advisory locks.
fn key(bench: &TestStore) -> String {
    format!("held {}", bench.place.dir.path().display())
}

/// Locks the key on another connection.
fn hold_key(bench: &mut TestStore) -> Raw {
    let mut foreign = bench.place.raw();
    let key = key(bench);
    foreign.run(&format!("BEGIN; SELECT pg_advisory_xact_lock(hashtextextended('{key}', 0))"));
    foreign
}

/// Five operations. The one at `position` needs the lock that the other connection holds.
fn five_with_one_blocked(bench: &TestStore, name: &str, position: usize, by_key: bool) -> Vec<Op> {
    let mut ops = five_writes(name);
    match by_key {
        true => ops[position].lock = Some(key(bench)),
        false => ops[position].behaviour = touch("held"),
    }
    ops
}

#[test]
fn on_postgres_an_operation_continues_when_its_lock_is_released() {
    let Some(mut bench) = TestStore::on_postgres() else { return };
    for by_key in [false, true] {
        let mut foreign = if by_key { hold_key(&mut bench) } else { hold_row(&mut bench) };
        let release = thread::spawn(move || {
            thread::sleep(SHORT);
            foreign.run("COMMIT");
        });
        let ops = five_with_one_blocked(&bench, &format!("free-{by_key}"), 2, by_key);
        let answers = bench.run(&ops);
        release.join().unwrap();
        assert!(all_done(&answers), "{answers:?}");
    }
}

#[test]
fn on_postgres_a_lock_that_stays_is_busy_only_for_the_operation_that_needs_it() {
    let Some(mut bench) = TestStore::on_postgres() else { return };
    for (by_key, position) in (0..5).flat_map(|position| [(false, position), (true, position)]) {
        let mut foreign = if by_key { hold_key(&mut bench) } else { hold_row(&mut bench) };
        let name = format!("held-{by_key}-{position}");
        let ops = five_with_one_blocked(&bench, &name, position, by_key);
        let mut batch = Batch::new();
        for (i, op) in ops.iter().enumerate() {
            batch.add(op.clone(), if i == position { SHORT } else { OPERATION_TIMEOUT });
        }
        let began = Instant::now();
        let mut answers = batch.finish(&mut bench.store);
        let took = began.elapsed();
        foreign.run("ROLLBACK");
        bench.check(&ops, &answers);
        let blocked = answers.remove(position);
        assert!(busy(&blocked), "at {position}: {blocked:?}");
        assert!(all_done(&answers), "at {position}: {answers:?}");
        assert_prompt(took);
    }
    bench.assert_works("after");
}
