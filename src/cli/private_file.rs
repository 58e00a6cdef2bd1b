//! Temporary files that only this user can read. They are removed on drop.

use std::io;
use std::path::Path;

use tempfile::{Builder, NamedTempFile};

/// Creates a file with a random name in the directory for temporary files.
pub(crate) fn temporary(suffix: &str) -> io::Result<NamedTempFile> {
    Builder::new().prefix("leasehold-").suffix(suffix).tempfile()
}

/// Creates a file in the directory of `path`, so that a rename can give it that name.
pub(crate) fn beside(path: &Path) -> io::Result<NamedTempFile> {
    Builder::new().prefix(".leasehold-").tempfile_in(std::path::absolute(path)?.with_file_name(""))
}
