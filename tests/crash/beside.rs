//! Several workers on one machine, and several stores in one state directory.

use std::collections::BTreeMap;

use testkit::bench::{Bench, Worker};
use testkit::polling::until;

use crate::crash::aftermath::{assert_settled, on_engines, task_processes};
use crate::crash::count;
use crate::crash::tasks::{assert_counted, assert_ended_once, counts, name, owner, started, touch};

/// The owner of each task.
fn owners(bench: &Bench, ids: &[String]) -> BTreeMap<String, String> {
    ids.iter().map(|id| (id.clone(), owner(bench, id))).collect()
}

/// How many tasks the worker has adopted, according to its log.
fn adoptions(worker: &Worker) -> usize {
    worker.log().lines().filter(|line| line.contains("adopted")).count()
}

/// Waits until each task belongs to one of these workers.
#[track_caller]
fn until_owned(bench: &Bench, ids: &[String], workers: &[&Worker]) {
    let names: Vec<_> = workers.iter().map(|worker| name(worker)).collect();
    until(|| {
        let owners = owners(bench, ids);
        match owners.iter().find(|(_, owner)| !names.contains(owner)) {
            Some(other) => Err(format!("{other:?} of {names:?}")),
            None => Ok(()),
        }
    });
}

#[test]
fn after_a_crash_each_task_is_adopted_by_one_of_two_new_workers() {
    const MORE: usize = 6;
    on_engines(|bench| {
        let rounds = count(3, 8);
        let concurrency = (rounds * MORE).to_string();
        let words = ["--concurrency", &concurrency];
        let mut before = vec![bench.worker(&words).ready()];
        let mut ids = Vec::new();
        for round in 1..=rounds {
            // Usually both workers of the last round have tasks.
            ids.extend(bench.submit_all(&vec![counts("go", "exit 5"); MORE]));
            started(bench, round * MORE);
            before.drain(..).for_each(Worker::kill);
            let pair = [bench.worker(&words), bench.worker(&words)];
            let pair = pair.map(Worker::ready);
            until_owned(bench, &ids, &[&pair[0], &pair[1]]);
            // A worker logs an adoption a moment after it has stored it. No task may be adopted twice.
            let adopted = until(|| match pair.each_ref().map(adoptions) {
                adopted if adopted.iter().sum::<usize>() >= ids.len() => Ok(adopted),
                adopted => Err(format!("{adopted:?} {:?}", bench.changes())),
            });
            assert_eq!(adopted.iter().sum::<usize>(), ids.len(), "adopted twice: {adopted:?}");
            println!("{}: round {round}: adopted {adopted:?}", bench.engine());
            before.extend(pair);
        }
        touch(bench, "go");
        assert_ended_once(bench, &ids, &vec![5; ids.len()]);
        for id in &ids {
            assert_counted(bench, id);
        }
    });
}

#[test]
fn a_third_worker_does_not_touch_the_tasks_of_two_live_workers() {
    on_engines(|bench| {
        let few = ["--concurrency", "5"];
        let first = bench.worker(&few).ready();
        let second = bench.worker(&few).ready();
        let mut ids = bench.submit_all(&vec![counts("go", "exit 0"); 10]);
        started(bench, 10);
        let held = owners(bench, &ids);
        let (one, two) = (name(&first), name(&second));
        for owner in [&one, &two] {
            assert_eq!(held.values().filter(|held| *held == owner).count(), 5, "{held:?}");
        }
        // A worker looks for tasks to adopt before it claims one. So the third worker has looked.
        let third = bench.worker(&["--concurrency", "6"]).ready();
        ids.push(bench.submit(&counts("go", "exit 0")));
        started(bench, 11);
        assert_eq!(owner(bench, &ids[10]), name(&third));
        assert_eq!((adoptions(&third), owners(bench, &ids[..10])), (0, held.clone()));

        first.kill();
        let fourth = bench.worker(&few).ready();
        let (left, kept): (Vec<_>, Vec<_>) =
            ids[..10].iter().cloned().partition(|id| held[id] == one);
        until_owned(bench, &left, &[&fourth]);
        until(|| match adoptions(&fourth) {
            5 => Ok(()),
            adopted => Err(format!("{adopted} adopted")),
        });
        assert_eq!(adoptions(&third), 0);
        kept.iter().for_each(|id| assert_eq!(owner(bench, id), two));
        assert_eq!(owner(bench, &ids[10]), name(&third));
        touch(bench, "go");
        assert_ended_once(bench, &ids, &[0; 11]);
        for id in &ids {
            assert_counted(bench, id);
        }
        drop(second);
    });
}

#[test]
fn a_worker_of_another_store_touches_nothing_in_the_same_state_directory() {
    on_engines(|bench| {
        let state = bench.file("state");
        let words = ["--concurrency", "4", "--state-dir", state.to_str().unwrap()];
        let other = Bench::new(bench.place.engine);
        let first = bench.worker(&words).ready();
        let ids = bench.submit_all(&vec![counts("go", "exit 7"); 4]);
        started(bench, 4);
        let held = owners(bench, &ids);
        first.kill();

        // When its own task ends, the other worker has long looked for tasks to adopt.
        let stranger = other.worker(&words).ready();
        let own = other.submit(&counts("go", "exit 0"));
        touch(&other, "go");
        other.until_status(&own, "completed");
        assert_eq!(adoptions(&stranger), 0);
        assert_eq!(owners(bench, &ids), held);
        let mut alive: Vec<_> =
            task_processes(bench).into_iter().map(|process| process.task_id).collect();
        alive.sort();
        alive.dedup();
        assert_eq!(alive.len(), 4, "a task has ended");

        let next = bench.worker(&words).ready();
        until_owned(bench, &ids, &[&next]);
        drop(stranger);
        assert_settled(&other);
        touch(bench, "go");
        assert_ended_once(bench, &ids, &[7; 4]);
        ids.iter().for_each(|id| {
            let output =
                bench.program(["logs", id, "--state-dir", state.to_str().unwrap()]).output();
            assert!(output.unwrap().stdout.ends_with(b"\nend\n"));
        });
    });
}
