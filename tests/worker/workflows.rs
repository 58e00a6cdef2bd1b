//! Workflows: the steps run in order, a finished step never runs again, and no step leaves a process.

use leasehold::internal::StateDbExt;
use leasehold::internal::domain::settings::{TaskLimits, TaskSettings};
use leasehold::internal::domain::task::TaskApplication;
use leasehold::internal::domain::transition::Principal;
use leasehold::internal::store::ops::list_steps;
use rustix::process::Signal;
use serde_json::{Value, json};
use testkit::bench::{Bench, on_engines, on_sqlite};
use testkit::machine;
use testkit::polling::until;

use crate::PROGRAM;

/// A workflow whose steps are shell scripts.
fn workflow(steps: &[(&str, &str)]) -> TaskApplication {
    let step = |(name, script): &(&str, &str)| {
        let args = json!({"action_command": "sh", "action_command_args": ["-c", script]});
        json!({"name": name, "kind": "command", "args": args})
    };
    planned(steps.iter().map(step).collect())
}

fn planned(steps: Value) -> TaskApplication {
    let mut app = TaskApplication::new("workflow", "host");
    app.args.insert("steps".into(), steps.into());
    app
}

/// The stored steps: number, name, attempt and exit code.
fn stored(bench: &Bench, id: &str) -> Vec<(i32, String, i32, Option<i32>)> {
    let rows = bench.queue().read(&list_steps(id.into())).unwrap();
    rows.into_iter()
        .map(|row| (row.step, row.name.unwrap_or_default(), row.attempt, row.exit_code))
        .collect()
}

/// Writes the step, the attempt and the pid to the file `steps`.
const NOTES: &str = "echo $LEASEHOLD_STEP $LEASEHOLD_ATTEMPT $$ >>steps";
/// The same, and then waits for the file `go`.
const WAITS: &str =
    "echo $LEASEHOLD_STEP $LEASEHOLD_ATTEMPT $$ >>steps; until [ -e go ]; do sleep 0.1; done";

fn noted(bench: &Bench) -> Vec<String> {
    let lines = bench.lines("steps");
    let without_pid = |line: &String| line.rsplit_once(' ').unwrap().0.to_owned();
    lines.iter().map(without_pid).collect()
}

/// Waits until a step has written its line, and returns its pid. `which` is `STEP ATTEMPT`.
fn until_noted(bench: &Bench, which: &str) -> u32 {
    until(|| {
        let lines = bench.lines("steps");
        let line = lines.iter().find_map(|line| line.strip_prefix(&format!("{which} ")));
        line.map(|pid| pid.parse().unwrap()).ok_or_else(|| format!("{lines:?}"))
    })
}

#[test]
fn steps_run_in_order_and_each_knows_its_name() {
    for words in [&["--until-empty"][..], &["--until-empty", "--supervision", "direct"]] {
        on_engines(|bench| {
            let sees = "echo $LEASEHOLD_TASK_ID; cat; echo out; echo err >&2; \
                env | grep -c -e '^PG' -e LEASEHOLD_STORE=postgres -e XYZZY; tr '\\0' '\\n' </proc/$PPID/cmdline";
            let id = bench.submit(&workflow(&[
                ("one", &format!("{NOTES}; {{ {sees}; }} >seen")),
                ("two", &format!("{NOTES}; (sleep 600 & setsid sleep 600 & echo $! >left)")),
                ("three", &format!("{NOTES}; ! kill -0 $(cat left) 2>/dev/null")),
            ]));
            bench.work(words);
            let run = bench.run(&id);
            assert_eq!((run.status.as_str(), run.exit_code), ("completed", Some(0)), "{run:?}");
            assert_eq!(noted(bench), ["1 1", "2 1", "3 1"]);
            let done = |step, name: &str| (step, name.to_owned(), 1, Some(0));
            assert_eq!(stored(bench, &id), [done(1, "one"), done(2, "two"), done(3, "three")]);
            let seen = bench.lines("seen");
            assert_eq!(seen[..3], [id.as_str(), "out", "0"].map(str::to_owned), "{seen:?}");
            assert_eq!(seen[3..], ["leasehold", "__runner"].map(str::to_owned));
        });
    }
}

#[test]
fn the_first_failing_step_ends_the_workflow_with_its_code_and_its_name() {
    on_engines(|bench| {
        let fails = bench.submit(&workflow(&[
            ("one", NOTES),
            ("build", &format!("{NOTES}; echo it broke >&2; exit 7")),
            ("three", NOTES),
        ]));
        bench.work(&["--until-empty"]);
        let run = bench.run(&fails);
        assert_eq!((run.status.as_str(), run.exit_code), ("failed", Some(7)));
        assert_eq!(run.error_detail.as_deref(), Some("step 2 \"build\": it broke\n"));
        assert_eq!(run.status_reason_summary, run.error_detail);
        assert_eq!(noted(bench), ["1 1", "2 1"]);
        assert_eq!(stored(bench, &fails)[1], (2, "build".into(), 1, Some(7)));

        let dies = bench.submit(&workflow(&[("dies", "kill -9 $$")]));
        let absent =
            planned(json!([{"kind": "command", "args": {"action_command": "no-such-program"}}]));
        let absent = bench.submit(&absent);
        bench.work(&["--until-empty"]);
        let run = bench.run(&dies);
        assert_eq!(run.exit_code, Some(-9));
        assert_eq!(run.error_detail.as_deref(), Some("step 1 \"dies\": exit code -9"));
        let run = bench.run(&absent);
        let detail = run.error_detail.unwrap();
        assert!(detail.starts_with("step 1: SpawnError: "), "{detail}");
        assert_eq!(run.exit_code, Some(1));
    });
}

/// The pids of the runner and the guardian of a step.
fn above(step: u32) -> (u32, u32) {
    let runner = machine::parent(step).unwrap();
    (runner, machine::parent(runner).unwrap())
}

fn go(bench: &Bench) {
    std::fs::write(bench.file("go"), "").unwrap();
}

/// Three steps. The second one waits for the file `go`.
fn three_steps() -> TaskApplication {
    workflow(&[("one", NOTES), ("two", WAITS), ("three", NOTES)])
}

#[test]
fn after_a_crash_of_worker_and_guardian_a_workflow_resumes_at_its_unfinished_step() {
    on_engines(|bench| {
        let first = bench.worker(&[]).ready();
        let id = bench.submit(&three_steps());
        let step = until_noted(bench, "2 1");
        let (runner, guardian) = above(step);
        first.kill();
        machine::kill(guardian);
        // The runner dies with its guardian, and the step dies with its runner.
        until(|| match [guardian, runner, step].into_iter().find(|pid| machine::is_alive(*pid)) {
            None => Ok(()),
            Some(pid) => Err(format!("{pid} lives")),
        });
        go(bench);
        bench.work(&["--until-empty"]);
        let run = bench.run(&id);
        assert_eq!((run.status.as_str(), run.lease_attempts), ("completed", 2), "{run:?}");
        assert_eq!(noted(bench), ["1 1", "2 1", "2 2", "3 2"], "step 1 has run once");
        let stored: Vec<_> =
            stored(bench, &id).into_iter().map(|(_, _, attempt, code)| (attempt, code)).collect();
        assert_eq!(stored, [(1, Some(0)), (2, Some(0)), (2, Some(0))]);
    });
}

#[test]
fn the_next_worker_adopts_a_workflow_and_each_step_runs_once() {
    on_engines(|bench| {
        let first = bench.worker(&[]).ready();
        let id = bench.submit(&three_steps());
        until_noted(bench, "2 1");
        let dead = bench.run(&id).leased_by;
        first.kill();
        let _second = bench.worker(&[]).ready();
        until(|| match bench.run(&id).leased_by {
            owner if owner != dead => Ok(()),
            owner => Err(format!("still owned by {owner:?}")),
        });
        go(bench);
        let run = bench.until_status(&id, "completed");
        assert_eq!(run.lease_attempts, 1);
        assert_eq!(noted(bench), ["1 1", "2 1", "3 1"]);
    });
}

/// A step with a child that has left its session.
const TREE: &str = "setsid sleep 600 & echo child 1 $! >>steps; echo $LEASEHOLD_STEP $LEASEHOLD_ATTEMPT $$ >>steps; sleep 600; true";

fn assert_all_gone(bench: &Bench, step: u32) {
    let child = until_noted(bench, "child 1");
    for pid in [step, child] {
        assert!(!machine::is_alive(pid), "{pid} of {:?}", bench.lines("steps"));
    }
}

#[test]
fn a_cancel_or_a_timeout_during_a_step_ends_its_whole_tree() {
    for (status, timeout) in [("cancelled", None), ("timed_out", Some(10.0))] {
        on_engines(|bench| {
            let _worker = bench.worker(&[]).ready();
            let app = workflow(&[("one", NOTES), ("two", TREE), ("three", NOTES)]);
            let settings = TaskSettings { timeout, ..TaskSettings::default() };
            let id = bench.queue().submit_task_with(&app, settings, None).unwrap();
            let step = until_noted(bench, "2 1");
            if timeout.is_none() {
                bench.queue().cancel(&id, &Principal::operator("test")).unwrap();
            }
            bench.until_status(&id, status);
            assert_all_gone(bench, step);
            assert_eq!(stored(bench, &id).len(), 2, "the third step did not start");
            assert_eq!(stored(bench, &id)[1].3, None, "a step that was stopped has no result");
        });
    }
}

/// The stopped step exits with 0 after SIGTERM. It still counts as unfinished, because the shutdown interrupted it.
#[test]
fn a_shutdown_requeues_a_workflow_and_its_stopped_step_runs_again() {
    for words in [&["--drain", "0"][..], &["--drain", "0", "--supervision", "direct"]] {
        on_engines(|bench| {
            let mut first = bench.worker(words).ready();
            let exits_on_term = format!("trap 'exit 0' TERM; {WAITS}");
            let id = bench.submit(&workflow(&[
                ("one", NOTES),
                ("two", &exits_on_term),
                ("three", NOTES),
            ]));
            until_noted(bench, "2 1");
            first.signal(Signal::TERM);
            first.leaves_with(0);
            assert_eq!(bench.run(&id).status, "queued");
            go(bench);
            bench.work(&["--until-empty"]);
            assert_eq!(bench.run(&id).status, "completed");
            assert_eq!(noted(bench), ["1 1", "2 1", "2 2", "3 2"]);
        });
    }
}

/// The guardian and the runner both pass on a SIGTERM. Many programs exit at once after a second SIGTERM.
#[test]
fn a_stopped_step_receives_one_term() {
    on_engines(|bench| {
        let _worker = bench.worker(&[]).ready();
        let hears = format!("trap 'echo term >>heard' TERM; {WAITS}");
        let settings = TaskSettings { grace: Some(600.0), ..TaskSettings::default() };
        let app = workflow(&[("one", &hears)]);
        let id = bench.queue().submit_task_with(&app, settings, None).unwrap();
        until_noted(bench, "1 1");
        bench.queue().cancel(&id, &Principal::operator("test")).unwrap();
        until(|| bench.lines("heard").pop().ok_or_else(|| "no TERM".to_owned()));
        go(bench);
        bench.until_status(&id, "cancelled");
        assert_eq!(bench.lines("heard"), ["term"]);
    });
}

#[test]
fn a_retry_resumes_at_the_failed_step() {
    on_engines(|bench| {
        let second = format!("{NOTES}; [ $LEASEHOLD_ATTEMPT -gt 1 ] || exit 75");
        let app = workflow(&[("one", NOTES), ("two", &second), ("three", NOTES)]);
        let retry = leasehold::internal::domain::retry::RetryPolicy {
            max_failures: 3,
            base: 0.01,
            ..Default::default()
        };
        let settings = TaskSettings { retry: Some(retry), ..TaskSettings::default() };
        let id = bench.queue().submit_task_with(&app, settings, None).unwrap();
        bench.work(&["--until-empty"]);
        assert_eq!(bench.run(&id).status, "completed");
        assert_eq!(noted(bench), ["1 1", "2 1", "2 2", "3 2"]);
        let history = bench.history(&id);
        let waits = history.iter().find(|transition| transition.status == "retry_wait").unwrap();
        let summary = waits.reason_summary.as_deref().unwrap();
        assert!(
            summary.starts_with("failure 1 of 3 (step 2 \"two\", exit code 75): next attempt in "),
            "{summary}"
        );
    });
}

#[test]
fn an_attempt_that_has_lost_its_lease_starts_no_step_and_records_nothing() {
    on_engines(|bench| {
        let _worker = bench.worker(&[]).ready();
        let id = bench.submit(&three_steps());
        let (runner, _) = above(until_noted(bench, "2 1"));
        bench.place.raw().run("UPDATE schedule_runs SET lease_attempts = lease_attempts + 1");
        let before = stored(bench, &id);
        go(bench);
        until(|| if machine::is_alive(runner) { Err(format!("{runner} lives")) } else { Ok(()) });
        assert_eq!(stored(bench, &id), before);
        assert_eq!(noted(bench), ["1 1", "2 1"]);
    });
}

#[test]
fn steps_get_the_limits_input_directory_and_variables_of_their_task() {
    on_engines(|bench| {
        let there = bench.file("there");
        std::fs::create_dir(&there).unwrap();
        // The memory limit is less than the runner itself needs, so it must apply only to the steps.
        let limits = TaskLimits {
            open_files: Some(20),
            address_space: Some(64 << 20),
            ..TaskLimits::default()
        };
        let settings = TaskSettings {
            limits: Some(limits),
            cwd: Some(there.to_str().unwrap().into()),
            env: [("PGXYZZY".to_owned(), "kept".to_owned())].into(),
            ..TaskSettings::default()
        };
        let looks = "echo $(ulimit -n) $(ulimit -v) $PGXYZZY $(cat) >>seen";
        let app = workflow(&[("one", looks), ("two", looks)]);
        let id = bench.queue().submit_task_with(&app, settings, Some(b"given".to_vec())).unwrap();
        bench.work(&["--until-empty"]);
        assert_eq!(bench.run(&id).status, "completed", "{:?}", bench.run(&id));
        assert_eq!(bench.lines("there/seen"), ["20 65536 kept given"; 2]);
    });
}

#[test]
fn an_invalid_workflow_fails_before_any_step_runs() {
    on_engines(|bench| {
        let notes = json!({"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", NOTES]}});
        let mut nested = planned(json!([notes, {"kind": "workflow", "args": {"steps": [notes]}}]));
        nested.required_capabilities.push("leasehold".into());
        let ids = [
            bench.submit(&nested),
            bench.submit(&planned(
                json!([notes, {"kind": "command", "args": {"action_command": "/bin/rm"}}]),
            )),
        ];
        bench.work(&["--until-empty"]);
        let details = ids.map(|id| bench.run(&id).error_detail.unwrap());
        assert!(details[0].starts_with("PlanError: step 2 is a workflow itself"), "{details:?}");
        assert!(details[1].starts_with("LaunchError: step 2: "), "{details:?}");
        assert_eq!(noted(bench), [""; 0]);
    });
}

#[test]
fn a_workflow_of_lionagi_stays_queued_unless_it_holds_a_plan() {
    on_engines(|bench| {
        let mut canvas = TaskApplication::new("workflow", "host");
        canvas.args.insert("definition".into(), json!({"nodes": []}).into());
        let foreign =
            [TaskApplication::new("workflow", "host"), canvas, planned(json!(["a", "b"]))];
        let foreign = foreign.map(|app| bench.submit(&app));
        let runnable = bench.submit(&workflow(&[("one", NOTES)]));
        bench.work(&["--until-empty", "-j", "1"]);
        assert_eq!(bench.run(&runnable).status, "completed");
        for id in &foreign {
            let task = bench.run(id);
            assert_eq!((task.status.as_str(), task.lease_attempts), ("queued", 0));
            let why = bench.program(["why", id, "--json"]).output().unwrap();
            let why: Value = serde_json::from_slice(&why.stdout).unwrap();
            assert_eq!(
                (&why[0]["check"], &why[0]["blocks"]),
                (&json!("plan"), &json!(true)),
                "{why}"
            );
        }
    });
}

/// The runner waits for the store as long as the lease lasts.
#[test]
fn the_next_step_waits_while_the_store_does_not_answer() {
    on_sqlite(|bench| {
        let _worker = bench.worker(&[]).ready();
        let id = bench.submit(&three_steps());
        until_noted(bench, "2 1");
        let mut raw = bench.place.raw();
        raw.run("BEGIN IMMEDIATE");
        go(bench);
        // The runner logs this line after SQLite's own wait for a lock has failed.
        until(|| {
            let output = bench.program(["logs", "--stderr", &id]).output().unwrap();
            let said = String::from_utf8(output.stdout).unwrap();
            let waits = said.contains("leasehold: cannot store the steps of the workflow yet: ");
            if waits { Ok(()) } else { Err(said) }
        });
        assert_eq!(noted(bench), ["1 1", "2 1"]);
        raw.run("COMMIT");
        bench.until_status(&id, "completed");
        assert_eq!(noted(bench), ["1 1", "2 1", "3 1"]);
    });
}

#[test]
fn the_current_step_of_a_workflow_is_shown() {
    on_engines(|bench| {
        let _worker = bench.worker(&[]).ready();
        let id = bench.submit(&three_steps());
        until_noted(bench, "2 1");
        let said = |verb: &str| {
            let output = bench.program([verb, &id]).output().unwrap();
            String::from_utf8(output.stdout).unwrap()
        };
        let shown = said("show");
        assert!(shown.contains("\nsteps: step 2 of 3 \"two\" started "), "{shown}");
        let steps = said("steps");
        let lines: Vec<Vec<&str>> =
            steps.lines().map(|line| line.split_whitespace().collect()).collect();
        assert_eq!(lines[1][..5], ["1", "one", "command", "done", "1"]);
        assert_eq!(lines[1].last(), Some(&"0"));
        assert_eq!(lines[2][..5], ["2", "two", "command", "begun", "1"]);
        assert!(lines[2].ends_with(&["-", "-"]), "{steps}");
        assert_eq!(lines[3], ["3", "three", "command", "-", "-", "-", "-", "-"]);
        let output = bench.program(["steps", &id, "--json"]).output().unwrap();
        let all: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(all[0]["exit_code"], 0);
        assert_eq!((&all[1]["attempt"], &all[1]["exit_code"]), (&json!(1), &Value::Null));
        assert_eq!((&all[2]["name"], &all[2]["attempt"]), (&json!("three"), &Value::Null));
        let why = said("why");
        assert!(why.contains("  step: step 2 of 3 \"two\" started "), "{why}");
        go(bench);
        bench.until_status(&id, "completed");
        assert!(said("show").contains("\nsteps: all steps are done (3 of 3)\n"));
    });
}

/// A stand-in for `li` that writes down its arguments, its YAML file and the address of the store.
const LI: &str = r#"#!/bin/sh
for word; do case $word in *.yaml) cat "$word" >>said; echo "$word" >>files;; esac; done
echo "$1 $2 $LIONAGI_STATE_DB_URL" >>said
"#;

#[test]
fn steps_get_the_environment_of_their_kind_without_the_address_of_the_store() {
    use std::os::unix::fs::PermissionsExt;
    on_engines(|bench| {
        let bin = bench.file("bin");
        std::fs::create_dir(&bin).unwrap();
        std::fs::write(bin.join("li"), LI).unwrap();
        std::fs::set_permissions(bin.join("li"), PermissionsExt::from_mode(0o755)).unwrap();
        let mut program = bench.program(["worker"]);
        let path = std::env::var("PATH").unwrap();
        program
            .env("PATH", format!("{}:{path}", bin.display()))
            .env("LIONAGI_STATE_DB_URL", "theirs")
            .env("PGXYZZY", "secret");
        let _worker = testkit::bench::Worker::start(program, bench.log_file()).ready();
        let sh = |script: &str| json!({"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", script]}});
        let id = bench.submit(&planned(json!([
            {"kind": "agent", "args": {"action_agent": "a", "action_prompt": "p"}},
            {"kind": "flow_yaml", "args": {"action_flow_yaml": "the: flow\n"}},
            sh("echo command $LIONAGI_STATE_DB_URL >>said"),
            sh(WAITS),
        ])));
        let (runner, _) = above(until_noted(bench, "4 1"));
        let words = machine::words(runner).join(" ");
        let sees = machine::environment(runner).join(" ");
        // The path of a private store is no secret.
        let server = Some(bench.place.url.as_str()).filter(|url| !url.starts_with("sqlite:"));
        for secret in server.into_iter().chain(["PGXYZZY", "theirs"]) {
            assert!(!words.contains(secret) && !sees.contains(secret), "{words}; {sees}");
        }
        let input = std::fs::read_link(format!("/proc/{runner}/fd/0")).unwrap();
        assert_eq!(
            input,
            std::path::Path::new("/dev/null"),
            "the runner must not keep its input, which contains secrets"
        );
        go(bench);
        bench.until_status(&id, "completed");
        let said = bench.lines("said");
        assert_eq!(
            said,
            [
                "agent --agent theirs".to_owned(),
                "the: flow".to_owned(),
                "o flow theirs".to_owned(),
                "command".to_owned(),
            ]
        );
        let file = &bench.lines("files")[0];
        assert!(!std::path::Path::new(file).exists(), "{file} is left");
    });
}

#[test]
fn a_workflow_that_parks_itself_in_its_last_step_runs_again() {
    on_engines(|bench| {
        let park =
            format!("{NOTES}; [ -e parked ] || {{ touch parked; {PROGRAM} park --until 1s; }}");
        let id = bench.submit(&workflow(&[("first", NOTES), ("last", &park)]));
        bench.work(&["--until-empty"]);
        assert_eq!(bench.run(&id).status, "completed");
        assert_eq!(noted(bench), ["1 1", "2 1", "1 2", "2 2"]);
    });
}
