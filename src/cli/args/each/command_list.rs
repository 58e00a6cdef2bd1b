//! Reads the list of commands of `add --from`.

use std::collections::BTreeMap;

use leasehold::internal::Sort;
use leasehold::internal::domain::decode::is_fence;
use leasehold::internal::domain::habits::{ScriptLine, pasted_character};
use leasehold::internal::domain::notation::excerpt;
use leasehold::internal::domain::secret::masked;

use crate::cli::args::habits::PROMPT;
use crate::cli::args::shell::ShellOption;
use crate::cli::input::rows::{check_count, is_json};
use crate::cli::input::source::{Format, read_file, shown};
use crate::cli::output::failure::{self, Failure};

/// Words that some `sh` runs itself.
const BUILT_IN: &str = "alias bg break builtin case cd chdir command continue coproc declare disown echo eval exec exit \
    export false fc fg for function getopts hash if jobs kill let local mapfile popd printf pushd pwd read readarray readonly \
    return select set shift shopt source test time times trap true type typeset ulimit umask unalias unset until wait while . :";

/// Linux passes no longer argument to the shell.
const MAX_LINE_BYTES: usize = 128 << 10;

pub(super) struct CommandList {
    pub commands: Vec<Vec<String>>,
    /// The line of each command.
    pub lines: Vec<usize>,
}

pub(super) fn read(file: &str, shell: &ShellOption) -> Result<CommandList, Failure> {
    let (text, shown) = (read_file(file)?, shown(file));
    let refused = |why: &str| Failure::Refused(format!("{shown}: {why}"));
    let is_skipped = |line: &str| line.is_empty() || line.starts_with('#');
    let lines = text.lines().map(trimmed).zip(1..).filter(|(line, _)| !is_skipped(line));
    let Some((first, _)) = lines.clone().next() else {
        return Err(refused("it has no commands: write one on each line"));
    };
    let has_fence = |(line, _): &(&str, usize)| line.starts_with("```") || is_fence(line);
    if let Some((_, number)) = lines.clone().find(has_fence) {
        return Err(refused(&format!("line {number} is a Markdown code fence: remove it")));
    }
    // `{ "$program" && x; }` begins like JSON, but does not parse as it.
    let is_object = is_json(first) && (!first.starts_with("{ ") || first.contains("\":"));
    if is_object || matches!(first, "[" | "{") {
        return Err(refused(
            "it has JSON, not commands: queue tasks with `leasehold submit --from`, or use its values with --each",
        ));
    }
    if matches!(Format::of_file(file), Some(Format::Table(_))) {
        return Err(refused(
            "it is a table, not a list of commands: use --each, and a command with {COLUMN} placeholders",
        ));
    }
    check_count(0, lines.clone()).map_err(|why| refused(&why))?;
    // These also explain most of the refusals below.
    warn_about_script(&text, &shown);
    let mut list = CommandList { commands: Vec::new(), lines: Vec::new() };
    let mut reader = shell.reader();
    for (line, number) in lines {
        let at = |why: &str| refused(&format!("line {number}: {why}"));
        if line.len() > MAX_LINE_BYTES {
            return Err(at("it has more than 128 KiB: move the command into a script"));
        }
        if line.starts_with("$ ") {
            return Err(at(PROMPT));
        }
        if ends_with_escape(line) {
            return Err(at("it ends with a backslash: write each command on one line"));
        }
        list.commands.push(reader.read(line).map_err(|failure| at(&failure.words()))?);
        list.lines.push(number);
    }
    Ok(list)
}

/// Each line is a task with its own shell, which the author of a script does not expect. Warns once for each cause.
fn warn_about_script(text: &str, shown: &str) {
    let mut found: BTreeMap<(&str, &str), (usize, &str, usize)> = BTreeMap::new();
    let lines = text.lines().map(trimmed).zip(1..);
    for (line, number) in lines.filter(|(line, _)| !line.is_empty() && line.len() <= MAX_LINE_BYTES)
    {
        let pasted = || Some(("has a character that is passed as text", pasted_character(line)?));
        if let Some(problem) = ScriptLine::of(line).map(problem).or_else(pasted) {
            found.entry(problem).or_insert((number, line, 0)).2 += 1;
        }
    }
    let mut found: Vec<_> = found.into_iter().collect();
    found.sort_on(|(_, first)| *first);
    for ((what, advice), (number, line, count)) in found {
        let more = if count > 1 { format!(" (and {} more)", count - 1) } else { String::new() };
        let line = excerpt(&masked(line));
        failure::warn(&format!("{shown}: line {number}{more}: `{line}` {what}: {advice}"));
    }
}

fn problem(line: ScriptLine) -> (&'static str, &'static str) {
    const OWN_SHELL: &str =
        "does not affect the other lines, since each is a task with its own shell";
    match line {
        ScriptLine::Directory => {
            (OWN_SHELL, "use --cwd DIR, or write `cd DIR && COMMAND` on each line")
        }
        ScriptLine::Variable => {
            (OWN_SHELL, "use --env NAME=VALUE, or write `export NAME=VALUE; COMMAND` on each line")
        }
        ScriptLine::Wait => (
            "does not wait for the other lines",
            "queue the later ones as another batch, with --after-task BATCH",
        ),
        ScriptLine::Background => (
            "starts a background process, which is killed as soon as its line ends",
            "remove the &, since the tasks already run in parallel",
        ),
        ScriptLine::Fragment => (
            "is only a part of a command, but each line is a task",
            "write the command on one line, use --each for a loop, or queue the whole script with `leasehold add bash FILE`",
        ),
        ScriptLine::Directive => (
            "is ignored",
            "use options such as --gpus 1 and --timeout 2h, and --each i=1..10 for an array",
        ),
        _ => (
            OWN_SHELL,
            "put it before each command, with &&, or queue the whole script with `leasehold add bash FILE`",
        ),
    }
}

fn ends_with_escape(line: &str) -> bool {
    line.bytes().rev().take_while(|byte| *byte == b'\\').count() % 2 == 1
}

/// Keeps an escaped space at the end.
fn trimmed(line: &str) -> &str {
    if ends_with_escape(line.trim()) { line.trim_start() } else { line.trim() }
}

/// The program that a line for `sh` certainly needs, if it is one simple command.
pub(super) fn program_in_line(command: &[String]) -> Option<&str> {
    let [shell, _, line] = command else { return None };
    let word = line.split([' ', '\t']).next()?;
    let is_plain = word.chars().all(|c| c.is_alphanumeric() || "_./+-".contains(c));
    let is_simple = shell == "sh" && !line.contains(['|', '&', ';', '(', '`']);
    (is_plain && is_simple && !BUILT_IN.split(' ').any(|name| name == word)).then_some(word)
}
