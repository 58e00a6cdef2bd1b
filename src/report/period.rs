//! The default period of a report.

use jiff::civil::{Date, Weekday};
use jiff::tz::TimeZone;

use crate::domain::timestamp;

/// Noon of the previous weekday, so that a report has last night, and on Monday the weekend, but not the night before.
/// If no task has ended since, it is the noon before the latest one did. Times are in Unix seconds.
pub(crate) fn start(now: f64, latest_end: Option<f64>, zone: &TimeZone) -> f64 {
    let days_until = |at| {
        let last = zone.to_datetime(timestamp::of(at)).date();
        std::iter::successors(Some(last), |day| day.yesterday().ok())
    };
    let noon = |day: Date| Some(zone.to_timestamp(day.at(12, 0, 0, 0)).ok()?.as_second() as f64);
    let is_weekday = |day: &Date| !matches!(day.weekday(), Weekday::Saturday | Weekday::Sunday);
    let usual = days_until(now).skip(1).find(is_weekday).and_then(noon).unwrap_or(0.0);
    let earlier = |end: f64| days_until(end).map_while(noon).find(|at| *at <= end);
    latest_end.filter(|end| *end < usual).and_then(earlier).unwrap_or(usual)
}
