//! Finding all tasks with some statuses or names.

use crate::domain::status::Status;
use crate::store::engine::{Query, at_one_moment, query};
use crate::store::fragments::Condition;
use crate::store::prelude::*;
use crate::store::schema::{leasehold_tasks, schedule_runs};

/// Leaves out the row of a schedule of Studio whose run has a task of its own.
const LISTED: Condition = Condition("coalesce(execution_target, '') <> 'leasehold'");

/// Lists the ids of the tasks with one of these statuses, or of all tasks.
pub(crate) fn tasks_with(statuses: Vec<Status>) -> impl Query<Output = Vec<String>> {
    query("select tasks by status", move |conn| {
        let all = || schedule_runs::table.select(schedule_runs::id).filter(LISTED);
        if statuses.is_empty() {
            return all().load(conn);
        }
        // One snapshot, or a task that changes its status between two statements would be missed.
        at_one_moment(conn, |conn| {
            let mut tasks = Vec::new();
            for status in Status::ALL.into_iter().filter(|status| statuses.contains(status)) {
                let partial_index = Condition(match status {
                    Status::Queued => "status = 'queued' AND schedule_id IS NULL",
                    Status::Running => "status = 'running'",
                    _ => "status NOT IN ('queued', 'running')",
                });
                let rows =
                    all().filter(partial_index).filter(schedule_runs::status.eq(status.as_str()));
                tasks.extend(rows.load::<String>(conn)?);
            }
            Ok(tasks)
        })
    })
}

/// Lists the ids of the tasks whose name `matches`.
pub(crate) fn tasks_named(matches: impl Fn(&str) -> bool) -> impl Query<Output = Vec<String>> {
    query("select tasks by name", move |conn| {
        use leasehold_tasks::dsl;
        let mut named: Vec<(String, Option<String>)> = dsl::leasehold_tasks
            .select((dsl::task_id, dsl::name))
            .filter(dsl::name.is_not_null())
            .load(conn)?;
        named.retain(|(_, name)| name.as_deref().is_some_and(&matches));
        Ok(named.into_iter().map(|(id, _)| id).collect())
    })
}
