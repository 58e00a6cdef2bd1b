//! The resources that a worker holds between tasks.

use std::time::Duration;

use testkit::bench::{command, on_engines, sh};
use testkit::machine::{children, count, peak_kib, resident_kib, words};
use testkit::polling::until;

/// To start a prober would delay the first task after a pause.
#[test]
fn a_pause_between_tasks_costs_no_new_helper() {
    on_engines(|bench| {
        let worker = bench.worker(&[]).ready();
        let helpers = || {
            let id = bench.submit(&command("true", &[]));
            bench.until_status(&id, "completed");
            let mut helpers = children(worker.pid());
            helpers.retain(|pid| words(*pid).iter().any(|word| word.starts_with("__")));
            helpers
        };
        let before = helpers();
        assert_eq!(before.len(), 2, "a fork server and a prober");
        std::thread::sleep(Duration::from_millis(1500));
        assert_eq!(helpers(), before);
    });
}

#[test]
fn five_hundred_tasks_leave_no_zombie_descriptor_or_thread() {
    on_engines(|bench| {
        let worker = bench.worker(&["--concurrency", "8"]).ready();
        let pid = worker.pid();
        let run = |tasks| {
            bench.submit_all(&vec![command("true", &[]); tasks]);
            bench.until_all("completed");
        };
        run(50);
        let held = || (count(pid, "fd"), count(pid, "task"), children(pid).len());
        // The last outcome is stored a moment before its executor ends.
        let mut before = held();
        until(|| {
            let last = std::mem::replace(&mut before, held());
            // The fork server and the prober are the only children that stay.
            if last == before && before.2 <= 2 { Ok(()) } else { Err(format!("{before:?}")) }
        });
        let memory = resident_kib(pid);
        run(500);
        assert!(!worker.log().contains("lease is lost"), "{}", worker.log());
        until(|| {
            let now = held();
            let same = now.0 <= before.0 && now.1 <= before.1 && now.2 <= before.2;
            if same { Ok(()) } else { Err(format!("before {before:?}, now {now:?}")) }
        });
        let grown = resident_kib(pid).saturating_sub(memory);
        println!(
            "{}: (descriptors, threads, children) {:?}, {grown} KiB more after 500",
            bench.engine(),
            held()
        );
        assert!(grown < 20 * 1024, "{grown} KiB");
    });
}

#[test]
#[ignore = "a very large input: .ci/run stress"]
fn a_worker_loads_the_arguments_of_the_tasks_that_it_runs_and_of_no_others() {
    on_engines(|bench| {
        let first = bench.submit(&sh("exec sleep 600"));
        let mut large = command("true", &[]);
        large.args.insert("note".into(), serde_json::json!("x".repeat(4 << 20)).into());
        // One at a time: a write that waits too long behind the others is refused as busy.
        for _ in 0..20 {
            bench.submit(&large);
        }
        let worker = bench.worker(&["--concurrency", "1"]).ready();
        bench.until_status(&first, "running");
        let peak = peak_kib(worker.pid()) / 1024;
        println!("{}: {peak} MiB at most, with 20 queued tasks of 4 MiB", bench.engine());
        assert!(peak < 50, "{peak} MiB");
    });
}
