//! Finds the work in a tree that no commit has: ignored files, and changes in submodules.
//!
//! The files are compared with their fingerprints from before the task. So what the preparation and the check have put
//! there does not count, and no git runs with a submodule's filters.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::ffi::{OsStr, OsString};
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use super::disposable::{REPORTS, head, is_build_output, is_disposable, is_generated};
use super::git::{Git, fields};
use super::tree::{BASELINE, Tree};
use super::{Result, listed};
use crate::domain::fnv::fnv;
use crate::process::disk::{self, found};

/// How much of a file shows whether it was rewritten or appended to.
const HEAD_BYTES: u64 = 4096;
const COMPARED_BYTES: u64 = 16 << 20;

type Fingerprint = [u8; 16];

/// Something that deleting the tree would lose.
struct Entry {
    /// The submodule, or the outermost untracked directory or file, that it belongs to.
    root: PathBuf,
    is_submodule: bool,
    path: PathBuf,
    bytes: u64,
    fingerprint: Fingerprint,
}

/// The task's own ignored files, each with a hash of its beginning.
pub(super) struct Unsaved(HashMap<PathBuf, (Entry, u128)>);

/// The outermost files and directories that an index lacks, and its submodules.
pub(super) struct Untracked(Vec<(PathBuf, bool)>);

impl Untracked {
    pub(super) fn list(git: &Git) -> Result<Untracked> {
        let listed = git.run(["ls-files", "-z", "--others", "--directory", "--stage", "-t"])?;
        let root = |entry: &OsStr| match entry.as_bytes() {
            [b'?', b' ', path @ ..] => Some((OsStr::from_bytes(path).into(), false)),
            [_, b' ', rest @ ..] if rest.starts_with(b"160000 ") => Some((
                OsStr::from_bytes(rest.splitn(2, |byte| *byte == b'\t').nth(1)?).into(),
                true,
            )),
            _ => None,
        };
        Ok(Untracked(fields(&listed).filter_map(root).collect()))
    }
}

impl Unsaved {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The regular files outside submodules.
    pub(super) fn files(&self) -> impl Iterator<Item = &Path> {
        let entries = self.0.values().map(|(entry, _)| entry).filter(|entry| !entry.is_submodule);
        entries.map(|entry| &*entry.path).filter(|path| path.is_file() && !path.is_symlink())
    }
}

impl Tree {
    pub(super) fn save_baseline(&self, git: &Git) -> Result<()> {
        let fingerprints: Vec<u8> = self
            .entries(&Untracked::list(git)?)?
            .iter()
            .flat_map(|entry| entry.fingerprint)
            .collect();
        Ok(disk::write(&self.path.with_extension(BASELINE), &fingerprints).map(drop)?)
    }

    fn baseline(&self) -> Result<HashSet<Fingerprint>> {
        let bytes = found(fs::read(self.path.with_extension(BASELINE)))?.unwrap_or_default();
        Ok(bytes.as_chunks().0.iter().copied().collect())
    }

    fn new_entries(&self, git: &Git) -> Result<Vec<Entry>> {
        self.new_among(&Untracked::list(git)?)
    }

    fn new_among(&self, untracked: &Untracked) -> Result<Vec<Entry>> {
        let (baseline, mut entries) = (self.baseline()?, self.entries(untracked)?);
        entries.retain(|entry| !baseline.contains(&entry.fingerprint));
        Ok(entries)
    }

    pub(super) fn unsaved(&self, git: &Git) -> Result<Unsaved> {
        self.unsaved_among(&Untracked::list(git)?)
    }

    /// Whether there is a directory that no preparation has put there, and that a check could depend on, such as a build.
    pub(super) fn has_leftovers(&self, untracked: &Untracked) -> bool {
        let is_prepared = |path: &Path| {
            self.record.is_provided(path)
                || self.record.included.iter().any(|it| Path::new(it).starts_with(path))
        };
        let roots =
            untracked.0.iter().filter(|(_, is_submodule)| !is_submodule).map(|(root, _)| root);
        roots.into_iter().any(|root| self.path.join(root).is_dir() && !is_prepared(root))
    }

    pub(super) fn unsaved_among(&self, untracked: &Untracked) -> Result<Unsaved> {
        let with_head = |entry: Entry| {
            let hash = fnv(&head(&entry.path, HEAD_BYTES));
            (entry.path.clone(), (entry, hash))
        };
        Ok(Unsaved(self.new_among(untracked)?.into_iter().map(with_head).collect()))
    }

    /// Adds the files that a check has created to the baseline. An agent runs the tests too, so reports and builds that the
    /// check has written anew count as well.
    pub(super) fn ignore_output(&self, git: &Git, before: &Unsaved, is_agent: bool) -> Result<()> {
        // The check may have moved or packed the results.
        if before.0.keys().any(|path| path.symlink_metadata().is_err()) {
            return Ok(());
        }
        let is_output = |now: &Entry| {
            before.0.get(&now.path).is_none_or(|(old, hash)| {
                let is_appended = || {
                    now.bytes > old.bytes
                        && fnv(&head(&now.path, old.bytes.min(HEAD_BYTES))) == *hash
                };
                is_agent
                    && is_generated(now.path.strip_prefix(&self.path).unwrap_or(&now.path))
                    && !now.is_submodule
                    && now.fingerprint != old.fingerprint
                    && !is_appended()
            })
        };
        let output =
            self.new_entries(git)?.into_iter().filter(is_output).map(|entry| entry.fingerprint);
        let all: Vec<u8> = self.baseline()?.into_iter().chain(output).flatten().collect();
        Ok(disk::write(&self.path.with_extension(BASELINE), &all).map(drop)?)
    }

    /// Records the links that a commit leaves out, with a warning for those that the setup did not create.
    pub(super) fn note_links(&mut self, links: Vec<OsString>) -> Result<()> {
        let baseline = self.baseline()?;
        let is_new = |link: &&OsString| {
            let path = self.path.join(link);
            path.symlink_metadata()
                .is_ok_and(|found| !baseline.contains(&fingerprint(&path, &stamp(&found))))
        };
        let names = listed(links.iter().filter(is_new).map(|link| link.display()));
        let warning = names.map(|names| {
            format!("the link {names} was not committed, since a merge could replace your files")
        });
        let warning = warning.filter(|warning| !self.record.warnings.contains(warning));
        self.record.warnings.extend(warning);
        self.record.links = links;
        Ok(())
    }

    fn is_in_build(&self, path: &Path) -> bool {
        self.record.built.iter().any(|build| path.starts_with(build))
    }

    /// Whether an uncommitted file is safe to delete: an excluded link, or reproducible build or test output. `sources` has
    /// the [`stem`] of each tracked file.
    fn is_worthless(&self, path: &Path, sources: &HashSet<&str>) -> bool {
        let original = Path::new(&self.record.repository).join(path);
        let is_same = || {
            let [old, new] =
                [&original, &self.path.join(path)].map(|file| head(file, COMPARED_BYTES));
            original.is_file() && old == new && (new.len() as u64) < COMPARED_BYTES
        };
        // If no source changed, a modified build file was probably edited by hand.
        let is_rebuilt = self.record.head != self.record.base
            && (is_build_output(path) || path.ends_with("index.html"))
            && (sources.contains(stem(path)) || path.extension().is_some_and(|end| end == "so"));
        self.record.links.iter().any(|link| path == link)
            || self.is_in_build(path)
                && (is_rebuilt || REPORTS.iter().any(|name| path.ends_with(name)) || is_same())
    }

    /// Names the ignored files that a check has `read`, except its own output, builds and scratch databases.
    pub(super) fn ignored_inputs(&self, before: &Unsaved, read: &[PathBuf]) -> Option<String> {
        let is_unchanged = |file: &&PathBuf| {
            let now = file.metadata().ok().map(|found| fingerprint(file, &stamp(&found)));
            now == before.0.get(*file).map(|(entry, _)| entry.fingerprint)
        };
        let is_built = |path: &Path| {
            let is_in_checkout = || Path::new(&self.record.repository).join(path).exists();
            self.is_in_build(path) && (is_generated(path) || is_in_checkout())
                || path.iter().any(|name| name == "build" || name == "dist")
                || matches!(&head(&self.path.join(path), 4)[..], b"\x7fELF" | b"SQLi")
        };
        let paths =
            read.iter().filter(is_unchanged).filter_map(|file| file.strip_prefix(&self.path).ok());
        let inputs: BTreeSet<&Path> = paths.filter(|path| !is_built(path)).collect();
        listed(inputs.iter().map(|path| path.display()))
    }

    /// Names the repositories inside the tree that have work of the task. A commit leaves their files out. `visible` is git's
    /// list of the new files.
    pub(super) fn nested_work(&self, unsaved: &Unsaved, visible: &[u8]) -> Result<Option<String>> {
        let new = Vec::from_iter(unsaved.0.values().map(|(entry, _)| entry));
        let mut nested = BTreeSet::new();

        let submodules = new.iter().filter(|entry| entry.is_submodule).map(|entry| &entry.root);
        for root in BTreeSet::from_iter(submodules) {
            // Its ignored files may be what a build has left.
            let sources = self.sources_in(&self.path.join(root))?;
            let is_work =
                |entry: &Entry| sources.as_ref().is_none_or(|it| it.contains(&entry.path));
            if new.iter().any(|entry| entry.root == *root && is_work(entry)) {
                nested.insert(root.as_path());
            }
        }

        // git lists a repository as a directory, and all else as files.
        let repositories = fields(visible).filter(|path| path.as_bytes().ends_with(b"/"));
        let repositories = repositories.map(|path| Path::new(path).components().as_path());
        let is_changed =
            |root: &&Path| new.iter().any(|it| it.path.starts_with(self.path.join(root)));
        nested.extend(repositories.filter(is_changed));

        // An ignored clone may be a download, but a worktree is made for editing. Its `.git` is a file.
        let links = new.iter().filter(|entry| !entry.is_submodule && entry.path.ends_with(".git"));
        let worktrees = links.filter(|entry| is_worktree_link(&entry.path));
        nested.extend(worktrees.filter_map(|it| it.path.parent()?.strip_prefix(&self.path).ok()));

        Ok(listed(nested.iter().map(|root| root.display())))
    }

    /// Describes the work that is on no branch. Call it after the commit.
    pub(super) fn unsaved_work(&self) -> Result<Option<String>> {
        if self.path.join(".git").symlink_metadata().is_ok_and(|found| found.is_dir()) {
            return Ok(Some("the task created its own repository in it".into()));
        }
        let git = self.git()?;
        let mut new = self.new_entries(&git)?;
        let tracked = if new.is_empty() { Vec::new() } else { git.run(["ls-files", "-z"])? };
        let bundles = ["bundle", "chunk", "index", "main"];
        let sources = fields(&tracked).map(|file| stem(file.as_ref())).chain(bundles).collect();
        new.retain(|entry| {
            !entry.path.strip_prefix(&self.path).is_ok_and(|path| self.is_worthless(path, &sources))
        });
        new.retain(|entry| entry.is_submodule || !is_disposable(&entry.path));
        let repositories = new.iter().filter(|it| !it.is_submodule && it.path.ends_with(".git"));
        let repositories: Vec<PathBuf> =
            repositories.filter_map(|entry| Some(entry.path.parent()?.into())).collect();
        new.retain(|entry| !repositories.iter().any(|root| entry.path.starts_with(root)));
        let names = repositories.iter().filter_map(|root| root.strip_prefix(&self.path).ok());
        let nested = listed(names.map(Path::display))
            .map(|names| format!("work in the nested repository {names}"));
        new.dedup_by(|one, other| one.root == other.root);
        let reasons = [(true, "work in the submodule"), (false, "files that are not committed:")]
            .map(|(is_submodule, what)| {
                let roots = new.iter().filter(|entry| entry.is_submodule == is_submodule);
                Some(format!("{what} {}", listed(roots.map(|entry| entry.root.display()))?))
            });
        let edited =
            self.record.edited_dependencies.iter().map(|names| format!("edits of {names}"));
        Ok(reasons
            .into_iter()
            .flatten()
            .chain(nested)
            .chain(edited)
            .reduce(|one, other| format!("{one}; {other}")))
    }

    fn entries(&self, untracked: &Untracked) -> Result<Vec<Entry>> {
        let mut entries = Vec::new();
        for (root, is_submodule) in untracked.0.iter().cloned() {
            let start: PathBuf = self.path.join(&root).components().collect();
            let tracked = if is_submodule { self.tracked_in(&start) } else { HashSet::new() };
            let mut paths = vec![start];
            while let Some(path) = paths.pop() {
                let Some(metadata) = found(path.symlink_metadata())? else { continue };
                let contents =
                    if !metadata.is_symlink() && is_disposable(&path) && !tracked.contains(&path) {
                        continue;
                    } else if path.ends_with(".git") {
                        self.references(&path)
                    } else if metadata.is_dir() {
                        for entry in fs::read_dir(&path)? {
                            paths.push(entry?.path());
                        }
                        continue;
                    } else if metadata.is_file() || metadata.is_symlink() {
                        stamp(&metadata)
                    } else {
                        continue;
                    };
                let fingerprint = fingerprint(&path, &contents);
                entries.push(Entry {
                    root: root.clone(),
                    is_submodule,
                    path,
                    bytes: metadata.len(),
                    fingerprint,
                });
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

    /// The files of a submodule that it does not ignore. Absent if it is not checked out, so that any file in it is the task's.
    fn sources_in(&self, submodule: &Path) -> Result<Option<HashSet<PathBuf>>> {
        let git_dir = submodule.join(".git");
        if !git_dir.exists() {
            return Ok(None);
        }
        let git = self.nested_git(&git_dir).variable("GIT_WORK_TREE", submodule);
        let listed = git.run(["ls-files", "-z", "--cached", "--others", "--exclude-standard"])?;
        Ok(Some(fields(&listed).map(|file| submodule.join(file)).collect()))
    }

    fn nested_git(&self, git_dir: &Path) -> Git {
        let git = self.record.git_at(git_dir.parent().unwrap_or(git_dir));
        git.variable("GIT_DIR", git_dir).variable("GIT_NO_LAZY_FETCH", "1")
    }
}

/// Whether this `.git` is that of a linked worktree. A submodule's leads to `modules` instead.
fn is_worktree_link(path: &Path) -> bool {
    path.is_file() && String::from_utf8_lossy(&head(path, HEAD_BYTES)).contains("/worktrees/")
}

/// The file name without hash and extensions: `app` for both `app.ts` and `app-4f2a.js.map`.
fn stem(path: &Path) -> &str {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    name.split(['.', '-']).next().unwrap_or(name)
}

fn fingerprint(path: &Path, contents: &[u8]) -> Fingerprint {
    fnv(&[path.as_os_str().as_bytes(), b"\0", contents].concat()).to_le_bytes()
}

fn stamp(metadata: &fs::Metadata) -> Vec<u8> {
    format!("{} {} {}", metadata.len(), metadata.mtime(), metadata.mtime_nsec()).into_bytes()
}
