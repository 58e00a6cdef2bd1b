//! Lets a test lengthen the short times that it would otherwise have to race on a busy machine.

use std::sync::LazyLock;
use std::time::Duration;

/// The variable with the factor. It is no setting for users, and any commit may change it.
pub(crate) const VARIABLE: &str = "_LEASEHOLD_STRETCH";

static FACTOR: LazyLock<u16> =
    LazyLock::new(|| std::env::var(VARIABLE).ok().and_then(|text| text.parse().ok()).unwrap_or(1));

/// This time, multiplied by the factor of the test.
pub fn stretched(time: Duration) -> Duration {
    time * u32::from(*FACTOR)
}

/// As [`stretched`], for a time in nanoseconds.
pub(crate) fn stretched_nanos(time: u64) -> u64 {
    time * u64::from(*FACTOR)
}
