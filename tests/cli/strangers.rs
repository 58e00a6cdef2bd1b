//! No command changes a file or a database of another program.

use std::fs;
use std::path::Path;

use diesel::connection::{Connection, SimpleConnection};
use testkit::places::{Engine, engines};

use crate::cli::program::Cli;

const VERBS: [&[&str]; 7] = [
    &["submit", "agent"],
    &["list"],
    &["workers"],
    &["runs"],
    &["show", "x"],
    &["history", "x"],
    &["cancel", "x"],
];

/// Every file of a directory, with its contents. Reading a SQLite database may create an empty log (`-wal`) and its
/// index (`-shm`), so these files are left out.
fn files(directory: &Path) -> Vec<(String, Vec<u8>)> {
    let mut files: Vec<_> = fs::read_dir(directory)
        .unwrap()
        .map(|entry| {
            let path = entry.unwrap().path();
            (path.display().to_string(), fs::read(path).unwrap())
        })
        .filter(|(name, contents)| !(name.ends_with("-wal") && contents.is_empty()))
        .filter(|(name, _)| !name.ends_with("-shm"))
        .collect();
    files.sort();
    files
}

#[track_caller]
fn all_refuse(cli: &Cli, words: &str) {
    let before = files(cli.place.dir.path());
    for verb in VERBS {
        let line = cli.run(verb).refused(1, words);
        assert!(line.contains("left untouched"), "{line}");
        assert!(files(cli.place.dir.path()) == before, "{verb:?} changed a file");
    }
}

#[test]
fn a_newer_store_is_left_untouched() {
    for engine in engines() {
        let cli = Cli::new(engine);
        cli.submit(&["agent"]);
        cli.place.raw().run("UPDATE schema_meta SET value = '99' WHERE key = 'version'");
        all_refuse(&cli, "upgrade leasehold");
        let rows = "SELECT CAST(count(*) AS TEXT) AS value FROM schedule_runs";
        assert_eq!(cli.place.raw().texts(rows), [Some("1".to_owned())]);
    }
}

#[test]
fn a_foreign_store_is_left_untouched() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let foreign =
            "CREATE TABLE schedule_runs (id TEXT); INSERT INTO schedule_runs VALUES ('theirs')";
        match engine {
            Engine::Sqlite => {
                diesel::SqliteConnection::establish(cli.file()).unwrap().batch_execute(foreign)
            }
            Engine::Postgres => cli.place.raw().try_run(foreign),
        }
        .unwrap();
        all_refuse(&cli, "is not a leasehold store");
        let rows = cli.place.raw().texts("SELECT id AS value FROM schedule_runs");
        assert_eq!(rows, [Some("theirs".to_owned())]);
        assert!(cli.columns_of("schema_meta").is_empty());
    }
}

#[test]
fn a_file_that_is_no_database_is_left_untouched() {
    for contents in [&b"not a database, but long enough to have a header of one hundred bytes, as any database file would have"[..], b"x"] {
        let cli = Cli::new(Engine::Sqlite);
        fs::write(cli.file(), contents).unwrap();
        all_refuse(&cli, "is not a database");
    }
}

#[test]
fn a_directory_is_refused_as_a_store() {
    let cli = Cli::new(Engine::Sqlite);
    fs::create_dir(cli.file()).unwrap();
    for verb in VERBS {
        cli.run(verb).refused(1, "it is a directory");
    }
}
