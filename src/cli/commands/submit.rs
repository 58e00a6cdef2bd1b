//! `leasehold submit`.

mod lines;
mod many;
mod records;
mod report;

use std::io::IsTerminal;
use std::process::ExitCode;

use clap::Arg;
use leasehold::internal::NewTaskExt;
use leasehold::internal::QueueExt;
use leasehold::internal::domain::json::Value;
use leasehold::internal::domain::nearest::hint;
use leasehold::internal::domain::task::{COMMAND, SubmitRules, TaskApplication, TaskSpec};
use leasehold::internal::launch::{AttemptWords, filled, placeholders};
use leasehold::{Config, NewTask};

use super::wait;
use crate::cli::args::allow::{AllowOption, KindOption};
use crate::cli::args::limits;
use crate::cli::args::order::OrderOptions;
use crate::cli::args::settings::{SettingsOptions, warn_if_shared};
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::submitter::{is_own, this_directory, traced, with_shell};
use crate::cli::args::{agent_kinds, environment, task_args};
use crate::cli::config;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::once::Said;
use crate::cli::output::out;
use crate::cli::output::queued::{say_base, say_why_new_task_waits};
use many::FromOptions;
use report::explained;

const EXAMPLES: &str = "\
Examples:
  leasehold submit agent --arg action_prompt='tidy up' --timeout 2h
  leasehold submit command --allow-command git -- git fetch --all
  leasehold submit --from tasks.jsonl";

const MORE_EXAMPLES: &str = "\
Examples:
  leasehold submit agent --arg action_agent=reviewer --arg action_prompt='say hi'
  leasehold submit play --arg action_playbook=review --arg 'action_playbook_args:={\"depth\":2}'
  leasehold submit flow_yaml --args @task.json --needs repo_write --target local_worktree
  leasehold submit agent --arg action_prompt='tidy up' --timeout 2h --cwd /srv/repo --env MODE=fast
  leasehold submit agent --arg action_prompt='the report' --key report:2026-11-30
  leasehold submit agent --arg action_prompt='the report' --cwd /srv/repo --expect-filled report.md \\
      --expect-json report.json --schema @report.schema.json --check '[\"test\", \"-s\", \"log\"]'
  leasehold submit command --allow-command git -- git fetch --all
  leasehold submit workflow --args @steps.json
  leasehold submit --from tasks.jsonl
  echo '{\"action_kind\": \"agent\", \"args\": {\"action_prompt\": \"hi\"}, \"timeout\": \"2h\"}' | leasehold submit --from -

A workflow has steps, {\"steps\": [{\"name\": \"build\", \"kind\": \"command\", \"args\": {...}}, ...]}: tasks of other kinds,
run one after another under one lease. The first failed step ends the workflow. The next attempt resumes at
that step.";

/// Submit a task, or the tasks of a file, and print their ids
///
/// The arguments of a task are one JSON object: --args gives the object, and each --arg sets one more key. A worker
/// checks them when it starts the task. Only a task that could never start is refused at once: a program argument
/// cannot have 131072 bytes or more, and no NUL.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES, after_long_help = MORE_EXAMPLES, mut_args(of_submit))]
pub(crate) struct Submit {
    #[command(flatten)]
    task: TaskOptions,
    #[command(flatten, next_help_heading = "Many tasks at once")]
    many: FromOptions,
}

/// Adapts an argument for `submit`: options for one task conflict with --from.
fn of_submit(arg: Arg) -> Arg {
    match arg.get_id().as_str() {
        "from" | "atomic" | "json" | "allow_command" | "accept_kind" => arg,
        "kind" => arg.required_unless_present("from").conflicts_with("from"),
        _ => arg.conflicts_with("from"),
    }
}

/// The options for one task.
#[derive(Debug, clap::Args)]
pub(crate) struct TaskOptions {
    /// claude, codex, gemini, agent, engine, fanout, flow, flow_yaml, play, workflow or command
    ///
    /// `playbook` is an alias of play. A command runs one program, which --allow-command must allow. A custom kind
    /// needs --accept-kind.
    kind: Option<String>,
    /// Set one key of the arguments. Can be repeated
    ///
    /// K=V sets a string, K:=JSON any JSON value.
    #[arg(long = "arg", value_name = "K=V|K:=JSON")]
    pairs: Vec<String>,
    /// The arguments as a JSON object: the text itself, @FILE to read a file, or - for standard input
    ///
    /// At most 64 MiB. --arg cannot set a key that the object already has.
    #[arg(long = "args", value_name = "JSON|@FILE|-")]
    object: Option<String>,
    /// Route the task to workers with this target: daytona, host, local_worktree, process or remote_agent
    #[arg(long, default_value = "host")]
    target: String,
    /// A capability that the worker must advertise. Can be repeated
    ///
    /// Each machine has one gpu-exclusive. The task waits until no other task or program holds its lock, and keeps the
    /// lock until its last process has ended. See worker --lock-dir.
    #[arg(long, value_name = "TOKEN")]
    needs: Vec<String>,
    /// An idempotency key: a repeated submit prints the id of the existing task
    ///
    /// A key has 1 to 255 visible characters. It stays taken when the task has ended. A different task with the same
    /// key is refused.
    #[arg(long, value_name = "K")]
    key: Option<String>,
    /// Where the task's definition came from; stored as given
    #[arg(long, value_name = "R")]
    library_ref: Option<String>,
    /// The hash of that definition; stored as given
    #[arg(long, value_name = "H")]
    library_hash: Option<String>,
    #[command(flatten)]
    allow: AllowOption,
    #[command(flatten)]
    kinds: KindOption,
    /// Wait for the task, and exit with its exit code
    ///
    /// The exit code is 128+N after signal N, 3 for a cancelled task, and 4 for a task that timed out or was skipped.
    /// The reason of a failure goes to standard error. The wait survives outages of the store. Exit code 5 means that
    /// the outcome is unknown: the wait was interrupted, or the store cannot be used any more. The task keeps running.
    #[arg(long)]
    wait: bool,
    #[command(flatten)]
    pub(crate) order: OrderOptions,
    #[command(flatten)]
    settings: SettingsOptions,
    /// The program of a command and its arguments, after --
    ///
    /// They become the keys action_command and action_command_args. PROG is a name on the worker's PATH, or a path.
    /// With a relative path, --cwd defaults to this directory.
    #[arg(last = true, value_name = "PROG ARG")]
    words: Vec<String>,
}

impl Submit {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        warn_if_shared(&self.task.settings.variables, store);
        if let Some(source) = &self.many.from {
            return self.many.run(source, store, self.task.config()?).await;
        }
        let (config, task) = self.task.draft(store)?;
        let queue = store.write(config)?;
        let mut task = self.task.order.ordered(traced(task), &queue).await?;
        let snapshot = match agent_kinds::find(self.task.kind()) {
            Some(_) => environment::save(&queue, &StateOption::default(), &mut task.settings)?,
            None => None,
        };
        let said = Said::of(&StateOption::default(), &task.settings);
        let has_worktree = task.settings.worktree.is_some();
        let may_wait = task.settings.options.on_host.is_some() || task.settings.is_held();
        let id = queue.submit(task).await;
        queue.release(snapshot).await;
        let id = id?;
        out::write(&format!("{id}\n")).map_err(|error| {
            Failure::Refused(format!(
                "the task {id} is stored, but its id cannot be written: {error}"
            ))
        })?;
        if has_worktree {
            say_base(&queue, &[&id], &[], &said).await;
        }
        if may_wait || std::io::stderr().is_terminal() {
            say_why_new_task_waits(&queue, &id).await;
        }
        // A key outlives its task.
        if self.task.key.is_some() && queue.task(&id).await.is_err_and(|error| error.is_not_found())
        {
            let words = format!(
                "the key belongs to the task {id}, which has ended and was removed; nothing was queued"
            );
            if self.task.wait {
                return Err(Failure::Unknown(words));
            }
            failure::say(&words);
            return Ok(ExitCode::SUCCESS);
        }
        if self.task.wait { wait::for_end(queue, &id).await } else { Ok(ExitCode::SUCCESS) }
    }
}

impl TaskOptions {
    /// The first argument. Empty if the verb does not need one.
    pub(crate) fn kind(&self) -> &str {
        self.kind.as_deref().unwrap_or_default()
    }

    /// The rules for checking tasks.
    fn config(&self) -> Result<Config, Failure> {
        let (allow_commands, own_kinds) = (self.allow.list()?, self.kinds.read()?);
        Ok(Config { allow_commands, own_kinds, ..Config::default() })
    }

    /// Checks everything that needs no store, so that a refused task makes none.
    pub(crate) fn draft(&self, store: &StoreOption) -> Result<(Config, NewTask), Failure> {
        if self.kind() != COMMAND && !self.words.is_empty() {
            return Err(Failure::WrongWord(format!(
                "only the kind command takes arguments after --: a task of kind {:?} gets its arguments with --arg",
                self.kind()
            )));
        }
        self.words.first().map(|program| self.allow.refuse_relative(program)).transpose()?;
        let config = self.config()?;
        let app = self.checked(&config.submit_rules())?;
        let kind = config::kinds().iter().find(|kind| kind.name == self.kind());
        let (settings, stdin) = match kind {
            // A program of this user, which runs as it would here.
            Some(kind) if is_own(&store.address()?.0) => {
                let (settings, stdin) = self.settings.read_in(this_directory)?;
                (with_shell(&kind.command[0], settings), stdin)
            }
            _ => self.settings.read()?,
        };
        let mut task = NewTask { settings, stdin, ..app.into() };
        if task.settings.cwd.is_none() && task.paths().iter().any(|path| !path.starts_with('/')) {
            task.settings.cwd = this_directory()?;
        }
        task.check(&config.submit_rules())?;
        Ok((config, limits::of_kind(self.order.uses.limited(task))))
    }

    fn checked(&self, rules: &SubmitRules) -> Result<TaskApplication, Failure> {
        let text = |given: &Option<String>| given.clone().map_or(Value::Null, Value::String);
        let needs = self.needs.iter().cloned().map(Value::String).collect();
        let args = task_args::combined(self.object.as_deref(), &self.pairs, &self.words)?;
        self.refuse_wrong_arguments(&args)?;
        let members = [
            ("action_kind", Value::String(self.kind().into())),
            ("args", args),
            ("execution_target", Value::String(self.target.clone())),
            ("required_capabilities", Value::Array(needs)),
            ("idempotency_key", text(&self.key)),
            ("library_ref", text(&self.library_ref)),
            ("library_content_hash", text(&self.library_hash)),
        ];
        let members = members.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
        let refused = |refusal| Failure::Refused(explained(&refusal));
        let app = TaskApplication::from_json(Value::Object(members), rules).map_err(refused)?;
        let task = NewTask::from(app);
        // A path is checked later, with the task's directory.
        if task.paths().is_empty() {
            TaskSpec::check(&task.app, rules).map_err(refused)?;
        }
        Ok(task.app)
    }
}

impl TaskOptions {
    /// Compares the arguments with the placeholders of a kind in the configuration file.
    fn refuse_wrong_arguments(&self, args: &Value) -> Result<(), Failure> {
        let kind = config::kinds().iter().find(|kind| kind.name == self.kind());
        let (Some(kind), Some(args)) = (kind, args.as_object()) else { return Ok(()) };
        // A custom kind may be older than the built-in kind of its name.
        if kind.is_shipped && self.kinds.accepted()?.contains(&kind.name) {
            return Ok(());
        }
        let (kind, command) = (&kind.name, &kind.command);
        let is_argument = |name: &String| !AttemptWords::is_name(name) || args.contains_key(name);
        let names: Vec<String> = placeholders(command).into_iter().filter(is_argument).collect();
        if names.is_empty() {
            return Ok(());
        }
        if let Some(key) = args.keys().find(|key| !names.contains(*key)) {
            let hint = hint(key, names.iter().map(String::as_str));
            return Err(Failure::Refused(format!("the kind {kind} has no argument {key}: {hint}")));
        }
        let mut values = AttemptWords::default().values();
        values.extend(args.clone());
        match filled(command, &values) {
            Ok(_) => Ok(()),
            Err(why) => Err(Failure::Refused(format!("the kind {kind}: {why}"))),
        }
    }
}
