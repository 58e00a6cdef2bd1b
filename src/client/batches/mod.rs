//! Batches: submitting them, and reading their progress.

mod append;
mod appended;
mod by_code;
mod changed;
mod code;
mod comparison;
mod conditions;
mod configurations;
mod departures;
mod dry_run;
mod grouping;
mod identity;
mod list;
mod moved;
mod new_batch;
mod output_files;
mod patches;
mod pruned;
mod reported;
mod results;
mod row_after;
mod settle;
mod submit;

use std::collections::HashMap;

pub use appended::{Appended, ItemChange, KnownRow, ListChanges, ListedItem, doubts_about};
pub use changed::changed_rows;
pub use code::{CodeSpread, RanCode, ran_code, saved_patch, unrecorded_code};
pub use comparison::Comparison;
pub use configurations::{Configuration, Configurations, Statistic};
pub use list::preview_new_list;
pub use new_batch::{MAX_BATCH_BYTES, NewBatch, with_row_files};
pub(super) use output_files::OutputFiles;
pub(super) use patches::{BYPASSED, Patches};
pub use pruned::{PrunedTask, pruned_rows, pruned_task};
pub use results::BatchResults;
pub use results::{code_spread, open_failures};

use super::{Found, NewTask, Queue};
use crate::domain::batch::{Batch, is_batch_limit, task_name};
use crate::domain::erased::Sort;
use crate::domain::json::Map;
use crate::domain::limit::of_token;
use crate::domain::results::versions::Versions;
use crate::domain::results::{Provenance, Remains, RunRecord};
use crate::domain::secret::{HIDDEN, is_secret, masked};
use crate::domain::status::Status;
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::{
    Member, RowRuns, batch_members, count_stored_members, member_ids, members_among,
    preferred_batch, read_batch, recent_batches, row_runs, tasks_with_ids,
};
use crate::store::sets::TASKS_PER_TRANSACTION;

/// The place of a task in its batch.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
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
    /// The code, program and GPUs of its latest attempt. `None` before its start, for a coding agent, and if an older worker ran it.
    pub provenance: Option<Provenance>,
    /// The version of the code that it ran, such as `3f9a21c` or `3f9a21c+edits`. Rows that ran the same code have the same one,
    /// even if their commits differ in documentation.
    pub code: Option<String>,
    /// Whether its task was removed. After a prune it still has its results and its provenance.
    pub is_removed: bool,
    /// Present after a prune, but not after a removal by name.
    remains: Option<Remains>,
    /// The earlier runs of this row that have failed, oldest first.
    failures: Vec<FailedRun>,
}

/// A run that has failed, and was retried.
#[derive(Debug, Clone, PartialEq, Eq)]
struct FailedRun {
    code: Option<String>,
    changed: Option<String>,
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

    /// Whether the run completed or failed, and we still have its record. Cancelled runs do not count.
    fn has_outcome(&self) -> bool {
        let is_known = !self.is_removed || self.remains.is_some();
        is_known && (self.status == Some(Status::Completed) || is_failure(self.status))
    }

    fn of(
        member: Member,
        runs: RowRuns,
        batch: &str,
        columns: &[String],
        versions: &Versions,
    ) -> BatchTask {
        let values: Vec<String> = serde_json::from_str(&member.parameters.0).unwrap_or_default();
        let shown = |(column, value): (&String, String)| {
            (column.clone(), if is_secret(column) { HIDDEN.into() } else { masked(&value) })
        };
        let bare = BatchTask {
            batch_id: member.batch_id,
            batch: batch.to_owned(),
            number: member.number.unsigned_abs(),
            task_id: member.task_id,
            status: Status::parse(&member.status),
            parameters: columns.iter().zip(values).map(shown).collect(),
            is_removed: true,
            ..BatchTask::default()
        };
        let code_of = |run: &RunRecord| versions.name_of(run.provenance.as_ref()?);
        let with_run = |row: BatchTask, run: RunRecord| BatchTask {
            code: code_of(&run),
            task_id: run.task_id,
            status: Status::parse(&run.status),
            results: run.results,
            is_inferred: run.is_inferred,
            changed: run.changed,
            provenance: run.provenance,
            is_removed: run.remains.is_some(),
            remains: run.remains,
            ..row
        };
        let failed = runs.former.iter().filter(|run| is_failure(Status::parse(&run.status)));
        let failures = failed
            .map(|run| FailedRun { code: code_of(run), changed: run.changed.clone() })
            .collect();
        let completed =
            runs.former.into_iter().rfind(|run| run.status == Status::Completed.as_str());
        let earlier = completed.filter(|_| bare.status != Some(Status::Completed));
        let earlier = earlier.map(|run| Box::new(with_run(bare.clone(), run)));
        let row = BatchTask { earlier, failures, ..bare };
        match runs.latest {
            Some(run) => with_run(row, run),
            None => row,
        }
    }
}

fn is_failure(status: Option<Status>) -> bool {
    matches!(status, Some(Status::Failed | Status::TimedOut))
}

/// Whether a version of the code must be named for this row.
fn has_code(row: &RowRuns) -> bool {
    let provenance = row.latest.iter().chain(&row.former).flat_map(|run| &run.provenance);
    provenance.into_iter().any(|it| it.commit.is_some())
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
        self.rows_with(&batch.name, &batch.columns, members, None).await
    }

    /// All `members` belong to one batch, which has this name and these columns. Batches that are compared share their
    /// `versions`. Otherwise those of this batch are read, if a row needs them.
    async fn rows_with(
        &self,
        name: &str,
        columns: &[String],
        members: Vec<Member>,
        versions: Option<&Versions>,
    ) -> Result<Vec<BatchTask>, Error> {
        let Some(batch_id) = members.first().map(|member| member.batch_id.clone()) else {
            return Ok(Vec::new());
        };
        let mut runs = self.read(row_runs(members.clone())).await?;
        let mut own = Versions::default();
        if versions.is_none() && runs.values().any(has_code) {
            own = self.versions(vec![batch_id], None).await?;
        }
        let row = |member: Member| {
            let runs = runs.remove(&member.task_id).unwrap_or_default();
            BatchTask::of(member, runs, name, columns, versions.unwrap_or(&own))
        };
        Ok(members.into_iter().map(row).collect())
    }

    /// Reads the first `limit` tasks of a batch that were not removed, and counts the others. No status means any.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) async fn first_tasks(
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
        let (mut members, batches) = self.read(members_among(ids)).await?;
        let mut places = HashMap::new();
        for (id, batch) in batches {
            let own = members.extract_if(.., |member| member.batch_id == id).collect();
            let rows = self.rows_with(&batch.name, &append::columns_of(&batch), own, None).await?;
            places.extend(rows.into_iter().map(|row| (row.task_id.clone(), row)));
        }
        Ok(places)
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
