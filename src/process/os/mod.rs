//! The operating system. Only this folder names a path in `/proc`, calls the C library, or uses a call that macOS lacks.
//!
//! Workers need Linux. On macOS the program is only a *client* of `--remote`. Set `LEASEHOLD_CLIENT_ONLY=1` to build that client on
//! Linux, which is how it is tested.
//!
//! | part | contents | in a client |
//! |---|---|---|
//! | `linux/` | the calls that only Linux has | replaced by `portable.rs`, whose functions fail or do nothing |
//! | [`procfs`], [`lock_table`], [`cgroup`], [`file_system`] | read `/proc` and other tables of Linux | never called |
//! | `unix.rs`, `groups.rs`, [`signals`], [`users`], [`libraries`] | the C library of any Unix | the same |
//! | `macos.rs` | all code that cannot run on Linux | only on macOS |

pub mod cgroup;
pub mod file_system;
mod groups;
pub(crate) mod libraries;
pub(crate) mod lock_table;
#[cfg(target_os = "macos")]
mod macos;
pub(crate) mod procfs;
pub mod signals;
#[cfg_attr(client_only, path = "portable.rs")]
#[cfg_attr(not(client_only), path = "linux/mod.rs")]
mod system;
mod unix;
pub(crate) mod users;

pub(crate) use groups::group_of;
pub use groups::is_foreground;
#[cfg(target_os = "macos")]
pub use macos::sync_file;
pub use system::*;
pub(crate) use unix::*;

/// Whether this build can only send commands to a box, and has no store or worker of its own.
pub const IS_CLIENT: bool = cfg!(client_only);

/// The kernel passes at most this many descriptors with one message.
pub(crate) const MAX_DESCRIPTORS: usize = 253;

/// The process at the other end of a Unix socket.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Peer {
    /// Its user.
    pub user: rustix::process::Uid,
    /// Its id when it connected.
    pub process: rustix::process::Pid,
}

/// The kind of a lock on a range of bytes.
#[derive(Debug, Clone, Copy)]
pub(crate) enum RangeLock {
    Shared,
    Exclusive,
}

/// Returns once the file is on the disk.
///
/// # Errors
/// It may not be there.
#[cfg(not(target_os = "macos"))]
pub fn sync_file(file: &std::fs::File) -> std::io::Result<()> {
    Ok(rustix::fs::fsync(file)?)
}
