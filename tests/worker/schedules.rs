//! Schedules on the command line.

use testkit::bench::on_engines;

use crate::worker::support::printed;

fn refused(bench: &testkit::bench::Bench, words: &[&str]) -> String {
    let output = bench.program(words).output().unwrap();
    assert!(!output.status.success(), "{words:?}");
    String::from_utf8(output.stderr).unwrap()
}

#[test]
fn a_schedule_submits_its_task_until_it_is_paused_or_removed() {
    on_engines(|bench| {
        let task =
            ["--max-failures", "2", "--env", "WORD=hello", "--", "sh", "-c", "echo $WORD >>log"];
        let add =
            [&["schedule", "add", "nightly", "0 2 * * *", "--zone", "Europe/Berlin"], &task[..]];
        let said = printed(bench, &add.concat());
        assert!(
            said.starts_with("nightly: first run at 2") && said.contains(" 02:00 CE"),
            "{said}"
        );
        assert!(refused(bench, &add.concat()).contains("the schedule nightly already exists"));
        let list = printed(bench, &["schedule", "list"]);
        assert!(list.contains("nightly") && list.contains("echo $WORD >>log"), "{list}");
        assert!(!printed(bench, &["schedule", "list", "--json"]).contains("hello"));
        assert_eq!(printed(bench, &["schedule", "next", "-n", "3"]).lines().count(), 3);

        let _worker = bench.worker(&["--tick", "100ms"]).ready();
        bench.place.raw().run("UPDATE leasehold_schedules SET next_at = created_at");
        let id = testkit::polling::until(|| {
            bench.runs().pop().map(|run| run.id).ok_or("no task".into())
        });
        bench.until_status(&id, "completed");
        printed(bench, &["schedule", "pause", "nightly"]);
        bench.place.raw().run("UPDATE leasehold_schedules SET next_at = created_at");
        let by_hand = printed(bench, &["schedule", "run", "nightly"]).trim().to_owned();
        bench.until_status(&by_hand, "completed");
        assert_eq!(bench.lines("log"), ["hello", "hello"]);
        // A resumed schedule does not make up for the times that it missed.
        printed(bench, &["schedule", "resume", "nightly"]);
        printed(bench, &["schedule", "rm", "nightly"]);
        assert_eq!(bench.runs().len(), 2);
        assert!(refused(bench, &["schedule", "rm", "nightly"]).contains("no schedule \"nightly\""));
        assert!(printed(bench, &["list"]).contains("nightly"));
    });
}

#[test]
fn what_would_never_fire_is_refused_before_anything_is_stored() {
    on_engines(|bench| {
        for (words, expected) in [
            (&["a", "61 * * * *", "--", "true"][..], "the minute cannot be \"61\""),
            (&["a", "0 0 31 2 *", "--", "true"], "no date has the day 31 in the month 2"),
            (&["a", "@daily", "--zone", "Berlin", "--", "true"], "unknown time zone \"Berlin\""),
            (&["a b", "@daily", "--", "true"], "cannot have the name"),
            (&["a", "@daily", "--after", "1h", "--", "true"], "leave these out"),
            (&["a", "@daily", "--after-task", "b", "--", "true"], "cannot depend on a task"),
            (&["a", "@daily", "--overlap", "both", "--", "true"], "give skip, queue or replace"),
            (&["a", "@daily", "--zoen", "UTC", "--", "true"], "did you mean --zone?"),
            (&["a", "@daily", "--uses", "nothing", "--", "true"], "there is no limit \"nothing\""),
        ] {
            let said = refused(bench, &[&["schedule", "add"], words].concat());
            assert!(said.contains(expected), "{words:?}: {said}");
        }
        assert!(printed(bench, &["schedule", "list"]).contains("no schedules"));
    });
}

#[test]
fn a_time_zone_without_a_name_is_refused() {
    on_engines(|bench| {
        let add = |zone: &str| {
            let words = ["schedule", "add", "s", "@daily", "--", "true"];
            let output = bench.program(words).env("TZ", zone).output().unwrap();
            String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
        };
        let said = add("CET-1CEST,M3.5.0,M10.5.0/3");
        assert!(said.contains("the time zone of this machine has no name"), "{said}");
        assert!(add("UTC").contains("UTC"));
    });
}
