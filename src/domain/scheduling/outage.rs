//! Attempts in which the model never answered. They do not count as failures: the task is parked for up to 12 hours.

use serde::{Deserialize, Serialize};

/// The longest delay between two such attempts, in seconds.
const MAX_DELAY: f64 = 900.0;
const MIN_DELAY: f64 = 0.001;
/// The task fails once the outage has lasted this many hours.
pub(crate) const MAX_HOURS: f64 = 12.0;
/// A task parked for longer than this had no worker, probably because its machine was asleep.
const ASLEEP: f64 = 6.0 * 3600.0;
/// Such a machine may need this long to reach the network again.
const AFTER_SLEEP: f64 = 1800.0;
/// A task that is queued for longer has waited for a limit or a slot.
const PROMPT_START: f64 = 60.0;

/// The unanswered attempts of a task in a row.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Outage {
    pub attempts: u32,
    /// How long they and their delays have lasted.
    pub seconds: f64,
    /// How often the task's limits had been opened by hand at the last attempt. A change means that one was closed in between.
    pub openings: i32,
}

/// When a parked task passed each step of its latest attempt, in Unix seconds.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Round {
    /// When it was parked, or else when its limit opened after that.
    pub parked_at: f64,
    pub queued_at: f64,
    pub started_at: f64,
    pub ended_at: f64,
    pub openings: i32,
}

impl Outage {
    pub const FIRST: Outage = Outage { attempts: 1, seconds: 0.0, openings: 0 };

    /// Adds an attempt. Time in the queue does not count, so neither does time behind a closed limit.
    pub fn after(self, round: Round) -> Outage {
        let mut parked = (round.queued_at - round.parked_at).max(0.0);
        let last_chance = MAX_HOURS * 3600.0 - AFTER_SLEEP - self.seconds;
        if round.started_at - round.queued_at > PROMPT_START || round.openings != self.openings {
            // If no worker was running, the task stayed parked while it could not have started anyway.
            parked = parked.min(MAX_DELAY);
        } else if parked > ASLEEP && last_chance > 0.0 {
            parked = parked.min(last_chance);
        }
        let seconds = self.seconds + parked + (round.ended_at - round.started_at).max(0.0);
        Outage { attempts: self.attempts + 1, seconds, openings: round.openings }
    }

    /// The seconds until the next attempt, or `None` to give up. `backoff` is the first delay.
    pub fn delay(self, backoff: f64) -> Option<f64> {
        let is_over = self.seconds >= MAX_HOURS * 3600.0;
        let factor = 2f64.powf(f64::from(self.attempts) - 1.0);
        (!is_over).then(|| (backoff.max(MIN_DELAY) * factor).min(MAX_DELAY))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: f64 = 3600.0;

    /// Counts the attempts until a task fails, if each is woken `late` seconds late and then waits `queued` seconds.
    fn attempts(late: f64, queued: f64, opened: i32) -> u32 {
        let mut outage = Outage::FIRST;
        while let Some(delay) = outage.delay(15.0) {
            let (queued_at, at) = (delay + late, delay + late + queued);
            let openings = outage.openings + opened;
            let round = Round { parked_at: 0.0, queued_at, started_at: at, ended_at: at, openings };
            outage = outage.after(round);
        }
        outage.attempts
    }

    #[test]
    fn a_task_fails_after_twelve_hours_outside_the_queue() {
        assert_eq!(attempts(0.0, 0.0, 0), 54);
        assert_eq!(attempts(0.0, 24.0 * HOUR, 0), 54, "behind a closed limit");
        assert_eq!(attempts(24.0 * HOUR, HOUR, 0), 49, "the same, with a worker only at its end");
        assert_eq!(attempts(24.0 * HOUR, 0.0, 1), 49, "the same without a worker");
        assert_eq!(attempts(24.0 * HOUR, 0.0, 0), 3, "one sleep alone fails no task");
    }

    #[test]
    fn the_delay_doubles_up_to_a_quarter_of_an_hour() {
        let delay =
            |attempts, backoff| Outage { attempts, ..Outage::FIRST }.delay(backoff).unwrap();
        assert_eq!([1, 2, 6, 7, 9999].map(|n| delay(n, 15.0)), [15.0, 30.0, 480.0, 900.0, 900.0]);
        assert_eq!(delay(30, 0.0), 900.0);
    }
}
