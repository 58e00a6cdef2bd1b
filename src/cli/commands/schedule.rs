//! `leasehold schedule`.

use std::time::Duration;

use clap::{Arg, Command, Subcommand};
use leasehold::internal::QueueExt;
use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::notation::{self, length_in_words};
use leasehold::internal::domain::schedule::{Overlap, Times};
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::environment::Snapshot;
use leasehold::internal::store::{Mode, Schedule as Stored, StoreUrl};
use leasehold::internal::{Sort, abridged};
use leasehold::{Config, Draft, NewSchedule, NewTask, Queue};
use serde::Serialize;

use super::add::CommandOptions;
use super::agent;
use crate::cli::args::allow::{AllowOption, KindOption};
use crate::cli::args::each::BatchOptions;
use crate::cli::args::editor::{self, Changes};
use crate::cli::args::environment;
use crate::cli::args::limits::{make_missing, of_kind};
use crate::cli::args::operator::connect;
use crate::cli::args::order::UsesOption;
use crate::cli::args::prompt::PromptArgument;
use crate::cli::args::settings::{AgentOptions, warn_if_shared};
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::submitter::shell;
use crate::cli::input::position::Position;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::once::Said;
use crate::cli::output::out;
use crate::cli::output::queued::{
    NO_WORKER, print_id, say_travel, warn_if_unchecked, warn_of_bill, warn_of_hosts,
};
use crate::cli::output::text::{self, Column};
use crate::view::tasks::command_of_schedule;
use crate::view::times::time_of_schedule;

const EXAMPLES: &str = "\
Examples:
  leasehold schedule add nightly '0 2 * * *' -- make report
  leasehold schedule add deps @weekly --agent claude 'Update the dependencies'
  leasehold schedule list
  leasehold schedule edit nightly --cron '0 3 * * *'
  leasehold schedule run nightly              submits its task now";

const ADD_EXAMPLES: &str = "\
Examples:
  leasehold schedule add nightly '0 2 * * *' -- make report
  leasehold schedule add deps @weekly --agent claude 'Update the dependencies'
  leasehold schedule add fetch '*/10 * * * *' --catch-up 5m -- git fetch --all";

const EDIT_EXAMPLES: &str = "\
Examples:
  leasehold schedule edit nightly             opens it in $EDITOR
  leasehold schedule edit nightly --cron '0 3 * * *' --timeout 2h
  leasehold schedule edit nightly -- make full-report";

/// Run commands and coding agents on a cron schedule
///
/// A worker submits the task each time, so one must be running.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Schedule {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, Subcommand)]
enum Verb {
    Add(Box<Add>),
    Edit(Box<Edit>),
    /// List the schedules
    #[command(visible_alias = "ls")]
    List {
        /// Print a JSON array. Times are in Unix seconds
        #[arg(long)]
        json: bool,
    },
    /// Show the next runs
    Next {
        /// Only those of this schedule
        #[arg(value_name = "SCHEDULE")]
        name: Option<String>,
        /// How many
        #[arg(long, short = 'n', value_name = "COUNT", default_value_t = 5)]
        count: usize,
        /// Print a JSON array of objects with name, at and zone. Times are in Unix seconds
        #[arg(long)]
        json: bool,
    },
    /// Pause a schedule
    Pause {
        /// Its name
        #[arg(value_name = "SCHEDULE")]
        name: String,
    },
    /// Resume a paused schedule. Missed runs are skipped
    Resume {
        /// Its name
        #[arg(value_name = "SCHEDULE")]
        name: String,
    },
    /// Submit its task now, even if it is paused or its previous task is still running
    Run {
        /// Its name
        #[arg(value_name = "SCHEDULE")]
        name: String,
    },
    /// Remove a schedule. Its tasks remain
    #[command(name = "rm", visible_alias = "remove")]
    Remove {
        /// Its name
        #[arg(value_name = "SCHEDULE")]
        name: String,
    },
}

/// Add a schedule
///
/// CRON has five fields: minute, hour, day of the month, month and weekday. It can also be @hourly, @daily, @weekly, @monthly or
/// @yearly. The tasks have the name of the schedule.
///
/// When daylight saving time starts, a run in the skipped hour happens an hour later. When it ends, a run in the repeated hour
/// happens once, or twice if the hour field is *.
#[derive(Debug, clap::Args)]
#[command(after_help = ADD_EXAMPLES, mut_args(of_schedule), mut_args(of_add))]
struct Add {
    /// Its name
    #[arg(value_name = "NAME")]
    schedule: String,
    /// When: minute, hour, day, month and weekday
    #[arg(value_name = "CRON")]
    cron: String,
    /// Schedule a prompt for this coding agent
    ///
    /// The prompt takes the place of the command, and the agent's own flags follow --. Options and defaults are those of
    /// `leasehold agent`. .leasehold.toml and a prompt in @FILE are read now. Each run gets its own worktree and branch.
    #[arg(long, value_name = "AGENT")]
    agent: Option<String>,
    #[command(flatten)]
    options: AgentOptions,
    /// The time zone, such as Europe/Berlin [default: that of this machine]
    #[arg(long, value_name = "ZONE")]
    zone: Option<String>,
    /// If no worker was running at the time, submit the task up to this much later
    ///
    /// Only the latest missed run counts.
    #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = notation::length)]
    catch_up: Duration,
    /// If the previous task has not ended: skip this run, queue another task behind it, or replace it
    #[arg(long, value_name = "RULE", default_value = "skip", value_parser = overlap, hide_possible_values = true)]
    overlap: Overlap,
    /// Delay each task by a random time, at most this long
    #[arg(long, value_name = "DURATION", default_value = "0", value_parser = notation::length)]
    jitter: Duration,
    /// Also save the values of variables that look secret, for as long as the schedule exists
    #[arg(long)]
    save_secrets: bool,
    #[command(flatten)]
    uses: UsesOption,
    #[command(flatten)]
    command: CommandOptions,
}

/// Change a schedule
///
/// Only what is given changes. Without options, the times and the command open in $VISUAL or $EDITOR. Tasks that the schedule
/// has already submitted do not change.
#[derive(Debug, clap::Args)]
#[command(after_help = EDIT_EXAMPLES, mut_args(of_schedule))]
struct Edit {
    /// Its name
    #[arg(value_name = "SCHEDULE")]
    schedule: String,
    /// When: minute, hour, day, month and weekday
    #[arg(long, value_name = "CRON")]
    cron: Option<String>,
    /// The time zone, such as Europe/Berlin
    #[arg(long, value_name = "ZONE")]
    zone: Option<String>,
    /// If no worker was running at the time, submit the task up to this much later
    #[arg(long, value_name = "DURATION", value_parser = notation::length)]
    catch_up: Option<Duration>,
    /// If the previous task has not ended: skip this run, queue another task behind it, or replace it
    #[arg(long, value_name = "RULE", value_parser = overlap)]
    overlap: Option<Overlap>,
    /// Delay each task by a random time, at most this long
    #[arg(long, value_name = "DURATION", value_parser = notation::length)]
    jitter: Option<Duration>,
    /// Replace the saved environment with that of this shell
    #[arg(long)]
    refresh_env: bool,
    /// Also save the values of variables that look secret
    #[arg(long, requires = "refresh_env")]
    save_secrets: bool,
    #[command(flatten)]
    allow: AllowOption,
    #[command(flatten)]
    kinds: KindOption,
    #[command(flatten)]
    changes: Changes,
}

/// Leaves out the name, and what says when a single task starts.
fn of_schedule(arg: Arg) -> Arg {
    let is_of_one = ["name", "after", "expires"].contains(&arg.get_id().as_str());
    if is_of_one { arg.hide(true) } else { arg }
}

fn of_add(arg: Arg) -> Arg {
    match arg.get_id().as_str() {
        "access" | "model" | "budget" | "network" => arg.requires("agent"),
        "words" => arg.help("The command and its arguments, or with --agent the prompt"),
        _ => arg,
    }
}

/// The parser for these arguments, if they schedule a prompt. Options may follow a prompt, whereas a command takes them as its own.
pub(crate) fn with_agent(program: &Command, words: &[String]) -> Option<Command> {
    let at = Position::after(program, words);
    at.value_of("agent").filter(|_| at.path() == "schedule add")?;
    let as_in_agent = |arg: Arg| match arg.get_id().as_str() {
        "words" => arg
            .value_name("PROMPT")
            .required(false)
            .trailing_var_arg(false)
            .allow_hyphen_values(false),
        _ => agent::with_agent_defaults(arg),
    };
    let with_add = |verb: Command| verb.mut_subcommand("add", |add| add.mut_args(as_in_agent));
    Some(program.clone().mut_subcommand("schedule", with_add))
}

fn overlap(word: &str) -> Result<Overlap, &'static str> {
    Overlap::parse(word).ok_or("give skip, queue or replace")
}

impl Schedule {
    pub(crate) fn only_reads(&self) -> bool {
        matches!(self.verb, Verb::List { .. } | Verb::Next { .. })
    }

    /// Whether it defines or queues a task, which needs the user's code.
    pub(crate) fn needs_code(&self) -> bool {
        matches!(self.verb, Verb::Add(_) | Verb::Edit(_) | Verb::Run { .. })
    }

    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let queue = || store.write_existing(Config::default());
        let answer = match &self.verb {
            Verb::Add(add) => return add.run(store).await,
            Verb::Edit(edit) => return edit.run(store).await,
            Verb::List { json } => return list(&abridged(&store.read()?), *json).await,
            Verb::Next { name, count, json } => {
                return next(&abridged(&store.read()?), name.as_deref(), *count, *json).await;
            }
            Verb::Pause { name } => {
                queue()?.pause_schedule(name).await?;
                format!("{name} is paused; resume it with `leasehold schedule resume {name}`")
            }
            Verb::Resume { name } => {
                let next_at = queue()?.resume_schedule(name).await?;
                format!("{name}: next run at {}", text::short_time(next_at))
            }
            Verb::Run { name } => {
                let queue = queue()?;
                let id = queue.run_schedule(name).await?;
                return print_id(&queue, &id).await;
            }
            Verb::Remove { name } => {
                queue()?.remove_schedule(name).await?;
                format!("{name} removed; its tasks remain")
            }
        };
        out::print(&(answer + "\n"))
    }
}

impl Add {
    fn task(&self, store: &StoreOption) -> Result<(StoreUrl, Config, NewTask), Failure> {
        let CommandOptions { needs, settings, allow, words } = &self.command;
        let Some(name) = &self.agent else {
            let is_prompt = |word: &String| {
                word.starts_with('@') || word.contains(' ') && !std::path::Path::new(word).exists()
            };
            if words.first().is_some_and(is_prompt)
                && words.iter().any(|word| word.split('=').next() == Some("--agent"))
            {
                return Err(Failure::WrongWord(
                    "--agent follows the prompt: move it before the prompt".into(),
                ));
            }
            return self.command.read::<Add>(store, "schedule add");
        };
        let (kind, (prompt, flags)) = (agent::kind_named(name)?, PromptArgument::split(words)?);
        let request = agent::Request {
            kind,
            prompt: &prompt,
            options: &self.options,
            flags,
            needs,
            settings,
        };
        let (url, task) = request.task(store, &StateOption::default(), &BatchOptions::default())?;
        Ok((url, agent::rules(allow)?, task))
    }

    async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        warn_if_shared(&self.command.settings.variables, store);
        let mut schedule = NewSchedule::new(&self.schedule, &self.cron);
        schedule.zone = self.zone.clone().unwrap_or(schedule.zone);
        // Before the store is created.
        Times::parse(&schedule.cron, &schedule.zone).map_err(Failure::Refused)?;
        let (url, config, task) = self.task(store)?;
        let said = Said::of(&StateOption::default(), &task.settings);
        let given = task.clone();
        let queue = connect(&url, Mode::Write, config, None)?;
        let (catch_up, overlap, jitter) = (self.catch_up, self.overlap, self.jitter);
        let schedule = NewSchedule { catch_up, overlap, jitter, ..schedule };
        let mut task = of_kind(self.uses.limited(task));
        make_missing(&queue, std::slice::from_ref(&task)).await?;
        let (snapshot, warning) = save_environment(&queue, &mut task.settings, self.save_secrets)?;
        let added = queue.add_schedule(schedule, task).await;
        queue.release(snapshot).await;
        added?;
        let queue = abridged(&queue);
        // Only the stored task shows whether an agent gets a worktree.
        let task = queue.draft_schedule(&self.schedule).await?.1.task;
        if task.settings.worktree.is_some() {
            say_travel(&queue, &task, &said).await;
        }
        warn_if_unchecked(&task.settings, &said);
        warn_of_bill(&queue, &task).await;
        warn_of_hosts(&queue, [&task.settings]).await;
        if self.agent.is_some() {
            agent::warn_of_schedule(&given, &self.schedule, &said);
        } else if let Some(program) = super::add::agent_in(&given) {
            failure::warn(&format!(
                "{0} is scheduled as a plain command, without an agent's sandbox, worktree and check: use --agent {0} PROMPT",
                program.name
            ));
        }
        warning.iter().for_each(|warning| failure::say(warning));
        report(&queue, &self.schedule, "first").await
    }
}

/// Also returns a warning that names the secrets that were left out.
fn save_environment(
    queue: &Queue,
    settings: &mut TaskSettings,
    with_secrets: bool,
) -> Result<(Option<Snapshot>, Option<String>), Failure> {
    let Some(mut saved) = environment::capture(queue, settings)? else { return Ok((None, None)) };
    let warning = (!with_secrets && !saved.take_secrets().is_empty()).then(|| {
        let names = saved.erased().join(", ");
        format!("secret-looking values are not saved with a schedule: {names}; save them with --env NAME or --save-secrets")
    });
    Ok((Some(environment::attach(queue, &StateOption::default(), saved, settings)?), warning))
}

impl Edit {
    async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        warn_if_shared(&self.changes.settings.variables, store);
        let patch = self.changes.patch()?;
        let (allow_commands, own_kinds) = (self.allow.list()?, self.kinds.read()?);
        let queue =
            store.write_existing(Config { allow_commands, own_kinds, ..Config::default() })?;
        let (old, mut draft) = queue.draft_schedule(&self.schedule).await?;
        let mut schedule = NewSchedule {
            name: old.name,
            cron: self.cron.clone().unwrap_or(old.cron),
            zone: self.zone.clone().unwrap_or(old.zone),
            catch_up: self.catch_up.unwrap_or(old.catch_up),
            jitter: self.jitter.unwrap_or(old.jitter),
            overlap: self.overlap.unwrap_or(old.overlap),
        };
        let has_flags = self.cron.as_ref().or(self.zone.as_ref()).is_some()
            || self.catch_up.or(self.jitter).is_some()
            || self.overlap.is_some();
        if self.refresh_env {
            (draft.task.settings.shell, draft.task.settings.snapshot) = (shell(), None);
            editor::apply(&mut draft, &patch.unwrap_or_default())?;
            let (snapshot, warning) =
                save_environment(&queue, &mut draft.task.settings, self.save_secrets)?;
            let saved = save(&queue, schedule, draft).await;
            queue.release(snapshot).await;
            return saved.map(|()| warning.iter().for_each(|warning| failure::say(warning)));
        }
        if has_flags || patch.is_some() {
            editor::apply(&mut draft, &patch.unwrap_or_default())?;
            return save(&queue, schedule, draft).await;
        }
        let times = [("cron", schedule.cron.as_str()), ("zone", schedule.zone.as_str())];
        let Some(mut saved) = editor::open(&draft.task, &times)? else {
            return out::print("nothing has changed\n");
        };
        schedule.cron = saved.take("cron").unwrap_or(schedule.cron);
        schedule.zone = saved.take("zone").unwrap_or(schedule.zone);
        let result = async {
            saved.apply(&mut draft, &self.changes.settings.shell)?;
            save(&queue, schedule, draft).await
        }
        .await;
        saved.close(result)
    }
}

async fn save(queue: &Queue, schedule: NewSchedule, task: Draft) -> Result<(), Failure> {
    let name = schedule.name.clone();
    let settings = task.task.settings.clone();
    queue.edit_schedule(schedule, task).await?;
    warn_of_hosts(queue, [&settings]).await;
    report(queue, &name, "next").await
}

/// Prints when a schedule runs, and why it might not run as its author expects.
async fn report(queue: &Queue, name: &str, which: &str) -> Result<(), Failure> {
    let schedule = queue.schedule(name).await?;
    let times = Times::parse(&schedule.cron, &schedule.zone).map_err(Failure::Refused)?;
    times.warnings().iter().for_each(|warning| failure::say(warning));
    if schedule.paused_at.is_some() {
        return out::print(&format!("{name} changed; it is still paused\n"));
    }
    let (at, left) = (times.shown(schedule.next_at), schedule.next_at - SystemClock.now());
    out::print(&format!("{name}: {which} run at {at}, in {}\n", length_in_words(left)))?;
    if queue.live_workers().await.is_ok_and(|workers| workers.is_empty()) {
        failure::say(NO_WORKER);
    }
    Ok(())
}

const COLUMNS: &[Column<Stored>] = &[
    ("NAME", |row| row.name.clone()),
    ("WHEN", |row| row.cron.clone()),
    ("NEXT", |row| match row.paused_at {
        Some(_) => "paused".into(),
        None => time_of_schedule(row, row.next_at),
    }),
    ("LAST", |row| text::or_none(row.fired_at.map(|at| time_of_schedule(row, at)))),
    ("COMMAND", |row| text::or_none(command_of_schedule(row))),
    ("NOTE", |row| text::or_none(row.note.as_ref())),
];

async fn list(queue: &Queue, as_json: bool) -> Result<(), Failure> {
    let mut schedules = queue.schedules().await?;
    if schedules.is_empty() && !as_json {
        return out::print("no schedules; `leasehold schedule add --help` shows how to add one\n");
    }
    if !as_json {
        // From now on, only overdue schedules have missed runs.
        let missed = queue.missed_runs(SystemClock.now()).await?;
        for schedule in &mut schedules {
            let overdue = missed.iter().find(|runs| runs.schedule == schedule.name);
            let note = overdue.map(|runs| &runs.reason).or(schedule.note.as_ref());
            schedule.note = note.map(|note| format!("missed: {note}"));
        }
    }
    text::print_rows(as_json, &schedules, COLUMNS)
}

#[derive(Serialize)]
struct NextRun<'a> {
    name: &'a str,
    at: f64,
    zone: &'a str,
    #[serde(skip)]
    shown: String,
}

/// The next times, the earliest first.
async fn next(
    queue: &Queue,
    name: Option<&str>,
    count: usize,
    as_json: bool,
) -> Result<(), Failure> {
    let schedules = match name {
        Some(name) => vec![queue.schedule(name).await?],
        None => queue.schedules().await?,
    };
    let now = SystemClock.now();
    let mut firings = Vec::new();
    for schedule in schedules.iter().filter(|schedule| schedule.paused_at.is_none()) {
        let times = Times::parse(&schedule.cron, &schedule.zone).map_err(Failure::Refused)?;
        let first =
            (schedule.next_at > now).then_some(schedule.next_at).or_else(|| times.next(now));
        let all = std::iter::successors(first, |at| times.next(*at)).take(count);
        firings.extend(all.map(|at| NextRun {
            name: &schedule.name,
            at,
            zone: &schedule.zone,
            shown: times.shown(at),
        }));
    }
    firings.sort_with(|one, other| one.at.total_cmp(&other.at));
    firings.truncate(count);
    if as_json {
        return out::print(&text::json_array(&firings)?);
    }
    let lines = firings.iter().map(|NextRun { name, at, shown, .. }| {
        format!("{shown}  {name}, in {}\n", length_in_words(at - now))
    });
    match lines.collect::<String>() {
        none if none.is_empty() => {
            out::print("no upcoming runs: there are no schedules, or all are paused\n")
        }
        lines => out::print(&lines),
    }
}
