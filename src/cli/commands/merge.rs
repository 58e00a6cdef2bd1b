//! `leasehold merge` and `leasehold discard`.

use std::process::ExitCode;

use leasehold::Queue;
use leasehold::client::{MergeOptions, MergeReport, Selection};
use leasehold::types::Words;

use super::agent::rules;
use super::wait;
use crate::cli::args::allow::AllowOption;
use crate::cli::args::contract::check_command;
use crate::cli::args::isolation::ExposeOptions;
use crate::cli::args::selection::SubmitterOption;
use crate::cli::args::settings::{variables, warn_if_shared};
use crate::cli::args::shell::ShellOption;
use crate::cli::args::store::StoreOption;
use crate::cli::args::{environment, selection};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::queued::{say_if_stuck, say_why_it_waits};
use crate::cli::output::tracker::Tracker;
use crate::cli::output::{out, text};
use crate::view::harmless::harmless;
use crate::view::merges::{Decision, Merges};

const EXAMPLES: &str = "\
Examples:
  leasehold merge login todo
  leasehold merge --wait login && git merge leasehold-merged/main";

const DISCARD_EXAMPLES: &str = "\
Examples:
  leasehold discard todo.7
  leasehold discard --merged";

/// Merge the results of tasks into the branch leasehold-merged/BASE
///
/// Each merge is a task named merge:NAME. The branch advances only if the checks of all tasks in it pass. A conflict or a failed
/// check goes back to the task's agent, at most twice. Your checkout and your branches stay untouched.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Merge {
    /// A task or batch: an id, an id prefix, a name, or a pattern
    #[arg(value_name = "TASK", required = true)]
    tasks: Vec<String>,
    /// Run this check instead of the task's own, which the base may no longer have
    #[arg(long, value_name = "CMD")]
    check: Option<String>,
    /// Run this setup command instead of the task's own, such as one that installs a new dependency
    #[arg(long, value_name = "CMD")]
    setup: Option<String>,
    /// Merge for this local branch instead of the task's base, such as one that was deleted or renamed
    ///
    /// The result goes to leasehold-merged/BRANCH, without the commits of its old base. Later replies use the new base too.
    #[arg(long, value_name = "BRANCH")]
    into: Option<String>,
    #[command(flatten)]
    exposed: ExposeOptions,
    #[command(flatten)]
    shell: ShellOption,
    #[command(flatten)]
    options: Options,
}

/// Remove the results of tasks from the report, and delete their branches
///
/// For 30 days, `leasehold merge TASK` or `git branch NAME COMMIT` brings a result back. A task named revert:NAME takes merged
/// work out of leasehold-merged/BASE; if that task fails, nothing is discarded.
#[derive(Debug, clap::Args)]
#[command(after_help = DISCARD_EXAMPLES)]
pub(crate) struct Discard {
    /// A task or batch: an id, an id prefix, a name, or a pattern
    #[arg(value_name = "TASK", required_unless_present = "merged")]
    tasks: Vec<String>,
    /// Only delete the branches whose work your branch has
    #[arg(long, conflicts_with_all = ["tasks", "variables", "mine", "submitter"])]
    merged: bool,
    #[command(flatten)]
    submitter: SubmitterOption,
    #[command(flatten)]
    options: Options,
}

#[derive(Debug, clap::Args)]
struct Options {
    /// Wait for the queued tasks, and exit as they did
    #[arg(long, short)]
    wait: bool,
    /// Set a variable for the checks. Can be repeated
    ///
    /// Values that were erased when the task ended are taken from this shell.
    #[arg(long = "env", value_name = "NAME=VALUE|NAME")]
    variables: Vec<String>,
    /// Print a JSON object with queued, discarded, skipped and warnings
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    allow: AllowOption,
}

impl Merge {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        let (queue, mut options) = self.options.open(store)?;
        options.check =
            self.check.as_ref().map(|text| check_command(text, &self.shell)).transpose()?;
        let setup = self.setup.clone().map(|line| self.shell.command_line(&[line]));
        options.setup = setup.transpose()?.map(Words::Many);
        options.into.clone_from(&self.into);
        let exposed = self.exposed.read();
        exposed.check().map_err(|why| Failure::WrongWord(why.to_string()))?;
        options.check_paths = exposed.paths;
        options.check_env = exposed.variables;
        let tracker = Tracker::of_change("queuing", "queued for merging");
        let report = tracker.on(&queue).merge(&Selection::of(&self.tasks), &options).await;
        drop(tracker);
        let report = selection::explained(&queue, report).await?;
        self.options.conclude(&queue, &report, Decision::Merge).await
    }
}

impl Discard {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        let (queue, options) = self.options.open(store)?;
        let tasks = self.submitter.narrow(Selection::of(&self.tasks), &queue);
        let tracker = Tracker::of_change("discarding", "discarded");
        let report = match self.merged {
            true => tracker.on(&queue).discard_merged().await,
            false => tracker.on(&queue).discard(&tasks, &options).await,
        };
        drop(tracker);
        let report = selection::explained(&queue, report).await?;
        self.options.conclude(&queue, &report, Decision::Discard).await
    }
}

impl Options {
    fn open(&self, store: &StoreOption) -> Result<(Queue, MergeOptions), Failure> {
        warn_if_shared(&self.variables, store);
        let mut options = MergeOptions::default();
        (options.env, options.caller) = (variables(&self.variables)?, Some(environment::caller()));
        Ok((store.write_existing(rules(&self.allow)?)?, options))
    }

    async fn conclude(
        &self,
        queue: &Queue,
        report: &MergeReport,
        decision: Decision,
    ) -> Result<ExitCode, Failure> {
        let shown = Merges::of(report, decision);
        let lines: String = shown.changes().map(|line| harmless(line) + "\n").collect();
        out::print(&match decision {
            _ if self.json => text::json_object(&shown)?,
            _ if !lines.is_empty() => lines,
            Decision::Merge => "nothing to merge\n".into(),
            Decision::Discard => "nothing to discard\n".into(),
        })?;
        report.warnings.iter().for_each(|warning| failure::say(warning));
        selection::report_skipped(&report.skipped);
        if let Some(first) = report.queued.first() {
            say_why_it_waits(queue, &first.id).await;
            say_if_stuck(queue, &[&first.id]).await;
        }
        let mut codes = Vec::new();
        for queued in report.queued.iter().filter(|_| self.wait) {
            codes.push(wait::for_end(queue.clone(), &queued.id).await?);
        }
        Ok(codes.into_iter().find(|code| *code != ExitCode::SUCCESS).unwrap_or_default())
    }
}
