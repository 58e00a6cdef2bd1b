//! Tasks that run in a worker's own clone: their code goes out at the submit, and their branches come back on import.

mod import;
mod submit;

pub use import::Import;
pub(super) use submit::Sources;
pub use submit::TravelNotes;

use super::Queue;
use crate::domain::remote::Bundle;
use crate::error::Error;
use crate::off_thread::off_thread;
use crate::store::StoreError;
use crate::store::ops::unused_bundles;
use crate::worktree::{Objects, WorktreeError};

/// Unpacks the chain of bundles that leads to a commit, unless the repository has it. `find` reads the bundle of a commit.
pub(crate) async fn obtain<F: Future<Output = Result<Option<Bundle>, StoreError>>>(
    find: impl Fn(String) -> F,
    objects: &Objects,
    commit: &str,
) -> Result<(), WorktreeError> {
    let (mut chain, mut next) = (Vec::new(), Some(commit.to_owned()));
    let mut seen = std::collections::HashSet::new();
    while let Some(commit) = next.take().filter(|commit| seen.insert(commit.clone())) {
        let (repository, wanted) = (objects.clone(), commit.clone());
        if off_thread(move || repository.has(&wanted)).await?? {
            break;
        }
        match find(commit.clone())
            .await
            .map_err(|error| WorktreeError::Failed(error.to_string()))?
        {
            Some(bundle) => {
                next.clone_from(&bundle.base);
                chain.push(bundle);
            }
            None => {
                let repository = objects.clone();
                off_thread(move || repository.require(&[commit])).await??;
            }
        }
    }
    let repository = objects.clone();
    off_thread(move || chain.iter().rev().try_for_each(|bundle| repository.unpack(bundle))).await?
}

impl Queue {
    /// Removes the bundles that no task needs any more.
    pub(crate) async fn prune_bundles(&self) -> Result<(), Error> {
        let unused = self.read(unused_bundles(self.shared.clock.now())).await?;
        if !unused.commits.is_empty() {
            self.write(unused).await?;
        }
        Ok(())
    }
}
