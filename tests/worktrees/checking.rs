//! Checks of agents that take turns, and failed checks whose cause is not the work.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use rustix::process::Signal;
use testkit::polling::{check, until};

use crate::worktrees::support::{COMMIT, MERGED, Repo, assert_has, gate, in_repo};

impl Repo<'_> {
    fn count(&self, file: &str) -> usize {
        self.bench.lines(file).len()
    }

    fn queue_agent(&self, name: &str, options: &[&str], script: &str) {
        self.run(&[&["agent", "claude", "-n", name, "--backoff", "1ms", script], options].concat());
    }

    pub(super) fn reported(&self) -> String {
        self.run(&["report"]).split_whitespace().collect::<Vec<_>>().join(" ")
    }
}

#[test]
fn checks_take_turns_and_the_wait_is_no_silence() {
    in_repo(|repo| {
        repo.queue_agent("first", &["--check", &gate("first")], "touch x");
        let mut worker = repo.worker(&["--until-empty"]);
        repo.until_at("first");
        repo.queue_agent("second", &["--check", "touch ~/second"], "touch y");
        until(|| check(!repo.sh("find ~ -name .leasehold-excused").is_empty(), "it does not wait"));
        repo.queue_agent(
            "third",
            &["--parallel-checks", "2", "--check", "test ! -e ~/second"],
            "touch z",
        );
        repo.run(&["wait", "third"]);
        repo.open("first");
        worker.leaves_with(0);
        assert_eq!(repo.attention("second"), "");
    });
}

#[test]
fn the_wait_for_a_turn_is_no_output_of_a_failed_check() {
    in_repo(|repo| {
        repo.queue_agent("first", &["--check", &gate("first")], "touch x");
        let mut worker = repo.worker(&["--until-empty"]);
        repo.until_at("first");
        for (name, most) in [("once", "1"), ("twice", "2")] {
            let options = ["--max-failures", most, "--check", "! grep . bad"];
            repo.queue_agent(name, &options, "echo the cause >bad");
        }
        let waiting = || repo.sh("find ~ -name .leasehold-excused").lines().count();
        until(|| check(waiting() == 2, "they do not wait"));
        repo.open("first");
        worker.leaves_with(0);
        let wait = "waiting for the check";
        let log = repo.program(&["log", "once"]).output().unwrap();
        assert_has(String::from_utf8([log.stdout, log.stderr].concat()).unwrap(), wait);
        assert_has(repo.sh("cat ~/prompt"), "ended with:\nthe cause");
        for text in [repo.attention("once"), repo.reported(), repo.sh("cat ~/prompt")] {
            assert!(text.contains("the cause") && !text.contains(wait), "{text}");
        }
    });
}

#[test]
fn only_an_agents_check_gets_ci_and_only_if_the_user_has_not_set_it() {
    in_repo(|repo| {
        let options = ["--setup", "echo setup=$CI >>~/seen", "--check", "echo check=$CI >>~/seen"];
        repo.agent("t", &options, "echo agent=$CI >>~/seen; touch x");
        repo.agent("set", &[&options[2..], &["--env", "CI="]].concat(), "touch x");
        repo.complete("command", &options[2..], "touch x");
        assert_eq!(repo.bench.lines("seen"), ["setup=", "agent=", "check=1", "check=", "check="]);
    });
}

#[test]
fn a_base_that_passes_only_without_ci_is_checked_without_it() {
    in_repo(|repo| {
        let options = ["--merge", "--max-failures", "1", "--check", "test -z $CI && test ! -e bad"];
        for (name, script) in [("one", "touch one"), ("bad", "touch bad"), ("two", "touch two")] {
            repo.agent(name, &options, script);
        }
        assert_eq!((repo.changes(MERGED).as_str(), repo.agent_runs()), ("A one A two", 3));
        assert_eq!(repo.reported().matches("check passed without CI=1").count(), 2);
    });
}

#[test]
fn a_server_of_the_checkout_never_stands_in_for_the_work() {
    in_repo(|repo| {
        let serve = "import socket, sys; s = socket.create_server(('127.0.0.1', 0)); print(s.getsockname()[1], flush=True); sys.stdin.read()";
        let mut server = Command::new("python3");
        server
            .args(["-c", serve])
            .current_dir(&repo.root)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        let mut server = server.spawn().unwrap();
        let port = BufReader::new(server.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        // As Playwright, it reuses a running server unless CI is set.
        let reason = repo.agent("t", &["--merge", "--check", "test -z $CI"], "touch broken");
        assert_has(reason, &format!("from your checkout on port {port}"));
        assert_eq!((repo.branches().as_str(), repo.agent_runs()), ("leasehold/t", 1));
        server.wait().unwrap();
    });
}

#[test]
fn a_flaky_check_is_repeated_in_a_fresh_tree_instead_of_paying_the_agent() {
    in_repo(|repo| {
        let every_other = "echo >>~/checks; test -e x -a $(($(wc -l <~/checks) % 2)) = 0";
        assert_eq!(repo.agent("t", &["--merge", "--check", every_other], "touch x"), "");
        assert_eq!(
            (repo.changes(MERGED).as_str(), repo.agent_runs(), repo.count("checks")),
            ("A x", 1, 4)
        );
        assert_has(repo.reported(), "check passed, but is flaky");
        let second_time = "test -e ran || { touch ran; false; }";
        assert_has(
            repo.agent("leftover", &["--max-failures", "1", "--check", second_time], "touch y"),
            "exit code 1",
        );
        repo.assert_tidy();
    });
}

#[test]
fn a_timeout_and_the_check_of_a_command_are_not_repeated() {
    in_repo(|repo| {
        let options = [
            "--max-failures",
            "1",
            "--check-timeout",
            "2s",
            "--check",
            "test ! -e x || { echo >>~/checks; sleep 600; }",
        ];
        assert_has(repo.agent("t", &options, "touch x"), "took longer");
        repo.add("command", &["--check", "echo >>~/checks; false"], "touch x");
        repo.work();
        assert_eq!(repo.count("checks"), 2);
    });
}

#[test]
fn a_red_base_buys_one_more_attempt_and_no_repair() {
    in_repo(|repo| {
        let options = [
            "--merge",
            "--env",
            "CI=1",
            "--check",
            "test -e x -o -e fixed || echo >>~/bases; test -e fixed",
        ];
        for name in ["one", "two"] {
            repo.queue_agent(name, &options, "touch x");
        }
        repo.work();
        assert_eq!((repo.agent_runs(), repo.count("bases")), (4, 1));
        assert_has(repo.sh("cat ~/prompt"), "it also fails on main (");
        assert_eq!(repo.reported().matches("also fails on main").count(), 2);
        repo.run(&["merge", "one", "--env", "CI=1"]);
        repo.work();
        assert_has(repo.problem("one"), "also fails on main");
        assert_eq!(repo.agent_runs(), 4);
        assert_eq!(
            repo.agent("mends", &options, "touch x; test $LEASEHOLD_ATTEMPT = 1 || touch fixed"),
            ""
        );
    });
}

/// Needs four lines in `sub/b`, which begins with one. Everything else that it prints differs between runs.
const GOAL: &str = r#"n=$(wc -l <sub/b); echo "pid $$ in $PWD at $(date +%T.%N): $n of 4 pass"; mktemp -u >&2; test $n -ge 4"#;

#[test]
fn a_tasks_own_check_buys_up_to_five_attempts_while_they_make_progress() {
    in_repo(|repo| {
        for (name, check, script, status, attempts) in [
            ("steady", GOAL, "echo >>sub/b", "completed", 3),
            ("late", GOAL, "test $LEASEHOLD_ATTEMPT = 1 || echo >>sub/b", "completed", 4),
            ("idle", GOAL, "echo >>a", "failed", 2),
            ("stuck", GOAL, "test $LEASEHOLD_ATTEMPT -gt 2 || echo >>sub/b", "failed", 3),
            (
                "undone",
                GOAL,
                "echo >>sub/b; test $LEASEHOLD_ATTEMPT = 1 || echo >sub/b",
                "failed",
                2,
            ),
            ("shifted", "echo a:$(grep -n a a) fails; false", "sed -i '1i #' a", "failed", 2),
            ("endless", "wc -l <a; false", "echo >>a", "failed", 5),
        ] {
            let problem = repo.agent(name, &["--check", check], script);
            let task = repo.show(name);
            assert_eq!(
                (&task["status"], &task["lease_attempts"]),
                (&status.into(), &attempts.into()),
                "{name}"
            );
            assert_eq!(
                problem.contains("no progress"),
                status == "failed" && attempts < 5,
                "{problem}"
            );
        }
    });
}

#[test]
fn the_projects_check_buys_two_attempts_until_a_task_replaces_it() {
    in_repo(|repo| {
        let check = "wc -l <a; false";
        repo.run(&["init", "--no-try", "--check", check]);
        repo.sh(r#"echo '{"agent": "claude", "prompt": "echo >>a", "name": "file", "backoff": 0.001}' >~/tasks"#);
        repo.run(&["submit", "--from", "~/tasks"]);
        repo.queue_agent("rows", &["--each", "n=1"], "echo {n} >>a");
        repo.queue_agent("plain", &[], "echo >>a");
        repo.queue_agent("edited", &[], "echo >>a");
        repo.run(&["edit", "edited", "--check", "wc -l <a; exit 1"]);
        repo.queue_agent("own", &["--check", check], "echo >>a");
        // The record does not depend on the file any more.
        repo.sh("rm .leasehold.toml");
        repo.work();
        let reply = repo.run(&["reply", "plain", "-n", "reply", "echo >>a"]);
        let retry = repo.run(&["retry", "file"]);
        repo.work();
        let attempts = ["rows.1", &reply, &retry, "edited", "own"]
            .map(|task| repo.show(task)["lease_attempts"].clone());
        assert_eq!(attempts, [2, 2, 2, 5, 5]);
        // Workers of earlier releases can run it, and scripts see no difference.
        let [own, marked] = ["own", &retry].map(|task| repo.show(task));
        assert_eq!(own["needs"], marked["needs"]);
        assert!(marked["settings"]["parameter_env"].is_null(), "{marked}");
    });
}

#[test]
fn a_batch_on_a_red_base_is_rescued_by_merges_and_a_retry_skips_those_rows() {
    in_repo(|repo| {
        let options = ["--each", "n=1..3", "--max-failures", "1", "--check", "test -e fixed"];
        repo.queue_agent("t", &options, "touch {n}");
        repo.work();
        let advice = repo.says(1, &["wait", "t"]);
        assert_has(&advice, "`leasehold merge t.1 t.2 t.3` checks the work again");
        repo.sh(&format!("touch fixed; git add .; {COMMIT} -m mend"));
        repo.run(&["merge", "t.1"]);
        repo.work();
        repo.run(&["merge", "t.2"]);
        assert_has(repo.says(0, &["retry", "t", "--update-base"]), "skipped t.1, t.2: its work is");
        repo.work();
        assert_eq!((repo.changes(MERGED).as_str(), repo.agent_runs()), ("A 1 A 2", 4));
        let shown = repo.run(&["show", "t"]);
        assert!(shown.contains("t.1  ready") && !shown.contains("retry"), "{shown}");
        assert_has(repo.says(0, &["retry", "t.1"]), "the merged branch has t.1");
        repo.sh(&format!("git merge -q {MERGED}"));
        assert_has(repo.says(0, &["retry", "t.2"]), "already has the work of t.2");
    });
}

#[test]
fn an_explicit_number_of_failures_holds_on_a_red_base() {
    in_repo(|repo| {
        for count in ["1", "5"] {
            repo.agent(
                count,
                &["--max-failures", count, "--env", "CI=1", "--check", "false"],
                "touch x",
            );
        }
        assert_eq!(repo.agent_runs(), 6);
    });
}

#[test]
fn an_outage_at_the_merge_buys_no_repair() {
    in_repo(|repo| {
        repo.agent("t", &["--check", "test ! -e ~/outage"], "touch x");
        repo.sh("touch ~/outage");
        repo.forget_passes();
        repo.run(&["merge", "t"]);
        repo.work();
        assert_has(repo.problem("t"), "also fails on main");
        assert_eq!(repo.agent_runs(), 1);
    });
}

#[test]
fn after_an_outage_a_merge_rescues_the_work_and_the_base_is_not_blamed() {
    in_repo(|repo| {
        let options = ["--max-failures", "1", "--check", "test ! -e ~/outage -a ! -e bad"];
        repo.sh("touch ~/outage");
        assert_has(repo.agent("good", &options, "touch x"), "also fails on main");
        repo.agent("skips", &options, "echo '@pytest.mark.skip' >test_a.py");
        repo.sh("rm ~/outage");
        repo.run(&["merge", "good", "skips"]);
        repo.work();
        assert!(!repo.agent("bad", &options, "touch bad").contains("also fails"));
        repo.with_identity();
        for step in ["true", "git merge -q leasehold-merged/main"] {
            repo.sh(step);
            let report = repo.reported();
            assert!(report.contains("✓ good") && !report.contains("red base"), "{report}");
            assert!(report.contains("! skips") && report.contains("it skipped tests"), "{report}");
        }
    });
}

#[test]
fn a_check_that_asks_git_for_the_files_sees_the_new_ones() {
    in_repo(|repo| {
        let options = ["--max-failures", "1", "--check", "! git grep -q forbidden"];
        assert_has(repo.agent("t", &options, "echo forbidden >new"), "exit code 1");
    });
}

#[test]
fn a_shutdown_during_the_check_does_not_run_the_agent_again() {
    in_repo(|repo| {
        let stop_in_check = |name: &str| {
            let mut worker = repo.worker(&["--drain", "0s"]);
            repo.until_at(name);
            worker.signal(Signal::TERM);
            worker.leaves_with(0);
            repo.sh(&format!("rm ~/{name}"));
        };
        let script = "touch x; echo It is done. >~/answer-$LEASEHOLD_TASK_ID";
        let messy = format!(
            "set -Ce; : >scratch; : >scratch.log; mv a sub/a; {}; mv sub/a a; rm scratch scratch.log",
            gate("done")
        );
        repo.queue_agent("done", &["--merge", "--budget", "0.01", "--check", &messy], script);
        stop_in_check("done");
        // The check costs nothing, so no bound holds it.
        repo.run(&["limit", "set", "claude", "--reserve", "20%"]);
        repo.bench
            .place
            .raw()
            .run("UPDATE leasehold_quotas SET used_percent = 90, resets_at = 9e9");
        assert_has(repo.run(&["limit", "list"]), "closed until");
        stop_in_check("done");
        repo.open("done");
        repo.work();
        repo.run(&["limit", "set", "claude", "--reserve", "none"]);
        assert_eq!((repo.changes(MERGED).as_str(), repo.agent_runs()), ("A x", 1));
        assert_eq!(repo.show("done")["answer"], "It is done.");
        assert!(!repo.reported().contains("flaky"));

        let check = format!("test ! -e y || {{ {}; echo the cause; test -e z; }}", gate("red"));
        repo.queue_agent("red", &["--check", &check], "test ! -e y || touch z; touch y");
        stop_in_check("red");
        repo.open("red");
        repo.work();
        assert_eq!((repo.attention("red").as_str(), repo.agent_runs()), ("", 3));
        assert_has(repo.sh("cat ~/prompt"), "the cause");

        repo.queue_agent("edited", &["--check", &gate("edited")], "touch old");
        stop_in_check("edited");
        repo.run(&["edit", "edited", "--prompt", "touch new"]);
        repo.open("edited");
        repo.work();
        assert_eq!(repo.changes("leasehold/edited"), "A new A old");
    });
}

#[test]
fn the_files_of_a_check_that_times_out_and_test_reports_are_not_work() {
    in_repo(|repo| {
        let hangs = "test ! -e x || { touch scratch; echo >>a; sleep 600; }";
        repo.agent(
            "t",
            &["--max-failures", "1", "--check-timeout", "2s", "--check", hangs],
            "touch x",
        );
        assert_eq!(repo.changes("leasehold/t"), "A x");
        repo.agent("reports", &["--check", "touch report.xml schema.json"], "touch junit.xml");
        assert_eq!(repo.changes("leasehold/reports"), "A junit.xml A schema.json");
    });
}

#[test]
fn a_setup_without_a_network_is_no_failure_and_a_failed_reply_is_not_ready() {
    in_repo(|repo| {
        let offline = "echo >>~/setups; test $(wc -l <~/setups) -gt 6 || { echo getaddrinfo EAI_AGAIN; exit 1; }";
        repo.agent("t", &["--merge", "--setup", offline], "touch x");
        assert_eq!((repo.changes(MERGED).as_str(), repo.agent_runs()), ("A x", 1));
        repo.run(&["reply", "t", "touch y", "--setup", "false"]);
        repo.work();
        assert_has(repo.reported(), "NEEDS YOU ✗ t");
    });
}
