//! `leasehold prune` and `leasehold remove`.

mod checkouts;

use std::io::{IsTerminal, stderr, stdin};
use std::path::PathBuf;

use clap::ValueEnum;
use leasehold::client::{HistoryFate, LeftOutReason, Removable};
use leasehold::internal::QueueExt;
use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::notation::{seconds, size_in_words};
use leasehold::internal::domain::pruning::Pruning;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::words::plural;
use leasehold::internal::domain::worktree::Worktree;
use leasehold::internal::{abridged, count_pruned_rows, forgettable, listed_names, losing_results};
use leasehold::{Config, Queue, Selection};

use super::list;
use crate::cli::archive::Archive;
use crate::cli::args::selection;
use crate::cli::args::selection::{SubmitterOption, WhereOption};
use crate::cli::args::store::StoreOption;
use crate::cli::full_disk::FullDisk;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::tracker::Tracker;
use crate::cli::user::user;
use crate::view::harmless::Terminal;

const EXAMPLES: &str = "\
Examples:
  leasehold prune
  leasehold prune --older-than 30d --dry-run
  leasehold prune sweep --keep-failed
  leasehold prune login --worktrees
  leasehold prune --checkouts --dry-run
  leasehold prune --older-than 30d --history archive --archive history.jsonl
  leasehold prune --older-than 24h --status completed --history drop
  leasehold prune --older-than 720h --events";

/// Remove tasks that have ended, and print how many
///
/// Works in small transactions, beside running workers. After an interruption the same command continues. Idempotency
/// keys, costs and the tasks of lionagi's schedules stay. Workers remove output by themselves (worker --keep-for).
///
/// A batch that you append to remembers its rows for a year. They keep their results and their provenance too, unless you give a
/// TASK without --older-than.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Prune {
    /// Only these tasks or batches: ids, id prefixes, names, or patterns such as 'plot-*'
    #[arg(value_name = "TASK")]
    tasks: Vec<String>,
    /// Only tasks that ended longer ago than this, such as 30d [default: all that have ended]
    ///
    /// A number without a unit means seconds.
    #[arg(long, value_name = "DURATION", value_parser = age)]
    older_than: Option<Age>,
    /// Only tasks that are completed, failed, timed_out, skipped or cancelled. Can be repeated
    #[arg(long = "status", value_name = "STATUS", value_delimiter = ',', value_parser = list::status(), hide_possible_values = true)]
    statuses: Vec<Status>,
    #[command(flatten)]
    submitter: SubmitterOption,
    /// Keep tasks that failed or timed out
    #[arg(long)]
    keep_failed: bool,
    /// What happens to the history of these tasks; drop needs --older-than
    #[arg(long, value_name = "FATE", default_value = "keep", requires_if("drop", "older_than"))]
    history: Fate,
    /// The file for --history archive: one JSON object per line
    ///
    /// The history is safe on disk before the tasks are removed. Use one file for each store.
    #[arg(long, value_name = "FILE", required_if_eq("history", "archive"))]
    archive: Option<PathBuf>,
    /// Also remove events of that age, except the newest
    #[arg(long, requires = "older_than", conflicts_with_all = ["mine", "submitter"])]
    events: bool,
    /// Also delete their kept worktrees
    ///
    /// Ignored files and work in submodules are lost. Branches always stay. Without this flag, a task stays as long as its worktree does.
    #[arg(long)]
    worktrees: bool,
    /// Forget these rows, so --append queues them again
    #[arg(long, requires = "tasks", conflicts_with = "older_than")]
    forget: bool,
    /// Remove a box's unused checkouts instead of tasks
    ///
    /// It lists all checkouts, and removes those that nothing has used for 14 days, or for --older-than, with their virtual
    /// environments. One with results that you have not taken, with files or commits of its own, or with a schedule stays, unless
    /// you give its name in place of TASK. One with unfinished tasks always stays.
    #[arg(long, conflicts_with_all = [
        "statuses", "mine", "submitter", "keep_failed", "history", "archive", "events", "worktrees", "forget",
    ])]
    checkouts: bool,
    /// Only show what would be removed
    #[arg(long)]
    dry_run: bool,
}

/// Remove these tasks, which must have ended
///
/// If one that is given by id or name has not, none is removed. A pattern skips unfinished tasks. History, costs and
/// idempotency keys stay. The row of a batch loses its results, also if its task was pruned before.
#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  leasehold remove train\n  leasehold remove 8f3a b312\n  leasehold remove 'sweep.*'\n  \
                  leasehold remove sweep --where lr=0.1 --forget"
)]
pub(crate) struct Remove {
    /// A task or batch: an id, an id prefix, a name, or a pattern such as 'plot-*'
    #[arg(value_name = "TASK", required = true)]
    tasks: Vec<String>,
    /// Forget these rows, so --append queues them again
    #[arg(long)]
    forget: bool,
    #[command(flatten)]
    rows: WhereOption,
    #[command(flatten)]
    submitter: SubmitterOption,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Fate {
    Keep,
    Drop,
    Archive,
}

/// The value of `--older-than`.
#[derive(Debug, Clone, Copy)]
struct Age {
    seconds: f64,
    has_unit: bool,
}

fn age(text: &str) -> Result<Age, String> {
    Ok(Age {
        seconds: seconds(text)?,
        has_unit: text.contains(|c: char| c.is_alphabetic() || c == ':'),
    })
}

impl Remove {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let full_disk = FullDisk::detect();
        let tracker = Tracker::of_change("removing", "removed");
        let queue = tracker.on(&abridged(&store.write_existing(Config::default())?));
        let tasks = self.submitter.narrow(selection::of(&self.tasks, &[]), &queue);
        let tasks = self.rows.narrow(tasks);
        selection::warn_of_names(&queue, &tasks).await;
        let removable = removable(&queue, &tasks, self.forget).await?;
        if let Some(disk) = &full_disk {
            disk.free(&queue, &removable, false).await?;
        }
        let removed = queue.prune_many(&removable, HistoryFate::Keep).await?.tasks;
        drop(tracker);
        selection::report_skipped(&removable.skipped);
        out::print(&format!("{} removed\n", plural(removed, "task")))?;
        say_fate_of_pruned_rows(&removable, self.forget, false);
        Ok(())
    }
}

async fn removable(queue: &Queue, tasks: &Selection, forgets: bool) -> Result<Removable, Failure> {
    let found =
        if forgets { forgettable(queue, tasks).await } else { queue.removable(tasks).await };
    selection::explained(queue, found).await
}

/// Rows whose tasks were already gone are not counted as removed tasks.
fn say_fate_of_pruned_rows(removable: &Removable, forgets: bool, is_dry_run: bool) {
    let count = count_pruned_rows(removable);
    let verb = match (forgets, is_dry_run) {
        (true, true) => "would forget",
        (true, false) => "forgot",
        (false, true) => "would drop the results of",
        (false, false) => "dropped the results of",
    };
    if count > 0 {
        failure::say(&format!("{verb} {}", plural(count, "pruned row")));
    }
}

impl Prune {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        if self.archive.is_some() && self.history != Fate::Archive {
            let words = "--archive needs --history archive: give both";
            return Err(Failure::WrongWord(words.into()));
        }
        let pruning = Pruning {
            older_than: self.older_than.map_or(0.0, |age| age.seconds),
            statuses: self.statuses.clone(),
            keep_failed: self.keep_failed,
        };
        // Before anything is opened, which would create the store.
        let statuses = pruning.chosen()?;
        self.confirm_unit()?;
        let full_disk = if self.dry_run { None } else { FullDisk::detect() };
        if self.checkouts {
            let min_idle = self.older_than.map(|age| age.seconds);
            return checkouts::prune(store, &self.tasks, min_idle, self.dry_run).await;
        }
        let mut queue = abridged(&store.read()?);
        let tasks = selection::of(&self.tasks, &statuses)
            .older_than(self.older_than.map(|age| age.seconds));
        let tasks = self.submitter.narrow(tasks, &queue);
        selection::warn_of_names(&queue, &tasks).await;
        let trees =
            if self.worktrees { self.remove_worktrees(store, &queue, &tasks).await? } else { 0 };
        let tracker = Tracker::of_change("removing", "removed");
        queue = tracker.on(&queue);
        let is_narrowed = !self.tasks.is_empty() || self.submitter.filter(&queue).is_some();
        let mut removable = if is_narrowed {
            removable(&queue, &tasks, self.forget).await?
        } else {
            queue.prunable(&pruning).await?
        };
        // These get lines of their own below.
        removable
            .skipped
            .retain(|left| is_narrowed || !matches!(left.reason, LeftOutReason::HasWorktree(_)));
        selection::report_skipped(&removable.skipped);
        if let Some(names) =
            listed_names(&Vec::from_iter(&losing_results(&queue, &removable).await?))
        {
            let verb = if self.dry_run { "would delete" } else { "deleting" };
            failure::say(&format!(
                "{verb} results of {names}; to keep a batch's results, queue it with --append, and prune without naming it"
            ));
        }
        if self.dry_run {
            drop(tracker);
            say_fate_of_pruned_rows(&removable, self.forget, true);
            let count = removable.task_ids.len();
            if count == 0 && trees > 0 && !self.events {
                return Ok(());
            }
            let events = if self.events { ", and events of that age" } else { "" };
            return out::print(&format!("{} would be removed{events}\n", plural(count, "task")));
        }
        if let Some((host, file)) = user().box_host().zip(self.archive.as_ref()) {
            let file = std::path::absolute(file)?;
            failure::say(&format!("the archive is {} on {host}", file.display()));
        }
        let mut archive = self.archive.as_deref().map(Archive::open).transpose()?;
        if let Some(disk) = &full_disk {
            disk.free(&queue, &removable, !is_narrowed).await?;
        }
        drop(queue);
        let queue = tracker.on(&abridged(&store.write(Config::default())?));
        let mut append;
        let history = match (&mut archive, self.history) {
            (Some(archive), _) => {
                append =
                    |history: &[leasehold::internal::store::HistoryEntry]| archive.append(history);
                HistoryFate::Archive(&mut append)
            }
            (None, Fate::Drop) => HistoryFate::Drop,
            (None, _) => HistoryFate::Keep,
        };
        let removed = queue.prune_many(&removable, history).await?;
        let what = match self.history {
            Fate::Keep => String::new(),
            Fate::Drop => format!(", and {} transitions", removed.history),
            Fate::Archive => format!(", and {} transitions archived", removed.history),
        };
        let mut said = String::new();
        // After the lines of deleted worktrees, a count of 0 would read as if nothing had happened.
        if removed.tasks > 0 || trees == 0 {
            said += &format!("{} removed{what}\n", plural(removed.tasks, "task"));
        }
        if self.events {
            let before = SystemClock.now() - pruning.older_than;
            said += &format!("{} events removed\n", queue.remove_events(before).await?);
        }
        if let (false, count @ 1..) = (is_narrowed, queue.spared(&pruning).await?.len()) {
            said += &format!(
                "{} kept, waiting for a reply; --status failed removes those too\n",
                plural(count, "task")
            );
        }
        drop(tracker);
        out::print(&said)?;
        say_fate_of_pruned_rows(&removable, self.forget, false);
        if self.tasks.is_empty() && !self.worktrees {
            list_kept(&queue.kept_worktrees().await?);
        }
        if self.tasks.is_empty() {
            checkouts::mention_unused();
        }
        Ok(())
    }

    /// Returns how many it has deleted, or would.
    async fn remove_worktrees(
        &self,
        store: &StoreOption,
        queue: &Queue,
        tasks: &Selection,
    ) -> Result<usize, Failure> {
        let found = selection::explained(queue, queue.removable_worktrees(tasks).await).await?;
        if self.dry_run {
            for tree in &found {
                out::print(&format!("would delete {}\n", described(tree, "was kept: ")))?;
            }
            return Ok(found.len());
        }
        let tracker = Tracker::of_work("deleting worktrees");
        let result = store.write(Config::default())?.remove_worktrees(tasks).await?;
        drop(tracker);
        for (tree, why) in &result.skipped {
            failure::say(&format!("kept {}: {why}", tree.path));
        }
        for tree in &result.removed {
            out::print(&format!("deleted {}\n", described(tree, "was kept: ")))?;
        }
        Ok(result.removed.len())
    }

    /// Many programs count days here, and removed tasks do not come back.
    fn confirm_unit(&self) -> Result<(), Failure> {
        let Some(Age { seconds, .. }) =
            self.older_than.filter(|age| !age.has_unit && age.seconds > 0.0)
        else {
            return Ok(());
        };
        let length = if seconds == 1.0 { "1 second".into() } else { format!("{seconds} seconds") };
        failure::say(&format!("--older-than {seconds} means {length}; for days, write {seconds}d"));
        if self.dry_run || !(stdin().is_terminal() && stderr().is_terminal()) {
            return Ok(());
        }
        let what = if self.checkouts { "checkouts that were used" } else { "tasks that ended" };
        match user().confirm(&format!("Remove {what} more than {length} ago?"))? {
            true => Ok(()),
            false => Err(Failure::Refused("nothing was removed".into())),
        }
    }
}

/// A tree's path, with its size and why it was kept.
fn described(tree: &Worktree, label: &str) -> String {
    match tree.kept_bytes.zip(tree.kept_reason.as_ref()) {
        Some((bytes, why)) => Terminal::default()
            .plain(format!("{} ({}; {label}{why})", tree.path, size_in_words(bytes)).as_bytes()),
        None => tree.path.clone(),
    }
}

fn list_kept(trees: &[Worktree]) {
    trees.iter().for_each(|tree| failure::say(&format!("kept {}", described(tree, ""))));
    if !trees.is_empty() {
        failure::say(
            "a task stays as long as its worktree does; `leasehold prune --worktrees` deletes both, with the work that is on no branch",
        );
    }
}
