//! The lines of a patch without their places, for finding a change in another one.

use std::collections::{BTreeSet, HashMap, HashSet};

use crate::worktree::disposable::LOCK_FILES;

/// Lines become arguments of `git grep`.
const MAX_LINE_CHARS: usize = 120;

/// The added and the removed lines of each file, with their sign, by the header of its patch.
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

    /// Leaves out what anybody's change may have: the entries of a lock file, and the old version of an edited line.
    pub fn telling(mut self) -> Edits {
        self.0.retain(|name, _| !LOCK_FILES.iter().any(|file| name.ends_with(file)));
        for lines in self.0.values_mut().filter(|it| it.iter().any(|line| line.starts_with('+'))) {
            lines.retain(|line| line.starts_with('+'));
        }
        self
    }

    /// The added lines of each file that `other` has nearly whole, under any name.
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

    /// The lines that `other` has in the same file.
    fn shared_with<'a>(&'a self, other: &'a Edits) -> Vec<&'a String> {
        let shared =
            self.0.iter().filter_map(|(name, own)| Some(own.intersection(other.0.get(name)?)));
        shared.flatten().collect()
    }

    /// A result that conflicts leaves the merged branch in any case, so a weaker trace is enough there.
    pub fn has_trace_in(&self, other: &Edits, conflicts: impl Fn() -> bool) -> bool {
        let total: usize = self.0.values().map(HashSet::len).sum();
        let shared = self.shared_with(other).len();
        2 * shared > total
            || !self.copied_to(other).is_empty()
            || shared >= 2 && 4 * shared >= total && conflicts()
    }

    pub fn lines(&self) -> impl Iterator<Item = &String> {
        self.0.values().flatten()
    }

    /// The texts of the added lines that count as a trace in `other`, sorted.
    pub fn additions_in<'a>(&'a self, other: &'a Edits) -> BTreeSet<&'a str> {
        let found = self.copied_to(other).into_iter().chain(self.shared_with(other));
        found.filter_map(|line| line.strip_prefix('+')).collect()
    }

    pub fn remove(&mut self, common: &HashSet<String>) {
        self.0.values_mut().for_each(|lines| lines.retain(|line| !common.contains(line)));
    }
}
