//! The queued tasks of each class and submitter, in queue order.
//!
//! The store has no such index, since it would slow down every submit. A fair worker keeps this one in memory.

use std::collections::{BTreeSet, HashMap};
use std::ops::Bound::{Excluded, Unbounded};

/// The position of a task within its class.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Entry {
    /// The bits of positive numbers have their order.
    queued_at: u64,
    pub id: String,
}

impl Entry {
    pub fn new(id: String, queued_at: Option<f64>) -> Entry {
        Entry { queued_at: queued_at.unwrap_or(0.0).max(0.0).to_bits(), id }
    }
}

/// The entries by the name of their class, and then by submitter.
#[derive(Debug, Default)]
pub(crate) struct SubmitterIndex(HashMap<String, HashMap<String, BTreeSet<Entry>>>);

impl SubmitterIndex {
    pub fn insert(&mut self, class: String, submitter: String, entry: Entry) {
        self.0.entry(class).or_default().entry(submitter).or_default().insert(entry);
    }

    pub fn remove(&mut self, class: &str, submitter: &str, entry: &Entry) {
        if let Some(entries) = self.0.get_mut(class).and_then(|it| it.get_mut(submitter)) {
            entries.remove(entry);
        }
    }

    /// The submitters that have tasks in a class.
    pub fn submitters(&self, class: &str) -> impl Iterator<Item = &String> {
        let all = self.0.get(class).into_iter().flatten();
        all.filter(|(_, entries)| !entries.is_empty()).map(|(submitter, _)| submitter)
    }

    /// Up to `count` entries of a submitter in a class.
    pub fn page(
        &self,
        class: &str,
        submitter: &str,
        after: Option<&Entry>,
        count: usize,
    ) -> Vec<Entry> {
        let entries = self.0.get(class).and_then(|it| it.get(submitter));
        let range = (after.map_or(Unbounded, Excluded), Unbounded);
        entries
            .into_iter()
            .flat_map(|it| it.range::<Entry, _>(range))
            .take(count)
            .cloned()
            .collect()
    }
}
