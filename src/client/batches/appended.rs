//! What an append has done, and its warnings.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

use indexmap::IndexSet;

use super::moved::Moved;
use crate::client::TaskRef;
use crate::domain::batch::task_name;
use crate::domain::describe::quoted;
use crate::domain::status::Status;
use crate::domain::surroundings::Departure;
use crate::domain::words::plural;
use crate::worktree::listed;

/// Advice lists at most this many new tasks by name. More become a range for the shell, such as `sweep.{3..15}`.
const MAX_NAMED: usize = 6;

/// What an append has done.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Appended {
    /// The id of the batch. Empty in the preview of a new one.
    pub id: String,
    /// Its name.
    pub name: String,
    /// The numbers of the new tasks.
    pub added: Range<usize>,
    /// The given rows that the batch had already.
    pub known: Vec<KnownRow>,
    /// How many rows were given more than once.
    pub repeated: usize,
    /// The earlier rows from which a new one differs only in notation, or in a column that the template does not use.
    pub lookalikes: Vec<TaskRef>,
    /// The changes to the items, if the batch is a [list](super::NewBatch::of_list).
    pub list: ListChanges,
    /// The names of the new tasks that resemble the `lookalikes`.
    pub(super) resembling: Vec<String>,
    /// The names of the new tasks whose rows are ticked off. The CLI skips such items in a list, but other clients may send them.
    pub(super) ticked: Vec<String>,
    /// With `--append-by`, each known row's identifying value, such as `number=12`, by the id of its task.
    pub(super) keys: HashMap<String, String>,
    /// The known rows that the input now has with other values.
    pub(super) edited: Vec<TaskRef>,
    pub(super) is_of_agents: bool,
    /// The flags that would have made this append skip the rows that resemble the `lookalikes`.
    pub(super) matching_flags: Vec<String>,
    /// Whether nothing was stored, so that there are no new tasks to cancel.
    pub(super) is_preview: bool,
    /// What the new rows do differently than the last earlier one.
    pub(super) departures: Vec<Departure>,
    pub(super) moved: Option<Moved>,
}

/// A row that an append has not queued again.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct KnownRow {
    /// Its latest task, which may have been removed.
    pub task: TaskRef,
    /// Its status. `None` if only a later version knows it.
    pub status: Option<Status>,
    /// Whether its result was discarded.
    pub is_discarded: bool,
    /// Whether its agent is waiting for a reply.
    pub needs_reply: bool,
    /// Whether it did not complete, but its work is ready or taken all the same.
    pub(super) is_accepted: bool,
}

/// What an append has done with the items of a [list](super::NewBatch::of_list).
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct ListChanges {
    /// The items that it has added, and then those that have changed or that the list no longer has.
    pub items: Vec<ListedItem>,
    /// How many plain bullets it has passed over, because the list has checkboxes.
    pub passed_over: usize,
}

/// An item that is new, or has changed since the last append.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ListedItem {
    /// The name of its task.
    pub name: String,
    /// Its first line, without the bullet.
    pub title: String,
    /// How the append has handled it.
    pub change: ItemChange,
    /// The name of the task that a new or moved item follows.
    pub follows: Option<String>,
    /// Whether it was ticked, instead of being reworded or deleted.
    pub is_ticked: bool,
}

/// How an append has handled a [`ListedItem`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ItemChange {
    /// It is queued.
    Added,
    /// It is cancelled, and comes back if the list has it again.
    Withdrawn,
    /// It had started, and so continues.
    Kept,
    /// The lines below its first have changed since it started. It does not run again.
    Amended,
    /// It has not started, and now follows another task, or none.
    Moved,
}

impl Appended {
    /// Such as `todo: 3 added as todo.8 to todo.10; 7 were queued before`.
    pub fn in_words(&self) -> String {
        let (name, Range { start, end }) = (&self.name, &self.added);
        let added = match self.added.len() {
            0 => "nothing added".into(),
            1 => format!("1 added as {}", task_name(name, start)),
            count => format!(
                "{count} added as {} to {}",
                task_name(name, start),
                task_name(name, end - 1)
            ),
        };
        match self.known.len() {
            0 => format!("{name}: {added}"),
            1 => format!("{name}: {added}; 1 was queued before"),
            count => format!("{name}: {added}; {count} were queued before"),
        }
    }

    /// Adds the identifying values, since the number in a task's name is easily taken for that of its issue.
    fn list(&self, tasks: Vec<&TaskRef>) -> Option<String> {
        if self.keys.is_empty() {
            return TaskRef::list(tasks);
        }
        listed(
            tasks.iter().filter_map(|task| Some(format!("{task} ({})", self.keys.get(&task.id)?))),
        )
    }

    fn settings_warning(&self) -> Option<String> {
        let in_words = |departure: &Departure| match departure {
            Departure::Setting { name, old, new } => Some(match (old, new) {
                (Some(old), Some(new)) => format!("{name} {new} instead of {old}"),
                (Some(old), None) => format!("no {name} (was {old})"),
                (None, new) => format!("{name} {} (was unset)", new.as_deref().unwrap_or_default()),
            }),
            Departure::Variable(name) => Some(format!("another --env {name}")),
            Departure::Exported(name) => Some(format!("another {name} in this shell")),
            Departure::Code(_) => None,
        };
        let all = Vec::from_iter(self.departures.iter().filter_map(in_words)).join(", ");
        if all.is_empty() {
            return None;
        }
        let warning = format!(
            "the new rows will be compared with the earlier ones, but differ from the last: {all}"
        );
        if self.is_preview {
            return Some(warning);
        }
        let tasks = if self.added.len() <= MAX_NAMED {
            let names = self.added.clone().map(|number| quoted(&task_name(&self.name, number)));
            Vec::from_iter(names).join(" ")
        } else {
            format!("{}.{{{}..{}}}", quoted(&self.name), self.added.start, self.added.end - 1)
        };
        Some(format!("{warning}; to replace them, {}, and append again", undoing(&tasks)))
    }

    fn lookalike_warning(&self) -> Option<String> {
        const WARNING: &str =
            "some new rows differ from earlier ones only in notation or in an unused column";
        if self.resembling.is_empty() {
            return None;
        }
        let new = IndexSet::<String>::from_iter(self.resembling.iter().map(|name| quoted(name)));
        let new = Vec::from_iter(new).join(" ");
        let mut steps = Vec::new();
        if !self.is_preview {
            let is_list = !self.list.items.is_empty();
            steps.push(if is_list {
                format!("run `leasehold cancel {new}`")
            } else {
                undoing(&new)
            });
        }
        if !self.matching_flags.is_empty() {
            steps.push(format!("append with {}", self.matching_flags.join(" ")));
        }
        if steps.is_empty() {
            return Some(WARNING.to_owned());
        }
        Some(format!("{WARNING}; if they are the same work, {}", steps.join(", and ")))
    }

    fn code_warning(&self) -> Option<String> {
        let files = self.departures.iter().find_map(|departure| match departure {
            Departure::Code(files) => Some(files),
            _ => None,
        })?;
        let what = listed(files).unwrap_or("the code".into());
        Some(format!(
            "{what} changed after earlier rows had run; tables of results show each row's version"
        ))
    }

    /// Names the given rows that have no result, and were not queued again.
    pub fn warnings(&self) -> Vec<String> {
        const RETRY: &str = "`leasehold retry TASK` runs one again (add --update-base for today's commits); after a prune, `leasehold remove TASK --forget` lets an append queue it";
        let mut groups: BTreeMap<_, Vec<&TaskRef>> = BTreeMap::new();
        for row in &self.known {
            let group = match row.status {
                _ if row.is_discarded => ("discarded", RETRY),
                _ if row.needs_reply => ("waiting for a reply", "see `leasehold report`"),
                _ if row.is_accepted => continue,
                Some(Status::Failed | Status::TimedOut) => ("failed", RETRY),
                Some(status @ (Status::Cancelled | Status::Skipped)) => (status.as_str(), RETRY),
                _ => continue,
            };
            groups.entry(group).or_default().push(&row.task);
        }
        let named = groups.into_iter().filter_map(|((how, advice), tasks)| {
            Some(format!("{how}, and not queued again: {}; {advice}", self.list(tasks)?))
        });
        let repeated = format!(
            "left out {} of the input, since each row runs once",
            plural(self.repeated, "repeated row")
        );
        let ticked = listed(&self.ticked)
            .map(|names| format!("queued although ticked: {names}; cancel what is done"));
        let advice = match self.is_of_agents {
            true => {
                "you can paste it into `leasehold reply TASK TEXT`, or before the start into `leasehold edit TASK --prompt TEXT`"
            }
            false => "`leasehold edit TASK` or `leasehold retry TASK` takes another command",
        };
        let edited = self.list(self.edited.iter().collect()).map(|names| {
            format!("edited in the input, and not queued again: {names}; the edit was ignored, but {advice}")
        });
        let others = [
            (self.repeated > 0).then_some(repeated),
            edited,
            self.lookalike_warning(),
            ticked,
            self.settings_warning(),
            self.code_warning(),
            self.moved.as_ref().map(Moved::warning),
        ];
        named.chain(others.into_iter().flatten()).collect()
    }
}

fn undoing(tasks: &str) -> String {
    format!("run `leasehold cancel {tasks}` and `leasehold remove --forget {tasks}`")
}

/// The reasons to ask before an append: its new rows look like earlier ones, or would run with other settings.
pub fn doubts_about(preview: &Appended) -> Vec<String> {
    preview.lookalike_warning().into_iter().chain(preview.settings_warning()).collect()
}
