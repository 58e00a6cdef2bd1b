//! Moves the start of a reply to what the user has made of the earlier turns.

use super::catch_up::CatchUp;
use super::repository::Repository;
use crate::domain::merge::Work;
use crate::domain::remote::Continuation;
use crate::domain::series::Uptake;
use crate::domain::work::facts::Role;
use crate::domain::work::ids::CommitId;
use crate::worktree::Result;
use crate::worktree::branch::marker;
use crate::worktree::tree::Tree;

impl Repository {
    /// What the user has done with the work, and the tip of the base branch.
    fn uptake_before_turn(
        &self,
        base_branch: &str,
        work: &Work,
    ) -> Result<Option<(Uptake, CommitId)>> {
        // On an unborn branch, or without the work's commit, there is nothing to compare.
        if !self.has_base(base_branch)? || !self.has(&work.head)? {
            return Ok(None);
        }
        let target = self.target(base_branch)?;
        Ok(Some((self.uptake(&target, work)?, target.base)))
    }

    /// Where a reply to imported work would start in this repository, if that is not the end of the work.
    pub(crate) fn continuation(
        &self,
        base_branch: &str,
        imported: &Work,
    ) -> Result<Option<Continuation>> {
        let work = self.extended(imported)?;
        let (base, head) = match self.uptake_before_turn(base_branch, &work)? {
            Some((Uptake::Taken(..), tip)) => (tip.clone(), tip),
            _ if work.head == imported.head => return Ok(None),
            _ => (work.base, work.head),
        };
        Ok(Some(Continuation {
            after: imported.head.to_string(),
            base: base.to_string(),
            head: head.to_string(),
        }))
    }
}

impl Tree {
    /// Moves the tree of a reply or a repair to the tip of the base branch, if that has the session's earlier work. If it has only a
    /// part or has reverted it, a reply keeps the rest, and must take in the code that this returns.
    pub(in crate::worktree) fn restart_if_taken(
        &mut self,
        base_branch: &str,
        earlier: &Work,
        role: Role,
    ) -> Result<Option<CatchUp>> {
        if earlier.branch.is_none() || *earlier.head != self.record.head {
            return Ok(None);
        }
        let _repository = self.lock_repository();
        let repository = Repository::of(self)?;
        let work = repository.extended(earlier)?;
        match repository.uptake_before_turn(base_branch, &work)? {
            // Only the steps say what is left of the work. A merge of the base could also repeat a revert in it.
            Some((Uptake::Part(_) | Uptake::Reverted(_), _)) if role == Role::Reply => {
                Ok(Some(CatchUp::Stack))
            }
            Some((Uptake::Taken(..), base)) => {
                self.record.base_name = base_branch.into();
                self.move_to(&repository, &work, base.to_string(), base.to_string()).map(|()| None)
            }
            _ => Ok(None),
        }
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
