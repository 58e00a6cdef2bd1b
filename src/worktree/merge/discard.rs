//! Deletes the branch of a task, and keeps its commit for a while.

use super::repository::Repository;
use crate::domain::merge::Work;
use crate::worktree::branch::marker;
use crate::worktree::{Result, WorktreeError, listed};

/// The references below it are named `TIME/TREE`.
const DISCARDED: &str = "refs/leasehold/discarded/";
const RECOVERABLE_SECONDS: f64 = 30.0 * 86400.0;

/// Keeps an unfinished repair, which must not be on the task's branch.
pub(super) fn draft_reference(tree_id: &str) -> String {
    format!("refs/leasehold/unresolved/{tree_id}")
}

impl Repository {
    /// Returns the name of the branch if there was one, and the commit that stays recoverable.
    pub(crate) fn discard(
        &self,
        work: &Work,
        now: f64,
    ) -> Result<(Option<String>, Option<String>)> {
        let (git, branch) = (&self.git, self.branch_of(work)?);
        if let Some(why) = branch.and_then(|(name, _)| self.checked_out(name)) {
            return Err(WorktreeError::Failed(why));
        }
        let commit = git.resolve(&format!("{}^{{commit}}", self.extended(work)?.head))?;
        if let Some(commit) = &commit {
            git.run(["update-ref", &format!("{DISCARDED}{now:.0}/{}", work.tree_id), commit])?;
        }
        if let Some((name, branch)) = branch {
            git.run([
                "update-ref",
                "--no-deref",
                "-d",
                &format!("refs/heads/{name}"),
                &branch.tip,
            ])?;
        }
        git.run(["update-ref", "--no-deref", "-d", &draft_reference(&work.tree_id)])?;
        for name in git.text(["for-each-ref", "--format=%(refname)", DISCARDED])?.lines() {
            let at = name.rsplit('/').nth(1).and_then(|at| at.parse::<f64>().ok());
            if at.is_some_and(|at| at + RECOVERABLE_SECONDS < now) {
                git.run(["update-ref", "--no-deref", "-d", name])?;
            }
        }
        Ok((branch.map(|(name, _)| name.clone()), commit))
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
    pub(super) fn restore(&self, work: &Work) -> Result<String> {
        let pattern = format!("{DISCARDED}*/{}", work.tree_id);
        let kept = self.git.text(["for-each-ref", "--format=%(objectname)", &pattern])?;
        let is_later = |kept: &&str| self.git.is_ancestor(&work.head, kept).unwrap_or(false);
        let head = kept.lines().last().filter(is_later).unwrap_or(&work.head);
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
        Ok(head.into())
    }
}
