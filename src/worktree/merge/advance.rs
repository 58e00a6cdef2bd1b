//! The tree in which a merge runs its checks, and the move of the merged branch.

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
        Ok(fs::create_dir_all(self.directory())?)
    }

    /// Names the scripts of a check that the work of a candidate edits.
    pub(crate) fn edited_scripts(
        &self,
        candidate: &Candidate,
        check: &str,
        subdirectory: &str,
    ) -> Result<Option<String>> {
        let (repository, Candidate { start, commit, .. }) = (Repository::of(self)?, candidate);
        let changed = between(&repository.git, start, commit, 0)?.files;
        let read = |file: &Path| {
            [start, commit].map(|version| {
                repository.text(version, &file.to_string_lossy()).unwrap_or_default()
            })
        };
        Ok(listed(edited_scripts(check, subdirectory.as_ref(), &changed, &read)))
    }

    /// Moves the merged branch to a commit that has passed, if the branch is still where the merge found it.
    pub(crate) fn advance(&self, candidate: &Candidate, checked: &Checked) -> Result<Verdict> {
        let checked = checked.text();
        let Candidate { request, commit, old, .. } = candidate;
        let _repository = self.lock_repository();
        let (repository, name) = (Repository::of(self)?, request.merged_branch());
        if let Some(why) = repository.checked_out(&name) {
            return Ok(Verdict::CheckedOut(why));
        }
        if repository.branches.get(&name).map(|branch| &branch.tip) != old.as_ref() {
            return Ok(Verdict::Moved(format!("{name} has moved during the check")));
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
        let (reference, message) = (format!("refs/heads/{name}"), format!("{CHECKED}{checked}"));
        // A git that was killed leaves this file.
        let _ = fs::remove_file(repository.common_dir.join(format!("{reference}.lock")));
        let update = ["update-ref", "--no-deref", "--create-reflog", "-m", &message, &reference];
        repository.git.run(update.into_iter().chain([&commit, old.as_deref().unwrap_or("")]))?;
        let action = if request.is_revert { "reverted in" } else { "merged into" };
        Ok(Verdict::Done(format!("{action} {name}; {checked}")))
    }

    /// Leaves the worker the result of a merge.
    pub(crate) fn decide(&mut self, verdict: Verdict) -> Result<()> {
        if let Some(candidate) = &mut self.record.candidate {
            candidate.verdict = Some(verdict);
        }
        self.save()
    }
}
