//! Erases the secrets of a snapshot when its tasks have ended, and removes it when their output goes.
//!
//! Errors are only logged: the next sweep tries again.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use tracing::warn;

use super::snapshot::{directory, is_locked, secrets_of};
use crate::off_thread::off_thread;
use crate::process::disk::found;
use crate::process::slot::state_dir_of;
use crate::store::ops::{LastUser, SnapshotUse, outer_snapshots, snapshot_use, snapshots_of};
use crate::store::relocation::snapshots_outside;
use crate::store::{Reader, StoreUrl};

/// A submitter locks a snapshot a moment after creating it, so a sweep leaves a new one that no task uses.
const MIN_AGE: Duration = Duration::from_secs(60);

/// Erases the secrets of a task that has ended, unless other tasks still need them.
pub(crate) async fn release_task(reader: &Reader, store: &StoreUrl, task_id: &str) {
    if matches!(store, StoreUrl::Sqlite(_)) {
        let snapshots = reader.read(snapshots_of(vec![task_id.to_owned()])).await;
        for path in snapshots.unwrap_or_default().into_values() {
            release(reader, &path).await;
        }
    }
}

/// Removes what no task or schedule needs of a snapshot.
pub(crate) async fn release(reader: &Reader, path: &str) {
    if let Some(used) = unneeded(reader, path).await {
        remove(path, matches!(used, SnapshotUse::Unused));
    }
}

/// Checks all snapshots of a store. `has_output` tells whether the output of an ended task is still kept.
pub(crate) async fn sweep(
    reader: &Reader,
    store: &StoreUrl,
    state_dir: Option<PathBuf>,
    now: SystemTime,
    has_output: impl Fn(&LastUser) -> bool,
) {
    // Submitters may use another state directory than this worker, which may have none.
    let outer = reader.read(outer_snapshots()).await.unwrap_or_default();
    let state_dirs =
        outer.iter().filter_map(|path| state_dir_of(path.as_ref())).chain(state_dir.as_deref());
    let directories: BTreeSet<PathBuf> =
        state_dirs.filter_map(|state_dir| directory(state_dir, store)).collect();
    let list = move || -> BTreeSet<String> {
        let entries = directories
            .iter()
            .filter_map(|directory| directory.read_dir().ok())
            .flatten()
            .flatten();
        entries
            .filter_map(|entry| entry.path().with_extension("").to_str().map(str::to_owned))
            .collect()
    };
    let is_new = |path: &str| {
        fs::metadata(path).and_then(|file| file.modified()).is_ok_and(|at| at + MIN_AGE > now)
    };
    for path in off_thread(list).await.unwrap_or_default() {
        match unneeded(reader, &path).await {
            Some(SnapshotUse::Ended(last)) => remove(&path, !has_output(&last)),
            // This checks its use again, since the store may have got the new path just now.
            Some(_) if !is_new(&path) && !has_moved(reader, path.as_ref()).await => {
                release(reader, &path).await
            }
            _ => {}
        }
    }
}

/// Whether the store still knows this snapshot by its path in another state directory.
async fn has_moved(reader: &Reader, path: &Path) -> bool {
    let others = snapshots_outside(path.parent().unwrap_or(path).display().to_string());
    let Ok(others) = reader.read(others).await else { return true };
    others.iter().any(|other| Path::new(other).file_name() == path.file_name())
}

/// Returns the use of a snapshot that no task will start with any more.
async fn unneeded(reader: &Reader, path: &str) -> Option<SnapshotUse> {
    // The lock is checked first: once it is free, all tasks of the snapshot are stored.
    if state_dir_of(path.as_ref()).is_none() || is_locked(path) {
        return None;
    }
    let used = reader.read(snapshot_use(path.to_owned())).await.ok()?;
    (!matches!(used, SnapshotUse::Needed)).then_some(used)
}

fn remove(path: &str, whole: bool) {
    // A rewrite that was cut short may have left the secrets in its draft.
    for file in [secrets_of(path), format!("{path}.new").into()]
        .into_iter()
        .chain(whole.then(|| path.into()))
    {
        if let Err(error) = found(fs::remove_file(&file)) {
            warn!(%error, file = %file.display(), "cannot remove an environment snapshot");
        }
    }
}
