//! Random operations on workflow steps and notifications, and retries and pruning of ended tasks.

use leasehold::internal::domain::dispatch::DispatchStatus;
use leasehold::internal::domain::idempotency_key::IdempotencyKey;
use leasehold::internal::domain::notification::{Backoff, Failed};
use leasehold::internal::domain::reason::{Reason, ReasonCode};
use leasehold::internal::domain::run::Attempt;
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::task::TaskSpec;
use leasehold::internal::domain::transition::{
    DispatchPatch, DispatchPrecondition, Principal, Transition, TransitionResult,
};
use leasehold::internal::store::ops::{
    ChangeDispatch, Fate, Prune, Pruned, Rejected, Resent, RetriedTasks, RetryNotification,
    RetryTasks, Root, SettleNotification, StepRecord, StoreSteps, Submit, Submitted,
    TakeNotification, Taken, list_steps, notification_of, settled_notifications,
};
use proptest::prelude::*;
use proptest::sample::Index;

use super::oracle::{MAX_SENDS, STEPS, Task};
use super::{Checked, Seen, Sequence, worker};
use crate::store::kit::{self, task};

/// The result of one attempt to send a notification.
#[derive(Debug, Clone, Copy)]
pub(super) enum Sent {
    Delivered,
    FailedForNow,
    FailedForGood,
}

impl Sequence {
    /// Writes the next steps of a workflow as its runner does: one step ends, or one begins, or both.
    pub(super) fn record_steps(&mut self, id: &str, seen: Seen, exit_code: i32) -> Checked {
        let task = &self.oracle.tasks[id];
        let number = task.steps.len();
        let (ends, begins) = match task.steps.last() {
            None => (false, Some(1)),
            Some((begun, None)) if *begun == task.attempt => {
                (true, (exit_code == 0).then_some(number + 1))
            }
            Some((begun, Some(code))) if *begun == task.attempt && *code != 0 => return Ok(()),
            Some((_, Some(0))) => (false, Some(number + 1)),
            Some(_) => (false, Some(number)),
        };
        let begins = begins.filter(|step| *step <= STEPS);
        let whole = |number: usize| i32::try_from(number).unwrap();
        let now = self.oracle.now;
        let record = |number: usize, exit_code: Option<i32>| StepRecord {
            step: whole(number),
            name: None,
            kind: "command".into(),
            begun_at: now,
            ended_at: exit_code.map(|_| now),
            exit_code,
            problem: None,
        };
        let ended = ends.then(|| record(number, Some(exit_code)));
        let steps = StoreSteps {
            attempt: Attempt { task_id: id.into(), attempt: seen.attempt(task) },
            steps: ended.into_iter().chain(begins.map(|step| record(step, None))).collect(),
        };
        let result = self.write(&steps);
        let Some(task) = self.oracle.tasks.get_mut(id) else { return Ok(()) };
        let is_current = task.status == Status::Running && steps.attempt.attempt == task.attempt;
        prop_assert_eq!(result, is_current);
        if is_current {
            if let Some(last) = task.steps.last_mut().filter(|_| ends) {
                last.1 = Some(exit_code);
            }
            if let Some(step) = begins {
                task.steps.truncate(step - 1);
                task.steps.push((task.attempt, None));
            }
        }
        self.compare_steps(id)
    }

    fn compare_steps(&mut self, id: &str) -> Checked {
        let stored = self.read(&list_steps(id.into()));
        let steps: Vec<_> = stored.iter().map(|step| (step.attempt, step.exit_code)).collect();
        let expected = self.oracle.tasks.get(id).map_or(&[][..], |task| &task.steps);
        prop_assert_eq!(&steps, expected, "the steps of {}", id);
        Ok(())
    }

    /// Chooses a task with a notification. Returns the ids of both.
    fn some_notification(&mut self, among: &Index) -> Option<(String, String)> {
        let ids = self.oracle.tasks_with_notification();
        let task_id = (!ids.is_empty()).then(|| among.get(&ids).clone())?;
        let notification = self.read(&notification_of(task_id.clone()));
        // A missing notification is reported by `compare_notification`.
        Some((task_id, notification?.id))
    }

    pub(super) fn take_notification(&mut self, among: &Index, seen: Seen, by: u8) -> Checked {
        let Some((task_id, id)) = self.some_notification(among) else { return Ok(()) };
        let (now, transition_id) = (self.oracle.now, self.transition_id(0));
        let Some(notification) = self.oracle.notification(&task_id) else { return Ok(()) };
        let from = match notification.status {
            DispatchStatus::Delivering => DispatchStatus::Delivering,
            _ => DispatchStatus::Pending,
        };
        let attempt = seen.of(notification.attempt);
        let take = TakeNotification {
            id,
            from,
            attempt,
            worker_id: worker(by),
            lease: 5.0,
            at: now,
            transition_id,
        };
        let taken = notification.take(from, attempt, now);
        let expected = (notification.status, notification.attempt);
        match self.write(&take) {
            Taken::Won(sent) => {
                prop_assert!(taken);
                prop_assert_eq!((DispatchStatus::Delivering, sent.attempt), expected);
            }
            Taken::Settled(status) => {
                prop_assert!(taken);
                prop_assert_eq!((status, attempt), expected);
            }
            Taken::Lost => prop_assert!(!taken),
        }
        self.compare_notification(&task_id)
    }

    pub(super) fn settle_notification(&mut self, among: &Index, seen: Seen, sent: Sent) -> Checked {
        let Some((task_id, id)) = self.some_notification(among) else { return Ok(()) };
        let (now, transition_id) = (self.oracle.now, self.transition_id(0));
        let Some(notification) = self.oracle.notification(&task_id) else { return Ok(()) };
        let attempt = seen.of(notification.attempt);
        let result = match sent {
            Sent::Delivered => Ok(()),
            Sent::FailedForNow => Err(Failed::again("connection refused")),
            Sent::FailedForGood => Err(Failed { is_final: true, ..Failed::again("gone") }),
        };
        let to = match sent {
            Sent::Delivered => DispatchStatus::Delivered,
            Sent::FailedForNow if attempt < MAX_SENDS => DispatchStatus::Pending,
            Sent::FailedForNow | Sent::FailedForGood => DispatchStatus::DeadLetter,
        };
        let is_current =
            notification.status == DispatchStatus::Delivering && attempt == notification.attempt;
        if is_current {
            notification.transition(to);
        }
        let settle = SettleNotification {
            id,
            attempt,
            worker_id: worker(0),
            result,
            backoff: Backoff::default(),
            at: now,
            transition_id,
        };
        prop_assert_eq!(self.write(&settle), is_current.then_some(to));
        self.compare_notification(&task_id)
    }

    pub(super) fn resend_notification(&mut self, among: &Index) -> Checked {
        let Some((task_id, id)) = self.some_notification(among) else { return Ok(()) };
        let (at, transition_id) = (self.oracle.now, self.transition_id(0));
        let resend = RetryNotification { id, by: Principal::operator("ada"), at, transition_id };
        let result = self.write(&resend);
        let Some(notification) = self.oracle.notification(&task_id) else { return Ok(()) };
        let expected = match notification.status {
            DispatchStatus::DeadLetter | DispatchStatus::Expired => {
                notification.transition(DispatchStatus::Pending);
                (notification.attempt, notification.expires_at) = (0, None);
                Resent::Yes
            }
            status => Resent::NotGivenUp(status),
        };
        prop_assert_eq!(result, expected);
        self.compare_notification(&task_id)
    }

    /// An operator changes a notification. The repeated request gets the same answer.
    pub(super) fn change_notification(&mut self, among: &Index, to: DispatchStatus) -> Checked {
        let Some((task_id, id)) = self.some_notification(among) else { return Ok(()) };
        let (at, key) = (self.oracle.now, self.transition_id(0));
        let Some(notification) = self.oracle.notification(&task_id) else { return Ok(()) };
        let (found, attempt) = (notification.status, notification.attempt);
        let patch = match to {
            DispatchStatus::Pending => DispatchPatch {
                attempt: Some(0),
                next_attempt_at: Some(at),
                last_error: Some(None),
            },
            DispatchStatus::Delivering => {
                DispatchPatch { attempt: Some(attempt + 1), ..DispatchPatch::default() }
            }
            _ => DispatchPatch::default(),
        };
        // These notifications require no acknowledgement.
        let is_possible = found.may_become(to) && to != DispatchStatus::Acked;
        if is_possible {
            notification.transition(to);
            notification.attempt = patch.attempt.unwrap_or(attempt);
        }
        let change = ChangeDispatch {
            transition: Transition {
                id,
                from: None,
                to,
                reason: Reason::new(ReasonCode::DISPATCH_BACKOFF, "because a test says so"),
                principal: Principal::operator("ada"),
                guard: DispatchPrecondition {
                    attempt: Some(attempt),
                    ..DispatchPrecondition::default()
                },
                patch,
                idempotency_key: None,
            },
            key: IdempotencyKey::check(&key).ok(),
            at,
            transition_id: self.transition_id(0),
        };
        let result = self.write(&change);
        let again = ChangeDispatch { transition_id: self.transition_id(0), ..change };
        prop_assert_eq!(&self.write(&again), &result);
        match result {
            Ok(TransitionResult::Applied { previous, current, .. }) => {
                prop_assert!(is_possible);
                prop_assert_eq!((previous, current), (found, to));
            }
            Err(Rejected::Refused(_)) => prop_assert!(!is_possible),
            other => prop_assert!(false, "{}: {:?}", task_id, other),
        }
        self.compare_notification(&task_id)
    }

    fn compare_notification(&mut self, task_id: &str) -> Checked {
        let stored = self.read(&notification_of(task_id.into()));
        let is_pruned = !self.oracle.tasks.contains_key(task_id);
        let expected = self.oracle.notification(task_id);
        let stored = stored.map(|notification| {
            let status = DispatchStatus::parse(&notification.status);
            (status, notification.attempt, notification.expires_at, notification.schedule_run_id)
        });
        let expected = expected.map(|notification| {
            let task_id = (!is_pruned).then(|| task_id.to_owned());
            (Some(notification.status), notification.attempt, notification.expires_at, task_id)
        });
        prop_assert_eq!(stored, expected, "the notification of {}", task_id);
        Ok(())
    }

    pub(super) fn retry(&mut self, ended: &str) -> Checked {
        // The client refuses such a task before it writes.
        if !self.oracle.tasks[ended].status.is_terminal() {
            return Ok(());
        }
        let (id, now) = (self.new_id(), self.oracle.now);
        let spec = TaskSpec::check(&task(), &kit::rules()).unwrap();
        let submit = Submit {
            spec,
            settings: TaskSettings::default(),
            stdin: None,
            after: Vec::new(),
            id: id.clone(),
            at: now,
            transition_id: self.transition_id(0),
        };
        let result = self.write(&RetryTasks {
            roots: vec![Root { id: ended.into(), is_required: true, latest_id: None }],
            copies: std::sync::Arc::new([(ended.to_owned(), Some(submit))].into()),
            at: now,
        });
        let copied = vec![(ended.to_owned(), Fate::Copied(Submitted::New))];
        prop_assert_eq!(result, RetriedTasks::Done(copied));
        let again = Task { parent: Some(ended.into()), ..Task::queued_at(now) };
        self.oracle.tasks.insert(id.clone(), again);
        self.ids.push(id);
        Ok(())
    }

    /// Prunes some tasks. Only ended tasks are removed.
    pub(super) fn prune(&mut self, chosen: u32, with_history: bool) -> Checked {
        let is_chosen = |place: usize| chosen >> (place % 32) & 1 == 1;
        let task_ids = self.ids.iter().enumerate().filter(|(place, _)| is_chosen(*place));
        let task_ids: Vec<_> = task_ids.map(|(_, id)| id.clone()).collect();
        let notification_ids = self.read(&settled_notifications(task_ids.clone()));
        let result =
            self.write(&Prune { task_ids: task_ids.clone(), notification_ids, with_history });
        let (mut removed, notified) = (Pruned::default(), self.oracle.tasks_with_notification());
        for id in task_ids {
            if let Some(history) = self.oracle.remove(&id, with_history) {
                removed.tasks += 1;
                removed.history += history;
                self.ids.retain(|other| *other != id);
                self.compare_steps(&id)?;
            }
        }
        prop_assert_eq!(result, removed);
        notified.iter().try_for_each(|task_id| self.compare_notification(task_id))
    }

    /// Compares the steps and the notification of every task with the oracle's.
    pub(super) fn compare_steps_and_notifications(&mut self) -> Checked {
        for id in self.ids.clone() {
            self.compare_steps(&id)?;
            self.compare_notification(&id)?;
        }
        Ok(())
    }
}
