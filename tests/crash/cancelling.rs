//! Cancels at the start of a task, and during a shutdown.

use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::{Duration, Instant};

use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::transition::Principal;
use rustix::process::Signal;
use testkit::bench::{Bench, Worker, sh};
use testkit::polling::until;

use crate::crash::aftermath::{on_engines, task_processes};
use crate::crash::count;
use crate::crash::tasks::STARTS;

fn cancel(bench: &Bench, id: &str) {
    bench.queue().cancel(id, &Principal::operator("test")).unwrap();
}

/// Waits without pauses, to react as early as possible.
fn spin_until(mut seen: impl FnMut() -> bool) {
    let began = Instant::now();
    while !seen() {
        assert!(began.elapsed() < testkit::polling::PATIENCE, "waited in vain");
        std::hint::spin_loop();
    }
}

#[test]
fn a_cancel_at_the_start_of_a_task_does_not_harm_the_worker() {
    const CONCURRENCY: usize = 3;
    on_engines(|bench| {
        let mut program = bench.program(["worker", "--concurrency", &CONCURRENCY.to_string()]);
        // `canary` is in the process group of the worker. A signal to that group would end it.
        program.process_group(0);
        let mut worker = Worker::start(program, bench.log_file()).ready();
        let mut canary = Command::new("sleep")
            .arg("3000")
            .process_group(worker.pid().cast_signed())
            .spawn()
            .unwrap();
        let cancels = count(30, 1000);
        for number in 0..cancels {
            let id = bench.submit(&sh(format!("{STARTS}; sleep 600 & wait")));
            spin_until(|| bench.run(&id).status == "running");
            match number % 3 {
                0 => {}
                // While the guardian starts the task, which takes about ten milliseconds.
                1 => std::thread::sleep(Duration::from_micros((number * 700 % 20_000) as u64)),
                // Just after the first line of the script.
                _ => spin_until(|| {
                    std::fs::read_to_string(bench.file("starts"))
                        .is_ok_and(|starts| starts.contains(&id))
                }),
            }
            cancel(bench, &id);
            spin_until(|| bench.run(&id).status != "running");
            assert_eq!(bench.run(&id).status, "cancelled", "{:?}", bench.steps(&id));
            let left = task_processes(bench);
            assert!(left.is_empty(), "cancel {number} left {left:?}");
        }
        println!(
            "{}: {} of {cancels} tasks had started",
            bench.engine(),
            bench.lines("starts").len()
        );
        assert!(!worker.has_left());
        assert_eq!(canary.try_wait().unwrap(), None, "the group is untouched");
        canary.kill().unwrap();
        canary.wait().unwrap();
        // The worker can still run three tasks at once: each of these waits for the others.
        let script = "echo here >>all; until [ $(wc -l <all) -eq 3 ]; do sleep 0.1; done";
        let ids = bench.submit_all(&vec![sh(script); CONCURRENCY]);
        ids.iter().for_each(|id| drop(bench.until_status(id, "completed")));
    });
}

#[test]
fn a_cancel_while_the_worker_drains_ends_the_whole_process_tree() {
    on_engines(|bench| {
        let mut worker = bench.worker(&["--drain", "10m"]).ready();
        let script = "trap '' TERM; setsid sleep 600 & echo up >>up; while :; do sleep 600; done";
        let grace = Some(1.0);
        let settings = TaskSettings { grace, ..TaskSettings::default() };
        let id = bench.queue().submit_task_with(&sh(script), settings, None).unwrap();
        until(|| if bench.lines("up").is_empty() { Err("not up".into()) } else { Ok(()) });
        worker.signal(Signal::TERM);
        until(|| if worker.log().contains("shutting down") { Ok(()) } else { Err(worker.log()) });
        assert!(!worker.has_left());
        let told = Instant::now();
        cancel(bench, &id);
        bench.until_status(&id, "cancelled");
        println!(
            "{}: cancelled in {:.1?}, with a grace period of 1 s",
            bench.engine(),
            told.elapsed()
        );
        assert_eq!(task_processes(bench).len(), 0);
        // No task is left, so the worker exits.
        worker.leaves_with(0);
        assert!(
            told.elapsed() < Duration::from_secs(300),
            "the worker waited although no task was left"
        );
    });
}
