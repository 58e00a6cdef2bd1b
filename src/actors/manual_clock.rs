//! A clock for a host's tests.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crate::clock::{Clock, SystemClock};

/// A clock that stands still until a test advances it. Its clones show the same time.
///
/// ```
/// use std::time::Duration;
/// use leasehold::actors::ManualClock;
///
/// let clock = ManualClock::new();
/// let start = clock.time();
/// clock.clone().advance(Duration::from_secs(3600));
/// assert_eq!(clock.time(), start + Duration::from_secs(3600));
/// ```
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ManualClock {
    since_epoch: Arc<Mutex<Duration>>,
}

impl ManualClock {
    /// A clock that shows the current second.
    pub fn new() -> ManualClock {
        ManualClock::at(UNIX_EPOCH + Duration::from_secs_f64(SystemClock.now().floor()))
    }

    /// A clock that shows this time. One before 1970 counts as 1970.
    pub fn at(time: SystemTime) -> ManualClock {
        let since_epoch = time.duration_since(UNIX_EPOCH).unwrap_or_default();
        ManualClock { since_epoch: Arc::new(Mutex::new(since_epoch)) }
    }

    /// The time that it shows.
    pub fn time(&self) -> SystemTime {
        UNIX_EPOCH + *self.since_epoch()
    }

    /// Lets time pass. The actors notice that at their next tick.
    pub fn advance(&self, by: Duration) {
        *self.since_epoch() += by;
    }

    fn since_epoch(&self) -> MutexGuard<'_, Duration> {
        self.since_epoch.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Default for ManualClock {
    fn default() -> ManualClock {
        ManualClock::new()
    }
}

impl Clock for ManualClock {
    fn now(&self) -> f64 {
        self.since_epoch().as_secs_f64()
    }
}
