//! A report as CommonMark. Text of tasks cannot become a link, an image, HTML or a block of its own.

use super::batch::BatchSection;
use super::{MergedBranch, Report, ReportedTask};
use crate::domain::harmless::harmless;
use crate::domain::markdown::prose;
use crate::domain::work::state::WorkState;

impl Report {
    /// Renders the report as Markdown. Answers are quoted as text.
    pub fn to_markdown(&self) -> String {
        let items = |tasks: &[ReportedTask]| tasks.iter().map(task_item).collect::<Vec<_>>();
        let more = |count: usize| (count > 0).then(|| format!("and {count} more"));
        let mut attention = items(&self.attention);
        attention
            .extend(self.notices().iter().map(|notice| item(&notice.label, &inline(&notice.text))));
        let running = self.running.iter().map(|task| item(&task.label, &inline(&task.in_words())));
        let waiting =
            self.waiting.iter().map(|tasks| item(&tasks.label, &inline(&tasks.in_words())));
        let with_batches = |section, others: Vec<String>| {
            let batches =
                self.batches_in(section).map(|batch| item(&batch.name, &inline(&batch.in_words())));
            batches.chain(others).collect::<Vec<_>>()
        };
        let some_items =
            |tasks: Vec<&ReportedTask>| tasks.into_iter().map(task_item).collect::<Vec<_>>();
        let branch_item = |branch: &MergedBranch| {
            let results = self.contents_of(branch).into_iter().map(|(held, task)| {
                task.map_or_else(|| item(&held.name, &inline(&held.in_words())), task_item)
            });
            let results: String = results.collect();
            format!("- {}: {}\n{results}", code(&branch.command()), inline(&branch.in_words()))
        };
        let branches = |heading| {
            let own = self.merged_branches.iter().filter(|branch| branch.heading() == heading);
            (heading, own.map(branch_item).collect(), None)
        };
        let mut sections = vec![
            ("Needs you", attention, self.omitted_attention()),
            branches("Not ready"),
            branches("Ready"),
        ];
        for group in self.result_groups() {
            let mut items = some_items(group.tasks);
            if group.state == WorkState::Done {
                items = with_batches(BatchSection::Done, items);
            }
            sections.push((group.title, items, more(group.omitted)));
        }
        sections.push((
            "Cancelled",
            with_batches(BatchSection::Cancelled, some_items(self.cancelled_work())),
            more(self.omitted_cancelled()),
        ));
        let unfinished = some_items(self.unfinished_results());
        let unfinished = unfinished.into_iter().chain(running).chain(waiting).collect();
        sections.push((
            "Not finished",
            with_batches(BatchSection::Unfinished, unfinished),
            more(self.omitted_unfinished()),
        ));
        let mut text = format!("# {}\n", self.headline);
        for (title, items, footer) in
            sections.into_iter().filter(|(_, items, footer)| !items.is_empty() || footer.is_some())
        {
            text += &format!("\n## {title}\n\n{}", items.concat());
            text.extend(footer.map(|footer| format!("- … {footer}\n")));
        }
        text.extend(self.footnotes().iter().map(|note| format!("\n{note}\n")));
        text
    }
}

fn item(label: &str, markdown: &str) -> String {
    format!("- **{}**: {markdown}\n", escaped(&harmless(label.trim())))
}

fn task_item(task: &ReportedTask) -> String {
    let facts = task.facts().into_iter().filter(|fact| !fact.is_empty());
    let mut parts: Vec<String> = task
        .title
        .clone()
        .into_iter()
        .chain(task.problem())
        .chain(facts)
        .chain(task.followers_in_words())
        .map(|part| inline(&part))
        .collect();
    parts.extend(task.worktree.as_ref().map(|tree| match tree.branch_in_words() {
        Some(branch) => format!("{} {}", code(branch), tree.change_in_words()),
        None => tree.change_in_words(),
    }));
    parts.extend(task.unnamed_command().map(code));
    let mut lines = Vec::new();
    if let output @ [_, ..] = task.further_output() {
        let fence = backticks(&output.join("\n"), 3);
        lines.push(fence.clone());
        lines.extend(output.iter().map(|line| harmless(&line.replace('\t', "  "))));
        lines.push(fence);
    }
    lines.extend(task.old_failure().map(|line| format!("- old tests: {}", code(line))));
    let answer = prose(task.answer.as_deref().unwrap_or_default());
    let answer: Vec<&str> = answer.lines().map(str::trim).collect();
    for (index, line) in answer.iter().enumerate() {
        // Without a hard break, the lines of a list would run together.
        let is_broken =
            !line.is_empty() && answer.get(index + 1).is_some_and(|next| !next.is_empty());
        lines.push(format!("> {}{}", quoted_line(line), if is_broken { "\\" } else { "" }));
    }
    for (command, condition) in task.advice() {
        let condition = condition.map(|words| format!(" {words}")).unwrap_or_default();
        lines.push(format!("- {}{condition}", code(&command)));
    }
    let details: String = lines.iter().map(|line| format!("  {}\n", line.trim_end())).collect();
    item(&task.label, &parts.join(" · ")) + &details
}

/// Escapes what would start a block.
fn quoted_line(line: &str) -> String {
    let line = inline(line);
    let (digits, rest) = line.split_at(line.bytes().take_while(u8::is_ascii_digit).count());
    let markers: &[char] = if digits.is_empty() { &['-', '+', '=', '#', ':'] } else { &['.', ')'] };
    if rest.starts_with(markers) { format!("{digits}\\{rest}") } else { line }
}

/// Escapes a line, but keeps its simple code spans.
fn inline(text: &str) -> String {
    let text = harmless(&text.replace('\t', " "));
    let parts: Vec<&str> = text.split('`').collect();
    if parts.len().is_multiple_of(2) || text.contains("``") {
        return escaped(&text);
    }
    let part = |(index, part): (usize, &&str)| {
        if index.is_multiple_of(2) { escaped(part) } else { format!("`{part}`") }
    };
    parts.iter().enumerate().map(part).collect()
}

fn escaped(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        if "\\`*_[]<>&|~".contains(c) {
            escaped.push('\\');
        }
        escaped.push(c);
    }
    escaped
}

fn code(text: &str) -> String {
    let (text, ticks) = (harmless(text), backticks(text, 1));
    let space = if text.contains('`') { " " } else { "" };
    format!("{ticks}{space}{text}{space}{ticks}")
}

/// A run of backticks that is longer than any in the text.
fn backticks(text: &str, minimum: usize) -> String {
    let longest = text.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    "`".repeat(minimum.max(longest + 1))
}
