//! Guardians and workers that are killed at random moments.

use std::collections::HashMap;

use leasehold::internal::clock::{Clock, SystemClock};
use testkit::bench::{Bench, Worker, sh};
use testkit::machine::kill;
use testkit::polling::until;
use testkit::random::Chance;

use crate::crash::aftermath::{
    assert_histories, assert_owned, guardians, on_engines, task_processes, until_none_is_left,
};
use crate::crash::count;
use crate::crash::tasks::{STARTS, started};

const TASKS: usize = 20;

fn start(bench: &Bench) -> Worker {
    bench.worker(&["--concurrency", &TASKS.to_string()])
}

#[test]
fn random_kills_lose_no_task_and_leave_no_process() {
    on_engines(|bench| {
        let mut chance = Chance::new(SystemClock.now().to_bits());
        let mut codes = HashMap::new();
        let rounds = count(5, 200);
        for round in 0..rounds {
            let tasks: Vec<_> = (0..TASKS)
                .map(|_| {
                    let (code, tenths) = (chance.below(4), 1 + chance.below(8));
                    let leaves = match chance.below(3) {
                        0 => "setsid sleep 600 >/dev/null 2>&1 &",
                        _ => ":;",
                    };
                    (code, sh(format!("{STARTS}; {leaves} sleep 0.{tenths}; exit {code}")))
                })
                .collect();
            let mut worker = start(bench);
            let apps: Vec<_> = tasks.iter().map(|(_, app)| app.clone()).collect();
            let ids = bench.submit_all(&apps);
            codes.extend(ids.into_iter().zip(tasks.iter().map(|(code, _)| *code)));
            for _ in 0..2 + chance.below(4) {
                chance.wait(500);
                worker = kill_some(bench, &mut chance, worker);
            }
            worker = worker.ready();
            chance.wait(1500);
            worker.end_at_once();
            worker.leaves_with(0);

            assert_owned(bench);
            until_none_is_left(bench);
            assert_histories(bench);
            for task in bench.runs() {
                let ended =
                    task.exit_code == codes.get(&task.id).map(|code| i32::try_from(*code).unwrap());
                let exhausted = task.status_reason_code.as_deref()
                    == Some("run.failed.lease_attempts_exhausted");
                let is_possible = match task.status.as_str() {
                    "queued" => task.exit_code.is_none(),
                    "completed" => ended && task.exit_code == Some(0),
                    "failed" => exhausted || ended && task.exit_code != Some(0),
                    _ => false,
                };
                assert!(is_possible, "round {round}: {task:?} {:?}", bench.steps(&task.id));
            }
            let mut starts = attempts(bench);
            let all = starts.len();
            starts.sort();
            starts.dedup();
            assert_eq!(starts.len(), all, "round {round}: an attempt was started twice");
        }
        println!(
            "{}: {rounds} rounds, {:?}, {:?}",
            bench.engine(),
            bench.statuses(),
            bench.changes()
        );
    });
}

fn attempts(bench: &Bench) -> Vec<String> {
    let lines = bench.lines("starts");
    lines.iter().map(|line| line.rsplit_once(' ').unwrap().0.to_owned()).collect()
}

/// Kills random guardians, the worker, or both. Returns the worker that runs now; it may still be starting.
fn kill_some(bench: &Bench, chance: &mut Chance, worker: Worker) -> Worker {
    let there = guardians(bench);
    match chance.below(6) {
        0 | 1 => {
            chance.one_of(&there).into_iter().for_each(kill);
            return worker;
        }
        2 => {
            there.into_iter().for_each(kill);
            return worker;
        }
        3 => worker.kill(),
        // Both, in either order.
        4 => {
            worker.kill();
            chance.one_of(&there).into_iter().for_each(kill);
        }
        _ => {
            there.into_iter().for_each(kill);
            worker.kill();
        }
    }
    chance.wait(150);
    start(bench)
}

/// The worker lives. It kills the processes that are left, and requeues the task.
#[test]
fn a_killed_guardian_costs_its_task_one_attempt() {
    on_engines(|bench| {
        let _worker = bench.worker(&["--concurrency", "3"]).ready();
        let script = format!(
            "{STARTS}; [ $LEASEHOLD_ATTEMPT -eq 1 ] || exit 4; setsid sleep 600 & sleep 600; :"
        );
        let ids = bench.submit_all(&vec![sh(script); 3]);
        started(bench, 3);
        until(|| match task_processes(bench).len() {
            9 => Ok(()),
            processes => Err(processes.to_string()),
        });
        guardians(bench).into_iter().for_each(kill);
        for id in &ids {
            let task = bench.until_status(id, "failed");
            assert_eq!((task.exit_code, task.lease_attempts), (Some(4), 2));
            assert_eq!(bench.steps(id)[1], "running>queued run.queued.guardian_lost");
        }
    });
}

/// The next worker kills them before it claims any task.
#[test]
fn processes_of_a_killed_guardian_and_worker_are_dead_before_the_next_attempt() {
    on_engines(|bench| {
        let first = bench.worker(&["--concurrency", "3"]).ready();
        let script = format!(
            "{STARTS}
             if [ $LEASEHOLD_ATTEMPT -gt 1 ]; then
                 for pid in $(cat survivors); do
                     grep -q '^State:.[^ZX]' /proc/$pid/status && echo $pid >>overlaps
                 done
                 exit 0
             fi
             setsid sh -c 'echo $$ >>survivors; exec sleep 600' & sleep 600; :"
        );
        let ids = bench.submit_all(&vec![sh(script); 3]);
        until(|| match (bench.lines("survivors").len(), task_processes(bench).len()) {
            (3, 9) => Ok(()),
            there => Err(format!("{there:?}")),
        });
        let there = guardians(bench);
        assert_eq!(there.len(), 3);
        first.kill();
        there.into_iter().for_each(kill);
        // The first process of each task dies with its guardian. Its descendants live until a worker comes.
        until(|| match task_processes(bench).len() {
            6 => Ok(()),
            processes => Err(processes.to_string()),
        });
        let _next = bench.worker(&["--concurrency", "3"]).ready();
        for id in &ids {
            let task = bench.until_status(id, "completed");
            assert_eq!(task.lease_attempts, 2);
            assert_eq!(bench.steps(id)[1], "running>queued run.queued.guardian_lost");
        }
        assert_eq!(bench.lines("overlaps"), [""; 0]);
    });
}
