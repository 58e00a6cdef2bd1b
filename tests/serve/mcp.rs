//! Coding agents use the queue by the Model Context Protocol, here with the client of its own SDK.

use std::process::Stdio;

use rmcp::ServiceExt;
use rmcp::model::{
    CallToolRequestParams, CallToolResponse, CallToolResult, CancelTaskParams, ClientCapabilities,
    ClientConfig, GetTaskParams, Implementation, ReadResourceRequestParams, TaskPayload,
    TaskStatus,
};
use rmcp::service::{RoleClient, RunningService};
use serde_json::{Value, json};
use testkit::bench::{Bench, Worker, on_engines, on_sqlite};
use testkit::machine::is_alive;
use testkit::polling::{check, until, until_async};
use testkit::replay::{self, ANSWER};

type Client = RunningService<RoleClient, ClientConfig>;

/// Starts `leasehold mcp` as an agent does. Dropping the process kills it.
async fn connect(bench: &Bench, knows_tasks: bool) -> (tokio::process::Child, Client) {
    let mut program = tokio::process::Command::from(bench.program(["mcp"]));
    program.stdin(Stdio::piped()).stdout(Stdio::piped()).kill_on_drop(true);
    let mut process = program.spawn().unwrap();
    let pipes = (process.stdout.take().unwrap(), process.stdin.take().unwrap());
    let capabilities = match knows_tasks {
        true => ClientCapabilities::builder().enable_tasks().build(),
        false => ClientCapabilities::default(),
    };
    let client = ClientConfig::new(capabilities, Implementation::new("test", "1"))
        .serve(pipes)
        .await
        .unwrap();
    (process, client)
}

async fn call(client: &Client, tool: &'static str, arguments: Value) -> CallToolResponse {
    let arguments = arguments.as_object().unwrap().clone();
    client.call_tool_once(CallToolRequestParams::new(tool).with_arguments(arguments)).await.unwrap()
}

fn text(result: &CallToolResult) -> &str {
    &result.content[0].as_text().unwrap().text
}

/// What a tool says, and whether that is an error.
async fn told(client: &Client, tool: &'static str, arguments: Value) -> (String, bool) {
    match call(client, tool, arguments).await {
        CallToolResponse::Complete(result) => {
            (text(&result).to_owned(), result.is_error == Some(true))
        }
        other => panic!("{other:?}"),
    }
}

fn block_on(test: impl Future<Output = ()>) {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(test);
}

#[test]
fn a_run_survives_the_death_of_the_server() {
    on_engines(|bench| {
        let _worker = bench.worker(&[]).ready();
        block_on(async {
            let (mut server, client) = connect(bench, true).await;
            let script = "echo $$ > pid; sleep 2; echo bad news >&2; exit 3";
            let job = json!({ "command": ["sh", "-c", script], "name": "job" });
            let CallToolResponse::Task(created) = call(&client, "run", job).await else {
                panic!("no task")
            };
            assert_eq!(created.task.status, TaskStatus::Working);
            let id = created.task.task_id;
            server.kill().await.unwrap();

            let (_server, client) = connect(bench, true).await;
            let ended = loop {
                let task = client.get_task(GetTaskParams::new(id.clone())).await.unwrap().task;
                if task.status().is_terminal() {
                    break task;
                }
                tokio::time::sleep(std::time::Duration::from_millis(50)).await;
            };
            assert_eq!(ended.task.task_id, id);
            let TaskPayload::Completed { result } = ended.payload else { panic!("{ended:?}") };
            let result: CallToolResult = serde_json::from_value(Value::Object(result)).unwrap();
            assert_eq!(
                result.is_error,
                Some(true),
                "an exit code is the result of the tool, not of the protocol"
            );
            assert!(
                text(&result).contains("exit code 3") && text(&result).contains("bad news"),
                "{result:?}"
            );
        });
    });
}

#[test]
fn a_cancelled_run_leaves_no_process() {
    on_sqlite(|bench| {
        let _worker = bench.worker(&[]).ready();
        block_on(async {
            let (_server, client) = connect(bench, true).await;
            let script = "sleep 600 & echo $! > pids; sleep 600 & echo $! >> pids; wait";
            let job = json!({ "command": ["sh", "-c", script], "cwd": bench.place.dir.path() });
            let CallToolResponse::Task(created) = call(&client, "run", job).await else {
                panic!("no task")
            };
            let id = created.task.task_id;
            let pids = until_async(|| {
                let lines = bench.lines("pids");
                if lines.len() == 2 { Ok(lines) } else { Err(format!("{lines:?}")) }
            });
            let pids: Vec<u32> = pids.await.iter().map(|pid| pid.parse().unwrap()).collect();
            assert!(pids.iter().all(|pid| is_alive(*pid)));
            client.cancel_task(CancelTaskParams::new(id.clone())).await.unwrap();
            until(|| check(pids.iter().all(|pid| !is_alive(*pid)), "they live"));
            until(|| check(bench.run(&id).status == "cancelled", bench.run(&id).status));
            let task = client.get_task(GetTaskParams::new(id)).await.unwrap().task;
            assert_eq!(task.status(), TaskStatus::Cancelled);
        });
    });
}

#[test]
fn an_agent_without_tasks_submits_waits_and_reads() {
    on_sqlite(|bench| {
        let _worker = bench.worker(&[]).ready();
        block_on(async {
            let (_server, client) = connect(bench, false).await;
            let tools = client.list_all_tools().await.unwrap();
            let names: Vec<_> = tools.iter().map(|tool| tool.name.as_ref()).collect();
            assert_eq!(
                names,
                [
                    "run",
                    "submit",
                    "submit_batch",
                    "wait",
                    "status",
                    "log",
                    "diff",
                    "cancel",
                    "retry",
                    "reply",
                    "merge",
                    "discard",
                    "list",
                    "report"
                ]
            );
            let script = "seq 100000; echo the end";
            let job = json!({ "command": ["sh", "-c", script], "name": "long" });
            assert!(told(&client, "submit", job).await.0.contains("long"));
            let (ended, is_error) = told(&client, "wait", json!({ "task": "long" })).await;
            assert!(
                ended.contains("completed") && ended.contains("the end") && !is_error,
                "{ended}"
            );
            let (log, _) = told(&client, "log", json!({ "task": "long" })).await;
            assert!(log.ends_with("the end\n") && log.len() < 16_000, "{} bytes", log.len());
            let more = json!({ "task": "long", "bytes": 100_000 });
            assert!(told(&client, "log", more).await.0.len() > 90_000);
            assert_eq!(
                told(&client, "log", json!({ "task": "long", "search": "77777" })).await.0,
                "77777\n"
            );
            assert!(
                told(&client, "list", json!({ "status": "completed" })).await.0.contains("long")
            );
            let (report, _) = told(&client, "report", json!({ "since": "1h" })).await;
            assert!(report.contains(": 1 done\n") && report.contains("✓ long"), "{report}");
            // A refusal is for the agent, which can do better.
            let (refused, is_error) =
                told(&client, "run", json!({ "command": ["curl", "x"] })).await;
            assert!(is_error && refused.contains("curl") && !refused.contains("--"), "{refused}");
            let (failed, is_error) = told(&client, "run", json!({ "command": ["false"] })).await;
            assert!(is_error && failed.contains("exit code 1"), "{failed}");
            let log = ReadResourceRequestParams::new("leasehold://tasks/long/log");
            let read = format!("{:?}", client.read_resource(log).await.unwrap());
            assert!(read.contains("the end"), "{read}");
        });
    });
}

#[test]
fn an_agent_gets_the_access_that_the_operator_allows() {
    for (setting, can_edit) in [("", false), ("client_access = 'full'", true)] {
        on_sqlite(|bench| {
            let config = bench.file(".config/leasehold");
            std::fs::create_dir_all(&config).unwrap();
            std::fs::write(
                config.join("config.toml"),
                format!("[worker]\nclient_agents = ['claude']\n{setting}"),
            )
            .unwrap();
            let _worker = Worker::start(replay::program(bench, &["worker"]), bench.log_file());
            block_on(async {
                let (_server, client) = connect(bench, false).await;
                let mut task = json!({ "agent": "claude", "prompt": "hi", "name": "t" });
                if can_edit {
                    // The server was started in the home directory.
                    assert!(
                        told(&client, "run", task.clone()).await.0.contains("needs a directory")
                    );
                    task["cwd"] = json!(bench.file(""));
                }
                let (result, _) = told(&client, "run", task).await;
                assert!(
                    result.contains("cost: $0.018") && result.contains("● Write a.txt"),
                    "{result}"
                );
                assert_eq!(result.matches(ANSWER).count(), 1, "{result}");
                assert_eq!(replay::call(bench, 1).contains("acceptEdits"), can_edit);
                let checked = json!({ "task": "t", "text": "more", "check": "forbidden" });
                let (why, is_error) = told(&client, "reply", checked).await;
                assert!(is_error && why.contains("forbidden"), "{why}");
                told(&client, "reply", json!({ "task": "t", "text": "more" })).await;
                told(&client, "wait", json!({ "task": "t" })).await;
                assert!(replay::call(bench, 2).ends_with("-- more"));
            });
        });
    }
}

#[test]
fn an_agent_runs_a_batch_and_gets_summaries() {
    on_sqlite(|bench| {
        block_on(async {
            let (_server, client) = connect(bench, false).await;
            let tools = client.list_all_tools().await.unwrap();
            let tool = json!(tools.iter().find(|tool| tool.name == "submit_batch")).to_string();
            assert!(tool.contains("halt_after") && !tool.contains("$ref"), "{tool}");
            let job = json!({ "command": "test {n} = 1 -o -e fixed", "each": { "n": [1, 2, 3, 4, 5, 6, 7, 8] }, "name": "sweep" });
            let (queued, _) = told(&client, "submit_batch", job).await;
            assert!(queued.starts_with("batch sweep queued: 0/8 | "), "{queued}");
            assert!(queued.contains("No worker can take it"), "{queued}");
            let sweep = || json!({ "task": "sweep" });
            let (cancelled, _) = told(&client, "cancel", sweep()).await;
            assert!(
                cancelled.starts_with("cancelled 8 of 8 tasks\nbatch sweep cancelled"),
                "{cancelled}"
            );
            let again = json!({ "task": "sweep", "statuses": ["cancelled"] });
            assert!(told(&client, "retry", again).await.0.starts_with("retried 8 of 8"));

            let _worker = bench.worker(&[]).ready();
            let (ended, is_error) = told(&client, "wait", sweep()).await;
            let lines: Vec<&str> = ended.lines().collect();
            assert!(
                is_error && lines[0].starts_with("batch sweep failed: 8/8 · 7 failed"),
                "{ended}"
            );
            assert!(lines[1].contains("sweep.2 failed") && lines[1].ends_with("| n=2"), "{ended}");
            assert!(lines.len() == 7 && lines[6].starts_with("[and 2 more"), "{ended}");
            let (status, _) = told(&client, "status", sweep()).await;
            assert_eq!(status, ended);
            let (listed, _) =
                told(&client, "list", json!({ "batch": "sweep", "status": "completed" })).await;
            assert!(listed.lines().count() == 1 && listed.ends_with("| n=1"), "{listed}");
            let (refused, is_error) = told(&client, "log", sweep()).await;
            assert!(is_error && refused.contains("such as sweep.1"), "{refused}");
            let resource = ReadResourceRequestParams::new("leasehold://tasks/sweep");
            let read = format!("{:?}", client.read_resource(resource).await.unwrap());
            assert!(read.contains("is_batch"), "{read}");

            std::fs::write(bench.file("fixed"), "").unwrap();
            assert!(told(&client, "retry", sweep()).await.0.starts_with("retried 7 of 8"));
            let (ended, is_error) = told(&client, "wait", sweep()).await;
            assert!(!is_error && ended.starts_with("batch sweep completed: 8/8 |"), "{ended}");
        });
    });
}

#[test]
fn tools_say_where_output_is_missing() {
    on_sqlite(|bench| {
        let _worker = bench.worker(&[]).ready();
        block_on(async {
            let (_server, client) = connect(bench, false).await;
            // An unoptimized build needs a minute to search millions of short lines.
            let flood = "yes $(printf y%0999d 0) | head -c 20000000";
            let job = json!({ "command": ["sh", "-c", flood], "name": "flood" });
            told(&client, "submit", job).await;
            assert!(bench.program(["wait", "flood"]).output().unwrap().status.success());
            let (result, _) = told(&client, "wait", json!({ "task": "flood" })).await;
            assert!(
                result.contains("[only the end is shown]\n") && result.contains("\ny0"),
                "{result}"
            );
            let (found, _) = told(&client, "log", json!({ "task": "flood", "search": "n" })).await;
            assert!(found.contains("bytes are not kept here and were not searched"), "{found}");
        });
    });
}
