//! What an isolated command sees of its project, its tools and the temporary directories.

use std::env::split_paths;
use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};

use super::mounts::{Mount, Mounts, has_name, home_in, path_in, resolved};
use super::strict;
use crate::domain::isolation::{Exposed, Isolation};
use crate::environment::Variables;
use crate::process::disk::{children, is_real};

/// These hold the sockets and the temporary files of other programs.
const PRIVATE: [&str; 4] = ["/tmp", "/var/tmp", "/dev/shm", "/run"];
const GPUS: [&str; 4] = ["nvidia", "dri", "kfd", "dxg"];

/// What a command may do with the files of its project.
#[derive(Debug, Default)]
pub(crate) struct View {
    pub writable: Vec<PathBuf>,
    /// Paths inside those that it can neither change nor create.
    pub protected: Vec<PathBuf>,
    pub hidden: Vec<PathBuf>,
    /// These stay readable inside a hidden or temporary directory.
    pub readable: Vec<PathBuf>,
    /// The same, except at the strict level.
    pub data: Vec<PathBuf>,
    /// The user's `XDG_CACHE_HOME`. The command's own variable may name a directory with links to it.
    pub users_cache: Option<PathBuf>,
    /// The paths that the user has added. Each begins with `/` or `~/`.
    pub exposed: Vec<String>,
    /// The variables that the user has named for this command.
    pub explicit: Vec<String>,
}

impl View {
    /// Adds what the user has named. `inherited` are the variables of the task before its tree has redirected any.
    pub(crate) fn expose(&mut self, exposed: &Exposed, inherited: &Variables) {
        self.exposed.clone_from(&exposed.paths);
        self.explicit.extend_from_slice(&exposed.variables);
        self.users_cache = home_in(inherited, "XDG_CACHE_HOME", ".cache");
    }

    pub(super) fn exposed_paths(&self, variables: &Variables) -> impl Iterator<Item = PathBuf> {
        self.exposed.iter().filter_map(|path| match path.strip_prefix("~/") {
            Some(rest) => Some(path_in(variables, "HOME")?.join(rest)),
            None => Some(path.into()),
        })
    }

    pub(super) fn add_to(
        &self,
        mounts: &mut Mounts,
        level: Isolation,
        queue: &[PathBuf],
        variables: &Variables,
    ) {
        let private = PRIVATE.iter().map(Path::new).chain(path_in(variables, "XDG_RUNTIME_DIR"));
        private.filter_map(resolved).for_each(|path| mounts.put(&path, Mount::Private));
        // NixOS finds all programs through links in `/run`.
        for path in children("/run".as_ref()) {
            if let Ok(target) = fs::read_link(&path) {
                mounts.put(&path, Mount::Link(target));
            }
        }
        let devices = children("/dev".as_ref()).into_iter().filter(|path| has_name(path, &GPUS));
        devices.for_each(|path| mounts.put(&path, Mount::Device));

        let hidden = Vec::from_iter(self.hidden.iter().chain(queue));
        let is_strict = level == Isolation::Strict;
        let tools = if is_strict {
            strict::toolchains(self.users_cache.as_deref(), variables)
        } else {
            tools(variables)
        };
        for path in tools {
            let is_hidden = |real: PathBuf| hidden.iter().any(|outer| real.starts_with(outer));
            if !resolved(&path).is_some_and(is_hidden) {
                mounts.show(&path);
            }
        }
        self.exposed_paths(variables).for_each(|path| mounts.uncover(&path));

        let readable = self.readable.iter().chain(self.data.iter().filter(|_| !is_strict));
        readable.clone().for_each(|path| mounts.show(path));
        hidden.iter().for_each(|path| mounts.hide(path));
        for path in self.writable.iter().filter(|path| is_real(path)) {
            mounts.put(path, Mount::Writable(path.clone()));
        }
        // Again, for those that were just hidden.
        readable.for_each(|path| mounts.show(path));
        for path in self.protected.iter().filter(|path| is_real(path)) {
            mounts.put(path, Mount::Readable(path.clone()));
        }
        if !level.is_offline() {
            mounts.show("/etc/resolv.conf".as_ref());
        }
    }
}

/// A home or a toolchain may be in a temporary directory. fnm keeps its links in the runtime directory.
fn tools(variables: &Variables) -> Vec<PathBuf> {
    let mut paths = Vec::from_iter(path_in(variables, "HOME").map(PathBuf::from));
    for bin in variables.get(OsStr::new("PATH")).into_iter().flat_map(split_paths) {
        paths.extend(bin.parent().filter(|_| bin.ends_with("bin")).map(PathBuf::from));
        paths.push(bin);
    }
    paths
}
