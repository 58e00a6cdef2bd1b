//! The requests that reverse proxies send. `tests/web/proxy.test.js` runs the real nginx.

use std::collections::BTreeSet;
use std::fs;

use regex_lite::Regex;
use serde_json::json;
use testkit::bench::{Bench, on_sqlite};

use crate::serve::client::{Answer, Server};

const PUBLIC: &str = "https://example.com/team/queue";

fn sign_in(server: &Server, path: &str, headers: &str) -> Answer {
    let body = json!({ "token": server.token("operate") }).to_string();
    server.ask_with("POST", path, headers, &body)
}

/// The attributes between the value and the age of a cookie.
fn scope(answer: &Answer) -> &str {
    let cookie = answer.header("set-cookie").unwrap_or_else(|| panic!("{answer:?}"));
    cookie.split_once("; ").unwrap().1.split_once("; Max-Age").unwrap().0
}

fn cookie(answer: &Answer) -> String {
    format!("cookie: {}\r\n", answer.header("set-cookie").unwrap().split(';').next().unwrap())
}

fn run(bench: &Bench, words: &[&str]) -> String {
    let output = bench.program(words).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

#[test]
fn a_host_name_admits_its_https_origin_and_no_other() {
    on_sqlite(|bench| {
        let names = ["--host-name", "Queue.example", "--host-name", "ports.example:8443"];
        let server = Server::start(bench, &[&["--no-worker"], &names[..]].concat());
        let (own, own_origin) = (server.address.to_string(), format!("http://{}", server.address));
        let (secure, plain) = (Some("Path=/; Secure"), Some("Path=/"));
        let https = "x-forwarded-proto: https\r\n";
        for (host, origin, more, expected) in [
            (&*own, "https://queue.example", "", secure),
            ("queue.example", "https://queue.example", "", secure),
            ("queue.example:443", "https://queue.example", https, secure),
            (&own, "https://ports.example:8443", "", secure),
            ("ports.example", "https://ports.example:8443", "", secure),
            ("queue.example:8443", "https://queue.example:8443", "", secure),
            (&own, "https://queue.example:8443", "sec-fetch-site: same-origin\r\n", secure),
            (&own, &own_origin, "", plain),
            ("queue.example:7420", "http://queue.example:7420", "", plain),
            ("queue.example", "http://queue.example", "", plain),
            ("queue.example", "http://queue.example", https, None),
            (&own, "http://queue.example", "", None),
            (&own, "https://queue.example:8443", "sec-fetch-site: same-site\r\n", None),
            (&own, "https://ports.example", "", None),
            (&own, "https://other.example", "sec-fetch-site: same-origin\r\n", None),
            (&own, "https://other.example", "x-forwarded-host: other.example\r\n", None),
            ("queue.example", "https://queue.example.other.example", "", None),
            ("queue.example", "null", "", None),
        ] {
            let headers = format!("host: {host}\r\norigin: {origin}\r\n{more}");
            let answer = sign_in(&server, "/sign-in", &headers);
            match expected {
                Some(expected) => assert_eq!(scope(&answer), expected, "{headers}"),
                None => assert_eq!(answer.status, 403, "{headers}"),
            }
        }
        for (header, status, advice) in [
            ("origin: https://other.example:81\r\n", 403, "add other.example:81 to host-name"),
            ("host: other.example\r\n", 421, "host-name"),
        ] {
            let detail = sign_in(&server, "/sign-in", header).with(status)["detail"].to_string();
            assert!(detail.contains(advice) && detail.contains("public-url"), "{detail}");
        }

        for (version, head, expected) in [
            ("1.1", format!("host: {own}\r\n"), plain),
            ("1.0", format!("host: {own}\r\n"), secure),
            ("1.1", format!("host: {own}\r\n{https}"), secure),
            ("1.1", format!("host: {own}\r\nforwarded: proto=https\r\n"), secure),
            ("1.0", format!("host: {own}\r\nx-forwarded-proto: http\r\n"), plain),
            ("1.0", "host: queue.example\r\n".into(), plain),
        ] {
            let link = run(bench, &["serve", "--link"]);
            let path = link.strip_prefix(&own_origin).unwrap();
            let answer = server
                .send(&format!("GET {path} HTTP/{version}\r\n{head}connection: close\r\n\r\n"));
            assert_eq!(Some(scope(&answer)), expected, "{version} {head}");
            let headers = format!("{}origin: https://queue.example\r\n", cookie(&answer));
            let confirmed = server.ask_with("PUT", "/sign-in", &headers, "");
            assert_eq!((Some(scope(&confirmed)), cookie(&confirmed)), (secure, cookie(&answer)));
            let password = format!("{headers}authorization: Basic YTpi\r\n");
            assert_eq!(server.ask_with("GET", "/", &password, "").status, 200);
        }
    });
}

#[test]
fn no_page_leads_outside_the_prefix() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--public-url", PUBLIC]);
        let failed = server.submit(r#"echo ' href="/output"'; exit 1"#);
        server.ended(&failed);
        server.ask("PUT", "/api/v1/limits/gpu", r#"{"slots": 1}"#).with(200);
        server.ask("POST", "/api/v1/limits/gpu/close", r#"{"until": "5h"}"#).with(200);
        run(
            bench,
            &["add", "--name", "sweep", "--uses", "gpu", "--each", "n=1,2", "--", "echo", "{n}"],
        );
        run(bench, &["add", "--name", "plot", "--after-task", "sweep", "--", "true"]);
        run(bench, &["schedule", "add", "nightly", "0 2 * * *", "--", "true"]);
        run(bench, &["pause"]);

        let origin = "origin: https://example.com\r\n";
        let signed_in = sign_in(&server, "/team/queue/sign-in", origin);
        assert_eq!(scope(&signed_in), "Path=/team/queue/; Secure");
        let browser = format!("{}accept: text/html\r\n", cookie(&signed_in));
        let attribute = Regex::new(r#" ([\w:-]+)="([^"]*)""#).unwrap();
        let mut names = BTreeSet::new();
        let mut links = |answer: &Answer| {
            let mut links: Vec<String> =
                answer.header("location").into_iter().map(Into::into).collect();
            let is_page = answer.header("content-type").is_some_and(|media| media.contains("html"));
            for found in attribute.captures_iter(if is_page { &answer.body } else { "" }) {
                let (name, value) = (&found[1], found[2].replace("&amp;", "&"));
                let is_link = ["href", "src", "action"].contains(&name) && !value.starts_with('#');
                if is_link || value.starts_with('/') && !["value", "placeholder"].contains(&name) {
                    names.insert(name.to_owned());
                    links.push(value);
                }
            }
            for link in &links {
                let rest = link.strip_prefix("/team/queue/");
                assert!(rest.is_some_and(|rest| !rest.starts_with("team")), "{link} in {answer:?}");
            }
            links
        };

        let mut open = vec!["/team/queue".to_owned()];
        for path in ["/", "/sign-in", "/sign-in/used", &format!("/sign-in/{}", server.link)] {
            open.extend(links(&server.ask_with("GET", path, "", "")));
        }
        let form = format!("{browser}{origin}content-type: application/x-www-form-urlencoded\r\n");
        for (path, body) in [
            ("/new", "kind=command&command=true"),
            ("/new", "kind=command"),
            ("/bulk", &format!("verb=remove&id={failed}")),
            ("/bulk", "verb=unknown"),
            ("/pause", ""),
        ] {
            let answer = server.ask_with("POST", &format!("/team/queue{path}"), &form, body);
            assert!(!links(&answer).is_empty(), "{answer:?}");
        }
        open.extend(
            ["nothing", "tasks/plot", "tasks?find=sweep"].map(|path| format!("/team/queue/{path}")),
        );
        let mut seen = BTreeSet::new();
        while let Some(url) = open.pop() {
            if !seen.insert(url.clone()) {
                continue;
            }
            let passed_on = server.ask_with("GET", &url, &browser, "");
            let stripped = format!("/{}", url["/team/queue".len()..].trim_start_matches('/'));
            let stripped = server.ask_with("GET", &stripped, &browser, "");
            assert_eq!(passed_on.status, stripped.status, "{url}");
            let may_be_missing = ["nothing", "sign-out", "pause", "resume", "limits/", "log/raw"];
            let may_be_missing = may_be_missing.iter().any(|end| url.ends_with(end));
            assert!(passed_on.status != 404 || may_be_missing, "{url}");
            if passed_on.body.starts_with("<!DOCTYPE") {
                assert!(passed_on.body.contains(">Sign out</button>"), "{url}");
            }
            open.extend([passed_on, stripped].iter().flat_map(&mut links));
        }
        for page in ["assets/script.js", "report", "batches/", "new?kind=agent", "log/raw"] {
            assert!(seen.iter().any(|url| url.contains(page)), "{page} is not in {seen:?}");
        }
        for name in ["data-post", "data-log", "data-patch", "data-limit"] {
            assert!(names.contains(name), "{name} is not in {names:?}");
        }
        assert_eq!(
            server.get("/openapi.json")["servers"],
            json!([{ "url": format!("{PUBLIC}/api/v1") }])
        );
        let direct = format!("origin: http://{}\r\n", server.address);
        assert_eq!(scope(&sign_in(&server, "/sign-in", &direct)), "Path=/");
    });
}

#[test]
fn a_prefix_may_be_the_name_of_a_page() {
    on_sqlite(|bench| {
        let options = ["--no-worker", "--public-url", "https://example.com/tasks"];
        let server = Server::start(bench, &options);
        let task = format!("/tasks/{}", server.submit("true"));
        for (path, title) in [("/", "Now"), ("/tasks", "Tasks"), (&task, "true")] {
            for url in [path, &format!("/tasks{path}")] {
                let page = server.ask("GET", url, "").body;
                assert!(page.contains(&format!("<title>{title}")), "{url}: {page}");
            }
        }
    });
}

#[test]
fn links_have_the_public_url_of_the_running_server() {
    on_sqlite(|bench| {
        let assert_link = |start: &str| {
            let link = run(bench, &["serve", "--link"]);
            assert!(link.starts_with(&format!("{start}/sign-in/operate.")), "{link}");
        };
        let mut program = bench.program(["serve", "--no-worker", "--listen", "127.0.0.1:0"]);
        program.env("LEASEHOLD_PUBLIC_URL", format!("{PUBLIC}/"));
        let server = Server::of(bench, program);
        assert!(server.process.log().contains(&format!("the dashboard is at {PUBLIC}/sign-in/")));
        assert_link(PUBLIC);
        let address = server.address.to_string();
        server.process.kill();
        let server = Server::at(bench, &address, &["--no-worker"]);
        assert_link(&format!("http://{address}"));
        server.process.kill();

        let file = bench.file("config.toml");
        let serve = ["--config", file.to_str().unwrap(), "serve", "--listen", "127.0.0.1:0"];
        fs::write(&file, "[worker]\npublic_url = \"example.com\"\n").unwrap();
        let said = String::from_utf8(bench.program(serve).output().unwrap().stderr).unwrap();
        assert!(said.contains("config.toml") && said.contains("give a URL such as"), "{said}");
        fs::write(&file, "[worker]\npublic_url = \"https://example.com:8443\"\n").unwrap();
        let _server = Server::of(bench, bench.program(serve));
        assert_link("https://example.com:8443");
    });
}

#[test]
fn a_restart_from_another_shell_keeps_the_public_url() {
    on_sqlite(|bench| {
        let link_after = |words: &[&str], url: &str| {
            let output = bench.program(words).env("LEASEHOLD_PUBLIC_URL", url).output().unwrap();
            let link = bench.program(["serve", "--link"]).output().unwrap().stdout;
            (String::from_utf8(link).unwrap(), output)
        };
        let links = [
            (link_after(&["start", "--listen", "127.0.0.1:0"], PUBLIC), PUBLIC),
            (link_after(&["restart"], ""), PUBLIC),
            (link_after(&["restart"], "https://new.example"), "https://new.example"),
        ];
        run(bench, &["stop"]);
        for ((link, output), url) in links {
            assert!(link.starts_with(&format!("{url}/sign-in/")), "{link} after {output:?}");
        }
    });
}
