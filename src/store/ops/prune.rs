//! Finding and removing tasks that have ended.

mod keeping;

pub(crate) use keeping::{DropRows, PruneRows, RowFate};

use super::{
    Operation, Page, Position, batches, conversations, lineage, output_chunks, removed_costs,
};
use crate::domain::dispatch::DispatchStatus;
use crate::domain::notification::dedup_key;
use crate::domain::status::Status;
use crate::domain::transition::Entity;
use crate::store::engine::{AnyConn, LARGE_CACHE, Query, query, swap_cache_size, with_large_cache};
use crate::store::fragments::{After, Condition, EndTime, Kept};
use crate::store::prelude::*;
use crate::store::rows::HistoryEntry;
use crate::store::schema::{dispatch_outbox, schedule_runs, status_transitions, workers};
use diesel::connection::SimpleConnection;
use std::collections::HashSet;
use std::ops::Range;

const PAGE_ROWS: i64 = 500;

/// Reads one page of the tasks that ended with one of these statuses in this period, in Unix seconds. Returns their creation
/// times and ids. Tasks of schedules are left out, since they belong to their scheduler.
///
/// lionagi's own worker stores no `ended_at`. The time of the last change counts for its tasks.
pub fn ended_tasks(
    statuses: Vec<Status>,
    period: Range<f64>,
    childless: bool,
    after: Position,
) -> impl Query<Output = Page<Position>> {
    query("list the tasks that have ended", move |conn| {
        use schedule_runs::dsl;
        let words: Vec<&str> = statuses.iter().map(|status| status.as_str()).collect();
        let mut tasks = dsl::schedule_runs
            .select((dsl::created_at, dsl::id))
            .filter(After("(created_at, id)", after.clone()))
            // No task ends before it is created. This condition ends the scan of the index.
            .filter(dsl::created_at.lt(period.end))
            .filter(dsl::status.eq_any(words))
            // With `schedule_id IS NULL` SQLite would choose lionagi's index of schedules, and sort.
            .filter(Condition("coalesce(schedule_id, '') = ''"))
            .filter(EndTime.lt(period.end))
            .filter(EndTime.ge(period.start))
            .order((dsl::created_at.asc(), dsl::id.asc()))
            .limit(PAGE_ROWS)
            .into_boxed();
        if childless {
            tasks = tasks.filter(Condition(lineage::NOT_RETRIED));
        }
        let tasks: Vec<Position> = Kept(tasks).load(conn)?;
        Ok(Page::new(tasks, PAGE_ROWS, |last| Some(last.clone())))
    })
}

/// Removes the tasks of this list that have ended. Keep the list to a few thousand, so that no worker waits long.
#[derive(Debug, Clone)]
pub struct Prune {
    /// The tasks.
    pub task_ids: Vec<String>,
    /// The notifications of these tasks. Only settled ones are removed.
    pub notification_ids: Vec<String>,
    /// Whether the history is removed too.
    pub with_history: bool,
}

/// What was removed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Pruned {
    /// The number of tasks.
    pub tasks: usize,
    /// The number of history entries.
    pub history: usize,
}

impl Operation for Prune {
    const NAME: &'static str = "remove tasks that have ended";
    type Output = Pruned;

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Pruned> {
        with_large_cache(conn, |conn| self.remove(conn, RowFate::Keep))
    }
}

impl Prune {
    fn remove(&self, conn: &mut AnyConn, fate: RowFate) -> QueryResult<Pruned> {
        let task_ids = ended(conn, &self.task_ids)?;
        if task_ids.is_empty() {
            return Ok(Pruned::default());
        }
        if fate == RowFate::Keep {
            keeping::keep_runs(conn, &task_ids)?;
        }
        conversations::forget(conn, &task_ids)?;
        removed_costs::keep(conn, &task_ids)?;
        let related = lineage::keep(conn, &task_ids)?;
        let ids = || task_ids.iter().map(String::as_str);
        // The foreign keys of lionagi's tables do not cascade. Those of leasehold's own tables do.
        diesel::update(schedule_runs::table)
            .filter(schedule_runs::chain_parent_id.eq_any(ids()))
            .set(schedule_runs::chain_parent_id.eq(None::<String>))
            .execute(conn)?;
        diesel::update(workers::table)
            .filter(workers::leased_run_id.eq_any(ids()))
            .set(workers::leased_run_id.eq(None::<String>))
            .execute(conn)?;
        // Unsent notifications and lionagi's own rows outlive the task.
        diesel::update(dispatch_outbox::table)
            .filter(dispatch_outbox::schedule_run_id.eq_any(ids()))
            .set(dispatch_outbox::schedule_run_id.eq(None::<String>))
            .execute(conn)?;
        // Notifications of other tasks, and those that are being sent again, stay.
        let mut notifications = settled_notifications(task_ids.clone()).run(conn)?;
        let chosen: HashSet<&String> = self.notification_ids.iter().collect();
        notifications.retain(|id| chosen.contains(id));
        diesel::delete(dispatch_outbox::table)
            .filter(dispatch_outbox::id.eq_any(&notifications))
            .execute(conn)?;
        let mut history = 0;
        if self.with_history {
            for (entity, ids) in
                [(Entity::ScheduleRun, &task_ids), (Entity::Dispatch, &notifications)]
            {
                history += diesel::delete(status_transitions::table)
                    .filter(status_transitions::entity_type.eq(entity.as_str()))
                    .filter(status_transitions::entity_id.eq_any(ids))
                    .execute(conn)?;
            }
        }
        let removed = schedule_runs::table.filter(schedule_runs::id.eq_any(ids()));
        let times: Vec<f64> = removed.clone().select(schedule_runs::created_at).load(conn)?;
        let tasks = diesel::delete(removed).execute(conn)?;
        super::submitters::forget_submitters(conn, &times)?;
        output_chunks::forget(conn, &task_ids)?;
        lineage::forget_unused(conn, related)?;
        batches::forget_emptied(conn, &task_ids)?;
        keeping::drop_rows(conn, &task_ids, fate)?;
        Ok(Pruned { tasks, history })
    }
}

/// Sets the connection's cache to `size`, or to [`LARGE_CACHE`] for `None`. Returns the previous size.
pub(crate) fn resize_cache(size: Option<i32>) -> impl Query<Output = i32> {
    query("resize the cache", move |conn| swap_cache_size(conn, size.unwrap_or(LARGE_CACHE)))
}

/// Lets SQLite overwrite its write-ahead log from the start, instead of growing it. This needs a connection that can write.
pub fn restart_log() -> impl Query<Output = ()> {
    query("restart the write-ahead log", |conn| match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => Ok(()),
        AnyConn::Sqlite(c) => c.batch_execute("PRAGMA wal_checkpoint(RESTART)"),
    })
}

/// Lists the settled notifications of these tasks. lionagi's own rows are left out.
pub fn settled_notifications(task_ids: Vec<String>) -> impl Query<Output = Vec<String>> {
    query("read the notifications of tasks that have ended", move |conn| {
        use dispatch_outbox::dsl;
        let settled = DispatchStatus::ALL.into_iter().filter(|status| status.is_settled());
        dsl::dispatch_outbox
            .select(dsl::id)
            .filter(dsl::dedup_key.eq_any(task_ids.iter().map(|id| dedup_key(id))))
            .filter(dsl::status.eq_any(settled.map(DispatchStatus::as_str)))
            .load(conn)
    })
}

/// Reads the whole history of some tasks and notifications, in no order.
pub fn whole_history(
    task_ids: Vec<String>,
    notification_ids: Vec<String>,
) -> impl Query<Output = Vec<HistoryEntry>> {
    query("read the history of tasks that have ended", move |conn| {
        use status_transitions::dsl;
        let mut history: Vec<HistoryEntry> = Vec::new();
        for (entity, ids) in
            [(Entity::ScheduleRun, &task_ids), (Entity::Dispatch, &notification_ids)]
        {
            let found: Vec<HistoryEntry> = dsl::status_transitions
                .select(HistoryEntry::as_select())
                .filter(dsl::entity_type.eq(entity.as_str()))
                .filter(dsl::entity_id.eq_any(ids))
                .load(conn)?;
            history.extend(found);
        }
        Ok(history)
    })
}

/// Returns the tasks that have ended and belong to no schedule. They stay locked until this transaction ends, so none
/// of them gets a new child.
fn ended(conn: &mut AnyConn, task_ids: &[String]) -> QueryResult<Vec<String>> {
    use schedule_runs::dsl;
    let words = Status::ALL.into_iter().filter(|status| status.is_terminal()).map(Status::as_str);
    let rows = dsl::schedule_runs
        .select(dsl::id)
        .filter(dsl::id.eq_any(task_ids))
        .filter(dsl::status.eq_any(words))
        .filter(dsl::schedule_id.is_null());
    match conn {
        // One order for all, so that two of these transactions cannot deadlock.
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => rows.order(dsl::id.asc()).for_update().load(c),
        AnyConn::Sqlite(c) => rows.load(c),
    }
}
