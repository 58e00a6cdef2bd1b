//! Decides whether a dead actor is restarted, and when.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// The delay before the first restart.
const FIRST_DELAY: Duration = Duration::from_millis(10);
/// The longest delay before a restart.
const LONGEST_DELAY: Duration = Duration::from_secs(2);

/// The system gives up when more than `deaths` actors die within the time `within`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RestartLimit {
    /// The number of deaths that are allowed.
    pub deaths: usize,
    /// The time in which deaths are counted.
    pub within: Duration,
}

impl Default for RestartLimit {
    /// Five deaths within a minute.
    fn default() -> Self {
        RestartLimit { deaths: 5, within: Duration::from_secs(60) }
    }
}

/// Counts the recent deaths.
#[derive(Debug)]
pub struct RestartBudget {
    limit: RestartLimit,
    deaths: VecDeque<Instant>,
}

impl RestartBudget {
    /// A budget without any deaths yet.
    pub fn new(limit: RestartLimit) -> RestartBudget {
        RestartBudget { limit, deaths: VecDeque::new() }
    }

    /// Counts a death. Returns the delay before the restart, or `None` if the system must give up.
    ///
    /// The delay doubles with each counted death.
    ///
    /// ```
    /// use std::time::{Duration, Instant};
    /// use leasehold::internal::domain::restart::{RestartBudget, RestartLimit};
    /// let limit = RestartLimit { deaths: 1, within: Duration::from_secs(60) };
    /// let mut budget = RestartBudget::new(limit);
    /// let now = Instant::now();
    /// assert!(budget.record(now).is_some());
    /// assert!(budget.record(now).is_none());
    /// ```
    pub fn record(&mut self, now: Instant) -> Option<Duration> {
        let old = |death: &Instant| now.saturating_duration_since(*death) > self.limit.within;
        while self.deaths.front().is_some_and(old) {
            self.deaths.pop_front();
        }
        self.deaths.push_back(now);
        if self.deaths.len() > self.limit.deaths {
            return None;
        }
        let doublings = u32::try_from(self.deaths.len() - 1).unwrap_or(u32::MAX).min(16);
        Some((FIRST_DELAY * 2_u32.pow(doublings)).min(LONGEST_DELAY))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_deaths_do_not_count_and_delays_double() {
        let limit = RestartLimit { deaths: 2, within: Duration::from_secs(60) };
        let mut budget = RestartBudget::new(limit);
        let start = Instant::now();
        assert_eq!(budget.record(start), Some(FIRST_DELAY));
        assert_eq!(budget.record(start), Some(FIRST_DELAY * 2));
        let later = start + Duration::from_secs(61);
        assert_eq!(budget.record(later), Some(FIRST_DELAY));
        assert_eq!(budget.record(later), Some(FIRST_DELAY * 2));
        assert_eq!(budget.record(later), None);
    }
}
