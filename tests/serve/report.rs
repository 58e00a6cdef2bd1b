//! The report on the command line, over HTTP and as a page.

use std::fs;
use std::process::Command;

use serde_json::{Value, json};
use testkit::bench::{Bench, on_engines, on_sqlite};
use testkit::polling::{check, until};
use testkit::replay::{self, ANSWER};

use crate::serve::client::Server;

fn printed(bench: &Bench, words: &[&str]) -> String {
    let mut program = replay::program(bench, words);
    let output = program.env("COLUMNS", "200").output().unwrap();
    assert!(output.status.success(), "{words:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn report(bench: &Bench) -> Value {
    serde_json::from_str(&printed(bench, &["report", "--json"])).unwrap()
}

fn work(bench: &Bench) {
    printed(bench, &["worker", "--until-empty", "-j", "4", "--allow-command", "claude"]);
}

#[track_caller]
fn named<'a>(tasks: &'a Value, name: &str) -> &'a Value {
    let found = tasks.as_array().unwrap().iter().find(|task| task["name"] == name);
    found.unwrap_or_else(|| panic!("no {name} in {tasks}"))
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no {part:?} in:\n{text}");
    }
}

fn now(bench: &Bench) -> &'static str {
    if bench.engine() == "postgres" { "extract(epoch FROM now())" } else { "unixepoch()" }
}

#[test]
fn each_outcome_has_its_section_and_its_reason() {
    on_engines(|bench| {
        let submit = |options: &[&str], script| bench.submit_script(options, script);
        let check = "echo first >&2; echo 2 tests fail; exit 1";
        submit(&["--name", "checked", "--check", "true"], "true");
        submit(
            &["--name", "unmet", "--check", check, "--max-failures", "2", "--backoff", "10ms"],
            "true",
        );
        let bad = submit(&["--name", "bad"], "echo 'TOKEN=hunter2 <b>' >&2; exit 3");
        submit(&["--name", "dependent", "--after-task", "bad"], "true");
        submit(&["--name", "slow", "--timeout", "100ms"], "sleep 600");
        submit(&["--name", "flaky"], "[ -e again ] || { touch again; exit 1; }");
        submit(&["--name", "unwanted"], "true");
        printed(bench, &["cancel", "unwanted"]);
        work(bench);
        printed(bench, &["retry", "flaky"]);
        work(bench);

        let report = report(bench);
        let counts = json!({
            "done": 2, "attention": 4, "cancelled": 1, "superseded": 1, "running": 0, "waiting": 0, "kept_worktrees": 0, "merged": 0, "still_open": 0
        });
        assert_eq!(report["counts"], counts, "{report}");
        assert_eq!(named(&report["done"], "checked")["check"], "passed");
        assert!(named(&report["done"], "flaky")["retry_of"].is_string());
        let unmet = named(&report["attention"], "unmet");
        assert_eq!(
            unmet["reason"],
            "check failed after 2 attempts: \"echo first >&2; echo 2 tests fail; exit 1\" ended with exit code 1"
        );
        assert_eq!(
            (&unmet["check"], &unmet["output"]),
            (&json!("failed"), &json!(["first", "2 tests fail"]))
        );
        assert_eq!(
            named(&report["attention"], "bad")["reason"],
            "failed: exit code 3: TOKEN=*** <b>"
        );
        assert_has(named(&report["attention"], "slow")["reason"].as_str().unwrap(), &["timed out"]);
        assert_has(
            named(&report["attention"], "dependent")["reason"].as_str().unwrap(),
            &["cancelled", "failed"],
        );
        assert!(!report.to_string().contains("hunter2"), "{report}");

        let text = printed(bench, &["report"]);
        assert_has(
            &text,
            &["2 done, 4 need you, 1 cancelled\n\nNEEDS YOU\n", "│ first", "✓ flaky"],
        );
        assert!(!text.contains('\u{1b}'), "a pipe gets no colours");
        assert_has(&printed(bench, &["report", "--markdown"]), &["## Needs you", r"\<b\>"]);
        assert_has(&printed(bench, &["report", "--since", "0s"]), &["no tasks ended"]);

        let server = Server::start(bench, &["--no-worker"]);
        assert_eq!(server.get("/report?since=1h")["attention"], report["attention"]);
        let page = server.ask("GET", "/report", "").body;
        assert_has(
            &page,
            &[&format!("href=\"/tasks/{bad}\""), "TOKEN=*** &lt;b&gt;", "2 tests fail"],
        );
        for path in ["/api/v1/report?since=soon", "/report?since=in+1h"] {
            let refused = server.ask("GET", path, "");
            assert!(refused.status == 400 && refused.body.contains("12h"), "{refused:?}");
        }
    });
}

#[test]
fn agents_have_answers_and_costs_and_a_reply_settles_a_warning() {
    on_engines(|bench| {
        replay::plan(bench, &["denied", "work", "401"]);
        printed(
            bench,
            &["agent", "claude", "--name", "fix", "--allow-command", "claude", "Fix it"],
        );
        work(bench);
        let first = report(bench);
        let denied = named(&first["attention"], "fix");
        let calls = r#"denied: Write `a.txt`, Bash `python3 -c "open(\"b.txt\",\"w\")"`; "#;
        assert!(denied["reason"].as_str().unwrap().starts_with(calls), "{denied}");
        assert_eq!(denied["denied_tools"], json!(["Write", "Bash"]));
        assert_has(first["headline"].as_str().unwrap(), &[": 1 needs you · $0.018"]);

        printed(bench, &["reply", "fix", "--allow-command", "claude", "Do without"]);
        work(bench);
        let second = report(bench);
        assert_eq!(
            (&second["attention"], &second["counts"]["superseded"]),
            (&json!([]), &json!(1))
        );
        let reply = named(&second["done"], "fix");
        assert_eq!((&reply["answer"], &reply["reply_to"]), (&json!(ANSWER), &denied["id"]));

        printed(bench, &["clean"]);
        assert_eq!(report(bench)["cost"], second["cost"], "removed tasks keep their cost");

        printed(bench, &["agent", "claude", "--allow-command", "claude", "Again"]);
        work(bench);
        assert_has(
            &printed(bench, &["report"]),
            &["! limit claude", "`leasehold limit open claude`", "NOT FINISHED"],
        );
    });
}

#[test]
fn the_reason_of_an_agent_is_the_last_line_of_its_check() {
    on_sqlite(|bench| {
        let checks = [("loud", "echo 2 tests fail; exit 1"), ("silent", "true; exit 5")];
        for (name, check) in checks {
            let options = ["--name", name, "--check", check, "--max-failures", "1"];
            printed(
                bench,
                &[&["agent", "claude", "--allow-command", "claude", "Fix it"], &options[..]]
                    .concat(),
            );
        }
        work(bench);
        let tasks = &report(bench)["attention"];
        assert_eq!(named(tasks, "loud")["reason"], "check failed: 2 tests fail");
        assert_eq!(
            named(tasks, "silent")["reason"],
            "check failed: \"true; exit 5\" ended with exit code 5"
        );
        assert_eq!(named(tasks, "silent")["output"], json!([]));
    });
}

#[test]
fn branches_and_kept_worktrees_are_named() {
    on_sqlite(|bench| {
        let repository = bench.file("repository");
        fs::create_dir(&repository).unwrap();
        let init = "git init -q && echo data >.gitignore && git add . && git -c user.name=a -c user.email=a@b commit -qm a";
        let mut shell = Command::new("sh");
        shell.args(["-c", init]).env("GIT_CONFIG_GLOBAL", "/dev/null").current_dir(&repository);
        assert!(shell.status().unwrap().success());
        for (name, script) in [("edit", "seq 3 >a"), ("idle", "true"), ("kept", "seq 9000 >data")] {
            bench.submit_script(
                &["--worktree", "--cwd", repository.to_str().unwrap(), "--name", name],
                script,
            );
        }
        work(bench);
        let report = report(bench);
        let kept = &report["kept_worktrees"][0];
        assert!(kept["bytes"].as_u64() > Some(40_000), "{report}");
        let path = kept["path"].as_str().unwrap();
        let parts = [
            "1 ready, 2 done, 1 needs you",
            "leasehold/edit  +3 −0",
            "no changes",
            path,
            "KiB",
            "--worktrees`",
        ];
        assert_has(&printed(bench, &["report"]), &parts);
        let server = Server::start(bench, &["--no-worker"]);
        for overview in [printed(bench, &[]), server.ask("GET", "/", "").body] {
            assert_has(&overview, &["leasehold/edit +3 −0", "no changes"]);
        }
    });
}

#[test]
fn a_large_batch_is_counted_exactly_and_hides_no_agent() {
    on_engines(|bench| {
        printed(
            bench,
            &["agent", "claude", "--name", "fix", "--allow-command", "claude", "Fix it"],
        );
        work(bench);
        // More than the overview counts.
        for (status, count) in [("completed", 10_100), ("failed", 70), ("queued", 10_100)] {
            bench.place.raw().run(&format!(
                "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {count})
                 INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, fired_at, created_at,
                   updated_at, queued_at, execution_target, required_capabilities)
                 SELECT i || '-{status}', '{{}}', 'agent', '{{}}', '{status}', 1, i, {} + 1, i, 'host', '[]' FROM n",
                now(bench)
            ));
        }
        let text = printed(bench, &["report"]);
        let headline = "10101 done, 71 need you, 10100 waiting";
        let blocked = "cannot start: no worker is running";
        assert_has(&text, &[headline, blocked, "✓ fix", "and 20 more tasks", "and 10051 more"]);
        assert!(text.lines().count() < 250, "{text}");
    });
}

#[test]
fn missed_runs_are_in_the_report_and_both_overviews() {
    on_engines(|bench| {
        let hour = (jiff::Timestamp::now().as_second() / 3600 - 6) * 3600;
        let cron = format!("0 {} * * *", hour / 3600 % 24);
        for name in ["late", "newer"] {
            printed(bench, &["schedule", "add", name, &cron, "--zone", "UTC", "--", "true"]);
        }
        bench.place.raw().run(&format!(
            "UPDATE leasehold_schedules SET next_at = {hour};
             UPDATE leasehold_schedules SET catch_up = 86400, task = '{{}}' WHERE name = 'newer'"
        ));
        let server = Server::start(bench, &["--no-worker"]);
        let everywhere = |reason: &str| {
            let pages = ["/", "/report"].map(|path| server.ask("GET", path, "").body);
            let commands =
                [&[][..], &["report"], &["schedule", "list"]].map(|words| printed(bench, words));
            for text in pages.iter().chain(&commands) {
                assert_has(text, &["missed", reason]);
                assert!(!text.contains("Nothing needs"), "{text}");
            }
        };
        everywhere("no worker is running");

        let _worker = bench.worker(&[]).ready();
        let causes = || {
            let missed = report(bench)["missed_runs"].clone();
            json!([missed[0]["cause"], missed[0]["count"], missed[1]["cause"], missed[2]])
        };
        let expected = json!(["no_worker", 1, "not_submitted", null]);
        until(|| check(causes() == expected, causes().to_string()));
        everywhere("no worker was running");
        // A worker of an earlier release stores only the note.
        bench.place.raw().run("DELETE FROM leasehold_missed_runs");
        assert_eq!(causes(), expected);
    });
}

#[test]
fn tasks_that_the_running_worker_cannot_start_need_attention() {
    on_sqlite(|bench| {
        let _worker = bench.worker(&[]).ready();
        bench.submit_script(&["--name", "render", "--needs", "blender"], "true");
        bench.submit_script(&["--name", "later", "--after", "1h"], "true");
        let report = report(bench);
        assert_has(report["headline"].as_str().unwrap(), &["1 needs you, 2 waiting"]);
        assert_has(report["blocked"][0]["reason"].as_str().unwrap(), &["blender"]);
    });
}

#[test]
fn a_missing_store_has_an_empty_report_and_is_not_created() {
    on_sqlite(|bench| {
        let missing = bench.file("missing.db");
        let mut program = bench.program(["report", "--json", "--store"]);
        let output = program.arg(format!("sqlite:{}", missing.display())).output().unwrap();
        assert!(output.status.success() && !missing.exists(), "{output:?}");
        assert_has(&String::from_utf8_lossy(&output.stderr), &["no tasks yet in"]);
        assert_eq!(serde_json::from_slice::<Value>(&output.stdout).unwrap()["done"], json!([]));
    });
}

#[test]
fn a_store_of_lionagi_is_reported_on_without_a_change() {
    on_sqlite(|bench| {
        let original = include_bytes!("../store/fixtures/studio_state.db");
        fs::write(bench.file("state.db"), original).unwrap();
        let store = format!("sqlite:{}", bench.file("state.db").display());
        let read = |words: &[&str]| -> Value {
            serde_json::from_str(&printed(bench, &[words, &["--json", "--store", &store]].concat()))
                .unwrap()
        };
        let completed = read(&["list", "--status", "completed"]).as_array().unwrap().len();
        assert!(completed > 0);
        assert_eq!(read(&["report", "--since", "@0"])["counts"]["done"], completed);
        assert_has(&printed(bench, &["--store", &store]), &["\n○ "]);
        assert!(fs::read(bench.file("state.db")).unwrap() == original);
    });
}
