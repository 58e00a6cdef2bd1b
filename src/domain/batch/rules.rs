//! How a batch compares its rows and their code. It remembers that from one append to the next.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Rules {
    /// Whether `1e-3` is the same as `0.001`.
    pub by_value: bool,
    /// The files that its rows have come from. Adding rows to one of them does not change the code.
    pub row_files: BTreeSet<String>,
    /// The columns that an append has added, and that no placeholder uses. Earlier rows lack them, so they tell no rows apart.
    pub extra_columns: BTreeSet<String>,
    /// All of its columns that no placeholder uses.
    pub unused_columns: BTreeSet<String>,
}

impl Rules {
    /// The rules after an append, whose own rules are `given`. `added` are its new columns, and `used` those of its placeholders.
    pub fn after_append(mut self, given: Rules, added: &[String], used: &[String]) -> Rules {
        self.by_value |= given.by_value;
        self.row_files.extend(given.row_files);
        self.unused_columns.extend(given.unused_columns);
        self.unused_columns.retain(|column| !used.contains(column));
        self.extra_columns.extend(added.iter().cloned());
        self.extra_columns.retain(|column| !used.contains(column));
        self
    }
}
