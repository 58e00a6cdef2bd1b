//! The commit that the worktree of a retry starts from.

use std::collections::HashSet;

use crate::client::worktrees::{Origins, with_origin};
use crate::client::{NewTask, Queue};
use crate::domain::merge;
use crate::domain::settings::TaskSettings;
use crate::domain::worktree::Origin;
use crate::error::Error;

/// Returns the task's origin, and a copy of the task that starts from the tip of that branch. `None` for replies and tasks with
/// a base task, which start from other work.
fn from_tip(task: &NewTask) -> Option<(Origin, NewTask)> {
    let tree = task.settings.worktree.as_ref().filter(|tree| tree.base_task.is_none())?;
    let old = tree.origin.clone().filter(|_| task.settings.reply_to().is_none())?;
    let mut new = task.clone();
    let tree = new.settings.worktree.as_mut()?;
    (tree.base, tree.origin, tree.is_default) = (Some(old.name.clone()), None, false);
    Some((old, new))
}

/// Lets a turn that continues other work merge the new commits of its base branch before it starts. Returns false if it has no
/// worktree.
pub fn take_in_base(settings: &mut TaskSettings) -> bool {
    settings.options.update_base = settings.worktree.is_some();
    settings.options.update_base
}

impl Queue {
    pub(super) async fn with_updated_base(
        &self,
        mut task: NewTask,
        origins: &mut Origins,
    ) -> Result<NewTask, Error> {
        match from_tip(&task) {
            Some((_, new)) => self.with_base(new, &HashSet::new(), origins).await,
            None => {
                take_in_base(&mut task.settings);
                Ok(task)
            }
        }
    }
}

/// Warns if a retry lacks new commits of its base branch, which may contain the fix that it needs.
pub(super) async fn old_base_warning(task: &NewTask, origins: &mut Origins) -> Option<String> {
    // A merge and stacked work always take in the new commits.
    let is_current = task.app.action_kind == merge::KIND || task.settings.options.stack;
    let (Origin { name, commit, .. }, new) = from_tip(task).filter(|_| !is_current)?;
    let tip = with_origin(new, origins).await.ok()?.settings.worktree?.origin?.commit;
    (tip != commit).then(|| format!(
        "warning: the retry starts from {commit:.7}, without the new commits of {name}; to include them, cancel it and retry with --update-base"
    ))
}
