//! Server-sent events: nothing is missed or repeated, also when the server dies in between.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::os::unix::net::UnixDatagram;
use std::time::Duration;

use serde_json::Value;
use testkit::bench::{on_engines, on_sqlite};

use crate::serve::client::Server;

/// One connection to a stream.
struct Stream {
    reader: BufReader<TcpStream>,
    /// Comments, which the server sends when there is no news for 15 seconds.
    signs_of_life: u32,
}

impl Stream {
    fn open(server: &Server, path: &str, after: Option<&str>) -> Stream {
        let mut stream = server.connect();
        let (host, token) = (server.address, server.token("read"));
        let after = after.map_or(String::new(), |id| format!("last-event-id: {id}\r\n"));
        let request = format!(
            "GET /api/v1{path} HTTP/1.1\r\nhost: {host}\r\nauthorization: Bearer {token}\r\n{after}\r\n"
        );
        stream.write_all(request.as_bytes()).unwrap();
        Stream { reader: BufReader::new(stream), signs_of_life: 0 }
    }

    /// Reads the headers of the answer.
    fn headers(&mut self) {
        let mut line = String::new();
        while line != "\r\n" {
            line.clear();
            self.reader.read_line(&mut line).unwrap();
        }
    }

    /// The next event: its name, its id and its data. Nothing when the connection has ended.
    fn next(&mut self) -> Option<(String, String, Value)> {
        let (mut name, mut id) = (String::new(), String::new());
        loop {
            let mut line = String::new();
            if self.reader.read_line(&mut line).unwrap_or(0) == 0 {
                return None;
            }
            let line = line.trim_end();
            if let Some(word) = line.strip_prefix("event: ") {
                name = word.into();
            } else if let Some(word) = line.strip_prefix("id: ") {
                id = word.into();
            } else if let Some(data) = line.strip_prefix("data: ") {
                return Some((name, id, serde_json::from_str(data).unwrap()));
            }
            self.signs_of_life += u32::from(line.starts_with(':'));
        }
    }
}

#[test]
fn events_go_on_where_a_dead_server_has_left() {
    on_engines(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let mut stream = Stream::open(&server, "/events/live", None);
        let mut ids: Vec<String> = (0..3).map(|_| server.submit("true")).collect();
        let mut seen = Vec::new();
        let (_, last, event) = stream.next().unwrap();
        seen.push(event["task"].as_str().unwrap().to_owned());
        server.process.kill();
        let server = Server::start(bench, &["--no-worker"]);
        ids.push(server.submit("true"));
        let mut stream = Stream::open(&server, "/events/live", Some(&last));
        while seen.len() < ids.len() {
            seen.push(stream.next().unwrap().2["task"].as_str().unwrap().to_owned());
        }
        assert_eq!(seen, ids);
        let gone = server.ask("GET", "/api/v1/events?after=a0-p7fffffffffffffff", "");
        assert_eq!(gone.with(410)["code"], "cursor_unknown");
    });
}

#[test]
fn systemd_hears_that_the_server_answers_also_when_it_is_full() {
    on_sqlite(|bench| {
        let socket = UnixDatagram::bind(bench.file("notify")).unwrap();
        socket.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        let until = |wanted: &str| {
            let mut text = [0; 100];
            while !text.starts_with(wanted.as_bytes()) {
                socket.recv(&mut text).unwrap();
            }
        };
        let mut program = bench.program(["serve", "--listen", "127.0.0.1:0"]);
        program.env("NOTIFY_SOCKET", bench.file("notify")).env("WATCHDOG_USEC", "1500000");
        let server = Server::of(bench, program);
        until("READY=1");
        until("WATCHDOG=1");
        let slow = "POST /sign-in HTTP/1.1\r\nhost: localhost\r\ncontent-length: 100\r\n\r\n{";
        let connections: Vec<TcpStream> = (0..300)
            .map(|_| {
                let mut stream = server.connect();
                stream.write_all(slow.as_bytes()).unwrap();
                stream
            })
            .collect();
        (0..4).for_each(|_| until("WATCHDOG=1"));
        drop(connections);
    });
}

#[test]
fn a_single_listener_hears_of_events_at_once() {
    on_engines(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        let mut stream = Stream::open(&server, "/events/live?after=newest", None);
        // The answer shows that it listens.
        stream.headers();
        // On PostgreSQL, a transaction of another test can delay an event, but hardly each of five.
        let tries = if bench.engine() == "postgres" { 5 } else { 1 };
        let at_once = (0..tries).any(|_| {
            let before = stream.signs_of_life;
            let id = server.submit("true");
            assert_eq!(stream.next().unwrap().2["task"], id);
            stream.signs_of_life == before
        });
        assert!(at_once, "every event came after a sign of life");
    });
}

#[test]
fn output_is_followed_through_retries_and_a_dead_server() {
    on_engines(|bench| {
        let server = Server::start(bench, &[]);
        let script = "for n in 1 2 3 4 5 6; do echo $LEASEHOLD_ATTEMPT-$n; sleep 0.3; done; exit 1";
        let task =
            serde_json::json!({ "command": ["sh", "-c", script], "max_failures": 2, "backoff": 0 });
        let id = server.ask("POST", "/api/v1/tasks", &task.to_string()).with(201)["id"]
            .as_str()
            .unwrap()
            .to_owned();
        let path = format!("/tasks/{id}/log/live");
        let (mut text, mut last) = (String::new(), None);
        let mut stream = Stream::open(&server, &path, None);
        let mut add = |data: &Value| {
            for piece in data["pieces"].as_array().unwrap() {
                text += piece["text"].as_str().unwrap();
            }
            text.lines().count()
        };
        while let Some((name, id, data)) = stream.next() {
            assert_eq!(name, "log");
            last = Some(id);
            if add(&data) >= 3 {
                break;
            }
        }
        server.process.kill();
        let server = Server::start(bench, &[]);
        let mut stream = Stream::open(&server, &path, last.as_deref());
        loop {
            match stream.next().unwrap() {
                (name, ..) if name == "end" => break,
                (_, _, data) => add(&data),
            };
        }
        let expected: String = [1, 2]
            .map(|attempt| (1..=6).map(|n| format!("{attempt}-{n}\n")).collect::<String>())
            .concat();
        assert_eq!(text, expected);
    });
}

#[test]
fn a_search_reports_its_limits_and_a_progress_bar_has_lines() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &[]);
        let long = "head -c 9000 /dev/zero | tr '\\0' x; echo needle";
        let id = server
            .submit(&format!("{long}; echo start; seq 20000 | sed 's/$/ done/' | tr '\\n' '\\r'"));
        server.ended(&id);
        let log = |query: &str| {
            let part = server.get(&format!("/tasks/{id}/log?{query}"));
            let pieces = part["pieces"].as_array().unwrap().iter();
            let text: String = pieces.map(|piece| piece["text"].as_str().unwrap()).collect();
            (text, part["note"].as_str().unwrap_or_default().to_owned(), part["matches"].as_u64())
        };
        assert_eq!(log("search=19999"), ("19999 done\n".into(), String::new(), Some(1)));
        let (text, note, matches) = log("search=DONE");
        assert!(text.starts_with("19501 done\n") && text.ends_with("\n20000 done\n"), "{text}");
        assert_eq!(
            (note.as_str(), matches),
            ("showing the last 500 of 20000 matching lines", Some(20000))
        );
        assert_eq!(log("search=done&bytes=30").1, "showing the last 2 of 20000 matching lines");
        let (text, note, _) = log("search=needle");
        assert!(text.starts_with("…x") && text.ends_with("xneedle\n"), "{text}");
        assert_eq!(note, "long lines are shortened");
        assert_eq!(log("bytes=30").0, "19999 done\r20000 done\r");
        assert_eq!(log("bytes=30&transcript=true").0, "start\n20000 done\r");
    });
}
