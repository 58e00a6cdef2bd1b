//! The results of tasks, and the tasks of a batch in the order of their results.

use std::collections::HashMap;

use super::BatchTask;
use crate::client::Queue;
use crate::domain::batch::Batch;
use crate::domain::erased::Sort;
use crate::domain::json::Map;
use crate::domain::notation::abridged;
use crate::domain::results::{MAX_RESULTS, ResultColumn, ResultColumns, SortKey, SortOrder};
use crate::domain::status::Status;
use crate::error::{Error, InvalidArgument};
use crate::store::ops::{members_needing_attention, results_of};

/// How many tasks are read at once.
const PAGE: u32 = 1000;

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
    /// How many of them have completed, but come last, since the first value to sort by is missing or not finite.
    pub unranked: usize,
    /// How many of them have 64 results, the maximum. Any further fields were dropped.
    pub at_limit: usize,
}

impl Queue {
    /// Returns the results of those tasks that have some, by id. Tasks of batches have results, and tasks with a metric.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn results(&self, ids: Vec<String>) -> Result<HashMap<String, Map>, Error> {
        if ids.is_empty() { Ok(HashMap::new()) } else { self.read(results_of(ids)).await }
    }

    /// Sorts the tasks of a batch, and returns up to `limit` that follow the first `offset`. No status means any.
    ///
    /// `sort` lists results and parameters, such as `-acc,loss`. A minus sign puts the largest value first. In both directions,
    /// completed tasks come before the others, and missing values and NaN come last. Ties keep the order of the batch.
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
        let (order, wanted) = (SortOrder::parse(sort), offset.saturating_add(limit));
        let (mut columns, mut best) = (ResultColumns::default(), Vec::<(Vec<SortKey>, u32)>::new());
        let mut unknown: Vec<&str> = order.headings().collect();
        unknown.retain(|heading| !batch.columns.iter().any(|column| column == heading));
        let (mut tasks, mut total, mut unranked, mut after) = (HashMap::new(), 0, 0, Some(0));
        let mut at_limit = 0;
        while let Some(number) = after {
            let page = self.batch_tasks(batch, statuses, number, PAGE).await?;
            after = page.last().filter(|_| page.len() == PAGE as usize).map(|task| task.number);
            total += page.len();
            for task in page {
                columns.add(&task.parameters, &task.results);
                at_limit += usize::from(task.results.len() >= MAX_RESULTS);
                let is_completed = task.status == Some(Status::Completed);
                let keys = order.keys(&task.parameters, &task.results, is_completed);
                unranked +=
                    usize::from(is_completed && keys.first().is_some_and(SortKey::is_missing));
                best.push((keys, task.number));
                tasks.insert(task.number, task);
            }
            // Only the best are kept, so the memory does not grow with the batch.
            if after.is_none() || best.len() > wanted.saturating_mul(2) {
                best.sort_with(|(a, _), (b, _)| order.compare(a, b));
                best.drain(wanted.min(best.len())..)
                    .for_each(|(_, number)| drop(tasks.remove(&number)));
            }
        }
        let columns = columns.columns();
        unknown.retain(|heading| {
            !columns.iter().any(|it| [&it.heading, &it.name].contains(&&heading.to_string()))
        });
        if let Some(heading) = unknown.first().filter(|_| !columns.is_empty()) {
            let known = batch.columns.iter().chain(columns.iter().map(|it| &it.heading));
            let known = abridged(&known.map(String::as_str).collect::<Vec<_>>().join(", "));
            let given = format!("sorted by {heading:?} (it has {known})");
            let rule = "give a parameter or a result, with a minus sign for the largest first";
            return Err(InvalidArgument { what: "this batch", given, rule }.into());
        }
        let tasks = best.into_iter().skip(offset).filter_map(|(_, number)| tasks.remove(&number));
        Ok(BatchResults { columns, tasks: tasks.collect(), total, unranked, at_limit })
    }

    /// Lists the completed tasks of a batch that need attention, in order.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn batch_attention(&self, batch: &Batch) -> Result<Vec<BatchTask>, Error> {
        let members = self.read(members_needing_attention(batch.id.clone())).await?;
        let mut results =
            self.results(members.iter().map(|it| it.task_id.clone()).collect()).await?;
        let rows =
            members.into_iter().map(|it| (results.remove(&it.task_id).unwrap_or_default(), it));
        Ok(rows
            .map(|(results, it)| BatchTask::of((it, results), &batch.name, &batch.columns))
            .collect())
    }
}
