//! The results of tasks.

use std::collections::{HashMap, HashSet};

use super::batches::{Member, batch_members};
use crate::domain::json::{self, Map, Value};
use crate::domain::status::Status;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::fragments::Kept;
use crate::store::prelude::*;
use crate::store::schema::leasehold_task_results::dsl;
use crate::store::sets::Ids;

/// Replaces the results of a task. Without any, those of an earlier attempt go.
pub(super) fn store_results(conn: &mut AnyConn, task_id: &str, results: &Map) -> QueryResult<()> {
    if results.is_empty() {
        return diesel::delete(dsl::leasehold_task_results.find(task_id)).execute(conn).map(drop);
    }
    let fields = dsl::fields.eq(JsonText(json::dumps(results)));
    on!(conn, c => {
        let insert = diesel::insert_into(dsl::leasehold_task_results).values((dsl::task_id.eq(task_id), &fields));
        insert.on_conflict(dsl::task_id).do_update().set(fields.clone()).execute(c).map(drop)
    })
}

/// Reads the results of those tasks that have some.
pub(crate) fn results_of(task_ids: Vec<String>) -> impl Query<Output = HashMap<String, Map>> {
    query("read the results of tasks", move |conn| {
        let ids = Ids::new(conn, &task_ids);
        let rows: Vec<(String, JsonText)> =
            Kept(dsl::leasehold_task_results.filter(ids.have("task_id"))).load(conn)?;
        let parsed = |(id, text): (_, JsonText)| match text.value() {
            Value::Object(fields) => Some((id, fields)),
            _ => None,
        };
        Ok(rows.into_iter().filter_map(parsed).collect())
    })
}

/// Returns those of the tasks that have results.
pub(crate) fn having_results(task_ids: Vec<String>) -> impl Query<Output = HashSet<String>> {
    query("find the tasks with results", move |conn| {
        let ids = Ids::new(conn, &task_ids);
        let rows = dsl::leasehold_task_results.select(dsl::task_id).filter(ids.have("task_id"));
        Ok(Kept(rows).load(conn)?.into_iter().collect())
    })
}

/// As [`batch_members`], each with its results.
pub(crate) fn members_with_results(
    id: String,
    statuses: Vec<Status>,
    after: i32,
    limit: u32,
) -> impl Query<Output = Vec<(Member, Map)>> {
    let members = batch_members(id, statuses, after, limit);
    query("read the results of a batch", move |conn| {
        let members = members.run(conn)?;
        let ids = members.iter().map(|member| member.task_id.clone()).collect();
        let mut results = results_of(ids).run(conn)?;
        let row = |member: Member| {
            let results = results.remove(&member.task_id).unwrap_or_default();
            (member, results)
        };
        Ok(members.into_iter().map(row).collect())
    })
}
