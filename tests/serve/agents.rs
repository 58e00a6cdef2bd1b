//! Coding agents over HTTP: what the operator allows, results, transcripts and replies.

use serde_json::{Value, json};
use testkit::bench::{Bench, on_engines, on_sqlite};
use testkit::replay::{ANSWER, call, plan, program};

use crate::agents::support::{assert_has, run, work};
use crate::serve::client::{Answer, Server};

fn server(bench: &Bench, options: &[&str]) -> Server {
    let words = ["serve", "--listen", "127.0.0.1:0", "--client-agents", "claude"];
    Server::of(bench, program(bench, &[&words, options].concat()))
}

fn post(server: &Server, path: &str, body: Value) -> Answer {
    server.ask("POST", &format!("/api/v1{path}"), &body.to_string())
}

#[track_caller]
fn assert_names(answer: Answer, setting: &str) {
    assert!(answer.with(403)["detail"].as_str().unwrap().contains(setting), "{answer:?}");
}

#[test]
fn the_operator_must_allow_the_kind_the_access_level_and_each_flag() {
    on_sqlite(|bench| {
        let server = server(
            bench,
            &["--no-worker", "--client-access", "edit", "--client-flags", "--max-turns"],
        );
        for (field, value, setting) in [
            ("agent", json!("codex"), "worker.client_agents"),
            ("network", json!(true), "worker.client_network"),
            ("access", json!("full"), "worker.client_access"),
            ("flags", json!(["--max-turns", "--settings=x"]), "worker.client_flags"),
            ("flags", json!(["--max-turns=3", "mcp"]), "worker.client_flags"),
        ] {
            let mut task = json!({ "agent": "claude", "prompt": "hi" });
            task[field] = value;
            assert_names(post(&server, "/tasks/batch", json!({ "tasks": [task] })), setting);
            assert_names(
                post(&server, "/schedules", json!({ "name": "s", "cron": "@daily", "task": task })),
                setting,
            );
            assert_names(post(&server, "/tasks", task), setting);
        }
        assert_names(post(&server, "/tasks", json!({ "command": ["claude"] })), "worker.allow");
        let unknown = json!({ "agent": "opencode", "prompt": "hi" });
        let problem = post(&server, "/tasks", unknown).with(400);
        assert!(problem["detail"].to_string().contains("runs as a command"), "{problem}");
        assert_eq!(bench.runs(), []);

        assert!(
            program(bench, &["agent", "claude", "hi", "-n", "t", "--access", "full"])
                .output()
                .unwrap()
                .status
                .success()
        );
        assert_names(
            post(&server, "/tasks/t/reply", json!({ "text": "more" })),
            "worker.client_access",
        );
        assert_names(
            server.ask("PATCH", "/api/v1/tasks/t", r#"{"cwd": "/"}"#),
            "worker.client_access",
        );
        assert_names(
            post(&server, "/tasks/t/reply", json!({ "text": "more", "env": { "PATH": "." } })),
            "worker.client_env",
        );
        assert!(
            program(bench, &["agent", "claude", "hi", "-n", "own"])
                .output()
                .unwrap()
                .status
                .success()
        );
        for (field, setting) in [("check", "worker.allow"), ("network", "worker.client_network")] {
            assert_names(
                post(&server, "/tasks/own/reply", json!({ "text": "more", field: "evil" })),
                setting,
            );
        }
        let token = format!("authorization: Bearer {}\r\n", server.token("submit"));
        assert_names(
            server.ask_with("POST", "/api/v1/tasks/t/reply", &token, r#"{"text": "more"}"#),
            "operate",
        );
    });
}

#[test]
fn a_client_gets_the_answer_and_the_transcript_and_replies() {
    on_engines(|bench| {
        plan(bench, &["work", "resumed"]);
        let server = server(bench, &["--client-access", "edit", "--client-flags", "--max-turns"]);
        post(&server, "/tasks", json!({ "agent": "claude", "prompt": "hi", "name": "t", "cwd": bench.file(""), "flags": ["--max-turns", "3"] })).with(201);
        assert_eq!(server.ended("t")["answer"], ANSWER);
        assert!(call(bench, 1).contains("acceptEdits") && call(bench, 1).contains("--max-turns 3"));

        let text = |part: &Value| part["pieces"][0]["text"].as_str().unwrap_or_default().to_owned();
        assert!(text(&server.get("/tasks/t/log")).starts_with("{\"type\""));
        assert_eq!(
            text(&server.get("/tasks/t/log?transcript=true&search=write")),
            "● Write a.txt\n"
        );
        let whole = text(&server.get("/tasks/t/log?transcript=true"));
        assert!(
            whole.starts_with("● Write a.txt\n") && whole.trim_end().ends_with(ANSWER),
            "{whole}"
        );
        for bytes in [1, 700] {
            let (mut part, mut joined) = (json!({ "next": "1/0.0.0" }), String::new());
            while part["has_ended"] != true {
                let from = part["next"].as_str().unwrap();
                part =
                    server.get(&format!("/tasks/t/log?transcript=true&bytes={bytes}&from={from}"));
                joined += &text(&part);
            }
            assert_eq!(joined, whole);
        }

        post(&server, "/tasks/t/reply", json!({ "text": "more" })).with(201);
        assert_eq!(server.ended("t")["cost_usd"], 0.006);
        assert!(call(bench, 2).contains("--resume 894c") && call(bench, 2).ends_with("-- more"));
    });
}

#[test]
fn a_remote_change_of_the_command_drops_the_environment() {
    on_sqlite(|bench| {
        let server = server(bench, &[]);
        for (command, seen) in [(json!(null), "secret"), (json!("echo $MY_KEY >seen"), "")] {
            let mut add = bench.program(["add", "-n", "t", "--after", "1h", "echo $MY_KEY >seen"]);
            assert!(add.env("MY_KEY", "secret").output().unwrap().status.success());
            server
                .ask(
                    "PATCH",
                    "/api/v1/tasks/t",
                    &json!({ "command": command, "after": "0s" }).to_string(),
                )
                .with(200);
            server.ended("t");
            assert_eq!(bench.lines("seen"), [seen]);
        }
    });
}

/// Posts a task by each route that creates tasks.
fn post_everywhere(server: &Server, task: Value) -> [Answer; 4] {
    let mut batch = task.clone();
    batch["each"] = json!({ "n": [1] });
    [
        post(server, "/tasks/batch", json!({ "tasks": [task] })),
        post(server, "/schedules", json!({ "name": "s", "cron": "@daily", "task": task })),
        post(server, "/batches", batch),
        post(server, "/tasks", task),
    ]
}

#[test]
fn the_highest_access_level_holds_however_the_agent_is_described() {
    on_sqlite(|bench| {
        let server = server(bench, &["--no-worker", "--client-access", "read"]);
        let args = json!({ "prompt": "{n}" });
        let flow = json!({ "action_kind": "workflow", "args": { "steps": [{ "kind": "claude", "args": args }] } });
        for answer in post_everywhere(&server, flow) {
            assert_names(answer, "worker.client_access");
        }
        for answer in post_everywhere(&server, json!({ "action_kind": "claude", "args": args })) {
            answer.with(201);
        }
        post(&server, "/schedules/s/run", json!({})).with(201);
        run(bench, &["submit", "claude", "--name", "t", "--arg", "prompt=hi"]);
        let own = server.get("/tasks/t")["id"].as_str().unwrap().to_owned();
        post(&server, "/tasks/t/reply", json!({ "text": "more" })).with(201);
        server.ask("PATCH", &format!("/api/v1/tasks/{own}"), r#"{"prompt": "other"}"#).with(200);
        work(bench, &[]);
        for number in 1..=6 {
            assert_has(call(bench, number), "dontAsk");
        }
    });
}

#[test]
fn a_reply_needs_permission_for_the_check_that_it_inherits() {
    on_sqlite(|bench| {
        let words =
            "serve --listen 127.0.0.1:0 --no-worker --client-agents claude --client-access edit";
        let mut serve = program(bench, &words.split(' ').collect::<Vec<_>>());
        serve.env("LEASEHOLD_ALLOW_COMMANDS", "true");
        let server = Server::of(bench, serve);
        run(bench, &["agent", "claude", "hi", "-n", "t", "--check", "id"]);
        assert_names(post(&server, "/tasks/t/reply", json!({ "text": "more" })), "worker.allow");
        post(&server, "/tasks/t/reply", json!({ "text": "more", "check": ["true"] })).with(201);
    });
}

#[test]
fn an_editing_agent_needs_a_directory() {
    on_sqlite(|bench| {
        let server = server(bench, &["--no-worker", "--client-access", "full"]);
        for task in [
            json!({ "agent": "claude", "prompt": "{n}" }),
            json!({ "action_kind": "claude", "args": { "prompt": "{n}" } }),
        ] {
            for answer in post_everywhere(&server, task) {
                assert_has(answer.with(400).to_string(), "needs a directory");
            }
        }
        post(
            &server,
            "/tasks",
            json!({ "agent": "claude", "prompt": "hi", "name": "t", "access": "read" }),
        )
        .with(201);
        server.ask("PATCH", "/api/v1/tasks/t", r#"{"access": "edit"}"#).with(400);
    });
}
