//! A migration is atomic.

use std::io::{BufRead, BufReader};
use std::process::Stdio;
use std::time::Instant;

use testkit::places::{Db, Engine};

use crate::releases::fixture::{FORMAT_1, FORMAT_2, Fixture, on_release, schema, texts};

const SUBMIT: [&str; 4] = ["submit", "agent", "--key", "once"];

#[track_caller]
fn assert_refused(store: &Fixture, reason: &str) {
    let before = schema(&store.place);
    let output = store.command(&SUBMIT).output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&output.stderr).contains(reason), "{output:?}");
    assert_eq!(schema(&store.place), before);
}

#[test]
fn a_migration_that_is_killed_at_any_moment_is_applied_wholly_or_not_at_all() {
    for release in [FORMAT_1, FORMAT_2] {
        on_release(release, |sample| {
            let (old, began) = (schema(&sample.place), Instant::now());
            sample.run(&SUBMIT);
            let (step, new) = (began.elapsed() / 20, schema(&sample.place));
            let store = Fixture::load(release, sample.place.engine);
            // Each process lives a little longer, until one commits.
            for round in 0.. {
                let mut child = store.command(&SUBMIT).stdout(Stdio::null()).spawn().unwrap();
                std::thread::sleep(step * round);
                child.kill().unwrap();
                assert!(matches!(child.wait().unwrap().code(), None | Some(0)));
                // The server may still be working for the killed client.
                let mut lock = store.place.raw();
                if store.place.engine == Engine::Postgres {
                    lock.run("BEGIN; LOCK TABLE schedule_runs IN ROW EXCLUSIVE MODE");
                }
                let found = schema(&store.place);
                if found != old {
                    assert_eq!(found, new, "round {round}");
                    break;
                }
            }
            store.run(&SUBMIT);
            assert_eq!(store.json(&["verify"]), sample.json(&["verify"]));
        });
    }
}

#[test]
fn a_conversion_that_fails_late_leaves_format_1() {
    on_release(FORMAT_1, |store| {
        store.place.raw().run("CREATE TABLE leasehold_replies (in_the_way INTEGER)");
        assert_refused(store, "leasehold_replies");
    });
}

#[test]
fn simultaneous_writers_convert_once_while_a_reader_follows() {
    on_release(FORMAT_1, |store| {
        let count = store.expected["events"].as_u64().unwrap() + 1;
        let mut follower = store
            .command(&["events", "--follow", "--limit", &count.to_string()])
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(follower.stdout.take().unwrap()).lines().map(Result::unwrap);
        lines.next().unwrap();
        let ids = std::thread::scope(|scope| {
            [(); 4]
                .map(|()| scope.spawn(|| store.run(&SUBMIT)))
                .map(|writer| writer.join().unwrap())
        });
        let last = lines.last().unwrap();
        assert!(ids.iter().all(|id| last.contains(id)), "{last}: {ids:?}");
        assert!(follower.wait().unwrap().success());
    });
}

#[test]
fn other_roles_can_use_the_new_tables() {
    on_release(FORMAT_1, |store| {
        if store.place.engine == Engine::Postgres {
            // A role that every server has.
            store.place.raw().run("GRANT SELECT, UPDATE ON leasehold_runs TO pg_monitor");
            Db::open(&store.place.url, Default::default()).unwrap();
            for table in ["leasehold_migrations", "leasehold_workers", "leasehold_replies"] {
                let granted = format!(
                    "SELECT value FROM unnest('{{SELECT,UPDATE,DELETE}}'::text[]) AS value
                     WHERE has_table_privilege('pg_monitor', '{table}', value)"
                );
                assert_eq!(texts(&store.place, &granted), ["SELECT", "UPDATE"]);
            }
        }
    });
}
