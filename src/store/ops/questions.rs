//! The tasks whose agents are waiting for their user.

use super::lineage::NOT_RETRIED;
use crate::domain::reason::ReasonCode;
use crate::store::engine::{Query, query};
use crate::store::fragments::{Condition, NOT_DISCARDED};
use crate::store::prelude::*;
use crate::store::schema::schedule_runs;

/// Lists the ids of the tasks that wait for a reply.
pub(crate) fn unanswered() -> impl Query<Output = Vec<String>> {
    unanswered_since(f64::MIN)
}

/// As [`unanswered`], but it reads only the failures since this time, in Unix seconds.
pub(crate) fn unanswered_since(since: f64) -> impl Query<Output = Vec<String>> {
    query("find the tasks that need a reply", move |conn| {
        use schedule_runs::dsl;
        let codes = [ReasonCode::AGENT_QUESTION, ReasonCode::AGENT_BLOCKED].map(ReasonCode::as_str);
        dsl::schedule_runs
            .select(dsl::id)
            .filter(Condition("status = 'failed' AND status NOT IN ('queued', 'running')"))
            .filter(dsl::updated_at.ge(since))
            .filter(dsl::status_reason_code.eq_any(codes))
            .filter(Condition(NOT_RETRIED))
            .filter(Condition(NOT_DISCARDED))
            .load(conn)
    })
}
