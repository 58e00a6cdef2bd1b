//! The column `queued_at`, which orders the queue.
//!
//! lionagi sorts by this column alone, so it encodes three things. A task's *place* is the time of its submission, less a minute for
//! each step of priority. And since lionagi reads only the first 5000 tasks of the queue, those that it cannot run are stored 317
//! years later, or they would hide its own. Our readers merge the two parts.
//!
//! A task that is to run next has a place before the year 2001. The later it was asked for, the earlier that place is.

use crate::domain::tasks::capability::are_ours;

const PRIORITY_SECONDS: f64 = 60.0;
/// All places of tasks that run next are below this, and positive.
const FRONT: f64 = 1e9;

/// A value of `queued_at` as it is stored.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct QueueTime(pub f64);

impl QueueTime {
    /// The offset that is added for tasks that lionagi cannot run.
    pub const OURS: f64 = 1e10;

    /// The priority of a task that runs next.
    pub const NEXT: i32 = i32::MAX;

    /// Encodes a place. The required capabilities decide whether it gets the offset.
    pub fn new(place: f64, needs: &[String]) -> QueueTime {
        QueueTime(if are_ours(needs.iter()) { place + Self::OURS } else { place })
    }

    /// The place, in Unix seconds.
    pub fn place(self) -> f64 {
        if self.0 >= Self::OURS { self.0 - Self::OURS } else { self.0 }
    }

    /// The two ranges of stored values for places up to `last`: without the offset, and with it.
    pub fn up_to(last: f64) -> [(f64, f64); 2] {
        [(f64::MIN, last), (Self::OURS, Self::OURS + last)]
    }

    /// The place of a task that is submitted at this time.
    pub fn place_of(created_at: f64, priority: i32) -> f64 {
        match priority {
            Self::NEXT => FRONT - created_at / 10.0,
            _ => created_at - PRIORITY_SECONDS * f64::from(priority),
        }
    }

    /// The place of one of several tasks that move to the front at once. That with the highest `rank` is first.
    pub fn next(now: f64, rank: usize) -> f64 {
        // The least step that a stored value with the offset keeps.
        Self::place_of(now, Self::NEXT) - rank as f64 * 4e-6
    }

    /// The priority, which is stored nowhere else.
    pub fn priority(self, created_at: f64) -> i32 {
        if self.place() < FRONT && created_at > 1.1 * FRONT {
            return Self::NEXT;
        }
        ((created_at - self.place()) / PRIORITY_SECONDS).round().clamp(-100.0, 100.0) as i32
    }
}
