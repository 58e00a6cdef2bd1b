//! Records how a task of a batch differs from what its row first ran, so that its results are not credited to the wrong parameters.

use sha2::{Digest, Sha256};

use super::notes::Change;
use super::settings::TaskSettings;
use crate::domain::text::secret::masked;
use crate::domain::text::words::shortened;

const MAX_CHARS: usize = 200;

/// A part of a task, before and after a retry or an edit.
pub(crate) struct Part {
    pub name: String,
    pub old: String,
    pub new: String,
    /// Describes the new value. Absent if the value must not be stored.
    pub text: Option<String>,
}

impl TaskSettings {
    /// Describes the changes. Tasks that were changed in the same way have the same text.
    pub(crate) fn changes(&self) -> Option<String> {
        let texts = self.notes.changes.values().map(|change| change.text.clone());
        texts.reduce(|all, text| format!("{all}; {text}"))
    }

    /// The variables that were filled from the task's row, also if they have been replaced since.
    pub(crate) fn row_variables(&self) -> Vec<String> {
        let replaced = self.notes.changes.keys().filter_map(|part| part.strip_prefix('$'));
        self.notes.row_env.keys().cloned().chain(replaced.map(str::to_owned)).collect()
    }

    /// Takes over the record of `old`, and adds the parts that differ.
    pub(crate) fn record_changes(&mut self, old: &TaskSettings, parts: Vec<Part>) {
        let hash = |value: &str| {
            let hash = Sha256::digest([old.batch.as_deref().unwrap_or_default(), value].join("\0"));
            format!("{:08x}", u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]]))
        };
        let mut changes = old.notes.changes.clone();
        for Part { name, old, new, text } in parts.into_iter().filter(|it| it.old != it.new) {
            let original = changes.remove(&name).map_or_else(|| hash(&old), |it| it.original);
            if original == hash(&new) {
                self.keep_variables(name.strip_prefix('$').map(str::to_owned).as_slice());
                continue;
            }
            // The hash distinguishes values that the text does not show in full.
            let text = match text.map(|text| masked(&text).replace('\0', "")) {
                Some(text) if text.chars().count() <= MAX_CHARS => text,
                Some(text) => format!("{} (#{:.6})", shortened(&text, MAX_CHARS), hash(&text)),
                None => format!("{name} (#{:.6})", hash(&new)),
            };
            changes.insert(name, Change { original, text });
        }
        self.notes.changes = changes;
    }
}
