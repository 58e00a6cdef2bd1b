//! Finds the tasks that have completed with a warning.
//!
//! The rule is [`needs_attention`](crate::domain::work::released::needs_attention). SQL repeats it here, since lists and counts
//! cannot read every row. `tests/store/warned.rs` shows that both agree.

use std::collections::HashSet;

use crate::domain::erased::Sort;
use crate::store::engine::{AnyConn, Query, query};
use crate::store::fragments::{Condition, NOT_DISCARDED};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_results, schedule_runs};

/// Whether a task has completed with a warning. Its typed grounds decide. Only a row without them, of an earlier release or of
/// lionagi, is judged by its summary.
pub(super) const IS_WARNED: &str = r#"status = 'completed' AND CASE
  WHEN CAST(status_evidence_refs AS TEXT) LIKE '%"leasehold_grounds":%'
    THEN CAST(status_evidence_refs AS TEXT) LIKE '%"attention":%' OR CAST(status_evidence_refs AS TEXT) LIKE '%"changed_nothing":%'
  ELSE coalesce(substr(status_reason_summary, 1, 17), '') = 'exit code 0, but ' END"#;

/// The text of the index `leasehold_attention`. It finds the rows that earlier releases have written.
const HAS_PREFIX: Condition = Condition(
    "status = 'completed' AND substr(status_reason_summary, 1, 17) = 'exit code 0, but '",
);

/// Lists the ids of completed tasks that need attention and ended after `since`, the newest first.
pub fn needing_attention(since: f64, limit: u32) -> impl Query<Output = Vec<String>> {
    query("find the tasks that need attention", move |conn| warned(conn, since, "TRUE", limit))
}

/// As [`needing_attention`], of the tasks that meet another condition.
pub(super) fn warned(
    conn: &mut AnyConn,
    since: f64,
    condition: &str,
    limit: u32,
) -> QueryResult<Vec<String>> {
    use schedule_runs::dsl;
    let is_wanted = format!("{IS_WARNED} AND {NOT_DISCARDED} AND {condition}");
    let tasks = || {
        dsl::schedule_runs
            .select((dsl::id, dsl::updated_at))
            .filter(diesel::dsl::sql::<diesel::sql_types::Bool>(&is_wanted))
            .filter(dsl::updated_at.ge(since))
    };
    let noted = leasehold_results::table.select(leasehold_results::task_id);
    // With a plain order, PostgreSQL would walk the index of all completed tasks, and hope to reach the limit soon.
    let newest = (dsl::updated_at + 0.0).desc();
    let new = tasks().filter(dsl::id.eq_any(noted)).order(newest).limit(limit.into());
    let old = tasks().filter(HAS_PREFIX).order(dsl::updated_at.desc()).limit(limit.into());
    let mut found: Vec<(String, Option<f64>)> = new.load(conn)?;
    found.extend(old.load::<(String, Option<f64>)>(conn)?);
    found.sort_with(|(_, a), (_, b)| b.unwrap_or(0.0).total_cmp(&a.unwrap_or(0.0)));
    let mut seen = HashSet::new();
    let ids = found.into_iter().map(|(id, _)| id).filter(|id| seen.insert(id.clone()));
    Ok(ids.take(limit as usize).collect())
}
