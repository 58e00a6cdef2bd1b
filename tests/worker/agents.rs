//! Coding agents: they wait for their quota, resume their session, and report their cost.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use testkit::bench::{Bench, Worker, on_engines};
use testkit::polling::{check, until};

use crate::PROGRAM;
use crate::worker::support::{now, printed};

/// Starts a worker that finds small imitations of the agents in its `PATH`.
fn worker(bench: &Bench, options: &[&str]) -> Worker {
    let bin = bench.file("bin");
    fs::create_dir_all(&bin).unwrap();
    for (name, text) in [
        ("claude", include_str!("../support/agents/claude")),
        ("codex", include_str!("../support/agents/codex")),
        ("other", "#!/bin/sh\necho 'E42: quota exceeded, back in 3 hours'\nexit 9\n"),
    ] {
        fs::write(bin.join(name), text).unwrap();
        fs::set_permissions(bin.join(name), fs::Permissions::from_mode(0o755)).unwrap();
    }
    let allowed = ["worker", "--allow-command", "claude,codex", "--tick", "1h"];
    let mut program = bench.program(allowed.iter().chain(options));
    program.env("PATH", path(bench));
    Worker::start(program, bench.log_file()).ready()
}

fn path(bench: &Bench) -> String {
    format!("{}:{}", bench.file("bin").display(), std::env::var("PATH").unwrap())
}

fn submit(bench: &Bench, kind: &str, options: &[&str]) -> String {
    let words = [&["submit", kind, "--arg", "prompt=-v is it good?"], options].concat();
    let output = bench.program(words).env("PATH", path(bench)).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

/// When the task goes on, in seconds from now.
fn left(bench: &Bench, id: &str) -> f64 {
    let sql = format!(
        "SELECT cast(wake_at AS text) AS value FROM leasehold_tasks WHERE task_id = '{id}'"
    );
    bench.texts(&sql)[0].parse::<f64>().unwrap() - now()
}

#[test]
fn a_used_up_quota_parks_the_task_and_closes_the_limit_for_all() {
    on_engines(|bench| {
        let _worker = worker(bench, &[]);
        fs::write(bench.file("quota"), format!("{:.0}", now() + 7200.0)).unwrap();
        let first = submit(bench, "claude", &["--name", "review"]);
        bench.until_status(&first, "retry_wait");
        assert_eq!(bench.steps(&first)[1], "running>retry_wait run.retry_wait.parked");
        assert!((7100.0..7201.0).contains(&left(bench, &first)));
        let list = printed(bench, &["list"]);
        assert!(list.contains("parked until"), "{list}");
        let why = printed(bench, &["why", "review"]);
        assert!(why.contains("parked: You've hit your limit"), "{why}");
        let limits = printed(bench, &["limit", "list"]);
        assert!(limits.contains("until ") && limits.contains("You've hit your limit"), "{limits}");
        // Only tasks of the same kind wait for the limit.
        let second = submit(bench, "claude", &[]);
        let other = submit(bench, "codex", &[]);
        bench.until_status(&other, "completed");
        assert_eq!(bench.run(&second).status, "queued");
        assert!(printed(bench, &["why", &second]).contains("the limit claude is closed"));

        printed(bench, &["limit", "open", "claude"]);
        bench.until_status(&first, "completed");
        bench.until_status(&second, "completed");
        let calls = bench.lines("calls");
        assert!(
            calls[0].starts_with("-p ") && calls[0].ends_with("--verbose -- -v is it good?"),
            "{calls:?}"
        );
        let goes_on = "--resume 5e551011-0000-4000-8000-000000000001 -- -v is it good?";
        assert_eq!(calls.iter().filter(|call| call.ends_with(goes_on)).count(), 1, "{calls:?}");
        let failures = format!(
            "SELECT cast(failures AS text) AS value FROM leasehold_tasks WHERE task_id = '{first}'"
        );
        assert_eq!(bench.texts(&failures), ["0"]);

        let shown = printed(bench, &["show", "review"]);
        assert!(shown.contains("17 493 tokens in, 6 out, $0.25"), "{shown}");
        let costs = printed(bench, &["list", "--cost"]);
        let sum = |start: &str, end: &str| {
            let mut lines =
                costs.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" "));
            assert!(lines.any(|line| line.contains(start) && line.ends_with(end)), "{costs}");
        };
        sum("review 2", "17 493 6 $0.25");
        sum("claude 1", "17 493 6 $0.25");
        sum("codex 1", "24 763 122 -");
        bench.assert_consistent();
    });
}

#[test]
fn each_program_says_in_its_own_words_when_its_quota_is_back() {
    on_engines(|bench| {
        let pattern =
            "[kind.other]\ncommand = [\"other\"]\nusage_limit = 'E42: quota exceeded, back (.*)'\n";
        fs::write(bench.file("config.toml"), pattern).unwrap();
        let config = bench.file("config.toml").display().to_string();
        let _worker = worker(bench, &["--config", &config]);
        fs::write(bench.file("quota"), "try again in 1 day 2 hours.").unwrap();
        let codex = submit(bench, "codex", &[]);
        let other = printed(bench, &["submit", "other", "--config", &config]).trim().to_owned();
        for (id, hours) in [(codex, 26.0), (other, 3.0)] {
            let run = bench.until_status(&id, "retry_wait");
            assert_eq!(run.status_reason_code.as_deref(), Some("run.retry_wait.parked"));
            assert!((left(bench, &id) / 3600.0 - hours).abs() < 0.1, "{run:?}");
        }
        // Other programs may print these words for another reason.
        let script = bench.submit_script(&[], "echo \"You've hit your usage limit\"; exit 1");
        bench.until_status(&script, "failed");
    });
}

#[test]
fn a_task_can_park_itself() {
    on_engines(|bench| {
        let park = format!(
            "[ -e parked ] || {{ touch parked; {PROGRAM} park --until 20s --reason 'no GPU is free'; }}"
        );
        let id = bench.submit_script(&[], &park);
        let _worker = worker(bench, &[]);
        let run = bench.until_status(&id, "retry_wait");
        assert_eq!(run.status_reason_summary.as_deref(), Some("parked: no GPU is free"));
        assert!((5.0..20.1).contains(&left(bench, &id)));
        printed(bench, &["edit", &id, "--after", "10ms"]);
        bench.until_status(&id, "completed");
        let outside = bench.program(["park", "--until", "2h"]).output().unwrap();
        assert!(!outside.status.success());
    });
}

#[test]
fn a_crashed_agent_goes_on_with_its_session() {
    on_engines(|bench| {
        let _worker = worker(bench, &[]);
        fs::write(bench.file("broken"), "").unwrap();
        let id = submit(bench, "claude", &["--max-failures", "2", "--backoff", "10ms"]);
        bench.until_status(&id, "completed");
        let calls = bench.lines("calls");
        assert!(
            bench.run(&id).lease_attempts == 2 && calls[1].contains("--resume 5e551011-"),
            "{calls:?}"
        );
    });
}

#[test]
fn an_agent_that_has_lost_its_session_starts_over() {
    on_engines(|bench| {
        let _worker = worker(bench, &[]);
        fs::write(bench.file("broken"), "").unwrap();
        fs::write(bench.file("lost"), "").unwrap();
        let id = submit(bench, "claude", &["--max-failures", "3", "--backoff", "10ms"]);
        bench.until_status(&id, "completed");
        let resumed: Vec<_> = bench
            .lines("calls")
            .iter()
            .filter(|line| line.starts_with("-p "))
            .map(|call| call.contains("--resume"))
            .collect();
        assert_eq!(resumed, [false, true, false]);
    });
}

#[test]
fn a_parked_agent_goes_on_although_its_logs_are_gone() {
    on_engines(|bench| {
        // Logs are removed as soon as their attempt has ended.
        let worker = worker(bench, &["--keep-for", "1ms"]);
        fs::write(bench.file("quota"), format!("{:.0}", now() + 7200.0)).unwrap();
        let id = submit(bench, "claude", &[]);
        bench.until_status(&id, "retry_wait");
        until(|| check(worker.log().contains("removed old logs"), "the log is still there"));
        printed(bench, &["limit", "open", "claude"]);
        bench.until_status(&id, "completed");
        assert!(bench.lines("calls")[1].contains("--resume 5e551011-"));
    });
}

#[test]
fn the_tokens_of_a_session_are_counted_once() {
    on_engines(|bench| {
        let _worker = worker(bench, &[]);
        fs::write(bench.file("long"), "").unwrap();
        let options = ["--check", r#"["false"]"#, "--max-failures", "2", "--backoff", "10ms"];
        let id = submit(bench, "codex", &options);
        bench.until_status(&id, "failed");
        let costs = printed(bench, &["list", "--cost"]);
        let costs = costs.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(costs.ends_with("codex 2 24 763 122"), "{costs}");
    });
}
