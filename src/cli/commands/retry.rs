//! `leasehold retry`.

use std::process::ExitCode;

use leasehold::client::{
    BatchTask, LeftOut, LeftOutReason, RetriedTask, RetryOptions, RetryReport, Selection, TaskRef,
};
use leasehold::internal::domain::notation::seconds;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::words::plural;
use leasehold::internal::{Comparison, Condition, listed_names, parse_memory};
use leasehold::types::Batch;
use leasehold::{Config, Queue};

use super::list;
use crate::cli::args::allow::{AllowOption, KindOption};
use crate::cli::args::environment::caller;
use crate::cli::args::selection::{SubmitterOption, WhereOption};
use crate::cli::args::settings::{WhenOptions, copied, variables, warn_if_shared};
use crate::cli::args::shell::ShellOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::{editor, selection, tasks};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::once::Said;
use crate::cli::output::queued::{
    warn_of_branches, warn_of_hosts, warn_of_size, warn_of_stored_bill, warn_of_uncommitted,
};
use crate::cli::output::tracker::Tracker;
use crate::cli::output::{batch, out};

const EXAMPLES: &str = "\
Examples:
  leasehold retry train
  leasehold retry --edit train
  leasehold retry --resume --timeout 8h train
  leasehold retry sweep -- python train.py --lr {lr} --batch-size 16
  leasehold retry sweep --where cause=memory --mem 32G
  leasehold retry --status failed --status timed_out --since 1h
  leasehold retry train --key report:2026-11-30:again --after 10m";

/// Submit ended tasks again, and print the new ids
///
/// A new task has the command, settings, input and priority of the old one, and its start time and expiry if they are still
/// ahead. Dependents that were cancelled because of the old task, or still wait for it, then wait for the new one.
///
/// Tasks given by id or name are all retried, or none is. Any other task or dependent that cannot be retried is named, and
/// the exit code is 1.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Retry {
    /// A task or batch: an id, an id prefix, a name, or a pattern such as 'plot-*'
    ///
    /// A pattern skips tasks that completed, are unfinished or were retried already. A batch stands for its failures, and
    /// for the tasks that were cancelled because of them. A --where on a result or on the code also selects completed rows.
    #[arg(value_name = "TASK", required_unless_present = "statuses")]
    tasks: Vec<String>,
    /// Change the command or prompt in $VISUAL or $EDITOR first. Takes one task
    #[arg(long, short, conflicts_with_all = ["statuses", "conditions", "since", "mine", "submitter"])]
    edit: bool,
    /// Continue from the checkpoint instead of starting afresh
    ///
    /// The new task gets the old one's LEASEHOLD_TASK_DIR, on the same host, and begins with its --retry-command.
    #[arg(long)]
    resume: bool,
    /// Start the worktree from the current tip of its base branch, not from the old commit
    ///
    /// A reply, and a task that builds on another, merge the new commits first.
    #[arg(long)]
    update_base: bool,
    /// A new timeout for the new tasks, such as 8h
    #[arg(long, value_name = "DURATION", value_parser = seconds)]
    timeout: Option<f64>,
    /// Another model for the coding agents among them
    #[arg(long, value_name = "NAME")]
    model: Option<String>,
    /// Reserve this many CPUs for the new tasks
    #[arg(long, value_name = "N")]
    cpus: Option<u32>,
    /// Reserve this much memory for the new tasks, such as 32G
    #[arg(long, value_name = "SIZE", value_parser = parse_memory)]
    mem: Option<u64>,
    /// Only tasks with this status that were not retried yet. Can be repeated
    #[arg(long = "status", value_name = "STATUS", value_delimiter = ',', value_parser = list::status())]
    statuses: Vec<Status>,
    #[command(flatten)]
    rows: WhereOption,
    /// Only tasks that ended within this duration, such as 90s or 2h
    #[arg(long, value_name = "DURATION", value_parser = seconds)]
    since: Option<f64>,
    /// An idempotency key for the new task: a repeated retry prints its id
    #[arg(long, value_name = "K", conflicts_with = "statuses")]
    key: Option<String>,
    /// Set a variable for the new tasks. Can be repeated
    ///
    /// Values that were erased when the task ended are taken from this shell, unless the task was given one that its own
    /// shell did not have. NAME alone takes the value from this shell in any case.
    #[arg(long = "env", value_name = "NAME=VALUE|NAME")]
    variables: Vec<String>,
    /// Accept values of a batch that could execute something in the new command
    #[arg(long, requires = "words")]
    trust_values: bool,
    #[command(flatten)]
    submitter: SubmitterOption,
    #[command(flatten)]
    when: WhenOptions,
    #[command(flatten)]
    allow: AllowOption,
    #[command(flatten)]
    kinds: KindOption,
    #[command(flatten)]
    shell: ShellOption,
    #[command(flatten)]
    state: StateOption,
    /// A new command for the new tasks, after --. Placeholders such as {lr} are filled from each task's parameters
    #[arg(last = true, value_name = "CMD", conflicts_with = "edit")]
    words: Vec<String>,
}

impl Retry {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        warn_if_shared(&self.variables, store);
        if (self.edit || self.key.is_some()) && self.tasks.len() > 1 {
            let flag = if self.edit { "--edit" } else { "--key" };
            let words =
                format!("{flag} is for one task, and several are given: retry them one by one");
            return Err(Failure::WrongWord(words));
        }
        let config = Config {
            allow_commands: self.allow.list()?,
            own_kinds: self.kinds.read()?,
            ..Config::default()
        };
        let options = self.options()?;
        let queue = store.write_existing(config)?;
        let batches = self.submitter.batches(&queue, &self.tasks).await?;
        let tasks = selection::of(&self.tasks, &self.statuses_in(&batches)).since(self.since);
        let tasks = self.rows.narrow(self.submitter.narrow(tasks, &queue));
        selection::warn_of_names(&queue, &tasks).await;
        let report = if self.edit {
            self.edited(&queue, options).await?
        } else {
            let tracker = Tracker::of_change("retrying", "retried");
            selection::explained(&queue, tracker.on(&queue).retry_many(&tasks, &options).await)
                .await?
        };
        // People have no use for thousands of ids.
        print(&report, batches.is_empty() || !out::is_terminal())?;
        if let Some(first) = report.retried.first()
            && let Ok(task) = queue.task(&first.new_id).await
        {
            warn_of_stored_bill(&queue, &task).await;
            warn_of_size(&queue, &task.id).await;
            warn_of_uncommitted(&Said::at(self.state.directory().ok(), ".".as_ref()));
            warn_of_branches(&queue, report.retried.iter().map(|task| &*task.new_id)).await;
        }
        let code = selection::report("retried", &report.skipped, &report.left_out);
        for batch in &batches {
            say_if_removed(&queue, batch, self.statuses_in(&batches), &self.rows.conditions)
                .await?;
        }
        if batches.is_empty() || (report.retried.is_empty() && !report.left_out.is_empty()) {
            return Ok(code);
        }
        if report.retried.is_empty() {
            return Ok(self.nothing_to_retry(&queue, &batches, &report).await);
        }
        failure::say(&format!("{} retried", plural(report.retried.len(), "task")));
        Ok(code)
    }

    /// A condition on a result or on the code also selects completed rows, not just failed ones.
    fn statuses_in(&self, batches: &[Batch]) -> Vec<Status> {
        let is_parameter =
            |name: &str| batches.iter().flat_map(|it| &it.columns).any(|it| it == name);
        let is_on_outcome = self.rows.conditions.iter().any(|it| !is_parameter(it.name()));
        if self.statuses.is_empty() && is_on_outcome {
            return vec![Status::Completed, Status::Failed, Status::TimedOut];
        }
        self.statuses.clone()
    }

    /// Explains why batches had no task to retry. That is a failure if they have tasks that need `--status`.
    async fn nothing_to_retry(
        &self,
        queue: &Queue,
        batches: &[Batch],
        report: &RetryReport,
    ) -> ExitCode {
        let is_narrowed = !self.statuses.is_empty() || self.since.is_some();
        for found in batches {
            let what = if is_narrowed || self.rows.is_given() {
                "no matching tasks"
            } else {
                "no failures"
            };
            let mut tallied = found.clone();
            let shown = if queue.tally_work(&mut tallied).await.is_ok() { &tallied } else { found };
            failure::say(&format!("{what} to retry in {}", batch::summary(shown)));
            for (command, purpose) in batch::remedies(queue, found, &[]).await {
                failure::say(&format!("`{command}` {purpose}"));
            }
        }
        if self.rows.is_given() && self.statuses_in(batches).is_empty() {
            failure::say(
                "only failures were searched; add --status completed to run completed rows again",
            );
        }
        let needs_status = |task: &LeftOut| matches!(task.reason, LeftOutReason::NoFailure(_));
        if report.skipped.iter().any(needs_status) { ExitCode::FAILURE } else { ExitCode::SUCCESS }
    }

    async fn edited(
        &self,
        queue: &Queue,
        mut options: RetryOptions,
    ) -> Result<RetryReport, Failure> {
        let task = tasks::find(queue, &self.tasks[0]).await?;
        let mut draft = queue.draft_retry(&task, &options).await?;
        let selection = Selection::of([task.id]);
        let Some(saved) = editor::open(&draft.task, &[])? else {
            return Ok(queue.retry_many(&selection, &options).await?);
        };
        let result = async {
            saved.apply(&mut draft, &self.shell)?;
            warn_of_hosts(queue, [&draft.task.settings]).await;
            options.replacement = Some(draft);
            Ok(queue.retry_many(&selection, &options).await?)
        }
        .await;
        saved.close(result)
    }

    fn options(&self) -> Result<RetryOptions, Failure> {
        let (mut options, when) = (RetryOptions::default(), self.when.read());
        options.key.clone_from(&self.key);
        options.not_before = when.not_before;
        options.expires = when.expires;
        (options.priority, options.timeout) = (self.when.rank(), self.timeout);
        options.model.clone_from(&self.model);
        (options.cpus, options.mem) = (self.cpus, self.mem);
        (options.resume, options.state_dir) = (self.resume, self.state.directory().ok());
        options.command =
            (!self.words.is_empty()).then(|| self.shell.command_line(&self.words)).transpose()?;
        (options.trust_values, options.update_base) = (self.trust_values, self.update_base);
        options.env = variables(&self.variables)?;
        options.copied = copied(&self.variables).map(Into::into).collect();
        options.caller = Some(caller());
        Ok(options)
    }
}

/// A removed task has no command left to repeat. If `statuses` is empty, this looks at the failed rows.
async fn say_if_removed(
    queue: &Queue,
    batch: &Batch,
    statuses: Vec<Status>,
    conditions: &[Condition],
) -> Result<(), Failure> {
    let statuses =
        if statuses.is_empty() { vec![Status::Failed, Status::TimedOut] } else { statuses };
    let mut selected = Comparison::of(vec![batch.clone()], &statuses, "");
    selected.conditions = conditions.to_vec();
    let rows = selected.ranked(queue, 0, usize::MAX).await?.tasks;
    let names = Vec::from_iter(rows.iter().filter(|row| row.is_removed).map(BatchTask::name));
    if let Some(names) = listed_names(&Vec::from_iter(&names)) {
        failure::say(&format!(
            "removed tasks cannot be retried: {names}; `leasehold remove TASK --forget` lets an append queue one again"
        ));
    }
    Ok(())
}

fn print(report: &RetryReport, with_ids: bool) -> Result<(), Failure> {
    report.warnings.iter().for_each(|warning| failure::say(warning));
    for RetriedTask { task, new_id, .. } in report.retried.iter().filter(|_| with_ids) {
        out::write(&format!("{new_id}\n")).map_err(|error| {
            Failure::Refused(format!(
                "{task} was retried as {new_id}, but the id cannot be written: {error}"
            ))
        })?;
    }
    match (&report.resumable[..], &report.retried[..]) {
        ([], _) => {}
        ([task], [RetriedTask { new_id, .. }]) => failure::say(&format!(
            "{task} starts afresh. To continue from its checkpoint instead: `leasehold cancel {new_id:.8}`, then `leasehold retry --resume {:.8}`",
            task.id
        )),
        (tasks, _) => failure::say(&format!(
            "starting afresh: {}. `leasehold retry --resume` continues from checkpoints instead",
            TaskRef::list(tasks).unwrap_or_default()
        )),
    }
    let dependents = report.dependents.iter().map(|retried| &retried.task).chain(&report.waiting);
    if let Some(names) = TaskRef::list(dependents) {
        failure::say(&format!("dependents waiting for the retry: {names}"));
    }
    Ok(())
}
