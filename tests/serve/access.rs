//! Only people and programs with a token reach anything, and no other web site can use their browser.

use serde_json::{Value, json};
use testkit::bench::{on_engines, on_sqlite};

use crate::serve::client::Server;

#[test]
fn each_wrong_request_gets_its_status_and_changes_nothing() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let task = r#"{"command": ["true"]}"#;
        let bearer = |scope| format!("authorization: Bearer {}\r\n", server.token(scope));
        let operate = bearer("operate");
        let form = format!("{operate}content-type: application/x-www-form-urlencoded\r\n");
        let posted = |headers: &str| server.ask_with("POST", "/api/v1/tasks", headers, task);
        for (what, answer, status, code) in [
            ("no token", posted(""), 401, "not_signed_in"),
            ("a wrong token", posted("authorization: Bearer lh_wrong\r\n"), 401, "not_signed_in"),
            ("too weak a token", posted(&bearer("read")), 403, "scope"),
            (
                "a foreign name",
                posted(&format!("{operate}host: evil.example\r\n")),
                421,
                "unknown_host",
            ),
            (
                "a foreign page",
                posted(&format!("{operate}origin: https://evil.example\r\n")),
                403,
                "foreign_origin",
            ),
            ("a form", posted(&form), 415, "not_json"),
            ("no such page", server.ask("GET", "/nothing", ""), 404, "not_found"),
            ("a wrong method", server.ask("DELETE", "/api/v1/tasks", ""), 405, "method"),
        ] {
            let problem = answer.with(status);
            assert_eq!(problem["code"], code, "{what}");
            assert_eq!(answer.header("content-type"), Some("application/problem+json"), "{what}");
            let detail = problem["detail"].as_str().unwrap();
            assert!(
                !detail.is_empty() && !detail.contains("--") && !detail.contains('`')
                    || code == "not_signed_in"
            );
        }
        assert_eq!(server.get("/tasks")["tasks"].as_array().unwrap().len(), 0);
        assert_eq!(posted(&bearer("submit")).status, 201);
        let cancel = |scope| server.ask_with("POST", "/api/v1/tasks/x/cancel", &bearer(scope), "");
        assert_eq!((cancel("submit").status, cancel("operate").status), (403, 404));
        // This needs no token.
        assert_eq!(server.ask_with("GET", "/api/v1/health", "", "").status, 200);
        assert_eq!(server.ask_with("GET", "/metrics", "", "").status, 401);
    });
}

#[test]
fn a_link_from_another_site_is_opened_again_so_that_the_browser_sends_its_cookie() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let from = |site| {
            server.ask_with("GET", "/tasks/7f3a", &format!("sec-fetch-site: {site}\r\n"), "")
        };
        assert!(from("cross-site").body.contains("href=\"/tasks/7f3a\" data-go"));
        assert_eq!(from("same-origin").header("location"), Some("/sign-in"));
    });
}

#[test]
fn a_link_signs_a_browser_in_once_and_also_through_a_restart() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let page = |server: &Server, cookie: &str| {
            server.ask_with("GET", "/", &format!("cookie: {cookie}\r\n"), "")
        };
        assert_eq!(page(&server, "a=b").header("location"), Some("/sign-in"));
        let path = format!("/sign-in/{}", server.link);
        let first = server.ask_with("GET", &path, "", "");
        let cookie = first.header("set-cookie").unwrap().to_owned();
        assert!(cookie.contains("HttpOnly") && cookie.contains("SameSite=Strict"), "{cookie}");
        let cookie = cookie.split(';').next().unwrap();
        assert_eq!(server.ask_with("GET", &path, "", "").header("set-cookie"), None);
        let shown = page(&server, cookie);
        assert_eq!(shown.status, 200);
        let policy = shown.header("content-security-policy").unwrap();
        assert!(policy.contains("default-src 'none'") && !policy.contains("unsafe"), "{policy}");

        let address = server.address.to_string();
        server.process.kill();
        let server = Server::at(bench, &address, &["--no-worker"]);
        assert_eq!(page(&server, cookie).status, 200);
        assert_eq!(server.ask_with("GET", &path, "", "").header("set-cookie"), None);
        // Whoever can read the tokens can make a new link.
        let link = bench.program(["serve", "--link", "--listen", &address]).output().unwrap();
        let link = String::from_utf8(link.stdout).unwrap();
        let path = link.trim().strip_prefix(&format!("http://{address}")).unwrap();
        assert!(server.ask_with("GET", path, "", "").header("set-cookie").is_some());
    });
}

#[test]
fn commands_need_the_permission_of_the_operator() {
    on_engines(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let post = |path: &str, body: &str| server.ask("POST", path, body);
        let refused = post("/api/v1/tasks", r#"{"command": ["curl", "x"]}"#).with(403);
        assert_eq!(refused["code"], "command_not_allowlisted");
        // A kind that comes with the program runs a program, too.
        assert_eq!(
            post("/api/v1/tasks", r#"{"action_kind": "claude", "args": {"prompt": "x"}}"#).status,
            403
        );
        let check = r#"{"command": ["true"], "cwd": "/", "contract": {"check": {"argv": ["curl"], "timeout": 5}}}"#;
        assert_eq!(post("/api/v1/tasks", check).status, 403);
        if bench.engine() == "sqlite" {
            // The owner of the store may run anything, but nobody else can change what that is.
            let own = bench
                .program(["add", "--after", "1h", "--name", "own", "--", "ls"])
                .output()
                .unwrap();
            assert!(own.status.success(), "{own:?}");
            let edit = |body: &str| server.ask("PATCH", "/api/v1/tasks/own", body);
            assert_eq!(edit(r#"{"name": "mine", "priority": 5}"#).with(200)["name"], "mine");
            let edit = |body: &str| server.ask("PATCH", "/api/v1/tasks/mine", body);
            assert_eq!(edit(r#"{"command": ["curl"]}"#).status, 403);
            assert_eq!(
                edit(r#"{"cwd": "/tmp"}"#).status,
                403,
                "./run would be another program there"
            );
            assert_eq!(edit(r#"{"command": ["true"]}"#).with(200)["command"], "true");
        }
    });
}

#[test]
fn clients_run_programs_of_an_allowed_directory() {
    on_engines(|bench| {
        let server = Server::start(bench, &["--allow-command", "/bin"]);
        let submit = |task: Value| server.ask("POST", "/api/v1/tasks", &task.to_string());
        submit(json!({ "command": ["./echo", "hi"], "cwd": "/bin", "name": "t" })).with(201);
        assert_eq!(server.ended("t")["status"], "completed");
        for (task, advice) in [
            (json!({ "command": ["./echo"] }), "`cwd`"),
            (
                json!({ "command": ["./echo"], "cwd": "/opt" }),
                "add \"/opt/echo\" to `worker.allow`",
            ),
            (json!({ "command": ["true"], "check": "/opt/x" }), "add \"/opt/x\""),
        ] {
            let refused = submit(task).with(403);
            assert_eq!(refused["code"], "command_not_allowlisted");
            assert!(refused["detail"].as_str().unwrap().contains(advice), "{refused}");
        }
    });
}

#[test]
fn clients_run_only_what_the_operator_has_named() {
    on_engines(|bench| {
        let server = Server::start(bench, &["--client-env", "COLOUR"]);
        let submit = |task: Value| server.ask("POST", "/api/v1/tasks", &task.to_string());
        for (task, status, code) in [
            (
                json!({ "command": ["true"], "env": { "PATH": "/tmp" } }),
                403,
                "variable_not_allowed",
            ),
            (json!({ "command": ["git", "status"] }), 403, "command_not_allowlisted"),
            (
                json!({ "action_kind": "agent", "args": { "action_prompt": "x" } }),
                403,
                "command_not_allowlisted",
            ),
            (
                json!({ "action_kind": "playbook", "args": { "action_playbook": "x" } }),
                403,
                "command_not_allowlisted",
            ),
            (
                json!({ "command": ["true"], "contract": { "files": [{ "path": "/etc/passwd" }], "old_files": true } }),
                400,
                "invalid",
            ),
        ] {
            assert_eq!(submit(task).with(status)["code"], code);
        }
        let script = "echo $COLOUR; exit 1";
        let task =
            json!({ "command": ["sh", "-c", script], "name": "paint", "env": { "COLOUR": "red" } });
        submit(task).with(201);
        assert_eq!(server.ended("paint")["status"], "failed");
        assert_eq!(server.get("/tasks/paint/log")["pieces"][0]["text"], "red\n");
        let retry = |env: Value| {
            server.ask("POST", "/api/v1/tasks/paint/retry", &json!({ "env": env }).to_string())
        };
        retry(json!({ "PATH": "/tmp" })).with(403);
        retry(json!({ "COLOUR": "blue" })).with(201);
    });
}
