//! Quotas: how much of an account's week, and how many dollars a day, the tasks of a limit may use.
//!
//! A reached bound is never stored as a closing. Readers apply it to the [`Limit`], so it cannot replace a closing by the user
//! or the provider, and it ends as soon as the bound is changed.

use schemars::JsonSchema;
use serde::Serialize;

use super::limit::Limit;
use crate::domain::text::timestamp;
use crate::domain::text::words::plural;

/// The period of a spending bound, in seconds.
pub(crate) const DAY: f64 = 86400.0;
/// Resets that are closer than this many seconds belong to the same week.
const SAME_RESET: f64 = 3600.0;

/// A bound that is reached.
pub(crate) struct Hold {
    /// In Unix seconds.
    pub until: f64,
    pub why: String,
    pub advice: String,
}

/// A reading of an account's weekly quota.
#[derive(Debug, Clone, Copy, PartialEq)]
#[non_exhaustive]
pub struct WeeklyUsage {
    /// The used share, in percent.
    pub percent: f64,
    /// When the quota resets, in Unix seconds.
    pub resets_at: f64,
}

impl WeeklyUsage {
    pub(crate) fn new(percent: f64, resets_at: f64) -> Option<WeeklyUsage> {
        // 0.55 × 100 is slightly more than 55.
        let percent = (percent * 100.0).round() / 100.0;
        (percent >= 0.0).then_some(WeeklyUsage { percent: percent.min(100.0), resets_at })
    }
}

/// A change of a limit's bounds. `None` keeps a bound, and `Some(None)` removes it.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
#[non_exhaustive]
pub struct QuotaChange {
    /// See [`Quota::reserve_percent`]. From 1 to 99.
    pub reserve_percent: Option<Option<f64>>,
    /// See [`Quota::spend_usd`]. At least 0.01.
    pub spend_usd: Option<Option<f64>>,
}

/// The bounds of a limit, and its usage.
#[derive(Debug, Clone, Default, PartialEq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Quota {
    /// The name of the limit.
    pub name: String,
    /// No attempt starts while less than this share of the weekly quota is left.
    pub reserve_percent: Option<f64>,
    /// No attempt starts while those of the last 24 hours have cost this many dollars.
    pub spend_usd: Option<f64>,
    /// The used share of the weekly quota. Absent if it is unknown.
    pub used_percent: Option<f64>,
    /// When the weekly quota resets.
    #[serde(serialize_with = "timestamp::serialize_option")]
    #[schemars(with = "Option<String>")]
    pub resets_at: Option<f64>,
    /// When a worker read the used share.
    #[serde(serialize_with = "timestamp::serialize_option")]
    #[schemars(with = "Option<String>")]
    pub read_at: Option<f64>,
    /// The cost of the attempts that ended in the last 24 hours. Absent without `spend_usd`.
    pub spent_usd: Option<f64>,
    /// How many of those attempts reported tokens but no price.
    pub unpriced_attempts: usize,
    /// When enough of that cost is older than 24 hours, if the bound is reached.
    #[serde(skip)]
    pub(crate) spent_until: Option<f64>,
}

impl Quota {
    /// Forgets the reading if its week is over.
    pub(crate) fn at(self, now: f64) -> Quota {
        match self.resets_at.is_some_and(|at| now < at) {
            true => self,
            false => Quota { used_percent: None, resets_at: None, read_at: None, ..self },
        }
    }

    /// Adds up the attempts of the last 24 hours. Each has its end and its price, and the newest comes first.
    pub(crate) fn count(&mut self, attempts: impl Iterator<Item = (f64, Option<f64>)>) {
        let Some(bound) = self.spend_usd else { return };
        let mut spent = 0.0;
        for (ended_at, usd) in attempts {
            self.unpriced_attempts += usize::from(usd.is_none());
            spent = ((spent + usd.unwrap_or(0.0)) * 1e9).round() / 1e9;
            if spent >= bound {
                self.spent_until.get_or_insert(ended_at + DAY);
            }
        }
        self.spent_usd = Some(spent);
    }

    /// Whether a reading by an attempt that began at `started_at` is newer than the stored one.
    ///
    /// Agents may print a reading long after the provider sent it, so concurrent readings are ordered by their values. Only an
    /// attempt that began later can lower the usage, as after a change of the plan.
    pub(crate) fn is_older_than(&self, usage: WeeklyUsage, started_at: f64) -> bool {
        let later = usage.resets_at - self.resets_at.unwrap_or(0.0);
        self.read_at.is_none_or(|at| at < started_at)
            || later > SAME_RESET
            || later >= -SAME_RESET && Some(usage.percent) > self.used_percent
    }

    /// Whether the limit has a reserve or a spending bound.
    pub fn is_bounded(&self) -> bool {
        self.reserve_percent.or(self.spend_usd).is_some()
    }

    /// Whether attempts run one at a time, because the limit has a reserve and its usage is unknown.
    pub(crate) fn is_probing(&self) -> bool {
        self.reserve_percent.is_some() && self.used_percent.is_none()
    }

    /// Until when the bounds let no attempt start, in Unix seconds, and why.
    pub fn hold(&self) -> Option<(f64, String)> {
        self.reached().map(|Hold { until, why, advice }| (until, format!("{why}; {advice}")))
    }

    pub(crate) fn reached(&self) -> Option<Hold> {
        let reserve = || {
            let (used, reserve) = self.used_percent.zip(self.reserve_percent)?;
            let why = format!("{used}% of the week used, and {reserve}% is reserved");
            (used + reserve > 100.0).then_some((self.resets_at?, why, "--reserve none"))
        };
        let spend = || Some((self.spent_until?, self.spending_in_words()?, "--spend none"));
        let (times, whys, flags): (Vec<_>, Vec<_>, Vec<_>) =
            reserve().into_iter().chain(spend()).collect();
        let advice =
            format!("to continue now run `leasehold limit set {} {}`", self.name, flags.join(" "));
        Some(Hold { until: times.into_iter().reduce(f64::max)?, why: whys.join(", "), advice })
    }

    /// Closes the limit while a bound is reached, unless it is closed for longer.
    pub(crate) fn close(&self, limit: &mut Limit) {
        if let Some((until, why)) =
            self.hold().filter(|(until, _)| Some(*until) > limit.closed_until)
        {
            (limit.closed_until, limit.reason) = (Some(until), Some(why));
        }
    }

    /// Changes the limit to what a claim must obey.
    pub(crate) fn restrict(&self, limit: &mut Limit) {
        self.close(limit);
        if self.is_probing() {
            limit.slots = Some(limit.slots.map_or(1, |slots| slots.min(1)));
        }
    }

    fn spending_in_words(&self) -> Option<String> {
        let at_least = if self.unpriced_attempts > 0 { "at least " } else { "" };
        Some(format!("{at_least}${:.2} of ${:.2} spent in 24 h", self.spent_usd?, self.spend_usd?))
    }

    /// The usage, such as `61% of the week used`.
    pub fn in_words(&self) -> String {
        let week = self.used_percent.map(|used| format!("{used}% of the week used"));
        let week = week.or_else(|| self.is_probing().then(|| "weekly usage unknown".into()));
        week.into_iter().chain(self.spending_in_words()).collect::<Vec<_>>().join(", ")
    }

    /// The caveats of the bounds, for a limit with this many slots.
    pub fn caveats(&self, slots: Option<i32>) -> Vec<String> {
        let tasks = slots.map_or("any number of running tasks".into(), |slots| {
            plural(slots.unsigned_abs(), "running task")
        });
        let unpriced = plural(self.unpriced_attempts, "attempt");
        let caveats = [
            (self.is_probing(), "one task runs at a time until an agent reports the weekly usage; with an API key, none does".into()),
            (self.is_bounded(), format!("usage can overshoot by the whole attempt of {tasks}")),
            (self.spend_usd.is_some(), "a subscription's dollars are notional: what the API would have charged".into()),
            (self.unpriced_attempts > 0, format!("the spending omits {unpriced} whose agent reported no price")),
        ];
        caveats.into_iter().filter_map(|(applies, caveat)| applies.then_some(caveat)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reserving(used: f64) -> Quota {
        let (used_percent, resets_at, read_at) = (Some(used), Some(DAY), Some(100.0));
        Quota { reserve_percent: Some(20.0), used_percent, resets_at, read_at, ..Quota::default() }
    }

    fn restricted(quota: &Quota, closed_until: Option<f64>) -> Limit {
        let mut limit = Limit { name: String::new(), slots: Some(3), closed_until, reason: None };
        quota.restrict(&mut limit);
        limit
    }

    #[test]
    fn a_reserve_holds_until_the_reset_and_then_admits_one_attempt() {
        let room = |used, now| restricted(&reserving(used).at(now), None).room(0, now);
        assert_eq!([room(80.0, 0.0), room(80.5, DAY - 1.0), room(80.5, DAY)], [3, 0, 1]);
        assert_eq!(restricted(&reserving(90.0), Some(2.0 * DAY)).closed_until, Some(2.0 * DAY));
    }

    #[test]
    fn spending_holds_until_enough_of_it_is_a_day_old() {
        let until = |bound| {
            let mut quota = Quota { spend_usd: Some(bound), ..Quota::default() };
            quota.count(
                [(4.0, None), (3.0, Some(0.7)), (2.0, Some(0.1)), (1.0, Some(1.0))].into_iter(),
            );
            assert!(quota.in_words().starts_with("at least $1.80 of"));
            quota.hold().map(|(until, _)| until - DAY)
        };
        assert_eq!([0.5, 0.8, 1.8, 1.81].map(until), [Some(3.0), Some(2.0), Some(1.0), None]);
    }

    #[test]
    fn only_a_later_week_or_a_later_attempt_lowers_the_usage() {
        for (percent, resets_at, started_at, is_newer) in [
            (40.0, DAY + 1.0, 50.0, false),
            (70.0, DAY - 1.0, 50.0, true),
            (99.0, 1.0, 50.0, false),
            (1.0, 8.0 * DAY, 50.0, true),
            (30.0, DAY, 150.0, true),
        ] {
            let usage = WeeklyUsage { percent, resets_at };
            assert_eq!(reserving(60.0).is_older_than(usage, started_at), is_newer, "{usage:?}");
        }
    }
}
