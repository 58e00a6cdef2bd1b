//! Recognizes a project that was renamed or moved: its old directory is gone, and it has commits of the batch's tasks.

use std::path::Path;

use crate::client::Queue;
use crate::client::merge::in_repository;
use crate::domain::checkouts::{Checkouts, Home};
use crate::domain::describe::quoted;
use crate::error::Error;
use crate::store::ops::{PlacedBatch, batch_members};

/// Allows for commits from a host whose clock is behind, in seconds.
const CLOCK_MARGIN: f64 = 86_400.0;

#[derive(Debug, Clone)]
pub(super) struct Moved {
    from: String,
    to: String,
}

impl Moved {
    pub fn warning(&self) -> String {
        let (from, to) = (quoted(&self.from), quoted(&self.to));
        format!(
            "this project has moved; to reach its earlier tasks, run `leasehold relocate --moved {from} {to}`"
        )
    }
}

pub(super) fn is_gone(home: &Home) -> bool {
    !Path::new(home.path()).exists()
}

impl Queue {
    /// Updates the home of each batch whose project has moved to `scope`. The store is not changed.
    pub(super) async fn follow_move(
        &self,
        batches: &mut [PlacedBatch],
        scope: &Checkouts,
    ) -> Result<Option<Moved>, Error> {
        let is_lost = |home: &Home| scope.excludes(home) && is_gone(home);
        let lost = batches.iter_mut().filter(|it| it.home.as_ref().is_some_and(is_lost));
        let lost = Vec::from_iter(lost);
        let Some(first) = lost.iter().map(|it| it.row.created_at).reduce(f64::min) else {
            return Ok(None);
        };
        let to = scope.root();
        let committed = in_repository(&to, move |it| it.committed_tasks(first - CLOCK_MARGIN));
        let Some(committed) = committed.await.ok().filter(|ids| !ids.is_empty()) else {
            return Ok(None);
        };
        let mut moved = None;
        for batch in lost {
            let members = batch_members(batch.row.id.clone(), Vec::new(), 0, u32::MAX);
            if self.read(members).await?.iter().any(|it| committed.contains(&it.task_id))
                && let Some(old) = batch.home.replace(Home::Root(to.clone()))
            {
                moved.get_or_insert(Moved { from: old.path().into(), to: to.clone() });
            }
        }
        Ok(moved)
    }
}
