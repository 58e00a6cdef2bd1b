//! Signing out ends one session, everywhere and for good.

use std::fs;
use std::io::{BufRead, BufReader, Write};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit, Mac};
use leasehold::internal::clock::{Clock, SystemClock};
use serde_json::json;
use sha2::Sha256;
use testkit::bench::on_sqlite;

use crate::serve::client::{Answer, Server, read_answer};

const FORM: &str = "content-type: application/x-www-form-urlencoded\r\n";

fn session_in(answer: &Answer) -> String {
    answer.header("set-cookie").unwrap().split(['=', ';']).nth(1).unwrap().to_owned()
}

fn sign_in(server: &Server) -> String {
    let body = json!({ "token": server.token("read") }).to_string();
    session_in(&server.ask_with("POST", "/sign-in", "", &body))
}

fn cookie(server: &Server, session: &str) -> String {
    format!("cookie: other=é; leasehold-{}={session}\r\n", server.address.port())
}

fn is_valid(server: &Server, session: &str) -> bool {
    let status = server.ask_with("GET", "/api/v1/tasks", &cookie(server, session), "").status;
    assert!([200, 401].contains(&status), "{status}");
    status == 200
}

fn sign_out(server: &Server, session: &str) {
    let answer = server.ask_with("POST", "/sign-out", &cookie(server, session), "");
    assert_eq!(answer.with(200), json!({ "signed_in": false }));
    assert!(answer.header("set-cookie").unwrap().contains("Max-Age=0"));
}

/// A session as version 0.2 issues it.
fn without_nonce(server: &Server, seconds_left: f64) -> String {
    let words = format!("read.{:.0}", SystemClock.now() + seconds_left);
    let mut mac = Hmac::<Sha256>::new_from_slice(server.token("read").as_bytes()).unwrap();
    mac.update(format!("session {words}").as_bytes());
    format!("{words}.{}", URL_SAFE_NO_PAD.encode(mac.finalize().into_bytes()))
}

#[test]
fn a_cookie_is_worthless_after_signing_out_and_others_stay_valid() {
    on_sqlite(|bench| {
        let [first, second] = [(); 2].map(|()| Server::start(bench, &["--no-worker"]));
        let ended = [sign_in(&first), without_nonce(&first, 1000.0)];
        let kept = [sign_in(&first), without_nonce(&first, 2000.0)];
        for session in &ended {
            assert!(is_valid(&first, session) && is_valid(&second, session));
            sign_out(&first, session);
            sign_out(&first, session);
        }
        sign_out(&first, "read.1.forged");
        let check = |server: &Server| {
            assert!(!ended.iter().any(|session| is_valid(server, session)));
            assert!(kept.iter().all(|session| is_valid(server, session)));
            assert!(!is_valid(server, &without_nonce(server, -5.0)));
            let renewed = server.ask_with("PUT", "/sign-in", &cookie(server, &ended[0]), "");
            assert_eq!(renewed.header("set-cookie"), None);
        };
        check(&first);
        check(&second);
        first.process.kill();
        check(&Server::start(bench, &["--no-worker"]));

        // A browser sends one cookie for each path.
        let port = second.address.port();
        let all = [&ended[0], &kept[0], &kept[1]].map(String::as_str);
        let all = all.join(&format!("; leasehold-{port}="));
        assert!(is_valid(&second, &all));
        sign_out(&second, &all);
        assert!(!is_valid(&second, &all));
    });
}

#[test]
fn forms_sign_in_and_out_without_the_script() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let form = format!("{FORM}origin: http://{}\r\n", server.address);
        let wrong = server.ask_with("POST", "/sign-in", &form, "token=wrong");
        assert!(wrong.status == 401 && wrong.body.contains(">unknown token<"), "{wrong:?}");
        let body = format!("token={}", server.token("read"));
        assert_eq!(server.ask_with("POST", "/sign-in", FORM, &body).status, 415);
        let right = server.ask_with("POST", "/sign-in", &form, &body);
        assert_eq!(right.header("location"), Some("/"));
        let session = session_in(&right);
        let cookie = cookie(&server, &session);

        let foreign = format!("{FORM}{cookie}origin: https://other.example\r\n");
        assert_eq!(server.ask_with("POST", "/sign-out", &foreign, "").status, 403);
        assert!(is_valid(&server, &session));
        let answer = server.ask_with("POST", "/sign-out", &format!("{form}{cookie}"), "");
        assert_eq!((answer.status, answer.header("location")), (303, Some("/sign-in")));
        assert!(!is_valid(&server, &session));
    });
}

#[test]
fn a_sign_out_that_cannot_be_stored_is_an_error() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let records = bench.file(".local/state/leasehold/signed-out");
        std::os::unix::fs::symlink("missing/directory", &records).unwrap();
        let session = sign_in(&server);
        let answer = server.ask_with("POST", "/sign-out", &cookie(&server, &session), "");
        assert_eq!(answer.with(500)["code"], "sign_out_failed");
        fs::remove_file(records).unwrap();
        sign_out(&server, &session);
        assert!(!is_valid(&server, &session));
    });
}

#[test]
fn streams_and_waits_end_with_their_session() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let task = server.submit("true");
        let (ended, kept) = (sign_in(&server), sign_in(&server));
        let get = |path: &str, session: &str| {
            let (mut stream, cookie) = (server.connect(), cookie(&server, session));
            let head = format!("host: localhost\r\n{cookie}connection: close\r\n");
            write!(stream, "GET /api/v1{path} HTTP/1.1\r\n{head}\r\n").unwrap();
            stream
        };
        let listen = |path: &str, session: &str| {
            let (mut reader, mut status) = (BufReader::new(get(path, session)), String::new());
            reader.read_line(&mut status).unwrap();
            assert!(status.contains(" 200 "), "{status}");
            reader
        };
        let waiting = get(&format!("/tasks/{task}?wait=60"), &ended);
        let events = "/events/live?after=newest";
        let streams = [events, &format!("/tasks/{task}/log/live")].map(|path| listen(path, &ended));
        let other = listen(events, &kept);
        sign_out(&server, &ended);
        for stream in streams {
            // A stream that stays open reaches this limit, or the timeout of the socket.
            let lines: Vec<_> = stream.lines().map(Result::unwrap).take(40).collect();
            assert_eq!(lines[lines.len() - 2..], ["0", ""], "{lines:?}");
        }
        server.ask("POST", &format!("/api/v1/tasks/{task}/cancel"), "").with(200);
        assert_eq!(read_answer(waiting).with(401)["code"], "not_signed_in");
        assert!(other.lines().any(|line| line.unwrap().contains("cancelled")));
    });
}
