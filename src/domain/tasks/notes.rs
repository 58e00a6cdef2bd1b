//! What leasehold has noted about the origin of a task's settings. The notes follow every copy of the task.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::domain::text::json;

/// The stored notes are one map of variables, with these two entries beside them. No variable can have such a name, and the
/// store searches for the first.
const CHANGES: &str = "changed=";
const PROJECT_CHECK: &str = "project_check=";

/// What leasehold has noted about the origin of a task's settings. A new task has no notes.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct TaskNotes {
    /// The values in `env` that come from the task's row of a batch. They stay stored, since a retry has no other source for them.
    pub(crate) row_env: BTreeMap<String, String>,
    /// How the task differs from what its row first ran, by the name of each part.
    pub(crate) changes: BTreeMap<String, Change>,
    /// Whether the check is that of the project file, and was not given for this task.
    pub(crate) has_project_check: bool,
    /// The variables that have the value of the submitter's shell. Only their placeholders in `env` store this.
    pub(crate) copied: BTreeMap<String, Copied>,
    /// The variables that a retry has taken from its caller's shell, each with whether it is known to have changed. Never stored.
    pub(crate) refilled: BTreeMap<String, bool>,
    /// Whether the task starts out paused. Never stored, so no copy of the task inherits it.
    pub(crate) is_held: bool,
}

/// A part of a task that has changed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Change {
    /// The hash of the original value, so that a change back removes the record.
    pub original: String,
    pub text: String,
}

/// How a value that was copied from a shell is stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Copied {
    Hidden,
    /// A short hash, so that a retry can warn that the value has changed.
    Fingerprinted,
}

impl TaskNotes {
    pub(super) fn has_nothing_to_store(&self) -> bool {
        self.row_env.is_empty() && self.changes.is_empty() && !self.has_project_check
    }
}

impl Serialize for TaskNotes {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let mut entries = self.row_env.clone();
        if !self.changes.is_empty() {
            entries.insert(CHANGES.into(), json::dumps(&self.changes));
        }
        if self.has_project_check {
            entries.insert(PROJECT_CHECK.into(), String::new());
        }
        entries.serialize(to)
    }
}

impl<'de> Deserialize<'de> for TaskNotes {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<TaskNotes, D::Error> {
        let mut row_env = BTreeMap::<String, String>::deserialize(from)?;
        let has_project_check = row_env.remove(PROJECT_CHECK).is_some();
        // The record only labels results, so a damaged one must not keep its task from running.
        let changes = row_env.remove(CHANGES).and_then(|text| serde_json::from_str(&text).ok());
        Ok(TaskNotes {
            row_env,
            changes: changes.unwrap_or_default(),
            has_project_check,
            ..TaskNotes::default()
        })
    }
}
