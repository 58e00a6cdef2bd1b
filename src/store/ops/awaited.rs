//! Finds the queued tasks that must run before a wait can end.

use std::collections::HashSet;

use super::batches::{batch_members, batch_names};
use super::claims::Row;
use super::dependencies::open_dependencies;
use crate::domain::claim_plan::PAGE_ROWS;
use crate::domain::run::QueuedTask;
use crate::domain::status::Status;
use crate::store::engine::{Query, query};
use crate::store::fragments::{IDS_PER_STATEMENT, QUEUED};
use crate::store::prelude::*;
use crate::store::schema::schedule_runs;

/// Tasks and batches with all their dependencies, and the queued tasks among them.
pub(crate) struct AwaitedTasks {
    pub ids: HashSet<String>,
    pub queued: Vec<QueuedTask>,
}

/// Follows these tasks and batches until it has found about one page of queued tasks.
pub(crate) fn awaited_tasks(ids: Vec<String>) -> impl Query<Output = AwaitedTasks> {
    query("read the tasks that a task is waiting for", move |conn| {
        let (mut pending, mut visited, mut queued) = (ids.clone(), HashSet::new(), Vec::new());
        while !pending.is_empty() && queued.len() < PAGE_ROWS {
            let chunk = pending.drain(..pending.len().min(IDS_PER_STATEMENT));
            let ids: Vec<String> = chunk.filter(|id| visited.insert(id.clone())).collect();
            let rows = schedule_runs::table.filter(schedule_runs::id.eq_any(&ids)).filter(QUEUED);
            let rows: Vec<Row> = rows.select(Row::as_select()).load(conn)?;
            queued.extend(rows.into_iter().map(QueuedTask::from));
            pending
                .extend(open_dependencies(conn, &ids)?.into_values().flatten().map(|(id, _)| id));
            for batch in batch_names(ids).run(conn)?.into_keys() {
                let statuses = vec![Status::Queued, Status::WaitingDependency];
                let members = batch_members(batch, statuses, 0, PAGE_ROWS as u32).run(conn)?;
                pending.extend(members.into_iter().map(|member| member.task_id));
            }
        }
        Ok(AwaitedTasks { ids: visited, queued })
    })
}
