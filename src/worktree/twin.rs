//! A second tree in which a task's failed check is run again, and the commits that it is run on.
//!
//! It lies in the first tree's `.env` directory, so no worker takes it for a task's, and it is deleted with that.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::Result;
use super::commit::with_identity;
use super::git::Git;
use super::origin::TIMEOUT;
use super::tree::{ENVIRONMENT, Record, Tree};
use crate::domain::fnv::fnv;
use crate::domain::merge::{Candidate, MERGED_PREFIX};

/// Where the runners of one repository keep their locks and the results of its bases. `directory` is anywhere in it.
pub(crate) fn checks_directory(state_dir: &Path, directory: &Path) -> PathBuf {
    of_repository(
        state_dir,
        &Git::at(directory).timeout(TIMEOUT).common_dir().unwrap_or(directory.into()),
    )
}

fn of_repository(state_dir: &Path, common_dir: &Path) -> PathBuf {
    state_dir
        .join("checks")
        .join(format!("{:016x}", fnv(common_dir.as_os_str().as_encoded_bytes()) as u64))
}

impl Tree {
    pub(crate) fn checks_directory(&self, state_dir: &Path) -> PathBuf {
        of_repository(state_dir, &self.record.common_dir)
    }

    /// The name is short, since tests create sockets in it.
    pub(super) fn twin_path(&self) -> PathBuf {
        let name = self.path.file_name().unwrap_or_default();
        self.path
            .with_extension(ENVIRONMENT)
            .join(format!("{:08x}", fnv(name.as_encoded_bytes()) as u32))
    }

    /// Lends `work` a tree without a branch, which it must [recreate](Tree::recreate).
    pub(crate) fn with_twin<T>(&self, work: impl FnOnce(&mut Tree) -> T) -> Result<T> {
        std::fs::create_dir_all(self.path.with_extension(ENVIRONMENT))?;
        let record = Record {
            candidate: Some(Candidate::default()),
            merging: None,
            warnings: Vec::new(),
            built: Vec::new(),
            ..self.record.clone()
        };
        let mut twin = Tree { path: self.twin_path(), record, lock: Arc::clone(&self.lock) };
        let result = work(&mut twin);
        // What stays is deleted with the first tree.
        let _ = twin.delete();
        Ok(result)
    }

    /// A commit with these files that is on no branch.
    pub(crate) fn draft_of(&self, files: &str) -> Result<String> {
        let commit = [
            "commit-tree",
            "--no-gpg-sign",
            "-p",
            &self.record.head,
            "-m",
            &self.record.subject,
            files,
        ];
        with_identity(self.repository_git())?.text(commit)
    }

    /// The commits that the work started from, and the first of them in words. A repair has two.
    pub(crate) fn bases(&self) -> (Vec<String>, String) {
        let Record { base, base_name, base_branch, head, merging, .. } = &self.record;
        match merging {
            Some(merging) => (
                vec![merging.onto.clone(), head.clone()],
                format!("{MERGED_PREFIX}{base_branch} ({:.7})", merging.onto),
            ),
            None => (vec![base.clone()], format!("{base_name} ({base:.7})")),
        }
    }

    /// Whether an earlier turn or attempt has left work on the branch.
    pub(crate) fn has_commits(&self) -> bool {
        self.record.head != self.record.base
    }

    /// Whether the files may have been written by a task, and are on none of the user's branches.
    pub(crate) fn has_tasks_code(&self) -> Result<bool> {
        let ours = ["--exclude=leasehold/*", "--exclude=leasehold-merged/*"];
        let theirs = ["--exclude=*/leasehold/*", "--exclude=*/leasehold-merged/*"];
        let list = [
            &["rev-list", "-1", &self.record.head, "--not"],
            &ours[..],
            &["--branches"],
            &theirs,
            &["--remotes", "--"],
        ];
        Ok(self.is_ready()
            || self.record.merging.is_some()
            || !self.repository_git().run(list.concat())?.is_empty())
    }
}
