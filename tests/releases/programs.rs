//! Scripts of c796925 get the right values under the old names. `test_interface.py` checks that no name is missing.

use serde_json::Value;
use testkit::bench::on_sqlite;
use testkit::places::Engine;

use crate::releases::fixture::{FORMAT_1, Fixture, output_of};

#[test]
fn the_fencing_token_counts_attempts_and_cannot_be_forged() {
    for supervision in ["guardians", "direct"] {
        on_sqlite(|bench| {
            let script = "set -u; echo $LEASEHOLD_RUN_ID $LEASEHOLD_EPOCH $LIONAGI_INVOCATION_ID >>seen; [ $LEASEHOLD_EPOCH = 2 ]";
            let options = [
                "--max-failures",
                "2",
                "--backoff",
                "10ms",
                "--env",
                "LEASEHOLD_EPOCH=9",
                "--notify",
                "command:true",
            ];
            let id = bench.submit_script(&options, script);
            let log = bench
                .work(&["--until-empty", "--supervision", supervision, "--log-format", "json"])
                .log();
            assert_eq!(bench.lines("seen"), [format!("{id} 1"), format!("{id} 2")]);
            let last = |message: &str| -> Value {
                serde_json::from_str(log.lines().rfind(|line| line.contains(message)).unwrap())
                    .unwrap()
            };
            let (span, sent) = (&last("\"ended\"")["span"], &last("sent a notification")["fields"]);
            assert_eq!((&span["run_id"], &span["epoch"]), (&id.into(), &2.into()));
            assert_eq!(sent["notice"].as_str().unwrap(), sent["id"]);
        });
    }
}

#[test]
fn old_verbs_flags_and_fields_mean_the_same() {
    let store = Fixture::load(FORMAT_1, Engine::Sqlite);
    assert_eq!(store.json(&["notices"]), store.json(&["notifications"]));
    assert_eq!(store.column(&["events"], "run_id"), store.column(&["events"], "task_id"));
    assert_eq!(
        store.json(&["events", "--follow", "--limit", "1"])["run_id"],
        store.expected["pruned_id"]
    );
    assert_eq!(store.column(&["steps", store.id("workflow")], "epoch"), [1, 1]);
    let counts = store.json(&["verify"]);
    assert_eq!(
        ["runs", "facts", "notices"].map(|name| &counts[name]),
        ["tasks", "transitions", "notifications"].map(|name| &counts[name])
    );
    let checks = store.column(&["why", store.id("queued")], "check");
    assert!(
        ["worker", "adapter", "target"].iter().all(|check| checks.contains(&(*check).into())),
        "{checks:?}"
    );
    let doctor =
        String::from_utf8(store.command(&["doctor", "--json"]).output().unwrap().stdout).unwrap();
    let checks = "boot-timer cgroup children-files clock close-range earlier-runs init integrity journal no-new-privs pidfd \
                  service-manager signalfd slots sqlite state-disk store-disk subreaper unowned-tasks";
    for check in checks.split(' ') {
        assert_eq!(doctor.matches(&format!(r#""check":"{check}""#)).count(), 1, "{check}");
    }
    assert!(store.run(&["notices", "retry", store.id("dead_letter")]).starts_with("pending"));
    assert!(
        store.run(&["prune", "--older-than", "0s", "--facts", "drop"]).ends_with("transitions")
    );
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
