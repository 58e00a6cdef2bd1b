//! Finds a change in a branch that may have got it by a merge, a squash or a rebase.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::ledger::Entry;
use super::repository::{History, Repository};
use crate::domain::merge::Work;
use crate::worktree::Result;

/// How many commits of a branch are tried as the squash of a change.
const MAX_SQUASHES: usize = 20;

/// How much of a change a branch must have.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Fidelity {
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

    /// Whether nothing of the work is left in `commit`. It is false if the work's own commits are gone.
    pub(super) fn lacks(&self, commit: &str, Work { base, head, .. }: &Work) -> Result<bool> {
        let answer = self.lacks_change(commit, base, head);
        Ok(self.unless_gone(&[base, head], answer)?.unwrap_or(false))
    }

    fn lacks_change(&self, commit: &str, base: &str, head: &str) -> Result<bool> {
        if self.has_files(commit, base, head)? {
            return Ok(false);
        }
        if !self.can_merge {
            return self.has_files(commit, head, base);
        }
        // If reverting the change would do anything, some of it is left.
        let Some(conflicts) = self.only_conflicts(commit, head, base)? else { return Ok(false) };
        // A file that much work shares, such as a changelog, conflicts either way. Then the other files decide.
        if self.changed(base, head, &[])?.is_subset(&conflicts) {
            return Ok(false);
        }
        for path in &conflicts {
            let lines = self.lines_in(commit, base, head, path)?;
            if lines.kept > 0 || lines.added == 0 {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Whether `tip` has each of these commits of a merged branch, apart from small corrections.
    pub(super) fn has_corrected(&self, tip: &str, entries: &[Entry]) -> Result<bool> {
        for Entry { change: [before, after], .. } in entries {
            let files = self.unless_gone(&[before, after], self.changed(before, after, &[]))?;
            if files.is_none_or(|files| files.is_empty())
                || !self.holds_as(tip, Some(before), after, Fidelity::Corrected)?
            {
                return Ok(false);
            }
        }
        Ok(!entries.is_empty())
    }

    /// The merge base of the work and `tip`, if that descends from its base. `git merge-base` would walk the same history again for
    /// each branch.
    pub(super) fn fork(&self, tip: &str, Work { base, head, .. }: &Work) -> Result<Option<String>> {
        if self.merge_base(tip, base)?.as_deref() != Some(&**base) {
            return Ok(None);
        }
        let since = |commit| {
            self.ask(&["rev-list", "--topo-order", "--boundary", commit, "--not", base, "--"])
        };
        let own = since(head)?;
        let others = since(tip)?;
        let shared = own.lines().find(|id| !id.starts_with('-') && others.contains(id));
        Ok(shared.or(own.contains(&**base).then_some(&**base)).map(Into::into))
    }

    pub(super) fn merge_base(&self, one: &str, other: &str) -> Result<Option<Rc<str>>> {
        Ok(Some(self.ask(&["merge-base", one, other])?).filter(|id| !id.is_empty()))
    }

    /// Earlier commits count too, since later ones may have edited the same lines.
    pub(super) fn was_applied(
        &self,
        tip: &str,
        from: Option<&str>,
        fork: &str,
        head: &str,
        fidelity: Fidelity,
    ) -> Result<bool> {
        let from = from.unwrap_or(fork);
        let files = self.changed(from, head, &[])?;
        if files.is_empty() || fork == tip {
            return Ok(files.is_empty());
        }
        let has_change = |commit: &str| self.has_lines(commit, from, head, fidelity);
        match self.unless_partial(self.any_squash([fork, tip], &files, &has_change))? {
            Some(is_found) => Ok(is_found),
            None => Ok(files.is_subset(&self.changed(fork, tip, &[])?) && has_change(tip)?),
        }
    }

    /// Tries the commits after `fork` that could be the squash of a change to these files.
    fn any_squash(
        &self,
        [fork, tip]: [&str; 2],
        files: &BTreeSet<String>,
        has_change: &dyn Fn(&str) -> Result<bool>,
    ) -> Result<bool> {
        let history = self.history(fork, tip)?;
        let edits: Option<Vec<_>> = files.iter().map(|file| history.get(file)).collect();
        let edits = edits.unwrap_or_default();
        // Before this commit, some of the files were unchanged.
        let first = edits.iter().filter_map(|commits| commits.first()).max();
        let candidates = edits.into_iter().flatten().filter(|commit| Some(*commit) >= first);
        let mut candidates: BTreeSet<_> = candidates.collect();
        let last = candidates.pop_last();
        for (_, commit) in last.into_iter().chain(candidates.into_iter().take(MAX_SQUASHES)) {
            if has_change(commit)? {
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
    pub(super) fn has_lines(
        &self,
        commit: &str,
        from: &str,
        head: &str,
        fidelity: Fidelity,
    ) -> Result<bool> {
        let has_files = self.has_files(commit, from, head)?;
        if has_files || !self.can_merge {
            return Ok(has_files);
        }
        let Some(conflicts) = self.only_conflicts(commit, from, head)? else { return Ok(false) };
        let lines_of = |paths: &BTreeSet<String>| -> Result<Vec<Lines>> {
            paths.iter().map(|path| self.lines_in(commit, from, head, path)).collect()
        };
        let is_resolved = |it: &Lines| it.added > 0 && it.kept == it.added && !it.has_removed;
        if lines_of(&conflicts)?.iter().all(is_resolved) {
            return Ok(true);
        }
        if fidelity == Fidelity::Intact {
            return Ok(false);
        }
        let all = lines_of(&self.changed(from, head, &[])?)?;
        let kept: usize = all.iter().map(|it| it.kept).sum();
        let added: usize = all.iter().map(|it| it.added).sum();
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

    fn lines_in(&self, commit: &str, from: &str, head: &str, path: &str) -> Result<Lines> {
        let texts = self.texts([from, head, commit], path)?;
        let [old, new, now] = texts.each_ref().map(|text| text.lines().collect::<BTreeSet<_>>());
        let added = &new - &old;
        let has_removed = !(&old - &new).is_disjoint(&now);
        Ok(Lines { added: added.len(), kept: added.intersection(&now).count(), has_removed })
    }

    /// Whether `commit` has the changed files exactly as `head` does. This needs no merge.
    fn has_files(&self, commit: &str, from: &str, head: &str) -> Result<bool> {
        Ok(self.changed(from, head, &[])?.is_disjoint(&self.changed(commit, head, &[])?))
    }

    /// Whether applying a change to `commit` would add nothing.
    pub(super) fn has_content(&self, commit: &str, from: &str, head: &str) -> Result<bool> {
        // Most results change files that the base has not touched since. They share the second question.
        let files = self.changed(from, head, &[])?;
        if !files.is_empty() && files.is_disjoint(&self.changed(from, commit, &[])?) {
            return Ok(false);
        }
        // Only a merge tells a renamed file from a deleted one.
        if !self.can_merge {
            return self.has_files(commit, from, head);
        }
        let merged = self.apply(commit, from, head)?;
        Ok(merged.is_clean && merged.files == self.files_of(commit)?)
    }
}
