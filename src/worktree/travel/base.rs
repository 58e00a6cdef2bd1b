//! Gives a tree in a worker's clone its base branch, as its submitter has it.
//!
//! The trees of one clone belong to several submitters, whose `main` may differ. So the branch is a symbolic reference to one that
//! git keeps for each worktree.

use tracing::debug;

use super::objects::Objects;
use crate::worktree::Result;
use crate::worktree::tree::Tree;

/// Our own branches begin with this.
const OWN: &str = "leasehold/";

impl Objects {
    /// The remote's tip of a branch if that has `commit`, and else `commit`.
    pub(crate) fn at_least(&self, commit: String, branch: &str) -> String {
        let git = self.git();
        let tip = git.resolve(&format!("refs/remotes/origin/{branch}")).ok().flatten();
        tip.filter(|tip| git.is_ancestor(&commit, tip).unwrap_or(false)).unwrap_or(commit)
    }
}

impl Tree {
    /// A failure does not stop the task, which rarely needs the branch. git takes none named `main~2`, nor `a` beside `a/b`.
    pub(in crate::worktree) fn set_base_branch(&self) {
        if let Some(Err(error)) = self.record.base_tip.as_ref().map(|tip| self.point_base_at(tip)) {
            debug!(%error, "the worktree lacks its base branch");
        }
    }

    /// Does nothing if the base is a tag, a commit or a branch of the remote, whose name must keep its meaning.
    fn point_base_at(&self, tip: &str) -> Result<()> {
        let (git, name) = (self.git()?, &self.record.base_branch);
        let is_other = name == "HEAD"
            || name.starts_with(OWN)
            || name.starts_with("refs/")
            || self.record.base.starts_with(name)
            || git.resolve(&format!("refs/tags/{name}"))?.is_some()
            || git.resolve(&format!("refs/remotes/{name}"))?.is_some();
        if is_other {
            return Ok(());
        }
        let (own, _repository) = (format!("refs/worktree/{OWN}{name}"), self.lock_repository());
        git.run(["update-ref", &own, tip])?;
        // git regards a clone as damaged whose own `HEAD` leads to such a reference.
        self.repository_git().run(["symbolic-ref", "HEAD", "refs/heads/leasehold-unborn"])?;
        git.run(["symbolic-ref", &format!("refs/heads/{name}"), &own]).map(drop)
    }
}
