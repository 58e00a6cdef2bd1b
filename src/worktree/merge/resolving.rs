//! Resolves conflicts without an agent.

use std::ffi::OsString;
use std::fs::File;
use std::os::unix::ffi::OsStrExt;

use super::hunks::Sides;
use super::repository::{Merged, Repository, path_of};
use crate::process::temp_file::OwnedFile;
use crate::worktree::Result;

/// One version of a conflicting file.
#[derive(Clone, Copy)]
struct Version<'a> {
    mode: &'a str,
    blob: &'a str,
}

/// What becomes of a conflicting file.
enum Resolution<'a> {
    Text { mode: &'a str, text: Vec<u8> },
    Take(Version<'a>),
    Delete,
    Unresolved,
}

/// The common version of a conflicting file, ours and theirs.
type Versions<'a> = [Option<Version<'a>>; 3];

impl Repository {
    /// As [`Repository::apply`], but a removal may touch a change of the other side.
    pub(super) fn apply_closely(&self, onto: &str, from: &str, to: &str) -> Result<Merged> {
        self.resolve_removals(self.apply(onto, from, to)?)
    }

    /// Resolves a merge whose only conflicts are removals that touch a change of the other side. Entries of a changelog are the
    /// usual case.
    pub(super) fn resolve_removals(&self, merged: Merged) -> Result<Merged> {
        self.resolve(merged, |versions| {
            let [Some(common), Some(ours), Some(theirs)] = versions else {
                return Ok(Resolution::Unresolved);
            };
            if [ours.mode, theirs.mode] != [common.mode; 2] {
                return Ok(Resolution::Unresolved);
            }
            Ok(match self.text_sides(versions)?.filter(|sides| !sides.collide()) {
                Some(sides) => Resolution::Text { mode: ours.mode, text: sides.combined() },
                None => Resolution::Unresolved,
            })
        })
    }

    /// Applies a change line by line, and keeps the lines that `onto` has changed itself. Use the result only in a diff: it may
    /// hold half of a function, so it must not be run or merged.
    pub(super) fn apply_by_lines(&self, onto: &str, from: &str, to: &str) -> Result<Merged> {
        self.resolve(self.apply(onto, from, to)?, |versions| {
            let [_, Some(ours), theirs] = versions else { return Ok(Resolution::Delete) };
            Ok(match self.text_sides(versions)?.map(|sides| sides.combined()) {
                Some(text) if text.is_empty() && theirs.is_none() => Resolution::Delete,
                Some(text) => Resolution::Text { mode: ours.mode, text },
                None => Resolution::Take(ours),
            })
        })
    }

    /// `None` if there is no common version, or a version is not a text file.
    fn text_sides(&self, versions: Versions<'_>) -> Result<Option<Sides>> {
        let are_files = versions.iter().flatten().all(|it| it.mode.starts_with("100"));
        match versions.map(|version| version.map(|it| it.blob)) {
            [Some(common), ours, theirs] if are_files => self.sides(common, [ours, theirs]),
            _ => Ok(None),
        }
    }

    /// Returns the merge as it is if `decide` leaves any file unresolved.
    fn resolve(
        &self,
        merged: Merged,
        decide: impl Fn(Versions<'_>) -> Result<Resolution<'_>>,
    ) -> Result<Merged> {
        if merged.stages.is_empty() {
            return Ok(merged);
        }
        let mut entries = Vec::new();
        for stages in merged.stages.chunk_by(|a, b| path_of(a) == path_of(b)) {
            let entry = match decide(versions_of(stages))? {
                Resolution::Text { mode, text } => format!("{mode} {}\t", self.git.store(&text)?),
                Resolution::Take(Version { mode, blob }) => format!("{mode} {blob}\t"),
                Resolution::Delete => format!("0 {}\t", "0".repeat(merged.files.len())),
                Resolution::Unresolved => return Ok(merged),
            };
            entries.extend([entry.as_bytes(), path_of(&stages[0]).as_bytes(), b"\0"].concat());
        }
        let index = OwnedFile::create(b"")?;
        let git = self.git.clone().variable("GIT_INDEX_FILE", index.path());
        git.run(["read-tree", &merged.files])?;
        let input = OwnedFile::create(&entries)?;
        let with_input = git.clone().reading(File::open(input.path())?);
        with_input.run(["update-index", "-z", "--index-info"])?;
        Ok(Merged { files: git.text(["write-tree"])?, is_clean: true, stages: Vec::new() })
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
