//! One operation of a batch fails. The others are stored.

use std::time::Duration;

use leasehold::internal::store::StoreError;
use testkit::places::{Engine, engines};

use crate::group_commit::operation::{Behaviour, Op, Outcome};
use crate::group_commit::support::{
    Answer, OPERATION_TIMEOUT, TestStore, all_done, five_with, five_writes, run_all,
};

type Expect = fn(&Answer) -> bool;

/// Runs batches of five operations, with the faulty one first, then second, and so on. Then runs it alone.
fn at_each_position(engine: Engine, behaviour: &Behaviour, expect: Expect) {
    let mut bench = TestStore::new(engine);
    for position in 0..5 {
        let ops = five_with("op", position, behaviour);
        let mut answers = bench.run(&ops);
        let failed = answers.remove(position);
        assert!(expect(&failed), "{engine:?}, {behaviour:?} at {position}: {failed:?}");
        assert!(all_done(&answers), "{engine:?}, {behaviour:?} at {position}: {answers:?}");
        bench.assert_works(&format!("after-{position}"));
    }
    let answers = bench.run(&[Op::new("single", behaviour.clone())]);
    assert!(expect(&answers[0]), "{engine:?}, {behaviour:?} alone: {answers:?}");
    bench.assert_works("after-single");
}

fn on_each_engine(behaviour: &Behaviour, expect: Expect) {
    engines().into_iter().for_each(|engine| at_each_position(engine, behaviour, expect));
}

fn panicked(answer: &Answer) -> bool {
    matches!(answer, Err(StoreError::Panicked { .. }))
}

fn refused(answer: &Answer) -> bool {
    matches!(answer, Err(StoreError::Sql { .. }))
}

#[test]
fn a_panic_fails_only_its_own_operation() {
    on_each_engine(&Behaviour::Panic, panicked);
}

#[test]
fn a_panic_with_open_savepoints_fails_only_its_own_operation() {
    on_each_engine(&Behaviour::PanicInside, panicked);
}

#[test]
fn an_open_savepoint_fails_only_its_own_operation() {
    on_each_engine(&Behaviour::LeaveOpen, refused);
}

#[test]
fn a_failed_statement_fails_only_its_own_operation() {
    on_each_engine(&Behaviour::Fail, refused);
}

#[test]
fn a_hidden_failed_statement_affects_no_other_operation() {
    // SQLite undoes only the failed statement, so the operation may continue. PostgreSQL fails the transaction.
    at_each_position(Engine::Sqlite, &Behaviour::HideFailure, |answer| {
        matches!(answer, Ok(Outcome::Done))
    });
    for engine in engines().into_iter().filter(|engine| *engine == Engine::Postgres) {
        at_each_position(engine, &Behaviour::HideFailure, refused);
    }
}

#[test]
fn an_operation_may_continue_after_a_failed_savepoint() {
    // On both engines, the rollback of a savepoint restores the transaction.
    on_each_engine(&Behaviour::HideFailureInside, |answer| matches!(answer, Ok(Outcome::Done)));
}

#[test]
fn a_refusal_is_a_normal_answer() {
    on_each_engine(&Behaviour::Refuse, |answer| matches!(answer, Ok(Outcome::Refused)));
}

#[test]
fn a_unique_violation_fails_only_its_own_operation() {
    for engine in engines() {
        let mut bench = TestStore::new(engine);
        for position in 0..5 {
            let mut ops = five_writes(&format!("op-{position}"));
            bench.store.write(&Op::write(format!("there-{position}"))).unwrap();
            ops[position].key = format!("there-{position}");
            let mut answers = run_all(&mut bench.store, &ops, OPERATION_TIMEOUT);
            assert!(refused(&answers.remove(position)), "{engine:?} at {position}");
            assert!(all_done(&answers), "{engine:?} at {position}: {answers:?}");
            assert_eq!(bench.tally(), bench.stored().len());
            bench.assert_works(&format!("after-{position}"));
        }
    }
}

#[test]
fn of_two_conflicting_operations_in_a_batch_one_fails() {
    for engine in engines() {
        let mut bench = TestStore::new(engine);
        let ops = [Op::write("a"), Op::write("same"), Op::write("same"), Op::write("b")];
        let answers = run_all(&mut bench.store, &ops, OPERATION_TIMEOUT);
        assert!(refused(&answers[2]), "{engine:?}: {answers:?}");
        assert_eq!(answers.iter().filter(|answer| answer.is_ok()).count(), 3);
        assert_eq!((bench.tally(), bench.stored().len()), (3, 3));
    }
}

#[test]
fn a_full_disk_fails_only_its_own_operation() {
    let full: Expect = |answer| matches!(answer, Err(StoreError::Full { .. }));
    at_each_position(Engine::Sqlite, &Behaviour::Full, full);
    // The error that PostgreSQL reports for a full disk.
    let no_room = "DO $$ BEGIN RAISE EXCEPTION SQLSTATE '53100' \
                   USING MESSAGE = 'could not extend file: No space left on device'; END $$";
    for engine in engines().into_iter().filter(|engine| *engine == Engine::Postgres) {
        at_each_position(engine, &Behaviour::Run(no_room.into()), full);
    }
}

#[test]
fn errors_of_postgresql_are_recognized_in_any_language() {
    let Some(mut bench) = TestStore::on_postgres() else { return };
    // A timeout is tried again until the deadline.
    let patience = Duration::from_millis(200);
    for (state, code) in [
        ("53100", "store_full"),
        ("55P03", "store_busy"),
        ("57014", "store_busy"),
        ("57P01", "store_unreachable"),
        ("22012", "store_sql"),
    ] {
        let raise = format!(
            "DO $$ BEGIN RAISE EXCEPTION SQLSTATE '{state}' USING MESSAGE = 'Fehler'; END $$"
        );
        let answers = run_all(&mut bench.store, &[Op::new(state, Behaviour::Run(raise))], patience);
        assert_eq!(answers[0].as_ref().unwrap_err().code(), code, "{state}");
    }
}

#[test]
fn a_hidden_full_disk_fails_only_its_own_operation() {
    // A full disk makes SQLite roll back the whole transaction, with the operations before this one.
    at_each_position(Engine::Sqlite, &Behaviour::HideFull, |answer| answer.is_err());
    at_each_position(Engine::Sqlite, &Behaviour::HideFullInside, |answer| answer.is_err());
}
