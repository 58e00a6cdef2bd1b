//! The time and the memory that tasks have used.

use std::fs;

use futures_executor::block_on;
use leasehold::Queue;
use leasehold::client::Phase;
use serde_json::Value;
use testkit::bench::{Bench, on_engines, on_sqlite};
use testkit::polling::{check, until};

use crate::worker::support::{done, now};

fn shown(bench: &Bench, task: &str) -> Value {
    serde_json::from_str(&done(bench, &format!("lh show {task} --json"))).unwrap()
}

#[test]
fn a_task_that_ends_without_a_worker_keeps_its_duration() {
    on_engines(|bench| {
        // A kept lease shows readers where the exit record is.
        let is_kept = !bench.place.url.starts_with("postgres");
        let first = bench.worker(if is_kept { &["--on-lease-loss=keep"] } else { &[] }).ready();
        let script = "touch $HOME/began; until [ -e $HOME/end ]; do sleep 0.05; done";
        let (began, id) = (now(), bench.submit_script(&[], script));
        until(|| check(bench.file("began").exists(), "it has not begun"));
        first.kill();
        fs::write(bench.file("end"), "").unwrap();
        until(|| check(shown(bench, &id)["interrupted"] == true, "it is running"));
        let gone = now();
        until(|| check(now() > gone + 1.0, "the worker has not been away for long"));
        let meanwhile = shown(bench, &id)["total_seconds"].as_f64().unwrap();

        let _second = bench.worker(&[]).ready();
        let task = bench.until_status(&id, "completed");
        let ended_at = task.ended_at.unwrap();
        assert!(ended_at < gone + 0.5 && task.updated_at > Some(gone + 1.0), "{task:?}");
        let started_at = bench.history(&id)[0].created_at;
        let total = shown(bench, &id)["total_seconds"].as_f64().unwrap();
        assert!((total - (ended_at - started_at)).abs() < 1e-3, "{total} {task:?}");
        if is_kept {
            assert!((total - meanwhile).abs() < 1e-3, "{total} {meanwhile}");
        }
        let queue = Queue::open(&bench.place.url).unwrap();
        let report = block_on(queue.report(began)).unwrap();
        let timeline = block_on(queue.timeline(&report)).unwrap();
        assert_eq!(timeline.rows[0].periods.last(), Some(&(Phase::Running, started_at, ended_at)));
        bench.assert_consistent();
    });
}

#[test]
fn the_usage_covers_all_attempts() {
    on_engines(|bench| {
        let id = bench.submit_script(&["--max-failures=2", "--backoff=1ms"], "exit 1");
        let _worker = bench.worker(&[]);
        bench.until_status(&id, "failed");
        let mut raw = bench.place.raw();
        for (entry, at) in bench.history(&id).iter().zip([100, 190, 200, 300, 320]) {
            let id = &entry.id;
            raw.run(&format!("UPDATE status_transitions SET created_at = {at} WHERE id = '{id}'"));
        }
        raw.run(
            "UPDATE leasehold_attempts SET ended_at = CASE attempt WHEN 1 THEN 130 ELSE 320 END,
             user_seconds = 2, system_seconds = attempt, max_rss_kib = 4096 / attempt",
        );
        let task = shown(bench, &id);
        let usage = ["total_seconds", "cpu_seconds", "peak_memory_kib"].map(|it| task[it].as_f64());
        assert_eq!(usage, [50.0, 7.0, 4096.0].map(Some));
        let text = done(bench, &format!("lh show {id}"));
        let facts = "duration: 20 s\nduration of all attempts: 50 s\nCPU time: 7 s\npeak memory: 4.0 MiB (largest process)\n";
        assert!(text.contains(facts), "{text}");
    });
}

#[test]
fn a_kill_from_outside_may_be_for_lack_of_memory() {
    on_sqlite(|bench| {
        let _worker = bench.worker(&[]);
        let killed = bench.submit_script(&["--max-failures=2", "--backoff=1ms"], "kill -9 $$");
        let overdue = ["--timeout=0.2", "--grace=0"];
        let overdue = bench.submit_script(&overdue, "trap '' TERM; sleep 60");
        bench.until_status(&killed, "failed");
        bench.until_status(&overdue, "timed_out");
        assert!(shown(bench, &killed)["out_of_memory"].is_string());
        let text = done(bench, &format!("lh show {killed}"));
        assert!(text.contains("reason: signal 9 ("), "{text}");
        let text = done(bench, &format!("lh history {killed} --json"));
        assert!(text.contains("out of memory): next attempt"), "{text}");
        assert!(shown(bench, &overdue)["out_of_memory"].is_null());
    });
}
