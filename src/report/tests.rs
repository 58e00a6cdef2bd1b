use jiff::tz::TimeZone;
use unicode_width::UnicodeWidthStr;

use super::*;
use crate::store::ops::SpentBy;

fn at(time: &str) -> f64 {
    format!("2026-12-{time}:00Z").parse::<jiff::Timestamp>().unwrap().as_second() as f64
}

fn report(done: Vec<ReportedTask>) -> Report {
    let mut report = Report::empty(Some(at("01T22:10")), at("02T08:00"));
    (report.zone, report.counts.done, report.done) = (TimeZone::UTC, done.len(), done);
    report.with_headline()
}

fn task(name: &str, answer: &str) -> ReportedTask {
    ReportedTask {
        name: Some(name.into()),
        label: name.into(),
        status: "completed".into(),
        seconds: Some(1380.0),
        check: Some(CheckResult::Passed),
        answer: Some(answer.into()),
        cost: ReportCost { usd: Some(0.84), ..ReportCost::default() },
        worktree: Some(ReportedBranch {
            branch: Some("leasehold/login".into()),
            is_committed: true,
            insertions: 14,
            deletions: 3,
            ..ReportedBranch::default()
        }),
        ..ReportedTask::default()
    }
}

#[test]
fn the_default_period_has_last_night_and_the_weekend() {
    // 7 December is a Monday.
    for (now, latest_end, start) in [
        ("08T08:00", Some("08T03:00"), "07T12:00"),
        ("08T23:00", None, "07T12:00"),
        ("07T08:00", Some("07T07:00"), "04T12:00"),
        ("06T08:00", Some("05T01:00"), "04T12:00"),
        ("17T08:00", Some("08T03:00"), "07T12:00"),
        ("17T08:00", Some("08T23:00"), "08T12:00"),
    ] {
        assert_eq!(period::start(at(now), latest_end.map(at), &TimeZone::UTC), at(start), "{now}");
    }
    let tokyo = TimeZone::get("Asia/Tokyo").unwrap();
    assert_eq!(period::start(at("07T23:00"), None, &tokyo), at("07T03:00"));
}

#[test]
fn a_result_is_one_line_and_its_answer() {
    let expected = "\
Since Tue 22:10: 1 done

DONE
✓ login  23 min  $0.84  check passed  leasehold/login  +14 −3
         It now waits for the cookie.
";
    let report = report(vec![task("login", "It now waits\n\nfor the cookie.")]);
    assert_eq!(report.to_text(&TextStyle::default()), expected);
}

#[test]
fn text_fits_every_width_and_has_no_controls() {
    let hostile = "\u{1b}]0;title\u{7}\u{1b}[2J\u{202e}\r\n";
    let failed = ReportedTask {
        status: "failed".into(),
        reason: Some(format!("{hostile}{}", "失敗".repeat(90))),
        output: vec!["x".repeat(300)],
        ..task(&"名".repeat(40), hostile)
    };
    let report =
        report(vec![task("登录", &"設定を更新。".repeat(200)), task(hostile, "a"), failed]);
    for width in 20..130 {
        let text = report.to_text(&TextStyle::default().width(width));
        assert!(text.lines().all(|line| line.width() <= width), "{width}:\n{text}");
        assert!(
            !text.contains(|c: char| c != '\n' && c.is_control() || c == '\u{202e}'),
            "{text:?}"
        );
        assert_eq!(text.matches("leasehold/login").count(), 3, "{width}:\n{text}");
    }
}

#[test]
fn text_of_tasks_is_no_markup() {
    // The marks in a code block survive as prose.
    let answer = "~~~\n# Title\n1. ![x](http://h/i) <b> &amp;\n\n    ```\nuse `a*b` or *c*\\";
    let task = ReportedTask { output: vec!["```".into(), "<b>".into()], ..task("a_b*", answer) };
    let expected = r"# Since Tue 22:10: 1 done

## Done

- **a\_b\***: 23 min · $0.84 · check passed · `leasehold/login` +14 −3
  ````
  ```
  <b>
  ````
  > \# Title\
  > 1\. !\[x\](http://h/i) \<b\> \&amp;
  >
  > \`\`\`\
  > use `a*b` or \*c\*\\
";
    assert_eq!(report(vec![task]).to_markdown(), expected);
}

#[test]
fn a_cost_says_when_it_is_a_lower_bound() {
    for (usd, input_tokens, unpriced, unreported, words) in [
        (None, 0, 0, 0, None),
        (None, 0, 0, 1, Some("cost unknown")),
        (None, 12_300, 2, 0, Some("12 300 tokens")),
        (Some(4.12), 1, 0, 0, Some("$4.12")),
        (Some(4.12), 1, 1, 0, Some("at least $4.12")),
        (Some(4.12), 1, 0, 1, Some("at least $4.12")),
    ] {
        let spent = Spent { usd, input_tokens, output_tokens: 0, unpriced, unreported };
        assert_eq!(ReportCost::from(&spent).in_words().as_deref(), words);
    }
}

#[test]
fn the_headline_separates_billed_from_notional_dollars() {
    let spent = |payer: Option<&str>, usd, input_tokens, unreported| SpentBy {
        payer: payer.map(Into::into),
        spent: Spent { usd, input_tokens, unreported, ..Spent::default() },
    };
    let mut report = Report::empty(Some(0.0), 0.0);
    report.set_costs(&[
        spent(None, Some(0.3), 1, 0),
        spent(Some("subscription"), Some(3.1), 1, 0),
        spent(Some("key"), Some(1.2), 1, 1),
        spent(Some("cloud"), None, 900, 0),
    ]);
    let words = "900 tokens billed by a cloud provider, at least $1.20 billed to an API key, $3.10 notional, $0.30 (payer unknown)";
    assert!(report.clone().with_headline().headline.ends_with(words));
    assert_eq!((report.cost.usd, report.cost.is_partial), (Some(4.6), true));
}
