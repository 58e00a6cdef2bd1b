//! Scheduled times that got no task, and why.

use std::collections::BTreeMap;

use jiff::tz::TimeZone;
use schemars::JsonSchema;
use serde::Serialize;

use super::schedule::{ON_TIME, Times};
use crate::domain::erased::Sort;
use crate::domain::stored_text;
use crate::domain::text::timestamp;

/// The times of one span are counted one by one.
const MAX_COUNTED: usize = 10_000;

/// Why a schedule submitted nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MissedCause {
    /// No worker has looked at the schedule since. The next one may still make up for the latest time.
    Overdue,
    /// No worker was running at the time.
    NoWorker,
    /// Earlier tasks of the schedule had not ended.
    Overlap,
    /// The worker could not submit the task.
    NotSubmitted,
}

/// The runs that one schedule has missed for one cause.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct MissedRuns {
    /// The name of the schedule.
    pub schedule: String,
    /// The cause.
    pub cause: MissedCause,
    /// The reason for the latest run, in words.
    pub reason: String,
    /// How many runs were missed.
    pub count: usize,
    /// Whether counting stopped early, so that `count` is a lower bound.
    pub is_count_partial: bool,
    /// When the latest of them was due.
    #[serde(serialize_with = "timestamp::serialize")]
    #[schemars(with = "String")]
    pub last_at: f64,
}

impl MissedRuns {
    /// Such as `missed its run at 02:00: no worker was running`. `now` is in Unix seconds.
    pub fn in_words(&self, now: f64, zone: &TimeZone) -> String {
        let (at, reason) = (timestamp::in_words(self.last_at, now, zone), &self.reason);
        let at_least = if self.is_count_partial { "at least " } else { "" };
        match self.count {
            1 => format!("missed its run at {at}: {reason}"),
            count => format!("missed {at_least}{count} runs, the last at {at}: {reason}"),
        }
    }
}

/// All times of a schedule from `first_at` to `last_at`, in Unix seconds.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Span {
    pub schedule: String,
    pub first_at: f64,
    pub last_at: f64,
    pub cron: String,
    pub zone: String,
    /// The stored note of the schedule. It is empty for times that no worker has seen yet.
    pub reason: String,
}

impl Span {
    /// The times from `first_at` on that a running worker would have fired by now.
    pub(crate) fn overdue(self, now: f64) -> Option<Span> {
        let until = Some(now - ON_TIME).filter(|until| self.first_at <= *until)?;
        let latest = self.times().and_then(|times| times.latest(until));
        let last_at = latest.map_or(self.first_at, |at| at.max(self.first_at));
        Some(Span { last_at, reason: String::new(), ..self })
    }

    fn times(&self) -> Option<Times> {
        Times::parse(&self.cron, &self.zone).ok()
    }

    fn cause(&self) -> MissedCause {
        match self.reason.as_str() {
            "" => MissedCause::Overdue,
            note if stored_text::is_no_worker(note) => MissedCause::NoWorker,
            note if stored_text::is_overlap(note) => MissedCause::Overlap,
            _ => MissedCause::NotSubmitted,
        }
    }

    fn count_since(&self, since: f64) -> usize {
        let times = (self.first_at < self.last_at).then(|| self.times()).flatten();
        let earlier = |at: &f64| times.as_ref()?.latest(at - 1.0);
        let all = std::iter::successors(Some(self.last_at), earlier);
        all.take_while(|at| *at >= since.max(self.first_at)).take(MAX_COUNTED).count()
    }
}

/// Sums up the times since `since` by schedule and cause. Overdue times count however old they are.
pub(crate) fn summarize(mut spans: Vec<Span>, since: f64) -> Vec<MissedRuns> {
    spans.sort_with(|a, b| b.last_at.total_cmp(&a.last_at));
    let mut sums = BTreeMap::new();
    for span in spans {
        let cause = span.cause();
        let count = span.count_since(if cause == MissedCause::Overdue { f64::MIN } else { since });
        if count > 0 {
            let sum = sums.entry((span.schedule.clone(), cause)).or_insert_with(|| MissedRuns {
                schedule: span.schedule,
                cause,
                reason: match cause {
                    MissedCause::Overdue => "no worker is running".into(),
                    MissedCause::NoWorker => "no worker was running".into(),
                    _ => span.reason,
                },
                count: 0,
                is_count_partial: false,
                last_at: span.last_at,
            });
            sum.count += count;
            sum.is_count_partial |= count == MAX_COUNTED;
        }
    }
    sums.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: f64 = 3600.0;

    fn span(first: f64, last: f64, reason: &str) -> Span {
        Span {
            schedule: "hourly".into(),
            first_at: first * HOUR,
            last_at: last * HOUR,
            cron: "0 * * * *".into(),
            zone: "UTC".into(),
            reason: reason.into(),
        }
    }

    #[test]
    fn only_the_times_of_the_period_count() {
        let spans = vec![
            span(1.0, 6.0, "no worker was running"),
            span(7.0, 7.0, "no worker was running at 07:00"),
            span(2.0, 2.0, "its task was written by a later version of leasehold"),
            span(9.0, 9.0, "the previous task, a, was still running"),
        ];
        let sums = summarize(spans, 4.5 * HOUR);
        let words: Vec<_> =
            sums.iter().map(|sum| sum.in_words(10.0 * HOUR, &TimeZone::UTC)).collect();
        let expected = [
            "missed 3 runs, the last at 07:00: no worker was running",
            "missed its run at 09:00: the previous task, a, was still running",
        ];
        assert_eq!(words, expected);
    }

    #[test]
    fn a_schedule_is_overdue_after_a_minute() {
        assert_eq!(span(1.0, 1.0, "").overdue(HOUR + 59.0), None);
        let overdue = span(1.0, 1.0, "").overdue(3.5 * HOUR).unwrap();
        let sum = summarize(vec![overdue], 3.2 * HOUR).remove(0);
        assert_eq!((sum.cause, sum.count, sum.last_at), (MissedCause::Overdue, 3, 3.0 * HOUR));
    }
}
