//! The file system that an isolated command sees. A mount on a deeper path overrides those above it.

use std::collections::BTreeMap;
use std::env::split_paths;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};

use crate::domain::isolation::Isolation;
use crate::environment::Variables;
use crate::process::disk::{children, is_real};
use crate::process::os::procfs::unix_sockets;

/// These hold the sockets and the temporary files of other programs.
const PRIVATE: [&str; 4] = ["/tmp", "/var/tmp", "/dev/shm", "/run"];
/// The beginnings of the names of sockets that count as the network.
const DATABASES: [&str; 5] = [".s.PGSQL.", "mysql", "mariadb", "redis", "mongodb-"];
/// Without this socket of SSSD, a user from a directory service has no name.
const USER_NAMES: &str = "nss";
const GPUS: [&str; 4] = ["nvidia", "dri", "kfd", "dxg"];
/// Many tools create a directory in these at their first start. Each has its variable and its default in the home directory.
const OWN: [(&str, &str); 2] = [("XDG_CONFIG_HOME", ".config"), ("XDG_CACHE_HOME", ".cache")];

/// What a command may do with the files of its project.
#[derive(Debug, Default)]
pub(crate) struct View {
    pub writable: Vec<PathBuf>,
    /// Paths inside those that it can neither change nor create.
    pub protected: Vec<PathBuf>,
    pub hidden: Vec<PathBuf>,
    /// These stay readable inside a hidden or temporary directory.
    pub readable: Vec<PathBuf>,
    /// The variables that the task sets itself.
    pub explicit: Vec<String>,
}

#[derive(Debug, PartialEq)]
pub(super) enum Mount {
    Writable,
    /// This file or directory, read-only.
    Readable(PathBuf),
    Link(PathBuf),
    Device,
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

impl Mounts {
    pub fn new(level: Isolation, view: &View, queue: &[PathBuf], variables: &Variables) -> Mounts {
        let mut mounts = Mounts(BTreeMap::new());
        let private = PRIVATE.iter().map(Path::new).chain(path_in(variables, "XDG_RUNTIME_DIR"));
        let private = private.filter_map(|path| path.canonicalize().ok());
        mounts.0.extend(private.map(|path| (path, Mount::Private)));
        // NixOS finds all programs through links in `/run`.
        for path in children("/run".as_ref()) {
            mounts.0.extend(fs::read_link(&path).ok().map(|target| (path, Mount::Link(target))));
        }
        let devices = children("/dev".as_ref()).into_iter().filter(|path| has_name(path, &GPUS));
        mounts.0.extend(devices.map(|path| (path, Mount::Device)));
        // A home or a toolchain may be in a temporary directory. fnm keeps its links in the runtime directory.
        let search = variables.get(OsStr::new("PATH")).into_iter().flat_map(split_paths);
        let tools = search.flat_map(|bin| {
            [bin.parent().filter(|_| bin.ends_with("bin")).map(Into::into), Some(bin)]
        });
        let hidden: Vec<&PathBuf> = view.hidden.iter().chain(queue).collect();
        for path in path_in(variables, "HOME").map(Into::into).into_iter().chain(tools.flatten()) {
            let real: PathBuf = path.canonicalize().unwrap_or_default();
            if !hidden.iter().any(|outer| real.starts_with(outer)) {
                mounts.show(&path);
                mounts.show(&real);
            }
        }
        view.readable.iter().for_each(|path| mounts.show(path));
        hidden.iter().for_each(|path| mounts.hide(path));
        mounts.0.extend(
            view.writable
                .iter()
                .filter(|path| is_real(path))
                .map(|path| (path.clone(), Mount::Writable)),
        );
        // Again, for those that were just hidden.
        view.readable.iter().for_each(|path| mounts.show(path));
        let protected = view.protected.iter().filter(|path| is_real(path));
        mounts.0.extend(protected.map(|path| (path.clone(), Mount::Readable(path.clone()))));
        if level == Isolation::Files {
            fs::canonicalize("/etc/resolv.conf").iter().for_each(|file| mounts.show(file));
        }
        // A socket is reachable through a read-only mount.
        for socket in sockets() {
            match socket.ends_with(USER_NAMES)
                || level == Isolation::Files && has_name(&socket, &DATABASES)
            {
                true => mounts.show(&socket),
                false => mounts.hide(&socket),
            }
        }
        mounts
    }

    fn is_visible(&self, path: &Path) -> bool {
        let nearest = path.ancestors().find_map(|outer| self.0.get(outer));
        !matches!(nearest, Some(Mount::Private | Mount::Empty | Mount::Blank))
    }

    fn show(&mut self, path: &Path) {
        if path.is_absolute() && path.exists() && !self.is_visible(path) {
            self.0.entry(path.into()).or_insert_with(|| Mount::Readable(path.into()));
        }
    }

    pub fn hide(&mut self, path: &Path) {
        self.replace(path, if path.is_dir() { Mount::Empty } else { Mount::Blank });
    }

    /// Covers what a path leads to, if the command could see that.
    pub fn replace(&mut self, path: &Path, mount: Mount) {
        let is_above_mount = |real: &PathBuf| self.0.keys().any(|inner| inner.starts_with(real));
        let real = path
            .canonicalize()
            .ok()
            .filter(|real| real.parent().is_some() && real != Path::new("/dev/null"));
        if let Some(real) = real.filter(|real| {
            self.is_visible(real) || is_above_mount(real) && !self.0.contains_key(real)
        }) {
            self.0.insert(real, mount);
        }
    }

    /// Gives the command temporary directories, and writable ones with links to the user's settings and caches.
    pub fn add_own_directories(&mut self, view: &View, variables: &mut Variables) {
        for name in ["TMPDIR", "TMP", "TEMP"] {
            variables.entry(name.into()).and_modify(|value| *value = "/tmp".into());
        }
        for (name, default) in OWN {
            let users = home_in(variables, name, default).unwrap_or_default();
            if view.writable.iter().any(|outer| users.starts_with(outer)) {
                continue;
            }
            let own = Path::new("/tmp/.leasehold").join(default);
            let entries = children(&users)
                .into_iter()
                .filter(|path| self.is_visible(&path.canonicalize().unwrap_or_default()));
            let links =
                entries.filter_map(|path| Some((own.join(path.file_name()?), Mount::Link(path))));
            let links: Vec<_> = links.collect();
            self.0.extend(links.into_iter().chain([(own.clone(), Mount::Private)]));
            variables.insert(name.into(), own.into());
        }
    }

    pub fn arguments(&self) -> Vec<OsString> {
        let mut arguments: Vec<&OsStr> = Vec::new();
        for (path, mount) in &self.0 {
            let (flag, source) = match mount {
                Mount::Writable => ("--bind", Some(&**path)),
                Mount::Readable(source) => ("--ro-bind-try", Some(&**source)),
                Mount::Link(target) => ("--symlink", Some(&**target)),
                Mount::Device => ("--dev-bind-try", Some(&**path)),
                Mount::Private | Mount::Empty => ("--tmpfs", None),
                Mount::Blank => ("--dev-bind", Some(Path::new("/dev/null"))),
            };
            arguments.extend(
                [flag.as_ref()]
                    .into_iter()
                    .chain(source.map(Path::as_os_str))
                    .chain([path.as_os_str()]),
            );
        }
        // Last, since the mounts inside them need their mount points.
        for (path, _) in self.0.iter().filter(|(_, mount)| **mount == Mount::Empty) {
            arguments.extend(["--remount-ro".as_ref(), path.as_os_str()]);
        }
        arguments.into_iter().map(Into::into).collect()
    }
}

/// The files of all Unix sockets that are in use on this machine.
fn sockets() -> Vec<PathBuf> {
    let mut paths = unix_sockets();
    paths.sort_unstable();
    paths.dedup();
    let paths = paths.into_iter().filter_map(|path| fs::canonicalize(path).ok());
    paths.filter(|path| path.metadata().is_ok_and(|found| found.file_type().is_socket())).collect()
}
