//! Batches in the answers of the API.

use std::collections::BTreeMap;

use indexmap::IndexMap;
use leasehold::client::{BatchTask, WorkTally};
use leasehold::types::{Batch, BatchCounts};
use schemars::JsonSchema;
use serde::Serialize;

use super::Time;
use crate::view::comparison::Caveats;

/// The answer of a route that also takes the name or the id of a batch. Only a batch has `is_batch`.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(untagged)]
#[schemars(rename = "{T}OrBatch")]
pub(crate) enum OrBatch<T> {
    Task(T),
    Batch(Box<ShownBatch>),
}

/// A batch in place of a task has its own media type, so that the released schema of `application/json` stays true.
pub(crate) const BATCH_MEDIA: &str = "application/vnd.leasehold.batch+json";

/// The media type of any JSON answer.
pub(crate) fn media_of(answer: &dyn std::any::Any) -> &'static str {
    let is_batch = matches!(answer.downcast_ref(), Some(OrBatch::<super::Task>::Batch(_)))
        || matches!(answer.downcast_ref(), Some(OrBatch::<super::WholeTask>::Batch(_)));
    if is_batch { BATCH_MEDIA } else { "application/json" }
}

impl OrBatch<super::Task> {
    pub(crate) fn warning(mut self, warnings: Vec<String>) -> Self {
        match &mut self {
            OrBatch::Task(task) => task.warnings.extend(warnings),
            OrBatch::Batch(batch) => batch.warnings.extend(warnings),
        }
        self
    }
}

impl<T> From<ShownBatch> for OrBatch<T> {
    fn from(batch: ShownBatch) -> OrBatch<T> {
        OrBatch::Batch(Box::new(batch))
    }
}

/// Tasks that were submitted together from one template.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Batch")]
pub(crate) struct ShownBatch {
    pub id: String,
    /// Its tasks are named NAME.1, NAME.2 and so on.
    pub name: String,
    /// running or queued while it has such tasks. Then the first of failed, cancelled, skipped and completed that a task has.
    pub status: &'static str,
    #[serde(skip)]
    pub status_in_words: &'static str,
    /// Always true. A task lacks this field.
    #[schemars(extend("const" = true))]
    pub is_batch: bool,
    /// The command or the prompt, with its placeholders.
    pub command: String,
    /// The names of the parameters.
    pub columns: Vec<String>,
    pub counts: Counts,
    /// For a batch of coding agents or worktrees, how many of its pieces of work have each state. A change omits it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub work: Option<WorkTally>,
    /// Such as `34/60 · 4 running · 2 failed`.
    pub progress: String,
    /// An estimate. null unless some tasks have ended and others are running.
    pub seconds_left: Option<f64>,
    pub max_parallel: Option<u32>,
    /// The limit that enforces `max_parallel`. Setting its slots changes that number.
    pub limit: Option<String>,
    pub halt_after: Option<u32>,
    /// Whether `halt_after` has cancelled its waiting tasks.
    pub is_halted: bool,
    /// Whether its waiting tasks are kept from starting.
    pub is_paused: bool,
    /// USER@HOST or the name of a token. null if none was recorded.
    pub submitter: Option<String>,
    pub submitted_at: Option<Time>,
    /// When its last task ended. null while the batch has unfinished tasks.
    pub ended_at: Option<Time>,
    /// How many of its tasks this request has appended, changed, cancelled or retried.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub affected: Option<usize>,
    /// After a wait, the id of the earlier work that needs you before its remaining tasks can start. Waiting longer does not help.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stuck_behind: Option<String>,
    /// Only the response to a submit, a wait or a change has them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

impl From<Batch> for ShownBatch {
    fn from(batch: Batch) -> ShownBatch {
        let BatchCounts {
            total,
            waiting,
            running,
            completed,
            attention,
            failed,
            cancelled,
            skipped,
            questions,
            discarded,
            ..
        } = batch.counts;
        ShownBatch {
            status: batch.status().as_str(),
            status_in_words: batch.status_in_words(),
            progress: batch.progress(),
            work: batch.work,
            id: batch.id,
            name: batch.name,
            submitter: batch.submitter,
            is_batch: true,
            command: batch.description,
            columns: batch.columns,
            counts: Counts {
                total,
                waiting,
                running,
                completed,
                attention,
                failed,
                questions,
                discarded,
                cancelled,
                skipped,
            },
            seconds_left: batch.seconds_left,
            max_parallel: batch.max_parallel,
            limit: batch.limit,
            halt_after: batch.halt_after,
            is_halted: batch.is_halted,
            is_paused: batch.is_paused,
            submitted_at: Time::of(batch.created_at),
            ended_at: batch.ended_at.and_then(Time::of),
            affected: None,
            stuck_behind: None,
            warnings: Vec::new(),
        }
    }
}

/// The tasks of a batch by status. The latest retry of a task stands for it, and removed tasks still count.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "BatchCounts")]
pub(crate) struct Counts {
    pub total: usize,
    /// Queued, or waiting for a start time, a dependency or the next attempt.
    pub waiting: usize,
    pub running: usize,
    pub completed: usize,
    /// Those of the completed tasks that need attention.
    pub attention: usize,
    /// Failed or timed out.
    pub failed: usize,
    /// Those of the failed tasks that are waiting for a reply.
    pub questions: usize,
    /// Those of the failed tasks that were discarded.
    pub discarded: usize,
    pub cancelled: usize,
    pub skipped: usize,
}

/// The place of a task in its batch.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct BatchPlace {
    /// The id of the batch.
    pub id: String,
    /// The name of the batch.
    pub name: String,
    /// The number of the task, from 1.
    pub number: u32,
    /// The value of each column, as text. Values that look secret are hidden.
    #[schemars(with = "BTreeMap<String, String>")]
    pub parameters: IndexMap<String, String>,
    #[serde(flatten)]
    pub caveats: Caveats,
}

impl From<BatchTask> for BatchPlace {
    fn from(task: BatchTask) -> BatchPlace {
        let caveats = Caveats::of(&task);
        let parameters = task.parameters.into_iter().collect();
        BatchPlace { id: task.batch_id, name: task.batch, number: task.number, parameters, caveats }
    }
}
