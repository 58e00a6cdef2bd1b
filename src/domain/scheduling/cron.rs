//! When a schedule fires: the five fields of cron, in a time zone.

mod field;

use jiff::Timestamp;
use jiff::civil::{Date, DateTime};
use jiff::tz::{AmbiguousOffset, TimeZone};

use crate::domain::text::calendar_names::{MONTHS, WEEKDAYS, position};
use crate::domain::text::nearest::hint;
use crate::domain::text::quote::excerpt;
use field::{FIELDS, RelativeDay, Values, has};

const NICKNAMES: [(&str, &str); 7] = [
    ("@hourly", "0 * * * *"),
    ("@daily", "0 0 * * *"),
    ("@midnight", "0 0 * * *"),
    ("@weekly", "0 0 * * 0"),
    ("@monthly", "0 0 1 * *"),
    ("@yearly", "0 0 1 1 *"),
    ("@annually", "0 0 1 1 *"),
];
/// From one 29 February to the next on the same weekday there can be forty years.
const MAX_DAYS: usize = 40 * 366;
/// Lists of every value of every field are shorter.
const MAX_LENGTH: usize = 4096;
const ALL_MINUTES: u64 = (1 << 60) - 1;
const ALL_HOURS: u64 = (1 << 24) - 1;

/// A cron expression: the five fields of Vixie cron, with `?`, `L`, `W` and `#` as in Quartz. Sunday is 0 or 7.
///
/// When the clock goes forward, a time in the missing hour fires one hour later. When the clock goes back, a time in the
/// repeated hour fires once. An expression for every hour skips the missing hour, and fires in both repeated hours.
///
/// ```
/// use jiff::{Timestamp, tz::TimeZone};
/// use leasehold::internal::domain::cron::Cron;
///
/// let cron = Cron::parse("30 2 * * mon-fri")?;
/// let friday: Timestamp = "2026-12-04T12:00:00Z".parse().unwrap();
/// let next = cron.next(friday, &TimeZone::UTC).unwrap();
/// assert_eq!(next.to_string(), "2026-12-07T02:30:00Z");
/// # Ok::<_, String>(())
/// ```
#[derive(Debug, Clone)]
pub struct Cron {
    minutes: u64,
    hours: u64,
    days: Values,
    months: u64,
    weekdays: Values,
    /// Whether a date matches by its day of the month or its weekday alone. Cron does this if both fields are limited.
    either: bool,
    warnings: Vec<String>,
}

/// Warnings depend on the spelling, so they do not count.
impl PartialEq for Cron {
    fn eq(&self, other: &Cron) -> bool {
        let sets = |cron: &Cron| (cron.minutes, cron.hours, cron.months, cron.either);
        sets(self) == sets(other) && self.days == other.days && self.weekdays == other.weekdays
    }
}

impl Eq for Cron {}

impl Cron {
    /// Reads an expression such as `0 2 * * *`, or `@daily`.
    ///
    /// # Errors
    /// The text is not valid, or no day ever matches.
    pub fn parse(text: &str) -> Result<Cron, String> {
        let text = text.to_lowercase();
        let texts = five_fields(&text)?;
        let mut warnings = Vec::new();
        let mut parse = |index: usize| FIELDS[index].parse(texts[index], &mut warnings);
        let [_, _, days, months, weekdays] = texts;
        let mut cron = Cron {
            minutes: parse(0)?.numbers,
            hours: parse(1)?.numbers,
            days: parse(2)?,
            months: parse(3)?.numbers,
            weekdays: parse(4)?,
            either: !days.starts_with(['*', '?']) && !weekdays.starts_with(['*', '?']),
            warnings,
        };
        let mut relative = cron.days.relative.iter().chain(&cron.weekdays.relative);
        if cron.either && relative.any(|day| !matches!(day, RelativeDay::BeforeLast(_))) {
            return Err("crons disagree on W, # and a last weekday when both the day and the weekday are set: put * in one of them".into());
        }
        let leap_year = DateTime::constant(2024, 1, 1, 0, 0, 0, 0).date();
        if !days_from(leap_year).any(|day| cron.has(day)) {
            let (days, months) = (excerpt(days), excerpt(months));
            return Err(format!(
                "no date has the day {days} in the month {months}: change one of them"
            ));
        }
        cron.warn_of_combinations(texts);
        Ok(cron)
    }

    /// Explains where the expression may not mean what its author expects, such as that `*/90` means hourly.
    pub fn warnings(&self) -> Vec<String> {
        self.warnings.clone()
    }

    fn warn_of_combinations(&mut self, [_, hours, days, months, weekdays]: [&str; 5]) {
        let mut warn =
            |applies: bool, text: &str| self.warnings.extend(applies.then(|| text.into()));
        warn(
            self.minutes == ALL_MINUTES
                && self.hours != ALL_HOURS
                && (hours.contains('/') || !hours.contains('-')),
            "the minute * means every minute of those hours; to run once in each, write 0",
        );
        warn(
            self.either,
            "the day and the weekday are both set, so it runs when either matches; for the first Monday of a month, write * and mon#1",
        );
        warn(
            days == "31" && months == "*",
            "the day 31 skips shorter months; for the last day of each month, write L",
        );
        let mut weekdays = weekdays.split(',').map(|part| part.trim_start_matches('l'));
        warn(
            days == "?" && weekdays.any(|part| part.starts_with(|c: char| c.is_ascii_digit())),
            "the weekday 1 is Monday here, but Sunday in Quartz; names such as mon mean the same in both",
        );
    }

    /// The first time after this one.
    pub fn next(&self, after: Timestamp, zone: &TimeZone) -> Option<Timestamp> {
        // A missing hour may move a time into the next day.
        let first = after.to_zoned_datetime(zone.clone()).date().yesterday().ok()?;
        let first_on = |day| self.times(day, zone).filter(|at| *at > after).min();
        let mut days = days_from(first).filter(|day| self.has(*day));
        let (day, at) = days.find_map(|day| Some((day, first_on(day)?)))?;
        // Two days overlap when the clock goes back across midnight.
        day.tomorrow().ok().and_then(first_on).into_iter().chain([at]).min()
    }

    /// The last time that is not after this one.
    pub fn latest(&self, until: Timestamp, zone: &TimeZone) -> Option<Timestamp> {
        let today = until.to_zoned_datetime(zone.clone()).date();
        // The next day may have begun already, before the clock went back across midnight.
        let last = today.tomorrow().unwrap_or(today);
        let last_on = |day| self.times(day, zone).filter(|at| *at <= until).max();
        let days = std::iter::successors(Some(last), |day| day.yesterday().ok()).take(MAX_DAYS);
        let (day, at) =
            days.filter(|day| self.has(*day)).find_map(|day| Some((day, last_on(day)?)))?;
        day.yesterday().ok().and_then(last_on).max(Some(at))
    }

    fn has(&self, day: Date) -> bool {
        let matches = |values: &Values, number| {
            has(values.numbers, number) || values.relative.iter().any(|rule| rule.matches(day))
        };
        let is_day = matches(&self.days, day.day());
        let is_weekday = matches(&self.weekdays, day.weekday().to_sunday_zero_offset());
        has(self.months, day.month())
            && if self.either { is_day || is_weekday } else { is_day && is_weekday }
    }

    /// All times of a day, in no order.
    fn times(&self, day: Date, zone: &TimeZone) -> impl Iterator<Item = Timestamp> {
        let hours = (0..24).filter(move |hour| self.has(day) && has(self.hours, *hour));
        let minutes = || (0..60).filter(|minute| has(self.minutes, *minute));
        let clock =
            hours.flat_map(move |hour| minutes().map(move |minute| day.at(hour, minute, 0, 0)));
        let is_hourly = self.hours == ALL_HOURS;
        clock.flat_map(move |time| {
            let moment = zone.to_ambiguous_timestamp(time);
            let times = match moment.offset() {
                AmbiguousOffset::Gap { .. } if is_hourly => [None, None],
                AmbiguousOffset::Fold { .. } if is_hourly => {
                    [moment.earlier().ok(), moment.later().ok()]
                }
                // Takes the time after a gap, and the first of two repeated times.
                _ => [moment.compatible().ok(), None],
            };
            times.into_iter().flatten()
        })
    }
}

fn days_from(first: Date) -> impl Iterator<Item = Date> {
    std::iter::successors(Some(first), |day| day.tomorrow().ok()).take(MAX_DAYS)
}

/// Splits lowercase text into its fields, or names the other format that it has.
fn five_fields(text: &str) -> Result<[&str; 5], String> {
    const FIVE: &str =
        "give five fields, minute, hour, day, month and weekday, such as '0 2 * * *'";
    const NO_COMMAND: &str =
        "this looks like a crontab line: give only the times, and the command separately";
    if text.len() > MAX_LENGTH {
        return Err(format!("the expression is too long: {FIVE}"));
    }
    let fields: Vec<&str> = text.split_whitespace().collect();
    let is_field = |field: &&str| {
        let is_name = |word: &str| position(&WEEKDAYS, word).or(position(&MONTHS, word)).is_some();
        let mut words = field.split(|c: char| c.is_ascii_digit() || "*?,-/#".contains(c));
        words.all(|word| matches!(word, "" | "l") || is_name(word.trim_end_matches('l')))
    };
    match fields[..] {
        [first, ..] if first.starts_with("cron_tz=") || first.starts_with("tz=") => {
            Err("the time zone is not part of the expression: give it separately (--zone)".into())
        }
        ["@reboot", ..] => {
            Err("@reboot is not a time: to start a worker at boot, run `leasehold service install`"
                .into())
        }
        ["@every", ..] => {
            Err("@every is not supported: write a step, such as '*/5 * * * *'".into())
        }
        [first, ref rest @ ..] if first.starts_with('@') => {
            match NICKNAMES.iter().find(|(name, _)| *name == first) {
                Some((_, same)) if rest.is_empty() => five_fields(same),
                Some(_) => Err(NO_COMMAND.into()),
                None => {
                    let hint = hint(first, NICKNAMES.iter().map(|(name, _)| *name));
                    Err(format!("there is no {}: {hint}", excerpt(first)))
                }
            }
        }
        [minutes, hours, days, months, weekdays] => Ok([minutes, hours, days, months, weekdays]),
        [_, _, _, _, _, ref rest @ ..] => {
            Err(if fields[..5].iter().any(|field| field.ends_with(',') || field.starts_with(',')) {
                "a list cannot contain spaces: write it as in 1,15".into()
            } else if rest.len() <= 2 && rest.iter().all(is_field) {
                format!(
                    "it has {} fields, but seconds and years are not supported: {FIVE}",
                    fields.len()
                )
            } else {
                NO_COMMAND.into()
            })
        }
        _ => Err(FIVE.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn times(cron: &str, zone: &str, from: &str, count: usize) -> Vec<String> {
        let (cron, zone) = (Cron::parse(cron).unwrap(), TimeZone::get(zone).unwrap());
        let mut at: Timestamp = from.parse().unwrap();
        let mut next = || {
            let next = cron.next(at, &zone).unwrap();
            assert_eq!(cron.latest(next, &zone), Some(next));
            let before = next - jiff::SignedDuration::from_secs(1);
            assert!(cron.latest(before, &zone).unwrap() <= at.max(cron.latest(at, &zone).unwrap()));
            at = next;
            next.to_zoned_datetime(zone.clone()).strftime("%m-%d %H:%M%:z").to_string()
        };
        (0..count).map(|_| next()).collect()
    }

    #[test]
    fn each_field_limits_the_times() {
        let start = "2026-12-04T12:00:00Z";
        for (cron, expected) in [
            ("*/20 * * * *", ["12-04 12:20+00:00", "12-04 12:40+00:00", "12-04 13:00+00:00"]),
            ("5,10 7-8 * * *", ["12-05 07:05+00:00", "12-05 07:10+00:00", "12-05 08:05+00:00"]),
            ("0 0 29 2 *", ["02-29 00:00+00:00"; 3]),
            ("0 0 1 jan,mar *", ["01-01 00:00+00:00", "03-01 00:00+00:00", "01-01 00:00+00:00"]),
            ("0 9 * * Fri-7", ["12-05 09:00+00:00", "12-06 09:00+00:00", "12-11 09:00+00:00"]),
            ("0 9 13 * mon", ["12-07 09:00+00:00", "12-13 09:00+00:00", "12-14 09:00+00:00"]),
            ("30/15 0 * * *", ["12-05 00:30+00:00", "12-05 00:45+00:00", "12-06 00:30+00:00"]),
            ("@monthly", ["01-01 00:00+00:00", "02-01 00:00+00:00", "03-01 00:00+00:00"]),
        ] {
            assert_eq!(times(cron, "UTC", start, 3), expected, "{cron}");
        }
    }

    /// In Berlin, 2:00 to 3:00 is missing on 29 March 2026 and comes twice on 25 October.
    #[test]
    fn on_the_nights_of_the_clock_nothing_is_lost_or_doubled() {
        let (spring, autumn) = ("2026-03-28T23:30:00Z", "2026-10-24T22:30:00Z");
        let nightly = times("30 2 * * *", "Europe/Berlin", spring, 2);
        assert_eq!(nightly, ["03-29 03:30+02:00", "03-30 02:30+02:00"]);
        let nightly = times("30 2 * * *", "Europe/Berlin", autumn, 2);
        assert_eq!(nightly, ["10-25 02:30+02:00", "10-26 02:30+01:00"]);
        let hourly = times("0 * * * *", "Europe/Berlin", spring, 3);
        assert_eq!(hourly, ["03-29 01:00+01:00", "03-29 03:00+02:00", "03-29 04:00+02:00"]);
        let hourly = times("0 * * * *", "Europe/Berlin", autumn, 4);
        assert_eq!(
            hourly,
            ["10-25 01:00+02:00", "10-25 02:00+02:00", "10-25 02:00+01:00", "10-25 03:00+01:00"]
        );
        // The moved one comes together with the next.
        let both = times("0 2,3 * * *", "Europe/Berlin", spring, 2);
        assert_eq!(both, ["03-29 03:00+02:00", "03-30 02:00+02:00"]);
    }

    /// A day that begins with `*` must match together with the weekday.
    #[test]
    fn a_date_on_a_certain_weekday_may_be_decades_away() {
        for (cron, from, to) in [
            ("0 0 */31 2 mon", "2027-02-01T00:00:00Z", "2038-02-01T00:00:00Z"),
            ("0 0 29 2 */7", "2088-02-29T00:00:00Z", "2128-02-29T00:00:00Z"),
        ] {
            let cron = Cron::parse(cron).unwrap();
            let (from, to): (Timestamp, Timestamp) = (from.parse().unwrap(), to.parse().unwrap());
            assert_eq!(cron.next(from, &TimeZone::UTC), Some(to));
            let before = to - jiff::SignedDuration::from_secs(1);
            assert_eq!(cron.latest(before, &TimeZone::UTC), Some(from));
        }
    }

    /// In St. John's the clock went back from 0:01 to 23:01 on 30 October 2005.
    #[test]
    fn the_clock_may_go_back_across_midnight() {
        let half_hourly = times("0,30 * * * *", "America/St_Johns", "2005-10-30T01:45:00Z", 4);
        assert_eq!(
            half_hourly,
            ["10-29 23:30-02:30", "10-30 00:00-02:30", "10-29 23:30-03:30", "10-30 00:00-03:30"]
        );
        let zone = TimeZone::get("America/St_Johns").unwrap();
        let latest =
            Cron::parse("@daily").unwrap().latest("2005-10-30T02:46:00Z".parse().unwrap(), &zone);
        assert_eq!(latest, "2005-10-30T02:30:00Z".parse().ok());
    }

    #[test]
    fn what_never_fires_is_refused() {
        for wrong in [
            "",
            "* * * *",
            "60 * * * *",
            "* 24 * * *",
            "* * 0 * *",
            "* * 31 2 *",
            "* * * 13 *",
            "* * * * 8",
            "*/0 * * * *",
            "a * * * *",
            "@often",
            "* * * * * *",
        ] {
            assert!(Cron::parse(wrong).is_err(), "{wrong}");
        }
        assert!(Cron::parse("@dayly").unwrap_err().contains("@daily"));
    }
}
