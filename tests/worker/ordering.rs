//! Tasks that wait for other tasks.

use std::io::Write;
use std::process::Stdio;

use testkit::bench::{Bench, on_engines};
use testkit::polling::{check, until};

use crate::worker::support::printed;

const UNTIL_GO: &str = "until [ -e go ]; do sleep 0.1; done";

fn submit(bench: &Bench, name: &str, options: &[&str], script: &str) -> String {
    bench.submit_script(&[&["--name", name], options].concat(), script)
}

#[test]
fn a_task_starts_when_those_that_it_waits_for_have_ended() {
    on_engines(|bench| {
        let build = submit(bench, "build", &[], &format!("{UNTIL_GO}; echo build >>order"));
        let lint = submit(bench, "lint", &[], "exit 3");
        let after = ["--after-task", "build", "--after-end", "lint"];
        let test = submit(bench, "test", &after, "echo test >>order");
        let deploy = submit(bench, "deploy", &["--after-task", &test[..8]], "echo deploy >>order");
        assert_eq!(bench.run(&deploy).status, "waiting_dependency");
        let _workers: Vec<_> = (0..2).map(|_| bench.worker(&["--tick", "1h"])).collect();
        bench.until_status(&lint, "failed");
        bench.until_status(&build, "running");
        let why = printed(bench, &["why", "test"]);
        assert!(why.contains("test is waiting for dependency build, which is running"), "{why}");
        let list = printed(bench, &["list"]);
        assert!(list.contains("after build") && list.contains("after test"), "{list}");
        std::fs::write(bench.file("go"), "").unwrap();
        bench.until_status(&deploy, "completed");
        assert_eq!(bench.lines("order"), ["build", "test", "deploy"]);
        let steps = bench.steps(&test);
        assert_eq!(
            steps[..2],
            [
                "queued>waiting_dependency run.waiting_dependency.tasks",
                "waiting_dependency>queued run.queued.tasks_ended"
            ]
        );
        // The other task has ended, so nothing is left to wait for.
        let late = submit(bench, "late", &["--after-task", "deploy"], "true");
        bench.until_status(&late, "completed");
        assert_eq!(bench.steps(&late).len(), 2);
        bench.assert_consistent();
    });
}

#[test]
fn a_failure_cancels_those_behind_it_and_a_retry_submits_them_again() {
    on_engines(|bench| {
        let build = submit(bench, "build", &[], "[ -e mended ]");
        let test = submit(bench, "test", &["--after-task", "build"], "echo test >>order");
        // Its start time does not hold up the cancel.
        let deploy = submit(bench, "deploy", &["--after-task", "test", "--after", "1h"], "true");
        let report = submit(bench, "report", &["--after-end", "test"], "echo report >>order");
        let _worker = bench.worker(&["--tick", "1h"]).ready();
        bench.until_status(&build, "failed");
        bench.until_status(&deploy, "cancelled");
        bench.until_status(&report, "completed");
        let reason = bench.run(&test).status_reason_summary.unwrap();
        assert_eq!(reason, "dependency build failed");
        let late = ["submit", "command", "--after-task", "build", "--", "true"];
        let refused = bench.program(late).output().unwrap();
        let words = String::from_utf8(refused.stderr).unwrap();
        assert!(
            words.contains("whose status is failed") && words.contains("--after-end"),
            "{words}"
        );

        std::fs::write(bench.file("mended"), "").unwrap();
        printed(bench, &["retry", "build"]);
        let again = |old: &str| {
            let sql =
                format!("SELECT id AS value FROM schedule_runs WHERE chain_parent_id = '{old}'");
            let [id] = &bench.texts(&sql)[..] else { panic!("{old} was not submitted again") };
            id.clone()
        };
        bench.until_status(&again(&test), "completed");
        // It still waits for its start time.
        let timed = "SELECT task_id AS value FROM leasehold_tasks WHERE wake_at > 0";
        assert_eq!(bench.texts(timed), [again(&deploy)]);
        assert_eq!(bench.lines("order"), ["report", "test"]);
        bench.assert_consistent();
    });
}

#[test]
fn a_graph_in_a_file_is_stored_at_once_or_not_at_all() {
    on_engines(|bench| {
        let line = |name: &str, more: &str| {
            format!(
                r#"{{"name": "{name}", "action_kind": "command", {more} "args": {{"action_command": "sh",
                    "action_command_args": ["-c", "echo {name} >>order"]}}}}"#
            )
            .replace('\n', " ")
        };
        let submit = |lines: &[String]| {
            std::fs::write(bench.file("tasks"), lines.join("\n")).unwrap();
            bench.program(["submit", "--from", "tasks"]).output().unwrap()
        };
        let graph = [
            line("deploy", r#""after_task": ["test", "docs"], "#),
            line("test", r#""after_task": "build", "#),
            line("docs", r#""after_end": ["build"], "#),
            line("build", ""),
        ];
        let mut circle = graph.to_vec();
        circle[3] = line("build", r#""after_task": "deploy", "#);
        let mut unknown = graph.to_vec();
        unknown[3] = line("build", r#""after_task": "nothing", "#);
        for (lines, words) in [(circle, "wait for each other"), (unknown, "nothing")] {
            let output = submit(&lines);
            let said = String::from_utf8(output.stderr).unwrap();
            assert!(output.status.code() == Some(1) && said.contains(words), "{said}");
            assert!(bench.runs().is_empty());
        }
        let output = submit(&graph);
        assert!(output.status.success(), "{output:?}");
        let ids = String::from_utf8(output.stdout).unwrap();
        let deploy = ids.lines().next().unwrap();
        let _worker = bench.worker(&["--tick", "1h"]);
        bench.until_status(deploy, "completed");
        let order = bench.lines("order");
        assert_eq!((order[0].as_str(), order[3].as_str()), ("build", "deploy"), "{order:?}");

        // Tasks from a pipe are stored as they come, so they cannot wait for each other.
        let mut piped = bench.program(["submit", "--from", "/dev/stdin"]);
        let mut piped = piped.stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        piped.stdin.take().unwrap().write_all(graph.join("\n").as_bytes()).unwrap();
        let output = piped.wait_with_output().unwrap();
        let said = String::from_utf8(output.stderr).unwrap();
        assert_eq!(said.matches("stored at the same time").count(), 3, "{said}");
        assert_eq!(bench.runs().len(), 5);
    });
}

#[test]
fn a_retry_of_many_submits_each_task_once_and_in_its_order() {
    on_engines(|bench| {
        let first = submit(bench, "first", &[], "[ -e mended ]");
        let second = submit(bench, "second", &[], "[ -e mended ]");
        // The same task can be named twice.
        let after = ["--after-task", "first", "--after-task", "second", "--after-end", &first];
        let both = submit(bench, "both", &after, "echo both >>order");
        let _worker = bench.worker(&["--tick", "1h"]).ready();
        bench.until_status(&first, "failed");
        bench.until_status(&second, "failed");
        bench.until_status(&both, "cancelled");

        std::fs::write(bench.file("mended"), "").unwrap();
        printed(bench, &["retry", "--status", "cancelled", "--status", "failed"]);
        let again =
            format!("SELECT id AS value FROM schedule_runs WHERE chain_parent_id = '{both}'");
        let [again] = &bench.texts(&again)[..] else { panic!("it was not submitted once") };
        bench.until_status(again, "completed");
        assert_eq!(bench.lines("order"), ["both"]);
        assert_eq!(bench.runs().len(), 6);
        bench.assert_consistent();
    });
}

#[test]
fn a_retry_comes_in_time_for_those_that_were_not_cancelled_yet() {
    on_engines(|bench| {
        let build = submit(bench, "build", &[], "true");
        let test = submit(bench, "test", &["--after-task", "build"], "true");
        // Without a worker, nobody cancels the test.
        let what_if = printed(bench, &["why", "--what-if", "agent", "--after-task", "test"]);
        assert!(what_if.contains("waiting for dependency test, which is waiting"), "{what_if}");
        printed(bench, &["cancel", "build"]);
        let list = printed(bench, &["list"]);
        assert!(list.contains("waiting for a worker") && !list.contains("1970"), "{list}");
        printed(bench, &["retry", &build]);
        let _worker = bench.worker(&["--tick", "1h"]);
        bench.until_status(&test, "completed");
        assert_eq!(bench.runs().len(), 3);
        bench.assert_consistent();
    });
}

#[test]
fn a_retry_leaves_out_what_lacks_its_variables() {
    on_engines(|bench| {
        let build = submit(bench, "build", &[], "[ -e mended ]");
        let secret =
            submit(bench, "secret", &["--after-task", "build", "--env", "TOKEN=1"], "true");
        let both =
            submit(bench, "both", &["--after-task", "build", "--after-end", "secret"], "true");
        let _worker = bench.worker(&["--tick", "1h"]).ready();
        bench.until_status(&build, "failed");
        bench.until_status(&secret, "cancelled");
        bench.until_status(&both, "cancelled");
        std::fs::write(bench.file("mended"), "").unwrap();
        let output = bench.program(["retry", "build"]).output().unwrap();
        let said = String::from_utf8(output.stderr).unwrap();
        assert!(
            output.status.code() == Some(1) && said.contains("not retried: secret: "),
            "{said}"
        );
        let parents = "SELECT chain_parent_id AS value FROM schedule_runs WHERE chain_parent_id IS NOT NULL \
                       AND status = 'completed'";
        until(|| {
            let mut parents = bench.texts(parents);
            parents.sort();
            let mut expected = [build.clone(), both.clone()];
            expected.sort();
            check(parents == expected, format!("{parents:?}"))
        });
        assert_eq!(bench.runs().len(), 5);
    });
}

#[test]
fn a_repeated_submit_finds_its_task_although_the_other_one_has_failed() {
    on_engines(|bench| {
        submit(bench, "build", &[], "false");
        let test = || submit(bench, "test", &["--after-task", "build", "--key", "k"], "true");
        let id = test();
        bench.work(&["--until-empty"]);
        assert_eq!(bench.run(&id).status, "cancelled");
        assert_eq!(test(), id);
    });
}
