//! Batches: submitting them, and reading their progress.

mod append;
mod dry_run;
mod moved;
mod new_batch;
mod output_files;
mod patches;
mod results;
mod row_after;
mod settle;
mod submit;

use std::collections::HashMap;

pub use append::{Appended, KnownRow};
pub use new_batch::{MAX_BATCH_BYTES, NewBatch};
pub(super) use output_files::OutputFiles;
pub(super) use patches::{BYPASSED, Patches};
pub use results::BatchResults;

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
    Member, batch_members, count_stored_members, members_among, members_with_results,
    preferred_batch, read_batch, recent_batches, tasks_with_ids,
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
}

impl BatchTask {
    /// The name that the task got, such as `sweep.17`.
    pub fn name(&self) -> String {
        task_name(&self.batch, self.number)
    }

    fn of((member, results): (Member, Map), batch: &str, columns: &[String]) -> BatchTask {
        let values: Vec<String> = serde_json::from_str(&member.parameters.0).unwrap_or_default();
        let shown = |(column, value): (&String, String)| {
            (column.clone(), if is_secret(column) { HIDDEN.into() } else { masked(&value) })
        };
        BatchTask {
            batch_id: member.batch_id,
            batch: batch.to_owned(),
            number: member.number.unsigned_abs(),
            task_id: member.task_id,
            status: Status::parse(&member.status),
            parameters: columns.iter().zip(values).map(shown).collect(),
            results,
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
        let members = members_with_results(batch.id.clone(), statuses.to_vec(), after, limit);
        let members = self.read(members).await?.into_iter();
        Ok(members.map(|member| BatchTask::of(member, &batch.name, &batch.columns)).collect())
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
        let mut results =
            self.results(members.iter().map(|it| it.task_id.clone()).collect()).await?;
        let columns = |text: &str| serde_json::from_str::<Vec<String>>(text).unwrap_or_default();
        let batches: HashMap<_, _> =
            rows.iter().map(|(id, row)| (id, (&row.name, columns(&row.column_names.0)))).collect();
        let place = |member: Member| {
            let (name, columns) = batches.get(&member.batch_id)?;
            let results = results.remove(&member.task_id).unwrap_or_default();
            Some((member.task_id.clone(), BatchTask::of((member, results), name, columns)))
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

    /// The stored tasks of a batch, in order. No status means any.
    pub(super) async fn tasks_of_batch(
        &self,
        id: String,
        statuses: Vec<Status>,
    ) -> Result<Vec<Run>, Error> {
        let members = self.read(batch_members(id, statuses, 0, u32::MAX)).await?;
        self.tasks_by_id(members.into_iter().map(|member| member.task_id).collect()).await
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
