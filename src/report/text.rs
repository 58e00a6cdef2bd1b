//! A report as plain text for a terminal or a message.

use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

use super::batch::BatchSection;
use super::merged::HeldResult;
use super::tone::Tone;
use super::work::mark_of;
use super::{NoticeSubject, Report, ReportedBatch, ReportedTask};
use crate::domain::harmless::{cut, harmless, one_line};
use crate::domain::markdown::prose;
use crate::domain::work::state::WorkState;

const GAP: &str = "  ";
/// A longer label gets a line of its own.
const MAX_LABEL: usize = 20;
/// Below this width, every label does.
const NARROW: usize = 60;
const MIN_WIDTH: usize = 20;
const ANSWER_LINES: usize = 2;
const OUTPUT_LINES: usize = 4;

/// The layout of [`Report::to_text`]. The default has 100 columns and no colours.
#[derive(Debug, Clone, Copy)]
pub struct TextStyle {
    width: usize,
    paint: fn(&str, Tone) -> String,
}

impl Default for TextStyle {
    fn default() -> TextStyle {
        TextStyle { width: 100, paint: |text, _| text.to_owned() }
    }
}

impl TextStyle {
    /// Sets the number of columns. Only a path, a branch or a command to type can be wider, since those are never split.
    #[must_use]
    pub fn width(self, columns: usize) -> TextStyle {
        TextStyle { width: columns.max(MIN_WIDTH), ..self }
    }

    /// Sets the function that colours a piece of text.
    #[must_use]
    pub fn paint(self, paint: fn(&str, Tone) -> String) -> TextStyle {
        TextStyle { paint, ..self }
    }
}

/// One item of a section. Its texts are escaped.
struct Row {
    mark: (&'static str, Tone),
    label: String,
    /// The first line, if it is not empty.
    title: String,
    /// Whether the title and the text share a line if they fit.
    is_brief: bool,
    /// The duration and the cost are columns of their own if there is no problem to describe.
    cells: [String; 2],
    /// Whether the text also takes those columns.
    is_wide: bool,
    text: String,
    branch: String,
    change: String,
    details: Vec<Detail>,
}

enum Detail {
    Command(String),
    /// A command to type, which is never cut.
    Advice(String),
    Output(String),
    Answer(String),
    /// A line that is wrapped, and never cut.
    Whole(String),
}

impl Row {
    fn new(mark: (&'static str, Tone), label: &str, text: &str) -> Row {
        Row {
            mark,
            label: harmless(label),
            title: String::new(),
            cells: Default::default(),
            is_brief: false,
            is_wide: false,
            text: one_line(text),
            branch: String::new(),
            change: String::new(),
            details: Vec::new(),
        }
    }

    fn of_batch(batch: &ReportedBatch, section: BatchSection) -> Row {
        let mark = match section {
            BatchSection::Attention if batch.has_open_failure => ("✗", Tone::Bad),
            BatchSection::Done
                if !batch.has_open_failure && batch.completed + batch.failed == batch.total =>
            {
                ("✓", Tone::Good)
            }
            BatchSection::Attention | BatchSection::Done => ("!", Tone::Warning),
            BatchSection::Cancelled => ("–", Tone::Faint),
            BatchSection::Unfinished if batch.counts.running > 0 => ("●", Tone::Active),
            BatchSection::Unfinished => ("○", Tone::Warning),
        };
        let details =
            batch.failures_in_words().map(|line| Detail::Output(one_line(&line))).collect();
        Row { details, ..Row::new(mark, &batch.name, &batch.in_words()) }
    }

    fn of(task: &ReportedTask) -> Row {
        let mark = task.work.mark();
        let mut row = match (task.problem(), task.facts()) {
            (None, [duration, cost, notes]) => {
                Row { cells: [duration, cost], ..Row::new(mark, &task.label, &notes) }
            }
            (Some(problem), facts) => {
                let facts: Vec<String> =
                    facts.into_iter().filter(|fact| !fact.is_empty()).collect();
                let facts = if facts.is_empty() {
                    String::new()
                } else {
                    format!(" ({})", facts.join(", "))
                };
                Row::new(mark, &task.label, &(problem + &facts))
            }
        };
        row.title = one_line(task.title.as_deref().unwrap_or_default());
        if let Some(tree) = &task.worktree {
            row.branch = harmless(tree.branch_in_words().unwrap_or_default());
            row.change = tree.change_in_words();
            if row.branch.is_empty() {
                std::mem::swap(&mut row.branch, &mut row.change);
            }
        }
        let output = task.further_output();
        let output = &output[output.len().saturating_sub(OUTPUT_LINES)..];
        row.details
            .extend(task.unnamed_command().map(|command| Detail::Command(one_line(command))));
        row.details
            .extend(output.iter().map(|line| Detail::Output(harmless(&line.replace('\t', GAP)))));
        row.details.extend(task.old_failure().map(|line| Detail::Output(one_line(line))));
        let answer = task.answer.as_deref().map(prose);
        if task.needs_reply() {
            let lines = answer.iter().flat_map(|answer| answer.lines());
            row.details.splice(..0, lines.map(|line| Detail::Whole(one_line(line))));
        } else {
            row.details.extend(answer.as_deref().map(|answer| Detail::Answer(one_line(answer))));
        }
        row.details.extend(task.hint().map(|hint| Detail::Whole(hint.into())));
        row.details.extend(task.followers_in_words().map(Detail::Whole));
        for (command, condition) in task.advice() {
            row.details.push(Detail::Advice(harmless(&command)));
            row.details.extend(condition.map(|words| Detail::Whole(format!("This {words}."))));
        }
        row
    }

    /// For an agent's result that is taken, or in a merged branch. Without a problem, it needs only its title and its evidence.
    fn brief(task: &ReportedTask) -> Row {
        let Some(title) = task.title.as_ref().filter(|_| task.problem().is_none()) else {
            return Row::of(task);
        };
        Row {
            title: one_line(title),
            is_brief: true,
            is_wide: true,
            details: Vec::from_iter(task.old_failure().map(|line| Detail::Output(one_line(line)))),
            ..Row::new(task.work.mark(), &task.label, &task.remarks().join(", "))
        }
    }

    /// A result of a merged branch that has its own row in another section, or none.
    fn of_held(result: &HeldResult) -> Row {
        let mark = result.state.map_or(("–", Tone::Faint), mark_of);
        Row { is_wide: true, ..Row::new(mark, &result.name, &result.in_words()) }
    }
}

impl Report {
    /// Renders the report as text, with shortened answers. Control characters of tasks are escaped.
    pub fn to_text(&self, style: &TextStyle) -> String {
        let rows = |tasks: &[ReportedTask]| tasks.iter().map(Row::of).collect::<Vec<_>>();
        let more = |count: usize, option: &str| {
            (count > 0).then(|| format!("… and {count} more: see `leasehold list {option}`"))
        };
        let with_batches = |section, others: Vec<Row>| {
            let batches = self.batches_in(section).map(|batch| Row::of_batch(batch, section));
            batches.chain(others).collect::<Vec<_>>()
        };
        let (questions, others) =
            self.attention.split_at(self.attention.partition_point(ReportedTask::needs_reply));
        let mut attention = rows(questions);
        attention.extend(with_batches(BatchSection::Attention, rows(others)));
        attention.extend(
            self.notices()
                .iter()
                .filter(|notice| !matches!(notice.subject, NoticeSubject::Batch(_)))
                .map(|notice| Row::new(("!", Tone::Warning), &notice.label, &notice.text)),
        );
        let running = self
            .running
            .iter()
            .map(|task| Row::new(("●", Tone::Active), &task.label, &task.in_words()));
        let waiting = self
            .waiting
            .iter()
            .map(|tasks| Row::new(("○", Tone::Warning), &tasks.label, &tasks.in_words()));
        let some_rows =
            |tasks: Vec<&ReportedTask>| tasks.into_iter().map(Row::of).collect::<Vec<_>>();
        let omitted = self.omitted_attention();
        let omitted = omitted.map(|words| format!("… {words}: see `leasehold list`"));
        let mut sections = vec![("NEEDS YOU".to_owned(), attention, omitted)];
        for branch in &self.merged_branches {
            let mark = if branch.is_sound() { ("✓", Tone::Good) } else { ("!", Tone::Warning) };
            let together = Row { is_wide: true, ..Row::new(mark, "together", &branch.in_words()) };
            let results = self.contents_of(branch).into_iter();
            let rows =
                results.map(|(held, task)| task.map_or_else(|| Row::of_held(held), Row::brief));
            let title =
                format!("{}  {}", branch.heading().to_uppercase(), harmless(&branch.command()));
            sections.push((title, [together].into_iter().chain(rows).collect(), None));
        }
        for group in self.result_groups() {
            let row = if group.state == WorkState::Taken { Row::brief } else { Row::of };
            let mut rows = Vec::from_iter(group.tasks.into_iter().map(row));
            if group.state == WorkState::Done {
                rows = with_batches(BatchSection::Done, rows);
            }
            let footer = more(group.omitted, "--status completed");
            sections.push((group.title.to_uppercase(), rows, footer));
        }
        sections.push((
            "CANCELLED".into(),
            with_batches(BatchSection::Cancelled, some_rows(self.cancelled_work())),
            more(self.omitted_cancelled(), "--status cancelled"),
        ));
        let unfinished = some_rows(self.unfinished_results());
        let unfinished = unfinished.into_iter().chain(running).chain(waiting).collect();
        sections.push((
            "NOT FINISHED".into(),
            with_batches(BatchSection::Unfinished, unfinished),
            more(self.omitted_unfinished(), "--group waiting"),
        ));
        let labels = sections.iter().flat_map(|(_, rows, _)| rows).map(|row| row.label.width());
        let label = labels.filter(|width| *width <= MAX_LABEL && style.width >= NARROW).max();
        let layout = Layout { style, indent: 2 + label.map_or(0, |width| width + GAP.len()) };
        let mut lines = layout.paragraph(&self.headline, Tone::Strong);
        for (title, rows, footer) in
            sections.iter().filter(|(_, rows, footer)| !rows.is_empty() || footer.is_some())
        {
            lines.extend([String::new(), (style.paint)(title, Tone::Faint)]);
            lines.extend(layout.rows(rows));
            lines.extend(footer.iter().flat_map(|footer| layout.paragraph(footer, Tone::Faint)));
        }
        for note in self.footnotes() {
            lines.push(String::new());
            lines.extend(layout.paragraph(&note, Tone::Faint));
        }
        lines.iter().map(|line| format!("{}\n", line.trim_end())).collect()
    }
}

struct Layout<'a> {
    style: &'a TextStyle,
    /// The column after the marks and labels.
    indent: usize,
}

impl Layout<'_> {
    fn paragraph(&self, text: &str, tone: Tone) -> Vec<String> {
        wrapped(text, self.style.width).iter().map(|line| (self.style.paint)(line, tone)).collect()
    }

    fn rows(&self, rows: &[Row]) -> Vec<String> {
        let room = self.style.width - self.indent;
        let widest = |part: &dyn Fn(&Row) -> usize| rows.iter().map(part).max().unwrap_or(0);
        let cells = [0, 1].map(|index| widest(&|row| row.cells[index].width()));
        let text_of = |row: &Row| {
            let used = row.cells.iter().zip(cells).filter(|(_, width)| *width > 0 && !row.is_wide);
            used.map(|(cell, width)| padded(cell, width) + GAP).collect::<String>() + &row.text
        };
        let branch = widest(&|row| row.branch.width());
        let beside =
            room.saturating_sub(2 * GAP.len() + branch + widest(&|row| row.change.width()));
        // Branches form a column beside the texts that leave room for it, and go below the others.
        let is_beside = |row: &Row| !row.branch.is_empty() && text_of(row).width() <= beside;
        let text = widest(&|row| if is_beside(row) { text_of(row).width() } else { 0 });
        let title = widest(&|row| if row.is_brief { row.title.width() } else { 0 }).min(room / 2);
        let shares_line = |row: &Row| {
            let fits = title + GAP.len() + row.text.width() <= room;
            row.is_brief && !row.text.is_empty() && fits
        };
        let mut lines = Vec::new();
        for row in rows {
            let mut body = match text_of(row) {
                words if shares_line(row) => {
                    vec![[padded(&cut(&row.title, title), title), words].join(GAP)]
                }
                words if is_beside(row) => {
                    vec![
                        [padded(&words, text), padded(&row.branch, branch), row.change.clone()]
                            .join(GAP),
                    ]
                }
                words if words.width() <= room => vec![words],
                words => wrapped(&words, room),
            };
            if !is_beside(row) && !row.branch.is_empty() {
                body.extend(wrapped(&format!("{} {}", row.branch, row.change), room));
            }
            if !shares_line(row) {
                body.insert(0, cut(&row.title, room));
            }
            body.extend(row.details.iter().flat_map(|detail| self.detail(detail, room)));
            let mut body = body.into_iter().filter(|line| !line.trim().is_empty());
            let mark = (self.style.paint)(row.mark.0, row.mark.1);
            lines.push(match 2 + row.label.width() + GAP.len() <= self.indent {
                true => format!(
                    "{mark} {}{}",
                    padded(&row.label, self.indent - 2),
                    body.next().unwrap_or_default()
                ),
                false => format!("{mark} {}", cut(&row.label, self.style.width - 2)),
            });
            lines.extend(body.map(|line| " ".repeat(self.indent) + &line));
        }
        lines
    }

    fn detail(&self, detail: &Detail, room: usize) -> Vec<String> {
        let faint = |line: String| vec![(self.style.paint)(&cut(&line, room), Tone::Faint)];
        match detail {
            Detail::Command(command) => faint(format!("$ {command}")),
            Detail::Advice(command) => {
                vec![(self.style.paint)(&format!("$ {command}"), Tone::Faint)]
            }
            Detail::Output(line) => faint(format!("│ {line}")),
            Detail::Answer(answer) => shortened(answer, room),
            Detail::Whole(line) => wrapped(line, room),
        }
    }
}

fn padded(text: &str, width: usize) -> String {
    text.to_owned() + &" ".repeat(width.saturating_sub(text.width()))
}

/// Wraps at spaces, but not within a command of this program, which people copy.
pub fn wrapped(text: &str, width: usize) -> Vec<String> {
    let mut words: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match words.last_mut() {
            Some(last) if last.starts_with("`leasehold") && last.matches('`').count() == 1 => {
                *last += &format!(" {word}")
            }
            _ => words.push(word.to_owned()),
        }
    }
    let mut lines: Vec<String> = Vec::new();
    for word in words {
        match lines.last_mut() {
            Some(line) if line.width() + 1 + word.width() <= width => *line += &format!(" {word}"),
            _ if word.contains(['/', '`']) => lines.push(word),
            _ => {
                let mut rest = word.as_str();
                while !rest.is_empty() {
                    let (line, after) = split_line(rest, width);
                    lines.push(line.to_owned());
                    rest = after;
                }
            }
        }
    }
    lines
}

/// The first lines of a text.
fn shortened(mut text: &str, width: usize) -> Vec<String> {
    let mut lines = Vec::new();
    for _ in 1..ANSWER_LINES {
        let (line, rest) = split_line(text, width);
        lines.push(line.to_owned());
        text = rest;
    }
    lines.push(cut(text, width));
    lines
}

/// Splits off what fits into a line: at a space if there is one in its second half. Chinese and Japanese have none.
fn split_line(text: &str, width: usize) -> (&str, &str) {
    let mut used = 0;
    let is_beyond = |c: char| {
        used += c.width().unwrap_or(0);
        used > width
    };
    let Some(end) = text.find(is_beyond) else { return (text, "") };
    let space = if text[end..].starts_with(' ') { Some(end) } else { text[..end].rfind(' ') };
    let (line, rest) = text.split_at(space.filter(|at| *at > end / 2).unwrap_or(end));
    (line, rest.trim_start())
}
