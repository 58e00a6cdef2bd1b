//! Finds the ended tasks and the directories that unfinished work still needs.

use std::collections::{BTreeMap, HashSet};
use std::fmt;
use std::path::Path;

use diesel::dsl::sql;
use diesel::sql_types::{Bool, Text};

use super::batches::batch_names;
use super::lineage::{NOT_RETRIED, latest, lineage};
use super::overview::names_of;
use super::worktrees::bases_of;
use crate::domain::json;
use crate::domain::status::Status;
use crate::domain::worktree::TARGET;
use crate::store::engine::{AnyConn, Query, at_one_moment, query};
use crate::store::fragments::{Condition, SETTLED};
use crate::store::prelude::*;
use crate::store::schema::{
    leasehold_batch_tasks as members, leasehold_batches, leasehold_dependencies as edges,
    leasehold_schedules, schedule_runs,
};

const UNSUCCESSFUL: Condition =
    Condition("status IN ('failed', 'timed_out', 'cancelled', 'skipped')");

/// The tasks that must be kept together for a retry to work.
#[derive(Debug, Default)]
pub(crate) struct Needs {
    /// For the id of a task, the ids that stay if it does. A batch's id links its failures with its dependents.
    pub links: BTreeMap<String, Vec<String>>,
    /// The ids in `links` that belong to no task.
    pub batch_ids: HashSet<String>,
    pub batches: Vec<UnfinishedBatch>,
}

/// A batch that is running or has halted.
#[derive(Debug)]
pub(crate) struct UnfinishedBatch {
    pub name: String,
    pub is_running: bool,
    pub task_ids: Vec<String>,
    /// Those of them whose end affects other rows: all if the batch has halted or runs in order, and the failures that count
    /// towards a halt.
    pub linked_ids: Vec<String>,
}

pub(crate) fn needs() -> impl Query<Output = Needs> {
    query("find the tasks that unfinished work needs", |conn| {
        at_one_moment(conn, |conn| {
            let mut needs = Needs { batches: unfinished_batches(conn)?, ..Needs::default() };
            needs.link_dependents(conn)?;
            let retryable = schedule_runs::table
                .filter(SETTLED)
                .filter(UNSUCCESSFUL)
                .filter(schedule_runs::execution_target.eq(TARGET))
                .filter(Condition(NOT_RETRIED));
            for id in retryable.select(schedule_runs::id).load::<String>(conn)? {
                let bases = bases_of(conn, &id)?;
                needs.links.entry(id).or_default().extend(bases);
            }
            Ok(needs)
        })
    })
}

impl Needs {
    /// A retry of a failure brings back its dependents, and they cannot run without that retry. So the links go both ways.
    fn link_dependents(&mut self, conn: &mut AnyConn) -> QueryResult<()> {
        let stranded: Vec<(String, String)> = edges::table
            .inner_join(schedule_runs::table.on(schedule_runs::id.eq(edges::task_id)))
            .filter(Condition(
                "must_complete <> 0 AND ended_as <> 'completed' AND (status = 'waiting_dependency' OR status_reason_code = 'run.cancelled.dependency')",
            ))
            .filter(Condition(NOT_RETRIED))
            .select((edges::after_id, edges::task_id))
            .load(conn)?;
        let has_failed = |status: Status| status.is_terminal() && status != Status::Completed;
        for (id, mut others) in super::grouped(stranded) {
            let id = match latest(&lineage(conn, &id)?) {
                Some(task)
                    if !task.is_removed && Status::parse(&task.status).is_some_and(has_failed) =>
                {
                    task.id.clone()
                }
                None if !batch_names(vec![id.clone()]).run(conn)?.is_empty() => {
                    others.extend(stored_members(conn, &id, UNSUCCESSFUL)?);
                    self.batch_ids.insert(id.clone());
                    id
                }
                _ => continue,
            };
            for other in &others {
                self.links.entry(other.clone()).or_default().push(id.clone());
            }
            self.links.entry(id).or_default().extend(others);
        }
        Ok(())
    }
}

fn unfinished_batches(conn: &mut AnyConn) -> QueryResult<Vec<UnfinishedBatch>> {
    const RUNNING: &str =
        "EXISTS (SELECT 1 FROM leasehold_batch_tasks AS m WHERE m.batch_id = leasehold_batches.id
        AND m.status IN ('queued', 'running', 'waiting_dependency', 'retry_wait'))";
    // `is_halted` would miss a batch of which only some tasks were retried.
    const HALTED: &str = "halt_after IS NOT NULL AND EXISTS (SELECT 1 FROM leasehold_batch_tasks AS m
        JOIN schedule_runs AS r ON r.id = m.task_id
        WHERE m.batch_id = leasehold_batches.id AND m.status = 'cancelled' AND r.status_reason_code = 'run.cancelled.halted')";
    const IN_ORDER: &str = "EXISTS (SELECT 1 FROM leasehold_batch_tasks AS m
        WHERE m.batch_id = leasehold_batches.id AND m.follows IS NOT NULL)";
    let columns = (
        leasehold_batches::id,
        leasehold_batches::name,
        leasehold_batches::halt_after.is_not_null(),
        sql::<Bool>(RUNNING),
        sql::<Bool>(IN_ORDER),
    );
    let found: Vec<(String, String, bool, bool, bool)> = leasehold_batches::table
        .filter(sql::<Bool>(&format!("{RUNNING} OR {HALTED}")))
        .select(columns)
        .load(conn)?;

    let mut batches = Vec::new();
    for (id, name, can_halt, is_running, is_in_order) in found {
        let task_ids = stored_members(conn, &id, SETTLED)?;
        let linked_ids = if is_in_order || !is_running {
            task_ids.clone()
        } else if can_halt {
            stored_members(conn, &id, Condition("status IN ('failed', 'timed_out')"))?
        } else {
            Vec::new()
        };
        batches.push(UnfinishedBatch { name, is_running, task_ids, linked_ids });
    }
    Ok(batches)
}

fn stored_members(
    conn: &mut AnyConn,
    batch_id: &str,
    status: Condition,
) -> QueryResult<Vec<String>> {
    members::table
        .filter(members::batch_id.eq(batch_id))
        .filter(status)
        .filter(Condition("EXISTS (SELECT 1 FROM schedule_runs AS r WHERE r.id = task_id)"))
        .select(members::task_id)
        .load(conn)
}

/// Work that would fail if a directory were deleted.
#[derive(Debug, Clone)]
pub(crate) enum DirectoryUser {
    Unfinished { id: String, name: String },
    Failed(String),
    Schedule(String),
}

impl fmt::Display for DirectoryUser {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unfinished { name, .. } => write!(f, "the unfinished task {name} needs it"),
            Self::Failed(name) => write!(f, "a retry of {name} needs it"),
            Self::Schedule(name) => write!(f, "the schedule {name} needs it"),
        }
    }
}

/// Finds work whose settings, variables or arguments name a worktree or a task's own directory. Tasks for which `is_ignored` holds do not count.
pub(crate) fn directory_user<F: Fn(&str) -> bool + Send + 'static>(
    directory: &Path,
    is_ignored: F,
) -> impl Query<Output = Option<DirectoryUser>> + use<F> {
    // Each condition has its own partial index.
    const GROUPS: [(&str, bool); 4] = [
        ("status = 'running'", false),
        ("status IN ('waiting_dependency', 'retry_wait')", false),
        ("status = 'queued' AND schedule_id IS NULL", false),
        (
            "status NOT IN ('queued', 'running') AND status IN ('failed', 'timed_out', 'cancelled')
             AND (status <> 'cancelled' OR status_reason_code IN ('run.cancelled.dependency', 'run.cancelled.halted'))",
            true,
        ),
    ];
    // The last two components are unique, and the same through any link to the state directory.
    let end = directory.ancestors().nth(2).and_then(|above| directory.strip_prefix(above).ok());
    let pattern = format!("%/{}%", end.unwrap_or(directory).display());
    let as_cwd =
        format!(r#""cwd": {}"#, json::dumps(&directory.to_string_lossy()).trim_end_matches('"'));
    query("find the tasks that need a directory", move |conn| {
        at_one_moment(conn, |conn| {
            for (group, has_ended) in GROUPS {
                // A task with an origin runs in a tree of its own, wherever it was submitted.
                let names_it = sql::<Bool>("(CAST(action_args AS TEXT) LIKE ")
                    .bind::<Text, _>(&pattern)
                    .sql(r#" OR (SELECT coalesce(CAST(variables AS TEXT), '') || replace(CAST(settings AS TEXT),
                        CASE WHEN CAST(settings AS TEXT) LIKE '%"origin":%' THEN "#)
                    .bind::<Text, _>(&as_cwd)
                    .sql(" ELSE '' END, '') LIKE ")
                    .bind::<Text, _>(&pattern)
                    .sql(" FROM leasehold_tasks WHERE task_id = schedule_runs.id))");
                let tasks = schedule_runs::table
                    .filter(Condition(group))
                    .filter(names_it)
                    .filter(Condition(NOT_RETRIED));
                let ids: Vec<String> = tasks.select(schedule_runs::id).load(conn)?;
                let Some(id) = ids.into_iter().rfind(|id| !is_ignored(id)) else { continue };
                let name = names_of(vec![id.clone()]).run(conn)?.remove(&id).unwrap_or(id.clone());
                return Ok(Some(match has_ended {
                    true => DirectoryUser::Failed(name),
                    false => DirectoryUser::Unfinished { id, name },
                }));
            }
            let names_it =
                sql::<Bool>("CAST(task AS TEXT) || coalesce(CAST(variables AS TEXT), '') LIKE ")
                    .bind::<Text, _>(&pattern);
            let schedules =
                leasehold_schedules::table.filter(names_it).select(leasehold_schedules::name);
            Ok(schedules.first(conn).optional()?.map(DirectoryUser::Schedule))
        })
    })
}
