//! Tasks from another host, on workers that lack a directory, a program or a login.

use serde_json::Value;
use testkit::bench::Bench;
use testkit::hosts::among_hosts;
use testkit::polling::{check, until};

use crate::worker::support::{assert_says, done, typed};

#[track_caller]
fn until_shown(bench: &Bench, line: &str, part: &str) -> String {
    until(|| {
        let shown = done(bench, line);
        check(shown.contains(part), &shown).map(|()| shown)
    })
}

fn attempts(bench: &Bench) -> i32 {
    bench.runs().iter().map(|task| task.lease_attempts).sum()
}

#[test]
fn a_batch_waits_for_a_host_with_its_directory() {
    among_hosts(|bench| {
        done(bench, "mkdir -p srv/jobs; cd srv/jobs; lh add -n s --each n=1..120 -- true {n}");
        let other = done(bench, "lh add --each n=1..1 -n other -- true {n}");
        let _bare = ["bare1", "bare2"].map(|host| bench.worker_on(host, &["srv"], &["-j", "1"]));
        done(bench, &format!("lh wait {other}"));
        until_shown(bench, "lh why s.120", "on bare1: the working directory");
        until_shown(bench, "lh why s.120", "on bare2: the working directory");
        assert_says(bench, "lh wait s --timeout 8s", 5, "a task is waiting: cannot start on bare1");
        assert!(done(bench, "lh workers").contains("On bare2, some tasks do not start"));
        assert!(attempts(bench) <= 5, "each host tries one task, not the whole batch");
        let _good = bench.worker_on("good", &[], &[]);
        bench.until_all("completed");
        bench.assert_consistent();
    });
}

#[test]
fn a_task_fails_on_its_submitters_own_host() {
    among_hosts(|bench| {
        let _other = bench.worker_on("other", &[], &["--target", "daytona"]);
        done(bench, "lh add -n typo -- no-such-program");
        bench.work(&["--until-empty"]);
        assert_says(bench, "lh wait typo", 1, "there is no program");
    });
}

#[test]
fn a_task_gets_the_workers_programs_unless_the_hosts_share_them() {
    among_hosts(|bench| {
        bench.install("server", "tool", "echo server $VIRTUAL_ENV >>~/ran");
        // The system has this one too.
        bench.install("server", "cat", "echo cat of server >>~/ran");
        bench.install("shared", "tool", "echo shared ${VIRTUAL_ENV##*/} >>~/ran");
        bench.install("shared", "python", "");
        done(
            bench,
            "VIRTUAL_ENV=/gone PATH=/gone/bin:/usr/bin:/bin lh add 'tool; cat'
             VIRTUAL_ENV=~/shared PATH=~/shared/bin:$PATH lh add 'tool;'",
        );
        bench.worker_on("server", &[], &["-j", "1", "--until-empty"]).leaves_with(0);
        assert_eq!(bench.lines("ran"), ["server", "cat of server", "shared shared"]);
    });
}

#[test]
fn a_command_line_goes_to_the_host_that_has_its_program() {
    among_hosts(|bench| {
        done(bench, "lh add -n line 'tool --fast >~/ran'");
        let _bare = bench.worker_on("bare", &[], &[]);
        until_shown(bench, "lh why line", "on bare: there is no program \"tool\"");
        bench.install("good", "tool", "echo $1");
        let _good = bench.worker_on("good", &[], &[]);
        done(bench, "lh wait line");
        assert_eq!(bench.lines("ran"), ["--fast"]);
    });
}

#[test]
fn a_host_that_fails_what_another_runs_is_set_aside() {
    among_hosts(|bench| {
        bench.install("good", "train", "touch ~/began; until test -e ~/go; do sleep 0.1; done");
        bench.install("bad", "train", "echo 'ImportError: no torch' >&2; exit 1");
        let _good = bench.worker_on("good", &[], &["-j", "1"]);
        done(bench, "touch go; lh add -n first --wait 'train --n 0'; rm go began");
        done(bench, "for n in 1 2 3 4 5 6 7 8; do lh add -n t$n \"train --n $n\"; done");
        until(|| check(bench.file("began").exists(), "nothing runs on the good host"));
        let _bad = bench.worker_on("bad", &[], &["-j", "1"]);
        let why = until_shown(bench, "lh why t8", "on bad: it is set aside");
        assert!(why.contains("ImportError: no torch"), "{why}");
        done(bench, "lh add --wait 'exit 0'; touch go");
        typed(bench, "lh wait --all");
        assert_eq!(bench.statuses()["failed"], 3);
    });
}

#[test]
fn rows_that_fail_alike_on_two_hosts_set_neither_aside() {
    among_hosts(|bench| {
        let train = "case $1 in 1) touch ~/began; until test -e ~/go; do sleep 0.1; done;; 40) ;;
            *) echo \"CUDA out of memory. Tried to allocate $1 GiB\" >&2; exit 1;; esac";
        for host in ["busy", "free"] {
            bench.install(host, "train", train);
        }
        done(bench, "lh add -n s --each n=1..1 'train {n}'");
        let _busy = bench.worker_on("busy", &[], &["-j", "2"]);
        until(|| check(bench.file("began").exists(), "nothing runs on the busy host"));
        let _free = bench.worker_on("free", &[], &["-j", "1"]).ready();
        // Only then does this attempt show that the batch works on a host where others fail.
        until(|| {
            let task: Value = serde_json::from_str(&done(bench, "lh show s.1 --json")).unwrap();
            check(task["total_seconds"].as_f64() > Some(12.0), "it has not run for long")
        });
        done(bench, "lh add -n s --append --each n=1..40 'train {n}'");
        until_shown(bench, "lh show s.40", "status: completed");
        until(|| check(!done(bench, "lh workers").contains("set aside"), "a host is set aside"));
        done(bench, "touch go");
    });
}

#[test]
fn a_missing_login_stops_agents_only_on_its_host() {
    among_hosts(|bench| {
        let refusal = r#"echo '{"type":"assistant","message":{"content":[{"type":"text","text":"Not logged in"}]},"error":"authentication_failed"}'
            echo '{"type":"result","is_error":true,"result":"Not logged in","session_id":"s"}'; exit 1"#;
        bench.install("newbox", "claude", refusal);
        bench.install(
            "good",
            "claude",
            r#"echo '{"type":"result","is_error":false,"result":"ok"}'"#,
        );
        let allow = ["--allow-command", "claude"];
        done(
            bench,
            "for n in a b; do lh agent claude --allow-command claude --access read -n $n hi; done",
        );
        let _newbox = bench.worker_on("newbox", &[], &[&allow[..], &["-j", "1"]].concat());
        let why = until_shown(bench, "lh why b", "on newbox: Not logged in");
        assert!(why.contains("claude auth login"), "{why}");
        done(bench, "lh add --wait true");
        let _good = bench.worker_on("good", &[], &allow);
        done(bench, "lh wait a b");
    });
}
