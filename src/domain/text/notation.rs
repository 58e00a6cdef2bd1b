//! Reads and writes times, sizes and exit codes as people write them, on a command line or in JSON.
//!
//! Each error says what to give instead. Ambiguous input is refused, never guessed.

mod calendar;
mod duration;
mod time;

pub use super::quote::{abridged, excerpt};
pub use duration::{length, length_in_words, seconds};
pub use time::{bare_seconds, moment, moment_warning, past_moment};

/// Reads a number of seconds, or a duration without a fraction of a second.
///
/// # Errors
/// The text is not valid.
pub fn whole_seconds(text: &str) -> Result<u64, String> {
    text.parse().or_else(|_| match length(text)? {
        duration if duration.subsec_nanos() == 0 => Ok(duration.as_secs()),
        _ => Err("give a whole number of seconds".into()),
    })
}

/// Reads a number of bytes, such as `4096`, `4G` or `1.5 GiB`. `K`, `KB` and `KiB` are all 1024, and so on up to `T`.
///
/// # Errors
/// The text is not valid.
///
/// ```
/// use leasehold::internal::domain::notation;
/// assert_eq!(notation::bytes("4G"), Ok(4 << 30));
/// assert_eq!(notation::bytes("1.5 kB"), Ok(1536));
/// ```
pub fn bytes(text: &str) -> Result<u64, String> {
    let text = text.trim().to_ascii_lowercase();
    let (number, unit) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    let count = || {
        let scale: u64 = match unit {
            "" | "b" | "byte" | "bytes" => 1,
            "k" | "kb" | "ki" | "kib" => 1 << 10,
            "m" | "mb" | "mi" | "mib" => 1 << 20,
            "g" | "gb" | "gi" | "gib" => 1 << 30,
            "t" | "tb" | "ti" | "tib" => 1 << 40,
            _ => return None,
        };
        let number = number.trim_end();
        if let Ok(whole) = number.parse::<u64>() {
            return whole.checked_mul(scale);
        }
        let count = number.parse::<f64>().ok().filter(|_| scale > 1)? * scale as f64;
        (0.0..u64::MAX as f64).contains(&count).then_some(count as u64)
    };
    count().ok_or_else(|| "give a number of bytes such as 1073741824, 512M or 1.5G".into())
}

/// The signals of Linux, ordered by number, from 1.
const SIGNALS: [&str; 31] = [
    "HUP", "INT", "QUIT", "ILL", "TRAP", "ABRT", "BUS", "FPE", "KILL", "USR1", "SEGV", "USR2",
    "PIPE", "ALRM", "TERM", "STKFLT", "CHLD", "CONT", "STOP", "TSTP", "TTIN", "TTOU", "URG",
    "XCPU", "XFSZ", "VTALRM", "PROF", "WINCH", "IO", "PWR", "SYS",
];
/// Other names of some signals.
const SIGNAL_ALIASES: [(&str, i32); 4] = [("IOT", 6), ("CLD", 17), ("POLL", 29), ("UNUSED", 31)];
/// The numbers of `SIGRTMIN` and `SIGRTMAX`, as `kill -l` lists them.
const REAL_TIME: (i32, i32) = (34, 64);

/// The number of a signal. `name` has no `SIG` in front.
fn signal(name: &str) -> Option<i32> {
    if let Some(index) = SIGNALS.iter().position(|known| *known == name) {
        return i32::try_from(index + 1).ok();
    }
    if let Some((_, number)) = SIGNAL_ALIASES.iter().find(|(known, _)| *known == name) {
        return Some(*number);
    }
    let (first, last) = REAL_TIME;
    let offset = |text: &str, sign: char| match text.strip_prefix(sign) {
        Some(digits) => digits.parse::<u8>().ok().map(i32::from),
        None => text.is_empty().then_some(0),
    };
    let number = match (name.strip_prefix("RTMIN"), name.strip_prefix("RTMAX")) {
        (Some(rest), _) => first + offset(rest, '+')?,
        (_, Some(rest)) => last - offset(rest, '-')?,
        (None, None) => return None,
    };
    (first..=last).contains(&number).then_some(number)
}

/// Reads an exit code, or a signal by its name in any case or as `-N`. Returns `-N` for signal N.
///
/// # Errors
/// The text is not valid.
///
/// ```
/// use leasehold::internal::domain::notation;
/// assert_eq!((notation::end("75"), notation::end("SIGKILL")), (Ok(75), Ok(-9)));
/// ```
pub fn end(text: &str) -> Result<i32, String> {
    let text = text.trim().to_ascii_uppercase();
    if let Some(number) = signal(text.strip_prefix("SIG").unwrap_or(&text)) {
        return Ok(-number);
    }
    let is_valid = |code: &i32| (-REAL_TIME.1..=255).contains(code) && *code != 0;
    text.parse()
        .ok()
        .filter(is_valid)
        .ok_or_else(|| "give an exit code from 1 to 255, or a signal such as SIGKILL or -9".into())
}

/// A number of bytes for people.
///
/// ```
/// use leasehold::internal::domain::notation::size_in_words;
/// assert_eq!([512, 20_480, 3 << 29].map(size_in_words), ["512 B", "20 KiB", "1.5 GiB"]);
/// ```
pub fn size_in_words(bytes: u64) -> String {
    let units = ["B", "KiB", "MiB", "GiB", "TiB"];
    let power = (bytes.max(1).ilog(1024) as usize).min(units.len() - 1);
    let amount = bytes as f64 / 1024_f64.powi(power as i32);
    let decimals = usize::from(power > 0 && amount < 10.0);
    format!("{amount:.decimals$} {}", units[power])
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use jiff::tz::TimeZone;

    use super::*;

    #[test]
    fn lengths_have_two_units_at_the_most() {
        for (seconds, expected) in [
            (0.0, "0 s"),
            (0.25, "250 ms"),
            (59.9, "59 s"),
            (3599.0, "59 min"),
            (3600.0, "1 h"),
            (4320.0, "1 h 12 min"),
            (273_600.0, "3 d 4 h"),
        ] {
            assert_eq!(length_in_words(seconds), expected);
        }
    }

    #[test]
    fn lengths_have_units_or_are_seconds() {
        for (text, millis) in [
            ("30s", 30_000),
            ("5m", 300_000),
            ("1m30s", 90_000),
            ("500ms", 500),
            ("2.5", 2500),
            ("0", 0),
        ] {
            assert_eq!(length(text), Ok(Duration::from_millis(millis)), "{text}");
        }
        for text in ["", "-1", "-5s", "soon", "inf", "NaN", "1 parsec"] {
            assert!(length(text).is_err(), "{text}");
        }
    }

    #[test]
    fn moments_are_times_or_lengths() {
        assert_eq!(moment("1970-01-01T00:01:00Z", 7.0, &TimeZone::UTC), Ok(60.0));
        assert_eq!(moment("1970-01-01T01:00:00+01:00", 7.0, &TimeZone::UTC), Ok(0.0));
        assert_eq!(moment("10m", 7.0, &TimeZone::UTC), Ok(607.0));
        for text in ["", "soon", "-5m"] {
            assert!(
                moment(text, 0.0, &TimeZone::UTC).unwrap_err().contains("2026-12-01T08:00:00Z"),
                "{text}"
            );
        }
    }

    #[test]
    fn bytes_have_units_of_1024() {
        for (text, count) in
            [("1", 1), ("2k", 2048), ("3G", 3 << 30), ("16777215T", 16_777_215 << 40)]
        {
            assert_eq!(bytes(text), Ok(count), "{text}");
        }
        for text in ["", "G", "-1", "1.5", "1Gb/s", "16777216T", "é", "1é"] {
            assert!(bytes(text).is_err(), "{text}");
        }
    }

    #[test]
    fn exit_codes_and_signals_are_read() {
        for (text, stored) in [("75", 75), ("SIGKILL", -9), ("TERM", -15), ("-12", -12)] {
            assert_eq!(end(text), Ok(stored), "{text}");
        }
        for text in ["0", "256", "-65", "SIGNAL", "SIG", "SIG9", "RTMIN+31", "RTMAX+1"] {
            assert!(end(text).is_err(), "{text}");
        }
    }

    /// The list is the output of `kill -l` in bash, with the aliases of signal(7).
    #[test]
    fn every_signal_is_known_by_name() {
        let listed = "1 HUP 2 INT 3 QUIT 4 ILL 5 TRAP 6 ABRT 7 BUS 8 FPE 9 KILL 10 USR1 11 SEGV 12 USR2 13 PIPE \
            14 ALRM 15 TERM 16 STKFLT 17 CHLD 18 CONT 19 STOP 20 TSTP 21 TTIN 22 TTOU 23 URG 24 XCPU 25 XFSZ \
            26 VTALRM 27 PROF 28 WINCH 29 IO 30 PWR 31 SYS 34 RTMIN 35 RTMIN+1 49 RTMIN+15 50 RTMAX-14 \
            63 RTMAX-1 64 RTMAX 6 IOT 17 CLD 29 POLL 31 UNUSED";
        let words: Vec<&str> = listed.split_whitespace().collect();
        for pair in words.chunks(2) {
            let stored = -pair[0].parse::<i32>().unwrap();
            assert_eq!(end(pair[1]), Ok(stored), "{pair:?}");
            assert_eq!(end(&format!("SIG{}", pair[1])), Ok(stored), "{pair:?}");
        }
    }

    #[test]
    fn a_time_of_day_is_local_and_the_next_one() {
        // Midnight in Berlin, one hour ahead of UTC.
        let zone = TimeZone::get("Europe/Berlin").unwrap();
        let now = 1_796_166_000.0;
        for (text, hours) in [
            ("6:00", 6.0),
            ("22:30", 22.5),
            ("00:00", 24.0),
            ("today 6:00", 6.0),
            ("tomorrow 6:00", 30.0),
            ("2026-12-03 06:00", 30.0),
            ("2026-12-03T06:00", 30.0),
        ] {
            assert_eq!(moment(text, now, &zone), Ok(now + hours * 3600.0), "{text}");
        }
    }

    #[test]
    fn a_past_time_is_the_latest_one() {
        // Wednesday, 2 December 2026, 08:00 in Berlin.
        let (now, zone) = (1_796_194_800.0, TimeZone::get("Europe/Berlin").unwrap());
        for (text, hours) in [
            ("12h", 12.0),
            ("2h ago", 2.0),
            ("3600", 1.0),
            ("6am", 2.0),
            ("22:00", 10.0),
            ("today", 8.0),
            ("yesterday", 32.0),
            ("yesterday 6:00", 26.0),
            ("fri 18:00", 110.0),
            ("wed 9:00", 167.0),
            ("30 Nov", 56.0),
            ("2026-12-01T07:00:00Z", 24.0),
        ] {
            assert_eq!(past_moment(text, now, &zone), Ok(now - hours * 3600.0), "{text}");
        }
        for text in ["", "soon", "in 1h", "tomorrow 6:00", "next fri", "2027-01-01"] {
            assert!(past_moment(text, now, &zone).unwrap_err().contains("12h"), "{text}");
        }
    }

    #[test]
    fn lengths_may_have_days() {
        assert_eq!(length("7d").unwrap().as_secs(), 7 * 24 * 3600);
        assert_eq!(length("1d 2h").unwrap().as_secs(), 26 * 3600);
        assert!(length("1mo").is_err(), "months differ");
    }
}
