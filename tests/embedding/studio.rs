//! Starts the example `http_server`, and sends it requests.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use testkit::polling::{check, until};

/// The running example, killed when dropped.
pub(crate) struct Studio {
    child: Child,
    address: String,
}

impl Studio {
    /// Starts the example on a free port.
    pub(crate) fn start(store: &str, allowed: &str) -> Studio {
        let mut child = Command::new(example("http_server"))
            .args(["0", store, allowed])
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut line = String::new();
        BufReader::new(child.stdout.take().unwrap()).read_line(&mut line).unwrap();
        let address = line.trim_end().strip_prefix("listening on http://").expect(&line).to_owned();
        assert!(address.starts_with("127.0.0.1:"), "{address}");
        Studio { child, address }
    }

    pub(crate) fn get(&self, path: &str) -> (u16, Value) {
        self.request("GET", path, "Host: localhost\r\n", "")
    }

    pub(crate) fn post(&self, body: &str) -> (u16, Value) {
        let headers = "Host: localhost\r\nContent-Type: application/json\r\n";
        self.request("POST", "/tasks", headers, body)
    }

    /// Sends one request on a new connection. Returns the HTTP status and the body: as JSON, or else as text.
    pub(crate) fn request(
        &self,
        method: &str,
        path: &str,
        headers: &str,
        body: &str,
    ) -> (u16, Value) {
        let mut stream = TcpStream::connect(&self.address).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
        let length = body.len();
        write!(
            stream,
            "{method} {path} HTTP/1.1\r\n{headers}Content-Length: {length}\r\nConnection: close\r\n\r\n{body}"
        )
        .unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        let status = answer.split(' ').nth(1).expect(&answer).parse().unwrap();
        let text = answer.split_once("\r\n\r\n").expect(&answer).1;
        (status, serde_json::from_str(text).unwrap_or_else(|_| text.into()))
    }

    /// Sends SIGINT, as Ctrl-C does.
    pub(crate) fn interrupt(&self) {
        let pid = Pid::from_raw(self.child.id().try_into().unwrap()).unwrap();
        kill_process(pid, Signal::INT).unwrap();
    }

    /// Waits until the example accepts no more connections.
    pub(crate) fn until_closed(&self) {
        until(|| check(TcpStream::connect(&self.address).is_err(), "the example still listens"));
    }

    /// Waits for the end of the example.
    pub(crate) fn exit_code(mut self) -> Option<i32> {
        until(|| self.child.try_wait().unwrap().ok_or("the example still runs".into())).code()
    }
}

impl Drop for Studio {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// `cargo test` builds the examples beside the program, such as `debug/examples/http_server`.
pub(crate) fn example(name: &str) -> PathBuf {
    let program = PathBuf::from(env!("CARGO_BIN_EXE_leasehold"));
    let example = program.with_file_name("examples").join(name);
    assert!(
        example.is_file(),
        "{} is not there: run `cargo test`, or `cargo build --examples` before this test alone",
        example.display()
    );
    example
}
