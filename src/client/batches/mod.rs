//! Batches: submitting them, and reading their progress.

mod dry_run;
mod new_batch;
mod settle;
mod submit;

use std::collections::HashMap;

pub use new_batch::{MAX_BATCH_BYTES, NewBatch};

use super::{Found, NewTask, Queue};
use crate::domain::batch::{Batch, is_batch_limit, task_name};
use crate::domain::limit::of_token;
use crate::domain::secret::{HIDDEN, is_secret, masked};
use crate::domain::status::Status;
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::{
    Member, batch_members, members_among, preferred_batch, read_batch, recent_batches,
    tasks_with_ids,
};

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
}

impl BatchTask {
    /// The name that the task got, such as `sweep.17`.
    pub fn name(&self) -> String {
        task_name(&self.batch, self.number)
    }

    fn of(member: Member, batch: &str, columns: &[String]) -> BatchTask {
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
            return self.batch_with_id(found.id).await;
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
        let members = self.read(members).await?.into_iter();
        Ok(members.map(|member| BatchTask::of(member, &batch.name, &batch.columns)).collect())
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
        let columns = |text: &str| serde_json::from_str::<Vec<String>>(text).unwrap_or_default();
        let batches: HashMap<_, _> =
            rows.iter().map(|(id, row)| (id, (&row.name, columns(&row.column_names.0)))).collect();
        let place = |member: Member| {
            let (name, columns) = batches.get(&member.batch_id)?;
            Some((member.task_id.clone(), BatchTask::of(member, name, columns)))
        };
        Ok(members.into_iter().filter_map(place).collect())
    }

    /// Reads the tasks with these ids, in the same order. Those that do not exist are left out.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn tasks_by_id(&self, ids: Vec<String>) -> Result<Vec<Run>, Error> {
        let mut tasks = self.read(tasks_with_ids(ids.clone())).await?;
        let ranks: HashMap<&String, usize> = ids.iter().zip(0..).collect();
        tasks.sort_by_cached_key(|task| ranks.get(&task.id).copied());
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
