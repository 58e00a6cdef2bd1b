//! `leasehold todo`.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::builder::Resettable;
use clap::{Arg, Command};
use leasehold::client::{Appended, ItemChange, ListedItem, NewBatch, TaskRef, TodoList, WorkState};
use leasehold::internal::NewBatchExt;
use leasehold::internal::domain::spec::Seconds;
use leasehold::internal::domain::words::plural;
use leasehold::internal::mirror::users_branch;
use leasehold::internal::preview::checkout_of;
use leasehold::internal::{Git, preview_new_list};
use leasehold::types::TaskSettings;
use leasehold::{Config, NewTask, Queue, Spec};
use unicode_width::UnicodeWidthStr;

use super::add::QueueOptions;
use super::add::append::{added_tasks, unfinished_tasks, warn_of_new_series, warn_of_other_clone};
use super::agent::{self, Options, Request, kind_named, with_agent_defaults};
use super::background::start_if_none;
use crate::cli::args::agent_kinds;
use crate::cli::args::allow::AllowOption;
use crate::cli::args::each::plan::Plan;
use crate::cli::args::prompt::PromptArgument;
use crate::cli::args::settings::{SettingsOptions, warn_if_shared};
use crate::cli::args::store::StoreOption;
use crate::cli::args::submitter::{check, shell, this_directory};
use crate::cli::args::worktree::stacked;
use crate::cli::config::Kind;
use crate::cli::config::project::{NAME, ProjectFile};
use crate::cli::input::todo::ListFile;
use crate::cli::output::base::Base;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::once::{Fact, Said};
use crate::cli::output::out;
use crate::cli::output::queued::{say_why_batch_waits, warn_if_unchecked, warn_of_new};
use crate::cli::output::text::{Colour, paint};
use crate::cli::unattended;
use crate::cli::user::user;
use crate::view::harmless::harmless;

const EXAMPLES: &str = "\
Examples:
  leasehold todo
  leasehold todo --dry-run
  leasehold todo docs/plan.md --agent codex --wait";

const BATCH_NAME: &str = "todo";
const IDLE_TIMEOUT: f64 = 90.0 * 60.0;

/// Let a coding agent work through a to-do list
///
/// It makes the queue match the list, so run it again after each edit. New items are queued. An item that has not started is
/// withdrawn if you have ticked, reworded or deleted it. Items of a numbered list run in order, and bullets side by side. Each
/// starts from the newest code, and is merged into leasehold-merged/BASE if the checks pass. A worker is started if none is running.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES, mut_args(with_list_defaults))]
pub(crate) struct Todo {
    /// A Markdown list [default: TODO.md at the root of the repository]
    file: Option<String>,
    /// claude, codex, gemini, or a custom kind
    ///
    /// The default is `agent` in .leasehold.toml, the agent of the earlier items, or the only one that is installed.
    #[arg(long, value_name = "AGENT")]
    agent: Option<String>,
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

fn with_list_defaults(arg: Arg) -> Arg {
    let described = |arg: Arg, help| arg.help(help).long_help(Resettable::Reset);
    match arg.get_id().as_str() {
        "name" => described(arg, "The name of the batch [default: todo]"),
        "idle_timeout" => {
            described(arg, "Stop and resume an agent that is silent this long [default: 90m]")
        }
        "in_order" => described(arg, "Run the bullets in order too"),
        "max_parallel" => described(arg, "Run at most N items at once"),
        "dry_run" => described(arg, "Print the changes, but make none"),
        "wait" => described(arg, "Wait for the unfinished items of the list"),
        "cwd" => {
            described(arg, "The working directory [default: this one, or the root without FILE]")
        }
        "each" | "append" | "append_by" | "by_value" | "ask" | "key" | "worktree" | "in_place"
        | "merge" | "no_merge" | "squash" | "no_squash" | "stack" | "no_stack" | "base_task" => {
            arg.hide(true).requires(Resettable::Reset)
        }
        _ => with_agent_defaults(arg),
    }
}

impl Todo {
    pub(crate) async fn run(
        &self,
        store: &StoreOption,
        command: impl FnOnce() -> Result<Command, Failure>,
    ) -> Result<ExitCode, Failure> {
        warn_if_shared(&self.settings.variables, store);
        let QueueOptions { batch: options, state, .. } = &self.queueing;
        let mut spec = self.spec()?;
        let (root, file) = self.locate(&mut spec)?;
        let list = TodoList::new(source(&root, &file)?, file.read()?);
        let request = Request {
            kind: self.kind(&spec, store).await?,
            prompt: &PromptArgument::of("{line}"),
            options: &self.options.agent,
            flags: &self.options.words,
            needs: &self.needs,
            settings: &self.settings,
        };
        let (url, task) = request.task_of(spec, true, store, state, options.dry_run)?;
        let is_own = task.settings.permitted;
        let check_agent = |_: &str, settings: &_| request.check_program(is_own, settings);
        let template = self.queueing.prepared(task);
        let plan = Plan::of_list(template, list, options, &self.settings, &check_agent)?;
        agent::check_batch(&plan, false)?;
        let Plan { mut batch, limited, labels } = plan;
        let config = agent::rules(&self.allow)?;
        let said = self.queueing.said(&batch.template);

        if options.dry_run {
            batch.clone().dry_run(&config).await.map_err(|error| labels.explain(error))?;
            let appended = match store.read_if_there(config, None)? {
                Some(queue) => {
                    let (appended, _) = queue.preview_append(&batch, None).await?;
                    warn_of_other_clone(&queue, &appended).await;
                    appended
                }
                None => preview_new_list(&batch)?,
            };
            print_changes(&appended, &said)?;
            warn_if_unchecked(&batch.template.settings, &said);
            let mut summary = Vec::from_iter(unchanged(&appended, &file));
            summary.push("This was a dry run, so nothing has changed.".into());
            failure::sum_up(&summary);
            return Ok(ExitCode::SUCCESS);
        }

        let queue = self.queueing.open_for(&url, config, &mut batch, &limited).await?;
        let appended = self.queueing.store_rows(&queue, &mut batch, &labels).await?;
        print_changes(&appended, &said)?;
        let mut summary = Vec::from_iter(unchanged(&appended, &file));
        let added = added_tasks(&queue, &appended).await?;
        if !added.is_empty() {
            agent::warn(&batch.template, &appended.name, &said);
            let base = warn_of_new(&queue, &added, file.path.as_slice(), &said).await;
            summary.extend(base.map(|base| starting_from(&base, added.len())));
        }
        if appended.added.start == 1 && appended.known.is_empty() {
            warn_of_new_series(&queue, &batch, &appended).await;
        }
        let first_added = added.first().cloned();
        if !appended.list.items.is_empty() {
            summary.extend(still_stuck(&queue, &appended).await?);
        }
        let ids = [unfinished_tasks(&appended), added].concat();
        if !ids.is_empty()
            && let Some(mut checks) =
                start_if_none(&queue, store, state, &self.queueing.locks, command).await?
        {
            // New tasks have had their own warning of a bill.
            checks.retain(|(name, _)| first_added.is_none() || *name != unattended::BILLING);
            unattended::problems(checks).iter().for_each(|problem| said.warn_once(problem));
            summary.push("Started a worker.".into());
        }
        failure::sum_up(&summary);
        if let Some(first) = first_added.as_ref().or(ids.first()) {
            say_why_batch_waits(&queue, first, &appended.name).await;
        }
        self.queueing.finish_rows(&queue, ids).await
    }

    /// The fields that the flags set, with the defaults of a list.
    fn spec(&self) -> Result<Spec, Failure> {
        let QueueOptions { batch, key, .. } = &self.queueing;
        let foreign = [
            ("--each", batch.has_each()),
            ("--append-by", batch.append_by.is_some()),
            ("--by-value", batch.by_value),
            ("--ask", batch.ask),
            ("--key", key.is_some()),
            ("a placeholder in --cwd", self.settings.directory_template().is_some()),
        ];
        if let Some((flag, _)) = foreign.into_iter().find(|(_, is_given)| *is_given) {
            return Err(Failure::WrongWord(format!(
                "todo takes its items from FILE, and knows them by their text: for {flag}, use `leasehold agent`"
            )));
        }
        let mut spec = stacked(self.settings.template_spec()?, "todo")?;
        spec.name.get_or_insert(BATCH_NAME.into());
        spec.idle_timeout.get_or_insert(Seconds(IDLE_TIMEOUT));
        // An explicit number of failures holds.
        spec.stop_unchanged = spec.stop_unchanged.or(spec.max_failures.is_none().then_some(true));
        Ok(spec)
    }

    /// Finds the root of the checkout and the list, and gives the tasks their directory.
    fn locate(&self, spec: &mut Spec) -> Result<(PathBuf, ListFile), Failure> {
        let cwd = spec.cwd.clone().map_or_else(this_directory, |given| Ok(Some(given)))?;
        let cwd = cwd.unwrap_or_default();
        let Some((root, _)) = checkout_of(cwd.as_ref()) else {
            return Err(Failure::Refused(format!(
                "{cwd} is not in a git repository, and todo collects its results in a branch: run it in your project"
            )));
        };
        let file = match &self.file {
            Some(file) => ListFile::named(file)?,
            None => ListFile::of_repository(&root)?,
        };
        if self.file.is_none() && spec.cwd.is_none() {
            spec.cwd = root.to_str().map(Into::into);
        }
        spec.cwd.get_or_insert(cwd);
        Ok((root, file))
    }

    async fn kind(&self, spec: &Spec, store: &StoreOption) -> Result<&'static Kind, Failure> {
        if let Some(name) = &self.agent {
            return kind_named(name);
        }
        let project = ProjectFile::find(spec.cwd.as_deref().unwrap_or(".").as_ref())?;
        if let Some(name) = project.map(|file| file.agent()).transpose()?.flatten() {
            return kind_named(&name)
                .map_err(|why| Failure::Refused(format!("{NAME}: {}", why.words())));
        }
        let mut settings = TaskSettings::default();
        settings.name.clone_from(&spec.name);
        settings.cwd.clone_from(&spec.cwd);
        settings.shell = shell();
        if let Some(queue) = store.read_if_there(Config::default(), None)? {
            let template = NewTask { settings: settings.clone(), ..NewTask::command("") };
            let batch = NewBatch::of_list(template, TodoList::new("", Vec::new()))?;
            let earlier = queue.appended_kind(&batch).await?;
            if let Some((kind, _)) = earlier.and_then(|name| agent_kinds::find(&name)) {
                return Ok(kind);
            }
        }
        let kinds = agent_kinds::all().map(|(kind, _)| kind);
        let installed =
            Vec::from_iter(kinds.filter(|kind| check(&kind.command[0], &settings).is_ok()));
        match installed[..] {
            [only] => Ok(only),
            [] => Err(Failure::Refused(
                "no coding agent is in PATH: install Claude Code, Codex or Gemini CLI, or name the agent of your workers with --agent".into(),
            )),
            [first, ..] => Err(Failure::Refused(format!(
                "several agents are installed ({}): choose one, as in `leasehold todo --agent {}`; the list then keeps it, unless {NAME} sets `agent`",
                Vec::from_iter(installed.iter().map(|kind| kind.name.as_str())).join(", "),
                first.name
            ))),
        }
    }
}

/// Tells this list from the same file in another clone or on another branch.
fn source(root: &Path, file: &ListFile) -> Result<String, Failure> {
    let branch = users_branch(&Git::at(root), root)?.unwrap_or_default();
    let host = leasehold::host_name();
    Ok(format!("{host}:{}:{branch}:{}", root.display(), file.identity()?))
}

fn print_changes(appended: &Appended, said: &Said) -> Result<(), Failure> {
    let changes = &appended.list;
    out::print(&table(&changes.items))?;
    // A call that changes nothing was probably meant to queue something, so it gets every reason why it has not.
    let needs_reasons = changes.items.is_empty();
    let counts = Vec::from_iter(1..=changes.passed_over);
    let new_notes = said.news(&counts, |&count| Fact::Notes { batch: &appended.name, count });
    if !new_notes.is_empty() || needs_reasons && !counts.is_empty() {
        failure::say(&format!(
            "passed over {} without a checkbox; add [ ] to queue one",
            plural(changes.passed_over, "bullet")
        ));
    }
    let mut shown = appended.clone();
    if !needs_reasons {
        // The user has dropped those items, or the summary names them.
        shown.known.clear();
    }
    shown.warnings().iter().for_each(|warning| failure::say(warning));
    Ok(())
}

/// The sentence that stands for the items if none has changed.
fn unchanged(appended: &Appended, file: &ListFile) -> Option<String> {
    let state = match appended.known.len() {
        0 => "has no open items".into(),
        count => format!("has nothing new: {} queued before", plural(count, "item")),
    };
    appended.list.items.is_empty().then(|| format!("{} {state}.", file.name))
}

/// Names the earlier items that need their user, who may expect this call to run them again.
async fn still_stuck(queue: &Queue, appended: &Appended) -> Result<Option<String>, Failure> {
    let tasks =
        queue.tasks_by_id(appended.known.iter().map(|row| row.task.id.clone()).collect()).await?;
    let states = queue.work_states(&tasks).await?;
    let is_stuck = |task: &&TaskRef| {
        states.get(&task.id).is_some_and(|work| work.state == WorkState::NeedsYou)
    };
    let stuck = Vec::from_iter(appended.known.iter().map(|row| &row.task).filter(is_stuck));
    let verb = if stuck.len() == 1 { "needs" } else { "need" };
    Ok(TaskRef::list(stuck).map(|names| format!("{names} still {verb} you.")))
}

/// Such as `They start from main.`
fn starting_from(base: &Base, count: usize) -> String {
    let subject = if count == 1 { "It starts" } else { "They start" };
    let place = user().box_host().map(|host| format!(" on {host}")).unwrap_or_default();
    format!("{subject}{place} from {}.", base.in_words())
}

/// One line for each item, such as `+ todo.9  Add naturalrate()  after todo.8`.
fn table(items: &[ListedItem]) -> String {
    let titles = Vec::from_iter(items.iter().map(|item| harmless(&item.title)));
    let name_width = items.iter().map(|item| item.name.width()).max().unwrap_or(0);
    let title_width = titles.iter().map(|title| title.width()).max().unwrap_or(0);
    let padding = |text: &str, width: usize| " ".repeat(width - text.width());
    let line = |(item, title): (&ListedItem, &String)| {
        let ListedItem { name, .. } = item;
        let cause = if item.is_ticked { "ticked" } else { "reworded or deleted" };
        let (mark, note) = match item.change {
            ItemChange::Added => {
                (paint("+", Colour::Green), item.follows.as_ref().map(|it| format!("after {it}")))
            }
            ItemChange::Withdrawn => {
                (paint("-", Colour::Red), Some(format!("{cause} before it started")))
            }
            ItemChange::Moved => (
                paint("~", Colour::Dim),
                Some(
                    item.follows.as_ref().map_or("no longer waits for another item".into(), |it| {
                        format!("now after {it}")
                    }),
                ),
            ),
            ItemChange::Amended => (
                paint("!", Colour::Yellow),
                Some(format!(
                    "edited after it started, so not queued again; use `leasehold reply {name} TEXT`, or reword its first line"
                )),
            ),
            _ => (
                paint("!", Colour::Yellow),
                Some(format!("{cause}, but it has started; `leasehold cancel {name}` stops it")),
            ),
        };
        let note = note.map_or_else(String::new, |note| {
            format!("{}  {}", padding(title, title_width), paint(&note, Colour::Dim))
        });
        format!("{mark} {name}{}  {title}{note}\n", padding(name, name_width))
    };
    items.iter().zip(&titles).map(line).collect()
}
