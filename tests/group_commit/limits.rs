//! The length of a batch, and the order of its operations.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use testkit::places::{Engine, engines};
use testkit::processes::unhurried;

use crate::group_commit::operation::{Behaviour, Op};
use crate::group_commit::support::{Batch, OPERATION_TIMEOUT, TestStore, all_done};

/// How many transactions wrote the operations whose keys begin with `prefix`.
fn transactions(bench: &mut TestStore, prefix: &str) -> usize {
    let sql = format!(
        "SELECT DISTINCT xmin::text AS value FROM status_transitions WHERE id LIKE '{prefix}%'"
    );
    bench.beside.texts(&sql).len()
}

#[test]
fn jobs_beyond_the_batch_limit_are_done_by_the_next_batches() {
    for engine in engines() {
        let mut bench = TestStore::new(engine);
        let ops: Vec<Op> = (0..600).map(|i| Op::write(format!("many-{i:03}"))).collect();
        let mut batch = Batch::of(&ops, OPERATION_TIMEOUT);
        let mut rounds = 0;
        while !batch.jobs.is_empty() {
            let before = batch.jobs.len();
            let left = batch.run_once(&mut bench.store);
            assert!((1..=256).contains(&(before - left)), "{engine:?}: {before} -> {left}");
            assert_eq!(batch.answered(), ops.len() - left, "each job is either answered or left");
            rounds += 1;
        }
        let answers = batch.finish(&mut bench.store);
        bench.check(&ops, &answers);
        assert!(all_done(&answers));
        assert!((3..ops.len() / 2).contains(&rounds), "{engine:?}: {rounds} batches");
        if engine == Engine::Postgres {
            assert_eq!(transactions(&mut bench, "many"), rounds, "each batch is one transaction");
        }
    }
}

#[test]
fn a_long_batch_ends_after_its_slow_job() {
    for engine in engines() {
        let mut bench = TestStore::new(engine);
        let mut ops: Vec<Op> = (0..6).map(|i| Op::write(format!("slow-{i}"))).collect();
        ops[0].behaviour = Behaviour::Sleep(60);
        ops[1].behaviour = Behaviour::Sleep(60);
        let mut batch = Batch::of(&ops, OPERATION_TIMEOUT);
        for done in [1, 2] {
            assert_eq!(batch.run_once(&mut bench.store), 6 - done, "{engine:?}");
            assert_eq!((batch.answered(), bench.stored().len()), (done, done), "{engine:?}");
        }
        assert!(all_done(&batch.finish(&mut bench.store)));
        assert_eq!(bench.stored().len(), 6);
    }
}

#[test]
fn jobs_after_a_failed_one_are_left_for_the_next_batch() {
    unhurried(|| {
        for engine in engines() {
            for behaviour in [Behaviour::Panic, Behaviour::Fail] {
                let mut bench = TestStore::new(engine);
                let mut ops: Vec<Op> = (0..6).map(|i| Op::write(format!("op-{i}"))).collect();
                ops[1].behaviour = behaviour.clone();
                let mut batch = Batch::of(&ops, OPERATION_TIMEOUT);
                let left = batch.run_once(&mut bench.store);
                assert_eq!(left, 4, "{engine:?}");
                assert_eq!((batch.answered(), bench.stored().len()), (2, 1), "{engine:?}");
                let answers = batch.finish(&mut bench.store);
                bench.check(&ops, &answers);
            }
        }
    });
}

#[test]
fn operations_on_one_subject_keep_their_order() {
    for engine in engines() {
        let mut bench = TestStore::new(engine);
        bench.beside.run("CREATE TABLE steps (step TEXT NOT NULL)");
        let step = |name: &str| Behaviour::Run(format!("INSERT INTO steps VALUES ('{name}')"));
        let mut ops = Vec::new();
        for (name, subject) in [("1", "m"), ("2", "b"), ("3", "m"), ("4", "a")] {
            let op = Op::new(name, step(name));
            ops.push(Op { subject: Some(subject.into()), ..op });
        }
        assert!(all_done(&bench.run(&ops)));
        let order = match engine {
            Engine::Sqlite => "SELECT step AS value FROM steps ORDER BY rowid",
            Engine::Postgres => "SELECT step AS value FROM steps ORDER BY ctid",
        };
        let steps: Vec<String> = bench.beside.texts(order).into_iter().flatten().collect();
        // PostgreSQL locks rows. To avoid deadlocks, a batch there is sorted by subject.
        let expected = if engine == Engine::Sqlite { "1234" } else { "4213" };
        assert_eq!(steps.concat(), expected, "{engine:?}");
    }
}

#[test]
fn the_test_hook_is_called_before_each_write_of_a_batch() {
    for engine in engines() {
        let mut bench = TestStore::new(engine);
        let seen = Arc::new(Mutex::new(BTreeSet::new()));
        let list = Arc::clone(&seen);
        bench.store.set_test_hook(Arc::new(move |_, subject| {
            list.lock().unwrap().insert(subject.map(str::to_owned));
        }));
        let with_subject =
            |i: u32| Op { subject: Some(format!("s{i}")), ..Op::write(i.to_string()) };
        let ops: Vec<Op> = (0..3).map(with_subject).collect();
        bench.run(&ops);
        assert_eq!(*seen.lock().unwrap(), ops.into_iter().map(|op| op.subject).collect());
    }
}

#[test]
fn an_empty_batch_does_nothing() {
    for engine in engines() {
        let mut bench = TestStore::new(engine);
        assert!(bench.store.run_batch(Vec::new()).is_empty());
    }
}
