//! Limits while workers are killed at random.

use std::time::Duration;

use leasehold::NewTask;
use leasehold::internal::clock::{Clock, SystemClock};
use testkit::limits_used::most_at_once;
use testkit::polling::until;
use testkit::random::Chance;

use crate::crash::aftermath::{on_engines, task_processes};
use crate::crash::count;

const LIMITS: u64 = 20;
const WORKERS: usize = 8;

#[test]
fn eight_workers_that_are_killed_at_random_exceed_no_limit() {
    on_engines(|bench| {
        let mut chance = Chance::new(SystemClock.now().to_bits());
        let slots = |limit: u64| u32::try_from(limit % 4 + 1).unwrap();
        for limit in 0..LIMITS {
            let (name, slots) = (format!("l{limit}"), slots(limit).to_string());
            assert!(bench.program(["limit", "set", &name, &slots]).status().unwrap().success());
        }
        let tasks: Vec<NewTask> = (0..count(testkit::repeats(1_000), 5_000))
            .map(|_| {
                let task = NewTask::command("true");
                let first = chance.below(LIMITS);
                let task = task.uses(&format!("l{first}"));
                // Every third task uses two limits.
                match chance.below(3) {
                    0 => {
                        task.uses(&format!("l{}", (first + 1 + chance.below(LIMITS - 1)) % LIMITS))
                    }
                    _ => task,
                }
            })
            .collect();
        assert!(bench.queue().submit_all(&tasks).iter().all(Result::is_ok));
        let start = || bench.worker(&["--concurrency", "8"]);
        let mut workers: Vec<_> = (0..WORKERS).map(|_| start()).collect();
        let mut kills = 0;
        loop {
            std::thread::sleep(Duration::from_millis(200 + chance.below(600)));
            if bench.statuses().keys().all(|status| status == "completed") {
                break;
            }
            let victim = usize::try_from(chance.below(WORKERS as u64)).unwrap();
            std::mem::replace(&mut workers[victim], start()).kill();
            kills += 1;
        }
        println!("{}: {kills} workers were killed", bench.engine());
        let most = most_at_once(bench);
        for limit in 0..LIMITS {
            assert!(most[&format!("l{limit}")] <= slots(limit) as usize, "{most:?}");
        }
        bench.assert_consistent();
        until(|| match task_processes(bench) {
            left if left.is_empty() => Ok(()),
            left => Err(format!("{left:?}")),
        });
    });
}
