//! Tokens change while the server is running, by `leasehold token` or in an editor.

use std::fs::{self, Permissions};
use std::io::{BufRead, BufReader, Write};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::PathBuf;
use std::process::Stdio;

use serde_json::{Value, json};
use testkit::bench::{Bench, on_sqlite};

use crate::serve::client::Server;

fn file(bench: &Bench) -> PathBuf {
    bench.file(".local/state/leasehold/tokens")
}

/// The output of a command that succeeds.
#[track_caller]
fn run(bench: &Bench, line: &str) -> String {
    let output = bench.program(line.split(' ')).output().unwrap();
    assert!(output.status.success(), "{line}: {output:?}");
    String::from_utf8(output.stdout).unwrap().trim_end().to_owned()
}

/// The error of a command that fails and changes nothing.
#[track_caller]
fn refusal(bench: &Bench, arguments: &[&str]) -> String {
    let before = fs::read(file(bench)).ok();
    let output = bench.program(["token"].iter().chain(arguments)).output().unwrap();
    assert!(!output.status.success() && output.stdout.is_empty(), "{arguments:?}: {output:?}");
    assert_eq!(fs::read(file(bench)).ok(), before);
    String::from_utf8(output.stderr).unwrap()
}

fn works(server: &Server, secret: &str) -> bool {
    let header = format!("authorization: Bearer {secret}\r\n");
    let answer = server.ask_with("GET", "/api/v1/tasks", &header, "");
    assert!([200, 401].contains(&answer.status), "{answer:?}");
    answer.status == 200
}

/// The cookie that a sign-in link sets.
fn cookie(server: &Server, link: &str) -> Option<String> {
    let answer = server.ask_with("GET", &link[link.find("/sign-in/").unwrap()..], "", "");
    Some(format!("cookie: {}\r\n", answer.header("set-cookie")?.split(';').next()?))
}

#[test]
fn a_revoked_token_ends_with_its_cookies_links_and_streams() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let alice = run(bench, "token create alice --scope operate");
        let created = run(bench, "token add ci --scope read --json");
        let created: Value = serde_json::from_str(&created).unwrap();
        assert_eq!((&created["name"], &created["scope"]), (&json!("ci"), &json!("read")));
        let ci = created["token"].as_str().unwrap();
        assert!(works(&server, &alice) && works(&server, ci));
        let as_ci = format!("authorization: Bearer {ci}\r\n");
        server.ask_with("POST", "/api/v1/tasks", &as_ci, r#"{"command": ["true"]}"#).with(403);
        for listed in [run(bench, "token list"), run(bench, "tokens ls --json")] {
            assert!(listed.contains("alice") && !listed.contains("lh_"), "{listed}");
        }
        let text = fs::read_to_string(file(bench)).unwrap();
        let for_scripts: Vec<_> =
            text.lines().filter_map(|it| it.strip_prefix("operate ")).collect();
        assert_eq!(for_scripts, [server.token("operate")]);

        let own = cookie(&server, &run(bench, "serve --link")).unwrap();
        let hers = cookie(&server, &run(bench, "serve --link --token alice")).unwrap();
        let unused = run(bench, "serve --link --token alice");
        let status = |cookie: &str| server.ask_with("GET", "/api/v1/tasks", cookie, "").status;
        assert_eq!(status(&hers), 200);
        let mut stream = server.connect();
        let headers = format!("host: {}\r\n{hers}connection: close", server.address);
        write!(stream, "GET /api/v1/events/live HTTP/1.1\r\n{headers}\r\n\r\n").unwrap();
        let (mut stream, mut received) = (BufReader::new(stream), String::new());
        let earlier = server.submit("true");
        while !received.contains(&earlier) {
            assert_ne!(stream.read_line(&mut received).unwrap(), 0, "{received}");
        }

        assert_eq!(run(bench, "token revoke Alice"), "Revoked alice");
        assert!(!works(&server, &alice) && works(&server, ci));
        assert_eq!((status(&hers), status(&own), cookie(&server, &unused)), (401, 200, None));
        server.submit("true");
        // A stream that stayed open would send a comment every 15 seconds.
        for line in stream.lines() {
            assert!(!line.unwrap().contains("still here"));
        }
    });
}

#[test]
fn default_tokens_can_be_rotated_revoked_and_restored() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let rotated = run(bench, "token rotate operate");
        assert!(works(&server, &rotated) && !works(&server, server.token("operate")));
        run(bench, "token rm submit");
        run(bench, &format!("token revoke {rotated}"));
        assert!(!works(&server, &rotated) && !works(&server, server.token("submit")));
        assert!(refusal(bench, &["revoke", "read"]).contains("token rotate read"));
        assert!(works(&server, &run(bench, "token rotate submit")));
    });
}

#[test]
fn a_child_server_hands_out_an_unnamed_token() {
    on_sqlite(|bench| {
        let named = run(bench, "token create alice --scope operate");
        let mut program =
            bench.program("serve --no-worker --child --listen 127.0.0.1:0".split(' '));
        let mut child = program.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let mut ready = String::new();
        BufReader::new(child.stdout.take().unwrap()).read_line(&mut ready).unwrap();
        child.kill().unwrap();
        child.wait().unwrap();
        let ready: Value = serde_json::from_str(&ready).unwrap();
        let line = format!("\noperate {}\n", ready["token"].as_str().unwrap());
        assert!(
            fs::read_to_string(file(bench)).unwrap().contains(&line) && ready["token"] != named
        );
    });
}

#[test]
fn a_mistake_in_an_edit_is_logged_once_and_keeps_no_token_alive() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let [a, b, c] = ["a", "b", "c"].map(|letter| letter.repeat(20));
        let valid = || [&a, &b, &c].map(|secret| works(&server, secret));
        let logged = |text: &str| server.process.log().matches(text).count();
        let save = |text: String| fs::write(file(bench), text).unwrap();
        save(format!("read {a} # name=a\nread {b}\n"));
        assert_eq!(valid(), [true, true, false]);
        save(format!("read {c} # name=c\nread {b}\n"));
        assert_eq!(valid(), [false, true, true], "the size and the inode are the same");

        save(format!("reed {c} # name=c\nread {a}\n"));
        assert_eq!(valid(), [true, false, false]);
        assert_eq!((logged("line 1: expected a scope"), logged(&c)), (1, 0));

        fs::set_permissions(file(bench), Permissions::from_mode(0o664)).unwrap();
        save(format!("read {a}\nread {b}\n"));
        assert_eq!((valid(), logged("chmod 600")), ([true, false, false], 1));

        fs::remove_file(file(bench)).unwrap();
        assert_eq!((valid(), logged("all requests are refused")), ([false; 3], 1));
        assert!(works(&server, &run(bench, "token create d")));
        assert_eq!(logged("valid again"), 1);
    });
}

#[test]
fn commands_keep_the_other_lines_and_a_symbolic_link() {
    on_sqlite(|bench| {
        run(bench, "token create first");
        let target = bench.file("elsewhere");
        fs::rename(file(bench), &target).unwrap();
        symlink(&target, file(bench)).unwrap();
        let [a, b, c] = ["a", "b", "c"].map(|letter| letter.repeat(20));
        let text = format!(
            "\u{feff}# café\r\nread {a} # laptop\r\n\r\ntypo\r\nread {b} name=bob\r\nread {c} name=Bob\r\n# end"
        );
        let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        fs::write(&target, utf16).unwrap();
        run(bench, "token revoke bob");
        let (read, ci) = (run(bench, "token rotate read"), run(bench, "token create ci"));
        assert_eq!(
            fs::read_to_string(&target).unwrap(),
            format!("# café\nread {read} # laptop\n\ntypo\n# end\n  submit {ci}  # name=ci\n")
        );
        assert_eq!(target.metadata().unwrap().permissions().mode() & 0o777, 0o600);
        let listed = bench.program(["token", "list"]).output().unwrap();
        assert!(String::from_utf8(listed.stderr).unwrap().contains("line 4: expected"));
    });
}

#[test]
fn concurrent_commands_lose_no_token() {
    on_sqlite(|bench| {
        let start = |number| {
            let mut program = bench.program(["token", "create", &format!("t{}", number % 12)]);
            program.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap()
        };
        let children: Vec<_> = (0..24).map(start).collect();
        let outputs = children.into_iter().map(|child| child.wait_with_output().unwrap());
        let created: Vec<_> = outputs.filter(|output| output.status.success()).collect();
        let text = fs::read_to_string(file(bench)).unwrap();
        assert_eq!((created.len(), text.matches(" lh_").count()), (12, 15), "{text}");
        for output in created {
            assert!(text.contains(String::from_utf8(output.stdout).unwrap().trim()));
        }
    });
}

#[test]
fn bad_names_are_refused() {
    on_sqlite(|bench| {
        assert!(refusal(bench, &["revoke", "alice"]).contains("--state-dir"));
        let secret = run(bench, "token create alice");
        for (name, reason) in [
            ("ALICE", "exists already"),
            ("alice@box", "ASCII letters"),
            ("аlice", "ASCII letters"),
            ("a\noperate 01234567890123456789", "ASCII letters"),
            ("", "ASCII letters"),
            ("Operate", "default tokens"),
            (&"a".repeat(65), "at most 64"),
            (&secret, "lh_"),
        ] {
            let error = refusal(bench, &["create", name]);
            assert!(error.contains(reason), "{name}: {error}");
        }
        assert!(
            refusal(bench, &["create", "b", "--scope", "all"]).contains("read, submit, operate")
        );
        assert!(refusal(bench, &["revoke", "alcie"]).contains("did you mean alice?"));
        assert!(!refusal(bench, &["revoke", &format!("{secret}x")]).contains(&secret));
        let text = fs::read_to_string(file(bench)).unwrap() + "read 01234567890123456789\n";
        fs::write(file(bench), text).unwrap();
        assert!(refusal(bench, &["revoke", "read"]).contains("lines 5, 7"));
    });
}
