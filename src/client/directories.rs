//! Which directories the tasks of a queue depend on. A box asks before it changes or removes a checkout.

use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;

use super::{Queue, WorkState};
use crate::domain::schedule::ScheduledTask;
use crate::domain::settings::TaskSettings;
use crate::error::Error;
use crate::off_thread::off_thread;
use crate::store::ops::directories::{DirectoryUse, directory_uses};
use crate::store::ops::{similar_batches, stored_results};
use crate::worktree::mirror::laptop;

/// Counts the tasks of each directory. Ended tasks take longer to count.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn used_directories(queue: &Queue, with_ended: bool) -> Result<Vec<DirectoryUse>, Error> {
    queue.read(directory_uses(with_ended)).await
}

/// The directories in which schedules queue their tasks.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn scheduled_directories(queue: &Queue) -> Result<Vec<String>, Error> {
    let schedules = queue.schedules().await?.into_iter();
    let tasks = schedules.filter_map(|it| serde_json::from_str::<ScheduledTask>(&it.task.0).ok());
    Ok(tasks.filter_map(|task| task.settings.cwd).collect())
}

/// The directories of the batches with this name.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn batch_directories(queue: &Queue, name: &str) -> Result<BTreeSet<String>, Error> {
    let batches = queue.read(similar_batches(name.into(), None)).await?;
    Ok(batches.iter().filter_map(|it| Some(it.home.as_ref()?.path().to_owned())).collect())
}

/// What a task with a worktree has left in a repository.
#[derive(Debug, Clone)]
pub struct LeftWork {
    /// The root of its checkout.
    pub repository: String,
    /// Its own branch.
    pub branch: Option<String>,
    /// Whether it has a kept worktree, or a branch that its user has neither taken nor dropped.
    pub is_open: bool,
}

/// The work in the repositories that `is_wanted` accepts.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn left_work(
    queue: &Queue,
    is_wanted: impl Fn(&str) -> bool,
) -> Result<Vec<LeftWork>, Error> {
    let mut results = queue.abridged().read(stored_results(None)).await?;
    results.retain(|it| is_wanted(&it.tree.repository));
    let states = queue.work_states(results.iter().map(|it| &it.task)).await?;
    let kept = BTreeSet::from_iter(queue.kept_worktrees().await?.into_iter().map(|it| it.tree_id));
    let left = results.into_iter().map(|result| {
        let state = states.get(&result.task.id).map(|work| work.state);
        let is_settled = matches!(state, Some(WorkState::Taken | WorkState::Dropped));
        let tree = result.tree;
        let is_open = kept.contains(&tree.tree_id) || tree.branch.is_some() && !is_settled;
        LeftWork { repository: tree.repository, branch: tree.branch, is_open }
    });
    Ok(left.collect())
}

/// On a box, gives the directories of these new tasks the laptop's code. Call it just before they are stored, since it may also
/// change the code of unfinished tasks.
pub(super) async fn catch_up<'a>(
    tasks: impl IntoIterator<Item = &'a TaskSettings>,
) -> Result<(), Error> {
    let Some(laptop) = laptop() else { return Ok(()) };
    let in_place = tasks.into_iter().filter(|settings| settings.worktree.is_none());
    let directories =
        BTreeSet::from_iter(in_place.filter_map(|it| it.cwd.as_ref().map(PathBuf::from)));
    let update = move || directories.iter().try_for_each(|it| laptop.catch_up(it));
    let updated = off_thread(update).await.unwrap_or_else(|error| Err(io::Error::other(error)));
    updated.map_err(|source| Error::Checkout { source })
}
