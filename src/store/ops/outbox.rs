//! Notifications: reading, sending and giving up.

use super::change::{DispatchChange, swap_dispatch};
use super::new_notification::due_in;
use super::tasks::history_of;
use super::{Operation, Page, Position, fraction};
use crate::domain::dispatch::DispatchStatus;
use crate::domain::ending::storable;
use crate::domain::notification::{
    AfterFailure, Backoff, Failed, KIND, LATER, MESSAGE, dedup_key, moment,
};
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::transition::{Entity, Principal};
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Evidence, Query, query};
use crate::store::fragments::{After, Condition};
use crate::store::moment::Moment;
use crate::store::old_formats::format1::with_task_id;
use crate::store::prelude::*;
use crate::store::rows::{HistoryEntry, Notification};
use crate::store::schema::{dispatch_outbox, status_transitions};
use crate::store::words::known_dispatch_status;

const PAGE_ROWS: i64 = 200;
/// Longer errors are cut.
const ERROR_CHARS: usize = 500;
/// Our notifications that are still to be sent: the text of the index `leasehold_outbox_due`.
pub(super) const UNSENT: Condition = Condition(
    "kind IN ('leasehold.task_ended', 'leasehold.message') AND status NOT IN ('delivered', 'acked', 'dead_letter', 'expired')",
);
/// Our notifications: the text of the index `leasehold_outbox`.
pub(super) const ALL: Condition =
    Condition("kind BETWEEN 'leasehold.message' AND 'leasehold.task_ended'");

/// A notification that is due.
#[derive(Debug, Clone, PartialEq, Queryable)]
pub struct DueNotification {
    /// The notification's id.
    pub id: String,
    /// `pending`, or `delivering` when the sender was lost.
    pub status: String,
    /// The number of attempts so far.
    pub attempt: i32,
    /// The receiver.
    pub deliver_to: String,
    /// The sort key of the page.
    pub next_attempt_at: f64,
}

/// Reads one page of the notifications that are due, the longest due first.
pub fn due_notifications(
    now: Moment,
    after: Position,
) -> impl Query<Output = Page<DueNotification>> {
    query("read the notifications that are due", move |conn| {
        use dispatch_outbox::dsl;
        let now = now.later(LATER).of_read(conn);
        let due: Vec<DueNotification> = dsl::dispatch_outbox
            .select((dsl::id, dsl::status, dsl::attempt, dsl::deliver_to, dsl::next_attempt_at))
            .filter(UNSENT)
            .filter(dsl::next_attempt_at.le(now.assume_not_null()))
            .filter(After("(next_attempt_at, id)", after.clone()))
            .order((dsl::next_attempt_at.asc(), dsl::id.asc()))
            .limit(PAGE_ROWS)
            .load(conn)?;
        Ok(Page::new(due, PAGE_ROWS, |last| Some((last.next_attempt_at, last.id.clone()))))
    })
}

/// Returns when the next notification is due. With `now`, ignores those that are due already.
pub fn next_notification(now: Option<Moment>) -> impl Query<Output = Option<f64>> {
    query("read when the next notification is due", move |conn| {
        use dispatch_outbox::dsl;
        let first = dsl::dispatch_outbox
            .select(dsl::next_attempt_at)
            .filter(UNSENT)
            .order((dsl::next_attempt_at.asc(), dsl::id.asc()))
            .limit(1);
        match now {
            None => first.first(conn).optional(),
            Some(now) => {
                let now = now.later(LATER).of_read(conn).assume_not_null();
                first.filter(dsl::next_attempt_at.gt(now)).first(conn).optional()
            }
        }
    })
}

/// Reads the notification of a task.
pub fn notification_of(task_id: String) -> impl Query<Output = Option<Notification>> {
    query("read the notification of a task", move |conn| {
        use dispatch_outbox::dsl;
        dsl::dispatch_outbox
            .filter(dsl::dedup_key.eq(dedup_key(&task_id)))
            .select(Notification::as_select())
            .first(conn)
            .optional()
            .map(|found| found.map(for_readers))
    })
}

/// Reads a notification by its id.
pub fn find_notification(id: String) -> impl Query<Output = Option<Notification>> {
    query("read a notification", move |conn| {
        use dispatch_outbox::dsl;
        dsl::dispatch_outbox
            .find(&id)
            .filter(dsl::kind.eq(KIND).or(dsl::kind.eq(MESSAGE)))
            .select(Notification::as_select())
            .first(conn)
            .optional()
            .map(|found| found.map(for_readers))
    })
}

/// Lists notifications, oldest first: all, or only those with this status.
pub fn list_notifications(
    status: Option<DispatchStatus>,
    limit: u32,
) -> impl Query<Output = Vec<Notification>> {
    query("list the notifications", move |conn| {
        use dispatch_outbox::dsl;
        let all = dsl::dispatch_outbox
            .select(Notification::as_select())
            .filter(ALL)
            .order((dsl::created_at.asc(), dsl::id.asc()))
            .limit(limit.into());
        let found: Vec<Notification> = match status {
            None => all.load(conn),
            Some(status) => all.filter(dsl::status.eq(status.as_str())).load(conn),
        }?;
        Ok(found.into_iter().map(for_readers).collect())
    })
}

/// Reads the history of a notification, oldest first.
pub fn notification_history(id: String) -> impl Query<Output = Vec<HistoryEntry>> {
    query("read the history of a notification", move |conn| history_of(conn, Entity::Dispatch, &id))
}

/// A notification as its sender gets it.
#[derive(Debug, Clone, PartialEq)]
pub struct NotificationToSend {
    /// The notification's id, which is also the id of the event.
    pub id: String,
    /// The receiver.
    pub deliver_to: String,
    /// The stored JSON text.
    pub payload: String,
    /// The number of this attempt.
    pub attempt: i32,
    /// The task that ended. Absent for the whole queue, and once the task was pruned.
    pub task_id: Option<String>,
}

/// Takes a due notification for one attempt. Ends the notification instead if it has expired, or if the sender of the
/// last attempt was lost.
#[derive(Debug, Clone)]
pub struct TakeNotification {
    /// The notification's id.
    pub id: String,
    /// The status that the worker saw.
    pub from: DispatchStatus,
    /// The attempt that the worker saw. If two workers saw the same attempt, only one of them wins.
    pub attempt: i32,
    /// The worker that sends the notification.
    pub worker_id: String,
    /// How long this worker may take, in seconds.
    pub lease: f64,
    /// When, in Unix seconds.
    pub at: f64,
    /// The id of the transition.
    pub transition_id: String,
}

/// The result of [`TakeNotification`].
#[derive(Debug, Clone, PartialEq)]
pub enum Taken {
    /// This worker sends the notification.
    Won(NotificationToSend),
    /// The notification has ended with this status.
    Settled(DispatchStatus),
    /// Another worker was faster.
    Lost,
}

/// `payload`, `deliver_to`, `max_attempts`, `expires_at` and `schedule_run_id`.
type TakenRow = (JsonText, String, i32, Option<f64>, Option<String>);

impl Operation for TakeNotification {
    const NAME: &'static str = "take a notification";
    type Output = Taken;

    fn subject(&self) -> Option<&str> {
        Some(&self.id)
    }

    fn evidence(&self, output: &Self::Output) -> Option<Evidence<'_>> {
        (*output != Taken::Lost).then_some(Evidence::HistoryEntry(&self.transition_id))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        use dispatch_outbox::dsl;
        let row: Option<TakenRow> = dsl::dispatch_outbox
            .find(&self.id)
            .select((
                dsl::payload,
                dsl::deliver_to,
                dsl::max_attempts,
                dsl::expires_at,
                dsl::schedule_run_id,
            ))
            .first(conn)
            .optional()?;
        let Some((payload, deliver_to, most, expires_at, task_id)) = row else {
            return Ok(Taken::Lost);
        };
        let attempt = self.attempt.saturating_add(1);
        let (to, code, summary) = if expires_at.is_some_and(|end| end <= self.at) {
            let summary = "it was not sent in time".to_owned();
            (DispatchStatus::Expired, ReasonCode::DISPATCH_EXPIRED, summary)
        } else if self.from == DispatchStatus::Delivering && self.attempt >= most {
            // The worker that began the last attempt is gone. The notification itself may have killed it.
            let summary = format!("attempt {} of {most} was abandoned", self.attempt);
            (DispatchStatus::DeadLetter, ReasonCode::DISPATCH_MAX_ATTEMPTS, summary)
        } else {
            let summary = format!("attempt {attempt} of {most} by {}", self.worker_id);
            (DispatchStatus::Delivering, ReasonCode::DISPATCH_ATTEMPT, summary)
        };
        let is_taken = to == DispatchStatus::Delivering;
        let change = DispatchChange {
            id: &self.id,
            from: self.from,
            to,
            reason: &Reason::new(code, summary),
            principal: &Principal::system(self.worker_id.as_str()),
            seen_attempt: Some(self.attempt),
            attempt: is_taken.then_some(attempt),
            next: is_taken.then(|| due_in(conn, self.at, self.lease)),
            last_error: None,
            at: self.at,
            transition_id: &self.transition_id,
        };
        if !swap_dispatch(conn, &change)? {
            return Ok(Taken::Lost);
        }
        if !is_taken {
            return Ok(Taken::Settled(to));
        }
        let (id, payload) = (self.id.clone(), with_task_id(payload.0));
        Ok(Taken::Won(NotificationToSend { id, deliver_to, payload, attempt, task_id }))
    }
}

/// Stores the result of an attempt to send a notification.
#[derive(Debug, Clone)]
pub struct SettleNotification {
    /// The notification's id.
    pub id: String,
    /// The number of the attempt.
    pub attempt: i32,
    /// The worker that made the attempt.
    pub worker_id: String,
    /// The result.
    pub result: Result<(), Failed>,
    /// The pauses between attempts.
    pub backoff: Backoff,
    /// When, in Unix seconds.
    pub at: f64,
    /// The id of the transition.
    pub transition_id: String,
}

impl Operation for SettleNotification {
    const NAME: &'static str = "settle a notification";

    /// The new status. Nothing if another worker has taken the notification meanwhile.
    type Output = Option<DispatchStatus>;

    fn subject(&self) -> Option<&str> {
        Some(&self.id)
    }

    fn evidence(&self, output: &Self::Output) -> Option<Evidence<'_>> {
        output.is_some().then_some(Evidence::HistoryEntry(&self.transition_id))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        use dispatch_outbox::dsl;
        let (to, reason, next, error) = match &self.result {
            Ok(()) => {
                let reason = Reason::new(ReasonCode::DISPATCH_SENT, "the receiver accepted it");
                (DispatchStatus::Delivered, reason, None, None)
            }
            Err(failed) => {
                let row: Option<(i32, Option<f64>)> = dsl::dispatch_outbox
                    .find(&self.id)
                    .select((dsl::max_attempts, dsl::expires_at))
                    .first(conn)
                    .optional()?;
                let Some((most, expires_at)) = row else { return Ok(None) };
                let error: String = storable(&failed.error).chars().take(ERROR_CHARS).collect();
                let fraction = fraction(&self.transition_id);
                match self.backoff.after(self.attempt, most, failed, fraction) {
                    AfterFailure::GiveUp(code) => {
                        let reason = Reason::new(code, error.clone());
                        (DispatchStatus::DeadLetter, reason, None, Some(error))
                    }
                    AfterFailure::Again(pause) => {
                        // The next attempt is due at the expiry at the latest, so that the notification expires on time.
                        let left = expires_at.map_or(pause, |end| (end - self.at).max(0.0));
                        let pause = pause.min(left);
                        let attempt = self.attempt;
                        let summary =
                            format!("attempt {attempt} of {most}, next in {pause:.1} s: {error}");
                        let reason = Reason::new(ReasonCode::DISPATCH_BACKOFF, summary);
                        let next = due_in(conn, self.at, pause);
                        (DispatchStatus::Pending, reason, Some(next), Some(error))
                    }
                }
            }
        };
        let change = DispatchChange {
            id: &self.id,
            from: DispatchStatus::Delivering,
            to,
            reason: &reason,
            principal: &Principal::system(self.worker_id.as_str()),
            seen_attempt: Some(self.attempt),
            attempt: None,
            next,
            last_error: Some(error.as_deref()),
            at: self.at,
            transition_id: &self.transition_id,
        };
        Ok(swap_dispatch(conn, &change)?.then_some(to))
    }
}

/// Sends a notification again that was given up. It starts with its first attempt, at once, and no longer expires.
#[derive(Debug, Clone)]
pub struct RetryNotification {
    /// The notification's id.
    pub id: String,
    /// Who asked for it.
    pub by: Principal,
    /// When, in Unix seconds.
    pub at: f64,
    /// The id of the transition.
    pub transition_id: String,
}

/// The result of [`RetryNotification`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Resent {
    /// The notification will be sent again.
    Yes,
    /// The notification was not given up. It has this status.
    NotGivenUp(DispatchStatus),
    /// No notification has this id.
    NotFound,
}

impl Operation for RetryNotification {
    const NAME: &'static str = "send a notification again";
    type Output = Resent;

    fn subject(&self) -> Option<&str> {
        Some(&self.id)
    }

    fn evidence(&self, output: &Self::Output) -> Option<Evidence<'_>> {
        (*output == Resent::Yes).then_some(Evidence::HistoryEntry(&self.transition_id))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        use dispatch_outbox::dsl;
        let row = dsl::dispatch_outbox
            .find(&self.id)
            .filter(dsl::kind.eq(KIND).or(dsl::kind.eq(MESSAGE)));
        let word: Option<String> = row.select(dsl::status).first(conn).optional()?;
        let Some(word) = word else { return Ok(Resent::NotFound) };
        let from = known_dispatch_status(&word)?;
        if !matches!(from, DispatchStatus::DeadLetter | DispatchStatus::Expired) {
            return Ok(Resent::NotGivenUp(from));
        }
        let now = due_in(conn, self.at, 0.0);
        let change = DispatchChange {
            id: &self.id,
            from,
            to: DispatchStatus::Pending,
            reason: &Reason::new(ReasonCode::DISPATCH_BACKOFF, "resent on request"),
            principal: &self.by,
            seen_attempt: None,
            attempt: Some(0),
            next: Some(now),
            last_error: Some(None),
            at: self.at,
            transition_id: &self.transition_id,
        };
        if !swap_dispatch(conn, &change)? {
            // Another writer was faster. This can happen on PostgreSQL only.
            return Ok(Resent::NotGivenUp(DispatchStatus::Pending));
        }
        diesel::update(dsl::dispatch_outbox.find(&self.id))
            .set(dsl::expires_at.eq(None::<f64>))
            .execute(conn)?;
        Ok(Resent::Yes)
    }
}

/// `next_attempt_at` is stored shifted by [`LATER`], and a payload of format 1 lacks `task_id`.
fn for_readers(mut notification: Notification) -> Notification {
    notification.next_attempt_at = moment(notification.next_attempt_at);
    notification.payload.0 = with_task_id(notification.payload.0);
    notification
}

/// Removes notifications with their history.
pub(super) fn remove_notifications(conn: &mut AnyConn, ids: &[String]) -> QueryResult<()> {
    if ids.is_empty() {
        return Ok(());
    }
    diesel::delete(status_transitions::table)
        .filter(status_transitions::entity_type.eq(Entity::Dispatch.as_str()))
        .filter(status_transitions::entity_id.eq_any(ids))
        .execute(conn)?;
    diesel::delete(dispatch_outbox::table.filter(dispatch_outbox::id.eq_any(ids)))
        .execute(conn)
        .map(drop)
}
