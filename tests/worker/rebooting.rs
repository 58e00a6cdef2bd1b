//! Orderly shutdowns: SIGTERM to every process, or to the worker alone.

use std::fs;

use rustix::process::Signal;
use testkit::bench::{Bench, on_sqlite};
use testkit::machine;
use testkit::polling::{check, until};

use crate::worker::background::{
    Background, JOB, assert_completes, kill_and_wait, until_started, worker_and_guardian,
};
use crate::worker::support::{printed, until_logged};

/// After SIGTERM, the task saves a checkpoint until the file `saved` exists, and exits with 0.
fn submit_checkpointing(bench: &Bench, options: &[&str]) -> String {
    let save = "echo term >> signals; until [ -e saved ]; do sleep 0.1; done; echo saved >> signals; exit 0";
    bench.submit_script(
        &[&["--grace", "10m"], options].concat(),
        &format!("trap '{save}' TERM; {JOB}"),
    )
}

fn until_saving(bench: &Bench) {
    until(|| check(!bench.lines("signals").is_empty(), "no SIGTERM"));
}

fn ancestors(pid: u32) -> impl Iterator<Item = u32> {
    std::iter::successors(Some(pid), |pid| machine::parent(*pid))
}

#[track_caller]
fn assert_restarts(bench: &Bench, id: &str) {
    let _next = bench.worker(&[]);
    assert_completes(bench, id, 2);
    assert!(bench.steps(id)[1].ends_with("shutdown"), "{:?}", bench.steps(id));
}

#[test]
fn a_task_that_checkpoints_and_exits_with_0_is_requeued() {
    // A check puts a runner between the guardian and the task.
    for options in [&[][..], &["--check", "true"]] {
        on_sqlite(|bench| {
            let id = submit_checkpointing(bench, options);
            let _background = Background::start(bench, &[]);
            let task = until_started(bench, 1);
            let supervisor = machine::parent(worker_and_guardian(bench).0).unwrap();
            let all: Vec<_> =
                ancestors(task).take_while(|pid| *pid != supervisor).chain([supervisor]).collect();
            all.into_iter().for_each(|pid| machine::signal(pid, Signal::TERM));
            until_saving(bench);
            printed(bench, &["pause"]);
            fs::write(bench.file("saved"), "").unwrap();
            until(|| check(!machine::is_alive(supervisor), "the supervisor is alive"));
            assert_eq!(bench.lines("signals"), ["term", "saved"]);
            printed(bench, &["resume"]);
            assert_restarts(bench, &id);
        });
    }
}

#[test]
fn a_task_may_die_before_its_guardian_gets_the_signal() {
    on_sqlite(|bench| {
        let (id, worker) = (bench.submit_script(&[], JOB), bench.worker(&[]));
        let (task, (_, guardian)) = (until_started(bench, 1), worker_and_guardian(bench));
        worker.kill();
        // The result must not depend on the speed of this test.
        machine::stop(guardian);
        machine::signal(task, Signal::TERM);
        until(|| check(!machine::is_alive(task), "the task is alive"));
        machine::signal(guardian, Signal::TERM);
        machine::signal(guardian, Signal::CONT);
        assert_restarts(bench, &id);
    });
}

#[test]
fn a_checkpoint_that_outlasts_the_shutdown_is_no_lost_lease() {
    on_sqlite(|bench| {
        let (id, worker) = (submit_checkpointing(bench, &[]), bench.worker(&["--drain", "0s"]));
        until_started(bench, 1);
        let (_, guardian) = worker_and_guardian(bench);
        worker.signal(Signal::TERM);
        until_saving(bench);
        until_logged(&worker, "grace=600s");
        worker.kill();
        kill_and_wait(guardian);
        assert_restarts(bench, &id);
    });
}

#[test]
fn a_signal_to_the_task_alone_or_from_it_is_no_shutdown() {
    on_sqlite(|bench| {
        let scripts = ["kill $$", "trap 'exit 0' TERM; kill $$", "kill $PPID; exit 3"];
        let ids = scripts.map(|script| bench.submit_script(&[], script));
        bench.work(&["--until-empty"]);
        assert_eq!(ids.map(|id| bench.run(&id).exit_code), [-15, 0, 3].map(Some));
    });
}

#[test]
fn a_worker_without_guardians_tells_a_shutdown_from_a_drain() {
    for (is_shutdown, status) in [(true, "queued"), (false, "completed")] {
        on_sqlite(|bench| {
            let id = submit_checkpointing(bench, &[]);
            let mut worker = bench.worker(&["--supervision", "direct", "--drain", "10m"]);
            let task = until_started(bench, 1);
            worker.signal(Signal::TERM);
            until_logged(&worker, "shutting down");
            let signalled = if is_shutdown { machine::children(worker.pid()) } else { vec![task] };
            for pid in signalled {
                let is_canary = machine::words(pid).concat().contains("canary");
                machine::signal(pid, Signal::TERM);
                until(|| check(!is_canary || !machine::is_alive(pid), "the canary is alive"));
            }
            until_saving(bench);
            fs::write(bench.file("saved"), "").unwrap();
            worker.exit();
            assert_eq!(bench.run(&id).status, status);
        });
    }
}
