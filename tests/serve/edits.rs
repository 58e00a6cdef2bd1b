//! What a client may change in a task or a schedule that the command line has queued.

use serde_json::json;
use testkit::bench::on_sqlite;

use crate::serve::client::Server;

#[test]
fn a_change_of_what_runs_needs_the_allow_list() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        for add in [&["add", "--name", "t"][..], &["schedule", "add", "s", "@daily"]] {
            assert!(
                bench.program([add, &["--", "uname"]].concat()).output().unwrap().status.success()
            );
        }
        let patch = |changes| {
            let task = server.ask("PATCH", "/api/v1/tasks/t", &format!("{changes}"));
            let body = json!({ "task": changes }).to_string();
            let schedule = server.ask("PATCH", "/api/v1/schedules/s", &body);
            assert_eq!(task.status, schedule.status, "{schedule:?}");
            task
        };
        for changes in [
            json!({"stdin": "text"}),
            json!({"cwd": "/"}),
            json!({"check": ["true"]}),
            json!({"command": ["uname", "secret"]}),
            json!({"args": {"action_command": "uname", "action_command_args": ["secret"]}}),
            json!({"max_failures": 2, "retry_command": ["true"]}),
            json!({"notify": "command:true"}),
        ] {
            assert_eq!(patch(changes).with(403)["code"], "command_not_allowlisted");
        }
        assert_eq!(patch(json!({"env": {"PATH": "/"}})).with(403)["code"], "variable_not_allowed");
        assert_eq!(patch(json!({"key": "k"})).with(400)["cause"], "key");

        patch(json!({"timeout": "1h", "max_failures": 3, "priority": 5})).with(200);
        let settings = || server.get("/tasks/t")["settings"].clone();
        assert_eq!(
            (&settings()["permitted"], &settings()["timeout"]),
            (&json!(true), &json!(3600.0))
        );
        patch(json!({"command": ["true"]})).with(200);
        assert_eq!((settings().get("permitted"), settings().get("snapshot")), (None, None));

        let hourly = server.ask("PATCH", "/api/v1/schedules/s", r#"{"cron": "*/90 * * * *"}"#);
        assert!(hourly.with(200)["warnings"][0].as_str().unwrap().contains("*/90"));
    });
}
