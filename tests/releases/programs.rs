//! Nothing is written to a store while a program older than 0.11.0 is using it.

use leasehold::internal::clock::{Clock, SystemClock};
use testkit::bench::on_sqlite;
use testkit::places::Engine;

use crate::releases::fixture::{FORMAT_1, FORMAT_2, Fixture, on_release, output_of, schema};

const SUBMIT: [&str; 2] = ["submit", "agent"];
const STOP: &str = "run `leasehold restart` there";

#[track_caller]
fn assert_only_readable(store: &Fixture, step: &str) {
    let before = (schema(&store.place), store.column(&["list"], "id"));
    let output = store.command(&SUBMIT).output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&output.stderr).contains(step), "{output:?}");
    assert_eq!((schema(&store.place), store.column(&["list"], "id")), before);
}

#[test]
fn a_store_is_not_migrated_under_an_old_worker() {
    for release in [FORMAT_1, FORMAT_2] {
        on_release(release, |store| {
            let mut worker = store.place.raw();
            let now = SystemClock.now() + 1.0;
            worker.run(&format!("UPDATE workers SET last_heartbeat_at = {now}"));
            assert_only_readable(store, STOP);
            match store.place.engine {
                Engine::Sqlite => {
                    store.run(&["backup", store.file("backup.db").to_str().unwrap()]);
                    drop(worker);
                }
                // Other tests are connected to this database, so the heartbeat has to expire.
                Engine::Postgres => worker.run("UPDATE workers SET last_heartbeat_at = 0"),
            }
            store.run(&SUBMIT);
        });
    }
}

#[test]
fn only_a_live_worker_older_than_0_11_blocks_a_migrated_store() {
    on_release(FORMAT_2, |store| {
        store.run(&SUBMIT);
        let mut worker = store.place.raw();
        let now = SystemClock.now() + 1.0;
        worker.run(&format!(
            "INSERT INTO workers (worker_id, last_heartbeat_at) VALUES ('lionagi', {now}), ('ours', {now});
             INSERT INTO leasehold_workers (worker_id, version, host) VALUES ('ours', '0.11.0 (517576e)', 'gpu1')"
        ));
        store.run(&SUBMIT);
        worker.run("UPDATE leasehold_workers SET version = '0.10.0' WHERE worker_id = 'ours'");
        assert_only_readable(store, &format!("on gpu1; {STOP}"));
        for view in [&[][..], &["doctor"]] {
            let shown = String::from_utf8(store.command(view).output().unwrap().stdout).unwrap();
            let words = Vec::from_iter(shown.split_whitespace());
            assert!(words.join(" ").contains(STOP), "{shown}");
        }
        worker.run("UPDATE leasehold_workers SET left_at = 1");
        store.run(&SUBMIT);
        worker.run(
            "UPDATE leasehold_workers SET left_at = NULL; UPDATE workers SET last_heartbeat_at = 0",
        );
        store.run(&SUBMIT);
    });
}

#[test]
fn format_1_is_not_converted_while_one_of_its_guardians_may_be_alive() {
    on_release(FORMAT_1, |store| {
        let id = store.id("running");
        let set = |change: &str| {
            store.place.raw().run(&format!("UPDATE schedule_runs SET {change} WHERE id = '{id}'"));
        };
        set(&format!("lease_expires_at = {}", SystemClock.now() + 300.0));
        assert_only_readable(store, &format!("the task {id} may still be running"));
        set("leased_by = 'lionagi'");
        store.run(&SUBMIT);
    });
}

#[test]
fn a_delay_without_a_unit_is_in_seconds() {
    on_sqlite(|bench| {
        bench.submit_script(&["--after", "6000", "--expires", "12000"], "true");
        let delays = "SELECT round((wake_at - created_at) / 600) || ' ' || round((expires_at - created_at) / 600) AS value
                      FROM leasehold_tasks, schedule_runs";
        assert_eq!(bench.texts(delays), ["10.0 20.0"]);
        let added = bench.program(["add", "--after", "3", "--", "true"]).output().unwrap();
        assert!(
            added.status.success()
                && String::from_utf8_lossy(&added.stderr).contains("--after-task TASK"),
            "{added:?}"
        );
    });
}

#[test]
fn a_custom_kind_named_claude_keeps_its_arguments() {
    on_sqlite(|bench| {
        let id = output_of(&mut bench.program([
            "submit",
            "claude",
            "--accept-kind",
            "claude",
            "--arg",
            "topic=rust",
        ]));
        bench.work(&["--until-empty", "--adapter", "claude=cat"]);
        assert!(output_of(&mut bench.program(["log", &id])).contains(r#""topic": "rust""#));
    });
}
