//! Describes a merged branch as a whole, and the base that it is meant for.

use std::path::Path;

use super::ledger::Target;
use super::repository::Repository;
use crate::domain::merge::{Checked, MERGED_PREFIX, Work, merged_branch};
use crate::domain::work::advice::Destination;
use crate::domain::work::taken::Uptake;
use crate::domain::worktree::DiffStat;
use crate::worktree::Result;
use crate::worktree::diff::between;
use crate::worktree::git::Git;
use crate::worktree::mirror::for_user;
use crate::worktree::origin::TIMEOUT;

#[derive(Debug, Clone)]
pub(crate) struct BranchSummary {
    /// `None` if somebody else has moved the branch since its checks.
    pub checked: Option<Checked>,
    pub stat: DiffStat,
    pub is_base_gone: bool,
    pub misfit: Option<Misfit>,
    /// The work that it holds and the base lacks, oldest first.
    pub offered: Vec<Work>,
    /// The name of the last of them that the user has not taken a part of.
    pub last_whole: Option<String>,
}

/// How a merged branch has fallen behind its base.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Misfit {
    /// The base was rewritten, or has a part of the branch.
    Outdated,
    /// A rebase would drop a repair of a release before 0.8.0.
    LegacyRepair,
    Conflicts,
    LacksNewCommits,
}

impl Misfit {
    /// Whether the branch must be rebuilt before it can be taken.
    pub fn needs_rebuild(self) -> bool {
        self != Misfit::LacksNewCommits
    }
}

/// Where a base and its merged branch are.
#[derive(Debug)]
pub(crate) struct Tips {
    /// It stays the same until one of them moves, or the merged branch is checked out or left.
    pub listing: String,
    /// `None` if the base is gone.
    pub base: Option<String>,
    pub is_checked_out: bool,
}

impl Tips {
    /// Runs git only once, since workers ask this at each tick.
    pub(crate) fn read(checkout: &str, base_branch: &str) -> Result<Tips> {
        let [base, merged] =
            [base_branch, &merged_branch(base_branch)].map(|name| format!("refs/heads/{name}"));
        let format = "--format=%(refname) %(objectname) %(if)%(worktreepath)%(then)used%(end)";
        let listed =
            Git::at(checkout).timeout(TIMEOUT).text(["for-each-ref", format, &base, &merged])?;
        let of =
            |name: &str| listed.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
        let base = of(&base).and_then(|fields| fields.split(' ').next());
        let merged = of(&merged).unwrap_or_default().trim_end();
        Ok(Tips {
            listing: format!("{} {merged}", base.unwrap_or_default()),
            base: base.map(Into::into),
            is_checked_out: merged.ends_with(" used"),
        })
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
        let base = &target.base;
        let tip = target.tip.as_ref().unwrap_or(base);
        let mut offered = Vec::new();
        let mut last_whole = None;
        let mut has_part = false;
        for work in target.works() {
            match self.uptake_of_held(target, work)? {
                Uptake::Taken => continue,
                _ if self.is_in_gone_base(target, work)? => continue,
                Uptake::PartlyTaken => has_part = true,
                _ => last_whole = Some(work.name.clone()),
            }
            offered.push(work.clone());
        }
        let misfit = if target.lost_base.is_some() || has_part {
            Some(Misfit::Outdated)
        } else if self.has_legacy_repair(target)? {
            Some(Misfit::LegacyRepair)
        } else if self.is_ancestor(base, tip)? {
            None
        } else if self.can_merge && !self.merge(None, [base, tip])?.is_clean {
            Some(Misfit::Conflicts)
        } else {
            Some(Misfit::LacksNewCommits)
        };
        // Without its base, the branch would also count the commits of that.
        let is_base_gone = self.is_base_gone(&target.base_branch)?;
        let start = target.lost_base.as_ref().filter(|_| is_base_gone).unwrap_or(base);
        let stat = between(&self.git, start, tip, 0)?.decoded().stat;
        let checked = self.checked(target)?;
        Ok(BranchSummary { checked, stat, is_base_gone, misfit, offered, last_whole })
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
