//! The HTTP API does what the command line does.

use serde_json::{Value, json};
use testkit::bench::{on_engines, on_postgres};
use testkit::polling::{check, until};

use crate::serve::client::Server;

#[test]
fn a_task_is_submitted_watched_and_run_again() {
    on_engines(|bench| {
        let server = Server::start(bench, &[]);
        let trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
        let script = "echo $TRACEPARENT; echo API_TOKEN=abc; echo oops >&2; exit 3";
        let task = json!({ "command": ["sh", "-c", script, "--token", "abc"], "name": "try", "timeout": "1m" });
        let headers =
            format!("authorization: Bearer {}\r\ntraceparent: {trace}\r\n", server.token("submit"));
        let answer =
            server.ask_with("POST", "/api/v1/tasks", &headers, &task.to_string()).with(201);
        let id = answer["id"].as_str().unwrap();

        let ended = server.ended("try");
        assert_eq!(
            (&ended["id"], &ended["status"], &ended["exit_code"]),
            (&json!(id), &json!("failed"), &json!(3))
        );
        assert_eq!(ended["reason"], "exit code 3: oops");
        assert_eq!(ended["settings"]["timeout"].as_f64(), Some(60.0));
        assert_eq!(ended["args"]["action_command_args"][3], "***");
        assert!(!ended["command"].as_str().unwrap().contains("abc"), "{ended}");
        let log = server.get("/tasks/try/log");
        let text = |log: &Value| -> String {
            log["pieces"]
                .as_array()
                .unwrap()
                .iter()
                .map(|piece| piece["text"].as_str().unwrap())
                .collect()
        };
        assert_eq!(text(&log), format!("{trace}\nAPI_TOKEN=abc\noops\n"));
        assert_eq!(text(&server.get("/tasks/try/log?search=OOP")), "oops\n");
        assert_eq!(text(&server.get("/tasks/try/log?bytes=5")), "oops\n");
        let first = server.get("/tasks/try/log?from=1/0.0.0&bytes=10");
        let rest = format!("/tasks/try/log?from={}", first["next"].as_str().unwrap());
        assert_eq!(text(&first) + &text(&server.get(&rest)), text(&log));
        assert_eq!(server.ask("GET", "/api/v1/tasks/try/log/raw", "").body, text(&log));
        let history = server.get("/tasks/try/history");
        let steps: Vec<_> = history
            .as_array()
            .unwrap()
            .iter()
            .map(|change| change["to"].as_str().unwrap())
            .collect();
        assert_eq!(steps, ["running", "failed"]);
        assert_eq!(server.get("/tasks/try/attempts")[0]["exit_code"], 3);
        assert!(server.get("/tasks/try/why")[0]["what"].as_str().unwrap().contains("exit code 3"));

        let again = server.ask("POST", "/api/v1/tasks/try/retry", "").with(201);
        assert_eq!(again["retry_of"], id);
        assert_eq!(server.ended(again["id"].as_str().unwrap())["status"], "failed");
        assert_eq!(
            server.ask("POST", &format!("/api/v1/tasks/{id}/cancel"), "").with(409)["code"],
            "has_ended"
        );
        let listed = server.get("/tasks?status=failed&limit=1");
        assert_eq!(listed["tasks"][0]["id"], again["id"]);
        let cursor = listed["next"].as_str().unwrap();
        let next = server.get(&format!("/tasks?status=failed&limit=1&cursor={cursor}"));
        assert_eq!(next["tasks"][0]["id"], id);
        let next =
            server.get(&format!("/tasks?status=failed&cursor={}", next["next"].as_str().unwrap()));
        assert_eq!((&next["tasks"], &next["next"]), (&json!([]), &Value::Null));

        let metrics = server.ask("GET", "/metrics", "").body;
        for line in [
            "leasehold_attempts_ended_total{status=\"failed\"} 2",
            "leasehold_workers 1",
            "leasehold_run_seconds_count 2",
        ] {
            assert!(metrics.lines().any(|seen| seen == line), "{line}: {metrics}");
        }
    });
}

#[test]
fn a_key_makes_a_repeated_request_harmless() {
    on_engines(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let keyed = |path: &str, key: &str, body: &str| {
            let headers = format!(
                "authorization: Bearer {}\r\nidempotency-key: {key}\r\n",
                server.token("submit")
            );
            server.ask_with("POST", path, &headers, body)
        };
        let first = keyed("/api/v1/tasks", "k", r#"{"command": ["true"]}"#).with(201);
        assert_eq!(
            keyed("/api/v1/tasks", "k", r#"{"command": ["true"]}"#).with(201)["id"],
            first["id"]
        );
        let other = keyed("/api/v1/tasks", "k", r#"{"command": ["false"]}"#).with(409);
        assert_eq!(other["code"], "idempotency_conflict");

        let graph = json!({ "tasks": [
            { "command": ["true"], "name": "b", "after_task": "a" },
            { "command": ["true"], "name": "a" },
        ] });
        let ids = keyed("/api/v1/tasks/batch", "g", &graph.to_string()).with(201);
        assert_eq!(keyed("/api/v1/tasks/batch", "g", &graph.to_string()).with(201), ids);
        assert_eq!(server.get("/tasks/b")["after"], json!([ids["ids"][1]]));
        let bad =
            json!({ "tasks": [{ "command": ["true"] }, { "command": ["true"], "timeout": -1 }] });
        assert_eq!(keyed("/api/v1/tasks/batch", "h", &bad.to_string()).status, 400);
        assert_eq!(server.get("/tasks")["tasks"].as_array().unwrap().len(), 3, "all or none");
    });
}

#[test]
fn limits_and_schedules_are_changed_by_http() {
    on_engines(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let ask = |method: &str, path: &str, body: &str| {
            server.ask(method, &format!("/api/v1{path}"), body)
        };
        assert_eq!(ask("PUT", "/limits/gpu", r#"{"slots": 2}"#).with(200)["slots"], 2);
        assert_eq!(ask("PUT", "/limits/gpu", r#"{"slots": 0}"#).status, 400);
        let put = |body| ask("PUT", "/limits/gpu", body).with(200);
        assert_eq!(put(r#"{"spend_usd": 30}"#)["slots"], 2);
        assert_eq!(put(r#"{"slots": 2}"#)["quota"]["spend_usd"], 30.0);
        assert_eq!(put(r#"{"spend_usd": null}"#)["quota"], Value::Null);
        for body in [r#"{"spend_usd": 30}"#, r#"{"reserve_percent": 0.2}"#] {
            assert_eq!(ask("PUT", "/limits/codex", body).status, 400);
        }
        let closed =
            ask("POST", "/limits/gpu/close", r#"{"until": "1h", "reason": "full"}"#).with(200);
        assert_eq!((&closed["is_closed"], &closed["reason"]), (&json!(true), &json!("full")));
        let task = ask("POST", "/tasks", r#"{"command": ["true"], "uses": "gpu"}"#).with(201);
        let why = server.get(&format!("/tasks/{}/why", task["id"].as_str().unwrap())).to_string();
        assert!(
            why.contains("the limit gpu is closed (full)") && !why.contains("leasehold limit"),
            "{why}"
        );
        assert_eq!(ask("POST", "/limits/gpu/open", "").with(200)["is_closed"], false);
        assert_eq!(ask("DELETE", "/limits/gpu", "").with(200)["removed"], "gpu");
        assert_eq!(
            ask("POST", "/limits/gpu/open", "").with(404)["detail"],
            "there is no limit \"gpu\": create it with PUT /limits/gpu"
        );

        let nightly = json!({ "name": "nightly", "cron": "0 2 * * *", "zone": "Europe/Berlin", "task": { "command": ["true"] } });
        assert_eq!(ask("POST", "/schedules", &nightly.to_string()).with(201)["is_paused"], false);
        assert_eq!(ask("POST", "/schedules", &nightly.to_string()).status, 409);
        assert_eq!(ask("POST", "/schedules/nightly/pause", "").with(200)["is_paused"], true);
        assert_eq!(ask("POST", "/schedules/nightly/run", "").with(201)["name"], "nightly");
        assert_eq!(ask("DELETE", "/schedules/nightly", "").status, 200);
        assert_eq!(server.get("/schedules"), json!([]));
    });
}

#[test]
fn pages_of_a_list_have_each_task_once() {
    on_engines(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let ids: Vec<String> = (0..5).map(|_| server.submit("true")).collect();
        // lionagi queues some tasks without a place. Leases are renewed all the time, and some have none.
        bench.place.raw().run(&format!(
            "UPDATE schedule_runs SET queued_at = NULL WHERE id IN ('{}', '{}')",
            ids[1], ids[3]
        ));
        for status in ["queued", "running", "completed"] {
            bench.place.raw().run(&format!(
                "UPDATE schedule_runs SET status = '{status}', updated_at = created_at"
            ));
            let (mut seen, mut cursor) = (Vec::new(), String::new());
            loop {
                let page = server.get(&format!("/tasks?status={status}&limit=2{cursor}"));
                let tasks = page["tasks"].as_array().unwrap().iter();
                seen.extend(tasks.map(|task| task["id"].as_str().unwrap().to_owned()));
                let Some(next) = page["next"].as_str() else { break };
                cursor = format!("&cursor={next}");
            }
            seen.sort();
            let mut all = ids.clone();
            all.sort();
            assert_eq!(seen, all, "{status}");
        }
    });
}

#[test]
#[ignore = "a very large input: .ci/run stress"]
fn the_output_of_a_busy_task_is_read_and_searched() {
    on_engines(|bench| {
        let server = Server::start(bench, &[]);
        let id = server.submit("printf 'first €€€€\\n'; exec yes more");
        let log = |query: &str| server.get(&format!("/tasks/{id}/log?{query}"));
        until(|| check(log("search=first")["pieces"][0]["text"] == "first €€€€\n", "nothing yet"));
        assert_eq!(log("search=first")["has_ended"], false);
        let (mut text, mut from) = (String::new(), "1/0.0.0".to_owned());
        while text.len() < 30 {
            let part = log(&format!("bytes=1&from={from}"));
            text += part["pieces"][0]["text"].as_str().unwrap();
            from = part["next"].as_str().unwrap().to_owned();
        }
        assert!(text.starts_with("first €€€€\nmore\n"), "{text:?}");
        assert_eq!(log("bytes=100")["has_ended"], false);
    });
}

#[test]
fn another_host_shows_recent_output_and_then_the_end() {
    on_postgres(|bench| {
        let elsewhere = bench.file("elsewhere").display().to_string();
        let worker = bench.worker(&["--state-dir", &elsewhere]).ready();
        let server = Server::start(bench, &["--no-worker"]);
        let id = server.submit("seq 5000; echo last; echo bad >&2; sleep 600");
        let log = || server.get(&format!("/tasks/{id}/log"));
        until(|| check(server.get(&format!("/tasks/{id}"))["status"] == "running", "not yet"));
        let raw = || server.ask("GET", &format!("/api/v1/tasks/{id}/log/raw"), "").body;
        until(|| check(raw().contains("last\n") && raw().contains("bad\n"), "nothing is stored"));
        let running = log();
        assert!(running["note"].as_str().unwrap().contains("recent output"), "{running}");
        assert_eq!(running["has_ended"], false);
        assert!(running["pieces"][0]["text"].as_str().unwrap().starts_with("1\n2\n"));
        server.ask("POST", &format!("/api/v1/tasks/{id}/cancel"), "").with(200);
        assert_eq!(server.ended(&id)["status"], "cancelled");
        let part = log();
        let host = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap();
        assert!(part["note"].as_str().unwrap().contains(host.trim()), "{part}");
        let text = part["pieces"][0]["text"].as_str().unwrap();
        assert!(text.ends_with("5000\nlast\n") && text.len() == 16 << 10, "{}", text.len());
        assert_eq!(part["pieces"][1], json!({ "output": "stderr", "text": "bad\n" }));
        let rest =
            server.get(&format!("/tasks/{id}/log?from={}", running["next"].as_str().unwrap()));
        assert_eq!(json!([rest["pieces"], rest["has_ended"]]), json!([[], true]));
        assert!(raw().contains("[only the end is shown") && raw().contains("5000\nlast\n"));
        let found = server.get(&format!("/tasks/{id}/log?search=LAST"));
        assert_eq!(found["pieces"], json!([{ "output": "stdout", "text": "last\n" }]));
        let live = server.ask("GET", &format!("/api/v1/tasks/{id}/log/live"), "").body;
        assert!(live.contains("5000\\nlast\\n") && live.contains("event: end"), "{live}");
        let printed = bench.program(["log", &id]).output().unwrap();
        assert!(String::from_utf8_lossy(&printed.stdout).contains("5000\nlast\n"), "{printed:?}");
        assert!(String::from_utf8_lossy(&printed.stderr).contains(host.trim()), "{printed:?}");
        drop(worker);
    });
}

#[test]
fn a_nul_character_is_refused_in_every_text() {
    on_engines(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        server.ask("PUT", "/api/v1/limits/gpu", r#"{"slots": 2}"#).with(200);
        let task = server.ask("POST", "/api/v1/tasks", r#"{"command": ["true"]}"#).with(201);
        let task = format!("/tasks/{}", task["id"].as_str().unwrap());
        let nightly = r#"{"name": "nightly", "cron": "0 2 * * *", "task": {"command": ["true"]}}"#;
        server.ask("POST", "/api/v1/schedules", nightly).with(201);
        let mut wrong = vec![
            ("PUT", "/limits/%00".to_owned(), r#"{"slots": 2}"#.to_owned()),
            ("DELETE", "/limits/%00".to_owned(), String::new()),
            ("POST", "/limits/%00/close".to_owned(), "{}".to_owned()),
            ("POST", "/limits/%00/open".to_owned(), String::new()),
            ("POST", "/limits/gpu/close".to_owned(), r#"{"reason": "a\u0000"}"#.to_owned()),
            ("DELETE", "/schedules/%00".to_owned(), String::new()),
            ("POST", "/schedules/%00/pause".to_owned(), String::new()),
            ("POST", "/schedules/%00/resume".to_owned(), String::new()),
            ("POST", "/schedules/%00/run".to_owned(), String::new()),
            ("GET", "/tasks/%00".to_owned(), String::new()),
            ("POST", "/tasks/%00/cancel".to_owned(), String::new()),
            ("POST", "/tasks/%00/retry".to_owned(), String::new()),
        ];
        for field in ["name", "cron", "zone"] {
            let mut schedule: Value = serde_json::from_str(nightly).unwrap();
            schedule["name"] = json!("other");
            schedule[field] = json!("a\0");
            wrong.push(("POST", "/schedules".to_owned(), schedule.to_string()));
        }
        // Each body is accepted without the NUL, so the NUL is the reason for its refusal.
        let editable = [r#""name": "a@""#, r#""cwd": "/tmp@""#];
        let others = [
            r#""uses": ["gpu@"]"#,
            r#""after_task": ["a@"]"#,
            r#""required_capabilities": ["a@"]"#,
            r#""idempotency_key": "a@""#,
        ];
        let new = editable
            .iter()
            .chain(&others)
            .map(|field| ("POST", "/tasks", format!(r#"{{"command": ["true"], {field}}}"#), 201));
        let edits = editable.map(|field| ("PATCH", task.as_str(), format!("{{{field}}}"), 200));
        for (method, path, body, status) in new.chain(edits) {
            server.ask(method, &format!("/api/v1{path}"), &body.replace('@', "")).with(status);
            wrong.push((method, path.to_owned(), body.replace('@', r"\u0000")));
        }
        for (method, path, body) in wrong {
            let answer = server.ask(method, &format!("/api/v1{path}"), &body);
            assert!((400..500).contains(&answer.status), "{method} {path} {body}: {}", answer.body);
        }
    });
}

#[test]
fn an_unchanged_task_is_retried_without_an_allow_list_and_dependents_are_named() {
    on_engines(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        for line in [
            "submit claude --name fix --arg prompt=hi",
            "submit command --name test --allow-command make --after-task fix -- make",
            "submit agent --name other",
            "submit agent --name ship --after-task test --after-task other",
        ] {
            let output = bench.program(line.split(' ')).output().unwrap();
            assert!(output.status.success(), "{output:?}");
        }
        let post = |path: &str| server.ask("POST", &format!("/api/v1/tasks/{path}"), "");
        let cancelled = post("fix/cancel").with(200);
        assert_eq!(
            cancelled["warnings"],
            json!(["dependents that will be cancelled too: test, ship"])
        );
        post("other/cancel").with(200);
        let retried = post("fix/retry").with(201);
        assert_eq!(
            retried["warnings"],
            json!(["not retried: ship: dependency other was cancelled; retry that too"])
        );
        post("test/cancel").with(200);
        post("test/retry").with(201);
        post("f*/retry").with(404);
    });
}
