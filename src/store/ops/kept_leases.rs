//! Lists the leases that recovery checks without waiting for them to expire.

use std::path::PathBuf;

use crate::domain::kept_lease;
use crate::domain::run::Attempt;
use crate::store::columns::JsonText;
use crate::store::engine::{Query, query};
use crate::store::fragments::Condition;
use crate::store::prelude::*;
use crate::store::schema::schedule_runs;

/// The lease of a running task.
#[derive(Debug, Clone)]
pub(crate) struct HeldLease {
    pub attempt: Attempt,
    pub owner: String,
    /// The slot in which it was claimed, if it is kept.
    pub kept_in: Option<PathBuf>,
}

/// Lists the kept leases, or all.
pub(crate) fn held_leases(only_kept: bool) -> impl Query<Output = Vec<HeldLease>> {
    query("read the leases of running tasks", move |conn| {
        use schedule_runs::dsl;
        let rows: Vec<(String, i32, Option<String>, Option<JsonText>)> = dsl::schedule_runs
            .select((dsl::id, dsl::lease_attempts, dsl::leased_by, dsl::status_evidence_refs))
            .filter(Condition(match only_kept {
                true => "status = 'running' AND lease_expires_at IS NULL",
                false => "status = 'running'",
            }))
            .load(conn)?;
        let leases = rows.into_iter().filter_map(|(task_id, attempt, owner, evidence)| {
            let kept_in = evidence.and_then(|evidence| kept_lease::slot(&evidence.0));
            Some(HeldLease { attempt: Attempt { task_id, attempt }, owner: owner?, kept_in })
        });
        Ok(leases.filter(|lease| !only_kept || lease.kept_in.is_some()).collect())
    })
}
