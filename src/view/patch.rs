//! Splits a patch in git's format into its files and lines.

use super::harmless::harmless;

const FILE_HEADER: &str = "diff --git ";
/// The mode of a file that does not exist.
pub(crate) const NO_FILE: &str = "000000";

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

impl<'a> Line<'a> {
    pub(crate) fn is_change(&self) -> bool {
        matches!(self.kind, Kind::Added | Kind::Removed)
    }

    /// The text without its sign.
    pub(crate) fn code(&self) -> &'a str {
        self.text.get(1..).unwrap_or_default()
    }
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
#[derive(Debug, Default)]
pub(crate) struct Section<'a> {
    header: Vec<&'a str>,
    pub hunks: Vec<Line<'a>>,
}

impl Section<'_> {
    fn fields(&self, name: &'static str) -> impl DoubleEndedIterator<Item = &str> {
        self.header.iter().filter_map(move |line| line.strip_prefix(name))
    }

    /// The ids of the file's contents before and after.
    pub(crate) fn blobs(&self) -> [String; 2] {
        let pairs =
            || self.fields("index ").filter_map(|it| it.split(' ').next()?.split_once(".."));
        let ids = [pairs().next().map(|(old, _)| old), pairs().next_back().map(|(_, new)| new)];
        ids.map(|id| id.unwrap_or_default().into())
    }

    /// The file's modes before and after.
    pub(crate) fn modes(&self) -> [String; 2] {
        let field = |name| self.fields(name).next();
        let (deleted, added) = (field("deleted file mode "), field("new file mode "));
        let same = field("index ").and_then(|index| index.split(' ').nth(1));
        let old = deleted.or(field("old mode ")).or(added.map(|_| NO_FILE));
        let new = added.or(field("new mode ")).or(deleted.map(|_| NO_FILE));
        [old, new].map(|mode| mode.or(same).unwrap_or_default().into())
    }
}

/// Splits a patch by file, in the order in which git lists the files.
pub(crate) fn sections(patch: &str) -> Vec<Section<'_>> {
    let mut sections: Vec<Section<'_>> = Vec::new();
    for line in lines(patch) {
        // A file that becomes a symlink is deleted and then added, under the same header.
        let continues = |last: &Section<'_>| matches!(last.header[..], [first, second, ..] if first == line.text && second.starts_with("deleted "));
        if line.text.starts_with(FILE_HEADER) && !sections.last().is_some_and(continues) {
            sections.push(Section::default());
        }
        match sections.last_mut() {
            Some(last) if line.kind == Kind::Header => last.header.push(line.text),
            Some(last) => last.hunks.push(line),
            None => {}
        }
    }
    sections
}
