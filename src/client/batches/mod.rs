//! Batches: submitting them, and reading their progress.

mod append;
mod appended;
mod changed;
mod comparison;
mod configurations;
mod dry_run;
mod edited_code;
mod list;
mod moved;
mod new_batch;
mod output_files;
mod patches;
mod results;
mod row_after;
mod settle;
mod submit;

use std::collections::HashMap;

pub use appended::{Appended, ItemChange, KnownRow, ListChanges, ListedItem};
pub use changed::changed_rows;
pub use comparison::Comparison;
pub use configurations::{Configuration, Configurations, Statistic};
pub use list::preview_new_list;
pub use new_batch::{MAX_BATCH_BYTES, NewBatch};
pub(super) use output_files::OutputFiles;
pub(super) use patches::{BYPASSED, Patches};
pub use results::BatchResults;
pub use results::open_failures;

use super::{Found, NewTask, Queue};
use crate::domain::batch::{Batch, is_batch_limit, task_name};
use crate::domain::erased::Sort;
use crate::domain::json::Map;
use crate::domain::limit::of_token;
use crate::domain::secret::{HIDDEN, is_secret, masked};
use crate::domain::status::Status;
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::{
    Member, RowResults, batch_members, count_stored_members, member_ids, members_among,
    preferred_batch, read_batch, recent_batches, row_results, tasks_with_ids,
};
use crate::store::sets::TASKS_PER_TRANSACTION;

/// The place of a task in its batch.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct BatchTask {
    /// The id of the batch.
    pub batch_id: String,
    /// The name of the batch.
    pub batch: String,
    /// Its number, from 1.
    pub number: u32,
    /// The id of the task, or of its latest retry. The task may have been removed.
    pub task_id: String,
    /// Its status. `None` if only a later version knows it.
    pub status: Option<Status>,
    /// Each column with its value. Secrets are masked.
    pub parameters: Vec<(String, String)>,
    /// The results of its latest attempt: numbers, short texts and booleans, by name.
    pub results: Map,
    /// Whether its results come from an object near the end of its output, and so may be something else that it printed.
    pub is_inferred: bool,
    /// What a retry or an edit has changed, such as its new command. Its parameters may then not be the ones that it ran with.
    pub changed: Option<String>,
    /// The last task of this row that completed, if this one is a rerun that has not.
    pub earlier: Option<Box<BatchTask>>,
}

impl BatchTask {
    /// The name that the task got, such as `sweep.17`.
    pub fn name(&self) -> String {
        task_name(&self.batch, self.number)
    }

    /// The task whose results count for this row: this one, or the [`earlier`](Self::earlier) one if that has results.
    pub fn compared(&self) -> &BatchTask {
        self.earlier.as_deref().filter(|earlier| !earlier.results.is_empty()).unwrap_or(self)
    }

    /// Takes the results of the member out of `known`.
    fn of(member: Member, known: &mut RowResults, batch: &str, columns: &[String]) -> BatchTask {
        let earlier = known.earlier.remove(&member.task_id).map(|task_id| {
            let member =
                Member { task_id, status: Status::Completed.as_str().into(), ..member.clone() };
            Box::new(BatchTask::of(member, known, batch, columns))
        });
        let results = known.results.remove(&member.task_id).unwrap_or_default();
        let values: Vec<String> = serde_json::from_str(&member.parameters.0).unwrap_or_default();
        let shown = |(column, value): (&String, String)| {
            (column.clone(), if is_secret(column) { HIDDEN.into() } else { masked(&value) })
        };
        BatchTask {
            changed: known.changes.remove(&member.task_id),
            batch_id: member.batch_id,
            batch: batch.to_owned(),
            number: member.number.unsigned_abs(),
            task_id: member.task_id,
            status: Status::parse(&member.status),
            parameters: columns.iter().zip(values).map(shown).collect(),
            results: results.fields,
            is_inferred: results.is_inferred,
            earlier,
        }
    }
}

impl Queue {
    /// Returns the batch with this id or id prefix, or the newest with this name, one's own first.
    ///
    /// # Errors
    /// [`Error::NotFound`] if there is none.
    pub async fn batch(&self, word: &str) -> Result<Batch, Error> {
        let missing = || Error::NotFound { entity: "batch", id: word.to_owned() };
        if word.contains('\0') {
            return Err(missing());
        }
        if let Some(found) = self.read(preferred_batch(word.to_owned(), self.preference())).await? {
            return self.batch_with_id(found).await;
        }
        match self.lookup(word).await {
            Ok(Found::Batch(batch)) => Ok(*batch),
            Err(error @ Error::Store(_)) => Err(error),
            _ => Err(missing()),
        }
    }

    pub(super) async fn batch_with_id(&self, id: String) -> Result<Batch, Error> {
        let batch = self.read(read_batch(id.clone(), self.shared.clock.now())).await?;
        batch.ok_or(Error::NotFound { entity: "batch", id })
    }

    /// Lists up to `limit` batches: the unfinished ones, oldest first, and then the ended ones, newest first. With `within`,
    /// those must have ended in the last so many seconds.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn batches(&self, within: Option<f64>, limit: u32) -> Result<Vec<Batch>, Error> {
        let now = self.shared.clock.now();
        self.read(recent_batches(within.map_or(0.0, |within| now - within), limit, now)).await
    }

    /// Lists up to `limit` tasks of a batch that follow the number `after`, in order. No status means any.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn batch_tasks(
        &self,
        batch: &Batch,
        statuses: &[Status],
        after: u32,
        limit: u32,
    ) -> Result<Vec<BatchTask>, Error> {
        let after = i32::try_from(after).unwrap_or(i32::MAX);
        let members = batch_members(batch.id.clone(), statuses.to_vec(), after, limit);
        self.rows_of(batch, self.read(members).await?).await
    }

    async fn rows_of(&self, batch: &Batch, members: Vec<Member>) -> Result<Vec<BatchTask>, Error> {
        let mut known = self.row_results(&members).await?;
        let row = |member| BatchTask::of(member, &mut known, &batch.name, &batch.columns);
        Ok(members.into_iter().map(row).collect())
    }

    async fn row_results(&self, members: &[Member]) -> Result<RowResults, Error> {
        if members.is_empty() {
            Ok(RowResults::default())
        } else {
            self.read(row_results(members)).await
        }
    }

    /// Reads the first `limit` tasks of a batch that were not removed, and counts the others. No status means any.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    #[doc(hidden)]
    pub async fn first_tasks(
        &self,
        batch: &Batch,
        statuses: &[Status],
        limit: u32,
    ) -> Result<(Vec<Run>, usize), Error> {
        let (mut tasks, mut after) = (Vec::new(), 0);
        while tasks.len() < limit as usize {
            let page = batch_members(batch.id.clone(), statuses.to_vec(), after, limit.max(100));
            let members = self.read(page).await?;
            let Some(last) = members.last() else { return Ok((tasks, 0)) };
            after = last.number;
            tasks.extend(
                self.tasks_by_id(members.into_iter().map(|it| it.task_id).collect()).await?,
            );
        }
        tasks.truncate(limit as usize);
        let all = self.read(count_stored_members(batch.id.clone(), statuses.to_vec())).await?;
        let others = usize::try_from(all).unwrap_or(0).saturating_sub(tasks.len());
        Ok((tasks, others))
    }

    /// Returns the places of those tasks that belong to a batch, by their ids. A task that was retried has left its place to
    /// the retry.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn batch_places(
        &self,
        ids: Vec<String>,
    ) -> Result<HashMap<String, BatchTask>, Error> {
        let (members, rows) = self.read(members_among(ids)).await?;
        let mut known = self.row_results(&members).await?;
        let columns = |text: &str| serde_json::from_str::<Vec<String>>(text).unwrap_or_default();
        let batches: HashMap<_, _> =
            rows.iter().map(|(id, row)| (id, (&row.name, columns(&row.column_names.0)))).collect();
        let place = |member: Member| {
            let (name, columns) = batches.get(&member.batch_id)?;
            Some((member.task_id.clone(), BatchTask::of(member, &mut known, name, columns)))
        };
        Ok(members.into_iter().filter_map(place).collect())
    }

    /// Reads the tasks with these ids, in the same order. Those that do not exist are left out.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn tasks_by_id(&self, ids: Vec<String>) -> Result<Vec<Run>, Error> {
        let mut tasks = Vec::with_capacity(ids.len());
        // The driver holds a whole result in memory.
        for ids in ids.chunks(TASKS_PER_TRANSACTION) {
            tasks.extend(self.read(tasks_with_ids(ids.to_vec())).await?);
        }
        let ranks: HashMap<&String, usize> = ids.iter().zip(0..).collect();
        tasks.sort_on_cached(|task| ranks.get(&task.id).copied());
        Ok(tasks)
    }

    /// The stored tasks of a batch, in order.
    pub(super) async fn tasks_of_batch(&self, id: String) -> Result<Vec<Run>, Error> {
        self.tasks_by_id(self.read(member_ids(id, Vec::new())).await?).await
    }
}

impl NewTask {
    /// Takes the copy of a task out of its batch.
    pub(super) fn leave_batch(&mut self) {
        if self.settings.batch.take().is_some() {
            self.app
                .required_capabilities
                .retain(|token| !of_token(token).is_some_and(is_batch_limit));
        }
    }
}
