//! What must change in a batch so that it matches a to-do list.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::row_key::{item_key, loosely};
use crate::domain::text::fnv::fnv;
use crate::domain::title::has_ticked_box;

/// A to-do list as it is today. [`NewBatch::of_list`](crate::client::NewBatch::of_list) makes it a batch.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct TodoList {
    /// Tells this list from others of the same batch, for example by its file, clone and branch. A list withdraws only its own
    /// items.
    pub source: String,
    /// Its items, from the top.
    pub items: Vec<TodoItem>,
}

/// An item of a [`TodoList`], with its sub-items.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct TodoItem {
    /// The text, which fills `{line}`.
    pub text: String,
    /// Its checkbox.
    pub checkbox: Checkbox,
    /// Whether it starts only when the item above it is merged.
    pub follows_previous: bool,
}

/// The checkbox of a [`TodoItem`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Checkbox {
    /// It is a plain bullet. Beside an open checkbox, that is a note and no item.
    Absent,
    /// It is not done yet.
    Open,
    /// It is done.
    Ticked,
}

impl TodoList {
    /// A list with these items.
    pub fn new(source: impl Into<String>, items: Vec<TodoItem>) -> TodoList {
        TodoList { source: source.into(), items }
    }

    /// The items that are not ticked.
    pub(crate) fn unticked(&self) -> impl Iterator<Item = &TodoItem> {
        self.items.iter().filter(|item| item.checkbox != Checkbox::Ticked)
    }

    fn has(&self, checkbox: Checkbox) -> bool {
        self.items.iter().any(|item| item.checkbox == checkbox)
    }
}

impl TodoItem {
    /// An item that follows no other.
    pub fn new(text: impl Into<String>, checkbox: Checkbox) -> TodoItem {
        TodoItem { text: text.into(), checkbox, follows_previous: false }
    }
}

/// A row that was queued before.
#[derive(Debug, Clone)]
pub(crate) struct Row {
    /// `None` for a row of another batch with the same name.
    pub number: Option<i32>,
    pub text: String,
    /// `None` if no list has had it yet, as after a plain append.
    pub source: Option<String>,
    pub progress: Progress,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Progress {
    NotStarted,
    Started,
    Ended,
    /// It was cancelled or discarded.
    Dropped,
    Expired,
    Withdrawn,
}

/// Why a list no longer asks for a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Removal {
    Ticked,
    /// It was reworded or deleted.
    Unlisted,
}

/// Rows are named by their indexes among the given ones.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Plan {
    /// The new items, by their indexes among the unticked ones.
    pub added: Vec<usize>,
    pub known: Vec<usize>,
    /// The known rows that had started before the lines below their first were changed.
    pub amended: Vec<usize>,
    /// The number of each row of the list, with that of the row that it follows.
    pub order: Vec<(i32, Option<i32>)>,
    /// The unfinished rows that the list no longer asks for.
    pub removed: Vec<(usize, Removal)>,
    /// The rows that had expired, and that a new one replaces.
    pub replaced: Vec<usize>,
    /// Each new row that resembles a started one, by its number, with that row.
    pub lookalikes: Vec<(i32, usize)>,
    /// The hashes of the bullets that are notes.
    pub notes: BTreeSet<u64>,
    pub repeated: usize,
}

/// The rows that were queued before, to look up the items of a list.
struct Queued<'a> {
    rows: &'a [Row],
    keys: Vec<String>,
    /// The rows that count as queued, by their keys.
    live: HashMap<String, usize>,
    /// The started rows whose text the list no longer has, by the keys of their first lines.
    unlisted: HashMap<String, usize>,
}

impl<'a> Queued<'a> {
    fn new(list: &TodoList, rows: &'a [Row]) -> Queued<'a> {
        let keys = Vec::from_iter(rows.iter().map(|row| item_key(&row.text)));
        let items: HashMap<String, &TodoItem> =
            list.items.iter().rev().map(|item| (item_key(&item.text), item)).collect();
        let mut live = HashMap::new();
        let mut unlisted = HashMap::new();
        for (index, (row, key)) in rows.iter().zip(&keys).enumerate() {
            let is_own = row.source.as_ref().is_none_or(|source| *source == list.source);
            match (row.progress, items.get(key)) {
                (Progress::Expired | Progress::Withdrawn, _) => continue,
                // Its agent would get the old ticks of its sub-items.
                (Progress::NotStarted, Some(item))
                    if row.source.as_ref() == Some(&list.source)
                        && ticks(&item.text) != ticks(&row.text) =>
                {
                    continue;
                }
                (Progress::Started | Progress::Ended, None) if is_own => {
                    unlisted.insert(first_line_key(&row.text), index);
                }
                _ => {}
            }
            live.insert(key.clone(), index);
        }
        Queued { rows, keys, live, unlisted }
    }

    /// Each unlisted row stands for one item at most.
    fn row_of(&mut self, item: &TodoItem, key: &str) -> Option<usize> {
        self.live.get(key).copied().or_else(|| self.unlisted.remove(&first_line_key(&item.text)))
    }
}

fn first_line_key(text: &str) -> String {
    item_key(text.lines().next().unwrap_or_default())
}

/// For each line below the first, whether it is ticked.
fn ticks(text: &str) -> Vec<bool> {
    text.lines().skip(1).filter(|line| !line.trim().is_empty()).map(has_ticked_box).collect()
}

/// `old_notes` are those of the last plan for this list. They stay notes, so that ticking the last checkbox queues nothing.
pub(crate) fn plan(list: &TodoList, rows: &[Row], old_notes: &BTreeSet<u64>) -> Plan {
    let mut queued = Queued::new(list, rows);
    let has_open_box = list.has(Checkbox::Open);
    let has_tick = list.has(Checkbox::Ticked);

    let mut plan = Plan::default();
    let mut last_number = rows.iter().filter_map(|row| row.number).max().unwrap_or(0);
    let mut listed = HashSet::new();
    let mut ticked = HashSet::new();
    let mut added = HashMap::new();
    let mut previous = None;
    let mut unticked = 0..;
    for item in &list.items {
        let key = item_key(&item.text);
        previous = previous.filter(|_| item.follows_previous);
        if item.checkbox == Checkbox::Ticked {
            // Its result will still be merged.
            let row = queued.live.get(&key).map(|row| &rows[*row]);
            let running = row.filter(|row| row.progress == Progress::Started);
            previous = running.and_then(|row| row.number).or(previous);
            ticked.insert(key);
            continue;
        }
        let index = unticked.next();
        if !listed.insert(key.clone()) {
            plan.repeated += 1;
            continue;
        }
        let hash = fnv(key.as_bytes());
        let hash = (hash ^ (hash >> 64)) as u64;
        let is_note = item.checkbox == Checkbox::Absent
            && (has_open_box || has_tick && old_notes.contains(&hash));
        let number = match queued.row_of(item, &key) {
            Some(row) => {
                plan.known.push(row);
                plan.amended.extend((queued.keys[row] != key).then_some(row));
                rows[row].number
            }
            None if is_note => {
                plan.notes.insert(hash);
                None
            }
            None => {
                last_number += 1;
                plan.added.extend(index);
                added.insert(key, last_number);
                Some(last_number)
            }
        };
        plan.order.extend(number.map(|number| (number, previous)));
        previous = number.or(previous);
    }
    plan.add_leftovers(&list.source, &queued, &ticked, &added);
    plan
}

impl Plan {
    /// Decides about the rows that stand for no open item. `added` has the numbers of the new rows by their keys.
    fn add_leftovers(
        &mut self,
        source: &str,
        queued: &Queued<'_>,
        ticked: &HashSet<String>,
        added: &HashMap<String, i32>,
    ) {
        let loose = |key: &String| loosely(std::slice::from_ref(key));
        let alike: HashMap<_, _> =
            added.iter().map(|(key, number)| (loose(key), *number)).collect();
        let known: HashSet<&String> = self.known.iter().map(|row| &queued.keys[*row]).collect();
        for (index, (row, key)) in queued.rows.iter().zip(&queued.keys).enumerate() {
            if row.progress == Progress::Expired && added.contains_key(key) {
                self.replaced.push(index);
            }
            if known.contains(key)
                || matches!(row.progress, Progress::Expired | Progress::Withdrawn)
            {
                continue;
            }
            let removal = if ticked.contains(key) { Removal::Ticked } else { Removal::Unlisted };
            // Only a tick shows that a row without a source is meant.
            let is_own = row.source.as_ref().map_or(removal == Removal::Ticked, |it| it == source);
            if is_own && matches!(row.progress, Progress::NotStarted | Progress::Started) {
                self.removed.push((index, removal));
            }
            if !is_own || row.progress != Progress::NotStarted {
                self.lookalikes.extend(alike.get(&loose(key)).map(|number| (*number, index)));
            }
        }
    }
}

#[cfg(test)]
mod tests;
