//! Runs git for the mirror, on either machine.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Seek, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

use leasehold::internal::git_command;

use super::References;
use crate::cli::link::messages::random_id;

/// Replaces this process's `PATH`. On a box, only the login shell may know where git and git-lfs are.
pub(crate) static PATH: OnceLock<OsString> = OnceLock::new();

#[derive(Debug, Clone)]
pub(super) struct Git(pub PathBuf);

impl Git {
    pub fn command(&self, args: &[&str]) -> io::Result<Command> {
        let mut command = git_command(&self.0, PATH.get().map(OsString::as_os_str))?;
        command.args(args);
        Ok(command)
    }

    /// Returns the standard output without its last line break.
    pub fn run(&self, args: &[&str]) -> io::Result<String> {
        finish(args[0], &mut self.command(args)?, "")
    }

    /// As [`Git::run`], for a question to which a failure means no.
    pub fn ask(&self, args: &[&str]) -> Option<String> {
        self.run(args).ok()
    }

    pub fn feed(&self, args: &[&str], input: &str) -> io::Result<String> {
        finish(args[0], &mut self.command(args)?, input)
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

    pub fn head(&self) -> Option<String> {
        self.ask(&["rev-parse", "--quiet", "--verify", "HEAD"])
    }

    pub fn branch(&self) -> Option<String> {
        self.ask(&["symbolic-ref", "--quiet", "HEAD"])
    }

    pub fn is_ancestor(&self, commit: &str, descendant: &str) -> bool {
        self.ask(&["merge-base", "--is-ancestor", commit, descendant]).is_some()
    }

    /// Those of the objects that the repository has.
    pub fn existing(&self, ids: &[String]) -> io::Result<Vec<String>> {
        let mut command = self.command(&["cat-file", "--batch-check=%(objectname)"])?;
        let listed = finish("cat-file", command.env("GIT_NO_LAZY_FETCH", "1"), &lines(ids))?;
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
        let directory = self.run(&["rev-parse", "--path-format=absolute", "--git-common-dir"])?;
        Ok(Path::new(&directory).join(name))
    }

    /// A file without a name. It is on the repository's disk, since `/tmp` may be too small for a pack.
    pub fn scratch(&self) -> io::Result<File> {
        let path = self.path(&format!("leasehold-{}", random_id()?))?;
        let file = File::options().read(true).write(true).create_new(true).open(&path)?;
        fs::remove_file(path).map(|()| file)
    }

    /// Runs a command that reads a file from its beginning.
    pub fn read_file(&self, args: &[&str], mut file: File) -> io::Result<String> {
        file.rewind()?;
        finish(args[0], self.command(args)?.stdin(file), "")
    }

    /// Runs a command, and returns its output as a file.
    pub fn write_file(&self, args: &[&str], input: &str) -> io::Result<File> {
        let mut file = self.scratch()?;
        finish(args[0], self.command(args)?.stdout(file.try_clone()?), input)?;
        file.rewind().map(|()| file)
    }
}

fn finish(verb: &str, command: &mut Command, input: &str) -> io::Result<String> {
    if !input.is_empty() {
        command.stdin(Stdio::piped());
    }
    let mut child = command.spawn().map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => io::Error::other("git is not installed, or not in PATH"),
        _ => error,
    })?;
    let pipe = child.stdin.take();
    let output = std::thread::scope(|scope| {
        if let Some(mut pipe) = pipe {
            scope.spawn(move || pipe.write_all(input.as_bytes()));
        }
        child.wait_with_output()
    })?;
    if !output.status.success() {
        let errors = String::from_utf8_lossy(&output.stderr);
        let errors = Vec::from_iter(errors.lines().map(str::trim).take(4)).join(" ");
        return Err(io::Error::other(format!("git {verb}: {errors}")));
    }
    let text = String::from_utf8_lossy(&output.stdout);
    Ok(text.strip_suffix('\n').unwrap_or(&text).into())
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
