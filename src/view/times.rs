//! Times as people read them.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use leasehold::internal::clock::{Clock, SystemClock};
pub(crate) use leasehold::internal::domain::notation::length_in_words as length;
use leasehold::internal::domain::schedule::Times;
use leasehold::internal::store::Schedule;

fn local(seconds: f64) -> Option<jiff::ZonedDateTime> {
    let micros = (seconds * 1e6).round();
    // The cast saturates, and jiff refuses what lies so far away.
    let moment = Timestamp::from_microsecond(micros as i64).ok().filter(|_| micros.is_finite())?;
    Some(moment.to_zoned_datetime(TimeZone::system()))
}

/// Formats Unix seconds as local time: `17 Dec 14:05:07`, with the year if it is another one. A number that the calendar
/// lacks stays a number.
pub(crate) fn time(seconds: f64) -> String {
    let Some(moment) = local(seconds) else { return seconds.to_string() };
    let is_this_year = local(SystemClock.now()).is_some_and(|now| now.year() == moment.year());
    let form = if is_this_year { "%-d %b %H:%M:%S" } else { "%-d %b %Y %H:%M:%S" };
    moment.strftime(form).to_string()
}

/// Formats Unix seconds exactly, in UTC, for lines that programs read too.
pub(crate) fn exact_time(seconds: f64) -> String {
    match Timestamp::from_microsecond((seconds * 1e6).round() as i64) {
        Ok(moment) if seconds.is_finite() => format!("{moment:.3}"),
        _ => seconds.to_string(),
    }
}

/// Formats Unix seconds as briefly as possible: `14:05` today, `17 Dec 14:05` otherwise.
pub(crate) fn short_time(seconds: f64) -> String {
    let Some(moment) = local(seconds) else { return seconds.to_string() };
    let now = local(SystemClock.now());
    let form = match now {
        Some(now) if now.date() == moment.date() => "%H:%M",
        Some(now) if now.year() == moment.year() => "%-d %b %H:%M",
        _ => "%-d %b %Y",
    };
    moment.strftime(form).to_string()
}

/// The time of a schedule, in its own zone.
pub(crate) fn time_of_schedule(schedule: &Schedule, at: f64) -> String {
    let times = Times::parse(&schedule.cron, &schedule.zone);
    times.map_or_else(|_| short_time(at), |times| times.shown(at))
}

/// Formats Unix seconds as `14:05:07`.
pub(crate) fn exact_clock(seconds: f64) -> String {
    formatted(seconds, "%H:%M:%S")
}

/// Formats Unix seconds as local time, with the directives of `strftime`.
pub(crate) fn formatted(seconds: f64, format: &str) -> String {
    local(seconds).map_or_else(|| seconds.to_string(), |at| at.strftime(format).to_string())
}

/// The day in local time, as programs sort it: `2026-12-17`.
pub(crate) fn day(seconds: f64) -> String {
    local(seconds).map_or_else(|| seconds.to_string(), |at| at.date().to_string())
}

/// The time of this machine, in Unix seconds.
pub(crate) fn now() -> f64 {
    SystemClock.now()
}
