//! Checks whether a notification fits its history and its task.

use super::{Answer, Fault, is_path};
use crate::domain::notifications::dispatch::DispatchStatus;
use crate::domain::tasks::status::Status;

/// A notification and its history, as stored, with the status of its task.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct NotificationEntry {
    /// The status.
    pub status: String,
    /// How many attempts were made to send it.
    pub attempt: i32,
    /// The final status that the notification reports.
    pub told: Option<String>,
    /// The status of the task. `None` if the task was pruned.
    pub run_status: Option<String>,
    /// The transitions, as old and new status, in any order.
    pub history: Vec<(Option<String>, String)>,
    /// The stored answers to requests with an idempotency key.
    pub answers: Vec<Answer>,
}

/// Finds all faults of a notification. The messages speak about its task.
///
/// ```
/// use leasehold::internal::domain::consistency::{NotificationEntry, notification_faults};
/// let mut notification = NotificationEntry { status: "pending".into(), ..NotificationEntry::default() };
/// assert!(notification_faults(&notification).is_empty());
/// notification.run_status = Some("running".into());
/// assert_eq!(notification_faults(&notification)[0].what, "it has a notification of its end, but is running");
/// ```
pub fn notification_faults(notification: &NotificationEntry) -> Vec<Fault> {
    let mut found = Vec::new();
    let mut fault = |what| found.push(Fault { check: "notification", what });
    let Some(status) = DispatchStatus::parse(&notification.status) else {
        fault(format!("its notification has the unknown status {:?}", notification.status));
        return found;
    };
    match notification.run_status.as_deref() {
        Some(status) if !Status::parse(status).is_some_and(Status::is_terminal) => {
            fault(format!("it has a notification of its end, but is {status}"));
        }
        Some(status) if notification.told.as_deref() != Some(status) => {
            let told = notification.told.as_deref().unwrap_or("nothing");
            fault(format!("it is {status}, but its notification reports {told}"));
        }
        _ => {}
    }
    for (from, to) in &notification.history {
        let from = from.as_deref().unwrap_or("nothing");
        let change = DispatchStatus::parse(from).zip(DispatchStatus::parse(to));
        if !change.is_some_and(|(from, to)| from.may_become(to)) {
            fault(format!(
                "its notification has the transition {from} -> {to}, which is not allowed"
            ));
        }
    }
    let all = DispatchStatus::ALL.map(DispatchStatus::as_str);
    if !is_path(&notification.history, &all, "pending", status.as_str()) {
        let count = notification.history.len();
        fault(format!(
            "the {count} transitions of its notification do not lead from pending to {status}"
        ));
    }
    for what in notification.answers.iter().filter_map(|answer| answer.fault(&notification.history))
    {
        fault(format!("in its notification, {what}"));
    }
    if status == DispatchStatus::Delivering && notification.attempt < 1 {
        fault("its notification is being sent, but has no attempt".into());
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn notification(status: &str, history: &[(&str, &str)]) -> NotificationEntry {
        NotificationEntry {
            status: status.into(),
            attempt: 1,
            told: Some("failed".into()),
            run_status: Some("failed".into()),
            history: history
                .iter()
                .map(|(from, to)| (Some((*from).into()), (*to).into()))
                .collect(),
            answers: Vec::new(),
        }
    }

    const TAKEN: (&str, &str) = ("pending", "delivering");

    #[test]
    fn possible_notifications_have_no_faults() {
        let again = ("delivering", "delivering");
        let failed = ("delivering", "pending");
        for (status, history) in [
            ("pending", vec![]),
            ("delivering", vec![TAKEN, again, again]),
            ("pending", vec![failed, TAKEN]),
            ("delivered", vec![TAKEN, failed, TAKEN, ("delivering", "delivered")]),
            ("expired", vec![("pending", "expired")]),
            ("pending", vec![TAKEN, ("delivering", "dead_letter"), ("dead_letter", "pending")]),
        ] {
            assert_eq!(notification_faults(&notification(status, &history)), [], "{status}");
        }
        let pruned = NotificationEntry { run_status: None, ..notification("pending", &[]) };
        assert_eq!(notification_faults(&pruned), []);
    }

    #[test]
    fn impossible_notifications_have_a_fault() {
        let running = NotificationEntry {
            run_status: Some("running".into()),
            ..notification("pending", &[])
        };
        let other =
            NotificationEntry { told: Some("completed".into()), ..notification("pending", &[]) };
        let untold = NotificationEntry { told: None, ..notification("pending", &[]) };
        let untried = NotificationEntry { attempt: 0, ..notification("delivering", &[TAKEN]) };
        for wrong in [
            running,
            other,
            untold,
            untried,
            notification("asleep", &[]),
            notification("delivered", &[]),
            notification("delivered", &[TAKEN]),
            notification("pending", &[TAKEN]),
            notification("delivering", &[TAKEN, TAKEN]),
        ] {
            assert_eq!(notification_faults(&wrong).len(), 1, "{wrong:?}");
        }
        let answers = |transition| {
            let change = (TAKEN.0.to_owned(), TAKEN.1.to_owned());
            let answers = vec![Answer { key: "k".into(), transition, change }];
            notification_faults(&NotificationEntry {
                answers,
                ..notification("delivering", &[TAKEN])
            })
            .len()
        };
        assert_eq!([answers(Some(0)), answers(Some(1)), answers(None)], [0, 1, 1]);
        let skipped = notification("delivered", &[("pending", "delivered")]);
        assert_eq!(notification_faults(&skipped).len(), 1, "the transition is not allowed");
    }
}
