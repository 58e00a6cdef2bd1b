//! `leasehold add`.

use std::process::ExitCode;

use clap::Args as _;
use leasehold::agents::Agent;
use leasehold::domain::capability::OURS;
use leasehold::domain::describe::describe;
use leasehold::domain::nearest::nearest;
use leasehold::store::{Mode, StoreUrl};
use leasehold::{Config, NewTask, Queue};

use super::wait;
use crate::cli::args::allow::AllowOption;
use crate::cli::args::environment;
use crate::cli::args::limits;
use crate::cli::args::locks::LockOption;
use crate::cli::args::order::OrderOptions;
use crate::cli::args::settings::SettingsOptions;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::submitter::{check, in_directory, shell, this_directory, traced};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::queued::{print_id, say_base, say_why_it_waits};
use crate::cli::output::usage;

const EXAMPLES: &str = "\
Examples:
  leasehold add -- ./train.sh --epochs 3
  leasehold add --name review --timeout 2h -- claude -p 'review the diff'
  leasehold add 'make && ./deploy'            a quoted command line runs in sh";

/// Queue a command, and print the id of its task
///
/// The command runs in this directory, with the environment of this shell. In a store that others can write to it gets only
/// PATH, VIRTUAL_ENV, CONDA_PREFIX and the locale, and --env NAME copies another variable.
///
/// In a store that only you can write to, such as the default one, every command is allowed. In any other store
/// LEASEHOLD_ALLOW_COMMANDS must name the program, here and on the workers.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Add {
    #[command(flatten)]
    queueing: QueueOptions,
    #[command(flatten)]
    command: CommandOptions,
}

/// How a task of this shell enters the queue.
#[derive(Debug, clap::Args)]
pub(crate) struct QueueOptions {
    /// An idempotency key: a repeated call prints the id of the existing task
    #[arg(long, value_name = "K")]
    key: Option<String>,
    /// Wait for the task, and exit with its exit code
    #[arg(long, short)]
    pub(crate) wait: bool,
    #[command(flatten)]
    order: OrderOptions,
    #[command(flatten)]
    state: StateOption,
    #[command(flatten)]
    locks: LockOption,
}

/// A command of this shell, with its options.
#[derive(Debug, clap::Args)]
pub(crate) struct CommandOptions {
    /// A capability that the worker must advertise, such as gpu-exclusive. Can be repeated
    #[arg(long, value_name = "TOKEN")]
    needs: Vec<String>,
    #[command(flatten)]
    settings: SettingsOptions,
    #[command(flatten)]
    allow: AllowOption,
    /// The command and its arguments
    #[arg(
        value_name = "CMD",
        required = true,
        trailing_var_arg = true,
        allow_hyphen_values = true
    )]
    words: Vec<String>,
}

impl Add {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        let (url, config, task) = self.command.read::<Add>(store, "add")?;
        let agent = agent_in(&task);
        let (queue, id) = self.queueing.submit(&url, config, task).await?;
        print_id(&queue, &id).await?;
        if let Some(Agent { name, .. }) = agent {
            failure::say(&format!(
                "hint: `leasehold agent {name} PROMPT` lets it edit files, resume after a crash and take replies"
            ));
        }
        say_base(&queue, &id).await;
        say_why_it_waits(&queue, &id).await;
        if self.queueing.wait { wait::for_end(queue, &id).await } else { Ok(ExitCode::SUCCESS) }
    }
}

/// The coding agent that a command or a shell line begins with.
fn agent_in(task: &NewTask) -> Option<&'static Agent> {
    let line = describe(&task.app.action_kind, &task.app.args);
    Agent::named(line.split_whitespace().next()?.rsplit('/').next()?)
}

impl QueueOptions {
    /// Stores a task with the environment of this shell, and returns its id.
    pub(crate) async fn submit(
        &self,
        url: &StoreUrl,
        config: Config,
        task: NewTask,
    ) -> Result<(Queue, String), Failure> {
        let mut task = traced(limits::of_kind(self.order.uses.limited(task)));
        task.app.idempotency_key.clone_from(&self.key);
        let queue = Queue::connect(url, Mode::Write, config, self.locks.if_usable(&self.state))?;
        let mut task = self.order.ordered(task, &queue).await?;
        let snapshot = environment::save(&queue, &self.state, &mut task.settings)?;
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
        self.refuse_unknown_option::<V>(verb)?;
        if self.words[0].trim().is_empty() {
            return Err(Failure::WrongWord("the command is empty: give a program to run".into()));
        }
        let (url, _) = store.address()?;
        let (mut settings, stdin) = self.settings.read_in(this_directory)?;
        // In pueue, the number would name a task.
        if let Some(seconds) = self.settings.unitless_delay() {
            failure::say(&format!(
                "--after {seconds} means {seconds} seconds; to wait for another task, use --after-task TASK"
            ));
        }
        settings.shell = shell();
        let words = self.settings.shell.command_line(&self.words)?;
        let mut task = NewTask::command(&words[0]).args(&words[1..]);
        let config = Config { allow_commands: self.allow.list()?, ..Config::default() };
        // The first task makes the directory of the store, which is then private.
        store.url_for_writing()?;
        match url.check_private() {
            Ok(()) => {
                check(&words[0], &settings)?;
                settings.permitted = true;
            }
            // Opening it says what is wrong.
            Err(_) if matches!(&url, StoreUrl::Sqlite(file) if !in_directory(file)) => {}
            Err(why) => {
                let program = &words[0];
                if !config.allow_commands.allows(program) {
                    let advice = match program.contains('/') {
                        true => "give the name of a program that is in the PATH of the workers, and allow it".into(),
                        false => format!("set LEASEHOLD_ALLOW_COMMANDS={program} here and at the workers"),
                    };
                    return Err(Failure::Refused(format!(
                        "the command {program:?} is not allowed, since the store {url} {why}: {advice}"
                    )));
                }
                task = task.needs(OURS);
            }
        }
        task = self.needs.iter().fold(task, NewTask::needs);
        Ok((url, config, NewTask { settings, stdin, ..task }))
    }

    /// What looks like an option before the command is a misspelt one.
    fn refuse_unknown_option<V: clap::Args>(&self, verb: &str) -> Result<(), Failure> {
        let Some(word) = self.words.first().filter(|word| word.starts_with('-')) else {
            return Ok(());
        };
        let command = StoreOption::augment_args(V::augment_args(clap::Command::new("")));
        let options = command.get_arguments().filter(|option| !option.is_hide_set());
        let near = |long: &str| nearest(long, options.filter_map(clap::Arg::get_long));
        let hint = match (usage::meant(word), word.strip_prefix("--").and_then(near)) {
            (Some(advice), _) => advice.to_owned(),
            (None, Some(option)) => format!("did you mean --{option}?"),
            (None, None) => format!("see `leasehold {verb} --help`"),
        };
        Err(Failure::WrongWord(format!("there is no option {word}: {hint}")))
    }
}
