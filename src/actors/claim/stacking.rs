//! Lets the pending merges of a branch finish before a stacked turn is claimed, so that it starts from their result.

use std::cell::RefCell;
use std::collections::HashMap;

use super::Pass;
use crate::domain::capability::is_stacked_turn;
use crate::domain::run::QueuedTask;
use crate::store::StoreError;
use crate::store::ops::merges_before;

/// After this many seconds a turn starts anyway. A merge may hang, or others may keep queueing more.
const MAX_WAIT: f64 = 30.0 * 60.0;

/// Since when merges have kept turns waiting, by the limit of their branch.
#[derive(Debug, Default)]
pub(super) struct MergeWaits(RefCell<HashMap<String, f64>>);

impl MergeWaits {
    /// Takes the branches with pending merges, and returns those whose turns still wait. `now` is in seconds.
    fn holding(&self, branches: impl Iterator<Item = String>, now: f64) -> Vec<String> {
        let old = self.0.take();
        let since = |branch: String| {
            let since = old.get(&branch).copied().unwrap_or(now);
            (branch, since)
        };
        let mut waits = self.0.borrow_mut();
        waits.extend(branches.map(since));
        waits
            .iter()
            .filter(|(_, since)| now < **since + MAX_WAIT)
            .map(|(it, _)| it.clone())
            .collect()
    }
}

impl Pass {
    /// Removes the stacked turns that must wait for a merge. Returns whether there were any stacked ones.
    ///
    /// Call it after the limits are read. A task frees its limit in the transaction that stores its merge.
    pub(super) async fn hold_for_merges(
        &self,
        tasks: &mut Vec<QueuedTask>,
    ) -> Result<bool, StoreError> {
        let is_stacked = |task: &&QueuedTask| {
            is_stacked_turn(&task.action_kind, task.required_capabilities.as_deref())
        };
        let ids = Vec::from_iter(tasks.iter().filter(is_stacked).map(|task| task.id.clone()));
        if ids.is_empty() {
            self.merge_waits.0.take();
            return Ok(false);
        }
        let services = &self.state.services;
        let merges = services.reader.read(merges_before(ids, self.state.ending_tasks())).await?;
        let branches = merges.values().map(|merge| merge.limit.clone());
        let holding = self.merge_waits.holding(branches, services.clock.steady());
        tasks.retain(|task| merges.get(&task.id).is_none_or(|it| !holding.contains(&it.limit)));
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn merges_hold_turns_back_only_for_a_while() {
        let waits = MergeWaits::default();
        let holding = |branches: &[&str], now| {
            waits.holding(branches.iter().map(|branch| branch.to_string()), now)
        };
        assert_eq!(holding(&["main"], 0.0), ["main"]);
        assert_eq!(holding(&["main", "next"], MAX_WAIT), ["next"]);
        assert!(holding(&[], MAX_WAIT + 1.0).is_empty());
        assert_eq!(holding(&["main"], MAX_WAIT + 2.0), ["main"]);
    }
}
