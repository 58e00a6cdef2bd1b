//! Retries, resumes, budgets and account problems.

use leasehold::internal::clock::{Clock, SystemClock};
use serde_json::{Value, json};
use testkit::bench::{Bench, Worker, on_engines, on_sqlite};
use testkit::replay::{call, plan, program};

use crate::agents::support::{agent, assert_has, exits, run, show, work, work_once};

const KILLED: &str = "work head -n 2; kill -9 $$";

#[test]
fn only_failures_that_may_pass_are_retried_and_the_reason_is_the_agents() {
    for (name, scenario, attempts, reason) in [
        ("codex", "work sed 's/turn.completed/turn.failed/'; exit 1", 5, "the turn failed"),
        ("codex", "context cat; exit 0", 1, "Codex ran out of room"),
        ("claude", "max-budget", 1, "Reached maximum budget"),
        ("claude", "session-lost", 5, "No conversation found"),
    ] {
        on_sqlite(|bench| {
            plan(bench, &[scenario; 9]);
            let id = agent(bench, name, &[]);
            work(bench, &[]);
            let task = bench.run(&id);
            assert_eq!((task.status.as_str(), task.lease_attempts), ("failed", attempts));
            assert!(task.status_reason_summary.unwrap().starts_with(reason));
        });
    }
}

#[test]
fn a_resume_has_the_prompt_the_reason_and_the_rest_of_the_budget() {
    on_engines(|bench| {
        plan(bench, &["work", KILLED, "resumed"]);
        let id = agent(
            bench,
            "claude",
            &["--budget", "1", "--check", "echo two tests fail; test -e call.3"],
        );
        work(bench, &[]);
        for part in [
            "acceptEdits",
            "--max-budget-usd 0.982 ",
            "--resume 894c",
            "-- Fix it ",
            "the check",
            "two tests fail",
        ] {
            assert_has(call(bench, 2), part);
        }
        assert_has(call(bench, 3), "did not complete: exit code -9");
        assert_eq!(bench.run(&id).status, "completed");
        assert_has(run(bench, &["show", &id]), "cost: at least $0.024 (4 000 tokens in, 400 out)");
        assert_has(run(bench, &["list", "--cost"]), "at least $0.024");
    });
}

#[test]
fn starting_over_after_a_lost_session_costs_no_failure() {
    for (name, lost) in
        [("claude", "session-lost"), ("codex", "session-lost"), ("codex", "session-empty")]
    {
        on_engines(|bench| {
            plan(bench, &[KILLED, lost]);
            let id = agent(bench, name, &["--max-failures", "2"]);
            work(bench, &[]);
            assert_eq!(bench.run(&id).status, "completed");
            assert_has(call(bench, 2), "resume ");
            assert_eq!(call(bench, 3), call(bench, 1));
            bench.assert_consistent();
        });
    }
}

#[test]
fn an_account_problem_closes_only_the_limit_of_that_account() {
    for (name, scenario, fix) in
        [("claude", "401", "claude auth login"), ("codex", "credit", "add credit")]
    {
        on_engines(|bench| {
            plan(bench, &[scenario]);
            run(bench, &["limit", "set", "it", "1"]);
            let options = ["--account", "work", "--uses", "it", "--max-failures", "1"];
            let tasks = [
                agent(bench, name, &options),
                agent(bench, name, &options),
                agent(bench, name, &["--uses", "it"]),
            ];
            work(bench, &[]);
            let states = || {
                tasks
                    .each_ref()
                    .map(|id| bench.run(id))
                    .map(|task| format!("{} {}", task.status, task.lease_attempts))
            };
            assert_eq!(states(), ["queued 1", "queued 0", "completed 1"]);
            for words in [&[][..], &["why", &tasks[1]]] {
                assert_has(run(bench, words), fix);
                assert_has(run(bench, words), "`leasehold limit open work`");
            }
            run(bench, &["limit", "close", name]);
            run(bench, &["limit", "open", "work"]);
            work(bench, &[]);
            assert_eq!(states(), ["completed 2", "completed 1", "completed 1"]);
            bench.assert_consistent();
        });
    }
}

#[test]
fn a_reset_time_is_read_in_the_zone_of_the_task() {
    for zone in ["Asia/Tokyo", ":Asia/Tokyo", "JST-9"] {
        on_sqlite(|bench| {
            let reset = (jiff::Timestamp::now().as_second() / 60 + 120) * 60;
            plan(
                bench,
                &[&format!("limit sed \"s/11:05 AM/$(TZ=JST-9 date -d @{reset} '+%I:%M %p')/\"")],
            );
            exits(0, program(bench, &["agent", "codex", "hi"]).env("TZ", zone));
            bench.work(&["--once"]);
            let limits: Value =
                serde_json::from_str(&run(bench, &["limit", "list", "--json"])).unwrap();
            assert_eq!(limits[0]["closed_until"], json!((reset + 60) as f64), "{zone}");
        });
    }
}

#[test]
fn heartbeats_do_not_reset_the_idle_timeout() {
    on_sqlite(|bench| {
        plan(bench, &["heartbeat tee events; while tail -n 1 events; do sleep 0.1; done"]);
        let id = agent(bench, "claude", &["--idle-timeout", "2s", "--max-failures", "1"]);
        work(bench, &[]);
        assert_eq!(show(bench, &id)["status"], "timed_out");
    });
}

#[test]
fn an_unanswered_attempt_is_no_failure_unless_the_submitter_has_chosen_so() {
    const BROKEN: &str = "work echo 'Error: Cannot find module' >&2; exit 1";
    const REFUSED: &str = "work echo \"--agent 'nope' not found\" >&2; exit 1";
    const MISUSED: &str = "work echo \"error: unexpected argument '--old' found\" >&2; exit 2";
    for (name, scenario, options, status, attempts) in [
        ("codex", "overload", &[][..], "completed", 8),
        ("claude", "500", &["--final", "2"], "completed", 8),
        ("claude", BROKEN, &["--", "--agent", "nope"], "completed", 8),
        ("claude", REFUSED, &["--", "--agent", "nope"], "failed", 1),
        ("claude", MISUSED, &[], "failed", 1),
        ("codex", "overload", &["--max-failures", "5"], "failed", 5),
        ("codex", "overload", &["--final", "1"], "failed", 1),
    ] {
        on_sqlite(|bench| {
            plan(bench, &[scenario; 7]);
            let id = agent(bench, name, options);
            work(bench, &[]);
            let task = bench.run(&id);
            assert_eq!((&*task.status, task.lease_attempts), (status, attempts), "{options:?}");
        });
    }
}

#[test]
fn an_outage_keeps_the_output_of_a_failed_check_and_ends_after_twelve_hours() {
    on_engines(|bench| {
        plan(bench, &[&["work"], &["overload"; 9][..]].concat());
        let id = run(bench, &["agent", "claude", "hi", "--check", "echo two tests fail; false"]);
        let attempt_after = |hours: u32| {
            let (mut raw, earlier) = (bench.place.raw(), hours * 3600);
            raw.run(&format!("UPDATE status_transitions SET created_at = created_at - {earlier}"));
            raw.run("UPDATE leasehold_tasks SET wake_at = 0 WHERE wake_at IS NOT NULL");
            work_once(bench);
            bench.run(&id).status
        };
        assert_eq!([0, 0, 4, 4].map(attempt_after), ["retry_wait"; 4]);
        run(bench, &["limit", "close", "claude"]);
        run(bench, &["limit", "open", "claude"]);
        assert_eq!([5, 3].map(attempt_after), ["retry_wait"; 2]);
        assert_has(call(bench, 6), "two tests fail");
        assert_has(run(bench, &["why", &id]), "the model has not answered: API Error");
        assert_eq!(attempt_after(1), "failed");
        assert_has(bench.run(&id).error_detail.unwrap(), "not answered for 12 hours: API Error");
        bench.assert_consistent();
    });
}

/// Makes the probe of each closed account due, and runs all tasks that can run.
fn probe(bench: &Bench, options: &[&str]) {
    bench.place.raw().run("UPDATE leasehold_limits SET probe_at = 1 WHERE probe_at IS NOT NULL");
    let words = [&["worker", "--allow-command", "claude", "-j", "1"], options].concat();
    Worker::start(program(bench, &words), bench.log_file()).leaves_with(0);
}

#[test]
fn one_task_probes_a_closed_account_unless_the_user_has_closed_it() {
    on_engines(|bench| {
        plan(bench, &["401", "401"]);
        let tasks = [(); 2].map(|()| agent(bench, "claude", &[]));
        let state = || {
            let limits: Value =
                serde_json::from_str(&run(bench, &["limit", "list", "--json"])).unwrap();
            let left = limits[0]["probe_at"].as_f64().map(|at| at - SystemClock.now());
            let attempts = tasks.each_ref().map(|id| bench.run(id).lease_attempts);
            (attempts, left.map(|seconds| (seconds / 300.0).ceil() * 5.0))
        };
        work(bench, &[]);
        assert_eq!(state(), ([1, 0], Some(5.0)));
        assert_has(run(bench, &["why", &tasks[1]]), "The next probe is");
        probe(bench, &["--until-empty"]);
        assert_eq!(state(), ([1, 1], Some(60.0)));
        probe(bench, &["--until-empty"]);
        assert_eq!(state(), ([2, 2], None));
        assert_eq!(bench.run(&tasks[1]).status, "completed");

        plan(bench, &["401"; 5]);
        let id = agent(bench, "claude", &[]);
        work(bench, &[]);
        run(bench, &["limit", "close", "claude"]);
        probe(bench, &["--until-empty"]);
        assert_eq!((bench.run(&id).lease_attempts, state().1), (1, None));
        bench.assert_consistent();
    });
}

#[test]
fn a_task_with_a_revoked_key_holds_up_no_other() {
    on_sqlite(|bench| {
        plan(bench, &["401", "work", "401"]);
        let [bad, good] = [(); 2].map(|()| run(bench, &["agent", "claude", "hi"]));
        work(bench, &[]);
        probe(bench, &["--once"]);
        assert_eq!([&bad, &good].map(|id| bench.run(id).status), ["queued", "completed"]);
        probe(bench, &["--once"]);
        assert_has(run(bench, &["why", &bad]), "its key is rejected, unlike that of other tasks");
        assert!(!run(bench, &["limit", "list"]).contains("probe"));
    });
}

#[test]
fn a_script_whose_agent_has_no_credit_is_parked() {
    on_sqlite(|bench| {
        plan(bench, &["credit"]);
        let id = run(bench, &["add", "true && codex exec --json hi"]);
        bench.work(&["--once"]);
        assert_eq!(bench.run(&id).status, "retry_wait");
    });
}

#[test]
fn an_editing_agent_without_a_directory_does_not_start_in_the_home_directory() {
    on_sqlite(|bench| {
        let config =
            leasehold::Config { own_kinds: ["claude".into()].into(), ..Default::default() };
        let task: leasehold::NewTask =
            serde_json::from_str(r#"{"agent": "claude", "prompt": "hi"}"#).unwrap();
        let id =
            testkit::places::wait(bench.place.open(config).queue().unwrap().submit(task)).unwrap();
        work(bench, &[]);
        assert_has(bench.run(&id).error_detail.unwrap(), "has no directory");
    });
}

#[test]
fn a_retry_can_correct_the_model() {
    on_sqlite(|bench| {
        plan(bench, &["context"]);
        let id = agent(bench, "claude", &["--model", "sonet"]);
        work(bench, &[]);
        run(bench, &["retry", &id, "--model", "sonnet"]);
        work(bench, &[]);
        assert_has(call(bench, 2), "--model sonnet");
    });
}
