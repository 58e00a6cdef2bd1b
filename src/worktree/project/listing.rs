//! The files of a checkout or a tree, as git sees them.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::ops::Bound;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use std::time::{Duration, Instant};

use super::files;
use crate::worktree::Result;
use crate::worktree::git::{Git, fields};

/// All paths are relative to `root`.
#[derive(Debug, Default)]
pub(super) struct Listing {
    pub root: PathBuf,
    pub tracked: BTreeSet<PathBuf>,
    /// The tracked symbolic links.
    pub links: Vec<PathBuf>,
    pub submodules: Vec<PathBuf>,
    /// The outermost files and directories that are not tracked.
    pub untracked: BTreeSet<PathBuf>,
    /// Those of them in which everything is ignored.
    pub ignored: BTreeSet<PathBuf>,
    pub(super) listed_at: Option<Instant>,
}

impl Listing {
    pub fn of(git: &Git, root: &Path) -> Result<Listing> {
        let mut listing = Listing { root: root.into(), ..Listing::default() };
        listing.add(git, "".as_ref())?;
        Ok(listing)
    }

    pub fn with_submodules(git: &dyn Fn(&Path) -> Git, root: &Path) -> Result<Listing> {
        let mut listing = Listing { root: root.into(), ..Listing::default() };
        listing.listed_at = Some(Instant::now());
        let mut repositories = vec![PathBuf::new()];
        while let Some(prefix) = repositories.pop() {
            let submodules = listing.add(&git(&root.join(&prefix)), &prefix)?.into_iter();
            repositories.extend(submodules.filter(|path| root.join(path).join(".git").exists()));
        }
        Ok(listing)
    }

    /// Adds the repository at `prefix`, and returns its submodules.
    fn add(&mut self, git: &Git, prefix: &Path) -> Result<Vec<PathBuf>> {
        let path =
            |bytes: &[u8]| -> PathBuf { prefix.join(OsStr::from_bytes(bytes)).iter().collect() };
        let list = ["ls-files", "-z", "--others", "--directory"];
        let mut untracked = Vec::new();
        let mut submodules = Vec::new();
        for entry in fields(&git.run(list.into_iter().chain(["--stage", "-t"]))?) {
            let entry = entry.as_bytes();
            if let Some(bytes) = entry.strip_prefix(b"? ") {
                untracked.push(path(bytes));
            } else if let Some(tracked) = entry.splitn(2, |byte| *byte == b'\t').nth(1).map(path) {
                match entry.get(2..8) {
                    Some(b"160000") => submodules.push(tracked.clone()),
                    Some(b"120000") => self.links.push(tracked.clone()),
                    _ => {}
                }
                self.tracked.insert(tracked);
            }
        }
        if !untracked.is_empty() {
            let new =
                git.run(list.into_iter().chain(["--exclude-standard", "--no-empty-directory"]))?;
            let new: BTreeSet<PathBuf> = fields(&new).map(|entry| path(entry.as_bytes())).collect();
            self.ignored.extend(untracked.iter().filter(|it| !new.contains(*it)).cloned());
            self.untracked.extend(untracked);
        }
        self.submodules.extend_from_slice(&submodules);
        Ok(submodules)
    }

    /// Whether it can stand in for a new listing. Quick checks follow each other within this time.
    pub fn is_recent(&self) -> bool {
        self.listed_at.is_some_and(|at| at.elapsed() < Duration::from_secs(10))
    }

    pub fn is_ignored(&self, path: &Path) -> bool {
        path.ancestors().any(|outer| self.ignored.contains(outer))
    }

    pub fn is_untracked(&self, path: &Path) -> bool {
        path.ancestors().any(|outer| self.untracked.contains(outer))
    }

    /// Whether a path is outside the submodules. Their manifests are those of other projects, which nobody installs here.
    pub fn is_own(&self, path: &Path) -> bool {
        !self.submodules.iter().any(|submodule| path.starts_with(submodule))
    }

    /// The manifests with this name that say what this project needs.
    pub fn own<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a PathBuf> {
        self.named(name).filter(|path| self.is_own(path))
    }

    /// The tracked files with this name.
    pub fn named<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a PathBuf> {
        self.tracked.iter().filter(move |path| files::name(path) == name)
    }
}

/// The paths that begin with `directory`.
pub(super) fn below<'a>(
    paths: &'a BTreeSet<PathBuf>,
    directory: &'a Path,
) -> impl Iterator<Item = &'a PathBuf> {
    let from = paths.range::<Path, _>((Bound::Included(directory), Bound::Unbounded));
    from.take_while(move |path| path.starts_with(directory))
}

/// A tree after an agent's work, and the time at which that began.
pub(super) struct Work {
    pub tree: Listing,
    pub since: SystemTime,
}

impl Work {
    pub fn is_new(&self, path: &Path) -> bool {
        files::modified(&self.tree.root.join(path)) > Some(self.since)
    }

    pub fn sources(&self, extensions: &[&str]) -> impl Iterator<Item = &PathBuf> {
        self.tree.tracked.iter().filter(|file| files::has_extension(file, extensions))
    }
}
