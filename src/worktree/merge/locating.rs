//! Finds where the changes of a piece of work are, and what they conflict with.

use std::collections::BTreeSet;

use super::ledger::Target;
use super::repository::Repository;
use crate::domain::merge::Work;
use crate::domain::work::facts::Location;
use crate::domain::work::taken::{Offer, Uptake};
use crate::worktree::{Result, listed};

/// What git says about the branch of a piece of work.
#[derive(Debug, Clone, Default)]
pub(crate) struct BranchFacts {
    pub location: Location,
    /// Its place among the results of the merged branch, if that holds some version of it.
    pub rank: Option<usize>,
    pub has_branch: bool,
    /// The directory in which that branch is checked out.
    pub checkout: Option<String>,
    /// Whether its branch has moved since its task ended.
    pub is_extended: bool,
    /// Such as `conflicts with main in a.py`.
    pub conflict: Option<String>,
    /// Whether the base branch lacks the commit that the work has started from, as after a rebase.
    pub has_lost_start: bool,
    /// For partly taken work, the files that merging the rest would change.
    pub rest: BTreeSet<String>,
    /// For work that was set aside, the reference of the old merged branch.
    pub old_merged_branch: Option<String>,
}

/// Whether to search the base for work whose branch is gone. Without that, it counts as deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Search {
    Always,
    WhileOffered,
}

/// What a piece of work has started from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BuildsOn {
    /// Its base branch, with or without the merged branch.
    Base,
    /// Another branch, such as that of a base task. A merge may bring the commits of that branch too.
    OtherBranch,
}

impl Repository {
    pub(crate) fn locate(
        &self,
        target: &Target,
        recorded: &Work,
        builds_on: BuildsOn,
        search: Search,
    ) -> Result<BranchFacts> {
        let work = self.extended(recorded)?;
        let offer = target.offer(&work);
        let branch = self.branch_of(recorded)?;
        let mut facts = BranchFacts {
            rank: target.entries.iter().rposition(|entry| entry.work.tree_id == work.tree_id),
            has_branch: branch.is_some(),
            checkout: branch.and_then(|(_, branch)| branch.checkout.clone()),
            is_extended: work.head != recorded.head,
            ..BranchFacts::default()
        };
        let is_searched = search == Search::Always || offer.is_current();
        let uptake = if facts.has_branch || is_searched && self.has(&work.head)? {
            self.uptake(target, &work)?
        } else {
            Uptake::Untouched
        };

        facts.location = location(uptake, offer, facts.has_branch);
        if !matches!(facts.location, Location::BaseBranch | Location::Deleted)
            && self.is_in_gone_base(target, &work)?
        {
            facts.location = Location::GoneBase;
        }
        if facts.location.is_open() {
            facts.conflict = self.conflict(target, &work, builds_on)?;
            facts.has_lost_start = self.can_merge
                && *target.base != *work.base
                && self.merge_base(&target.base, &work.base)?.as_deref() != Some(&*work.base);
        }
        if facts.location == Location::PartlyTaken
            && let Some(rest) = self.rest(target, &work)?
        {
            facts.rest = self.changed(&target.base, &rest.files, &[])?;
        }
        if facts.location == Location::OwnBranch
            && offer == Offer::Formerly
            && let Some(tip) = &work.merged_tip
            && self.has(tip)?
            && let Some((_, reference)) = self.set_aside(&target.base_branch, Some(tip))?.pop()
        {
            facts.location = Location::SetAside;
            facts.old_merged_branch = Some(reference);
        }
        Ok(facts)
    }

    fn conflict(
        &self,
        target: &Target,
        work: &Work,
        builds_on: BuildsOn,
    ) -> Result<Option<String>> {
        let others = [&target.base].into_iter().chain(&target.tip);
        for other in others.filter(|other| self.can_merge && **other != work.base) {
            let from = self.start_of_change(other, work)?;
            let mut merged = self.merge(from.as_deref(), [other, &work.head])?;
            // The conflict may be in the commits below the work, which `other` has replaced by a squash or a rebase. The merge
            // queue leaves those out.
            if !merged.is_clean && from.is_none() && builds_on == BuildsOn::Base {
                merged = self.combine(target, other, work, &[], false)?.merged;
            }
            if !merged.is_clean {
                return self.conflict_in_words(target, work, &merged.conflicts()).map(Some);
            }
        }
        Ok(None)
    }

    /// The commit after which the work is new to `other`. A squash has the content of earlier versions and of base tasks without
    /// their commits, so git's own merge base would be too early.
    pub(super) fn start_of_change(&self, other: &str, work: &Work) -> Result<Option<String>> {
        if let Some(earlier) = self.version_in(work, other)?
            && !self.lacks(other, &earlier)?
            && !self.is_ancestor(other, &work.head)?
        {
            return Ok(Some(earlier.head.to_string()));
        }
        match self.fork(other, work)? {
            None if self.holds(other, None, &work.base)? => Ok(Some(work.base.to_string())),
            fork => Ok(fork),
        }
    }

    /// Names the merged tasks that have changed these files, or else the base.
    pub(super) fn conflict_in_words(
        &self,
        target: &Target,
        work: &Work,
        files: &BTreeSet<String>,
    ) -> Result<String> {
        let mut others = BTreeSet::new();
        for entry in target.entries.iter().filter(|entry| entry.work.tree_id != work.tree_id) {
            if !self.changed(&entry.change[0], &entry.change[1], &[])?.is_disjoint(files) {
                let Work { name, tree_id, task_id, .. } = &entry.work;
                let mut all = target.entries.iter().map(|it| &it.work).chain([work]);
                let is_shared = all.any(|it| it.name == *name && it.tree_id != *tree_id);
                others.insert(if is_shared {
                    format!("{name} ({task_id:.8})")
                } else {
                    name.clone()
                });
            }
        }
        let others = listed(others).unwrap_or_else(|| target.base_branch.clone());
        Ok(format!("conflicts with {others}{}", in_files(files)))
    }
}

fn location(uptake: Uptake, offer: Offer, has_branch: bool) -> Location {
    match (uptake, offer) {
        (Uptake::Taken, _) => Location::BaseBranch,
        // It does not count as merged, since the next merge drops it from the merged branch.
        (Uptake::PartlyTaken, _) if has_branch => Location::PartlyTaken,
        (Uptake::PartlyTaken, _) => Location::Deleted,
        (_, Offer::ThisVersion) => Location::MergedBranch,
        // Without its branch, the merged version is all that is left of it.
        (_, Offer::OtherVersion) if !has_branch => Location::MergedBranch,
        _ if !has_branch => Location::Deleted,
        (Uptake::Reverted | Uptake::RebasedAway, _) => Location::Reverted,
        (Uptake::Untouched, _) => Location::OwnBranch,
    }
}

pub(super) fn in_files(files: &BTreeSet<String>) -> String {
    listed(files).map(|names| format!(" in {names}")).unwrap_or_default()
}
