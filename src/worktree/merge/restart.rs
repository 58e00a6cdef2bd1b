//! Moves the start of a reply to what the user has made of the earlier turns.

use super::repository::Repository;
use crate::domain::merge::Work;
use crate::domain::remote::Continuation;
use crate::domain::work::facts::Role;
use crate::domain::work::ids::CommitId;
use crate::domain::work::taken::{Offer, Uptake};
use crate::worktree::Result;
use crate::worktree::branch::marker;
use crate::worktree::tree::Tree;

impl Repository {
    /// The tip of the base branch, if the next turn starts there instead of continuing the work's branch.
    fn fresh_start(&self, base_branch: &str, work: &Work, role: Role) -> Result<Option<CommitId>> {
        // On an unborn branch, or without the work's commit, there is nothing to compare.
        if !self.has_base(base_branch)? || !self.has(&work.head)? {
            return Ok(None);
        }
        let target = self.target(base_branch)?;
        let starts_fresh = match self.uptake(&target, work)? {
            Uptake::Taken => true,
            // The user has asked to merge this work, so its repair must keep all of it.
            _ if role == Role::Repair => false,
            Uptake::PartlyTaken => true,
            Uptake::Reverted => target.offer(work) == Offer::Formerly,
            Uptake::RebasedAway | Uptake::Untouched => false,
        };
        Ok(starts_fresh.then_some(target.base))
    }

    /// Where a reply to imported work would start in this repository, if that is not the end of the work.
    pub(crate) fn continuation(
        &self,
        base_branch: &str,
        imported: &Work,
    ) -> Result<Option<Continuation>> {
        let work = self.extended(imported)?;
        let (base, head) = match self.fresh_start(base_branch, &work, Role::Reply)? {
            Some(tip) => (tip.clone(), tip),
            None if work.head == imported.head => return Ok(None),
            None => (work.base, work.head),
        };
        Ok(Some(Continuation {
            after: imported.head.to_string(),
            base: base.to_string(),
            head: head.to_string(),
        }))
    }
}

impl Tree {
    /// Moves the tree of a reply or a repair to the tip of the base branch, if that has the session's earlier work.
    pub(in crate::worktree) fn restart_if_taken(
        &mut self,
        base_branch: &str,
        earlier: &Work,
        role: Role,
    ) -> Result<()> {
        if earlier.branch.is_none() || *earlier.head != self.record.head {
            return Ok(());
        }
        let _repository = self.lock_repository();
        let repository = Repository::of(self)?;
        let work = repository.extended(earlier)?;
        let Some(base) = repository.fresh_start(base_branch, &work, role)? else { return Ok(()) };
        self.record.base_name = base_branch.into();
        self.move_to(&repository, &work, base.to_string(), base.to_string())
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

    pub(super) fn move_to(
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
