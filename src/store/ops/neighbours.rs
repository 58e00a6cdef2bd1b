//! The direct dependencies and dependents of a task or a batch, including completed ones.

use diesel::dsl::sql;
use diesel::sql_types::{Integer, Text};

use crate::domain::capability::BATCHES;
use crate::store::engine::{Query, query};
use crate::store::prelude::*;

/// The tasks of a batch have the same dependencies, but a retry lacks the completed ones.
const SAMPLE: &str = " LIMIT 100";

/// Which end of a dependency is wanted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Side {
    Dependencies,
    Dependents,
    /// Without those that wait for single tasks of the batch.
    DependentsOfWhole,
}

/// Lists up to `limit` neighbours, each with whether the dependency must complete. A batch stands for its tasks.
pub(crate) fn neighbours(
    id: String,
    side: Side,
    limit: u32,
) -> impl Query<Output = Vec<(String, bool)>> {
    query("read the neighbours of a task", move |conn| {
        let (near, far, sample) = match side {
            Side::Dependencies => ("task_id", "after_id", SAMPLE),
            Side::Dependents => ("after_id", "task_id", ""),
            Side::DependentsOfWhole => ("after_id", "task_id", " LIMIT 0"),
        };
        // A retried task of a batch has left its place to the retry, and would be a node of its own.
        let is_current = match side {
            Side::Dependencies => String::new(),
            _ => format!(
                "AND (m.task_id IS NOT NULL OR NOT EXISTS (SELECT 1 FROM schedule_runs r WHERE r.id = d.task_id \
                 AND CAST(r.required_capabilities AS TEXT) LIKE '%\"{BATCHES}\"%'))"
            ),
        };
        let rows: Vec<(String, i32)> = sql::<(Text, Integer)>(&format!(
            "SELECT coalesce(m.batch_id, d.{far}), max(d.must_complete) FROM leasehold_dependencies d \
             LEFT JOIN leasehold_batch_tasks m ON m.task_id = d.{far} \
             WHERE d.{near} IN (SELECT task_id FROM (SELECT task_id FROM leasehold_batch_tasks b WHERE batch_id = "
        ))
        .bind::<Text, _>(id.clone())
        .sql(&format!("{sample}) own UNION ALL SELECT "))
        .bind::<Text, _>(id.clone())
        .sql(&format!(") {is_current} GROUP BY 1 ORDER BY 1 LIMIT {limit}"))
        .load(conn)?;
        Ok(rows.into_iter().map(|(id, must_complete)| (id, must_complete != 0)).collect())
    })
}
