//! Times, durations, sizes and signals as people type them.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use leasehold::internal::domain::notation::{bytes, end, moment, moment_warning, seconds};
use testkit::places::Engine;

use crate::cli::program::Cli;

/// Wednesday, 10:00 in Berlin.
const NOW: &str = "2026-12-02T09:00:00Z";

/// The time in UTC.
fn read(text: &str, now: &str) -> Result<String, String> {
    let now = now.parse::<Timestamp>().unwrap().as_second() as f64;
    let at = moment(text, now, &TimeZone::get("Europe/Berlin").unwrap())?;
    Ok(Timestamp::from_second(at as i64).unwrap().strftime("%y-%m-%d %H:%M").to_string())
}

#[test]
fn times_mean_what_they_say() {
    for (expected, texts) in [
        (
            "26-12-02 13:00",
            &["22:00+09:00", "22:00 +0900", "10pm UTC+9", "22:00 Asia/Tokyo", "14:00"][..],
        ),
        ("26-12-02 22:00", &["22:00Z", "22:00 UTC", " 22:00 gmt ", "17:00-05:00", "11 p.m."]),
        ("26-12-03 01:00", &["2am", "2 AM", "at 2:00", "02:00:00", "thu 2am", "Thursday, 0200"]),
        ("26-12-02 13:30", &["2:30 PM", "2.30pm", "today 14.30", "wed 14:30"]),
        ("26-12-02 23:00", &["12am", "midnight", "24:00", "today 24:00", "thursday", "2026-12-03"]),
        ("26-12-02 11:00", &["12pm", "noon", "Noon today", "12:00"]),
        (
            "26-12-03 05:00",
            &["Tomorrow 6am", "6:00 tomorrow", "tomorrow  at 06:00", "2026-12-03T06"],
        ),
        (
            "26-12-03 05:00",
            &["3 Dec 6am", "Dec 3rd, 2026 6:00", "2026/12/3 6:00", "20261203 06:00"],
        ),
        ("26-12-09 08:00", &["wed 9:00", "Wed Dec  9 08:00:00 UTC 2026", "next wednesday 8:00Z"]),
        ("26-12-09 13:00", &["next wed 14:00"]),
        ("26-12-02 09:10", &["10m", "in 10m", "+10m", "10 Minutes", "600", "10 min from now"]),
        ("26-12-02 07:00", &["2h ago", "today 8:00"]),
        (
            "26-11-30 23:00",
            &["2026-12-01 08:00+09:00", "2026-12-01 8:00 +09:00", "2026-12-01T08:00[Asia/Tokyo]"],
        ),
        ("26-12-24 23:00", &["25/12/2026", "12/25/2026", "25.12.2026", "dec 25"]),
        ("27-01-14 23:00", &["15 January"]),
        ("27-01-15 08:00", &["1800000000", "@1800000000", "1800000000000", "1800000000.5"]),
        ("26-12-02 09:37", &["2230"]),
        ("26-12-02 09:00", &["now", "0", "0.25", "1.5", "22.30s"]),
    ] {
        for text in texts {
            assert_eq!(read(text, NOW).as_deref(), Ok(expected), "{text}");
        }
    }
}

#[test]
fn a_clock_change_neither_loses_a_time_nor_puts_it_in_the_past() {
    assert_eq!(read("2:30", "2026-03-28T22:00:00Z").unwrap(), "26-03-29 01:30");
    assert_eq!(read("2:30", "2026-10-24T22:00:00Z").unwrap(), "26-10-25 00:30");
    assert_eq!(read("2:30", "2026-10-25T01:00:00Z").unwrap(), "26-10-25 01:30");
}

#[test]
fn ambiguous_and_impossible_times_are_refused_with_the_fix() {
    for (text, fix) in [
        ("22.30", "write 22:30 or 22.3s"),
        ("6.00", "write 6:00 or 6s"),
        ("0600", "write 06:00 or 600s"),
        ("20261203", "write 2026-12-03"),
        ("202612030600", "not a Unix timestamp"),
        ("01/02/2027", "write 2027-01-02 or 2027-02-01"),
        ("12/3 8:00", "YEAR-MONTH-DAY"),
        ("2026-02-30", "no such date"),
        ("30 feb", "no such date"),
        ("25:00", "no such time"),
        ("13pm", "no such time"),
        ("22:00 CST", "Asia/Tokyo"),
        ("tomorrow", "add a time of day"),
        ("friday midnight", "24:00"),
        ("mon 2026-12-03", "is a Thursday"),
        ("22h30", "no unit"),
        ("1 month", "30d"),
        ("tomorrow 6", "give a duration"),
        ("22:00-23:00", "give a duration"),
        (" ", "give a duration"),
        ("aéa", "give a duration"),
    ] {
        let error = read(text, NOW).unwrap_err();
        assert!(error.contains(fix), "{text}: {error}");
    }
}

#[test]
fn a_number_that_looks_like_a_time_of_day_stays_seconds_and_says_so_once() {
    assert_eq!(["600", "3600", "2299", "12000"].map(moment_warning), [None, None, None, None]);
    let answer = Cli::new(Engine::Sqlite).run(&["submit", "agent", "--expires", "2230"]);
    let warning =
        "leasehold: warning: 2230 means 2230 seconds (37 min); for the time of day, write 22:30\n";
    assert_eq!((answer.code, answer.err.as_str()), (Some(0), warning));
}

#[test]
fn durations_sizes_and_signals_take_any_case_and_blanks() {
    for (expected, texts) in [
        (
            5400.0,
            &["1.5h", "1H30M", "1 Hour and 30 Minutes", " 90m ", "01:30:00", "PT90M", "1,5h"][..],
        ),
        (3600.0, &["1H", "an hour", "+1h", "3600", "1 hr"]),
        (129_600.0, &["1.5d", "1 day, 12 hours", "1D12H"]),
        (604_800.0, &["1w", "7 days", "1 Week"]),
    ] {
        for text in texts {
            assert_eq!(seconds(text), Ok(expected), "{text}");
        }
    }
    for (text, fix) in
        [("1M", "minutes or months"), ("1:30", "1h30m"), ("1,000s", "comma"), ("1y", "30d")]
    {
        assert!(seconds(text).unwrap_err().contains(fix), "{text}");
    }
    for text in ["4G", "4GB", "4GiB", " 4 gb ", "4096M", "4.0g", "4294967296B"] {
        assert_eq!(bytes(text), Ok(4 << 30), "{text}");
    }
    assert_eq!(bytes("1.5G"), Ok(3 << 29));
    assert!(["1.5", "-1G", "1,5G", "4X", "nanG"].iter().all(|text| bytes(text).is_err()));
    assert_eq!(["kill", "SigKill", " KILL ", "-9"].map(|text| end(text).unwrap()), [-9; 4]);
}
