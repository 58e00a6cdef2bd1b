//! Reads the changes of a task from its repository.

use super::Result;
use super::git::Git;

use crate::domain::worktree::{Diff, DiffStat, FileChange, Worktree};

/// How much of a patch the store keeps.
pub(super) const MAX_STORED_BYTES: usize = 256 << 10;
const MAX_STORED_FILES: usize = 1000;

/// A diff whose patch has git's exact bytes.
#[derive(Debug)]
pub(crate) struct RawDiff {
    pub files: Vec<FileChange>,
    pub patch: Vec<u8>,
    pub is_truncated: bool,
}

impl RawDiff {
    pub(crate) fn decoded(self) -> Diff {
        let sum = |lines: fn(&FileChange) -> Option<u64>| self.files.iter().filter_map(lines).sum();
        let stat = DiffStat {
            files: self.files.len() as u64,
            insertions: sum(|file| file.insertions),
            deletions: sum(|file| file.deletions),
        };
        // PostgreSQL's JSON cannot hold NUL.
        let patch = String::from_utf8_lossy(&self.patch).replace('\0', "\u{fffd}");
        Diff { stat, files: self.files, patch, is_truncated: self.is_truncated }
    }

    pub(super) fn stored(self) -> Diff {
        let mut diff = self.decoded();
        diff.files.truncate(MAX_STORED_FILES);
        diff
    }
}

/// The changes on a task's branch when its latest attempt ended, with at most `limit` bytes of the patch.
pub(crate) fn committed_diff(worktree: &Worktree, limit: usize) -> Result<RawDiff> {
    let Worktree { repository, base, diff_base, head, .. } = worktree;
    since(&Git::at(repository), base, diff_base.as_ref(), head, limit)
}

/// As [`between`], from `diff_base` if there is one.
pub(super) fn since(
    git: &Git,
    base: &str,
    diff_base: Option<&String>,
    head: &str,
    limit: usize,
) -> Result<RawDiff> {
    diff_base
        .map_or_else(|| between(git, base, head, limit), |start| compare(git, start, head, limit))
}

pub(super) fn between(git: &Git, base: &str, head: &str, limit: usize) -> Result<RawDiff> {
    compare(git, &fork_point(git, base, head)?, head, limit)
}

/// A task that switched to another branch has not changed what only the base has.
pub(super) fn fork_point(git: &Git, base: &str, head: &str) -> Result<String> {
    let found = git.optional(["merge-base", "--end-of-options", base, head])?;
    Ok(found
        .map_or_else(|| base.into(), |id| String::from_utf8_lossy(id.trim_ascii()).into_owned()))
}

pub(super) fn compare(git: &Git, from: &str, to: &str, limit: usize) -> Result<RawDiff> {
    let diff = ["diff-tree", "-r", "--find-renames", "--no-ext-diff", "--no-textconv"];
    let files =
        git.run(diff.into_iter().chain(["--numstat", "-z", "--end-of-options", from, to]))?;
    // Only a whole patch can be applied, so only that needs the contents of binary files.
    let format = if limit == usize::MAX { "--binary" } else { "--patch" };
    let mut patch =
        git.beginning(diff.into_iter().chain([format, "--end-of-options", from, to]), limit)?;
    let is_truncated = patch.len() > limit;
    if is_truncated {
        patch.truncate(
            patch[..limit].iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1),
        );
    }
    Ok(RawDiff { files: file_changes(&String::from_utf8_lossy(&files)), patch, is_truncated })
}

/// Parses `--numstat -z`. A rename has an empty path, followed by the old and the new one.
pub(super) fn file_changes(output: &str) -> Vec<FileChange> {
    let mut fields = output.split('\0');
    let next = || {
        let mut parts = fields.next()?.splitn(3, '\t');
        let (insertions, deletions) = (parts.next()?.parse().ok(), parts.next()?.parse().ok());
        let (old_path, path) = match parts.next()? {
            "" => (fields.next().map(str::to_owned), fields.next()?),
            path => (None, path),
        };
        Some(FileChange { path: path.into(), old_path, insertions, deletions })
    };
    std::iter::from_fn(next).collect()
}
