//! Lets a retry check a task's variables after their values are erased.
//!
//! The stored settings have a placeholder for each value. It is `***` for a value that was copied
//! from the submitter's shell, and `***SALT:HASH` for one that was spelled out. The hash is short, since it only has to catch an
//! accident. A harmless setting is stored as it is, or as `***=VALUE` if it was copied. A value that was spelled out, equalled
//! the shell's and does not look secret has `***~HASH`: it counts as copied, but a retry can warn that it has changed.

use sha2::{Digest, Sha256};

use super::notes::Copied;
use super::settings::TaskSettings;
use crate::domain::text::secret::{HIDDEN, is_secret, masked};

/// The start of a fingerprint.
const COMPARED: &str = "***~";

/// The variables whose values are kept, besides empty ones and those that end with `_THREADS`. docs/reference/configuration.md lists them.
const HARMLESS: [&str; 12] = [
    "CUDA_VISIBLE_DEVICES",
    "GOMAXPROCS",
    "HF_HUB_OFFLINE",
    "NODE_ENV",
    "NO_COLOR",
    "PYTHONHASHSEED",
    "PYTHONUNBUFFERED",
    "RUST_BACKTRACE",
    "RUST_LOG",
    "TOKENIZERS_PARALLELISM",
    "TQDM_DISABLE",
    "WANDB_MODE",
];
/// Most keys and tokens are longer.
const MAX_HARMLESS_BYTES: usize = 31;

fn is_harmless(name: &str, value: &str) -> bool {
    (name.ends_with("_THREADS") || HARMLESS.contains(&name) || value.is_empty())
        && value.len() <= MAX_HARMLESS_BYTES
        && value.chars().all(|c| c.is_ascii_alphanumeric() || "_,=:-".contains(c))
}

impl TaskSettings {
    /// Notes that these variables have the values of the submitter's shell, so a retry may take newer ones from its own.
    pub(crate) fn mark_copied(&mut self, names: impl IntoIterator<Item: AsRef<str>>) {
        let marks = names.into_iter().map(|name| (name.as_ref().to_owned(), Copied::Hidden));
        self.notes.copied.extend(marks);
    }

    /// Does that for each variable that was spelled out with the shell's own value, as by `--env TOKEN=$TOKEN`.
    pub(crate) fn mark_equal(&mut self, in_shell: impl Fn(&str) -> Option<String>) {
        let is_equal = |(name, value): &(&String, &String)| {
            in_shell(name).as_ref() == Some(value)
                && !is_harmless(name, value)
                && !self.is_copied(name)
                && !self.notes.refilled.contains_key(*name)
        };
        let mark = |(name, value): (&String, &String)| {
            let is_compared = !is_secret(name) && masked(value) == *value;
            (name.clone(), if is_compared { Copied::Fingerprinted } else { Copied::Hidden })
        };
        let marks: Vec<_> = self.env.iter().filter(is_equal).map(mark).collect();
        self.notes.copied.extend(marks);
    }

    pub(crate) fn is_copied(&self, name: &str) -> bool {
        self.notes.copied.contains_key(name)
    }

    /// Recovers those notes from the placeholders of settings that were just read. Returns the variables that have no value there.
    pub(crate) fn read_placeholders(&mut self) -> Vec<String> {
        let (mut copied, mut erased) = (Vec::new(), Vec::new());
        for (name, value) in &mut self.env {
            if let Some(kept) = value.strip_prefix(HIDDEN).and_then(|it| it.strip_prefix('=')) {
                *value = kept.into();
                copied.push(name.clone());
            } else if value.starts_with(COMPARED) {
                self.notes.copied.insert(name.clone(), Copied::Fingerprinted);
                erased.push(name.clone());
            } else if !is_harmless(name, value) {
                let is_copied = value == HIDDEN && !self.notes.row_env.contains_key(name);
                copied.extend(is_copied.then(|| name.clone()));
                erased.push(name.clone());
            }
        }
        self.mark_copied(copied);
        erased
    }

    /// Sets a variable to a value that was spelled out.
    pub(crate) fn set_variable(&mut self, name: &str, value: &str) {
        self.notes.copied.remove(name);
        self.notes.refilled.remove(name);
        self.notes.row_env.retain(|key, kept| key != name || kept == value);
        self.env.insert(name.into(), value.into());
    }

    /// Replaces the values by their placeholders. The tasks of a batch share a salt, so that they can share their settings.
    pub(crate) fn seal(&mut self, task_id: &str) {
        let salt = self.batch.as_deref().unwrap_or(task_id);
        for (name, value) in &mut self.env {
            *value = match (self.notes.copied.get(name), is_harmless(name, value)) {
                _ if self.notes.row_env.contains_key(name) => HIDDEN.into(),
                (Some(_), true) => format!("{HIDDEN}={value}"),
                (Some(Copied::Fingerprinted), false) => fingerprint(name, value),
                (Some(Copied::Hidden), false) => HIDDEN.into(),
                (None, true) => continue,
                (None, false) => placeholder(salt, name, value),
            };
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
        if let Some(parameter) = self.notes.row_env.get(name) {
            return Some(parameter == value);
        }
        let stored = self.env.get(name).filter(|_| !self.is_copied(name))?;
        if is_harmless(name, stored) {
            return Some(stored == value);
        }
        let (salt, _) = stored.strip_prefix(HIDDEN)?.rsplit_once(':')?;
        Some(placeholder(salt, name, value) == *stored)
    }

    /// Whether the task is known to have run without this value. Secrets do not count, since a new key changes no result.
    pub(crate) fn lacks_value(&self, name: &str, value: &str) -> bool {
        let differs = match self.env.get(name) {
            None => true,
            Some(stored) if stored.starts_with(COMPARED) => *stored != fingerprint(name, value),
            Some(stored) if stored.starts_with(HIDDEN) => {
                self.was_given(name, value) == Some(false)
            }
            Some(stored) => stored != value,
        };
        differs && !is_secret(name) && masked(value) == value
    }

    /// The harmless settings, whose values stay stored when the task ends.
    pub(crate) fn kept_variables(&self) -> impl Iterator<Item = (&String, &String)> {
        self.env.iter().filter(|(name, value)| is_harmless(name, value))
    }

    /// Replaces a placeholder by a value from the caller's shell. Returns false if the task was given another value.
    pub(crate) fn refill(&mut self, name: &str, value: &str) -> bool {
        if self.was_given(name, value) == Some(false) {
            return false;
        }
        let old = self.env.insert(name.into(), value.into()).unwrap_or_default();
        let is_changed = old.starts_with(COMPARED) && old != fingerprint(name, value);
        self.notes.refilled.insert(name.into(), is_changed);
        true
    }

    /// The variables that [`refill`](Self::refill) has set, each with whether it is known to have changed.
    pub(crate) fn refilled(&self) -> impl Iterator<Item = (&str, bool)> {
        self.notes.refilled.iter().map(|(name, is_changed)| (name.as_str(), *is_changed))
    }
}

fn fingerprint(name: &str, value: &str) -> String {
    let hash = Sha256::digest([name, value].join("\0"));
    format!("{COMPARED}{:02x}{:02x}", hash[0], hash[1])
}

fn placeholder(salt: &str, name: &str, value: &str) -> String {
    let hash = Sha256::digest([salt, name, value].join("\0"));
    format!("{HIDDEN}{salt}:{:08x}", u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]]))
}
