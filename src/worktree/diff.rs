//! Reads the changes of a task from its repository.

use std::ffi::OsStr;

use super::Result;
use super::git::Git;

use crate::domain::worktree::{Diff, DiffStat, FileChange, Worktree};

/// How much of a patch the store keeps, and how much is read to choose that from.
const MAX_STORED_BYTES: usize = 256 << 10;
pub(super) const MAX_READ_BYTES: usize = 32 << 20;
const MAX_STORED_FILES: usize = 1000;

/// Two commits or trees of a repository. Its methods block.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct DiffRange {
    pub(super) git: Git,
    pub(super) from: String,
    pub(super) to: String,
}

impl DiffRange {
    pub(super) fn new(git: &Git, from: &str, to: &str) -> DiffRange {
        DiffRange { git: git.clone(), from: from.into(), to: to.into() }
    }

    pub(super) fn arguments<'a>(
        &'a self,
        options: &[&'a str],
        paths: &[&'a OsStr],
    ) -> Vec<&'a OsStr> {
        let diff = ["diff-tree", "-r", "--find-renames", "--no-ext-diff", "--no-textconv"];
        let words = [&diff, options, &["--end-of-options", &self.from, &self.to]].concat();
        let separator = (!paths.is_empty()).then_some("--");
        words.into_iter().chain(separator).map(OsStr::new).chain(paths.iter().copied()).collect()
    }
}

/// A diff whose patch has git's exact bytes.
#[derive(Debug)]
pub(crate) struct RawDiff {
    pub files: Vec<FileChange>,
    pub patch: Vec<u8>,
    pub is_truncated: bool,
    pub range: DiffRange,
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

    pub(super) fn stored(mut self) -> Diff {
        if self.patch.len() > MAX_STORED_BYTES {
            (self.patch, self.is_truncated) = (shortened(&self.patch, MAX_STORED_BYTES), true);
        }
        let mut diff = self.decoded();
        diff.files.truncate(MAX_STORED_FILES);
        diff
    }
}

/// Cuts the largest files of a patch until it fits, so that a lock file does not push out the files after it.
fn shortened(patch: &[u8], limit: usize) -> Vec<u8> {
    // The length of each file's header, and its lines.
    let mut files: Vec<(usize, Vec<u8>)> = Vec::new();
    for line in patch.split_inclusive(|byte| *byte == b'\n') {
        files.extend(line.starts_with(b"diff --git ").then(Default::default));
        if let Some((header, text)) = files.last_mut() {
            *header +=
                if *header == text.len() && !line.starts_with(b"@@") { line.len() } else { 0 };
            text.extend(line);
        }
    }
    let kept = |(header, text): &(usize, Vec<u8>), share: usize| text.len().min(share.max(*header));
    let mut share = limit;
    while share > 0 && files.iter().map(|file| kept(file, share)).sum::<usize>() > limit {
        share = share * 9 / 10;
    }
    let parts: Vec<_> = files.iter().map(|file| whole_lines(&file.1, kept(file, share))).collect();
    whole_lines(&parts.concat(), limit).to_vec()
}

/// The complete lines among the first `limit` bytes.
fn whole_lines(text: &[u8], limit: usize) -> &[u8] {
    let last = text[..limit.min(text.len())].iter().rposition(|byte| *byte == b'\n');
    &text[..last.map_or(0, |end| end + 1)]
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
    let range = DiffRange::new(git, from, to);
    let files = git.run(range.arguments(&["--numstat", "-z"], &[]))?;
    let files = file_changes(&String::from_utf8_lossy(&files));
    // Only a whole patch can be applied, so only that needs the contents of binary files.
    let format = if limit == usize::MAX { "--binary" } else { "--patch" };
    let (patch, is_truncated) = match limit {
        0 => (Vec::new(), !files.is_empty()),
        _ => read_patch(git, range.arguments(&[format], &[]), limit)?,
    };
    Ok(RawDiff { files, patch, is_truncated, range })
}

/// Returns the lines of a patch that fit into `limit` bytes, and whether there are more.
pub(super) fn read_patch(
    git: &Git,
    arguments: Vec<&OsStr>,
    limit: usize,
) -> Result<(Vec<u8>, bool)> {
    let mut patch = git.beginning(arguments, limit)?;
    let is_truncated = patch.len() > limit;
    if is_truncated {
        patch.truncate(whole_lines(&patch, limit).len());
    }
    Ok((patch, is_truncated))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_file_is_cut_so_that_the_files_after_it_stay_whole() {
        let file = |name: &str, lines: usize| {
            format!("diff --git a/{name} b/{name}\n@@ -0,0 +1,{lines} @@\n")
                + &"+line\n".repeat(lines)
        };
        let patch = [file("a.lock", 1000), file("auth.py", 3), file("z.lock", 1000)].concat();
        let short = String::from_utf8(shortened(patch.as_bytes(), 600)).unwrap();
        assert!((500..=600).contains(&short.len()), "{short}");
        assert!(short.contains(&format!("+line\n{}diff --git a/z.lock", file("auth.py", 3))));
    }
}
