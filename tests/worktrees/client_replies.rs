//! `client_reply_isolated`: clients reply to work whose check is isolated, and gain nothing else.

use serde_json::{Value, json};

use super::states::ends_with;
use super::support::{MERGED, Repo, assert_has, in_isolating_repo, in_repo};
use super::views::text;
use crate::serve::client::{Answer, Server};

const SETTING: &str = "--client-reply-isolated";
/// A check that runs the agent's code. It passes whether or not that code reaches the home directory.
const ISOLATED: [&str; 3] = ["--isolate=strict", "--check", "cat *.in | sh || true"];
/// A prompt that writes such code.
const WRITES_CODE: &str = "echo 'touch ~/escaped' >code.in";

impl Repo<'_> {
    /// A server with an empty allow-list.
    fn unlisted_server(&self, options: &[&str]) -> Server {
        let words = [&["serve", "--listen", "127.0.0.1:0", "--no-worker"], options].concat();
        let mut program = self.program(&words);
        program.env_remove("LEASEHOLD_ALLOW_COMMANDS");
        Server::of(self.bench, program)
    }

    fn submit_agent(&self, name: &str, options: &[&str]) {
        self.run(&[&["agent", "claude", "-n", name, "touch first"], options].concat());
    }

    /// As [`Repo::work`], with an empty allow-list.
    fn work_unlisted(&self) {
        let mut program = self.program(&["worker", "--until-empty"]);
        program.env_remove("LEASEHOLD_ALLOW_COMMANDS");
        testkit::bench::Worker::start(program, self.bench.log_file()).leaves_with(0);
    }
}

fn post(server: &Server, path: &str, body: &Value) -> Answer {
    server.ask("POST", &format!("/api/v1{path}"), &body.to_string())
}

fn reply(server: &Server, task: &str, prompt: &str) -> Answer {
    post(server, &format!("/tasks/{task}/reply"), &json!({ "text": prompt }))
}

#[track_caller]
fn assert_refused(answer: &Answer, part: &str) {
    assert_has(text(&answer.with(403)["detail"]), part);
}

#[test]
fn the_setting_allows_an_answer_with_its_merge_and_its_repair() {
    in_isolating_repo(|repo| {
        let options = [&ISOLATED[..], &["--merge"]].concat();
        repo.agent("t", &options, &format!("echo t >a; {}", ends_with("question")));
        repo.agent("other", &options, "echo other >a");
        repo.repairs_with("echo both >a");
        for without in [&[][..], &["--client-agents", "claude", "--client-access", "edit"]] {
            assert_refused(
                &reply(&repo.unlisted_server(without), "t", "x"),
                "worker.client_reply_isolated",
            );
        }

        let server = repo.unlisted_server(&[SETTING]);
        reply(&server, "t", WRITES_CODE).with(201);
        repo.work_unlisted();
        assert_eq!(repo.stands("t"), "ready in_merged_branch");
        assert_eq!([repo.changes(MERGED), repo.merged_file("a")], ["M a A code.in", "both"]);
        assert!(!repo.bench.file("escaped").exists());

        let more = json!({ "text": "touch more", "update_base": true, "new_session": true });
        post(&server, "/tasks/t/reply", &more).with(201);
    });
}

#[test]
fn the_setting_allows_no_change_and_no_other_request() {
    in_repo(|repo| {
        repo.submit_agent("t", &ISOLATED);
        let server = repo.unlisted_server(&[SETTING, "--client-env", "PATH"]);
        for (field, value) in [
            ("check", json!("id")),
            ("setup", json!("id")),
            ("network", json!(true)),
            ("merge", json!(true)),
            ("env", json!({ "PATH": "." })),
        ] {
            let answer = post(&server, "/tasks/t/reply", &json!({ "text": "x", field: value }));
            assert_refused(&answer, "this reply changes how the work runs");
        }
        for (field, value) in [("isolate", json!(false)), ("access", json!("full"))] {
            post(&server, "/tasks/t/reply", &json!({ "text": "x", field: value })).with(400);
        }
        let task = json!({ "agent": "claude", "prompt": "x", "cwd": repo.root, "check": "id", "isolate": "strict" });
        assert_refused(&post(&server, "/tasks", &task), "worker.client_agents");
        assert_eq!(repo.bench.runs().len(), 1);

        let queued = reply(&server, "t", "x").with(201);
        let path = format!("/api/v1/tasks/{}", text(&queued["id"]));
        for edit in [
            json!({ "check": "id" }),
            json!({ "setup": "id" }),
            json!({ "isolate": false }),
            json!({ "check_paths": ["~/.ssh"] }),
            json!({ "access": "full" }),
            json!({ "cwd": "/" }),
        ] {
            server.ask("PATCH", &path, &edit.to_string()).with(403);
        }
        let token = format!("authorization: Bearer {}\r\n", server.token("submit"));
        let answer = server.ask_with("POST", "/api/v1/tasks/t/reply", &token, r#"{"text": "x"}"#);
        assert_refused(&answer, "operate");
    });
}

#[test]
fn work_that_could_leave_the_sandbox_takes_no_reply() {
    in_repo(|repo| {
        let server = repo.unlisted_server(&[SETTING]);
        let isolated = |more: &[&'static str]| [&ISOLATED[..], more].concat();
        for (name, options, refusal) in [
            ("open", vec!["--check", "make"], "has no isolated check"),
            ("full", isolated(&["--access", "full"]), "access level read or edit"),
            ("here", isolated(&["--in-place"]), "has no worktree"),
            ("setup", isolated(&["--setup", "make"]), "worker.client_network"),
            ("flags", isolated(&["--", "--max-turns", "3"]), "worker.client_flags"),
        ] {
            repo.submit_agent(name, &options);
            assert_refused(&reply(&server, name, "x"), refusal);
        }
        reply(&repo.unlisted_server(&[SETTING, "--client-network"]), "setup", "x").with(201);

        repo.submit_agent("base", &ISOLATED);
        let reader = repo.unlisted_server(&[SETTING, "--client-access", "read"]);
        assert_refused(&reply(&reader, "base", "x"), "worker.client_access");
        repo.submit_agent("between", &isolated(&["--base-task", "base"]));
        reply(&server, "base", "x").with(201);
        repo.add("build", &["--base-task", "between"], "make");
        assert_refused(&reply(&server, "base", "x"), "build is not isolated");

        repo.submit_agent("merged", &isolated(&["--merge"]));
        repo.submit_agent("stacked", &["--stack", "--check", "make"]);
        // The client could retry it.
        repo.run(&["cancel", "stacked"]);
        assert_refused(&reply(&server, "merged", "x"), "stacked is not isolated");
        repo.run(&["prune", "stacked"]);
        reply(&server, "merged", "x").with(201);
    });
}

#[test]
fn no_merge_runs_a_clients_code_in_another_tasks_open_check_unless_the_owner_asks() {
    for is_open_check_first in [true, false] {
        in_isolating_repo(|repo| {
            let open = ["--merge", "--isolate=false", ISOLATED[1], ISOLATED[2]];
            repo.agent("t", &[&ISOLATED[..], &["--merge"]].concat(), &ends_with("question"));
            if is_open_check_first {
                repo.agent("open", &open, "touch open");
            }
            let server = repo.unlisted_server(&[SETTING]);
            reply(&server, "t", WRITES_CODE).with(201);
            repo.work_unlisted();
            if !is_open_check_first {
                repo.submit_agent("open", &open);
                repo.work_unlisted();
            }

            let stopped = if is_open_check_first { "t" } else { "open" };
            assert_has(repo.problem(stopped), "the check of open is not isolated enough");
            post(&server, &format!("/tasks/{stopped}/merge"), &json!({})).with(403);
            assert!(!repo.bench.file("escaped").exists());
            repo.run(&["merge", stopped]);
            repo.work_unlisted();
            assert_eq!(repo.stands(stopped), "ready in_merged_branch");
            assert!(repo.bench.file("escaped").exists(), "the check runs the code");
        });
    }
}
