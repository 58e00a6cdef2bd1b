//! A full disk: lost output is marked, and `clean` still works.

use std::fs::{self, File};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::{Command, Stdio};

use testkit::bench::{Bench, Worker, sh};
use testkit::places::Engine;
use testkit::polling::{check, until};
use testkit::small_disk::SmallDisk;

use crate::worker::support::{paths_below, until_logged};

const LOST: &str = " bytes of standard output were lost: the disk was full";

/// A disk that can spare the reserve.
fn disk() -> Option<SmallDisk> {
    SmallDisk::new(16)
}

/// Returns both outputs of a command that must succeed.
#[track_caller]
fn outputs(command: &mut Command) -> (String, String) {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {output:?}");
    (String::from_utf8(output.stdout).unwrap(), String::from_utf8(output.stderr).unwrap())
}

/// The sum of the gaps that a text reports.
fn lost_in(text: &str) -> usize {
    let before = text.match_indices(LOST).map(|(at, _)| &text[..at]);
    before.map(|text| text.rsplit(' ').next().unwrap().parse::<usize>().unwrap()).sum()
}

#[test]
fn output_that_a_full_disk_loses_is_marked_wherever_it_is_shown() {
    let Some(disk) = disk() else { return };
    let bench = &Bench::new(Engine::Sqlite);
    let program = |words: &[&str]| {
        let mut program = bench.program(words);
        program.env("LEASEHOLD_STATE_DIR", disk.path());
        program
    };
    let [full, free, full_again] = ["full", "free", "again"].map(|name| {
        let gate = File::create(bench.file(name)).unwrap();
        gate.lock().unwrap();
        gate
    });
    let id = bench.submit(&sh(
        "echo first; flock full seq 10000; flock free echo resumed; flock again seq 10000; echo last",
    ));
    let numbers: usize = (1..=10_000).map(|number| format!("{number}\n").len()).sum();
    // Each renewal of the lease checks for new gaps.
    let serve = program(&["serve", "--listen", "127.0.0.1:0", "--lease-ttl=15s"]);
    let worker = Worker::start(serve, bench.log_file());
    until_logged(&worker, "/sign-in/");
    let until_log = |is_there: &dyn Fn(&str, usize) -> bool| {
        until(|| {
            let output = program(&["log", &id]).output().unwrap();
            let [log, notes] =
                [output.stdout, output.stderr].map(|text| String::from_utf8(text).unwrap());
            assert!(!log.contains('\0'), "a gap is shown as output");
            check(is_there(&log, log.len() + lost_in(&notes)), notes)
        });
    };
    until_log(&|log, _| log == "first\n");
    let mut follow = program(&["log", "--follow", &id]);
    let follower = follow.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();

    disk.fill();
    full.unlock().unwrap();
    until_log(&|log, all| log.len() < all && all == 6 + numbers);
    until_logged(&worker, LOST);
    disk.clear();
    free.unlock().unwrap();
    until_log(&|log, all| log.ends_with("resumed\n") && all == 14 + numbers);
    disk.fill();
    full_again.unlock().unwrap();
    assert_eq!(bench.until_status(&id, "completed").lease_attempts, 1);
    until_logged(&worker, "output of the task was lost");

    let all = 19 + 2 * numbers;
    let (log, notes) = outputs(&mut program(&["log", &id]));
    assert!(log.contains("resumed\n1\n") && log.ends_with("\n10000\nlast\n"), "{log}");
    assert_eq!((log.len() + lost_in(&notes), notes.lines().count()), (all, 2), "{notes}");
    assert_eq!(outputs(&mut program(&["log", "-n1", &id])), ("last\n".into(), notes.clone()));
    let followed = follower.wait_with_output().unwrap();
    assert_eq!(followed.stdout.len() + lost_in(&String::from_utf8_lossy(&followed.stderr)), all);

    let started = worker.log();
    let address = started.split_once("http://").unwrap().1.split_once('/').unwrap().0;
    let tokens = fs::read_to_string(disk.path().join("tokens")).unwrap();
    let token = tokens.trim_end().rsplit(' ').next().unwrap();
    for path in [
        "/api/v1/tasks/ID/log?bytes=10",
        "/api/v1/tasks/ID/log/raw",
        "/api/v1/tasks/ID/log/live",
        "/tasks/ID",
    ] {
        let (mut server, mut answer) = (TcpStream::connect(address).unwrap(), String::new());
        let headers =
            format!("host: {address}\r\nauthorization: Bearer {token}\r\nconnection: close");
        write!(server, "GET {} HTTP/1.1\r\n{headers}\r\n\r\n", path.replace("ID", &id)).unwrap();
        server.read_to_string(&mut answer).unwrap();
        assert!(answer.contains(LOST), "{path}: {answer}");
    }
}

#[test]
fn clean_works_on_a_full_disk_that_has_the_store_too() {
    for has_worker in [false, true] {
        let Some(disk) = disk() else { return };
        let bench = &Bench::new(Engine::Sqlite);
        let program = |words: &[&str]| {
            let mut program = bench.program(words);
            program.env("LEASEHOLD_STATE_DIR", disk.path());
            program.env("LEASEHOLD_STORE", format!("sqlite:{}/queue.db", disk.path().display()));
            program
        };
        let run = |words: &[&str]| outputs(&mut program(words));
        let failed = run(&["add", "--", "sh", "-c", "echo why; false"]).0;
        run(&["add", "--", "sh", "-c", "seq 1000"]);
        run(&["worker", "--until-empty"]);
        // More rows than one transaction can delete in the space of the reserve, and no output that could be freed.
        let task = format!(
            r#"{{"action_kind":"agent","args":{{"action_prompt":"{}"}}}}"#,
            "x".repeat(3000)
        );
        fs::write(bench.file("tasks"), format!("{task}\n").repeat(500)).unwrap();
        run(&["submit", "--from", "tasks"]);
        run(&["cancel", "--status=queued"]);
        let _worker =
            has_worker.then(|| Worker::start(program(&["worker"]), bench.log_file()).ready());
        disk.fill();

        let (removed, notes) = run(&["clean", "--keep-failed"]);
        assert_eq!(removed, "501 tasks removed\n");
        assert!(notes.contains("is full: deleted the output of 1 task\n"), "{notes}");
        let logs = paths_below(disk.path()).into_iter().filter(|path| path.ends_with("out.log"));
        assert_eq!(logs.count(), 1);
        assert_eq!(run(&["log", failed.trim()]).0, "why\n");
        run(&["verify"]);
    }
}
