//! Named tokens as submitters, over HTTP, MCP and the pages.

use serde_json::{Value, json};
use testkit::bench::{Bench, on_engines};
use testkit::polling::{check, until};

use crate::serve::client::{Answer, Server};

struct Caller<'a> {
    server: &'a Server,
    headers: String,
}

impl Caller<'_> {
    fn new<'a>(bench: &Bench, server: &'a Server, name: &str) -> Caller<'a> {
        let created =
            bench.program(["token", "create", name, "--scope", "operate"]).output().unwrap();
        assert!(created.status.success(), "{created:?}");
        let token = String::from_utf8(created.stdout).unwrap();
        Caller { server, headers: format!("authorization: Bearer {}\r\n", token.trim()) }
    }

    fn ask(&self, method: &str, path: &str, body: &str) -> Answer {
        self.server.ask_with(method, path, &self.headers, body)
    }

    fn submit(&self, name: &str) -> Value {
        let task = json!({ "command": ["sh", "-c", "true"], "name": name }).to_string();
        self.ask("POST", "/api/v1/tasks", &task).with(201)
    }

    fn listed(&self, query: &str) -> Value {
        self.ask("GET", &format!("/api/v1/tasks?{query}"), "").with(200)
    }

    fn tool(&self, name: &str, arguments: Value) -> String {
        let params = json!({ "name": name, "arguments": arguments });
        let call = json!({ "jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params });
        let headers = format!("{}accept: application/json, text/event-stream\r\n", self.headers);
        let answer = self.server.ask_with("POST", "/mcp", &headers, &call.to_string()).with(200);
        answer["result"]["content"][0]["text"].as_str().unwrap().to_owned()
    }
}

fn names(page: &Value) -> Vec<&str> {
    page["tasks"].as_array().unwrap().iter().map(|task| task["name"].as_str().unwrap()).collect()
}

#[test]
fn a_named_token_is_the_submitter_and_the_actor() {
    on_engines(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let (ci, bot) = (Caller::new(bench, &server, "ci"), Caller::new(bench, &server, "bot"));
        let older = ci.submit("train");
        assert_eq!(older["submitter"], json!("ci"));
        bot.tool("submit", json!({ "command": ["sh", "-c", "true"], "name": "train" }));
        assert_eq!(server.get("/tasks/train")["submitter"], json!("bot"));
        let unnamed = server.get(&format!("/tasks/{}", server.submit("true")));
        let host = format!("@{}", leasehold::host_name());
        assert!(unnamed["submitter"].as_str().unwrap().ends_with(&host), "{unnamed}");

        assert_eq!(ci.ask("POST", "/api/v1/tasks/train/cancel", "").with(200)["id"], older["id"]);
        assert_eq!(
            ci.ask("GET", "/api/v1/tasks/train/history", "").with(200)[0]["by"],
            json!("operator ci")
        );
        let listed = bot.tool("list", json!({ "submitter": "ci" }));
        assert!(listed.contains("train (by ci) cancelled") && !listed.contains('\n'), "{listed}");
        assert!(bot.tool("list", json!({ "mine": true })).contains("train queued"));

        let forged = json!({ "command": ["sh", "-c", "true"], "submitter": "bot" }).to_string();
        assert_eq!(ci.ask("POST", "/api/v1/tasks", &forged).status, 400);
    });
}

#[test]
fn lists_and_bulk_actions_keep_their_submitter_on_every_page() {
    on_engines(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let (ci, bot) = (Caller::new(bench, &server, "ci"), Caller::new(bench, &server, "bot"));
        for name in ["a", "b", "c"] {
            ci.submit(name);
            bot.submit(&format!("other-{name}"));
        }
        let first = bot.listed("submitter=ci&status=queued&limit=2");
        assert_eq!(names(&first), ["c", "b"]);
        let cursor = first["next"].as_str().unwrap();
        assert_eq!(names(&ci.listed(&format!("mine=true&status=queued&cursor={cursor}"))), ["a"]);
        assert!(names(&ci.listed("submitter=%00")).is_empty());

        let all = ci.ask("GET", "/tasks", "").body;
        assert!(
            all.contains("?submitter=bot\">bot<") && all.contains("?submitter=ci\">Only mine<"),
            "{all}"
        );
        let own = ci.ask("GET", "/tasks?submitter=ci&group=waiting", "").body;
        assert!(
            own.contains("3 tasks waiting, submitted by ci") && !own.contains("other-"),
            "{own}"
        );
        assert!(own.contains("name=\"submitter\" value=\"ci\""), "{own}");
        assert!(ci.ask("GET", "/tasks?submitter=%3Cb%3E", "").body.contains("by &lt;b&gt;"));

        let headers = format!("{}content-type: application/x-www-form-urlencoded\r\n", ci.headers);
        let form = "verb=cancel&confirmed=1&all=1&group=waiting&submitter=ci";
        assert_eq!(server.ask_with("POST", "/bulk", &headers, form).status, 200);
        assert_eq!(names(&ci.listed("status=queued")), ["other-a", "other-b", "other-c"]);
    });
}

#[test]
fn a_report_can_be_about_one_submitter() {
    on_engines(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let (ci, bot) = (Caller::new(bench, &server, "ci"), Caller::new(bench, &server, "bot"));
        ci.submit("ci-done");
        bot.submit("bot-done");
        bench.work(&["--until-empty"]);
        bench
            .place
            .raw()
            .run("UPDATE leasehold_attempts SET input_tokens = 1, output_tokens = 1, cost_usd = 2");
        let batch =
            json!({ "name": "sweep", "command": ["sh", "-c", "true"], "each": { "n": [1, 2] } });
        bot.ask("POST", "/api/v1/batches", &batch.to_string()).with(201);
        (0..9).for_each(|_| drop(bot.submit("bot-waits")));
        ci.submit("ci-waits");

        let report = |query: &str| ci.ask("GET", &format!("/api/v1/report?{query}"), "").with(200);
        let figures = |it: &Value| {
            json!([
                it["counts"]["done"],
                it["counts"]["waiting"],
                it["cost"]["usd"],
                it["batches"].as_array().unwrap().len()
            ])
        };
        let own = report("mine=true");
        assert_eq!(figures(&own), json!([1, 1, 2.0, 0]));
        assert_eq!([&own["done"][0]["name"], &own["waiting"][0]["label"]], ["ci-done", "ci-waits"]);
        assert_eq!(figures(&report("submitter=bot")), json!([1, 11, 2.0, 1]));
        assert_eq!(figures(&report("")), json!([2, 12, 4.0, 1]));
        assert!(!ci.tool("report", json!({ "mine": true })).contains("bot-"));
        let mut typed = bench.program(["report", "--mine", "--json"]);
        let typed = typed.env("LEASEHOLD_SUBMITTER", "ci").output().unwrap();
        assert_eq!(figures(&serde_json::from_slice(&typed.stdout).unwrap()), figures(&own));
    });
}

#[test]
fn clients_name_hosts_and_see_their_pauses() {
    on_engines(|bench| {
        let server = Server::start(bench, &[]);
        let ci = Caller::new(bench, &server, "ci");
        ci.submit("anywhere");
        let task = json!({ "command": ["sh", "-c", "true"], "name": "there", "on_host": "gpu9" });
        let task = ci.ask("POST", "/api/v1/tasks", &task.to_string()).with(201);
        assert!(task["warnings"][0].as_str().unwrap().contains("no known worker is on host gpu9"));
        assert_eq!(names(&ci.listed("host=GPU9")), ["there"]);
        let listed = ci.tool("list", json!({ "host": "gpu9" }));
        assert!(
            listed.contains("warning: no known worker") && !listed.contains("anywhere"),
            "{listed}"
        );
        assert_eq!(ci.ask("GET", "/api/v1/tasks?host=a,b", "").status, 400);

        let paused = bench.program(["pause", "--host", &leasehold::host_name()]).output().unwrap();
        assert!(paused.status.success(), "{paused:?}");
        until(|| check(server.get("/workers")[0]["paused"] == true, "no worker is paused"));
        assert!(ci.ask("GET", "/workers", "").body.contains("Its host is paused"));
        assert!(ci.ask("GET", "/", "").body.contains("Paused: the host"));
    });
}
