//! Tests against the real lionagi 0.36.0. Our worker starts its `li`, and its worker shares a store with ours.
//!
//! `LEASEHOLD_LIONAGI_VENV` names a virtual environment that contains lionagi.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use leasehold::internal::domain::task::TaskApplication;
use leasehold::internal::store::Run;
use testkit::bench::{Bench, Worker};
use testkit::places::Engine;
use testkit::polling::until;
use testkit::skips::skip;

/// The virtual environment with lionagi. Without one the test is skipped with a message.
fn lionagi() -> Option<PathBuf> {
    let named = std::env::var_os("LEASEHOLD_LIONAGI_VENV").filter(|name| !name.is_empty());
    let venv = named.map(PathBuf::from);
    if venv.is_none() {
        skip(
            "tests against lionagi: LEASEHOLD_LIONAGI_VENV names no virtual environment with lionagi 0.36.0",
        );
    }
    venv
}

fn agent() -> TaskApplication {
    let mut app = TaskApplication::new("agent", "host");
    app.args.insert("action_model".into(), serde_json::json!("claude").into());
    app.args.insert("action_prompt".into(), serde_json::json!("say a word").into());
    app
}

/// A search path that begins with these directories.
fn path_from(first: &[&Path]) -> OsString {
    let rest = std::env::var_os("PATH").unwrap();
    let directories = first.iter().map(|dir| dir.to_path_buf()).chain(std::env::split_paths(&rest));
    std::env::join_paths(directories).unwrap()
}

/// Submits an agent task, which our worker runs with `li` in a new home directory.
fn run_by_li(venv: &Path, bench: &Bench, settings: &[(&str, &str)]) -> Run {
    let home = bench.file("home");
    let made = Command::new("git").args(["init", "--quiet"]).arg(&home).status().unwrap();
    assert!(made.success());
    let id = bench.submit(&agent());
    let stub = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/li/bin");
    let mut program = bench.program(["worker", "--until-empty"]);
    program
        .env("PATH", path_from(&[&stub, &venv.join("bin")]))
        .env("HOME", &home)
        .current_dir(&home);
    program.envs(settings.iter().copied());
    Worker::start(program, bench.log_file()).leaves_with(0);
    bench.run(&id)
}

#[test]
fn li_runs_a_queued_agent_task_to_its_end() {
    let Some(venv) = lionagi() else { return };
    let bench = Bench::new(Engine::Sqlite);
    let run = run_by_li(&venv, &bench, &[]);
    assert_eq!((run.status.as_str(), run.exit_code), ("completed", Some(0)), "{run:?}");
    // `li` stores its session in its home directory.
    let home = format!("ATTACH '{}' AS home", bench.file("home/.lionagi/state.db").display());
    let mut raw = bench.place.raw();
    raw.run(&home);
    let sessions = "SELECT status AS value FROM home.sessions WHERE invocation_id IS NULL";
    assert_eq!(raw.texts(sessions), [Some("completed".into())]);
}

#[test]
fn studio_shows_the_session_of_an_agent_on_a_store_that_it_shares() {
    const OPEN: &str = "
import asyncio, sys
from lionagi.state.db import StateDB
async def main():
    async with StateDB(sys.argv[1]): pass
asyncio.run(main())";
    let Some(venv) = lionagi() else { return };
    let bench = Bench::new(Engine::Sqlite);
    let opened = Command::new(venv.join("bin/python"))
        .args(["-c", OPEN, bench.place.url.strip_prefix("sqlite:").unwrap()])
        .env("HOME", bench.place.dir.path())
        .output()
        .unwrap();
    assert!(opened.status.success(), "{opened:?}");
    let run = run_by_li(&venv, &bench, &[]);
    assert_eq!(run.status, "completed", "{run:?}");
    let shown =
        "SELECT s.status || ' ' || i.status || ' ' || i.session_count || ' ' || r.id AS value
        FROM sessions s JOIN invocations i ON i.id = s.invocation_id
        JOIN schedule_runs r ON r.invocation_id = i.id";
    assert_eq!(bench.texts(shown), [format!("completed completed 1 {}", run.id)]);
}

#[test]
fn a_failed_agent_fails_its_task_with_its_error_text() {
    let Some(venv) = lionagi() else { return };
    let bench = Bench::new(Engine::Sqlite);
    let run = run_by_li(&venv, &bench, &[("STUB_FAILS", "1")]);
    assert_eq!(run.status, "failed", "{run:?}");
    assert!(run.exit_code.is_some_and(|code| code != 0), "{run:?}");
    assert!(run.error_detail.unwrap().contains("the stub fails as it was told to"));
}

#[test]
fn a_worker_of_lionagi_and_ours_share_a_store_and_start_each_task_once() {
    const TASKS: usize = 300;
    let Some(venv) = lionagi() else { return };
    let bench = Bench::new(Engine::Sqlite);
    let ids: BTreeSet<String> = bench.submit_all(&vec![agent(); TASKS]).into_iter().collect();
    let starts = bench.file("starts");

    // Our worker starts this `li`, which only notes the id of its task. It waits until the other worker has begun, so
    // that both get tasks.
    let bin = bench.file("bin");
    fs::create_dir(&bin).unwrap();
    let li = bin.join("li");
    let script = "#!/bin/sh
        echo $LEASEHOLD_TASK_ID ours >>starts
        until grep -q peer starts; do sleep 0.05; done\n";
    fs::write(&li, script).unwrap();
    fs::set_permissions(&li, fs::Permissions::from_mode(0o755)).unwrap();

    let mut peer = Command::new(venv.join("bin/python"))
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/li/peer.py"))
        .args([bench.place.url.strip_prefix("sqlite:").unwrap()])
        .arg(&starts)
        .arg("host:0badf00d")
        .env("HOME", bench.place.dir.path())
        .stdout(Stdio::piped())
        .stderr(fs::File::create(bench.file("peer.log")).unwrap())
        .spawn()
        .unwrap();
    let mut first = String::new();
    BufReader::new(peer.stdout.take().unwrap()).read_line(&mut first).unwrap();
    assert_eq!(first, "ready\n", "{}", fs::read_to_string(bench.file("peer.log")).unwrap());
    let mut program = bench.program(["worker", "--until-empty", "--concurrency", "2"]);
    program.env("PATH", path_from(&[&bin]));
    Worker::start(program, bench.log_file()).leaves_with(0);
    let status = until(|| peer.try_wait().unwrap().ok_or("it still runs".into()));
    assert!(status.success(), "{}", fs::read_to_string(bench.file("peer.log")).unwrap());

    let lines = bench.lines("starts");
    let started: BTreeSet<String> =
        lines.iter().map(|line| line.split(' ').next().unwrap().to_owned()).collect();
    let ours = lines.iter().filter(|line| line.ends_with(" ours")).count();
    println!("our worker ran {ours} of {TASKS} tasks, that of lionagi {}", lines.len() - ours);
    assert_eq!((lines.len(), started), (TASKS, ids));
    assert!(ours > 0 && ours < TASKS, "one worker ran all tasks");
    bench.until_all("completed");
    let attempts = "SELECT DISTINCT CAST(lease_attempts AS TEXT) AS value FROM schedule_runs";
    assert_eq!(bench.texts(attempts), ["1"]);
    assert_eq!(
        bench.changes().into_iter().collect::<Vec<_>>(),
        [
            ("queued>running run.started.ok".to_owned(), TASKS),
            ("running>completed run.completed.ok".to_owned(), TASKS)
        ]
    );
}
