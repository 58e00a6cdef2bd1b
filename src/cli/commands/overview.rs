//! `leasehold` alone: running, waiting and recently ended tasks.

mod batches;
mod json;
mod live;

use std::collections::HashMap;

use jiff::tz::TimeZone;
use leasehold::client::{BatchOverview, Overview as Seen, TaskGroup};
use leasehold::clock::{Clock, SystemClock};
use leasehold::domain::build::Build;
use leasehold::domain::missed::{MissedCause, MissedRuns};
use leasehold::domain::pause::{Pause, Scope};
use leasehold::domain::secret::masked;
use leasehold::domain::words::plural;
use leasehold::domain::worktree::Worktree;
use leasehold::internal::abridged;
use leasehold::process::slot::Slot;
use leasehold::store::Run;
use leasehold::{Error, Queue};
use unicode_width::UnicodeWidthStr;

use crate::cli::args::locks::LockOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::output::failure::Failure;
use crate::cli::output::out;
use crate::cli::output::text::{self, Colour, paint};
use crate::view::harmless::harmless;
use crate::view::outputs::last_lines;
use crate::view::reasons::reasons;
use crate::view::tasks::{Labels, number, omitted, omitted_ended, omitted_waiting, purpose_of};
use crate::view::work::{note_of, shows_state};
use crate::view::worktrees::{left_by, worktrees_of};

/// How many running and ended tasks are shown.
const MOST_RUNNING: usize = 20;
const MOST_ENDED: u32 = 5;
const MAX_MISSED: usize = 5;
/// The columns before the last one, which takes the rest of the line.
const NAME: usize = 16;
const TIME: usize = 6;
const GAP: &str = "  ";

/// Show running, waiting and recently ended tasks
///
/// `leasehold` without a subcommand does the same.
#[derive(Debug, Default, clap::Args)]
pub(crate) struct Overview {
    #[command(flatten)]
    form: Form,
    #[command(flatten)]
    locks: LockOption,
    #[command(flatten)]
    state: StateOption,
}

#[derive(Debug, Clone, Copy, Default, clap::Args)]
pub(crate) struct Form {
    /// Keep the overview live, until q or Ctrl-C
    ///
    /// A pipe or a file gets it again whenever it has changed. It survives outages of the store.
    #[arg(long, short)]
    watch: bool,
    /// Print the overview as a JSON object; with --watch, one line for each change
    ///
    /// It has counts, batches, running, interrupted, waiting and ended. Times are in Unix seconds.
    #[arg(long)]
    json: bool,
}

impl Form {
    pub(crate) fn refuse_before_verb(self) -> Result<(), Failure> {
        let problem = match self {
            Form { watch: true, .. } => {
                "--watch takes no subcommand: use `leasehold --watch`, or `leasehold log -f TASK`"
            }
            Form { json: true, .. } => {
                "--json precedes the subcommand: put it after the subcommand"
            }
            _ => return Ok(()),
        };
        Err(Failure::WrongWord(problem.into()))
    }
}

/// Lines under a heading.
struct Section {
    title: &'static str,
    /// The heading of the times.
    time: &'static str,
    /// The heading of the notes.
    note: &'static str,
    lines: Vec<Line>,
    /// Lines that span all columns.
    footer: String,
}

/// One line: mark, id, name, command, time, and a note.
struct Line {
    mark: (&'static str, Colour),
    id: String,
    name: String,
    command: String,
    time: String,
    note: String,
    /// The branch, which follows the note if there is room.
    change: Option<String>,
}

impl Overview {
    pub(crate) fn in_form(form: Form) -> Overview {
        Overview { form, ..Overview::default() }
    }

    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        if self.form.watch {
            return live::watch(self, store).await;
        }
        out::print(&match self.open(store)? {
            Some(queue) => self.render(&queue).await?,
            None => self.without_store(store)?,
        })
    }

    fn open(&self, store: &StoreOption) -> Result<Option<Queue>, Failure> {
        store.read_if_there(Default::default(), self.locks.if_usable(&self.state))
    }

    fn without_store(&self, store: &StoreOption) -> Result<String, Failure> {
        if self.form.json {
            return Ok(json::empty());
        }
        let store = store.address()?.0;
        Ok(format!(
            "no tasks yet in {store}\n\n  leasehold add -- CMD   queue a command\n  leasehold start        run tasks in the background\n  leasehold --help       everything else\n"
        ))
    }

    async fn render(&self, queue: &Queue) -> Result<String, Error> {
        // Only JSON has whole commands.
        let queue = &if self.form.json { queue.clone() } else { abridged(queue) };
        let whole = queue.overview_with_batches(MOST_ENDED).await?;
        if self.form.json {
            return json::of(queue, &whole, self.locks.if_usable(&self.state)).await;
        }
        let seen = &whole.tasks;
        let waiting = seen.waiting.iter().map(|waiting| &waiting.first);
        let shown = seen.running.iter().take(MOST_RUNNING).chain(waiting).chain(&seen.ended);
        let shown = shown.chain(seen.interrupted.iter().take(MOST_RUNNING));
        let labels = Labels::of(queue, shown).await?;
        let worktrees = worktrees_of(queue, &seen.ended).await?;
        let sections = [
            self.running(queue, seen, &labels).await?,
            interrupted(seen, &labels),
            self.waiting(seen, &labels),
            ended(seen, &labels, &worktrees),
        ];
        let layout = Layout::of(&sections);
        let mut text = summary(&whole);
        text += &batches::section(&whole, self.locks.if_usable(&self.state).as_ref());
        text.extend(sections.iter().map(|section| layout.section(section)));
        let missed = queue.missed_runs(SystemClock.now() - TaskGroup::WINDOW).await?;
        text += &missed_runs(&missed);
        let overdue = missed.iter().filter(|runs| runs.cause == MissedCause::Overdue).count();
        if seen.workers.is_empty()
            && whole.waiting_count + whole.running_count + seen.interrupted.len() + overdue > 0
        {
            text += "\nNo worker is running: start one with `leasehold start`\n";
        }
        text += &paused_hosts(queue).await?;
        text += &older_workers(queue, seen).await?;
        let quotas = queue.quotas().await?;
        for (limit, _) in queue.limits().await? {
            let is_held =
                quotas.iter().any(|quota| quota.name == limit.name && quota.hold().is_some());
            // This wait is long, and the column of reasons is too narrow for the advice.
            if let Some(reason) = limit
                .reason
                .as_ref()
                .filter(|_| (is_held || limit.is_closed_for_good()) && whole.waiting_count > 0)
            {
                text += &format!("\nThe limit {} is closed: {}\n", limit.name, harmless(reason));
            }
        }
        Ok(text)
    }

    async fn running(&self, queue: &Queue, seen: &Seen, labels: &Labels) -> Result<Section, Error> {
        let slots = match self.state.directory() {
            Ok(directory) if queue.is_complete() => {
                Slot::paths(&directory, &queue.store_id().await?).unwrap_or_default()
            }
            _ => Vec::new(),
        };
        let last = last_lines(queue, &slots, seen.running.iter().take(MOST_RUNNING)).await;
        let line = |task: &Run| Line {
            mark: ("●", Colour::Cyan),
            time: labels.duration(task).map(text::length).unwrap_or_default(),
            note: last.get(&task.id).map(|line| harmless(line)).unwrap_or_default(),
            ..Line::of(task, labels)
        };
        let lines: Vec<Line> = seen.running.iter().take(MOST_RUNNING).map(line).collect();
        let footer = more(TaskGroup::Running, omitted(seen.running.len(), MOST_RUNNING));
        Ok(Section { title: "RUNNING", time: "FOR", note: "LAST LINE", lines, footer })
    }

    fn waiting(&self, seen: &Seen, labels: &Labels) -> Section {
        let (tasks, found): (Vec<&Run>, Vec<_>) =
            seen.waiting.iter().map(|waiting| (&waiting.first, waiting.found.clone())).unzip();
        let reasons = reasons(self.locks.if_usable(&self.state), tasks, found);
        let mut groups: Vec<(usize, &Run, &str)> = Vec::new();
        for (waiting, reason) in seen.waiting.iter().zip(&reasons) {
            let reason = reason.as_deref().unwrap_or_default();
            // Tasks that wait for the same are one line, if there are many.
            match groups.iter_mut().find(|(count, _, of)| *count > 1 && *of == reason) {
                Some((count, ..)) => *count += waiting.count,
                None => groups.push((waiting.count, &waiting.first, reason)),
            }
        }
        let line = |(count, first, reason): (usize, &Run, &str)| Line {
            mark: ("○", Colour::Yellow),
            time: match count {
                1 => String::new(),
                count => format!("and {} more", omitted(count, 1).unwrap_or_default()),
            },
            note: harmless(&masked(reason)),
            ..Line::of(first, labels)
        };
        let lines = groups.into_iter().map(line).collect();
        let footer = more(TaskGroup::Waiting, omitted_waiting(seen));
        Section { title: "WAITING", time: "", note: "WHY", lines, footer }
    }
}

/// The line that points to the tasks that a section leaves out.
fn more(group: TaskGroup, count: Option<String>) -> String {
    let line = |count| match group {
        TaskGroup::Failed => {
            format!("  {count} of them failed: see `leasehold list --group failed`\n")
        }
        _ => format!("… and {count} more: see `leasehold list --group {group}`\n"),
    };
    count.map(line).unwrap_or_default()
}

fn missed_runs(missed: &[MissedRuns]) -> String {
    if missed.is_empty() {
        return String::new();
    }
    let mut text = format!("\n{}\n", paint("SCHEDULES", Colour::Dim));
    for runs in missed.iter().take(MAX_MISSED) {
        let line = harmless(&format!(
            "{} {}",
            runs.schedule,
            runs.in_words(SystemClock.now(), &TimeZone::system())
        ));
        let width = text::width().map_or(usize::MAX, |width| width.saturating_sub(2));
        text += &format!("{} {}\n", paint("!", Colour::Yellow), text::cut(&line, width));
    }
    let more = omitted(missed.len(), MAX_MISSED);
    text.extend(
        more.map(|count| format!("… and {count} more: see `leasehold report --since 24h`\n")),
    );
    text
}

fn interrupted(seen: &Seen, labels: &Labels) -> Section {
    let line = |task: &Run| Line { mark: ("!", Colour::Yellow), ..Line::of(task, labels) };
    let lines = seen.interrupted.iter().take(MOST_RUNNING).map(line).collect();
    // The column of notes would cut the explanation, which is the same for all.
    let footer = more(TaskGroup::Interrupted, omitted(seen.interrupted.len(), MOST_RUNNING))
        + "  No process is left; waiting for a worker\n";
    Section { title: "INTERRUPTED", time: "", note: "", lines, footer }
}

fn ended(seen: &Seen, labels: &Labels, worktrees: &HashMap<String, Worktree>) -> Section {
    let now = SystemClock.now();
    let line = |task: &Run| {
        let ended_at = task.ended_at.or(task.updated_at).unwrap_or(now);
        let ago = format!("{} ago", text::length(now - ended_at));
        let work = labels.work(task);
        let note = note_of(task, &work, labels.summary(task).is_retried);
        let state = shows_state(task, &work).then(|| work.state.to_string());
        let how = state.into_iter().chain(note).reduce(|state, note| format!("{state}: {note}"));
        let (mark, tone) = work.mark();
        Line {
            mark: (mark, Colour::from(tone)),
            time: labels.duration(task).map(text::length).unwrap_or_default(),
            note: harmless(&how.map_or_else(|| ago.clone(), |how| format!("{how}, {ago}"))),
            change: worktrees
                .get(&task.id)
                .and_then(|tree| left_by(task, tree))
                .map(|left| harmless(&left)),
            ..Line::of(task, labels)
        }
    };
    let lines = seen.ended.iter().map(line).collect();
    let footer = omitted_ended(seen, labels).map(|(group, count)| more(group, count)).concat();
    Section { title: "ENDED", time: "TOOK", note: "", lines, footer }
}

impl Line {
    fn whole_note(&self) -> String {
        self.change
            .as_ref()
            .map_or_else(|| self.note.clone(), |change| format!("{}, {change}", self.note))
    }

    /// A branch that is cut off would be of no use, so its diffstat goes first, and then all of it.
    fn note_within(&self, width: usize) -> String {
        let whole = self.whole_note();
        let without_stat =
            whole.rsplit_once(" +").filter(|_| self.change.is_some()).map(|(start, _)| start);
        let fitting = [Some(whole.as_str()), without_stat]
            .into_iter()
            .flatten()
            .find(|note| note.width() <= width && note.len() > self.note.len());
        text::cut(fitting.unwrap_or(&self.note), width)
    }

    fn of(task: &Run, labels: &Labels) -> Line {
        Line {
            mark: ("", Colour::Dim),
            id: labels.id(task),
            name: harmless(&labels.name_with_submitter(task)),
            command: harmless(&purpose_of(task, &labels.summary(task))),
            time: String::new(),
            note: String::new(),
            change: None,
        }
    }
}

/// `3 running · 214 waiting · 61 ended in 24 h · 2 workers`.
fn summary(whole: &BatchOverview) -> String {
    let seen = &whole.tasks;
    let workers = plural(seen.workers.len(), "worker");
    let problems = [
        (whole.plain_failed_count, "failed"),
        (whole.needs_you_count, if whole.needs_you_count == 1 { "needs you" } else { "need you" }),
    ];
    let problems = problems.into_iter().filter(|(count, _)| *count > 0);
    let failed: String =
        problems.map(|(count, what)| format!(", {} {what}", number(count))).collect();
    let interrupted = match seen.interrupted.len() {
        0 => String::new(),
        count => format!(" · {} interrupted", number(count)),
    };
    let counts = [
        format!("{} running{interrupted}", number(whole.running_count)),
        format!("{} waiting", number(whole.waiting_count)),
        format!("{} ended in 24 h{failed}", number(whole.ended_count)),
        workers,
    ];
    paint(&counts.join(" · "), Colour::Bold) + "\n"
}

/// The widths that all sections share.
struct Layout {
    id: usize,
    name: usize,
    command: usize,
    time: usize,
    note: usize,
}

impl Layout {
    fn of(sections: &[Section]) -> Layout {
        let lines = || sections.iter().flat_map(|section| &section.lines);
        let widest =
            |part: fn(&Line) -> &String| lines().map(|line| part(line).width()).max().unwrap_or(0);
        let (id, name) = (widest(|line| &line.id), widest(|line| &line.name).min(NAME));
        let time = widest(|line| &line.time).max(TIME);
        let columns = [2 + id, name, time].into_iter().filter(|width| *width > 0);
        let fixed: usize = columns.map(|width| width + GAP.len()).sum();
        // The note gets three fifths of the rest, or more if the commands are short.
        let rest = text::width().unwrap_or(120).saturating_sub(fixed + GAP.len()).max(16);
        let command = widest(|line| &line.command);
        let note = lines().map(|line| line.whole_note().width()).max().unwrap_or(0);
        let note = note.min((rest * 3 / 5).max(rest.saturating_sub(command)));
        Layout { id, name, command: command.min(rest - note), time, note }
    }

    fn section(&self, section: &Section) -> String {
        if section.lines.is_empty() {
            return String::new();
        }
        let name = if self.name > 0 { self.name + GAP.len() } else { 0 };
        let title = padded(section.title, 2 + self.id + GAP.len() + name + self.command);
        let heading = [title, padded(section.time, self.time), section.note.into()].join(GAP);
        let mut text = format!("\n{}\n", paint(heading.trim_end(), Colour::Dim));
        for line in &section.lines {
            let columns = [
                padded(&line.id, self.id),
                padded(&line.name, self.name),
                padded(&line.command, self.command),
                padded(&line.time, self.time),
                line.note_within(self.note),
            ];
            let columns: Vec<String> = columns
                .into_iter()
                .enumerate()
                .filter(|(at, _)| *at != 1 || name > 0)
                .map(|(_, column)| column)
                .collect();
            let (mark, colour) = line.mark;
            text += &format!("{} {}\n", paint(mark, colour), columns.join(GAP).trim_end());
        }
        text + &section.footer
    }
}

fn padded(text: &str, width: usize) -> String {
    let cut = text::cut(text, width);
    let missing = width.saturating_sub(cut.width());
    cut + &" ".repeat(missing)
}

/// Nothing else shows such a pause while other hosts take the tasks, so it would be forgotten.
async fn paused_hosts(queue: &Queue) -> Result<String, Error> {
    let note = |pause: Pause| {
        if let Some(words) = pause.of_todo_in_words() {
            return Some(format!("\nWarning: {}\n", harmless(&words)));
        }
        let Pause { scope, by, reason, .. } = pause;
        let Scope::Host(name) = scope else { return None };
        let reason = reason.map_or(String::new(), |reason| format!(" ({reason})"));
        let line = format!(
            "Host {name} is paused by {}{reason}: run `leasehold resume --host {name}`",
            by.id
        );
        Some(format!("\n{}\n", harmless(&line)))
    };
    Ok(queue.pauses().await?.into_iter().filter_map(note).collect())
}

/// A note about the live workers that are older than this program, if there are any.
async fn older_workers(queue: &Queue, seen: &Seen) -> Result<String, Error> {
    if seen.workers.is_empty() {
        return Ok(String::new());
    }
    let (builds, own) = (queue.worker_builds().await?, Build::current());
    let older: Vec<String> = seen
        .workers
        .iter()
        .filter_map(|worker| {
            let build = builds.get(&worker.id).filter(|build| build.is_older_than(&own))?;
            let host = worker.host.as_ref().unwrap_or(&worker.id);
            Some(harmless(&format!("{} on {host}", build.version)))
        })
        .collect();
    let (subject, which) = match &older[..] {
        [] => return Ok(String::new()),
        [one] => ("A worker is".into(), one.as_str()),
        many => (format!("{} workers are", many.len()), "see `leasehold workers`"),
    };
    Ok(format!(
        "\n{subject} older than this program: {which}\nTasks with newer options will wait. To upgrade, run `leasehold restart` there.\n"
    ))
}
