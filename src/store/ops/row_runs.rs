//! Reads the runs of the rows of batches: each row's first task and its retries, whether they are stored or pruned.

use std::collections::{HashMap, HashSet};

use super::batches::Member;
use super::kept_runs::kept_runs;
use super::lineage::{lineages, retries_among};
use super::provenance::provenance_of;
use super::task_results::results_of;
use crate::domain::erased::Sort;
use crate::domain::results::RunRecord;
use crate::domain::settings::TaskSettings;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, query};
use crate::store::fragments::{Condition, Kept};
use crate::store::prelude::*;
use crate::store::schema::{leasehold_tasks, schedule_runs};
use crate::store::sets::Ids;

/// The runs of one row. Nothing is known of a task that was removed by name.
#[derive(Debug, Default)]
pub(crate) struct RowRuns {
    /// That of the task which stands for the row.
    pub latest: Option<RunRecord>,
    /// The others, oldest first.
    pub former: Vec<RunRecord>,
}

/// Reads the runs of these rows, by the ids of the tasks that stand for them.
pub(crate) fn row_runs(members: Vec<Member>) -> impl Query<Output = HashMap<String, RowRuns>> {
    query("read the results of a batch", move |conn| {
        let ids = Vec::from_iter(members.iter().map(|member| member.task_id.clone()));
        let mut former = stored_former_runs(conn, &ids)?;
        let mut kept = kept_runs(conn, &members)?;
        let stored = stored_among(conn, &ids)?;
        let mut rows = HashMap::new();
        for Member { batch_id, number, task_id, status, .. } in &members {
            let mut runs = kept.remove(&(batch_id.clone(), *number)).unwrap_or_default();
            runs.extend(former.remove(task_id).into_iter().flatten());
            runs.sort_with(|a, b| a.created_at.total_cmp(&b.created_at));
            let pruned = runs.extract_if(.., |run| run.task_id == *task_id).last();
            let own = stored.contains(task_id).then(|| RunRecord {
                task_id: task_id.clone(),
                status: status.clone(),
                ..RunRecord::default()
            });
            rows.insert(task_id.clone(), RowRuns { latest: pruned.or(own), former: runs });
        }
        let runs = rows.values_mut().flat_map(|row| row.latest.iter_mut().chain(&mut row.former));
        fill(conn, runs.filter(|run| run.remains.is_none()).collect())?;
        Ok(rows)
    })
}

fn stored_among(conn: &mut AnyConn, task_ids: &[String]) -> QueryResult<HashSet<String>> {
    let ids = Ids::new(conn, task_ids);
    let stored = schedule_runs::table.select(schedule_runs::id).filter(ids.have("id"));
    Ok(Kept(stored).load(conn)?.into_iter().collect())
}

/// The other stored tasks in the lineage of each of these tasks.
fn stored_former_runs(
    conn: &mut AnyConn,
    task_ids: &[String],
) -> QueryResult<HashMap<String, Vec<RunRecord>>> {
    let reruns = retries_among(conn, task_ids)?;
    let mut former = HashMap::new();
    for (id, lineage) in reruns.iter().zip(lineages(conn, &reruns)?) {
        let others = lineage.into_iter().filter(|task| !task.is_removed && task.id != *id);
        let records = others.map(|task| RunRecord {
            task_id: task.id,
            status: task.status,
            created_at: task.created_at,
            ..RunRecord::default()
        });
        former.insert(id.clone(), records.collect());
    }
    Ok(former)
}

/// Adds the results, the changes and the provenance to the records of stored tasks.
pub(super) fn fill(conn: &mut AnyConn, records: Vec<&mut RunRecord>) -> QueryResult<()> {
    let ids = Vec::from_iter(records.iter().map(|record| record.task_id.clone()));
    let mut changes = changes_of(conn, &ids)?;
    let mut provenance = provenance_of(ids.clone()).run(conn)?;
    let mut results = results_of(ids).run(conn)?;
    for record in records {
        let found = results.remove(&record.task_id).unwrap_or_default();
        record.results = found.fields;
        record.is_inferred = found.is_inferred;
        record.changed = changes.remove(&record.task_id);
        record.provenance = provenance.remove(&record.task_id);
    }
    Ok(())
}

fn changes_of(conn: &mut AnyConn, task_ids: &[String]) -> QueryResult<HashMap<String, String>> {
    const IS_CHANGED: Condition = Condition(r#"CAST(settings AS TEXT) LIKE '%"changed=":%'"#);
    let ids = Ids::new(conn, task_ids);
    let rows = leasehold_tasks::table
        .select((leasehold_tasks::task_id, leasehold_tasks::settings.assume_not_null()))
        .filter(ids.have("task_id"))
        .filter(IS_CHANGED);
    let rows: Vec<(String, JsonText)> = Kept(rows).load(conn)?;
    let change =
        |(id, text): (_, JsonText)| Some((id, TaskSettings::parse(&text.0).ok()?.changes()?));
    Ok(rows.into_iter().filter_map(change).collect())
}
