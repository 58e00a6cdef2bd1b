//! `leasehold submit --from`: the tasks of a file.

use std::collections::hash_map::Entry;
use std::collections::{HashMap, HashSet};
use std::fs::{self, File};
use std::io::{self, BufReader, IsTerminal};
use std::process::ExitCode;
use std::sync::mpsc;
use std::thread;

use jiff::tz::TimeZone;
use leasehold::client::MOST_TOGETHER;
use leasehold::internal::NewTaskExt;
use leasehold::internal::QueueExt;
use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::agent_options::Access;
use leasehold::internal::domain::notation::excerpt;
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::task::SubmitRules;
use leasehold::internal::environment::Snapshot;
use leasehold::internal::{Meter, Stage};
use leasehold::types::Network;
use leasehold::{Config, Error, NewTask, Queue, Spec};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use serde::de::IgnoredAny;

use super::lines::{Lines, Step};
use super::records::{MAX_ATOMIC_BYTES, Record, Records, advised};
use super::report::{Position, Refused, Report};
use crate::cli::args::limits;
use crate::cli::args::shell::ShellOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::submitter::{this_directory, with_shell};
use crate::cli::args::{agent_kinds, environment};
use crate::cli::config::project::{Merging, ProjectFile};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::once::Said;
use crate::cli::output::queued::{
    branch_warning, warn_if_unchecked, warn_of_bill, warn_of_hosts, warn_of_no_check,
    warn_of_worktree,
};
use crate::cli::output::tracker::Tracker;
use crate::cli::user::user;

/// At most this many tasks are read before they are stored,
const MAX_TASKS: usize = 4000;
/// or this many bytes of lines.
const MAX_BYTES: usize = 4 << 20;

#[derive(Debug, clap::Args)]
pub(crate) struct FromOptions {
    /// Submit many tasks from JSON Lines or a JSON array
    ///
    /// `-` means standard input.
    ///
    /// A task is an object such as {"command": ["make", "test"], "name": "test", "timeout": "2h"}. Other kinds have
    /// action_kind and args instead of command. {"agent": "claude", "prompt": "..."} is a task as `leasehold agent` queues
    /// it. The other fields are named like the options, with _ for -, and take the same values.
    /// Unknown and repeated fields are rejected. Blank lines and # comments are skipped. A line or an array has at most 16 MiB.
    ///
    /// The ids are printed in the order of the tasks. A rejected task is reported on standard error with its line and the
    /// reason, and the exit code is 1. In JSON Lines the other tasks are still queued, as they arrive. But a file with a line
    /// that is not JSON queues nothing. An array or pretty-printed objects are queued as with --atomic.
    ///
    /// After Ctrl-C, it says with which line to continue. If each task has an idempotency_key, you can also run the same
    /// command again, which prints all ids. Tasks without a key would be queued twice.
    #[arg(long, alias = "file", value_name = "FILE|-")]
    pub(super) from: Option<String>,
    /// With --from: queue all tasks in one transaction, or none. At most 10000 tasks
    #[arg(long, conflicts_with = "kind")]
    atomic: bool,
    /// With --from: print one object per task, {"line": N, "id": ID} or {"line": N, "error": REASON, "code": CODE}
    #[arg(long, conflicts_with = "kind")]
    json: bool,
}

impl FromOptions {
    pub(crate) async fn run(
        &self,
        source: &str,
        store: &StoreOption,
        config: Config,
    ) -> Result<ExitCode, Failure> {
        let rules = config.submit_rules();
        let lines = open(source)?;
        let mut report = Report::new(source, self.json);
        // A pipe can be read only once.
        let is_file = source != "-" && fs::metadata(source).is_ok_and(|found| found.is_file());
        let mut atomic = self.atomic || lines.is_document();
        if is_file && !atomic {
            match survey(source, &rules)? {
                Survey::Independent => {}
                Survey::Dependent => atomic = true,
                Survey::Malformed(position, refused) => {
                    report.answer(position, &Err(refused));
                    return report.end().map(|()| ExitCode::FAILURE);
                }
            }
        }
        // The line would cover what the user is typing.
        let is_typed = source == "-" && io::stdin().is_terminal();
        let tracker = Tracker::start((!is_typed).then_some("queuing"), Some("queued"));
        let many = Many {
            source,
            report,
            store,
            config,
            queue: None,
            hosts: HashSet::new(),
            kinds: HashSet::new(),
            tree_kinds: HashSet::new(),
            has_held: false,
        };
        match atomic {
            true => many.store_together(lines, &rules, &tracker.meter).await,
            false => many.store_each(lines, rules, &tracker.meter).await,
        }?;
        Ok(ExitCode::SUCCESS)
    }
}

/// What a first pass finds in a file of JSON Lines.
enum Survey {
    Independent,
    /// A task may wait for another one, so they are stored together.
    Dependent,
    /// This line is not JSON. Nothing is queued, since the corrected file would queue the other lines again.
    Malformed(Position, Refused),
}

fn survey(source: &str, rules: &SubmitRules) -> Result<Survey, Failure> {
    let mut lines = open(source)?;
    loop {
        let record = match lines.next().map_err(|error| unreadable(source, &error))? {
            Step::Item(record) => record,
            Step::Quiet => continue,
            Step::End => return Ok(Survey::Independent),
        };
        match &record.text {
            Ok(text) if text.contains("\"after_task\"") || text.contains("\"after_end\"") => {
                return Ok(Survey::Dependent);
            }
            Ok(text) if serde_json::from_str::<IgnoredAny>(text).is_ok() => {}
            _ => {
                let position = record.position;
                if let Err(refused) = task_of(record, rules, &mut HashMap::new()) {
                    return Ok(Survey::Malformed(position, refused));
                }
            }
        }
    }
}

fn open(source: &str) -> Result<Input, Failure> {
    let file = user().open((source != "-").then_some(source.as_ref()), true);
    let file = file.map_err(|error| unreadable(source, &error))?;
    let lines = Lines::new(BufReader::with_capacity(1 << 16, file), is_ready);
    Records::read(lines).map_err(|error| unreadable(source, &error))
}

/// Whether reading returns at once, with bytes or the end.
fn is_ready(reader: &BufReader<File>) -> bool {
    let mut fd = [PollFd::new(reader.get_ref(), PollFlags::IN)];
    let at_once = Timespec { tv_sec: 0, tv_nsec: 0 };
    // Who cannot be asked is read.
    !reader.buffer().is_empty() || poll(&mut fd, Some(&at_once)).map_or(true, |ready| ready > 0)
}

fn unreadable(source: &str, error: &io::Error) -> Failure {
    Failure::Refused(format!("cannot read --from {source:?}: {error}"))
}

/// A task, or why it is refused.
type Read = (Position, Result<NewTask, Refused>);
/// Whether a task is valid.
type Checked = (Position, Result<(), Refused>);

type Input = Records<BufReader<File>>;

struct Many<'a> {
    source: &'a str,
    report: Report,
    store: &'a StoreOption,
    config: Config,
    /// Opened, and perhaps made, when there is something to store.
    queue: Option<Queue>,
    /// The hosts that were checked for a worker.
    hosts: HashSet<String>,
    /// The kinds that were checked for a bill.
    kinds: HashSet<String>,
    /// Worktree warnings are printed once per kind. These kinds have had theirs.
    tree_kinds: HashSet<String>,
    /// Whether the user has been told how to release held tasks.
    has_held: bool,
}

/// Tasks from the input that are stored together.
struct Batch {
    read: Vec<Read>,
    failure: Option<io::Error>,
}

/// Reads until nothing more comes or nobody listens. The tasks that were read go to the store whenever the input pauses.
fn read_on(mut lines: Input, rules: &SubmitRules, batches: &mpsc::SyncSender<Batch>) {
    let (mut is_more, mut merging) = (true, HashMap::new());
    while is_more {
        let (mut read, mut bytes, mut failure) = (Vec::new(), 0, None);
        while read.len() < MAX_TASKS && bytes < MAX_BYTES {
            match lines.next() {
                Ok(Step::Item(line)) => {
                    bytes += line.text.as_ref().map_or(0, String::len);
                    read.push((line.position, task_of(line, rules, &mut merging)));
                    continue;
                }
                Ok(Step::Quiet) => {}
                Ok(Step::End) => is_more = false,
                Err(error) => (is_more, failure) = (false, Some(error)),
            }
            break;
        }
        let batch = Batch { read, failure };
        is_more &= batches.send(batch).is_ok();
    }
}

impl Many<'_> {
    /// Each line for itself, as it comes.
    async fn store_each(
        mut self,
        lines: Input,
        rules: SubmitRules,
        meter: &Meter,
    ) -> Result<(), Failure> {
        let (send, batches) = mpsc::sync_channel(1);
        // The next tasks are read and checked while these are stored.
        thread::Builder::new().spawn(move || read_on(lines, &rules, &send))?;
        for Batch { read, failure } in batches {
            let (tasks, before) = (read.len(), self.report.stored);
            let last = read.last().map(|(position, _)| position.line);
            // The ids are printed before a signal takes effect.
            let store = async {
                self.store(read).await?;
                if let Some(line) = last {
                    let next = line + 1;
                    meter.advise(format!(
                        "submit the rest after line {line}, as `tail -n +{next}` prints it"
                    ));
                }
                Ok::<_, Failure>(self.report.stored - before)
            };
            meter.count(tasks, store, |stored| *stored).await?;
            if let Some(error) = failure {
                return Err(unreadable(self.source, &error));
            }
        }
        self.report.end()
    }

    /// The queue with all limits of these tasks, and the snapshots of their environment.
    async fn queue(&mut self, tasks: &mut [NewTask]) -> Result<(&Queue, Vec<Snapshot>), Failure> {
        let queue = match &mut self.queue {
            Some(queue) => queue,
            none => none.insert(self.store.write(self.config.clone())?),
        };
        limits::make_missing(queue, tasks).await?;
        let is_new = |settings: &&TaskSettings| {
            settings.options.on_host.clone().is_some_and(|host| self.hosts.insert(host))
        };
        warn_of_hosts(queue, tasks.iter().map(|task| &task.settings).filter(is_new)).await;
        if !self.has_held && tasks.iter().any(|task| task.settings.is_held()) {
            failure::say("tasks with hold wait until you run `leasehold resume TASK`");
            self.has_held = true;
        }
        let placed = place_agents(queue, tasks)?;
        for task in tasks.iter().filter(|task| self.kinds.insert(task.app.action_kind.clone())) {
            warn_of_bill(queue, task).await;
        }
        for task in tasks.iter().filter(|task| task.settings.worktree.is_some()) {
            if self.tree_kinds.insert(task.app.action_kind.clone()) {
                warn_of_no_check(&task.settings);
                // A key may refer to an existing task, and then the branch is its own.
                if task.app.idempotency_key.is_none() {
                    branch_warning(None, &task.settings).iter().for_each(|it| failure::warn(it));
                }
            }
        }
        Ok((queue, placed))
    }

    async fn store(&mut self, read: Vec<Read>) -> Result<(), Failure> {
        let (lines, mut tasks) = parted(read);
        let answers = match tasks.is_empty() {
            true => Vec::new(),
            false => {
                let (queue, snapshots) = self.queue(&mut tasks).await?;
                let answers = queue.submit_all(tasks).await;
                queue.release(snapshots).await;
                answers
            }
        };
        let mut answers = answers.into_iter();
        for (line, checked) in lines {
            let answer = match checked.map(|()| answers.next()) {
                Err(refused) => Err(refused),
                Ok(Some(Err(Error::Store(error)))) if error.is_of_the_store() => {
                    self.report.write()?;
                    return Err(Failure::Refused(format!(
                        "stopped at {line}: {error}; the tasks before it were queued"
                    )));
                }
                Ok(Some(answer)) => answer.map_err(|error| Refused::new(error.code(), error)),
                // There is an answer for each task.
                Ok(None) => continue,
            };
            self.report.answer(line, &answer);
        }
        self.report.write()
    }

    /// All lines or none.
    async fn store_together(
        mut self,
        lines: Input,
        rules: &SubmitRules,
        meter: &Meter,
    ) -> Result<(), Failure> {
        let read = self.read_all(lines, rules)?;
        let tasks = read.len();
        meter.reach(Stage::Storing, 0, tasks);
        let store = async { self.store_all(read).await.map(|()| self.report.stored) };
        meter.count(tasks, store, |stored| *stored).await?;
        self.report.end()
    }

    async fn store_all(&mut self, read: Vec<Read>) -> Result<(), Failure> {
        let (lines, mut tasks) = parted(read);
        let numbers: Vec<Position> = lines.iter().map(|(line, _)| *line).collect();
        let answers: Vec<Result<String, Refused>> = if tasks.is_empty() || tasks.len() < lines.len()
        {
            lines.into_iter().map(|(_, checked)| checked.and(Err(Refused::withheld()))).collect()
        } else {
            let (queue, snapshots) = self.queue(&mut tasks).await?;
            let stored = queue.submit_together(tasks).await;
            queue.release(snapshots).await;
            match stored {
                Ok(ids) => ids.into_iter().map(Ok).collect(),
                Err(Error::Batch { refused, of }) => {
                    let mut answers = vec![Err(Refused::withheld()); of];
                    for (place, error) in refused {
                        answers[place] = Err(of_line(&error, &numbers));
                    }
                    answers
                }
                Err(error) => return Err(error.into()),
            }
        };
        for (line, answer) in numbers.into_iter().zip(answers) {
            self.report.answer(line, &answer);
        }
        self.report.write()
    }

    fn read_all(&self, mut lines: Input, rules: &SubmitRules) -> Result<Vec<Read>, Failure> {
        let (mut records, mut bytes) = (Vec::new(), 0);
        let excess = loop {
            match lines.next().map_err(|error| unreadable(self.source, &error))? {
                Step::Item(_) if records.len() == MOST_TOGETHER => {
                    break format!("{MOST_TOGETHER} tasks, too many");
                }
                Step::Item(record) => {
                    bytes += record.text.as_ref().map_or(0, String::len);
                    if bytes > MAX_ATOMIC_BYTES {
                        break format!("{} MiB, too much", MAX_ATOMIC_BYTES >> 20);
                    }
                    records.push(record);
                }
                Step::Quiet => {}
                Step::End => {
                    let mut merging = HashMap::new();
                    let read =
                        |record: Record| (record.position, task_of(record, rules, &mut merging));
                    return Ok(records.into_iter().map(read).collect());
                }
            }
        };
        Err(Failure::Refused(format!(
            "--from {:?} has more than {excess} for one transaction; nothing was queued: \
             split it, or use JSON Lines (jq -c '.[]') without --atomic, with an idempotency_key for each task",
            self.source
        )))
    }
}

/// `merging` caches the settings of project files by directory.
fn task_of(
    record: Record,
    rules: &SubmitRules,
    merging: &mut HashMap<String, Merging>,
) -> Result<NewTask, Refused> {
    let text = record.text?;
    let mut task = NewTask::from_json_text(&text, rules, SystemClock.now())
        .map_err(|refusal| advised(refusal.into(), &text))?;
    if task.settings.cwd.is_none()
        && task.settings.access() >= Some(Access::Edit)
        && let (Ok(mut spec), Ok(here)) = (Spec::from_json(&text), this_directory())
    {
        // Only with a directory does the spec give an agent its worktree.
        spec.cwd = here;
        task = NewTask::try_from(spec).map_err(|refusal| advised(refusal.into(), &text))?;
        task.settings.is_cwd_implied = true;
    }
    // Later, `false` could not be told from a missing field. `place_agents` refuses a file that is invalid or not approved.
    let merges = |cwd: &String| {
        let file = ProjectFile::find(cwd.as_ref()).ok().flatten();
        file.and_then(|file| file.merging().ok()).unwrap_or_default()
    };
    if task.settings.access() >= Some(Access::Edit)
        && let (Some(cwd), Some(_)) = (&task.settings.cwd, &task.settings.worktree)
        && let file = *merging.entry(cwd.clone()).or_insert_with_key(merges)
        && (file.merge || file.stack)
        && let Ok(mut spec) = Spec::from_json(&text)
        && file.add_to(&mut spec)
    {
        let mut default = Spec::default();
        default.merge = spec.merge;
        default.stack = spec.stack;
        default.apply(&mut task.settings, SystemClock.now(), &TimeZone::UTC)?;
    }
    task.check(rules)?;
    agent_kinds::check(&task).map_err(|reason| Refused::new("agent", reason))?;
    Ok(limits::of_kind(task))
}

/// Takes from a project's file what a task leaves open. Its own commands have passed the allow-list, and the user has approved these.
fn add_defaults(
    mut file: Spec,
    settings: &mut TaskSettings,
    is_private: bool,
) -> Result<(), Failure> {
    // `task_of` has applied these.
    file.merge = None;
    file.stack = None;
    file.check
        .take_if(|_| settings.contract.as_ref().is_some_and(|contract| contract.check.is_some()));
    file.setup.take_if(|_| settings.worktree.as_ref().is_none_or(|tree| tree.setup.is_some()));
    file.network
        .take_if(|_| settings.options.network.is_some() || settings.access() != Some(Access::Edit));
    file.isolate.take_if(|_| settings.options.isolate.is_some());
    file.prove.take_if(|_| settings.options.prove.is_some() || settings.worktree.is_none());
    file.parallel_checks.take_if(|_| settings.options.parallel_checks.is_some());
    settings.permitted |= is_private && (file.check.is_some() || file.setup.is_some());
    Ok(file.apply(settings, SystemClock.now(), &TimeZone::UTC)?)
}

/// Gives coding agents the directory and the environment that they get when they are queued one by one.
fn place_agents(queue: &Queue, tasks: &mut [NewTask]) -> Result<Vec<Snapshot>, Failure> {
    let is_private = queue.url().check_private().is_ok();
    let is_nested = std::env::var_os("LEASEHOLD_TASK_ID").is_some();
    // Snapshots differ in whether they have this shell's `PATH`, and whether they undo the redirects of a parent task.
    let mut snapshots: HashMap<_, Option<Snapshot>> = HashMap::new();
    let (mut checked, mut projects) = (HashSet::new(), HashMap::new());
    for task in tasks {
        let Some((kind, _)) = agent_kinds::find(&task.app.action_kind) else { continue };
        let access = task.settings.agent.as_ref().and_then(|options| options.access);
        let settings = &mut task.settings;
        if settings.cwd.is_none() && (is_private || access.is_some()) {
            (settings.cwd, settings.is_cwd_implied) = (this_directory()?, true);
        }
        if let Some(cwd) = settings.cwd.clone().filter(|_| access >= Some(Access::Edit)) {
            let defaults = match projects.entry(cwd) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(new) => {
                    let state_dir = || StateOption::default().directory();
                    let defaults = ProjectFile::defaults(
                        new.key().as_ref(),
                        state_dir,
                        &ShellOption::default(),
                    )?;
                    new.insert(defaults)
                }
            };
            add_defaults(defaults.clone(), settings, is_private)?;
            agent_kinds::check(task).map_err(Failure::Refused)?;
        }
        if checked.insert((
            &kind.name,
            access.map(Access::as_str),
            task.settings.network() == Network::Off,
            task.settings.options.merge,
        )) {
            let said = Said::of(&StateOption::default(), &task.settings);
            warn_if_unchecked(&task.settings, &said);
            agent_kinds::warn(task, &said);
            warn_of_worktree(&task.settings, &said);
        }
        let settings = &mut task.settings;
        if is_private {
            *settings = with_shell(&kind.command[0], std::mem::take(settings));
            let snapshot = snapshots
                .entry((settings.shell.is_empty(), is_nested && settings.worktree.is_some()))
                .or_default();
            if snapshot.is_none() {
                let mut shared = TaskSettings {
                    shell: settings.shell.clone(),
                    worktree: settings.worktree.clone(),
                    ..TaskSettings::default()
                };
                *snapshot = environment::save(queue, &StateOption::default(), &mut shared)?;
            }
            settings.snapshot = snapshot.as_ref().map(Snapshot::path);
        }
    }
    Ok(snapshots.into_values().flatten().collect())
}

/// Separates the tasks from the results of their lines.
fn parted(read: Vec<Read>) -> (Vec<Checked>, Vec<NewTask>) {
    let mut tasks = Vec::with_capacity(read.len());
    let lines = read.into_iter().map(|(line, task)| (line, task.map(|task| tasks.push(task))));
    (lines.collect(), tasks)
}

/// Names the line in the file instead of the place in the batch.
fn of_line(error: &Error, numbers: &[Position]) -> Refused {
    match error {
        Error::KeyTwice { key, first } => Refused::new(
            error.code(),
            format!(
                "the idempotency key {:?} already belongs to {}, which is another task: give each its own key",
                excerpt(key),
                numbers[*first]
            ),
        ),
        other => Refused::new(other.code(), other),
    }
}
