//! What a checkout on the box has that no laptop has sent.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use leasehold::internal::is_disposable;

use super::files::fingerprint;
use super::memory::Memory;
use super::repo::Repo;
use super::{HEADS, RECEIVED, is_ours, short};
use crate::cli::remote::checkouts::{self, main_name};

/// The uncommitted contents of a checkout or a worktree. Paths start at its root.
#[derive(Default)]
pub(crate) struct Contents {
    /// Regular files that are new or changed, ignored ones included.
    pub files: Vec<PathBuf>,
    /// Caches, virtual environments and the like, which tools create again.
    pub disposable: Vec<PathBuf>,
}

impl Contents {
    /// Leaves out the unchanged copies of the laptop's files.
    pub(crate) fn of_checkout(name: &str) -> io::Result<Contents> {
        let root = checkouts::path(name)?;
        let mut memory = Memory::read(&checkouts::path(main_name(name))?)?;
        let written = memory.written.remove(name).unwrap_or_default();
        let mut contents = Contents::of(&root)?;
        contents.files.retain(|path| {
            let copied = written.get(&*path.to_string_lossy());
            copied.is_none_or(|copied| Some(copied) != fingerprint(&root.join(path)).as_ref())
        });
        Ok(contents)
    }

    pub(crate) fn of(root: &Path) -> io::Result<Contents> {
        let mut contents = Contents::default();
        contents.add_repository(root, Path::new(""))?;
        contents.files.sort();
        contents.files.dedup();
        Ok(contents)
    }

    fn add_repository(&mut self, root: &Path, inside: &Path) -> io::Result<()> {
        let repo = Repo(root.join(inside));
        // Without this, git would describe a repository around the directory.
        if !repo.0.join(".git").exists() {
            return self.add(root, inside);
        }
        let status = ["status", "--porcelain", "-z", "--no-renames", "--ignore-submodules=all"];
        let options = ["--ignored=matching", "--untracked-files=normal"];
        for entry in repo.list(&[&status[..], &options].concat())? {
            let path = entry.get(3..).unwrap_or_default().trim_end_matches('/');
            self.add(root, &inside.join(path))?;
        }
        for entry in repo.list(&["ls-files", "-z", "--stage"])? {
            let submodule = entry.strip_prefix("160000 ").and_then(|rest| rest.split_once('\t'));
            if let Some((_, path)) = submodule {
                self.add_repository(root, &inside.join(path))?;
            }
        }
        Ok(())
    }

    fn add(&mut self, root: &Path, inside: &Path) -> io::Result<()> {
        let path = root.join(inside);
        let kind = match path.symlink_metadata() {
            // It is a deleted file, or a running task has just removed it.
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            found => found?.file_type(),
        };
        if is_disposable(&path) {
            self.disposable.push(inside.into());
        } else if kind.is_file() {
            self.files.push(inside.into());
        } else if kind.is_dir() {
            for entry in fs::read_dir(path)? {
                self.add(root, &inside.join(entry?.file_name()))?;
            }
        }
        Ok(())
    }
}

/// The ids of the committed versions of the changed files at `root`, by their paths.
pub(crate) fn committed_versions(root: &Path) -> io::Result<BTreeMap<PathBuf, String>> {
    let repo = Repo(root.into());
    if !root.join(".git").exists() || repo.head()?.is_none() {
        return Ok(BTreeMap::new());
    }
    let raw = repo.list(&["diff-index", "-z", "--no-renames", "--diff-filter=M", "HEAD", "--"])?;
    // Such as `:100644 100644 3f2a… 0000… M`, and then the path.
    let version = |[change, path]: &[String; 2]| {
        Some((PathBuf::from(path), change.split(' ').nth(2)?.into()))
    };
    Ok(raw.as_chunks().0.iter().filter_map(version).collect())
}

/// Whether somebody has committed or stashed something in a checkout that no laptop has sent.
pub(crate) fn has_own_commits(name: &str) -> io::Result<bool> {
    let repo = Repo(checkouts::path(name)?);
    let mut tips = Vec::from_iter(repo.head()?);
    if name == main_name(name) {
        let mut references = repo.references(&[HEADS, "refs/stash"])?;
        references.retain(|name, _| !is_ours(name));
        tips.extend(references.into_values());
    }
    has_unreceived(&repo, &tips, &["--glob=refs/heads/leasehold*"])
}

/// The branches of tasks, apart from the `known` ones, whose changes none of the user's branches has.
pub(crate) fn unmerged_branches(name: &str, known: &BTreeSet<&str>) -> io::Result<Vec<String>> {
    let repo = Repo(checkouts::path(name)?);
    let bases = repo.references(&[&format!("{RECEIVED}{HEADS}")])?;
    let mut unmerged = Vec::new();
    for (branch, tip) in repo.references(&["refs/heads/leasehold/"])? {
        if !known.contains(short(&branch))
            && has_unreceived(&repo, std::slice::from_ref(&tip), &[])?
            && !bases.values().any(|base| adds_nothing(&repo, &tip, base))
        {
            unmerged.push(short(&branch).into());
        }
    }
    Ok(unmerged)
}

/// Whether a merge of `tip` is known to leave the files of `base` as they are, as after a squash.
fn adds_nothing(repo: &Repo, tip: &str, base: &str) -> bool {
    let merged = repo.ask(&["merge-tree", "--write-tree", base, tip]);
    merged.is_some() && merged == repo.ask(&["rev-parse", &format!("{base}^{{tree}}")])
}

/// Whether these commits have history that neither a laptop has sent nor the `known` revisions have.
fn has_unreceived(repo: &Repo, tips: &[String], known: &[&str]) -> io::Result<bool> {
    if tips.is_empty() {
        return Ok(false);
    }
    let received = format!("--glob={RECEIVED}*");
    let mut list = vec!["rev-list", "--max-count=1"];
    list.extend(tips.iter().map(String::as_str));
    list.extend(["--not", &received].into_iter().chain(known.iter().copied()).chain(["--"]));
    Ok(!repo.run(&list)?.is_empty())
}
