//! The dialects of cron.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use leasehold::internal::domain::cron::Cron;
use testkit::places::engines;

use crate::cli::program::{Cli, run};

/// The first four days on which it fires in 2026, after Saturday, 25 July.
fn days(text: &str) -> String {
    let cron = Cron::parse(text).unwrap();
    let start: Timestamp = "2026-07-25T12:00:00Z".parse().unwrap();
    let times = std::iter::successors(Some(start), |at| cron.next(*at, &TimeZone::UTC));
    times.skip(1).take(4).map(|at| at.strftime("%m-%d").to_string()).collect::<Vec<_>>().join(" ")
}

#[test]
fn days_may_count_from_the_end_of_the_month_or_by_weekday() {
    for (expected, texts) in [
        ("07-31 08-31 09-30 10-31", &["0 0 L * *", " 0  0\tl * ? "][..]),
        ("07-29 08-29 09-28 10-29", &["0 0 L-2 * *"]),
        ("07-31 08-31 09-30 10-30", &["0 0 LW * *"]),
        ("08-14 09-15 10-15 11-16", &["0 0 15W * *", "0 0 W15 * *"]),
        ("08-03 09-01 10-01 11-02", &["0 0 1W * *"]),
        ("01-29 01-31 01-31 01-31", &["0 0 31W jan *"]),
        ("07-31 08-15 08-31 09-15", &["0 0 15,L * *"]),
        ("07-31 08-28 09-25 10-30", &["0 0 * * 5L", "0 0 * * L5", "0 0 ? * FRIL"]),
        ("08-21 09-18 10-16 11-20", &["0 0 * * 5#3", "0 0 ? * Friday#3"]),
        ("08-02 09-06 10-04 11-01", &["0 0 * * 7#1", "0 0 * * 0#1"]),
        ("07-26 07-27 07-31 08-01", &["0 0 * * FRI-MON", "0 0 * * 5-1"]),
        ("07-26 07-28 07-31 08-02", &["0 0 * * fri-tue/2"]),
        ("11-01 12-01 01-01 11-01", &["0 0 1 November-jan *"]),
    ] {
        for text in texts {
            assert_eq!(days(text), expected, "{text}");
        }
    }
    assert_eq!(Cron::parse("5/15 22-2 * * *"), Cron::parse("5,20,35,50 0-2,22,23 * * *"));
}

#[test]
fn other_formats_are_refused_with_their_cause() {
    for (text, cause) in [
        ("0 0 12 * * ?", "seconds"),
        ("0 0 12 ? * MON-FRI 2027", "7 fields"),
        ("0 2 * * * /usr/bin/backup --all", "crontab line"),
        ("0 2 * * * make", "crontab line"),
        ("@daily make", "crontab line"),
        ("@reboot", "service install"),
        ("@every 5m", "*/5"),
        ("CRON_TZ=UTC 0 2 * * *", "--zone"),
        ("0 2 1, 15 * *", "spaces"),
        ("0 2 * * mon–fri", "typographic dash"),
        ("0 2 * * 5#6", "the weekday cannot be"),
        ("0 2 L-31 * *", "the day cannot be"),
        ("0 2 1-7 * 5#3", "put * in one"),
        ("0 2 30W feb *", "no date"),
    ] {
        let error = Cron::parse(text).unwrap_err();
        assert!(error.contains(cause), "{text}: {error}");
    }
}

#[test]
fn what_surprises_its_author_has_a_warning() {
    for (text, words) in [
        ("*/90 * * * *", "*/90 means hourly"),
        ("0 */48 * * *", "*/48 means daily"),
        ("*/45 * * * *", "the minutes 0, 45"),
        ("* 2 * * *", "every minute"),
        ("0 0 1-7 * mon", "either"),
        ("0 0 31 * *", "write L"),
        ("0 0 ? * 6L", "Quartz"),
        ("10~30 2 * * *", "starts at 10"),
        ("H/15 * * * *", "--jitter"),
    ] {
        let warnings = Cron::parse(text).unwrap().warnings();
        assert!(warnings.len() == 1 && warnings[0].contains(words), "{text}: {warnings:?}");
    }
    for text in ["* * * * *", "*/10 */6 * * *", "*/60 * * * *", "5/15 9-17 ? * mon-fri", "@yearly"]
    {
        assert_eq!(Cron::parse(text).unwrap().warnings(), [""; 0], "{text}");
    }
}

/// Version 0.2 cannot read `L`. When it finds such a schedule due, it moves it by an hour and leaves this note.
#[test]
fn a_firing_that_an_older_worker_postponed_happens_once() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        for (name, cron, catch_up) in
            [("kept", "0 0 L * *", "40d"), ("missed", "0 0 * feb 1L", "0")]
        {
            let mut add = cli.command([
                "schedule",
                "add",
                name,
                cron,
                "--catch-up",
                catch_up,
                "--allow-command",
                "true",
                "--",
                "true",
            ]);
            let added = run(add.env("PATH", "/usr/bin:/bin"));
            assert_eq!(added.code, Some(0), "{}", added.err);
        }
        let now = cli.sql_now();
        cli.place.raw().run(&format!(
            "UPDATE leasehold_schedules SET next_at = {now} + 3600, note = 'the day cannot be \"l\": give a number'"
        ));
        for _ in 0..2 {
            let mut worker =
                cli.command(["worker", "--once", "--target", "process", "--log", "error"]);
            run(worker.env("LEASEHOLD_LOCK_DIR", cli.place.dir.path().join("locks"))).done();
            assert_eq!(cli.task_count(), 1);
        }
        let notes =
            cli.place.raw().texts("SELECT note AS value FROM leasehold_schedules ORDER BY name");
        assert!(
            notes[0].is_none() && notes[1].as_ref().is_some_and(|note| !note.contains("cannot be")),
            "{notes:?}"
        );
    }
}
