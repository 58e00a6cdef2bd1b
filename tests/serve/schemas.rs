//! The published schemas accept what the server accepts. Clients validate against them before they send.

use std::collections::BTreeSet;

use leasehold::internal::domain::schedule::Overlap;
use leasehold::internal::domain::status::Status;
use serde_json::{Value, json};
use testkit::bench::on_sqlite;

use crate::serve::client::Server;

fn tools(server: &Server) -> Vec<Value> {
    let headers = format!(
        "authorization: Bearer {}\r\naccept: application/json, text/event-stream\r\n",
        server.token("read")
    );
    let list = r#"{"jsonrpc": "2.0", "id": 1, "method": "tools/list"}"#;
    let answer = server.ask_with("POST", "/mcp", &headers, list).with(200);
    answer["result"]["tools"].as_array().unwrap().clone()
}

fn validator(schema: &Value) -> jsonschema::Validator {
    jsonschema::options().should_validate_formats(true).build(schema).unwrap()
}

fn component(document: &Value, name: &str) -> jsonschema::Validator {
    let reference = format!("#/components/schemas/{name}");
    validator(&json!({ "$ref": reference, "components": document["components"] }))
}

/// Every value of this key, at any depth.
fn values<'a>(value: &'a Value, key: &str) -> Vec<&'a Value> {
    let inner: Vec<&Value> = match value {
        Value::Object(fields) => fields.values().collect(),
        Value::Array(items) => items.iter().collect(),
        _ => Vec::new(),
    };
    value.get(key).into_iter().chain(inner.into_iter().flat_map(|one| values(one, key))).collect()
}

/// Fields, and the notations that each of them takes.
fn notations() -> Vec<(&'static str, Value)> {
    let durations = json!([
        "1m30s",
        "1h 30m",
        "1.5h",
        "1,5h",
        "90",
        " 2 Days ",
        "1 hour and 5 minutes",
        "PT1M30S",
        "500ms",
        "100000s",
        90,
        0.5,
        200_000_000
    ]);
    let exits =
        json!([[75], ["75"], [-9], ["-9"], ["kill"], ["SIGUSR1"], ["SIGRTMIN+1"], [" sigterm "]]);
    vec![
        ("timeout idle_timeout", durations),
        (
            "grace backoff backoff_cap check_timeout notify_within",
            json!(["1m30s", "1.5h", 90, 1.5]),
        ),
        ("grace", json!([0, "0", "0s"])),
        ("cpu", json!([90, "90", "1m30s"])),
        ("as", json!([1_073_741_824, "1073741824", "4G", "1.5 GiB", "512mb"])),
        (
            "after expires",
            json!(["1h 30m", "tomorrow 6:00", "2099-12-01T08:00:00Z", "2099-12-01 08:00"]),
        ),
        ("retry_on final", exits),
    ]
}

#[test]
fn the_schemas_of_a_task_accept_every_notation() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let (document, tools) = (server.get("/openapi.json"), tools(&server));
        let tool = |name: &str| {
            validator(&tools.iter().find(|tool| tool["name"] == name).unwrap()["inputSchema"])
        };
        let of_task = [component(&document, "NewTask"), tool("run"), tool("submit")];
        let of_batch = [component(&document, "NewBatch"), tool("submit_batch")];
        let check = |mut task: Value| {
            of_task.iter().for_each(|schema| schema.validate(&task).unwrap());
            task["each"] = json!({ "n": [1] });
            of_batch.iter().for_each(|schema| schema.validate(&task).unwrap());
        };
        let answer = component(&document, "Task");
        for (fields, notations) in notations() {
            for field in fields.split(' ') {
                for notation in notations.as_array().unwrap() {
                    let mut task = json!({
                        "command": ["true"], "check": ["true"], "max_failures": 2,
                        "notify": "https://example.invalid/hook",
                    });
                    task[field] = notation.clone();
                    let queued = server.ask("POST", "/api/v1/tasks", &task.to_string()).with(201);
                    answer.validate(&queued).unwrap();
                    check(task);
                }
            }
        }
        for access in ["read", "Edit", " FULL "] {
            let task = json!({ "agent": "claude", "prompt": "hi", "access": access });
            leasehold::Spec::from_json(&task.to_string()).unwrap();
            check(task);
        }
        assert!(!of_task.iter().any(|schema| schema.is_valid(&json!({ "timeout": true }))));
    });
}

#[test]
fn each_pattern_accepts_what_its_parser_accepts() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let document = server.get("/openapi.json");
        let both = json!([document, tools(&server)]);
        let patterns: BTreeSet<_> =
            values(&both, "pattern").into_iter().filter_map(Value::as_str).collect();
        let (key, overlap) = ("^[!-~]+$", "^(skip|queue|replace)$");
        assert_eq!(patterns, [key, overlap].into(), "compare a new pattern with its parser here");
        let matches =
            |pattern, text: &str| validator(&json!({ "pattern": pattern })).is_valid(&json!(text));

        for word in Overlap::ALL.map(Overlap::as_str).into_iter().chain(["Skip", " skip", ""]) {
            assert_eq!(matches(overlap, word), Overlap::parse(word).is_some(), "{word:?}");
        }
        let visible: String = ('!'..='~').collect();
        for text in [&visible, "a b", "a\tb", "é"] {
            let token = server.token("submit");
            let headers = format!("authorization: Bearer {token}\r\nidempotency-key: {text}\r\n");
            let answer =
                server.ask_with("POST", "/api/v1/tasks", &headers, r#"{"command": ["true"]}"#);
            assert_eq!(matches(key, text), answer.status == 201, "{text:?}: {answer:?}");
        }
        let query = component(&document, "TasksQuery");
        for status in Status::ALL.map(|status| status.as_str().to_uppercase()) {
            server.get(&format!("/tasks?status={status}"));
            query.validate(&json!({ "status": status })).unwrap();
        }
    });
}

/// The client that `.ci/api` generates needs it.
#[test]
fn a_choice_of_words_also_has_an_enum() {
    on_sqlite(|bench| {
        let document = Server::start(bench, &["--no-worker"]).get("/openapi.json");
        let schemas = &document["components"]["schemas"];
        assert!(values(&schemas["WorkState"], "const").contains(&&json!("waiting")));
        for schema in schemas.as_object().unwrap().values().filter(|it| it["oneOf"].is_array()) {
            assert_eq!(schema["enum"], json!(values(schema, "const")));
        }
    });
}
