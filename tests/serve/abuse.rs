//! Clients that want to harm the server, or are broken. Running tasks do not notice.

use std::io::{Read, Write};
use std::time::{Duration, Instant};

use rustix::io::Errno;
use rustix::net::{AddressFamily, SocketFlags, SocketType, connect, socket_with};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use testkit::bench::on_sqlite;
use testkit::machine::resident_kib;
use testkit::polling::{check, until};

use crate::serve::client::Server;

#[test]
fn a_flood_costs_neither_memory_nor_leases() {
    on_sqlite(|bench| {
        // Without renewals, this lease would end while the flood lasts.
        let server = Server::start(bench, &["--lease-ttl", "10s"]);
        let id = server
            .submit(&format!("until [ -e {} ]; do sleep 0.1; done", bench.file("go").display()));
        until(|| check(server.get(&format!("/tasks/{id}"))["status"] == "running", "not yet"));
        let (before, address) = (resident_kib(server.process.pid()), server.address);
        let most = getrlimit(Resource::Nofile).maximum;
        setrlimit(Resource::Nofile, Rlimit { current: most, maximum: most }).unwrap();
        let open = |_| {
            let socket =
                socket_with(AddressFamily::INET, SocketType::STREAM, SocketFlags::NONBLOCK, None);
            let socket = socket.unwrap();
            assert_eq!(connect(&socket, &address), Err(Errno::INPROGRESS));
            socket
        };
        let idle: Vec<_> = (0..10_000).map(open).collect();
        // The flood lasts for a whole lease.
        let expiry = || bench.run(&id).lease_expires_at.unwrap();
        let first = expiry();
        until(|| check(expiry() > first + 10.0, "the lease has not been renewed for that long"));
        drop(idle);
        until(|| check(server.ask("GET", "/api/v1/health", "").status == 200, "no answer"));

        let token = server.token("operate").to_owned();
        let head = |length: u64| {
            format!(
                "POST /api/v1/tasks HTTP/1.1\r\nhost: {address}\r\nauthorization: Bearer {token}\r\n\
                 content-type: application/json\r\ncontent-length: {length}\r\n\r\n"
            )
        };
        assert_eq!(
            server.send(&head(1 << 30)).status,
            413,
            "a long body is refused before it is sent"
        );
        // One that does not say its length is refused when it is too long.
        let mut stream = server.connect();
        let chunked = head(0).replace("content-length: 0", "transfer-encoding: chunked");
        stream.write_all(chunked.as_bytes()).unwrap();
        let piece = format!("{:x}\r\n{}\r\n", 1 << 20, " ".repeat(1 << 20));
        let _sent = (0..1024).take_while(|_| stream.write_all(piece.as_bytes()).is_ok()).count();
        let mut answer = String::new();
        let _ = stream.read_to_string(&mut answer);
        assert!(answer.is_empty() || answer.starts_with("HTTP/1.1 413"), "{answer}");

        let wide = format!("[{}0]", "[],".repeat(260_000));
        assert_eq!(server.ask("POST", "/api/v1/tasks", &wide).status, 413);
        let deep = "[".repeat(100_000) + &"]".repeat(100_000);
        assert_eq!(server.ask("POST", "/api/v1/tasks", &deep).status, 400);
        let deep = format!(r#"{{"action_kind": "agent", "args": {{"a": {deep}}}}}"#);
        assert_eq!(server.ask("POST", "/api/v1/tasks", &deep).status, 400);
        let long = format!("x: {}\r\n", "y".repeat(1 << 20));
        assert!([400, 431].contains(&server.ask_with("GET", "/api/v1/health", &long, "").status));

        let after = resident_kib(server.process.pid());
        assert!(after < before + 100 * 1024, "{before} KiB, then {after} KiB");
        std::fs::write(bench.file("go"), "").unwrap();
        let ended = server.ended(&id);
        assert_eq!((&ended["status"], &ended["attempts"]), (&"completed".into(), &1.into()));
    });
}

#[test]
fn slow_clients_are_sent_away() {
    on_sqlite(|bench| {
        let server = Server::start(bench, &["--no-worker"]);
        // A header now and then would keep a connection for ever.
        let mut slow = server.connect();
        slow.write_all(b"GET /api/v1/health HTTP/1.1\r\n").unwrap();
        let began = Instant::now();
        let mut reading = slow.try_clone().unwrap();
        let ended = std::thread::spawn(move || {
            let mut answer = String::new();
            let _ = reading.read_to_string(&mut answer);
            answer
        });
        while !ended.is_finished() {
            assert!(began.elapsed() < Duration::from_secs(60), "it may go on for ever");
            let _ = slow.write_all(b"x: y\r\n");
            std::thread::sleep(Duration::from_millis(500));
        }
        let answer = ended.join().unwrap();
        assert!(answer.is_empty() || answer.starts_with("HTTP/1.1 408"), "{answer}");

        // More listeners than there is room for are told to come back.
        let token = server.token("read").to_owned();
        let listen = || {
            let mut stream = server.connect();
            let request = format!(
                "GET /api/v1/events/live HTTP/1.1\r\nhost: {}\r\nauthorization: Bearer {token}\r\nconnection: close\r\n\r\n",
                server.address
            );
            stream.write_all(request.as_bytes()).unwrap();
            let mut first = [0; 12];
            stream.read_exact(&mut first).unwrap();
            (String::from_utf8_lossy(&first).into_owned(), stream)
        };
        let listeners: Vec<_> = (0..64).map(|_| listen()).collect();
        assert!(listeners.iter().all(|(first, _)| first == "HTTP/1.1 200"));
        assert_eq!(listen().0, "HTTP/1.1 503");
        drop(listeners);
        until(|| {
            let (first, stream) = listen();
            drop(stream);
            check(first == "HTTP/1.1 200", first)
        });
    });
}
