//! Finds the cgroups below which each task can get its own, to kill it as a whole and to limit its memory.

use std::fs::{self, read_to_string};
use std::path::{Path, PathBuf};

use rustix::fs::{Access, access, getxattr, statfs};

use super::procfs::{mounts, own_cgroups};

/// The attributes by which a service manager such as systemd marks a delegated cgroup.
const DELEGATED: [&str; 2] = ["user.delegate", "trusted.delegate"];

/// The file system type of cgroup v2.
const CGROUP2: i64 = 0x6367_7270;

/// The `DelegateSubgroup` of our systemd unit. A cgroup of version 2 can limit its children only if it has no processes itself, so
/// the worker runs beside its tasks, and not above them.
const WORKER_SUBGROUP: &str = "leasehold-worker";

/// The version of the hierarchy that has the memory controller.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Version {
    One,
    Two,
}

impl Version {
    pub fn memory_limit(self) -> &'static str {
        match self {
            Version::One => "memory.limit_in_bytes",
            Version::Two => "memory.max",
        }
    }
}

/// The memory cgroup of this process.
pub(crate) fn memory_cgroup() -> Option<(PathBuf, Version)> {
    let mounts = mounts().ok()?;
    let cgroups = own_cgroups();
    let found = |version| Some((path_in(&mounts, &cgroups, version)?, version));
    found(Version::One).or_else(|| found(Version::Two))
}

/// Returns the cgroup below which this process can create cgroups with a memory limit. It enables the controller if needed.
pub(crate) fn memory_parent() -> Option<PathBuf> {
    match memory_cgroup()? {
        (own, Version::One) => access(&own, Access::WRITE_OK | Access::EXEC_OK).ok().map(|()| own),
        (_, Version::Two) => delegated()
            .filter(|parent| fs::write(parent.join("cgroup.subtree_control"), "+memory").is_ok()),
    }
}

/// Whether the directory is a cgroup of version 2.
pub(crate) fn is_cgroup(directory: &Path) -> bool {
    statfs(directory).is_ok_and(|found| i128::from(found.f_type) == i128::from(CGROUP2))
}

/// Returns the cgroup of this process, if this process may create cgroups below it.
///
/// That needs cgroup v2, write permission, and delegation by the service manager if there is one.
pub fn delegated() -> Option<PathBuf> {
    delegated_to("self")
}

/// As [`delegated`], for another process of this user.
pub fn delegated_to(process: &str) -> Option<PathBuf> {
    let own = own_path(&mounts().ok()?, &read_to_string(format!("/proc/{process}/cgroup")).ok()?)?;
    let own = if own.ends_with(WORKER_SUBGROUP) { own.parent()?.to_owned() } else { own };
    let managed = Path::new("/run/systemd/system").exists();
    let may = is_cgroup(&own)
        && access(&own, Access::WRITE_OK | Access::EXEC_OK).is_ok()
        && access(own.join("cgroup.procs"), Access::WRITE_OK).is_ok()
        && (!managed || is_delegated(&own));
    may.then_some(own)
}

fn is_delegated(cgroup: &Path) -> bool {
    // The service manager of a user sets no attribute. Our own unit asks for delegation.
    cgroup.ends_with("leasehold-worker.service")
        || DELEGATED.iter().any(|name| {
            let mut value = [0; 8];
            getxattr(cgroup, *name, &mut value).is_ok_and(|length| value[..length] == *b"1")
        })
}

/// Returns the path of this process's cgroup. The arguments are the texts of `mountinfo` and `cgroup` in `/proc/self`.
fn own_path(mounts: &str, cgroups: &str) -> Option<PathBuf> {
    path_in(mounts, cgroups, Version::Two)
}

/// In version 1, that is the hierarchy with the memory controller.
fn path_in(mounts: &str, cgroups: &str, version: Version) -> Option<PathBuf> {
    let has_memory = |list: &str| list.split(',').any(|name| name == "memory");
    let own = cgroups.lines().find_map(|line| match version {
        Version::Two => line.strip_prefix("0::"),
        Version::One => {
            let (controllers, path) = line.split_once(':')?.1.split_once(':')?;
            has_memory(controllers).then_some(path)
        }
    })?;
    mounts.lines().find_map(|line| {
        // number parent device root place options ... - type source options
        let (before, after) = line.split_once(" - ")?;
        let (kind, options) = (after.split(' ').next()?, after.rsplit(' ').next()?);
        let is_wanted = match version {
            Version::Two => kind == "cgroup2",
            Version::One => kind == "cgroup" && has_memory(options),
        };
        if !is_wanted {
            return None;
        }
        let mut fields = before.split(' ').skip(3);
        let (root, place) = (fields.next()?, fields.next()?);
        // A mount may show only a part of the hierarchy. A cgroup outside of this part has no path.
        let below = own.strip_prefix(root.trim_end_matches('/'))?;
        let is_clean = (below.is_empty() || below.starts_with('/')) && !own.contains("/..");
        is_clean.then(|| Path::new(place).join(below.trim_start_matches('/')))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const UNIFIED: &str = "28 1 0:25 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw\n";

    #[test]
    fn the_path_is_found_in_unified_and_hybrid_layouts() {
        let hybrid = "30 29 0:26 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n\
                      31 29 0:27 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n";
        for (mounts, cgroups, path) in [
            (UNIFIED, "0::/a.slice/b.service\n", Some("/sys/fs/cgroup/a.slice/b.service")),
            (UNIFIED, "0::/\n", Some("/sys/fs/cgroup/")),
            (hybrid, "4:memory:/x\n0::/y\n", Some("/sys/fs/cgroup/unified/y")),
            (hybrid, "4:memory:/x\n", None),
            ("", "0::/y\n", None),
        ] {
            assert_eq!(own_path(mounts, cgroups).as_deref(), path.map(Path::new), "{cgroups}");
        }
        let memory = path_in(hybrid, "5:cpu:/z\n4:memory:/x\n0::/y\n", Version::One);
        assert_eq!(memory, Some("/sys/fs/cgroup/memory/x".into()));
    }

    #[test]
    fn a_cgroup_outside_of_the_mount_has_no_path() {
        let part = "28 1 0:25 /docker/1 /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n";
        assert_eq!(own_path(part, "0::/docker/1/x\n"), Some("/sys/fs/cgroup/x".into()));
        assert_eq!(own_path(part, "0::/docker/12\n"), None);
        assert_eq!(own_path(part, "0::/other\n"), None);
        assert_eq!(own_path(UNIFIED, "0::/../outside\n"), None);
    }
}
