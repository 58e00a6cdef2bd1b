//! Copes with damaged entries of the state directory.

use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use rustix::io::Errno;
use tracing::warn;

use super::disk;

/// Returns nothing if the entry is missing, is of the wrong type, cannot be parsed, or lies on a bad sector.
pub(crate) fn intact<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if is_damage(&error) => Ok(None),
        result => result.map(Some),
    }
}

pub(crate) fn is_damage(error: &io::Error) -> bool {
    use ErrorKind::{InvalidData, IsADirectory, NotADirectory, NotFound};
    matches!(error.kind(), NotFound | InvalidData | IsADirectory | NotADirectory)
        || Errno::from_io_error(error) == Some(Errno::IO)
}

/// The name under which a damaged entry is kept for its owner to look at.
pub fn aside(path: &Path) -> PathBuf {
    // No entry that was moved aside earlier can have the same inode.
    let inode = path.symlink_metadata().map_or(0, |found| found.ino());
    let mut name = path.as_os_str().to_owned();
    name.push(format!(".damaged-{inode}"));
    name.into()
}

/// Moves a directory aside that is where a file belongs.
pub(crate) fn make_way_for_file(path: &Path) {
    // With the slash, the kernel moves only a directory. So the file of a process that was faster stays.
    if path.symlink_metadata().is_ok_and(|found| found.is_dir())
        && fs::rename(path.join(""), aside(path)).is_ok()
    {
        warn!(path = %path.display(), "found a directory instead of a file, and moved it aside");
    }
}

/// Creates a directory. Moves a file aside that is in its place, or in that of one of its `own_parents` nearest parents.
pub(crate) fn make_directory(path: &Path, own_parents: usize) -> io::Result<()> {
    disk::make_directory(path).or_else(|_| {
        for path in path.ancestors().take(own_parents + 1).filter(|path| path.is_file()) {
            // Neither call works on a directory. So the one of a process that was faster stays.
            if fs::hard_link(path, aside(path)).and_then(|()| fs::remove_file(path)).is_ok() {
                warn!(path = %path.display(), "found a file instead of a directory, and moved it aside");
            }
        }
        disk::make_directory(path)
    })
}
