//! `leasehold backup` and `leasehold restore`.

use std::fs;
use std::os::unix::fs::MetadataExt;

use leasehold::NewTask;
use serde_json::{Value, json};
use testkit::polling::{check, until};
use testkit::small_disk::SmallDisk;

use crate::PROGRAM;
use crate::worker::store_files::{Home, JOB, sorted};

fn restore(home: &Home, file: &str) -> Value {
    serde_json::from_str(&home.ok(&["restore", file, "--json"])).unwrap()
}

/// Leaves a store whose last task is only in its log, as after a crash.
fn crash(home: &Home) -> String {
    let worker = home.start(&["worker"]).ready();
    let id = home.ok(&["add", "--after", "1h", "true"]);
    worker.kill();
    id
}

#[test]
fn a_backup_under_a_worker_is_restored_paused_and_the_restore_can_be_undone() {
    let home = Home::new();
    let worker = home.start(&["worker"]).ready();
    let first = home.ok(&["add", "--after", "1h", "true"]);
    let backup: Value = serde_json::from_str(&home.ok(&["backup", "b.db", "--json"])).unwrap();
    let file = fs::metadata(home.file("b.db")).unwrap();
    assert_eq!(backup, json!({ "file": home.file("b.db"), "tasks": 1, "bytes": file.len() }));
    assert_eq!(file.mode() & 0o777, 0o600);
    let second = home.ok(&["add", "--after", "1h", "true"]);
    home.refused(&["restore", "b.db"], &format!("worker is running (process {})", worker.pid()));
    worker.kill();

    let before = fs::read(home.file("b.db")).unwrap();
    let restored = restore(&home, "b.db");
    assert!(fs::read(home.file("b.db")).unwrap() == before, "the backup was changed");
    assert_eq!(home.ids("db/q.db"), std::slice::from_ref(&first));
    assert!(home.ok(&["pause", "--list"]).contains("restored from b.db"));
    assert_eq!(home.names().len(), 2, "{:?}", home.names());
    restore(&home, restored["saved"].as_str().unwrap());
    assert_eq!(home.ids("db/q.db"), sorted([first, second]));
    home.ok(&["verify"]);
}

#[test]
fn a_backup_overwrites_nothing_by_mistake() {
    let home = Home::new();
    home.refused(&["backup", "b.db"], "there is no store");
    let id = home.ok(&["add", "true"]);
    home.sh("echo mine >taken; ln -s db link; ln db/q.db same; mkfifo pipe");
    home.refused(&["backup", "taken"], "--force");
    for (file, reason) in [
        ("db/q.db", "the store itself"),
        ("link/../db/q.db-wal", "the store itself"),
        ("same", "the store itself"),
        ("db", "names a directory"),
        ("new/", "names a directory"),
        ("missing/b.db", "No such file"),
        ("pipe", "not a regular file"),
    ] {
        home.refused(&["backup", "--force", file], reason);
    }
    assert_eq!(fs::read(home.file("taken")).unwrap(), b"mine\n");
    home.sh("echo old >taken-wal; echo crashed >.taken.leasehold-partial");
    home.ok(&["backup", "--force", "taken"]);
    home.sh("test ! -e taken-wal; test ! -e .taken.leasehold-partial");
    assert_eq!(home.ids("taken"), std::slice::from_ref(&id));
    for odd in ["it's 100% ?mode=ro#é", ":memory:", "file:x", "sqlite:url.db", &"n".repeat(240)] {
        home.ok(&["backup", odd]);
        assert!(home.file(odd.trim_start_matches("sqlite:")).exists(), "{odd}");
        assert_eq!(restore(&home, odd)["tasks"], 1);
    }
}

#[test]
fn an_unusable_backup_is_refused_and_the_store_is_unchanged() {
    let home = Home::new();
    home.ok(&["add", "true"]);
    home.ok(&["backup", "b.db"]);
    let good = fs::read(home.file("b.db")).unwrap();
    let with = |sql: &str| {
        use diesel::connection::{Connection, SimpleConnection};
        let file = home.file("edited.db");
        fs::write(&file, &good).unwrap();
        let mut conn = diesel::SqliteConnection::establish(file.to_str().unwrap()).unwrap();
        conn.batch_execute(sql).unwrap();
        fs::read(file).unwrap()
    };
    let mut damaged = good.clone();
    damaged[8192..12288].fill(7);
    let store = fs::read(home.file("db/q.db")).unwrap();
    for (bytes, reason) in [
        (Vec::new(), "it is empty"),
        (b"PGDMP".to_vec(), "not a SQLite database"),
        (good[..good.len() - 1].to_vec(), "truncated"),
        (good[..good.len() - 4096].to_vec(), "truncated"),
        (damaged, "damaged"),
        (with("DROP TABLE schema_meta"), "not a leasehold store"),
        (with("UPDATE schema_meta SET value = '99' WHERE key = 'version'"), "newer"),
    ] {
        fs::write(home.file("bad.db"), bytes).unwrap();
        home.refused(&["restore", "bad.db"], reason);
        assert_eq!(home.names(), ["q.db"]);
    }
    // Each is refused before the copy, which this directory would make fail.
    fs::create_dir(home.file("db/.q.db.leasehold-partial")).unwrap();
    home.refused(&["restore", "/dev/zero"], "not a SQLite database");
    home.refused(&["restore", "bad.db"], "newer");
    fs::remove_dir(home.file("db/.q.db.leasehold-partial")).unwrap();
    home.refused(&["restore", "missing.db"], "No such file");
    home.refused(&["restore", "db/q.db"], "the store itself");
    assert!(fs::read(home.file("db/q.db")).unwrap() == store);
    with("DROP TABLE schema_meta");
    home.refused(&["restore", "b.db", "--store", "sqlite:edited.db"], "left untouched");
}

#[test]
fn a_backup_of_an_earlier_release_is_migrated_into_a_missing_directory() {
    for release in ["c796925", "0.2.0"] {
        let home = Home::new();
        let dump =
            format!("{}/tests/releases/recorded/{release}/sqlite.sql", env!("CARGO_MANIFEST_DIR"));
        home.0.raw().run(&fs::read_to_string(dump).unwrap());
        home.sh("mv db/q.db old.db; rmdir db");
        assert_eq!(restore(&home, "old.db")["saved"], Value::Null);
        assert!(!home.ids("db/q.db").is_empty());
        assert_eq!(home.ids("db/q.db"), home.ids("old.db"));
        assert!(home.ok(&["resume"]).starts_with("resumed"));
    }
}

#[test]
fn a_plain_copy_is_restored_with_its_log_and_a_damaged_store_is_saved_with_its_own() {
    let home = Home::new();
    home.ok(&["add", "true"]);
    let id = crash(&home);
    home.sh("cp db/q.db copy; cp db/q.db-wal copy-wal; echo damaged >db/q.db");
    let saved = restore(&home, "copy")["saved"].as_str().unwrap().to_owned();
    assert!(home.ids("db/q.db").contains(&id));
    home.sh(&format!("grep -qx damaged {saved}; cmp {saved}-wal copy-wal"));
}

/// A restore that is killed while it replaces a damaged store leaves the same files.
#[test]
fn a_backup_that_was_copied_beside_an_old_log_is_refused_until_it_is_restored() {
    let home = Home::new();
    let id = home.ok(&["add", "true"]);
    home.ok(&["backup", "b.db"]);
    crash(&home);
    home.sh("cp b.db db/q.db");
    for verb in [&["add", "true"][..], &["list"]] {
        home.refused(verb, "q.db-wal does not belong to it");
    }
    restore(&home, "b.db");
    assert_eq!(home.ids("db/q.db"), [id]);
}

#[test]
fn a_restore_is_refused_while_a_program_or_a_guardian_uses_the_store() {
    let home = Home::new();
    home.ok(&["add", JOB]);
    home.ok(&["backup", "b.db"]);
    let other = home.0.queue();
    home.refused(&["restore", "b.db"], &format!("process {} (", std::process::id()));
    drop(other);
    let worker = home.start(&["worker"]);
    home.until_started();
    worker.kill();
    home.sh("rm db/*");
    home.refused(&["restore", "b.db"], "guardians are running 1 task");
    home.sh("touch go");
    until(|| {
        let output = home.command(PROGRAM).args(["restore", "b.db"]).output().unwrap();
        check(output.status.success(), format!("{output:?}"))
    });
}

#[test]
fn an_attempt_after_a_restore_has_its_own_output_and_outcome() {
    let home = Home::new();
    let id = home.ok(&["add", "cat word; grep -q new word"]);
    home.ok(&["backup", "b.db"]);
    home.sh("echo old >word");
    home.ok(&["worker", "--until-empty"]);
    // As if a second worker had run it. The next attempt 1 is in slot 0.
    home.sh("cd .local/state/leasehold/*/0/..; for slot in 1 2 3 4; do cp -a 0 $slot; done");
    restore(&home, "b.db");
    home.sh("echo new >word");
    home.ok(&["worker", "--until-empty"]);
    assert!(home.ok(&["list"]).contains("queued"), "it ran although the queue is paused");
    home.ok(&["resume"]);
    home.ok(&["worker", "--until-empty"]);
    home.ok(&["wait", &id]);
    assert_eq!(home.ok(&["log", &id]), "new");
    home.sh("cd .local/state/leasehold; test $(ls -d */*/kept/*.1 | wc -l) = 1");
    home.ok(&["verify"]);
}

#[test]
fn a_full_disk_fails_a_backup_and_a_restore_cleanly() {
    let Some(disk) = SmallDisk::new(2) else { return };
    let (home, file) = (Home::new(), format!("{}/b.db", disk.path().display()));
    home.ok(&["add", "true"]);
    home.ok(&["backup", &file]);
    let before = fs::read(&file).unwrap();
    let queue = home.0.queue();
    queue.submit_all(&vec![NewTask::agent("x".repeat(100_000)); 30]);
    home.ok(&["backup", "large.db"]);
    home.refused(&["backup", "--force", &file], &format!("no space left for {file}"));
    home.refused(&["restore", "large.db", "--store", &format!("sqlite:{file}")], "no space left");
    assert!(fs::read(&file).unwrap() == before);
    assert_eq!(fs::read_dir(disk.path()).unwrap().count(), 1);
}

#[test]
#[cfg(feature = "postgres")]
fn on_postgres_the_commands_to_use_are_printed_without_the_password() {
    let (home, url) = (Home::new(), "postgres://me:secret@db.invalid/q?password=secret");
    let dump = "pg_dump --format=custom --file='a b' postgres://me@db.invalid/q\n";
    home.refused(&["backup", "a b", "--store", url], dump);
    home.refused(
        &["restore", "a b", "--store", url],
        "--dbname=postgres://me@db.invalid/q 'a b'\n",
    );
}
