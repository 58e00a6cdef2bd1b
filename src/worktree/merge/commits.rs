//! The commits and the diff of a merged branch, for its review.

use std::collections::HashSet;

use super::record::Target;
use super::repository::Repository;
use crate::domain::series::{Version, latest_versions};
use crate::domain::title::TASK_TRAILER;
use crate::worktree::Result;
use crate::worktree::diff::{DiffRange, fork_point};

/// A commit of a merged branch that its base lacks.
#[derive(Debug)]
pub(crate) struct Logged {
    pub id: String,
    /// Absent if the commit holds several results, so that its subject describes none of them.
    pub subject: Option<String>,
    /// The latest merged version of the result that it brings. Absent for a revert, a reverted result and a commit by hand.
    pub result: Option<Version>,
    pub is_by_hand: bool,
}

impl Repository {
    /// Lists the commits, oldest first, without those that only take in the base. A commit appears once for each of its results.
    pub(crate) fn merged_commits(&self, target: &Target) -> Result<(Vec<Logged>, DiffRange)> {
        let Target { base, series, offer, .. } = target;
        let tip = target.tip.as_ref().unwrap_or(base);
        let latest = latest_versions(series.offered());
        let mut commits = Vec::new();
        for commit in self.log(tip, &[base, &series.base])? {
            let Some(index) = offer.links.iter().position(|it| it.commit == commit.id) else {
                continue;
            };
            let link = &offer.links[index];
            let later_drops = offer.links[index + 1..].iter().flat_map(|it| &it.drops);
            let dropped = HashSet::<_>::from_iter(later_drops);
            let steps = Vec::from_iter(link.adds.iter().filter_map(|id| series.step(*id)));
            let offered =
                steps.iter().filter(|step| step.is_offered() && !dropped.contains(&step.id));
            let works = latest_versions(offered.copied());
            let subject = commit.message.lines().next().map(str::to_owned);
            let is_by_hand = steps.iter().any(|step| step.results.is_empty());
            let id = commit.id.to_string();
            if is_by_hand || works.is_empty() && !(link.adds.is_empty() && link.drops.is_empty()) {
                commits.push(Logged {
                    id: id.clone(),
                    subject: subject.clone(),
                    result: None,
                    is_by_hand,
                });
            }
            let is_described = works.len() == 1 && commit.message.contains(TASK_TRAILER);
            commits.extend(works.iter().map(|version| Logged {
                id: id.clone(),
                subject: subject.clone().filter(|_| is_described),
                result: latest.iter().find(|it| it.work == version.work).copied().cloned(),
                is_by_hand: false,
            }));
        }
        Ok((commits, DiffRange::new(&self.git, &self.fork_of(target)?, tip)))
    }

    /// The commit at which the diff of a merged branch starts.
    pub(super) fn fork_of(&self, target: &Target) -> Result<String> {
        match &target.tip {
            Some(_) if !target.is_due() => Ok(target.base.to_string()),
            // Without its base, the branch would also count the commits of that.
            Some(_) if self.is_base_gone(&target.base_branch)? => {
                Ok(target.series.base.to_string())
            }
            Some(tip) => fork_point(&self.git, &target.base, tip),
            None => Ok(target.base.to_string()),
        }
    }
}
