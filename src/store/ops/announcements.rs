//! Notifications for the default receiver: finding what to announce, and storing each announcement once.
//!
//! They are derived from stored state, not written with an outcome. So it does not matter which program ended a task, or when a
//! worker dies, and tasks cost nothing extra. A cursor marks how far we have checked the events.

use std::collections::HashSet;

use diesel::dsl::sql;
use diesel::result::Error::DeserializationError;
use diesel::sql_types::{BigInt, Bool, Double, Nullable, Text};

use super::batches::{batch_row, due_batches};
use super::claims::Outstanding;
use super::events::newest_event;
use super::new_notification::{NewNotification, closing_key, forget_closing, task_document};
use super::outbox::{ALL, UNSENT, remove_notifications};
use super::pauses::paused_scopes;
use super::tasks::{find_task, list_workers, stored_settings};
use super::workers::{WorkerReport, list_reports};
use super::{Operation, limits, quotas};
use crate::domain::allow::AllowList;
use crate::domain::claim_plan::{Offer, required_tokens};
use crate::domain::dispatch::DispatchStatus;
use crate::domain::event::EventId;
use crate::domain::kinds::Kinds;
use crate::domain::limit::{Limit, UNTIL_OPENED};
use crate::domain::notification::{
    DEFAULT_ATTEMPTS, DEFAULT_RECEIVER, DefaultReceiver, MESSAGE, NotifyOn, Occasion, limit_closed,
    moment,
};
use crate::domain::worktree::TARGET;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, at_one_moment, on, query};
use crate::store::prelude::*;
use crate::store::rows::Worker;
use crate::store::schema::{
    dispatch_outbox, leasehold_limits, leasehold_meta, leasehold_worktrees,
};

/// The rows of `leasehold_meta` with the cursors: the last event that was checked for failures, the last one that was checked for
/// work that needs its user, and the last event of the latest busy period.
const FAILURES: &str = "notified_failures";
const NEEDS_YOU: &str = "notified_needs_you";
const DRAINED: &str = "notified_drained";
/// The row with the time at which a worker first had the event `needs_you`, in Unix seconds.
const NEEDS_YOU_SINCE: &str = "notified_needs_you_since";
const FAILURE_KEY: &str = "leasehold.failure:";

const HOUR: f64 = 3600.0;
const DAY: f64 = 24.0 * HOUR;
/// A task with a start time belongs to the busy period if it starts this soon.
const STARTS_SOON: f64 = HOUR;
/// A worker that has died or stopped may be restarting. For this many seconds, its tasks count as runnable.
const AFTER_DEATH: f64 = 15.0 * 60.0;
const AFTER_STOP: f64 = 60.0;
/// Older failures are no news. There are some if the default receiver was switched off for a while.
const MAX_FAILURE_AGE: f64 = DAY;
/// Work that has rested for longer is not announced. This must be less than [`RETENTION`], since only the stored announcement
/// prevents a second one.
const MAX_WORK_AGE: f64 = 7.0 * DAY;
/// An announcement expires if no worker with a default receiver has run for this long.
const EXPIRY: f64 = 7.0 * DAY;
/// Settled announcements are removed after this time, since `clean` finds notifications only by their task.
const RETENTION: f64 = 30.0 * DAY;
const REMOVED_AT_ONCE: i64 = 100;

/// Creates the missing cursors of a receiver. What happened earlier is not announced.
#[derive(Debug, Clone)]
pub(crate) struct BeginAnnouncing {
    pub receiver: DefaultReceiver,
    /// When, in Unix seconds.
    pub at: f64,
}

impl Operation for BeginAnnouncing {
    const NAME: &'static str = "prepare the notifications of the default receiver";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        use leasehold_meta::dsl;
        let newest = newest(conn)?.to_string();
        let now = self.at.to_string();
        for (event, key, value) in [
            (NotifyOn::Failure, FAILURES, &newest),
            (NotifyOn::Drained, DRAINED, &newest),
            (NotifyOn::NeedsYou, NEEDS_YOU, &newest),
            (NotifyOn::NeedsYou, NEEDS_YOU_SINCE, &now),
        ] {
            if self.receiver.wants(event) {
                let row = (dsl::key.eq(key), dsl::value.eq(value));
                on!(&mut *conn, c => {
                    diesel::insert_into(dsl::leasehold_meta).values(row).on_conflict_do_nothing().execute(c)
                })?;
            }
        }
        Ok(())
    }
}

/// The events after a cursor, up to `to`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Stretch {
    key: &'static str,
    from: EventId,
    to: EventId,
}

impl Stretch {
    /// Returns nothing if no event follows the cursor.
    fn read(conn: &mut AnyConn, key: &'static str) -> QueryResult<Option<Stretch>> {
        let cursor = leasehold_meta::table.find(key).select(leasehold_meta::value);
        let cursor: Option<String> = cursor.first(conn).optional()?;
        let Some(from) = cursor.and_then(|text| text.parse().ok()) else { return Ok(None) };
        let to = newest(conn)?;
        Ok((to > from).then_some(Stretch { key, from, to }))
    }

    /// The SQL of the events `e` after the cursor, each with its task `r`. It ends in a condition.
    fn events(&self, conn: &AnyConn) -> String {
        let EventId { stamp, number } = self.from;
        let after = match conn {
            #[cfg(feature = "postgres")]
            AnyConn::Postgres(_) => format!("(e.stamp, e.number) > ({stamp}, {number})"),
            AnyConn::Sqlite(_) => format!("e.number > {number} AND e.stamp = {stamp}"),
        };
        format!(
            "leasehold_events AS e CROSS JOIN schedule_runs AS r
             WHERE {after} AND r.id = e.task_id AND coalesce(r.schedule_id, '') = ''"
        )
    }

    /// The part that needs no second check. An open transaction may still add an event before the newest one, but not here.
    fn settled(&self, conn: &mut AnyConn) -> QueryResult<Option<Stretch>> {
        let last = newest_event().run(conn)?.filter(|last| *last > self.from);
        Ok(last.map(|to| Stretch { to, ..*self }))
    }

    /// Moves the cursor. Returns false if another worker has moved it first.
    fn pass(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        use leasehold_meta::dsl;
        let cursor =
            dsl::leasehold_meta.find(self.key).filter(dsl::value.eq(self.from.to_string()));
        Ok(diesel::update(cursor).set(dsl::value.eq(self.to.to_string())).execute(conn)? > 0)
    }
}

/// The newest committed event. Unlike the feed, this does not wait for older transactions on PostgreSQL, which may be those of
/// any program on the server.
fn newest(conn: &mut AnyConn) -> QueryResult<EventId> {
    let order = match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => "stamp DESC, number DESC",
        AnyConn::Sqlite(_) => "number DESC",
    };
    let text = format!("SELECT stamp, number FROM leasehold_events ORDER BY {order} LIMIT 1");
    let (stamp, number) =
        sql::<(BigInt, BigInt)>(&text).get_result(conn).optional()?.unwrap_or((0, 0));
    Ok(EventId { stamp, number })
}

fn exists(conn: &mut AnyConn, rows: &str) -> QueryResult<bool> {
    sql::<Bool>(&format!("SELECT EXISTS (SELECT 1 FROM {rows})")).get_result(conn)
}

/// Returns the failed tasks that have no announcement yet, and the events that need no second check.
pub(crate) fn new_failures(now: f64) -> impl Query<Output = (Vec<String>, Option<Stretch>)> {
    query("find new failures", move |conn| {
        let Some(stretch) = Stretch::read(conn, FAILURES)? else { return Ok((Vec::new(), None)) };
        let settled = stretch.settled(conn)?;
        let failed = format!(
            "SELECT DISTINCT r.id FROM {} AND r.status IN ('failed', 'timed_out') AND r.updated_at > {}
             AND NOT EXISTS (SELECT 1 FROM leasehold_results AS m WHERE m.task_id = r.id AND m.next_id IS NOT NULL)
             AND NOT EXISTS (SELECT 1 FROM dispatch_outbox AS o WHERE o.dedup_key = '{FAILURE_KEY}' || r.id)",
            stretch.events(conn),
            now - MAX_FAILURE_AGE
        );
        Ok((sql::<Text>(&failed).load(conn)?, settled))
    })
}

/// Returns the newly ended tasks that have a worktree or one of these kinds, and the events that need no second check.
pub(crate) fn newly_ended_work(
    kinds: Vec<&'static str>,
) -> impl Query<Output = (Vec<String>, Option<Stretch>)> {
    query("find the work that has just ended", move |conn| {
        let Some(stretch) = Stretch::read(conn, NEEDS_YOU)? else { return Ok((Vec::new(), None)) };
        let settled = stretch.settled(conn)?;
        let ended = format!(
            "SELECT DISTINCT r.id FROM {} AND r.status IN ('completed', 'failed', 'timed_out', 'skipped', 'cancelled')
             AND (r.execution_target = '{TARGET}' OR r.action_kind IN ('{}'))",
            stretch.events(conn),
            kinds.join("', '")
        );
        Ok((sql::<Text>(&ended).load(conn)?, settled))
    })
}

/// Returns the time before which work that came to rest is no news, in Unix seconds.
pub(crate) fn work_is_news_since(now: f64) -> impl Query<Output = f64> {
    query("read since when work is announced", move |conn| {
        let since = leasehold_meta::table.find(NEEDS_YOU_SINCE).select(leasehold_meta::value);
        let since: String = since.first(conn)?;
        let since: f64 = since.parse().map_err(|error| DeserializationError(Box::new(error)))?;
        Ok(since.max(now - MAX_WORK_AGE))
    })
}

/// Lists the worktrees with a branch that were used since a time. Each has its id and the path of its repository.
pub(crate) fn recent_branches(since: f64) -> impl Query<Output = Vec<(String, String)>> {
    query("find the recent branches", move |conn| {
        use leasehold_worktrees::dsl;
        let recent = dsl::leasehold_worktrees
            .filter(dsl::updated_at.ge(since))
            .filter(dsl::branch.is_not_null());
        let repository = sql::<Text>("coalesce(imported_to, repository)");
        recent.select((dsl::tree_id, repository)).distinct().load(conn)
    })
}

/// Returns those of the keys that a stored notification has.
pub(crate) fn announced_among(keys: Vec<String>) -> impl Query<Output = HashSet<String>> {
    query("check what has been announced", move |conn| {
        use dispatch_outbox::dsl;
        let stored = dsl::dispatch_outbox.filter(dsl::dedup_key.eq_any(&keys));
        let stored: Vec<Option<String>> = stored.select(dsl::dedup_key).load(conn)?;
        Ok(stored.into_iter().flatten().collect())
    })
}

/// Returns the limits whose announcement does not match their state: they have closed, or were opened by an earlier release.
pub(crate) fn changed_limits() -> impl Query<Output = Vec<String>> {
    query("find newly closed limits", move |conn| {
        use dispatch_outbox::dsl;
        // These bounds hold in every collation, also in those that ignore punctuation.
        let keys: Vec<Option<String>> = dsl::dispatch_outbox
            .select(dsl::dedup_key)
            .filter(dsl::dedup_key.between("leasehold.closed", "leasehold.closee"))
            .load(conn)?;
        let prefix = closing_key("");
        let announced = keys.iter().flatten().filter_map(|key| key.strip_prefix(&prefix));
        let announced = limits::named(conn, announced)?.into_iter().map(|limit| limit.name);
        let announced: HashSet<String> = announced.collect();
        let closed = limits::closed_for_good(conn)?;
        let mut changed: Vec<String> = closed.symmetric_difference(&announced).cloned().collect();
        changed.sort();
        Ok(changed)
    })
}

/// A busy period that is over.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Drained {
    pub events: Stretch,
    /// When it began, in Unix seconds. Absent if there is nothing to report, as when a task was only queued for next week.
    pub since: Option<f64>,
}

/// Returns the latest busy period, if it is over and has no announcement yet. `offer` is that of the calling worker.
pub(crate) fn drained(offer: Offer, now: f64) -> impl Query<Output = Option<Drained>> {
    query("check whether the queue has drained", move |conn| {
        // Otherwise a task that changes its status between two reads could be missed by both.
        at_one_moment(conn, |conn| {
            let Some(events) = Stretch::read(conn, DRAINED)? else { return Ok(None) };
            if is_busy(conn, &offer, now)? {
                return Ok(None);
            }
            let rows = events.events(conn);
            // Cancelling a task that never started causes no report: the user already knows.
            let ended = "r.status IN ('completed', 'failed', 'timed_out', 'skipped')
                         OR r.status = 'cancelled' AND r.lease_attempts > 0";
            let since = match exists(conn, &format!("{rows} AND ({ended})"))? {
                true => sql::<Nullable<Double>>(&format!("SELECT min(e.created_at) FROM {rows}"))
                    .get_result(conn)?,
                false => None,
            };
            Ok(Some(Drained { events, since }))
        })
    })
}

/// Whether a task is running, or will run unattended. A task that waits for other tasks needs no check: either one
/// of those counts, or it cannot run either.
fn is_busy(conn: &mut AnyConn, own: &Offer, now: f64) -> QueryResult<bool> {
    let running = "schedule_runs WHERE status = 'running' AND coalesce(schedule_id, '') = ''";
    let waking = format!(
        "leasehold_tasks AS t CROSS JOIN schedule_runs AS r WHERE t.wake_at IS NOT NULL AND r.id = t.task_id
         AND (r.status = 'retry_wait' OR r.status = 'waiting_dependency' AND t.wake_at <= {})",
        now + STARTS_SOON
    );
    if exists(conn, running)? || exists(conn, &waking)? || !due_batches().run(conn)?.is_empty() {
        return Ok(true);
    }
    let pauses = paused_scopes().run(conn)?;
    // A reserve can hold tasks for days, and the night's results must not wait for them.
    let held = quotas::held(conn, now, now + STARTS_SOON)?;
    let full_limits = Some(held.into_iter().chain(limits::closed_for_good(conn)?).collect());
    let reports = list_reports().run(conn)?;
    let mut offers = vec![own.clone()];
    for worker in list_workers().run(conn)? {
        let report = reports.iter().find(|(id, _)| *id == worker.worker_id).map(|(_, it)| it);
        let has_stopped =
            report.and_then(|report| report.left_at).is_some_and(|at| at < now - AFTER_STOP);
        if !has_stopped && worker.last_heartbeat_at > now - AFTER_DEATH {
            offers.push(offer_of(&worker, report, own));
        }
    }
    for offer in offers {
        let offer = Offer { full_limits: full_limits.clone(), ..offer };
        let pauses = pauses.for_worker(&offer.capabilities);
        if (Outstanding { offer }).any_queued(conn, &pauses)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// What a worker can run, by its last heartbeat.
fn offer_of(worker: &Worker, report: Option<&WorkerReport>, own: &Offer) -> Offer {
    let tokens = |list: &JsonText| required_tokens(Some(&list.0)).unwrap_or_default();
    let (capabilities, targets) = (&worker.advertised_capabilities, &worker.execution_targets);
    let kinds = report.and_then(|report| report.kinds.as_ref());
    let commands = report.and_then(|report| report.commands.as_ref());
    Offer {
        kinds: kinds.map_or(Kinds::Any, |kinds| Kinds::of(tokens(kinds))),
        commands: commands.map(|names| AllowList::of(tokens(names).iter().map(String::as_str))),
        ..Offer::new(&tokens(capabilities), &tokens(targets), own.classes.clone())
    }
}

/// What is announced.
#[derive(Debug, Clone)]
pub(crate) enum News {
    /// The failure of this task.
    Failure { task_id: String, receiver: DefaultReceiver },
    /// A piece of work needs its user.
    NeedsYou { occasion: Occasion, document: String },
    /// The state of this limit.
    Limit(String),
    /// The end of a busy period, with the document of its report.
    Drained { events: Stretch, document: String },
    /// These events need no announcement, or have theirs.
    Nothing(Stretch),
}

/// Stores an announcement, unless a worker has done so before.
#[derive(Debug, Clone)]
pub(crate) struct Announce {
    pub news: News,
    /// The id of the notification.
    pub id: String,
    /// When, in Unix seconds.
    pub at: f64,
}

impl Operation for Announce {
    const NAME: &'static str = "store a notification for the default receiver";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        let (document, key, task_id) = match &self.news {
            News::Nothing(events) => return events.pass(conn).map(drop),
            News::Drained { events, document } => {
                if !events.pass(conn)? {
                    return Ok(());
                }
                (document.clone(), format!("leasehold.drained:{}", events.to), None)
            }
            News::Failure { task_id, receiver } => {
                let Some(key) = failure_key(conn, task_id, receiver)? else { return Ok(()) };
                let Some(document) = task_document(conn, task_id, &self.id)? else { return Ok(()) };
                (document, key, Some(task_id.as_str()))
            }
            News::NeedsYou { occasion, document } => {
                if find_task(occasion.task_id.clone()).run(conn)?.is_none() {
                    return Ok(());
                }
                (document.clone(), occasion.key(), Some(occasion.task_id.as_str()))
            }
            News::Limit(name) => match lock_closed(conn, name)? {
                Some(limit) => (limit_closed(&self.id, self.at, &limit), closing_key(name), None),
                None => return forget_closing(conn, name),
            },
        };
        let notification = NewNotification {
            id: &self.id,
            kind: MESSAGE,
            to: DEFAULT_RECEIVER,
            document,
            key,
            task_id,
            attempts: DEFAULT_ATTEMPTS,
            within: Some(EXPIRY),
            at: self.at,
        };
        notification.insert(conn)?;
        remove_settled(conn, self.at - RETENTION)
    }
}

/// The key of a failure's announcement, unless the receiver learns of it anyway. The tasks of a batch share one, so that only
/// the first failure is announced.
fn failure_key(
    conn: &mut AnyConn,
    task_id: &str,
    receiver: &DefaultReceiver,
) -> QueryResult<Option<String>> {
    let settings = stored_settings(conn, task_id)?.unwrap_or_default();
    let batch = settings.batch.map(|id| batch_row(conn, &id)).transpose()?.flatten();
    let (subject, own) = match batch {
        Some(batch) => {
            let notify = batch.notify.and_then(|text| serde_json::from_str(&text.0).ok());
            (format!("{}:{}", batch.id, batch.reopened), notify)
        }
        None => (task_id.to_owned(), settings.notify),
    };
    let is_notified = own.is_some_and(|own| receiver.is_at(&own.to));
    Ok((!is_notified).then(|| format!("{FAILURE_KEY}{subject}")))
}

/// Returns a limit if it is closed until somebody opens it. Nobody can open it before this transaction ends.
fn lock_closed(conn: &mut AnyConn, name: &str) -> QueryResult<Option<Limit>> {
    use leasehold_limits::dsl;
    let closed = dsl::leasehold_limits.find(name).filter(dsl::closed_until.ge(UNTIL_OPENED));
    if diesel::update(closed).set(dsl::slots.eq(dsl::slots)).execute(conn)? == 0 {
        return Ok(None);
    }
    Ok(limits::named(conn, [name])?.pop())
}

/// Removes some settled announcements that were stored before a time, with their history.
fn remove_settled(conn: &mut AnyConn, before: f64) -> QueryResult<()> {
    use dispatch_outbox::dsl;
    let settled = DispatchStatus::ALL.into_iter().filter(|status| status.is_settled());
    let old: Vec<String> = dsl::dispatch_outbox
        .select(dsl::id)
        .filter(ALL)
        .filter(dsl::created_at.lt(before))
        .filter(dsl::deliver_to.eq(DEFAULT_RECEIVER))
        .filter(dsl::status.eq_any(settled.map(DispatchStatus::as_str)))
        // A limit that is still closed would be announced again.
        .filter(dsl::dedup_key.is_null().or(dsl::dedup_key.not_like(closing_key("%"))))
        .limit(REMOVED_AT_ONCE)
        .load(conn)?;
    remove_notifications(conn, &old)
}

/// Returns when the first unsent announcement is due, in Unix seconds. One that is being sent counts as overdue.
pub(crate) fn next_announcement() -> impl Query<Output = Option<f64>> {
    query("find the unsent notifications of the default receiver", move |conn| {
        use dispatch_outbox::dsl;
        let unsent: Vec<(String, f64)> = dsl::dispatch_outbox
            .select((dsl::status, dsl::next_attempt_at))
            .filter(UNSENT)
            .filter(dsl::deliver_to.eq(DEFAULT_RECEIVER))
            .load(conn)?;
        let due = |(status, next): (String, f64)| match DispatchStatus::parse(&status) {
            Some(DispatchStatus::Delivering) => 0.0,
            _ => moment(next),
        };
        Ok(unsent.into_iter().map(due).min_by(f64::total_cmp))
    })
}
