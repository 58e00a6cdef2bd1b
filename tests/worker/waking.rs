//! How soon a worker reacts to new work.

use testkit::bench::{Worker, command, on_engines, on_postgres, sh};
use testkit::machine::{until_woken, wakeups};
use testkit::polling::until;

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
        let held = bench.submit(&sh("until [ -e go ]; do sleep 0.1; done"));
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

/// Functions in the store's schema hide those of the server. Without the last one there is no change mark.
#[test]
fn a_notification_wakes_a_worker_without_a_change_mark_or_wal_functions() {
    on_postgres(|bench| {
        for (function, result) in [
            ("pg_current_wal_insert_lsn()", "pg_lsn"),
            ("pg_current_wal_lsn()", "pg_lsn"),
            ("pg_snapshot_xip(pg_snapshot)", "SETOF xid8"),
        ] {
            bench.place.raw().run(&format!(
                "CREATE FUNCTION {function} RETURNS {result} LANGUAGE plpgsql AS $$ BEGIN RAISE 'denied'; END $$"
            ));
        }
        let mut program = bench.program(["worker", "--concurrency", "1", "--tick", "1h"]);
        program.env("LEASEHOLD_STORE", format!("{}%2Cpg_catalog", bench.place.url));
        let worker = Worker::start(program, bench.log_file()).ready();
        for _ in 0..3 {
            // The tick after the start, or after the last task, must not find this task.
            until_woken(worker.pid(), wakeups, 10);
            bench.until_status(&bench.submit(&command("true", &[])), "completed");
        }
    });
}
