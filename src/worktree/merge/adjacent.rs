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
        let merged = self.apply(onto, from, to)?;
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
            let text = is_file.then(|| self.merge_lines([common, ours.1, theirs.1]));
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
    fn merge_lines(&self, blobs: [&str; 3]) -> Option<Vec<u8>> {
        let [common, ours, theirs] = blobs.map(|id| self.git.run(["cat-file", "blob", id]).ok());
        let texts = [common?, ours?, theirs?];
        let lines = texts
            .each_ref()
            .map(|text| Vec::from_iter(text.split_inclusive(|byte| *byte == b'\n')));
        let mut hunks: Vec<Hunk<'_>> = Vec::new();
        for side in [1, 2] {
            let diff = [
                "diff",
                "-U0",
                "--inter-hunk-context=0",
                "--no-color",
                "--no-ext-diff",
                "--no-textconv",
            ];
            let diff = self.git.text(diff.into_iter().chain([blobs[0], blobs[side]])).ok()?;
            let mut headers = diff.lines().filter_map(|line| line.strip_prefix("@@ -")).peekable();
            // A binary file has none.
            headers.peek()?;
            for header in headers {
                let (old, new) = header.split_once(" @@")?.0.split_once(" +")?;
                hunks.push((range(old)?, lines[side].get(range(new)?)?));
            }
        }
        hunks.sort_by_key(|(old, _)| (old.start, old.end));
        let (mut text, mut done, mut has_added) = (Vec::new(), 0, false);
        for (old, new) in hunks {
            // Overlapping hunks have no such range.
            let between = lines[0].get(done..old.start)?;
            if between.is_empty() && has_added && !new.is_empty() {
                return None;
            }
            text.extend([between, new].concat());
            (done, has_added) = (old.end, !new.is_empty());
        }
        text.extend(lines[0].get(done..)?);
        Some(text.concat())
    }
}

/// Reads `START,COUNT` in the header of a hunk. An empty range names the line before it.
fn range(text: &str) -> Option<Range<usize>> {
    let (start, count) = text.split_once(',').unwrap_or((text, "1"));
    let (start, count): (usize, usize) = (start.parse().ok()?, count.parse().ok()?);
    let start = start.checked_sub(usize::from(count > 0))?;
    Some(start..start + count)
}
