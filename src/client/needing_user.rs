//! Finds the work that has come to need its user, for the default receiver.
//!
//! There are two ways into that state. A task of the work ends, which leaves an event. Or a branch moves, as when a commit on the
//! base conflicts with a result. That leaves no trace in the store, so git must be polled.

use std::collections::{BTreeMap, HashMap, HashSet};

use tracing::debug;

use super::Queue;
use super::merge::inbox::Entry;
use crate::domain::merge::limit_name;
use crate::domain::notification::{Occasion, StuckWork};
use crate::domain::work::facts::MergeOutcome;
use crate::domain::work::state::{WorkReason, WorkState};
use crate::error::Error;
use crate::off_thread::off_thread;
use crate::store::Run;
use crate::store::ops::{
    announced_among, pending_merges, recent_branches, stored_results, work_items,
};
use crate::worktree::{Repository, WorktreeError};

/// The branches of each repository as they were when its work was last examined, by the repository's path.
#[derive(Debug, Clone, Default)]
pub(crate) struct SeenBranches(HashMap<String, String>);

impl Queue {
    /// Returns the work of these tasks that needs its user, has come to rest at `since` or later, and has no announcement yet.
    pub(crate) async fn unannounced_work(
        &self,
        task_ids: Vec<String>,
        since: f64,
    ) -> Result<Vec<StuckWork>, Error> {
        let queue = self.abridged();
        let mut found = queue.occasions(task_ids, since).await?;
        if found.is_empty() {
            return Ok(Vec::new());
        }
        let announced =
            queue.read(announced_among(found.keys().map(Occasion::key).collect())).await?;
        found.retain(|occasion, _| !announced.contains(&occasion.key()));

        // A state comes from several reads. If a task ends between them, they can miss the merge or the repair that was stored
        // with its outcome. A screen is right again a second later, but a notification cannot be taken back.
        let task_ids = Vec::from_iter(found.keys().map(|occasion| occasion.task_id.clone()));
        let mut confirmed = queue.occasions(task_ids.clone(), since).await?;
        confirmed.retain(|occasion, _| found.contains_key(occasion));

        let names = queue.names(&task_ids).await?;
        let items = queue.read(work_items(task_ids)).await?;
        let mut confirmed = Vec::from_iter(confirmed);
        confirmed.sort_by(|(_, (a, _)), (_, (b, _))| a.created_at.total_cmp(&b.created_at));
        let mut stuck = Vec::new();
        for (occasion, (task, reason)) in confirmed {
            let mut answer = None;
            if task.needs_reply() {
                answer = queue.agent_result(&task.id).await?.answer;
            }
            let item = items.get(&task.id).filter(|item| item.is_agent);
            stuck.push(StuckWork {
                occasion,
                reason,
                name: names.get(&task.id).cloned(),
                title: item.map(|item| item.title.clone()),
                status: task.status,
                answer,
            });
        }
        Ok(stuck)
    }

    /// The occasions on which the work of these tasks needs its user, each with its task and its reason.
    async fn occasions(
        &self,
        task_ids: Vec<String>,
        since: f64,
    ) -> Result<HashMap<Occasion, (Run, WorkReason)>, Error> {
        let tasks = self.tasks_by_id(task_ids).await?;
        let states = self.work_states(&tasks).await?.into_values();
        let reasons: HashMap<String, WorkReason> = states
            .filter(|work| work.state == WorkState::NeedsYou)
            .map(|work| (work.task, work.reason))
            .collect();
        if reasons.is_empty() {
            return Ok(HashMap::new());
        }
        let tasks = self.tasks_by_id(reasons.keys().cloned().collect()).await?;
        let work_ids = self.work_ids(&Vec::from_iter(&tasks)).await?;
        let results = self.read(stored_results(Some(work_ids.values().cloned().collect()))).await?;
        let mut merges: HashMap<String, Run> =
            results.into_iter().filter_map(|it| Some((it.tree.tree_id, it.last_merge?))).collect();

        let mut found = HashMap::new();
        for task in tasks {
            let merge = work_ids.get(&task.id).and_then(|work_id| merges.remove(work_id));
            let is_recent = |task: &Run| task.ended_at.or(task.updated_at) >= Some(since);
            // A merge that the user has just asked for is not in the state yet.
            if merge.as_ref().is_none_or(Run::has_ended)
                && (is_recent(&task) || merge.as_ref().is_some_and(is_recent))
                && let Some(&reason) = reasons.get(&task.id)
            {
                let merge_id = merge.map(|merge| merge.id);
                found.insert(Occasion { task_id: task.id.clone(), merge_id }, (task, reason));
            }
        }
        Ok(found)
    }

    /// Returns a task of each recent piece of work that needs its user, in the repositories whose branches have moved.
    pub(crate) async fn stuck_in_git(
        &self,
        seen: &mut SeenBranches,
        since: f64,
    ) -> Result<Vec<String>, Error> {
        let queue = self.abridged();
        let mut repositories: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for (tree_id, repository) in queue.read(recent_branches(since)).await? {
            repositories.entry(repository).or_default().push(tree_id);
        }
        seen.0.retain(|path, _| repositories.contains_key(path));

        let mut task_ids = Vec::new();
        for (path, tree_ids) in repositories {
            let branches = match branches_of(path.clone()).await {
                Ok(branches) => branches,
                // It may be on another host. Its work is then unknown here, which is not announced.
                Err(error) => {
                    debug!(%error, "cannot read the branches of a repository");
                    continue;
                }
            };
            if seen.0.get(&path) == Some(&branches) {
                continue;
            }
            let merging_before = queue.merging_branches().await?;
            let results = queue.read(stored_results(Some(tree_ids))).await?;
            let entries = queue.entries(results, f64::INFINITY).await?;
            let merging = &merging_before | &queue.merging_branches().await?;
            // A merge that rebuilds the merged branch moves it before it stores what the branch now holds.
            let is_in_flux = |entry: &&Entry| {
                let limit = limit_name(&entry.stored.tree.repository, &entry.stored.base_branch);
                entry.piece.facts.merge == MergeOutcome::Passed && merging.contains(&limit)
            };
            let stuck = entries.iter().filter(|it| it.piece.decision.state == WorkState::NeedsYou);
            let (in_flux, settled): (Vec<_>, Vec<_>) = stuck.partition(is_in_flux);
            task_ids.extend(settled.iter().map(|entry| entry.piece.summary.task.clone()));
            if in_flux.is_empty() && entries.iter().all(|entry| entry.git.error.is_none()) {
                seen.0.insert(path, branches);
            }
        }
        Ok(task_ids)
    }

    /// The limits of the merged branches that have a pending merge.
    async fn merging_branches(&self) -> Result<HashSet<String>, Error> {
        Ok(self.read(pending_merges()).await?.into_iter().map(|merge| merge.limit).collect())
    }
}

async fn branches_of(path: String) -> Result<String, WorktreeError> {
    off_thread(move || Repository::read(&path).map(|repository| repository.listing)).await?
}
