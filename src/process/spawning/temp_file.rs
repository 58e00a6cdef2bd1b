//! The temporary file of a task.

use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use tempfile::{Builder, TempPath};

use crate::process::login::temp_dir;

/// A file that is removed when this value is dropped.
pub(crate) struct OwnedFile(TempPath);

impl OwnedFile {
    /// Writes a new `leasehold-*.yaml` with mode 0600 in the directory for temporary files. The path
    /// is absolute, because the task may run in another directory.
    pub(crate) fn create(contents: &[u8]) -> io::Result<Self> {
        // `tempfile_in` would hide the errno, which decides whether a start is tried again.
        let create =
            |path: &Path| File::options().write(true).create_new(true).mode(0o600).open(path);
        let file =
            Builder::new().prefix("leasehold-").suffix(".yaml").make_in(temp_dir(), create)?;
        file.as_file().write_all(contents)?;
        Ok(Self(file.into_temp_path()))
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }
}
