//! The task's own cgroup, if the system allows one.
//!
//! A cgroup is killed as a whole, so no process can fork faster than it is killed.

use std::ffi::{CStr, OsStr};
use std::fs::{self, DirBuilder, File};
use std::io::Write;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use rustix::fs::{Mode, OFlags, open, symlinkat};
use rustix::io::Errno;
use rustix::process::Pid;

use crate::guardian::protocol::files::CGROUP;
use crate::process::cgroup::is_cgroup;
use crate::process::os;

/// The cgroup of the task. Dropping this removes the cgroup if it is empty.
pub(crate) struct Cgroup {
    path: PathBuf,
    /// Exists since Linux 5.14. Open from the start, since a fork bomb can use up all descriptors.
    kill: Option<File>,
}

impl Cgroup {
    /// Makes the cgroup at `path`. Returns `None` if that fails. The guardian can find the task's processes without a
    /// cgroup, too.
    pub(crate) fn create(path: &CStr) -> Option<Self> {
        let path = Path::new(OsStr::from_bytes(path.to_bytes()));
        if !is_cgroup(path.parent()?) {
            return None;
        }
        DirBuilder::new().mode(0o755).create(path).ok()?;
        let kill = File::options().write(true).open(path.join("cgroup.kill")).ok();
        Some(Self { path: path.to_owned(), kill })
    }

    /// Links to the cgroup in the attempt's directory, so that it can be removed after this guardian was killed.
    pub(crate) fn link(&self, directory: BorrowedFd<'_>) {
        // Without the link, a worker looks for the cgroup below its own.
        let _ = symlinkat(&self.path, directory, CGROUP);
    }

    /// Opens the directory of the cgroup.
    pub(crate) fn open(&self) -> Result<OwnedFd, Errno> {
        open(&self.path, OFlags::RDONLY | OFlags::CLOEXEC, Mode::empty())
    }

    /// Forks this process. The new process is in the cgroup, and so is everything that it starts.
    pub(crate) fn fork(&self) -> Result<Option<Pid>, Errno> {
        if let Ok(directory) = self.open()
            && let Ok(forked) = os::fork_into(directory.as_fd())
        {
            return Ok(forked);
        }
        // Linux before 5.7 and some containers refuse that. To enter a cgroup later takes 10 ms on a quiet machine.
        let forked = os::fork()?;
        if forked.is_none() {
            let _ = fs::write(self.path.join("cgroup.procs"), "0");
        }
        Ok(forked)
    }

    pub(crate) fn kill(&self) {
        if let Some(mut kill) = self.kill.as_ref() {
            let _ = kill.write(b"1");
        }
    }
}

impl Drop for Cgroup {
    fn drop(&mut self) {
        let _ = fs::remove_dir(&self.path);
    }
}
