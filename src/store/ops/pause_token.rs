//! The capability of paused tasks, which no worker has.
//!
//! A paused task keeps its status and its place, and a large paused batch costs a worker no more than any other class that it
//! cannot run.

use super::tasks::load_locked;
use crate::domain::capability::PAUSED;
use crate::domain::claim_plan::required_tokens;
use crate::domain::json;
use crate::domain::status::Status;
use crate::store::columns::JsonText;
use crate::store::engine::AnyConn;
use crate::store::fragments::Kept;
use crate::store::prelude::*;
use crate::store::schema::schedule_runs;
use crate::store::sets::{Bulk, Ids};

/// Adds or removes the capability of unfinished tasks. Returns those that were changed.
pub(super) fn set_paused(
    conn: &mut AnyConn,
    task_ids: &[impl AsRef<str>],
    is_paused: bool,
) -> QueryResult<Vec<String>> {
    use schedule_runs::dsl;
    let ids = Ids::new(conn, task_ids);
    let rows = dsl::schedule_runs.select((dsl::id, dsl::status, dsl::required_capabilities));
    let rows: Vec<(String, String, Option<JsonText>)> =
        load_locked!(conn, rows.filter(ids.have("id")))?;
    let change = |(id, status, needs): (String, String, Option<JsonText>)| {
        Status::parse(&status).filter(|status| !status.is_terminal())?;
        let mut needs = required_tokens(needs.as_ref().map(|text| text.0.as_str()))?;
        let was_paused = needs.extract_if(.., |token| token == PAUSED).count() > 0;
        needs.extend(is_paused.then(|| PAUSED.to_owned()));
        (was_paused != is_paused).then(|| (id, json::dumps(&needs)))
    };
    let changes: Vec<_> = rows.into_iter().filter_map(change).collect();
    let update = Bulk {
        sql: "UPDATE schedule_runs SET required_capabilities = needs FROM {rows} WHERE id = task_id",
        columns: [("task_id", "TEXT"), ("needs", "JSON")],
        shared: &[],
    };
    update.run(conn, changes.iter().map(|(id, needs)| [Some(id.as_str()), Some(needs)]))?;
    Ok(changes.into_iter().map(|(id, _)| id).collect())
}
