//! Processes killed with SIGKILL lose no acknowledged task and leave no damaged store.

use std::collections::{BTreeSet, HashSet};
use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use leasehold::internal::StateDbExt;
use leasehold::internal::store::ops::list_tasks;
use testkit::places::{Engine, Place, engines};

use crate::store::children::Beside;
use crate::store::kit::{one, task};

/// A random number below `end`.
fn random_below(end: u64) -> u64 {
    RandomState::new().hash_one(0) % end
}

fn ids(place: &Place) -> HashSet<String> {
    let all = list_tasks(vec![], u32::MAX);
    place.queue().read(&all).unwrap().into_iter().map(|run| run.id).collect()
}

fn assert_consistent(place: &Place) {
    if place.engine == Engine::Sqlite {
        assert_eq!(
            one(&mut place.raw(), "SELECT integrity_check AS value FROM pragma_integrity_check"),
            "ok"
        );
    }
}

#[test]
fn every_acknowledged_submit_survives_a_kill() {
    for engine in engines() {
        let place = Place::new(engine);
        drop(place.queue());
        let rounds = if engine == Engine::Sqlite { 50 } else { 12 };
        let mut acknowledged = BTreeSet::new();
        for _ in 0..rounds {
            let child = Beside::start("submit", &place.url);
            // Kills the child after a random submit, at a random moment of the next one.
            for _ in 0..1 + random_below(12) {
                acknowledged.insert(child.line().expect("the child submits until it is killed"));
            }
            std::thread::sleep(Duration::from_micros(random_below(3_000)));
            acknowledged.extend(child.kill());
            assert_consistent(&place);
        }
        assert!(acknowledged.len() >= rounds);
        let stored = ids(&place);
        let lost: Vec<_> = acknowledged.iter().filter(|id| !stored.contains(*id)).collect();
        assert!(
            lost.is_empty(),
            "{engine:?}: of {} acknowledged submits these are lost: {lost:?}",
            acknowledged.len()
        );
        // The kill may come after a commit and before its acknowledgement. That is one task in each round at most.
        assert!(stored.len() <= acknowledged.len() + rounds, "{engine:?}: {} tasks", stored.len());
    }
}

#[test]
fn a_kill_during_the_creation_of_a_store_leaves_it_usable() {
    for engine in engines() {
        let rounds = if engine == Engine::Sqlite { 30 } else { 10 };
        for _ in 0..rounds {
            let place = Place::new(engine);
            let child = Beside::start("submit", &place.url);
            std::thread::sleep(Duration::from_micros(random_below(30_000)));
            let acknowledged = child.kill();
            place.queue().submit_task(&task()).unwrap();
            assert!(ids(&place).len() > acknowledged.len());
            assert_consistent(&place);
        }
    }
}

/// File locks belong to a process, so this test needs two processes instead of two threads.
#[test]
fn two_processes_that_create_one_store_both_succeed() {
    for engine in engines() {
        for _ in 0..10 {
            let place = Place::new(engine);
            let both = [(); 2].map(|()| Beside::start("open", &place.url));
            for child in both {
                assert!(child.wait().success(), "{engine:?}");
            }
            assert!(ids(&place).is_empty());
        }
    }
}
