//! Notices that the user has taken a part of a result by hand, or another version of it.
//!
//! Such a squash has neither our trailers nor the whole change. Its trace is in the lines that only the result had. Whether the
//! rest was rejected or postponed is unknown, so it is merged only on request.

use std::collections::{HashMap, HashSet};
use std::rc::Rc;

use super::ledger::{Entry, Target};
use super::repository::Repository;
use crate::domain::merge::Work;
use crate::worktree::Result;

/// How much of the newest commits of a base is read.
const MAX_COMMITS: &str = "--max-count=200";
const MAX_PATCH_BYTES: usize = 8 << 20;
/// Both keep the arguments of `git grep` small.
const MAX_SEARCHED: usize = 200;
const MAX_LINE_CHARS: usize = 120;

/// The added and the removed lines of each file, with their sign, by the header of its patch.
#[derive(Default)]
pub(super) struct Edits(HashMap<String, HashSet<String>>);

impl Edits {
    fn parse(patch: &str) -> Edits {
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

    /// Anybody who edits a line removes it too, so removals count only in a file that gains nothing.
    fn without_replaced(mut self) -> Edits {
        for lines in self.0.values_mut() {
            if lines.iter().any(|line| line.starts_with('+')) {
                lines.retain(|line| line.starts_with('+'));
            }
        }
        self
    }

    /// The lines of each file that `other` has enough of: a third in that file, or most of them in another one.
    fn found_in(&self, other: &Edits) -> Vec<&String> {
        let total: usize = self.0.values().map(HashSet::len).sum();
        let mut found = Vec::new();
        for (name, own) in &self.0 {
            for (other_name, lines) in &other.0 {
                let is_same = name == other_name;
                let shared = own.iter().filter(|it| is_same || it.starts_with('+'));
                let shared = Vec::from_iter(shared.filter(|it| lines.contains(*it)));
                let is_enough = match is_same {
                    true => 3 * shared.len() >= own.len(),
                    false => 2 * shared.len() > own.len() && shared.len() >= 3,
                };
                found.extend(shared.into_iter().filter(|_| is_enough));
            }
        }
        // One common line is chance, unless the change has hardly more.
        if found.len() < 2 && total > 2 { Vec::new() } else { found }
    }
}

impl Repository {
    /// Whether the base has got lines of the work since a merged branch offered it, but no commit with all of it.
    pub(super) fn has_part(&self, target: &Target, work: &Work) -> bool {
        let (tip, offered) = match target.held(&work.tree_id) {
            Some(_) => (&target.tip, target.entries.clone()),
            None => (&work.merged_tip, self.last_offered(work)),
        };
        let base = &target.base;
        let fork = tip.as_ref().and_then(|tip| self.merge_base(base, tip).ok()?);
        let Some(fork) = fork.filter(|fork| **fork != **base) else { return false };
        let (own, others): (Vec<_>, Vec<_>) =
            offered.iter().partition(|entry| entry.work.tree_id == work.tree_id);
        own.iter().any(|entry| self.has_traces([&fork, base], entry, &others).unwrap_or(false))
    }

    fn has_traces(
        &self,
        [fork, base]: [&str; 2],
        entry: &Entry,
        others: &[&Entry],
    ) -> Result<bool> {
        let [before, after] = &entry.change;
        let (gained, mut own) = (self.edits_since(fork, base)?, self.edits_of(entry)?);
        if own.found_in(&gained).is_empty() || self.holds(base, Some(before), after)? {
            return Ok(false);
        }
        // The base may have these from another result, or copied them from its own files, like the header of a license.
        let mut common = HashSet::new();
        for other in others {
            common.extend(self.edits_of(other)?.0.into_values().flatten());
        }
        let added = own.found_in(&gained).into_iter().filter_map(|line| line.strip_prefix('+'));
        let patterns = Vec::from_iter(added.take(MAX_SEARCHED).flat_map(|text| ["-e", text]));
        if !patterns.is_empty() {
            let grep = ["grep", "-IFho", "--no-line-number", "--no-column", "--no-color"];
            let known = self.ask(&[&grep[..], &patterns, &[fork, "--"]].concat())?;
            common.extend(known.lines().map(|text| format!("+{text}")));
        }
        own.0.values_mut().for_each(|lines| lines.retain(|line| !common.contains(line)));
        Ok(!own.found_in(&gained).is_empty())
    }

    fn edits_of(&self, Entry { change: [before, after], .. }: &Entry) -> Result<Edits> {
        Ok(self.edits(&["diff", before, after])?.without_replaced())
    }

    /// The results of one night share their fork, so this is read once. A later revert does not hide what a commit has added.
    fn edits_since(&self, fork: &str, tip: &str) -> Result<Rc<Edits>> {
        let range = format!("{fork}..{tip}");
        if let Some(known) = self.edits.borrow().get(&range) {
            return Ok(Rc::clone(known));
        }
        let edits = self.edits(&["log", "--first-parent", "--format=", MAX_COMMITS, &range])?;
        Ok(Rc::clone(self.edits.borrow_mut().entry(range).or_insert(Rc::new(edits))))
    }

    fn edits(&self, command: &[&str]) -> Result<Edits> {
        let format = ["-U0", "--no-renames", "--no-color", "--no-ext-diff", "--no-textconv"];
        let args = [command, &format, &["--no-prefix", "--"]].concat();
        Ok(Edits::parse(&String::from_utf8_lossy(&self.git.beginning(args, MAX_PATCH_BYTES)?)))
    }
}
