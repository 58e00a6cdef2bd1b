//! Reading all tasks with some statuses or names.

use crate::domain::erased::Sort;
use crate::domain::status::Status;
use crate::store::engine::{Query, at_one_moment, query};
use crate::store::fragments::{Condition, IDS_PER_STATEMENT};
use crate::store::prelude::*;
use crate::store::rows::Run;
use crate::store::schema::{leasehold_tasks, schedule_runs};

/// Leaves out the row of a schedule of Studio whose run has a task of its own.
const LISTED: Condition = Condition("coalesce(execution_target, '') <> 'leasehold'");

/// Lists the tasks with one of these statuses, or all tasks, oldest first.
pub(crate) fn tasks_with(statuses: Vec<Status>) -> impl Query<Output = Vec<Run>> {
    query("select tasks by status", move |conn| {
        let all = || schedule_runs::table.select(Run::as_select()).filter(LISTED);
        if statuses.is_empty() {
            return all().load(conn).map(oldest_first);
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
                tasks.extend(rows.load::<Run>(conn)?);
            }
            Ok(oldest_first(tasks))
        })
    })
}

/// Lists the tasks whose name `matches`, oldest first.
pub(crate) fn tasks_named(matches: impl Fn(&str) -> bool) -> impl Query<Output = Vec<Run>> {
    query("select tasks by name", move |conn| {
        use leasehold_tasks::dsl;
        let mut named: Vec<(String, Option<String>)> = dsl::leasehold_tasks
            .select((dsl::task_id, dsl::name))
            .filter(dsl::name.is_not_null())
            .load(conn)?;
        named.retain(|(_, name)| name.as_deref().is_some_and(&matches));
        let mut tasks = Vec::new();
        for named in named.chunks(IDS_PER_STATEMENT) {
            let ids = named.iter().map(|(id, _)| id.as_str());
            let rows = schedule_runs::table.filter(schedule_runs::id.eq_any(ids));
            tasks.extend(rows.select(Run::as_select()).load::<Run>(conn)?);
        }
        Ok(oldest_first(tasks))
    })
}

fn oldest_first(mut tasks: Vec<Run>) -> Vec<Run> {
    tasks.sort_with(|a, b| a.created_at.total_cmp(&b.created_at).then_with(|| a.id.cmp(&b.id)));
    tasks
}
