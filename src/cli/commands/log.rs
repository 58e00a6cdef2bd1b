//! `leasehold log`.

use std::cell::Cell;
use std::time::{Duration, Instant};

use leasehold::Queue;
use leasehold::client::{
    Found, LogChunk, LogEntry, LogGap, LogNote, LogOptions, LogStart, LogStream, Logs, TaskFilter,
};
use leasehold::internal::abridged;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::ending::start_failure;
use leasehold::internal::domain::reason::ReasonCode;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::task::COMMAND;
use leasehold::internal::domain::words::{plural, shortened};
use leasehold::internal::store::Run;
use leasehold::types::Batch;

use super::list;
use super::wait::say_end;
use crate::cli::args::locks::LockOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::tasks;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::queued::say_why_it_waits;
use crate::view::harmless::{Terminal, harmless};
use crate::view::tasks::{command_of, outcome_of};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How many characters of its parameters stand above the output of a task in a batch.
const MAX_HEADING: usize = 200;
const CHUNK_BYTES: usize = 256 << 10;
/// How often `--follow` reports a gap that keeps growing.
const GAP_INTERVAL: Duration = Duration::from_secs(10);

const EXAMPLES: &str = "\
Examples:
  leasehold log train
  leasehold log -f train       waits for the start, and follows retries
  leasehold log -n 20 train    the last 20 lines
  leasehold log -n +5 train    from line 5
  leasehold log -n 3 sweep     the end of each task of a batch";

/// Print the output of a task, while it runs and afterwards
///
/// Standard output and standard error appear in the order in which the task wrote them. Only lines within the same millisecond
/// may be swapped. If that matters, merge them in the task: leasehold add 'make 2>&1'.
///
/// A pipe or a file gets the bytes unchanged. Notes go to standard error.
///
/// Output stays on the machine that ran the task, for as long as the worker's --keep-for and --keep-mib allow. The middle of a
/// long output is cut. A worker with --supervision direct keeps no output.
///
/// On a shared store, other hosts and users get the recent output, a few seconds late. A note reports each part that is skipped.
#[derive(Debug, Default, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Log {
    /// The task: its id, an id prefix, or its name [default: your newest running task, or else your newest]
    ///
    /// For a batch, the output of each task is printed in order. Their names go to standard error.
    #[arg(value_name = "TASK")]
    task: Option<String>,
    /// Of a batch, only the tasks with this status. Can be repeated
    #[arg(long = "status", value_name = "STATUS", value_delimiter = ',', value_parser = list::status(), hide_possible_values = true, requires = "task")]
    statuses: Vec<Status>,
    /// Wait for the task to start, and follow it until it ends
    #[arg(long, short)]
    follow: bool,
    /// Print the last N lines, or with +N start at line N
    ///
    /// A carriage return ends a line too, so each redraw of a progress bar counts as one.
    #[arg(long, short = 'n', value_name = "N", value_parser = lines, allow_negative_numbers = true)]
    lines: Option<LogStart>,
    /// Print only standard output
    #[arg(long, conflicts_with = "stderr")]
    stdout: bool,
    /// Print only standard error
    #[arg(long)]
    stderr: bool,
    /// Print an agent's events, also on a terminal; -n counts only newlines
    #[arg(long)]
    raw: bool,
    /// Print an agent's transcript, also into a pipe
    #[arg(long, conflicts_with = "raw")]
    transcript: bool,
    /// The attempt, counted from 1 [default: the latest]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(i32).range(1..))]
    attempt: Option<i32>,
    #[command(flatten)]
    state: StateOption,
    #[command(flatten)]
    locks: LockOption,
    /// Whether the caller has just queued the task. It then reports why the task waits, and how it has ended.
    #[arg(skip)]
    is_new: bool,
    /// Whether a part of the output of a command's last attempt was not printed.
    #[arg(skip)]
    pub(super) has_gap: Cell<bool>,
}

/// Parses `-n` as `tail` does.
fn lines(text: &str) -> Result<LogStart, String> {
    let digits = text.strip_prefix(['+', '-']).unwrap_or(text);
    if digits.is_empty() || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err("expected a number of lines, such as 20, or +5 to start at line 5".into());
    }
    let count = digits.parse().unwrap_or(u64::MAX);
    Ok(if text.starts_with('+') { LogStart::Line(count) } else { LogStart::LastLines(count) })
}

impl Log {
    /// Follows all attempts. A pipe gets an agent's transcript too.
    pub(super) fn of_new(state: StateOption) -> Log {
        Log { follow: true, transcript: true, is_new: true, state, ..Log::default() }
    }

    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let queue = abridged(&store.read_with(self.locks.if_usable(&self.state))?);
        let found = match &self.task {
            Some(word) => tasks::lookup(&queue, word).await?,
            None => Found::Task(Box::new(newest(&queue).await?)),
        };
        self.print_found(&queue, &found).await
    }

    pub(super) async fn print_found(&self, queue: &Queue, found: &Found) -> Result<(), Failure> {
        let mut printer = Printer::new(self.follow);
        match found {
            Found::Task(task) if self.statuses.is_empty() => {
                self.print(queue, &task.id, &mut printer).await?
            }
            Found::Task(_) => return Err(Failure::WrongWord("--status needs a batch".into())),
            Found::Batch(batch) => self.print_batch(queue, batch).await?,
        }
        out::print(if self.is_new && printer.is_in_line && out::is_terminal() { "\n" } else { "" })
    }

    /// A task without output does not keep the others from being printed.
    async fn print_batch(&self, queue: &Queue, batch: &Batch) -> Result<(), Failure> {
        let (mut after, mut printed, mut unstarted, mut missing) = (0, 0, 0, 0);
        // One by one, since following a task takes long, and later ones may be retried meanwhile.
        while let Some(place) = queue.batch_tasks(batch, &self.statuses, after, 1).await?.pop() {
            after = place.number;
            let task = queue.tasks_by_id(vec![place.task_id.clone()]).await?.pop();
            if task
                .as_ref()
                .is_some_and(|it| it.lease_attempts == 0 && (!self.follow || it.has_ended()))
            {
                unstarted += 1;
                continue;
            }
            let values =
                place.parameters.iter().map(|(name, value)| format!(" {name}={}", quoted(value)));
            failure::say(&format!(
                "==> {}{}{} <==",
                place.name(),
                shortened(&values.collect::<String>(), MAX_HEADING),
                if place.changed.is_some() { " (changed)" } else { "" }
            ));
            let mut printer = Printer::new(self.follow);
            match self.print(queue, &place.task_id, &mut printer).await {
                Ok(()) => printed += 1,
                Err(failure) => {
                    failure::say(&failure.words());
                    missing += 1;
                }
            }
            if (printer.is_in_line && out::copy(b"\n")?) || out::is_closed() {
                return Ok(());
            }
        }
        let unstarted =
            (unstarted > 0).then(|| format!("{} not started", plural(unstarted, "task")));
        match (printed, missing, unstarted) {
            _ if self.is_new => Ok(()),
            (_, 1.., _) => Err(Failure::Refused(format!(
                "the output of {} is missing",
                plural(missing, "task")
            ))),
            (0, _, why) => {
                let why = why.unwrap_or_else(|| "no task has this status".into());
                Err(Failure::Refused(format!("{} has no output: {why}", batch.name)))
            }
            (.., why) => {
                why.iter().for_each(|words| failure::say(words));
                Ok(())
            }
        }
    }

    async fn print(&self, queue: &Queue, id: &str, printer: &mut Printer) -> Result<(), Failure> {
        let mut logs = queue.logs(id, self.options()?).await?;
        if self.is_new {
            // Attempts may have failed already, as while an earlier task of the batch was being followed.
            for attempt in 1..logs.task().lease_attempts {
                let mut earlier = queue.logs(id, self.options()?.attempt(Some(attempt))).await?;
                self.copy(queue, &mut earlier, printer).await?;
            }
        }
        if self.copy(queue, &mut logs, printer).await? || self.is_new {
            self.has_gap.update(|had| had || printer.has_gap && logs.task().action_kind == COMMAND);
            return Ok(());
        }
        let task = logs.task();
        if task.lease_attempts == 0 {
            return Err(self.not_started(task));
        }
        if self.follow && self.attempt.is_none() {
            say_end(task);
        }
        Ok(())
    }

    /// Returns whether the reader has exited.
    async fn copy(
        &self,
        queue: &Queue,
        logs: &mut Logs,
        printer: &mut Printer,
    ) -> Result<bool, Failure> {
        while let Some(chunk) = logs.read(CHUNK_BYTES).await? {
            if printer.attempt.replace(chunk.attempt).is_some_and(|last| last != chunk.attempt) {
                printer.has_gap = false;
                failure::say(&format!("attempt {}", chunk.attempt));
            }
            for entry in &chunk.entries {
                if let LogEntry::Note(note) = entry {
                    self.report(note, chunk.attempt, queue, logs.task()).await?;
                }
            }
            if printer.print(&chunk)? || out::is_closed() {
                return Ok(true);
            }
            if self.follow && chunk.is_caught_up && !chunk.has_ended {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        }
        Ok(false)
    }

    fn options(&self) -> Result<LogOptions, Failure> {
        let stream = match (self.stdout, self.stderr) {
            (true, _) => Some(LogStream::Stdout),
            (_, true) => Some(LogStream::Stderr),
            _ => None,
        };
        Ok(LogOptions::new(self.state.directory()?)
            .attempt(self.attempt)
            .stream(stream)
            .start(self.lines.unwrap_or(LogStart::Beginning))
            .follow(self.follow)
            .transcript(self.transcript || !self.raw && out::is_terminal())
            .split_at_carriage_returns(!self.raw))
    }

    /// Prints a note, or fails if no output can follow it.
    async fn report(
        &self,
        note: &LogNote,
        attempt: i32,
        queue: &Queue,
        task: &Run,
    ) -> Result<(), Failure> {
        let may_continue = self.follow && !is_over(task);
        match note {
            LogNote::NotStarted if self.is_new => {}
            LogNote::Missing if self.is_new => failure::say(&no_output(task, attempt)),
            LogNote::NotStarted if task.lease_attempts > 0 && may_continue => {
                failure::say(&format!("attempt {attempt} has not started yet: waiting"));
            }
            LogNote::NotStarted if task.lease_attempts > 0 => {
                return Err(Failure::Refused(no_output(task, attempt)));
            }
            LogNote::NotStarted if may_continue => {
                failure::say("the task has not started yet: waiting");
                say_why_it_waits(queue, &task.id).await;
            }
            LogNote::NotStarted => return Err(self.not_started(task)),
            LogNote::Remote { .. } if !self.follow => {
                return Err(Failure::Refused(no_output(task, attempt)));
            }
            LogNote::Missing => {
                let has_successor = may_continue || task.lease_attempts > attempt;
                if !self.follow || self.attempt.is_some() || !has_successor {
                    return Err(Failure::Refused(no_output(task, attempt)));
                }
                failure::say(&no_output(task, attempt));
            }
            // The user asked for a tail, and each gap is reported where it is.
            LogNote::Truncated | LogNote::Unwritten(_) | LogNote::Incomplete => {}
            note => failure::say(&note.to_string()),
        }
        Ok(())
    }

    fn not_started(&self, task: &Run) -> Failure {
        let word = self.task.as_deref().unwrap_or(&task.id);
        let why = outcome_of(task).unwrap_or_else(|| task.status.clone());
        if is_over(task) {
            return Failure::Refused(format!("task {word:?} has no output: {why}"));
        }
        let name = quoted(word);
        Failure::Refused(format!(
            "task {word:?} has not started yet: `leasehold log -f {name}` waits for it, `leasehold why {name}` shows why"
        ))
    }
}

/// Writes output to standard output, and its gaps to standard error.
struct Printer {
    terminal: Option<Terminal>,
    follows: bool,
    attempt: Option<i32>,
    /// While the disk stays full, each poll finds a little more lost output.
    unreported: Vec<LogGap>,
    reported_at: Option<Instant>,
    /// Whether the last line lacks its end.
    is_in_line: bool,
    has_gap: bool,
}

impl Printer {
    fn new(follows: bool) -> Printer {
        let terminal = out::is_terminal().then(Terminal::default);
        Printer {
            terminal,
            follows,
            attempt: None,
            unreported: Vec::new(),
            reported_at: None,
            is_in_line: false,
            has_gap: false,
        }
    }

    /// Returns whether the reader has exited.
    fn print(&mut self, chunk: &LogChunk) -> Result<bool, Failure> {
        for entry in &chunk.entries {
            self.has_gap |= matches!(
                entry,
                LogEntry::Lost(_)
                    | LogEntry::Cut(..)
                    | LogEntry::Skipped(..)
                    | LogEntry::Note(LogNote::StoredTail { .. })
            );
            match entry {
                LogEntry::Lost(gap) => self.add_gap(*gap),
                LogEntry::Cut(_, bytes) => {
                    self.report_gaps();
                    failure::say(&format!("{bytes} bytes are not kept"));
                }
                LogEntry::Skipped(_, bytes) => failure::say(&format!("{bytes} bytes skipped")),
                LogEntry::Note(note @ LogNote::Incomplete) => failure::say(&note.to_string()),
                LogEntry::Output(_, bytes) => {
                    self.report_gaps();
                    self.is_in_line = bytes.last().map_or(self.is_in_line, |last| *last != b'\n');
                    let text = self.terminal.as_mut().map(|terminal| terminal.harmless(bytes));
                    if out::copy(text.as_ref().map_or(bytes, |text| text.as_bytes()))? {
                        return Ok(true);
                    }
                }
                _ => {}
            }
        }
        let is_last = chunk.has_ended || (chunk.is_caught_up && !self.follows);
        if is_last || self.reported_at.is_none_or(|at| at.elapsed() >= GAP_INTERVAL) {
            self.report_gaps();
        }
        match self.terminal.as_mut().filter(|_| is_last) {
            Some(terminal) => out::copy(std::mem::take(terminal).end().as_bytes()),
            None => Ok(false),
        }
    }

    fn add_gap(&mut self, gap: LogGap) {
        let is_alike = |other: &&mut LogGap| (other.stream, other.cause) == (gap.stream, gap.cause);
        match self.unreported.iter_mut().find(is_alike) {
            Some(earlier) if self.follows => earlier.bytes += gap.bytes,
            _ => self.unreported.push(gap),
        }
    }

    fn report_gaps(&mut self) {
        for gap in self.unreported.drain(..) {
            failure::say(&gap.to_string());
            self.reported_at = Some(Instant::now());
        }
    }
}

/// The newest running task, or else the newest. One's own come first.
async fn newest(queue: &Queue) -> Result<Run, Failure> {
    let mut tasks = Vec::new();
    for submitter in [queue.mine(), None] {
        for filter in [TaskFilter::Status(Status::Running), TaskFilter::All] {
            if tasks.is_empty() {
                tasks = queue.list(&filter.submitted_by(submitter.clone()), None, 1).await?.tasks;
            }
        }
    }
    let Some(task) = tasks.into_iter().next() else {
        return Err(Failure::Refused("no tasks; queue one with `leasehold add -- CMD`".into()));
    };
    failure::say(&format!("output of {}: {}", task.id, harmless(&command_of(&task))));
    Ok(task)
}

fn is_over(task: &Run) -> bool {
    task.has_ended()
}

fn no_output(task: &Run, attempt: i32) -> String {
    let (id, latest) = (&task.id, task.lease_attempts);
    let is_unstarted = task.error_detail.as_deref().and_then(start_failure).is_some()
        || task.status_reason_code.as_deref() == Some(ReasonCode::START_FAILED.as_str());
    match outcome_of(task).filter(|_| attempt == latest && is_unstarted) {
        Some(how) => format!("attempt {attempt} has no output: {how}"),
        None if attempt > latest => {
            format!("task {id} has no attempt {attempt}; its latest is attempt {latest}")
        }
        None => format!(
            "attempt {attempt} of task {id} has no output here: it ran on another host, with another --state-dir or \
             without a guardian, or its output was deleted; run `leasehold show {id}` for its host and last output"
        ),
    }
}
