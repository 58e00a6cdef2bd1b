//! Reading changes nothing and never waits.

use leasehold::internal::StateDbExt;
use leasehold::internal::store::ops::{busy_keys, list_tasks};
use leasehold::internal::store::{Mode, StoreError};
use testkit::places::{Engine, Place, engines};

use crate::store::kit::{files, open, path, snapshot, task};
use crate::store::original;

#[test]
fn reading_changes_the_database_file_only_to_merge_the_log_at_the_end() {
    let place = Place::new(Engine::Sqlite);
    let mut writer = place.queue();
    writer.submit_task(&task()).unwrap();
    // A killed writer leaves a database file, and a log with the last commits.
    let crashed = Place::new(Engine::Sqlite);
    let log = |place: &Place| path(place).with_extension("db-wal");
    std::fs::copy(path(&place), path(&crashed)).unwrap();
    std::fs::copy(log(&place), log(&crashed)).unwrap();
    for place in [&place, &crashed] {
        let before = std::fs::read(path(place)).unwrap();
        let mut reader = open(place, Mode::Read).unwrap();
        assert_eq!(reader.read(&list_tasks(vec![], 100)).unwrap().len(), 1);
        reader.read(&busy_keys(None)).unwrap();
        assert!(std::fs::read(path(place)).unwrap() == before);
    }
    assert_eq!(files(&crashed).keys().collect::<Vec<_>>(), ["queue.db"]);
    let mut reader = open(&crashed, Mode::Read).unwrap();
    assert_eq!(reader.read(&list_tasks(vec![], 100)).unwrap().len(), 1);
}

#[test]
fn reading_a_lionagi_store_migrates_nothing() {
    let place = Place::new(Engine::Sqlite);
    original::copy_to(&place);
    let before = files(&place);
    let mut reader = open(&place, Mode::Read).unwrap();
    assert_eq!(reader.read(&list_tasks(vec![], 100)).unwrap().len(), 13);
    drop(reader);
    assert!(files(&place)["queue.db"] == before["queue.db"]);
}

#[test]
fn reading_works_while_another_program_holds_the_write_lock() {
    for engine in engines() {
        let place = Place::with_store(engine);
        place.queue().submit_task(&task()).unwrap();
        let mut other_program = place.raw();
        other_program.run(match engine {
            Engine::Sqlite => "BEGIN IMMEDIATE; UPDATE schedule_runs SET updated_at = 1",
            Engine::Postgres => "BEGIN; LOCK TABLE schedule_runs IN EXCLUSIVE MODE",
        });
        let mut reader = open(&place, Mode::Read).unwrap();
        assert_eq!(reader.read(&list_tasks(vec![], 100)).unwrap()[0].updated_at, None);
        other_program.run("ROLLBACK");
    }
}

#[test]
fn a_store_opened_for_reading_refuses_every_write() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let before = snapshot(&mut place.raw());
        let mut reader = open(&place, Mode::Read).unwrap();
        let error = reader.submit_task(&task()).expect_err("it was opened for reading");
        let leasehold::Error::Store(error) = error else { panic!("{error}") };
        assert!(matches!(error, StoreError::ReadOnly { .. }), "{error}");
        assert_eq!(snapshot(&mut place.raw()), before);
        assert!(reader.read(&list_tasks(vec![], 100)).unwrap().is_empty());
    }
}
