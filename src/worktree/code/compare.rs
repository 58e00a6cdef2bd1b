//! Gathers what decides the [versions](crate::domain::results::versions) of some code.

use std::collections::HashMap;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use indexmap::IndexMap;
use tracing::debug;

use super::TIMEOUT;
use super::scan::object_id;
use crate::domain::decode;
use crate::domain::results::versions::{Difference, IGNORE_FILE, Scope, Versions};
use crate::domain::results::{Code, Edit};
use crate::worktree::Result;
use crate::worktree::git::{Git, fields};

const MAX_REMEMBERED: usize = 500;

/// The differences between pairs of commits. They never change, and a page asks for the same ones every second.
#[derive(Debug, Default)]
pub(crate) struct Differences(Mutex<HashMap<(String, String), Difference>>);

impl Differences {
    fn between(&self, base: &str, commit: &str, repository: &str) -> Result<Difference> {
        let pair = (base.to_owned(), commit.to_owned());
        if let Some(known) = self.known().get(&pair) {
            return Ok(known.clone());
        }
        let difference = difference(base, commit, repository)?;
        let mut known = self.known();
        if known.len() >= MAX_REMEMBERED {
            known.clear();
        }
        known.insert(pair, difference.clone());
        Ok(difference)
    }

    fn known(&self) -> MutexGuard<'_, HashMap<(String, String), Difference>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Groups `states`, which are oldest first. The `row_files` of the scope are absolute paths here.
///
/// Whatever cannot be read, such as a repository on another host, makes more states count as different, never fewer.
pub(crate) fn versions_of(states: &[Code], mut scope: Scope, known: &Differences) -> Versions {
    // The newest commit is the least likely to be gone.
    let Some(newest) = states.last() else { return Versions::default() };
    let root = Path::new(&newest.repository);
    let inside =
        |file: &String| Some(Path::new(file).strip_prefix(root).ok()?.to_str()?.to_owned());
    scope.row_files = scope.row_files.iter().filter_map(inside).collect();
    let file = root.join(IGNORE_FILE);
    if let Some(Ok(bytes)) = file.is_file().then(|| std::fs::read(file)) {
        let text = String::from_utf8_lossy_owned(decode::utf8(&bytes));
        scope.ignored = text.lines().map(Into::into).collect();
    }

    let mut differences = HashMap::from([(newest.commit.clone(), Difference::new())]);
    let commits = IndexMap::<_, _>::from_iter(states.iter().map(|it| (&it.commit, &it.repository)));
    for (commit, repository) in commits.into_iter().filter(|(commit, _)| **commit != newest.commit)
    {
        let between = |repository| known.between(&newest.commit, commit, repository);
        match between(&newest.repository).or_else(|_| between(repository)) {
            Ok(difference) => drop(differences.insert(commit.clone(), difference)),
            Err(error) => debug!(%error, commit, "cannot compare a commit"),
        }
    }
    Versions::of(states, &newest.commit, &differences, &scope)
}

fn difference(base: &str, commit: &str, repository: &str) -> Result<Difference> {
    // A partial clone must not start a download, for which it would run the programs of its configuration.
    let git = Git::at(repository).timeout(TIMEOUT).variable("GIT_NO_LAZY_FETCH", "1");
    let diff =
        ["diff-tree", "-r", "-z", "--no-renames", "--no-abbrev", "--end-of-options", base, commit];
    let output = git.variable("GIT_ALLOW_PROTOCOL", "").run(diff)?;
    let fields = Vec::from_iter(fields(&output));
    // :MODE MODE OLD NEW STATUS, and then the path
    let edit = |[entry, path]: &[&OsStr; 2]| {
        let mut ids = entry.as_bytes().split(|byte| *byte == b' ').skip(2).map(object_id);
        Some((path.to_string_lossy().into_owned(), Edit { old: ids.next()?, new: ids.next()? }))
    };
    Ok(fields.as_chunks().0.iter().filter_map(edit).collect())
}
