//! The tree in which a merge runs its checks, and the move of the merged branch.

use std::cell::RefCell;
use std::fs;
use std::path::Path;

use super::ledger::CHECKED;
use super::repository::Repository;
use crate::domain::merge::{Candidate, Checked, Verdict};
use crate::worktree::diff::between;
use crate::worktree::scripts::edited_scripts;
use crate::worktree::tree::Tree;
use crate::worktree::{Result, listed};

impl Tree {
    /// Replaces the tree by an empty one at `commit`.
    pub(crate) fn recreate(&mut self, commit: &str, subdirectory: &str) -> Result<()> {
        let record = &mut self.record;
        (record.base, record.head) = (commit.into(), commit.into());
        record.subdirectory = subdirectory.into();
        self.create()?;
        self.set_base_branch();
        Ok(fs::create_dir_all(self.directory())?)
    }

    /// Names the scripts of a check that differ between two commits.
    pub(crate) fn edited_scripts(
        &self,
        [start, commit]: [&str; 2],
        check: &str,
        subdirectory: &str,
    ) -> Result<Option<String>> {
        let repository = Repository::of(self)?;
        let changed = between(&repository.git, start, commit, 0)?.files;
        let failure = RefCell::new(None);
        let read = |file: &Path| {
            repository.texts([start, commit], &file.to_string_lossy()).unwrap_or_else(|error| {
                failure.replace(Some(error));
                Default::default()
            })
        };
        let names = listed(edited_scripts(check, subdirectory.as_ref(), &changed, &read));
        failure.into_inner().map_or(Ok(names), Err)
    }

    /// Moves the merged branch to a commit that has passed, if the branch is still where the merge found it.
    pub(crate) fn advance(&self, candidate: &Candidate, checked: &Checked) -> Result<Verdict> {
        let checked = checked.text();
        let Candidate { request, commit, old, .. } = candidate;
        let _repository = self.lock_repository();
        let (repository, name) = (Repository::of(self)?, request.merged_branch());
        if let Some(verdict) = repository.hindrance(candidate) {
            return Ok(verdict);
        }
        if let Some(erased) = &candidate.erased
            && repository.is_published(erased)?
        {
            return Ok(Verdict::Moved(format!("{name} was pushed or taken during the check")));
        }
        // The reflog gets no entry for a branch that stays.
        let commit = match old.as_ref() == Some(commit) {
            true => repository.commit(
                &repository.files_of(commit)?,
                &[commit],
                &format!("Check {name}"),
            )?,
            false => commit.clone(),
        };
        repository.move_merged(candidate, Some(&commit), &checked)?;
        let action = if candidate.erased.is_some() {
            "removed from"
        } else if request.is_revert {
            "reverted in"
        } else if request.is_rebuild {
            "rebuilt"
        } else {
            "merged into"
        };
        Ok(Verdict::Done(format!("{action} {name}; {checked}")))
    }

    /// Sets the merged branch aside, and replaces it by a commit that has passed. Without one, the branch is deleted.
    pub(crate) fn start_afresh(
        &self,
        candidate: &Candidate,
        commit: Option<&str>,
        checked: &Checked,
        now: f64,
    ) -> Result<Verdict> {
        let _repository = self.lock_repository();
        let (repository, Candidate { request, old, .. }) = (Repository::of(self)?, candidate);
        if let Some(verdict) = repository.hindrance(candidate) {
            return Ok(verdict);
        }
        let kept =
            repository.keep_aside(&request.base_branch, old.as_deref().unwrap_or_default(), now)?;
        repository.move_merged(candidate, commit, &checked.text())?;
        Ok(Verdict::Moved(format!(
            "{} has started afresh; the old one is {kept}",
            request.merged_branch()
        )))
    }

    /// Leaves the worker the result of a merge.
    pub(crate) fn decide(&mut self, verdict: Verdict) -> Result<()> {
        if let Some(candidate) = &mut self.record.candidate {
            candidate.verdict = Some(verdict);
        }
        self.save()
    }
}

impl Repository {
    /// Why the merged branch must not move now.
    fn hindrance(&self, candidate: &Candidate) -> Option<Verdict> {
        let name = candidate.request.merged_branch();
        let has_moved =
            self.branches.get(&name).map(|branch| &*branch.tip) != candidate.old.as_deref();
        let moved = has_moved.then(|| Verdict::Moved(format!("{name} has moved during the check")));
        self.checked_out(&name).map(Verdict::CheckedOut).or(moved)
    }

    fn move_merged(
        &self,
        candidate: &Candidate,
        commit: Option<&str>,
        checked: &str,
    ) -> Result<()> {
        let reference = format!("refs/heads/{}", candidate.request.merged_branch());
        // A git that was killed leaves this file.
        let _ = fs::remove_file(self.common_dir.join(format!("{reference}.lock")));
        let update =
            ["update-ref", "--no-deref", "--create-reflog", "-m", &format!("{CHECKED}{checked}")];
        let change = commit.map_or(["-d", &reference], |commit| [&reference, commit]);
        self.git
            .run([&update[..], &change, &[candidate.old.as_deref().unwrap_or("")]].concat())
            .map(drop)
    }
}
