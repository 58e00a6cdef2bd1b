//! Pauses of single tasks and of batches.

use std::collections::HashSet;

use super::Operation;
use super::batches::{batch_names, locked_batch, member_ids};
use super::overview::names_of;
use super::state_tokens::{record_pauses, set_token};
use super::tasks::locked_statuses;
use crate::domain::capability::PAUSED;
use crate::domain::erased::Sort;
use crate::domain::pause::TaskPause;
use crate::domain::status::Status;
use crate::domain::transition::{Principal, PrincipalType};
use crate::store::engine::{AnyConn, Query, query, with_large_cache};
use crate::store::fragments::Condition;
use crate::store::meter::Meter;
use crate::store::prelude::*;
use crate::store::schema::leasehold_task_pauses::dsl;
use crate::store::sets::{Ids, TASKS_PER_TRANSACTION};

/// Matches the pauses of unfinished tasks and batches.
const IN_FORCE: &str = "coalesce(
  (SELECT status IN ('queued', 'running', 'waiting_dependency', 'retry_wait') FROM schedule_runs AS r WHERE r.id = leasehold_task_pauses.id),
  (SELECT ended_at IS NULL FROM leasehold_batches AS b WHERE b.id = leasehold_task_pauses.id), FALSE)";

/// Pauses or resumes tasks and batches, all in one transaction.
#[derive(Debug, Clone)]
pub(crate) struct PauseTasks {
    pub task_ids: Vec<String>,
    /// Their running tasks count too, so that a further attempt waits.
    pub batch_ids: Vec<String>,
    /// Who pauses them, when and why. Absent for a resume.
    pub pause: Option<(Principal, f64, Option<String>)>,
    pub meter: Meter,
}

impl Operation for PauseTasks {
    const NAME: &'static str = "pause or resume tasks";

    /// The tasks that were changed, and those that are running.
    type Output = (HashSet<String>, HashSet<String>);

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        let mut ids = Vec::new();
        for id in &self.batch_ids {
            // A retry then either is among the members, or sees the pause.
            locked_batch(conn, id)?;
            let unfinished = [&Status::WAITING[..], &[Status::Running]].concat();
            ids.extend(member_ids(id.clone(), unfinished).run(conn)?);
        }
        let statuses = locked_statuses(conn, ids.iter().chain(&self.task_ids))?.into_iter();
        let running = statuses.filter_map(|(id, status)| (status == Status::Running).then_some(id));
        let running: HashSet<String> = running.collect();
        let has_started = |id: &String| self.pause.is_some() && running.contains(id);
        ids.extend(self.task_ids.iter().filter(|id| !has_started(id)).cloned());
        let mut changed = HashSet::new();
        for (number, chunk) in ids.chunks(TASKS_PER_TRANSACTION).enumerate() {
            self.meter.reach_in_transaction(number * TASKS_PER_TRANSACTION, ids.len())?;
            changed.extend(with_large_cache(conn, |conn| {
                set_token(conn, chunk, PAUSED, self.pause.is_some())
            })?);
        }
        let named = self.task_ids.iter().filter(|id| changed.contains(*id)).chain(&self.batch_ids);
        if let Some((by, at, reason)) = &self.pause {
            let named = Vec::from_iter(named.map(String::as_str));
            record_pauses(conn, &named, by, *at, reason.as_deref())?;
        } else {
            let ids = Ids::new(conn, ids.iter().chain(&self.batch_ids));
            diesel::delete(dsl::leasehold_task_pauses.filter(ids.have("id"))).execute(conn)?;
            wake_workers(conn)?;
        }
        let over = diesel::dsl::not(Condition(IN_FORCE));
        diesel::delete(dsl::leasehold_task_pauses.filter(over)).execute(conn)?;
        Ok((changed, running))
    }
}

/// On PostgreSQL, workers look at the queue only after an event or a notification.
pub(super) fn wake_workers(conn: &mut AnyConn) -> QueryResult<()> {
    match conn {
        AnyConn::Sqlite(_) => Ok(()),
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => diesel::sql_query("NOTIFY leasehold").execute(c).map(drop),
    }
}

/// Lists the pauses of these tasks and batches, or all of them, oldest first.
pub(crate) fn task_pauses(ids: Option<Vec<String>>) -> impl Query<Output = Vec<TaskPause>> {
    query("read the pauses of tasks", move |conn| {
        let all = dsl::leasehold_task_pauses.filter(Condition(IN_FORCE));
        let mut rows: Vec<(String, f64, String, String, Option<String>)> = match &ids {
            Some(ids) => {
                let ids = Ids::new(conn, ids);
                all.filter(ids.have("id")).load(conn)?
            }
            None => all.load(conn)?,
        };
        rows.sort_with(|a, b| a.1.total_cmp(&b.1).then_with(|| a.0.cmp(&b.0)));
        let ids: Vec<String> = rows.iter().map(|(id, ..)| id.clone()).collect();
        let (mut batches, mut names) =
            (batch_names(ids.clone()).run(conn)?, names_of(ids).run(conn)?);
        let pause = |(id, since, source, actor, reason): (String, _, String, _, _)| {
            let kind = PrincipalType::parse(&source).unwrap_or(PrincipalType::Operator);
            let (batch, by) = (batches.remove(&id), Principal { kind, id: actor });
            let (is_batch, name) = (batch.is_some(), batch.or_else(|| names.remove(&id)));
            TaskPause { id, name, is_batch, since, by, reason }
        };
        Ok(rows.into_iter().map(pause).collect())
    })
}
