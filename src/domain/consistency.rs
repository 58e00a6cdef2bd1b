//! The consistency check: whether the stored data of a task and its notification fit together.

mod notification;
mod steps;

use std::collections::HashSet;

pub use notification::{NotificationEntry, notification_faults};
pub use steps::StepEntry;
use steps::steps_fault;

use crate::domain::leases::lease::DEFAULT_MAX_LOST_LEASES;
use crate::domain::tasks::status::Status;

/// A task and its history, as stored.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Entry {
    /// The status.
    pub status: String,
    /// Whether a schedule created the task. Such a task may start with any status.
    pub is_scheduled: bool,
    /// The worker that holds the lease.
    pub owner: Option<String>,
    /// When the lease expires.
    pub lease_expires_at: Option<f64>,
    /// The current attempt.
    pub attempt: i32,
    /// When the task ended.
    pub ended_at: Option<f64>,
    /// How many leases of the task have expired.
    pub expiries: i32,
    /// Whether the store knows when the task returns to the queue.
    pub wakes: bool,
    /// The attempts whose end is stored.
    pub attempts: Vec<i32>,
    /// The transitions, as old and new status, in any order.
    pub history: Vec<(Option<String>, String)>,
    /// The events in the order of the feed. The oldest ones may be missing.
    pub events: Vec<Happened>,
    /// The stored answers to requests with an idempotency key.
    pub answers: Vec<Answer>,
    /// The steps of a workflow, by number.
    pub steps: Vec<StepEntry>,
}

/// The content of an event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Happened {
    /// The task was inserted with this status.
    Inserted(String),
    /// The transition with this index in the history.
    Changed(usize),
    /// A transition that is not in the history of the task.
    Unknown,
}

/// The stored answer to a request with an idempotency key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer {
    /// The key.
    pub key: String,
    /// The index of the transition in the history. `None` if the history does not have it.
    pub transition: Option<usize>,
    /// The old and the new status.
    pub change: (String, String),
}

impl Answer {
    fn fault(&self, history: &[(Option<String>, String)]) -> Option<String> {
        let Answer { key, transition, change: (from, to) } = self;
        let stored = transition.and_then(|index| history.get(index));
        let is_stored = stored.is_some_and(|stored| *stored == (Some(from.clone()), to.clone()));
        (!is_stored).then(|| {
            format!("idempotency key {key:?} belongs to a transition {from} -> {to}, which is not in the history")
        })
    }
}

/// A contradiction in the stored data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fault {
    /// The name of the failed check.
    pub check: &'static str,
    /// A description of the fault.
    pub what: String,
}

/// Finds all faults of a task. `max_expiries` is how many expired leases end a task.
///
/// ```
/// use leasehold::internal::domain::consistency::{Entry, faults};
/// let mut task = Entry { status: "running".into(), ..Entry::default() };
/// assert_eq!(faults(&task, 3).iter().map(|fault| fault.check).collect::<Vec<_>>(), ["path", "lease"]);
/// ```
pub fn faults(task: &Entry, max_expiries: i32) -> Vec<Fault> {
    let Some(status) = Status::parse(&task.status) else {
        let what = format!("its status {:?} is unknown", task.status);
        return vec![Fault { check: "status", what }];
    };
    // lionagi's scheduler keeps a history by its own rules, which begins with the creation of the row.
    if task.is_scheduled && task.history.iter().any(|(from, _)| from.is_none()) {
        return Vec::new();
    }
    let mut found = Vec::new();
    let fault = |check, what| Fault { check, what };
    for (from, to) in &task.history {
        let from = from.as_deref().unwrap_or("nothing");
        let change = Status::parse(from).zip(Status::parse(to));
        if !change.is_some_and(|(from, to)| from.may_become(to)) {
            let what =
                format!("its history has the transition {from} -> {to}, which is not allowed");
            found.push(fault("edge", what));
        }
    }
    found.extend(path_fault(task, status).map(|what| fault("path", what)));
    found.extend(feed_fault(task).map(|what| fault("feed", what)));
    let answers = task.answers.iter().filter_map(|answer| answer.fault(&task.history));
    found.extend(answers.map(|what| fault("answer", what)));
    found.extend(steps_fault(task).map(|what| fault("steps", what)));
    if status == Status::Running && !task.is_scheduled {
        let has_expiry = task.lease_expires_at.is_some_and(f64::is_finite);
        if task.owner.is_none() || !has_expiry || task.attempt < 1 {
            let (owner, expiry, attempt) = (&task.owner, task.lease_expires_at, task.attempt);
            let what = format!(
                "it is running without a valid lease: owner {owner:?}, expiry {expiry:?}, attempt {attempt}"
            );
            found.push(fault("lease", what));
        }
    }
    let was_tried_here = !task.is_scheduled && !task.attempts.is_empty();
    // lionagi leaves `ended_at` empty, also when it runs or cancels a task that has had an attempt here.
    let is_last_change = |(from, to): &(Option<String>, String)| {
        from.as_deref() == Some(Status::Running.as_str()) && *to == task.status
    };
    let has_ended_here = was_tried_here
        && task.attempts.contains(&task.attempt)
        && task.history.iter().any(is_last_change);
    if status.is_terminal() && has_ended_here && task.ended_at.is_none() {
        found.push(fault("end", "it has ended, but has no end time".into()));
    }
    if status == Status::RetryWait && was_tried_here && !task.wakes {
        let what = "it is waiting for a retry, but has no start time for it";
        found.push(fault("wait", what.into()));
    }
    if task.expiries > max_expiries {
        let what = format!(
            "{} of its leases have expired, but it should have failed after {max_expiries}",
            task.expiries
        );
        found.push(fault("bound", what));
    } else if task.expiries > task.attempt.max(DEFAULT_MAX_LOST_LEASES) {
        let (expiries, attempts) = (task.expiries, task.attempt);
        let what = format!("{expiries} of its leases have expired, but it has had {attempts}");
        found.push(fault("bound", what));
    }
    if let Some(attempt) =
        task.attempts.iter().find(|attempt| !(1..=task.attempt).contains(*attempt))
    {
        let what = format!("attempt {attempt} has ended, but its last attempt is {}", task.attempt);
        found.push(fault("attempt", what));
    }
    found
}

/// Whether the transitions form one path from the status `first` to the status `last`.
///
/// Neither times nor ids give the order of the transitions. They form one path if each status was left as often as it was
/// entered, except for the first and the last one. For tasks this suffices, because all cycles of the graph contain `queued`.
fn is_path(history: &[(Option<String>, String)], all: &[&str], first: &str, last: &str) -> bool {
    all.iter().all(|status| {
        let entered = history.iter().filter(|(_, to)| to == status).count();
        let left = history.iter().filter(|(from, _)| from.as_deref() == Some(*status)).count();
        entered + usize::from(*status == first) == left + usize::from(*status == last)
    })
}

fn path_fault(task: &Entry, status: Status) -> Option<String> {
    let all = Status::ALL.map(Status::as_str);
    let starts_with = |first: &&str| is_path(&task.history, &all, first, status.as_str());
    if starts_with(&Status::Queued.as_str()) || task.is_scheduled && all.iter().any(starts_with) {
        return None;
    }
    let change = |(from, to): &(Option<String>, String)| {
        format!("{} -> {to}", from.as_deref().unwrap_or("nothing"))
    };
    let history: Vec<_> = task.history.iter().map(change).collect();
    let history = if history.is_empty() { "none".into() } else { history.join(", ") };
    Some(format!("its transitions do not lead from queued to {status}: {history}"))
}

/// Events are ordered, so each must start with the status that the one before it set. The last event must set the current
/// status. If the feed has the insertion of the task, each transition must have an event.
fn feed_fault(task: &Entry) -> Option<String> {
    const UNKNOWN: &str = "an event belongs to a transition that is not in its history";
    let mut seen = HashSet::new();
    let mut current: Option<&str> = None;
    for event in &task.events {
        let (from, to) = match event {
            Happened::Unknown => return Some(UNKNOWN.into()),
            Happened::Inserted(status) => (None, status),
            Happened::Changed(index) => match task.history.get(*index) {
                None => return Some(UNKNOWN.into()),
                Some(_) if !seen.insert(index) => {
                    return Some("a transition has two events".into());
                }
                Some((from, to)) => (from.as_deref(), to),
            },
        };
        if let Some(current) = current.filter(|current| Some(*current) != from) {
            let from = from.unwrap_or("nothing");
            return Some(format!("the event {from} -> {to} follows one that led to {current}"));
        }
        current = Some(to);
    }
    if let Some(last) = current.filter(|last| *last != task.status) {
        return Some(format!("its last event led to {last}, but it is {}", task.status));
    }
    let (all, missing) = (task.history.len(), task.history.len() - seen.len());
    let is_whole = matches!(task.events.first(), Some(Happened::Inserted(_)));
    (is_whole && missing > 0).then(|| format!("{missing} of its {all} transitions have no event"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn task(status: &str, history: &[(&str, &str)]) -> Entry {
        Entry {
            status: status.into(),
            owner: Some("h:1".into()),
            lease_expires_at: Some(1.0),
            attempt: 3,
            ended_at: Some(2.0),
            attempts: vec![1, 3],
            history: history
                .iter()
                .map(|(from, to)| (Some((*from).into()), (*to).into()))
                .collect(),
            ..Entry::default()
        }
    }

    fn checks(task: &Entry) -> Vec<&'static str> {
        faults(task, 3).into_iter().map(|fault| fault.check).collect()
    }

    #[test]
    fn transitions_may_come_in_any_order() {
        let path = [
            ("running", "completed"),
            ("queued", "running"),
            ("running", "queued"),
            ("queued", "running"),
        ];
        assert_eq!(checks(&task("completed", &path)), [""; 0]);
        assert_eq!(checks(&task("queued", &[])), [""; 0]);
    }

    #[test]
    fn wrong_transitions_are_found() {
        let (start, end) = (("queued", "running"), ("running", "failed"));
        assert_eq!(checks(&task("failed", &[end])), ["path"]);
        assert_eq!(checks(&task("failed", &[start])), ["path"]);
        assert_eq!(checks(&task("failed", &[start, end, end])), ["path"]);
        assert_eq!(checks(&task("completed", &[start, end])), ["path"]);
        assert_eq!(checks(&task("queued", &[start, end, ("failed", "queued")])), ["edge"]);
        let without_start = Entry { history: vec![(None, "queued".into())], ..task("queued", &[]) };
        assert_eq!(checks(&without_start), ["edge", "path"]);
        assert_eq!(checks(&Entry { is_scheduled: true, ..without_start }), [""; 0]);
        let scheduled =
            Entry { is_scheduled: true, ..task("completed", &[("running", "completed")]) };
        assert_eq!(checks(&scheduled), [""; 0], "a scheduled task may begin as running");
        assert_eq!(checks(&task("asleep", &[])), ["status"]);
    }

    #[test]
    fn events_must_match_the_history() {
        use Happened::{Changed, Inserted, Unknown};
        let history = [("queued", "running"), ("running", "queued"), ("queued", "running")];
        let with = |events: &[Happened]| {
            checks(&Entry { events: events.to_vec(), ..task("running", &history) })
        };
        let inserted = || Inserted("queued".into());
        for right in [
            &[][..],
            &[inserted(), Changed(0), Changed(1), Changed(2)],
            &[inserted(), Changed(2), Changed(1), Changed(0)],
            &[Changed(1), Changed(2)],
            &[Changed(2)],
        ] {
            assert_eq!(with(right), [""; 0], "{right:?}");
        }
        for wrong in [
            &[inserted()][..],
            &[inserted(), Changed(0)],
            &[inserted(), Changed(0), Changed(1)],
            &[Changed(1)],
            &[inserted(), Changed(1), Changed(0), Changed(2)],
            &[inserted(), Changed(0), Changed(1), Changed(0)],
            &[Changed(0), inserted(), Changed(0)],
            &[inserted(), inserted(), Changed(0), Changed(1), Changed(2)],
            &[Inserted("running".into()), Changed(1), Changed(2), Changed(0)],
            &[Unknown, Changed(0), Changed(1), Changed(2)],
            &[inserted(), Changed(3)],
        ] {
            assert_eq!(with(wrong), ["feed"], "{wrong:?}");
        }
    }

    #[test]
    fn an_answer_must_match_a_transition() {
        let answer = |transition, from: &str, to: &str| {
            let change = (from.to_owned(), to.to_owned());
            let answers = vec![Answer { key: "k".into(), transition, change }];
            checks(&Entry { answers, ..task("running", &[("queued", "running")]) })
        };
        assert_eq!(answer(Some(0), "queued", "running"), [""; 0]);
        for (transition, from, to) in [
            (None, "queued", "running"),
            (Some(1), "queued", "running"),
            (Some(0), "queued", "cancelled"),
            (Some(0), "running", "running"),
        ] {
            assert_eq!(answer(transition, from, to), ["answer"], "{transition:?} {from} {to}");
        }
    }

    #[test]
    fn leases_bounds_and_attempts_are_checked() {
        let start = [("queued", "running")];
        for spoil in [
            |task: &mut Entry| task.owner = None,
            |task: &mut Entry| task.lease_expires_at = None,
            |task: &mut Entry| task.lease_expires_at = Some(f64::INFINITY),
        ] {
            let mut task = task("running", &start);
            spoil(&mut task);
            assert_eq!(checks(&task), ["lease"]);
        }
        assert_eq!(checks(&Entry { expiries: 4, ..task("running", &start) }), ["bound"]);
        assert_eq!(checks(&Entry { attempts: vec![4], ..task("running", &start) }), ["attempt"]);
        let waits = task("retry_wait", &[("queued", "running"), ("running", "retry_wait")]);
        assert_eq!(checks(&waits), ["wait"]);
        assert_eq!(checks(&Entry { wakes: true, ..waits }), [""; 0]);
        let ended = [("queued", "running"), ("running", "completed")];
        assert_eq!(checks(&Entry { ended_at: None, ..task("completed", &ended) }), ["end"]);
    }

    #[test]
    fn lionagi_may_end_a_task_that_was_tried_here() {
        let requeued = [("queued", "running"), ("running", "queued")];
        let run = [&requeued[..], &[("queued", "running"), ("running", "completed")]].concat();
        let completed = Entry { ended_at: None, attempts: vec![1], ..task("completed", &run) };
        assert_eq!(checks(&completed), [""; 0]);
        let cancel = [&requeued[..], &[("queued", "cancelled")]].concat();
        assert_eq!(checks(&Entry { ended_at: None, ..task("cancelled", &cancel) }), [""; 0]);
    }

    #[test]
    fn without_a_known_bound_each_attempt_may_lose_its_lease() {
        let lost = |expiries| Entry { expiries, attempt: 7, ..task("queued", &[]) };
        assert_eq!(faults(&lost(7), i32::MAX), []);
        assert_eq!(faults(&lost(8), i32::MAX)[0].check, "bound");
    }
}
