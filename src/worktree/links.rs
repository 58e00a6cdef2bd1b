//! Keeps links into the user's checkout off the branch. Merging one would replace the directory that it leads to.

use std::ffi::{OsStr, OsString};
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use super::Result;
use super::git::{Git, fields};
use super::tree::{ENVIRONMENT, Record, Tree};
use crate::domain::paths::normalized;

/// Puts the paths of new such links back to what the base has, in the index. Returns them, and the changes of the index.
pub(super) fn unstage(git: &Git, tree: &Path, record: &Record) -> Result<(Vec<OsString>, Vec<u8>)> {
    let changes = staged(git, record)?;
    let links = harmful(git, tree, record, &changes)?;
    for link in &links {
        git.run(
            ["update-index", "--force-remove", "--"].map(OsStr::new).into_iter().chain([&**link]),
        )?;
        let list =
            ["--literal-pathspecs", "ls-tree", "-r", "-z", &record.base, "--"].map(OsStr::new);
        for entry in fields(&git.run(list.into_iter().chain([&**link]))?) {
            let parts: Vec<&[u8]> =
                entry.as_bytes().splitn(4, |byte| b" \t".contains(byte)).collect();
            if let [mode, _, id, path] = parts[..] {
                let add =
                    [b"update-index", &b"--add"[..], b"--replace", b"--cacheinfo", mode, id, path];
                git.run(add.map(OsStr::from_bytes))?;
            }
        }
    }
    let changes = if links.is_empty() { changes } else { staged(git, record)? };
    Ok((links, changes))
}

fn staged(git: &Git, record: &Record) -> Result<Vec<u8>> {
    git.run(["diff-index", "--cached", "-z", "--no-renames", &record.base, "--"])
}

/// The object ids and paths of the links in git's raw format of changes.
fn changed_links(changes: &[u8]) -> impl Iterator<Item = (&str, &OsStr)> {
    let mut entries = fields(changes);
    std::iter::from_fn(move || entries.next().zip(entries.next())).filter_map(|(change, path)| {
        match change.to_str()?.split(' ').collect::<Vec<_>>()[..] {
            [_, "120000", _, id, ..] => Some((id, path)),
            _ => None,
        }
    })
}

/// Makes the absolute links within the tree relative, since they would dangle after its removal.
pub(super) fn make_relative(git: &Git, tree: &Path, changes: &[u8]) -> Result<()> {
    for (_, path) in changed_links(changes) {
        let (link, directory) = (tree.join(path), Path::new(path).with_file_name(""));
        let target = normalized(&fs::read_link(&link).unwrap_or_default());
        let Ok(target) = target.strip_prefix(tree) else { continue };
        let shared = directory.iter().zip(target).take_while(|(a, b)| a == b).count();
        let up = directory.iter().skip(shared).map(|_| OsStr::new(".."));
        let relative: PathBuf = up.chain(target.iter().skip(shared)).collect();
        fs::remove_file(&link)?;
        symlink(if target == directory { ".".into() } else { relative }, &link)?;
        git.run(["update-index", "--"].map(OsStr::new).into_iter().chain([path]))?;
    }
    Ok(())
}

/// The changed links that a merge must not get.
fn harmful(git: &Git, tree: &Path, record: &Record, changes: &[u8]) -> Result<Vec<OsString>> {
    let (checkout, mut links) = (Path::new(&record.repository), Vec::new());
    for (id, path) in changed_links(changes) {
        let written = git.run(["cat-file", "blob", id])?;
        let target = normalized(&tree.join(path).with_file_name(OsStr::from_bytes(&written)));
        let is_foreign = |target: &Path| {
            target.starts_with(checkout) || target.starts_with(tree.with_extension(ENVIRONMENT))
        };
        let leads_out = !target.starts_with(tree)
            && (is_foreign(&target) || target.canonicalize().is_ok_and(|real| is_foreign(&real)));
        // The pattern `data/` does not ignore a symlink named `data`. Merging that link would replace the user's directory.
        let replaces_ignored = || {
            checkout.join(path).symlink_metadata().is_ok_and(|found| found.is_dir())
                && !record.displaced([path]).is_empty()
        };
        if leads_out || replaces_ignored() {
            links.push(path.to_owned());
        }
    }
    Ok(links)
}

impl Tree {
    /// Undoes the task's own commits if one has such a link, since a rebase would check it out. Their changes stay in the index.
    /// Returns their messages.
    pub(super) fn uncommit_links(&mut self, git: &Git, head: &str) -> Result<Option<String>> {
        let start = &self.record.head;
        if head == start || !git.is_ancestor(start, head)? {
            return Ok(None);
        }
        let range = format!("{start}..{head}");
        let log = ["log", "--no-show-signature", "--no-color", "--reverse", &range];
        let changes = git.run(log.into_iter().chain([
            "--raw",
            "-z",
            "--no-abbrev",
            "--no-renames",
            "--format=",
        ]))?;
        if harmful(git, &self.path, &self.record, &changes)?.is_empty() {
            return Ok(None);
        }
        let messages = git.text(log.into_iter().chain(["--format=* %s", "--max-count=100"]))?;
        let branch = format!("refs/heads/{}", self.record.branch.as_deref().unwrap_or_default());
        match git.text(["symbolic-ref", "-q", "HEAD"]) {
            Ok(current) if current == branch => {
                drop(git.run(["update-ref", &branch, start, head])?)
            }
            Ok(other) => {
                let name = other.trim_start_matches("refs/heads/");
                self.record.warnings.push(format!(
                    "do not merge the branch {name}, on which it committed such a link"
                ));
            }
            Err(_) => {}
        }
        Ok(Some(messages))
    }
}
