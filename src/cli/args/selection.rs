//! The tasks that a verb applies to, and those that it left out.

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;

use clap::builder::NonEmptyStringValueParser;
use leasehold::client::{LeftOut, Selection, TaskRef};
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::status::Status;
use leasehold::internal::{Condition, meeting};
use leasehold::types::{Batch, SubmitterFilter};
use leasehold::{Error, Queue};

use super::tasks;
use crate::cli::output::failure::{self, Failure};

/// Further tasks that were left out are only counted.
const MAX_LINES: usize = 20;

#[derive(Debug, clap::Args)]
pub(crate) struct SubmitterOption {
    /// Only your own tasks
    #[arg(long, conflicts_with = "submitter")]
    mine: bool,
    /// Only tasks of this USER, USER@HOST or token
    ///
    /// '*' selects all submitters, also for a pattern that matches your own tasks.
    #[arg(long, alias = "user", value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    submitter: Option<String>,
}

impl SubmitterOption {
    pub(crate) fn is_given(&self) -> bool {
        self.mine || self.submitter.is_some()
    }

    /// `None` means all submitters.
    pub(crate) fn filter(&self, queue: &Queue) -> Option<SubmitterFilter> {
        let name = self.submitter.as_deref().filter(|name| *name != "*");
        if self.mine { queue.mine() } else { name.map(SubmitterFilter::new) }
    }

    pub(crate) fn narrow(&self, tasks: Selection, queue: &Queue) -> Selection {
        match self.filter(queue) {
            Some(submitter) => tasks.submitter(submitter),
            None if self.is_given() => tasks.any_submitter(),
            None => tasks,
        }
    }

    /// The batches among the `TASK` arguments.
    pub(crate) async fn batches(
        &self,
        queue: &Queue,
        words: &[String],
    ) -> Result<Vec<Batch>, Failure> {
        let Some(filter) = self.filter(queue) else { return tasks::batches(queue, words).await };
        // A name means the batch of that submitter.
        let theirs = queue.acting_as(filter.name()).unwrap_or_else(|_| queue.clone());
        let mut batches = tasks::batches(&theirs, words).await?;
        batches.retain(|batch| filter.matches(batch.submitter.as_deref()));
        Ok(batches)
    }
}

#[derive(Debug, clap::Args)]
pub(crate) struct WhereOption {
    /// Only matching rows of a batch, such as lr=0.5
    ///
    /// It takes a parameter, a result, code or cause, then one of = != < <= > >=, and then a value, as in 'acc<0.6' or cause=memory.
    /// = and != take several values with commas.
    /// The causes are memory, timeout, check, start, signal and error. Can be repeated, and then all must hold.
    #[arg(long = "where", value_name = "CONDITION", requires = "tasks")]
    pub(crate) conditions: Vec<Condition>,
}

impl WhereOption {
    pub(crate) fn is_given(&self) -> bool {
        !self.conditions.is_empty()
    }

    pub(crate) fn narrow(&self, tasks: Selection) -> Selection {
        meeting(tasks, &self.conditions)
    }
}

/// The selection of the `TASK` arguments and `--status`. Without a `TASK`, all tasks are meant.
pub(crate) fn of(words: &[String], statuses: &[Status]) -> Selection {
    let tasks = if words.is_empty() { Selection::all() } else { Selection::of(words) };
    tasks.statuses(statuses.iter().copied())
}

/// Says what a name means, before a change that may have been meant for other work.
pub(crate) async fn warn_of_names(queue: &Queue, tasks: &Selection) {
    queue.name_warnings(tasks).await.iter().flatten().for_each(|warning| failure::warn(warning));
}

/// Adds a suggestion to the error for a `TASK` that matches nothing.
pub(crate) async fn explained<T>(queue: &Queue, result: Result<T, Error>) -> Result<T, Failure> {
    if let Err(Error::NotFound { id, .. }) = &result {
        tasks::lookup(queue, id).await?;
        // It exists, so only the filter can have hidden it.
        return Err(Failure::Refused(format!(
            "no task of this submitter matches {id:?}: see `leasehold list {}`",
            quoted(id)
        )));
    }
    Ok(result?)
}

/// Names the tasks that were not `done`, and returns the exit code.
pub(crate) fn report(done: &str, skipped: &[LeftOut], left_out: &[LeftOut]) -> ExitCode {
    report_skipped(skipped);
    let reasons: BTreeSet<String> =
        left_out.iter().take(MAX_LINES + 1).map(|task| task.reason.to_string()).collect();
    match left_out.len() <= MAX_LINES && reasons.len() == left_out.len() {
        true => left_out.iter().for_each(|task| failure::say(&format!("not {done}: {task}"))),
        false => report_by_reason(&format!("not {done}:"), left_out),
    }
    if left_out.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

pub(crate) fn report_skipped(skipped: &[LeftOut]) {
    report_by_reason("skipped", skipped);
}

/// Prints one line for each reason, since a pattern or a batch may have thousands of tasks.
fn report_by_reason(label: &str, tasks: &[LeftOut]) {
    let mut by_reason: BTreeMap<String, Vec<&TaskRef>> = BTreeMap::new();
    for LeftOut { task, reason, .. } in tasks {
        by_reason.entry(reason.to_string()).or_default().push(task);
    }
    let mut groups = by_reason.into_iter();
    for (reason, tasks) in groups.by_ref().take(MAX_LINES) {
        failure::say(&format!("{label} {}: {reason}", TaskRef::list(tasks).unwrap_or_default()));
    }
    let more: usize = groups.map(|(_, tasks)| tasks.len()).sum();
    if more > 0 {
        failure::say(&format!("{label} {more} more"));
    }
}
