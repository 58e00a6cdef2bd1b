//! Compares patches as sets of lines, ignoring their order and position.

use std::collections::{BTreeSet, HashMap, HashSet};

use crate::worktree::Result;
use crate::worktree::disposable::LOCK_FILES;

/// Longer lines are truncated, since they are passed to `git grep` as arguments.
const MAX_LINE_CHARS: usize = 120;

/// Maps each file's `diff --git` header to its changed lines, which keep their `+` or `-`.
#[derive(Clone, Default)]
pub(super) struct Edits(HashMap<String, HashSet<String>>);

impl Edits {
    pub fn parse(patch: &str) -> Edits {
        let mut edits = Edits::default();
        for file in format!("\n{patch}").split("\ndiff --git ").skip(1) {
            let (header, hunks) = file.split_once("\n@@").unwrap_or((file, ""));
            let lines = hunks.lines().filter_map(|line| {
                let (sign, text) = line.split_at_checked(1)?;
                let text = text.trim().chars().take(MAX_LINE_CHARS);
                let is_edit = ["+", "-"].contains(&sign) && line.contains(char::is_alphanumeric);
                is_edit.then(|| sign.chars().chain(text).collect())
            });
            let name = header.lines().next().unwrap_or_default();
            edits.0.entry(name.into()).or_default().extend(lines);
        }
        edits
    }

    /// Drops lock files, and the removed lines of files that also gain lines. Unrelated changes often share those.
    pub fn distinctive(mut self) -> Edits {
        self.0.retain(|name, _| !LOCK_FILES.iter().any(|file| name.ends_with(file)));
        for lines in self.0.values_mut().filter(|it| it.iter().any(|line| line.starts_with('+'))) {
            lines.retain(|line| line.starts_with('+'));
        }
        self
    }

    /// Finds files that `other` has copied or renamed: one of its files adds at least 80% of the same lines. Returns those lines.
    fn copied_to<'a>(&'a self, other: &'a Edits) -> Vec<&'a String> {
        let mut copied = Vec::new();
        for (own, lines) in
            self.0.values().flat_map(|own| other.0.values().map(move |it| (own, it)))
        {
            let shared = Vec::from_iter(own.intersection(lines).filter(|it| it.starts_with('+')));
            if shared.len() >= 3 && 5 * shared.len() >= 4 * own.len() {
                copied.extend(shared);
            }
        }
        copied
    }

    /// The lines that both patches change in the same file.
    fn shared_with<'a>(&'a self, other: &'a Edits) -> Vec<&'a String> {
        let shared =
            self.0.iter().filter_map(|(name, own)| Some(own.intersection(other.0.get(name)?)));
        shared.flatten().collect()
    }

    /// Whether `other` overlaps enough to be a partial copy. The threshold is lower if they conflict, because the result has to
    /// leave the merged branch anyway.
    pub fn overlaps(&self, other: &Edits, conflicts: impl Fn() -> Result<bool>) -> Result<bool> {
        let total: usize = self.0.values().map(HashSet::len).sum();
        let shared = self.shared_with(other).len();
        Ok(2 * shared > total
            || !self.copied_to(other).is_empty()
            || shared >= 2 && 4 * shared >= total && conflicts()?)
    }

    pub fn lines(&self) -> impl Iterator<Item = &String> {
        self.0.values().flatten()
    }

    /// The added lines that overlap with `other`, without their `+`.
    pub fn additions_in<'a>(&'a self, other: &'a Edits) -> BTreeSet<&'a str> {
        let found = self.copied_to(other).into_iter().chain(self.shared_with(other));
        found.filter_map(|line| line.strip_prefix('+')).collect()
    }

    pub fn remove(&mut self, common: &HashSet<String>) {
        self.0.values_mut().for_each(|lines| lines.retain(|line| !common.contains(line)));
    }
}
