//! Repairs what an agent has done to the parts of the repository that it shares with the user.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};

use super::disposable::is_cache;
use super::git::{Git, fields};
use super::stage::is_mount_point;
use super::tree::{Record, Tree};
use super::{Result, listed};

/// Removes the `config.lock` that a killed sandbox leaves, with which `git config` and `git push -u` fail. git's own is writable.
pub(crate) fn remove_config_lock(directory: &Path) {
    let git = Git::at(directory).timeout(super::origin::TIMEOUT);
    if let Ok(common_dir) = git.common_dir() {
        remove_lock_in(&common_dir);
    }
}

pub(super) fn remove_lock_in(common_dir: &Path) {
    let lock = common_dir.join("config.lock");
    if is_mount_point(&lock) {
        // git names the file if it stays.
        let _ = fs::remove_file(lock);
    }
}

impl Record {
    /// The ignored files of the checkout that git would silently delete to check out these new files.
    pub(super) fn displaced<'a>(
        &self,
        new: impl IntoIterator<Item = &'a OsStr>,
    ) -> BTreeSet<PathBuf> {
        let checkout = Path::new(&self.repository);
        let in_the_way = |file: &'a OsStr| {
            let blocks = |part: &&Path| {
                checkout
                    .join(part)
                    .symlink_metadata()
                    .is_ok_and(|found| *part == file || !found.is_dir())
            };
            Path::new(file).ancestors().find(blocks)
        };
        let taken: Vec<&Path> = new.into_iter().filter_map(in_the_way).collect();
        if taken.is_empty() {
            return BTreeSet::new();
        }
        let list = ["ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory"];
        let ignored = self.git_at(checkout).run(list).unwrap_or_default();
        let mut displaced = BTreeSet::new();
        for ignored in fields(&ignored).map(Path::new) {
            displaced
                .extend(taken.iter().filter(|path| path.starts_with(ignored)).map(PathBuf::from));
            if taken.iter().any(|path| ignored.starts_with(path))
                && !is_cache(&checkout.join(ignored))
            {
                displaced.insert(ignored.into());
            }
        }
        displaced
    }
}

impl Tree {
    /// Warns of the user's ignored files that a merge would overwrite, such as after `git add -f .env`.
    pub(super) fn overwritten(&self) -> Option<String> {
        let Record { base, head, .. } = &self.record;
        let new = self
            .repository_git()
            .run(["diff-tree", "-r", "-z", "--name-only", "--diff-filter=A", base, head])
            .ok()?;
        let names = listed(self.record.displaced(fields(&new)).iter().map(|path| path.display()))?;
        Some(format!("a merge would overwrite your ignored {names}"))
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
