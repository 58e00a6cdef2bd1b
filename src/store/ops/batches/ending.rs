//! Halts batches, ends them, and reopens them for a retry.
//!
//! Workers detect a halt or an end from the task statuses, so it does not matter which program ended the tasks.

use std::collections::HashSet;

use diesel::dsl::exists;
use diesel::sql_types::Text;

use super::cancels::{begun_cancel, cancel_reason, finish_cancel};
use super::conditions::{DUE, FAILURES, MUST_HALT};
use super::reading::{
    BatchRow, batch_members, batch_row, described, has_status, open_failures, slots_of,
};
use crate::domain::batch::{Batch, task_name};
use crate::domain::capability::PAUSED;
use crate::domain::dispatch::DispatchStatus;
use crate::domain::notification::{MESSAGE, Notify, TaskFacts, batch_ended};
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::status::Status;
use crate::domain::transition::Principal;
use crate::domain::words::plural;
use crate::domain::work::tally::WorkTally;
use crate::store::engine::{AnyConn, Evidence, Query, on, query};
use crate::store::fragments::Condition;
use crate::store::ops::Operation;
use crate::store::ops::change::{Changes, WORKER, swap_all, swap_members};
use crate::store::ops::limits::{RemoveLimit, SetLimit};
use crate::store::ops::lineage::lineage;
use crate::store::ops::new_notification::NewNotification;
use crate::store::ops::outbox::remove_notifications;
use crate::store::ops::state_tokens::set_token;
use crate::store::ops::tasks::locked_statuses;
use crate::store::ops::work_items::work_items;
use crate::store::prelude::*;
use crate::store::schema::{
    dispatch_outbox, leasehold_batch_cancels, leasehold_batch_tasks as members,
    leasehold_batches as batches, leasehold_code as code, leasehold_kept_runs as kept_runs,
    leasehold_task_pauses,
};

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
        ids.into_iter()
            .map(|id| Ok((id.clone(), has_status(conn, &id, &Status::WAITING)?)))
            .collect()
    })
}

/// Locks a batch against its end, a retry and new dependents, and reads it.
pub(in crate::store::ops) fn locked(conn: &mut AnyConn, id: &str) -> QueryResult<Option<BatchRow>> {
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

/// Cancels waiting tasks of a batch that has too many failures, or whose cancel is unfinished: one for each transition id.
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
        let (halt, by) = match begun_cancel(conn, &self.id)? {
            Some(by) => (None, by),
            None if diesel::update(halting).set(batches::is_halted.eq(1)).execute(conn)? > 0 => {
                let failures = plural(row.halt_after.unwrap_or(1), "failure");
                let why = format!("batch {} halted after {failures}", row.name);
                (Some(Reason::new(ReasonCode::HALTED, why)), Principal::system(WORKER))
            }
            None => return Ok(Vec::new()),
        };
        let mut waiting = Vec::new();
        for status in Status::WAITING {
            let room = u32::try_from(self.transition_ids.len() - waiting.len()).unwrap_or(0);
            let members = batch_members(self.id.clone(), vec![status], 0, room).run(conn)?;
            waiting.extend(members.into_iter().map(|member| member.task_id));
        }
        // One statement locks them in the same order as the client whose cancel this may be.
        let stored = locked_statuses(conn, &waiting)?;
        let ids = || waiting.iter().map(String::as_str);
        // Another program has deleted these. The batch would stay due for good.
        let gone = ids().filter(|id| !stored.contains_key(*id)).map(|id| (id, id));
        swap_members(conn, &gone.collect::<Vec<_>>(), Status::Cancelled)?;
        let mut cancelled = Vec::new();
        for from in Status::WAITING {
            let unused = self.transition_ids[cancelled.len()..].iter().map(String::as_str);
            let tasks: Vec<_> =
                ids().filter(|id| stored.get(*id) == Some(&from)).zip(unused).collect();
            let (to, reason) =
                (Status::Cancelled, &halt.clone().unwrap_or_else(|| cancel_reason(from)));
            swap_all(conn, &Changes { from, to, reason, principal: &by, at: self.at }, &tasks)?;
            cancelled.extend(tasks.into_iter().map(|(id, _)| id.to_owned()));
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
    /// For the notification of a batch of agents or worktrees: the states of its work, and the first names that need their user.
    pub work: Option<(WorkTally, Vec<String>)>,
}

/// Whether the end of this batch sends a notification.
pub(crate) fn wants_notification(id: String) -> impl Query<Output = bool> {
    query("find whether a batch notifies", move |conn| {
        diesel::select(exists(batches::table.find(&id).filter(batches::notify.is_not_null())))
            .get_result(conn)
    })
}

impl Operation for EndBatch {
    const NAME: &'static str = "end a batch";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        let row = locked(conn, &self.id)?;
        finish_cancel(conn, &self.id)?;
        let Some(row) = row.filter(|row| row.ended_at.is_none()) else { return Ok(()) };
        let mut batch = described(conn, row.clone(), self.at)?;
        if !batch.has_ended() {
            return Ok(());
        }
        diesel::delete(leasehold_task_pauses::table.find(&self.id)).execute(conn)?;
        let mut slots = None;
        if let Some(name) = row.limit_name {
            slots = slots_of(conn, &name)?;
            RemoveLimit { name }.run(conn)?;
        }
        let status = batch.status().as_str();
        let end = (
            batches::ended_at.eq(batch.ended_at),
            batches::ended_as.eq(status),
            batches::max_parallel.eq(slots),
        );
        diesel::update(batches::table.find(&self.id)).set(end).execute(conn)?;
        wake_dependents(conn, &self.id, status)?;

        let notify = row.notify.and_then(|text| serde_json::from_str::<Notify>(&text.0).ok());
        let Some(notify) = notify else { return Ok(()) };
        // The notification says how long the batch took.
        batch.created_at = appended_at(conn, &self.id)?.unwrap_or(batch.created_at);
        let failed = batch_members(self.id.clone(), FAILED.into(), 0, NAMED_FAILURES).run(conn)?;
        let failed: Vec<_> =
            failed.iter().map(|task| task_name(&batch.name, task.number)).collect();
        let open = match &self.work {
            Some((tally, names)) => {
                batch.work = Some(tally.clone());
                names.iter().take(NAMED_FAILURES as usize).cloned().collect()
            }
            None => {
                let open = open_failures(self.id.clone(), NAMED_FAILURES).run(conn)?;
                Vec::from_iter(open.iter().map(|task| task_name(&batch.name, task.number)))
            }
        };
        let notification = NewNotification {
            id: &self.notification_id,
            kind: MESSAGE,
            to: &notify.to,
            document: batch_ended(
                &self.notification_id,
                self.at,
                &batch,
                &failed,
                &open,
                &latest_work(conn, &batch)?,
            ),
            key: notification_key(&self.id, row.reopened),
            task_id: None,
            attempts: notify.attempts,
            within: notify.within,
            at: self.at,
        };
        notification.insert(conn)
    }
}

/// The titles and costs of the last rows, if agents did them.
fn latest_work(conn: &mut AnyConn, batch: &Batch) -> QueryResult<Vec<TaskFacts>> {
    let after =
        i32::try_from(batch.counts.total.saturating_sub(NAMED_FAILURES as usize)).unwrap_or(0);
    let members = batch_members(batch.id.clone(), Vec::new(), after, NAMED_FAILURES).run(conn)?;
    let items = work_items(members.iter().map(|it| it.task_id.clone()).collect()).run(conn)?;
    let facts = members.iter().filter_map(|member| {
        let item = items.get(&member.task_id).filter(|item| item.is_agent)?;
        item.prompts.last().filter(|last| last.created_at >= batch.created_at)?;
        let (name, title) = (Some(task_name(&batch.name, member.number)), Some(item.title.clone()));
        Some(TaskFacts { name, title, total_usd: item.spent.usd, ..TaskFacts::default() })
    });
    Ok(facts.collect())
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

/// Lets each retry stand for the ended task that it repeats. [`reopen`] must follow in the same transaction.
pub(in crate::store::ops) fn replace_tasks(
    conn: &mut AnyConn,
    ended_and_retry: &[(&str, &str)],
) -> QueryResult<()> {
    let placed = swap_members(conn, ended_and_retry, Status::Queued)?;
    let placed: HashSet<&str> = placed.iter().map(String::as_str).collect();
    // These were retried before.
    for (ended_id, retry_id) in ended_and_retry.iter().filter(|(_, id)| !placed.contains(id)) {
        let others = lineage(conn, ended_id)?;
        let pairs: Vec<_> = others.iter().map(|other| (other.id.as_str(), *retry_id)).collect();
        swap_members(conn, &pairs, Status::Queued)?;
    }
    Ok(())
}

/// Opens a batch again, after some of its tasks were retried. If it is paused, so are the retries. `now` is in Unix seconds.
pub(in crate::store::ops) fn reopen(
    conn: &mut AnyConn,
    id: &str,
    retry_ids: &[&str],
    now: f64,
) -> QueryResult<()> {
    const EDGES: &str = "UPDATE leasehold_dependencies SET ended_as = NULL WHERE after_id = $1
  AND EXISTS (SELECT 1 FROM schedule_runs AS r WHERE r.id = task_id AND r.status = 'waiting_dependency')";
    // The failure of the batch has replaced their start times by 0.
    const TASKS: &str = "UPDATE leasehold_tasks SET wake_at = not_before WHERE wake_at = 0 AND not_before > $1
  AND task_id IN (SELECT d.task_id FROM leasehold_dependencies AS d WHERE d.after_id = $2 AND d.ended_as IS NULL)";
    let Some(row) = locked(conn, id)? else { return Ok(()) };
    diesel::delete(leasehold_batch_cancels::table.find(id)).execute(conn)?;
    if diesel::select(exists(leasehold_task_pauses::table.find(id))).get_result(conn)? {
        set_token(conn, retry_ids, PAUSED, true)?;
    }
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

/// Removes the ended batches of these removed tasks, if none of their tasks is left and nobody appends to them.
pub(in crate::store::ops) fn forget_emptied(
    conn: &mut AnyConn,
    task_ids: &[String],
) -> QueryResult<()> {
    let of_tasks = members::table.filter(members::task_id.eq_any(task_ids));
    let ids = of_tasks.select(members::batch_id).load(conn)?;
    forget(conn, ids, f64::NEG_INFINITY)
}

/// As [`forget_emptied`], for batches whose tasks another program has deleted.
pub(in crate::store::ops) fn forget_all_emptied(conn: &mut AnyConn) -> QueryResult<()> {
    let is_empty = Condition(
        "NOT EXISTS (SELECT 1 FROM leasehold_batch_tasks AS m JOIN schedule_runs AS r ON r.id = m.task_id \
         WHERE m.batch_id = leasehold_batches.id)",
    );
    let ids = batches::table.filter(is_empty).select(batches::id).load(conn)?;
    forget(conn, ids, f64::NEG_INFINITY)
}

/// Removes the ended batches without tasks whose latest append was before this time, in Unix seconds.
#[derive(Debug, Clone)]
pub(crate) struct ForgetBatches {
    pub before: f64,
}

impl Operation for ForgetBatches {
    const NAME: &'static str = "forget the rows of old batches";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        let ids = batches::table
            .filter(batches::appended_at.lt(self.before))
            .select(batches::id)
            .load(conn)?;
        forget(conn, ids, self.before)
    }
}

/// Whether a batch remembers its rows when its tasks are gone.
pub(crate) fn is_appended(id: String) -> impl Query<Output = bool> {
    query("find whether a batch was appended to", move |conn| {
        Ok(appended_at(conn, &id).optional()?.flatten().is_some())
    })
}

fn appended_at(conn: &mut AnyConn, id: &str) -> QueryResult<Option<f64>> {
    batches::table.find(id).select(batches::appended_at).first(conn)
}

fn forget(conn: &mut AnyConn, mut ids: Vec<String>, before: f64) -> QueryResult<()> {
    // From the last task, since the first ones are removed first.
    const LAST_STORED: &str = "SELECT m.task_id AS id FROM leasehold_batch_tasks AS m WHERE m.batch_id = $1
  AND EXISTS (SELECT 1 FROM schedule_runs AS r WHERE r.id = m.task_id) ORDER BY m.number DESC LIMIT 1";
    #[derive(QueryableByName)]
    struct Stored {
        #[diesel(sql_type = Text, column_name = id)]
        _id: String,
    }
    ids.sort_unstable();
    ids.dedup();
    for id in ids {
        let Some(row) = locked(conn, &id)?.filter(|row| row.ended_at.is_some()) else { continue };
        let stored: Vec<Stored> =
            on!(&mut *conn, c => diesel::sql_query(LAST_STORED).bind::<Text, _>(&id).load(c))?;
        if !stored.is_empty() || appended_at(conn, &id)? >= Some(before) {
            continue;
        }
        delete(conn, &row)?;
    }
    Ok(())
}

/// Removes an ended batch whose rows were all forgotten.
pub(in crate::store::ops) fn forget_if_empty(conn: &mut AnyConn, id: &str) -> QueryResult<()> {
    let Some(row) = locked(conn, id)?.filter(|row| row.ended_at.is_some()) else { return Ok(()) };
    if batch_members(id.to_owned(), Vec::new(), 0, 1).run(conn)?.is_empty() {
        delete(conn, &row)?;
    }
    Ok(())
}

fn delete(conn: &mut AnyConn, BatchRow { id, reopened, .. }: &BatchRow) -> QueryResult<()> {
    diesel::delete(members::table.filter(members::batch_id.eq(id))).execute(conn)?;
    diesel::delete(kept_runs::table.filter(kept_runs::batch_id.eq(id))).execute(conn)?;
    diesel::delete(code::table.filter(code::batch_id.eq(id))).execute(conn)?;
    diesel::delete(batches::table.find(id)).execute(conn)?;
    let keys = (0..=*reopened).map(|reopened| notification_key(id, reopened));
    let settled = DispatchStatus::ALL.into_iter().filter(|status| status.is_settled());
    let notifications: Vec<String> = dispatch_outbox::table
        .select(dispatch_outbox::id)
        .filter(dispatch_outbox::dedup_key.eq_any(keys))
        .filter(dispatch_outbox::status.eq_any(settled.map(DispatchStatus::as_str)))
        .load(conn)?;
    remove_notifications(conn, &notifications).map(drop)
}
