//! Determines whether a task's branch is open, conflicting, merged or deleted.

use std::collections::BTreeSet;

use super::ledger::Target;
use super::repository::Repository;
use crate::domain::merge::{ResultState, Work};
use crate::domain::remote::Continuation;
use crate::worktree::branch::marker;
use crate::worktree::tree::Tree;
use crate::worktree::{Result, listed};

#[derive(Debug, Clone)]
pub(crate) struct Standing {
    pub state: ResultState,
    /// Its place among the results of the merged branch, if that holds some version of it.
    pub rank: Option<usize>,
    pub has_branch: bool,
    /// Such as `conflicts with main in a.py`.
    pub conflict: Option<String>,
    /// Whether the user has taken open work, and reverted it.
    pub is_reverted: bool,
    /// For partly taken work, the files that merging the rest would change.
    pub rest: Option<BTreeSet<String>>,
    /// Whether its branch has moved since its task ended.
    pub is_extended: bool,
    /// The reference of the old merged branch, if open work was left out when that started afresh.
    pub set_aside: Option<String>,
}

impl Standing {
    pub const UNKNOWN: Standing = Standing {
        state: ResultState::Unknown,
        rank: None,
        has_branch: false,
        conflict: None,
        is_reverted: false,
        rest: None,
        is_extended: false,
        set_aside: None,
    };

    pub fn is_open(&self) -> bool {
        matches!(self.state, ResultState::Open | ResultState::Conflicting)
    }
}

impl Repository {
    /// Unless `is_recent`, a branch that is gone counts as deleted without a search of the base.
    pub(crate) fn standing(
        &self,
        target: &Target,
        work: &Work,
        is_recent: bool,
    ) -> Result<Standing> {
        let (held, has_branch) = (target.held(&work.tree_id), self.branch_of(work)?.is_some());
        let (recorded, work, mut conflict) = (&work.head, self.extended(work)?, None);
        let may_be_taken = has_branch || (is_recent || held.is_some()) && self.has(&work.head)?;
        let is_taken = may_be_taken && self.is_taken(target, &work, false)?;
        let rest = if may_be_taken && !is_taken { self.rest(target, &work)? } else { None };
        // Partly taken work does not count as merged, since the next merge drops it from the branch.
        let held = held.filter(|_| rest.is_none());
        let state = if is_taken {
            ResultState::Taken
        } else if held.is_some_and(|held| held.head == work.head || !has_branch) {
            ResultState::Merged
        } else if has_branch {
            conflict = self.conflict(target, &work)?;
            if conflict.is_some() { ResultState::Conflicting } else { ResultState::Open }
        } else {
            ResultState::Deleted
        };
        let rank = target.entries.iter().rposition(|entry| entry.work.tree_id == work.tree_id);
        let is_extended = work.head != *recorded;
        let mut standing =
            Standing { state, rank, has_branch, conflict, is_extended, ..Standing::UNKNOWN };
        if let Some(rest) = rest.filter(|_| standing.is_open()) {
            standing.rest = Some(self.changed(&target.base, &rest.files, &[])?);
        } else if let Some(tip) =
            work.merged_tip.as_ref().filter(|_| standing.is_open() && held.is_none())
        {
            standing.is_reverted = self.holds_work(&target.base, &work)?
                || self.last_entries(&work).iter().any(|entry| self.was_rebased(target, entry));
            standing.set_aside =
                self.set_aside(&target.base_branch, Some(tip)).pop().map(|(_, name)| name);
        }
        Ok(standing)
    }

    /// The tip of the base branch, if that has the work. Without a base that git can compare, a reply continues its branch.
    ///
    /// A reply also starts from the base if the user took only a part, or reverted the work. A repair does not, because the user
    /// has asked to merge that work.
    fn tip_with(&self, base_branch: &str, work: &Work, is_repair: bool) -> Option<String> {
        let target = self.target(base_branch).ok()?;
        let was_reverted = || {
            target.held(&work.tree_id).is_none()
                && self.holds_work(&target.base, work).unwrap_or(false)
        };
        let is_done = self.is_taken(&target, work, false).unwrap_or(false)
            || !is_repair
                && work.merged_tip.is_some()
                && (self.is_partly_taken(&target, work) || was_reverted());
        is_done.then_some(target.base)
    }

    /// Where a reply to imported work would start in this repository, if that is not the end of the work.
    pub(crate) fn continuation(
        &self,
        base_branch: &str,
        imported: &Work,
    ) -> Result<Option<Continuation>> {
        let work = self.extended(imported)?;
        let (base, head) = match self.tip_with(base_branch, &work, false) {
            Some(tip) => (tip.clone(), tip),
            None if work.head == imported.head => return Ok(None),
            None => (work.base, work.head),
        };
        Ok(Some(Continuation { after: imported.head.clone(), base, head }))
    }

    /// Whether the base branch has the work. After a discard, its history may have the commits without their content.
    pub(super) fn is_taken(
        &self,
        target: &Target,
        work: &Work,
        was_discarded: bool,
    ) -> Result<bool> {
        let work = &self.remainder(target, work);
        let (base, held) = (&target.base, target.held(&work.tree_id));
        if *base == work.base || held.is_some_and(|held| held.head != work.head) {
            return Ok(false);
        }
        if self.has_picked(target, work)?
            && !self.lacks(base, work)
            && !self.changed(&work.base, &work.head, &[])?.is_empty()
        {
            return Ok(true);
        }
        if was_discarded || held.is_some() || self.revert_of(work, base)?.is_some() {
            return Ok(!self.changed(&work.base, &work.head, &[])?.is_empty()
                && self.has_content(base, &work.base, &work.head)?);
        }
        // Any branch has an empty change.
        if self.changed(&work.base, &work.head, &[])?.is_empty() {
            return Ok(self.git.is_ancestor(&work.head, base)?
                || self.version_in(work, base)?.is_some_and(|named| named.head == work.head));
        }
        Ok(self.holds_work(base, work)? && !self.lacks(base, work))
    }

    /// The part of the work after the last version that the user has squashed or rebased. Measured from the old base, a reply that
    /// takes something back would change nothing.
    pub(super) fn remainder(&self, target: &Target, work: &Work) -> Work {
        let is_ancestor = |a: &str, b: &str| self.git.is_ancestor(a, b).unwrap_or(false);
        let taken = work.earlier.iter().rfind(|it| {
            it.base == work.base
                && ![&work.base, &work.head].contains(&&it.head)
                && target.base != work.base
                && is_ancestor(&it.head, &work.head)
                && (self.holds_work(&target.base, it).unwrap_or(false)
                    || it.merged_tip.is_some() && self.is_partly_taken(target, it))
        });
        Work { base: taken.map_or(&work.base, |it| &it.head).clone(), ..work.clone() }
    }

    fn conflict(&self, target: &Target, work: &Work) -> Result<Option<String>> {
        let others = [&target.base].into_iter().chain(&target.tip);
        for other in others.filter(|other| self.can_merge && **other != work.base) {
            // A squash has the content of earlier versions and of base tasks, without their commits.
            let from = match self.version_in(work, other)?.filter(|it| !self.lacks(other, it)) {
                Some(earlier) if !self.git.is_ancestor(other, &work.head)? => Some(earlier.head),
                _ => match self.fork(other, work)? {
                    None if self.holds(other, None, &work.base)? => Some(work.base.clone()),
                    fork => fork,
                },
            };
            let merged = self.merge(from.as_deref(), [other, &work.head])?;
            if !merged.is_clean {
                return self.conflict_in_words(target, work, &merged.conflicts()).map(Some);
            }
        }
        Ok(None)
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

pub(super) fn in_files(files: &BTreeSet<String>) -> String {
    listed(files).map(|names| format!(" in {names}")).unwrap_or_default()
}

impl Tree {
    /// Moves the tree of a reply to the tip of the base branch, if that has the session's earlier work.
    pub(in crate::worktree) fn restart_if_taken(
        &mut self,
        base_branch: &str,
        earlier: &Work,
        is_repair: bool,
    ) -> Result<()> {
        if earlier.branch.is_none() || earlier.head != self.record.head {
            return Ok(());
        }
        let _repository = self.lock_repository();
        let repository = Repository::of(self)?;
        let work = repository.extended(earlier)?;
        let Some(base) = repository.tip_with(base_branch, &work, is_repair) else { return Ok(()) };
        self.record.base_name = base_branch.into();
        self.move_to(&repository, &work, base.clone(), base)
    }

    /// Moves the tree of a reply in a worker's clone to where its submitter has left the session.
    pub(in crate::worktree) fn continue_from(
        &mut self,
        earlier: &Work,
        Continuation { after, base, head }: Continuation,
    ) -> Result<()> {
        let _repository = self.lock_repository();
        let repository = Repository::of(self)?;
        if after == self.record.head {
            let work = Work { branch: self.record.branch.clone(), ..earlier.clone() };
            return self.move_to(&repository, &work, base, head);
        }
        if !repository.git.is_ancestor(&head, &self.record.head)? {
            self.record.warnings.push(format!(
                "it ran without your commit {head:.12}, since another reply had changed the branch"
            ));
        }
        Ok(())
    }

    fn move_to(
        &mut self,
        repository: &Repository,
        work: &Work,
        base: String,
        head: String,
    ) -> Result<()> {
        match repository.branch_of(work)? {
            Some((name, branch)) if branch.checkout.is_none() => {
                let (reference, marker) = (format!("refs/heads/{name}"), marker(&work.tree_id));
                repository.git.run([
                    "update-ref",
                    "-m",
                    &marker,
                    &reference,
                    &head,
                    &branch.tip,
                ])?;
            }
            _ => self.record.branch = None,
        }
        (self.record.base, self.record.head) = (base, head);
        self.drop_draft()
    }
}
