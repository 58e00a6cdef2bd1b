//! Scripts of c796925 get the right values under the old names. `test_interface.py` checks that no name is missing.

use testkit::bench::on_sqlite;

use crate::releases::fixture::output_of;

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
