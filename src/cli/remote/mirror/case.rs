//! Git keeps each reference in a file. On a disk that ignores case, as on macOS, `leasehold/fix` would overwrite `leasehold/Fix`.
//!
//! The box avoids such names for the branches of tasks. The laptop keeps any other such branch under a name of its own.

use std::path::Path;

use super::{INCOMING, short};
use crate::cli::link::messages::digest;

/// Git's own `core.ignoreCase` is wrong after a repository was copied to another disk.
pub(super) fn is_ignored(git_directory: &Path) -> bool {
    git_directory.join("REFS").exists()
}

/// A name for the box's commit that shares no file with that of another branch.
pub(super) fn incoming(name: &str) -> String {
    format!("{INCOMING}{:.8}/{}", digest(name), short(name))
}
