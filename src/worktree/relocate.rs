//! Reconnects a tree after it or its repository has moved.

use std::fs;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::symlink;
use std::path::Path;

use super::project::with_own_python;
use super::remove::walk;
use super::tree::{ENVIRONMENT, Tree};
use super::{Result, WorktreeError};
use crate::domain::moves::Moves;
use crate::process::disk::found;

/// A larger file is no script of an installer.
const MAX_SCRIPT_BYTES: u64 = 1 << 20;

impl Tree {
    /// Updates the tree, which was at `old_path`, and its record. `moves` has the other directories.
    pub(crate) fn relocate(&mut self, old_path: &str, moves: &Moves, host: &str) -> Result<()> {
        let (path, mut own, mut all) =
            (self.path.to_string_lossy(), Moves::default(), moves.clone());
        for moves in [&mut own, &mut all] {
            moves.add(old_path, &path);
            moves.add(&format!("{old_path}.{ENVIRONMENT}"), &format!("{path}.{ENVIRONMENT}"));
        }
        // Otherwise a check would import the code at the old place, and could pass for the wrong files.
        let mut result = Ok(());
        for root in [&self.path, &self.path.with_extension(ENVIRONMENT)] {
            walk(root, &mut |file, metadata| {
                let is_users =
                    file.strip_prefix(&self.path).is_ok_and(|file| !self.record.is_provided(file));
                if let Err(error) = redirect(file, metadata, if is_users { &own } else { &all }) {
                    result = Err(WorktreeError::Failed(format!(
                        "cannot update {}: {error}",
                        file.display()
                    )));
                }
            });
        }
        let record = &mut self.record;
        (record.repository, record.host) = (moves.apply(&record.repository), host.into());
        if let Some(common_dir) = record.common_dir.to_str() {
            record.common_dir = moves.apply(common_dir).into();
        }
        record.variables.iter_mut().for_each(|(_, value)| *value = moves.apply(value));
        self.save().and(result)
    }

    /// Links the tree and its repository to each other. `git worktree repair` cannot do that after a prune, or in a new clone.
    pub(crate) fn reconnect(&self) -> Result<()> {
        if !self.is_ready() {
            return Ok(());
        }
        let (record, link) = (&self.record, self.path.join(".git"));
        if !record.common_dir.is_dir() {
            return Err(WorktreeError::Failed(format!(
                "its repository {} is missing",
                record.repository
            )));
        }
        let (git_dir, _repository) = (record.git_dir(&self.path), self.lock_repository());
        if !git_dir.join("index").exists() {
            let commit = record.committed.as_ref().unwrap_or(&record.head);
            let git = self.repository_git();
            if git.resolve(&format!("{commit}^{{commit}}"))?.is_none() {
                let (repository, commit) = (record.repository.clone(), commit.clone());
                return Err(WorktreeError::MissingCommit { repository, commit });
            }
            // An attempt that was cut short may have committed to its branch.
            let branch = record.branch.as_ref().filter(|_| record.committed.is_none());
            let head = match branch.map(|name| format!("refs/heads/{name}")) {
                Some(branch) if git.resolve(&branch)?.is_some() => format!("ref: {branch}"),
                _ => commit.clone(),
            };
            fs::create_dir_all(&git_dir)?;
            fs::write(git_dir.join("commondir"), "../..\n")?;
            fs::write(git_dir.join("HEAD"), head + "\n")?;
            self.git()?.run(["read-tree", "HEAD"])?;
        }
        fs::write(git_dir.join("gitdir"), [link.as_os_str().as_bytes(), b"\n"].concat())?;
        self.link_to_repository()
    }

    /// Without this file the task's git would find a repository in a parent directory.
    pub(super) fn link_to_repository(&self) -> Result<()> {
        let link = self.path.join(".git");
        if !link.symlink_metadata().is_ok_and(|found| found.is_dir()) {
            found(fs::remove_file(&link))?;
            let git_dir = self.record.git_dir(&self.path);
            fs::write(link, [b"gitdir: ", git_dir.as_os_str().as_bytes(), b"\n"].concat())?;
        }
        Ok(())
    }
}

/// Whether the programs or the packages of a virtual environment still name an old directory.
pub(crate) fn has_old_paths(venv: &Path, moves: &Moves) -> bool {
    let entries = |directory| fs::read_dir(directory).into_iter().flatten().flatten();
    let sites = entries(venv.join("lib")).map(|library| library.path().join("site-packages"));
    let mut files = sites.chain([venv.join("bin")]).flat_map(entries);
    files.any(|file| {
        file.metadata().is_ok_and(|found| moved_text(&file.path(), &found, moves).is_some())
    })
}

/// The new target of a link, or the new text of a file in which an installer has noted absolute paths.
fn moved_text(file: &Path, metadata: &fs::Metadata, moves: &Moves) -> Option<String> {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let is_installed =
        file.parent().is_some_and(|parent| parent.ends_with("bin") || parent.ends_with(".bin"))
            || [".pth", ".egg-link", "pyvenv.cfg", "direct_url.json"]
                .iter()
                .any(|end| name.ends_with(end))
            || ["__editable__", "_editable_", ".pnpm-", ".modules.yaml"]
                .iter()
                .any(|start| name.starts_with(start));
    let old = if metadata.is_symlink() {
        fs::read_link(file).ok()?.into_os_string().into_string().ok()
    } else if is_installed && metadata.is_file() && metadata.len() <= MAX_SCRIPT_BYTES {
        fs::read_to_string(file).ok()
    } else {
        None
    };
    old.and_then(|old| Some(moves.apply(&old)).filter(|new| *new != old))
}

fn redirect(file: &Path, metadata: &fs::Metadata, moves: &Moves) -> io::Result<()> {
    let Some(new) = moved_text(file, metadata, moves) else { return Ok(()) };
    // The file may be a hard link into a package cache, so it is replaced.
    let draft = file.with_file_name(".leasehold-moved");
    found(fs::remove_file(&draft))?;
    if metadata.is_symlink() {
        symlink(new, &draft)?;
    } else {
        fs::write(&draft, with_own_python(file, &new).unwrap_or(new))?;
        fs::set_permissions(&draft, metadata.permissions())?;
    }
    fs::rename(draft, file)
}
