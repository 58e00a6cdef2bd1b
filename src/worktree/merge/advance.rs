//! The tree in which a merge runs its checks, and the move of the merged branch.

use std::cell::RefCell;
use std::fs;
use std::path::Path;

use super::record::record_reference;
use super::repository::Repository;
use crate::clock::{Clock, SystemClock};
use crate::domain::merge::{Candidate, Verdict};
use crate::domain::series::Series;
use crate::domain::work::checked::Checked;
use crate::worktree::diff::{compare, fork_point};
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

    /// The id of the tree object of a commit.
    pub(crate) fn files_of(&self, commit: &str) -> Result<String> {
        let links = self.record.candidate.iter().flat_map(|it| &it.series.branch.links);
        match links.rev().find(|link| *link.commit == *commit) {
            Some(link) => Ok(link.files.clone()),
            None => {
                self.repository_git().text(["rev-parse", "--verify", &format!("{commit}^{{tree}}")])
            }
        }
    }

    pub(crate) fn fork_point(&self, one: &str, other: &str) -> Result<String> {
        fork_point(&self.repository_git(), one, other)
    }

    /// Names the scripts of a check that differ between two commits.
    pub(crate) fn edited_scripts(
        &self,
        [start, commit]: [&str; 2],
        check: &str,
        subdirectory: &str,
    ) -> Result<Option<String>> {
        let changed = compare(&self.repository_git(), start, commit, 0)?.files;
        let failure = RefCell::new(None);
        let read = |file: &Path| {
            let texts = Repository::of(self)
                .and_then(|it| it.texts([start, commit], &file.to_string_lossy()));
            texts.unwrap_or_else(|error| {
                failure.replace(Some(error));
                Default::default()
            })
        };
        let names = listed(edited_scripts(check, subdirectory.as_ref(), &changed, &read));
        failure.into_inner().map_or(Ok(names), Err)
    }

    /// Stores the series of a candidate and moves the merged branch, if both are still as the merge found them. `checked` is absent if
    /// the checks are still due.
    pub(crate) fn advance(
        &self,
        candidate: &Candidate,
        checked: Option<Checked>,
    ) -> Result<Verdict> {
        let Candidate { request, erased, .. } = candidate;
        let _repository = self.lock_repository();
        let (repository, name) = (Repository::of(self)?, request.merged_branch());
        if let Some(why) = repository.checked_out(&name) {
            return Ok(Verdict::CheckedOut(why));
        }
        if repository.branches.get(&name).map(|branch| &*branch.tip) != candidate.old.as_deref()
            || repository.records.get(&record_reference(&request.base_branch))
                != candidate.record.as_ref()
        {
            return Ok(Verdict::Moved(format!("{name} has changed during the check")));
        }
        if let Some(erased) = erased
            && !repository.unpublished(erased)?.contains(erased)
        {
            return Ok(Verdict::Moved(format!("{name} was pushed or taken during the check")));
        }
        let words = checked.as_ref().unwrap_or(&Checked::Nothing).text();
        let series = Series { checked, ..candidate.series.clone() };
        repository.store(&request.base_branch, &series, SystemClock.now())?;
        let action = if erased.is_some() {
            "removed from"
        } else if request.is_revert {
            "reverted in"
        } else if request.is_rebuild {
            "rebuilt"
        } else {
            "merged into"
        };
        Ok(Verdict::Done(format!("{action} {name}; {words}")))
    }

    /// Leaves the worker the result of a merge.
    pub(crate) fn decide(&mut self, verdict: Verdict) -> Result<()> {
        if let Some(candidate) = &mut self.record.candidate {
            candidate.verdict = Some(verdict);
        }
        self.save()
    }
}
