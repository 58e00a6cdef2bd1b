//! Files that are not a usable store: each has its own error and is not changed.

use leasehold::internal::store::{Mode, StoreError};
use testkit::places::{Engine, Place};

use crate::store::kit::{files, open, open_url, path, tables};

/// A store that leasehold created and closed.
fn closed_store() -> Place {
    let place = Place::new(Engine::Sqlite);
    place.queue().submit_task(&crate::store::kit::task()).unwrap();
    place
}

fn file_with(bytes: &[u8]) -> Place {
    let place = Place::new(Engine::Sqlite);
    std::fs::write(path(&place), bytes).unwrap();
    place
}

/// Asserts that reading and writing fail with the same error and change no file. Returns the error.
fn refusal(place: &Place) -> StoreError {
    let before = files(place);
    let refusals = [Mode::Read, Mode::Write].map(|mode| {
        let error = open(place, mode).expect_err("the store should be refused");
        let now = files(place);
        let names = |files: &std::collections::BTreeMap<String, Vec<u8>>| -> Vec<String> {
            files.keys().cloned().collect()
        };
        assert_eq!(names(&now), names(&before), "files were left behind after {mode:?}: {error}");
        assert!(now == before, "bytes changed: {error}");
        assert_gives_advice(&error);
        error
    });
    let [read, write] = refusals;
    assert_eq!(read.to_string(), write.to_string());
    write
}

/// Asserts that the error is one line, names the store, and says what to do.
fn assert_gives_advice(error: &StoreError) {
    let text = error.to_string();
    assert_eq!(text.lines().count(), 1, "{text}");
    assert!(text.contains("sqlite:") || text.contains("postgres"), "{text}");
    let advice = [
        "name another",
        "upgrade",
        "restore a copy",
        "check that",
        "free some",
        "make the",
        "try again",
        "turn it on",
        "submit creates it",
    ];
    assert!(advice.iter().any(|words| text.contains(words)), "no advice: {text}");
}

#[test]
fn a_store_of_a_later_schema_is_too_new() {
    let place = closed_store();
    place.raw().run("UPDATE schema_meta SET value = '5' WHERE key = 'version'");
    assert!(matches!(refusal(&place), StoreError::TooNew { why, .. } if why.contains('5')));
}

#[test]
fn a_store_with_an_unknown_migration_is_too_new() {
    let place = closed_store();
    place.raw().run("INSERT INTO leasehold_migrations (version) VALUES ('20990101000000')");
    assert!(matches!(refusal(&place), StoreError::TooNew { why, .. } if why.contains("20990101")));
}

#[test]
fn a_store_with_another_migration_history_is_foreign() {
    let place = closed_store();
    place.raw().run("UPDATE schema_meta SET value = 'somebody' WHERE key = 'lineage'");
    assert!(matches!(refusal(&place), StoreError::Foreign { why, .. } if why.contains("somebody")));
}

#[test]
fn a_store_without_a_column_is_foreign_and_the_column_is_named() {
    let place = closed_store();
    place.raw().run("ALTER TABLE workers DROP COLUMN leased_run_id");
    let error = refusal(&place);
    assert!(matches!(error, StoreError::Foreign { why, .. } if why.contains("leased_run_id")));
}

#[test]
fn another_programs_database_is_foreign_in_either_journal_mode() {
    for mode in ["DELETE", "WAL"] {
        let place = Place::new(Engine::Sqlite);
        place.raw().run(&format!("PRAGMA journal_mode = {mode}; CREATE TABLE users (id INTEGER)"));
        assert!(matches!(refusal(&place), StoreError::Foreign { .. }));
    }
}

#[test]
fn the_log_of_another_programs_database_is_neither_merged_nor_deleted() {
    for last_step in ["SELECT 1", "PRAGMA wal_checkpoint(TRUNCATE)"] {
        let (open_one, place) = (Place::new(Engine::Sqlite), Place::new(Engine::Sqlite));
        let mut raw = open_one.raw();
        raw.run("PRAGMA journal_mode = WAL; CREATE TABLE users (id INTEGER)");
        raw.run(last_step);
        // The copy looks as if its program had been killed.
        let file = |place, suffix| format!("{}{suffix}", path(place).display());
        let contents = ["", "-wal"].map(|suffix| {
            std::fs::copy(file(&open_one, suffix), file(&place, suffix)).unwrap();
            (file(&place, suffix), std::fs::read(file(&place, suffix)).unwrap())
        });
        assert!(matches!(open(&place, Mode::Write), Err(StoreError::Foreign { .. })));
        for (name, before) in contents {
            assert!(std::fs::read(&name).unwrap() == before, "{name} after {last_step}");
        }
    }
}

#[test]
fn a_directory_is_not_opened_as_a_database() {
    let place = Place::new(Engine::Sqlite);
    std::fs::create_dir(path(&place)).unwrap();
    let error = refusal(&place);
    assert!(matches!(error, StoreError::NotADatabase { found, .. } if found.contains("directory")));
}

#[test]
fn text_and_random_bytes_are_not_opened_as_a_database() {
    let random = (0..20_000u32).map(|n| (n.wrapping_mul(2_654_435_761) >> 13) as u8);
    let with_magic: Vec<u8> = b"SQLite format 3\0".iter().copied().chain(random.clone()).collect();
    let long_text = "dear diary, ".repeat(1_000);
    for bytes in [b"x".as_slice(), long_text.as_bytes(), &random.collect::<Vec<u8>>(), &with_magic]
    {
        let error = refusal(&file_with(bytes));
        assert!(matches!(error, StoreError::NotADatabase { .. }), "{error}");
    }
}

#[test]
fn a_truncated_database_is_damaged() {
    let place = closed_store();
    let whole = std::fs::read(path(&place)).unwrap();
    for keep in [whole.len() / 2, whole.len() - 4096, whole.len() - 5000, 4096] {
        let error = refusal(&file_with(&whole[..keep]));
        assert!(matches!(error, StoreError::Corrupt { .. }), "{keep} bytes: {error}");
    }
    // Less than one page.
    let error = refusal(&file_with(&whole[..600]));
    assert!(matches!(error, StoreError::Corrupt { .. } | StoreError::NotADatabase { .. }));
}

#[test]
fn an_empty_file_becomes_a_store() {
    let place = file_with(b"");
    let error = open(&place, Mode::Read).expect_err("there is nothing to read");
    assert!(matches!(error, StoreError::Missing { .. }), "{error}");
    assert_gives_advice(&error);
    assert_eq!(files(&place), [("queue.db".to_owned(), vec![])].into());
    place.queue().submit_task(&crate::store::kit::task()).unwrap();
    assert!(tables(&mut place.raw()).contains(&"leasehold_meta".to_owned()));
}

#[test]
fn a_missing_store_is_created_only_for_writing() {
    let place = Place::new(Engine::Sqlite);
    assert!(matches!(open(&place, Mode::Read), Err(StoreError::Missing { .. })));
    assert!(files(&place).is_empty());
    drop(open(&place, Mode::Write).unwrap());
    assert_eq!(files(&place).keys().collect::<Vec<_>>(), ["queue.db"]);
    use std::os::unix::fs::PermissionsExt;
    assert_eq!(std::fs::metadata(path(&place)).unwrap().permissions().mode() & 0o777, 0o600);
}

#[test]
fn a_missing_directory_is_named_and_not_created() {
    let place = Place::new(Engine::Sqlite);
    let url = format!("sqlite:{}", place.dir.path().join("no/such/queue.db").display());
    let error = open_url(&url, Mode::Write).expect_err("the directory is missing");
    assert!(matches!(error, StoreError::Place { .. }), "{error}");
    assert_gives_advice(&error);
    assert!(error.to_string().contains("no/such/queue.db"));
    assert!(!place.dir.path().join("no").exists());
}

/// The files are those of a process that was killed in its first transaction.
#[test]
fn the_next_writer_rolls_back_the_journal_of_a_killed_creator() {
    let half_made = Place::new(Engine::Sqlite);
    let mut creator = half_made.raw();
    creator.run(
        "PRAGMA cache_size = 1; CREATE TABLE a (x TEXT); BEGIN; INSERT INTO a VALUES ('kept')",
    );
    creator.run("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 500) INSERT INTO a SELECT hex(randomblob(500)) FROM n");
    let place = Place::new(Engine::Sqlite);
    let journal = |place: &Place| path(place).with_extension("db-journal");
    std::fs::copy(path(&half_made), path(&place)).unwrap();
    std::fs::copy(journal(&half_made), journal(&place)).unwrap();
    let before = files(&place);
    let error = open(&place, Mode::Read).expect_err("a reader cannot roll back");
    assert!(matches!(error, StoreError::Place { .. }), "{error}");
    assert_gives_advice(&error);
    assert!(files(&place) == before);
    // The rollback shows that the database belongs to another program.
    let error = open(&place, Mode::Write).expect_err("the database is foreign");
    assert!(matches!(error, StoreError::Foreign { .. }), "{error}");
}
