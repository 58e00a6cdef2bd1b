//! Capabilities that follow from the state of a task, such as that of a pause, which no worker has.
//!
//! Such a task keeps its status and its place, and a large batch of them costs a worker no more than any other class that it
//! cannot run.

use super::Operation;
use super::tasks::load_locked;
use crate::domain::claim_plan::required_tokens;
use crate::domain::status::Status;
use crate::domain::transition::Principal;
use crate::domain::{json, limit};
use crate::store::columns::JsonText;
use crate::store::encoding::fit_optional;
use crate::store::engine::AnyConn;
use crate::store::fragments::Kept;
use crate::store::prelude::*;
use crate::store::schema::schedule_runs;
use crate::store::sets::{Bulk, Ids, Shared};

/// Adds or removes a capability of an unfinished task.
#[derive(Debug, Clone)]
pub(crate) struct MarkTask {
    pub task_id: String,
    pub token: &'static str,
    pub is_set: bool,
}

impl Operation for MarkTask {
    const NAME: &'static str = "mark a task";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        set_token(conn, &[&self.task_id], self.token, self.is_set).map(drop)
    }
}

/// Adds or removes a capability of unfinished tasks. Returns those that were changed.
pub(super) fn set_token(
    conn: &mut AnyConn,
    task_ids: &[impl AsRef<str>],
    token: &str,
    is_set: bool,
) -> QueryResult<Vec<String>> {
    change_tokens(conn, task_ids, |status, needs| {
        let was_set = needs.extract_if(.., |other| other == token).count() > 0;
        needs.extend(is_set.then(|| token.to_owned()));
        was_set != is_set && !status.is_terminal()
    })
}

/// Records who has paused these tasks or batches. Only their token keeps the tasks from starting.
pub(super) fn record_pauses(
    conn: &mut AnyConn,
    ids: &[&str],
    by: &Principal,
    at: f64,
    reason: Option<&str>,
) -> QueryResult<()> {
    let reason = fit_optional(conn, reason)?;
    let insert = Bulk {
        sql: "INSERT INTO leasehold_task_pauses (since, source, actor, id, reason) SELECT $1, $2, $3, * FROM {rows}
              WHERE TRUE ON CONFLICT DO NOTHING",
        columns: [("id", "TEXT"), ("reason", "TEXT")],
        shared: &[Shared::Time(Some(at)), Shared::Text(by.kind.as_str()), Shared::Text(&by.id)],
    };
    insert.run(conn, ids.iter().map(|id| [Some(*id), reason.as_deref()])).map(drop)
}

/// Makes tasks use a limit. It goes first, because the indexes store only the beginning of the capabilities.
pub(super) fn add_limit(conn: &mut AnyConn, task_ids: &[String], name: &str) -> QueryResult<()> {
    let token = limit::token(name);
    let add = |_, needs: &mut Vec<String>| {
        let is_new = !needs.contains(&token);
        needs.insert(0, token.clone());
        is_new
    };
    change_tokens(conn, task_ids, add).map(drop)
}

/// Edits the tokens of each task, and saves them if `edit` returns true.
pub(super) fn change_tokens(
    conn: &mut AnyConn,
    task_ids: &[impl AsRef<str>],
    mut edit: impl FnMut(Status, &mut Vec<String>) -> bool,
) -> QueryResult<Vec<String>> {
    use schedule_runs::dsl;
    let ids = Ids::new(conn, task_ids);
    let rows = dsl::schedule_runs.select((dsl::id, dsl::status, dsl::required_capabilities));
    let rows: Vec<(String, String, Option<JsonText>)> =
        load_locked!(conn, rows.filter(ids.have("id")))?;
    let change = |(id, status, needs): (String, String, Option<JsonText>)| {
        let mut needs = required_tokens(needs.as_ref().map(|text| text.0.as_str()))?;
        edit(Status::parse(&status)?, &mut needs).then(|| (id, json::dumps(&needs)))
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
