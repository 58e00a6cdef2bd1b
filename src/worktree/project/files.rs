//! Reads the user's files, and copies them into a tree.

use std::fs::{self, File, FileTimes, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, symlink};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{SystemTime, UNIX_EPOCH};

use super::Project;
use crate::domain::paths::normalized;
pub(super) use crate::process::disk::children;
use crate::process::disk::found;

/// Larger files are no manifests or scripts.
const MAX_TEXT_BYTES: u64 = 64 << 20;
const MAX_THREADS: usize = 4;
/// Caches of bundlers and compilers. They are large, and hold paths of the checkout.
const NOT_COPIED: [&str; 3] = ["node_modules/.cache", "node_modules/.vite", "__pycache__"];

pub(super) fn name(path: &Path) -> &str {
    path.file_name().and_then(|name| name.to_str()).unwrap_or_default()
}

pub(super) fn parent(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}

pub(super) fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension().is_some_and(|end| extensions.iter().any(|known| end == *known))
}

/// Empty unless the path leads to a text file.
pub(super) fn text(path: &Path) -> String {
    let is_file = path.metadata().is_ok_and(|file| file.is_file() && file.len() <= MAX_TEXT_BYTES);
    is_file.then(|| fs::read_to_string(path).ok()).flatten().unwrap_or_default()
}

pub(super) fn modified(path: &Path) -> Option<SystemTime> {
    path.metadata().ok()?.modified().ok()
}

/// Whether there is a regular file at or below a path.
pub(super) fn has_file(path: &Path) -> bool {
    !path.is_symlink() && (path.is_file() || children(path).iter().any(|child| has_file(child)))
}

pub(super) fn json(path: &Path) -> serde_json::Value {
    serde_json::from_str(text(path).trim_start_matches('\u{feff}')).unwrap_or_default()
}

/// Whether `path` can be created in `tree`, and not through a link that leads elsewhere.
pub(super) fn is_free(tree: &Path, path: &Path) -> bool {
    path.ancestors().all(|part| {
        !tree.join(part).symlink_metadata().is_ok_and(|found| part == path || !found.is_dir())
    })
}

/// Replaces a file or a link. It never writes through one.
pub(super) fn write(path: &Path, contents: impl AsRef<[u8]>, mode: u32) -> io::Result<()> {
    fs::create_dir_all(parent(path))?;
    found(fs::remove_file(path))?;
    create(path, mode)?.write_all(contents.as_ref())
}

fn create(path: &Path, mode: u32) -> io::Result<File> {
    OpenOptions::new().write(true).create_new(true).mode(mode & 0o777).open(path)
}

/// Sets the access time to 0, so that the next read changes it.
pub(in crate::worktree) fn mark_unread(file: &Path) -> io::Result<()> {
    File::open(file)?.set_times(FileTimes::new().set_accessed(UNIX_EPOCH))
}

/// Creates a link, unless something has its name.
pub(super) fn link(target: &Path, path: &Path) -> io::Result<()> {
    match symlink(target, path) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
        done => done,
    }
}

impl Project {
    /// Copies a file or a directory, as a reflink where possible. Links in it that led to the checkout's code lead to the tree's.
    pub(super) fn copy(&self, from: &Path, to: &Path) -> io::Result<()> {
        let Some(root) = found(from.canonicalize())? else { return Ok(()) };
        let failed = |error: io::Error| {
            io::Error::new(error.kind(), format!("cannot copy {}: {error}", from.display()))
        };
        fs::create_dir_all(parent(to))?;
        if !root.is_dir() {
            return if root.is_file() { copy_file(&root, to).map_err(failed) } else { Ok(()) };
        }
        let mut level = vec![(root.clone(), to.to_owned())];
        while !level.is_empty() {
            level = in_parallel(&level, |(from, to)| self.copy_directory(&root, from, to))
                .map_err(failed)?;
        }
        Ok(())
    }

    /// Returns the subdirectories, which are still to copy.
    fn copy_directory(
        &self,
        root: &Path,
        from: &Path,
        to: &Path,
    ) -> io::Result<Vec<(PathBuf, PathBuf)>> {
        fs::create_dir(to)?;
        let mut directories = Vec::new();
        for entry in readable(fs::read_dir(from))?.into_iter().flatten() {
            let entry = entry?;
            let (source, copy, kind) =
                (entry.path(), to.join(entry.file_name()), entry.file_type()?);
            if kind.is_file() {
                copy_file(&source, &copy)?;
            } else if kind.is_symlink() {
                let written = fs::read_link(&source)?;
                let target = normalized(&from.join(&written));
                let target = match written.is_relative() && target.starts_with(root) {
                    true => written,
                    false => self.redirected(&target).unwrap_or(target),
                };
                symlink(target, copy)?;
            } else if kind.is_dir() && !NOT_COPIED.iter().any(|cache| source.ends_with(cache)) {
                directories.push((source, copy));
            }
        }
        Ok(directories)
    }
}

/// What the user cannot read, such as a file that a container has left, is of no use in the checkout either.
fn readable<T>(opened: io::Result<T>) -> io::Result<Option<T>> {
    match opened {
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Ok(None),
        other => found(other),
    }
}

/// The copy keeps its time, so that build tools see it as older than the tree's sources.
fn copy_file(from: &Path, to: &Path) -> io::Result<()> {
    let Some(mut source) = readable(File::open(from))? else { return Ok(()) };
    let metadata = source.metadata()?;
    let mut copy = create(to, metadata.mode())?;
    io::copy(&mut source, &mut copy)?;
    copy.set_modified(metadata.modified()?)
}

/// Concatenates the results of `work`, in any order.
fn in_parallel<T: Send + Sync>(
    items: &[T],
    work: impl Fn(&T) -> io::Result<Vec<T>> + Sync,
) -> io::Result<Vec<T>> {
    let next = AtomicUsize::new(0);
    let share = || {
        let mut results = Vec::new();
        while let Some(item) = items.get(next.fetch_add(1, Ordering::Relaxed)) {
            results.extend(work(item)?);
        }
        Ok::<_, io::Error>(results)
    };
    std::thread::scope(|scope| {
        let spawn = |_| std::thread::Builder::new().spawn_scoped(scope, share).ok();
        let threads: Vec<_> = (1..MAX_THREADS.min(items.len())).filter_map(spawn).collect();
        let mut results = share()?;
        for thread in threads {
            results.extend(thread.join().map_err(|_| io::Error::other("a thread panicked"))??);
        }
        Ok(results)
    })
}
