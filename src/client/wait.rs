//! Waiting for tasks to end.

use std::collections::{BTreeMap, HashSet, VecDeque};
use std::fmt;
use std::time::{Duration, Instant};

use tokio::sync::watch;

use super::pacer::Pacer;
use super::reconnect::Reconnecting;
use super::selection::Selection;
use super::{Queue, StuckTask, sleep};
use crate::domain::batch::Batch;
use crate::domain::erased::Sort;
use crate::domain::event::EventId;
use crate::domain::pause::{Scope, TaskPause};
use crate::domain::reason::ReasonCode;
use crate::domain::status::Status;
use crate::domain::why::{Finding, SANDBOX, UNPREPARED};
use crate::domain::worktree;
use crate::error::Error;
use crate::guardian::WaitFile;
use crate::store::Run;
use crate::store::ops::{
    host_reports, list_tasks, members_among, merged_members, merges_among, task_page,
};

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// With a feed of events, polling only covers events that are delayed.
const FALLBACK_INTERVAL: Duration = Duration::from_secs(5);
/// Counting a large batch takes time, so the pause after a poll is this many times as long as the poll.
const BATCH_PAUSE_FACTOR: u32 = 10;
/// Finding the stuck tasks may run git.
const STUCK_CHECK_INTERVAL: Duration = Duration::from_secs(1);
const STALL_CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// Unfinished tasks take turns, so that the load on the store does not grow with their number.
const READS_PER_POLL: usize = 4;
const PAGE_ROWS: u32 = 200;
/// Scans for new tasks overlap by this many seconds, for slow commits and the clocks of other hosts.
const SCAN_OVERLAP: f64 = 300.0;
/// The target of a row that only mirrors a run of Studio. That run has a task of its own.
const MIRROR_TARGET: &str = "leasehold";

/// How to wait. By default there is no timeout, and the wait survives outages of the store.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
#[must_use]
pub struct WaitOptions {
    timeout: Option<Duration>,
    fails_on_outage: bool,
    newest_event: Option<watch::Receiver<Option<EventId>>>,
}

impl WaitOptions {
    /// Stops waiting after this time. The tasks are not affected.
    pub fn timeout(self, timeout: impl Into<Option<Duration>>) -> WaitOptions {
        WaitOptions { timeout: timeout.into(), ..self }
    }

    /// Returns the error when the store is unavailable, instead of reconnecting.
    pub fn fail_on_outage(self) -> WaitOptions {
        WaitOptions { fails_on_outage: true, ..self }
    }

    /// Polls when the newest event changes, so that many waits share one poller. This needs the timer of tokio.
    pub(crate) fn woken_by(self, newest_event: watch::Receiver<Option<EventId>>) -> WaitOptions {
        WaitOptions { newest_event: Some(newest_event), ..self }
    }
}

/// What happens during a wait.
#[derive(Debug)]
#[non_exhaustive]
pub enum WaitEvent {
    /// A task has ended.
    Ended(Box<Run>),
    /// The current state of the batch that [`Queue::wait_batch`] waits for.
    Progress(Box<Batch>),
    /// An agent's account was rejected, or the branch of a merge is checked out, so the task cannot continue until somebody acts.
    /// Its status reason has the details.
    AccountRejected(Box<Run>),
    /// Tasks may be unable to start. Only [`Queue::wait_all`] and [`Queue::wait_batch`] report this.
    Stalled(Stall),
    /// The store is unavailable. The wait continues.
    StoreUnavailable(Error),
    /// The store is available again.
    StoreAvailable,
}

/// Why a queue does not drain. It displays as a sentence for users.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub enum Stall {
    /// No worker is running.
    NoWorker,
    /// No worker can start tasks. This is the reason of one of them.
    WorkersBlocked(String),
    /// The queue or a part of it is paused.
    Paused(Scope),
    /// One of the tasks is paused, or their batch.
    TaskPaused(TaskPause),
    /// No host can start one of the tasks. These are their reasons.
    Unprepared(Vec<String>),
    /// One of the tasks is from `todo`, and every host that could run it has a broken sandbox. The text has the remedy.
    BrokenSandbox(String),
}

impl fmt::Display for Stall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Stall::NoWorker => f.write_str("no worker is running"),
            Stall::WorkersBlocked(why) => write!(f, "no worker can start tasks: {why}"),
            Stall::Unprepared(reasons) => write!(f, "a task is waiting: {}", reasons.join("; ")),
            Stall::BrokenSandbox(words) => f.write_str(words),
            Stall::Paused(Scope::Queue) => f.write_str("the queue is paused"),
            Stall::Paused(scope) => write!(f, "{scope} is paused"),
            Stall::TaskPaused(pause) => write!(f, "{pause} is paused"),
        }
    }
}

/// The result of a wait. Each list is in the order of the selection, or oldest first.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Waited {
    /// The tasks that have ended, with any outcome.
    pub ended: Vec<Run>,
    /// The tasks that were unfinished at the timeout. Empty unless the wait timed out.
    pub unfinished: Vec<Run>,
    /// The ids of tasks that were removed from the store before their outcome was read.
    pub removed: Vec<String>,
    /// The [last merges](Queue::last_merges) of the tasks. Merges and repairs are not in `ended`, but may be in `unfinished`.
    pub merges: Vec<Run>,
    /// The tasks that the wait has given up on, since they cannot start until you have dealt with earlier work.
    pub stuck: Vec<StuckTask>,
}

impl Queue {
    /// Waits until the task has ended, after any retries, and returns it. All waits include the merges of their tasks.
    ///
    /// A [stuck](StuckTask) task is returned unfinished.
    ///
    /// # Errors
    /// As [`Queue::task`]. To survive outages of the store, use [`Queue::wait_with`].
    pub async fn wait(&self, id: &str) -> Result<Run, Error> {
        self.wait_with(id, WaitOptions::default().fail_on_outage()).await
    }

    /// As [`Queue::wait`], with options. After a timeout, the returned task is unfinished.
    ///
    /// # Errors
    /// [`Error::NotFound`] if there is no such task. [`Error::Store`] if reconnecting cannot help, or the timeout passes during
    /// an outage.
    pub async fn wait_with(&self, id: &str, options: WaitOptions) -> Result<Run, Error> {
        let Waited { ended, unfinished, .. } =
            self.wait_ids(vec![id.to_owned()], options, drop).await?;
        match ended.into_iter().chain(unfinished).find(|task| task.id == id) {
            Some(task) => Ok(task),
            // It is a merge or a repair, or is stuck or missing.
            None => self.task(id).await,
        }
    }

    /// Waits until the tasks that the selection matches now have ended.
    ///
    /// # Errors
    /// As [`Queue::select`] and [`Queue::wait_with`].
    ///
    /// ```no_run
    /// use std::time::Duration;
    /// use leasehold::client::{Selection, WaitOptions};
    ///
    /// # async fn sweep(queue: leasehold::Queue) -> Result<(), leasehold::Error> {
    /// let options = WaitOptions::default().timeout(Duration::from_secs(3600));
    /// let waited = queue.wait_many(&Selection::of(["sweep.*"]), options, |_event| {}).await?;
    /// assert!(waited.is_success());
    /// # Ok(()) }
    /// ```
    pub async fn wait_many(
        &self,
        selection: &Selection,
        options: WaitOptions,
        on_event: impl FnMut(WaitEvent),
    ) -> Result<Waited, Error> {
        let mut waiter = Waiter::new(self, options, on_event);
        let tasks = waiter.read(|queue| async move { queue.select(selection).await }).await?;
        waiter.add(tasks);
        waiter.drain().await?;
        waiter.finish().await
    }

    /// As [`Queue::wait_many`] for full ids. An id that does not exist counts as [removed](Waited::removed).
    ///
    /// # Errors
    /// [`Error::Store`] as in [`Queue::wait_with`].
    pub async fn wait_ids(
        &self,
        ids: Vec<String>,
        options: WaitOptions,
        on_event: impl FnMut(WaitEvent),
    ) -> Result<Waited, Error> {
        let mut waiter = Waiter::new(self, options, on_event);
        for id in ids {
            if waiter.known.insert(id.clone()) {
                waiter.check(waiter.known.len(), id, 0).await?;
            }
        }
        waiter.drain().await?;
        waiter.finish().await
    }

    /// Waits until no task is unfinished. The result has the tasks that were unfinished at the call, and those submitted since.
    ///
    /// # Errors
    /// [`Error::Store`] as in [`Queue::wait_with`].
    pub async fn wait_all(
        &self,
        options: WaitOptions,
        on_event: impl FnMut(WaitEvent),
    ) -> Result<Waited, Error> {
        let mut waiter = Waiter::new(self, options, on_event);
        waiter.next_stall_check = Some(Instant::now());
        // Inside a task, waiting for that task would never end.
        waiter.known.extend(std::env::var("LEASEHOLD_TASK_ID"));
        // A task can be submitted and end between two scans, so new tasks are also found by their time.
        let newest = waiter.read(|queue| async move { queue.newest_submit().await }).await?;
        let mut since = newest.min(self.shared.clock.now());
        loop {
            let scanned_at = self.shared.clock.now();
            let tasks = waiter.read(|queue| async move { queue.active_since(since).await }).await?;
            let count = waiter.known.len();
            waiter.add(tasks);
            let is_stuck = !waiter.stuck.is_empty() && waiter.known.len() == count;
            since = since.max(scanned_at - SCAN_OVERLAP);
            if !waiter.pending.is_empty() {
                // The timeout may have passed before the first poll.
                waiter.report_stalls(None).await?;
            }
            if waiter.pending.is_empty() || is_stuck || waiter.time_left().is_zero() {
                return waiter.finish().await;
            }
            waiter.drain().await?;
        }
    }

    /// Waits until all tasks of the batch with this id have ended, including retries that are submitted meanwhile. After a
    /// timeout, and if the [rest is stuck](Queue::stuck_rest), the returned batch is unfinished.
    ///
    /// # Errors
    /// As [`Queue::wait_with`].
    pub async fn wait_batch(
        &self,
        id: &str,
        options: WaitOptions,
        on_event: impl FnMut(WaitEvent),
    ) -> Result<Batch, Error> {
        let mut waiter = Waiter::new(self, options, on_event);
        waiter.next_stall_check = Some(Instant::now());
        let _lends_slot = WaitFile::create([id]);
        let mut rejected = HashSet::new();
        loop {
            let (is_last, began) = (waiter.time_left().is_zero(), Instant::now());
            let batch =
                waiter.read(|queue| async move { queue.batch_with_id(id.into()).await }).await?;
            let pause = (began.elapsed() * BATCH_PAUSE_FACTOR).min(STALL_CHECK_INTERVAL);
            (waiter.report)(WaitEvent::Progress(Box::new(batch.clone())));
            if !batch.has_ended() {
                waiter.report_stalls(Some(id)).await?;
            }
            let read_stuck = |queue: Queue| {
                let batch = &batch;
                async move { queue.stuck_rest(batch).await }
            };
            if batch.has_ended() || is_last || !waiter.find_stuck(read_stuck).await?.is_empty() {
                let members =
                    waiter.read(|queue| async move { queue.read(merged_members(id.into())).await });
                let members = members.await?;
                waiter.merges(members).await?;
                return Ok(batch);
            }
            if batch.counts.running == 0 {
                let batch = &batch;
                let task =
                    waiter.read(|queue| async move { queue.rejected_in(batch).await }).await?;
                if let Some(task) =
                    task.filter(|task| rejected.insert((task.id.clone(), task.lease_attempts)))
                {
                    (waiter.report)(WaitEvent::AccountRejected(Box::new(task)));
                }
            }
            sleep(pause.min(waiter.time_left())).await;
            waiter.pause().await;
        }
    }

    /// The first waiting task of a batch whose account was rejected. Tasks start in order, so it is the first of its status.
    async fn rejected_in(&self, batch: &Batch) -> Result<Option<Run>, Error> {
        let mut ids = Vec::new();
        for status in [Status::Queued, Status::RetryWait] {
            ids.extend(self.batch_tasks(batch, &[status], 0, 1).await?.pop().map(|it| it.task_id));
        }
        Ok(self.tasks_by_id(ids).await?.into_iter().find(is_rejected))
    }

    async fn newest_submit(&self) -> Result<f64, Error> {
        let newest = self.read(task_page(None, None, 1)).await?.rows;
        Ok(newest.first().map_or(f64::NEG_INFINITY, |task| task.created_at))
    }

    /// The unfinished tasks and those submitted after `since`, oldest first.
    async fn active_since(&self, since: f64) -> Result<Vec<Run>, Error> {
        // One statement, or a task that changes its status could be missed.
        let statuses = Status::ALL.into_iter().filter(|status| !status.is_terminal()).collect();
        let mut tasks = self.read(list_tasks(statuses, u32::MAX)).await?;
        tasks.retain(|task| task.execution_target.as_deref() != Some(MIRROR_TARGET));
        let mut cursor = None;
        loop {
            let page = self.read(task_page(None, cursor, PAGE_ROWS)).await?;
            cursor = page.next.filter(|(created_at, _)| *created_at > since);
            tasks.extend(page.rows.into_iter().filter(|task| task.created_at > since));
            if cursor.is_none() {
                tasks.sort_with(|a, b| a.created_at.total_cmp(&b.created_at));
                return Ok(tasks);
            }
        }
    }

    /// `ids` are the tasks or the batch of a wait.
    async fn stalls(&self, ids: &[String]) -> Result<Vec<Stall>, Error> {
        let mut own = self.task_pauses().await?;
        if !own.is_empty() {
            let (_, batches) = self.read(members_among(ids.to_vec())).await?;
            let ids: HashSet<&String> = ids.iter().chain(batches.keys()).collect();
            own.retain(|pause| ids.contains(&pause.id));
        }
        let workers = self.live_workers().await?;
        let mut pauses = self.pauses().await?;
        // Such a pause stalls only some tasks.
        let is_todo_paused =
            pauses.extract_if(.., |it| matches!(it.scope, Scope::Todo(_))).count() > 0;
        // While another host works, a paused one stalls nothing.
        if workers.iter().any(|worker| !worker.is_paused(&pauses)) {
            pauses.retain(|pause| !matches!(pause.scope, Scope::Host(_)));
        }
        let troubles: Option<Vec<_>> = workers.into_iter().map(|worker| worker.trouble).collect();
        let of_workers =
            troubles.map(|mut all| all.pop().map_or(Stall::NoWorker, Stall::WorkersBlocked));
        let pauses = pauses.into_iter().map(|pause| Stall::Paused(pause.scope));
        Ok(of_workers
            .into_iter()
            .chain(pauses)
            .chain(own.into_iter().next().map(Stall::TaskPaused))
            .chain(self.unprepared(ids, is_todo_paused).await?)
            .collect())
    }

    /// Finds a task among the first of a wait, or the next of its batch, that no host can start.
    async fn unprepared(
        &self,
        ids: &[String],
        is_todo_paused: bool,
    ) -> Result<Option<Stall>, Error> {
        if !is_todo_paused
            && self.read(host_reports()).await?.values().all(|host| host.obstacles.is_empty())
        {
            return Ok(None);
        }
        let mut tasks =
            self.tasks_by_id(ids.iter().take(READS_PER_POLL).cloned().collect()).await?;
        if let Some(id) = ids.last()
            && let Ok(batch) = self.batch(id).await
        {
            tasks.extend(self.first_waiting(&batch).await?);
        }
        tasks.sort_with(|a, b| a.id.cmp(&b.id));
        let reasons = |found: Vec<Finding>| {
            let of_hosts = found.into_iter().filter(|it| it.check == UNPREPARED && it.blocks);
            of_hosts.map(|it| it.short.words).collect::<Vec<_>>()
        };
        let all = self.why_each(&tasks).await?;
        if let Some(found) = all.iter().flatten().find(|it| it.check == SANDBOX && it.blocks) {
            return Ok(Some(Stall::BrokenSandbox(found.what.clone())));
        }
        let mut all = all.into_iter().map(reasons);
        Ok(all.find(|reasons| !reasons.is_empty()).map(Stall::Unprepared))
    }
}

fn is_rejected(task: &Run) -> bool {
    let code = if task.is_merge() { ReasonCode::START_FAILED } else { ReasonCode::ACCOUNT };
    task.status_reason_code.as_deref() == Some(code.as_str())
}

/// One wait. The number beside a task is its rank in the result.
struct Waiter<R> {
    store: Source,
    deadline: Option<Instant>,
    newest_event: Option<watch::Receiver<Option<EventId>>>,
    pacer: Pacer,
    report: R,
    known: HashSet<String>,
    /// Each with the last attempt whose rejected account was reported.
    pending: VecDeque<(usize, Run, i32)>,
    ended: BTreeMap<usize, Run>,
    removed: BTreeMap<usize, String>,
    /// The pending tasks, if the last poll has found all of them stuck.
    stuck: Vec<StuckTask>,
    next_stuck_check: Instant,
    stalls: Vec<Stall>,
    next_stall_check: Option<Instant>,
}

enum Source {
    Direct(Queue),
    Reconnecting(Reconnecting),
}

impl<R: FnMut(WaitEvent)> Waiter<R> {
    fn new(queue: &Queue, options: WaitOptions, report: R) -> Waiter<R> {
        Waiter {
            store: match options.fails_on_outage {
                true => Source::Direct(queue.clone()),
                false => Source::Reconnecting(Reconnecting::new(queue.clone())),
            },
            deadline: options.timeout.and_then(|timeout| Instant::now().checked_add(timeout)),
            newest_event: options.newest_event,
            pacer: Pacer::new(queue),
            report,
            known: HashSet::new(),
            pending: VecDeque::new(),
            ended: BTreeMap::new(),
            removed: BTreeMap::new(),
            stuck: Vec::new(),
            next_stuck_check: Instant::now(),
            stalls: Vec::new(),
            next_stall_check: None,
        }
    }

    async fn read<T, F: Future<Output = Result<T, Error>>>(
        &mut self,
        read: impl Fn(Queue) -> F,
    ) -> Result<T, Error> {
        let report = &mut self.report;
        let on_outage = |error: Option<Error>| {
            report(error.map_or(WaitEvent::StoreAvailable, WaitEvent::StoreUnavailable));
        };
        match &mut self.store {
            Source::Direct(queue) => read(queue.clone()).await,
            Source::Reconnecting(store) => store.read(self.deadline, read, on_outage).await,
        }
    }

    fn time_left(&self) -> Duration {
        self.deadline.map_or(Duration::MAX, |at| at.saturating_duration_since(Instant::now()))
    }

    fn add(&mut self, tasks: Vec<Run>) {
        for task in tasks {
            if self.known.insert(task.id.clone()) {
                self.record(self.known.len(), task, 0);
            }
        }
    }

    /// Returns whether the task is unfinished.
    fn record(&mut self, rank: usize, task: Run, mut reported_attempt: i32) -> bool {
        if is_rejected(&task) && task.lease_attempts > reported_attempt {
            reported_attempt = task.lease_attempts;
            (self.report)(WaitEvent::AccountRejected(Box::new(task.clone())));
        }
        if task.state().is_some_and(|status| !status.is_terminal()) {
            self.pending.push_back((rank, task, reported_attempt));
            return true;
        }
        (self.report)(WaitEvent::Ended(Box::new(task.clone())));
        self.ended.insert(rank, task);
        false
    }

    /// Reads a task, and returns whether it is unfinished.
    async fn check(
        &mut self,
        rank: usize,
        id: String,
        reported_attempt: i32,
    ) -> Result<bool, Error> {
        let read = self.read(|queue| {
            let id = id.clone();
            async move { queue.task(&id).await }
        });
        match read.await {
            Ok(task) => Ok(self.record(rank, task, reported_attempt)),
            Err(error) if error.is_not_found() => {
                self.removed.insert(rank, id);
                Ok(false)
            }
            Err(error) => Err(error),
        }
    }

    /// Returns what `read` finds, if it is time to look again.
    async fn find_stuck<F: Future<Output = Result<Vec<StuckTask>, Error>>>(
        &mut self,
        read: impl Fn(Queue) -> F,
    ) -> Result<Vec<StuckTask>, Error> {
        if Instant::now() < self.next_stuck_check {
            return Ok(Vec::new());
        }
        let first = Box::pin(self.read(&read)).await?;
        self.next_stuck_check = Instant::now() + STUCK_CHECK_INTERVAL;
        if first.is_empty() {
            return Ok(first);
        }
        // Work that ends between two reads of its facts can seem to lack its merge.
        let second = Box::pin(self.read(&read)).await?;
        Ok(if first == second { first } else { Vec::new() })
    }

    /// Whether all pending tasks are stuck.
    async fn is_stuck(&mut self) -> Result<bool, Error> {
        if !self.pending.iter().all(|(_, task, _)| task.is_behind()) {
            return Ok(false);
        }
        let mut stuck = self.find_stuck(|queue| async move { queue.stuck_tasks().await }).await?;
        let pending: HashSet<&String> = self.pending.iter().map(|(_, task, _)| &task.id).collect();
        stuck.retain(|one| pending.contains(&one.task.id));
        if stuck.len() == pending.len() {
            self.stuck = stuck;
        }
        Ok(!self.stuck.is_empty())
    }

    /// Polls until no task is pending or all are stuck, or until the deadline.
    async fn drain(&mut self) -> Result<(), Error> {
        let _lends_slot =
            WaitFile::create(self.pending.iter().map(|(_, task, _)| task.id.as_str()));
        self.stuck.clear();
        while !self.pending.is_empty() && !self.is_stuck().await? {
            self.report_stalls(None).await?;
            self.pause().await;
            // The result of a timeout must be current for every task.
            let is_last = self.time_left().is_zero();
            let mut unfinished = 0;
            for _ in 0..self.pending.len() {
                let Some((rank, task, reported_attempt)) = self.pending.pop_front() else { break };
                unfinished += usize::from(self.check(rank, task.id, reported_attempt).await?);
                if unfinished == READS_PER_POLL && !is_last {
                    break;
                }
            }
            if is_last {
                break;
            }
        }
        Ok(())
    }

    async fn pause(&mut self) {
        let left = self.time_left();
        if let Some(newest) = &mut self.newest_event {
            let changed = tokio::time::timeout(left.min(FALLBACK_INTERVAL), newest.changed()).await;
            // Without its sender, the feed would never block.
            if !matches!(changed, Ok(Err(_))) {
                return;
            }
        }
        let round = self.pending.len().div_ceil(READS_PER_POLL);
        loop {
            sleep(self.time_left().min(POLL_INTERVAL)).await;
            if self.time_left().is_zero() || self.pacer.is_due_in_round_of(round).await {
                return;
            }
        }
    }

    async fn report_stalls(&mut self, batch: Option<&str>) -> Result<(), Error> {
        if self.next_stall_check.is_none_or(|at| Instant::now() < at) {
            return Ok(());
        }
        let ids = self.pending.iter().map(|(_, task, _)| task.id.as_str()).chain(batch);
        let ids = &ids.map(str::to_owned).collect::<Vec<_>>();
        let stalls = self.read(|queue| async move { queue.stalls(ids).await }).await?;
        for stall in stalls.iter().filter(|stall| !self.stalls.contains(stall)) {
            (self.report)(WaitEvent::Stalled(stall.clone()));
        }
        self.stalls = stalls;
        self.next_stall_check = Some(Instant::now() + STALL_CHECK_INTERVAL);
        Ok(())
    }

    /// Waits for the merges and repairs that follow these tasks, and returns the last of each.
    async fn merges(&mut self, ids: Vec<String>) -> Result<Vec<Run>, Error> {
        let (ids, mut merges, ended) = (&ids, Vec::new(), std::mem::take(&mut self.ended));
        while !ids.is_empty() {
            merges = self.read(|queue| async move { queue.last_merges(ids.clone()).await }).await?;
            self.add(merges.iter().filter(|merge| !merge.has_ended()).cloned().collect());
            if self.pending.is_empty() || self.time_left().is_zero() {
                break;
            }
            self.drain().await?;
            if !self.stuck.is_empty() {
                break;
            }
        }
        self.ended = ended;
        Ok(merges)
    }

    /// Returns the stuck tasks, which are then no longer pending.
    fn give_up(&mut self) -> Vec<StuckTask> {
        let stuck = std::mem::take(&mut self.stuck);
        let ids: HashSet<&String> = stuck.iter().map(|one| &one.task.id).collect();
        self.pending.retain(|(_, task, _)| !ids.contains(&task.id));
        stuck
    }

    async fn finish(mut self) -> Result<Waited, Error> {
        let mut stuck = self.give_up();
        let trees = self
            .ended
            .values()
            .filter(|it| it.execution_target.as_deref() == Some(worktree::TARGET));
        let ids: &Vec<String> = &trees.map(|task| task.id.clone()).collect();
        let mut merges = self.merges(ids.clone()).await?;
        if !self.stuck.is_empty() {
            stuck.extend(self.give_up());
            // The others have ended since they were read.
            merges = self.read(|queue| async move { queue.last_merges(ids.clone()).await }).await?;
        }
        merges.retain(|merge| stuck.iter().all(|one| one.task.id != merge.id));
        if !ids.is_empty() {
            // A merge or a repair that was handed on has not failed for good.
            let steps = self
                .read(|queue| async move { queue.read(merges_among(ids.clone())).await })
                .await?;
            self.ended.retain(|_, task| !steps.contains(&task.id));
        }
        self.pending.make_contiguous().sort_on(|(rank, ..)| *rank);
        Ok(Waited {
            ended: self.ended.into_values().collect(),
            unfinished: self.pending.into_iter().map(|(_, task, _)| task).collect(),
            removed: self.removed.into_values().collect(),
            merges,
            stuck,
        })
    }
}
