//! Puts the files of a tree into an index.

use std::collections::HashSet;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use super::Result;
use super::git::{Git, fields};
use super::tree::Record;

/// Far below the kernel's limit for a command line.
const MAX_ARGUMENT_BYTES: usize = 100_000;

/// Stages all files but included ones and nested repositories. Returns the mount points of sandboxes, which it leaves out too.
///
/// `git add` would run `git status` in each submodule, with a configuration that the task can write.
pub(super) fn stage(git: &Git, tree: &Path, record: &Record) -> Result<Vec<OsString>> {
    let included: HashSet<&OsStr> = record.included.iter().map(AsRef::as_ref).collect();
    let changed = git.run(["ls-files", "-z", "--modified", "--deleted"])?;
    let untracked = git.run(["ls-files", "-z", "--others", "--exclude-standard"])?;
    let (mount_points, untracked): (Vec<_>, Vec<_>) = fields(&untracked)
        .filter(|path| !path.as_bytes().ends_with(b"/"))
        .partition(|path| !included.contains(path) && is_mount_point(&tree.join(path)));
    let mut changed: Vec<&OsStr> = fields(&changed).collect();
    changed.dedup();
    // git refuses to update a path whose directory has become a link, or a file that has become a directory.
    let (gone, changed): (Vec<_>, Vec<_>) =
        changed.into_iter().partition(|path| is_gone(tree, path.as_ref()));
    update_index(git, "--force-remove", gone.into_iter().chain(included.iter().copied()))?;
    let added = changed.into_iter().chain(untracked).filter(|path| !included.contains(path));
    update_index(git, "--add", added)?;
    Ok(mount_points.into_iter().map(OsStr::to_owned).collect())
}

fn update_index<'a>(git: &Git, action: &str, paths: impl Iterator<Item = &'a OsStr>) -> Result<()> {
    let mut paths = paths.peekable();
    while paths.peek().is_some() {
        let mut args =
            ["update-index", action, "--remove", "--replace", "--"].map(OsStr::new).to_vec();
        let mut bytes = 0;
        while let Some(path) = paths.next_if(|_| bytes < MAX_ARGUMENT_BYTES) {
            bytes += path.len() + size_of::<usize>();
            args.push(path);
        }
        git.run(args)?;
    }
    Ok(())
}

fn is_gone(tree: &Path, path: &Path) -> bool {
    let is_directory =
        |path: &Path| tree.join(path).symlink_metadata().is_ok_and(|found| found.is_dir());
    let is_submodule = || tree.join(path).join(".git").exists();
    !path.ancestors().skip(1).all(is_directory) || is_directory(path) && !is_submodule()
}

/// bubblewrap creates an empty read-only file for each path that it hides. An agent that is killed cannot remove them.
fn is_mount_point(path: &Path) -> bool {
    path.symlink_metadata()
        .is_ok_and(|found| found.is_file() && found.len() == 0 && found.mode() & 0o333 == 0)
}
