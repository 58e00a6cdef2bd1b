//! Rebuilds and checks a merged branch whenever its base moves. No agent is asked.

use std::collections::BTreeMap;

use tracing::{debug, info, warn};

use crate::client::Queue;
use crate::client::copy::as_submitted;
use crate::client::environment::Renewed;
use crate::client::merge::in_repository;
use crate::domain::merge::{MergeRequest, base_branch, limit_name};
use crate::error::{Error, InvalidArgument};
use crate::off_thread::off_thread;
use crate::report::merged::MergedBranch;
use crate::store::ops::{Examine, Submit, SubmitMerge, Watched, pending_merges, watched_results};
use crate::worktree::{Tips, Upkeep, WorktreeError};

/// A base branch with a merged branch.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Base {
    repository: String,
    branch: String,
}

impl Base {
    async fn tips(&self) -> Result<String, WorktreeError> {
        let Base { repository, branch } = self.clone();
        Ok(off_thread(move || Tips::read(&repository, &branch)).await??.listing)
    }

    async fn upkeep(&self) -> Result<Upkeep, WorktreeError> {
        let branch = self.branch.clone();
        in_repository(&self.repository, move |it| it.upkeep(&branch)).await
    }
}

impl Queue {
    /// Returns whether it has queued a rebuild.
    pub(super) async fn keep_branches_current(&self) -> Result<bool, Error> {
        let watched = self.read(watched_results()).await?;
        if watched.is_empty() {
            return Ok(false);
        }
        let results =
            self.results_of(watched.iter().map(|it| it.task_id.clone()).collect()).await?;
        let mut bases: BTreeMap<Base, Vec<Watched>> = BTreeMap::new();
        for result in results.into_iter().filter(|result| self.is_here(&result.tree)) {
            let own = watched.iter().filter(|it| result.task_ids.contains(&it.task_id)).cloned();
            let branch = base_branch(&result.base_branch).into();
            bases
                .entry(Base { repository: result.tree.repository.clone(), branch })
                .or_default()
                .extend(own);
        }

        let pending = self.read(pending_merges()).await?;
        let mut has_rebuild = false;
        for (base, results) in bases {
            let limit = limit_name(&base.repository, &base.branch);
            if pending.iter().all(|merge| merge.limit != limit) {
                has_rebuild |= self.examine(&base, limit, results).await?;
            }
        }
        Ok(has_rebuild)
    }

    /// Each state of the branches is examined once, since a second rebuild would end like the first.
    async fn examine(
        &self,
        base: &Base,
        limit: String,
        results: Vec<Watched>,
    ) -> Result<bool, Error> {
        let found = async {
            let tips = base.tips().await?;
            if results.iter().all(|it| it.examined_tips.as_ref() == Some(&tips)) {
                return Ok(None);
            }
            Ok::<_, WorktreeError>(Some((tips, base.upkeep().await?)))
        };
        // The report says that the state of its results is unknown.
        let found = found.await.inspect_err(|error| debug!(%error, "cannot read a merged branch"));
        let Ok(Some((tips, upkeep))) = found else { return Ok(false) };

        let mut renewed = Renewed::default();
        let mut rebuild = None;
        if upkeep.needs_rebuild {
            match self.rebuild_task(&upkeep, &mut renewed).await {
                Ok(submit) => rebuild = Some(submit),
                Err(error @ Error::Store(_)) => return Err(error),
                Err(error) => warn!(%error, "cannot queue the rebuild of a merged branch"),
            }
        }
        // One result is enough to find the base by. The newest one outlives the others.
        let mut gone = Vec::from_iter(results.into_iter().map(|it| it.task_id));
        let newest = upkeep.task_ids.iter().rfind(|id| gone.iter().any(|it| **it == ***id));
        let kept = newest
            .map(ToString::to_string)
            .or_else(|| gone.last().filter(|_| !upkeep.task_ids.is_empty()).cloned());
        gone.retain(|id| Some(id) != kept.as_ref());

        let id = rebuild.as_ref().map(|submit| submit.id.clone());
        let stored =
            self.write(Examine { limit, tips, offered: Vec::from_iter(kept), gone, rebuild }).await;
        self.queued(stored.map(|()| String::new()).map_err(Into::into), renewed).await?;
        id.iter().for_each(|task_id| info!(%task_id, "a merged branch needs a rebuild"));
        Ok(id.is_some())
    }

    /// Queues the rebuild that a merged branch needs, also if the last one has failed. Returns the id of the task to wait for, and
    /// whether it is new. A task that was in the queue already may have seen an older base. `None` if there is nothing to wait for.
    pub(crate) async fn request_rebuild(
        &self,
        branch: &MergedBranch,
    ) -> Result<Option<(String, bool)>, Error> {
        let base =
            Base { repository: branch.repository.clone(), branch: branch.base_branch.clone() };
        let limit = limit_name(&base.repository, &base.branch);
        let pending = self.read(pending_merges()).await?;
        if let Some(merge) =
            pending.into_iter().find(|it| it.limit == limit && it.request.is_some())
        {
            return Ok(Some((merge.task_id, false)));
        }
        let unreadable = |error: WorktreeError| InvalidArgument {
            what: "the merged branch",
            given: format!("rebuilt, since its repository cannot be read: {error}"),
            rule: "try again",
        };
        let tips = base.tips().await.map_err(unreadable)?;
        let upkeep = base.upkeep().await.map_err(unreadable)?;
        if !upkeep.needs_rebuild {
            return Ok(None);
        }
        let mut renewed = Renewed::default();
        let submit = self.rebuild_task(&upkeep, &mut renewed).await?;
        // Otherwise a worker would repeat this rebuild if it fails.
        let offered = upkeep.task_ids.iter().map(ToString::to_string).collect();
        self.write(Examine { limit, tips, offered, gone: Vec::new(), rebuild: None }).await?;
        let id = submit.id.clone();
        let stored =
            self.insert(vec![SubmitMerge { submit, failed: None, new_base: None }], &[&id]).await;
        self.queued(stored.map(|_| id.clone()).map_err(Into::into), renewed).await?;
        Ok(Some((id, true)))
    }

    /// Builds the rebuild from the newest merged task that the store has, whose environment its checks get. Erased values stay unset.
    async fn rebuild_task(&self, upkeep: &Upkeep, renewed: &mut Renewed) -> Result<Submit, Error> {
        let ids = Vec::from_iter(upkeep.task_ids.iter().map(ToString::to_string));
        let results = self.results_of(ids.clone()).await?;
        let with_result = |id: &'_ String| {
            Some((id.clone(), results.iter().find(|it| it.task_ids.contains(id))?))
        };
        let Some((id, result)) = ids.iter().rev().find_map(with_result) else {
            let given = "rebuilt, since this store has none of its tasks".into();
            return Err(InvalidArgument {
                what: "the merged branch",
                given,
                rule: "merge another result",
            }
            .into());
        };
        let task = self.task(&id).await?;
        let stored = self.settings_of(&task).await?;
        let (mut source, erased) = as_submitted(task, stored)?;
        source.settings.env.retain(|name, _| !erased.contains(name));
        source.settings.submitter = self.submitters(vec![id.clone()]).await?.remove(&id);
        let request = MergeRequest { task: id, is_rebuild: true, ..MergeRequest::from(result) };
        let mut rebuild = source.into_merge(&request);
        self.renew(&mut rebuild.settings, None, renewed)?;
        self.checked_step(rebuild)
    }
}
