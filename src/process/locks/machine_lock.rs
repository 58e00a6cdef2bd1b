//! Locks of this machine, one for each serialization token.
//!
//! A lock is an exclusive `flock` on the file `<directory>/<token>.lock`, with the token
//! [percent-encoded](LockDir::path_of). Other programs can use it too: `flock <directory>/gpu-exclusive.lock make`.
//!
//! Processes can share a lock by passing its descriptor on. The lock is free when the last copy is closed. Nothing here
//! unlocks explicitly, because that would free the lock for all of them.
//!
//! The lock files are never removed. Otherwise one process could lock the removed file and another one its successor. In
//! case somebody else removes them, tokens and GPUs also have backup locks.
//!
//! Each task and each worker also has a lock for its id, in the file `ids`. While the lock of a task is held, a process
//! of that task may be alive on this machine. The reservations of GPUs, CPUs and memory are in that file too.

mod amounts;
mod backup;
mod bytes;
mod holder;
pub(crate) mod id_lock;
mod name;
mod own_file;

use std::collections::BTreeSet;
use std::fmt;
use std::fs;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustix::fs::{
    Access, FileType, FlockOperation, Mode, OFlags, access, chmod, fchmod, flock, fstat, mkdir,
    open,
};
use rustix::io::Errno;

pub(crate) use bytes::ByteLocks;
pub use holder::Holder;

use crate::process::disk::{self, lock};
use crate::process::os::procfs::boot_id;

/// The directory of the locks that all users of a machine share.
pub const SHARED: &str = "/run/lock/leasehold";

/// The mode of [`SHARED`]: all users can create locks, and remove only their own.
const FOR_ALL: Mode = Mode::from_bits_truncate(0o1777);
/// The mode of a lock file. `flock` needs no write permission.
const READABLE: Mode = Mode::from_bits_truncate(0o644);
/// The mode of the file `ids`. Locking a byte needs write permission.
const WRITABLE: Mode = Mode::from_bits_truncate(0o666);

/// The flags for opening a lock file. With NONBLOCK, a pipe in its place does not block.
const FLAGS: OFlags =
    OFlags::CLOEXEC.union(OFlags::NOFOLLOW).union(OFlags::NONBLOCK).union(OFlags::NOCTTY);

/// A directory of locks.
///
/// ```
/// use std::collections::BTreeSet;
/// use leasehold::internal::process::machine_lock::{LockDir, LockState};
///
/// let dir = tempfile::tempdir().unwrap();
/// let locks = LockDir::open(dir.path()).unwrap();
/// let held = locks.take(&BTreeSet::from(["gpu-exclusive".into()])).unwrap();
/// assert!(matches!(locks.look("gpu-exclusive", None), LockState::Held(_)));
/// drop(held);
/// assert_eq!(locks.look("gpu-exclusive", None), LockState::Free);
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LockDir {
    path: PathBuf,
    /// Separates the backup locks of different directories, and of machines that share a root directory.
    namespace: Arc<str>,
}

/// The state of a lock.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LockState {
    /// Nobody holds the lock.
    Free,
    /// A process holds the lock. Which one is not always known.
    Held(Option<Holder>),
    /// The lock file cannot be used, for this reason.
    Unusable(String),
}

impl LockDir {
    /// Opens a directory of locks. A missing directory is created for this user only. To share one between users,
    /// create it before, with the mode 1777.
    ///
    /// # Errors
    /// When this user cannot create files in the directory, or the file system has no locks.
    pub fn open(path: &Path) -> io::Result<LockDir> {
        disk::make_directory(path)?;
        LockDir::checked(path, OFlags::empty())
    }

    /// Opens [`SHARED`], and creates it if it is missing.
    ///
    /// # Errors
    /// As [`LockDir::open`]. Also when the directory is a symbolic link, which any user could have created.
    pub fn shared() -> io::Result<LockDir> {
        LockDir::for_all(Path::new(SHARED))
    }

    fn for_all(path: &Path) -> io::Result<LockDir> {
        match mkdir(path, FOR_ALL) {
            // `mkdir` applies the umask of this process.
            Ok(()) => chmod(path, FOR_ALL)?,
            Err(Errno::EXIST) => {}
            Err(error) => return Err(error.into()),
        }
        LockDir::checked(path, OFlags::NOFOLLOW)
    }

    fn checked(path: &Path, flags: OFlags) -> io::Result<LockDir> {
        let flags = flags | OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC;
        let directory = open(path, flags, Mode::empty())?;
        access(path, Access::WRITE_OK | Access::EXEC_OK)?;
        // Fails on a file system without locks. Another process may have locked the directory, which does not matter.
        match flock(&directory, FlockOperation::NonBlockingLockShared) {
            Ok(()) | Err(Errno::WOULDBLOCK) => {}
            Err(error) => return Err(error.into()),
        }
        let (real, boot) = (fs::canonicalize(path)?, boot_id().unwrap_or_default());
        let namespace = format!("{} {boot}", real.display()).into();
        Ok(LockDir { path: std::path::absolute(path)?, namespace })
    }

    /// The path of the directory.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the path of a token's lock file.
    ///
    /// The name is the token and `.lock`. All bytes of the token except ASCII letters, digits and `-._~` become `%XX`.
    /// If the name would be longer than 255 bytes, its first 200 are followed by `+` and a hash of the token (128-bit
    /// FNV-1a, in hex).
    pub fn path_of(&self, token: &str) -> PathBuf {
        self.path.join(name::file_name(token))
    }

    /// Takes all of these locks, or none. To free a lock, close its descriptor and all copies. The descriptors are
    /// close-on-exec.
    ///
    /// # Errors
    /// The first unavailable token. [`LockDir::look`] returns the reason.
    pub fn take(&self, tokens: &BTreeSet<String>) -> Result<Vec<OwnedFd>, String> {
        // The set is sorted. So if two processes want the same locks, one of them gets all.
        let take = |token: &String| {
            let file = self.file(token).ok()?;
            lock(&file).ok()?.then_some(file)
        };
        tokens.iter().map(|token| take(token).ok_or_else(|| token.clone())).collect()
    }

    /// As [`LockDir::take`], with the backup locks.
    pub(crate) fn take_with_backup(
        &self,
        tokens: &BTreeSet<String>,
    ) -> Result<Vec<OwnedFd>, String> {
        let locks = self.take(tokens)?;
        if tokens.is_empty() {
            return Ok(locks);
        }
        let backup = self.backup();
        match tokens.iter().find(|token| !backup.take(token)) {
            Some(held) => Err(held.clone()),
            None => Ok(backup.root.into_iter().chain(locks).collect()),
        }
    }

    /// Takes a token's lock together with others, which excludes [`LockDir::take`]. Returns nothing if that has the lock.
    pub(crate) fn share(&self, token: &str) -> io::Result<Option<Vec<OwnedFd>>> {
        let (file, backup) = (self.file(token)?, self.backup());
        match flock(&file, FlockOperation::NonBlockingLockShared) {
            Ok(()) => {
                Ok(backup.share(token).then(|| backup.root.into_iter().chain([file]).collect()))
            }
            Err(Errno::WOULDBLOCK) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    /// Returns the state of a lock. This takes a free lock for a moment.
    ///
    /// It can block while it searches all processes for the holder. `known` is the holder of the last call, which is
    /// checked first.
    pub fn look(&self, token: &str, known: Option<&Holder>) -> LockState {
        let looked = self.file(token).and_then(|file| match lock(&file)? {
            true if self.backup().is_held(token) => Ok(LockState::Held(None)),
            true => Ok(LockState::Free),
            false => match holder::find(&file, &name::file_name(token), known) {
                // The holder may have freed it since.
                None if lock(&file)? => Ok(LockState::Free),
                holder => Ok(LockState::Held(holder)),
            },
        });
        looked.unwrap_or_else(|error| LockState::Unusable(error.to_string()))
    }

    /// Takes the lock for the id of a task or a worker. Returns nothing if the lock is held.
    ///
    /// # Errors
    /// When the file `ids` cannot be used.
    pub fn take_id(&self, id: &str) -> io::Result<Option<OwnedFd>> {
        let file = self.ids().or_else(|_| {
            crate::process::damage::make_way_for_file(&self.path.join(id_lock::FILE));
            self.ids()
        })?;
        Ok(id_lock::take(file.as_fd(), id)?.then_some(file))
    }

    /// Returns the state of the lock for an id, without the holder. This neither takes the lock nor creates a file.
    pub fn look_at_id(&self, id: &str) -> LockState {
        let file = match open(self.path.join(id_lock::FILE), FLAGS | OFlags::RDONLY, Mode::empty())
        {
            // No id was ever locked.
            Err(Errno::NOENT) if self.path.exists() => return LockState::Free,
            file => file.map_err(io::Error::from),
        };
        match file.and_then(|file| id_lock::is_taken(file.as_fd(), id)) {
            Ok(true) => LockState::Held(None),
            Ok(false) => LockState::Free,
            Err(error) => LockState::Unusable(error.to_string()),
        }
    }

    /// Identifies this file `ids` and this boot of the machine. Two workers with the same value see the same locks.
    ///
    /// # Errors
    /// When the file `ids` cannot be used, or the kernel has no boot id.
    pub fn machine(&self) -> io::Result<String> {
        let file = fstat(self.ids()?)?;
        Ok(format!("{}:{:x}:{}", boot_id()?, file.st_dev, file.st_ino))
    }

    fn file(&self, token: &str) -> io::Result<OwnedFd> {
        self.open_file(&self.path_of(token), OFlags::RDONLY, READABLE)
    }

    fn ids(&self) -> io::Result<OwnedFd> {
        self.open_file(&self.path.join(id_lock::FILE), OFlags::RDWR, WRITABLE)
    }

    /// Recreates the directory if it was deleted. No task could start without it.
    fn open_file(&self, path: &Path, access: OFlags, mode: Mode) -> io::Result<OwnedFd> {
        if let Some(file) = disk::found(open_or_make(path, access, mode))? {
            return Ok(file);
        }
        if self.path == Path::new(SHARED) { LockDir::shared() } else { LockDir::open(&self.path) }?;
        open_or_make(path, access, mode)
    }
}

/// Opens a lock file, and creates it if it is missing.
fn open_or_make(path: &Path, access: OFlags, mode: Mode) -> io::Result<OwnedFd> {
    let flags = FLAGS | access;
    let file = loop {
        // First without CREATE: `fs.protected_regular` forbids that flag for another user's file.
        match open(path, flags, Mode::empty()) {
            Err(Errno::NOENT) => {}
            opened => break opened?,
        }
        match open(path, flags | OFlags::CREATE | OFlags::EXCL, mode) {
            Err(Errno::EXIST) => {}
            made => {
                let made = made?;
                fchmod(&made, mode)?;
                break made;
            }
        }
    };
    match FileType::from_raw_mode(fstat(&file)?.st_mode) {
        FileType::RegularFile => Ok(file),
        _ => Err(io::Error::other("it is not a regular file")),
    }
}

impl LockState {
    /// The holder, if known.
    pub fn holder(&self) -> Option<&Holder> {
        match self {
            LockState::Held(holder) => holder.as_ref(),
            LockState::Free | LockState::Unusable(_) => None,
        }
    }
}

impl fmt::Display for LockState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LockState::Free => f.write_str("free"),
            LockState::Held(Some(holder)) => write!(f, "held by {holder}"),
            LockState::Held(None) => f.write_str("held by a process that cannot be seen from here"),
            LockState::Unusable(error) => write!(f, "unusable: {error}"),
        }
    }
}

#[cfg(test)]
mod tests;
