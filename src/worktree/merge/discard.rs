//! Deletes the branch of a task, and keeps the commits of deleted branches for a while.

use super::repository::Repository;
use crate::domain::merge::{Work, merged_branch};
use crate::domain::series::{RECOVERABLE_SECONDS, Step, Wish};
use crate::domain::work::ids::CommitId;
use crate::worktree::branch::marker;
use crate::worktree::{Result, WorktreeError, listed};

/// The references below it are named `TIME/TREE`.
const DISCARDED: &str = "refs/leasehold/discarded/";
/// Releases before 0.12.0 kept earlier merged branches below it, as `TIME/BASE`.
const SET_ASIDE: &str = "refs/leasehold/set-aside/";

/// Keeps an unfinished repair, which must not be on the task's branch.
pub(super) fn draft_reference(tree_id: &str) -> String {
    format!("refs/leasehold/unresolved/{tree_id}")
}

impl Repository {
    /// Returns the name of the branch if there was one, and the commit that stays recoverable.
    pub(crate) fn discard(
        &self,
        work: &Work,
        base_branch: &str,
        now: f64,
    ) -> Result<(Option<String>, Option<String>)> {
        let (git, branch) = (&self.git, self.branch_of(work)?);
        if let Some(why) = branch.and_then(|(name, _)| self.checked_out(name)) {
            return Err(WorktreeError::Failed(why));
        }
        self.discard_steps(work, base_branch, now)?;
        let commit = git.resolve(&format!("{}^{{commit}}", self.extended(work)?.head))?;
        if let Some(commit) = &commit {
            git.run(["update-ref", &format!("{DISCARDED}{now:.0}/{}", work.tree_id), commit])?;
        }
        self.expire(now)?;
        git.run(["update-ref", "--no-deref", "-d", &draft_reference(&work.tree_id)])?;
        // This comes last, so that the branch is still there if a discard fails.
        if let Some((name, branch)) = branch {
            git.run([
                "update-ref",
                "--no-deref",
                "-d",
                &format!("refs/heads/{name}"),
                &branch.tip,
            ])?;
        }
        Ok((branch.map(|(name, _)| name.clone()), commit))
    }

    /// Notes that the steps of the work are unwanted, so that a held one does not come back. One that is offered needs a merge task,
    /// which checks the branch without it.
    fn discard_steps(&self, work: &Work, base_branch: &str, now: f64) -> Result<()> {
        let Some(mut series) = self.stored_series(base_branch)? else { return Ok(()) };
        let steps = series.steps_of(&work.tree_id);
        if steps.iter().any(|step| step.is_offered()) {
            let target = self.target(base_branch)?;
            let is_offered =
                target.series.steps_of(&work.tree_id).into_iter().any(Step::is_offered);
            if is_offered && self.branches.contains_key(base_branch) {
                let why = format!("it has entered {} meanwhile", merged_branch(base_branch));
                return Err(WorktreeError::Failed(why));
            }
        } else if steps.iter().any(|step| !step.is_taken() && step.wish != Wish::Discarded) {
            if series.discard(std::slice::from_ref(&work.tree_id), now).is_err() {
                return Err(WorktreeError::Failed(
                    "one repair has joined it with other work".into(),
                ));
            }
            let _lock = self.lock();
            self.store_record(base_branch, &series, now)?;
        }
        Ok(())
    }

    /// Deletes the references that have been kept long enough.
    fn expire(&self, now: f64) -> Result<()> {
        let names = self.git.text(["for-each-ref", "--format=%(refname)", DISCARDED, SET_ASIDE])?;
        let is_old = |name: &&str| {
            let at = name.split('/').nth(3).and_then(|at| at.parse::<f64>().ok());
            at.is_some_and(|at| at + RECOVERABLE_SECONDS < now)
        };
        let mut old = names.lines().filter(is_old);
        old.try_for_each(|name| self.git.run(["update-ref", "--no-deref", "-d", name]).map(drop))
    }

    /// Names the branches of other tasks that have built on the work, or have merged it in a repair.
    pub(crate) fn branches_with(&self, work: &Work) -> Result<Option<String>> {
        let Some(own) = &work.branch else { return Ok(None) };
        let list = [
            "for-each-ref",
            "--format=%(refname:lstrip=2)",
            "--contains",
            &work.head,
            "refs/heads/leasehold/",
        ];
        Ok(listed(self.git.text(list)?.lines().filter(|name| name != own)))
    }

    /// Brings back the branch of discarded work, with the commits that the user had added. Returns its tip.
    pub(super) fn restore(&self, work: &Work) -> Result<CommitId> {
        let pattern = format!("{DISCARDED}*/{}", work.tree_id);
        let kept = self.git.text(["for-each-ref", "--format=%(objectname)", &pattern])?;
        let head = match kept.lines().last() {
            Some(kept) if self.is_ancestor_if_present(&work.head, kept)? => kept,
            _ => &work.head,
        };
        if let Some(name) = work.branch.as_ref().filter(|name| !self.branches.contains_key(*name)) {
            let (reference, marker) = (format!("refs/heads/{name}"), marker(&work.tree_id));
            // A merge needs only the commit.
            let _ = self.git.run([
                "update-ref",
                "--create-reflog",
                "-m",
                &marker,
                &reference,
                head,
                "",
            ]);
        }
        Ok(CommitId::new(head))
    }
}
