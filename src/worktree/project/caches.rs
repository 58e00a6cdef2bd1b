//! Caches for a sandboxed agent and an isolated check, which cannot write to the user's.

use std::collections::VecDeque;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::changes::{Changes, Role};
use super::{Project, files};
use crate::domain::isolation::Isolation;
use crate::isolation::TOOL_CACHES;

/// Their tools need to write anywhere in them, so they start empty.
const UNSHARED: [&str; 11] = [
    "uv",
    "pip",
    "go-build",
    "golangci-lint",
    "standard",
    "ccache",
    "sccache",
    "bazel",
    "zig",
    "pnpm",
    "virtualenv",
];
/// With these, a user may have moved a cache to where the sandbox cannot write.
const MOVED: [&str; 7] = [
    "UV_CACHE_DIR",
    "PIP_CACHE_DIR",
    "RUFF_CACHE_DIR",
    "MYPY_CACHE_DIR",
    "GOCACHE",
    "CCACHE_DIR",
    "YARN_CACHE_FOLDER",
];
/// Each entry may take a block of the disk.
const MAX_ENTRIES: usize = 400;
/// Deep enough to add a model to `huggingface/hub`.
const DEPTH: usize = 3;

/// Creates a cache in which the user's downloads, such as models and browsers, stay visible.
pub(super) fn provide(project: &Project) -> io::Result<()> {
    let own = project.data("cache");
    if !project.has_own_caches() || own.symlink_metadata().is_ok() {
        return Ok(());
    }
    UNSHARED.iter().try_for_each(|name| fs::create_dir_all(own.join(name)))?;
    let Some(users) = project.home("XDG_CACHE_HOME", ".cache") else { return Ok(()) };
    let mut entries = files::children(&users);
    if project.needs.isolation == Isolation::Strict {
        // A link to an entry that the check cannot see would keep its tool from creating a new one.
        let named =
            Vec::from_iter(project.needs.exposed.paths.iter().map(|it| project.with_home(it)));
        entries.retain(|entry| {
            TOOL_CACHES.contains(&files::name(entry))
                || named
                    .iter()
                    .map(Path::new)
                    .any(|it| it.starts_with(entry) || entry.starts_with(it))
        });
    }
    mirror_entries(entries, &own, DEPTH, MAX_ENTRIES)
}

/// Mirrors `from` in `to`, with real directories for the first `depth` levels and symlinks to their contents.
/// A directory with too many entries for `budget` becomes a single symlink.
pub(super) fn mirror(from: &Path, to: &Path, depth: usize, budget: usize) -> io::Result<()> {
    mirror_entries(files::children(from), to, depth, budget)
}

fn mirror_entries(
    entries: Vec<PathBuf>,
    to: &Path,
    depth: usize,
    mut budget: usize,
) -> io::Result<()> {
    let mut open = VecDeque::from([(entries, to.to_owned(), 1)]);
    while let Some((entries, to, level)) = open.pop_front() {
        fs::create_dir_all(&to)?;
        for entry in entries {
            let own = to.join(entry.file_name().unwrap_or_default());
            let is_opened = level < depth && entry.is_dir() && !own.exists();
            let count = || fs::read_dir(&entry).map_or(0, |inner| inner.take(budget).count());
            // One large directory must not use up the budget of the others.
            if is_opened && count() < budget / 4 {
                let inner = files::children(&entry);
                budget = budget.saturating_sub(inner.len());
                open.push_back((inner, own, level + 1));
            } else if files::name(&entry) == "db.db" {
                // pre-commit writes to this index, and to the lock beside it, in each run.
                files::write(&own, fs::read(&entry)?, 0o644)?;
            } else if files::name(&entry) != ".lock" {
                files::link(&entry, &own)?;
            }
        }
    }
    Ok(())
}

pub(super) fn set_variables(project: &Project, role: Role, changes: &mut Changes<'_>) {
    if !(project.is_confined(role) || project.needs.is_sandboxed && role == Role::Check) {
        return;
    }
    changes.set("XDG_CACHE_HOME", project.data("cache"));
    if project.is_confined(role) {
        for name in MOVED.into_iter().filter(|name| project.variable(name).is_some()) {
            changes.set(name, project.data("cache").join(name));
        }
        // This also overrides `cache-dir` in uv's configuration.
        changes.set("UV_CACHE_DIR", project.data("cache/uv"));
    } else if let Some(users) = project.home("XDG_CACHE_HOME", ".cache") {
        // A check that installs packages finds those that the user has downloaded.
        for (name, cache) in [("UV_CACHE_DIR", "uv"), ("PIP_CACHE_DIR", "pip")] {
            changes.set(name, project.variable(name).map_or_else(|| users.join(cache), Into::into));
        }
    }
}
