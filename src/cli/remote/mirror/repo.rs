//! The questions that the mirror asks of a repository, on either machine.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Seek};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use leasehold::internal::Git;

use super::References;

/// Replaces this process's `PATH`. On a box, only the login shell may know where git and git-lfs are.
pub(crate) static PATH: OnceLock<OsString> = OnceLock::new();

#[derive(Debug, Clone)]
pub(super) struct Repo(pub PathBuf);

impl Repo {
    fn git(&self) -> Git {
        PATH.get().into_iter().fold(Git::at(&self.0), |git, path| git.variable("PATH", path))
    }

    /// Returns the standard output without its last line break.
    pub fn run(&self, args: &[&str]) -> io::Result<String> {
        Ok(self.git().text(args)?)
    }

    /// As [`Repo::run`], for a question to which a failure means no.
    pub fn ask(&self, args: &[&str]) -> Option<String> {
        self.run(args).ok()
    }

    pub fn feed(&self, args: &[&str], input: &str) -> io::Result<String> {
        Ok(self.git().feed(args, input)?)
    }

    /// The entries of an output of `-z`.
    pub fn list(&self, args: &[&str]) -> io::Result<Vec<String>> {
        Ok(self.run(args)?.split_terminator('\0').map(Into::into).collect())
    }

    pub fn references(&self, filters: &[&str]) -> io::Result<References> {
        let list = [&["for-each-ref", "--format=%(refname) %(objectname)"], filters].concat();
        let listed = self.run(&list)?;
        let pairs = listed.lines().filter_map(|line| line.split_once(' '));
        Ok(pairs.map(|(name, commit)| (name.into(), commit.into())).collect())
    }

    /// The branches that are checked out, each with its worktree.
    pub fn checked_out(&self) -> io::Result<BTreeMap<String, PathBuf>> {
        let listed =
            self.run(&["for-each-ref", "--format=%(refname) %(worktreepath)", "refs/heads"])?;
        let used = listed
            .lines()
            .filter_map(|line| line.split_once(' '))
            .filter(|(_, path)| !path.is_empty());
        Ok(used.map(|(name, path)| (name.into(), path.into())).collect())
    }

    pub fn head(&self) -> io::Result<Option<String>> {
        self.resolve("HEAD")
    }

    pub fn resolve(&self, revision: &str) -> io::Result<Option<String>> {
        Ok(self.git().resolve(revision)?)
    }

    pub fn branch(&self) -> io::Result<Option<String>> {
        self.target_of("HEAD")
    }

    /// The reference that a symbolic one leads to.
    pub fn target_of(&self, name: &str) -> io::Result<Option<String>> {
        let target = self.git().optional(["symbolic-ref", "--quiet", name])?;
        Ok(target.map(|target| String::from_utf8_lossy(&target).trim_end().into()))
    }

    /// False also if the repository lacks one of the commits.
    pub fn is_ancestor(&self, commit: &str, descendant: &str) -> bool {
        self.ask(&["merge-base", "--is-ancestor", commit, descendant]).is_some()
    }

    /// Those of the objects that the repository has.
    pub fn existing(&self, ids: &[String]) -> io::Result<Vec<String>> {
        let git = self.git().variable("GIT_NO_LAZY_FETCH", "1");
        let listed = git.feed(&["cat-file", "--batch-check=%(objectname)"], &lines(ids))?;
        Ok(listed.lines().filter(|line| is_id(line)).map(Into::into).collect())
    }

    /// Applies commands of `git update-ref --stdin`, all or none.
    pub fn update(&self, commands: &str) -> io::Result<()> {
        if !commands.is_empty() {
            let reason = "leasehold: from the other machine";
            let update = ["update-ref", "--no-deref", "--create-reflog", "-m", reason, "--stdin"];
            self.feed(&update, commands)?;
        }
        Ok(())
    }

    /// A path in the git directory.
    pub fn path(&self, name: &str) -> io::Result<PathBuf> {
        Ok(self.git().common_dir()?.join(name))
    }

    /// A file without a name. It is on the repository's disk, since `/tmp` may be too small for a pack.
    pub fn scratch(&self) -> io::Result<File> {
        tempfile::tempfile_in(self.path("")?)
    }

    /// Runs a command that reads a file from its beginning.
    pub fn read_file(&self, args: &[&str], mut file: File) -> io::Result<String> {
        file.rewind()?;
        Ok(self.git().reading(file).text(args)?)
    }

    /// Runs a command, and returns its output as a file. Results must leave a full disk too, so it then tries others.
    pub fn write_file(&self, args: &[&str], input: &str) -> io::Result<File> {
        let write_in = |directory: &Path| {
            let mut file = tempfile::tempfile_in(directory)?;
            self.git().printing_to(file.try_clone()?).feed(args, input)?;
            file.rewind().map(|()| file)
        };
        write_in(&self.path("")?).or_else(|error| {
            if !is_out_of_space(&error) {
                return Err(error);
            }
            let elsewhere = write_in(&std::env::temp_dir());
            elsewhere.or_else(|_| write_in("/dev/shm".as_ref())).or(Err(error))
        })
    }
}

pub(crate) fn is_out_of_space(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

/// Whether this is the id of an object, and so can be neither an option nor a path.
pub(super) fn is_id(text: &str) -> bool {
    matches!(text.len(), 40 | 64) && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

pub(super) fn lines(items: &[String]) -> String {
    items.iter().map(|item| format!("{item}\n")).collect()
}

/// The command that sets a reference, or deletes it.
pub(super) fn set(name: &str, new: Option<&String>) -> String {
    new.map_or_else(|| format!("delete {name}\n"), |new| format!("update {name} {new}\n"))
}

/// As [`set`], but only if the reference still has the old value.
pub(super) fn swap(name: &str, old: Option<&String>, new: Option<&String>) -> String {
    match (old, new) {
        (None, None) => format!("verify {name}\n"),
        (None, Some(new)) => format!("create {name} {new}\n"),
        (Some(old), None) => format!("delete {name} {old}\n"),
        (Some(old), Some(new)) => format!("update {name} {new} {old}\n"),
    }
}
