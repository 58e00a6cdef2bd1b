//! The rows of the overview: one for each piece of work, or for tasks that wait for the same.

use std::collections::HashMap;

use leasehold::client::{ReportCost, WorkReason, WorkSummary};
use leasehold::internal::domain::secret::masked;
use leasehold::internal::domain::submitter::user_of;
use leasehold::internal::domain::worktree::Worktree;
use leasehold::internal::process::machine_lock::LockDir;
use leasehold::internal::{Board, BoardList, BoardRow, has_warnings};
use unicode_width::UnicodeWidthStr;

use super::batches;
use super::room::{Room, Sizes};
use crate::cli::output::text::{self, Colour, cut, paint};
use crate::view::harmless::harmless;
use crate::view::reasons::reasons;
use crate::view::tasks::{AFTER_INTERRUPTION, omitted, title_of};
use crate::view::times::now;
use crate::view::work::{in_words, note_of, shows_state};
use crate::view::worktrees::left_by;

const GAP: &str = "  ";
const DEFAULT_WIDTH: usize = 120;
/// The title and the note share at least this many columns.
const MIN_TEXT: usize = 16;

struct Line {
    mark: (&'static str, Colour),
    label: String,
    title: String,
    time: String,
    cost: String,
    note: String,
    /// Follows the note if there is room, since a part of a branch's name is of no use.
    branch: Option<String>,
    /// How many tasks or pieces of work it stands for.
    count: usize,
}

struct List {
    lines: Vec<Line>,
    /// How many there would be without a bound.
    total: usize,
    /// The word for them in the summary line, as in `3 more running`.
    state: &'static str,
    /// The command that shows all.
    command: &'static str,
}

/// The paragraphs below the heading.
pub(super) fn of(
    board: &Board,
    worktrees: &HashMap<String, Worktree>,
    locks: Option<&LockDir>,
    room: Room,
) -> String {
    let list = |list: &BoardList, line: &dyn Fn(&BoardRow) -> Line, state, command| List {
        lines: list.rows.iter().map(line).collect(),
        total: list.total,
        state,
        command,
    };
    let needs_you = list(&board.needs_you, &needing_user, "with a problem", "report");
    let running = list(&board.running, &running, "running", "list --group running");
    let interrupted =
        list(&board.interrupted, &interrupted, "interrupted", "list --group interrupted");
    let waiting = List {
        lines: waiting(&board.waiting.rows, locks),
        total: board.waiting.total,
        state: "waiting",
        command: "list --group waiting",
    };
    let ended = list(&board.ended, &|row| ended(row, worktrees), "ended", "list");
    let width = text::width().unwrap_or(DEFAULT_WIDTH);
    let bars = batches::lines(board, locks, width);

    let wanted = Sizes {
        needs_you: needs_you.height(),
        running: running.height(),
        interrupted: interrupted.height(),
        waiting: waiting.height(),
        batches: bars.len() + usize::from(board.has_more_batches),
        ended: ended.height(),
    };
    let unfinished = wanted.running + wanted.interrupted + wanted.waiting;
    let paragraphs = [wanted.needs_you, unfinished, wanted.batches, wanted.ended];
    let sizes = room.without(paragraphs.iter().filter(|size| **size > 0).count()).share(wanted);

    let paragraphs = [
        vec![(&needs_you, sizes.needs_you)],
        vec![
            (&running, sizes.running),
            (&interrupted, sizes.interrupted),
            (&waiting, sizes.waiting),
        ],
        vec![(&ended, sizes.ended)],
    ];
    let all = paragraphs.iter().flatten().flat_map(|(list, size)| list.shown(*size));
    let label = all.map(|line| line.label.width()).max().unwrap_or(0).min(width / 3);
    let [needs_you, unfinished, ended] = paragraphs.map(|lists| paragraph(&lists, label, width));
    let bars = batches::within(bars, board.has_more_batches, sizes.batches);
    let paragraphs = [needs_you, unfinished, bars, ended].into_iter();
    paragraphs
        .filter(|it| !it.is_empty())
        .map(|lines| format!("\n{}\n", lines.join("\n")))
        .collect()
}

impl Line {
    fn of(row: &BoardRow) -> Line {
        let (mark, tone) = row.work.mark();
        let submitter = row.summary.submitter.as_ref().filter(|_| row.summary.is_foreign);
        let submitter = submitter.map(|it| format!(" ({})", user_of(it))).unwrap_or_default();
        Line {
            mark: (mark, tone.into()),
            label: harmless(&format!("{}{submitter}", row.label)),
            title: harmless(&title_of(&row.turn, &row.summary)),
            time: String::new(),
            cost: String::new(),
            note: String::new(),
            branch: None,
            count: row.count,
        }
    }

    fn with_time_and_cost(row: &BoardRow) -> Line {
        Line {
            time: row.summary.usage.total_seconds.map(text::length).unwrap_or_default(),
            cost: row.summary.total_cost.and_then(brief_cost).unwrap_or_default(),
            ..Line::of(row)
        }
    }

    fn whole_note(&self) -> String {
        let branch = self.branch.as_ref();
        branch.map_or_else(|| self.note.clone(), |branch| format!("{}, {branch}", self.note))
    }

    /// The diffstat of its branch goes first, and then the branch.
    fn note_within(&self, width: usize) -> String {
        let whole = self.whole_note();
        let without_stat = whole.rsplit_once(" +").map(|(start, _)| start);
        let fitting = [Some(whole.as_str()), without_stat]
            .into_iter()
            .flatten()
            .find(|note| note.width() <= width && note.len() > self.note.len());
        cut(fitting.unwrap_or(&self.note), width)
    }
}

/// Tokens without a price are rounded, as in `34k tokens`, since an agent uses millions.
fn brief_cost(cost: ReportCost) -> Option<String> {
    match cost.input_tokens.saturating_add(cost.output_tokens) {
        _ if cost.usd.is_some() => cost.in_words(),
        tokens @ 1_000_000.. => Some(format!("{:.1}M tokens", tokens as f64 / 1e6)),
        tokens @ 1000.. => Some(format!("{}k tokens", tokens / 1000)),
        _ => cost.in_words(),
    }
}

fn needing_user(row: &BoardRow) -> Line {
    if shows_state(&row.task, &row.work) {
        Line { note: harmless(&row.work.message), ..Line::of(row) }
    } else {
        Line { note: end_of_command(row), ..Line::of(row) }
    }
}

fn running(row: &BoardRow) -> Line {
    let doing = row.doing.as_deref().unwrap_or_default();
    let note = match row.summary.host.as_ref().filter(|_| row.summary.is_remote) {
        Some(host) if doing.is_empty() => format!("on {host}"),
        Some(host) => format!("on {host}: {doing}"),
        None => doing.into(),
    };
    Line { mark: ("●", Colour::Cyan), note: harmless(&note), ..Line::with_time_and_cost(row) }
}

fn interrupted(row: &BoardRow) -> Line {
    Line { mark: ("!", Colour::Yellow), note: AFTER_INTERRUPTION.into(), ..Line::of(row) }
}

fn waiting(rows: &[BoardRow], locks: Option<&LockDir>) -> Vec<Line> {
    let found = rows.iter().map(|row| row.found.clone()).collect();
    let reasons = reasons(locks.cloned(), rows.iter().map(|row| &row.task), found);
    let mut lines: Vec<Line> = Vec::new();
    for (row, reason) in rows.iter().zip(reasons) {
        let reason = if row.task.is_merge() { Some(row.work.message.clone()) } else { reason };
        let note = harmless(&masked(&reason.unwrap_or_default()));
        // In a long queue, tasks that wait for the same are one line.
        match lines.iter_mut().find(|line| line.count > 1 && line.note == note) {
            Some(line) => line.count += row.count,
            None => lines.push(Line { mark: ("○", Colour::Yellow), note, ..Line::of(row) }),
        }
    }
    for line in &mut lines {
        if let Some(others) = omitted(line.count, 1) {
            line.note = format!("and {others} more: {}", line.note);
        }
    }
    lines
}

fn ended(row: &BoardRow, worktrees: &HashMap<String, Worktree>) -> Line {
    let tree = worktrees.get(&row.task.id).filter(|_| !row.work.is_in_merged_branch);
    let note = if shows_state(&row.task, &row.work) {
        harmless(&state_in_brief(&row.work))
    } else {
        end_of_command(row)
    };
    Line {
        note,
        branch: tree.and_then(|tree| left_by(&row.task, tree)).map(|left| harmless(&left)),
        ..Line::with_time_and_cost(row)
    }
}

/// Results are usually in the merged branch, so their evidence says more than their place.
fn state_in_brief(work: &WorkSummary) -> String {
    if work.reason != WorkReason::InMergedBranch || has_warnings(work) {
        return in_words(work);
    }
    match work.evidence.as_ref().and_then(|evidence| evidence.in_words()) {
        Some(evidence) => format!("{}: {evidence}", work.state),
        None => work.state.to_string(),
    }
}

/// Such as `exit code 2, 5 min ago`.
fn end_of_command(row: &BoardRow) -> String {
    let ended_at = row.task.ended_at.or(row.task.updated_at).unwrap_or_else(now);
    let ago = format!("{} ago", text::length(now() - ended_at));
    match note_of(&row.task, &row.work, row.summary.is_retried) {
        Some(outcome) => harmless(&format!("{outcome}, {ago}")),
        None => ago,
    }
}

impl List {
    /// With the line that sums up the rest.
    fn height(&self) -> usize {
        let listed: usize = self.lines.iter().map(|line| line.count).sum();
        self.lines.len() + usize::from(listed < self.total)
    }

    /// The rows that fit into this many lines.
    fn shown(&self, size: usize) -> &[Line] {
        if size >= self.height() { &self.lines } else { &self.lines[..size.saturating_sub(1)] }
    }

    fn rest(&self, shown: &[Line]) -> Option<String> {
        let count = omitted(self.total, shown.iter().map(|line| line.count).sum())?;
        let List { state, command, .. } = self;
        Some(if shown.is_empty() {
            format!("… {count} {state}: see `leasehold {command}`")
        } else {
            format!("… and {count} more {state}: see `leasehold {command}`")
        })
    }
}

/// Aligns the lists, each with its number of lines. `label` and `width` are those of the first column and of the screen.
fn paragraph(lists: &[(&List, usize)], label: usize, width: usize) -> Vec<String> {
    let all = || lists.iter().flat_map(|(list, size)| list.shown(*size));
    let widest = |part: fn(&Line) -> usize| all().map(part).max().unwrap_or(0);
    let time = widest(|line| line.time.width());
    let cost = widest(|line| line.cost.width());
    let fixed = [2 + label, time, cost].into_iter().filter(|width| *width > 0);
    let fixed: usize = fixed.map(|width| width + GAP.len()).sum();
    // The note gets three fifths of the rest, or more if the titles are short.
    let rest = width.saturating_sub(fixed + GAP.len()).max(MIN_TEXT);
    let title = widest(|line| line.title.width());
    let note = widest(|line| line.whole_note().width());
    let note = note.min((rest * 3 / 5).max(rest.saturating_sub(title)));
    let title = title.min(rest - note);

    let mut lines = Vec::new();
    for (list, size) in lists {
        let shown = list.shown(*size);
        for line in shown {
            let mut cells = vec![padded(&line.label, label), padded(&line.title, title)];
            cells.extend((time > 0).then(|| format!("{:>time$}", line.time)));
            cells.extend((cost > 0).then(|| format!("{:>cost$}", line.cost)));
            cells.push(line.note_within(note));
            let (mark, colour) = line.mark;
            lines.push(format!("{} {}", paint(mark, colour), cells.join(GAP).trim_end()));
        }
        lines.extend(list.rest(shown).map(|rest| paint(&rest, Colour::Dim)));
    }
    lines
}

fn padded(text: &str, width: usize) -> String {
    let cut = cut(text, width);
    let missing = width.saturating_sub(cut.width());
    cut + &" ".repeat(missing)
}
