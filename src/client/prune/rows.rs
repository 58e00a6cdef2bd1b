//! What a removal does to the rows of batches, including those whose tasks are gone already.

use std::collections::BTreeSet;

use super::Removable;
use crate::client::Queue;
use crate::client::batches::{BatchTask, pruned_rows};
use crate::client::find::Named;
use crate::client::selection::Selection;
use crate::error::Error;
use crate::store::ops::{
    RowFate, count_stored_members, having_results, is_appended, members_among,
};

/// As [`Queue::removable`], but the batches also forget the removed rows, so that an append queues them again.
///
/// # Errors
/// As [`Queue::removable`].
pub async fn forgettable(queue: &Queue, selection: &Selection) -> Result<Removable, Error> {
    queue.removable_as(selection, RowFate::Forget).await
}

/// How many rows without a task the removal applies to.
pub fn count_pruned_rows(removable: &Removable) -> usize {
    removable.pruned_rows.len()
}

/// Lists the batches that lose their results: those removed by name, and those that were never appended to.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn losing_results(queue: &Queue, removable: &Removable) -> Result<Vec<String>, Error> {
    let with_results = queue.read(having_results(removable.task_ids.clone())).await?;
    let (_, batches) = queue.read(members_among(with_results.into_iter().collect())).await?;
    let mut names = BTreeSet::new();
    for (id, batch) in batches {
        if removable.fate != RowFate::Keep || !queue.read(is_appended(id)).await? {
            names.insert(batch.name);
        }
    }
    Ok(names.into_iter().collect())
}

impl Queue {
    /// Finds the ids of the removed tasks whose rows would change by this fate. Also returns the selection without the words that
    /// name only such rows, for which no task can be found.
    pub(super) async fn take_pruned_rows(
        &self,
        selection: &Selection,
        fate: RowFate,
    ) -> Result<(Vec<String>, Selection), Error> {
        let mut rest = selection.clone();
        let mut ids = Vec::new();
        let is_affected = |row: &BatchTask| {
            let is_selected = row.status.is_some_and(|it| {
                selection.statuses.is_empty() || selection.statuses.contains(&it)
            });
            row.is_removed && is_selected && (fate == RowFate::Forget || row.has_kept_runs())
        };
        for word in selection.words.iter().flatten().filter(|_| fate != RowFate::Keep) {
            let mut rows = match self.named_among(word, || self.preference_of(selection)).await {
                Ok(Named::Batch(batch)) => self.removed_rows(batch.id, selection).await?,
                Err(error) if error.is_not_found() && selection.conditions.is_empty() => {
                    let rows = pruned_rows(self, word).await?;
                    if rows.iter().any(is_affected) && !self.selects_a_task(word).await? {
                        rest.words.iter_mut().for_each(|words| words.retain(|other| other != word));
                    }
                    rows
                }
                // The selection of tasks reports an error.
                Ok(Named::Task(_)) | Err(_) => continue,
            };
            rows.retain(is_affected);
            if let Some(first) = rows.first()
                && selection.admits_submitter(
                    self.batch_with_id(first.batch_id.clone()).await?.submitter.as_deref(),
                )
            {
                ids.extend(rows.into_iter().map(|row| row.task_id));
            }
        }
        ids.sort_unstable();
        ids.dedup();
        Ok((ids, rest))
    }

    /// The rows of a batch that have no task, and meet the conditions of a selection.
    async fn removed_rows(
        &self,
        id: String,
        selection: &Selection,
    ) -> Result<Vec<BatchTask>, Error> {
        let batch = self.batch_with_id(id.clone()).await?;
        let stored = self.read(count_stored_members(id.clone(), Vec::new())).await?;
        if usize::try_from(stored) == Ok(batch.counts.total) {
            return Ok(Vec::new());
        }
        let mut rows = self.batch_tasks(&batch, &[], 0, u32::MAX).await?;
        rows.retain(|row| row.is_removed);
        if !selection.conditions.is_empty() {
            let meeting = Box::pin(self.rows_meeting(id, &selection.conditions)).await?;
            rows.retain(|row| meeting.contains(&row.task_id));
        }
        Ok(rows)
    }

    async fn selects_a_task(&self, word: &str) -> Result<bool, Error> {
        match self.candidates(&Selection::of([word])).await {
            Err(error) if error.is_not_found() => Ok(false),
            found => found.map(|_| true),
        }
    }
}
