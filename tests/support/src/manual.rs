//! A clock and ids that a test controls.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::{Clock, IdSource};

/// A clock that stands still until it is moved.
#[derive(Debug)]
pub struct ManualClock(Mutex<Times>);

#[derive(Debug)]
struct Times {
    wall: f64,
    steady: f64,
}

impl ManualClock {
    /// Creates a clock that shows `now`.
    pub fn at(now: f64) -> ManualClock {
        ManualClock(Mutex::new(Times { wall: now, steady: 0.0 }))
    }

    /// Lets this many seconds pass. The number can be negative.
    pub fn advance(&self, seconds: f64) {
        let mut times = self.times();
        times.wall += seconds;
        times.steady += seconds;
    }

    /// Sets the wall clock forward by this many seconds. No time passes on the steady clock.
    pub fn set(&self, by_seconds: f64) {
        self.times().wall += by_seconds;
    }

    fn times(&self) -> MutexGuard<'_, Times> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Clock for ManualClock {
    fn now(&self) -> f64 {
        self.times().wall
    }

    fn steady(&self) -> f64 {
        self.times().steady
    }
}

/// Ids that count up from one.
#[derive(Debug, Default)]
pub struct CountedIds(AtomicU64);

impl CountedIds {
    fn next(&self) -> u64 {
        self.0.fetch_add(1, Ordering::Relaxed) + 1
    }
}

impl IdSource for CountedIds {
    fn task_id(&self) -> String {
        format!("00000000-0000-4000-8000-{:012x}", self.next())
    }

    fn transition_id(&self) -> String {
        format!("{:032x}", self.next())
    }

    fn incarnation(&self) -> String {
        format!("{:08x}", self.next())
    }

    fn invocation_id(&self) -> String {
        format!("{:012x}", self.next())
    }
}
