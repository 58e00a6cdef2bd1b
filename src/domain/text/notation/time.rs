//! Points in time: a timestamp, a date and time of day, or a duration from now.

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;

use super::calendar::{self, Direction};
use super::duration::{self, length_in_words};

const EXAMPLES: &str =
    "give a duration such as 10m, or a time such as 22:00, 'tomorrow 6am' or 2026-12-01T08:00:00Z";
const PAST_EXAMPLES: &str = "give a duration such as 12h, or a time such as 22:00 or 'fri 18:00'";
/// Larger numbers are Unix timestamps: as a delay they would be over 31 years.
const MAX_BARE_SECONDS: f64 = 1e9;

/// Reads a time such as `22:00`, `2am`, `fri 18:00 UTC` or `2026-12-01T08:00:00Z`, a Unix timestamp, or a duration
/// after `now`. Returns Unix seconds.
///
/// A time without a zone is in `zone`. A time without a date is the next one. A time that a clock change skips moves
/// forward by the gap.
///
/// # Errors
/// The text is not valid, or is ambiguous.
///
/// ```
/// use leasehold::internal::domain::notation;
/// let zone = jiff::tz::TimeZone::UTC;
/// assert_eq!(notation::moment("1970-01-01T00:01:00Z", 0.0, &zone), Ok(60.0));
/// assert_eq!(notation::moment("10m", 1000.0, &zone), Ok(1600.0));
/// assert_eq!(notation::moment("tomorrow 0:01", 0.0, &zone), Ok(86460.0));
/// ```
pub fn moment(text: &str, now: f64, zone: &TimeZone) -> Result<f64, String> {
    parse(text, now, zone, Direction::Next)
}

/// As [`moment`], but looking back: a duration ends `now`, and a time without a date is the latest one.
///
/// # Errors
/// The text is not valid, is ambiguous, or means a time in the future.
///
/// ```
/// use leasehold::internal::domain::notation;
/// let zone = jiff::tz::TimeZone::UTC;
/// assert_eq!(notation::past_moment("10m", 90_000.0, &zone), Ok(89_400.0));
/// assert_eq!(notation::past_moment("22:00", 90_000.0, &zone), Ok(79_200.0));
/// ```
pub fn past_moment(text: &str, now: f64, zone: &TimeZone) -> Result<f64, String> {
    match parse(text, now, zone, Direction::Latest)? {
        at if at > now => Err(format!("it is in the future: {PAST_EXAMPLES}")),
        at => Ok(at.max(0.0)),
    }
}

fn parse(text: &str, now: f64, zone: &TimeZone, direction: Direction) -> Result<f64, String> {
    let (unsigned, examples) = match direction {
        Direction::Next => (1.0, EXAMPLES),
        Direction::Latest => (-1.0, PAST_EXAMPLES),
    };
    let text = text.trim();
    let unix = |time: Timestamp| time.as_duration().as_secs_f64();
    if let Ok(time) = text.parse::<Timestamp>() {
        return Ok(unix(time));
    }
    if let Some(at) = text.strip_prefix('@').and_then(plain_number) {
        return Ok(at);
    }
    if let Some(number) = plain_number(text) {
        return from_number(text, number, now + unsigned * number, examples);
    }
    if text.eq_ignore_ascii_case("now") {
        return Ok(now);
    }
    let cause = match calendar::parse(text, now, zone, direction) {
        Ok(time) => return Ok(unix(time)),
        Err(cause) => cause,
    };
    let (sign, offset) = relative(text);
    match duration::parse(offset) {
        Ok(offset) => Ok(now + sign.unwrap_or(unsigned) * offset.as_secs_f64()),
        Err(other) => Err(cause.unwrap_or_else(|| other.unwrap_or(examples).into())),
    }
}

/// The number of seconds, if [`moment`] reads the text as a whole number of them without a unit.
pub fn bare_seconds(text: &str) -> Option<u64> {
    text.trim().parse().ok().filter(|seconds| (*seconds as f64) < MAX_BARE_SECONDS)
}

/// A warning for a number such as `2230`, which [`moment`] reads as seconds, because scripts pass `1800`.
pub fn moment_warning(text: &str) -> Option<String> {
    let text = text.trim();
    let (hour, minute) = text.split_at_checked(2).filter(|_| !text.starts_with('0'))?;
    let seconds = bare_seconds(text).filter(|_| is_clock(hour, minute))?;
    Some(format!(
        "{text} means {text} seconds ({}); for the time of day, write {hour}:{minute}",
        length_in_words(seconds as f64)
    ))
}

fn plain_number(text: &str) -> Option<f64> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    text.parse().ok().filter(|number: &f64| is_plain && number.is_finite())
}

fn is_clock(hour: &str, minute: &str) -> bool {
    let is_below = |text: &str, end: u8| {
        text.bytes().all(|byte| byte.is_ascii_digit()) && text.parse::<u8>().is_ok_and(|n| n < end)
    };
    hour.len() <= 2 && minute.len() == 2 && is_below(hour, 24) && is_below(minute, 60)
}

/// `as_offset` is the result if the number counts seconds from now.
fn from_number(text: &str, number: f64, as_offset: f64, examples: &str) -> Result<f64, String> {
    let clock = match text.split_once('.') {
        // Fractions of a second, as in 0.25, are common in scripts.
        Some(("0", _)) => None,
        Some(parts) => Some(parts),
        None => text.split_at_checked(2).filter(|_| text.starts_with('0')),
    };
    if let Some((hour, minute)) = clock.filter(|(hour, minute)| is_clock(hour, minute)) {
        return Err(format!(
            "it could mean a time of day or seconds: write {hour}:{minute} or {number}s"
        ));
    }
    if let Some(date) = text.parse::<Date>().ok().filter(|date| date.year() / 100 == 20) {
        return Err(format!("it could mean a date or seconds: write {date} or {text}s"));
    }
    match number {
        ..MAX_BARE_SECONDS => Ok(as_offset),
        MAX_BARE_SECONDS..1e10 => Ok(number),
        1e12..1e13 => Ok(number / 1e3),
        _ => Err(format!("it is not a Unix timestamp in seconds or milliseconds: {examples}")),
    }
}

/// Splits `in 10m`, `10m from now` or `10m ago` into a sign and the duration. A plain duration has no sign.
fn relative(text: &str) -> (Option<f64>, &str) {
    let before = |suffix: &str| {
        let (rest, end) = text.split_at_checked(text.len().checked_sub(suffix.len())?)?;
        end.eq_ignore_ascii_case(suffix).then_some(rest)
    };
    let after = |prefix: &str| {
        let (start, rest) = text.split_at_checked(prefix.len())?;
        start.eq_ignore_ascii_case(prefix).then_some(rest)
    };
    if let Some(rest) = before(" ago") {
        return (Some(-1.0), rest);
    }
    let ahead =
        ["in ", "now +", "now+"].into_iter().find_map(after).or_else(|| before(" from now"));
    (ahead.map(|_| 1.0), ahead.unwrap_or(text))
}
