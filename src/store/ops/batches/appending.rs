//! Adds rows to a batch, unless another append has come first.

use super::ending::{locked, reopen};
use super::lists::ListUpdate;
use super::reading::{BatchRow, batch_members};
use super::storing::SubmitBatch;
use crate::domain::batch::Rules;
use crate::domain::json;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Evidence, Query, lock_keys};
use crate::store::ops::Operation;
use crate::store::ops::limits::SetLimit;
use crate::store::ops::submits::Submitted;
use crate::store::prelude::*;
use crate::store::schema::leasehold_batches as batches;

#[derive(Debug, Clone)]
pub(crate) struct AppendBatch {
    pub id: String,
    pub repository: String,
    /// The new rows. With an offset of 0, they create the batch.
    pub rows: Option<SubmitBatch>,
    /// The ids of the batches that had the name when the rows were chosen.
    pub namesakes: Vec<String>,
    pub update: ListUpdate,
    pub rules: Rules,
    /// When, in Unix seconds.
    pub at: f64,
}

impl Operation for AppendBatch {
    const NAME: &'static str = "append to a batch";
    /// False if the batch has changed since the rows were chosen. Nothing is stored then.
    type Output = bool;

    fn evidence(&self, is_stored: &bool) -> Option<Evidence<'_>> {
        self.rows.as_ref().filter(|_| *is_stored)?.evidence(&Submitted::New)
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<bool> {
        let is_stored = match &self.rows {
            Some(rows) if rows.offset == 0 => self.create(conn, rows)?,
            Some(rows) => self.extend(conn, rows)?,
            None => locked(conn, &self.id)?.is_some(),
        };
        if is_stored {
            self.update.store(conn, &self.id, self.at)?;
        }
        let mark = (
            batches::appended_at.eq(self.at),
            batches::repository.eq(&self.repository),
            batches::rules.eq(JsonText(json::dumps(&self.rules))),
        );
        Ok(is_stored && diesel::update(batches::table.find(&self.id)).set(mark).execute(conn)? > 0)
    }
}

impl AppendBatch {
    fn create(&self, conn: &mut AnyConn, rows: &SubmitBatch) -> QueryResult<bool> {
        let name = &rows.batch.name;
        lock_keys(conn, vec![&format!("batch {name}")])?;
        let ids: Vec<String> =
            batches::table.filter(batches::name.eq(name)).select(batches::id).load(conn)?;
        Ok(ids.iter().all(|id| self.namesakes.contains(id)) && rows.run(conn)? == Submitted::New)
    }

    fn extend(&self, conn: &mut AnyConn, rows: &SubmitBatch) -> QueryResult<bool> {
        let Some(old) = locked(conn, &self.id)? else { return Ok(false) };
        let last = i32::try_from(rows.offset).unwrap_or(i32::MAX);
        if !batch_members(self.id.clone(), Vec::new(), last, 1).run(conn)?.is_empty() {
            return Ok(false);
        }
        let BatchRow {
            description,
            column_names,
            limit_name,
            max_parallel,
            halt_after,
            notify,
            ..
        } = rows.batch.clone();
        let options = (
            batches::description.eq(description),
            batches::column_names.eq(column_names),
            // A retry of an earlier row still uses the limit.
            batches::limit_name.eq(limit_name.clone().or(old.limit_name)),
            batches::max_parallel.eq(max_parallel),
            batches::halt_after.eq(halt_after),
            batches::is_halted.eq(0),
            batches::notify.eq(notify.or(old.notify.filter(|_| old.ended_at.is_none()))),
        );
        diesel::update(batches::table.find(&self.id)).set(options).execute(conn)?;
        if let Some(name) = limit_name {
            SetLimit { name, slots: max_parallel, only_missing: max_parallel == old.max_parallel }
                .run(conn)?;
        }
        rows.insert_tasks(conn)?;
        let ids = Vec::from_iter(rows.tasks.iter().map(|task| task.id.as_str()));
        // Earlier rows that have not ended keep running, so then the pause is not that of the batch.
        let whole = [self.id.as_str()];
        rows.first.record_hold(conn, if old.ended_at.is_some() { &whole } else { &ids })?;
        reopen(conn, &self.id, &ids, self.at).map(|()| true)
    }
}
