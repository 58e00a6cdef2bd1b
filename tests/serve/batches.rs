//! Batches over HTTP.

use serde_json::{Value, json};
use testkit::bench::{on_engines, on_sqlite};
use testkit::replay::program;

use crate::serve::client::{Answer, Server};
use crate::worker::support::done;
use crate::worker::sweeps::{head, repository};

fn post(server: &Server, path: &str, body: impl ToString) -> Answer {
    server.ask("POST", &format!("/api/v1{path}"), &body.to_string())
}

fn names(page: &Value) -> Vec<&str> {
    page["tasks"].as_array().unwrap().iter().map(|task| task["name"].as_str().unwrap()).collect()
}

fn numbers(count: u32) -> Vec<u32> {
    (1..=count).collect()
}

#[test]
fn a_grid_keeps_its_order_and_its_values_stay_text() {
    on_engines(|bench| {
        let server = Server::start(bench, &[]);
        let body = r#"{"name": "grid", "command": "printf '%s|%s' {z} \"{a}\"", "max_parallel": 2,
            "each": {"z": [1e-3, "007"], "a": [0.10, "it's $(x) y", true]}}"#;
        let batch = post(&server, "/batches", body).with(201);
        assert_eq!((&batch["columns"], &batch["max_parallel"]), (&json!(["z", "a"]), &json!(2)));
        let after = json!({ "command": ["true"], "after_task": "grid", "name": "last" });
        post(&server, "/tasks", after).with(201);
        assert_eq!(server.ended("last")["status"], "completed");

        let ended = server.ended("grid");
        assert_eq!((&ended["is_batch"], &ended["id"]), (&json!(true), &batch["id"]));
        assert_eq!((&ended["counts"]["completed"], &ended["progress"]), (&json!(6), &json!("6/6")));
        assert_eq!(server.get("/batches")[0]["id"], batch["id"]);
        assert_eq!(server.get("/batches/grid?wait=1")["status"], "completed");
        for (number, output) in [(1, "1e-3|0.10"), (2, "1e-3|it's $(x) y"), (6, "007|true")] {
            let path = format!("/api/v1/tasks/grid.{number}/log/raw");
            assert_eq!(server.ask("GET", &path, "").body, output);
        }

        let first = server.get("/batches/grid/tasks?limit=3");
        assert_eq!(names(&first), ["grid.1", "grid.2", "grid.3"]);
        let next = first["next"].as_str().unwrap();
        let second = server.get(&format!("/tasks?batch=grid&limit=3&cursor={next}"));
        assert_eq!(names(&second), ["grid.4", "grid.5", "grid.6"]);
        assert_eq!(second["next"], Value::Null);
        let place = json!({ "id": batch["id"], "name": "grid", "number": 4, "parameters": { "z": "007", "a": "0.10" },
            "changed": null, "results_inferred": false, "earlier": null, "code": null, "removed": false,
            "provenance": { "commit": null, "changes": null, "program": done(bench, "which printf").trim(), "gpus": [] } });
        assert_eq!(second["tasks"][0]["batch"], place);
        assert_eq!(server.get("/tasks/grid.4")["batch"], place);
        assert_eq!(server.get("/tasks/last")["batch"], Value::Null);
    });
}

#[test]
fn a_retry_runs_the_failures_again() {
    on_engines(|bench| {
        let server = Server::start(bench, &[]);
        let dir = bench.place.dir.path();
        let each = json!([{ "file": ".", "dir": dir }, { "dir": dir, "file": "fixed" }]);
        let body =
            json!({ "name": "rows", "command": "test -e {file}", "cwd": "{dir}", "each": each });
        post(&server, "/batches", body).with(201);
        assert_eq!(server.ended("rows")["status"], "failed");
        assert_eq!(names(&server.get("/batches/rows/tasks?status=failed")), ["rows.2"]);
        assert_eq!(post(&server, "/tasks/rows/cancel", "").with(409)["code"], "has_ended");

        std::fs::write(bench.file("fixed"), "").unwrap();
        assert_eq!(post(&server, "/tasks/rows/retry", "").with(201)["affected"], 1);
        assert_eq!(server.ended("rows")["counts"]["completed"], 2);
        assert_eq!(post(&server, "/tasks/rows/retry", "").with(201)["affected"], 0);
        assert_eq!(bench.runs().len(), 3);
    });
}

#[test]
fn the_routes_of_a_task_take_a_batch_or_say_why_not() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--no-worker", "--client-env=A", "--client-env=B"]);
        let keyed = |scope: &str, path: &str, body: &Value| {
            let headers =
                format!("authorization: Bearer {}\r\nidempotency-key: k\r\n", server.token(scope));
            server.ask_with("POST", &format!("/api/v1{path}"), &headers, &body.to_string())
        };
        let body = |count| json!({ "name": "b", "command": ["true", "{n}"], "env": { "A": "1" }, "each": { "n": numbers(count) } });
        assert_eq!(keyed("read", "/batches", &body(3)).with(403)["code"], "scope");
        let id = keyed("submit", "/batches", &body(3)).with(201)["id"].clone();
        assert_eq!(keyed("submit", "/batches", &body(3)).with(201)["id"], id);
        assert_eq!(keyed("submit", "/batches", &body(4)).with(409)["code"], "idempotency_conflict");
        let other = server.submit("true");

        let why = server.get("/tasks/b/why");
        assert_eq!(why[0]["what"], "b is a batch: 3 waiting");
        let blocks = |found: &Value| found["check"] == "worker" && found["blocks"] == true;
        assert!(why.as_array().unwrap().iter().any(blocks), "{why}");
        for (method, path, body) in [
            ("GET", "/log", ""),
            ("GET", "/log/raw", ""),
            ("GET", "/log/live", ""),
            ("GET", "/history", ""),
            ("GET", "/attempts", ""),
            ("GET", "/diff", ""),
            ("POST", "/reply", r#"{"text": "more"}"#),
        ] {
            let problem = server.ask(method, &format!("/api/v1/tasks/b{path}"), body).with(409);
            assert_eq!(problem["code"], "is_batch", "{path}");
        }
        server.ask("GET", "/api/v1/batches/b.1", "").with(404);
        server.ask("GET", "/api/v1/batches/b/tasks?cursor=x", "").with(400);

        for path in ["/tasks/b/cancel", "/batches/b/cancel", "/batches/b/retry"] {
            assert_eq!(keyed("submit", path, &json!({})).with(403)["code"], "scope");
        }
        let cancelled =
            post(&server, &format!("/tasks/{}/cancel", id.as_str().unwrap()), "").with(200);
        assert_eq!(
            (&cancelled["affected"], &cancelled["status"]),
            (&json!(3), &json!("cancelled"))
        );
        assert_eq!(bench.run(&other).status, "queued");

        let retry =
            |env| post(&server, "/tasks/b/retry", json!({ "statuses": ["cancelled"], "env": env }));
        assert_eq!(keyed("operate", "/tasks/b/retry", &json!({})).with(409)["code"], "is_batch");
        assert_eq!(retry(json!({})).with(409)["code"], "variables_removed");
        assert_eq!(retry(json!({ "PATH": "." })).with(403)["code"], "variable_not_allowed");
        assert_eq!(retry(json!({ "A": "1", "B": "1" })).with(400)["code"], "invalid");
        assert_eq!(retry(json!({ "A": "1" })).with(201)["counts"]["waiting"], 3);
    });
}

#[test]
fn each_filled_task_must_be_allowed() {
    on_sqlite(|bench| {
        let options = "serve --listen 127.0.0.1:0 --no-worker --allow-command codex --client-agents claude \
            --client-access edit --client-flags --max-turns";
        let server = Server::of(bench, program(bench, &options.split(' ').collect::<Vec<_>>()));
        let agent = json!({ "agent": "claude", "prompt": "hi", "cwd": "/", "flags": ["--max-turns", "{x}"] });
        let with = |field: &str, value: Value| json!({ "command": ["true"], field: value });
        let program = "command_not_allowlisted";
        for (mut body, values, status, code) in [
            (agent.clone(), ["3", "--settings=x"], 403, "flag_not_allowed"),
            (json!({ "command": ["{x}"] }), ["true", "curl"], 403, program),
            (with("check", json!(["{x}"])), ["true", "curl"], 403, program),
            (with("retry_command", json!(["{x}"])), ["true", "curl"], 403, program),
            (with("cwd", json!("{x}")), ["/", "relative"], 400, "cwd"),
            (json!({ "command": ["{x}"] }), ["true", "codex"], 400, "invalid"),
        ] {
            body["each"] = json!({ "x": values });
            let problem = post(&server, "/batches", &body).with(status);
            assert_eq!(problem["code"], code, "{body}: {problem}");
            assert!(problem["detail"].as_str().unwrap().starts_with("task 2: "), "{problem}");
        }
        for (mut body, code) in [
            (with("env", json!({ "PATH": "{x}" })), "variable_not_allowed"),
            (with("notify", json!("command:curl")), program),
            (json!({ "agent": "gemini", "prompt": "{x}" }), "agent_not_allowed"),
            (json!({ "agent": "claude", "prompt": "{x}", "access": "full" }), "access_not_allowed"),
        ] {
            body["each"] = json!({ "x": ["a"] });
            assert_eq!(post(&server, "/batches", &body).with(403)["code"], code, "{body}");
        }
        assert_eq!(bench.runs(), []);

        let mut body = agent;
        (body["flags"], body["each"]) = (json!(["--{x}"]), json!({ "x": ["max-turns=3"] }));
        body["model"] = json!("model-{index}");
        post(&server, "/batches", body).with(201);
    });
}

#[test]
fn invalid_and_oversized_batches_are_refused() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let (many, long) = (numbers(1000), "x".repeat(100_000));
        let wide: serde_json::Map<_, _> =
            (0..1001).map(|n| (format!("c{n}"), json!([1]))).collect();
        for (argument, each, code, detail) in [
            ("{a}", json!(null), "parameters", "a batch needs each"),
            ("{a}", json!([]), "parameters", "no values"),
            ("{a}", json!({ "a": 1 }), "parameters", r#"each["a"] is invalid"#),
            ("{a}", json!({ "a": [1, null] }), "parameters", r#"each["a"][1] is invalid"#),
            ("{a}", json!([{ "a": 1 }, {}]), "parameters", r#"each[1] lacks the field "a""#),
            ("{a}", json!([{ "a": 1 }, { "a": 1, "b": 2 }]), "parameters", r#"extra field "b""#),
            ("{a}", json!(wide), "parameters", "1001 columns"),
            ("{b}", json!({ "a": [1] }), "unknown_placeholder", "the columns are a, index"),
            ("{a}", json!({ "a": many, "b": many }), "too_large", "at most 100000 tasks"),
            (&long, json!({ "a": many, "b": numbers(100) }), "too_large", "256 MiB"),
            (&"{a}".repeat(3000), json!({ "a": [long] }), "too_large", "256 MiB"),
        ] {
            let body = json!({ "command": ["true", argument], "each": each });
            let problem = post(&server, "/batches", body).with(400);
            assert_eq!(problem["code"], code, "{problem}");
            assert!(problem["detail"].as_str().unwrap().contains(detail), "{problem}");
        }
        let body = json!({ "command": ["true"], "each": { "a": [1] }, "halt_after": 0 });
        assert_eq!(post(&server, "/batches", body).with(400)["cause"], "halt_after");
        let body = json!({ "command": ["true"], "each": { "a": [1] }, "max_paralel": 2 });
        let detail = "unknown field 'max_paralel': did you mean max_parallel?";
        assert_eq!(post(&server, "/batches", body).with(400)["detail"], detail);
        assert_eq!(bench.runs(), []);
    });
}

#[test]
fn a_batch_is_steered_and_ranked() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &[]);
        let patch = |body: Value| server.ask("PATCH", "/api/v1/batches/s", &body.to_string());
        let mut body = json!({ "name": "s", "command": ["true"], "after": "1h", "each": { "n": [2, 3, 1] }, "output_file": "/tmp/{n}" });
        assert_eq!(post(&server, "/batches", &body).with(400)["code"], "output_file");
        body["output_file"] = Value::Null;
        post(&server, "/batches", body).with(201);
        assert_eq!(
            post(&server, "/batches/s/pause", json!({ "reason": "wait" })).with(200)["is_paused"],
            true
        );
        assert_eq!(server.get("/tasks/s.2")["paused"], true);
        patch(json!({ "command": ["id", "{n}"] })).with(403);
        patch(json!({ "output_file": "/tmp/{n}" })).with(400);
        let command = ["sh", "-c", r#"echo "{\"<b>\": $0}""#, "{n}"];
        assert_eq!(patch(json!({ "command": command, "after": "0s" })).with(200)["affected"], 3);
        assert_eq!(post(&server, "/tasks/s/resume", "").with(200)["affected"], 3);
        assert_eq!(server.ended("s")["status"], "completed");
        assert_eq!(post(&server, "/tasks/s.1/pause", "").with(409)["code"], "has_ended");

        let first = server.get("/batches/s/tasks?sort=-%3Cb%3E&limit=2");
        assert_eq!(
            (names(&first), &first["tasks"][0]["results"]),
            (vec!["s.2", "s.1"], &json!({ "<b>": 3 }))
        );
        let rest = server.get(&format!(
            "/tasks?batch=s&sort=-%3Cb%3E&cursor={}",
            first["next"].as_str().unwrap()
        ));
        assert_eq!((names(&rest), &rest["next"]), (vec!["s.3"], &Value::Null));
        let page = server
            .ask(
                "GET",
                &format!(
                    "/batches/{}?sort=%3Cb%3E",
                    server.get("/batches/s")["id"].as_str().unwrap()
                ),
                "",
            )
            .body;
        assert!(
            page.contains("<title>s.2: n = 3, &lt;b&gt; = 3; changed: ")
                && page.contains("sort=-%3Cb%3E"),
            "{page}"
        );
        assert!(page.find(">s.3<") < page.find(">s.1<"), "{page}");
    });
}

#[test]
fn a_sweep_over_http_keeps_its_versions_apart_and_its_results_after_a_prune() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &[]);
        repository(bench);
        let append = |seeds: Value| {
            let script = r#"echo "{\"epochs\": 5, \"acc\": $(cat factor)}" # {seed} {code}"#;
            let each = json!({ "seed": seeds, "code": ["=1"] });
            let batch = json!({ "name": "s", "command": ["sh", "-c", script], "cwd": bench.file(""),
                "each": each, "append": true, "by_value": true, "max_parallel": 2.0 });
            let added = post(&server, "/batches", batch).json()["affected"].take();
            assert_eq!((added, &server.ended("s")["status"]), (json!(1), &json!("completed")));
        };
        append(json!([1]));
        done(bench, "echo 2 >factor");
        append(json!(["1.0", 2]));
        done(bench, "lh prune");

        let versions = [head(bench), head(bench) + "+edits"];
        let mixed = server.get("/batches/s/results?over=seed");
        assert_eq!(mixed["configurations"][0]["code"], json!(versions));
        assert_eq!(server.get("/batches/s/results?over=seed&by_code=true")["total"], 2);
        assert_eq!(names(&server.get("/batches/s/tasks")), [""; 0]);
        assert_eq!(names(&server.get("/batches/s/tasks?sort=")), ["s.1", "s.2"]);

        let path = format!("/batches/{}", server.get("/batches/s")["id"].as_str().unwrap());
        let page = server.ask("GET", &path, "").body;
        let link = format!("{path}/results.csv");
        for part in [&link, &versions[1], "aria-label=\"acc by seed", "class=\"hollow\""] {
            assert!(page.contains(part), "{part}: {page}");
        }
        let rows = server.ask("GET", &format!("{link}?sort=-acc"), "");
        assert_eq!(rows.header("content-disposition"), Some("attachment; filename=\"s.csv\""));
        let lines = Vec::from_iter(rows.body.lines());
        assert!(
            lines[0].starts_with("code,seed,") && lines[0].contains(",task_code,"),
            "{lines:?}"
        );
        assert!(lines[1].starts_with("'=1,2,5,2,completed"), "{lines:?}");
        assert_eq!(server.ask("GET", &format!("{link}?over=seed"), "").body.lines().count(), 3);
        assert_eq!(server.ask_with("GET", &link, "", "").status, 401);
    });
}

#[test]
fn the_page_of_a_batch_marks_changed_rows_and_averages_the_others() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &[]);
        let command = ["sh", "-c", r#"echo "{\"acc\": $0}""#, "{seed}"];
        let each = json!({ "seed": [1, 2, 3], "lr": ["<i>"] });
        let batch = json!({ "name": "s", "command": command, "each": each, "after": "1h" });
        let id = post(&server, "/batches", batch).with(201)["id"].take();
        let edit = json!({ "command": [command[0], command[1], command[2], "9"] });
        server.ask("PATCH", "/api/v1/tasks/s.2", &edit.to_string()).with(200);
        server.ask("PATCH", "/api/v1/batches/s", r#"{"after": "0s"}"#).with(200);
        assert_eq!(server.ended("s")["status"], "completed");
        let path = format!("/batches/{}?over=seed&sort=seed", id.as_str().unwrap());
        let page = server.ask("GET", &path, "").body;
        for part in ["2.00 ± 1.41", "<small>changed: sh", "class=\"hollow\"", "&lt;i&gt;"] {
            assert!(page.contains(part) && !page.contains("<i>"), "{part}: {page}");
        }
    });
}
