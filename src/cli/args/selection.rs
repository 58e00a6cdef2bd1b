//! The tasks that a verb applies to, and those that it left out.

use std::collections::BTreeMap;
use std::process::ExitCode;

use leasehold::client::{LeftOut, Selection, TaskRef};
use leasehold::domain::status::Status;
use leasehold::{Error, Queue};

use super::tasks;
use crate::cli::output::failure::{self, Failure};

/// Further tasks that were left out are only counted.
const MAX_LINES: usize = 20;

/// The selection of the `TASK` arguments and `--status`. Without a `TASK`, all tasks are meant.
pub(crate) fn of(words: &[String], statuses: &[Status]) -> Selection {
    let tasks = if words.is_empty() { Selection::all() } else { Selection::of(words) };
    tasks.statuses(statuses.iter().copied())
}

/// Adds a suggestion to the error for a `TASK` that matches nothing.
pub(crate) async fn explained<T>(queue: &Queue, result: Result<T, Error>) -> Result<T, Failure> {
    if let Err(Error::NotFound { id, .. }) = &result {
        tasks::find(queue, id).await?;
    }
    Ok(result?)
}

/// Names the tasks that were not `done`, and returns the exit code.
pub(crate) fn report(done: &str, skipped: &[LeftOut], left_out: &[LeftOut]) -> ExitCode {
    report_skipped(skipped);
    match left_out.len() <= MAX_LINES {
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
        failure::say(&format!("{label} {more} more, for other reasons"));
    }
}
