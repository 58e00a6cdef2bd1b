//! The rows that a table of results compares: those of one or more batches, and single tasks.

use std::collections::{HashMap, HashSet};
use std::path::PathBuf;

use indexmap::IndexSet;

use super::BatchTask;
use crate::client::Queue;
use crate::domain::batch::{Batch, Rules};
use crate::domain::capability::has_metric;
use crate::domain::glob::matcher;
use crate::domain::json::Map;
use crate::domain::notation::abridged;
use crate::domain::results::versions::Versions;
use crate::domain::results::{Condition, Metric, ResultColumn, SortOrder, bounded, check_metrics};
use crate::domain::status::Status;
use crate::domain::task::COMMAND;
use crate::error::{Error, InvalidArgument};
use crate::store::ops::{batch_members, batches_named, find_batch_row};

/// How many tasks are read at once.
const PAGE: u32 = 1000;

/// What to compare, and in which order.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Comparison {
    /// The batches. One that is listed twice counts once.
    pub batches: Vec<Batch>,
    /// The ids of further tasks.
    pub task_ids: Vec<String>,
    /// The statuses of the rows to compare. Empty means any.
    pub statuses: Vec<Status>,
    /// As in [`Queue::batch_results`].
    pub sort: String,
    /// Metrics, as `NAME=REGEX`, to search for in the logs of ended tasks. Their values are not stored.
    pub metrics: Vec<String>,
    /// The state directory that has the logs.
    pub state_dir: PathBuf,
    /// Only the rows that meet all of these are compared.
    pub conditions: Vec<Condition>,
    /// Whether runs of different code are averaged separately.
    pub by_code: bool,
    /// Whether parameters are compared by value, even if no batch asks for that.
    pub by_value: bool,
}

/// What a scan has found besides the rows.
pub(super) struct Scanned {
    /// The number of tasks whose log could not be searched.
    pub unsearched: usize,
    pub versions: Versions,
}

impl Comparison {
    /// Compares all rows of these batches.
    pub fn of(batches: Vec<Batch>, statuses: &[Status], sort: &str) -> Comparison {
        Comparison {
            batches,
            statuses: statuses.to_vec(),
            sort: sort.into(),
            ..Comparison::default()
        }
    }

    /// Lists the batches whose names match a pattern such as `sweep*`, oldest first. A plain name matches none.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn matching(queue: &Queue, word: &str) -> Result<Vec<Batch>, Error> {
        let mut batches = Vec::new();
        if word.contains(['*', '?', '[']) {
            for id in queue.read(batches_named(matcher(word))).await? {
                batches.push(queue.batch_with_id(id).await?);
            }
        }
        Ok(batches)
    }

    /// Returns a row for each of these tasks, in order. One without a place in a batch has the number 0 and no parameters.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn rows(queue: &Queue, ids: &[String]) -> Result<Vec<BatchTask>, Error> {
        let mut places = queue.batch_places(ids.to_vec()).await?;
        let others = ids.iter().filter(|id| !places.contains_key(*id));
        let mut results = queue.results(others.cloned().collect()).await?;
        let row = |id: &String| {
            places.remove(id).unwrap_or_else(|| BatchTask {
                task_id: id.clone(),
                results: results.remove(id).unwrap_or_default(),
                ..BatchTask::default()
            })
        };
        Ok(ids.iter().map(row).collect())
    }

    /// The name of a row's batch, with the start of its id if another of the batches has the same name.
    pub fn label(&self, row: &BatchTask) -> String {
        match self.batches.iter().any(|it| it.name == row.batch && it.id != row.batch_id) {
            true => format!("{} ({:.8})", row.batch, row.batch_id),
            false => row.batch.clone(),
        }
    }

    /// The rules of each batch, by its id.
    pub(super) async fn rules(&self, queue: &Queue) -> Result<HashMap<String, Rules>, Error> {
        let mut all = HashMap::new();
        for batch in &self.batches {
            let row = queue.read(find_batch_row(batch.id.clone())).await?;
            all.extend(row.map(|row| (batch.id.clone(), row.rules())));
        }
        Ok(all)
    }

    /// Whether `1e-3` is the same parameter as `0.001`.
    pub(super) fn is_by_value(&self, rules: &HashMap<String, Rules>) -> bool {
        self.by_value || rules.values().any(|rules| rules.by_value)
    }

    /// Passes each row that meets the conditions to `each`, with the values of its parameters before secrets were masked.
    pub(super) async fn scan(
        &self,
        queue: &Queue,
        each: &mut (dyn FnMut(BatchTask, Vec<String>) + Send),
    ) -> Result<Scanned, Error> {
        if self.conditions.is_empty() {
            return self.scan_all(queue, each).await;
        }
        let meeting = Box::pin(self.meeting(queue)).await?;
        let mut pass = |row: BatchTask, values| {
            if meeting.contains(&row.task_id) {
                each(row, values);
            }
        };
        self.scan_all(queue, &mut pass).await
    }

    /// As [`Comparison::scan`], whatever the conditions.
    pub(super) async fn scan_all(
        &self,
        queue: &Queue,
        each: &mut (dyn FnMut(BatchTask, Vec<String>) + Send),
    ) -> Result<Scanned, Error> {
        let versions =
            queue.versions(self.batches.iter().map(|it| it.id.clone()).collect(), None).await?;
        let invalid = |(given, rule)| InvalidArgument { what: "the metric", given, rule };
        check_metrics(&self.metrics).map_err(invalid)?;
        let metrics: Vec<Metric> = self.metrics.iter().flat_map(|it| Metric::parse(it)).collect();
        let (mut seen, mut unsearched) = (HashSet::new(), 0);
        for batch in &self.batches {
            let mut after = seen.insert(&batch.id).then_some(0);
            while let Some(number) = after {
                let page = batch_members(batch.id.clone(), self.statuses.clone(), number, PAGE);
                let members = queue.read(page).await?;
                after =
                    members.last().filter(|_| members.len() == PAGE as usize).map(|it| it.number);
                let values: Vec<Vec<String>> = members
                    .iter()
                    .map(|it| serde_json::from_str(&it.parameters.0).unwrap_or_default())
                    .collect();
                let rows = queue.rows_with(&batch.name, &batch.columns, members, Some(&versions));
                for (mut row, values) in rows.await?.into_iter().zip(values) {
                    unsearched += self.search(queue, &mut row, &metrics).await?;
                    each(row, values);
                }
            }
        }
        let tasks = queue.tasks_by_id(self.task_ids.clone()).await?;
        let ids: Vec<String> = tasks.iter().map(|task| task.id.clone()).collect();
        for (mut row, task) in Comparison::rows(queue, &ids).await?.into_iter().zip(tasks) {
            if !seen.contains(&row.batch_id) {
                row.status = task.state();
                let needs = task.required_capabilities.as_ref().map(|text| text.0.as_str());
                // Workers collect results only in batches, but a baseline is often a single task.
                if row.number == 0
                    && row.results.is_empty()
                    && row.status == Some(Status::Completed)
                    && task.action_kind == COMMAND
                    && !has_metric(needs)
                    && let Some(fields) =
                        Box::pin(queue.last_object_in_log(&task.id, &self.state_dir)).await
                {
                    (row.results, row.is_inferred) = (fields, true);
                }
                unsearched += self.search(queue, &mut row, &metrics).await?;
                let values = row.parameters.iter().map(|(_, value)| value.clone()).collect();
                each(row, values);
            }
        }
        Ok(Scanned { unsearched, versions })
    }

    /// Adds the values of the metrics to a row and to its earlier run. Returns how many of their logs are gone.
    async fn search(
        &self,
        queue: &Queue,
        row: &mut BatchTask,
        metrics: &[Metric],
    ) -> Result<usize, Error> {
        let (mut earlier, mut missing) = (row.earlier.take(), 0);
        for run in earlier.as_deref_mut().into_iter().chain([&mut *row]) {
            if metrics.is_empty() || !run.status.is_some_and(Status::is_terminal) {
                continue;
            }
            let found = Box::pin(queue.search_log(&run.task_id, metrics, &self.state_dir)).await?;
            missing += usize::from(found.is_none());
            // A stored value with the name of a metric would pass for a match.
            let mut stored: Map = std::mem::take(&mut run.results);
            stored.retain(|name, _| metrics.iter().all(|metric| metric.name != *name));
            run.is_inferred &= !stored.is_empty();
            run.results = bounded(found.into_iter().flatten().chain(stored));
        }
        row.earlier = earlier;
        Ok(missing)
    }

    /// Refuses an order that names none of the `parameters`, results and metrics. Any name is accepted until there are results.
    pub(super) fn check_order<'a>(
        &'a self,
        order: &SortOrder,
        parameters: impl Iterator<Item = &'a String>,
        columns: &'a [ResultColumn],
    ) -> Result<(), InvalidArgument> {
        let headings = columns.iter().map(|column| &column.heading);
        let metrics = self.metrics.iter().filter_map(|metric| Some(metric.split_once('=')?.0));
        let known: IndexSet<&str> =
            parameters.chain(headings).map(String::as_str).chain(metrics).collect();
        let known = Vec::from_iter(known);
        let is_unknown =
            |name: &&str| !known.contains(name) && columns.iter().all(|it| it.name != *name);
        let Some(heading) = order.headings().find(is_unknown).filter(|_| !columns.is_empty())
        else {
            return Ok(());
        };
        let given = format!("sorted by {heading:?} (it has {})", abridged(&known.join(", ")));
        let rule = "give a parameter or a result, with a minus sign for the largest first";
        Err(InvalidArgument { what: "this batch", given, rule })
    }
}
