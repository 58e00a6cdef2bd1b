//! Removes lines beside another change, which git counts as a conflict. Entries of a changelog are the usual case.

use std::ops::Range;

use super::repository::{Merged, Repository, path_of};
use crate::process::temp_file::OwnedFile;
use crate::worktree::Result;

/// Some lines of the common version, and what replaces them.
type Hunk<'a> = (Range<usize>, &'a [&'a [u8]]);

impl Repository {
    /// As [`Repository::apply`], but a removal may touch a change of the other side.
    pub(super) fn apply_closely(&self, onto: &str, from: &str, to: &str) -> Result<Merged> {
        self.resolve_removals(self.apply(onto, from, to)?)
    }

    /// Resolves a merge whose only conflicts are removals that touch a change of the other side.
    pub(super) fn resolve_removals(&self, merged: Merged) -> Result<Merged> {
        if merged.stages.is_empty() {
            return Ok(merged);
        }
        let index = OwnedFile::create(b"")?;
        let git = self.git.clone().variable("GIT_INDEX_FILE", index.path());
        git.run(["read-tree", &merged.files])?;
        for stages in merged.stages.chunk_by(|a, b| path_of(a) == path_of(b)) {
            let fields = stages.iter().filter_map(|stage| stage.to_str()?.split_once(' '));
            let fields = fields.filter_map(|(mode, rest)| Some((mode, rest.split(' ').next()?)));
            let [(mode, common), ours, theirs] = Vec::from_iter(fields)[..] else {
                return Ok(merged);
            };
            let is_file = mode.starts_with("100") && [ours.0, theirs.0] == [mode; 2];
            let text = is_file.then(|| self.merge_lines([common, ours.1, theirs.1])).transpose()?;
            let Some(text) = text.flatten() else { return Ok(merged) };
            let file = OwnedFile::create(&text)?;
            let blob =
                git.text(["hash-object", "-w", "--no-filters", &file.path().to_string_lossy()])?;
            git.run([
                "update-index",
                "--cacheinfo",
                mode,
                &blob,
                &path_of(&stages[0]).to_string_lossy(),
            ])?;
        }
        Ok(Merged { files: git.text(["write-tree"])?, is_clean: true, stages: Vec::new() })
    }

    /// Merges the second and the third blob, which both come from the first.
    fn merge_lines(&self, [common, ours, theirs]: [&str; 3]) -> Result<Option<Vec<u8>>> {
        let read = |blob| self.git.run(["cat-file", "blob", blob]);
        let diff = |blob| {
            let format = ["-U0", "--inter-hunk-context=0", "--no-color", "--no-ext-diff"];
            self.git.text([&["diff"], &format[..], &["--no-textconv", common, blob]].concat())
        };
        let sides = [(read(ours)?, diff(ours)?), (read(theirs)?, diff(theirs)?)];
        Ok(merged_text(&read(common)?, &sides))
    }
}

/// Applies the hunks of both sides, each given by its text and its diff. `None` if they overlap, or both add lines in one place.
fn merged_text(common: &[u8], sides: &[(Vec<u8>, String); 2]) -> Option<Vec<u8>> {
    let common = lines_of(common);
    let sides = sides.each_ref().map(|(text, diff)| (lines_of(text), diff));
    let mut hunks: Vec<Hunk<'_>> = Vec::new();
    for (lines, diff) in &sides {
        let mut headers = diff.lines().filter_map(|line| line.strip_prefix("@@ -")).peekable();
        // A binary file has none.
        headers.peek()?;
        for header in headers {
            let (old, new) = header.split_once(" @@")?.0.split_once(" +")?;
            hunks.push((range(old)?, lines.get(range(new)?)?));
        }
    }
    hunks.sort_by_key(|(old, _)| (old.start, old.end));
    let mut text = Vec::new();
    let mut done = 0;
    let mut has_added = false;
    for (old, new) in hunks {
        // Overlapping hunks have no such range.
        let between = common.get(done..old.start)?;
        if between.is_empty() && has_added && !new.is_empty() {
            return None;
        }
        text.extend([between, new].concat());
        done = old.end;
        has_added = !new.is_empty();
    }
    text.extend(common.get(done..)?);
    Some(text.concat())
}

fn lines_of(text: &[u8]) -> Vec<&[u8]> {
    text.split_inclusive(|byte| *byte == b'\n').collect()
}

/// Reads `START,COUNT` in the header of a hunk. An empty range names the line before it.
fn range(text: &str) -> Option<Range<usize>> {
    let (start, count) = text.split_once(',').unwrap_or((text, "1"));
    let (start, count): (usize, usize) = (start.parse().ok()?, count.parse().ok()?);
    let start = start.checked_sub(usize::from(count > 0))?;
    Some(start..start + count)
}
