//! Lets a retry check a task's variables after their values are erased.
//!
//! The stored settings have a placeholder for each value, which earlier releases ignore. It is `***` for a value that was copied
//! from the submitter's shell, and `***SALT:HASH` for one that was spelled out. The hash is short, since it only has to catch an
//! accident.

use sha2::{Digest, Sha256};

use super::settings::TaskSettings;
use crate::domain::text::secret::HIDDEN;

/// Prefixes of entries in `parameter_env`, since `TaskSettings` cannot gain a field. These entries are never stored.
const COPIED: &str = "=copied=";
const REFILLED: &str = "=refilled=";

impl TaskSettings {
    /// Notes that these variables have the values of the submitter's shell, so a retry may take newer ones from its own.
    #[doc(hidden)]
    pub fn mark_copied(&mut self, names: impl IntoIterator<Item: AsRef<str>>) {
        let marks = names.into_iter().map(|name| [COPIED, name.as_ref()].concat());
        self.parameter_env.extend(marks.map(|mark| (mark, String::new())));
    }

    /// Recovers those notes from the placeholders of settings that were just read.
    pub(crate) fn read_placeholders(&mut self) {
        let mut copied = self.env.clone();
        copied.retain(|name, value| value == HIDDEN && !self.parameter_env.contains_key(name));
        self.mark_copied(copied.keys());
    }

    /// Sets a variable to a value that was spelled out.
    pub(crate) fn set_variable(&mut self, name: &str, value: &str) {
        self.parameter_env.retain(|key, kept| match key.rsplit_once('=') {
            Some((mark, marked)) => mark.is_empty() || marked != name,
            None => key != name || kept == value,
        });
        self.env.insert(name.into(), value.into());
    }

    /// Replaces the values by their placeholders. The tasks of a batch share a salt, so that they can share their settings.
    pub(crate) fn seal(&mut self, task_id: &str) {
        let salt = self.batch.as_deref().unwrap_or(task_id);
        for (name, value) in &mut self.env {
            let has_source = self.parameter_env.contains_key(name)
                || self.parameter_env.contains_key(&[COPIED, name].concat());
            *value = if has_source { HIDDEN.into() } else { placeholder(salt, name, value) };
        }
    }

    /// The settings as the store keeps them.
    pub(crate) fn sealed_text(&self, task_id: &str) -> String {
        if self.env.is_empty() {
            return self.text();
        }
        let mut settings = self.clone();
        settings.seal(task_id);
        settings.text()
    }

    /// Whether an ended task was given this value. Returns `None` unless some value was spelled out for the variable.
    pub(crate) fn was_given(&self, name: &str, value: &str) -> Option<bool> {
        if let Some(parameter) = self.parameter_env.get(name) {
            return Some(parameter == value);
        }
        let stored = self.env.get(name)?;
        let (salt, _) = stored.strip_prefix(HIDDEN)?.rsplit_once(':')?;
        Some(placeholder(salt, name, value) == *stored)
    }

    /// Replaces a placeholder by a value from the caller's shell. Returns false if the task was given another value.
    pub(crate) fn refill(&mut self, name: &str, value: &str) -> bool {
        if self.was_given(name, value) == Some(false) {
            return false;
        }
        self.env.insert(name.into(), value.into());
        self.parameter_env.insert([REFILLED, name].concat(), String::new());
        true
    }

    /// The variables that [`refill`](Self::refill) has set.
    pub(crate) fn refilled(&self) -> impl Iterator<Item = &str> {
        self.parameter_env.keys().filter_map(|key| key.strip_prefix(REFILLED))
    }
}

fn placeholder(salt: &str, name: &str, value: &str) -> String {
    let hash = Sha256::digest([salt, name, value].join("\0"));
    format!("{HIDDEN}{salt}:{:08x}", u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]]))
}
