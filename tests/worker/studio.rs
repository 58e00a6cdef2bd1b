//! lionagi's Studio shows the attempts of tasks in a shared store.

use std::os::unix::fs::PermissionsExt;

use leasehold::internal::domain::task::TaskApplication;
use rustix::process::Signal;
use serde_json::json;
use testkit::bench::{Bench, Worker, command, on_engines, sh};
use testkit::polling::until;

use crate::worker::support::until_logged;

/// The columns of the table `invocations` in lionagi 0.36.0. A store of our own has only a stub of this table.
const COLUMNS: &str = "skill TEXT NOT NULL; plugin TEXT; prompt TEXT; started_at FLOAT NOT NULL; ended_at FLOAT;
    status TEXT DEFAULT 'running' NOT NULL CHECK (status IN
    ('running','completed','completed_empty','failed','timed_out','aborted','cancelled'));
    session_count INTEGER DEFAULT '0' NOT NULL; created_at FLOAT NOT NULL; updated_at FLOAT NOT NULL;
    node_metadata JSON; status_reason_code TEXT; status_reason_summary TEXT; status_evidence_refs JSON";

/// Gives the store lionagi's table, so that the store counts as shared.
pub(crate) fn share(bench: &Bench) {
    let columns = COLUMNS.replace(';', ",");
    let mut raw = bench.place.raw();
    match bench.engine() {
        "sqlite" => raw.run(&format!(
            "PRAGMA foreign_keys = OFF; DROP TABLE invocations;
             CREATE TABLE invocations (id TEXT NOT NULL PRIMARY KEY, {columns})"
        )),
        _ => raw.run(&format!(
            "ALTER TABLE invocations ADD COLUMN {}",
            columns.replace(", ", ", ADD COLUMN ").replace(",\n", ", ADD COLUMN ")
        )),
    }
}

/// Starts a worker whose `li` is this script. The operator sets the PostgreSQL address for `li`, because the address of
/// the test has parameters that only libpq knows.
fn worker(bench: &Bench, words: &[&str], li: &str) -> Worker {
    let bin = bench.file("bin");
    std::fs::create_dir_all(&bin).unwrap();
    std::fs::write(bin.join("li"), format!("#!/bin/sh\n{li}\n")).unwrap();
    std::fs::set_permissions(bin.join("li"), PermissionsExt::from_mode(0o755)).unwrap();
    let mut program = bench.program([&["worker"], words].concat());
    let path = std::env::var("PATH").unwrap();
    program
        .env("PATH", format!("{}:{path}", bin.display()))
        .env("LIONAGI_STATE_DB_URL", operator_address(bench))
        .env("LIONAGI_INVOCATION_ID", "of the worker");
    Worker::start(program, bench.log_file())
}

fn agent() -> TaskApplication {
    let mut app = TaskApplication::new("agent", "host");
    app.args.insert("action_model".into(), json!("claude").into());
    app.args.insert("action_prompt".into(), json!("say a word").into());
    app
}

/// The operator's address of the same server and database.
fn operator_address(bench: &Bench) -> String {
    let database = bench.place.url.split('?').next().unwrap().rsplit('/').next().unwrap();
    format!("postgresql+asyncpg://theirs/{database}")
}

/// The address of the store that `li` must get.
fn address(bench: &Bench) -> String {
    match bench.place.url.strip_prefix("sqlite:") {
        Some(path) => format!("sqlite:///{path}"),
        None => operator_address(bench),
    }
}

/// The attempts that Studio shows, the oldest first.
fn shown(bench: &Bench) -> Vec<String> {
    bench.texts(
        "SELECT skill || ' ' || status || ' ' || coalesce(status_reason_code, '') || ' '
           || CASE WHEN ended_at IS NULL THEN 'open' ELSE 'ended' END AS value
         FROM invocations ORDER BY started_at, id",
    )
}

#[test]
fn li_finds_an_invocation_for_its_session_which_ends_with_the_attempt() {
    on_engines(|bench| {
        share(bench);
        let id = bench.submit(&agent());
        let li = r#"echo "$LIONAGI_INVOCATION_ID $LIONAGI_STATE_DB_URL" >>said
            until [ -e go ]; do sleep 0.1; done"#;
        let mut worker = worker(bench, &["--until-empty"], li);
        let said = until(|| bench.lines("said").pop().ok_or("li has not said anything".into()));
        let (invocation, store) = said.split_once(' ').unwrap();
        assert_eq!(store, address(bench));
        assert_eq!(shown(bench), ["task:agent running run.started.ok open"]);
        let row = "SELECT id || ' ' || plugin || ' ' || prompt AS value FROM invocations";
        assert_eq!(bench.texts(row), [format!("{invocation} leasehold say a word")]);
        assert_eq!(bench.run(&id).invocation_id.as_deref(), Some(invocation));

        // Studio ends an open invocation after two hours. The outcome of the attempt must replace that status.
        bench.place.raw().run("UPDATE invocations SET status = 'timed_out', ended_at = 1");
        std::fs::write(bench.file("go"), "").unwrap();
        worker.leaves_with(0);
        assert_eq!(shown(bench), ["task:agent completed run.completed.ok ended"]);
        bench.assert_consistent();
    });
}

#[test]
fn each_attempt_has_an_invocation_and_only_li_gets_its_id() {
    on_engines(|bench| {
        share(bench);
        let says = "echo ${LIONAGI_INVOCATION_ID:-none} ${LIONAGI_STATE_DB_URL-none} >>said";
        let retried = ["--max-failures", "2", "--backoff", "0s"];
        bench.submit_script(&retried, &format!("{says}; exit 3"));
        worker(bench, &["--until-empty"], "").leaves_with(0);
        assert_eq!(bench.lines("said"), ["none none"; 2]);
        let failed = ["retry_wait.backoff", "failed.exit_nonzero"];
        assert_eq!(shown(bench), failed.map(|why| format!("task:command failed run.{why} ended")));

        let mut plan = TaskApplication::new("workflow", "host");
        let args = json!({"action_command": "sh", "action_command_args": ["-c", says]});
        let steps = json!([
            {"kind": "command", "args": args},
            {"kind": "agent", "args": {"action_model": "claude", "action_prompt": "p"}},
        ]);
        plan.args.insert("steps".into(), steps.into());
        let id = bench.submit(&plan);
        worker(bench, &["--until-empty"], says).leaves_with(0);
        let run = bench.run(&id);
        assert_eq!(run.status, "completed", "{run:?}");
        let invocation = run.invocation_id.unwrap();
        let said = bench.lines("said");
        assert_eq!(said[2..], ["none none".into(), format!("{invocation} {}", address(bench))]);
        assert_eq!(shown(bench)[2..], ["task:workflow completed run.completed.ok ended"]);

        // If the task names another store, `li` gets no invocation id, because that store has no such row.
        let words = ["submit", "agent", "--arg", "action_model=claude", "--arg", "action_prompt=p"];
        let own = ["--env", "LIONAGI_STATE_DB_URL=of the task"];
        assert!(bench.program(words.iter().chain(&own)).status().unwrap().success());
        worker(bench, &["--until-empty"], says).leaves_with(0);
        assert_eq!(bench.lines("said")[4..], ["none of the task"]);
    });
}

#[test]
fn the_invocation_of_an_attempt_ends_although_its_worker_was_killed() {
    on_engines(|bench| {
        share(bench);
        let lease = ["--lease-ttl", "5s", "--tick", "1s", "--supervision", "direct"];
        let id = bench.submit(&sh("echo $$ >>pids; [ -e go ] || exec sleep 600"));
        let first = worker(bench, &lease, "");
        let pid = until(|| bench.lines("pids").pop().ok_or("it has not started".into()));
        first.kill();
        let pid = rustix::process::Pid::from_raw(pid.parse().unwrap()).unwrap();
        rustix::process::kill_process(pid, Signal::KILL).unwrap();
        std::fs::write(bench.file("go"), "").unwrap();
        worker(bench, &[&lease[..], &["--until-empty"]].concat(), "").leaves_with(0);
        assert_eq!(bench.run(&id).lease_attempts, 2);
        let rows = [
            "task:command aborted run.queued.lease_expired ended",
            "task:command completed run.completed.ok ended",
        ];
        assert_eq!(shown(bench), rows);
    });
}

#[test]
fn an_adopted_task_keeps_its_invocation() {
    on_engines(|bench| {
        share(bench);
        let id = bench.submit(&sh("echo x >>starts; until [ -e go ]; do sleep 0.1; done"));
        let first = worker(bench, &[], "");
        until(|| bench.lines("starts").pop().ok_or("it has not started".into()));
        first.kill();
        let mut second = worker(bench, &["--until-empty"], "");
        until_logged(&second, "adopted");
        std::fs::write(bench.file("go"), "").unwrap();
        second.leaves_with(0);
        assert_eq!((bench.run(&id).lease_attempts, bench.lines("starts").len()), (1, 1));
        assert_eq!(shown(bench), ["task:command completed run.completed.ok ended"]);
    });
}

/// The stub of lionagi's table must not keep a task from ending.
#[test]
fn a_store_of_our_own_has_no_invocations() {
    on_engines(|bench| {
        let ids = [bench.submit(&agent()), bench.submit(&command("true", &[]))];
        let says = "echo ${LIONAGI_INVOCATION_ID:-none} $LIONAGI_STATE_DB_URL >>said";
        worker(bench, &["--until-empty"], says).leaves_with(0);
        assert_eq!(bench.lines("said"), [format!("none {}", operator_address(bench))]);
        for id in &ids {
            let run = bench.run(id);
            assert_eq!((run.status.as_str(), run.invocation_id), ("completed", None));
        }
        assert_eq!(bench.texts("SELECT id AS value FROM invocations"), [""; 0]);
    });
}

#[test]
fn a_rejected_step_closes_only_the_account_of_its_own_agent() {
    on_engines(|bench| {
        let output = |words: &[&str]| {
            let output = bench.program(words).output().unwrap();
            assert!(output.status.success(), "{output:?}");
            String::from_utf8(output.stdout).unwrap()
        };
        output(&["limit", "set", "claude", "4"]);
        // A step without an agent has called a provider's API.
        for (agent, status) in [(json!(null), "retry_wait"), (json!("codex"), "queued")] {
            let flow = ["submit", "flow", "--uses=claude", "--arg=action_model=claude"];
            let id = output(&[&flow[..], &["--arg=action_prompt=p"]].concat());
            let error = "unexpected status 401 Unauthorized";
            let report = json!({"attempt": 1, "error": error, "agent": agent});
            let li = format!("echo '{report}' >$LEASEHOLD_TASK_DIR/.leasehold-li.json; exit 1");
            worker(bench, &["--once"], &li).leaves_with(0);
            assert_eq!(bench.run(id.trim()).status, status);
        }
        let closed = "SELECT name AS value FROM leasehold_limits WHERE closed_until IS NOT NULL";
        assert_eq!(bench.texts(closed), ["codex"]);
        worker(bench, &["--once"], "").leaves_with(0);
        let attempts = "SELECT CAST(lease_attempts AS TEXT) AS value FROM schedule_runs";
        assert_eq!(bench.texts(attempts), ["1", "1"]);
        bench.assert_consistent();
    });
}

/// A record as the first release with a journal wrote it. Its environment is `PATH=/usr/bin:/bin` and `KEY=kept`.
const RECORD: &str = r#"{"command": {
    "name": "notes", "kind": "command", "args": "{\"action_command\": \"sh\"}", "is_resume": false, "agent": null,
    "limit": "studio:launches", "slots": 4, "cwd": "/", "timeout": 7200.0, "state_url": null,
    "argv": ["sh", "/gone.yaml"], "file": [1, "echo $KEY $PWD $LIONAGI_INVOCATION_ID >&2; exit 7"],
    "environment": "UEFUSD0vdXNyL2JpbjovYmluAEtFWT1rZXB0"
}}"#;

#[test]
fn a_recorded_run_is_queued_once_and_runs_only_on_its_host() {
    on_engines(|bench| {
        let state = bench.file("studio-host");
        let run = |state: &std::path::Path, arguments: &[&str]| {
            let output =
                bench.program(arguments).env("LEASEHOLD_STATE_DIR", state).output().unwrap();
            assert!(output.status.success(), "{output:?}");
            serde_json::from_slice::<serde_json::Value>(&output.stdout).unwrap_or_default()
        };
        let journal =
            run(&state, &["studio-bridge", "setup"])["journal"].as_str().unwrap().to_owned();
        std::fs::create_dir_all(&journal).unwrap();
        std::fs::write(format!("{journal}/abc.json"), RECORD).unwrap();
        let submit = |invocation| run(&state, &["studio-bridge", "submit", invocation]);
        let id = submit("abc")["task"].as_str().unwrap().to_owned();
        assert_eq!(submit("abc")["task"], id);
        assert_eq!(submit("./abc")["refused"], r#""./abc" is not an invocation id"#);

        let worker = ["worker", "--once", "--allow-command=sh"];
        run(&bench.file("other-host"), &worker);
        assert_eq!(bench.run(&id).lease_attempts, 0);
        run(&state, &worker);
        let task = bench.run(&id);
        assert_eq!((task.exit_code, task.error_detail.unwrap().trim()), (Some(7), "kept / abc"));
    });
}
