//! Finds the snapshots and the worktrees of a state directory that was moved or copied.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::Duration;

use tracing::{info, warn};

use super::{ACTOR, home_of, is_gone, unwritable};
use crate::clock::{Clock, SystemClock};
use crate::config::host_name;
use crate::domain::moves::Moves;
use crate::domain::pause::{Pause, Scope};
use crate::domain::transition::Principal;
use crate::environment::{directory, moving, state_dir_beside};
use crate::error::Error;
use crate::process::LockTable;
use crate::process::os;
use crate::process::slot::{ENVIRONMENTS, Slot, state_dir_of};
use crate::store::ops::{StorePause, store_id, worktrees_of};
use crate::store::relocation::{MoveTree, ReplaceSnapshots, snapshots_outside};
use crate::store::{Mode, Store, StoreUrl};
use crate::worktree::{Tree, Trees};

/// How long to wait for another process that is updating a tree.
pub(super) const LOCK_PATIENCE: Duration = Duration::from_secs(10);

/// Takes over the files in the state directory of a worker. Returns how many snapshots and worktrees have new paths.
pub(crate) fn follow_state_dir(
    store: &mut Store,
    state_dir: &Path,
) -> Result<(usize, usize), Error> {
    Ok((snapshots(store, state_dir, true)?, trees(store, state_dir, &|_| true)?))
}

/// The same for a command that changes tasks. In a copy, it would otherwise erase the files of the original.
///
/// `state_dir` may be only a default that no worker uses, so it gets no files that the store can still use where they are.
///
/// # Errors
/// The store or the directory cannot be written.
pub fn follow_before_change(url: &StoreUrl, state_dir: Option<&Path>) -> Result<(), Error> {
    let Some(beside) = state_dir_beside(url) else { return Ok(()) };
    let places = [&*beside].into_iter().chain(state_dir.filter(|other| *other != beside));
    for place in places
        .filter(|place| [ENVIRONMENTS, "worktrees"].iter().any(|name| place.join(name).is_dir()))
    {
        let mut store = Store::open(url, Mode::Write)?;
        let id = store.read(&store_id())?;
        snapshots(&mut store, place, false)?;
        trees(&mut store, place, &|old| {
            is_gone(old) || place == beside && has_worker(old, &id) != Some(true)
        })?;
    }
    Ok(())
}

/// Whether a worker of this store is running in the state directory of a tree.
fn has_worker(tree: &Path, store_id: &str) -> Option<bool> {
    let (slots, locks) =
        (Slot::paths(tree.ancestors().nth(2)?, store_id).ok()?, LockTable::read().ok()?);
    Some(slots.iter().any(|slot| matches!(Slot::worker_pid(slot, &locks), Ok(Some(_)))))
}

fn snapshots(store: &mut Store, state_dir: &Path, is_of_worker: bool) -> Result<usize, Error> {
    let own = directory(state_dir, store.url()).filter(|_| store.url().check_private().is_ok());
    let Some(own) = own.filter(|own| own.to_str().is_some()) else { return Ok(0) };
    let (mut paths, mut lost_home) = (BTreeMap::new(), None);
    for stored in store.read(&snapshots_outside(own.display().to_string()))? {
        let old = Path::new(&stored);
        let of_store = state_dir_of(old).and(old.parent()).and_then(Path::file_name);
        let (Some(of_store), Some(name)) = (of_store, old.file_name()) else { continue };
        // The directory is named after the path of the store.
        let has_store_moved = !own.ends_with(of_store);
        let (brought, new) = (own.with_file_name(of_store).join(name), own.join(name));
        if brought == old || !(is_of_worker || has_store_moved || !old.exists()) {
            continue;
        }
        if has_store_moved && brought.exists() {
            moving::transfer(&brought, &new, false).map_err(unwritable(state_dir))?;
        } else if has_store_moved && is_of_worker && !new.exists() && old.exists() {
            // A backup was restored beside the original queue, which still needs its files.
            moving::transfer(old, &new, true).map_err(unwritable(state_dir))?;
        }
        if new.exists() {
            let new = new.display().to_string();
            lost_home = lost_home.or_else(|| {
                home_of(&new).filter(|home| old.starts_with(home) && has_left(home, &own))
            });
            paths.insert(stored, new);
        }
    }
    if let Some(home) = lost_home {
        // Each task would fail for its directory, or work on the old copy of its project.
        let reason =
            format!("it has moved, and its tasks still name {home}; run `leasehold relocate`");
        warn!("pausing the queue: {reason}");
        let (since, by) = (SystemClock.now(), Principal::system(ACTOR));
        store.write(&StorePause(Pause { scope: Scope::Queue, since, by, reason: Some(reason) }))?;
    }
    let count = paths.len();
    if count > 0 {
        os::sync_file_system(&own).map_err(unwritable(state_dir))?;
        store.write(&ReplaceSnapshots { paths, search: None })?;
        info!(count, "found the environment snapshots of a queue that has moved");
    }
    Ok(count)
}

/// Whether a home directory is gone, or its snapshots were copied to the current one.
fn has_left(old_home: &str, snapshots: &Path) -> bool {
    let is_copy = |home| {
        snapshots.starts_with(&home)
            && fs::canonicalize(home).ok() != fs::canonicalize(old_home).ok()
    };
    is_gone(old_home) || std::env::home_dir().is_some_and(is_copy)
}

/// `replaces` decides whether the tree here takes the place of the one at the stored path.
fn trees(
    store: &mut Store,
    state_dir: &Path,
    replaces: &dyn Fn(&Path) -> bool,
) -> Result<usize, Error> {
    let mut count = 0;
    for (path, record) in Trees::new(state_dir, &store.read(&store_id())?).records() {
        let Some(stored) = store.read(&worktrees_of(vec![record.task_id]))?.pop() else { continue };
        let new = path.to_string_lossy();
        // A later attempt has its own tree, on another worker.
        if stored.path == new || stored.attempt != record.attempt || !replaces(stored.path.as_ref())
        {
            continue;
        }
        let Ok(Some(mut tree)) = Tree::lock(&path, LOCK_PATIENCE) else { continue };
        let updated = tree.relocate(&stored.path, &Moves::default(), &host_name());
        if updated.is_ok() {
            store.write(&MoveTree { task_id: &stored.task_id, path: &new })?;
            count += 1;
        }
        if let Err(error) = updated.and_then(|()| tree.reconnect()) {
            warn!(%error, worktree = %new, "cannot repair a worktree that has moved: run `leasehold relocate`");
        }
    }
    Ok(count)
}
