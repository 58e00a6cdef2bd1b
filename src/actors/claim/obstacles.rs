//! Keeps a pass from claiming the tasks that this worker leaves to other hosts.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use super::Pass;
use crate::config::host_name;
use crate::domain::ready::ReadyClass;
use crate::domain::run::QueuedTask;
use crate::store::StoreError;
use crate::store::ops::{Position, siblings, traits_of};

/// How often obstacles are checked for their end.
const REVIEW_INTERVAL: Duration = Duration::from_secs(2);
/// How long a pass may skip the beginning of a class. A task with a high priority may have been inserted there.
const SKIP_FOR: Duration = Duration::from_secs(10);

/// For each class, up to where all its tasks were found to be blocked, and when that search began.
#[derive(Default)]
pub(super) struct Skips(HashMap<String, (Position, Instant)>);

impl Pass {
    /// Whether the class of a task does not show if this worker may claim it.
    pub(super) fn has_obstacles(&self) -> bool {
        self.has_host_obstacles() || self.is_todo_paused()
    }

    fn has_host_obstacles(&self) -> bool {
        let services = &self.state.services;
        services.is_store_shared && services.obstacles().are_active(services.clock.now())
    }

    /// Drops the tasks that an obstacle applies to.
    pub(super) async fn keep_unblocked(
        &self,
        tasks: &mut Vec<QueuedTask>,
    ) -> Result<(), StoreError> {
        self.drop_paused_items(tasks).await?;
        if !self.has_host_obstacles() || tasks.is_empty() {
            return Ok(());
        }
        let services = &self.state.services;
        let ids = tasks.iter().map(|task| task.id.clone()).collect();
        let traits = services.reader.read(traits_of(ids)).await?;
        let (obstacles, now) = (services.obstacles(), services.clock.now());
        tasks.retain(|task| {
            traits.get(&task.id).is_some_and(|it| obstacles.reason_for(*it, now).is_none())
        });
        Ok(())
    }

    /// Where to begin reading a class. Otherwise each pass would read all of a batch that this host cannot run.
    pub(super) fn skipped(&self, class: &ReadyClass) -> Option<Position> {
        let skips = self.skips.borrow();
        skips
            .0
            .get(class.name())
            .filter(|_| self.has_host_obstacles())
            .map(|(after, _)| after.clone())
    }

    pub(super) fn skip(&self, class: &ReadyClass, after: Position) {
        let skips = &mut self.skips.borrow_mut().0;
        let since = skips.get(class.name()).map_or_else(Instant::now, |(_, since)| *since);
        skips.insert(class.name().into(), (after, since));
    }

    /// Wakes the worker when an obstacle has ended, or the tasks that it has skipped are due for another check.
    pub(super) async fn review_obstacles(self) {
        let (services, mut before) = (&self.state.services, Vec::new());
        loop {
            tokio::time::sleep(REVIEW_INTERVAL).await;
            let families = services.obstacles().set_aside();
            for family in families {
                let query = siblings(family, host_name(), services.clock.now());
                if let Ok(hosts) = services.reader.read(query).await {
                    services.obstacles().review(family, &hosts);
                }
            }
            let now = services.clock.now();
            services.obstacles().forget(now);
            let active = services.obstacles().report(now);
            let has_changed = std::mem::replace(&mut before, active) != before;
            let skips = &mut self.skips.borrow_mut().0;
            let count = skips.len();
            skips.retain(|_, (_, since)| !has_changed && since.elapsed() < SKIP_FOR);
            if has_changed || skips.len() < count {
                services.due.wake();
            }
        }
    }
}
