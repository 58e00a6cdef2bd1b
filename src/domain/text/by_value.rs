//! Gives a value one form, however pandas or a spreadsheet has written it.

use jiff::Timestamp;
use jiff::civil::{Date, DateTime, Time};

/// Below this, a fraction keeps 12 digits. pandas drops or changes later ones when it reads a CSV file.
const ROUNDED_BELOW: f64 = 1e6;

/// pandas reads these as a missing value, and saves that as an empty cell.
const MISSING: [&str; 12] =
    ["NA", "<NA>", "N/A", "n/a", "#N/A", "NaN", "nan", "-NaN", "-nan", "None", "NULL", "null"];

/// Returns the same text for equal numbers, booleans, dates and missing values. Any other value stays as it is.
pub(crate) fn canonical(value: &str) -> String {
    let text = value.trim();
    if MISSING.contains(&text) {
        return String::new();
    }
    let boolean = || ["true", "false"].into_iter().find(|word| word.eq_ignore_ascii_case(text));
    let known = number(text).or_else(|| boolean().map(Into::into)).or_else(|| moment(text));
    known.unwrap_or_else(|| value.to_owned())
}

fn number(text: &str) -> Option<String> {
    let number = text.parse::<f64>().ok().filter(|number| number.is_finite())?;
    if number.abs() < ROUNDED_BELOW {
        // Adding 0 turns -0 into 0.
        return Some(format!("{:.11e}", number + 0.0));
    }
    // Long ids and seeds have more digits than a float.
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    let digits = whole.trim_start_matches(['+', '-']);
    if digits.bytes().all(|it| it.is_ascii_digit()) && fraction.bytes().all(|it| it == b'0') {
        let sign = if number < 0.0 { "-" } else { "" };
        return Some(format!("{sign}{}", digits.trim_start_matches('0')));
    }
    Some(number.to_string())
}

/// A date is the same as its midnight. A time with an offset never equals one without.
fn moment(text: &str) -> Option<String> {
    if let Some(date) = date_in_words(text) {
        return Some(DateTime::from(date).to_string());
    }
    let (day, time) = text.split_once(['T', ' ']).unwrap_or((text, "00:00"));
    let date = date(day)?;
    if let Ok(instant) = format!("{date}T{time}").parse::<Timestamp>() {
        return Some(instant.to_string());
    }
    // jiff reads `12` as noon, and a spreadsheet writes `9:30`.
    let (hour, rest) = time.split_once(':')?;
    let time: Time = format!("{hour:0>2}:{rest}").parse().ok()?;
    Some(DateTime::from_parts(date, time).to_string())
}

/// A date with the English name of its month, and its whole year.
fn date_in_words(text: &str) -> Option<Date> {
    let formats = ["%d %b %Y", "%d-%b-%Y", "%d %B %Y", "%b %d, %Y", "%B %d, %Y"];
    let date = formats.into_iter().find_map(|format| Date::strptime(format, text).ok())?;
    (date.year() >= 1000).then_some(date)
}

fn date(text: &str) -> Option<Date> {
    let separator = text.chars().find(|c| !c.is_ascii_digit()).filter(|c| "-/.".contains(*c))?;
    let [first, second, third] = Vec::from_iter(text.split(separator))[..] else { return None };
    let of = |year: &str, month: &str, day: &str| {
        let year = year.parse().ok().filter(|_| year.len() == 4)?;
        Date::new(year, month.parse().ok()?, day.parse().ok()?).ok()
    };
    match (of(third, first, second), of(third, second, first)) {
        // `1/2/2024` is in January for some, and in February for others.
        (Some(one), Some(other)) => (one == other).then_some(one),
        (Some(date), None) | (None, Some(date)) => Some(date),
        // `2024.1.5` is a version.
        (None, None) => of(first, second, third).filter(|_| separator != '.'),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_has_one_form() {
        for same in [
            &["1e-3", "0.001", "1.00E-03", " .001"][..],
            &["0", "0.0", "-0.0"],
            &["7", "007", "7.0", "+7"],
            &["0.3", "0.30000000000000004"],
            &["0.00012345678901234567", "0.0001234567890123"],
            &["1e6", "1000000", "1000000.0"],
            &["true", "True", "TRUE"],
            &["", "None", "NA", "null", "NaN"],
            &["2024-01-25", "2024/1/25", "1/25/2024", "25.01.2024", "2024-01-25 00:00:00"],
            &["2024-01-05", "5 Jan 2024", "05-JAN-2024", "Jan 5, 2024", "January 5, 2024"],
            &["2024-01-25T09:30", "1/25/2024 9:30"],
            &["2024-01-25T09:30:00Z", "2024-01-25 10:30:00+01:00"],
        ] {
            assert!(same.iter().all(|it| canonical(it) == canonical(same[0])), "{same:?}");
        }
    }

    #[test]
    fn different_and_ambiguous_values_stay_apart() {
        for (one, other) in [
            ("12345678901234567890", "12345678901234567891"),
            ("1700000000.001", "1700000000.002"),
            ("1", "true"),
            ("1/2/2024", "2024-01-02"),
            ("1/2/2024", "2024-02-01"),
            ("25-Jan-24", "0024-01-25"),
            ("2024.1.5", "2024-01-05"),
            ("2024-01-25T09:30:00Z", "2024-01-25T09:30:00"),
            ("2024-01-25 a", "2024-01-25 b"),
            ("12e4567", "13e4567"),
            ("adam", "Adam"),
            ("none", ""),
        ] {
            assert_ne!(canonical(one), canonical(other));
        }
    }
}
