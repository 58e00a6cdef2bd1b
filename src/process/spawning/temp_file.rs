//! The temporary file of a task.

use std::fs::OpenOptions;
use std::hash::{BuildHasher, Hasher, RandomState};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use crate::process::login::temp_dir;

/// A file that is removed when this value is dropped.
pub(crate) struct OwnedFile(PathBuf);

impl OwnedFile {
    /// Writes a new `leasehold-*.yaml` with mode 0600 in the directory for temporary files. The path
    /// is absolute, because the task may run in another directory.
    pub(crate) fn create(contents: &[u8]) -> io::Result<Self> {
        let directory = std::path::absolute(temp_dir())?;
        // A random name, so that no other user can create the file first.
        let random = RandomState::new().build_hasher().finish();
        let path = directory.join(format!("leasehold-{random:016x}.yaml"));
        let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&path)?;
        let owned = Self(path);
        file.write_all(contents)?;
        Ok(owned)
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for OwnedFile {
    fn drop(&mut self) {
        if let Err(error) = std::fs::remove_file(&self.0)
            && error.kind() != io::ErrorKind::NotFound
        {
            tracing::warn!(path = ?self.0, %error, "a temporary file could not be removed");
        }
    }
}
