//! Puts the files of a tree into an index.

use std::collections::HashSet;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use super::git::{Git, fields};
use super::tree::Record;
use super::{Result, links};
use crate::process::disk::found;
use crate::process::temp_file::OwnedFile;

/// Far below the kernel's limit for a command line.
const MAX_ARGUMENT_BYTES: usize = 100_000;

/// What [`stage`] has left out.
pub(super) struct Staged {
    pub mount_points: Vec<OsString>,
    pub links: Vec<OsString>,
    /// git's list of the files that were new.
    untracked: Vec<u8>,
}

/// The files of a tree as a commit would have them now. The task keeps its own index.
pub(super) struct Snapshot {
    /// Has an index with those files.
    pub git: Git,
    /// The id of their tree object.
    pub files: String,
    /// git's list of the files that were new.
    pub untracked: Vec<u8>,
    _index: OwnedFile,
}

impl Snapshot {
    pub fn take(tree: &Path, record: &Record) -> Result<Snapshot> {
        let original = record.git_dir(tree).join("index");
        let index = OwnedFile::create(&found(fs::read(&original))?.unwrap_or_default())?;
        if let Some(metadata) = found(original.metadata())? {
            // git compares the contents of files that are as new as the index.
            fs::File::open(index.path())?.set_modified(metadata.modified()?)?;
        }
        let git = record.tree_git(tree)?.variable("GIT_INDEX_FILE", index.path());
        let Staged { untracked, .. } = stage(&git, tree, record)?;
        Ok(Snapshot { files: git.text(["write-tree"])?, git, untracked, _index: index })
    }
}

/// Stages all files but those from the checkout, links into it, nested repositories and the mount points of sandboxes.
///
/// `git add` would run `git status` in each submodule, with a configuration that the task can write.
pub(super) fn stage(git: &Git, tree: &Path, record: &Record) -> Result<Staged> {
    let included: HashSet<&OsStr> = record.included.iter().map(AsRef::as_ref).collect();
    let is_foreign = |path: &&OsStr| included.contains(path) || record.is_provided(path.as_ref());
    let indexed = distrust_index(git, tree)?;
    let changed = git.run(["ls-files", "-z", "--modified", "--deleted"])?;
    let untracked = git.run(["ls-files", "-z", "--others", "--exclude-standard"])?;
    let (mount_points, new): (Vec<_>, Vec<_>) = fields(&untracked)
        .filter(|path| !path.as_bytes().ends_with(b"/") && !is_foreign(path))
        .partition(|path| is_mount_point(&tree.join(path)));
    // A file with a conflict may equal its only version in the index.
    let unmerged = tagged(&indexed).filter(|(tag, _)| *tag == b'M').map(|(_, path)| path);
    let mut changed: Vec<&OsStr> =
        fields(&changed).chain(unmerged).filter(|path| !is_foreign(path)).collect();
    changed.dedup();
    // git refuses to update a path whose directory has become a link, or a file that has become a directory.
    let (gone, changed): (Vec<_>, Vec<_>) =
        changed.into_iter().partition(|path| is_gone(tree, path.as_ref()));
    let foreign = tagged(&indexed).map(|(_, path)| path).filter(is_foreign);
    update_index(git, "--force-remove", gone.into_iter().chain(foreign))?;
    update_index(git, "--add", changed.into_iter().chain(new))?;
    let mount_points = mount_points.into_iter().map(OsStr::to_owned).collect();
    Ok(Staged { mount_points, links: links::unstage(git, tree, record)?, untracked })
}

/// Rebuilds a lost index, and clears the flags with which git would overlook an edit. Returns the output of `ls-files -v`.
fn distrust_index(git: &Git, tree: &Path) -> Result<Vec<u8>> {
    let list = || git.run(["ls-files", "-z", "-v"]);
    let mut listed = list().unwrap_or_default();
    if listed.is_empty() && git.resolve("HEAD")?.is_some() {
        git.run(["read-tree", "HEAD"])?;
        listed = list()?;
    }
    let flagged = |tags: &'static [u8]| {
        tagged(&listed).filter(|(tag, _)| tags.contains(tag)).map(|(_, path)| path)
    };
    update_index(git, "--no-assume-unchanged", flagged(b"hs"))?;
    if flagged(b"Ss").next().is_some() {
        let is_sparse =
            git.text(["config", "--type=bool", "--default=false", "core.sparseCheckout"])?
                == "true";
        let is_wanted = |path: &&OsStr| !is_sparse || tree.join(path).symlink_metadata().is_ok();
        update_index(git, "--no-skip-worktree", flagged(b"Ss").filter(is_wanted))?;
    }
    Ok(listed)
}

fn tagged(listed: &[u8]) -> impl Iterator<Item = (u8, &OsStr)> {
    fields(listed).filter_map(|entry| match entry.as_bytes() {
        [tag, b' ', path @ ..] => Some((*tag, OsStr::from_bytes(path))),
        _ => None,
    })
}

pub(super) fn update_index<'a>(
    git: &Git,
    action: &str,
    paths: impl Iterator<Item = &'a OsStr>,
) -> Result<()> {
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
pub(super) fn is_mount_point(path: &Path) -> bool {
    path.symlink_metadata()
        .is_ok_and(|found| found.is_file() && found.len() == 0 && found.mode() & 0o333 == 0)
}
