//! The results of tasks.

use std::collections::{HashMap, HashSet};

use super::lineage::{last_completed, latest, lineages};
use crate::domain::capability::has_metric;
use crate::domain::json::{self, Value};
use crate::domain::results::TaskResults;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::fragments::{Condition, Kept};
use crate::store::prelude::*;
use crate::store::schema::leasehold_task_results::dsl;
use crate::store::schema::{leasehold_batch_tasks, schedule_runs};
use crate::store::sets::Ids;

/// Replaces the results of a task. Without any, those of an earlier attempt go.
pub(super) fn store_results(
    conn: &mut AnyConn,
    task_id: &str,
    TaskResults { fields, is_inferred }: &TaskResults,
) -> QueryResult<()> {
    if fields.is_empty() {
        return diesel::delete(dsl::leasehold_task_results.find(task_id)).execute(conn).map(drop);
    }
    // Inferred results are wrapped in an array. Earlier releases cannot mark them, and ignore that form.
    let text = if *is_inferred { json::dumps(&[fields]) } else { json::dumps(fields) };
    let fields = dsl::fields.eq(JsonText(text));
    on!(conn, c => {
        let insert = diesel::insert_into(dsl::leasehold_task_results).values((dsl::task_id.eq(task_id), &fields));
        insert.on_conflict(dsl::task_id).do_update().set(fields.clone()).execute(c).map(drop)
    })
}

/// Reads the results of those tasks that have some.
pub(crate) fn results_of(
    task_ids: Vec<String>,
) -> impl Query<Output = HashMap<String, TaskResults>> {
    query("read the results of tasks", move |conn| {
        let ids = Ids::new(conn, &task_ids);
        let rows: Vec<(String, JsonText)> =
            Kept(dsl::leasehold_task_results.filter(ids.have("task_id"))).load(conn)?;
        let parsed = |(id, text): (_, JsonText)| {
            let (value, is_inferred) = match text.value() {
                Value::Array(mut wrapped) => (wrapped.pop()?, true),
                value => (value, false),
            };
            let Value::Object(fields) = value else { return None };
            Some((id, TaskResults { fields, is_inferred }))
        };
        let mut results = rows.into_iter().filter_map(parsed).collect();
        drop_stand_ins_for_metrics(conn, &mut results)?;
        Ok(results)
    })
}

/// Workers of 0.9.0 have also stored inferred results for tasks whose `--metric` did not match. Those do not count.
fn drop_stand_ins_for_metrics(
    conn: &mut AnyConn,
    results: &mut HashMap<String, TaskResults>,
) -> QueryResult<()> {
    let inferred = results.iter().filter(|(_, results)| results.is_inferred);
    let inferred: Vec<String> = inferred.map(|(id, _)| id.clone()).collect();
    if inferred.is_empty() {
        return Ok(());
    }
    let ids = Ids::new(conn, &inferred);
    let tasks = schedule_runs::table
        .select((schedule_runs::id, schedule_runs::required_capabilities))
        .filter(ids.have("id"));
    let tasks: Vec<(String, Option<JsonText>)> = Kept(tasks).load(conn)?;
    for (id, needs) in tasks {
        if has_metric(needs.as_ref().map(|text| text.0.as_str())) {
            results.remove(&id);
        }
    }
    Ok(())
}

/// Returns those of the tasks that have results.
pub(crate) fn having_results(task_ids: Vec<String>) -> impl Query<Output = HashSet<String>> {
    query("find the tasks with results", move |conn| {
        let ids = Ids::new(conn, &task_ids);
        let rows = dsl::leasehold_task_results.select(dsl::task_id).filter(ids.have("task_id"));
        Ok(Kept(rows).load(conn)?.into_iter().collect())
    })
}

/// Finds those of the tasks whose results stand in for a rerun that has not completed. Returns them by the id of the rerun.
pub(crate) fn standing_in(task_ids: Vec<String>) -> impl Query<Output = HashMap<String, String>> {
    query("find the reruns of tasks", move |conn| {
        let rerun = |(id, lineage): (&String, Vec<_>)| {
            last_completed(&lineage).filter(|task| task.id == *id)?;
            Some((latest(&lineage).filter(|task| task.id != *id)?.id.clone(), id.clone()))
        };
        Ok(task_ids.iter().zip(lineages(conn, &task_ids)?).filter_map(rerun).collect())
    })
}

/// Lists the ids of the changed tasks of a batch, in order.
pub(crate) fn changed_members(batch_id: String) -> impl Query<Output = Vec<String>> {
    use leasehold_batch_tasks as members;
    const IS_CHANGED: Condition = Condition(
        r#"EXISTS (SELECT 1 FROM leasehold_tasks AS t WHERE t.task_id = leasehold_batch_tasks.task_id
           AND CAST(t.settings AS TEXT) LIKE '%"changed=":%')"#,
    );
    query("find the changed tasks of a batch", move |conn| {
        let tasks = members::table.filter(members::batch_id.eq(&batch_id)).filter(IS_CHANGED);
        tasks.order(members::number.asc()).select(members::task_id).load(conn)
    })
}
