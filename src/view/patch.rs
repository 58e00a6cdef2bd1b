//! Splits a patch in git's format into its files and lines.

use leasehold::domain::worktree::{Diff, FileChange};

use super::harmless::harmless;

const FILE_HEADER: &str = "diff --git ";

/// What a line of a patch is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A line before the first hunk of a file.
    Header,
    Hunk,
    Added,
    Removed,
    Context,
    /// `\ No newline at end of file`
    Remark,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Line<'a> {
    pub kind: Kind,
    /// With its sign, and without the line feed.
    pub text: &'a str,
    /// Its number in the new file, or for a removed line in the old one.
    pub number: Option<u64>,
}

/// The lines of a patch. Only their position tells `--- a/file` from a removed line that begins with `--`.
pub(crate) fn lines(patch: &str) -> impl Iterator<Item = Line<'_>> {
    let (mut is_in_hunk, mut old, mut new) = (false, 0_u64, 0_u64);
    patch.split_terminator('\n').map(move |text| {
        is_in_hunk = is_in_hunk && !text.starts_with(FILE_HEADER) || text.starts_with("@@ ");
        let next = |number: &mut u64| Some(std::mem::replace(number, number.saturating_add(1)));
        let (kind, number) = match text.as_bytes().first() {
            _ if !is_in_hunk => (Kind::Header, None),
            Some(b'@') => {
                (old, new) = (first_line(text, " -"), first_line(text, " +"));
                (Kind::Hunk, None)
            }
            Some(b'+') => (Kind::Added, next(&mut new)),
            Some(b'-') => (Kind::Removed, next(&mut old)),
            Some(b'\\') => (Kind::Remark, None),
            _ => {
                next(&mut old);
                (Kind::Context, next(&mut new))
            }
        };
        Line { kind, text, number }
    })
}

/// The 12 of `@@ -12,3 +14 @@`.
fn first_line(hunk: &str, sign: &str) -> u64 {
    let range = hunk.split_once(sign).and_then(|(_, rest)| rest.split([',', ' ']).next());
    range.and_then(|start| start.parse().ok()).unwrap_or_default()
}

/// As [`harmless`], but tabs stay.
pub(crate) fn harmless_code(text: &str) -> String {
    text.split('\t').map(harmless).collect::<Vec<_>>().join("\t")
}

/// The part of a patch that belongs to one file.
#[derive(Debug)]
pub(crate) struct File<'a> {
    pub change: &'a FileChange,
    /// Empty if the patch was cut before this file.
    pub header: Vec<&'a str>,
    pub hunks: Vec<Line<'a>>,
    /// Whether the patch lacks some of its changed lines.
    pub is_cut: bool,
}

impl File<'_> {
    fn field(&self, name: &str) -> Option<&str> {
        self.header.iter().find_map(|line| line.strip_prefix(name))
    }

    pub(crate) fn is_deleted(&self) -> bool {
        self.field("deleted file mode ").is_some() && self.field("new file mode ").is_none()
    }

    /// What has happened besides a change of lines, such as `added` and `binary`.
    pub(crate) fn labels(&self) -> Vec<String> {
        let (added, deleted) = (self.field("new file mode "), self.field("deleted file mode "));
        let what = match (added, deleted) {
            (Some(_), Some(_)) => Some("type changed"),
            (Some(_), None) => Some("added"),
            (None, Some(_)) => Some("deleted"),
            (None, None) => self.change.old_path.as_ref().map(|_| "renamed"),
        };
        let unchanged = || self.field("index ")?.split(' ').nth(1);
        let kind = match added.or(deleted).or_else(unchanged) {
            Some("120000") => Some("symlink"),
            Some("160000") => Some("submodule"),
            _ => self.change.insertions.is_none().then_some("binary"),
        };
        let modes = self.field("old mode ").zip(self.field("new mode "));
        let mode = modes.map(|(old, new)| format!("mode {old} → {new}"));
        what.into_iter().chain(kind).map(str::to_owned).chain(mode).collect()
    }
}

/// Pairs each file with its lines. git lists both in the same order, so no quoted name needs parsing.
pub(crate) fn files(diff: &Diff) -> Vec<File<'_>> {
    let mut parts: Vec<(Vec<&str>, Vec<Line<'_>>)> = Vec::new();
    for line in lines(&diff.patch) {
        // A file that becomes a symlink is deleted and then added, under the same header.
        let continues = |(header, _): &(Vec<&str>, _)| matches!(header[..], [first, second, ..] if first == line.text && second.starts_with("deleted "));
        if line.text.starts_with(FILE_HEADER) && !parts.last().is_some_and(continues) {
            parts.push(Default::default());
        }
        match parts.last_mut() {
            Some((header, _)) if line.kind == Kind::Header => header.push(line.text),
            Some((_, hunks)) => hunks.push(line),
            None => {}
        }
    }
    let mut parts = parts.into_iter();
    let mut files = Vec::with_capacity(diff.files.len());
    for change in &diff.files {
        let (header, hunks) = parts.next().unwrap_or_default();
        let changed = hunks.iter().filter(|line| matches!(line.kind, Kind::Added | Kind::Removed));
        let expected = change.insertions.unwrap_or(0).saturating_add(change.deletions.unwrap_or(0));
        let is_cut = (changed.count() as u64) < expected;
        files.push(File { change, header, hunks, is_cut });
    }
    files
}
