//! New files that only this user can read.

use std::fs::File;
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use super::link::messages::random_id;

/// Fails if the path exists, so it never opens a file or a link that another user has put there.
pub(crate) fn create(path: &Path) -> io::Result<File> {
    File::options().read(true).write(true).create_new(true).mode(0o600).open(path)
}

/// Creates a file with a random name in the directory for temporary files. The caller removes it.
pub(crate) fn temporary(extension: &str) -> io::Result<(PathBuf, File)> {
    let path = std::env::temp_dir().join(format!("leasehold-{:.12}.{extension}", random_id()?));
    create(&path).map(|file| (path, file))
}
