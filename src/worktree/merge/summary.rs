//! Describes a merged branch as a whole, and the base that it is meant for.

use std::path::Path;

use super::record::{Target, record_reference};
use super::repository::Repository;
use crate::clock::{Clock, SystemClock};
use crate::domain::merge::{MERGED_PREFIX, merged_branch};
use crate::domain::series::{Hold, Step, Version, derive, latest_versions};
use crate::domain::work::advice::Destination;
use crate::domain::work::checked::Checked;
use crate::domain::work::ids::TaskId;
use crate::domain::worktree::DiffStat;
use crate::worktree::Result;
use crate::worktree::diff::compare;
use crate::worktree::git::Git;
use crate::worktree::mirror::for_user;
use crate::worktree::origin::TIMEOUT;

#[derive(Debug, Clone)]
pub(crate) struct BranchSummary {
    /// `None` if its tip has not been checked, as after a commit by hand.
    pub checked: Option<Checked>,
    pub is_base_gone: bool,
    /// Whether it must be rebuilt and checked before it can be taken.
    pub is_due: bool,
    /// Whether the base has moved since that check.
    pub has_base_moved: bool,
    /// The work that it holds and the base lacks, oldest first.
    pub offered: Vec<Version>,
    /// The names of the work that it has had to leave out.
    pub left_out: Vec<String>,
    /// How many commits of the user it has.
    pub own_commits: usize,
    /// Why it must not move now.
    pub checked_out: Option<String>,
}

/// What a worker must do about a merged branch.
#[derive(Debug, Default)]
pub(crate) struct Upkeep {
    /// The tasks whose results it offers, or may offer again by itself. Oldest first.
    pub task_ids: Vec<TaskId>,
    pub needs_rebuild: bool,
}

/// Where a base and its merged branch are.
#[derive(Debug)]
pub(crate) struct Tips {
    /// It stays the same until one of them or the record changes, or the merged branch is checked out or left.
    pub listing: String,
}

impl Tips {
    /// Runs git only once, since workers ask this at each tick.
    pub(crate) fn read(checkout: &str, base_branch: &str) -> Result<Tips> {
        let [base, merged] =
            [base_branch, &merged_branch(base_branch)].map(|name| format!("refs/heads/{name}"));
        let format = "--format=%(refname) %(objectname) %(if)%(worktreepath)%(then)used%(end)";
        let record = record_reference(base_branch);
        let listed = Git::at(checkout).timeout(TIMEOUT).text([
            "for-each-ref",
            format,
            &base,
            &merged,
            &record,
        ])?;
        let of = |name: &String| {
            listed.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '))
        };
        let [base, merged, record] =
            [&base, &merged, &record].map(|name| of(name).unwrap_or_default().trim_end());
        Ok(Tips { listing: format!("{} {merged} {record}", base.trim_end_matches(" used")) })
    }
}

/// The checkout in which the reader of advice runs git.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Seat<'a> {
    pub root: &'a str,
    /// Whether the reader is outside of it, and so needs `git -C`.
    pub is_elsewhere: bool,
}

impl Repository {
    pub(crate) fn summary(&self, target: &Target) -> Result<BranchSummary> {
        let series = &target.series;
        let is_in_gone_base = |step: &&Step| {
            let gone = target.gone_base.as_ref().and_then(|gone| gone.series.step(step.id));
            gone.is_some_and(Step::is_taken)
        };
        let offered = latest_versions(series.offered().filter(|step| !is_in_gone_base(step)));
        Ok(BranchSummary {
            checked: series.checked.clone(),
            is_base_gone: self.is_base_gone(&target.base_branch)?,
            is_due: target.is_due(),
            has_base_moved: series.base != target.base,
            offered: offered.into_iter().cloned().collect(),
            left_out: latest_versions(series.held()).iter().map(|it| it.name.clone()).collect(),
            own_commits: series.offered().filter(|step| step.results.is_empty()).count(),
            checked_out: self.checked_out(&merged_branch(&target.base_branch)),
        })
    }

    /// The size of the merged branch's whole diff.
    pub(crate) fn merged_stat(&self, target: &Target) -> Result<DiffStat> {
        let tip = target.tip.as_ref().unwrap_or(&target.base);
        Ok(compare(&self.git, &self.fork_of(target)?, tip, 0)?.decoded().stat)
    }

    /// Finds out whether a merged branch needs a rebuild. If no result is left that would need a check, this records what the base
    /// has taken, and moves the branch there.
    pub(crate) fn upkeep(&self, base_branch: &str) -> Result<Upkeep> {
        if !self.branches.contains_key(base_branch) {
            return Ok(Upkeep::default());
        }
        let mut target = self.target(base_branch)?;
        let is_free = self.checked_out(&merged_branch(base_branch)).is_none();
        let is_retry_due = target.series.is_retry_due;
        let is_live = |step: &&Step| {
            step.is_offered()
                || step.hold().is_some_and(|it| is_retry_due || matches!(it, Hold::Conflict(_)))
        };
        let live = Vec::from_iter(target.series.steps.iter().filter(is_live));
        let task_ids =
            Vec::from_iter(latest_versions(live.iter().copied()).iter().map(|it| it.task.clone()));
        let needs_rebuild = is_free && !task_ids.is_empty() && target.is_due();
        if task_ids.is_empty()
            && is_free
            && target.tip.is_some()
            && target.series.base != target.base
        {
            let now = SystemClock.now();
            derive(&mut target.series, &target.base, self, now)?;
            target.series.succeed(&target.offer, now);
            target.series.checked = Some(Checked::Nothing);
            let _lock = self.lock();
            self.store(base_branch, &target.series, now)?;
        }
        Ok(Upkeep { task_ids, needs_rebuild })
    }

    /// Says why a merged branch is not what its record lists, if it is not. The user's own changes count at the next rebuild.
    pub(crate) fn fault_of(&self, base_branch: &str) -> Result<Option<String>> {
        let tip = self.branches.get(&merged_branch(base_branch)).map(|branch| &branch.tip);
        match self.stored_series(base_branch)? {
            Some(series) if series.tip.as_ref() == tip => self.fault_in(&series, |_| true),
            _ => Ok(None),
        }
    }

    /// Whether a base was deleted or renamed. A tag or a remote branch is no local branch either, but is still there.
    pub(crate) fn is_base_gone(&self, base_branch: &str) -> Result<bool> {
        Ok(!self.branches.contains_key(base_branch) && !self.has(base_branch)?)
    }

    /// Where the reader takes the results of a base. The branch that is checked out stands in for a base that is no branch.
    pub(crate) fn destination(&self, base_branch: &str, seat: Seat<'_>) -> Destination {
        for_user(self.local_destination(base_branch, seat), seat.root)
    }

    fn local_destination(&self, base_branch: &str, seat: Seat<'_>) -> Destination {
        let is_seat = |checkout: &String| Path::new(checkout) == Path::new(seat.root);
        let own_directory = seat.is_elsewhere.then(|| seat.root.to_owned());
        let Some(base) = self.branches.get(base_branch) else {
            let branch = self.substitute(seat.root).unwrap_or("BRANCH").to_owned();
            let directory = own_directory;
            return Destination {
                branch,
                is_substitute: true,
                directory,
                ..Destination::default()
            };
        };
        // git refuses to switch to a branch that another checkout has.
        let other = base.checkout.clone().filter(|it| !is_seat(it) && Path::new(it).exists());
        Destination {
            branch: base_branch.into(),
            is_substitute: false,
            needs_switch: other.is_none() && !base.checkout.as_ref().is_some_and(is_seat),
            directory: other.or(own_directory),
            remote: None,
        }
    }

    /// The branch in this checkout, or else the only one of the user's, or else the usual name of a trunk.
    pub(crate) fn substitute(&self, checkout: &str) -> Option<&str> {
        let is_users =
            |name: &str| !name.starts_with(MERGED_PREFIX) && !name.starts_with("leasehold/");
        let own = Vec::from_iter(self.branches.iter().filter(|(name, _)| is_users(name)));
        let current = own.iter().find(|(_, it)| it.checkout.as_deref() == Some(checkout));
        let only = own.first().filter(|_| own.len() == 1);
        let trunk = own.iter().find(|(name, _)| ["main", "master"].contains(&name.as_str()));
        current.or(only).or(trunk).map(|(name, _)| name.as_str())
    }
}
