//! Quotas: how much of an account's week, and how many dollars a day, the tasks of a limit may use.
//!
//! A reached bound is never stored as a closing. Readers apply it to the [`Limit`], so it cannot replace a closing by the user
//! or the provider, and it ends as soon as the bound is changed.

use schemars::JsonSchema;
use serde::Serialize;

use super::limit::{Limit, UNTIL_OPENED};
use super::model_limit::is_model_limit;
use super::payer::Payer;
use super::standing::Standing;
use crate::domain::text::timestamp;
use crate::domain::text::words::plural;

/// The period of a spending bound, in seconds.
pub(crate) const DAY: f64 = 86400.0;
/// Resets that are closer than this many seconds belong to the same week.
const SAME_RESET: f64 = 3600.0;

/// A bound that is reached.
pub(crate) struct Hold {
    /// In Unix seconds, or [`UNTIL_OPENED`].
    pub until: f64,
    pub why: String,
    pub advice: String,
}

impl Hold {
    fn in_words(&self) -> String {
        format!("{}; {}", self.why, self.advice)
    }
}

/// The first of these limits that refuses billed attempts.
pub(crate) fn refusing_bills<'a>(
    quotas: &[Quota],
    mut limits: impl Iterator<Item = &'a str>,
) -> Option<&'a str> {
    limits.find(|name| quotas.iter().any(|quota| quota.name == *name && quota.refuses_bills()))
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
    /// Who would be billed for the next attempt, as reported by an earlier one.
    pub billed_to: Option<Payer>,
    /// When extra usage ends.
    #[serde(serialize_with = "timestamp::serialize_option")]
    #[schemars(with = "Option<String>")]
    pub billed_until: Option<f64>,
    /// When enough of `spent_usd` is older than 24 hours, if the bound is reached.
    #[serde(skip)]
    pub(crate) spent_until: Option<f64>,
}

impl Quota {
    /// Forgets the readings whose period is over.
    pub(crate) fn at(mut self, now: f64) -> Quota {
        if self.resets_at.is_none_or(|at| at <= now) {
            (self.used_percent, self.resets_at, self.read_at) = (None, None, None);
        }
        if self.billed_until.is_some_and(|until| until <= now) {
            (self.billed_to, self.billed_until) = (None, None);
        }
        self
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
        self.has_own_reserve() && self.used_percent.is_none()
    }

    /// Whether billed attempts are refused. A reserve without a spending bound would leave their cost unlimited.
    pub(crate) fn refuses_bills(&self) -> bool {
        self.has_own_reserve() && self.spend_usd.is_none()
    }

    /// The limit of a model only mirrors the reserve of its account, whose limit deals with bills and unknown usage.
    fn has_own_reserve(&self) -> bool {
        self.reserve_percent.is_some() && !is_model_limit(&self.name)
    }

    /// If a bound is reached, returns when attempts can start again, in Unix seconds, and the reason. If that time is unknown,
    /// it is the end of the year 9999.
    pub fn hold(&self) -> Option<(f64, String)> {
        self.reached(Standing::default()).map(|hold| (hold.until, hold.in_words()))
    }

    pub(crate) fn reached(&self, standing: Standing) -> Option<Hold> {
        let reserve = || {
            let (used, reserve) = self.used_percent.zip(self.reserve_percent)?;
            let why = format!("{used}% of the week used, and {reserve}% is reserved");
            let is_reached = used + reserve > 100.0 && !standing.uses_reserve;
            is_reached.then_some((self.resets_at?, why, "--reserve none"))
        };
        let billed_to = self.billed_to.filter(|_| self.refuses_bills());
        let bill = billed_to.map(|payer| {
            let why = format!("further attempts would be {} without a bound", payer.in_words());
            (self.billed_until.unwrap_or(UNTIL_OPENED), why, "--reserve none")
        });
        let spend = || Some((self.spent_until?, self.spending_in_words()?, "--spend none"));
        let (times, whys, mut flags): (Vec<_>, Vec<_>, Vec<_>) =
            reserve().into_iter().chain(bill).chain(spend()).collect();
        let until = times.into_iter().reduce(f64::max).filter(|_| !standing.is_check_only)?;
        flags.dedup();
        let name = &self.name;
        let mut advice =
            format!("to continue now run `leasehold limit set {name} {}`", flags.join(" "));
        if billed_to.is_some() {
            advice += ", or set --spend if the agent reports prices";
        }
        if until >= UNTIL_OPENED {
            advice +=
                &format!("; after a switch to a subscription, run `leasehold limit open {name}`");
        }
        Some(Hold { until, why: whys.join(", "), advice })
    }

    /// Whether the task is held because its own key or settings would be billed.
    pub(crate) fn refuses(&self, standing: Standing) -> bool {
        standing.is_billed && !standing.is_check_only && self.refuses_bills()
    }

    /// When tasks with this standing can start again, in Unix seconds.
    pub(crate) fn held_until(&self, standing: Standing) -> Option<f64> {
        match self.refuses(standing) {
            true => Some(UNTIL_OPENED),
            false => self.reached(standing).map(|hold| hold.until),
        }
    }

    /// Closes the limit if a bound is reached, and returns that hold. Does nothing if the limit is already closed for longer.
    pub(crate) fn close(&self, limit: &mut Limit, standing: Standing) -> Option<Hold> {
        let hold = self.reached(standing).filter(|hold| Some(hold.until) > limit.closed_until)?;
        (limit.closed_until, limit.reason) = (Some(hold.until), Some(hold.in_words()));
        Some(hold)
    }

    /// Whether such tasks run one at a time because the weekly usage is unknown.
    pub(crate) fn takes_turns(&self, standing: Standing) -> bool {
        self.is_probing() && !standing.uses_reserve && !standing.is_check_only
    }

    /// How many more tasks of this standing may start while `used` are running.
    pub(crate) fn room(&self, standing: Standing, used: usize, now: f64) -> usize {
        if self.held_until(standing).is_some_and(|until| now < until) {
            return 0;
        }
        if self.takes_turns(standing) { usize::from(used == 0) } else { usize::MAX }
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
        if is_model_limit(&self.name) {
            return Vec::new();
        }
        let tasks = slots.map_or("any number of running tasks".into(), |slots| {
            plural(slots.unsigned_abs(), "running task")
        });
        let unpriced = plural(self.unpriced_attempts, "attempt");
        let caveats = [
            (self.is_probing(), "one task runs at a time until an agent reports the weekly usage".into()),
            (self.refuses_bills(), "nothing starts that is known to be billed, as with an API key or extra usage".into()),
            (self.is_bounded(), format!("usage can overshoot by the whole attempt of {tasks}")),
            (self.spend_usd.is_some(), "the spending counts all reported dollars, also the notional ones of a subscription".into()),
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

    #[test]
    fn a_reserve_holds_until_the_reset_and_then_admits_one_attempt() {
        let room = |used, now| reserving(used).at(now).room(Standing::default(), 0, now).min(3);
        assert_eq!([room(80.0, 0.0), room(80.5, DAY - 1.0), room(80.5, DAY)], [3, 0, 1]);
        let closed_until = Some(2.0 * DAY);
        let mut limit = Limit { name: String::new(), slots: None, closed_until, reason: None };
        reserving(90.0).close(&mut limit, Standing::default());
        assert_eq!(limit.closed_until, closed_until);
    }

    #[test]
    fn each_standing_passes_only_its_own_bounds() {
        let ordinary = Standing::default();
        let standings = [
            ordinary,
            Standing { is_billed: true, ..ordinary },
            Standing { uses_reserve: true, ..ordinary },
            Standing { is_check_only: true, ..ordinary },
        ];
        let extra =
            Quota { billed_to: Some(Payer::ExtraUsage), billed_until: Some(9.0), ..reserving(1.0) };
        let spent = Quota { spend_usd: Some(1.0), spent_usd: Some(2.0), ..reserving(1.0) };
        for (quota, starts) in [
            (reserving(1.0), [true, false, true, true]),
            (reserving(90.0), [false, false, true, true]),
            (extra.clone(), [false, false, false, true]),
            (extra.clone().at(9.0), [true, false, true, true]),
            (Quota { spend_usd: Some(1.0), ..extra }, [true; 4]),
            (Quota { spent_until: Some(9.0), ..spent }, [false, false, false, true]),
        ] {
            assert_eq!(standings.map(|it| quota.room(it, 0, 0.0) > 0), starts, "{quota:?}");
        }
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
