//! `--on-lease-loss keep`, and tasks whose owner is provably gone.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixDatagram;

use rustix::process::Signal;
use testkit::bench::{Bench, Worker, needing, on_engines, on_postgres, on_sqlite, sh};
use testkit::machine;
use testkit::polling::{check, until};

use crate::worker::background::{
    Background, JOB, assert_completes, kill_and_wait, until_started, worker_and_guardian,
};
use crate::worker::support::{paths_below, printed, until_logged};

const KEEP: [&str; 4] = ["--on-lease-loss", "keep", "--lease-ttl", "5s"];

/// A worker that shares nothing but the store with the others.
fn stranger(bench: &Bench) -> Worker {
    let words = ["--lock-dir", "other-locks", "--state-dir", "other-state"];
    bench.worker(&[&words[..], &["--lease-ttl", "5s", "--tick", "200ms"]].concat()).ready()
}

/// Waits until a lease of 5 s that began now would have expired, and a reaper has taken it.
fn outlast_a_lease(bench: &Bench) {
    let words = ["--lease-ttl", "5s", "--advertise", "clock"];
    let task = needing("clock", sh("[ $LEASEHOLD_ATTEMPT = 1 ] && exec sleep 600"));
    let id = bench.submit(&task);
    let worker = bench.worker(&[&words[..], &["--state-dir", "clock-state"]].concat());
    until_logged(&worker, "launch");
    worker.kill();
    bench.until_status(&id, "queued");
    printed(bench, &["cancel", &id]);
}

#[test]
fn a_kept_task_outlasts_its_lease_beside_a_worker_with_other_directories() {
    on_sqlite(|bench| {
        let _background = Background::start(bench, &["--lease-ttl", "5s"]);
        let id = bench.submit(&sh(JOB));
        let task = until_started(bench, 1);
        let _stranger = stranger(bench);
        // As an earlier release renews or adopts.
        bench
            .place
            .raw()
            .run("PRAGMA busy_timeout = 30000; UPDATE schedule_runs SET lease_expires_at = 1");
        assert_eq!(bench.run(&id).lease_expires_at, None);
        assert!(printed(bench, &["why", &id, "--all"]).contains("a lock keeps its lease"));
        bench.assert_consistent();

        printed(bench, &["stop", "--detach"]);
        outlast_a_lease(bench);
        assert!(machine::is_alive(task));
        assert!(printed(bench, &[]).starts_with("1 running"));

        // A worker with `kill` adopts it, and gives it no deadline.
        let heir = bench.worker(&["--lease-ttl", "5s"]);
        until_logged(&heir, "adopted");
        assert!(printed(bench, &["runs", "--json"]).contains(r#""kill_deadline_left":null"#));
        assert_eq!(bench.run(&id).lease_expires_at, None);
        assert_completes(bench, &id, 1);
    });
}

#[test]
fn the_result_and_the_timeout_of_kept_tasks_wait_for_their_stalled_worker() {
    on_sqlite(|bench| {
        let worker = bench.worker(&[&KEEP[..], &["-j", "2"]].concat());
        let id = bench.submit(&sh(JOB));
        until_started(bench, 1);
        let slow = bench.submit_script(&["--timeout", "3s"], "echo $$ >> starts; exec sleep 600");
        let process = until_started(bench, 2);
        let _stranger = stranger(bench);
        // With the store's lock held here, the worker is not stopped inside a transaction.
        let mut lock = bench.place.raw();
        lock.run("PRAGMA busy_timeout = 30000; BEGIN IMMEDIATE");
        machine::stop(worker.pid());
        lock.run("ROLLBACK");
        fs::write(bench.file("go"), "").unwrap();
        until(|| check(!machine::is_alive(process), "it has outlived its timeout"));
        outlast_a_lease(bench);
        worker.signal(Signal::CONT);
        bench.until_status(&slow, "timed_out");
        assert_completes(bench, &id, 2);
    });
}

#[test]
fn a_cancel_stops_a_kept_task_without_any_worker() {
    on_sqlite(|bench| {
        let worker = bench.worker(&KEEP);
        let id = bench.submit(&sh(JOB));
        let task = until_started(bench, 1);
        worker.kill();
        assert!(printed(bench, &["cancel", &id]).contains("its guardian stops it"));
        until(|| check(!machine::is_alive(task), "it is alive"));
        bench.work(&["--until-empty"]);
        assert_eq!((bench.run(&id).status.as_str(), bench.lines("starts").len()), ("cancelled", 1));
    });
}

#[test]
fn a_cancel_stops_a_kept_task_whose_guardian_cannot_be_reached() {
    on_sqlite(|bench| {
        let worker = bench.worker(&KEEP);
        let id = bench.submit(&sh(JOB));
        let task = until_started(bench, 1);
        worker.kill();
        let files = paths_below(&bench.file(".local/state"));
        fs::write(files.iter().find(|file| file.ends_with("token")).unwrap(), "").unwrap();
        let next = bench.worker(&KEEP);
        until_logged(&next, "alive but not responding");
        assert!(machine::is_alive(task));
        printed(bench, &["cancel", &id]);
        bench.until_status(&id, "cancelled");
        assert!(!machine::is_alive(task));
    });
}

#[test]
fn a_running_worker_adopts_the_kept_task_of_one_that_never_returns() {
    on_sqlite(|bench| {
        let first = bench.worker(&KEEP);
        let id = bench.submit(&sh(JOB));
        until_started(bench, 1);
        let second = bench.worker(&["--lease-ttl", "5s", "--tick", "200ms"]).ready();
        first.kill();
        until_logged(&second, "adopted");
        assert_completes(bench, &id, 1);
        until(|| check(printed(bench, &["runs"]).starts_with("no task"), "its directory is left"));
    });
}

#[test]
fn another_state_directory_restarts_a_kept_task_only_after_its_last_process() {
    on_sqlite(|bench| {
        let first = bench.worker(&KEEP);
        let child = "[ $LEASEHOLD_ATTEMPT = 1 ] && { sleep 600 & echo $! > child; }";
        let id = bench.submit(&sh(format!("{child}; {JOB}")));
        until_started(bench, 1);
        let guardian = worker_and_guardian(bench).1;
        first.kill();
        kill_and_wait(guardian);
        let stranger = stranger(bench);
        until_logged(&stranger, "requeued when its last process has ended");
        assert_eq!(bench.run(&id).lease_attempts, 1);
        kill_and_wait(bench.lines("child")[0].parse().unwrap());
        assert_completes(bench, &id, 2);
    });
}

/// Runs [`JOB`], and kills its worker, guardian and processes.
fn interrupt(bench: &Bench, options: &[&str]) -> String {
    let worker = bench.worker(options);
    let id = bench.submit(&sh(JOB));
    until_started(bench, 1);
    let guardian = worker_and_guardian(bench).1;
    worker.kill();
    assert!(printed(bench, &[]).starts_with("1 running"));
    kill_and_wait(guardian);
    until(|| {
        let overview = printed(bench, &[]);
        check(overview.starts_with("1 interrupted"), overview.as_str())
    });
    id
}

#[test]
fn a_dead_task_is_not_shown_as_running_and_restarts_at_once_after_a_restore() {
    on_engines(|bench| {
        let id = interrupt(bench, &["--lease-ttl", "1h"]);
        assert!(printed(bench, &["list"]).contains(" interrupted "));
        assert!(printed(bench, &["list", "--json"]).contains(r#""interrupted":true"#));
        assert!(printed(bench, &["show", &id]).starts_with("interrupted: "));
        assert!(printed(bench, &["why", &id]).contains("none is running"));
        // Long after a backup, the machine has forgotten the attempt and its worker.
        let store_id = bench.texts("SELECT value FROM leasehold_meta WHERE key = 'store_id'");
        fs::remove_dir_all(bench.file(".local/state/leasehold").join(&store_id[0])).unwrap();
        let _worker = bench.worker(&[]);
        assert_completes(bench, &id, 2);
    });
}

#[test]
fn a_kept_task_restarts_at_once_if_the_whole_state_directory_is_gone() {
    on_sqlite(|bench| {
        let id = interrupt(bench, &["--on-lease-loss", "keep"]);
        fs::remove_dir_all(bench.file(".local/state/leasehold")).unwrap();
        let _worker = bench.worker(&["--lease-ttl", "1h", "--lock-dir", "other-locks"]);
        assert_completes(bench, &id, 2);
    });
}

/// Checks that `keep` is refused for this reason, and that `start` falls back to `kill`.
#[track_caller]
fn assert_unsafe(bench: &Bench, options: &[&str], why: &str) {
    let _background = Background::start(bench, options);
    let id = bench.submit(&sh("true"));
    assert!(bench.until_status(&id, "completed").lease_expires_at.is_some(), "{why}");
    for verb in ["worker", "restart"] {
        let refused =
            bench.program([verb, "--on-lease-loss", "keep"]).args(options).output().unwrap();
        let error = String::from_utf8_lossy(&refused.stderr);
        assert!(refused.status.code() == Some(1) && error.contains(why), "{error}");
    }
    assert!(printed(bench, &["start"]).contains("already"));
}

#[test]
fn keep_is_refused_where_a_lock_proves_nothing() {
    on_postgres(|bench| assert_unsafe(bench, &[], "is on a server"));
    on_sqlite(|bench| {
        assert_unsafe(bench, &["--supervision", "direct"], "no guardian");
        let chmod = |mode| fs::set_permissions(bench.file(""), Permissions::from_mode(mode));
        chmod(0o777).unwrap();
        assert_unsafe(bench, &[], "others can write");
        chmod(0o700).unwrap();
        crate::worker::studio::share(bench);
        assert_unsafe(bench, &[], "lionagi shares the store");
    });
}

#[test]
fn a_service_keeps_its_leases_by_default_on_sqlite_only() {
    on_engines(|bench| {
        let systemd = UnixDatagram::bind(bench.file("notify")).unwrap();
        let mut program = bench.program(["worker"]);
        program.env("NOTIFY_SOCKET", systemd.local_addr().unwrap().as_pathname().unwrap());
        let _service = Worker::start(program, bench.log_file()).ready();
        let id = bench.submit(&sh(JOB));
        until_started(bench, 1);
        let is_kept = bench.run(&id).lease_expires_at.is_none();
        assert_eq!(is_kept, bench.place.url.starts_with("sqlite:"));
        assert_completes(bench, &id, 1);
    });
}
