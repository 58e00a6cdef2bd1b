//! A change as counts of added and removed lines, without their positions.
//!
//! Such changes can be summed. So a squash equals the sum of its steps, also if one of them rewrites or undoes another.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::hash::{DefaultHasher, Hash, Hasher};

/// Something that a file can gain or lose. Texts are kept as hashes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Unit {
    /// The file itself.
    File,
    /// Any mode but that of a plain file.
    Mode(u64),
    /// The whole content, if it is binary or only the order or the indentation of its lines has changed.
    Blob(u64),
    Line(u64),
    /// A line without a letter or a digit. Unrelated changes share many of those.
    Filler(u64),
}

type Counts = HashMap<Unit, i32>;

/// For each path, how many of each unit it gains. A loss is negative, and no count is zero.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Delta(BTreeMap<String, Counts>);

/// How well a sum of steps explains what the base has gained. More units that were found are better, and then fewer others.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Agreement {
    found: i32,
    size: Reverse<i32>,
}

/// Tools write these files, so their lines say nothing about the origin of a change.
const GENERATED: [&str; 5] = [".lock", "-lock.json", "-lock.yaml", ".lockb", "go.sum"];

fn hash(text: &[u8]) -> u64 {
    let mut hasher = DefaultHasher::new();
    text.hash(&mut hasher);
    hasher.finish()
}

impl Unit {
    fn line(text: &[u8]) -> Unit {
        let text = text.trim_ascii();
        if text.iter().any(|byte| byte.is_ascii_alphanumeric() || !byte.is_ascii()) {
            Unit::Line(hash(text))
        } else {
            Unit::Filler(hash(text))
        }
    }

    fn is_text(self) -> bool {
        matches!(self, Unit::Line(_) | Unit::Filler(_))
    }
}

/// The part of `count` that `other` has too.
fn overlap(count: i32, other: i32) -> i32 {
    other.clamp(count.min(0), count.max(0))
}

impl Delta {
    fn entries(&self) -> impl Iterator<Item = (&String, Unit, i32)> {
        let files = self.0.iter();
        files.flat_map(|(path, counts)| counts.iter().map(move |(unit, n)| (path, *unit, *n)))
    }

    fn count(&self, path: &str, unit: Unit) -> i32 {
        self.0.get(path).and_then(|counts| counts.get(&unit)).copied().unwrap_or(0)
    }

    fn add_unit(&mut self, path: &str, unit: Unit, count: i32) {
        if count == 0 {
            return;
        }
        let counts = match self.0.get_mut(path) {
            Some(counts) => counts,
            None => self.0.entry(path.into()).or_default(),
        };
        let sum = counts.entry(unit).or_default();
        *sum += count;
        if *sum == 0 {
            counts.remove(&unit);
        }
        if counts.is_empty() {
            self.0.remove(path);
        }
    }

    fn map(&self, count: impl Fn(&str, Unit, i32) -> i32) -> Delta {
        let mut mapped = Delta::default();
        for (path, unit, n) in self.entries() {
            mapped.add_unit(path, unit, count(path, unit, n));
        }
        mapped
    }

    /// The paths as the header of a patch has them, which quotes unusual ones.
    pub fn paths(&self) -> impl Iterator<Item = &String> {
        self.0.keys()
    }

    pub fn touches(&self, path: &str) -> bool {
        self.0.contains_key(path)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn size(&self) -> i32 {
        self.entries().map(|(.., count)| count.abs()).sum()
    }

    pub fn add(&mut self, other: &Delta) {
        other.entries().for_each(|(path, unit, count)| self.add_unit(path, unit, count));
    }

    pub fn reversed(&self) -> Delta {
        self.map(|_, _, count| -count)
    }

    /// What both changes do.
    pub fn shared_with(&self, other: &Delta) -> Delta {
        self.map(|path, unit, count| overlap(count, other.count(path, unit)))
    }

    /// What this change does, and `other` does not.
    pub fn without(&self, other: &Delta) -> Delta {
        self.map(|path, unit, count| count - overlap(count, other.count(path, unit)))
    }

    /// Adds `other` to a sum, and updates how well that sum agrees with `gain`.
    pub(super) fn add_and_compare(
        &mut self,
        other: &Delta,
        gain: &Delta,
        agreement: &mut Agreement,
    ) {
        for (path, unit, count) in other.entries() {
            let old = self.count(path, unit);
            let found = |sum: i32| overlap(sum, gain.count(path, unit)).abs();
            agreement.found += found(old + count) - found(old);
            agreement.size.0 += (old + count).abs() - old.abs();
            self.add_unit(path, unit, count);
        }
    }

    fn added_lines(&self, path: &str) -> i32 {
        let counts = self.0.get(path).into_iter().flatten();
        counts.filter(|(unit, _)| unit.is_text()).map(|(_, count)| *count.max(&0)).sum()
    }

    /// Whether `gain` has all of this change, apart from small corrections: one line or a tenth of them may be replaced by lines
    /// of `unexplained`. Keep this strict, since two unrelated tests may differ only in their name and one assertion.
    pub(super) fn is_within(&self, gain: &Delta, unexplained: &Delta) -> bool {
        let missing = self.without(gain);
        let added: i32 = self.paths().map(|path| self.added_lines(path)).sum();
        let is_replaced =
            |path: &String| missing.added_lines(path) <= unexplained.added_lines(path);
        missing.is_empty()
            || missing.entries().all(|(_, unit, count)| unit.is_text() && count > 0)
                && missing.paths().all(is_replaced)
                && missing.size() <= (added / 10).max(1)
                && added - missing.size() >= 4
    }

    /// What an unrelated change is unlikely to do too.
    fn telling(&self) -> Delta {
        // Unrelated edits of one place remove the same lines.
        self.map(|path, unit, count| match unit {
            _ if GENERATED.iter().any(|end| path.ends_with(end)) => 0,
            Unit::Line(_) if count > 0 || self.added_lines(path) == 0 => count,
            Unit::Blob(_) => count.max(0),
            _ => 0,
        })
    }

    pub(super) fn shares_lines_with(&self, other: &Delta) -> bool {
        !self.telling().shared_with(other).is_empty()
    }

    /// Whether `gain` has so much of this change that it must have come from there: most of a new file, or of all its lines.
    pub(super) fn is_partly_within(&self, gain: &Delta) -> bool {
        let telling = self.telling();
        let found = telling.shared_with(gain);
        let has_new_file = found.0.iter().any(|(path, counts)| {
            let all: i32 = telling.0[path].values().sum();
            self.count(path, Unit::File) > 0 && 2 * counts.values().sum::<i32>() >= all
        });
        has_new_file || 2 * found.size() > telling.size() || telling.has_copy_in(gain, self)
    }

    /// Whether `gain` creates a file with nine tenths of the lines of one that `whole` creates, under another name.
    fn has_copy_in(&self, gain: &Delta, whole: &Delta) -> bool {
        let own = self.0.iter().filter(|(path, _)| whole.count(path, Unit::File) > 0);
        own.into_iter().any(|(_, lines)| {
            let all: i32 = lines.values().sum();
            gain.paths().filter(|path| gain.count(path, Unit::File) > 0).any(|path| {
                let found: i32 =
                    lines.iter().map(|(unit, n)| overlap(*n, gain.count(path, *unit))).sum();
                all >= 3 && 10 * found >= 9 * all
            })
        })
    }

    /// Whether it creates a file.
    pub fn creates(&self) -> bool {
        self.paths().any(|path| self.count(path, Unit::File) > 0)
    }

    /// Whether it is so small that other lines of the same files may equal its own by chance.
    pub(super) fn is_ambiguous(&self) -> bool {
        let units = || self.entries().map(|(_, unit, _)| unit);
        units().all(Unit::is_text) && units().filter(|it| matches!(it, Unit::Line(_))).count() < 5
    }

    /// Whether `later` takes all of this change back, and puts nothing in its place.
    pub fn is_undone_by(&self, later: &Delta) -> bool {
        let reversed = self.reversed();
        if self.is_empty() || !reversed.without(later).is_empty() {
            return false;
        }
        let rest = later.without(&reversed);
        self.paths().all(|path| rest.added_lines(path) == 0)
    }

    /// Whether this path has ceased to exist.
    pub(super) fn deletes(&self, path: &str) -> bool {
        self.count(path, Unit::File) < 0
    }

    /// The files in which it adds or removes lines that `own` does not. A rename may have moved lines to another path.
    pub fn excess_over(&self, own: &Delta) -> Vec<&String> {
        // The lines of a file that is too large or only reordered are unknown.
        if own.entries().any(|(_, unit, _)| matches!(unit, Unit::Blob(_))) {
            return Vec::new();
        }
        let is_foreign = |unit: Unit, count: i32| {
            let in_all =
                |delta: &Delta| Vec::from_iter(delta.paths().map(|it| delta.count(it, unit)));
            matches!(unit, Unit::Line(_))
                && in_all(own).iter().all(|other| overlap(count, *other) == 0)
                && in_all(self).iter().sum::<i32>() != 0
        };
        let has_foreign = |(path, counts): &(&String, &Counts)| {
            let others = counts.iter().filter(|(unit, _)| own.count(path, **unit) == 0);
            others.into_iter().any(|(unit, count)| is_foreign(*unit, *count))
        };
        self.0.iter().filter(has_foreign).map(|(path, _)| path).collect()
    }
}

/// Parses patches that git has printed with `--unified=0 --no-renames --no-prefix --full-index`, each after a line of object ids.
/// Returns that line with each.
pub(crate) fn parse_deltas(output: &[u8]) -> Vec<(String, Delta)> {
    let is_heading = |line: &[u8]| {
        line.len() >= 40 && line.iter().all(|byte| byte.is_ascii_hexdigit() || *byte == b' ')
    };
    let lines = Vec::from_iter(output.split(|byte| *byte == b'\n'));
    let patches = lines.chunk_by(|_, next| !is_heading(next)).filter(|patch| is_heading(patch[0]));
    let parse = |patch: &[&[u8]]| {
        let mut delta = Delta::default();
        for file in patch[1..].chunk_by(|_, next| !next.starts_with(b"diff --git ")) {
            delta.add(&parse_file(file));
        }
        (String::from_utf8_lossy(patch[0]).into_owned(), delta)
    };
    patches.map(parse).collect()
}

fn parse_file(lines: &[&[u8]]) -> Delta {
    let mut delta = Delta::default();
    // The header names the path twice.
    let Some(names) = lines[0].strip_prefix(b"diff --git ") else { return delta };
    let path = &String::from_utf8_lossy(&names[..names.len() / 2]);
    let body = lines.iter().position(|line| line.starts_with(b"@@")).unwrap_or(lines.len());
    for line in &lines[body..] {
        match line {
            [b'+', text @ ..] => delta.add_unit(path, Unit::line(text), 1),
            [b'-', text @ ..] => delta.add_unit(path, Unit::line(text), -1),
            _ => {}
        }
    }
    let needs_blobs = delta.is_empty()
        && lines[1..].iter().any(|it| it.starts_with(b"@@") || it.starts_with(b"Binary "));
    for line in &lines[1..body] {
        let line = String::from_utf8_lossy(line);
        let (sign, mode) = match Vec::from_iter(line.split(' '))[..] {
            ["new", "file", "mode", mode] | ["new", "mode", mode] => (1, mode),
            ["deleted", "file", "mode", mode] | ["old", "mode", mode] => (-1, mode),
            ["index", blobs, ..] if needs_blobs => {
                for (blob, sign) in blobs.split("..").zip([-1, 1]) {
                    if blob.bytes().any(|byte| byte != b'0') {
                        delta.add_unit(path, Unit::Blob(hash(blob.as_bytes())), sign);
                    }
                }
                continue;
            }
            _ => continue,
        };
        if line.contains(" file ") {
            delta.add_unit(path, Unit::File, sign);
        }
        if mode != "100644" {
            delta.add_unit(path, Unit::Mode(hash(mode.as_bytes())), sign);
        }
    }
    delta
}
