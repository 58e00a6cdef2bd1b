//! Leaves steps out of a merged branch one by one, until the rest passes its checks on today's base.

use super::record::Target;
use super::repository::Repository;
use crate::clock::{Clock, SystemClock};
use crate::domain::merge::Candidate;
use crate::domain::series::{Hold, Series, StepId, Version, derive, latest_versions};
use crate::worktree::Result;
use crate::worktree::tree::Tree;

/// A merged branch that follows its base, without the edit of any request.
pub(crate) struct Rebuild {
    repository: Repository,
    found: Target,
    series: Series,
}

/// The branch up to one of its steps.
#[derive(Debug)]
pub(crate) struct Stage {
    pub step: StepId,
    /// The work in that step, in its latest version. Only that has a check.
    pub results: Vec<Version>,
    /// The id of its tree object.
    pub files: String,
}

impl Rebuild {
    pub fn of(tree: &Tree, candidate: &Candidate) -> Result<Rebuild> {
        let repository = Repository::of(tree)?;
        let found = repository.target(&candidate.request.base_branch)?;
        let mut series = found.series.clone();
        if candidate.request.is_rebuild {
            series.retry_held();
        }
        Ok(Rebuild { repository, found, series })
    }

    /// Derives the branch, and returns its stages.
    pub fn stages(&mut self) -> Result<Vec<Stage>> {
        derive(&mut self.series, &self.found.base, &self.repository, SystemClock.now())?;
        let latest = latest_versions(self.series.offered());
        let stages = self.series.offered().map(|step| {
            let results = latest.iter().copied().filter(|it| step.version_of(&it.work).is_some());
            Stage {
                step: step.id,
                results: results.cloned().collect(),
                files: step.placed.after.clone(),
            }
        });
        Ok(stages.collect())
    }

    /// A commit with the files of a stage, for a check.
    pub fn commit(&self, stage: &Stage) -> Result<String> {
        self.repository.commit(&stage.files, &[&self.found.base], "A part of the merged branch")
    }

    pub fn hold(&mut self, step: StepId, why: &str) {
        self.series.hold(step, &Hold::Check(why.into()));
    }

    /// Notes that the checks of these tasks are replaced.
    pub fn replace_checks(&mut self, task_ids: &[String]) {
        let versions = self.series.steps.iter_mut().flat_map(|step| &mut step.results);
        for version in versions.filter(|it| task_ids.iter().any(|id| **id == *it.task)) {
            version.is_unchecked = true;
        }
    }

    /// The candidate, changed to propose the branch without the steps that were left out.
    pub fn into_candidate(self, candidate: &Candidate) -> Result<Candidate> {
        self.repository.propose(candidate.clone(), &self.found, self.series)
    }
}
