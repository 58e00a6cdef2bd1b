//! Enforces the memory that a task has reserved.

use std::ffi::{CStr, OsStr};
use std::fs::{self, OpenOptions};
use std::io::Write;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use crate::process::cgroup::{Version, is_cgroup};

/// A cgroup with a memory limit. In version 2 it is the task's own cgroup, and in version 1 a second one.
pub(crate) struct MemoryLimit {
    path: PathBuf,
    version: Version,
}

impl MemoryLimit {
    /// Returns `None` if the limit cannot be set. The task then runs without one.
    pub(crate) fn create(path: &CStr, bytes: u64) -> Option<MemoryLimit> {
        let path = PathBuf::from(OsStr::from_bytes(path.to_bytes()));
        let version = if is_cgroup(path.parent()?) { Version::Two } else { Version::One };
        if version == Version::One {
            fs::create_dir(&path).ok()?;
        }
        let (limit, bytes) = (MemoryLimit { path, version }, bytes.to_string());
        limit.set(version.memory_limit(), &bytes)?;
        // Swapping would hide the limit, and slow down the machine. A kernel may lack these files.
        match version {
            Version::One => limit.set("memory.memsw.limit_in_bytes", &bytes),
            Version::Two => limit.set("memory.swap.max", "0"),
        };
        Some(limit)
    }

    /// Moves this process into the cgroup. Call it in the task's first process.
    pub(crate) fn enter(&self) {
        if self.version == Version::One {
            self.set("cgroup.procs", "0");
        }
    }

    /// The file that counts OOM kills in version 1. In version 2, the task's own cgroup has the count.
    pub(crate) fn oom_control(&self) -> Option<PathBuf> {
        (self.version == Version::One).then(|| self.path.join("memory.oom_control"))
    }

    fn set(&self, file: &str, value: &str) -> Option<()> {
        let mut file = OpenOptions::new().write(true).open(self.path.join(file)).ok()?;
        file.write_all(value.as_bytes()).ok()
    }
}

impl Drop for MemoryLimit {
    fn drop(&mut self) {
        if self.version == Version::One {
            let _ = fs::remove_dir(&self.path);
        }
    }
}
