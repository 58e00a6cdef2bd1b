//! Decides whether a failed task is retried, and when.

use serde::{Deserialize, Serialize};

use crate::domain::tasks::reason::Reason;
use crate::domain::text::json::{Map, Value};

/// When a failed task is retried. Lost leases and shutdowns of the worker do not count as failures.
///
/// ```
/// use leasehold::RetryPolicy;
/// let policy = RetryPolicy { max_failures: 3, base: 2.0, ..RetryPolicy::default() };
/// assert_eq!(policy.retry_pause(1, 75, 0.5), Some(1.0), "half of two seconds");
/// assert_eq!(policy.retry_pause(2, 75, 0.5), Some(2.0));
/// assert_eq!(policy.retry_pause(3, 75, 0.5), None);
/// ```
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RetryPolicy {
    /// Give up after this many failures. With 1 the task is never retried.
    pub max_failures: u32,
    /// The longest pause after the first failure, in seconds. It doubles with each failure.
    pub base: f64,
    /// The longest pause of all, in seconds.
    pub cap: f64,
    /// Retry only after these exit codes, with `-N` for signal N. Empty means all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub only: Vec<i32>,
    /// Never retry after these exit codes.
    #[serde(rename = "final", skip_serializing_if = "Vec::is_empty")]
    pub never: Vec<i32>,
}

impl Default for RetryPolicy {
    fn default() -> RetryPolicy {
        RetryPolicy { max_failures: 1, base: 1.0, cap: 300.0, only: Vec::new(), never: Vec::new() }
    }
}

const MOST_FAILURES: u32 = 1000;

impl RetryPolicy {
    /// The first setting that is not valid, its value, and what is allowed.
    pub(crate) fn problem(&self) -> Option<(&'static str, String, &'static str)> {
        if !(1..=MOST_FAILURES).contains(&self.max_failures) {
            let rule = "give a number from 1 to 1000";
            return Some(("max_failures", self.max_failures.to_string(), rule));
        }
        for (setting, length) in [("backoff", self.base), ("backoff_cap", self.cap)] {
            if !(length.is_finite() && length >= 0.0) {
                return Some((setting, format!("{length} s"), "give a duration"));
            }
        }
        let all = self.only.iter().chain(&self.never);
        let code = all.copied().find(|code| *code == 0 || !(-64..=255).contains(code))?;
        Some((
            "an exit status to retry on",
            code.to_string(),
            "give an exit code from 1 to 255, or a signal",
        ))
    }

    pub(crate) fn retries_after(&self, exit_code: i32) -> bool {
        (self.only.is_empty() || self.only.contains(&exit_code)) && !self.never.contains(&exit_code)
    }

    /// The pause in seconds before the next attempt, or `None` to give up.
    ///
    /// `exit_code` is that of the last failure. `fraction` is a random number from 0 to 1 by which the pause is multiplied,
    /// so that tasks that failed together are not retried together.
    pub fn retry_pause(&self, failures: u32, exit_code: i32, fraction: f64) -> Option<f64> {
        if failures >= self.max_failures || !self.retries_after(exit_code) {
            return None;
        }
        let doublings = i32::try_from(failures.saturating_sub(1)).unwrap_or(i32::MAX);
        let pause = (self.base * 2f64.powi(doublings)).min(self.cap);
        Some(pause * fraction.clamp(0.0, 1.0))
    }
}

/// The kind of the evidence that has an [`Excuse`].
const EXCUSE: &str = "leasehold_excuse";
/// Failures are excused only while a task has had at most this many uncounted attempts, so that a broken task ends.
const MAX_UNCOUNTED: i32 = 8;

/// Which failures of a task were caused by the device or host that it ran on.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Excuse {
    /// Whether the one that just happened was.
    pub is_excused: bool,
    /// How many earlier ones were counted on resources that are now set aside.
    pub refunded: u32,
}

impl Excuse {
    /// Adds it to the evidence of a failure on a resource, such as `GPU 2`.
    pub fn attach_to(self, reason: &mut Reason, resource: &str) {
        if self != Excuse::default() {
            let mut evidence = Map::from([
                ("kind".into(), Value::String(EXCUSE.into())),
                ("refunded".into(), serde_json::Value::from(self.refunded).into()),
            ]);
            evidence
                .extend(self.is_excused.then(|| ("blamed".into(), Value::String(resource.into()))));
            reason.evidence_refs.push(evidence);
        }
    }

    /// Reads the excuse of a failure, and the resource that is blamed for it.
    pub fn of(reason: &Reason) -> (Excuse, Option<&str>) {
        let is_excuse = |it: &&Map| it.get("kind").and_then(Value::as_str) == Some(EXCUSE);
        let field = |name: &str| reason.evidence_refs.iter().find(is_excuse)?.get(name);
        let blamed = field("blamed").and_then(Value::as_str);
        let refunded = field("refunded").and_then(Value::as_number).unwrap_or(0);
        (Excuse { is_excused: blamed.is_some(), refunded }, blamed)
    }

    /// The part of it that applies to the attempt with this number, after so many counted `failures`.
    pub fn within(self, policy: &RetryPolicy, attempt: i32, failures: i32) -> Excuse {
        let applies = policy.max_failures > 1 && attempt - failures <= MAX_UNCOUNTED;
        if applies { self } else { Excuse::default() }
    }

    /// The number of counted failures, including the one that just happened.
    pub fn count(self, before: i32) -> i32 {
        before
            .saturating_sub_unsigned(self.refunded)
            .max(0)
            .saturating_add((!self.is_excused).into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn excuses_need_retries_and_run_out() {
        let attempts = |max_failures, excuse: Excuse| {
            let (policy, mut failures) =
                (RetryPolicy { max_failures, ..RetryPolicy::default() }, 0);
            (1..100).find(|attempt| {
                failures = excuse.within(&policy, *attempt, failures).count(failures);
                policy.retry_pause(failures.unsigned_abs(), 1, 0.0).is_none()
            })
        };
        let always = Excuse { is_excused: true, refunded: 1 };
        assert_eq!(attempts(3, Excuse::default()), Some(3));
        assert_eq!([1, 3].map(|max| attempts(max, always)), [Some(1), Some(3 + MAX_UNCOUNTED)]);
    }

    #[test]
    fn the_pause_doubles_up_to_its_cap() {
        let policy =
            RetryPolicy { max_failures: 1000, base: 1.0, cap: 10.0, ..RetryPolicy::default() };
        let pauses: Vec<_> = [1, 2, 3, 4, 5, 999]
            .map(|failures| policy.retry_pause(failures, 1, 1.0).unwrap())
            .into();
        assert_eq!(pauses, [1.0, 2.0, 4.0, 8.0, 10.0, 10.0]);
        assert_eq!(policy.retry_pause(3, 1, 0.0), Some(0.0));
        let without = RetryPolicy { base: 0.0, ..policy };
        assert_eq!(without.retry_pause(999, 1, 1.0), Some(0.0));
    }

    #[test]
    fn exit_codes_and_signals_select_what_is_retried() {
        let only = RetryPolicy { max_failures: 9, only: vec![75, -9], ..RetryPolicy::default() };
        let never = RetryPolicy { max_failures: 9, never: vec![2, -6], ..RetryPolicy::default() };
        let tried = |policy: &RetryPolicy, code| policy.retry_pause(1, code, 1.0).is_some();
        assert_eq!([75, -9, 1, -15].map(|code| tried(&only, code)), [true, true, false, false]);
        assert_eq!([75, -9, 2, -6].map(|code| tried(&never, code)), [true, true, false, false]);
        assert!(!tried(&RetryPolicy::default(), 1), "the default never tries again");
    }

    #[test]
    fn invalid_policies_are_refused() {
        let bad = [
            RetryPolicy { max_failures: 0, ..RetryPolicy::default() },
            RetryPolicy { max_failures: 1001, ..RetryPolicy::default() },
            RetryPolicy { base: f64::NAN, ..RetryPolicy::default() },
            RetryPolicy { cap: -1.0, ..RetryPolicy::default() },
            RetryPolicy { only: vec![0], ..RetryPolicy::default() },
            RetryPolicy { never: vec![256], ..RetryPolicy::default() },
            RetryPolicy { never: vec![-65], ..RetryPolicy::default() },
        ];
        assert!(bad.iter().all(|policy| policy.problem().is_some()));
        assert_eq!(RetryPolicy::default().problem(), None);
    }
}
