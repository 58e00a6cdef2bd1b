//! `leasehold cancel`.

use std::process::ExitCode;

use leasehold::Config;
use leasehold::client::{CancelReport, TaskRef};
use leasehold::internal::RunExt;
use leasehold::internal::abridged;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::why::{Finding, OWNER};
use leasehold::internal::domain::words::plural;

use super::list;
use crate::cli::args::locks::LockOption;
use crate::cli::args::operator::operator;
use crate::cli::args::selection;
use crate::cli::args::selection::{SubmitterOption, WhereOption};
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::tracker::Tracker;
use crate::view::harmless::harmless;

const EXAMPLES: &str = "\
Examples:
  leasehold cancel train
  leasehold cancel sweep 'plot-*'
  leasehold cancel sweep --where lr=0.1
  leasehold cancel --mine --status queued";

/// Cancel tasks
///
/// A waiting task is cancelled at once. A running task is stopped by its worker, on any machine; if it exits first, its own
/// result counts. Its unfinished merge or repair, and tasks that need it to complete, are cancelled too. A name stops all
/// turns of an agent's work, and an id only that turn.
/// Exit code 1 means that a task or a batch had already ended.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Cancel {
    /// A task or batch: an id, an id prefix, a name, or a pattern such as 'plot-*'
    ///
    /// A name or a pattern means your own tasks, if you have any that match.
    #[arg(value_name = "TASK", required_unless_present = "statuses")]
    tasks: Vec<String>,
    /// Only tasks that are queued, running, retry_wait or waiting_dependency. Can be repeated
    #[arg(long = "status", value_name = "STATUS", value_delimiter = ',', value_parser = list::status(), hide_possible_values = true)]
    statuses: Vec<Status>,
    #[command(flatten)]
    rows: WhereOption,
    #[command(flatten)]
    submitter: SubmitterOption,
    #[command(flatten)]
    locks: LockOption,
    #[command(flatten)]
    state: StateOption,
}

impl Cancel {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        let queue = abridged(&store.write_existing(Config::default())?);
        if let Some(status) = self.statuses.iter().find(|status| status.is_terminal()) {
            return Err(Failure::WrongWord(format!("{status} tasks have already ended")));
        }
        let tracker = Tracker::of_change("cancelling", "cancelled");
        let batches = self.submitter.batches(&queue, &self.tasks).await?;
        let tasks = self.submitter.narrow(selection::of(&self.tasks, &self.statuses), &queue);
        let tasks = self.rows.narrow(tasks);
        selection::warn_of_names(&queue, &tasks).await;
        let mut ended = Vec::new();
        for batch in batches.iter().filter(|_| self.statuses.is_empty()) {
            if queue.is_batch_idle(batch).await? {
                ended.push(batch);
            }
        }
        let report = tracker.on(&queue).cancel_many(&tasks, &operator()).await;
        drop(tracker);
        let report = selection::explained(&queue, report).await?;
        // One line for each TASK, unless a status, a pattern or a batch stands for any number of them.
        let count = report.cancelled.len() + report.stopping.len() + report.left_out.len();
        if self.statuses.is_empty() && batches.is_empty() && count == self.tasks.len() {
            out::print(&"cancelled\n".repeat(report.cancelled.len()))?;
            for task in &report.stopping {
                out::print(&(harmless(&self.stopping(store, task).await?) + "\n"))?;
            }
        } else {
            out::print(&summary(&report))?;
        }
        report.warnings().iter().for_each(|warning| failure::say(warning));
        let mut code = selection::report("cancelled", &report.skipped, &report.left_out);
        let left = queue
            .tasks_by_id(report.left_out.iter().map(|it| it.task.id.clone()).collect())
            .await?;
        for task in left.iter().filter(|task| task.needs_reply()) {
            failure::say(&format!(
                "it has asked a question; `leasehold discard {:.8}` drops that",
                task.id
            ));
        }
        for batch in ended {
            failure::say(&format!(
                "not cancelled: {}: already ended ({})",
                batch.name,
                batch.counts.outcomes()
            ));
            code = ExitCode::FAILURE;
        }
        Ok(code)
    }

    /// Describes who stops a running task.
    async fn stopping(&self, store: &StoreOption, task: &TaskRef) -> Result<String, Failure> {
        let queue = abridged(&store.read_with(self.locks.if_usable(&self.state))?);
        let found = queue.why(&task.id).await.unwrap_or_default();
        let gone = found.iter().find(|finding| finding.check == OWNER && finding.blocks);
        let Some(Finding { what, .. }) = gone else {
            return Ok(format!("Cancelling {task}; waiting for it to exit"));
        };
        let next = match queue.task(&task.id).await?.kept_in() {
            Some(_) => "its guardian stops it, and the next worker records that",
            None => "another worker cancels it, at the latest when its lease expires",
        };
        Ok(format!("Cancelling {task}: {what}; {next}"))
    }
}

fn summary(report: &CancelReport) -> String {
    let cancelled = plural(report.cancelled.len(), "task");
    match (report.cancelled.len(), report.stopping.len()) {
        (_, 0) => format!("{cancelled} cancelled\n"),
        (0, 1) => "Cancelling 1 task; waiting for it to exit\n".into(),
        (0, count) => format!("Cancelling {count} tasks; waiting for them to exit\n"),
        (_, count) => format!("{cancelled} cancelled; waiting for {count} more to exit\n"),
    }
}
