//! Commits what an attempt has left to the branch of its tree.

use std::collections::HashSet;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use super::Result;
use super::diff::{MAX_STORED_BYTES, between};
use super::git::{Git, fields};
use super::tree::{Record, Stage, Tree};
use crate::domain::worktree::Diff;

/// Far below the kernel's limit for a command line.
const MAX_ARGUMENT_BYTES: usize = 100_000;
/// For a user who has not told git who they are.
const FALLBACK_IDENTITY: (&str, &str) = ("leasehold", "leasehold@localhost");

impl Tree {
    /// Commits all changes, and leaves the tree detached, so that the user can check the branch out. No process of the task may
    /// be left.
    pub(crate) fn commit(&mut self) -> Result<Diff> {
        let committed = self.record.committed.take();
        let commit = match self.is_ready() {
            true => self.commit_files()?,
            false => {
                if self.record.stage == Stage::Creating {
                    // It holds no work, and would keep its branch checked out.
                    self.delete()?;
                } else if self.record.stage == Stage::Ready {
                    self.unregister()?;
                }
                committed.clone().unwrap_or_else(|| self.record.head.clone())
            }
        };
        // Publishing it again would bring back a branch that the user has deleted.
        if committed.as_ref() != Some(&commit) {
            let _repository = self.lock_repository();
            self.publish(&commit)?;
        }
        let (git, record) = (self.repository_git(), &mut self.record);
        // The work is safe, also if its diff cannot be shown.
        let diff = between(&git, &record.base, &record.head, MAX_STORED_BYTES)
            .map_or_else(|_| Diff { is_truncated: true, ..Diff::default() }, |diff| diff.stored());
        (record.committed, record.stat) = (Some(commit), diff.stat);
        self.save()?;
        Ok(diff)
    }

    /// Returns the commit that has the tree's files. Its parent is the tree's `HEAD`, on whichever branch the task left it.
    fn commit_files(&self) -> Result<String> {
        self.remove_stale_locks();
        let git = self.git()?;
        for mount_point in stage(&git, &self.path, &self.record)? {
            fs::remove_file(self.path.join(mount_point))?;
        }
        let files = git.text(["write-tree"])?;
        let parent = git.resolve("HEAD^{commit}")?.unwrap_or_else(|| self.record.head.clone());
        let commit = if git.resolve(&format!("{parent}^{{tree}}"))?.as_ref() == Some(&files) {
            parent
        } else {
            let Record { subject, task_id, attempt, .. } = &self.record;
            let trailers = format!("Leasehold-Task: {task_id}\nLeasehold-Attempt: {attempt}");
            // Nobody is there to unlock a signing key.
            let commit = [
                "commit-tree",
                "--no-gpg-sign",
                "-p",
                &parent,
                "-m",
                subject,
                "-m",
                &trailers,
                &files,
            ];
            with_identity(git.clone()).text(commit)?
        };
        git.run(["update-ref", "--no-deref", "HEAD", &commit])?;
        Ok(commit)
    }

    /// A git that was killed leaves these files. Every git of this tree has ended, since its lock is held.
    pub(super) fn remove_stale_locks(&self) {
        for name in ["index.lock", "HEAD.lock"] {
            let _ = fs::remove_file(self.record.git_dir(&self.path).join(name));
        }
    }
}

/// Stages all files but included ones and nested repositories. Returns the mount points of sandboxes, which it leaves out too.
///
/// `git add` would run `git status` in each submodule, with a configuration that the task can write.
pub(super) fn stage(git: &Git, tree: &Path, record: &Record) -> Result<Vec<OsString>> {
    let included: HashSet<&OsStr> = record.included.iter().map(AsRef::as_ref).collect();
    let changed = git.run(["ls-files", "-z", "--modified", "--deleted"])?;
    let untracked = git.run(["ls-files", "-z", "--others", "--exclude-standard"])?;
    let (mount_points, untracked): (Vec<_>, Vec<_>) = fields(&untracked)
        .filter(|path| !path.as_bytes().ends_with(b"/"))
        .partition(|path| !included.contains(path) && is_mount_point(&tree.join(path)));
    let mut changed: Vec<&OsStr> = fields(&changed).collect();
    changed.dedup();
    // git refuses to update a path whose directory has become a link, or a file that has become a directory.
    let (gone, changed): (Vec<_>, Vec<_>) =
        changed.into_iter().partition(|path| is_gone(tree, path.as_ref()));
    update_index(git, "--force-remove", gone.into_iter().chain(included.iter().copied()))?;
    let added = changed.into_iter().chain(untracked).filter(|path| !included.contains(path));
    update_index(git, "--add", added)?;
    Ok(mount_points.into_iter().map(OsStr::to_owned).collect())
}

fn update_index<'a>(git: &Git, action: &str, paths: impl Iterator<Item = &'a OsStr>) -> Result<()> {
    let mut paths = paths.peekable();
    while paths.peek().is_some() {
        let mut args =
            ["update-index", action, "--remove", "--replace", "--"].map(OsStr::new).to_vec();
        let mut bytes = 0;
        while let Some(path) = paths.next_if(|_| bytes < MAX_ARGUMENT_BYTES) {
            bytes += path.len() + size_of::<usize>();
            args.push(path);
        }
        git.run(args)?;
    }
    Ok(())
}

fn is_gone(tree: &Path, path: &Path) -> bool {
    let is_directory =
        |path: &Path| tree.join(path).symlink_metadata().is_ok_and(|found| found.is_dir());
    let is_submodule = || tree.join(path).join(".git").exists();
    !path.ancestors().skip(1).all(is_directory) || is_directory(path) && !is_submodule()
}

/// bubblewrap creates an empty read-only file for each path that it hides. An agent that is killed cannot remove them.
fn is_mount_point(path: &Path) -> bool {
    path.symlink_metadata()
        .is_ok_and(|found| found.is_file() && found.len() == 0 && found.mode() & 0o333 == 0)
}

fn with_identity(git: Git) -> Git {
    let strict = git.clone().setting("user.useConfigOnly", "true");
    let (name, email) = FALLBACK_IDENTITY;
    let unknown = ["GIT_AUTHOR", "GIT_COMMITTER"]
        .into_iter()
        .filter(|role| strict.run(["var", &format!("{role}_IDENT")]).is_err());
    unknown.fold(git, |git, role| {
        git.variable(format!("{role}_NAME"), name).variable(format!("{role}_EMAIL"), email)
    })
}
