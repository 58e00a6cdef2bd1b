//! A tree in a worker's clone, and the way of its branch to the submitter.

use std::ffi::OsStr;
use std::fs::File;
use std::path::PathBuf;
use std::sync::Arc;

use super::bundle;
use crate::domain::describe::quoted;
use crate::domain::remote::Bundle;
use crate::domain::worktree::Worktree;
use crate::worktree::git::{Git, fields};
use crate::worktree::remove::delete_all;
use crate::worktree::tree::{ENVIRONMENT, Record, Tree};
use crate::worktree::{Result, listed};

impl Tree {
    /// The checkout that the tree is compared with and borrows from.
    pub(in crate::worktree) fn checkout(&self) -> PathBuf {
        match self.record.sent_from {
            Some(_) => self.path.with_extension(ENVIRONMENT).join("checkout"),
            None => self.record.repository.clone().into(),
        }
    }

    /// A clone has no files of its own. A copy of the base shows which tools the project uses, and what the task has changed.
    pub(in crate::worktree) fn create_checkout(&self) -> Result<()> {
        if self.record.sent_from.is_none() {
            return Ok(());
        }
        let checkout = self.checkout();
        delete_all(&checkout)?;
        std::fs::create_dir_all(&checkout)?;
        let git = self.record.git_at(&checkout).holding(&self.lock);
        let clone = ["clone", "--quiet", "--shared", "--no-checkout", "--"].map(OsStr::new);
        git.run(clone.into_iter().chain([self.record.common_dir.as_ref(), ".".as_ref()]))?;
        let git = git.variable("GIT_LFS_SKIP_SMUDGE", "1");
        git.run(["checkout", "--quiet", "--detach", &self.record.base]).map(drop)
    }

    /// Bundles the committed work of a tree in a worker's clone. Also returns what the submitter will not get.
    pub(crate) fn bundle(&self) -> (Option<Bundle>, Option<String>) {
        let Record { base, head, sent_from, .. } = &self.record;
        if sent_from.is_none() || base == head {
            return (None, None);
        }
        let git = self.repository_git();
        let data = match bundle::create(&git, head, base) {
            Ok(data) => data,
            Err(error) => return (None, Some(self.left_here(&error))),
        };
        let pointers =
            ["diff-tree", "-r", "-z", "--name-only", "-G^oid sha256:", "--diff-filter=d"];
        let pointers = git.run(pointers.into_iter().chain([&**base, head])).unwrap_or_default();
        let Record { repository, host, .. } = &self.record;
        let lacking = listed(fields(&pointers).map(OsStr::display))
            .map(|names| format!("the Git LFS contents of {names} stay in {repository} on {host}"));
        (data.map(|data| Bundle { commit: head.clone(), base: Some(base.clone()), data }), lacking)
    }

    /// Says where a branch is that the store does not have.
    pub(crate) fn left_here(&self, why: &dyn std::fmt::Display) -> String {
        let Record { repository, host, branch, .. } = &self.record;
        let (clone, branch) = (format!("{host}:{repository}"), branch.as_deref().unwrap_or("HEAD"));
        let (clone, spec) = (quoted(&clone), quoted(&format!("{branch}:{branch}")));
        format!("its branch stays on {host}, since {why}; get it with `git fetch {clone} {spec}`")
    }

    /// Notes that the store has the whole branch, so that the clone need not keep it.
    pub(crate) fn mark_sent(&mut self) {
        self.record.sent = Some(self.record.head.clone());
    }

    pub(in crate::worktree) fn delete_sent_branch(&self) {
        let Record { branch: Some(name), sent: Some(sent), head, .. } = &self.record else {
            return;
        };
        if sent == head {
            let _ = self.repository_git().run([
                "update-ref",
                "-d",
                &format!("refs/heads/{name}"),
                sent,
            ]);
        }
    }
}

/// Puts a result whose commit the repository has on a branch, and returns its name. `earlier` is the branch of an earlier import.
pub(crate) fn import_branch(
    repository: &str,
    result: &Worktree,
    stem: String,
    earlier: Option<String>,
) -> Result<Option<String>> {
    let record = Record {
        common_dir: Git::at(repository).common_dir()?,
        tree_id: result.tree_id.clone(),
        base: result.base.clone(),
        head: result.head.clone(),
        branch: earlier,
        stem,
        ..Record::default()
    };
    let mut tree = Tree { path: PathBuf::new(), record, lock: Arc::new(File::open("/dev/null")?) };
    let _repository = tree.lock_repository();
    tree.publish(&result.head)?;
    Ok(tree.record.branch.take())
}
