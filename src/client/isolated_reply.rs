//! Gathers what the code of a reply would be run by, and has its [confinement] decided.

use std::collections::HashSet;

use super::Queue;
use crate::domain::isolated_reply::{Unconfined, confinement, followers_among};
use crate::domain::isolation::Isolation;
use crate::domain::settings::TaskSettings;
use crate::error::Error;
use crate::store::ops::{find_task, settings_of, tasks_with_worktree};

/// Returns the weakest isolation at which the code of a reply would run, or why some of it would run without any.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn isolation_of_reply(
    queue: &Queue,
    reply: &TaskSettings,
) -> Result<Result<Isolation, Unconfined>, Error> {
    if let Err(why) = confinement(reply, &[]) {
        return Ok(Err(why));
    }
    Ok(confinement(reply, &queue.followers(reply).await?))
}

/// Keeps merges from running the code of a reply with less isolation than this.
pub fn set_min_isolation(reply: &mut TaskSettings, level: Isolation) {
    reply.options.min_isolation = Some(level);
}

impl Queue {
    /// The tasks that would start from the result of a reply, each with its name. Ended ones count, since a client can retry them.
    async fn followers(&self, reply: &TaskSettings) -> Result<Vec<(String, TaskSettings)>, Error> {
        // A base task stands for its latest retry, so the earlier tries of this work lead to it too.
        let mut own = HashSet::new();
        let mut next = reply.reply_to().map(str::to_owned);
        while let Some(id) = next.take_if(|id| own.insert(id.clone())) {
            next = self.read(find_task(id)).await?.and_then(|task| task.chain_parent_id);
        }

        let ids = self.read(tasks_with_worktree()).await?;
        let stored = self.read(settings_of(ids)).await?.into_iter();
        let tasks = stored.map(|(id, stored)| (id, stored.settings.ok())).collect();
        let followers = followers_among(reply, own, tasks);
        let labels = self.labels(followers.keys().cloned().collect()).await;
        Ok(labels.iter().map(ToString::to_string).zip(followers.into_values()).collect())
    }
}
