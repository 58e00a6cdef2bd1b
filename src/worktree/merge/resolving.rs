//! Resolves conflicts without an agent.

use std::cell::OnceCell;
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::os::unix::ffi::OsStrExt;

use super::hunks::Sides;
use super::repository::{Merged, Repository, path_of};
use crate::process::temp_file::OwnedFile;
use crate::worktree::Result;

/// One version of a conflicting file.
#[derive(Clone, Copy)]
pub(super) struct Version<'a> {
    pub mode: &'a str,
    pub blob: &'a str,
}

/// What becomes of a conflicting file.
pub(super) enum Resolution<'a> {
    Text { mode: &'a str, text: Vec<u8> },
    Take(Version<'a>),
    Delete,
    Unresolved,
}

/// The common version of a conflicting file, ours and theirs.
type Versions<'a> = [Option<Version<'a>>; 3];

impl Repository {
    /// Applies the change between two commits to a tree object.
    pub(super) fn apply(&self, onto: &str, from: &str, to: &str) -> Result<Merged> {
        self.merge_closely(from, [onto, to])
    }

    /// As [`Repository::apply`], without `merge=union`. So it cannot succeed by leaving a part of the change out.
    pub(super) fn apply_exactly(&self, onto: &str, from: &str, to: &str) -> Result<Merged> {
        self.resolve_lines(self.merge_exactly(from, [onto, to])?, &|_| Ok(false))
    }

    /// Merges two sides, and also resolves what git would not: a removal that only touches a change of the other side. Entries of
    /// a changelog are the usual case.
    pub(super) fn merge_closely(&self, from: &str, sides: [&str; 2]) -> Result<Merged> {
        if self.files_of(from)? == self.files_of(sides[0])? {
            return Ok(Merged::clean(self.files_of(sides[1])?));
        }
        let conflicts = OnceCell::new();
        let is_union = |path: &OsStr| {
            let conflicts = match conflicts.get() {
                Some(known) => known,
                None => {
                    let found = self.merge(Some(from), sides)?.conflicts();
                    conflicts.get_or_init(|| found)
                }
            };
            Ok(!conflicts.contains(&*path.to_string_lossy()))
        };
        self.resolve_lines(self.merge_exactly(from, sides)?, &is_union)
    }

    /// Combines the hunks of each conflicting file if they do not collide, or if the file `is_union`.
    fn resolve_lines(
        &self,
        merged: Merged,
        is_union: &dyn Fn(&OsStr) -> Result<bool>,
    ) -> Result<Merged> {
        self.resolve(merged, |path, versions| {
            let [common, Some(ours), Some(theirs)] = versions else {
                return Ok(Resolution::Unresolved);
            };
            if ours.mode != theirs.mode || common.is_some_and(|it| it.mode != ours.mode) {
                return Ok(Resolution::Unresolved);
            }
            Ok(match self.text_sides(versions)? {
                Some(sides) if common.is_some() && !sides.collide() || is_union(path)? => {
                    Resolution::Text { mode: ours.mode, text: sides.combined() }
                }
                _ => Resolution::Unresolved,
            })
        })
    }

    /// Applies a change line by line, and keeps the lines that `onto` has changed itself. Use the result only in a diff: it may
    /// hold half of a function, so it must not be run or merged.
    pub(super) fn apply_by_lines(&self, onto: &str, from: &str, to: &str) -> Result<Merged> {
        self.resolve(self.merge_exactly(from, [onto, to])?, |_, versions| {
            let [_, Some(ours), theirs] = versions else {
                return Ok(versions[2].map_or(Resolution::Delete, Resolution::Take));
            };
            Ok(match self.text_sides(versions)?.map(|sides| sides.combined()) {
                Some(text) if text.is_empty() && theirs.is_none() => Resolution::Delete,
                Some(text) => Resolution::Text { mode: ours.mode, text },
                None => theirs.map_or(Resolution::Delete, Resolution::Take),
            })
        })
    }

    /// `None` if a version is not a text file.
    fn text_sides(&self, versions: Versions<'_>) -> Result<Option<Sides>> {
        let are_files = versions.iter().flatten().all(|it| it.mode.starts_with("100"));
        match versions.map(|version| version.map(|it| it.blob)) {
            _ if !are_files => Ok(None),
            [Some(common), ours, theirs] => self.sides(common, [ours, theirs]),
            [None, ours, theirs] => self.sides(&self.git.store(b"")?, [ours, theirs]),
        }
    }

    /// Resolves the files that `decide` can. The others keep their conflict markers.
    pub(super) fn resolve(
        &self,
        merged: Merged,
        decide: impl for<'a> Fn(&OsStr, Versions<'a>) -> Result<Resolution<'a>>,
    ) -> Result<Merged> {
        if merged.stages.is_empty() {
            return Ok(merged);
        }
        let mut entries = Vec::new();
        let mut unresolved = Vec::new();
        for stages in merged.stages.chunk_by(|a, b| path_of(a) == path_of(b)) {
            let entry = match decide(path_of(&stages[0]), versions_of(stages))? {
                Resolution::Text { mode, text } => format!("{mode} {}\t", self.git.store(&text)?),
                Resolution::Take(Version { mode, blob }) => format!("{mode} {blob}\t"),
                Resolution::Delete => format!("0 {}\t", "0".repeat(merged.files.len())),
                Resolution::Unresolved => {
                    unresolved.extend_from_slice(stages);
                    continue;
                }
            };
            entries.extend([entry.as_bytes(), path_of(&stages[0]).as_bytes(), b"\0"].concat());
        }
        if entries.is_empty() {
            return Ok(merged);
        }
        let index = OwnedFile::create(b"")?;
        let git = self.git.clone().variable("GIT_INDEX_FILE", index.path());
        git.run(["read-tree", &merged.files])?;
        let input = OwnedFile::create(&entries)?;
        let with_input = git.clone().reading(File::open(input.path())?);
        with_input.run(["update-index", "-z", "--index-info"])?;
        // A partial clone lacks the files outside its sparse checkout.
        let files = git.text(["write-tree", "--missing-ok"])?;
        self.note_files(&files, &files);
        Ok(Merged { files, is_clean: unresolved.is_empty(), stages: unresolved })
    }
}

/// Finds the three versions of a conflicting file. git prints a line like `100644 BLOB 2\tPATH` for each version that exists,
/// where 1 is the common version, 2 is ours and 3 is theirs.
fn versions_of(stages: &[OsString]) -> Versions<'_> {
    ["1", "2", "3"].map(|wanted| {
        stages.iter().find_map(|stage| {
            let head = stage.as_bytes().split(|byte| *byte == b'\t').next()?;
            let [mode, blob, number] = Vec::from_iter(str::from_utf8(head).ok()?.split(' '))[..]
            else {
                return None;
            };
            (number == wanted).then_some(Version { mode, blob })
        })
    })
}
