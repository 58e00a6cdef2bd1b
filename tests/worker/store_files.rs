//! A SQLite store as files on a disk: complete after a stop, bounded, and never used after it was deleted or replaced.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::PathBuf;
use std::process::Stdio;

use diesel::connection::{Connection, SimpleConnection};
use leasehold::internal::StateDbExt;
use leasehold::internal::store::Mode;
use leasehold::internal::store::ops::list_tasks;
use leasehold::{NewTask, Queue};
use rustix::process::Signal;
use testkit::bench::Worker;
use testkit::places::{Engine, Place, wait};
use testkit::polling::{check, until};

use crate::PROGRAM;

/// Runs until the file `go` exists, or its directory is gone.
pub(crate) const JOB: &str =
    "echo >>starts; while [ -e starts ] && [ ! -e go ]; do sleep 0.1; done";

/// A store in a directory of its own, to which the test has no connection.
pub(crate) struct Home(pub Place);

impl Home {
    pub fn new() -> Home {
        let mut place = Place::new(Engine::Sqlite);
        fs::create_dir(place.dir.path().join("db")).unwrap();
        place.url = format!("sqlite:{}/db/q.db", place.dir.path().display());
        Home(place)
    }

    pub fn file(&self, name: &str) -> PathBuf {
        self.0.dir.path().join(name)
    }

    pub fn command(&self, program: &str) -> std::process::Command {
        let mut command = self.0.command(program);
        command.env("PATH", std::env::var_os("PATH").unwrap());
        command.env("LEASEHOLD_LOCK_DIR", self.file("locks"));
        command
    }

    /// Changes files in another process. In this one it would release the locks of SQLite.
    #[track_caller]
    pub fn sh(&self, script: &str) {
        assert!(self.command("sh").args(["-ec", script]).status().unwrap().success(), "{script}");
    }

    #[track_caller]
    pub fn ok(&self, words: &[&str]) -> String {
        let output = self.command(PROGRAM).args(words).output().unwrap();
        assert!(output.status.success(), "{words:?}: {output:?}");
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    #[track_caller]
    pub fn refused(&self, words: &[&str], reason: &str) {
        let output = self.command(PROGRAM).args(words).output().unwrap();
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.code() == Some(1) && output.stdout.is_empty(),
            "{words:?}: {output:?}"
        );
        assert!(said.contains(reason) && said.lines().count() == 1, "{words:?}: {said}");
    }

    pub fn start(&self, verb: &[&str]) -> Worker {
        let mut command = self.command(PROGRAM);
        command.args(verb);
        Worker::start(command, self.file("worker.log"))
    }

    /// The ids in the store with this path, sorted.
    #[track_caller]
    pub fn ids(&self, file: &str) -> Vec<String> {
        let list = self.ok(&["list", "--json", "--store", &format!("sqlite:{file}")]);
        let list: Vec<serde_json::Value> = serde_json::from_str(&list).unwrap();
        sorted(list.iter().map(|task| task["id"].as_str().unwrap().to_owned()))
    }

    /// The names in the directory of the store, sorted.
    pub fn names(&self) -> Vec<String> {
        let entries = fs::read_dir(self.file("db")).unwrap();
        sorted(entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()))
    }

    pub fn until_started(&self) {
        until(|| check(self.file("starts").exists(), "the job has not started"));
    }
}

pub(crate) fn sorted(names: impl IntoIterator<Item = String>) -> Vec<String> {
    let mut names = Vec::from_iter(names);
    names.sort();
    names
}

#[test]
fn after_a_stop_the_store_is_one_file() {
    let serve = ["serve", "--listen", "127.0.0.1:0"];
    for verb in [&["worker"][..], &serve, &[&serve[..], &["--no-worker"]].concat()] {
        let home = Home::new();
        let mut worker = home.start(verb);
        until(|| match verb[0] {
            "worker" => check(worker.log().contains("ready"), worker.log()),
            _ => check(home.file(".local/state/leasehold/server").exists(), worker.log()),
        });
        let id = home.ok(&["add", "true"]);
        worker.signal(Signal::TERM);
        worker.leaves_with(0);
        assert_eq!(home.names(), ["q.db"], "{verb:?}");
        assert_eq!(home.ids("db/q.db"), [id]);
        assert_eq!(home.names(), ["q.db"], "a reader left files");
    }
}

#[test]
fn a_reader_that_closes_last_merges_the_log() {
    let home = Home::new();
    home.ok(&["add", "true"]);
    let mut follow = home.command(PROGRAM);
    follow.args(["events", "--follow", "--limit", "2"]).stdout(Stdio::piped());
    let mut follow = follow.spawn().unwrap();
    let mut lines = BufReader::new(follow.stdout.take().unwrap()).lines();
    lines.next().unwrap().unwrap();
    home.ok(&["add", "true"]);
    assert!(follow.wait().unwrap().success());
    assert_eq!(home.names(), ["q.db"]);
}

#[test]
fn a_worker_checkpoints_although_another_program_has_the_store_open() {
    let home = Home::new();
    let other = home.0.queue();
    let id = home.ok(&["add", "true"]);
    home.ok(&["worker", "--until-empty"]);
    home.sh("cp db/q.db copy.db");
    assert_eq!(home.ids("copy.db"), [id]);
    drop(other);
}

#[test]
fn the_log_shrinks_after_a_long_read() {
    let home = Home::new();
    let (queue, mut reader) = (Queue::open(&home.0.url).unwrap(), home.0.raw());
    let log = || fs::metadata(home.file("db/q.db-wal")).unwrap().len();
    let submit = || wait(queue.submit(NewTask::agent("x".repeat(100_000)))).unwrap();
    reader.run("BEGIN; SELECT count(*) FROM schedule_runs");
    while log() < 17 << 20 {
        submit();
    }
    reader.run("ROLLBACK");
    submit();
    submit();
    assert!(log() <= 8 << 20, "{} bytes", log());
}

/// Each way to lose a store: the script, what is reported, and the file that then has the task from before.
const LOSSES: [(&str, &str, Option<&str>); 7] = [
    ("rm db/q.db", "was deleted", None),
    ("rm -r db; mkdir db", "was deleted", None),
    ("mv db/q.db moved.db", "was deleted or moved", Some("moved.db")),
    ("rm db/q.db-wal", "lost its -wal", Some("db/q.db")),
    ("rm db/q.db-shm", "lost its -shm", Some("db/q.db")),
    ("mv old.db db/q.db", "was replaced", None),
    ("cat old.db 1<>db/q.db", "was overwritten", None),
];

#[test]
fn a_worker_exits_when_its_store_is_lost_and_no_new_task_is_lost() {
    for (loss, reported, rescued) in LOSSES {
        let home = Home::new();
        let first = home.ok(&["add", "true"]);
        home.ok(&["backup", "old.db"]);
        let mut worker = home.start(&["worker"]).ready();
        let job = home.ok(&["add", JOB]);
        home.until_started();
        home.sh(loss);
        worker.leaves_with(1);
        let log = worker.log();
        let errors: Vec<&str> = log.lines().filter(|line| line.contains("ERROR")).collect();
        let is_clear = |line: &str| line.contains(&format!("q.db {reported}"));
        assert!(matches!(errors[..], [line] if is_clear(line)), "{loss}: {log}");

        let new = home.ok(&["add", "true"]);
        let ids = home.ids("db/q.db");
        assert!(ids.contains(&new), "{loss}");
        home.ok(&["backup", "sound.db"]);
        if let Some(file) = rescued {
            assert!(home.ids(file).contains(&job), "{loss}");
        } else if loss.contains("old.db") {
            assert_eq!(ids, sorted([first, new]), "{loss}: the old log was applied");
        }
        if rescued == Some("db/q.db") {
            home.sh("touch go");
            home.ok(&["worker", "--until-empty"]);
            home.ok(&["wait", &job]);
            assert_eq!(fs::read(home.file("starts")).unwrap(), b"\n", "{loss}: it ran twice");
        }
    }
}

#[test]
fn a_host_gets_no_id_for_a_task_in_a_lost_store() {
    for (loss, reported, _) in LOSSES {
        let home = Home::new();
        let queue = Queue::open(&home.0.url).unwrap();
        home.ok(&["backup", "old.db"]);
        let submitter = wait(queue.submitter()).unwrap();
        let mut own = diesel::SqliteConnection::establish(&home.0.url["sqlite:".len()..]).unwrap();
        own.batch_execute("SELECT count(*) FROM schedule_runs").unwrap();
        home.sh(loss);
        let error = wait(queue.submit(NewTask::agent("lost"))).unwrap_err();
        assert!(
            error.code() == "store_replaced" && error.to_string().contains(reported),
            "{error}"
        );
        let refused = own.immediate_transaction(|own| {
            diesel::QueryResult::Ok(submitter.submit_in(own, NewTask::agent("lost")))
        });
        assert!(!matches!(refused, Ok(Ok(_))), "{loss}");
    }
}

#[test]
fn the_api_returns_no_id_for_a_task_in_a_deleted_store() {
    let home = Home::new();
    let server =
        home.start(&["serve", "--no-worker", "--listen=127.0.0.1:0", "--allow-command=true"]);
    let state = |name| fs::read_to_string(home.file(".local/state/leasehold").join(name));
    let address = until(|| {
        let address = state("server").ok().and_then(|text| text.trim().parse().ok());
        address.ok_or_else(|| server.log())
    });
    let tokens = state("tokens").unwrap();
    let token = tokens.lines().find_map(|line| line.strip_prefix("submit ")).unwrap();
    let submit = || {
        let body = r#"{"command": ["true"]}"#;
        let (mut stream, length) = (TcpStream::connect::<SocketAddr>(address).unwrap(), body.len());
        let request = format!(
            "POST /api/v1/tasks HTTP/1.1\r\nHost: {address}\r\nAuthorization: Bearer {token}\r\nConnection: close\r\n\
             Content-Type: application/json\r\nContent-Length: {length}\r\n\r\n{body}"
        );
        stream.write_all(request.as_bytes()).unwrap();
        std::io::read_to_string(stream).unwrap()
    };
    let answer = submit();
    assert!(answer.starts_with("HTTP/1.1 20"), "{answer}");
    home.sh("rm db/q.db");
    let answer = submit();
    assert!(answer.starts_with("HTTP/1.1 503") && answer.contains("store_replaced"), "{answer}");
}

#[test]
fn a_late_close_leaves_the_log_of_a_new_store_alone() {
    let home = Home::new();
    let mut old = home.0.queue();
    old.submit(NewTask::agent("old")).unwrap();
    home.sh("rm db/q.db");
    let new = home.0.queue();
    let id = home.ok(&["add", "true"]);
    assert_eq!(old.read(&list_tasks(vec![], 9)).unwrap_err().code(), "store_replaced");
    drop(old);
    assert_eq!(home.ids("db/q.db"), [id]);
    drop(new);
    assert_eq!(home.names(), ["q.db", "q.db-wal.orphaned"]);
}

/// An idle program notices nothing, so the next one must. Each refusal takes five seconds.
#[test]
fn nobody_joins_an_idle_program_whose_files_are_lost() {
    std::thread::scope(|scope| {
        for (loss, reason) in
            [("rm db/q.db-wal", "was deleted while"), ("mv old.db db/q.db", "was replaced")]
        {
            scope.spawn(move || {
                let home = Home::new();
                let idle =
                    leasehold::internal::store::Store::open(&home.0.store_url(), Mode::Write)
                        .unwrap();
                home.ok(&["backup", "old.db"]);
                home.sh(loss);
                home.refused(&["add", "true"], reason);
                drop(idle);
                let id = home.ok(&["add", "true"]);
                assert_eq!(home.ids("db/q.db"), [id]);
            });
        }
    });
}

#[test]
fn a_vacuum_by_another_program_is_no_loss() {
    let home = Home::new();
    let (queue, mut other) = (home.0.queue(), home.0.raw());
    let checkpoint = "PRAGMA wal_checkpoint(TRUNCATE)";
    other.run(&format!(
        "CREATE TABLE big AS SELECT zeroblob(1000000); DROP TABLE big; {checkpoint}"
    ));
    let client = queue.queue().unwrap();
    wait(client.submit(NewTask::agent("before"))).unwrap();
    other.run(&format!("VACUUM; {checkpoint}"));
    wait(client.submit(NewTask::agent("after"))).unwrap();
    assert_eq!(home.ids("db/q.db").len(), 2);
}
