//! Shows attempts in lionagi's Studio. Each attempt gets one row in lionagi's table `invocations`, unless Studio has queued
//! the task and created the row itself.
//!
//! `li` links its sessions to that row. A store that lionagi has never opened has only a stub of the table.

use super::Operation;
use super::tasks::is_running_in;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::run::Attempt;
use crate::domain::status::Status;
use crate::store::columns::JsonText;
use crate::store::encoding::{fit, fit_optional};
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::prelude::*;
use crate::store::schema::schedule_runs;
use diesel::dsl::sql;
use diesel::sql_types::BigInt;

/// The value of the column `plugin` that marks leasehold's rows.
const PLUGIN: &str = "leasehold";

// lionagi creates this table, not a migration of leasehold. So it is declared here and not in `schema`.
diesel::table! {
    use diesel::sql_types::*;
    use crate::store::columns::JsonColumn;

    invocations (id) {
        id -> Text,
        skill -> Text,
        plugin -> Nullable<Text>,
        prompt -> Nullable<Text>,
        started_at -> Double,
        ended_at -> Nullable<Double>,
        status -> Text,
        created_at -> Double,
        updated_at -> Double,
        node_metadata -> Nullable<JsonColumn>,
        status_reason_code -> Nullable<Text>,
        status_reason_summary -> Nullable<Text>,
        status_evidence_refs -> Nullable<JsonColumn>,
    }
}

/// Whether lionagi uses this store: its table `invocations` has all columns that are written here.
pub fn has_invocations() -> impl Query<Output = bool> {
    query("check for lionagi's table `invocations`", move |conn| {
        const NAMES: &str = "('id', 'skill', 'plugin', 'prompt', 'started_at', 'ended_at', 'status', 'created_at', \
            'updated_at', 'node_metadata', 'status_reason_code', 'status_reason_summary', 'status_evidence_refs')";
        let columns = match conn {
            #[cfg(feature = "postgres")]
            AnyConn::Postgres(_) => {
                "pg_attribute WHERE attrelid = to_regclass('invocations') AND attname"
            }
            AnyConn::Sqlite(_) => "pragma_table_info('invocations') WHERE name",
        };
        let count = sql::<BigInt>(&format!("SELECT count(*) FROM {columns} IN {NAMES}"));
        Ok(count.get_result::<i64>(conn)? == 13)
    })
}

/// Adds the invocation of an attempt that is about to start, and links the task to it.
#[derive(Debug, Clone)]
pub struct BeginInvocation {
    /// The attempt.
    pub attempt: Attempt,
    /// The id of the invocation.
    pub id: String,
    /// The kind of the task.
    pub kind: String,
    /// What the task was asked to do, for kinds that have a prompt.
    pub prompt: Option<String>,
    /// When, in Unix seconds.
    pub at: f64,
}

impl Operation for BeginInvocation {
    const NAME: &'static str = "add an invocation";

    /// Whether this is still the current attempt. If not, nothing was written.
    type Output = bool;

    fn subject(&self) -> Option<&str> {
        Some(&self.attempt.task_id)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        if !is_running_in(conn, &self.attempt)? {
            return Ok(false);
        }
        let row = schedule_runs::table.find(&self.attempt.task_id);
        let before: Option<String> = row.select(schedule_runs::invocation_id).first(conn)?;
        match before {
            // An earlier run of this operation was committed, but its answer was lost.
            Some(id) if id == self.id => return Ok(true),
            // lionagi's own reaper requeues a task without ending its invocation.
            Some(id) => {
                let reason = Reason::new(ReasonCode::LEASE_EXPIRED, "the attempt lost its lease");
                end_invocation(conn, &id, Status::Queued, &reason, self.at)?;
            }
            None => {}
        }
        let started = Reason::new(ReasonCode::STARTED, "");
        let metadata = serde_json::json!({
            "action_kind": self.kind, "task_id": self.attempt.task_id, "attempt": self.attempt.attempt,
        });
        let prompt = fit_optional(conn, self.prompt.as_deref())?;
        let invocation = (
            invocations::id.eq(&self.id),
            invocations::skill.eq(format!("task:{}", self.kind)),
            invocations::plugin.eq(PLUGIN),
            invocations::prompt.eq(&prompt),
            invocations::started_at.eq(self.at),
            invocations::status.eq("running"),
            invocations::created_at.eq(self.at),
            invocations::updated_at.eq(self.at),
            invocations::node_metadata.eq(JsonText(metadata.to_string())),
            invocations::status_reason_code.eq(started.code.as_str()),
            invocations::status_reason_summary.eq(&started.summary),
            invocations::status_evidence_refs.eq(JsonText(started.evidence_text())),
        );
        on!(conn, c => {
            diesel::insert_into(invocations::table).values(invocation).execute(c).map(drop)
        })?;
        diesel::update(row).set(schedule_runs::invocation_id.eq(&self.id)).execute(conn)?;
        Ok(true)
    }
}

/// Links a task to an invocation that Studio has created, if that still exists.
#[derive(Debug, Clone)]
pub(crate) struct LinkInvocation {
    pub task_id: String,
    pub id: String,
}

impl Operation for LinkInvocation {
    const NAME: &'static str = "link an invocation";

    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        let id: Option<String> =
            invocations::table.find(&self.id).select(invocations::id).first(conn).optional()?;
        diesel::update(schedule_runs::table.find(&self.task_id))
            .set(schedule_runs::invocation_id.eq(id))
            .execute(conn)
            .map(drop)
    }
}

/// Ends the invocation of an attempt. `to` is the new status of the task.
///
/// Studio marks an invocation as `timed_out` after two hours, even if the attempt goes on. So that status is
/// overwritten.
pub(crate) fn end_invocation(
    conn: &mut AnyConn,
    id: &str,
    to: Status,
    reason: &Reason,
    at: f64,
) -> QueryResult<()> {
    // Without this check a missing table would keep the task from ending.
    if !has_invocations().run(conn)? {
        return Ok(());
    }
    let status = match to {
        Status::Completed => "completed",
        // A parked task has not failed, and resumes by itself.
        Status::RetryWait if reason.code == ReasonCode::PARKED => "aborted",
        Status::Failed | Status::RetryWait => "failed",
        Status::TimedOut => "timed_out",
        Status::Cancelled | Status::Skipped => "cancelled",
        Status::Queued | Status::WaitingDependency | Status::Running => "aborted",
    };
    let summary = fit(conn, &reason.summary)?;
    diesel::update(invocations::table.find(id))
        .filter(invocations::plugin.eq(PLUGIN))
        .filter(invocations::status.eq("running").or(invocations::status.eq("timed_out")))
        .set((
            invocations::status.eq(status),
            invocations::ended_at.eq(at),
            invocations::updated_at.eq(at),
            invocations::status_reason_code.eq(reason.code.as_str()),
            invocations::status_reason_summary.eq(&*summary),
            invocations::status_evidence_refs.eq(JsonText(reason.evidence_text())),
        ))
        .execute(conn)
        .map(drop)
}
