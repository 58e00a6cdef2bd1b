//! Finds a change in a branch that may have got it by a merge, a squash or a rebase.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::ledger::{Entry, Target};
use super::repository::{History, Repository};
use crate::domain::merge::Work;
use crate::worktree::Result;

/// How many commits of a branch are tried as the squash of a change.
const MAX_SQUASHES: usize = 20;

/// How much of a change a branch must have.
#[derive(Clone, Copy, PartialEq)]
enum Fidelity {
    Intact,
    /// One line or a tenth of the lines may differ, but no hunk may be missing. This allows for small fixes in a squash, and
    /// applies only to work that was in the merged branch.
    Corrected,
}

/// What a version of a file has of a change.
struct Lines {
    added: usize,
    kept: usize,
    /// Whether it has a line that the change removes.
    has_removed: bool,
}

impl Repository {
    /// Whether `tip` contains the changes up to `head`. They start at `from`, or else at the merge base.
    pub(super) fn holds(&self, tip: &str, from: Option<&str>, head: &str) -> Result<bool> {
        self.holds_as(tip, from, head, Fidelity::Intact)
    }

    fn holds_as(
        &self,
        tip: &str,
        from: Option<&str>,
        head: &str,
        fidelity: Fidelity,
    ) -> Result<bool> {
        let Some(fork) = self.merge_base(tip, head)? else { return Ok(false) };
        Ok(*fork == *head || self.was_applied(tip, from, &fork, head, fidelity)?)
    }

    /// Whether nothing of the work is left in `commit`.
    pub(super) fn lacks(&self, commit: &str, Work { base, head, .. }: &Work) -> bool {
        if self.has_files(commit, base, head).unwrap_or(true) {
            return false;
        } else if !self.can_merge {
            return self.has_files(commit, head, base).unwrap_or(false);
        }
        // A file that much work shares, such as a changelog, conflicts either way. Then the other files decide.
        self.only_conflicts(commit, head, base).ok().flatten().is_some_and(|conflicts| {
            self.changed(base, head, &[]).is_ok_and(|files| !files.is_subset(&conflicts))
                && conflicts.iter().all(|path| {
                    matches!(
                        self.lines_in(commit, base, head, path),
                        Lines { kept: 0, added: 1.., .. }
                    )
                })
        })
    }

    /// As [`Repository::holds`], also through the merged branch.
    pub(super) fn holds_work(&self, tip: &str, work: &Work) -> Result<bool> {
        let Work { base, head, merged_tip, .. } = work;
        if let Some(merged) = merged_tip
            && self.has(merged)?
            && self.holds(tip, None, merged)?
        {
            return Ok(true);
        }
        let was_applied = match self.fork(tip, work)? {
            Some(fork) => {
                fork == *head || self.was_applied(tip, None, &fork, head, Fidelity::Intact)?
            }
            None => self.holds(tip, self.git.is_ancestor(base, head)?.then_some(base), head)?,
        };
        Ok(was_applied
            || self.version_in(work, tip)?.is_some_and(|named| named.head == *head)
            || self.has_corrected(tip, &self.last_entries(work)))
    }

    /// Whether `tip` has each of these commits of a merged branch, apart from small corrections.
    fn has_corrected(&self, tip: &str, entries: &[Entry]) -> bool {
        !entries.is_empty()
            && entries.iter().all(|Entry { change: [before, after], .. }| {
                self.changed(before, after, &[]).is_ok_and(|files| !files.is_empty())
                    && self.holds_as(tip, Some(before), after, Fidelity::Corrected).unwrap_or(false)
            })
    }

    /// Whether the base has got the session's work since the merged branch did, even if it has edited or reverted it by now.
    pub(super) fn has_picked(&self, target: &Target, work: &Work) -> Result<bool> {
        let entries = Vec::from_iter(
            target.entries.iter().filter(|entry| entry.work.tree_id == work.tree_id).cloned(),
        );
        let Some(last @ Entry { change: [before, after], .. }) = entries.last() else {
            return Ok(false);
        };
        // Work that was reverted and merged again is in the history from the first time.
        Ok(self.was_rebased(target, last)
            || (self.holds_work(&target.base, work)? || self.has_corrected(&target.base, &entries))
                && (!self.holds_work(before, work)?
                    || self.has_lines(&target.base, before, after, Fidelity::Corrected)?))
    }

    /// The merge base of the work and `tip`, if that descends from its base. `git merge-base` would walk the same history again for
    /// each branch.
    pub(super) fn fork(&self, tip: &str, Work { base, head, .. }: &Work) -> Result<Option<String>> {
        if self.merge_base(tip, base)?.as_deref() != Some(base) {
            return Ok(None);
        }
        let since = |commit| {
            self.ask(&["rev-list", "--topo-order", "--boundary", commit, "--not", base, "--"])
        };
        let (own, others) = (since(head)?, since(tip)?);
        let shared = own.lines().find(|id| !id.starts_with('-') && others.contains(id));
        Ok(shared.or(own.contains(base).then_some(base)).map(Into::into))
    }

    pub(super) fn merge_base(&self, one: &str, other: &str) -> Result<Option<Rc<str>>> {
        Ok(Some(self.ask(&["merge-base", one, other])?).filter(|id| !id.is_empty()))
    }

    /// Earlier commits count too, since later ones may have edited the same lines.
    fn was_applied(
        &self,
        tip: &str,
        from: Option<&str>,
        fork: &str,
        head: &str,
        fidelity: Fidelity,
    ) -> Result<bool> {
        let files = self.changed(from.unwrap_or(fork), head, &[])?;
        if files.is_empty() || fork == tip {
            return Ok(files.is_empty());
        }
        let history = self.history(fork, tip)?;
        let edits: Option<Vec<_>> = files.iter().map(|file| history.get(file)).collect();
        let edits = edits.unwrap_or_default();
        // Before this commit, some of the files were unchanged.
        let first = edits.iter().filter_map(|commits| commits.first()).max();
        let candidates = edits.into_iter().flatten().filter(|commit| Some(*commit) >= first);
        let mut candidates: BTreeSet<_> = candidates.collect();
        let last = candidates.pop_last();
        for (_, commit) in last.into_iter().chain(candidates.into_iter().take(MAX_SQUASHES)) {
            if self.has_lines(commit, from.unwrap_or(fork), head, fidelity)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The branches of one night share their fork, so this is read once.
    pub(super) fn history(&self, fork: &str, tip: &str) -> Result<Rc<History>> {
        let range = format!("{fork}..{tip}");
        if let Some(known) = self.histories.borrow().get(&range) {
            return Ok(Rc::clone(known));
        }
        let log = ["log", "-z", "--first-parent", "--reverse", "--name-only", "--no-renames"];
        let log = self.git.text(log.into_iter().chain(["--format=/%H", &range, "--"]))?;
        let (mut history, mut commit) = (History::new(), (0, String::new()));
        for field in log.split('\0').map(|field| field.trim_start_matches('\n')) {
            match field.strip_prefix('/') {
                Some(id) => commit = (commit.0 + 1, id.into()),
                None => history.entry(field.into()).or_default().push(commit.clone()),
            }
        }
        Ok(Rc::clone(self.histories.borrow_mut().entry(range).or_insert(Rc::new(history))))
    }

    /// As [`Repository::has_content`], but a file may conflict if it has all of the change's lines. The user has kept both sides then.
    fn has_lines(&self, commit: &str, from: &str, head: &str, fidelity: Fidelity) -> Result<bool> {
        let has_files = self.has_files(commit, from, head)?;
        if has_files || !self.can_merge {
            return Ok(has_files);
        }
        let lines = |path: &String| self.lines_in(commit, from, head, path);
        let is_resolved = |it: Lines| it.added > 0 && it.kept == it.added && !it.has_removed;
        let Some(conflicts) = self.only_conflicts(commit, from, head)? else { return Ok(false) };
        if conflicts.iter().map(lines).all(is_resolved) {
            return Ok(true);
        }
        let files = self.changed(from, head, &[])?;
        let all = files.iter().filter(|_| fidelity == Fidelity::Corrected).map(lines);
        let (kept, added) =
            all.fold((0, 0), |(kept, added), it| (kept + it.kept, added + it.added));
        // Keep this strict: two unrelated tests may differ only in their name and one assertion.
        Ok(kept >= 4 && added - kept <= (added / 10).max(1))
    }

    /// The files in which a change conflicts with `commit`, if it would add nothing to the others.
    fn only_conflicts(
        &self,
        commit: &str,
        from: &str,
        to: &str,
    ) -> Result<Option<BTreeSet<String>>> {
        let merged = self.apply(commit, from, to)?;
        let changed = self.changed(commit, &merged.files, &[])?;
        Ok(Some(merged.conflicts()).filter(|conflicts| changed.is_subset(conflicts)))
    }

    fn lines_in(&self, commit: &str, from: &str, head: &str, path: &str) -> Lines {
        let texts =
            [from, head, commit].map(|version| self.text(version, path).unwrap_or_default());
        let [old, new, now] = texts.each_ref().map(|text| text.lines().collect::<BTreeSet<_>>());
        let (added, has_removed) = (&new - &old, !(&old - &new).is_disjoint(&now));
        Lines { added: added.len(), kept: added.intersection(&now).count(), has_removed }
    }

    /// Whether `commit` has the changed files exactly as `head` does. This needs no merge.
    fn has_files(&self, commit: &str, from: &str, head: &str) -> Result<bool> {
        Ok(self.changed(from, head, &[])?.is_disjoint(&self.changed(commit, head, &[])?))
    }

    /// Whether applying a change to `commit` would add nothing.
    pub(super) fn has_content(&self, commit: &str, from: &str, head: &str) -> Result<bool> {
        // Only a merge tells a renamed file from a deleted one.
        if !self.can_merge {
            return self.has_files(commit, from, head);
        }
        let merged = self.apply(commit, from, head)?;
        Ok(merged.is_clean && merged.files == self.files_of(commit)?)
    }
}
