//! A second copy of each token's and each GPU's lock, which survives the deletion of the lock files.
//!
//! The copies are byte locks on the root directory. A directory has only shared locks, so a process first takes its own and
//! then checks for others. They cannot replace the files, which other containers, earlier releases and `flock` rely on.

use std::os::fd::{AsFd, OwnedFd};
use std::sync::Arc;

use rustix::fs::{Mode, OFlags, open};

use super::{LockDir, id_lock};

/// Holds its locks until its descriptor is closed, and does not see its own. Without a readable root directory, all are free.
#[derive(Debug)]
pub(super) struct BackupLocks {
    pub root: Option<OwnedFd>,
    namespace: Arc<str>,
}

impl LockDir {
    pub(super) fn backup(&self) -> BackupLocks {
        let root = open("/", OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty());
        BackupLocks { root: root.ok(), namespace: Arc::clone(&self.namespace) }
    }
}

impl BackupLocks {
    /// Takes a lock exclusively. After a failure, drop `self` to withdraw the attempt.
    pub fn take(&self, name: &str) -> bool {
        self.set("exclusive", name);
        !self.is_held(name)
    }

    /// As [`take`](Self::take), together with others.
    pub fn share(&self, name: &str) -> bool {
        self.set("shared", name);
        !self.is_held_alone(name)
    }

    pub fn is_held(&self, name: &str) -> bool {
        self.is_held_alone(name) || self.is_set("shared", name)
    }

    pub fn is_held_alone(&self, name: &str) -> bool {
        self.is_set("exclusive", name)
    }

    fn set(&self, mode: &str, name: &str) {
        if let Some(root) = &self.root {
            let _ = id_lock::share(root.as_fd(), &self.id(mode, name));
        }
    }

    fn is_set(&self, mode: &str, name: &str) -> bool {
        let is_taken = |root: &OwnedFd| id_lock::is_taken(root.as_fd(), &self.id(mode, name));
        self.root.as_ref().is_some_and(|root| is_taken(root).unwrap_or(false))
    }

    fn id(&self, mode: &str, name: &str) -> String {
        format!("{mode} {name} {}", self.namespace)
    }
}
