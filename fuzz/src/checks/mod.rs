//! The properties of each parser. Each `check` panics on an input that breaks one.

pub mod agents;
pub mod cron;
pub mod guardian;
pub mod json;
pub mod shell;
pub mod table;
pub mod times;

use jiff::Timestamp;
use jiff::tz::TimeZone;

/// Zones whose clocks change by an hour, by half an hour, at midnight, across midnight, and by a whole day.
const ZONES: [&str; 8] = [
    "UTC",
    "Europe/Berlin",
    "America/New_York",
    "Australia/Lord_Howe",
    "America/Santiago",
    "America/Nuuk",
    "America/St_Johns",
    "Pacific/Apia",
];

/// Splits an input into a time, a zone and a text. The first four bytes choose the time and the zone.
///
/// Random times would seldom meet a change of the clock, so the time is within 32 hours of one, from 2005 to 2068.
fn situation(input: &[u8]) -> Option<(Timestamp, TimeZone, &str)> {
    let ([zone, half_years, quarters, seconds], text) = input.split_first_chunk()?;
    let zone = TimeZone::get(ZONES[usize::from(*zone) % ZONES.len()]).unwrap();
    let start = 1_104_537_600 + i64::from(half_years % 128) * 15_778_800;
    let start = Timestamp::from_second(start).unwrap();
    let change = zone.following(start).next().map_or(start, |change| change.timestamp());
    let offset = i64::from(quarters.cast_signed()) * 900 + i64::from(*seconds);
    let now = Timestamp::from_second(change.as_second() + offset).unwrap();
    Some((now, zone, str::from_utf8(text).ok()?))
}
