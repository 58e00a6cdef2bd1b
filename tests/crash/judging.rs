//! Completion contracts of tasks whose worker dies before or during the check.

use testkit::bench::Bench;
use testkit::polling::until;

use crate::crash::aftermath::{on_engines, task_processes, until_none_is_left};
use crate::crash::tasks::touch;

fn submit(bench: &Bench, options: &[&str], script: &str) -> String {
    let cwd = bench.place.dir.path().to_str().unwrap();
    bench.submit_script(&[&["--cwd", cwd], options].concat(), script)
}

fn check(script: &str) -> String {
    serde_json::json!(["sh", "-c", script]).to_string()
}

/// A task that ends with exit code 0 once there is a file `go`.
const WAITS: &str = "echo x >>started; until [ -e go ]; do sleep 0.1; done; echo x >>made";

#[track_caller]
fn until_started(bench: &Bench, count: usize) {
    until(|| match bench.lines("started").len() {
        there if there == count => Ok(()),
        there => Err(there.to_string()),
    });
}

/// The pids of the checks that have started.
fn checking(bench: &Bench) -> Vec<u32> {
    bench.lines("checking").iter().filter_map(|pid| pid.parse().ok()).collect()
}

#[test]
fn a_contract_is_checked_while_no_worker_lives() {
    on_engines(|bench| {
        let words = ["--concurrency", "4"];
        let passes = check("echo $LEASEHOLD_ATTEMPT >>checked; [ -s made ]");
        let met = submit(bench, &["--expect-filled", "made", "--check", &passes], WAITS);
        let unmet = submit(bench, &["--expect-file", "nothing", "--check", &passes], WAITS);
        let refused = submit(bench, &["--check", &check("exit 3")], WAITS);
        let first = bench.worker(&words).ready();
        until_started(bench, 3);
        first.kill();
        touch(bench, "go");
        until_none_is_left(bench);
        // An expired lease does not change the outcome of a task that has ended.
        bench.place.raw().run("UPDATE schedule_runs SET lease_expires_at = 1");
        bench.work(&[&["--until-empty"], &words[..]].concat());
        let outcome = |id: &str| {
            let task = bench.run(id);
            assert_eq!((task.exit_code, task.lease_attempts), (Some(0), 1), "{task:?}");
            format!("{}: {}", task.status, task.status_reason_summary.unwrap())
        };
        let why = "exit code 0, but the contract is not met:";
        assert_eq!(outcome(&met), "completed: task execution completed");
        assert_eq!(outcome(&unmet), format!("failed: {why} the file \"nothing\" does not exist"));
        let ended = "the check \"exit 3\" ended with exit code 3";
        assert_eq!(outcome(&refused), format!("failed: {why} {ended}"));
        assert_eq!(bench.lines("checked"), ["1"], "the check ran once, in the first attempt");
    });
}

#[test]
fn the_contract_of_an_adopted_task_is_checked() {
    on_engines(|bench| {
        let id = submit(bench, &["--expect-file", "nothing"], WAITS);
        let first = bench.worker(&[]).ready();
        until_started(bench, 1);
        first.kill();
        let _second = bench.worker(&[]).ready();
        touch(bench, "go");
        let task = bench.until_status(&id, "failed");
        assert_eq!(
            task.status_reason_code.as_deref(),
            Some("run.failed.contract_unmet"),
            "{task:?}"
        );
    });
}

#[test]
fn a_contract_check_outlives_its_worker_and_runs_once() {
    on_engines(|bench| {
        let script = "echo $$ >>checking; until [ -e go ]; do sleep 0.1; done; echo x >>checked";
        let id = submit(bench, &["--check", &check(script), "--check-timeout", "5m"], "true");
        let first = bench.worker(&[]).ready();
        until(|| match checking(bench).len() {
            1 => Ok(()),
            there => Err(format!("{there} {:?}", bench.run(&id))),
        });
        first.kill();
        let second = bench.worker(&[]).ready();
        until(|| match second.log() {
            log if log.contains("adopted") => Ok(()),
            log => Err(log),
        });
        touch(bench, "go");
        let task = bench.until_status(&id, "completed");
        assert_eq!(task.lease_attempts, 1, "{task:?}");
        assert_eq!((checking(bench).len(), bench.lines("checked").len()), (1, 1));
    });
}

#[test]
fn without_a_next_worker_a_contract_check_ends_at_the_kill_deadline() {
    on_engines(|bench| {
        let script = "echo $$ >>checking; sleep 300 & sleep 300";
        let id = submit(bench, &["--check", &check(script), "--check-timeout", "5m"], "true");
        let first = bench.worker(&["--lease-ttl", "5"]).ready();
        until(|| match checking(bench).len() {
            0 => Err("no check has started".into()),
            _ => Ok(()),
        });
        first.kill();
        until(|| match task_processes(bench).len() {
            0 => Ok(()),
            left => Err(format!("{left} processes are alive")),
        });
        assert_eq!(bench.run(&id).status, "running", "a status changed without a worker");
        assert!(bench.program(["cancel", &id]).output().unwrap().status.success());
        bench.work(&["--until-empty"]);
        assert_eq!(bench.run(&id).status, "cancelled");
    });
}
