//! Checks at the submit that a task can be merged later.

use std::collections::HashMap;

use super::in_repository;
use crate::client::{NewTask, Queue};
use crate::domain::merge::base_branch;
use crate::error::{Error, InvalidArgument};
use crate::store::StoreUrl;

impl Queue {
    /// Binds a task with the option `merge` to this repository, if other hosts may have clones at its path.
    pub(in crate::client) fn bind_to_repository(&self, task: &mut NewTask, identity: Option<u64>) {
        task.settings.options.merge_repository =
            identity.filter(|_| matches!(self.url(), StoreUrl::Postgres(_)));
    }
}

/// The identities of the repositories that have passed [`check_target`], by path and base.
pub(in crate::client) type Targets = HashMap<(String, String), Option<u64>>;

/// Refuses a task with the option `merge` whose base can have no merged branch. Returns the identity of its repository.
pub(in crate::client) async fn check_target(
    task: &NewTask,
    known: &mut Targets,
) -> Result<Option<u64>, Error> {
    let origin = task.settings.worktree.as_ref().and_then(|tree| tree.origin.as_ref());
    let Some(origin) = origin.filter(|_| task.settings.options.merge) else { return Ok(None) };
    let key = (origin.repository.clone(), base_branch(&origin.name).to_owned());
    if let Some(identity) = known.get(&key) {
        return Ok(*identity);
    }
    let base = key.1.clone();
    // A reply may come from a host that lacks the repository.
    let found =
        in_repository(&key.0, move |it| Ok((it.objection(&base)?, it.identity()?))).await.ok();
    if let Some((Some((why, rule)), _)) = found {
        let given = format!("queued with merge (--merge, or the project file), since {why}");
        return Err(InvalidArgument { what: "a task", given, rule }.into());
    }
    Ok(*known.entry(key).or_insert(found.map(|(_, identity)| identity)))
}
