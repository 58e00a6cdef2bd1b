//! Finds an agent's changes that the check sees and that the branch lacks.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use super::listing::{Listing, Work};
use super::{ECOSYSTEMS, Project, files, node};
use crate::process::os::created_at;
use crate::worktree::Result;
use crate::worktree::git::Git;

/// The time of this file is the end of the preparation and the setup.
const PREPARED: &str = "prepared";

#[derive(Default)]
pub(in crate::worktree) struct Drift {
    /// The files of installed packages that were edited.
    pub edited: BTreeSet<PathBuf>,
    /// The packages that the code uses and that no manifest names.
    pub undeclared: BTreeSet<String>,
}

impl Project {
    pub(crate) fn mark_prepared(&self) -> Result<()> {
        Ok(files::write(&self.protected(PREPARED), "", 0o644)?)
    }

    /// Removes the agent's empty directories, which git cannot store, and returns the rest. `git` has an index with all sources.
    pub(in crate::worktree) fn settle_drift(&self, git: &Git) -> Result<Drift> {
        let Some(since) = files::modified(&self.protected(PREPARED)) else {
            return Ok(Drift::default());
        };
        let work = Work { tree: Listing::of(git, &self.tree)?, since };
        for path in
            work.tree.untracked.iter().filter(|path| !self.checkout.root.join(path).exists())
        {
            let path = self.tree.join(path);
            if created_at(&path).is_some_and(|at| at > since) {
                // This fails for anything but an empty directory.
                let _ = fs::remove_dir(path);
            }
        }
        let undeclared = ECOSYSTEMS.iter().flat_map(|it| it.undeclared(self, &work)).collect();
        Ok(Drift { edited: node::edited(self, &work), undeclared })
    }
}
