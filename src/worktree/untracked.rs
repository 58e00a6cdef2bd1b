//! Finds the work in a tree that no commit has: ignored files, and changes in submodules.
//!
//! The files are compared with their fingerprints from before the task. So what the setup command and `.worktreeinclude` have put
//! there does not count, and no git runs with a submodule's filters.

use std::collections::HashSet;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use super::Result;
use super::git::{Git, fields, submodules};
use super::tree::{BASELINE, Tree};
use crate::process::disk::{self, found};
use crate::process::fnv::fnv;

/// Directories and files that tools create again when they are missing.
const CACHES: [&str; 24] = [
    ".DS_Store",
    ".coverage",
    ".dart_tool",
    ".eslintcache",
    ".gradle",
    ".hypothesis",
    ".mypy_cache",
    ".next",
    ".nox",
    ".nuxt",
    ".parcel-cache",
    ".pytest_cache",
    ".ruff_cache",
    ".stack-work",
    ".svelte-kit",
    ".tox",
    ".turbo",
    ".venv",
    ".zig-cache",
    "__pycache__",
    "_build",
    "dist-newstyle",
    "node_modules",
    "target",
];
const CACHE_EXTENSIONS: [&str; 5] = ["class", "egg-info", "o", "pyc", "tsbuildinfo"];
/// A directory with one of these files is a cache too.
const CACHE_MARKERS: [&str; 3] = ["CACHEDIR.TAG", "CMakeCache.txt", "pyvenv.cfg"];
const MAX_NAMED: usize = 3;

type Fingerprint = [u8; 16];

/// Something that deleting the tree would lose.
struct Entry {
    /// The submodule, or the outermost untracked directory or file, that it belongs to.
    root: PathBuf,
    is_submodule: bool,
    fingerprint: Fingerprint,
}

impl Tree {
    pub(super) fn save_baseline(&self, git: &Git) -> Result<()> {
        let fingerprints: Vec<u8> =
            self.entries(git)?.iter().flat_map(|entry| entry.fingerprint).collect();
        Ok(disk::write(&self.path.with_extension(BASELINE), &fingerprints).map(drop)?)
    }

    /// Describes the work that is on no branch. Call it after the commit.
    pub(super) fn unsaved_work(&self) -> Result<Option<String>> {
        if self.path.join(".git").symlink_metadata().is_ok_and(|found| found.is_dir()) {
            return Ok(Some("the task created its own repository in it".into()));
        }
        let baseline = found(fs::read(self.path.with_extension(BASELINE)))?.unwrap_or_default();
        let baseline: HashSet<&[u8]> = baseline.chunks(size_of::<Fingerprint>()).collect();
        let mut new = self.entries(&self.git()?)?;
        new.retain(|entry| !baseline.contains(&entry.fingerprint[..]));
        new.dedup_by(|one, other| one.root == other.root);
        let reasons = [(true, "work in the submodule"), (false, "files that are not committed:")]
            .map(|(is_submodule, what)| {
                let roots = new.iter().filter(|entry| entry.is_submodule == is_submodule);
                let mut names = roots.map(|entry| entry.root.display().to_string());
                let named = names.by_ref().take(MAX_NAMED).collect::<Vec<_>>().join(", ");
                (!named.is_empty()).then(|| match names.count() {
                    0 => format!("{what} {named}"),
                    more => format!("{what} {named} and {more} more"),
                })
            });
        Ok(reasons.into_iter().flatten().reduce(|one, other| format!("{one}; {other}")))
    }

    fn entries(&self, git: &Git) -> Result<Vec<Entry>> {
        let untracked = git.run(["ls-files", "-z", "--others", "--directory"])?;
        let untracked = fields(&untracked).map(|path| (PathBuf::from(path), false));
        let mut entries = Vec::new();
        for (root, is_submodule) in
            untracked.chain(submodules(git)?.into_iter().map(|(path, _)| (path, true)))
        {
            let start: PathBuf = self.path.join(&root).components().collect();
            let tracked = if is_submodule { self.tracked_in(&start) } else { HashSet::new() };
            let mut paths = vec![start];
            while let Some(path) = paths.pop() {
                let Some(metadata) = found(path.symlink_metadata())? else { continue };
                let contents = if is_cache(&path) && !tracked.contains(&path) {
                    continue;
                } else if path.ends_with(".git") {
                    self.references(&path)
                } else if metadata.is_dir() {
                    for entry in fs::read_dir(&path)? {
                        paths.push(entry?.path());
                    }
                    continue;
                } else if metadata.is_file() || metadata.is_symlink() {
                    format!("{} {} {}", metadata.len(), metadata.mtime(), metadata.mtime_nsec())
                        .into_bytes()
                } else {
                    continue;
                };
                let fingerprint =
                    fnv(&[path.as_os_str().as_bytes(), b"\0", &contents].concat()).to_le_bytes();
                entries.push(Entry { root: root.clone(), is_submodule, fingerprint });
            }
        }
        Ok(entries)
    }

    /// The commits of a nested repository. Reading it changes its files, so those say nothing.
    fn references(&self, git_dir: &Path) -> Vec<u8> {
        // A pattern, since there may be no stash.
        let list = ["rev-parse", "HEAD", "--branches", "--tags", "--glob=refs/stas[h]"];
        self.nested_git(git_dir).run(list).unwrap_or_default()
    }

    /// The files of a submodule and their directories. Its sources may have the name of a cache.
    fn tracked_in(&self, submodule: &Path) -> HashSet<PathBuf> {
        let listed =
            self.nested_git(&submodule.join(".git")).run(["ls-files", "-z"]).unwrap_or_default();
        let paths = fields(&listed).flat_map(|file| Path::new(file).ancestors());
        paths.map(|path| submodule.join(path)).chain([submodule.into()]).collect()
    }

    fn nested_git(&self, git_dir: &Path) -> Git {
        let git = self.record.git_at(git_dir.parent().unwrap_or(git_dir));
        git.variable("GIT_DIR", git_dir).variable("GIT_NO_LAZY_FETCH", "1")
    }
}

fn is_cache(path: &Path) -> bool {
    path.file_name().is_some_and(|name| CACHES.iter().any(|cache| name == *cache))
        || path.extension().is_some_and(|end| CACHE_EXTENSIONS.iter().any(|cache| end == *cache))
        || path.is_dir() && CACHE_MARKERS.iter().any(|marker| path.join(marker).is_file())
}
