//! Reads the queue, and finds the tasks that a pass can claim.

use std::collections::{BTreeSet, HashSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::task::JoinHandle;
use tracing::debug;

use super::Pass;
use crate::domain::capability::REJECTED;
use crate::domain::claim_plan::{ClaimPass, ClaimPlan, Offer, PAGE_ROWS, has_size, in_queue_order};
use crate::domain::erased::Sort;
use crate::domain::gpus::{self, EXCLUSIVE};
use crate::domain::limit;
use crate::domain::paths;
use crate::domain::pause::Pauses;
use crate::domain::ready::{ReadyClass, may_claim};
use crate::domain::run::QueuedTask;
use crate::domain::task::WORKFLOW;
use crate::store::StoreError;
use crate::store::ops::{
    Conditions, Room, awaited_tasks, busy_among, find_args, queue_head, ready_classes, ready_tasks,
};

/// The maximum number of classes that one pass reads. The next pass continues where it stopped.
const MOST_CLASSES: usize = 10_000;
/// After a pass finds many classes, later passes read the head of the queue first for this long.
const CROWDED_FOR: Duration = Duration::from_secs(1);
/// Above this many names, reading all limits is faster than looking them up.
const MOST_NAMED: usize = 500;

/// The tasks that a pass can claim.
pub(super) struct Candidates {
    pub pass: ClaimPass,
    /// How many of the candidates are known to be next in the queue.
    pub known: usize,
    /// Where the next pass of this round starts.
    pub next: Option<String>,
    /// Whether some need devices, CPUs, memory or `gpu-exclusive`.
    pub has_sized_tasks: bool,
}

/// When the first task of a class was queued.
fn queue_time(class: &ReadyClass) -> f64 {
    class.head().and_then(|head| head.place()).unwrap_or(f64::NEG_INFINITY)
}

/// Whether a class needs the full plan: its name is truncated, or its tasks are workflows or reserve something.
fn is_special(class: &ReadyClass) -> bool {
    class.kind() == WORKFLOW || reserves(class)
}

fn reserves(class: &ReadyClass) -> bool {
    class.is_cut() || has_size(class.name()) || class.name().contains(EXCLUSIVE)
}

impl Pass {
    /// Reads the busy concurrency keys, and how many more tasks may use each limit of these classes. Tasks that use a full or
    /// closed limit are not offered to this pass.
    async fn read_room(
        &mut self,
        seen: &Conditions,
        classes: &[ReadyClass],
    ) -> Result<(HashSet<String>, Room), StoreError> {
        let names = classes.iter().flat_map(|class| limit::used(class.name()));
        let names: BTreeSet<String> = names.map(str::to_owned).collect();
        let names = Some(names)
            .filter(|names| names.len() <= MOST_NAMED && !classes.iter().any(ReadyClass::is_cut));
        let uses_limits = seen.has_limits && names.as_ref().is_none_or(|names| !names.is_empty());
        if !uses_limits && !seen.has_busy_keys {
            return Ok(Default::default());
        }
        let services = &self.state.services;
        let (busy, limits) = services
            .reader
            .read(busy_among(services.machine.clone(), names, services.clock.now()))
            .await?;
        Ok((busy, self.room(limits)))
    }

    fn room(&mut self, mut room: Room) -> Room {
        if let Some(at) = room.next_start {
            let left = (at - self.state.services.clock.now()).max(0.0);
            let timer = self.state.wake_after(Duration::from_secs_f64(left));
            self.stagger_timer.replace(Some(timer)).iter().for_each(JoinHandle::abort);
        }
        if !room.full.is_empty() {
            let full_limits = Some(std::mem::take(&mut room.full));
            self.offer = Rc::new(Offer { full_limits, ..Offer::clone(&self.offer) });
        }
        room
    }

    /// Returns the tasks that can be claimed, oldest first. Only classes are read in which this worker can claim something.
    pub(super) async fn plan(
        &mut self,
        after: Option<String>,
        seen: &Conditions,
        pauses: &Pauses,
        slots: usize,
        gpu_slots: usize,
    ) -> Result<Candidates, StoreError> {
        let is_crowded = self.crowded_at.get().is_some_and(|at| at.elapsed() < CROWDED_FOR);
        let has_obstacles = self.has_obstacles();
        if is_crowded && after.is_none() && slots > 0 && !has_obstacles && !self.is_fair() {
            return self.plan_head(seen, pauses, slots).await;
        }
        let state = Rc::clone(&self.state);
        let services = &state.services;
        let (mut classes, mut tasks, mut looked) = (Vec::new(), Vec::new(), 0);
        let is_first = after.as_ref().is_none_or(String::is_empty);
        let mut next = Some(after.unwrap_or_default());
        while let Some(after) = next.take_if(|_| looked < MOST_CLASSES) {
            let page = services.reader.read(ready_classes(after)).await?;
            looked += page.rows.len();
            next = page.next;
            if page.rows.iter().any(|class| gpus::are_mentioned(class.name())) {
                services.gpus.note_demand();
            }
            classes.extend(page.rows);
        }
        if is_first {
            self.crowded_at.set((looked > PAGE_ROWS).then(Instant::now));
        }
        let (busy, room) = self.read_room(seen, &classes).await?;
        self.keep_claimable(&mut classes, &busy, &room, pauses).await;
        let has_devices = |class: &ReadyClass| class.is_cut() || gpus::are_mentioned(class.name());
        classes.retain(|class| slots > 0 || has_devices(class));
        let has_sized_tasks = classes.iter().any(reserves);
        let limit = if has_sized_tasks { slots + gpu_slots } else { slots };
        let adopting = self.in_flight();
        // The first `limit` classes in this order contain the `limit` oldest tasks. For the other classes, the first task is
        // enough.
        classes.sort_with(|a, b| queue_time(a).total_cmp(&queue_time(b)));
        for (place, class) in classes.iter().enumerate() {
            let head = class.head().filter(|head| {
                place >= limit
                    && !has_obstacles
                    && !class.is_cut()
                    && class.kind() != WORKFLOW
                    && !adopting.contains(&head.id)
                    && !self.state.postponed.borrow().has(&head.id, Instant::now())
            });
            match head {
                Some(head) => tasks.push(head),
                None => self.read_class(class, pauses, limit, &mut tasks).await?,
            }
        }
        tasks.retain(|task| !adopting.contains(&task.id));
        let order = self.add_turns(&classes, pauses, &mut tasks).await?;
        let has_stacked = self.hold_for_merges(&mut tasks).await?;
        in_queue_order(&mut tasks);
        let mut plan = ClaimPlan::new(&self.offer, limit, busy).within(room.free);
        let mut tasks = tasks.into_iter();
        while tasks.len() > 0 {
            plan.take_page(tasks.by_ref().take(PAGE_ROWS).collect());
        }
        // Of each class at least this many were read, if there are so many.
        let has_pages = classes.len() <= limit || order.is_some();
        // A refill would not see the merge of the task whose slot it takes.
        let known = if has_pages && next.is_none() && !has_stacked { PAGE_ROWS } else { limit };
        let mut pass = plan.into_pass();
        if let Some((turns, submitters)) = order {
            pass.in_turns(turns, &submitters);
        }
        Ok(Candidates { pass, known, next, has_sized_tasks })
    }

    /// As [`plan`](Self::plan), from the first tasks of the queue. If most tasks have a class of their own, as with a limit for
    /// each, that saves reading the whole queue. If slots stay free, the round continues with the classes.
    async fn plan_head(
        &mut self,
        seen: &Conditions,
        pauses: &Pauses,
        slots: usize,
    ) -> Result<Candidates, StoreError> {
        let mut classes = self.state.services.reader.read(queue_head()).await?;
        // Stop at the first special task, so that no later task overtakes it.
        classes.truncate(classes.iter().position(is_special).unwrap_or(classes.len()));
        let (busy, room) = self.read_room(seen, &classes).await?;
        self.keep_claimable(&mut classes, &busy, &room, pauses).await;
        let mut tasks: Vec<QueuedTask> = classes.iter().filter_map(ReadyClass::head).collect();
        let has_stacked = self.hold_for_merges(&mut tasks).await?;
        let (in_flight, postponed) = (self.in_flight(), self.state.postponed.borrow());
        tasks.retain(|task| {
            !in_flight.contains(&task.id) && !postponed.has(&task.id, Instant::now())
        });
        let known = if has_stacked { 0 } else { tasks.len() };
        let mut plan = ClaimPlan::new(&self.offer, slots, busy).within(room.free);
        plan.take_page(tasks);
        Ok(Candidates {
            pass: plan.into_pass(),
            known,
            next: Some(String::new()),
            has_sized_tasks: false,
        })
    }

    /// Plans one claim among the tasks that must run before a wait for these tasks and batches can end.
    pub(super) async fn plan_awaited(
        &mut self,
        ids: Vec<String>,
        pauses: &Pauses,
    ) -> Result<ClaimPass, StoreError> {
        let services = Arc::clone(&self.state.services);
        let mut queued = services.reader.read(awaited_tasks(ids)).await?.queued;
        self.keep_unblocked(&mut queued).await?;
        in_queue_order(&mut queued);
        let names = queued.iter().flat_map(QueuedTask::limits).map(str::to_owned).collect();
        let (busy, limits) = services
            .reader
            .read(busy_among(services.machine.clone(), Some(names), services.clock.now()))
            .await?;
        let room = self.room(limits);
        self.check_paths(queued.iter().map(|task| (0.0, task.required_capabilities.clone()))).await;
        let (in_flight, mut tasks) = (self.in_flight(), Vec::new());
        for task in queued {
            if !in_flight.contains(&task.id) && self.is_claimable(&task, pauses).await? {
                tasks.push(task);
            }
        }
        let mut plan = ClaimPlan::new(&self.offer, 1, busy).within(room.free);
        plan.take_page(tasks);
        Ok(plan.into_pass())
    }

    pub(super) async fn is_claimable(
        &self,
        task: &QueuedTask,
        pauses: &Pauses,
    ) -> Result<bool, StoreError> {
        let is_postponed = self.state.postponed.borrow().has(&task.id, Instant::now());
        Ok(may_claim(task, &self.offer, pauses) && !is_postponed && self.can_start(task).await?)
    }

    async fn keep_claimable(
        &mut self,
        classes: &mut Vec<ReadyClass>,
        busy: &HashSet<String>,
        room: &Room,
        pauses: &Pauses,
    ) {
        self.check_paths(classes.iter().map(|class| (queue_time(class), class.needs()))).await;
        classes.retain(|class| class.is_claimable(&self.offer, busy, pauses));
        // Tasks may have different keys, so one that has not been rejected yet makes the better probe.
        for name in &room.probed {
            let uses = |class: &ReadyClass| limit::used(class.name()).any(|used| used == name);
            if classes.iter().any(|class| uses(class) && !class.name().contains(REJECTED)) {
                classes.retain(|class| !(uses(class) && class.name().contains(REJECTED)));
            }
        }
    }

    /// The tasks that this worker is claiming, or adopting: their old processes may be alive.
    pub(super) fn in_flight(&self) -> HashSet<String> {
        let adopting = self.state.adopting.borrow();
        let adopting = adopting.keys().map(|attempt| &attempt.task_id);
        adopting.chain(self.state.claiming.borrow().iter()).cloned().collect()
    }

    /// Resolves the paths in these stored capabilities, each with its queue time, and updates the offer.
    pub(super) async fn check_paths(&mut self, needs: impl Iterator<Item = (f64, Option<String>)>) {
        let Some(known) = self.state.services.paths.clone() else { return };
        let mut needs: Vec<_> = needs.collect();
        needs.sort_with(|a, b| a.0.total_cmp(&b.0));
        let paths = needs.iter().flat_map(|(_, needs)| paths::needed(needs.as_deref())).collect();
        if known.check(paths).await {
            self.state.services.due.wake();
        }
        self.offer =
            Rc::new(Offer { commands: Some(known.offered()), ..Offer::clone(&self.offer) });
    }

    async fn read_class(
        &mut self,
        class: &ReadyClass,
        pauses: &Pauses,
        limit: usize,
        tasks: &mut Vec<QueuedTask>,
    ) -> Result<(), StoreError> {
        let services = Arc::clone(&self.state.services);
        // Checking a workflow means reading its arguments, so check no more workflows than needed.
        let most = if class.kind() == WORKFLOW { limit.min(PAGE_ROWS) } else { PAGE_ROWS };
        let most = tasks.len() + most;
        let (mut after, mut is_blocked) = (self.skipped(class), true);
        loop {
            let mut page = services.reader.read(ready_tasks(class.clone(), after)).await?;
            self.keep_unblocked(&mut page.rows).await?;
            is_blocked &= page.rows.is_empty();
            if let Some(end) = page.next.as_ref().filter(|_| is_blocked) {
                self.skip(class, end.clone());
            }
            if class.is_cut() {
                let needs = page.rows.iter().map(|task| (0.0, task.required_capabilities.clone()));
                self.check_paths(needs).await;
            }
            for task in page.rows {
                // Truncated class names can collide, so each task is filtered again.
                if tasks.len() < most && self.is_claimable(&task, pauses).await? {
                    tasks.push(task);
                }
            }
            after = page.next;
            if after.is_none() || tasks.len() >= most {
                return Ok(());
            }
        }
    }

    /// Whether a workflow has a plan, and this worker can start each of its steps. Other tasks were judged by their class.
    async fn can_start(&self, task: &QueuedTask) -> Result<bool, StoreError> {
        if task.action_kind != WORKFLOW {
            return Ok(true);
        }
        // An edit that gives a row of lionagi a plan also changes its capabilities.
        let seen = (task.id.clone(), task.required_capabilities.clone());
        if self.elsewhere.borrow().contains(&seen) {
            return Ok(false);
        }
        let args =
            self.state.services.reader.abridged(false).read(find_args(task.id.clone())).await?;
        let can = self.offer.can_start_workflow(task, args.as_deref());
        if !can {
            debug!(task_id = %task.id, "this worker cannot start this workflow");
            self.elsewhere.borrow_mut().insert(seen);
        }
        Ok(can)
    }
}
