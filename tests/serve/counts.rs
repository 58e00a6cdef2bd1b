//! Each count is the length of the list behind it, and all interfaces describe a task alike.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use testkit::bench::{Bench, on_engines};

use crate::serve::client::Server;

fn printed(bench: &Bench, words: &[&str]) -> String {
    let output = bench.program(words).env("COLUMNS", "80").output().unwrap();
    assert!(output.status.success(), "{words:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// Inserts the tasks `NAME.1` to `NAME.COUNT`, whose last change was `age` seconds ago. Their ids are `id-NAME-N`.
fn insert(bench: &Bench, name: &str, count: u32, status: &str, age: u32) {
    let now =
        if bench.engine() == "postgres" { "extract(epoch FROM now())" } else { "unixepoch()" };
    let numbers = format!(
        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {count})"
    );
    bench.place.raw().run(&format!(
        "{numbers} INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, fired_at, created_at,
           updated_at, queued_at, execution_target, required_capabilities)
         SELECT 'id-{name}-' || i, '{{}}', 'agent', '{{}}', '{status}', 1, i, {now} - {age}, i, 'host', '[\"limit:gpu\"]' FROM n;
         {numbers} INSERT INTO leasehold_tasks (task_id, name, named_at) SELECT 'id-{name}-' || i, '{name}.' || i, i FROM n"
    ));
}

fn page(server: &Server, path: &str) -> String {
    let answer = server.ask("GET", path, "");
    assert_eq!(answer.status, 200, "{path}: {answer:?}");
    answer.body.replace("&amp;", "&").replace("&quot;", "\"")
}

/// Follows the links to the next page, and returns the ids of all rows.
fn rows(server: &Server, path: &str) -> BTreeSet<String> {
    let (mut ids, mut next) = (BTreeSet::new(), Some(path.to_owned()));
    while let Some(path) = next {
        let page = page(server, &path);
        let value = |rest: &str| rest.split('"').next().unwrap().to_owned();
        for id in page.split("class=\"what\"><a href=\"/tasks/").skip(1).map(value) {
            assert!(ids.insert(id), "{path} repeats a task");
        }
        next = page.split("rel=\"next\" href=\"").nth(1).map(value);
    }
    ids
}

#[test]
fn each_count_is_the_length_of_its_list() {
    on_engines(|bench| {
        for (name, count, status, age) in [
            ("queued", 52, "queued", 10),
            ("delayed", 49, "waiting_dependency", 10),
            ("backoff", 2, "retry_wait", 10),
            ("busy", 1, "running", 10),
            ("dead", 2, "running", 10),
            ("good", 6, "completed", 10),
            ("bad", 8, "failed", 100),
            ("slow", 1, "timed_out", 200),
            ("old", 3, "failed", 90_000),
        ] {
            insert(bench, name, count, status, age);
        }
        bench.place.raw().run(
            "UPDATE schedule_runs SET chain_parent_id = 'id-bad-8' WHERE id = 'id-good-1';
             UPDATE schedule_runs SET status_reason_summary = 'exit code 0, but denied: Bash' WHERE id = 'id-good-2';
             UPDATE schedule_runs SET leased_by = 'gone', lease_expires_at = 1 WHERE id LIKE 'id-dead-%';
             INSERT INTO workers (worker_id, last_heartbeat_at) VALUES ('gone', 1);
             INSERT INTO leasehold_workers (worker_id) VALUES ('gone');
             INSERT INTO leasehold_limits (name, slots) VALUES ('gpu', 1)",
        );
        let server = Server::start(bench, &["--no-worker"]);
        let now = page(&server, "/");
        for (group, count, link) in [
            ("running", 1, "1 running"),
            ("interrupted", 2, "2 interrupted"),
            ("waiting", 103, "103 waiting"),
            ("ended", 15, "15 ended in 24 h"),
            ("failed", 8, "8 failed"),
            ("attention", 1, "1 with a warning"),
        ] {
            let path = format!("/tasks?group={group}");
            assert!(now.contains(&format!("href=\"{path}\">{link}")), "{group}: {now}");
            assert!(page(&server, &path).contains(&format!(">{count} task")), "{group}");
            let listed = printed(bench, &["list", "--group", group, "--limit", "500", "--json"]);
            let listed: Vec<Value> = serde_json::from_str(&listed).unwrap();
            let ids: BTreeSet<String> =
                listed.iter().map(|task| task["id"].as_str().unwrap().to_owned()).collect();
            assert_eq!((ids.len(), &ids), (count, &rows(&server, &path)), "{group}");
            assert_eq!(ids.contains("id-bad-8"), group == "ended", "it was retried");
        }
        assert!(now.contains("href=\"/tasks?group=waiting\">and 29 more"), "{now}");

        // Whether the old failures count depends on the time of day.
        let link = now.split("class=\"bad\" href=\"/report\">").nth(1).unwrap();
        let attention = link.split('<').next().unwrap();
        assert!(["10 need you", "13 need you"].contains(&attention), "{attention}");
        let report = page(&server, "/report");
        let counts = format!("{attention}, 1 running, 2 interrupted, 103 waiting");
        assert!(report.contains(&counts), "{report}");

        let overview = printed(bench, &[]);
        for line in [
            "1 running · 2 interrupted · 103 waiting · 15 ended in 24 h, 8 failed",
            "… and 29 more waiting: see `leasehold list --group waiting`",
        ] {
            assert!(overview.lines().any(|shown| shown == line), "{overview}\nlacks {line}");
        }
        let metrics = page(&server, "/metrics");
        for sample in [
            "running_tasks 1",
            "interrupted_tasks 2",
            "failed_tasks 8",
            "waiting_tasks{status=\"waiting_dependency\"} 49",
            "limit_waiting_tasks{limit=\"gpu\"} 103",
        ] {
            assert!(
                metrics.contains(&format!("\nleasehold_{sample}\n")),
                "{metrics}\nlacks {sample}"
            );
        }
    });
}

#[test]
fn a_search_covers_the_whole_store_and_has_no_wildcards() {
    on_engines(|bench| {
        for (name, count) in [("a&b", 100), ("50%", 2), ("x_y!", 2), ("xzy", 1), ("Übung", 2)] {
            insert(bench, name, count, "completed", 10);
        }
        // All of these are newer than some matches.
        insert(bench, "filler", 1100, "completed", 5);
        let server = Server::start(bench, &["--no-worker"]);
        for (text, count) in [
            ("A%26B", 100),
            ("%25", 2),
            ("x_y", 2),
            ("!", 2),
            ("%C3%BCBUNG", 2),
            ("%C3%9Cb", 2),
            ("id-50", 2),
            // One task has exactly this name.
            ("a%26b.1", 12),
            ("%5C", 0),
            ("%27", 0),
            ("%00", 0),
        ] {
            assert_eq!(rows(&server, &format!("/tasks?find={text}")).len(), count, "{text}");
        }
        let first = page(&server, "/tasks?find=a%26b");
        assert!(first.contains("100 tasks match \"a&b\", 50 on this page"), "{first}");
        assert!(page(&server, "/tasks?find=checkout").contains("No task matches \"checkout\""));
        let only = server.ask("GET", "/tasks?find=xzy.1", "");
        assert_eq!(only.header("location"), Some("/tasks/id-xzy-1"));
    });
}

#[test]
fn show_list_and_the_api_describe_a_task_alike() {
    on_engines(|bench| {
        let first = bench.submit_script(&["--name", "first"], "true");
        let hook = "https://example.com/hunter2";
        let options = ["--name", "second", "--after-task", "first", "--notify", hook];
        let id = bench.submit_script(&options, "TOKEN=hunter3 make");
        bench.place.raw().run(&format!(
            "INSERT INTO leasehold_attempts (task_id, attempt, owner, ended_at, ended_by, input_tokens, output_tokens, cost_usd)
             VALUES ('{id}', 1, 'w', 1, 'task', 10, 1, 0.25), ('{id}', 2, 'w', 2, 'task', 20, 2, 0.5)"
        ));
        let server = Server::start(bench, &["--no-worker"]);
        let json =
            |verb| serde_json::from_str::<Value>(&printed(bench, &[verb, "second", "--json"]));
        let (shown, listed) = (json("show").unwrap(), json("list").unwrap());
        let served = server.get("/tasks/second");
        assert_eq!(
            json!([served["name"], served["cost_usd"], served["after"]]),
            json!(["second", 0.75, [first]])
        );
        for field in ["id", "name", "status", "cost_usd", "input_tokens", "output_tokens"] {
            assert_eq!([&shown[field], &listed[0][field]], [&served[field]; 2], "{field}");
        }
        for field in
            ["command", "settings", "needs", "after", "retries", "retried", "branch", "worktree"]
        {
            assert_eq!(shown[field], served[field], "{field}");
        }
        let text = printed(bench, &["show", "second"]);
        assert!(text.contains(&format!("\nafter: first ({}, queued)\n", &first[..8])), "{text}");
        for text in [text, served.to_string(), page(&server, &format!("/tasks/{id}"))] {
            assert!(text.contains("TOKEN=***") && !text.contains("hunter"), "{text}");
        }
    });
}
