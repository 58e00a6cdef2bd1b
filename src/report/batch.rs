//! A batch in a report. It stands for its tasks, except for those with an answer or a branch.

use schemars::JsonSchema;
use serde::Serialize;

use super::{Report, ReportCounts, ReportedTask};
use crate::domain::batch::Batch;
use crate::domain::describe::quoted;
use crate::domain::status::Status;
use crate::domain::words::short_id;
use crate::domain::work::state::WorkState;

/// A batch in a report. Its numbers cover all of its tasks, also those that ended before the period.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ReportedBatch {
    /// Its id.
    pub id: String,
    /// Its name.
    pub name: String,
    /// queued, running, or the worst outcome once all tasks have ended.
    pub status: String,
    /// Its counts in words, such as `58 completed, 2 failed`.
    pub summary: String,
    /// How many tasks it has.
    pub total: usize,
    /// How many have completed.
    pub completed: usize,
    /// How many have failed or timed out.
    pub failed: usize,
    /// How many no longer run what their row first did, because of a retry or an edit.
    pub changed: usize,
    /// Whether its waiting tasks were cancelled after too many failures.
    pub is_halted: bool,
    /// The part of the report's `counts` that this entry stands for. These tasks are in no other list.
    pub counts: ReportCounts,
    /// The first of them that need attention.
    pub failures: Vec<ReportedTask>,
    /// Why its first waiting task is waiting.
    pub waiting_reason: Option<String>,
    /// Whether it has a failure that the user has not dealt with.
    #[serde(skip)]
    pub(crate) has_open_failure: bool,
    /// How many of the cancelled tasks were replies, whose work is listed elsewhere.
    #[serde(skip)]
    pub(crate) cancelled_replies: usize,
    /// Whether its name refers to a newer batch.
    #[serde(skip)]
    pub(crate) is_outnamed: bool,
}

/// Where a batch is listed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum BatchSection {
    Attention,
    Done,
    Cancelled,
    Unfinished,
}

impl ReportedBatch {
    pub(crate) fn of(batch: &Batch, counts: ReportCounts) -> ReportedBatch {
        ReportedBatch {
            id: batch.id.clone(),
            name: batch.name.clone(),
            status: batch.status().as_str().into(),
            summary: batch.outcomes(),
            total: batch.counts.total,
            completed: batch.counts.completed,
            failed: batch.counts.failed,
            changed: 0,
            is_halted: batch.is_halted,
            counts,
            failures: Vec::new(),
            waiting_reason: None,
            is_outnamed: false,
            has_open_failure: batch.counts.open_failures() > 0,
            cancelled_replies: batch
                .work
                .as_ref()
                .map_or(0, |work| counts.cancelled.saturating_sub(work.count(WorkState::Dropped))),
        }
    }

    /// Such as `58 completed, 2 failed`, with why it is waiting or what to type.
    pub fn in_words(&self) -> String {
        let mut text = self.summary.clone();
        text.extend((self.changed > 0).then(|| format!("; {} changed", self.changed)));
        text.extend(self.is_halted.then_some("; halted"));
        text.extend(self.waiting_reason.iter().map(|reason| format!(": {reason}")));
        if self.counts.attention > 0 {
            let word = if self.is_outnamed { short_id(&self.id) } else { quoted(&self.name) };
            text += &format!("; see `leasehold show {word}`");
        }
        text
    }

    /// Whether it has a failure that the user has neither discarded nor merged.
    pub fn has_open_failures(&self) -> bool {
        self.has_open_failure
    }

    /// A line for each of its first failures.
    pub(super) fn failures_in_words(&self) -> impl Iterator<Item = String> {
        let line =
            |task: &ReportedTask| format!("{} {}", task.label, task.problem().unwrap_or_default());
        self.failures.iter().map(line)
    }

    fn section(&self) -> BatchSection {
        match Status::parse(&self.status) {
            _ if self.counts.attention > 0 => BatchSection::Attention,
            Some(Status::Queued | Status::Running) => BatchSection::Unfinished,
            Some(Status::Completed) => BatchSection::Done,
            _ if self.counts.cancelled > self.cancelled_replies => BatchSection::Cancelled,
            _ => BatchSection::Done,
        }
    }
}

impl Report {
    pub(super) fn batches_in(&self, section: BatchSection) -> impl Iterator<Item = &ReportedBatch> {
        self.batches.iter().filter(move |batch| batch.section() == section)
    }

    /// One of the counts, without the tasks that the batches stand for.
    pub(super) fn outside_batches(&self, count: fn(&ReportCounts) -> usize) -> usize {
        count(&self.counts)
            .saturating_sub(self.batches.iter().map(|batch| count(&batch.counts)).sum())
    }

    /// How many completed tasks the lists and the batches leave out.
    pub fn omitted_done(&self) -> usize {
        self.outside_batches(|counts| counts.done).saturating_sub(self.done.len())
    }

    /// How many cancelled tasks the lists and the batches leave out.
    pub fn omitted_cancelled(&self) -> usize {
        self.outside_batches(|counts| counts.cancelled).saturating_sub(self.cancelled.len())
    }
}
