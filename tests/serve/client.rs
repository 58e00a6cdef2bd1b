//! A running server, and a plain HTTP client that sends exactly what a test says.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::process::Command;
use std::time::Duration;

use serde_json::Value;
use testkit::bench::{Bench, Worker};
use testkit::polling::until;

/// A server on a port of its own.
pub(crate) struct Server {
    pub(crate) process: Worker,
    pub(crate) address: SocketAddr,
    /// The last part of the link that signs a browser in.
    pub(crate) link: String,
    tokens: String,
}

#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) status: u16,
    /// In lower case, one per line.
    pub(crate) headers: String,
    pub(crate) body: String,
}

impl Answer {
    #[track_caller]
    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    /// The JSON of an answer with this status.
    #[track_caller]
    pub(crate) fn with(&self, status: u16) -> Value {
        assert_eq!(self.status, status, "{self:?}");
        self.json()
    }

    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.headers.lines().find_map(|line| line.strip_prefix(&format!("{name}: ")))
    }
}

impl Server {
    /// Starts `leasehold serve` with these options.
    pub(crate) fn start(bench: &Bench, options: &[&str]) -> Server {
        Server::at(bench, "127.0.0.1:0", options)
    }

    pub(crate) fn at(bench: &Bench, address: &str, options: &[&str]) -> Server {
        let words = [&["serve", "--listen", address], options].concat();
        Server::of(bench, bench.program(words))
    }

    /// Starts this program, and waits until it serves.
    pub(crate) fn of(bench: &Bench, program: Command) -> Server {
        let process = Worker::start(program, bench.log_file());
        let (address, link) = until(|| {
            let log = process.log();
            let between = |start, end| Some(log.split_once(start)?.1.split_once(end)?.0);
            let address = between("http://", '/').and_then(|address| address.parse().ok());
            let found = address.zip(between("/sign-in/", ' ').map(str::to_owned));
            found.ok_or(log)
        });
        let tokens = fs::read_to_string(bench.file(".local/state/leasehold/tokens")).unwrap();
        Server { process, address, link, tokens }
    }

    /// A running `leasehold open`, which has no tokens.
    pub(crate) fn opened(process: Worker, address: SocketAddr) -> Server {
        Server { process, address, link: String::new(), tokens: String::new() }
    }

    pub(crate) fn token(&self, scope: &str) -> &str {
        let line = self.tokens.lines().find(|line| line.starts_with(scope)).unwrap();
        line.split_once(' ').unwrap().1
    }

    /// Asks with the strongest token. A body is JSON.
    pub(crate) fn ask(&self, method: &str, path: &str, body: &str) -> Answer {
        self.ask_with(
            method,
            path,
            &format!("authorization: Bearer {}\r\n", self.token("operate")),
            body,
        )
    }

    pub(crate) fn ask_with(&self, method: &str, path: &str, headers: &str, body: &str) -> Answer {
        let has = |name: &str| headers.to_lowercase().contains(&format!("{name}:"));
        let host = if has("host") { String::new() } else { format!("host: {}\r\n", self.address) };
        let media = if has("content-type") { "" } else { "content-type: application/json\r\n" };
        let length = body.len();
        self.send(&format!(
            "{method} {path} HTTP/1.1\r\n{host}{media}{headers}content-length: {length}\r\nconnection: close\r\n\r\n{body}"
        ))
    }

    /// Sends these bytes and reads the answer.
    pub(crate) fn send(&self, request: &str) -> Answer {
        let mut stream = self.connect();
        stream.write_all(request.as_bytes()).unwrap();
        read_answer(stream)
    }

    pub(crate) fn connect(&self) -> TcpStream {
        let stream = TcpStream::connect(self.address).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(90))).unwrap();
        stream
    }

    /// Gets JSON from the API.
    #[track_caller]
    pub(crate) fn get(&self, path: &str) -> Value {
        self.ask("GET", &format!("/api/v1{path}"), "").with(200)
    }

    /// Submits a script, and returns the id of its task.
    #[track_caller]
    pub(crate) fn submit(&self, script: &str) -> String {
        let task = serde_json::json!({ "command": ["sh", "-c", script] }).to_string();
        let answer = self.ask("POST", "/api/v1/tasks", &task).with(201);
        answer["id"].as_str().unwrap().to_owned()
    }

    /// Waits until a task has ended.
    #[track_caller]
    pub(crate) fn ended(&self, task: &str) -> Value {
        until(|| {
            let seen = self.get(&format!("/tasks/{task}?wait=20"));
            let status = seen["status"].as_str().unwrap();
            match ["completed", "failed", "timed_out", "cancelled", "skipped"].contains(&status) {
                true => Ok(seen),
                false => Err(seen.to_string()),
            }
        })
    }
}

pub(crate) fn read_answer(stream: TcpStream) -> Answer {
    let mut reader = BufReader::new(stream);
    let (mut first, mut headers) = (String::new(), String::new());
    reader.read_line(&mut first).unwrap();
    loop {
        let mut line = String::new();
        reader.read_line(&mut line).unwrap();
        if line.trim().is_empty() {
            break;
        }
        let (name, value) = line.trim_end().split_once(':').unwrap();
        headers += &format!("{}: {}\n", name.to_lowercase(), value.trim());
    }
    let mut body = Vec::new();
    // The server may close a connection on which it did not read everything.
    let _ = reader.read_to_end(&mut body);
    let mut body = String::from_utf8_lossy(&body).into_owned();
    if headers.contains("transfer-encoding: chunked") {
        body = unchunked(&body);
    }
    let status = first.split(' ').nth(1).and_then(|status| status.parse().ok());
    Answer { status: status.unwrap_or_else(|| panic!("no answer: {first:?}")), headers, body }
}

fn unchunked(mut rest: &str) -> String {
    let mut body = String::new();
    while let Some((size, after)) = rest.split_once("\r\n") {
        let size = usize::from_str_radix(size, 16).unwrap_or(0);
        if size == 0 {
            break;
        }
        body += &after[..size];
        rest = &after[size + 2..];
    }
    body
}
