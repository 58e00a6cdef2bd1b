//! Schedules: which firing is due, and what happens if the task of the last one has not ended.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::cron::Cron;
use crate::domain::tasks::settings::TaskSettings;
use crate::domain::tasks::task::TaskSpec;
use crate::domain::text::notation::excerpt;

/// The default limit for how late a missed firing may still submit its task, in seconds.
pub const CATCH_UP: f64 = 3600.0;
/// A firing up to this many seconds late was not missed. Workers check the schedules at least this often.
pub(super) const ON_TIME: f64 = 60.0;
/// If the last firing is more than this many seconds in the future, it was stored with a wrong clock.
pub const WRONG_CLOCK: f64 = 86400.0;

/// What a firing does if the task of the last one has not ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Overlap {
    /// It submits nothing.
    Skip,
    /// Its task starts when the last one has ended.
    Queue,
    /// It cancels the last one. Its task starts when that one has ended.
    Replace,
}

impl Overlap {
    /// All rules.
    pub const ALL: [Overlap; 3] = [Overlap::Skip, Overlap::Queue, Overlap::Replace];

    /// The stored word.
    pub fn as_str(self) -> &'static str {
        match self {
            Overlap::Skip => "skip",
            Overlap::Queue => "queue",
            Overlap::Replace => "replace",
        }
    }

    /// Reads the stored word.
    pub fn parse(word: &str) -> Option<Overlap> {
        Overlap::ALL.into_iter().find(|overlap| overlap.as_str() == word)
    }
}

/// The task of a schedule, checked already. The values of its variables and its standard input are stored beside it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ScheduledTask {
    /// The task.
    pub spec: TaskSpec,
    /// Its settings.
    pub settings: TaskSettings,
    /// Its name.
    pub name: String,
    /// Its priority.
    pub priority: i32,
    /// Who added the schedule.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub submitter: Option<String>,
}

/// Why a schedule cannot be added or found. Nothing was written.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum ScheduleRefusal {
    /// Its name is not valid.
    #[error(
        "a schedule cannot have the name {0:?}: give 1 to 100 visible characters without spaces, beginning with a letter or a digit"
    )]
    Name(String),
    /// Its times are not valid.
    #[error("{0}")]
    Times(String),
    /// It would never fire.
    #[error("the schedule would never fire again: give other times")]
    Never,
    /// The task has a time, a name, a key, or another task to wait for.
    #[error(
        "the task of a schedule cannot have a start time, an expiry, a hold, a name, a key or dependencies: leave these out"
    )]
    Task,
    /// The name is taken.
    #[error(
        "the schedule {0} already exists: choose another name, or change it with `leasehold schedule edit {0}`"
    )]
    Exists(String),
    /// The stored task cannot be read.
    #[error("{0}")]
    Unreadable(String),
    /// There is no such schedule.
    #[error("there is no schedule {name:?}: {}", match near {
        Some(near) => format!("did you mean {near}?"),
        None => "see `leasehold schedule list`".into(),
    })]
    Missing {
        /// The name.
        name: String,
        /// A similar name of an existing schedule.
        near: Option<String>,
    },
}

/// When a schedule fires, in the form that people write.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Times {
    cron: Cron,
    zone: TimeZone,
}

/// What a schedule has to do now.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Turn {
    /// The last firing that was due, in Unix seconds.
    pub fired_at: f64,
    /// Whether it is too late for that one.
    pub is_missed: bool,
    /// The next firing.
    pub next_at: f64,
}

impl Times {
    /// Reads a cron expression and the name of a time zone, such as `Europe/Berlin`.
    ///
    /// # Errors
    /// One of them is not valid.
    pub fn parse(cron: &str, zone: &str) -> Result<Times, String> {
        let zone = TimeZone::get(zone.trim()).map_err(|_| match zone {
            "" => {
                "the time zone of this machine has no name: give one, such as Europe/Berlin".into()
            }
            zone => format!(
                "unknown time zone {:?}: give one such as Europe/Berlin or UTC",
                excerpt(zone)
            ),
        })?;
        Ok(Times { cron: Cron::parse(cron)?, zone })
    }

    /// Where the expression probably does not mean what its author thinks.
    pub fn warnings(&self) -> Vec<String> {
        self.cron.warnings()
    }

    /// A time as the clocks there show it.
    pub fn shown(&self, at: f64) -> String {
        let time = timestamp(at).map(|at| at.to_zoned_datetime(self.zone.clone()));
        time.map_or_else(|| at.to_string(), |time| time.strftime("%Y-%m-%d %H:%M %Z").to_string())
    }

    /// The first firing after a moment. Both are in Unix seconds.
    pub fn next(&self, after: f64) -> Option<f64> {
        self.cron.next(timestamp(after)?, &self.zone).map(seconds)
    }

    /// The last firing at or before a moment. Both are in Unix seconds.
    pub(crate) fn latest(&self, until: f64) -> Option<f64> {
        self.cron.latest(timestamp(until)?, &self.zone).map(seconds)
    }

    /// Decides about the firings that were due at `due` and until `now`. Only the last one counts.
    pub fn turn(&self, due: f64, now: f64, catch_up: f64) -> Option<Turn> {
        let fired_at = self.cron.latest(timestamp(now)?, &self.zone).map_or(due, seconds).max(due);
        let is_missed = now - fired_at > catch_up.max(ON_TIME);
        Some(Turn { fired_at, is_missed, next_at: self.next(now.max(fired_at))? })
    }
}

fn timestamp(at: f64) -> Option<Timestamp> {
    Timestamp::from_microsecond((at * 1e6) as i64).ok()
}

fn seconds(at: Timestamp) -> f64 {
    at.as_duration().as_secs_f64()
}

impl ScheduledTask {
    /// Reads a stored task. Its settings get the variables, the name, the priority and the submitter, which are stored apart from them.
    pub(crate) fn read(text: &str, variables: Option<&str>) -> Result<ScheduledTask, String> {
        let unreadable = |_| "its task was written by a later version of leasehold".to_owned();
        let mut task: ScheduledTask = serde_json::from_str(text).map_err(unreadable)?;
        if let Some(variables) = variables {
            task.settings.env = serde_json::from_str(variables).map_err(unreadable)?;
        }
        task.settings.name = Some(task.name.clone());
        task.settings.when.priority = task.priority;
        task.settings.submitter.clone_from(&task.submitter);
        Ok(task)
    }

    /// The environment snapshot in a stored task, also if a later version has written the rest.
    pub(crate) fn snapshot_in(text: &str) -> Option<String> {
        let task: serde_json::Value = serde_json::from_str(text).ok()?;
        task["settings"]["snapshot"].as_str().map(str::to_owned)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_missed_firing_is_made_up_for() {
        const HOUR: f64 = 3600.0;
        let times = Times::parse("0 * * * *", "UTC").unwrap();
        let turn = |now, catch_up| {
            let turn = times.turn(HOUR, now, catch_up).unwrap();
            (turn.fired_at / HOUR, turn.is_missed, turn.next_at / HOUR)
        };
        assert_eq!(turn(HOUR, 0.0), (1.0, false, 2.0));
        assert_eq!(turn(HOUR + 59.0, 0.0), (1.0, false, 2.0), "a little late is not missed");
        assert_eq!(turn(HOUR + 61.0, 0.0), (1.0, true, 2.0));
        assert_eq!(turn(9.5 * HOUR, HOUR), (9.0, false, 10.0), "after a long sleep");
        assert_eq!(turn(9.5 * HOUR, 600.0), (9.0, true, 10.0));
        assert!(Times::parse("0 * * * *", "Berlin").is_err());
    }
}
