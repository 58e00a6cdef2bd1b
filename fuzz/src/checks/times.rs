//! Durations, times, sizes and exit codes, and the reset times in messages of providers.

use jiff::Timestamp;
use leasehold::internal::agents::end_of_limit;
use leasehold::internal::domain::notation::{bytes, end, length, length_in_words, moment};

const DAY: f64 = 86400.0;

/// What is accepted is in range, and reads back the same after it is printed.
pub fn check(input: &[u8]) {
    let Some((now, zone, text)) = super::situation(input) else { return };
    let now = now.as_duration().as_secs_f64();

    if let Ok(duration) = length(text) {
        let seconds = duration.as_secs_f64();
        // Longer ones exceed the range of a duration with units.
        if seconds < 1e6 * DAY {
            let words = length_in_words(seconds);
            let rounded = length(&words).expect("a printed duration is accepted").as_secs_f64();
            let is_close = rounded <= seconds + 0.001 && rounded >= seconds / 2.0 - 0.001;
            assert!(is_close, "{seconds} s is printed as {words}");
        }
    }
    if let Ok(at) = moment(text, now, &zone) {
        assert!(at.is_finite());
        if let Ok(time) = Timestamp::from_second(at as i64) {
            assert_eq!(moment(&time.to_string(), now, &zone), Ok(at.trunc()));
        }
        if text.len() <= 5 && text.contains(':') {
            assert!(now < at && at <= now + 2.0 * DAY, "a time of day is the next one: {at}");
        }
    }
    if let Ok(count) = bytes(text) {
        assert_eq!(bytes(&count.to_string()), Ok(count));
    }
    if let Ok(code) = end(text) {
        assert_eq!(end(&code.to_string()), Ok(code));
    }
    if let Some(until) = end_of_limit(text, now, &zone) {
        assert!(!until.is_nan(), "the worker clamps the time, which would keep NaN");
    }
}
