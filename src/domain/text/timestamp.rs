//! Writes Unix seconds for programs and for people.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde::Serializer;

/// A time beyond the calendar becomes its first or last moment.
pub(crate) fn of(seconds: f64) -> Timestamp {
    let end = if seconds > 0.0 { Timestamp::MAX } else { Timestamp::UNIX_EPOCH };
    Timestamp::from_microsecond((seconds * 1e6).round() as i64).unwrap_or(end)
}

/// Serializes as in the HTTP API: `2026-12-17T14:05:07.123Z`.
pub(crate) fn serialize<S: Serializer>(seconds: &f64, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(&format_args!("{:.3}", of(*seconds)))
}

pub(crate) fn serialize_option<S: Serializer>(
    seconds: &Option<f64>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    match seconds {
        Some(seconds) => serialize(seconds, serializer),
        None => serializer.serialize_none(),
    }
}

/// `14:05` today, `Fri 14:05` within the last six days, and otherwise `17 Dec 14:05`.
pub(crate) fn in_words(seconds: f64, now: f64, zone: &TimeZone) -> String {
    let (time, today) = (zone.to_datetime(of(seconds)), zone.to_datetime(of(now)).date());
    let format = match today.duration_since(time.date()).as_hours() / 24 {
        0 => "%H:%M",
        1..=6 => "%a %H:%M",
        _ if time.year() == today.year() => "%-d %b %H:%M",
        _ => "%-d %b %Y %H:%M",
    };
    time.strftime(format).to_string()
}
