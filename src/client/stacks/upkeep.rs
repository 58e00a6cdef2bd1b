//! Rebuilds a merged branch with stacked work once it can no longer be taken. No agent is asked.

use std::collections::{BTreeMap, HashMap};

use tracing::{debug, info, warn};

use crate::client::Queue;
use crate::client::copy::as_submitted;
use crate::client::environment::Renewed;
use crate::client::merge::inbox::Entry;
use crate::domain::merge::{MergeRequest, base_branch, limit_name};
use crate::domain::work::advice::Hindrance;
use crate::error::Error;
use crate::off_thread::off_thread;
use crate::store::ops::{Examine, Submit, Watched, pending_merges, watched_results};
use crate::worktree::{Tips, WorktreeError};

/// A base branch whose merged branch has stacked work.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Stack {
    repository: String,
    base_branch: String,
}

impl Queue {
    /// Returns whether it has queued a rebuild.
    pub(super) async fn keep_branches_current(&self) -> Result<bool, Error> {
        let watched = self.read(watched_results()).await?;
        if watched.is_empty() {
            return Ok(false);
        }
        let trees = self.worktrees(watched.iter().map(|it| it.task_id.clone()).collect()).await?;
        let mut stacks: BTreeMap<Stack, Vec<Watched>> = BTreeMap::new();
        for result in watched {
            if let Some(tree) = trees.get(&result.task_id).filter(|tree| self.is_here(tree)) {
                let repository = tree.repository.clone();
                let stack = Stack { repository, base_branch: base_branch(&tree.base_name).into() };
                stacks.entry(stack).or_default().push(result);
            }
        }

        let pending = self.read(pending_merges()).await?;
        let mut has_rebuild = false;
        for (stack, results) in stacks {
            let limit = limit_name(&stack.repository, &stack.base_branch);
            if pending.iter().any(|merge| merge.limit == limit) {
                continue;
            }
            let read = move || Tips::read(&stack.repository, &stack.base_branch);
            match off_thread(read).await.map_err(WorktreeError::from).flatten() {
                Ok(tips) => has_rebuild |= self.examine(limit, tips, &results).await?,
                // The report says that the state of its results is unknown.
                Err(error) => debug!(%error, "cannot read a merged branch"),
            }
        }
        Ok(has_rebuild)
    }

    async fn examine(&self, limit: String, tips: Tips, results: &[Watched]) -> Result<bool, Error> {
        if results.iter().all(|it| it.examined_tips.as_ref() == Some(&tips.listing)) {
            return Ok(false);
        }
        let ids = Vec::from_iter(results.iter().map(|it| it.task_id.clone()));
        let inbox = self.inbox(self.results_of(ids.clone()).await?, f64::NEG_INFINITY).await?;
        if inbox.entries.iter().any(|entry| entry.git.error.is_some()) {
            return Ok(false);
        }
        let on_offer = inbox.entries.iter().filter(|entry| entry.git.is_on_offer());
        let entries: HashMap<&String, &Entry> = on_offer
            .flat_map(|entry| entry.stored.task_ids.iter().map(move |id| (id, entry)))
            .collect();
        let (offered, gone): (Vec<_>, Vec<_>) =
            ids.into_iter().partition(|id| entries.contains_key(id));

        let needs_rebuild = inbox.branches.iter().any(|it| it.hindrance == Some(Hindrance::Misfit));
        // A second rebuild on the same commit would end like the first.
        let is_new = |base: &String| results.iter().all(|it| it.rebuilt_on.as_ref() != Some(base));
        let base = tips.base.filter(|base| needs_rebuild && !tips.is_checked_out && is_new(base));
        let merged = offered.iter().filter_map(|id| Some((id, *entries.get(id)?)));
        let newest = merged.max_by_key(|(_, entry)| entry.git.branch.rank);
        let mut renewed = Renewed::default();
        let mut rebuild = None;
        if let Some((base, (id, entry))) = base.zip(newest) {
            match self.rebuild(id, entry, &mut renewed).await {
                Ok(submit) => rebuild = Some((submit, base)),
                Err(error @ Error::Store(_)) => return Err(error),
                Err(error) => warn!(%error, "cannot queue the rebuild of a merged branch"),
            }
        }

        let id = rebuild.as_ref().map(|(submit, _)| submit.id.clone());
        let stored =
            self.write(Examine { limit, tips: tips.listing, offered, gone, rebuild }).await;
        self.queued(stored.map(|()| String::new()).map_err(Into::into), renewed).await?;
        id.iter().for_each(|task_id| info!(%task_id, "a merged branch needs a rebuild"));
        Ok(id.is_some())
    }

    /// Builds the rebuild from a merged task, whose environment its checks get. Erased values stay unset.
    async fn rebuild(
        &self,
        id: &str,
        entry: &Entry,
        renewed: &mut Renewed,
    ) -> Result<Submit, Error> {
        let task = self.task(id).await?;
        let stored = self.settings_of(&task).await?;
        let (mut source, erased) = as_submitted(task, stored)?;
        source.settings.env.retain(|name, _| !erased.contains(name));
        source.settings.submitter = self.submitters(vec![id.into()]).await?.remove(id);
        let request =
            MergeRequest { task: id.into(), is_rebuild: true, ..MergeRequest::from(&entry.stored) };
        let mut rebuild = source.into_merge(&request);
        self.renew(&mut rebuild.settings, None, renewed)?;
        self.checked_step(rebuild)
    }
}
