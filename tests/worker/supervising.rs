//! The supervisor behind `leasehold start`.

use std::fs;

use rustix::process::Signal;
use testkit::bench::{Bench, on_engines, on_postgres, on_sqlite, sh};
use testkit::machine;
use testkit::polling::{check, until};
use testkit::proxy::Proxy;

use crate::worker::background::{
    Background, JOB, assert_completes, kill_and_wait, until_started, worker_and_guardian,
};
use crate::worker::support::printed;

fn log(bench: &Bench) -> String {
    fs::read_to_string(bench.file(".local/state/leasehold/worker.log")).unwrap()
}

/// Waits until a worker other than `old` has the running task, and returns how many tasks it runs at once.
#[track_caller]
fn successor(bench: &Bench, id: &str, old: &mut Option<String>) -> String {
    *old = until(|| {
        let owner = bench.run(id).leased_by;
        if owner == *old { Err(log(bench)) } else { Ok(owner) }
    });
    let owner = old.as_ref().unwrap();
    let sql = format!(
        "SELECT concurrency || '' AS value FROM leasehold_workers WHERE worker_id = '{owner}'"
    );
    until(|| bench.texts(&sql).pop().ok_or("no heartbeat".into()))
}

#[test]
fn a_killed_worker_is_restarted_with_its_task_and_the_setting_of_parallel() {
    on_engines(|bench| {
        let background = Background::start(bench, &["-j", "2"]);
        let started = String::from_utf8_lossy(&background.started.stdout).into_owned();
        let (id, mut owner) = (bench.submit(&sh(JOB)), None);
        until_started(bench, 1);
        let worker = worker_and_guardian(bench).0;
        assert!(started.contains(&format!("(process {worker})")), "{started}");
        assert_eq!(started.lines().count(), 1, "{started}");
        assert!(
            printed(bench, &["start"]).contains(&format!("already running (process {worker})"))
        );
        assert_eq!(successor(bench, &id, &mut owner), "2");

        printed(bench, &["parallel", "0"]);
        for _ in 0..2 {
            machine::kill(worker_and_guardian(bench).0);
            assert_eq!(successor(bench, &id, &mut owner), "0");
        }
        assert!(log(bench).contains("restarting: it exited with signal: 9"), "{}", log(bench));
        printed(bench, &["restart"]);
        assert_eq!(successor(bench, &id, &mut owner), "0");
        printed(bench, &["restart", "-j", "2"]);
        assert_eq!(successor(bench, &id, &mut owner), "2");
        bench.until_status(&bench.submit(&sh("true")), "completed");
        assert_completes(bench, &id, 1);

        printed(bench, &["parallel", "0"]);
        printed(bench, &["stop"]);
        printed(bench, &["start", "-j", "2"]);
        bench.until_status(&bench.submit(&sh("true")), "completed");
    });
}

#[test]
fn a_restart_changes_only_what_is_given() {
    on_sqlite(|bench| {
        let _background = Background::start(bench, &["-j37", "--advertise", "ssd"]);
        let mut restart = bench.program(["restart", "--keep-mib", "9"]);
        assert!(restart.env("LEASEHOLD_GPUS", "none").output().unwrap().status.success());
        let said = printed(bench, &["restart", "--advertise=hdd"]);
        let notes = "replaced --advertise=ssd\nkept --concurrency=37 --keep-mib=9 $LEASEHOLD_GPUS;";
        assert!(said.contains(notes), "{said}");
        printed(bench, &["restart", "--reset"]);
        assert!(!printed(bench, &["restart"]).contains("kept"));
    });
}

#[test]
fn a_worker_whose_supervisor_was_killed_can_be_restarted_and_stopped() {
    on_sqlite(|bench| {
        let _background = Background::start(bench, &[]);
        let id = bench.submit(&sh(JOB));
        let task = until_started(bench, 1);
        let worker = worker_and_guardian(bench).0;
        kill_and_wait(machine::parent(worker).unwrap());
        until(|| check(log(bench).contains("the supervisor has died"), log(bench)));
        printed(bench, &["restart"]);
        assert!(!machine::is_alive(worker) && machine::is_alive(task));
        printed(bench, &["stop", "--now"]);
        assert!(!machine::is_alive(task));
        assert_eq!(bench.run(&id).status, "queued");
    });
}

#[test]
fn a_worker_whose_supervisor_was_replaced_hands_its_task_over() {
    on_sqlite(|bench| {
        let _old = Background::start(bench, &[]);
        let id = bench.submit(&sh(JOB));
        until_started(bench, 1);
        let (worker, mut owner) = (worker_and_guardian(bench).0, bench.run(&id).leased_by);
        machine::stop(worker);
        kill_and_wait(machine::parent(worker).unwrap());
        let _new = Background::start(bench, &["-j", "3"]);
        machine::signal(worker, Signal::CONT);
        assert_eq!(successor(bench, &id, &mut owner), "3");
        assert!(!machine::is_alive(worker));
        assert_completes(bench, &id, 1);
    });
}

#[test]
fn a_stop_also_reaches_the_tasks_of_a_worker_that_is_stalled_or_down() {
    on_sqlite(|bench| {
        let id = bench.submit(&sh(JOB));
        for round in 1..=2 {
            let _background = Background::start(bench, &["--drain", "0s"]);
            let task = until_started(bench, round);
            let worker = worker_and_guardian(bench).0;
            let supervisor = machine::parent(worker).unwrap();
            if round == 1 {
                machine::stop(worker);
                // The lock names the supervisor, whatever its file says.
                let files = fs::read_dir(bench.file(".local/state/leasehold")).unwrap().flatten();
                for file in files
                    .filter(|file| file.file_name().as_encoded_bytes().starts_with(b"background-"))
                {
                    fs::write(file.path(), b"\xff\0").unwrap();
                }
                printed(bench, &["stop"]);
            } else {
                machine::stop(supervisor);
                kill_and_wait(worker);
                machine::signal(supervisor, rustix::process::Signal::TERM);
                machine::signal(supervisor, rustix::process::Signal::CONT);
            }
            until(|| check(!machine::is_alive(supervisor), log(bench)));
            assert!(!machine::is_alive(task), "{}", log(bench));
            assert_eq!(bench.run(&id).status, "queued");
        }
    });
}

#[test]
fn the_supervisor_waits_for_a_database_that_is_down() {
    on_postgres(|bench| {
        let proxy = Proxy::to(&bench.place.url);
        proxy.go_down();
        let background = Background::on(bench, &proxy.url, &[]);
        let started = &background.started;
        assert!(String::from_utf8_lossy(&started.stdout).contains("when the store is available"));
        assert!(String::from_utf8_lossy(&started.stderr).contains("cannot reach"), "{started:?}");
        let id = bench.submit(&sh(JOB));
        proxy.come_up();
        until_started(bench, 1);

        proxy.go_down();
        let failed_starts = || log(bench).matches("restarting: cannot reach").count();
        let before = failed_starts();
        machine::kill(worker_and_guardian(bench).0);
        until(|| check(failed_starts() > before, log(bench)));
        proxy.come_up();
        assert_completes(bench, &id, 1);
    });
}
