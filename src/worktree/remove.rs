//! Removes the tree of a task that has ended, or keeps it and says why.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;
use std::time::Duration;

use super::tree::{ENVIRONMENT, Kept, Stage, Tree};
use super::{Result, WorktreeError};
use crate::process::disk::found;
use crate::process::file_users::user_of_directory;
use crate::process::os::sync_file_system;

/// A guardian exits a moment after it has reported the end of its task.
const USER_CHECKS: u32 = 20;
const USER_POLL: Duration = Duration::from_millis(50);

impl Tree {
    /// Removes the tree after its commit, unless that would lose work or a process is using it. With `discards_untracked`, ignored
    /// files and submodules do not count as work.
    pub(crate) fn remove(&mut self, discards_untracked: bool) {
        self.record.kept = None;
        let is_in_use = self.user();
        let reason = match is_in_use {
            Some(pid) => Some(format!("process {pid} is using it")),
            None => self
                .try_remove(discards_untracked)
                .unwrap_or_else(|error| Some(format!("cannot remove it: {error}"))),
        };
        if let Some(reason) = reason {
            self.keep(reason, is_in_use.is_some());
        }
    }

    /// Keeps a tree whose commit failed, if anything is in it.
    pub(crate) fn keep_uncommitted(&mut self, error: &WorktreeError) {
        match self.is_ready() {
            true => self.keep(format!("the commit failed: {error}"), false),
            false => self.remove(false),
        }
    }

    /// A process that has its working directory or an open file in the tree.
    pub(crate) fn user(&self) -> Option<i32> {
        let mut user = user_of_directory(&self.path)?;
        for _ in 0..USER_CHECKS {
            std::thread::sleep(USER_POLL);
            user = user_of_directory(&self.path)?;
        }
        Some(user)
    }

    /// Records why the tree stays. If it `is_in_use`, a sweep removes it later.
    pub(crate) fn keep(&mut self, reason: String, is_in_use: bool) {
        let mut bytes = 0;
        for directory in [&self.path, &self.path.with_extension(ENVIRONMENT)] {
            walk(directory, &mut |_, metadata| bytes += metadata.blocks() * 512);
        }
        self.record.kept = Some(Kept { reason, bytes, is_in_use });
        // Without the note, the next sweep decides again.
        let _ = self.save();
    }

    /// Returns why the tree must stay.
    fn try_remove(&mut self, discards_untracked: bool) -> Result<Option<String>> {
        if self.is_ready()
            && !discards_untracked
            && let Some(work) = self.unsaved_work()?
        {
            return Ok(Some(work));
        }
        if self.is_ready() && self.record.branch.is_some() {
            // git before 2.36 syncs no commit, and neither do the task's own git and Git LFS.
            sync_file_system(&self.record.common_dir)?;
        }
        self.record.stage = Stage::Removing;
        self.save()?;
        self.delete().map(|()| None)
    }

    /// `git worktree remove` trusts the tree's `.git` file and refuses submodules. `git worktree prune` would also drop the
    /// user's own worktrees on disks that are not mounted.
    pub(super) fn delete(&self) -> Result<()> {
        self.unregister()?;
        delete_all(&self.path.with_extension(ENVIRONMENT))?;
        Ok(delete_all(&self.path)?)
    }

    pub(super) fn unregister(&self) -> Result<()> {
        let git_dirs = [&self.twin_path(), &self.path].map(|path| self.record.git_dir(path));
        for git_dir in git_dirs.into_iter().filter(|git_dir| git_dir.exists()) {
            let _repository = self.lock_repository();
            // Without this file, other gits skip the rest.
            found(fs::remove_file(git_dir.join("gitdir")))?;
            delete_all(&git_dir)?;
        }
        Ok(())
    }
}

pub(super) fn delete_all(path: &Path) -> io::Result<()> {
    match found(path.symlink_metadata())? {
        None => Ok(()),
        Some(metadata) if !metadata.is_dir() => fs::remove_file(path),
        Some(_) => fs::remove_dir_all(path).or_else(|_| {
            // Go's module cache has read-only directories.
            walk(path, &mut |path, metadata| {
                if metadata.is_dir() {
                    let _ = fs::set_permissions(path, Permissions::from_mode(0o700));
                }
            });
            fs::remove_dir_all(path)
        }),
    }
}

/// Visits a directory before its contents. Links are not followed.
pub(super) fn walk(root: &Path, visit: &mut dyn FnMut(&Path, &fs::Metadata)) {
    let mut paths = vec![root.to_owned()];
    while let Some(path) = paths.pop() {
        let Ok(metadata) = path.symlink_metadata() else { continue };
        visit(&path, &metadata);
        if metadata.is_dir() {
            paths.extend(
                fs::read_dir(&path).into_iter().flatten().flatten().map(|entry| entry.path()),
            );
        }
    }
}
