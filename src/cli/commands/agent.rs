//! `leasehold agent` and `leasehold reply`.

use std::process::{Command, ExitCode};

use clap::Arg;
use clap::builder::Resettable;
use jiff::tz::TimeZone;
use leasehold::client::ResultState;
use leasehold::internal::QueueExt;
use leasehold::internal::TaskSettingsExt;
use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::agent_options::{Access, DEFAULT_BACKOFF, DEFAULT_MAX_FAILURES};
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::json::Value;
use leasehold::internal::domain::redrive::NewTry;
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::spec::Words;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::words::short_id;
use leasehold::internal::store::StoreUrl;
use leasehold::internal::{set_project_check, set_use_reserve, start_new_session, take_in_base};
use leasehold::{Config, NewTask, Queue, Selection, Spec};

use super::add::QueueOptions;
use super::{follow, wait};
use crate::cli::args::allow::AllowOption;
use crate::cli::args::contract::check_command;
use crate::cli::args::each::BatchOptions;
use crate::cli::args::each::plan::Plan;
use crate::cli::args::isolation::{IsolationOptions, add_words};
use crate::cli::args::prompt::PromptArgument;
use crate::cli::args::quota::UseReserve;
use crate::cli::args::settings::{
    AgentOptions, SettingsOptions, WhenOptions, copied, variables, warn_if_shared,
};
use crate::cli::args::shell::ShellOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::submitter::{check, is_own, shell, this_directory};
use crate::cli::args::worktree::MergeFlags;
use crate::cli::args::{agent_kinds, environment, selection, tasks};
use crate::cli::config::project::{Merging, ProjectFile, note_not_isolated, without_placeholders};
use crate::cli::config::{self, Kind};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::once::Said;
use crate::cli::output::out;
use crate::cli::output::queued::{print_id, say_base, say_why_new_task_waits};
use crate::view::harmless::Terminal;
use crate::view::merges::has_check;

const EXAMPLES: &str = "\
Examples:
  leasehold agent claude --name login --check 'make test' 'Fix the login'
  leasehold agent claude -f 'Document the build'
  leasehold agent codex --access read --wait @review.md
  leasehold agent codex --each file=a.py,b.py 'Add types to {file}'
  leasehold agent claude 'Update the docs' -- --max-turns 20";

const REPLY_EXAMPLES: &str = "\
Examples:
  leasehold reply login 'Do the same for logout'
  leasehold reply login --wait @feedback.md";

/// Queue a prompt for a coding agent
///
/// In a git repository the agent works in its own worktree, and its changes become the branch leasehold/NAME. Elsewhere, and
/// with --in-place or --access read, it runs in this directory. It has the environment of this shell. After a crash or a failed check it
/// resumes its session. It waits out a used-up quota or an overload. `leasehold init` sets defaults for --check, --setup, --isolate and --network.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES, mut_args(with_agent_defaults))]
pub(crate) struct Agent {
    /// claude, codex, gemini, or a custom kind with a format
    #[arg(value_name = "AGENT")]
    kind: String,
    #[command(flatten)]
    prompt: PromptArgument,
    #[command(flatten)]
    options: Options,
    /// A capability that the worker must advertise. Can be repeated
    #[arg(long, value_name = "TOKEN")]
    needs: Vec<String>,
    #[command(flatten)]
    queueing: QueueOptions,
    #[command(flatten)]
    allow: AllowOption,
    #[command(flatten)]
    settings: SettingsOptions,
}

/// Queue a follow-up in the session of an agent's task
///
/// The reply is a new task with the name, the directory, the branch, the options and the check of the earlier one. It runs on the same
/// host, after all earlier tasks of the session have ended. It has its own budget of the same size. If the agent had asked a
/// question, was blocked or failed its check, the tasks that depend on it are queued again.
#[derive(Debug, clap::Args)]
#[command(after_help = REPLY_EXAMPLES)]
pub(crate) struct Reply {
    /// The task: its id, id prefix or name
    task: String,
    #[command(flatten)]
    prompt: PromptArgument,
    #[command(flatten)]
    options: Options,
    /// Another check
    #[arg(long, value_name = "CMD")]
    check: Option<String>,
    /// Another command that prepares the worktree
    #[arg(long, value_name = "CMD")]
    setup: Option<String>,
    #[command(flatten)]
    isolation: IsolationOptions,
    #[command(flatten)]
    merging: MergeFlags,
    /// Merge the new commits of the base branch first
    ///
    /// The agent is told what has changed, and resolves any conflict. A reply to stacked work always does this.
    #[arg(long)]
    update_base: bool,
    /// Continue in a new session, as when the old one is lost or full
    ///
    /// The agent gets the earlier prompts and answers, and works on the same branch.
    #[arg(long)]
    new_session: bool,
    #[command(flatten)]
    shell: ShellOption,
    /// A name for the reply [default: that of the task]
    #[arg(long, short)]
    name: Option<String>,
    /// Wait for the task, and print the answer
    #[arg(long, short)]
    wait: bool,
    /// Follow the transcript, and exit as the task did
    #[arg(long, short)]
    follow: bool,
    /// An idempotency key: a repeated call prints the id of the existing reply
    #[arg(long, value_name = "K")]
    key: Option<String>,
    /// Set a variable. Can be repeated
    ///
    /// Values that were erased when the task ended are taken from this shell.
    #[arg(long = "env", value_name = "NAME=VALUE|NAME")]
    variables: Vec<String>,
    #[command(flatten)]
    reserve: UseReserve,
    #[command(flatten)]
    when: WhenOptions,
    #[command(flatten)]
    allow: AllowOption,
}

#[derive(Debug, clap::Args)]
pub(super) struct Options {
    #[command(flatten)]
    pub(super) agent: AgentOptions,
    /// More flags for the agent, after --
    #[arg(last = true, value_name = "FLAG")]
    pub(super) words: Vec<String>,
}

pub(super) fn with_agent_defaults(arg: Arg) -> Arg {
    let described =
        |arg: Arg, help| arg.help(help).long_help(Resettable::Reset).requires(Resettable::Reset);
    match arg.get_id().as_str() {
        "access" => arg.default_value(Access::Edit.as_str()),
        "wait" => described(arg, "Wait for the task, and print the answer"),
        "cwd" => described(arg, "The working directory [default: this one]"),
        // Not clap's default, since an explicit number also holds on a red base.
        "max_failures" => described(arg, "")
            .help(format!("Give up after N failures [default: {DEFAULT_MAX_FAILURES}]")),
        "backoff" => described(
            arg,
            "The longest delay after the first failure. It doubles with each failure",
        )
        .default_value(format!("{DEFAULT_BACKOFF}s")),
        "check_timeout" => {
            arg.help("How long the check may take [default: 30m]").requires(Resettable::Reset)
        }
        "backoff_cap" | "retry_on" | "never" => arg.requires(Resettable::Reset),
        "retry_command" => arg.hide(true),
        _ => arg,
    }
}

fn add_options(spec: &mut Spec, options: &AgentOptions, flags: &[String]) {
    options.add_to(spec);
    spec.flags = (!flags.is_empty()).then(|| Words::Many(flags.to_vec()));
}

/// The arguments that `agent` and `schedule add --agent` share.
pub(super) struct Request<'a> {
    pub(super) kind: &'static Kind,
    pub(super) prompt: &'a PromptArgument,
    pub(super) options: &'a AgentOptions,
    pub(super) flags: &'a [String],
    pub(super) needs: &'a [String],
    pub(super) settings: &'a SettingsOptions,
}

pub(super) fn kind_named(name: &str) -> Result<&'static Kind, Failure> {
    let found = agent_kinds::find(name).map(|(kind, _)| kind);
    found.ok_or_else(|| Failure::WrongWord(agent_kinds::unknown(name)))
}

impl Request<'_> {
    /// Builds the task, or the template of a batch, with the defaults of the project.
    pub(super) fn task(
        &self,
        store: &StoreOption,
        state: &StateOption,
        batch: &BatchOptions,
    ) -> Result<(StoreUrl, NewTask), Failure> {
        let spec = if batch.has_each() {
            batch.check_stdin(&[
                ("the prompt", self.prompt.reads_stdin()),
                ("--stdin", self.settings.reads_stdin()),
            ])?;
            batch.template_spec(self.settings)?
        } else {
            batch.check_single("--each")?;
            self.settings.spec()?
        };
        self.task_of(spec, batch.has_each(), store, state, batch.dry_run)
    }

    /// As [`Request::task`], from the fields that the flags have set.
    pub(super) fn task_of(
        &self,
        mut spec: Spec,
        is_template: bool,
        store: &StoreOption,
        state: &StateOption,
        is_dry_run: bool,
    ) -> Result<(StoreUrl, NewTask), Failure> {
        add_options(&mut spec, self.options, self.flags);
        spec.cwd = spec.cwd.map_or_else(this_directory, |given| Ok(Some(given)))?;
        spec.needs = Some(Words::Many(self.needs.to_vec()));
        (spec.agent, spec.prompt) = (Some(self.kind.name.clone()), Some(self.prompt.read()?));
        if self.settings.directory_template().is_none() {
            add_defaults(&mut spec, state, &self.settings.shell, is_template)?;
        }
        let mut task = NewTask::try_from(spec)?;
        (task.settings.shell, task.settings.permitted) =
            (shell(), is_own(&store.address()?.0) && !is_template);
        agent_kinds::check(&task).map_err(Failure::Refused)?;
        let url = if is_dry_run { store.address()?.0 } else { store.url_for_writing()? };
        task.settings.permitted = is_own(&url);
        if !is_template {
            self.check_program(task.settings.permitted, &task.settings)?;
        }
        Ok((url, task))
    }

    /// On a shared store, the agent may be installed only on the workers.
    pub(super) fn check_program(
        &self,
        is_own: bool,
        settings: &TaskSettings,
    ) -> Result<(), Failure> {
        if is_own { check(&self.kind.command[0], settings) } else { Ok(()) }
    }
}

impl Agent {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        warn_if_shared(&self.settings.variables, store);
        let QueueOptions { batch, state, wait, follow, .. } = &self.queueing;
        let request = Request {
            kind: kind_named(&self.kind)?,
            prompt: &self.prompt,
            options: &self.options.agent,
            flags: &self.options.words,
            needs: &self.needs,
            settings: &self.settings,
        };
        let (url, task) = request.task(store, state, batch)?;
        let said = self.queueing.said(&task);
        if batch.has_each() {
            let is_own = task.settings.permitted;
            let check_agent = |_: &str, settings: &_| request.check_program(is_own, settings);
            let plan =
                Plan::of_each(self.queueing.prepared(task), batch, &self.settings, &check_agent)?;
            check_batch(&plan, self.settings.directory_template().is_some())?;
            if !batch.dry_run {
                let name = plan.batch.template.settings.name.as_deref().unwrap_or("BATCH");
                warn(&plan.batch.template, name, &said);
            }
            return self.queueing.run_batch(&url, rules(&self.allow)?, plan).await;
        }
        if batch.dry_run {
            return self.queueing.dry_run(&rules(&self.allow)?, task).await;
        }
        let (queue, id) = self.queueing.submit(&url, rules(&self.allow)?, task.clone()).await?;
        report(queue, &id, &task, &said, Vec::new(), *wait, follow.then_some(state)).await
    }
}

/// Fills unset options from `.leasehold.toml`.
pub(super) fn add_defaults(
    spec: &mut Spec,
    state: &StateOption,
    shell: &ShellOption,
    is_batch: bool,
) -> Result<(), Failure> {
    let Some(cwd) = spec.cwd.as_ref().filter(|_| spec.access >= Some(Access::Edit)) else {
        return Ok(());
    };
    let file = ProjectFile::defaults(cwd.as_ref(), || state.directory(), shell)?;
    let literal = |command| if is_batch { without_placeholders(command) } else { command };
    let has_check = spec.contract.as_ref().is_some_and(|contract| contract.check.is_some());
    let is_in_place = spec.in_place == Some(true) || spec.worktree == Some(false);
    if spec.check.is_none() && !has_check {
        set_project_check(spec, file.check.map(literal));
    }
    spec.setup = spec.setup.take().or(file.setup.filter(|_| !is_in_place).map(literal));
    if !is_in_place {
        Merging { merge: file.merge.is_some(), stack: file.stack.is_some() }.add_to(spec);
    }
    spec.squash = spec.squash.or(file.squash.filter(|_| !is_in_place));
    spec.network =
        spec.network.take().or(file.network.filter(|_| spec.access == Some(Access::Edit)));
    spec.isolate = spec.isolate.or(file.isolate);
    add_words(&mut spec.check_paths, file.check_paths.iter().flat_map(Words::to_vec));
    add_words(&mut spec.check_env, file.check_env.iter().flat_map(Words::to_vec));
    spec.prove = spec.prove.or(file.prove.filter(|_| !is_in_place));
    spec.parallel_checks = spec.parallel_checks.or(file.parallel_checks);
    Ok(())
}

pub(super) fn check_batch(plan: &Plan, has_many_directories: bool) -> Result<(), Failure> {
    plan.check_tasks(needs_each_checked(plan), agent_kinds::check)?;
    if has_many_directories { plan.check_tasks(true, lacks_no_defaults) } else { Ok(()) }
}

/// The tasks of a batch share their options, so they cannot take them from the files of several projects.
fn lacks_no_defaults(task: &NewTask) -> Result<(), String> {
    let settings = &task.settings;
    let is_unchecked = settings.access() >= Some(Access::Edit) && settings.contract.is_none();
    match settings
        .cwd
        .as_ref()
        .filter(|_| is_unchecked)
        .and_then(|cwd| ProjectFile::locate(cwd.as_ref()))
    {
        Some((_, file)) => Err(format!(
            "{} does not apply when --cwd has a placeholder: give --check",
            file.display()
        )),
        None => Ok(()),
    }
}

/// The warnings about an agent's task, for a client that gets them as data.
pub(super) fn warnings(task: &NewTask) -> Vec<String> {
    [agent_kinds::warnings(task), mistakes_of_task(task, "TASK")].concat()
}

/// Prints them for the task or batch that commands know by this word.
pub(super) fn warn(task: &NewTask, word: &str, said: &Said) {
    warn_of_access(task, said);
    mistakes_of_task(task, &quoted(word)).iter().for_each(|warning| failure::say(warning));
}

/// The same for the schedule with this name.
pub(super) fn warn_of_schedule(task: &NewTask, name: &str, said: &Said) {
    warn_of_access(task, said);
    let change = format!("change it with `leasehold schedule edit {} --check CMD`", quoted(name));
    let mistakes = mistakes(task, &change, "remove the schedule, and add it");
    mistakes.iter().for_each(|warning| failure::say(warning));
}

fn warn_of_access(task: &NewTask, said: &Said) {
    agent_kinds::warn(task, said);
    let settings = &task.settings;
    if has_check(settings)
        && settings.access() == Some(Access::Edit)
        && settings.options.isolate.is_none()
    {
        note_not_isolated(said);
    }
}

fn mistakes_of_task(task: &NewTask, word: &str) -> Vec<String> {
    let change = format!("cancel the task, or change it with `leasehold edit {word} --check CMD`");
    mistakes(task, &change, "cancel it, and queue it")
}

/// Warns if the program of the check is missing or the directory is the home, while the agent has not been paid yet.
fn mistakes(task: &NewTask, change_check: &str, start_over: &str) -> Vec<String> {
    let settings = &task.settings;
    let may_install = settings.worktree.as_ref().is_some_and(|tree| tree.setup.is_some());
    let command = settings.contract.as_ref().and_then(|contract| contract.check.as_ref());
    let missing = command.filter(|_| settings.permitted && !may_install).and_then(|command| {
        let program = match &command.argv[..] {
            [shell, option, line] if shell == "sh" && option == "-c" => line.split(' ').next()?,
            argv => argv.first().filter(|_| argv.len() == 1)?,
        };
        let is_name = !program.is_empty()
            && program.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
        // Only the shell knows its keywords.
        let is_builtin = || {
            Command::new("sh")
                .args(["-c", "command -v \"$0\"", program])
                .output()
                .is_ok_and(|found| found.status.success())
        };
        (is_name && check(program, settings).is_err() && !is_builtin()).then(|| {
            format!(
                "warning: the check will not start, since {program} is not in PATH; {change_check}"
            )
        })
    });
    let is_home = |cwd: &&String| {
        leasehold::internal::agents::contains_home(cwd)
            && !std::path::Path::new(cwd).join(".git").exists()
    };
    let in_home = settings.cwd.as_ref().filter(|_| settings.access() >= Some(Access::Edit)).filter(is_home).map(|_| {
    format!("warning: the agent may edit your whole home directory; {start_over} in a project or with --access read")
});
    missing.into_iter().chain(in_home).collect()
}

/// Whether a value could leave a prompt empty, make it too long beside an input, or form an option that the agent lacks.
fn needs_each_checked(plan: &Plan) -> bool {
    let (template, parameters) = (&plan.batch.template, plan.batch.parameters());
    let prompt = template.app.args.get("prompt").and_then(Value::as_str).unwrap_or_default();
    let has_blank = |index| parameters.row(index).iter().any(|value| value.trim().is_empty());
    let mut options =
        template.settings.agent.iter().flat_map(|agent| agent.model.iter().chain(&agent.flags));
    template.stdin.is_some()
        || options.any(|text| text.contains('{'))
        || prompt.trim_start().starts_with('{') && (0..parameters.count()).any(has_blank)
}

impl Reply {
    /// A reply to work that the user has taken starts from today's base, which may lack the old check.
    async fn outdated_check(
        &self,
        queue: &Queue,
        id: &str,
        settings: &TaskSettings,
    ) -> Option<String> {
        let old = settings.contract.as_ref()?.check.as_ref().filter(|_| self.check.is_none())?;
        let project = ProjectFile::find(settings.cwd.as_ref()?.as_ref()).ok()??;
        project.spec(&self.shell).ok()?.check.filter(|new| new.to_vec() != old.argv)?;
        queue.task_result(id).await.ok()?.filter(|result| result.state == ResultState::Taken)?;
        Some(format!(
            "warning: the reply keeps the task's check, but {} has another; if the old one is gone, cancel the reply and repeat it with --check",
            project.path().display()
        ))
    }

    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        warn_if_shared(&self.variables, store);
        let queue = store.write_existing(rules(&self.allow)?)?;
        let to = tasks::find(&queue, &self.task).await?;
        if agent_kinds::find(&to.action_kind).is_none() {
            return Err(Failure::Refused(format!(
                "{} is a task of the kind {}, which takes no replies: queue coding agents with `leasehold agent`",
                self.task, to.action_kind
            )));
        }
        selection::warn_of_names(&queue, &Selection::of([&self.task])).await;
        let new = NewTry {
            key: self.key.clone(),
            when: self.when.read(),
            env: variables(&self.variables)?,
        };
        let caller = environment::caller();
        let mut task = queue.draft_reply(&to, &self.prompt.read()?, &new, Some(&caller)).await?;
        task.settings.mark_copied(copied(&self.variables));
        let mut changes = Spec::default();
        add_options(&mut changes, &self.options.agent, &self.options.words);
        changes.name.clone_from(&self.name);
        changes.check =
            self.check.as_ref().map(|text| check_command(text, &self.shell)).transpose()?;
        if let Some(line) = &self.setup {
            if task.settings.worktree.is_none() {
                return Err(Failure::Refused(format!(
                    "--setup prepares a worktree, and {} has none",
                    self.task
                )));
            }
            changes.setup = Some(Words::Many(self.shell.command_line(std::slice::from_ref(line))?));
        }
        changes.merge = self.merging.read();
        self.isolation.add_to(&mut changes);
        changes.apply(&mut task.settings, SystemClock.now(), &TimeZone::system())?;
        if self.update_base && !take_in_base(&mut task.settings) {
            return Err(Failure::Refused(format!(
                "--update-base updates a worktree, and {} has none",
                self.task
            )));
        }
        if self.new_session {
            start_new_session(&mut task.settings);
        }
        set_use_reserve(&mut task.settings, self.reserve.read()?);
        agent_kinds::check(&task).map_err(Failure::Refused)?;
        let mut warnings =
            Vec::from_iter(self.outdated_check(&queue, &to.id, &task.settings).await);
        if self.reserve.read()? && to.state() == Some(Status::Queued) {
            warnings.push(format!(
                "warning: the reply waits for an earlier turn that has not started; if the reserve holds that turn, run `leasehold edit {} --use-reserve`",
                to.id
            ));
        }
        let queued = queue.submit_reply_to(&to, task.clone(), &new, Some(&caller)).await?;
        let warnings = [queued.warnings, warnings].concat();
        report(
            queue,
            &queued.id,
            &task,
            &Said::of(&StateOption::default(), &task.settings),
            warnings,
            self.wait,
            self.follow.then_some(&StateOption::default()),
        )
        .await
    }
}

pub(super) fn rules(allow: &AllowOption) -> Result<Config, Failure> {
    Ok(Config {
        allow_commands: allow.list()?,
        own_kinds: config::kind_names(),
        ..Config::default()
    })
}

/// Prints the id, or waits and prints only the answer, or follows the transcript in a state directory.
async fn report(
    queue: Queue,
    id: &str,
    task: &NewTask,
    said: &Said,
    warnings: Vec<String>,
    waits: bool,
    follows: Option<&StateOption>,
) -> Result<ExitCode, Failure> {
    match waits || follows.is_some() {
        true => failure::say(&format!("queued as {id}")),
        false => print_id(&queue, id).await?,
    }
    warnings.iter().for_each(|warning| failure::say(warning));
    warn(task, &short_id(id), said);
    say_base(&queue, &[id], &[], said).await;
    say_why_new_task_waits(&queue, id).await;
    if let Some(state) = follows {
        return follow::to_end(queue, id, state).await;
    }
    if !waits {
        return Ok(ExitCode::SUCCESS);
    }
    let code = wait::for_end(queue.clone(), id).await?;
    if let Some(answer) = queue.agent_result(id).await?.answer {
        let answer =
            if out::is_terminal() { Terminal::default().plain(answer.as_bytes()) } else { answer };
        out::print(&format!("{}\n", answer.trim_end()))?;
    }
    Ok(code)
}
