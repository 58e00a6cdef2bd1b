//! The results of tasks, and the tasks of a batch in the order of their results.

use std::collections::HashMap;

use indexmap::IndexSet;

use super::comparison::Scanned;
use super::reported::{Divergence, Reported};
use super::{BatchTask, CodeSpread, Comparison};
use crate::client::Queue;
use crate::domain::batch::Batch;
use crate::domain::erased::Sort;
use crate::domain::json::Map;
use crate::domain::results::{MAX_RESULTS, ResultColumn, ResultColumns, SortKey, SortOrder};
use crate::domain::status::Status;
use crate::error::Error;
use crate::store::ops::{self, members_needing_attention, results_of};

/// A part of the table of a batch's parameters and results.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct BatchResults {
    /// The results that tasks with the given statuses have. Those that only repeat a parameter are left out.
    pub columns: Vec<ResultColumn>,
    /// The tasks of this part.
    pub tasks: Vec<BatchTask>,
    /// How many tasks have the given statuses.
    pub total: usize,
    /// How many of them have completed, but come last, since they have diverged or lack the first value to sort by.
    pub unranked: usize,
    /// How many of them have 64 results, the maximum. Any further fields were dropped.
    pub at_limit: usize,
    /// How many of them have [inferred](BatchTask::is_inferred) results.
    pub inferred: usize,
    /// How many logs were gone, and so could not be searched for a metric.
    pub unsearched: usize,
    /// The versions of the code among all of them.
    code: CodeSpread,
}

/// The versions of the code among all tasks of the table.
pub fn code_spread(results: &BatchResults) -> &CodeSpread {
    &results.code
}

impl Queue {
    /// Returns the results of those tasks that have some, by id. Tasks of batches have results, and tasks with a metric.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn results(&self, ids: Vec<String>) -> Result<HashMap<String, Map>, Error> {
        if ids.is_empty() {
            return Ok(HashMap::new());
        }
        let found = self.read(results_of(ids)).await?.into_iter();
        Ok(found.map(|(id, results)| (id, results.fields)).collect())
    }

    /// Sorts the tasks of a batch, and returns up to `limit` that follow the first `offset`. No status means any.
    ///
    /// `sort` lists results and parameters, such as `-acc,loss`. A minus sign puts the largest value first. In both directions,
    /// completed tasks come before those that have failed or diverged, and missing values and NaN come last. Ties keep the order
    /// of the batch. A row is ranked by the results of [`BatchTask::compared`].
    ///
    /// # Errors
    /// [`Error::Argument`] if the tasks have results, but none with a name in `sort`.
    pub async fn batch_results(
        &self,
        batch: &Batch,
        statuses: &[Status],
        sort: &str,
        offset: usize,
        limit: usize,
    ) -> Result<BatchResults, Error> {
        Comparison::of(vec![batch.clone()], statuses, sort).ranked(self, offset, limit).await
    }

    /// Lists the completed tasks of a batch that need attention, in order.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn batch_attention(&self, batch: &Batch) -> Result<Vec<BatchTask>, Error> {
        let members = self.read(members_needing_attention(batch.id.clone())).await?;
        self.rows_of(batch, members).await
    }
}

/// Lists the first failed tasks of a batch that the user has neither discarded nor merged.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn open_failures(
    queue: &Queue,
    batch: &Batch,
    limit: u32,
) -> Result<Vec<BatchTask>, Error> {
    let members = queue.read(ops::open_failures(batch.id.clone(), limit)).await?;
    queue.rows_of(batch, members).await
}

impl Comparison {
    /// As [`Queue::batch_results`].
    ///
    /// # Errors
    /// As [`Queue::batch_results`], and [`Error::Argument`] for an invalid metric.
    pub async fn ranked(
        &self,
        queue: &Queue,
        offset: usize,
        limit: usize,
    ) -> Result<BatchResults, Error> {
        // Only the whole table shows which runs have diverged. Most tables have none, and are read once.
        let (found, divergence) = self.rank(queue, offset, limit, &Divergence::default()).await?;
        if divergence.is_empty() || self.sort.is_empty() {
            return Ok(found);
        }
        Ok(Box::pin(self.rank(queue, offset, limit, &divergence)).await?.0)
    }

    /// Sorts the rows in one scan, and puts the runs that `known` affects last. Also returns the divergence that this scan has found.
    async fn rank(
        &self,
        queue: &Queue,
        offset: usize,
        limit: usize,
        known: &Divergence,
    ) -> Result<(BatchResults, Divergence), Error> {
        let (order, wanted) = (SortOrder::parse(&self.sort), offset.saturating_add(limit));
        let (mut columns, mut best) = (ResultColumns::default(), Vec::new());
        let mut parameters: IndexSet<String> =
            self.batches.iter().flat_map(|batch| batch.columns.clone()).collect();
        let keep_best = |best: &mut Vec<(Vec<SortKey>, BatchTask)>| {
            best.sort_with(|(a, _), (b, _)| order.compare(a, b));
            best.truncate(wanted);
        };
        let mut found = BatchResults::default();
        let mut reported = Reported::default();
        let mut add = |row: BatchTask, _: Vec<String>| {
            let run = row.compared();
            columns.add(&run.parameters, &run.results);
            parameters.extend(run.parameters.iter().map(|(name, _)| name.clone()));
            let is_completed = run.status == Some(Status::Completed);
            let is_sound = is_completed && !known.affects(run);
            let keys = order.keys(&run.parameters, &run.results, is_sound);
            reported.add(run);
            found.code.add(run);
            found.total += 1;
            found.at_limit += usize::from(run.results.len() >= MAX_RESULTS);
            found.inferred += usize::from(run.is_inferred);
            found.unranked +=
                usize::from(is_completed && keys.first().is_some_and(SortKey::is_behind));
            best.push((keys, row));
            // Only the best are kept, so the memory does not grow with the batch.
            if best.len() > wanted.saturating_mul(2).max(1000) {
                keep_best(&mut best);
            }
        };
        let Scanned { unsearched, versions } = self.scan(queue, &mut add).await?;
        keep_best(&mut best);
        let columns = columns.columns();
        self.check_order(&order, parameters.iter(), &columns)?;
        let tasks = best.into_iter().skip(offset).map(|(_, row)| row).collect();
        let divergence = reported.divergence(None);
        let code = found.code.finish(&versions);
        Ok((BatchResults { columns, tasks, unsearched, code, ..found }, divergence))
    }
}
