//! `leasehold open`: who gets the owner's right, and where it ends. `tests/web/review.test.js` uses it in a browser.

use std::fs;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;
use testkit::bench::{Worker, on_postgres};
use testkit::polling::until;

use crate::serve::client::{Answer, Server};
use crate::worktrees::support::{COMMIT, Repo, assert_has, exits, in_repo};

fn between<'a>(text: &'a str, start: &str, end: char) -> Option<&'a str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}

/// Starts `open` in the home directory, with both of its streams in the log.
fn open(repo: &Repo<'_>, variables: &[(&str, &str)]) -> Server {
    fs::write(repo.bench.file("profile"), "cd; exec >&2").unwrap();
    let mut program = repo.in_profile(&["open"]);
    program.env_remove("LEASEHOLD_ALLOW_COMMANDS").envs(variables.iter().copied());
    let process = Worker::start(program, repo.bench.log_file());
    let address = logged(&process, "http://", '/').parse().unwrap();
    Server::opened(process, address)
}

fn logged(process: &Worker, start: &str, end: char) -> String {
    until(|| between(&process.log(), start, end).map(str::to_owned).ok_or_else(|| process.log()))
}

struct Browser {
    server: Server,
    link: String,
    cookie: String,
    password: String,
}

impl Browser {
    fn of(server: Server) -> Browser {
        let link = format!("/sign-in/{}", logged(&server.process, "/sign-in/", '\n'));
        let page = server.ask_with("GET", &link, "", "");
        let cookie =
            format!("cookie: {}\r\n", between(&page.headers, "set-cookie: ", ';').unwrap());
        let pair =
            ["data-user=\"", "data-password=\""].map(|it| between(&page.body, it, '"').unwrap());
        let password = format!("authorization: Basic {}\r\n", STANDARD.encode(pair.join(":")));
        Browser { server, link, cookie, password }
    }

    fn ask(&self, method: &str, path: &str, body: &str) -> Answer {
        let Browser { server, cookie, password, .. } = self;
        let headers = format!("{cookie}{password}origin: http://{}\r\n", server.address);
        server.ask_with(method, path, &headers, body)
    }

    fn page(&self, path: &str) -> String {
        self.ask("GET", path, "").body
    }
}

#[test]
fn a_reply_needs_the_cookie_and_the_password_of_a_link_that_works_once() {
    in_repo(|repo| {
        repo.agent("fix", &["--check", "test -e new"], "touch new");
        let token = repo.run(&["token", "create", "ci", "--scope", "operate"]);
        let browser = Browser::of(open(repo, &[("SSH_CONNECTION", "::1 50000 127.0.0.1 2222")]));
        let Browser { server, link, cookie, password } = &browser;
        let port = server.address.port();
        assert_has(server.process.log(), &format!("ssh -N -L {port}:127.0.0.1:{port} -p 2222 "));
        assert_has(server.ask_with("GET", link, "", "").body, "Not signed in");
        assert_has(server.ask_with("GET", "/", cookie, "").body, "This browser can only read");

        let (path, text) = ("/api/v1/tasks/fix/reply", r#"{"text": "rm new"}"#);
        for (headers, status) in [
            (cookie.clone(), 403),
            (password.clone(), 401),
            (format!("authorization: Bearer {token}\r\n"), 401),
            (format!("{cookie}{password}origin: http://127.0.0.1:1\r\n"), 403),
            (format!("{cookie}{password}"), 201),
        ] {
            server.ask_with("POST", path, &headers, text).with(status);
        }
        let reply = repo.show("fix");
        assert_eq!(reply["status"], "queued");
        assert_has(reply["settings"]["contract"].to_string(), "test -e new");
        assert_has(browser.page("/"), "no worker");
    });
}

#[test]
fn the_url_in_the_arguments_of_the_browser_serves_no_task() {
    in_repo(|repo| {
        let server = open(repo, &[("BROWSER", "sh -c 'echo $0 >url'")]);
        let url = until(|| repo.bench.lines("url").pop().ok_or("no browser".to_owned()));
        let path = &url[url.find("/open/").unwrap()..];
        let visit = format!("{} >visit", visit(&server, path));
        repo.run(&["add", "--", "sh", "-c", "env -i bash -c \"$0\"; true", &visit]);
        repo.work();
        assert_has(repo.sh("cat visit"), "location: /sign-in\r");

        let is_admitted = |path| server.ask_with("GET", path, "", "").headers.contains("/sign-in/");
        assert_eq!(["/open/other", path, path].map(is_admitted), [false, true, false]);
    });
}

/// A command line for bash that prints the response for a path.
fn visit(server: &Server, path: &str) -> String {
    let port = server.address.port();
    format!(
        r"exec 3<>/dev/tcp/127.0.0.1/{port}; printf 'GET {path} HTTP/1.0\r\nhost: localhost\r\n\r\n' >&3; cat <&3"
    )
}

#[test]
fn the_right_covers_no_command_variable_check_or_full_access() {
    in_repo(|repo| {
        let [_, full] = ["edit", "full"]
            .map(|level| repo.run(&["agent", "claude", "-n", level, "--access", level, "true"]));
        let browser = Browser::of(open(repo, &[]));
        for (path, body) in [
            ("/edit/reply", json!({ "text": "a", "env": { "A": "1" } })),
            ("/edit/reply", json!({ "text": "a", "check": "true" })),
            ("/edit/reply", json!({ "text": "a", "setup": "true" })),
            ("/edit/reply", json!({ "text": "a", "network": true })),
            ("/edit/merge", json!({ "env": { "A": "1" } })),
            ("/full/reply", json!({ "text": "a" })),
            ("", json!({ "command": "true" })),
            ("", json!({ "agent": "claude", "prompt": "a", "cwd": repo.root, "flags": ["-x"] })),
        ] {
            browser.ask("POST", &format!("/api/v1/tasks{path}"), &body.to_string()).with(403);
        }
        browser.ask("PATCH", "/api/v1/tasks/edit", r#"{"check": "true"}"#).with(403);
        assert_has(browser.page(&format!("/tasks/{full}")), "Reply is unavailable: ");
        assert_eq!(repo.bench.runs().len(), 2);
    });
}

#[test]
fn a_new_agent_needs_a_recent_repository_and_its_approved_file() {
    in_repo(|repo| {
        let browser = Browser::of(open(repo, &[]));
        let queue = |more: &str| {
            let root = repo.root.display();
            browser.ask(
                "POST",
                "/new",
                &format!("kind=agent&agent=claude&prompt=a&name=new&cwd={root}&{more}"),
            )
        };
        assert_has(queue("").body, "only in recently used repositories");
        repo.add("earlier", &[], "true");
        repo.sh("echo 'check = \"test -e a\"' >.leasehold.toml");
        assert_has(browser.page("/new"), "is new or has changed");
        assert_eq!(queue("").status, 400);
        repo.run(&["init", "--trust"]);
        assert_eq!(["access=full", "env=A%3D1"].map(|more| queue(more).status), [403, 403]);
        assert_eq!(repo.bench.runs().len(), 1);
        queue("access=edit");
        assert_has(repo.show("new")["settings"]["contract"].to_string(), "test -e a");
    });
}

#[test]
fn a_shared_store_gives_only_the_rights_of_the_configuration() {
    on_postgres(|bench| {
        let repo = Repo::new(bench);
        let id = repo.run(&["agent", "claude", "true"]);
        let reply = || {
            let path = format!("/api/v1/tasks/{id}/reply");
            Browser::of(open(&repo, &[])).ask("POST", &path, r#"{"text": "a"}"#)
        };
        assert_eq!(reply().with(403)["code"], "agent_not_allowed");
        repo.sh(r#"mkdir -p ~/.config/leasehold
            printf '[worker]\nclient_agents = ["claude"]\nclient_access = "edit"' >~/.config/leasehold/config.toml"#);
        reply().with(201);
    });
}

#[test]
fn a_worker_that_was_just_killed_does_not_count_as_running() {
    in_repo(|repo| {
        let worker = repo.worker(&[]);
        repo.run(&["add", "--wait", "true"]);
        worker.kill();
        assert_has(open(repo, &[]).process.log(), "no worker is running");
    });
}

#[test]
fn a_mistyped_name_gets_a_suggestion() {
    in_repo(|repo| {
        repo.run(&["add", "--name", "login", "true"]);
        assert_has(exits(1, &mut repo.program(&["open", "logn"])).1, "did you mean login?");
    });
}

#[test]
fn serve_names_a_running_worker_and_the_controls_that_it_would_refuse() {
    in_repo(|repo| {
        let agent = repo.run(&["agent", "claude", "touch new"]);
        let command = repo.run(&["add", "--env", "API_TOKEN=1", "true"]);
        let _worker = repo.worker(&[]);
        repo.run(&["wait", &agent, &command]);
        let server = Server::start(repo.bench, &[]);
        assert_has(server.process.log(), "a worker is already running");
        for (id, name, verb) in
            [(&agent, "Reply", "reply"), (&agent, "Merge", "merge"), (&command, "Retry", "retry")]
        {
            let page = server.ask("GET", &format!("/tasks/{id}"), "").body;
            assert_has(&page, &format!("{name} is unavailable: "));
            assert_has(between(&page, &format!("/{verb}\""), '/').unwrap(), " disabled");
        }
    });
}

#[test]
fn the_page_of_an_earlier_turn_shows_the_work_that_merge_would_take() {
    in_repo(|repo| {
        let first = repo.run(&["agent", "claude", "touch one"]);
        let reply = repo.run(&["reply", &first, "touch two"]);
        repo.work();
        let page = Browser::of(open(repo, &[])).page(&format!("/tasks/{first}"));
        for part in ["touch one</p>", "touch two</p>", "<bdi>two</bdi>", &format!("{reply}/merge")]
        {
            assert_has(&page, part);
        }
    });
}

#[test]
fn the_page_warns_before_a_reply_would_use_another_key() {
    in_repo(|repo| {
        let mut queue = repo.program(&["agent", "claude", "true"]);
        let (id, _) = exits(0, queue.env("ANTHROPIC_API_KEY", "work"));
        repo.work();
        let warns = |variable| {
            Browser::of(open(repo, &[variable]))
                .page(&format!("/tasks/{id}"))
                .contains("another account")
        };
        let shells = [("ANTHROPIC_API_KEY", "work"), ("ANTHROPIC_API_KEY", "home"), ("OTHER", "1")];
        assert_eq!(shells.map(warns), [false, true, true]);
    });
}

#[test]
fn a_line_of_the_merged_branch_belongs_to_the_work_that_changed_it_last() {
    in_repo(|repo| {
        repo.sh(&format!("seq 9 >numbers; git add numbers; {COMMIT} -m Numbers"));
        repo.agent("first", &["--stack"], "sed -i 's/2/two/; s/4/four/' numbers");
        // The merged branch takes in this commit, which moves every line.
        repo.sh(&format!("sed -i '1i 0' numbers; {COMMIT} -am More"));
        repo.agent("second", &["--stack"], "sed -i 's/four/vier/; /7/d' numbers");
        let browser = Browser::of(open(repo, &[]));
        let ask =
            |query: &str| browser.ask("GET", &format!("/merged/author?path=numbers&{query}"), "");
        for (query, note, has_recipient) in [
            ("added=3", "first changed these lines.", true),
            ("added=5", "second changed these lines.", true),
            ("removed=5", "first changed these lines.", true),
            ("removed=8", "second changed these lines.", true),
            ("added=1", "No work in this branch changed these lines.", false),
            (
                "added=3&added=5",
                "Several pieces of work changed these lines: first, second.",
                false,
            ),
        ] {
            let author = ask(query).with(200);
            assert_eq!(author["note"], note, "{query}");
            assert_eq!(author["recipient"].is_string(), has_recipient, "{query}");
        }
        let refused = ["added=99", "added=3&blob=outdated", "added=x"];
        assert_eq!(refused.map(|query| ask(query).status), [409, 409, 400]);
    });
}
