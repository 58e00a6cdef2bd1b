//! Reads the commit of a checkout and its uncommitted changes.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use sha2::{Digest, Sha256};

use super::TIMEOUT;
use super::patches::{MAX_PATCH_BYTES, Patches};
use crate::domain::json;
use crate::domain::results::{Code, Edit};
use crate::process::disk::found;
use crate::worktree::git::{Git, fields};
use crate::worktree::{Result, WorktreeError};

/// Further edited files share one entry, which keeps the stored facts small.
const MAX_EDITS: usize = 500;
const OTHER_FILES: &str = "(other files)";
/// If all changes do not fit into a patch, those of larger files are left out.
const LARGE_FILE_BYTES: u64 = 256 << 10;

/// Whether git may run the filters of a repository, such as that of git-lfs. They are programs that its owner chooses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Filters {
    Run,
    Skip,
}

/// What `git status` has said about a checkout.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Scan {
    root: PathBuf,
    filters: Filters,
    commit: String,
    changed: Vec<Changed>,
}

/// A tracked file that may differ from the commit.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Changed {
    path: PathBuf,
    /// The id of its contents in the commit.
    old: String,
    now: Entry,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Entry {
    Missing,
    /// Includes the modification time, so that two equal scans have equal contents.
    File {
        bytes: u64,
        changed_at: (i64, i64),
    },
    Link(PathBuf),
    Submodule(Box<Scan>),
}

impl Scan {
    /// Scans the checkout at `root`. Returns nothing if it has no commit yet.
    pub fn of(root: &Path, filters: Filters) -> Result<Option<Scan>> {
        // A submodule has filters of its own.
        let submodules = match filters {
            Filters::Run => "--ignore-submodules=untracked",
            Filters::Skip => "--ignore-submodules=dirty",
        };
        let status = ["status", "--porcelain=v2", "-z", "--branch", "--no-ahead-behind"];
        let status = status.into_iter().chain(["--untracked-files=no", "--no-renames", submodules]);
        let output = git_at(root, filters)?.run(status)?;
        let mut commit = None;
        let mut changed = Vec::new();
        for line in fields(&output).map(OsStr::as_bytes) {
            if let Some(id) = line.strip_prefix(b"# branch.oid ") {
                commit = (id != b"(initial)").then(|| String::from_utf8_lossy(id).into_owned());
            } else if let Some((old, path)) = status_entry(line) {
                changed.push(Changed {
                    now: Entry::at(&root.join(path), filters)?,
                    path: path.into(),
                    old,
                });
            }
        }
        Ok(commit.map(|commit| Scan { root: root.into(), filters, commit, changed }))
    }

    /// The same commit without the changes, as a worktree gets it.
    pub fn without_changes(self) -> Scan {
        Scan { changed: Vec::new(), ..self }
    }

    /// Reads the changed files.
    pub fn code(&self) -> Result<Code> {
        let git = git_at(&self.root, self.filters)?;
        let files = self.changed.iter().filter(|it| matches!(it.now, Entry::File { .. }));
        let mut ids = Vec::new();
        for paths in Vec::from_iter(files.map(|it| it.path.as_os_str())).chunks(MAX_EDITS) {
            let command = ["hash-object", "--"].map(OsStr::new);
            ids.extend(git.text(command.iter().chain(paths))?.lines().map(str::to_owned));
        }
        let mut ids = ids.into_iter();
        let mut edits = Vec::new();
        for Changed { path, old, now } in &self.changed {
            let new = match now {
                Entry::Missing => String::new(),
                Entry::File { .. } => ids
                    .next()
                    .ok_or_else(|| WorktreeError::Failed("git has not hashed a file".into()))?,
                Entry::Link(target) => digest(target.as_os_str().as_bytes()),
                Entry::Submodule(scan) => scan.code()?.id(),
            };
            edits.push((path.to_string_lossy().into_owned(), Edit { old: old.clone(), new }));
        }
        let changes = (!edits.is_empty()).then(|| digest(json::dumps(&edits).as_bytes()));
        if edits.len() > MAX_EDITS {
            let new = digest(json::dumps(&edits.split_off(MAX_EDITS)).as_bytes());
            edits.push((OTHER_FILES.into(), Edit { old: String::new(), new }));
        }
        Ok(Code {
            repository: self.root.to_string_lossy().into_owned(),
            commit: self.commit.clone(),
            changes,
            edits: edits.into_iter().collect(),
            ..Code::default()
        })
    }

    /// Saves the patch of `code`, which this scan has read. Returns the files that the patch lacks.
    pub fn save(&self, code: &Code, patches: &Patches, now: SystemTime) -> Result<Vec<String>> {
        let is_plain = |it: &Changed| !matches!(it.now, Entry::Submodule(_));
        let is_small = |it: &Changed| {
            is_plain(it) && !matches!(it.now, Entry::File { bytes, .. } if bytes > LARGE_FILE_BYTES)
        };
        for is_wanted in [&is_plain as &dyn Fn(&Changed) -> bool, &is_small] {
            let (saved, unsaved): (Vec<_>, Vec<_>) =
                self.changed.iter().partition(|it| is_wanted(it));
            if saved.is_empty() || unsaved.len() > MAX_EDITS {
                break;
            }
            let patch = self.patch_without(&unsaved)?;
            if patch.len() <= MAX_PATCH_BYTES {
                patches.write(code, &patch, now)?;
                return Ok(unsaved.iter().map(|it| it.path.to_string_lossy().into()).collect());
            }
        }
        Ok(code.edits.keys().cloned().collect())
    }

    /// Plumbing, since the user's settings could make the output of `git diff` unfit to apply.
    fn patch_without(&self, unsaved: &[&Changed]) -> Result<Vec<u8>> {
        let diff =
            ["diff-index", "--patch", "--binary", "--ignore-submodules", &self.commit, "--", "."];
        let excluded = unsaved
            .iter()
            .map(|it| [OsStr::new(":(exclude,literal)"), it.path.as_os_str()].join(OsStr::new("")));
        let args = diff.into_iter().map(Into::into).chain(excluded);
        git_at(&self.root, self.filters)?.beginning(args, MAX_PATCH_BYTES)
    }
}

impl Entry {
    fn at(path: &Path, filters: Filters) -> Result<Entry> {
        let metadata = match found(path.symlink_metadata()) {
            Err(error) if error.kind() == std::io::ErrorKind::NotADirectory => None,
            metadata => metadata?,
        };
        Ok(match metadata {
            Some(link) if link.is_symlink() => Entry::Link(path.read_link()?),
            Some(file) if file.is_file() => {
                Entry::File { bytes: file.len(), changed_at: (file.ctime(), file.ctime_nsec()) }
            }
            Some(_) if path.join(".git").exists() => Scan::of(path, filters)?
                .map_or(Entry::Missing, |scan| Entry::Submodule(scan.into())),
            _ => Entry::Missing,
        })
    }
}

fn git_at(root: &Path, filters: Filters) -> Result<Git> {
    // Its threads would take the cores of running tasks, and cost more than they save.
    let git = Git::at(root).timeout(TIMEOUT).setting("core.preloadIndex", "false");
    match filters {
        Filters::Run => Ok(git),
        Filters::Skip => git.trusting(&[]),
    }
}

/// Reads a line of `git status --porcelain=v2`. Returns the id of the committed contents, and the path.
fn status_entry(line: &[u8]) -> Option<(String, &Path)> {
    // 1 XY sub mH mI mW hH hI path
    // u XY sub m1 m2 m3 mW h1 h2 h3 path, where h2 is ours
    let (old_at, path_at) = match line.first()? {
        b'1' => (6, 8),
        b'u' => (8, 10),
        _ => return None,
    };
    let parts = Vec::from_iter(line.splitn(path_at + 1, |byte| *byte == b' '));
    Some((object_id(parts.get(old_at)?), OsStr::from_bytes(parts.get(path_at)?).as_ref()))
}

/// git prints zeros for a missing file.
pub(super) fn object_id(id: &[u8]) -> String {
    if id.iter().all(|digit| *digit == b'0') {
        String::new()
    } else {
        String::from_utf8_lossy(id).into()
    }
}

fn digest(bytes: &[u8]) -> String {
    Sha256::digest(bytes).iter().take(8).map(|byte| format!("{byte:02x}")).collect()
}
