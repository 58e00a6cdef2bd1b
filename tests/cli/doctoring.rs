//! `doctor`: each line says what is wrong and what to do.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use leasehold::internal::StateDbExt;
use leasehold::internal::guardian::AttemptDir;
use leasehold::internal::process::LockTable;
use leasehold::internal::process::slot::Slot;
use leasehold::internal::store::ops::store_id;
use serde_json::Value;
use testkit::places::{Engine, engines, postgres};
use testkit::polling::until;

use crate::cli::desk::Desk;
use crate::cli::program::{Answer, Cli, keys};

/// Runs `doctor`. Returns its exit code and findings, after a check that its text and its JSON agree.
#[track_caller]
fn examined(cli: &Cli, words: &[&str]) -> (i32, Vec<Value>) {
    let answer = |more: &[&str]| -> Answer {
        let words = [words, &["doctor"], more].concat();
        cli.run(&words)
    };
    let (text, json) = (answer(&[]), answer(&["--json"]));
    assert_eq!((text.err.as_str(), json.err.as_str()), ("", ""));
    assert_eq!(text.code, json.code);
    let rows: Vec<Value> = serde_json::from_str(&json.out).unwrap();
    let lines: Vec<&str> = text.out.lines().collect();
    assert_eq!(rows.len(), lines.len(), "{}", text.out);
    for (line, row) in lines.iter().zip(&rows) {
        assert_eq!(keys(row).into_iter().collect::<Vec<_>>(), ["check", "state", "todo", "what"]);
        let start =
            format!("{:<9}{:<17}", row["state"].as_str().unwrap(), row["check"].as_str().unwrap());
        assert!(line.starts_with(&start), "{line}");
        assert_eq!(row["todo"].is_null(), row["state"] == "ok", "{row}");
        assert!(row["todo"].as_str().is_none_or(|todo| line.ends_with(todo)), "{line}");
    }
    let bad = rows.iter().any(|row| row["state"] == "problem");
    assert_eq!(json.code, Some(i32::from(bad)), "{}", text.out);
    (json.code.unwrap(), rows)
}

#[track_caller]
fn line<'a>(rows: &'a [Value], check: &str) -> &'a Value {
    rows.iter().find(|row| row["check"] == check).unwrap_or_else(|| panic!("{check}: {rows:?}"))
}

#[track_caller]
fn says(rows: &[Value], check: &str, state: &str, todo: &str) {
    let row = line(rows, check);
    assert_eq!(row["state"], state, "{row}");
    assert!(row["todo"].as_str().unwrap_or_default().contains(todo), "{row}");
}

fn chmod(path: impl AsRef<Path>, mode: u32) {
    fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
}

#[test]
fn a_fresh_setup_is_healthy() {
    for engine in engines() {
        let cli = Cli::new(engine);
        cli.submit(&["agent"]);
        // On PostgreSQL, open transactions of other tests can delay the events.
        let is_held_back = |rows: &[Value]| {
            engine == Engine::Postgres && line(rows, "engine")["state"] == "warning"
        };
        let examine = || Some(examined(&cli, &[])).filter(|(_, rows)| !is_held_back(rows));
        let (code, rows) = (0..600).find_map(|_| examine()).expect("the events stay delayed");
        assert_eq!(code, 0, "{rows:?}");
        let of_engine = if engine == Engine::Sqlite { "store-file" } else { "clock" };
        for check in ["store", of_engine, "engine", "workers", "state-directory", "tasks"] {
            says(&rows, check, "ok", "");
        }
        // The state of these checks depends on the machine.
        for check in ["disk", "kernel", "service"] {
            line(&rows, check);
        }
        assert_eq!(rows.len(), 10);
        says(&rows, "li", "warning", "install lionagi");
        assert!(!cli.place.dir.path().join(".local").exists(), "doctor created a directory");
    }
}

#[test]
fn a_new_user_gets_no_warning() {
    let desk = Desk::new();
    // This machine may have agents or lionagi, and little free space.
    let doctor = "PATH=$(dirname \"$(command -v leasehold)\") leasehold doctor";
    desk.sh(doctor);
    assert!(!desk.file(".local").exists(), "doctor created a directory");
    for step in ["true", "leasehold init --check true", "leasehold add true", "leasehold start"] {
        desk.sh(step);
        let report = desk.sh(doctor);
        let is_fine = |line: &str| line.starts_with("ok ") || line.starts_with("warning  disk");
        // A worker inherits the systemd service of the tests, if they have one.
        let is_inherited = |line: &str| {
            step.ends_with("start") && line.contains("systemd unit") || line.contains("KillMode")
        };
        assert!(report.lines().all(|line| is_fine(line) || is_inherited(line)), "{step}: {report}");
    }
    desk.sh("leasehold wait --all; leasehold stop; rm ~/.local/state/leasehold/queue.db*");
    let deleted = desk.run(doctor);
    assert_eq!(deleted.code, Some(1), "{deleted:?}");
    assert!(deleted.out.contains("there is no store"), "{deleted:?}");
}

#[test]
fn a_missing_store_is_reported_and_not_created() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let (code, rows) = examined(&cli, &[]);
        assert_eq!(code, 1);
        says(&rows, "store", "problem", "the first submit creates it");
        says(&rows, "state-directory", "ok", "");
        assert!(cli.is_untouched());
    }
}

#[test]
fn a_store_that_other_users_can_read_or_change_is_reported() {
    let cli = Cli::new(Engine::Sqlite);
    cli.submit(&["agent"]);
    let repair = format!("chmod 600 {}", cli.file());
    for (mode, code, state) in [(0o644, 0, "warning"), (0o646, 1, "problem")] {
        chmod(cli.file(), mode);
        let (ended, rows) = examined(&cli, &[]);
        assert_eq!(ended, code, "{rows:?}");
        says(&rows, "store-file", state, &repair);
    }
}

#[test]
fn a_damaged_page_is_found_and_the_file_is_not_changed() {
    let cli = Cli::new(Engine::Sqlite);
    for _ in 0..50 {
        cli.submit(&["agent", "--arg", &format!("action_prompt={}", "x".repeat(500))]);
    }
    let whole = fs::read(cli.file()).unwrap();
    let pages = whole.len() / 4096;
    assert!(pages > 10);
    // The first damage makes the page unreadable. The second removes its rows.
    let damages: [fn(&mut [u8]); 2] = [|page| page[..100].fill(0xab), |page| page[3..5].fill(0)];
    let mut found = Vec::new();
    for damage in damages {
        for page in (2..pages).step_by(9) {
            let mut damaged = whole.clone();
            damage(&mut damaged[page * 4096..]);
            fs::write(cli.file(), &damaged).unwrap();
            let (code, rows) = examined(&cli, &[]);
            assert!(fs::read(cli.file()).unwrap() == damaged, "doctor changed the file");
            // Damage to an unused page harms nothing.
            if code == 0 {
                continue;
            }
            if line(&rows, "store")["state"] == "ok" {
                found.push(line(&rows, "engine")["what"].to_string());
            }
            for row in rows.iter().filter(|row| row["state"] == "problem") {
                assert!(["store", "engine"].contains(&row["check"].as_str().unwrap()), "{row}");
                assert!(row["todo"].as_str().unwrap().contains("restore a copy"), "{row}");
            }
        }
    }
    // Opening the store finds some of the damage. The check of the whole file must find both other kinds.
    for words in ["is malformed", "the file is damaged: *** in database main *** "] {
        assert!(found.iter().any(|what| what.contains(words)), "{words}: {found:?}");
    }
}

#[test]
fn an_unreachable_server_is_reported_without_its_password() {
    if postgres().is_none() {
        return;
    }
    let cli = Cli::new(Engine::Sqlite);
    let (code, rows) = examined(&cli, &["--store", "postgres://me:hidden@127.0.0.1:1/queue"]);
    assert_eq!(code, 1);
    says(&rows, "store", "problem", "check that the server is running");
    assert!(
        line(&rows, "store")["what"].as_str().unwrap().contains("postgres://me@127.0.0.1:1/queue")
    );
    assert!(!format!("{rows:?}").contains("hidden"));
    let (code, rows) = examined(&cli, &["--store", "mysql://x"]);
    assert_eq!(code, 1);
    says(&rows, "store", "problem", "use sqlite:PATH or postgres://");
}

#[test]
fn a_server_that_may_lose_or_refuse_writes_is_reported() {
    if let Some(engine) = postgres() {
        let cli = Cli::with_store(engine);
        cli.submit(&["agent"]);
        for (setting, check, todo) in [
            ("synchronous_commit%3Doff", "engine", "turn fsync and synchronous_commit on"),
            ("default_transaction_read_only%3Don", "engine", "default_transaction_read_only off"),
        ] {
            let url = format!("{}%20-c{setting}", cli.place.url);
            let (code, rows) = examined(&cli, &["--store", &url]);
            assert_eq!(code, 1);
            says(&rows, check, "problem", todo);
        }
    }
}

#[test]
fn a_transaction_that_blocks_the_event_feed_is_reported() {
    if let Some(engine) = postgres() {
        let cli = Cli::with_store(engine);
        cli.submit(&["agent"]);
        let mut left_open = cli.place.raw();
        left_open.run("BEGIN; SELECT pg_current_xact_id()");
        cli.submit(&["agent"]);
        cli.place.raw().run("UPDATE leasehold_events SET created_at = created_at - 60");
        assert!(cli.json(&["events", "--json"]).as_array().unwrap().len() < 2);
        let (code, rows) = examined(&cli, &[]);
        assert_eq!(code, 0, "{rows:?}");
        says(&rows, "engine", "warning", "end that transaction");
        let what = line(&rows, "engine")["what"].as_str().unwrap();
        // Another test may have an older transaction on the server, so any process is accepted.
        assert!(what.contains("process ") && what.contains("in database"), "{what}");
        left_open.run("ROLLBACK");
        // Not `examined`: the transaction of another test may end between its two runs.
        let engine = || line(cli.json(&["doctor", "--json"]).as_array().unwrap(), "engine").clone();
        assert!((0..600).any(|_| engine()["state"] == "ok"), "{}", engine());
    }
}

#[test]
fn a_state_directory_that_is_open_to_others_or_unusable_is_reported() {
    let cli = Cli::new(Engine::Sqlite);
    cli.submit(&["agent"]);
    let state = cli.place.dir.path().join("state");
    fs::create_dir(&state).unwrap();
    let examine = |code| {
        let mut command = cli.command(["doctor", "--json", "--state-dir", "state"]);
        let answer = crate::cli::program::run(&mut command);
        assert_eq!(answer.code, Some(code), "{}", answer.out);
        serde_json::from_str::<Vec<Value>>(&answer.out).unwrap()
    };
    let repair = format!("chmod 700 {}", state.display());
    chmod(&state, 0o700);
    says(&examine(0), "state-directory", "ok", "");
    chmod(&state, 0o755);
    says(&examine(0), "state-directory", "warning", &repair);
    chmod(&state, 0o777);
    says(&examine(1), "state-directory", "problem", &repair);
    fs::remove_dir(&state).unwrap();
    fs::write(&state, "").unwrap();
    says(&examine(1), "state-directory", "problem", "--state-dir");
}

#[test]
fn attempts_left_from_an_earlier_boot_are_reported() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let id = cli.submit(&["agent"]);
        let state = cli.place.dir.path().join(".local/state/leasehold");
        let store_id = cli.place.queue().read(&store_id()).unwrap();
        let slot = Slot::take(&state, &store_id).unwrap();
        let left = AttemptDir::create(slot.path(), &id, 1, 4096).unwrap();
        let before = UNIX_EPOCH + Duration::from_secs(1_000_000_000);
        File::open(left.path().join("run.json")).unwrap().set_modified(before).unwrap();
        fs::create_dir(slot.path().join("runs/being-made.1.new")).unwrap();
        let path = slot.path().to_owned();
        drop(slot);
        // Another test may be starting a process, which inherits the lock of the slot until it executes its program.
        until(|| match Slot::worker_pid(&path, &LockTable::read().unwrap()).unwrap() {
            Some(pid) => Err(format!("{pid} has the slot")),
            None => Ok(()),
        });
        let (code, rows) = examined(&cli, &[]);
        assert_eq!(code, 0, "{rows:?}");
        says(&rows, "tasks", "warning", "start a worker");
        let what = line(&rows, "tasks")["what"].as_str().unwrap();
        assert!(what.contains("0 running, 1 dead, 1 of them"), "{what}");
        assert!(left.path().join("guard.lock").exists(), "doctor removed a lock");
    }
}
