//! `leasehold diff`.

mod code;
mod due_check;
mod merged;

use leasehold::Config;
use leasehold::client::{Changes, NoDiff};
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::words::plural;
use leasehold::internal::domain::worktree::{Diff as Changed, FileChange, Worktree};
use leasehold::internal::{MERGED_PREFIX, abridged, last_turn, mark_reviewed};
use unicode_width::UnicodeWidthStr;

use super::wait::branches::{import_branches, say_import};
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::tasks;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::paging::Paging;
use crate::cli::output::text::{self, Colour, paint};
use crate::view::harmless::{cut, harmless};
use crate::view::patch::{self, Kind, harmless_code};
use crate::view::worktrees::{NO_CHANGES, Stat, TaskDiff, notes};

const EXAMPLES: &str = "\
Examples:
  leasehold diff login
  leasehold diff login --last-turn
  leasehold diff login | git apply
  leasehold diff --merged --stat";

const MAX_PAGED_BYTES: usize = 32 << 20;
/// How much of a patch a terminal gets without a pager.
const MAX_SHOWN_BYTES: usize = 256 << 10;
const MAX_SHOWN_LINES: usize = 2000;
const DEFAULT_WIDTH: usize = 80;
/// Long names leave at least this many columns to the graph of `--stat`.
const MIN_GRAPH: usize = 10;

/// Show what a task has changed in its git worktree, or the merged branch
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
    #[arg(value_name = "TASK", required_unless_present_any = ["merged", "description", "verify"])]
    task: Option<String>,
    /// Show the merged branch: its commits, its check and its whole diff
    ///
    /// TASK may then name the branch or its base. If the output is a patch for a pipe or a file, the commits go to standard error.
    #[arg(long)]
    merged: bool,
    /// Print a description of the merged branch for a pull request, in Markdown
    #[arg(long, conflicts_with_all = ["stat", "name_only", "json", "last_turn", "mark_reviewed"])]
    description: bool,
    /// Fail, and show nothing, unless the merged branch can be taken
    ///
    /// If its base has moved, this first waits until the branch has been checked with the new commits, or runs that check itself.
    #[arg(long, conflicts_with_all = ["last_turn", "mark_reviewed"])]
    verify: bool,
    /// Show only the changes since your last reply
    #[arg(long, conflicts_with = "merged")]
    last_turn: bool,
    /// Mark the current version as reviewed, instead of showing it
    #[arg(long, conflicts_with_all = ["merged", "stat", "name_only", "json", "last_turn"])]
    mark_reviewed: bool,
    /// Show the uncommitted changes that a row of a batch ran with
    ///
    /// It also works after a prune. Standard error gets the command that checks this code out.
    #[arg(long, conflicts_with_all = ["merged", "description", "verify", "last_turn", "mark_reviewed", "stat", "name_only", "json"])]
    code: bool,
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
    #[command(flatten)]
    state: StateOption,
}

/// A diff to print.
struct Printed<'a> {
    diff: &'a Changed,
    /// Lines before the diff, which a terminal pages with it.
    heading: &'a str,
    /// The arguments of `leasehold diff` that select it.
    arguments: String,
    /// Where all of it is, if this is the copy in the store.
    original: Option<String>,
}

impl Diff {
    pub(crate) async fn run(
        &self,
        store: &StoreOption,
        configured: impl FnOnce() -> Result<clap::Command, Failure>,
    ) -> Result<(), Failure> {
        let queue = abridged(&store.read()?);
        let pager = (!self.no_pager && !self.json).then(Paging::if_wanted).flatten();
        let limit = match self.stat || self.name_only || self.mark_reviewed {
            true => Some(0),
            false if pager.is_some() => Some(MAX_PAGED_BYTES),
            false => (out::is_terminal() && !self.json).then_some(MAX_SHOWN_BYTES),
        };
        let word = self.task.as_deref().unwrap_or_default();
        if self.code {
            return code::print(&queue, word, &self.state, pager.as_ref()).await;
        }
        let is_branch = word.starts_with(MERGED_PREFIX) && !self.last_turn && !self.mark_reviewed;
        let is_merged = self.merged || self.description || self.verify;
        if is_merged || is_branch && queue.find(word).await.is_err() {
            if self.verify {
                let branch = self.merged_branch(&queue).await?;
                if !branch.can_be_taken {
                    due_check::run(&branch, store, &self.state, &configured()?).await?;
                }
            }
            return self.run_merged(&queue, limit, pager.as_ref()).await;
        }
        let task = tasks::find(&queue, word).await?;
        import_branches(&queue, vec![task.id.clone()]).await.iter().for_each(say_import);
        let mut changes =
            queue.changes(&task.id, limit).await?.map_err(|why| refusal(word, &why))?;
        if self.mark_reviewed {
            return mark(store, word, &changes.worktree).await;
        } else if self.last_turn {
            match last_turn(&queue, &changes).await? {
                Some((range, _)) => {
                    (changes.diff, changes.bytes) = range.read(limit).map_err(Failure::Refused)?
                }
                None => failure::say(
                    "showing the whole diff, since git has no earlier turn of it to compare with",
                ),
            }
        }
        if self.json {
            return out::print(&text::json_object(&TaskDiff::of(changes, &task))?);
        }
        let printed = Printed {
            diff: &changes.diff,
            heading: "",
            arguments: quoted(word) + if self.last_turn { " --last-turn" } else { "" },
            original: changes.git_error.as_ref().map(|_| where_to_get(&changes)),
        };
        // A stored diff that git could not even list is empty and truncated.
        let printed = match changes.diff.stat.files == 0 && !changes.diff.is_truncated {
            true if changes.lacks_uncommitted() => {
                Err(Failure::Refused("nothing is committed yet".into()))
            }
            true => {
                failure::say(&format!(
                    "{NO_CHANGES}{}",
                    if task.has_ended() { "" } else { " so far" }
                ));
                Ok(())
            }
            false if self.is_piped_patch() => pipe(&changes),
            false => self.print(&printed, pager.as_ref()),
        };
        // After the diff, where they do not scroll out of sight.
        notes(&changes, &task).iter().for_each(|note| failure::say(note));
        printed
    }

    fn is_piped_patch(&self) -> bool {
        !self.stat && !self.name_only && !out::is_terminal()
    }

    fn print(&self, printed: &Printed<'_>, pager: Option<&Paging>) -> Result<(), Failure> {
        let Printed { diff, heading, original, .. } = printed;
        if !self.stat && !self.name_only {
            return show(printed, pager);
        }
        let name = |file: &FileChange| quoted_path(&file.path) + "\n";
        let files = if self.stat {
            format!("{heading}{}", stat(diff))
        } else {
            diff.files.iter().map(name).collect()
        };
        if !pager.map_or(Ok(false), |pager| pager.show(&files))? {
            out::print(&files)?;
        }
        match original {
            Some(rest) if diff.files.is_empty() || (diff.files.len() as u64) < diff.stat.files => {
                Err(Failure::Refused(format!(
                    "the store lists only {} files; {rest}",
                    diff.files.len()
                )))
            }
            _ => Ok(()),
        }
    }
}

fn refusal(task: &str, why: &NoDiff) -> Failure {
    let task = quoted(task);
    let advice = match why {
        NoDiff::NoWorktree => {
            "tasks get one with --worktree; for the code that a row of a batch ran, add --code"
                .into()
        }
        NoDiff::NotStarted => format!("see `leasehold why {task}`"),
        _ => format!("see `leasehold show {task}`"),
    };
    Failure::Refused(format!("{why}; {advice}"))
}

async fn mark(store: &StoreOption, name: &str, tree: &Worktree) -> Result<(), Failure> {
    if !tree.is_committed || tree.branch.is_none() {
        return Err(Failure::Refused(format!(
            "{} has no committed changes to review",
            quoted(name)
        )));
    }
    mark_reviewed(&store.write_existing(Config::default())?, &tree.task_id, Some(&tree.head))
        .await?;
    let size = Stat::from(tree.stat).words();
    out::print(&format!(
        "Marked {} as reviewed, with all turns up to commit {:.7} ({size})\n",
        harmless(name),
        tree.head
    ))
}

fn show(printed: &Printed<'_>, pager: Option<&Paging>) -> Result<(), Failure> {
    let Printed { diff, heading, arguments, original } = printed;
    let mut shown: Vec<String> = patch::lines(&diff.patch).map(coloured).collect();
    let total = shown.len();
    if !pager.map_or(Ok(false), |pager| pager.show(&format!("{heading}{}", shown.concat())))? {
        shown.truncate(MAX_SHOWN_LINES);
        out::print(&format!("{heading}{}", shown.concat()))?;
    }
    let count = plural(shown.len(), "line");
    match original {
        Some(rest) if diff.is_truncated => {
            failure::say(&format!("the diff is cut to {count}; {rest}"))
        }
        _ if diff.is_truncated || shown.len() < total => {
            failure::say(&format!(
                "the diff is cut after {count}; run `leasehold diff {arguments} | less` for all of it"
            ));
        }
        _ => {}
    }
    Ok(())
}

fn pipe(changes: &Changes) -> Result<(), Failure> {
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
