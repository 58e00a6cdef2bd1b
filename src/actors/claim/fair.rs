//! The candidates of a worker with `--fair`: besides the head of the queue, the first tasks of each submitter.
//!
//! An index in memory finds them. It is only a hint: each entry is read again before it becomes a candidate, and the head of the
//! queue stays a candidate without it. So an outdated index can delay a turn, but it neither starts a wrong task nor idles a slot.

mod scan;

use std::cell::RefCell;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use self::scan::Scan;
use super::Pass;
use crate::domain::capability::FAIR;
use crate::domain::claim_plan::{ClaimPass, PAGE_ROWS};
use crate::domain::pause::Pauses;
use crate::domain::ready::ReadyClass;
use crate::domain::run::QueuedTask;
use crate::domain::status::Status;
use crate::domain::submitter_index::{Entry, SubmitterIndex};
use crate::domain::turns::Turns;
use crate::store::StoreError;
use crate::store::ops::{newest_tasks, running_elsewhere, still_queued, submitters_of};

/// The most entries of one class and submitter that one statement checks.
const MAX_CHECKED: usize = 1000;
/// The same while the worker leaves some tasks to other hosts.
const MAX_BLOCKED: usize = 250;
/// A new worker learns the last turns from this many ended tasks of each outcome.
const RECENT_TASKS: u32 = 100;

/// What a fair worker keeps between passes.
#[derive(Default)]
pub(super) struct Fair {
    scan: RefCell<Scan>,
    /// The submitters of the last pass's candidates and running tasks. The next pass has mostly the same.
    submitters: RefCell<HashMap<String, String>>,
    /// The time of each submitter's last turn. Absent before the first pass.
    last_turns: RefCell<Option<HashMap<String, f64>>>,
}

/// What [`ClaimPass::in_turns`] needs: the turns so far, and the submitter of each candidate.
pub(super) type Order = (Turns, HashMap<String, String>);

/// The search for the first claimable tasks of one submitter in one class.
struct Search<'a> {
    class: &'a ReadyClass,
    submitter: String,
    after: Option<Entry>,
    missing: usize,
}

#[derive(Default)]
struct Found {
    tasks: Vec<QueuedTask>,
    submitters: HashMap<String, String>,
    page_ends: HashSet<String>,
}

impl Pass {
    pub(super) fn is_fair(&self) -> bool {
        self.offer.capabilities.contains(FAIR)
    }

    /// Adds the first tasks of each submitter in these claimable classes. Returns nothing if there are no turns to take.
    pub(super) async fn add_turns(
        &mut self,
        classes: &[ReadyClass],
        pauses: &Pauses,
        tasks: &mut Vec<QueuedTask>,
    ) -> Result<Option<Order>, StoreError> {
        if !self.is_fair() || tasks.is_empty() {
            return Ok(None);
        }
        let services = Arc::clone(&self.state.services);
        let mut scan = self.fair.scan.take();
        scan.refresh(&self.state).await?;
        let found = self.first_tasks(&mut scan.index, classes, pauses).await;
        self.fair.scan.replace(scan);
        let Found { tasks: firsts, mut submitters, page_ends } = found?;

        tasks.retain(|task| !submitters.contains_key(&task.id));
        let active = self.state.active_tasks();
        self.add_submitters(tasks.iter().map(|task| &task.id).chain(&active), &mut submitters)
            .await?;
        tasks.extend(firsts);

        let mut turns = Turns::new(services.clock.now(), &self.last_turns().await?, page_ends);
        for (submitter, since) in
            services.reader.read(running_elsewhere(services.worker_id.clone())).await?
        {
            turns.add_running_elsewhere(&submitter, since.unwrap_or(0.0));
        }
        for id in active {
            turns.add_running_here(submitters.get(&id).map_or("", String::as_str), id);
        }
        Ok(Some((turns, submitters)))
    }

    /// Adds the submitters of these tasks, and reads only those that the last pass did not know.
    async fn add_submitters(
        &self,
        ids: impl Iterator<Item = &String>,
        submitters: &mut HashMap<String, String>,
    ) -> Result<(), StoreError> {
        let (mut known, mut unknown) = (self.fair.submitters.take(), Vec::new());
        for id in ids {
            let submitter = known.remove(id);
            unknown.extend(submitter.is_none().then(|| id.clone()));
            submitters.entry(id.clone()).or_insert(submitter.unwrap_or_default());
        }
        if !unknown.is_empty() {
            submitters.extend(self.state.services.reader.read(submitters_of(unknown)).await?);
        }
        self.fair.submitters.replace(submitters.clone());
        Ok(())
    }

    /// Finds about a page of tasks in all, and some for each class and submitter. Corrects the entries that it checks.
    async fn first_tasks(
        &mut self,
        index: &mut SubmitterIndex,
        classes: &[ReadyClass],
        pauses: &Pauses,
    ) -> Result<Found, StoreError> {
        let of_class = |class| {
            let submitters = index.submitters(ReadyClass::name(class));
            submitters.map(move |it| Search {
                class,
                submitter: it.clone(),
                after: None,
                missing: 0,
            })
        };
        let mut searches: Vec<Search<'_>> = classes.iter().flat_map(of_class).collect();
        // With only one task each, every claim would end the pass.
        let wanted = (PAGE_ROWS / searches.len().max(1) + 1).max(2);
        searches.iter_mut().for_each(|search| search.missing = wanted);
        // The index still has the tasks that were claimed since the last pass.
        let (mut count, mut found) = (wanted + 1, Found::default());
        while !searches.is_empty() {
            let page = |it: &Search<'_>| {
                index.page(it.class.name(), &it.submitter, it.after.as_ref(), count)
            };
            let pages: Vec<Vec<Entry>> = searches.iter().map(page).collect();
            let ids = pages.iter().flatten().map(|entry| entry.id.clone()).collect();
            let mut queued = self.state.services.reader.read(still_queued(ids)).await?;
            if searches.iter().any(|search| search.class.is_cut()) {
                let needs =
                    queued.values().map(|(task, _)| (0.0, task.required_capabilities.clone()));
                self.check_paths(needs).await;
            }
            let mut unblocked = queued.values().map(|(task, _)| task.clone()).collect();
            self.keep_unblocked(&mut unblocked).await?;
            let unblocked: HashSet<String> = unblocked.into_iter().map(|task| task.id).collect();
            let in_flight = self.in_flight();
            for (search, page) in searches.iter_mut().zip(pages) {
                search.after = page.last().filter(|_| page.len() == count).cloned();
                for entry in page {
                    let current = queued.remove(&entry.id);
                    if let Some(task) = search.confirm(index, &entry, current)
                        && search.missing > 0
                        && !in_flight.contains(&task.id)
                        && unblocked.contains(&task.id)
                        && self.is_claimable(&task, pauses).await?
                    {
                        search.missing -= 1;
                        found.page_ends.extend((search.missing == 0).then_some(entry.id));
                        found.submitters.insert(task.id.clone(), search.submitter.clone());
                        found.tasks.push(task);
                    }
                }
            }
            searches.retain(|search| search.missing > 0 && search.after.is_some());
            count = (2 * count).min(MAX_CHECKED);
            // Each pass would otherwise read all of a batch that this host cannot run.
            if count > MAX_BLOCKED && self.has_obstacles() {
                break;
            }
        }
        Ok(found)
    }

    /// Without the ends of recent tasks, `worker --once` would always begin with the same submitter.
    async fn last_turns(&self) -> Result<HashMap<String, f64>, StoreError> {
        if let Some(known) = self.fair.last_turns.borrow().clone() {
            return Ok(known);
        }
        let (reader, mut ended) = (&self.state.services.reader, Vec::new());
        for status in [Status::Completed, Status::Failed] {
            ended.extend(reader.read(newest_tasks(Some(status), RECENT_TASKS)).await?);
        }
        let ids = ended.iter().map(|task| task.id.clone()).collect();
        let (mut submitters, mut turns) = (reader.read(submitters_of(ids)).await?, HashMap::new());
        for task in ended {
            let last = turns.entry(submitters.remove(&task.id).unwrap_or_default()).or_insert(0.0);
            *last = task.updated_at.unwrap_or(0.0).max(*last);
        }
        Ok(turns)
    }

    /// Call this before the claims of a pass are chosen.
    pub(super) fn count_running(&self, pass: &mut ClaimPass) {
        if let Some(turns) = pass.turns() {
            turns.keep_running(&self.state.active_tasks());
        }
    }

    /// Call this after they were chosen.
    pub(super) fn remember_turns(&self, pass: &mut ClaimPass) {
        if let Some(turns) = pass.turns() {
            self.fair.last_turns.replace(Some(turns.last_turns()));
        }
    }
}

impl Search<'_> {
    /// Returns the task of an entry if it is unchanged. An edit or a pause moves it, and a claim or a cancel removes it.
    fn confirm(
        &self,
        index: &mut SubmitterIndex,
        entry: &Entry,
        current: Option<(QueuedTask, String)>,
    ) -> Option<QueuedTask> {
        let Some((task, class)) = current else {
            index.remove(self.class.name(), &self.submitter, entry);
            return None;
        };
        let moved = Entry::new(task.id.clone(), task.queued_at);
        if class == self.class.name() && moved == *entry {
            return Some(task);
        }
        index.remove(self.class.name(), &self.submitter, entry);
        index.insert(class, self.submitter.clone(), moved);
        None
    }
}
