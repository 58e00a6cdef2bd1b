//! `leasehold add`.

pub(super) mod append;

use std::process::ExitCode;

use clap::Args as _;
use leasehold::client::NewBatch;
use leasehold::internal::NewBatchExt;
use leasehold::internal::NewTaskExt;
use leasehold::internal::QueueExt;
use leasehold::internal::abridged;
use leasehold::internal::agents::Agent;
use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::describe::describe;
use leasehold::internal::store::{Mode, StoreUrl};
use leasehold::{Config, NewTask, Queue, Spec};

use super::{follow, wait};
use crate::cli::args::allow::AllowOption;
use crate::cli::args::devices;
use crate::cli::args::each::BatchOptions;
use crate::cli::args::each::plan::Plan;
use crate::cli::args::environment;
use crate::cli::args::habits;
use crate::cli::args::limits;
use crate::cli::args::locks::LockOption;
use crate::cli::args::operator::connect;
use crate::cli::args::order::OrderOptions;
use crate::cli::args::settings::{SettingsOptions, warn_if_shared};
use crate::cli::args::sizes::warn_of_threads;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::submitter::{Admission, shell, this_directory, traced};
use crate::cli::config::project::ProjectFile;
use crate::cli::input::source::is_stdin;
use crate::cli::output::dry_run;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::guesses;
use crate::cli::output::once::{Fact, Said};
use crate::cli::output::queued::{
    print_batch, print_id, say_base, say_why_batch_waits, say_why_new_task_waits,
    warn_if_unchecked, warn_of_repeats,
};
use crate::cli::output::tracker::Tracker;

const EXAMPLES: &str = "\
Examples:
  leasehold add --name train --timeout 2h -- ./train.sh --epochs 3
  leasehold add -f -- make test      follows its output, and exits as it did
  leasehold add 'make && ./deploy'   a quoted command line runs in sh
  leasehold add --name sweep --each lr=0.1,0.01 -- ./train.sh --lr {lr}";

/// Queue a command, and print the id of its task
///
/// The command runs in this directory, with the environment of this shell. In a store that others can write to it gets only
/// PATH, VIRTUAL_ENV, CONDA_PREFIX and the locale, and --env NAME copies another variable.
///
/// In a store that only you can write to, such as the default one, every command is allowed. In any other store
/// LEASEHOLD_ALLOW_COMMANDS must have the program's name, its absolute path or a directory above it, here and on the workers.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES, mut_args(with_optional_command))]
pub(crate) struct Add {
    #[command(flatten)]
    queueing: QueueOptions,
    /// Queue a batch of the commands in this file, one on each line
    ///
    /// Each line is read like a quoted command line. Blank lines and lines that begin with # are skipped.
    #[arg(long, value_name = "FILE|-", conflicts_with = "each", help_heading = "Batches")]
    from: Option<String>,
    #[command(flatten)]
    command: CommandOptions,
}

fn with_optional_command(arg: clap::Arg) -> clap::Arg {
    match arg.get_id().as_str() {
        "words" => arg.required(false).required_unless_present("from"),
        _ => arg,
    }
}

/// How a task of this shell enters the queue.
#[derive(Debug, clap::Args)]
pub(crate) struct QueueOptions {
    /// An idempotency key: a repeated call prints the id of the existing task
    #[arg(long, value_name = "K")]
    pub(super) key: Option<String>,
    /// Wait for the task, and exit with its exit code
    #[arg(long, short)]
    pub(crate) wait: bool,
    /// Follow the output, and exit as the task did
    ///
    /// It waits for the start, and follows retries. The tasks of a batch are printed in order. The id goes to standard error.
    /// After Ctrl-C the task keeps running. If a file or a pipe has not got all of a command's output, the exit code is 1.
    #[arg(long, short)]
    pub(crate) follow: bool,
    #[command(flatten)]
    order: OrderOptions,
    #[command(flatten)]
    pub(crate) state: StateOption,
    #[command(flatten)]
    pub(super) locks: LockOption,
    #[command(flatten)]
    pub(crate) batch: BatchOptions,
}

/// A command of this shell, with its options.
#[derive(Debug, clap::Args)]
pub(crate) struct CommandOptions {
    /// A capability that the worker must advertise, such as gpu-exclusive. Can be repeated
    #[arg(long, value_name = "TOKEN")]
    pub(super) needs: Vec<String>,
    #[command(flatten)]
    pub(super) settings: SettingsOptions,
    #[command(flatten)]
    pub(super) allow: AllowOption,
    /// The command and its arguments
    #[arg(
        value_name = "CMD",
        required = true,
        trailing_var_arg = true,
        allow_hyphen_values = true
    )]
    pub(super) words: Vec<String>,
}

impl Add {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        warn_if_shared(&self.command.settings.variables, store);
        let options = &self.queueing.batch;
        habits::warn_about(&self.command.words, options.has_each());
        if options.has_each() || self.from.is_some() {
            return self.run_batch(store).await;
        }
        options.check_single("--each or --from")?;
        let (url, config, task) =
            self.command.read_for::<Add>(store, "add", &self.queueing.state, options.dry_run)?;
        if options.dry_run {
            return self.queueing.dry_run(&config, task).await;
        }
        if self.queueing.follow && task.stdin.is_none() {
            habits::warn_of_input();
        }
        let agent = agent_in(&task);
        let said = self.queueing.said(&task);
        let (queue, id) = self.queueing.submit(&url, config, task).await?;
        match self.queueing.follow {
            true => failure::say(&format!("queued as {id}")),
            false => print_id(&queue, &id).await?,
        }
        if let Some(Agent { name, .. }) = agent
            && said.is_news(Fact::AgentAsCommand)
        {
            failure::say(&format!(
                "hint: `leasehold agent {name} PROMPT` lets it edit files, resume after a crash and take replies"
            ));
        }
        say_base(&queue, &[&id], &[], &said).await;
        say_why_new_task_waits(&queue, &id).await;
        self.queueing.finish(queue, &id).await
    }

    async fn run_batch(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        let (options, CommandOptions { settings, allow, words, .. }) =
            (&self.queueing.batch, &self.command);
        self.command.check_words::<Add>("add")?;
        if self.from.is_some() && !words.is_empty() {
            return Err(Failure::WrongWord(
                "--from reads whole commands: leave the command out, or fill its placeholders with --each".into(),
            ));
        }
        let from_stdin = self.from.as_deref().is_some_and(is_stdin);
        options.check_stdin(&[("--from", from_stdin), ("--stdin", settings.reads_stdin())])?;
        let (_, mut task) =
            self.command.task(options.template_spec(settings)?, &self.queueing.state)?;
        let admission = Admission::new(store, allow.list()?, options.dry_run)?;
        if !admission.is_private() && !options.dry_run {
            ProjectFile::set_up_clones(&mut task.settings, &self.queueing.state, &settings.shell);
        }
        let template = self.queueing.prepared(self.command.admitted(task, &admission));
        let check = |program: &str, settings: &_| admission.check(program, settings);
        let plan = match &self.from {
            Some(file) => {
                Plan::of_file(template, file, options, settings, &check, admission.is_private())?
            }
            None => Plan::of_each(template, options, settings, &check)?,
        };
        self.queueing.run_batch(&admission.url, admission.config, plan).await
    }
}

/// The coding agent that a command or a shell line begins with.
pub(super) fn agent_in(task: &NewTask) -> Option<&'static Agent> {
    let line = describe(&task.app.action_kind, &task.app.args);
    Agent::named(line.split_whitespace().next()?.rsplit('/').next()?)
}

impl QueueOptions {
    /// Adds the limits, the trace context and the key.
    pub(crate) fn prepared(&self, task: NewTask) -> NewTask {
        let mut task = traced(limits::of_kind(self.order.uses.limited(task)));
        task.app.idempotency_key.clone_from(&self.key);
        task
    }

    /// What has been said in the repository of a task.
    pub(super) fn said(&self, task: &NewTask) -> Said {
        Said::of(&self.state, &task.settings).in_dry_run(self.batch.dry_run)
    }

    pub(crate) async fn dry_run(
        &self,
        config: &Config,
        task: NewTask,
    ) -> Result<ExitCode, Failure> {
        let task = self.prepared(task);
        task.clone().dry_run(config).await?;
        dry_run::print_task(&task)?;
        warn_if_unchecked(&task.settings, &self.said(&task));
        Ok(ExitCode::SUCCESS)
    }

    /// Stores a batch whose template is [prepared](Self::prepared), or prints it.
    pub(crate) async fn run_batch(
        &self,
        url: &StoreUrl,
        config: Config,
        Plan { mut batch, limited, labels }: Plan,
    ) -> Result<ExitCode, Failure> {
        if self.batch.ask && !self.batch.appends() {
            return Err(Failure::WrongWord("--ask applies to an append: add --append".into()));
        }
        let said = self.said(&batch.template);
        if self.batch.dry_run {
            let tracker = Tracker::of_work("checking");
            batch.clone().dry_run(&config).await.map_err(|error| labels.explain(error))?;
            drop(tracker);
            self.batch.advise(&batch, &said);
            if self.batch.appends() {
                return self.preview_append(url, config, &batch).await;
            }
            dry_run::print_batch(&batch)?;
            warn_if_unchecked(&batch.template.settings, &said);
            return Ok(ExitCode::SUCCESS);
        }
        let queue = self.open_for(url, config, &mut batch, &limited).await?;
        if self.batch.appends() {
            return self.append(queue, batch, &labels).await;
        }
        let older = match &batch.template.settings.name {
            Some(name) => queue.batch(name).await.ok().filter(|older| older.name == *name),
            None => None,
        };
        let snapshot = environment::save(&queue, &self.state, &mut batch.template.settings)?;
        let since = SystemClock.now();
        let tracker = Tracker::of_change("queuing", "queued");
        let id = tracker.on(&queue).submit_batch(batch.clone()).await;
        queue.release(snapshot).await;
        drop(tracker);
        let id = id.map_err(|error| labels.explain(error))?;
        let ids = print_batch(&queue, &id, since, self.follow).await?;
        warn_of_repeats(&queue, &batch, &id).await;
        self.advise(&queue, &batch, &said).await;
        if let Some(older) = older.filter(|older| older.id != id && !older.has_ended()) {
            failure::say(&format!(
                "warning: an older batch named {} has not ended; the name now means the new one, and the older is {:.8}",
                older.name, older.id
            ));
        }
        if let Some(first) = ids.first() {
            say_base(&queue, &ids, &self.batch.files(), &said).await;
            let name = batch.template.settings.name.as_ref().unwrap_or(&id);
            say_why_batch_waits(&queue, first, name).await;
        }
        self.finish(queue, &id).await
    }

    /// Opens the store, creates the limits that a batch uses, and adds what its tasks wait for.
    pub(super) async fn open_for(
        &self,
        url: &StoreUrl,
        config: Config,
        batch: &mut NewBatch,
        limited: &[NewTask],
    ) -> Result<Queue, Failure> {
        let queue = connect(url, Mode::Write, config, self.locks.if_usable(&self.state))?;
        batch.template = self.order.ordered(batch.template.clone(), &queue).await?;
        limits::make_missing(&queue, limited).await?;
        Ok(queue)
    }

    /// Prints the warnings about the sizes and the starts of a stored batch.
    async fn advise(&self, queue: &Queue, batch: &NewBatch, said: &Said) {
        queue.batch_size_warnings(batch).await.iter().flatten().for_each(|it| failure::warn(it));
        warn_of_threads(&batch.template);
        self.batch.advise(batch, said);
    }

    async fn finish(&self, queue: Queue, id: &str) -> Result<ExitCode, Failure> {
        let queue = abridged(&queue);
        match (self.follow, self.wait) {
            (true, _) => follow::to_end(queue, id, &self.state).await,
            (_, true) => wait::for_end(queue, id).await,
            _ => Ok(ExitCode::SUCCESS),
        }
    }

    /// Stores a task with the environment of this shell, and returns its id.
    pub(crate) async fn submit(
        &self,
        url: &StoreUrl,
        config: Config,
        task: NewTask,
    ) -> Result<(Queue, String), Failure> {
        let task = self.prepared(task);
        let queue = connect(url, Mode::Write, config, self.locks.if_usable(&self.state))?;
        let mut task = self.order.ordered(task, &queue).await?;
        let snapshot = environment::save(&queue, &self.state, &mut task.settings)?;
        warn_of_threads(&task);
        let id = queue.submit(task).await;
        queue.release(snapshot).await;
        Ok((queue, id?))
    }
}

impl CommandOptions {
    /// Checks everything that needs no store, so that a refused task makes none. `V` has the options of `verb`.
    pub(crate) fn read<V: clap::Args>(
        &self,
        store: &StoreOption,
        verb: &str,
    ) -> Result<(StoreUrl, Config, NewTask), Failure> {
        self.read_for::<V>(store, verb, &StateOption::default(), false)
    }

    fn read_for<V: clap::Args>(
        &self,
        store: &StoreOption,
        verb: &str,
        state: &StateOption,
        is_dry_run: bool,
    ) -> Result<(StoreUrl, Config, NewTask), Failure> {
        self.check_words::<V>(verb)?;
        store.address()?;
        let (program, mut task) = self.task(self.settings.spec()?, state)?;
        let admission = Admission::new(store, self.allow.list()?, is_dry_run)?;
        admission.check(&program, &task.settings)?;
        admission.warn_if_missing(&program, &task.settings);
        devices::warn_if_overridden(&task);
        if !admission.is_private() && !is_dry_run {
            ProjectFile::set_up_clones(&mut task.settings, state, &self.settings.shell);
        }
        let task = self.admitted(task, &admission);
        Ok((admission.url, admission.config, task))
    }

    fn check_words<V: clap::Args>(&self, verb: &str) -> Result<(), Failure> {
        self.refuse_unknown_option::<V>(verb)?;
        if self.words.first().is_some_and(|word| word.trim().is_empty()) {
            return Err(Failure::WrongWord("the command is empty: give a program to run".into()));
        }
        Ok(())
    }

    /// Returns the program and its task. With `--from` there is no program yet.
    fn task(&self, mut spec: Spec, state: &StateOption) -> Result<(String, NewTask), Failure> {
        // The tasks of a batch share their options, so they cannot take them from several projects.
        if spec.cwd.is_some() || self.settings.directory_template().is_none() {
            ProjectFile::add_merge(&mut spec, || state.directory())?;
        }
        let (mut settings, stdin) = self.settings.settings_of(spec, this_directory)?;
        // In pueue, the number would name a task.
        if let Some(seconds) = self.settings.unitless_delay() {
            failure::say(&format!(
                "--after {seconds} means {seconds} seconds; to wait for another task, use --after-task TASK"
            ));
        }
        settings.shell = shell();
        let mut words = self.settings.shell.command_line(&self.words)?.into_iter();
        let program = words.next().unwrap_or_default();
        let task = NewTask::command(&program).args(words);
        Ok((program, NewTask { settings, stdin, ..task }))
    }

    fn admitted(&self, task: NewTask, admission: &Admission) -> NewTask {
        self.needs.iter().fold(admission.mark(task), NewTask::needs)
    }

    /// What looks like an option before the command is a misspelt one.
    fn refuse_unknown_option<V: clap::Args>(&self, verb: &str) -> Result<(), Failure> {
        let Some(word) = self.words.first().filter(|word| word.starts_with('-')) else {
            return Ok(());
        };
        let command = StoreOption::augment_args(V::augment_args(clap::Command::new("")));
        let hint = guesses::flag(command.get_arguments(), verb, word)
            .unwrap_or_else(|| guesses::see_help(verb));
        Err(Failure::WrongWord(format!("there is no option {word}: {hint}")))
    }
}
