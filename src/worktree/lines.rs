//! Asks git about single lines of a diff: which commits have written them, and where they are in a later version of their file.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::ops::Range;

use super::diff::DiffRange;
use super::{DiffFile, Result};

/// The user's configuration must not change what git prints.
pub(super) const PLAIN_PATCH: [&str; 5] =
    ["--unified=0", "--inter-hunk-context=0", "--no-color", "--no-ext-diff", "--no-textconv"];

impl DiffRange {
    /// The commits of the branch that have written these lines of the new file. A merge stands for what it brings.
    ///
    /// # Errors
    /// Why git cannot tell.
    pub fn commits_adding(
        &self,
        file: &DiffFile,
        lines: &[usize],
    ) -> Result<BTreeSet<String>, String> {
        let options = ["--porcelain", "--first-parent", "--no-textconv", "--no-ignore-revs-file"];
        let mut words = vec!["blame".to_owned()];
        words.extend(options.map(String::from));
        words.extend(lines.iter().map(|line| format!("-L{line},{line}")));
        words.extend([format!("{}..{}", self.from, self.to), "--".into()]);
        let path = file.paths.last().map(AsRef::as_ref);
        let blame = self.git.run(words.iter().map(OsStr::new).chain(path));
        let blame = blame.map_err(|error| error.to_string())?;
        // The header of each line starts with its commit, and its text with a tab.
        let is_id = |word: &&str| word.len() >= 40 && word.bytes().all(|it| it.is_ascii_hexdigit());
        let blame = String::from_utf8_lossy(&blame);
        let first_words = blame.lines().filter_map(|line| line.split(' ').next());
        Ok(first_words.filter(is_id).map(Into::into).collect())
    }

    /// The commits of the branch that have removed the text of these lines of the old file. Equal lines cannot be told apart.
    ///
    /// # Errors
    /// Why git cannot tell.
    pub fn commits_removing(
        &self,
        file: &DiffFile,
        lines: &[usize],
    ) -> Result<BTreeSet<String>, String> {
        let old = self.git.run(["cat-file", "blob", &file.blobs[0]]);
        let old = old.map_err(|error| error.to_string())?;
        let old = String::from_utf8_lossy(&old);
        let numbered = old.lines().zip(1..);
        let texts: BTreeSet<&str> =
            numbered.filter(|(_, number)| lines.contains(number)).map(|(text, _)| text).collect();

        let range = format!("{}..{}", self.from, self.to);
        let log = ["log", "--first-parent", "-m", "-M", "--no-show-signature", "--format=%x00%H"];
        let words = [&log[..], &PLAIN_PATCH, &["--patch", &range, "--"]].concat();
        let words = words.into_iter().map(OsStr::new).chain(file.paths.iter().map(AsRef::as_ref));
        let log = self.git.clone().variable("GIT_LITERAL_PATHSPECS", "1").run(words);
        let log = log.map_err(|error| error.to_string())?;
        let log = String::from_utf8_lossy(&log);
        let removes = |patch: &str| {
            patch.lines().filter_map(|line| line.strip_prefix('-')).any(|text| texts.contains(text))
        };
        let commits = log.split('\0').filter_map(|commit| commit.split_once('\n'));
        Ok(commits.filter(|(_, patch)| removes(patch)).map(|(id, _)| id.to_owned()).collect())
    }

    /// The number in the new file of a line of an earlier version, or of the line that has replaced it.
    ///
    /// # Errors
    /// Why git cannot tell.
    pub fn follow_line(&self, file: &DiffFile, blob: &str, line: usize) -> Result<usize, String> {
        let earlier = format!("{blob}^{{blob}}");
        let words = [&["diff"][..], &PLAIN_PATCH, &["--end-of-options", &earlier, &file.blobs[1]]];
        let patch = self.git.text(words.concat()).map_err(|error| error.to_string())?;
        Ok(follow(&patch, line))
    }
}

/// The lines on one side of a hunk. Without any, `start` is the line before the place.
pub(super) struct Span {
    start: usize,
    count: usize,
}

impl Span {
    /// Reads `12,3`, or `12` for one line.
    fn parse(text: &str) -> Option<Span> {
        let (start, count) = text.split_once(',').unwrap_or((text, "1"));
        Some(Span { start: start.parse().ok()?, count: count.parse().ok()? })
    }

    fn last(&self) -> usize {
        self.start + self.count.saturating_sub(1)
    }

    /// The same lines, counted from 0.
    pub(super) fn indices(&self) -> Range<usize> {
        let first = if self.count == 0 { self.start } else { self.start.saturating_sub(1) };
        first..first + self.count
    }
}

/// The old and the new lines of each hunk of a patch.
pub(super) fn spans(patch: &str) -> impl Iterator<Item = (Span, Span)> {
    patch.lines().filter_map(|header| {
        let (old, rest) = header.strip_prefix("@@ -")?.split_once(" +")?;
        Some((Span::parse(old)?, Span::parse(rest.split(' ').next()?)?))
    })
}

/// `patch` has no context. A line that was removed without a replacement maps to the one before it.
fn follow(patch: &str, line: usize) -> usize {
    let mut now = line;
    for (old, new) in spans(patch) {
        if old.last() < line {
            now = new.last().saturating_add(line - old.last());
        } else if old.count > 0 && old.start <= line {
            return (new.start + line - old.start).min(new.last()).max(1);
        }
    }
    now
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_moves_with_the_changes_above_it_and_stays_with_its_replacement() {
        // Two lines come after line 2, one replaces lines 5 to 7, and line 10 goes.
        let patch =
            "@@ -2,0 +3,2 @@\n+a\n+b\n@@ -5,3 +7 @@ fn\n-c\n-d\n-e\n+f\n@@ -10 +9,0 @@\n-g\n";
        let moved = [1, 2, 3, 5, 7, 8, 10, 11].map(|line| follow(patch, line));
        assert_eq!(moved, [1, 2, 5, 7, 7, 8, 9, 10]);
    }
}
