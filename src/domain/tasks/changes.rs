//! Records how a task of a batch differs from what its row first ran, so that its results are not credited to the wrong parameters.
//!
//! The record is an entry of `parameter_env`, which follows every copy of a task. As a task option it would keep the workers of
//! earlier releases from running the task.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::settings::TaskSettings;
use crate::domain::text::json;
use crate::domain::text::secret::masked;
use crate::domain::text::words::shortened;

/// No variable can have this name. The store searches for it.
pub(crate) const KEY: &str = "changed=";
const MAX_CHARS: usize = 200;

/// A part of a task that has changed.
#[derive(Serialize, Deserialize)]
struct Change {
    /// The hash of the original value, so that a change back removes the record.
    original: String,
    text: String,
}

/// A part of a task, before and after a retry or an edit.
pub(crate) struct Part {
    pub name: String,
    pub old: String,
    pub new: String,
    /// Describes the new value. Absent if the value must not be stored.
    pub text: Option<String>,
}

impl TaskSettings {
    fn recorded_changes(&self) -> BTreeMap<String, Change> {
        let record = self.parameter_env.get(KEY);
        record.and_then(|record| serde_json::from_str(record).ok()).unwrap_or_default()
    }

    /// Describes the changes. Tasks that were changed in the same way have the same text.
    pub(crate) fn changes(&self) -> Option<String> {
        let texts = self.recorded_changes().into_values().map(|change| change.text);
        texts.reduce(|all, text| format!("{all}; {text}"))
    }

    /// The variables that were filled from the task's row, also if they have been replaced since.
    pub(crate) fn row_variables(&self) -> Vec<String> {
        let replaced = self.recorded_changes().into_keys();
        let replaced = replaced.filter_map(|part| Some(part.strip_prefix('$')?.to_owned()));
        let filled = self.parameter_env.keys().filter(|name| !name.contains('='));
        filled.cloned().chain(replaced).collect()
    }

    /// Takes over the record of `old`, and adds the parts that differ.
    pub(crate) fn record_changes(&mut self, old: &TaskSettings, parts: Vec<Part>) {
        let hash = |value: &str| {
            let hash = Sha256::digest([old.batch.as_deref().unwrap_or_default(), value].join("\0"));
            format!("{:08x}", u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]]))
        };
        let mut changes = old.recorded_changes();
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
        match changes.is_empty() {
            true => self.parameter_env.remove(KEY),
            false => self.parameter_env.insert(KEY.into(), json::dumps(&changes)),
        };
    }
}
