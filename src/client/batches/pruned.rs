//! The rows of batches whose tasks were removed.

use super::BatchTask;
use crate::client::work_state::summary_of_task;
use crate::client::{Queue, TaskSummary, WorkSummary};
use crate::domain::batch::task_name;
use crate::domain::glob::matcher;
use crate::domain::words::short_id;
use crate::error::Error;
use crate::store::ops::{batch_members, preferred_batch};
use crate::store::{JsonText, Run};

/// Stands in for a pruned task in a list of results. It has no command, settings or output.
#[derive(Debug, Clone)]
pub struct PrunedTask {
    /// The task, rebuilt from the fields that the prune kept.
    pub task: Run,
    /// Its name and its duration.
    pub summary: TaskSummary,
    /// Its state, by its status alone.
    pub work: WorkSummary,
}

/// Returns nothing if the task is still stored, or was removed by name.
pub fn pruned_task(row: &BatchTask) -> Option<PrunedTask> {
    let remains = row.remains.as_ref()?;
    let task = Run {
        id: row.task_id.clone(),
        status: row.status?.as_str().into(),
        action_kind: remains.kind.clone(),
        action_args: JsonText("{}".into()),
        trigger_context: JsonText("{}".into()),
        created_at: remains.created_at,
        fired_at: remains.created_at,
        ended_at: remains.ended_at,
        updated_at: remains.ended_at,
        lease_attempts: remains.attempts,
        exit_code: remains.exit_code,
        ..Run::default()
    };
    let mut summary = TaskSummary {
        short_id: short_id(&task.id),
        name: Some(row.name()),
        ..TaskSummary::default()
    };
    summary.usage.total_seconds = remains.seconds;
    Some(PrunedTask { work: summary_of_task(&task), task, summary })
}

/// Lists the rows without a task that a name such as `sweep.3`, or a pattern such as `sweep.*`, stands for.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn pruned_rows(queue: &Queue, word: &str) -> Result<Vec<BatchTask>, Error> {
    let Some((name, number)) = word.rsplit_once('.').filter(|_| !word.contains('\0')) else {
        return Ok(Vec::new());
    };
    let Some(id) = queue.read(preferred_batch(name.to_owned(), queue.preference())).await? else {
        return Ok(Vec::new());
    };
    let mut members = queue.read(batch_members(id.clone(), Vec::new(), 0, u32::MAX)).await?;
    let matches = matcher(&task_name("", number));
    members.retain(|member| matches(&task_name("", member.number)));
    let mut rows = queue.rows_of(&queue.batch_with_id(id).await?, members).await?;
    rows.retain(|row| row.is_removed);
    Ok(rows)
}

impl BatchTask {
    /// Whether a prune has left something of this row's runs.
    pub(in crate::client) fn has_kept_runs(&self) -> bool {
        self.remains.is_some() || self.compared().remains.is_some()
    }
}
