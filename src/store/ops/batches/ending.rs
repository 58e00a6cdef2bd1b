//! Halts batches, ends them, and reopens them for a retry.
//!
//! Workers detect a halt or an end from the task statuses, so it does not matter which program ended the tasks.

use diesel::dsl::exists;
use diesel::sql_types::Text;

use super::conditions::{DUE, FAILURES, MUST_HALT};
use super::reading::{BatchRow, batch_members, batch_row, described, slots_of};
use crate::domain::batch::task_name;
use crate::domain::dispatch::DispatchStatus;
use crate::domain::notification::{MESSAGE, Notify, batch_ended};
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::status::Status;
use crate::domain::transition::Principal;
use crate::domain::words::plural;
use crate::store::engine::{AnyConn, Evidence, Query, on, query};
use crate::store::ops::Operation;
use crate::store::ops::change::{Change, WORKER, swap, swap_member};
use crate::store::ops::limits::{RemoveLimit, SetLimit};
use crate::store::ops::lineage::lineage;
use crate::store::ops::new_notification::NewNotification;
use crate::store::ops::outbox::remove_notifications;
use crate::store::ops::tasks::locked_status;
use crate::store::prelude::*;
use crate::store::schema::{
    dispatch_outbox, leasehold_batch_tasks as members, leasehold_batches as batches,
};

const WAITING: [Status; 3] = [Status::Queued, Status::WaitingDependency, Status::RetryWait];
const FAILED: [Status; 2] = [Status::Failed, Status::TimedOut];
/// A notification names this many failed tasks.
const NAMED_FAILURES: u32 = 10;

fn notification_key(id: &str, reopened: i32) -> String {
    format!("leasehold.batch_ended:{id}:{reopened}")
}

/// Finds the id of the latest notification about the end of a batch.
pub(crate) fn batch_notification(id: String) -> impl Query<Output = Option<String>> {
    query("find the notification of a batch", move |conn| {
        let Some(row) = batch_row(conn, &id)? else { return Ok(None) };
        // A batch that is open again has the notification of its previous end.
        let round = row.reopened - i32::from(row.ended_at.is_none());
        let sent = dispatch_outbox::table
            .filter(dispatch_outbox::dedup_key.eq(notification_key(&id, round)));
        sent.select(dispatch_outbox::id).first(conn).optional()
    })
}

/// Lists the batches that need [`HaltBatch`] or [`EndBatch`], each with whether it has waiting tasks to cancel.
pub(crate) fn due_batches() -> impl Query<Output = Vec<(String, bool)>> {
    query("find the batches that are due", |conn| {
        let ids: Vec<String> = batches::table.select(batches::id).filter(DUE).load(conn)?;
        ids.into_iter().map(|id| Ok((id.clone(), has_status(conn, &id, &WAITING)?))).collect()
    })
}

/// Whether a task of the batch has one of these statuses.
pub(in crate::store::ops) fn has_status(
    conn: &mut AnyConn,
    id: &str,
    statuses: &[Status],
) -> QueryResult<bool> {
    for status in statuses {
        let tasks = members::table.filter(members::batch_id.eq(id));
        let tasks = tasks.filter(members::status.eq(status.as_str()));
        if diesel::select(exists(tasks)).get_result(conn)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Locks a batch against its end, a retry and new dependents, and reads it.
fn locked(conn: &mut AnyConn, id: &str) -> QueryResult<Option<BatchRow>> {
    match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => {
            batches::table.find(id).select(BatchRow::as_select()).for_update().first(c).optional()
        }
        AnyConn::Sqlite(_) => batch_row(conn, id),
    }
}

/// Returns the final status of a batch, which it lacks while it is open. Returns nothing for an id of no batch.
pub(in crate::store::ops) fn end_of_batch(
    conn: &mut AnyConn,
    id: &str,
) -> QueryResult<Option<Option<String>>> {
    Ok(locked(conn, id)?.map(|row| row.ended_as))
}

/// Cancels waiting tasks of a batch that has too many failures: one for each transition id.
#[derive(Debug, Clone)]
pub(crate) struct HaltBatch {
    pub id: String,
    /// When, in Unix seconds.
    pub at: f64,
    pub transition_ids: Vec<String>,
}

impl Operation for HaltBatch {
    const NAME: &'static str = "halt a batch";

    /// The cancelled tasks.
    type Output = Vec<String>;

    fn evidence(&self, cancelled: &Vec<String>) -> Option<Evidence<'_>> {
        let first = self.transition_ids.first().filter(|_| !cancelled.is_empty())?;
        Some(Evidence::HistoryEntry(first))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Vec<String>> {
        let Some(row) = locked(conn, &self.id)? else { return Ok(Vec::new()) };
        let halting = batches::table.find(&self.id).filter(MUST_HALT);
        if diesel::update(halting).set(batches::is_halted.eq(1)).execute(conn)? == 0 {
            return Ok(Vec::new());
        }
        let failures = plural(row.halt_after.unwrap_or(1), "failure");
        let why = format!("batch {} halted after {failures}", row.name);
        let (reason, by) = (Reason::new(ReasonCode::HALTED, why), Principal::system(WORKER));
        let mut cancelled = Vec::new();
        for status in WAITING {
            let room = u32::try_from(self.transition_ids.len() - cancelled.len()).unwrap_or(0);
            for task in batch_members(self.id.clone(), vec![status], 0, room).run(conn)? {
                let (edge, id) =
                    ((status, Status::Cancelled), &self.transition_ids[cancelled.len()]);
                let change = Change::unleased(&task.task_id, edge, &reason, &by, self.at, id);
                if swap(conn, &change)?.is_some() {
                    cancelled.push(task.task_id);
                } else if locked_status(conn, &task.task_id)?.is_none() {
                    // Another program has deleted it. The batch would stay due for good.
                    swap_member(conn, &task.task_id, (&task.task_id, Status::Cancelled))?;
                }
            }
        }
        Ok(cancelled)
    }
}

/// Records the end of a batch whose tasks have all ended: wakes its dependents, and stores its notification.
#[derive(Debug, Clone)]
pub(crate) struct EndBatch {
    pub id: String,
    /// When, in Unix seconds.
    pub at: f64,
    pub notification_id: String,
}

impl Operation for EndBatch {
    const NAME: &'static str = "end a batch";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        let Some(row) = locked(conn, &self.id)?.filter(|row| row.ended_at.is_none()) else {
            return Ok(());
        };
        let batch = described(conn, row.clone(), self.at)?;
        if !batch.has_ended() {
            return Ok(());
        }
        let mut slots = None;
        if let Some(name) = row.limit_name {
            slots = slots_of(conn, &name)?;
            RemoveLimit { name }.run(conn)?;
        }
        let status = batch.status().as_str();
        let end = (
            batches::ended_at.eq(self.at),
            batches::ended_as.eq(status),
            batches::max_parallel.eq(slots),
        );
        diesel::update(batches::table.find(&self.id)).set(end).execute(conn)?;
        wake_dependents(conn, &self.id, status)?;

        let notify = row.notify.and_then(|text| serde_json::from_str::<Notify>(&text.0).ok());
        let Some(notify) = notify else { return Ok(()) };
        let failed = batch_members(self.id.clone(), FAILED.into(), 0, NAMED_FAILURES).run(conn)?;
        let failed: Vec<_> =
            failed.iter().map(|task| task_name(&batch.name, task.number)).collect();
        let notification = NewNotification {
            id: &self.notification_id,
            kind: MESSAGE,
            to: &notify.to,
            document: batch_ended(&self.notification_id, self.at, &batch, &failed),
            key: notification_key(&self.id, row.reopened),
            task_id: None,
            attempts: notify.attempts,
            within: notify.within,
            at: self.at,
        };
        notification.insert(conn)
    }
}

/// Does for a batch what the trigger `leasehold_dependents_wake` does for a task.
fn wake_dependents(conn: &mut AnyConn, id: &str, status: &str) -> QueryResult<()> {
    const EDGES: &str = "UPDATE leasehold_dependencies SET ended_as = $1 WHERE after_id = $2";
    const TASKS: &str = "UPDATE leasehold_tasks SET wake_at = CASE WHEN wake_at > 0 AND ($1 = 'completed' OR NOT EXISTS (
    SELECT 1 FROM leasehold_dependencies AS d WHERE d.task_id = leasehold_tasks.task_id AND d.after_id = $2 AND d.must_complete = 1
  )) THEN wake_at ELSE 0 END
WHERE task_id IN (SELECT d.task_id FROM leasehold_dependencies AS d WHERE d.after_id = $2)";
    for sql in [EDGES, TASKS] {
        on!(&mut *conn, c => diesel::sql_query(sql).bind::<Text, _>(status).bind::<Text, _>(id).execute(c))?;
    }
    Ok(())
}

/// Lets a retry stand for the task that it repeats. [`reopen`] must follow in the same transaction.
pub(in crate::store::ops) fn replace_task(
    conn: &mut AnyConn,
    ended_id: &str,
    retry_id: &str,
) -> QueryResult<()> {
    let retry = (retry_id, Status::Queued);
    if !swap_member(conn, ended_id, retry)? {
        // The task was retried before.
        for other in lineage(conn, ended_id)? {
            swap_member(conn, &other.id, retry)?;
        }
    }
    Ok(())
}

/// Opens a batch again, after some of its tasks were retried. `now` is in Unix seconds.
pub(in crate::store::ops) fn reopen(conn: &mut AnyConn, id: &str, now: f64) -> QueryResult<()> {
    const EDGES: &str = "UPDATE leasehold_dependencies SET ended_as = NULL WHERE after_id = $1
  AND EXISTS (SELECT 1 FROM schedule_runs AS r WHERE r.id = task_id AND r.status = 'waiting_dependency')";
    // The failure of the batch has replaced their start times by 0.
    const TASKS: &str = "UPDATE leasehold_tasks SET wake_at = not_before WHERE wake_at = 0 AND not_before > $1
  AND task_id IN (SELECT d.task_id FROM leasehold_dependencies AS d WHERE d.after_id = $2 AND d.ended_as IS NULL)";
    let Some(row) = locked(conn, id)? else { return Ok(()) };
    let batch = batches::table.find(id);
    if row.halt_after.is_some() {
        let failed = diesel::dsl::sql::<diesel::sql_types::Integer>(FAILURES);
        let reset = (batches::old_failures.eq(failed), batches::is_halted.eq(0));
        diesel::update(batch).set(reset).execute(conn)?;
    }
    if row.ended_at.is_none() {
        return Ok(());
    }
    let open = (
        batches::ended_at.eq(None::<f64>),
        batches::ended_as.eq(None::<String>),
        batches::reopened.eq(row.reopened.saturating_add(1)),
    );
    diesel::update(batch).set(open).execute(conn)?;
    if let Some(name) = row.limit_name {
        SetLimit { name, slots: row.max_parallel, only_missing: true }.run(conn)?;
    }
    on!(&mut *conn, c => diesel::sql_query(EDGES).bind::<Text, _>(id).execute(c))?;
    let tasks = diesel::sql_query(TASKS).bind::<diesel::sql_types::Double, _>(now);
    on!(conn, c => tasks.bind::<Text, _>(id).execute(c).map(drop))
}

/// Removes the ended batches of these removed tasks, if none of their tasks is left.
pub(in crate::store::ops) fn forget_emptied(
    conn: &mut AnyConn,
    task_ids: &[String],
) -> QueryResult<()> {
    // From the last task, since the first ones are removed first.
    const LAST_STORED: &str = "SELECT m.task_id AS id FROM leasehold_batch_tasks AS m WHERE m.batch_id = $1
  AND EXISTS (SELECT 1 FROM schedule_runs AS r WHERE r.id = m.task_id) ORDER BY m.number DESC LIMIT 1";
    #[derive(QueryableByName)]
    struct Stored {
        #[diesel(sql_type = Text, column_name = id)]
        _id: String,
    }
    let of_tasks = members::table.filter(members::task_id.eq_any(task_ids));
    let mut ids: Vec<String> = of_tasks.select(members::batch_id).load(conn)?;
    ids.sort_unstable();
    ids.dedup();
    for id in ids {
        let Some(row) = locked(conn, &id)?.filter(|row| row.ended_at.is_some()) else { continue };
        let stored: Vec<Stored> =
            on!(&mut *conn, c => diesel::sql_query(LAST_STORED).bind::<Text, _>(&id).load(c))?;
        if !stored.is_empty() {
            continue;
        }
        diesel::delete(members::table.filter(members::batch_id.eq(&id))).execute(conn)?;
        diesel::delete(batches::table.find(&id)).execute(conn)?;
        let keys = (0..=row.reopened).map(|reopened| notification_key(&id, reopened));
        let settled = DispatchStatus::ALL.into_iter().filter(|status| status.is_settled());
        let notifications: Vec<String> = dispatch_outbox::table
            .select(dispatch_outbox::id)
            .filter(dispatch_outbox::dedup_key.eq_any(keys))
            .filter(dispatch_outbox::status.eq_any(settled.map(DispatchStatus::as_str)))
            .load(conn)?;
        remove_notifications(conn, &notifications)?;
    }
    Ok(())
}
