//! Signals to a worker.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use rustix::process::Signal;
use testkit::bench::{Bench, Worker, command, on_engines, on_sqlite, sh};
use testkit::machine;
use testkit::polling::until;
use testkit::skips::skip;

use crate::worker::support::until_logged;

/// Writes its pid and never ends by itself.
const HANGS: &str = "echo $$ >>pids; exec sleep 600";
/// The same, but ignores SIGTERM.
const STUBBORN: &str = "trap 'echo TERM >>heard' TERM; echo $$ >>pids; while :; do sleep 0.1; done";

/// Starts a worker and so many tasks. Returns the worker and the pids of the tasks.
fn running(bench: &Bench, words: &[&str], script: &str, tasks: usize) -> (Worker, Vec<u32>) {
    let concurrency = tasks.to_string();
    let worker = bench.worker(&[&["--concurrency", &concurrency], words].concat()).ready();
    bench.submit_all(&vec![sh(script); tasks]);
    let pids = until(|| {
        let lines = bench.lines("pids");
        if lines.len() == tasks { Ok(lines) } else { Err(format!("{} run", lines.len())) }
    });
    (worker, pids.iter().map(|pid| pid.parse().unwrap()).collect())
}

fn assert_requeued(bench: &Bench, pids: &[u32]) {
    assert!(!pids.iter().any(|pid| machine::is_alive(*pid)), "a task outlived its worker");
    for run in bench.runs() {
        assert_eq!((run.status.as_str(), run.leased_by, run.lease_attempts), ("queued", None, 1));
        assert_eq!(
            bench.steps(&run.id),
            ["queued>running run.started.ok", "running>queued run.queued.shutdown"]
        );
    }
}

#[test]
fn after_the_first_signal_running_tasks_may_finish_and_none_is_claimed() {
    on_engines(|bench| {
        for (signal, starts) in [(Signal::TERM, "before-term"), (Signal::INT, "before-int")] {
            let mut worker = bench.worker(&["--concurrency", "2"]).ready();
            let go = format!("{starts}-go");
            let wait = format!("until [ -e {go} ]; do sleep 0.1; done");
            let script = format!("echo started >>{starts}; {wait}; exit 5");
            let ids = bench.submit_all(&vec![sh(script); 4]);
            // The status is `running` a moment before the task has started.
            until(|| match bench.lines(starts).len() {
                2 => Ok(()),
                started => Err(format!("{started} started")),
            });
            worker.signal(signal);
            until_shutting_down(&worker);
            std::fs::write(bench.file(&go), "").unwrap();
            worker.leaves_with(0);
            let codes: Vec<_> = ids.iter().map(|id| bench.run(id).exit_code).collect();
            assert_eq!(codes, [Some(5), Some(5), None, None], "{signal:?}");
            ids[2..].iter().for_each(|id| assert_eq!(bench.history(id), []));
            bench.place.raw().run("DELETE FROM schedule_runs");
        }
    });
}

#[test]
fn after_the_drain_tasks_get_term_and_are_requeued() {
    on_engines(|bench| {
        let (mut worker, pids) = running(bench, &["--drain", "300ms"], HANGS, 20);
        let told = Instant::now();
        worker.signal(Signal::TERM);
        worker.leaves_with(0);
        println!(
            "{}: gone {:.2?} after TERM, with a drain of 0.3 s",
            bench.engine(),
            told.elapsed()
        );
        assert!(told.elapsed() >= Duration::from_millis(300));
        assert_requeued(bench, &pids);
    });
}

#[test]
fn a_task_that_ignores_term_is_killed_five_seconds_later() {
    on_engines(|bench| {
        let (mut worker, pids) = running(bench, &["--drain", "0"], STUBBORN, 2);
        let told = Instant::now();
        worker.signal(Signal::INT);
        worker.leaves_with(0);
        assert!(told.elapsed() >= Duration::from_secs(5), "{:?}", told.elapsed());
        assert_eq!(bench.lines("heard"), ["TERM", "TERM"]);
        assert_requeued(bench, &pids);
    });
}

#[test]
fn the_second_signal_ends_a_worker_at_once() {
    on_engines(|bench| {
        let (mut worker, pids) = running(bench, &["--drain", "1h"], STUBBORN, 3);
        worker.signal(Signal::TERM);
        until_shutting_down(&worker);
        assert!(!worker.has_left());
        let told = Instant::now();
        worker.signal(Signal::TERM);
        worker.leaves_with(0);
        println!("{}: gone {:.2?} after the second signal", bench.engine(), told.elapsed());
        let log = worker.log();
        assert_eq!(log.matches("stopping the task reason=Stop grace=2s").count(), 3, "{log}");
        assert_requeued(bench, &pids);
    });
}

/// #7: in a comparable system, a worker started new jobs during its shutdown.
#[test]
fn nothing_is_claimed_after_the_first_signal() {
    on_engines(|bench| {
        // There are more tasks than the worker can finish during this test, and they do not end at the same time.
        let tasks = (0..600).map(|n| sh(format!("exec sleep 0.{}", 2 + n % 7)));
        bench.submit_all(&tasks.collect::<Vec<_>>());
        let mut worker = bench.worker(&["--concurrency", "4", "--drain", "1h"]).ready();
        until(
            || if bench.statuses().contains_key("completed") { Ok(()) } else { Err(worker.log()) },
        );
        worker.signal(Signal::TERM);
        worker.leaves_with(0);
        // Claims that were already on their way to the store may still succeed, at most one for each of the four slots.
        let log = worker.log();
        let (before, after) = log.split_once("shutting down").unwrap();
        let claims = |log: &str| log.lines().filter(|line| line.ends_with(" claimed")).count();
        assert!(claims(before) >= 4 && claims(after) <= 4, "{log}");
        let statuses = bench.statuses();
        assert!(
            statuses.contains_key("queued") && !statuses.contains_key("running"),
            "{statuses:?}"
        );
    });
}

/// The signal may come before the first claim or in the middle of a claim.
#[test]
fn a_stopped_worker_leaves_no_task_running() {
    on_engines(|bench| {
        bench.submit_all(&vec![command("true", &[]); 1500]);
        let (mut codes, mut unanswered) = (Vec::new(), 0);
        for millis in (0..72).step_by(3) {
            let mut worker = bench.worker(&["--concurrency", "8"]);
            if millis % 2 == 0 {
                worker = worker.ready();
            }
            std::thread::sleep(Duration::from_millis(millis));
            worker.signal(Signal::TERM);
            codes.push(worker.exit().code());
            let (statuses, log) = (bench.statuses(), worker.log());
            // If the store does not answer a claim for five seconds, the worker exits. The next worker requeues the
            // task.
            let left = log.contains("the remaining work to the next worker");
            unanswered += usize::from(left);
            assert!(
                left || !statuses.contains_key("running"),
                "after {millis} ms: {statuses:?} {log}"
            );
        }
        assert!(unanswered < 3, "{unanswered} of {} workers got no answer", codes.len());
        println!("{}: exit codes {codes:?}", bench.engine());
    });
}

/// strace sends the signal during each system call that reads or sets its handler.
#[test]
fn a_worker_obeys_a_signal_that_arrives_while_it_installs_its_handler() {
    if Command::new("strace").arg("-V").output().is_err() {
        return skip("a signal during the start: there is no strace");
    }
    on_sqlite(|bench| {
        let traced = |expression: &str, options: &[&str]| {
            let tracing = "-D -qq -o trace -e signal=none -e trace=rt_sigaction -e".split(' ');
            let worker = [expression, env!("CARGO_BIN_EXE_leasehold"), "worker"];
            let mut program = bench.program_at(Path::new("strace"), tracing.chain(worker));
            program.args(options);
            Worker::start(program, bench.log_file())
        };
        traced("verbose=none", &["--until-empty"]).leaves_with(0);
        let calls = bench.lines("trace");
        for name in ["SIGINT", "SIGTERM", "SIGUSR1"] {
            let numbers = (1..).zip(&calls).filter(|(_, call)| call.contains(name));
            let ends: Vec<_> = numbers
                .map(|(number, _)| {
                    traced(&format!("inject=rt_sigaction:signal={name}:when={number}"), &[]).exit()
                })
                .collect();
            // Before there is a handler, the signal ends the worker at once.
            assert!(ends.last().is_some_and(|end| end.success()), "{name}: {ends:?}");
        }
    });
}

/// Another process holds the lock of the whole store while the worker stops.
#[test]
fn a_stopping_worker_stores_the_outcomes_of_its_tasks_when_the_store_is_unlocked() {
    on_sqlite(|bench| {
        let (mut worker, pids) = running(bench, &["--drain", "0"], HANGS, 2);
        let mut raw = bench.place.raw();
        raw.run("BEGIN IMMEDIATE");
        worker.signal(Signal::TERM);
        until(|| {
            if pids.iter().any(|pid| machine::is_alive(*pid)) {
                Err("alive".into())
            } else {
                Ok(())
            }
        });
        assert!(!worker.has_left(), "the worker still has two outcomes to store");
        raw.run("ROLLBACK");
        worker.leaves_with(0);
        assert_requeued(bench, &pids);
    });
}

/// A migration by another process may take long. A worker that waits for the migration has no task to requeue.
#[test]
fn a_worker_that_waits_for_a_migration_can_be_stopped() {
    on_sqlite(|bench| {
        let mut raw = bench.place.raw();
        raw.run("DELETE FROM leasehold_migrations WHERE version = (SELECT max(version) FROM leasehold_migrations)");
        raw.run("BEGIN IMMEDIATE");
        let mut worker = bench.worker(&[]);
        let lock = std::fs::canonicalize(bench.place.url.strip_prefix("sqlite:").unwrap()).unwrap();
        // A worker that has opened the file already handles signals.
        until(|| {
            let open = std::fs::read_dir(format!("/proc/{}/fd", worker.pid())).unwrap().flatten();
            let mut files = open.filter_map(|fd| std::fs::read_link(fd.path()).ok());
            if files.any(|file| file == lock) { Ok(()) } else { Err(worker.log()) }
        });
        worker.signal(Signal::TERM);
        worker.leaves_with(0);
        assert!(worker.log().contains("stopped before the store was open"), "{}", worker.log());
        raw.run("ROLLBACK");
    });
}

/// Waits until the worker has noticed a signal.
#[track_caller]
fn until_shutting_down(worker: &Worker) {
    until_logged(worker, "shutting down");
}
