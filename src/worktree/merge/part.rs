//! Detects results that the user has applied by hand, in part or with large edits.
//!
//! Such a commit has no trailers and does not match the result's diff, so we look for lines that only the result had. We cannot tell
//! whether the user rejected the rest or postponed it, so it is merged only on request. A few matching lines are not enough, because
//! unrelated work shares some too. In that case the result stays in the merged branch.

use std::collections::HashSet;
use std::rc::Rc;

use super::edits::Edits;
use super::ledger::{Entry, Target};
use super::repository::Repository;
use crate::domain::merge::Work;
use crate::worktree::Result;

/// Limits on how much of the base branch's recent history is read.
const MAX_COMMITS: &str = "--max-count=200";
const MAX_PATCH_BYTES: usize = 8 << 20;
/// The maximum number of patterns for `git grep`, and of paths for `git diff`.
const MAX_SEARCHED: usize = 200;

impl Repository {
    /// Whether commits that the merged branch has not yet taken in overlap with the work, without containing all of it.
    pub(super) fn has_part(&self, target: &Target, work: &Work) -> Result<bool> {
        let is_held = target.held(&work.tree_id).is_some();
        let tip = if is_held { &target.tip } else { &work.merged_tip };
        let Some(tip) = tip.as_ref().filter(|_| self.can_merge) else { return Ok(false) };
        let base = &target.base;
        let fork = self.unless_gone(&[tip], self.merge_base(base, tip))?.flatten();
        let Some(fork) = fork.filter(|fork| **fork != **base) else { return Ok(false) };
        let offered = if is_held { target.entries.clone() } else { self.last_offered(work)? };
        let (own, others): (Vec<_>, Vec<_>) =
            offered.iter().partition(|entry| entry.work.tree_id == work.tree_id);
        for entry in own {
            if self.has_overlap([&fork, base], entry, &others)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn has_overlap(
        &self,
        [fork, base]: [&str; 2],
        entry: &Entry,
        others: &[&Entry],
    ) -> Result<bool> {
        let edits_of = |Entry { change: [before, after], .. }: &Entry| {
            let edits = self.edits(&["diff", before, after], &[]);
            self.unless_gone(&[before, after], edits).map(Option::unwrap_or_default)
        };
        let [before, after] = &entry.change;
        let mut own = Edits::clone(&*edits_of(entry)?).distinctive();
        let gained = self.gained([fork, base], entry)?;
        let conflicts = || Ok(!self.apply(base, before, after)?.is_clean);
        if !own.overlaps(&gained, conflicts)? || self.holds(base, Some(before), after)? {
            return Ok(false);
        }
        // Ignore lines that could have come from another result or an existing file, such as a license header.
        let mut common = HashSet::new();
        for other in others {
            common.extend(edits_of(other)?.lines().cloned());
        }
        let added = own.additions_in(&gained).into_iter().take(MAX_SEARCHED);
        let patterns = Vec::from_iter(added.flat_map(|text| ["-e", text]));
        if !patterns.is_empty() {
            let grep = ["grep", "-IFho", "--no-line-number", "--no-column", "--no-color"];
            let known = self.ask(&[&grep[..], &patterns, &[fork, "--"]].concat())?;
            common.extend(known.lines().map(|text| format!("+{text}")));
        }
        own.remove(&common);
        own.overlaps(&gained, conflicts)
    }

    /// The edits of the base since `fork`, to compare with those of `entry`.
    fn gained(&self, [fork, base]: [&str; 2], entry: &Entry) -> Result<Rc<Edits>> {
        // Read each commit rather than the net diff, which would miss lines that were reverted later.
        let range = format!("{fork}..{base}");
        let log = self.edits(&["log", "--first-parent", "--format=", MAX_COMMITS, &range], &[]);
        if let Some(edits) = self.unless_partial(log)? {
            return Ok(edits);
        }
        // A partial clone may also lack the files outside its sparse checkout, so read only those of the result.
        let [before, after] = &entry.change;
        let files = self.unless_gone(&[before, after], self.changed(before, after, &[]))?;
        let files = files.iter().flatten().take(MAX_SEARCHED);
        let paths = Vec::from_iter(files.map(|file| format!(":(literal){file}")));
        if paths.is_empty() {
            return Ok(Rc::default());
        }
        self.edits(&["diff", fork, base], &Vec::from_iter(paths.iter().map(String::as_str)))
    }

    /// Parses the patch that a git command prints for these paths, or else for all. Cached, because many results need the same one.
    fn edits(&self, command: &[&str], paths: &[&str]) -> Result<Rc<Edits>> {
        let key = [command, paths].concat().join(" ");
        if let Some(known) = self.edits.borrow().get(&key) {
            return Ok(Rc::clone(known));
        }
        let format = ["-U0", "--no-renames", "--no-color", "--no-ext-diff", "--no-textconv"];
        let args = [command, &format, &["--no-prefix", "--"], paths].concat();
        let patch = self.git.beginning(args, MAX_PATCH_BYTES)?;
        let edits = Rc::new(Edits::parse(&String::from_utf8_lossy(&patch)));
        Ok(Rc::clone(self.edits.borrow_mut().entry(key).or_insert(edits)))
    }
}
