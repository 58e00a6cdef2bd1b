//! Finding all tasks with some statuses or names, and reading what a selection needs of them.

use diesel::dsl::sql;
use diesel::sql_types::{Bool, Double, Nullable, Text};

use crate::domain::QueueTime;
use crate::domain::status::Status;
use crate::store::columns::JsonText;
use crate::store::engine::{Query, at_one_moment, query};
use crate::store::fragments::{Condition, Kept};
use crate::store::prelude::*;
use crate::store::rows::Run;
use crate::store::schema::{leasehold_tasks, schedule_runs};
use crate::store::sets::Ids;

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

#[derive(Queryable)]
struct Outline {
    id: String,
    status: String,
    schedule_id: Option<String>,
    chain_parent_id: Option<String>,
    created_at: f64,
    queued_at: Option<f64>,
    execution_target: Option<String>,
    status_reason_code: Option<String>,
    status_evidence_refs: Option<JsonText>,
    leased_by: Option<String>,
    ended_at: Option<f64>,
    has_prompt: bool,
    name: Option<String>,
}

/// Reads tasks with their names, but with only the columns that decide a selection. Of the arguments, only
/// [`Run::has_prompt`] is right. Whole rows would take a fifth of the time of a cancel.
pub(crate) fn outlines(ids: Vec<String>) -> impl Query<Output = Vec<(Run, Option<String>)>> {
    // SQLite's LIKE ignores the case, and the engines share no other search.
    const HAS_PROMPT: &str =
        r#"replace(CAST(action_args AS TEXT), '"prompt"', '') <> CAST(action_args AS TEXT)"#;
    const NAME: &str = "(SELECT name FROM leasehold_tasks WHERE task_id = schedule_runs.id)";
    query("read the selected tasks", move |conn| {
        use schedule_runs::dsl;
        let columns = (
            dsl::id,
            dsl::status,
            dsl::schedule_id,
            dsl::chain_parent_id,
            dsl::created_at,
            dsl::queued_at,
            dsl::execution_target,
            dsl::status_reason_code,
            dsl::status_evidence_refs,
            dsl::leased_by,
            sql::<Nullable<Double>>("coalesce(ended_at, updated_at)"),
            sql::<Bool>(HAS_PROMPT),
            sql::<Nullable<Text>>(NAME),
        );
        let ids = Ids::new(conn, &ids);
        let rows: Vec<Outline> =
            Kept(dsl::schedule_runs.select(columns).filter(ids.have("id"))).load(conn)?;
        let task = |row: Outline| {
            let task = Run {
                id: row.id,
                status: row.status,
                schedule_id: row.schedule_id,
                chain_parent_id: row.chain_parent_id,
                created_at: row.created_at,
                queued_at: row.queued_at.map(|at| QueueTime(at).place()),
                execution_target: row.execution_target,
                status_reason_code: row.status_reason_code,
                status_evidence_refs: row.status_evidence_refs,
                leased_by: row.leased_by,
                ended_at: row.ended_at,
                action_args: JsonText(if row.has_prompt { r#""prompt""# } else { "" }.into()),
                ..Run::default()
            };
            (task, row.name)
        };
        Ok(rows.into_iter().map(task).collect())
    })
}
