//! Random batches with random faults, compared with a set in memory.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::test_runner::{Config, TestCaseError, TestRunner};
use testkit::places::{Engine, engines};

use crate::group_commit::operation::{Behaviour, Op, Outcome};
use crate::group_commit::support::{OPERATION_TIMEOUT, TestStore, run_all};

/// Few keys, so that operations often conflict.
const KEYS: u8 = 20;

fn behaviours(engine: Engine) -> impl Strategy<Value = Behaviour> {
    let rare = match engine {
        Engine::Sqlite => vec![Behaviour::Full, Behaviour::HideFull, Behaviour::HideFullInside],
        Engine::Postgres => {
            vec![Behaviour::Disconnect, Behaviour::HideDisconnect, Behaviour::HideFailure]
        }
    };
    prop_oneof![
        12 => Just(Behaviour::Write),
        2 => Just(Behaviour::Refuse),
        1 => Just(Behaviour::Fail),
        1 => Just(Behaviour::HideFailureInside),
        1 => Just(Behaviour::LeaveOpen),
        1 => Just(Behaviour::Panic),
        1 => Just(Behaviour::PanicInside),
        1 => proptest::sample::select(rare),
    ]
}

fn batches(engine: Engine) -> impl Strategy<Value = Vec<Vec<Op>>> {
    let op = (0..KEYS, behaviours(engine))
        .prop_map(|(key, behaviour)| Op::new(format!("k{key}"), behaviour));
    prop::collection::vec(prop::collection::vec(op, 1..9), 1..4)
}

/// Applies an operation to the set. Returns its outcome, or nothing if it must fail.
fn expected(stored: &mut BTreeSet<String>, op: &Op) -> Option<Outcome> {
    match op.behaviour {
        Behaviour::Refuse => Some(Outcome::Refused),
        Behaviour::Write | Behaviour::HideFailureInside => {
            stored.insert(op.key.clone()).then_some(Outcome::Done)
        }
        _ => None,
    }
}

fn holds(engine: Engine, batches: &[Vec<Op>]) -> Result<(), TestCaseError> {
    let mut bench = TestStore::new(engine);
    let mut stored = BTreeSet::new();
    for ops in batches {
        let answers = run_all(&mut bench.store, ops, OPERATION_TIMEOUT);
        for (op, answer) in ops.iter().zip(&answers) {
            let outcome = answer.as_ref().ok().copied();
            prop_assert_eq!(outcome, expected(&mut stored, op), "{:?}: {:?}", op, answer);
        }
        prop_assert_eq!(&bench.stored(), &stored);
        prop_assert_eq!(bench.tally(), stored.len());
    }
    Ok(())
}

fn check(engine: Engine, cases: u32) {
    let config = Config { cases, failure_persistence: None, ..Config::default() };
    let result = TestRunner::new(config).run(&batches(engine), |batches| holds(engine, &batches));
    result.unwrap_or_else(|error| panic!("{engine:?}: {error}"));
}

#[test]
fn exactly_the_operations_reported_as_done_are_stored_sqlite() {
    check(Engine::Sqlite, 60);
}

#[test]
fn exactly_the_operations_reported_as_done_are_stored_postgres() {
    if engines().contains(&Engine::Postgres) {
        check(Engine::Postgres, 20);
    }
}
