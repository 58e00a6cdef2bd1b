//! Deletes the branch of a task, and keeps the commits of deleted branches for a while.

use super::repository::Repository;
use crate::domain::merge::Work;
use crate::domain::work::ids::CommitId;
use crate::worktree::branch::marker;
use crate::worktree::{Result, WorktreeError, listed};

/// The references below it are named `TIME/TREE`.
const DISCARDED: &str = "refs/leasehold/discarded/";
/// Merged branches that have started afresh, as `TIME/BASE`.
const SET_ASIDE: &str = "refs/leasehold/set-aside/";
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
        self.expire(DISCARDED, now)?;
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

    /// The references below `prefix` with their times, oldest first.
    fn kept(&self, prefix: &str, containing: Option<&str>) -> Result<Vec<(f64, String)>> {
        let filter = containing.into_iter().flat_map(|commit| ["--contains", commit]);
        let names = self
            .git
            .text(["for-each-ref", "--format=%(refname)", prefix].into_iter().chain(filter))?;
        let dated = |name: &str| {
            Some((name.strip_prefix(prefix)?.split('/').next()?.parse().ok()?, name.into()))
        };
        Ok(names.lines().filter_map(dated).collect())
    }

    fn expire(&self, prefix: &str, now: f64) -> Result<()> {
        let mut old =
            self.kept(prefix, None)?.into_iter().filter(|(at, _)| at + RECOVERABLE_SECONDS < now);
        old.try_for_each(|(_, name)| {
            self.git.run(["update-ref", "--no-deref", "-d", &name]).map(drop)
        })
    }

    /// Keeps the tip of a merged branch, and returns the name of its reference.
    pub(super) fn keep_aside(&self, base_branch: &str, tip: &str, now: f64) -> Result<String> {
        self.expire(SET_ASIDE, now)?;
        let at = self.kept(SET_ASIDE, None)?.pop().map_or(now, |(last, _)| now.max(last + 1.0));
        let name = format!("{SET_ASIDE}{:.0}/{base_branch}", at.ceil());
        self.git.run(["update-ref", "--no-deref", &name, tip]).map(|_| name)
    }

    /// The earlier merged branches of a base, each with its time and its reference. Oldest first.
    pub(crate) fn set_aside(
        &self,
        base_branch: &str,
        containing: Option<&str>,
    ) -> Result<Vec<(f64, String)>> {
        let mut kept = self.kept(SET_ASIDE, containing)?;
        kept.retain(|(at, name)| *name == format!("{SET_ASIDE}{at:.0}/{base_branch}"));
        Ok(kept)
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
