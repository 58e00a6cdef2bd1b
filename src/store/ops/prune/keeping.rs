//! What becomes of the row of a batch when its tasks are removed.

use std::collections::{BTreeSet, HashMap};

use super::{Prune, Pruned};
use crate::domain::capability::BATCHES;
use crate::domain::json;
use crate::domain::results::{Remains, RunRecord};
use crate::store::engine::{AnyConn, Query, with_large_cache};
use crate::store::fragments::{IDS_PER_STATEMENT, Kept};
use crate::store::ops::Operation;
use crate::store::ops::batches::{Member, forget_if_empty, locked_batch, members_among};
use crate::store::ops::lineage::lineages;
use crate::store::ops::row_runs::fill;
use crate::store::ops::tasks::tasks_with_ids;
use crate::store::ops::usage::attempts_of;
use crate::store::prelude::*;
use crate::store::rows::Run;
use crate::store::schema::{leasehold_batch_tasks, leasehold_kept_runs, schedule_runs};
use crate::store::sets::{Bulk, Ids};

/// What a removal does to the rows of batches.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum RowFate {
    /// A row keeps its results and its provenance.
    Keep,
    /// A row loses those, but an append still knows it.
    #[default]
    DropResults,
    /// The row goes, so an append queues it again.
    Forget,
}

/// A [`Prune`] that gives the rows of its tasks this fate.
#[derive(Debug, Clone)]
pub(crate) struct PruneRows(pub Prune, pub RowFate);

impl Operation for PruneRows {
    const NAME: &'static str = Prune::NAME;
    type Output = Pruned;

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Pruned> {
        with_large_cache(conn, |conn| self.0.remove(conn, self.1))
    }
}

/// Applies the fate to the rows of these removed tasks.
#[derive(Debug, Clone)]
pub(crate) struct DropRows {
    pub task_ids: Vec<String>,
    pub fate: RowFate,
}

impl Operation for DropRows {
    const NAME: &'static str = "drop the results of rows";
    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        drop_rows(conn, &self.task_ids, self.fate)
    }
}

pub(super) fn drop_rows(conn: &mut AnyConn, task_ids: &[String], fate: RowFate) -> QueryResult<()> {
    use leasehold_batch_tasks::dsl as rows;
    use leasehold_kept_runs::dsl as kept;
    if fate == RowFate::Keep {
        return Ok(());
    }
    let (members, batches) = members_among(task_ids.to_vec()).run(conn)?;
    // One order for all, so that two of these transactions cannot deadlock.
    for id in BTreeSet::from_iter(batches.keys()) {
        locked_batch(conn, id)?;
        let own = members.iter().filter(|member| member.batch_id == *id);
        for numbers in Vec::from_iter(own.map(|member| member.number)).chunks(IDS_PER_STATEMENT) {
            let records = kept::leasehold_kept_runs.filter(kept::batch_id.eq(id));
            diesel::delete(records.filter(kept::number.eq_any(numbers))).execute(conn)?;
            if fate == RowFate::Forget {
                let all = rows::leasehold_batch_tasks.filter(rows::batch_id.eq(id));
                diesel::delete(all.filter(rows::number.eq_any(numbers))).execute(conn)?;
                // A later append may use these numbers again.
                let followers = all.filter(rows::follows.eq_any(numbers));
                diesel::update(followers).set(rows::follows.eq(None::<i32>)).execute(conn)?;
            }
        }
        if fate == RowFate::Forget {
            forget_if_empty(conn, id)?;
        }
    }
    Ok(())
}

/// Leaves a record with its row for each of these tasks that belongs to a batch. They must still be stored.
pub(super) fn keep_runs(conn: &mut AnyConn, task_ids: &[String]) -> QueryResult<()> {
    const INSERT: Bulk<'_, 4> = Bulk {
        sql:
            "INSERT INTO leasehold_kept_runs (batch_id, number, task_id, facts)
              SELECT batch_id, number, task_id, facts FROM {rows} WHERE TRUE ON CONFLICT DO NOTHING",
        columns: [
            ("batch_id", "TEXT"),
            ("number", "INTEGER"),
            ("task_id", "TEXT"),
            ("facts", "JSON"),
        ],
        shared: &[],
    };
    let rows = rows_of(conn, task_ids)?;
    if rows.is_empty() {
        return Ok(());
    }
    let ids = Vec::from_iter(rows.keys().cloned());
    let attempts = attempts_of(ids.clone()).run(conn)?;
    let record = |task: Run| RunRecord {
        remains: Some(Remains {
            cause: task.cause(),
            seconds: attempts.get(&task.id).and_then(|all| all.seconds),
            kind: task.action_kind,
            created_at: task.created_at,
            ended_at: task.ended_at.or(task.updated_at),
            attempts: task.lease_attempts,
            exit_code: task.exit_code,
        }),
        task_id: task.id,
        status: task.status,
        created_at: task.created_at,
        ..RunRecord::default()
    };
    let mut records = Vec::from_iter(tasks_with_ids(ids).run(conn)?.into_iter().map(record));
    fill(conn, records.iter_mut().collect())?;
    let cells = Vec::from_iter(records.iter().filter_map(|record| {
        let Member { batch_id, number, .. } = rows.get(&record.task_id)?;
        Some([batch_id.clone(), number.to_string(), record.task_id.clone(), json::dumps(record)])
    }));
    INSERT.run(conn, cells.iter().map(|row| row.each_ref().map(|cell| Some(&**cell)))).map(drop)
}

/// The row of each task that has one, by the id of the task. A retried task belongs to the row that its retry stands for.
fn rows_of(conn: &mut AnyConn, task_ids: &[String]) -> QueryResult<HashMap<String, Member>> {
    let by_task = |(members, _): (Vec<Member>, _)| {
        HashMap::from_iter(members.into_iter().map(|member| (member.task_id.clone(), member)))
    };
    let mut rows: HashMap<String, Member> = by_task(members_among(task_ids.to_vec()).run(conn)?);
    let others = Ids::new(conn, task_ids.iter().filter(|id| !rows.contains_key(*id)));
    let has_token = format!("%\"{BATCHES}\"%");
    let needs = diesel::dsl::sql::<diesel::sql_types::Text>("CAST(required_capabilities AS TEXT)");
    let retried = schedule_runs::table.select(schedule_runs::id).filter(others.have("id"));
    let retried: Vec<String> = Kept(retried.filter(needs.like(has_token))).load(conn)?;
    let lineages = lineages(conn, &retried)?;
    let related = lineages.iter().flatten().map(|task| task.id.clone()).collect();
    let latest: HashMap<String, Member> = by_task(members_among(related).run(conn)?);
    for (id, lineage) in retried.into_iter().zip(&lineages) {
        rows.extend(
            lineage.iter().find_map(|task| latest.get(&task.id)).map(|row| (id, row.clone())),
        );
    }
    Ok(rows)
}
