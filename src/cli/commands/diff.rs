//! `leasehold diff`.

use leasehold::client::{Changes, NoDiff};
use leasehold::domain::describe::quoted;
use leasehold::domain::words::plural;
use leasehold::domain::worktree::{Diff as Changed, FileChange, Worktree};
use leasehold::internal::abridged;
use leasehold::store::Run;
use unicode_width::UnicodeWidthStr;

use super::wait::branches::{import_branches, say_import};
use crate::cli::args::store::StoreOption;
use crate::cli::args::tasks;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::pager::Pager;
use crate::cli::output::text::{self, Colour, paint};
use crate::view::harmless::{cut, harmless};
use crate::view::patch::{self, Kind, harmless_code};
use crate::view::worktrees::{NO_CHANGES, TaskDiff, notes};

const EXAMPLES: &str = "\
Examples:
  leasehold diff login
  leasehold diff login --stat
  leasehold diff login | git apply";

const MAX_PAGED_BYTES: usize = 32 << 20;
/// How much of a patch a terminal gets without a pager.
const MAX_SHOWN_BYTES: usize = 256 << 10;
const MAX_SHOWN_LINES: usize = 2000;
const DEFAULT_WIDTH: usize = 80;
/// Long names leave at least this many columns to the graph of `--stat`.
const MIN_GRAPH: usize = 10;

/// Show what a task has changed in its git worktree
///
/// The diff is what a merge would bring: the work of all replies, your own commits on an open branch, and the uncommitted work
/// of a running task, without commits of the base. A pipe or a file gets git's exact patch, with binary files.
/// The branch of your task that ran in a worker's own clone is imported first. If git cannot show the diff, the copy in the store is shown.
///
/// A terminal gets git's pager: GIT_PAGER, pager.diff, core.pager, PAGER, or less. The configuration of a repository is
/// ignored, since a task can change it.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Diff {
    /// The task: its id, a prefix of its id, or its name
    #[arg(value_name = "TASK")]
    task: String,
    /// Show the number of changed lines in each file
    #[arg(long, conflicts_with = "name_only")]
    stat: bool,
    /// Show only the names of the changed files
    #[arg(long)]
    name_only: bool,
    /// Print a JSON object with the branch, the files and the patch
    ///
    /// It has the fields of the HTTP API. With --stat or --name-only, the patch is empty.
    #[arg(long)]
    json: bool,
    /// Print the first 2000 lines instead of starting git's pager
    #[arg(long)]
    no_pager: bool,
}

impl Diff {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let queue = abridged(&store.read()?);
        let task = tasks::find(&queue, &self.task).await?;
        import_branches(&queue, vec![task.id.clone()]).await.iter().for_each(say_import);
        let pager = (!self.no_pager && !self.json).then(Pager::of_diffs).flatten();
        let limit = match self.stat || self.name_only {
            true => Some(0),
            false if pager.is_some() => Some(MAX_PAGED_BYTES),
            false => (out::is_terminal() && !self.json).then_some(MAX_SHOWN_BYTES),
        };
        let changes = queue.changes(&task.id, limit).await?.map_err(|why| self.refusal(&why))?;
        if self.json {
            return out::print(&text::json_object(&TaskDiff::of(changes, &task))?);
        }
        let printed = self.print(&changes, &task, pager.as_ref());
        // After the diff, where they do not scroll out of sight.
        notes(&changes, &task).iter().for_each(|note| failure::say(note));
        printed
    }

    fn refusal(&self, why: &NoDiff) -> Failure {
        let task = quoted(&self.task);
        let advice = match why {
            NoDiff::NoWorktree => "tasks get one with --worktree".into(),
            NoDiff::NotStarted => format!("see `leasehold why {task}`"),
            _ => format!("see `leasehold show {task}`"),
        };
        Failure::Refused(format!("{why}; {advice}"))
    }

    fn print(&self, changes: &Changes, task: &Run, pager: Option<&Pager>) -> Result<(), Failure> {
        let diff = &changes.diff;
        // A stored diff that git could not even list is empty and truncated.
        if diff.stat.files == 0 && !diff.is_truncated {
            if changes.lacks_uncommitted() {
                return Err(Failure::Refused("nothing is committed yet".into()));
            }
            failure::say(&format!("{NO_CHANGES}{}", if task.has_ended() { "" } else { " so far" }));
            return Ok(());
        }
        if !self.stat && !self.name_only {
            return if out::is_terminal() { self.show(changes, pager) } else { self.pipe(changes) };
        }
        let name = |file: &FileChange| quoted_path(&file.path) + "\n";
        let files = if self.stat { stat(diff) } else { diff.files.iter().map(name).collect() };
        if !pager.map_or(Ok(false), |pager| pager.show(&files))? {
            out::print(&files)?;
        }
        if diff.files.is_empty() || (diff.files.len() as u64) < diff.stat.files {
            let (listed, rest) = (diff.files.len(), where_to_get(changes));
            return Err(Failure::Refused(format!("the store lists only {listed} files; {rest}")));
        }
        Ok(())
    }

    fn show(&self, changes: &Changes, pager: Option<&Pager>) -> Result<(), Failure> {
        let mut shown: Vec<String> = patch::lines(&changes.diff.patch).map(coloured).collect();
        let total = shown.len();
        if !pager.map_or(Ok(false), |pager| pager.show(&shown.concat()))? {
            shown.truncate(MAX_SHOWN_LINES);
            out::print(&shown.concat())?;
        }
        if changes.diff.is_truncated || shown.len() < total {
            let rest = match changes.git_error.is_some() && changes.diff.is_truncated {
                true => where_to_get(changes),
                false => {
                    format!("run `leasehold diff {} | less` for all of it", quoted(&self.task))
                }
            };
            let count = plural(shown.len(), "line");
            failure::say(&format!("the diff is cut after {count}; {rest}"));
        }
        Ok(())
    }

    fn pipe(&self, changes: &Changes) -> Result<(), Failure> {
        let rest = where_to_get(changes);
        // The next program of a pipeline does not see the exit code.
        if changes.is_unsafe_to_apply() {
            let fault = if changes.diff.is_truncated { "is cut" } else { "is not exact" };
            return Err(Failure::Refused(format!(
                "the stored patch {fault}, so only a terminal or --json gets it; {rest}"
            )));
        }
        let is_closed = out::copy(&changes.bytes)?;
        match changes.lacks_binary_files() && !is_closed {
            true => Err(Failure::Refused(format!("the stored patch lacks binary files; {rest}"))),
            false => Ok(()),
        }
    }
}

fn where_to_get(changes: &Changes) -> String {
    let Worktree { repository, host, remote, .. } = &changes.worktree;
    match remote {
        Some(url) => format!("its submitter gets the whole diff in a clone of {url}"),
        None => format!("the whole diff needs {repository} on {host}"),
    }
}

fn coloured(line: patch::Line<'_>) -> String {
    let text = harmless_code(line.text);
    let colour = match line.kind {
        Kind::Header => Colour::Bold,
        Kind::Hunk => Colour::Cyan,
        Kind::Added => Colour::Green,
        Kind::Removed => Colour::Red,
        Kind::Remark => Colour::Dim,
        Kind::Context => return text + "\n",
    };
    paint(&text, colour) + "\n"
}

/// Quotes a path as git does, if it would not be one harmless line.
fn quoted_path(path: &str) -> String {
    let escaped = |c: char| match (c, c.to_string()) {
        ('"' | '\\' | '\n' | '\t' | '\r', _) => c.escape_default().to_string(),
        (_, text) if harmless(&text) == text => text,
        (_, text) => text.bytes().map(|byte| format!("\\{byte:03o}")).collect(),
    };
    let inside: String = path.chars().map(escaped).collect();
    if inside == path { inside } else { format!("\"{inside}\"") }
}

/// A line for each file and a summary, in the layout of `git diff --stat`.
fn stat(diff: &Changed) -> String {
    let name = |file: &FileChange| match &file.old_path {
        Some(old) => format!("{} => {}", quoted_path(old), quoted_path(&file.path)),
        None => quoted_path(&file.path),
    };
    let total = |file: &FileChange| Some(file.insertions?.saturating_add(file.deletions?));
    let count = |file: &FileChange| total(file).map_or("Bin".into(), |lines| lines.to_string());
    let largest = diff.files.iter().filter_map(total).max().unwrap_or(0);
    let digits = diff.files.iter().map(|file| count(file).len()).max().unwrap_or(0);
    let room = text::width().unwrap_or(DEFAULT_WIDTH).saturating_sub(digits + "  |   ".len());
    let mut name_width = diff.files.iter().map(|file| name(file).width()).max().unwrap_or(0);
    if text::width().is_some() {
        name_width = name_width.min(room.saturating_sub(MIN_GRAPH).max(MIN_GRAPH));
    }
    let graph = room.saturating_sub(name_width).max(MIN_GRAPH) as u64;
    // Any change gets a sign. Rounding up both parts needs one spare column.
    let scaled = |lines: u64| match largest > graph {
        true => lines.saturating_mul(graph - 1).div_ceil(largest) as usize,
        false => lines as usize,
    };
    let line = |file: &FileChange| {
        // The end of a path says more than its beginning.
        let reversed = |text: &str| text.chars().rev().collect::<String>();
        let name = reversed(&cut(&reversed(&name(file)), name_width));
        let signs = |sign: &str, lines: Option<u64>| sign.repeat(scaled(lines.unwrap_or(0)));
        let added = paint(&signs("+", file.insertions), Colour::Green);
        let removed = paint(&signs("-", file.deletions), Colour::Red);
        let pad = " ".repeat(name_width.saturating_sub(name.width()));
        let line = format!(" {name}{pad} | {:>digits$} {added}{removed}", count(file));
        line.trim_end().to_owned() + "\n"
    };
    let mut summary = format!(" {} changed", plural(diff.stat.files, "file"));
    for (lines, noun, sign) in
        [(diff.stat.insertions, "insertion", '+'), (diff.stat.deletions, "deletion", '-')]
    {
        summary.extend((lines > 0).then(|| format!(", {}({sign})", plural(lines, noun))));
    }
    diff.files.iter().map(line).chain([summary + "\n"]).collect()
}
