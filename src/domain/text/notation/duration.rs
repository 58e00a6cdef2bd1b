//! Durations: `90`, `1h30m`, `1.5 days`.

use std::time::Duration;

use jiff::{Span, SpanRelativeTo};

const EXAMPLES: &str = "give a duration such as 30s, 5m or 7d";
/// The seconds of each unit, with its spellings.
const UNITS: [(f64, &[&str]); 6] = [
    (0.001, &["ms", "msec", "msecs", "millisecond", "milliseconds"]),
    (1.0, &["s", "sec", "secs", "second", "seconds"]),
    (60.0, &["m", "min", "mins", "minute", "minutes"]),
    (3600.0, &["h", "hr", "hrs", "hour", "hours"]),
    (86400.0, &["d", "day", "days"]),
    (604_800.0, &["w", "wk", "wks", "week", "weeks"]),
];
const CALENDAR_UNITS: [&str; 9] =
    ["mo", "mos", "month", "months", "y", "yr", "yrs", "year", "years"];

/// Reads a duration such as `30s`, `1m30s`, `1.5H` or `2 days`, or a plain number of seconds.
///
/// # Errors
/// The text is not valid, or is ambiguous.
///
/// ```
/// use leasehold::internal::domain::notation;
/// assert_eq!(notation::length("1m30s").unwrap().as_secs(), 90);
/// ```
pub fn length(text: &str) -> Result<Duration, String> {
    parse(text).map_err(|cause| cause.unwrap_or(EXAMPLES).into())
}

/// Reads a duration, and returns its seconds.
///
/// # Errors
/// As [`length`].
pub fn seconds(text: &str) -> Result<f64, String> {
    length(text).map(|length| length.as_secs_f64())
}

/// The error has a cause if the text is recognizable as a duration.
pub(super) fn parse(text: &str) -> Result<Duration, Option<&'static str>> {
    let text = text.trim();
    if let Ok(seconds) = text.parse::<f64>() {
        return Duration::try_from_secs_f64(seconds).map_err(|_| None);
    }
    if has_thousands_separator(text) {
        return Err(Some("the comma is ambiguous: write 1500s without it, or 1.5s with a point"));
    }
    let standard = text.parse::<Span>().ok().and_then(|span| {
        Duration::try_from(span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?).ok()
    });
    standard.map_or_else(|| sum_of_terms(text), Ok)
}

fn has_thousands_separator(text: &str) -> bool {
    text.match_indices(',').any(|(at, _)| {
        let digits = text[at + 1..].bytes().take_while(u8::is_ascii_digit).count();
        digits == 3 && text[..at].ends_with(|c: char| c.is_ascii_digit())
    })
}

/// Reads what jiff does not: units in any case, fractions of days and weeks, "an hour", "and".
fn sum_of_terms(text: &str) -> Result<Duration, Option<&'static str>> {
    let is_numeric = |c: char| c.is_ascii_digit() || c == '.';
    if text.strip_suffix('M').is_some_and(|number| number.trim_end().parse::<f64>().is_ok()) {
        return Err(Some("M could mean minutes or months: write m for minutes, or d for days"));
    }
    if text.contains(':') && text.chars().all(|c| c.is_ascii_digit() || c == ':') {
        return Err(Some("it could mean hours or minutes: write units, such as 1h30m or 1m30s"));
    }
    let text = text.to_lowercase();
    let words = text.split_whitespace().filter(|word| *word != "and").map(|word| match word {
        "a" | "an" => "1",
        word => word.trim_end_matches(','),
    });
    let text = words.collect::<Vec<_>>().join(" ");
    let mut rest = text.strip_prefix('+').unwrap_or(&text);
    let mut total = None;
    while !rest.is_empty() {
        let (number, after) = rest.split_at(rest.find(|c| !is_numeric(c)).unwrap_or(rest.len()));
        let after = after.trim_start();
        let end = after.find(|c: char| !c.is_alphabetic()).unwrap_or(after.len());
        let (number, unit) = (number.parse::<f64>().map_err(|_| None)?, &after[..end]);
        let Some((scale, _)) = UNITS.iter().find(|(_, names)| names.contains(&unit)) else {
            return Err(if CALENDAR_UNITS.contains(&unit) {
                Some("months and years vary in length: give days, such as 30d")
            } else if after.is_empty() && total.is_some() {
                Some("the last number has no unit: write it as in 1h30m")
            } else {
                None
            });
        };
        total = Some(total.unwrap_or(0.0) + number * scale);
        rest = after[end..].trim_start();
    }
    total.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok()).ok_or(None)
}

/// Formats a duration: `40 s`, `12 min`, `1 h 12 min`, `3 d 4 h`.
///
/// ```
/// use leasehold::internal::domain::notation::length_in_words;
/// assert_eq!(length_in_words(4320.0), "1 h 12 min");
/// ```
pub fn length_in_words(seconds: f64) -> String {
    const MINUTE: u64 = 60;
    const HOUR: u64 = 60 * MINUTE;
    const DAY: u64 = 24 * HOUR;
    let two = |many: u64, large: &str, few: u64, small: &str| match few {
        0 => format!("{many} {large}"),
        few => format!("{many} {large} {few} {small}"),
    };
    match seconds.max(0.0) as u64 {
        0 if seconds > 0.0 => format!("{} ms", (seconds * 1e3) as u64),
        seconds @ ..MINUTE => format!("{seconds} s"),
        seconds @ ..HOUR => format!("{} min", seconds / MINUTE),
        seconds @ ..DAY => two(seconds / HOUR, "h", seconds % HOUR / MINUTE, "min"),
        seconds => two(seconds / DAY, "d", seconds % DAY / HOUR, "h"),
    }
}
