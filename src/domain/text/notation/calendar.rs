//! Dates and times of day in words: `2am`, `fri 18:00 UTC`, `1 Dec 2026 8:00`.

use jiff::Timestamp;
use jiff::civil::{Date, DateTime, Time};
use jiff::tz::{Offset, TimeZone};

use crate::domain::text::calendar_names::{MONTHS, WEEKDAYS, position};
use crate::domain::text::quote::excerpt;

/// The error has a cause if the text is recognizable as a time.
type Parsed<T> = Result<T, Option<String>>;

/// From one 29 February to the next.
const MAX_DAYS: usize = 8 * 366;
/// Longer text is no time, and is not worth splitting.
const MAX_LENGTH: usize = 200;

/// The parts of a time, which may come in any order.
#[derive(Debug, Default)]
struct Parts {
    date: Option<Date>,
    /// Days after today.
    days_ahead: Option<i8>,
    /// From 0 for Sunday.
    weekday: Option<i8>,
    /// "next" excludes today.
    is_next: bool,
    month: Option<i8>,
    day: Option<i8>,
    year: Option<i16>,
    clock: Option<Clock>,
    zone: Option<TimeZone>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Clock {
    At(Time),
    /// `24:00`.
    EndOfDay,
    /// Beside a day, people mean either end of it.
    Midnight,
}

/// Which occurrence a time without a full date means.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Direction {
    Next,
    Latest,
}

pub(super) fn parse(
    text: &str,
    now: f64,
    zone: &TimeZone,
    direction: Direction,
) -> Parsed<Timestamp> {
    let now = Timestamp::from_microsecond((now * 1e6) as i64).map_err(|_| None)?;
    if text.len() > MAX_LENGTH {
        return Err(None);
    }
    Parts::read(text).and_then(|parts| parts.resolve(now, zone, direction)).or_else(|cause| {
        // The compact forms of ISO 8601, such as 2026-12-01T06. This parser would ignore a zone.
        let is_local = text.matches('-').count() == 2 && !text.contains(['[', '+']);
        let time = text.parse::<DateTime>().ok().filter(|_| is_local);
        time.and_then(|time| zone.to_timestamp(time).ok()).ok_or(cause)
    })
}

/// Splits lowercase text into words. "am" and "pm" join their number.
fn words(text: &str) -> Vec<String> {
    let text = text.replace("a.m.", "am").replace("p.m.", "pm");
    let mut words: Vec<String> = Vec::new();
    for word in text.split(|c: char| c.is_whitespace() || "[]()".contains(c)) {
        let word = word.trim_end_matches(',');
        let iso = word.split_once('t').filter(|(date, time)| {
            date.ends_with(|c: char| c.is_ascii_digit())
                && time.starts_with(|c: char| c.is_ascii_digit())
        });
        match (word, iso, words.last_mut()) {
            ("" | "at" | "on" | "this", ..) => {}
            ("am" | "pm", _, Some(last)) => last.push_str(word),
            (_, Some((date, time)), _) => words.extend([date.to_owned(), time.to_owned()]),
            _ => words.push(word.to_owned()),
        }
    }
    words
}

/// Fills a part that may be given only once.
fn set<T>(part: &mut Option<T>, value: T) -> Parsed<()> {
    part.replace(value).map_or(Ok(()), |_| Err(None))
}

fn digits<T: std::str::FromStr>(text: &str) -> Option<T> {
    text.parse().ok().filter(|_| text.bytes().all(|byte| byte.is_ascii_digit()))
}

impl Parts {
    fn read(text: &str) -> Parsed<Parts> {
        let words = words(&text.to_lowercase());
        let has_month = words.iter().any(|word| position(&MONTHS, word).is_some());
        let mut parts = Parts::default();
        for word in &words {
            parts.add(word, has_month)?;
        }
        Ok(parts)
    }

    fn add(&mut self, word: &str, has_month: bool) -> Parsed<()> {
        match word {
            "yesterday" => return set(&mut self.days_ahead, -1),
            "today" => return set(&mut self.days_ahead, 0),
            "tomorrow" => return set(&mut self.days_ahead, 1),
            "noon" | "midday" => {
                return set(&mut self.clock, Clock::At(Time::constant(12, 0, 0, 0)));
            }
            "midnight" => return set(&mut self.clock, Clock::Midnight),
            "next" => {
                self.is_next = true;
                return Ok(());
            }
            _ => {}
        }
        if let Some(weekday) = position(&WEEKDAYS, word) {
            return set(&mut self.weekday, weekday);
        }
        if let Some(month) = position(&MONTHS, word) {
            return set(&mut self.month, month + 1);
        }
        if has_month {
            let suffixes = ["st", "nd", "rd", "th", "."];
            let number = suffixes.iter().find_map(|end| word.strip_suffix(end)).unwrap_or(word);
            match digits::<i16>(number) {
                Some(day @ 1..=31) if number.len() <= 2 => return set(&mut self.day, day as i8),
                Some(year @ 1970..2200) => return set(&mut self.year, year),
                _ => {}
            }
        }
        if let Some(date) = date(word)? {
            return set(&mut self.date, date);
        }
        if let Some(zone) = zone(word) {
            return set(&mut self.zone, zone);
        }
        let (time, suffix) =
            word.split_at(word.find(['+', '-', 'z', 'u', 'g']).unwrap_or(word.len()));
        if let Some(clock) = clock(time)? {
            if !suffix.is_empty() {
                set(&mut self.zone, zone(suffix).ok_or(None)?)?;
            }
            return set(&mut self.clock, clock);
        }
        let is_name =
            word.starts_with(char::is_alphabetic) && (word.ends_with('t') || word.contains('/'));
        Err((self.clock.is_some() && is_name).then(|| {
            format!(
                "the time zone {:?} is unknown or ambiguous: give an offset such as +09:00, or a name such as Asia/Tokyo",
                excerpt(word)
            )
        }))
    }

    fn resolve(&self, now: Timestamp, local: &TimeZone, direction: Direction) -> Parsed<Timestamp> {
        let is_back = direction == Direction::Latest;
        let zone = self.zone.as_ref().unwrap_or(local);
        let today = zone.to_datetime(now).date();
        let has_day = self.date.is_some()
            || self.days_ahead.is_some()
            || self.weekday.is_some()
            || self.month.is_some();
        if self.is_next && (is_back || self.weekday.is_none())
            || self.month.is_some() != self.day.is_some()
        {
            return Err(None);
        }
        let clock = match self.clock {
            Some(Clock::Midnight) if has_day => {
                return Err(Some("midnight is ambiguous beside a day: write 00:00 for its start, or 24:00 for its end".into()));
            }
            Some(clock) => clock,
            None if self.days_ahead.is_some() && !is_back => {
                return Err(Some(
                    "add a time of day, as in 'tomorrow 6:00', or give a duration such as 24h"
                        .into(),
                ));
            }
            None if has_day => Clock::Midnight,
            None => return Err(None),
        };
        // The first and the second occurrence, which differ only when the clock goes back.
        let times_on = |day: Date| {
            let time = match clock {
                Clock::At(time) => day.to_datetime(time),
                Clock::Midnight => day.at(0, 0, 0, 0),
                Clock::EndOfDay => day.tomorrow().ok()?.at(0, 0, 0, 0),
            };
            let time = zone.to_ambiguous_timestamp(time);
            Some([time.compatible().ok()?, time.later().ok()?])
        };
        let fits = |time: &Timestamp| (*time > now) != is_back;
        let has_weekday =
            |day: &Date| self.weekday.is_none_or(|n| n == day.weekday().to_sunday_zero_offset());
        let day = match self.fixed_day(today)? {
            Some(day) => day,
            None => {
                let step = |day: &Date| if is_back { day.yesterday() } else { day.tomorrow() }.ok();
                let days = std::iter::successors(Some(today), step);
                let mut days = days.take(MAX_DAYS).skip(usize::from(self.is_next));
                let found = days.find(|day| match self.month.zip(self.day) {
                    // Today's date at a time that has passed is a slip, not next year.
                    Some(date) => date == (day.month(), day.day()),
                    None => {
                        has_weekday(day)
                            && times_on(*day).is_some_and(|times| times.iter().any(fits))
                    }
                });
                found.ok_or_else(|| Some(NO_SUCH_DATE.to_owned()))?
            }
        };
        if !has_weekday(&day) {
            return Err(Some(format!("{day} is a {}: correct the weekday", day.strftime("%A"))));
        }
        let times = times_on(day).ok_or(None)?;
        Ok(times.into_iter().find(fits).unwrap_or(times[0]))
    }

    /// The date, unless it is the next one that fits.
    fn fixed_day(&self, today: Date) -> Parsed<Option<Date>> {
        match (self.date, self.days_ahead, self.month.zip(self.day), self.year) {
            (date, None, None, None) => Ok(date),
            (None, Some(days), None, None) => {
                let span = jiff::Span::new().days(i64::from(days));
                today.checked_add(span).map(Some).map_err(|_| None)
            }
            (None, None, Some((month, day)), Some(year)) => {
                Date::new(year, month, day).map(Some).map_err(|_| Some(NO_SUCH_DATE.into()))
            }
            (None, None, Some(_), None) => Ok(None),
            _ => Err(None),
        }
    }
}

const NO_SUCH_DATE: &str = "there is no such date: write YEAR-MONTH-DAY, such as 2026-12-01";

/// Reads `2026-12-01`, `2026/12/1`, or `25.12.2026` if only one order of day and month is possible.
fn date(word: &str) -> Parsed<Option<Date>> {
    if word.len() == 8 && digits::<u32>(word).is_some() {
        return Ok(word.parse().ok());
    }
    let numbers: Option<Vec<i16>> = word.split(['-', '/', '.']).map(digits).collect();
    let date = |year: i16, month: i16, day: i16| {
        Date::new(year, i8::try_from(month).ok()?, i8::try_from(day).ok()?).ok()
    };
    let found = match numbers.unwrap_or_default()[..] {
        [year @ 1000..=9999, month, day] => date(year, month, day),
        [first, second, year @ 1000..=9999] => {
            match (date(year, first, second), date(year, second, first)) {
                (Some(one), Some(other)) if one != other => {
                    return Err(Some(format!("the date is ambiguous: write {one} or {other}")));
                }
                (one, other) => one.or(other),
            }
        }
        [_, _] if !word.contains('/') => return Ok(None),
        [_, _] | [_, _, _] => {
            return Err(Some(
                "the date is ambiguous: write YEAR-MONTH-DAY, such as 2026-12-01".into(),
            ));
        }
        _ => return Ok(None),
    };
    found.map(Some).ok_or_else(|| Some(NO_SUCH_DATE.into()))
}

/// Reads `22:00`, `6:00:30`, `2am`, `2.30pm`; also `22.30` and `2230`, which are unambiguous beside other words.
fn clock(word: &str) -> Parsed<Option<Clock>> {
    let half = [("am", 0), ("pm", 12)]
        .into_iter()
        .find_map(|(suffix, hours)| Some((word.strip_suffix(suffix)?, hours)));
    let time = half.map_or(word, |(time, _)| time);
    let (hour, rest) = match time.split_once([':', '.']) {
        Some(parts) => parts,
        None if half.is_some() && time.len() <= 2 => (time, "00"),
        None if time.len() == 4 => time.split_at_checked(2).unwrap_or_default(),
        None => return Ok(None),
    };
    let is_numeric = rest.bytes().all(|byte| byte.is_ascii_digit() || b":.,".contains(&byte));
    let has_minutes = rest.split(':').next().is_some_and(|minutes| minutes.len() == 2);
    let Some(hour) = digits::<i8>(hour).filter(|_| is_numeric && has_minutes) else {
        return Ok(None);
    };
    let invalid =
        || Some("there is no such time of day: write it as in 22:30 or 10:30pm".to_owned());
    let hour = match (half, hour) {
        (Some((_, hours)), 1..=12) => hour % 12 + hours,
        (Some(_), _) => return Err(invalid()),
        (None, 24) if rest == "00" => return Ok(Some(Clock::EndOfDay)),
        (None, hour) => hour,
    };
    format!("{hour:02}:{rest}").parse().map(|time| Some(Clock::At(time))).map_err(|_| invalid())
}

/// Reads `z`, `utc`, `+09:00`, `-0500`, `utc+9` or `asia/tokyo`. Abbreviations such as CST have several meanings.
fn zone(word: &str) -> Option<TimeZone> {
    if word.contains('/') {
        return TimeZone::get(word).ok();
    }
    let offset = word.strip_prefix("utc").or_else(|| word.strip_prefix("gmt")).unwrap_or(word);
    let (sign, offset) = match offset.split_at_checked(1) {
        _ if offset.is_empty() || word == "z" => return Some(TimeZone::UTC),
        Some(("+", offset)) => (1, offset),
        Some(("-", offset)) => (-1, offset),
        _ => return None,
    };
    let (hours, minutes) = match offset.split_once(':') {
        Some(parts) => parts,
        None if offset.len() == 4 => offset.split_at_checked(2)?,
        None => (offset, "0"),
    };
    let hours = digits::<i32>(hours).filter(|hours| *hours <= 14)?;
    let minutes = digits::<i32>(minutes).filter(|minutes| *minutes < 60)?;
    Offset::from_seconds(sign * (hours * 3600 + minutes * 60)).ok().map(TimeZone::fixed)
}
