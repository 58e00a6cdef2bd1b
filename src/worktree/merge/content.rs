//! Finds a change in a branch that may have got it by a merge, a squash or a rebase.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::repository::{History, Repository};
use crate::domain::merge::Work;
use crate::worktree::Result;

/// How many commits of a branch are tried as the squash of a change.
const MAX_SQUASHES: usize = 20;

impl Repository {
    /// Whether `tip` contains the changes up to `head`. They start at `from`, or else at the merge base.
    pub(super) fn holds(&self, tip: &str, from: Option<&str>, head: &str) -> Result<bool> {
        let Some(fork) = self.merge_base(tip, head)? else { return Ok(false) };
        Ok(*fork == *head || self.was_applied(tip, from, &fork, head)?)
    }

    /// Whether nothing of the work is left in `commit`.
    pub(super) fn lacks(&self, commit: &str, Work { base, head, .. }: &Work) -> bool {
        self.has_files(commit, base, head).is_ok_and(|is_intact| !is_intact)
            && self.has_content(commit, head, base).unwrap_or(false)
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
        match self.fork(tip, work)? {
            Some(fork) => Ok(fork == *head || self.was_applied(tip, None, &fork, head)?),
            None => self.holds(tip, self.git.is_ancestor(base, head)?.then_some(base), head),
        }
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

    fn merge_base(&self, one: &str, other: &str) -> Result<Option<Rc<str>>> {
        Ok(Some(self.ask(&["merge-base", one, other])?).filter(|id| !id.is_empty()))
    }

    /// Earlier commits count too, since later ones may have edited the same lines.
    fn was_applied(&self, tip: &str, from: Option<&str>, fork: &str, head: &str) -> Result<bool> {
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
            if self.has_lines(commit, from.unwrap_or(fork), head)? {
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
    fn has_lines(&self, commit: &str, from: &str, head: &str) -> Result<bool> {
        let has_files = self.has_files(commit, from, head)?;
        if has_files || !self.can_merge {
            return Ok(has_files);
        }
        let merged = self.apply(commit, from, head)?;
        let is_resolved = |path: &String| {
            let texts =
                [from, head, commit].map(|version| self.text(version, path).unwrap_or_default());
            let [old, new, now] =
                texts.each_ref().map(|text| text.lines().collect::<BTreeSet<_>>());
            let (added, removed) = (&new - &old, &old - &new);
            !added.is_empty() && added.is_subset(&now) && removed.is_disjoint(&now)
        };
        let conflicts = merged.conflicts();
        Ok(self.changed(commit, &merged.files, &[])?.is_subset(&conflicts)
            && conflicts.iter().all(is_resolved))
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
