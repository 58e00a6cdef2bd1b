//! The commands an operator allows the kind `command` to start.

use std::collections::BTreeSet;
use std::path::Path;

use super::paths::{is_path, normalized};

/// In the list that a worker reports, this marks a path that a link leads out of the allowed ones.
const REFUSED: char = '!';

/// A set of command names, and of absolute paths of programs and directories. By default it is empty and allows nothing.
///
/// A name allows the program of that name on `PATH`. A path allows programs that tasks name by path, after resolving links.
///
/// ```
/// use leasehold::types::AllowList;
///
/// let allowed = AllowList::parse("echo, git ,,").union(&AllowList::parse("ls"));
/// assert!(allowed.allows("git"));
/// assert!(!allowed.allows("rm"));
/// assert_eq!(allowed.to_string(), "echo,git,ls");
/// ```
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AllowList(BTreeSet<String>);

impl AllowList {
    /// Parses a comma-separated list. Ignores empty entries, and white space around names.
    pub fn parse(list: &str) -> Self {
        let names = list.split(',').map(|name| name.trim_matches(is_space));
        Self(names.filter(|name| !name.is_empty()).map(str::to_owned).collect())
    }

    /// A set with exactly these names.
    pub fn of<'a>(names: impl IntoIterator<Item = &'a str>) -> Self {
        Self(names.into_iter().map(str::to_owned).collect())
    }

    /// Returns the names of both sets.
    #[must_use]
    pub fn union(&self, other: &Self) -> Self {
        Self(self.0.union(&other.0).cloned().collect())
    }

    /// Whether the set contains exactly this name.
    pub fn allows(&self, command: &str) -> bool {
        self.0.contains(command)
    }

    /// Whether no command is allowed.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The names and paths in alphabetical order.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str)
    }

    /// The absolute paths.
    pub fn paths(&self) -> impl Iterator<Item = &str> {
        self.names().filter(|entry| entry.starts_with('/'))
    }

    /// Whether the set has an absolute path.
    pub fn has_paths(&self) -> bool {
        self.paths().next().is_some()
    }

    /// The relative paths, which allow nothing.
    pub(crate) fn relative_paths(&self) -> impl Iterator<Item = &str> {
        self.names().filter(|entry| is_path(entry) && !entry.starts_with('/'))
    }

    /// Whether an absolute path is allowed, judged by its text. This routes tasks, and authorizes nothing.
    pub(crate) fn covers(&self, path: &str) -> bool {
        let is_listed = |path: &str| self.allows(path) || self.allows(&format!("{path}/"));
        let normal = normalized(Path::new(path));
        let mut candidates = normal.ancestors().filter_map(Path::to_str).chain([path]);
        !self.refuses(path) && candidates.any(is_listed)
    }

    /// Whether a worker has found that a link leads this path out of the allowed ones.
    pub(crate) fn refuses(&self, path: &str) -> bool {
        self.0.contains(&format!("{REFUSED}{path}"))
    }

    /// Returns a set that [covers](Self::covers) each of these paths if and only if it comes with `true`.
    pub(crate) fn corrected<'a>(&self, verdicts: impl Iterator<Item = (&'a str, bool)>) -> Self {
        let wrong = verdicts.filter(|(path, is_allowed)| self.covers(path) != *is_allowed);
        let corrections = wrong.map(|(path, is_allowed)| match is_allowed {
            true => path.to_owned(),
            false => format!("{REFUSED}{path}"),
        });
        Self(self.0.iter().cloned().chain(corrections).collect())
    }

    /// The entries that allow something.
    pub(crate) fn allowing(&self) -> impl Iterator<Item = &str> {
        self.names().filter(|entry| !entry.starts_with(REFUSED))
    }
}

/// Whether `name` can be a program on `PATH`. A path is no such name.
pub fn is_program_name(name: &str) -> bool {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte);
    !name.is_empty() && !name.starts_with('-') && name.bytes().all(allowed)
}

impl std::fmt::Display for AllowList {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.names().collect::<Vec<_>>().join(","))
    }
}

/// Python's `str.strip` also removes the four separator control characters.
fn is_space(c: char) -> bool {
    c.is_whitespace() || ('\u{1c}'..='\u{1f}').contains(&c)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_trimmed_and_empty_entries_dropped() {
        let allowed = AllowList::parse(" echo,\tgit\n,, ,\u{1c}ls\u{a0}");
        assert_eq!(allowed.names().collect::<Vec<_>>(), ["echo", "git", "ls"]);
    }

    #[test]
    fn nothing_is_allowed_by_default() {
        assert!(AllowList::default().is_empty());
        assert!(AllowList::parse(" , ").is_empty());
        assert!(!AllowList::default().allows(""));
    }

    #[test]
    fn a_path_is_covered_by_whole_components_unless_a_worker_knows_better() {
        let allowed = AllowList::parse("git,/srv/jobs/,/opt/run.sh,scripts/");
        for path in ["/srv/jobs/a", "/srv/jobs/b/../c/d", "/opt/run.sh"] {
            assert!(allowed.covers(path), "{path}");
        }
        for path in ["/srv/jobs-evil/a", "/srv/jobs/../a", "/opt/run.sh2", "/git", "/scripts/a"] {
            assert!(!allowed.covers(path), "{path}");
        }
        let verdicts = [("/srv/jobs/a", false), ("/srv/jobs/b", true), ("/link", true)];
        let known = allowed.corrected(verdicts.into_iter());
        assert!(verdicts.iter().all(|(path, is_allowed)| known.covers(path) == *is_allowed));
    }

    #[test]
    fn a_name_matches_exactly() {
        let allowed = AllowList::parse("git");
        assert!(!allowed.allows("Git"));
        assert!(!allowed.allows("git "));
        assert!(!allowed.allows("gi"));
    }
}
