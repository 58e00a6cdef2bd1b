//! The box's directory for its laptops, and the checkouts in it.
//!
//! A clone's checkout has a name such as `shop-3f2a91c0`. That of its linked worktree `side` is `shop-3f2a91c0.side`.

use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use rustix::fs::{AtFlags, CWD, Timespec, Timestamps, UTIME_NOW, utimensat};

use crate::cli::input::paths::home;

/// It does not depend on the login shell, which most commands do not start.
pub(super) fn box_directory() -> io::Result<PathBuf> {
    let home = home("HOME", "").ok_or_else(|| io::Error::other("HOME names no directory"))?;
    Ok(home.join(".local/share/leasehold"))
}

pub(crate) fn path(name: &str) -> io::Result<PathBuf> {
    Ok(box_directory()?.join("checkouts").join(name))
}

/// The place for a checkout's virtual environment, if the laptop keeps its own outside the clone.
pub(crate) fn outside_venv(name: &str) -> io::Result<PathBuf> {
    Ok(box_directory()?.join("venvs").join(name))
}

/// The checkout that has the repository of this one.
pub(crate) fn main_name(name: &str) -> &str {
    name.split_once('.').map_or(name, |(main, _)| main)
}

/// The names of all checkouts, in order.
pub(crate) fn names() -> io::Result<Vec<String>> {
    directories_in(&path("")?)
}

/// The names of the checkouts that have or had an [`outside_venv`].
pub(crate) fn venv_names() -> io::Result<Vec<String>> {
    directories_in(&outside_venv("")?)
}

fn directories_in(directory: &Path) -> io::Result<Vec<String>> {
    let entries = match fs::read_dir(directory) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?,
    };
    let mut names = Vec::new();
    for entry in entries {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            names.extend(entry.file_name().into_string());
        }
    }
    names.sort();
    Ok(names)
}

/// The name of the checkout that a task's directory is in.
pub(crate) fn containing(directory: &Path) -> io::Result<Option<String>> {
    // Tasks have the path without symbolic links.
    let all = match path("")?.canonicalize() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        all => all?,
    };
    let first = directory.strip_prefix(all).ok().and_then(|inside| inside.iter().next());
    Ok(first.map(|name| name.to_string_lossy().into_owned()))
}

/// Records that a laptop has used a checkout. A time stamp needs no space, so this works on a full disk too.
pub(super) fn note_use(name: &str) -> io::Result<()> {
    let now = Timespec { tv_sec: 0, tv_nsec: UTIME_NOW };
    let times = Timestamps { last_access: now, last_modification: now };
    Ok(utimensat(CWD, path(name)?, &times, AtFlags::empty())?)
}

/// How long ago a laptop has last used a checkout, or a task has added a file to its root. Of one that is gone, its environment counts.
pub(crate) fn idle_for(name: &str) -> io::Result<Duration> {
    let directory = path(name)?.metadata().or_else(|_| outside_venv(name)?.metadata())?;
    let used_at = directory.modified()?;
    Ok(used_at.elapsed().unwrap_or_default())
}
