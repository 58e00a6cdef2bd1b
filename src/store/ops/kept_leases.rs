//! Claims with a kept lease, and the running tasks that no expiry may return to the queue in time.

use std::path::PathBuf;

use super::claims::StartTask;
use crate::domain::kept_lease;
use crate::domain::run::Attempt;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Evidence, Operation, Query, query};
use crate::store::fragments::Condition;
use crate::store::prelude::*;
use crate::store::schema::schedule_runs;

/// As [`StartTask`], with a lease that never expires. The caller holds the task's lock on the store.
#[derive(Debug, Clone)]
pub(crate) struct StartKeptTask {
    pub start: StartTask,
    /// The slot of the worker.
    pub slot: PathBuf,
}

impl Operation for StartKeptTask {
    const NAME: &'static str = StartTask::NAME;
    type Output = <StartTask as Operation>::Output;

    fn subject(&self) -> Option<&str> {
        self.start.subject()
    }

    fn evidence(&self, output: &Self::Output) -> Option<Evidence<'_>> {
        self.start.evidence(output)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        self.start.run_with(conn, vec![kept_lease::evidence(&self.slot)])
    }
}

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
