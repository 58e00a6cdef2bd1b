//! Recognizes a usage limit in a provider's message, and reads when it ends.

use std::sync::LazyLock;

use jiff::civil::{Date, Time};
use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan};
use regex_lite::{Captures, Regex};

use super::regex;

/// A clock time that passed less than this many seconds ago means today, not tomorrow.
pub(super) const JUST_OVER: f64 = 600.0;

/// An answer of a provider that a usage limit is reached.
#[derive(Debug, Clone, PartialEq)]
pub struct UsageLimit {
    /// When it ends, in Unix seconds, if the answer says so.
    pub until: Option<f64>,
    /// The answer in a few words.
    pub what: String,
}

pub(super) fn is_usage_limit(message: &str) -> bool {
    static REACHED: LazyLock<Regex> = LazyLock::new(|| {
        regex(
            r"(?i)\b(usage|session|weekly|opus|sonnet|5-hour) limit reached|(hit|you.ve reached) your ([a-z0-9.-]+ ){0,2}limit",
        )
    });
    REACHED.is_match(message)
}

/// Whether the message of a usage limit says that it concerns only one model.
pub(super) fn is_limit_of_model(message: &str) -> bool {
    static MODEL: LazyLock<Regex> = LazyLock::new(|| {
        regex(
            r"(?i)\b(fable|opus|sonnet|haiku)( [0-9.]+)?( weekly)? limit|switch to another model|on this model",
        )
    });
    MODEL.is_match(message)
}

/// Reads when a limit ends, from words such as `resets 3pm (Europe/Berlin)`, `try again at Sep 26th, 2026 11:33 AM`, `try again
/// in 2 days 17 hours` or `|1757308800`. A time without a date is the next one.
///
/// ```
/// use leasehold::internal::agents::end_of_limit;
/// let end = |words| end_of_limit(words, 0.0, &jiff::tz::TimeZone::UTC);
/// assert_eq!(end("resets 1:30am"), Some(5400.0));
/// assert_eq!(end("try again in 2 hours 5 minutes."), Some(7500.0));
/// assert_eq!(end("regain access on 1970-01-03 at 00:00 UTC."), Some(172_800.0));
/// assert_eq!(end("come back later"), None);
/// ```
pub fn end_of_limit(words: &str, now: f64, zone: &TimeZone) -> Option<f64> {
    static UNIX: LazyLock<Regex> = LazyLock::new(|| regex(r"\|(\d{10})\b"));
    static LENGTH: LazyLock<Regex> = LazyLock::new(|| {
        regex(
            r"(?i)\b(?:in|after) ((?:\d+ ?(?:days?|hours?|minutes?|seconds?|[dhms])[ ,]*(?:and )?)+)",
        )
    });
    static PART: LazyLock<Regex> = LazyLock::new(|| regex(r"(?i)(\d+) ?([dhms])"));
    static TIME: LazyLock<Regex> = LazyLock::new(|| {
        regex(
            r"(?i)\b(?:([a-z]{3})[a-z]* (\d{1,2})(?:st|nd|rd|th)?(?:, (\d{4}))?(?:,| at)? )?(\d{1,2})(?::(\d\d))? ?([ap]m|\b)(?: ?\(([^)]+)\))?",
        )
    });
    static UTC: LazyLock<Regex> = LazyLock::new(|| regex(r"(\d{4}-\d\d-\d\d) at (\d\d:\d\d) UTC"));
    if let Some(time) = UTC.captures(words) {
        return Some(
            format!("{}T{}Z", &time[1], &time[2])
                .parse::<Timestamp>()
                .ok()?
                .as_duration()
                .as_secs_f64(),
        );
    }
    if let Some(seconds) = UNIX.captures(words) {
        return seconds[1].parse().ok();
    }
    if let Some(length) = LENGTH.captures(words) {
        let seconds = PART.captures_iter(&length[1]).map(|part| {
            let unit = match part[2].to_ascii_lowercase().as_str() {
                "d" => 86400.0,
                "h" => 3600.0,
                "m" => 60.0,
                _ => 1.0,
            };
            part[1].parse::<f64>().unwrap_or(0.0) * unit
        });
        return Some(now + seconds.sum::<f64>());
    }
    // Codex drops the seconds, so its quota may be back only at the end of that minute.
    let rounding = if words.to_ascii_lowercase().contains("try again at") { 60.0 } else { 0.0 };
    TIME.captures_iter(words).find_map(|time| clock_time(&time, now, zone)).map(|at| at + rounding)
}

/// The next moment that a clock shows this time.
fn clock_time(found: &Captures<'_>, now: f64, zone: &TimeZone) -> Option<f64> {
    let part = |index: usize| found.get(index).map(|part| part.as_str());
    let half = part(6).unwrap_or_default().to_ascii_lowercase();
    // A number alone is no time.
    if half.is_empty() && part(5).is_none() {
        return None;
    }
    let hour: i8 = part(4)?.parse().ok()?;
    let hour = match half.as_str() {
        "am" => hour % 12,
        "pm" => hour % 12 + 12,
        _ => hour,
    };
    let time = Time::new(hour, part(5).map_or(Ok(0), str::parse).ok()?, 0, 0).ok()?;
    let zone = part(7).and_then(|name| TimeZone::get(name).ok()).unwrap_or_else(|| zone.clone());
    let moment = now;
    let now = Timestamp::from_second(now as i64).ok()?.to_zoned_datetime(zone.clone());
    let at =
        |date: Date| Some(date.to_datetime(time).to_zoned_datetime(zone.clone()).ok()?.timestamp());
    let next = match part(1).and_then(month) {
        Some(month) => {
            let year = part(3).map_or(Ok(now.year()), str::parse).ok()?;
            let date = Date::new(year, month, part(2)?.parse().ok()?).ok()?;
            // In December a date in January is one of the next year.
            if date < now.date() && part(3).is_none() {
                at(date.checked_add(1.year()).ok()?)?
            } else {
                at(date)?
            }
        }
        None => match at(now.date())? {
            today if today.as_duration().as_secs_f64() > moment - JUST_OVER => today,
            _ => at(now.date().tomorrow().ok()?)?,
        },
    };
    Some(next.as_duration().as_secs_f64())
}

fn month(name: &str) -> Option<i8> {
    const MONTHS: &str = "janfebmaraprmayjunjulaugsepoctnovdec";
    let place = MONTHS.find(&name.to_ascii_lowercase()).filter(|place| place % 3 == 0)?;
    i8::try_from(place / 3 + 1).ok()
}
