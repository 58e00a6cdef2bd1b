//! Copies the ignored files that `.worktreeinclude` names into a new tree.

use std::collections::HashSet;
use std::ffi::OsString;
use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use super::git::{Git, fields};
use super::{Result, WorktreeError};
use crate::domain::decode;
use crate::process::disk::found;

const FILE: &str = ".worktreeinclude";

pub(super) fn patterns(checkout: &Path) -> Result<Vec<String>> {
    let file = checkout.join(FILE);
    let unreadable =
        |why: &dyn std::fmt::Display| WorktreeError::Failed(format!("{}: {why}", file.display()));
    let Some(bytes) = found(fs::read(&file)).map_err(|error| unreadable(&error))? else {
        return Ok(Vec::new());
    };
    // git reads only UTF-8, and takes other line endings and indentation as part of a pattern.
    let patterns = decode::text(&bytes).map_err(|error| unreadable(&error))?;
    let patterns =
        patterns.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    let patterns = patterns
        .map(|line| line.strip_prefix('.').filter(|rest| rest.starts_with('/')).unwrap_or(line));
    Ok(patterns.map(str::to_owned).collect())
}

/// Lists the ignored files that the patterns name. `git` runs in the user's `checkout`.
pub(super) fn named(git: &Git, checkout: &Path, is_prepared: bool) -> Result<Vec<OsString>> {
    let patterns: Vec<String> =
        patterns(checkout)?.iter().map(|pattern| format!("--exclude={pattern}")).collect();
    if patterns.is_empty() {
        return Ok(Vec::new());
    }
    let list = ["ls-files", "-z", "--others", "--ignored"];
    let named = git.run(list.into_iter().chain(patterns.iter().map(String::as_str)))?;
    let ignored = git.run(list.into_iter().chain(["--exclude-standard"]))?;
    let ignored: HashSet<_> = fields(&ignored).collect();
    // A plain copy of these would lead to the checkout, and take the place of the prepared ones.
    let is_dependency = |path: &Path| {
        let mut directories = path.ancestors().filter(|part| part.file_name().is_some());
        is_prepared
            && directories.any(|part| {
                part.ends_with("node_modules") || checkout.join(part).join("pyvenv.cfg").exists()
            })
    };
    let named =
        fields(&named).filter(|path| ignored.contains(path) && !is_dependency(path.as_ref()));
    Ok(named.map(Into::into).collect())
}

/// The ignored files of a checkout that its `.worktreeinclude` names.
pub fn included_files(checkout: &Path) -> io::Result<Vec<PathBuf>> {
    let named = named(&Git::at(checkout), checkout, true).map_err(io::Error::other)?;
    Ok(named.into_iter().map(Into::into).collect())
}

/// Returns the copied paths.
pub(super) fn copy(
    git: &Git,
    checkout: &Path,
    tree: &Path,
    is_prepared: bool,
) -> Result<Vec<OsString>> {
    let mut copied = Vec::new();
    for path in &named(git, checkout, is_prepared)? {
        let failed = |error| {
            WorktreeError::Failed(format!("cannot copy {} for {FILE}: {error}", path.display()))
        };
        if copy_file(&checkout.join(path), tree, path.as_ref()).map_err(failed)? {
            copied.push(path.to_owned());
        }
    }
    Ok(copied)
}

/// Returns false if the base commit has something at that path, or the source is no file.
fn copy_file(from: &Path, tree: &Path, path: &Path) -> io::Result<bool> {
    let to = tree.join(path);
    let is_in_the_way =
        |parent: &Path| tree.join(parent).symlink_metadata().is_ok_and(|found| !found.is_dir());
    if path.ancestors().any(is_in_the_way) || to.exists() {
        return Ok(false);
    }
    let Some(target) = found(from.metadata())? else { return Ok(false) };
    fs::create_dir_all(to.parent().unwrap_or(tree))?;
    if target.is_file() {
        // Through a link, the task would change the user's own file.
        fs::copy(from, &to)?;
        // A build must look older than the tree's sources, or `make` would keep it.
        fs::File::open(to)?.set_modified(target.modified()?)?;
    } else if target.is_dir() && from.is_symlink() {
        symlink(fs::canonicalize(from)?, to)?;
    } else {
        return Ok(false);
    }
    Ok(true)
}
