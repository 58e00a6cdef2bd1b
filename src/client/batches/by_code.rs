//! Splits the runs of one configuration by the version of their code.

use indexmap::IndexMap;

use super::BatchTask;
use super::code::UNKNOWN_CODE;
use crate::domain::results::versions::Versions;

/// The rows of one line in a table of configurations.
pub(super) struct Line<'a> {
    pub rows: Vec<&'a BatchTask>,
    /// How many other rows failed on this version and were then retried on a later one. Without them, the one lucky seed of a
    /// broken version would rank first.
    pub moved_failures: usize,
}

/// Returns a line for each version. `changed` is what a retry or an edit has changed in this configuration.
///
/// A row that has not run joins the newest version.
pub(super) fn split<'a>(
    rows: Vec<&'a BatchTask>,
    changed: Option<&String>,
    versions: &Versions,
) -> Vec<Line<'a>> {
    let failures = |row: &'a BatchTask| {
        let own = row.failures.iter().filter(move |run| run.changed.as_ref() == changed);
        own.map(|run| run.code.as_deref().unwrap_or(UNKNOWN_CODE))
    };
    let version = |row: &'a BatchTask| match row.compared() {
        run if run.changed.as_ref() == changed => run.version(),
        // It runs another command now, and counts here only for what it did before.
        _ => failures(row).next_back(),
    };
    let known = rows.iter().filter_map(|row| version(row));
    let newest = known.max_by_key(|name| versions.rank_of(name));
    let mut lines = IndexMap::<Option<&str>, Line<'a>>::new();
    for row in &rows {
        let line = lines.entry(version(row).or(newest));
        line.or_insert(Line { rows: Vec::new(), moved_failures: 0 }).rows.push(row);
    }
    for (name, line) in &mut lines {
        let others = rows.iter().filter(|row| version(row).or(newest) != *name);
        line.moved_failures =
            others.filter(|row| failures(row).any(|it| Some(it) == *name)).count();
    }
    lines.into_values().collect()
}
