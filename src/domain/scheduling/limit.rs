//! Limits: named numbers of slots that tasks share across all workers.
//!
//! A task that uses the limit `claude` requires the capability `limit:claude`. Only leasehold's workers serve such tasks.

/// The beginning of the capability of a limit.
const PREFIX: &str = "limit:";
/// The largest number of limits of one task. This bound and `NAME_CHARS` keep all limits of a task inside the part of the
/// capabilities that the indexes store.
pub const MOST: usize = 8;
const NAME_CHARS: usize = 50;
/// A limit with this time stays closed until somebody opens it: the last second of the year 9999.
pub const UNTIL_OPENED: f64 = 253_402_300_799.0;
/// The longest pause of a parked task, in seconds. A weekly quota is back by then.
pub const LONGEST_PAUSE: f64 = 8.0 * 86400.0;
/// A limit that opened by itself admits one more task each time this many seconds pass. Otherwise all waiting tasks would ask
/// the provider at the same moment.
const STEP: f64 = 5.0;

/// A limit as it is stored.
#[derive(Debug, Clone, PartialEq)]
pub struct Limit {
    /// The name.
    pub name: String,
    /// How many tasks may use it at once. Absent means any number.
    pub slots: Option<i32>,
    /// When it opens by itself, in Unix seconds. A time in the past says when it has opened.
    pub closed_until: Option<f64>,
    /// Why it is closed.
    pub reason: Option<String>,
}

impl Limit {
    /// Whether no task may start.
    pub fn is_closed(&self, now: f64) -> bool {
        self.closed_until.is_some_and(|until| now < until)
    }

    /// Whether it stays closed until somebody opens it.
    pub fn is_closed_for_good(&self) -> bool {
        self.closed_until.is_some_and(|until| until >= UNTIL_OPENED)
    }

    /// How many more tasks may start while this many use it.
    ///
    /// ```
    /// use leasehold::types::Limit;
    /// let mut limit = Limit { name: "claude".into(), slots: Some(3), closed_until: None, reason: None };
    /// assert_eq!((limit.room(1, 100.0), limit.room(4, 100.0)), (2, 0));
    /// limit.closed_until = Some(100.0);
    /// assert_eq!([99.0, 100.0, 105.0, 200.0].map(|now| limit.room(0, now)), [0, 1, 2, 3]);
    /// ```
    pub fn room(&self, running: usize, now: f64) -> usize {
        if self.is_closed(now) {
            return 0;
        }
        let slots = self.slots.map_or(usize::MAX, |slots| usize::try_from(slots).unwrap_or(0));
        let steps = self.closed_until.map_or(usize::MAX, |until| ((now - until) / STEP) as usize);
        slots.min(steps.saturating_add(1)).saturating_sub(running)
    }

    /// When the limit may let more tasks start, if no task ends before.
    pub fn next_change(&self, now: f64) -> Option<f64> {
        let until = self.closed_until.filter(|until| *until < UNTIL_OPENED)?;
        if now < until {
            return Some(until);
        }
        let step = ((now - until) / STEP).floor() + 1.0;
        (step < f64::from(self.slots.unwrap_or(100))).then_some(until + step * STEP)
    }
}

/// The capability of a task that uses a limit.
pub fn token(name: &str) -> String {
    format!("{PREFIX}{name}")
}

/// The limit that a capability stands for.
pub fn of_token(token: &str) -> Option<&str> {
    token.strip_prefix(PREFIX)
}

/// The limits in the stored capabilities of a task. The text may be cut.
///
/// ```
/// use leasehold::internal::domain::limit::used;
/// let needs = r#"["leasehold", "limit:claude", "limit:repo:shop", "gpu", "limit:cu"#;
/// assert_eq!(used(needs).collect::<Vec<_>>(), ["claude", "repo:shop"]);
/// ```
pub fn used(needs: &str) -> impl Iterator<Item = &str> {
    let after_prefix = needs.split("\"limit:").skip(1);
    after_prefix.filter_map(|rest| rest.split_once('"').map(|(name, _)| name))
}

/// Returns what to give instead, if this cannot be the name of a limit.
pub fn name_problem(name: &str) -> Option<&'static str> {
    let fits = |c: char| c.is_ascii_alphanumeric() || "._-:/@+".contains(c);
    let is_name = name.starts_with(|c: char| c.is_ascii_alphanumeric()) && name.chars().all(fits);
    (!is_name || name.len() > NAME_CHARS).then_some(
        "give 1 to 50 letters, digits and characters of ._-:/@+, beginning with a letter or a digit",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limit(slots: Option<i32>, closed_until: Option<f64>) -> Limit {
        Limit { name: "l".into(), slots, closed_until, reason: None }
    }

    #[test]
    fn a_limit_opens_step_by_step_and_says_when() {
        let limit = limit(Some(3), Some(100.0));
        let at = |now| (limit.room(0, now), limit.next_change(now));
        assert_eq!(at(50.0), (0, Some(100.0)));
        assert_eq!(at(100.0), (1, Some(105.0)));
        assert_eq!(at(107.0), (2, Some(110.0)));
        assert_eq!(at(110.0), (3, None));
        assert_eq!(limit.room(2, 110.0), 1);
    }

    #[test]
    fn a_limit_without_slots_only_closes() {
        assert_eq!(limit(None, None).room(1000, 5.0), usize::MAX - 1000);
        let closed = limit(None, Some(UNTIL_OPENED));
        assert_eq!((closed.room(0, 5.0), closed.next_change(5.0)), (0, None));
        assert_eq!(limit(Some(2), Some(f64::NEG_INFINITY)).room(0, 5.0), 2);
    }

    #[test]
    fn names_fit_into_the_indexes() {
        for name in ["claude", "repo:shop", "gpt-5.1", "4", &"a".repeat(50)] {
            assert_eq!(name_problem(name), None, "{name}");
        }
        for name in ["", " ", "a b", "é", "\"", ":x", &"a".repeat(51)] {
            assert!(name_problem(name).is_some(), "{name}");
        }
        let all: usize = (0..MOST).map(|_| token(&"a".repeat(NAME_CHARS)).len() + 4).sum();
        assert!(all + "[\"leasehold:permitted\", ".len() < 600);
    }
}
