//! The clock of kill deadlines.

use std::time::Duration;

use super::os::since_boot;

/// A time of `CLOCK_BOOTTIME`. This clock runs while the machine sleeps, and nobody can set it. All
/// processes of a machine see the same time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BootTime(u64);

impl BootTime {
    /// The kill deadline of a task whose lease is kept by a lock.
    pub const NEVER: Self = Self(u64::MAX);

    /// The current time.
    pub fn now() -> Self {
        Self(nanos(since_boot()))
    }

    /// The time this many nanoseconds after the machine was started.
    pub const fn from_nanos(nanos: u64) -> Self {
        Self(nanos)
    }

    /// Nanoseconds since the machine was started.
    pub const fn as_nanos(self) -> u64 {
        self.0
    }

    /// Adds a duration. The result is at most the largest possible time.
    ///
    /// ```
    /// use std::time::Duration;
    /// use leasehold::internal::process::BootTime;
    ///
    /// let start = BootTime::from_nanos(5);
    /// assert_eq!(start.saturating_add(Duration::from_nanos(7)).as_nanos(), 12);
    /// assert_eq!(start.saturating_add(Duration::MAX).as_nanos(), u64::MAX);
    /// ```
    pub fn saturating_add(self, later: Duration) -> Self {
        Self(self.0.saturating_add(nanos(later)))
    }

    /// The time since `earlier`, or zero if `earlier` is later.
    pub fn saturating_since(self, earlier: Self) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }
}

/// Returns the nanoseconds of a duration, at most `u64::MAX`.
pub(crate) fn nanos(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}
