//! Tasks that record their own story in a file that all hosts share.
//!
//! The kernel puts the lines into one order, so no clock is needed. While an attempt has a living process, it also holds
//! a lock. So an overlap is found even if it lies between two lines.

use std::collections::BTreeMap;

use leasehold::internal::domain::task::TaskApplication;
use testkit::bench::{Bench, sh};

/// A task that does `work` between the lines `start` and `end`.
pub(crate) fn recorded(work: &str) -> TaskApplication {
    sh(script(work))
}

fn script(work: &str) -> String {
    format!(
        r#"say() {{ echo "$1 $LEASEHOLD_TASK_ID $LEASEHOLD_ATTEMPT $(hostname)" >>journal; }}
        exec 9>>"alive-$LEASEHOLD_TASK_ID"
        flock -n 9 || say overlap
        say start
        {work}
        say end"#
    )
}

/// One line of the journal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Line {
    pub(crate) event: String,
    pub(crate) task: String,
    pub(crate) attempt: i32,
    pub(crate) host: String,
}

impl Line {
    fn parse(text: &str) -> Line {
        let [event, task, attempt, host] = text.split(' ').collect::<Vec<_>>()[..] else {
            panic!("a torn line: {text:?}")
        };
        let attempt = attempt.parse().unwrap();
        Line { event: event.into(), task: task.into(), attempt, host: host.into() }
    }
}

pub(crate) fn journal(bench: &Bench) -> Vec<Line> {
    bench.lines("journal").iter().map(|line| Line::parse(line)).collect()
}

/// The host that started the latest attempt of a task.
pub(crate) fn place_of(bench: &Bench, task: &str) -> Option<(String, i32)> {
    let starts = journal(bench).into_iter().filter(|line| line.event == "start");
    starts.filter(|line| line.task == task).map(|line| (line.host, line.attempt)).next_back()
}

/// Checks that the attempts of each task ran one after another, and that the last attempt came to its end.
pub(crate) fn check(lines: &[Line]) -> Result<(), String> {
    let mut latest: BTreeMap<&str, (i32, bool)> = BTreeMap::new();
    for line in lines {
        let (attempt, has_ended) = latest.entry(&line.task).or_default();
        let is_possible = match line.event.as_str() {
            "start" => line.attempt > *attempt,
            "end" => line.attempt == *attempt && !*has_ended,
            _ => false,
        };
        if !is_possible {
            return Err(format!("{line:?} after attempt {attempt}"));
        }
        (*attempt, *has_ended) = (line.attempt, line.event == "end");
    }
    match latest.iter().find(|(_, (_, has_ended))| !has_ended) {
        Some((task, _)) => Err(format!("{task} did not come to its end")),
        None => Ok(()),
    }
}

#[test]
fn the_journal_shows_overlapping_attempts() {
    let check = |text: &str| check(&text.lines().map(Line::parse).collect::<Vec<_>>());
    assert_eq!(check("start a 1 h1\nstart b 1 h2\nstart a 2 h2\nend b 1 h2\nend a 2 h2"), Ok(()));
    assert_eq!(check("start a 1 h1\nend a 1 h1\nstart a 3 h2\nend a 3 h2"), Ok(()));
    for wrong in [
        "start a 1 h1\nstart a 2 h2\nend a 1 h1\nend a 2 h2",
        "start a 1 h1\nstart a 1 h2\nend a 1 h1",
        "start a 2 h1\nend a 2 h1\nstart a 1 h2\nend a 1 h2",
        "start a 1 h1\nend a 1 h1\nend a 1 h1",
        "start a 1 h1\noverlap a 2 h2\nstart a 2 h2\nend a 2 h2",
        "start a 1 h1",
    ] {
        assert!(check(wrong).is_err(), "{wrong}");
    }
}

/// The first attempt writes nothing while the second one runs. Only the lock shows that it is still alive.
#[test]
fn a_silent_attempt_is_found_by_its_lock() {
    let directory = tempfile::tempdir().unwrap();
    let attempt = |number: &str, work: &str| {
        let mut shell = std::process::Command::new("sh");
        shell.args(["-c", &script(work)]).current_dir(directory.path());
        shell.env("LEASEHOLD_TASK_ID", "a").env("LEASEHOLD_ATTEMPT", number).spawn().unwrap()
    };
    let lines = || std::fs::read_to_string(directory.path().join("journal")).unwrap_or_default();
    let mut first = attempt("1", "exec sleep 600");
    testkit::polling::until(|| testkit::polling::check(lines().contains("start a 1"), lines()));
    assert!(attempt("2", "").wait().unwrap().success());
    first.kill().unwrap();
    first.wait().unwrap();
    assert!(attempt("3", "").wait().unwrap().success());
    let events: Vec<_> =
        lines().lines().map(Line::parse).map(|it| (it.event, it.attempt)).collect();
    let expected =
        [("start", 1), ("overlap", 2), ("start", 2), ("end", 2), ("start", 3), ("end", 3)];
    assert_eq!(events, expected.map(|(event, attempt)| (event.to_owned(), attempt)));
}
