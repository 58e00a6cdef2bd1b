//! The state of the code in a user's checkout: it is scanned when a row of a batch starts, and compared when results are read.
//!
//! Nothing here writes to the repository. All functions block.

mod compare;
mod patches;
mod scan;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::Result;
use super::git::Git;
use super::origin::is_checkout;
pub(crate) use compare::{Differences, versions_of};
pub(crate) use patches::Patches;
pub(crate) use scan::{Filters, Scan};

/// The start of a task waits for a scan, and a table for a comparison.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The root of the checkout that has this directory, if there is one.
pub(crate) fn root_of(directory: &Path) -> std::io::Result<Option<PathBuf>> {
    Ok(directory.canonicalize()?.ancestors().find(|it| is_checkout(it)).map(Path::to_owned))
}

/// Returns the words that occur in the files of a checkout. Ignored and binary files are not searched.
pub(crate) fn mentioned(root: &Path, words: &[&str]) -> Result<BTreeSet<String>> {
    if words.is_empty() {
        return Ok(BTreeSet::new());
    }
    let options =
        ["grep", "--untracked", "-IFwoh", "--no-color", "--no-line-number", "--no-column"];
    let patterns = words.iter().flat_map(|word| ["-e", word]);
    let found = Git::at(root).timeout(TIMEOUT).optional(options.into_iter().chain(patterns))?;
    Ok(String::from_utf8_lossy(&found.unwrap_or_default()).lines().map(Into::into).collect())
}

/// Why edits to the code of a command will not be recorded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Unrecorded {
    /// Its directory is in no repository, or in one without commits.
    NoRepository,
    /// git does not track this file, which is the first one that the command names.
    Untracked(String),
    /// It has a worktree, but names this tracked file of the checkout by its absolute path.
    OutsideWorktree(String),
}

/// Finds out whether the code of a command with these words will be recorded.
pub(crate) fn unrecorded(directory: &Path, words: &[String]) -> Result<Option<Unrecorded>> {
    let Some(root) = root_of(directory)? else { return Ok(Some(Unrecorded::NoRepository)) };
    let git = git_for_paths(directory);
    if git.resolve("HEAD")?.is_none() {
        return Ok(Some(Unrecorded::NoRepository));
    }
    for word in words {
        match tracking_of(&git, &root, &directory.join(word))? {
            None => {}
            Some(Tracking::Untracked) => return Ok(Some(Unrecorded::Untracked(word.clone()))),
            Some(Tracking::Tracked) => break,
        }
    }
    Ok(None)
}

/// As [`unrecorded`], for a command that runs in a worktree.
pub(crate) fn unrecorded_in_worktree(
    directory: &Path,
    words: &[String],
) -> Result<Option<Unrecorded>> {
    let Some(root) = root_of(directory)? else { return Ok(None) };
    for word in words.iter().filter(|word| word.starts_with('/')) {
        if tracking_of(&git_for_paths(directory), &root, word.as_ref())? == Some(Tracking::Tracked)
        {
            return Ok(Some(Unrecorded::OutsideWorktree(word.clone())));
        }
    }
    Ok(None)
}

#[derive(Debug, PartialEq, Eq)]
enum Tracking {
    Tracked,
    Untracked,
}

fn git_for_paths(directory: &Path) -> Git {
    Git::at(directory).timeout(TIMEOUT).variable("GIT_LITERAL_PATHSPECS", "1")
}

/// Returns nothing unless the path is a file of the checkout that git does not ignore, as it does the Python of an environment.
fn tracking_of(git: &Git, root: &Path, path: &Path) -> Result<Option<Tracking>> {
    // Most words of a command are no paths.
    let Ok(file) = path.canonicalize() else { return Ok(None) };
    if !file.starts_with(root) || !file.is_file() {
        return Ok(None);
    }
    let list = ["ls-files", "-zt", "--cached", "--others", "--exclude-standard", "--"];
    let listed = git.run(list.iter().map(AsRef::as_ref).chain([file.as_os_str()]))?;
    Ok(listed.first().map(|tag| if *tag == b'?' { Tracking::Untracked } else { Tracking::Tracked }))
}
