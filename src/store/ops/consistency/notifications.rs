//! Checks the notifications of ended tasks.

use std::collections::{HashMap, HashSet};

use super::{PAGE_ROWS, Verified, answers, history_of};
use crate::domain::consistency::{self, Fault, NotificationEntry};
use crate::domain::notification::dedup_key;
use crate::domain::settings::TaskSettings;
use crate::domain::transition::Entity;
use crate::store::columns::JsonText;
use crate::store::engine::AnyConn;
use crate::store::fragments::{After, START};
use crate::store::ops::outbox::ALL;
use crate::store::prelude::*;
use crate::store::schema::{dispatch_outbox, leasehold_tasks, schedule_runs, status_transitions};

#[derive(Queryable, Selectable)]
#[diesel(table_name = dispatch_outbox)]
struct Row {
    id: String,
    payload: JsonText,
    status: String,
    attempt: i32,
    schedule_run_id: Option<String>,
    created_at: f64,
}

/// Compares each notification with its own history and with its task.
pub(crate) fn check_stored(conn: &mut AnyConn, verified: &mut Verified) -> QueryResult<()> {
    use dispatch_outbox::dsl;
    let mut after = START;
    loop {
        let rows: Vec<Row> = dsl::dispatch_outbox
            .select(Row::as_select())
            .filter(ALL)
            .filter(After("(created_at, id)", after))
            .order((dsl::created_at.asc(), dsl::id.asc()))
            .limit(PAGE_ROWS)
            .load(conn)?;
        let Some(end) = rows.last() else { return Ok(()) };
        after = (end.created_at, end.id.clone());
        let ids: Vec<&str> = rows.iter().map(|row| row.id.as_str()).collect();
        let mut history = history_of(conn, Entity::Dispatch, &ids)?;
        let mut answers = answers::of_notifications(conn, &ids)?;
        let task_ids: Vec<&str> =
            rows.iter().filter_map(|row| row.schedule_run_id.as_deref()).collect();
        let statuses: Vec<(String, String)> = schedule_runs::table
            .select((schedule_runs::id, schedule_runs::status))
            .filter(schedule_runs::id.eq_any(task_ids))
            .load(conn)?;
        let statuses: HashMap<String, String> = statuses.into_iter().collect();
        for row in rows {
            let told = told_status(&row.payload);
            let run_status = row.schedule_run_id.as_ref().and_then(|id| statuses.get(id)).cloned();
            let (transition_ids, history) = history.remove(&row.id).unwrap_or_default();
            let notification = NotificationEntry {
                answers: answers::take(&mut answers, &row.id, &transition_ids),
                history,
                status: row.status,
                attempt: row.attempt,
                told,
                run_status,
            };
            verified.notifications += 1;
            // The task may have been pruned.
            let name = row.schedule_run_id.unwrap_or(row.id);
            let faults = consistency::notification_faults(&notification);
            verified.faults.extend(faults.into_iter().map(|fault| (name.clone(), fault)));
        }
    }
}

/// Returns the status of the task that the notification reports.
fn told_status(payload: &JsonText) -> Option<String> {
    let payload = payload.value();
    let data = payload.as_object()?.get("data")?.as_object()?;
    data.get("status")?.as_str().map(str::to_owned)
}

/// Finds ended tasks whose notification is missing. lionagi leaves no notification when it ends a task, and it leaves
/// `ended_at` empty.
pub(crate) fn find_missing(conn: &mut AnyConn, verified: &mut Verified) -> QueryResult<()> {
    let mut after = String::new();
    loop {
        let rows: Vec<(String, Option<JsonText>)> = leasehold_tasks::table
            .select((leasehold_tasks::task_id, leasehold_tasks::settings))
            .filter(leasehold_tasks::task_id.gt(&after))
            .order(leasehold_tasks::task_id.asc())
            .limit(PAGE_ROWS)
            .load(conn)?;
        let Some((last, _)) = rows.last() else { return Ok(()) };
        after.clone_from(last);
        let wanted = rows.iter().filter_map(|(id, settings)| {
            let settings = TaskSettings::parse(&settings.as_ref()?.0).ok()?;
            settings.notify.map(|_| id.as_str())
        });
        let ended: Vec<String> = schedule_runs::table
            .select(schedule_runs::id)
            .filter(schedule_runs::id.eq_any(wanted))
            .filter(schedule_runs::ended_at.is_not_null())
            .load(conn)?;
        let stored = stored_keys(conn, &ended)?;
        for task_id in ended.into_iter().filter(|id| !stored.contains(&dedup_key(id))) {
            // A notification with a history was tried, and may have been removed since.
            if !was_tried(conn, &task_id)? {
                let what = "the task has ended, but its notification is missing".into();
                verified.faults.push((task_id, Fault { check: "notification", what }));
            }
        }
    }
}

/// Returns the keys of the stored notifications of these tasks.
fn stored_keys(conn: &mut AnyConn, task_ids: &[String]) -> QueryResult<HashSet<String>> {
    let keys = task_ids.iter().map(|id| dedup_key(id));
    let stored: Vec<Option<String>> = dispatch_outbox::table
        .select(dispatch_outbox::dedup_key)
        .filter(dispatch_outbox::dedup_key.eq_any(keys))
        .load(conn)?;
    Ok(stored.into_iter().flatten().collect())
}

/// Returns whether the task's notification has a history. The notification has the id of one of the task's transitions.
fn was_tried(conn: &mut AnyConn, task_id: &str) -> QueryResult<bool> {
    use status_transitions::dsl;
    let transition_ids: Vec<String> = dsl::status_transitions
        .select(dsl::id)
        .filter(dsl::entity_type.eq(Entity::ScheduleRun.as_str()))
        .filter(dsl::entity_id.eq(task_id))
        .load(conn)?;
    let ids: Vec<&str> = transition_ids.iter().map(String::as_str).collect();
    Ok(!history_of(conn, Entity::Dispatch, &ids)?.is_empty())
}
