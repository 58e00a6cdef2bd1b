//! How soon a worker reacts to new work.

use crate::bench::{command, on_engines, sh};
use crate::machine::{until_woken, wakeups};
use crate::polling::until;

/// With a tick of an hour, the worker can only notice the submit by looking for changes.
#[test]
fn a_submit_by_another_process_is_started_long_before_the_timer() {
    on_engines(|bench| {
        let _worker = bench.worker(&["--concurrency", "4", "--tick", "1h"]).ready();
        let mut delays: Vec<f64> = (0..20)
            .map(|_| {
                let id = bench.submit(&command("true", &[]));
                let run = bench.until_status(&id, "completed");
                bench.history(&id)[0].created_at - run.queued_at.unwrap()
            })
            .collect();
        delays.sort_by(f64::total_cmp);
        println!(
            "{}: claimed {:.0} ms after the submit (median of 20; worst {:.0} ms)",
            bench.engine(),
            delays[10] * 1e3,
            delays[19] * 1e3
        );
    });
}

#[test]
fn the_end_of_a_task_starts_the_next_one_at_once() {
    on_engines(|bench| {
        let _worker = bench.worker(&["--concurrency", "1", "--tick", "1h"]).ready();
        bench.submit_all(&vec![command("true", &[]); 40]);
        // With the timer alone this would take two days.
        bench.until_all("completed");
    });
}

#[test]
fn a_second_worker_claims_tasks_when_the_first_is_full() {
    on_engines(|bench| {
        let full = bench.worker(&["--concurrency", "1"]).ready();
        let held = bench.submit(&sh("until [ -e go ]; do sleep 0.05; done"));
        bench.until_status(&held, "running");
        let waiting = bench.submit(&sh("true"));
        until_woken(full.pid(), wakeups, 50);
        assert_eq!(bench.run(&waiting).status, "queued");
        let _idle = bench.worker(&["--concurrency", "1"]).ready();
        bench.until_status(&waiting, "completed");
        std::fs::write(bench.file("go"), "").unwrap();
        until(|| match bench.run(&held).status.as_str() {
            "completed" => Ok(()),
            status => Err(status.into()),
        });
    });
}
