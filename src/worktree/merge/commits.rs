//! The commits and the diff of a merged branch, for its review.

use super::ledger::{BASE, MERGE, REVERT, Target};
use super::repository::Repository;
use crate::domain::merge::Work;
use crate::worktree::Result;
use crate::worktree::diff::{DiffRange, fork_point};

/// A commit of a merged branch that its base lacks.
#[derive(Debug)]
pub(crate) struct Logged {
    pub id: String,
    /// Absent if the commit holds several results, so that its subject describes none of them.
    pub subject: Option<String>,
    /// The latest merged version of the result that it brings. Absent for a revert, a reverted result and a commit by hand.
    pub work: Option<Work>,
    pub is_by_hand: bool,
}

impl Repository {
    /// Lists the commits, oldest first, without those that only take in the base. A commit appears once for each of its results.
    pub(crate) fn merged_commits(&self, target: &Target) -> Result<(Vec<Logged>, DiffRange)> {
        let Target { base, entries, .. } = target;
        let tip = target.tip.as_ref().unwrap_or(base);
        let log = self.log(tip, [base, target.lost_base.as_ref().unwrap_or(base)])?;
        let mut commits = Vec::new();
        for (id, message) in log.split('\0').filter_map(|text| text.split_once('\n')) {
            let subject = message.lines().next().map(str::to_owned);
            // The trailers that a rebase has removed count for the last commit.
            let own = entries.iter().filter(|it| it.commit.as_deref().unwrap_or(tip) == id);
            let results = own.map(|entry| Logged {
                id: id.into(),
                subject: subject.clone().filter(|_| entry.change[1] == id),
                work: target.held(&entry.work.tree_id).cloned(),
                is_by_hand: false,
            });
            let results: Vec<Logged> = results.collect();
            let is_ours = message.contains(MERGE) || message.contains(REVERT);
            let is_upkeep = || -> Result<bool> {
                let parent = format!("{id}^");
                let takes_in_base = !is_ours && message.contains(BASE);
                Ok(takes_in_base
                    || self.has(&parent)? && self.changed(&parent, id, &[])?.is_empty())
            };
            if (results.is_empty() || !is_ours) && !is_upkeep()? {
                commits.push(Logged { id: id.into(), subject, work: None, is_by_hand: !is_ours });
            }
            commits.extend(results);
        }
        Ok((commits, DiffRange::new(&self.git, &fork_point(&self.git, base, tip)?, tip)))
    }
}
