//! Puts the files of a tree into an index.

use std::collections::{BTreeSet, HashSet};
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

/// The tags that `git ls-files -v` gives to the files in the index.
const INDEXED: &[u8] = b"HhSsMm";

/// What [`stage`] has left out.
pub(super) struct Staged {
    pub mount_points: Vec<OsString>,
    pub links: Vec<OsString>,
    /// The changes against the base, in git's raw format.
    pub changes: Vec<u8>,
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
    let listed = distrust_index(git, tree)?;
    let with_tag = |tags: &'static [u8]| with_tags(&listed, tags);
    let untracked =
        Vec::from_iter(with_tag(b"?").flat_map(|path| [path.as_bytes(), b"\0"]).flatten().copied());
    let (mount_points, new): (Vec<_>, Vec<_>) = fields(&untracked)
        .filter(|path| !path.as_bytes().ends_with(b"/") && !is_foreign(path))
        .partition(|path| is_mount_point(&tree.join(path)));
    // A file with a conflict may equal its only version in the index.
    let changed = BTreeSet::from_iter(with_tag(b"CRM").filter(|path| !is_foreign(path)));
    // git refuses to update a path whose directory has become a link, or a file that has become a directory.
    let (gone, changed): (Vec<_>, Vec<_>) =
        changed.into_iter().partition(|path| is_gone(tree, path.as_ref()));
    let foreign = with_tag(INDEXED).filter(is_foreign);
    update_index(git, "--force-remove", gone.into_iter().chain(foreign))?;
    update_index(git, "--add", changed.into_iter().chain(new))?;
    let mount_points = mount_points.into_iter().map(OsStr::to_owned).collect();
    let (links, changes) = links::unstage(git, tree, record)?;
    Ok(Staged { mount_points, links, changes, untracked })
}

/// Rebuilds a lost index, and clears the flags with which git would overlook an edit. Returns the output of `ls-files -v` for the
/// indexed, the changed and the new files.
fn distrust_index(git: &Git, tree: &Path) -> Result<Vec<u8>> {
    let which = ["--cached", "--modified", "--deleted", "--others", "--exclude-standard"];
    let list = || git.run(["ls-files", "-z", "-v"].into_iter().chain(which));
    let mut listed = list().unwrap_or_default();
    if with_tags(&listed, INDEXED).next().is_none() {
        if git.resolve("HEAD")?.is_some() {
            git.run(["read-tree", "HEAD"])?;
        }
        listed = list()?;
    }
    let flagged = |tags: &'static [u8]| with_tags(&listed, tags);
    if flagged(b"hsS").next().is_none() {
        return Ok(listed);
    }
    update_index(git, "--no-assume-unchanged", flagged(b"hs"))?;
    if flagged(b"Ss").next().is_some() {
        let is_sparse =
            git.text(["config", "--type=bool", "--default=false", "core.sparseCheckout"])?
                == "true";
        let is_wanted = |path: &&OsStr| !is_sparse || tree.join(path).symlink_metadata().is_ok();
        update_index(git, "--no-skip-worktree", flagged(b"Ss").filter(is_wanted))?;
    }
    list()
}

fn with_tags<'a>(listed: &'a [u8], tags: &'a [u8]) -> impl Iterator<Item = &'a OsStr> {
    fields(listed).filter_map(|entry| match entry.as_bytes() {
        [tag, b' ', path @ ..] if tags.contains(tag) => Some(OsStr::from_bytes(path)),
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
