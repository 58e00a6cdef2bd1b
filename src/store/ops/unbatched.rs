//! Finds the tasks that belong to no batch. These statements pass over the tasks of batches, so their time grows with those.

use diesel::sql_types::{Double, Text};

use super::lineage::NOT_RETRIED;
use super::warned::warned;
use crate::domain::capability::BATCHES;
use crate::domain::status::Status;
use crate::store::engine::{Query, on, query};
use crate::store::fragments::{LISTED, NOT_DISCARDED};
use crate::store::prelude::*;

/// Which tasks to list. Times are in Unix seconds.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Unbatched {
    Queued,
    /// Those with one status, which is neither queued nor running.
    With(Status),
    EndedSince(f64),
    /// Failed or timed out, and not retried.
    FailedSince(f64),
    /// Completed with a warning.
    AttentionSince(f64),
}

#[derive(QueryableByName)]
struct Id {
    #[diesel(sql_type = Text)]
    id: String,
}

/// Lists up to `limit` ids: the queue in its order, and other tasks by their last change, newest first.
pub(crate) fn unbatched_ids(tasks: Unbatched, limit: u32) -> impl Query<Output = Vec<String>> {
    query("list the tasks outside batches", move |conn| {
        let is_unbatched = format!(
            "coalesce(CAST(required_capabilities AS TEXT), '') NOT LIKE '%\"{BATCHES}\"%' AND {LISTED}"
        );
        let settled = |which: &str| {
            format!(
                "{which} AND status NOT IN ('queued', 'running') AND updated_at >= $1 ORDER BY updated_at DESC, id DESC"
            )
        };
        let (which, since) = match tasks {
            Unbatched::Queued => {
                let queued = "status = 'queued' AND schedule_id IS NULL AND created_at >= $1 ORDER BY queued_at, id";
                (queued.to_owned(), f64::MIN)
            }
            Unbatched::With(status) => (settled(&format!("status = '{status}'")), f64::MIN),
            Unbatched::EndedSince(since) => (
                settled("status IN ('completed', 'failed', 'timed_out', 'skipped', 'cancelled')"),
                since,
            ),
            Unbatched::FailedSince(since) => (
                settled(&format!(
                    "status IN ('failed', 'timed_out') AND {NOT_RETRIED} AND {NOT_DISCARDED}"
                )),
                since,
            ),
            Unbatched::AttentionSince(since) => return warned(conn, since, &is_unbatched, limit),
        };
        let statement =
            format!("SELECT id FROM schedule_runs WHERE {is_unbatched} AND {which} LIMIT {limit}");
        let rows: Vec<Id> =
            on!(conn, c => diesel::sql_query(&statement).bind::<Double, _>(since).load(c))?;
        Ok(rows.into_iter().map(|row| row.id).collect())
    })
}
