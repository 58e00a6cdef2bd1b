//! The files of a checkout that no commit has as they are, and that a worktree or a box therefore lacks.

use std::io;
use std::path::{Path, PathBuf};

use leasehold::internal::Git;
use serde::{Deserialize, Serialize};

/// A forwarded command gets the names in a variable, and Linux limits that to 128 KiB.
const MAX_SENT_BYTES: usize = 16 * 1024;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Uncommitted {
    /// Files that git knows. Paths start at the root of the checkout.
    pub changed: Vec<String>,
    /// Files and whole directories that it neither knows nor ignores.
    pub untracked: Vec<String>,
}

impl Uncommitted {
    /// The arguments of git, to run at the root. `inputs` are the files that the command has read, which need no commit.
    pub(crate) fn arguments(root: &Path, inputs: &[PathBuf]) -> Vec<String> {
        let status = ["status", "--porcelain", "-z", "--no-renames", "--untracked-files=normal"];
        // The project file is read from the checkout too.
        let paths = ["--", ".", ":(exclude,glob)**/.leasehold.toml"];
        let inputs = inputs.iter().filter_map(|path| path.strip_prefix(root).ok()?.to_str());
        let excluded = inputs.map(|path| format!(":(exclude,literal){path}"));
        status.into_iter().chain(paths).map(str::to_owned).chain(excluded).collect()
    }

    /// Reads what git prints for those arguments.
    pub(crate) fn parse(output: &str) -> Uncommitted {
        let mut files = Uncommitted::default();
        for entry in output.split_terminator('\0') {
            match entry.split_at_checked(3) {
                Some(("?? ", path)) => files.untracked.push(path.into()),
                Some((_, path)) => files.changed.push(path.into()),
                None => {}
            }
        }
        files
    }

    pub(crate) fn read(root: &Path, inputs: &[PathBuf]) -> io::Result<Uncommitted> {
        Ok(Uncommitted::parse(&Git::at(root).text(Uncommitted::arguments(root, inputs))?))
    }

    /// Whether a laptop may send these names to its box.
    pub(crate) fn can_travel(&self) -> bool {
        let names = self.changed.iter().chain(&self.untracked);
        names.map(String::len).sum::<usize>() <= MAX_SENT_BYTES
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.changed.is_empty() && self.untracked.is_empty()
    }
}
