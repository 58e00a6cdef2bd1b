//! Stacked work: which tasks must wait for earlier ones, and the upkeep of their merged branches.

mod upkeep;

use std::collections::{HashMap, HashSet};

use indexmap::IndexMap;

use super::{Queue, TaskRef};
use crate::domain::batch::Batch;
use crate::domain::capability::is_stacked_turn;
use crate::domain::status::Status;
use crate::domain::why::{EARLIER_TURN, Finding, behind, behind_merge};
use crate::domain::work::order::{Earlier, Order};
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::{
    Release, members_among, merges_before, pending_merges, stacked_order, turns_of,
};

/// A stacked task that cannot start until you reply to earlier work, merge it or discard it. No wait includes such a task.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct StuckTask {
    /// The task.
    pub task: TaskRef,
    /// The earlier work.
    pub behind: TaskRef,
}

impl StuckTask {
    /// One sentence for each piece of earlier work, such as `todo.5, todo.6 wait until todo.4 is merged or discarded`.
    pub fn in_words(stuck: &[StuckTask]) -> Vec<String> {
        let mut groups: IndexMap<String, Vec<&TaskRef>> = IndexMap::new();
        for one in stuck {
            groups.entry(one.behind.to_string()).or_default().push(&one.task);
        }
        let sentence = |(behind, tasks): (String, Vec<&TaskRef>)| {
            let verb = if tasks.len() == 1 { "waits" } else { "wait" };
            Some(format!("{} {verb} until {behind} is merged or discarded", TaskRef::list(tasks)?))
        };
        groups.into_iter().filter_map(sentence).collect()
    }
}

impl Queue {
    /// Lists the stacked tasks that cannot start until you have dealt with earlier work.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn stuck_tasks(&self) -> Result<Vec<StuckTask>, Error> {
        let order = self.order().await?;
        let mut waits = order.decide();
        let stuck = |id: String| Some([waits.remove(&id)?.stuck_behind?, id]);
        let ids: Vec<String> = order.waiting.into_iter().filter_map(stuck).flatten().collect();
        if ids.is_empty() {
            return Ok(Vec::new());
        }
        let labels = self.labels(ids).await;
        let pair = |[behind, task]: &[TaskRef; 2]| StuckTask {
            task: task.clone(),
            behind: behind.clone(),
        };
        let mut stuck = Vec::from_iter(labels.as_chunks().0.iter().map(pair));
        // A shorter number comes first.
        stuck.sort_by_cached_key(|one| one.task.name.clone().map(|name| (name.len(), name)));
        Ok(stuck)
    }

    /// The unfinished tasks of a batch, if all of them are stuck.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn stuck_rest(&self, batch: &Batch) -> Result<Vec<StuckTask>, Error> {
        if batch.counts.running > 0 || batch.counts.waiting == 0 {
            return Ok(Vec::new());
        }
        let mut stuck = self.stuck_tasks().await?;
        if stuck.len() < batch.counts.waiting {
            return Ok(Vec::new());
        }
        let (mut rows, _) =
            self.read(members_among(stuck.iter().map(|it| it.task.id.clone()).collect())).await?;
        rows.retain(|row| row.batch_id == batch.id);
        let own = HashSet::<String>::from_iter(rows.into_iter().map(|row| row.task_id));
        stuck.retain(|one| own.contains(&one.task.id));
        Ok(if stuck.len() == batch.counts.waiting { stuck } else { Vec::new() })
    }

    /// Queues the rebuilds that merged branches need, and releases the stacked tasks that may start. Returns whether there is
    /// anything new to claim. Workers do this at each tick.
    pub(crate) async fn tend_stacks(&self) -> Result<bool, Error> {
        let has_rebuild = Box::pin(self.keep_branches_current()).await?;
        let order = self.order().await?;
        let waits = order.decide();
        let mut free =
            Vec::from_iter(order.waiting.into_iter().filter(|id| !waits.contains_key(id)));
        if !free.is_empty() && self.read(pending_merges()).await?.iter().any(|it| it.is_rebuild) {
            // The work that they follow may not survive it.
            let merges = self.read(merges_before(free.clone(), Vec::new())).await?;
            free.retain(|id| !merges.contains_key(id));
        }
        if free.is_empty() {
            return Ok(has_rebuild);
        }
        self.write(Release(free)).await?;
        Ok(true)
    }

    /// Returns a finding for each of these tasks that waits for earlier work or for a merge.
    pub(super) async fn stack_findings(
        &self,
        tasks: &[Run],
    ) -> Result<HashMap<String, Finding>, Error> {
        let is_queued_turn = |task: &&Run| {
            let needs = task.required_capabilities.as_ref().map(|text| text.0.as_str());
            task.state() == Some(Status::Queued)
                && (task.is_behind() || is_stacked_turn(&task.action_kind, needs))
        };
        let queued = Vec::from_iter(tasks.iter().filter(is_queued_turn));
        if queued.is_empty() {
            return Ok(HashMap::new());
        }
        let mut waits = HashMap::new();
        if queued.iter().any(|task| task.is_behind()) {
            waits = self.order().await?.decide();
        }
        let ids = Vec::from_iter(queued.iter().map(|task| task.id.clone()));
        let merges = self.read(merges_before(ids.clone(), Vec::new())).await?;

        let own = ids.iter().filter_map(|id| waits.get(id));
        let named = own.flat_map(|wait| wait.stuck_behind.iter().chain([&wait.after]));
        let named = named.chain(merges.values().map(|merge| &merge.task_id)).cloned().collect();
        let names: HashMap<String, String> = self
            .labels(named)
            .await
            .into_iter()
            .map(|it| (it.id.clone(), it.to_string()))
            .collect();
        let name = |id: &String| names.get(id).map(String::as_str);
        let turns = self.read(turns_of(ids.clone())).await?;
        let finding = |id: String| {
            let finding = match waits.get(&id) {
                Some(wait) if turns.of(&id).any(|turn| *turn == wait.after) => {
                    behind(EARLIER_TURN, wait.stuck_behind.as_ref().and_then(name))
                }
                Some(wait) => behind(name(&wait.after)?, wait.stuck_behind.as_ref().and_then(name)),
                None => behind_merge(name(&merges.get(&id)?.task_id)?),
            };
            Some((id, finding))
        };
        Ok(ids.into_iter().filter_map(finding).collect())
    }

    /// Gathers the facts that [decide](Order::decide) which stacked tasks may start.
    async fn order(&self) -> Result<Order, Error> {
        let queue = self.abridged();
        let mut order = queue.read(stacked_order()).await?;
        loop {
            let unknown = order.unknown();
            if unknown.is_empty() {
                return Ok(order);
            }
            let tasks = queue.tasks_by_id(unknown.iter().cloned().collect()).await?;
            let states = queue.work_states(&tasks).await?;
            for id in unknown {
                // Without a state, it was pruned.
                let earlier = states
                    .get(&id)
                    .map(|work| Earlier::of(work.state, work.reason, work.is_merged));
                let is_offered = states.get(&id).is_some_and(|work| work.is_in_merged_branch);
                order.offered.extend(is_offered.then(|| id.clone()));
                order.earlier.insert(id, earlier.unwrap_or(Earlier::PassedOver));
            }
        }
    }
}
