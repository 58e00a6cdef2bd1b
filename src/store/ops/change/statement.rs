//! The `UPDATE` of a task's status.
//!
//! It is written by hand because every task runs it twice. Diesel takes longer to build it than SQLite takes to run it.

use std::borrow::Cow;

use diesel::backend::Backend;
use diesel::query_builder::{AstPass, Query, QueryFragment, QueryId};
use diesel::serialize::ToSql;
use diesel::sql_types::{Double, HasSqlType, Integer, Json, Nullable, Text};

use super::{AttemptNumber, CLAIMABLE, Change, Part};
use crate::store::columns::JsonText;
use crate::store::encoding::{fit, fit_optional};
use crate::store::engine::{AnyConn, on};
use crate::store::moment::MomentSql;
use crate::store::prelude::*;

/// Returns the task's attempt and its invocation id, if the task was changed.
pub(super) fn update_task(
    conn: &mut AnyConn,
    change: &Change<'_>,
) -> QueryResult<Option<(i32, Option<String>)>> {
    let update = Update {
        change,
        summary: fit(conn, &change.reason.summary)?,
        detail: fit_optional(conn, change.error_detail)?,
        evidence: JsonText(change.reason.evidence_text()),
        claim_expiry: match change.attempt {
            AttemptNumber::Next(expiry) => Some(expiry.on(conn)),
            AttemptNumber::AsPatched => None,
        },
    };
    on!(conn, c => update.get_result(c).optional())
}

/// A change, with the values that depend on the store.
struct Update<'a> {
    change: &'a Change<'a>,
    summary: Cow<'a, str>,
    detail: Option<String>,
    evidence: JsonText,
    /// The end of the lease, if the change is a claim.
    claim_expiry: Option<MomentSql>,
}

impl<DB> QueryFragment<DB> for Update<'_>
where
    DB: Backend + HasSqlType<Text> + HasSqlType<Double> + HasSqlType<Integer> + HasSqlType<Json>,
    str: ToSql<Text, DB>,
    f64: ToSql<Double, DB>,
    i32: ToSql<Integer, DB>,
    JsonText: ToSql<Json, DB>,
{
    fn walk_ast<'b>(&'b self, mut out: AstPass<'_, 'b, DB>) -> QueryResult<()> {
        /// Appends SQL that ends in a value. Without a value, nothing is appended.
        macro_rules! push {
            ($sql:literal, $type:ty, $value:expr) => {
                if let Some(value) = $value {
                    out.push_sql($sql);
                    out.push_bind_param::<$type, _>(value)?;
                }
            };
        }
        /// Sets a column that may become NULL.
        macro_rules! patch {
            ($sql:literal, $type:ty, $value:expr) => {
                if let Some(value) = $value {
                    out.push_sql($sql);
                    match value {
                        Some(value) => out.push_bind_param::<$type, _>(value)?,
                        None => out.push_sql("NULL"),
                    }
                }
            };
        }
        let Change { patch, precondition, at, ended_at, .. } = self.change;
        push!("UPDATE schedule_runs SET status = ", Text, Some(self.change.to.as_str()));
        push!(", updated_at = ", Double, Some(at));
        push!(", status_reason_code = ", Text, Some(self.change.reason.code.as_str()));
        push!(", status_reason_summary = ", Text, Some(&*self.summary));
        push!(", status_evidence_refs = ", Json, Some(&self.evidence));
        let ended_at = ended_at.as_ref().unwrap_or(at);
        push!(", ended_at = ", Double, self.change.to.is_terminal().then_some(ended_at));
        push!(", exit_code = ", Integer, &self.change.exit_code);
        push!(", error_detail = ", Text, self.detail.as_deref());
        patch!(", leased_by = ", Text, patch.leased_by.as_ref().map(Option::as_deref));
        if let Some(expiry) = &self.claim_expiry {
            out.push_sql(", lease_attempts = lease_attempts + 1, lease_expires_at = ");
            expiry.walk_ast(out.reborrow())?;
        } else {
            push!(", lease_attempts = ", Integer, &patch.lease_attempts);
            patch!(", lease_expires_at = ", Double, &patch.lease_expires_at);
        }
        push!(" WHERE id = ", Text, Some(self.change.id));
        push!(" AND status = ", Text, Some(self.change.from.as_str()));
        push!(" AND leased_by = ", Text, precondition.leased_by.as_deref());
        push!(" AND lease_expires_at = ", Double, &precondition.lease_expires_at);
        push!(" AND lease_attempts = ", Integer, &precondition.lease_attempts);
        for part in self.claim_expiry.iter().flat_map(|_| CLAIMABLE) {
            match part {
                Part::Sql(sql) => out.push_sql(sql),
                Part::Time => out.push_bind_param::<Double, _>(at)?,
                Part::Machine => out.push_bind_param::<Text, _>(self.change.machine)?,
                Part::Worker => {
                    out.push_bind_param::<Text, _>(self.change.principal.id.as_str())?
                }
            }
        }
        out.push_sql(" RETURNING lease_attempts, invocation_id");
        Ok(())
    }
}

// Without a static id, Diesel caches a statement by its text.
impl QueryId for Update<'_> {
    type QueryId = ();
    const HAS_STATIC_QUERY_ID: bool = false;
}

impl Query for Update<'_> {
    type SqlType = (Integer, Nullable<Text>);
}

impl<Conn> diesel::RunQueryDsl<Conn> for Update<'_> {}
