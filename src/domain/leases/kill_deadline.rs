//! The kill deadline: when a guardian starts to kill a task whose lease was not renewed.
//!
//! The deadline counts from *before* the claim or renewal was sent. So the task is dead before the lease expires in the
//! store, and another worker can start it safely.

use std::time::Duration;

/// A thousand years, in seconds. Clocks cannot count much further.
const MAX_REACH: f64 = 3.2e10;

/// The durations that a worker derives from the TTL of a lease.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct LeaseTimes {
    /// How long a claim or a renewal is valid, in seconds.
    pub ttl: f64,
    /// The time between SIGTERM and SIGKILL, in seconds.
    pub grace: f64,
    /// Reserve for clock differences and for the kill itself, in seconds.
    pub margin: f64,
}

impl LeaseTimes {
    /// Derives the durations for a lease of `ttl` seconds.
    ///
    /// ```
    /// use leasehold::internal::domain::kill_deadline::LeaseTimes;
    /// let times = LeaseTimes::of(300.0);
    /// assert_eq!((times.grace, times.margin), (10.0, 2.0));
    /// ```
    pub fn of(ttl: f64) -> LeaseTimes {
        LeaseTimes {
            ttl,
            grace: (ttl / 10.0).clamp(0.5, 10.0),
            margin: (ttl / 20.0).clamp(0.25, 2.0),
        }
    }

    /// The time between two renewals, in seconds.
    pub fn renewal(&self) -> f64 {
        self.ttl / 3.0
    }

    /// The time from sending a claim or renewal to its kill deadline, in seconds. Not positive if the TTL is too short.
    pub fn seconds_to_deadline(&self) -> f64 {
        self.ttl - self.grace - self.margin
    }

    /// Whether the latest possible renewal still reaches the database before the kill deadline.
    pub fn leave_room(&self) -> bool {
        let database_wait = (self.ttl / 6.0).min(5.0);
        self.renewal() + database_wait < self.seconds_to_deadline()
    }

    /// Like [`LeaseTimes::seconds_to_deadline`], as a [`Duration`].
    pub fn time_to_deadline(&self) -> Duration {
        Duration::from_secs_f64(self.seconds_to_deadline().clamp(0.0, MAX_REACH))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kill_deadline_of_an_endless_lease_fits_a_clock() {
        let now = std::time::Instant::now();
        assert!(now.checked_add(LeaseTimes::of(1e19).time_to_deadline()).is_some());
    }

    #[test]
    fn a_lease_of_five_seconds_is_long_enough() {
        for ttl in [5.0, 10.0, 30.0, 300.0, 86_400.0] {
            assert!(LeaseTimes::of(ttl).leave_room(), "{ttl}");
        }
        for ttl in [0.5, 1.0] {
            assert!(!LeaseTimes::of(ttl).leave_room(), "{ttl}");
        }
    }
}
