//! The file system that an isolated command sees. A mount on a deeper path overrides those above it.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use rustix::process::{getegid, geteuid};

use crate::environment::Variables;
use crate::process::os::procfs::PROCESSES;

#[derive(Debug, PartialEq)]
pub(super) enum Mount {
    /// This file or directory.
    Writable(PathBuf),
    /// This file or directory, read-only.
    Readable(PathBuf),
    /// The machine's directory. What the command writes there is discarded afterwards.
    Overlay,
    Link(PathBuf),
    Device,
    /// A directory with the harmless devices.
    BasicDevices,
    /// The list of the sandbox's processes.
    Processes,
    /// An empty directory that is discarded afterwards.
    Private,
    /// An empty directory that is read-only.
    Empty,
    /// A file that reads as empty.
    Blank,
}

pub(super) struct Mounts(BTreeMap<PathBuf, Mount>);

pub(super) fn has_name(path: &Path, beginnings: &[&str]) -> bool {
    let name = path.file_name().unwrap_or_default().as_encoded_bytes();
    beginnings.iter().any(|start| name.starts_with(start.as_bytes()))
}

pub(super) fn path_in<'a>(variables: &'a Variables, name: &str) -> Option<&'a Path> {
    variables.get(OsStr::new(name)).map(Path::new).filter(|path| path.is_absolute())
}

/// The directory that a variable names, or else `default` in the home directory.
pub(super) fn home_in(variables: &Variables, name: &str, default: &str) -> Option<PathBuf> {
    path_in(variables, name)
        .map(Into::into)
        .or_else(|| Some(path_in(variables, "HOME")?.join(default)))
}

/// The path without links, if it exists and a sandbox can reach it. Even root cannot enter another user's private directory there,
/// and bubblewrap fails on a mount in one.
pub(super) fn resolved(path: &Path) -> Option<PathBuf> {
    let real = path.is_absolute().then(|| path.canonicalize())?.ok()?;
    let can_enter = |directory: &Path| {
        let Ok(found) = directory.metadata() else { return false };
        let bit = if found.uid() == 0 {
            0o100
        } else if found.gid() == getegid().as_raw() {
            0o010
        } else {
            0o001
        };
        found.mode() & bit != 0
    };
    // Any other user has the same rights inside and outside.
    (!geteuid().is_root() || real.ancestors().skip(1).all(can_enter)).then_some(real)
}

impl Mounts {
    /// The whole machine, read-only.
    pub fn of_machine(has_proc: bool) -> Mounts {
        Mounts::on(Mount::Readable("/".into()), has_proc)
    }

    /// Only the devices and the processes.
    pub fn of_nothing(has_proc: bool) -> Mounts {
        Mounts::on(Mount::Empty, has_proc)
    }

    fn on(root: Mount, has_proc: bool) -> Mounts {
        let processes = if has_proc { Mount::Processes } else { Mount::Readable(PROCESSES.into()) };
        let all = [("/", root), ("/dev", Mount::BasicDevices), (PROCESSES, processes)];
        Mounts(all.into_iter().map(|(path, mount)| (path.into(), mount)).collect())
    }

    pub fn put(&mut self, path: &Path, mount: Mount) {
        self.0.insert(path.into(), mount);
    }

    /// Whether the command sees what the machine has at this path.
    pub fn is_visible(&self, path: &Path) -> bool {
        let nearest = path.ancestors().find_map(|outer| self.0.get(outer));
        !matches!(nearest, Some(Mount::Private | Mount::Empty | Mount::Blank))
    }

    /// Makes a path readable, unless exactly this one was hidden.
    pub fn show(&mut self, path: &Path) {
        if let Some(real) = self.follow(path).filter(|real| !self.is_visible(real)) {
            self.0.entry(real.clone()).or_insert(Mount::Readable(real));
        }
    }

    /// Makes a path readable, also if it was hidden.
    pub fn uncover(&mut self, path: &Path) {
        let Some(real) = self.follow(path) else { return };
        let is_copy = matches!(self.0.get(&real), Some(Mount::Readable(_)));
        if is_copy || !self.is_visible(&real) {
            self.put(&real, Mount::Readable(real.clone()));
        }
    }

    /// Returns what a path leads to, and gives the command the links on the way there.
    pub fn follow(&mut self, path: &Path) -> Option<PathBuf> {
        // A path that resolves has no loop.
        let real = resolved(path)?;
        for link in path.ancestors() {
            if let Ok(target) = fs::read_link(link)
                && let Some((directory, name)) =
                    link.parent().and_then(resolved).zip(link.file_name())
            {
                self.follow(&directory.join(&target));
                self.0.entry(directory.join(name)).or_insert(Mount::Link(target));
            }
        }
        Some(real)
    }

    pub fn hide(&mut self, path: &Path) {
        self.replace(path, if path.is_dir() { Mount::Empty } else { Mount::Blank });
    }

    /// Covers what a path leads to, if the command could see that.
    pub fn replace(&mut self, path: &Path, mount: Mount) {
        let is_above_mount = |real: &PathBuf| self.0.keys().any(|inner| inner.starts_with(real));
        let real =
            resolved(path).filter(|real| real.parent().is_some() && real != Path::new("/dev/null"));
        if let Some(real) = real.filter(|real| {
            self.is_visible(real) || is_above_mount(real) && !self.0.contains_key(real)
        }) {
            self.0.insert(real, mount);
        }
    }

    pub fn arguments(&self) -> Vec<OsString> {
        let mut arguments: Vec<&OsStr> = Vec::new();
        for (path, mount) in &self.0 {
            let (flag, source) = match mount {
                // bubblewrap starts with an empty root.
                Mount::Empty if path.parent().is_none() => continue,
                // A visible directory has its links already.
                Mount::Link(_) if path.parent().is_some_and(|it| self.is_visible(it)) => continue,
                Mount::Writable(source) => ("--bind", Some(&**source)),
                Mount::Readable(source) => ("--ro-bind-try", Some(&**source)),
                Mount::Overlay => {
                    arguments.extend(["--overlay-src".as_ref(), path.as_os_str()]);
                    ("--tmp-overlay", None)
                }
                Mount::Link(target) => ("--symlink", Some(&**target)),
                Mount::Device => ("--dev-bind-try", Some(&**path)),
                Mount::BasicDevices => ("--dev", None),
                Mount::Processes => ("--proc", None),
                Mount::Private | Mount::Empty => ("--tmpfs", None),
                Mount::Blank => ("--dev-bind", Some(Path::new("/dev/null"))),
            };
            arguments.push(flag.as_ref());
            arguments.extend(source.map(Path::as_os_str));
            arguments.push(path.as_os_str());
        }
        // Last, since the mounts inside them need their mount points.
        for (path, _) in self.0.iter().filter(|(_, mount)| **mount == Mount::Empty) {
            arguments.extend(["--remount-ro".as_ref(), path.as_os_str()]);
        }
        arguments.into_iter().map(Into::into).collect()
    }
}
