//! Repairs what an agent has done to the parts of the repository that it shares with the user.

use std::fs;
use std::path::Path;

use super::git::{Git, fields};
use super::stage::is_mount_point;
use super::tree::Tree;
use super::{Result, listed};
use crate::domain::worktree::Diff;

/// Removes the `config.lock` that a killed sandbox leaves, with which `git config` and `git push -u` fail. git's own is writable.
pub(crate) fn remove_config_lock(directory: &Path) {
    let git = Git::at(directory).timeout(super::origin::TIMEOUT);
    if let Ok(common_dir) = git.text(["rev-parse", "--path-format=absolute", "--git-common-dir"]) {
        remove_lock_in(common_dir.as_ref());
    }
}

pub(super) fn remove_lock_in(common_dir: &Path) {
    let lock = common_dir.join("config.lock");
    if is_mount_point(&lock) {
        // git names the file if it stays.
        let _ = fs::remove_file(lock);
    }
}

impl Tree {
    /// Warns of files on the branch that the checkout has and ignores, such as after `git add -f .env`. A merge overwrites them.
    pub(super) fn overwritten(&self, diff: &Diff) -> Option<String> {
        let checkout = Path::new(&self.record.repository);
        let new = diff
            .files
            .iter()
            .filter(|file| file.old_path.is_some() || file.deletions.unwrap_or(0) == 0);
        let mut paths = new
            .map(|file| file.path.as_str())
            .filter(|path| checkout.join(path).exists())
            .peekable();
        paths.peek()?;
        let ignored = self
            .record
            .git_at(checkout)
            .text(["check-ignore", "--"].into_iter().chain(paths))
            .ok()?;
        Some(format!("a merge would overwrite your ignored {}", listed(ignored.lines())?))
    }

    /// The commits of the stash, newest first.
    pub(super) fn stash(&self) -> Vec<String> {
        if !["logs/refs/stash", "reftable"]
            .iter()
            .any(|name| self.record.common_dir.join(name).exists())
        {
            return Vec::new();
        }
        let listed = self.repository_git().text(["rev-list", "--walk-reflogs", "refs/stash", "--"]);
        listed.unwrap_or_default().lines().map(Into::into).collect()
    }

    /// Puts back the entries that the task has popped. Warns of those, of others that are gone and not in the checkout, and of
    /// new ones from its `branch`. `gone` begins as the stash before the attempt.
    pub(super) fn restore_stash(&self, mut gone: Vec<String>, branch: &str) -> Result<Vec<String>> {
        let (git, left, mut warnings) = (self.repository_git(), self.stash(), Vec::new());
        let subject_of =
            |entry: &str| git.text(["log", "--no-show-signature", "-1", "--format=%s", entry]);
        for entry in left.iter().filter(|entry| !gone.contains(entry)) {
            if subject_of(entry)?.contains(&format!(" {branch}: ")) {
                warnings.push(format!("it left work in your stash, as {entry:.10}"));
            }
        }
        gone.retain(|entry| !left.contains(entry));
        if gone.is_empty() {
            return Ok(warnings);
        }
        let checkout =
            self.record.git_at(&self.record.repository).trusting(&self.record.filters)?;
        let names = ["--name-only", "-z", "--ignore-submodules", "--no-renames"];
        let between =
            |from: &str, to: &str| git.run(["diff-tree", "-r", from, to].into_iter().chain(names));
        for entry in gone.iter().rev() {
            let stashed = between(&format!("{entry}^"), entry)?;
            let overlaps = |changed: Vec<u8>| {
                fields(&stashed).any(|path| fields(&changed).any(|other| other == path))
            };
            let differs = |commit: &str| {
                checkout.run(["diff", commit].into_iter().chain(names)).map(overlaps)
            };
            let is_on_branch = overlaps(between(&self.record.base, &self.record.head)?);
            let is_popped_by_user = !stashed.is_empty() && !differs(entry)?
                || !is_on_branch && differs(&self.record.base)?;
            if is_popped_by_user {
                continue;
            }
            warnings.push(if is_on_branch {
                git.run(["update-ref", "--create-reflog", "-m", &subject_of(entry)?, "refs/stash", entry])?;
                "it popped your stash, which is restored but may be part of the branch".into()
            } else {
                format!("a stash entry was dropped while it ran; `git stash store {entry:.10}` restores it")
            });
        }
        Ok(warnings)
    }
}
