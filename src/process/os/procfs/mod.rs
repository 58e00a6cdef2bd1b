//! Reads `/proc`: about any `process`, about the `machine`, and here about this process.

mod machine;
mod process;

use std::fs;
use std::io;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};

use rustix::fs::{Mode, OFlags, open};
use rustix::io::Errno;

pub(crate) use machine::*;
pub use process::*;

/// The program of this process, even if another version was installed since.
pub const OWN_PROGRAM: &str = "/proc/self/exe";
/// The paths by which people name standard input.
pub const STDIN_PATHS: [&str; 3] = ["/dev/stdin", "/dev/fd/0", "/proc/self/fd/0"];

/// A short path to an open file or directory, which also works if that has no name.
pub(crate) fn path_of(file: impl AsFd) -> String {
    format!("/proc/self/fd/{}", file.as_fd().as_raw_fd())
}

/// Opens the list of this thread's children, which has a blank after each id.
pub(crate) fn open_children() -> Result<OwnedFd, Errno> {
    open("/proc/thread-self/children", OFlags::RDONLY | OFlags::CLOEXEC, Mode::empty())
}

/// The mounts in the format of `mountinfo`. Reading them touches no other file system.
pub(crate) fn mounts() -> io::Result<String> {
    fs::read_to_string("/proc/self/mountinfo")
}

/// The cgroups of this process, as in [`cgroups_of`].
pub fn own_cgroups() -> String {
    fs::read_to_string("/proc/self/cgroup").unwrap_or_default()
}
