//! Attempts that continue earlier ones, and attempts that hang.

use testkit::bench::on_engines;
use testkit::polling::{check, until};

use crate::worker::support::printed;

const FIRST: &str = "echo \"first {attempt}\" >>log; touch \"$LEASEHOLD_TASK_DIR/notes\"; exit 1";
const AGAIN: &str = "echo \"again {attempt} {id}\" >>log; ls \"$LEASEHOLD_TASK_DIR\" >>log";

#[test]
fn the_next_attempt_has_its_own_command_and_the_same_directory() {
    on_engines(|bench| {
        let options = ["--max-failures", "2", "--backoff", "10ms", "--retry-command", AGAIN];
        let id = bench.submit_script(&options, FIRST);
        bench.work(&["--until-empty"]);
        let again = format!("again 2 {id}");
        assert_eq!(bench.lines("log"), ["first 1", &again, "notes"]);
        assert_eq!(bench.run(&id).status, "completed");
    });
}

#[test]
fn where_no_attempt_has_run_the_first_command_runs() {
    on_engines(|bench| {
        let options = ["--max-failures", "3", "--backoff", "10ms", "--retry-command", AGAIN];
        let id = bench.submit_script(&options, FIRST);
        bench.work(&["--once"]);
        let elsewhere = bench.file("elsewhere").display().to_string();
        bench.work(&["--until-empty", "--state-dir", &elsewhere]);
        assert_eq!(bench.lines("log")[..2], ["first 1", "first 2"]);
        assert_eq!(bench.run(&id).status, "completed");
    });
}

#[test]
fn attempts_that_can_go_on_stay_on_their_machine() {
    on_engines(|bench| {
        let options = ["--max-failures", "8", "--backoff", "10ms", "--retry-command", "exit 1"];
        // Another lock directory stands for another machine.
        let locks = bench.file("other-locks").display().to_string();
        let _here = bench.worker(&[]).ready();
        let _there = bench.worker(&["--lock-dir", &locks]).ready();
        let id = bench.submit_script(&options, "exit 1");
        bench.until_status(&id, "failed");
        let owners = bench.texts(&format!(
            "SELECT DISTINCT owner AS value FROM leasehold_attempts WHERE task_id = '{id}'"
        ));
        assert_eq!(owners.len(), 1, "{owners:?}");
    });
}

#[test]
fn a_silent_task_is_stopped() {
    on_engines(|bench| {
        let _worker = bench.worker(&["--concurrency", "4"]).ready();
        let silent = bench.submit_script(&["--idle-timeout", "300ms"], "sleep 600");
        let retried = ["--idle-timeout", "300ms", "--max-failures", "2", "--backoff", "10ms"];
        let retried = bench.submit_script(&retried, "[ -e tried ] || { touch tried; sleep 600; }");
        let busy = "for i in 1 2 3 4 5 6 7 8 9 10 11 12; do echo $i; sleep 0.5; done";
        let busy = bench.submit_script(&["--idle-timeout", "5s"], busy);
        let run = bench.until_status(&silent, "timed_out");
        assert_eq!(run.status_reason_summary.as_deref(), Some("it wrote nothing for 300 ms"));
        bench.until_status(&retried, "completed");
        assert_eq!(bench.run(&retried).lease_attempts, 2);
        bench.until_status(&busy, "completed");
        bench.assert_consistent();
    });
}

#[test]
fn why_tells_what_a_running_task_does() {
    on_engines(|bench| {
        let _worker = bench.worker(&[]).ready();
        let id = bench.submit_script(&[], "echo begun; sleep 600 & sleep 600 & wait");
        bench.until_status(&id, "running");
        until(|| {
            let why = printed(bench, &["why", &id]);
            let says = |words| why.contains(words);
            check(
                says("output: last output ") && says("processes: running sh, 2 × sleep"),
                why.clone(),
            )
        });
    });
}
