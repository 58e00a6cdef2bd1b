//! One claim pass at a time: reads the queue, takes machine locks, claims tasks and starts their executors.

mod awaited;
mod fair;
mod lending;
mod obstacles;
mod plan;
mod sandbox;
mod stacking;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeSet, HashSet};
use std::os::fd::OwnedFd;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use actix::{Actor, AsyncContext, Context, Handler, Message, ResponseFuture, WrapFuture};
use futures_util::future::join_all;
use tokio::task::JoinHandle;
use tracing::{Instrument, Span, debug, info, warn};

pub(crate) use self::lending::Lend;
use self::lending::Loans;
use self::plan::Candidates;
use super::recovery::adopt::requeue_unanswered;
use super::services::task_span;
use super::state::{Activity, State, TaskEnded};
use super::{DeathWatch, executor};
use crate::clock::Clock;
use crate::domain::claim_plan::{ClaimPass, Offer};
use crate::domain::clocks::{self, Look};
use crate::domain::gpus::{self, EXCLUSIVE};
use crate::domain::pause::Pauses;
use crate::domain::run::{Attempt, QueuedTask};
use crate::domain::status::Status;
use crate::domain::{kept_lease, lease};
use crate::gpus::{Assignment, Round};
use crate::process::BootTime;
use crate::process::machine_lock::LockDir;
use crate::store::ops::{
    Claim as ClaimOne, ClaimOutcome, Conditions, StartTask, conditions, paused_scopes,
};
use crate::store::{Lane, StoreError};
use awaited::{Awaited, LOOK_AGAIN, Lock};

/// How long the tasks that a pass has left over may be claimed without another look at the queue.
const GOOD_FOR: Duration = Duration::from_millis(100);
/// How long the workflows are remembered that this worker cannot start.
const MEMORY: Duration = Duration::from_secs(3600);

/// The id and the stored capabilities of a workflow that this worker cannot start.
type Unfit = (String, Option<String>);

/// Makes one pass.
#[derive(Debug, Message)]
#[rtype(result = "Result<Claimed, StoreError>")]
pub(crate) struct Claim {
    /// At most this many tasks are claimed.
    pub limit: usize,
    /// So many more may be claimed if they have GPUs.
    pub gpu_slots: usize,
    /// The last class of the pass before; nothing for the first pass of a round.
    pub after: Option<String>,
}

/// Claims tasks that the last pass has left over, and does not wait for the answers. Returns how many, or nothing if the worker
/// must look at the queue.
#[derive(Debug, Message)]
#[rtype(result = "Option<usize>")]
pub(crate) struct Refill {
    /// At most this many tasks are claimed.
    pub limit: usize,
}

/// What a pass did.
#[derive(Debug, Default)]
pub(crate) struct Claimed {
    /// Tasks that this worker has now.
    pub won: usize,
    /// Tasks that somebody else claimed or paused first. There may be others behind them.
    pub lost: usize,
    /// Where the next pass of this round starts; nothing at the end of the round.
    pub next: Option<String>,
    /// Whether some of the candidates need GPUs, CPUs or memory.
    pub has_sized_tasks: bool,
    /// Whether a claim was refused for a pause, or for the unfinished cancel of its batch.
    pub was_refused: bool,
}

/// Claims tasks.
pub(crate) struct ClaimActor {
    pass: Pass,
    span: Span,
    _watch: DeathWatch,
}

/// What passes share.
#[derive(Clone)]
struct Pass {
    state: Rc<State>,
    /// The pauses at the last look.
    paused: Rc<RefCell<Pauses>>,
    /// Whether a broken sandbox is being probed.
    is_probing: Rc<Cell<bool>>,
    /// See [`Claimed::was_refused`].
    was_refused: Rc<Cell<bool>>,
    /// What the last pass has left over.
    ahead: Rc<RefCell<Option<Ahead>>>,
    /// Whether this host's clock was found to be wrong.
    is_off: Rc<Cell<bool>>,
    /// When a pass last found many classes.
    crowded_at: Rc<Cell<Option<Instant>>>,
    awaited: Awaited,
    loans: Rc<RefCell<Loans>>,
    fair: Rc<fair::Fair>,
    /// What this worker can run now.
    offer: Rc<Offer>,
    /// The workflows that this worker cannot start. Only their arguments say so, and those are read once.
    elsewhere: Rc<RefCell<HashSet<Unfit>>>,
    skips: Rc<RefCell<obstacles::Skips>>,
    merge_waits: Rc<stacking::MergeWaits>,
    /// Wakes the worker when a staggered batch may start its next task.
    stagger_timer: Rc<Cell<Option<JoinHandle<()>>>>,
}

/// Tasks that a pass has read and not claimed.
struct Ahead {
    pass: ClaimPass,
    /// How many of them are known to be the next in the queue.
    count: usize,
    read_at: tokio::time::Instant,
}

impl ClaimActor {
    pub fn new(state: Rc<State>, watch: DeathWatch) -> Self {
        let pass = Pass {
            paused: Rc::default(),
            is_probing: Rc::default(),
            was_refused: Rc::default(),
            ahead: Rc::default(),
            is_off: Rc::default(),
            crowded_at: Rc::default(),
            awaited: Awaited::default(),
            loans: Rc::default(),
            fair: Rc::default(),
            offer: Rc::new(state.services.current_offer()),
            elsewhere: Rc::default(),
            skips: Rc::default(),
            merge_waits: Rc::default(),
            stagger_timer: Rc::default(),
            state,
        };
        ClaimActor { pass, span: tracing::info_span!("claim"), _watch: watch }
    }
}

impl Actor for ClaimActor {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        ctx.run_interval(MEMORY, |actor, _| actor.pass.elsewhere = Rc::default());
        if self.pass.state.services.is_store_shared {
            let reviewed = self.pass.clone().review_obstacles();
            ctx.spawn(reviewed.instrument(self.span.clone()).into_actor(self));
        }
        if let Some(locks) = self.pass.state.services.locks.clone() {
            let watched = watch_locks(self.pass.clone(), locks);
            ctx.spawn(watched.instrument(self.span.clone()).into_actor(self));
            let state = Rc::clone(&self.pass.state);
            let watched =
                async move { state.services.gpus.watch(|| state.services.due.wake()).await };
            ctx.spawn(watched.instrument(self.span.clone()).into_actor(self));
        }
    }
}

/// Wakes the worker when an awaited lock is free, or a task has begun to wait for others.
async fn watch_locks(pass: Pass, locks: LockDir) {
    loop {
        tokio::time::sleep(LOOK_AGAIN).await;
        let have_waits_changed = pass.poll_waits();
        if pass.awaited.look(&locks).await || have_waits_changed {
            pass.state.services.due.wake();
        }
    }
}

impl Handler<Claim> for ClaimActor {
    type Result = ResponseFuture<Result<Claimed, StoreError>>;

    fn handle(
        &mut self,
        Claim { limit, gpu_slots, after }: Claim,
        _: &mut Self::Context,
    ) -> Self::Result {
        let offer = self.pass.state.services.current_offer();
        // The kinds change when `li` is installed or removed, and with them the workflows that can start.
        if offer.kinds != self.pass.offer.kinds {
            self.pass.elsewhere = Rc::default();
        }
        self.pass.offer = Rc::new(offer);
        let mut pass = self.pass.clone();
        let _in = self.pass.state.services.enter("claim", &self.span);
        if after.is_none() {
            pass.awaited.begin_round();
        }
        let claimed = async move {
            pass.ahead.take();
            pass.state.knows_more.set(false);
            let read_at = tokio::time::Instant::now();
            // If the pass ends early, no task keeps its reservation.
            let pool = Arc::clone(&pass.state.services.gpus);
            let mut round = pool.round();
            let Some(seen) = pass.may_claim().await? else { return Ok(Claimed::default()) };
            let pauses = pass.pauses(&seen).await?;
            if pauses.are_of_all() {
                return Ok(Claimed::default());
            }
            let Candidates { pass: mut candidates, known, next, has_sized_tasks } =
                pass.plan(after, &seen, &pauses, limit, gpu_slots).await?;
            if pass.state.is_stopping.get() {
                return Ok(Claimed::default());
            }
            // Only now: a silent store must not keep the worker from ending.
            let _busy = pass.state.begin(Activity::Claim);
            let chosen = pass.choose(&mut candidates, limit, &mut round);
            drop(round);
            pool.note_answer_used();
            let claimed = pass.claim_all(chosen).await;
            // A refill would let later tasks pass one that has a reservation.
            if let Some(count) =
                known.checked_sub(limit).filter(|count| *count > 0 && !has_sized_tasks)
            {
                pass.ahead.replace(Some(Ahead { pass: candidates, count, read_at }));
                pass.state.knows_more.set(true);
            }
            let services = &pass.state.services;
            // Without a timer of ticks, nobody may look later.
            if let Some(dir) = services.locks.as_ref().filter(|_| !services.config.own_ticks) {
                pass.awaited.look(dir).await;
            }
            let was_refused = pass.was_refused.take();
            claimed.map(|(won, lost)| Claimed { won, lost, next, has_sized_tasks, was_refused })
        };
        Box::pin(claimed.instrument(self.span.clone()))
    }
}

impl Handler<Refill> for ClaimActor {
    type Result = Option<usize>;

    fn handle(&mut self, Refill { limit }: Refill, _: &mut Self::Context) -> Self::Result {
        let pass = &self.pass;
        let _in = pass.state.services.enter("claim", &self.span);
        if limit == 0 {
            return Some(0);
        }
        let is_good = |ahead: &Ahead| ahead.count >= limit && ahead.read_at.elapsed() < GOOD_FOR;
        let mut ahead = pass.ahead.take().filter(is_good).filter(|_| !pass.has_obstacles())?;
        ahead.pass.go_on(limit);
        let chosen = pass.choose(&mut ahead.pass, limit, &mut pass.state.services.gpus.round());
        let count = chosen.len();
        for (task, held) in chosen {
            let (pass, busy) = (pass.clone(), pass.state.begin(Activity::Claim));
            pass.state.claiming.borrow_mut().insert(task.id.clone());
            let claim = async move {
                let id = task.id.clone();
                let won = pass.claim_one(task, held).await;
                pass.state.claiming.borrow_mut().remove(&id);
                if !matches!(won, Ok(true)) {
                    pass.state.services.due.wake();
                }
                drop(busy);
            };
            actix::spawn(claim.instrument(self.span.clone()));
        }
        ahead.count -= limit;
        pass.ahead.replace(Some(ahead));
        (count == limit).then_some(count)
    }
}

impl Pass {
    /// Reads the conditions for claims. Returns nothing if this worker must not claim at the moment.
    async fn may_claim(&self) -> Result<Option<Conditions>, StoreError> {
        let services = &self.state.services;
        let read = conditions(services.worker_id.clone());
        let own = |clock: &dyn Clock| clock.now();
        let (seen, look) = services.read_with_clock(read, |seen| seen.clock, own).await?;
        let now = services.clock.now();
        if lease::is_stale(seen.last_heartbeat, now, services.config.queue.heartbeat_ttl) {
            info!("this worker's heartbeat is stale: not claiming tasks");
            return Ok(None);
        }
        Ok((!self.is_clock_off(look)).then_some(seen))
    }

    /// Whether this host's clock differs from the server's. Leases do not depend on it, but everything else that is written
    /// does: the order of the queue, start times, heartbeats.
    fn is_clock_off(&self, look: Look) -> bool {
        let seconds = clocks::offset(look);
        let is_off = seconds.abs() > self.state.services.times.margin;
        if self.is_off.replace(is_off) != is_off {
            match is_off {
                true => warn!(
                    "this host's clock is {:.1} s {} the database server's: not claiming tasks; set the clock",
                    seconds.abs(),
                    if seconds > 0.0 { "behind" } else { "ahead of" },
                ),
                false => info!("this host's clock is correct again: claiming tasks"),
            }
        }
        is_off
    }

    async fn pauses(&self, seen: &Conditions) -> Result<Pauses, StoreError> {
        let pauses = match seen.has_pauses {
            true => self.state.services.reader.read(paused_scopes()).await?,
            false => Pauses::default(),
        };
        if self.paused.replace(pauses.clone()) != pauses {
            info!("paused: {pauses}");
        }
        self.watch_sandbox();
        Ok(pauses.for_worker(&self.offer.capabilities))
    }

    /// Sends all claims at once, so that they share a transaction. A task whose locks are unavailable keeps its place in the
    /// queue and its attempts. Returns how many were won and lost.
    async fn claim_all(
        &self,
        chosen: Vec<(QueuedTask, Assignment)>,
    ) -> Result<(usize, usize), StoreError> {
        let (mut won, mut lost) = (0, 0);
        let claims = chosen.into_iter().map(|(task, held)| self.claim_one(task, held));
        for claim in join_all(claims).await {
            match claim? {
                true => won += 1,
                false => lost += 1,
            }
        }
        Ok((won, lost))
    }

    /// Chooses the tasks to claim, and takes their devices and locks. At most `slots` of them have no GPUs.
    fn choose(
        &self,
        pass: &mut ClaimPass,
        mut slots: usize,
        round: &mut Round<'_>,
    ) -> Vec<(QueuedTask, Assignment)> {
        let (mut chosen, mut unavailable) = (Vec::new(), BTreeSet::new());
        let running = self.state.running();
        self.count_running(pass);
        while let Some(task) = pass.next_candidate() {
            if running.iter().any(|old| old.task_id == task.id) {
                // Either somebody requeued the task while it runs here, or a refill has claimed it since the queue was read.
                // Only the store knows which. The end of a requeued copy makes the next tick.
                self.state.services.due.lease_check.notify_one();
                pass.put_off();
                continue;
            }
            if self.state.unanswered_claims.borrow().contains(&task.id) {
                pass.put_off();
                continue;
            }
            let has_room = slots > 0 || gpus::needed(task.required_capabilities.as_deref()) > 0;
            let Some(mut held) = has_room.then(|| round.assign(&task, &self.offer)).flatten()
            else {
                pass.put_off();
                continue;
            };
            match self.take_locks(&task, &unavailable) {
                Ok(locks) => {
                    pass.claimed(&task);
                    slots -= usize::from(held.devices.is_empty());
                    held.locks.extend(locks);
                    chosen.push((task, held));
                }
                Err(lock) => {
                    if matches!(&lock, Lock::Token(token) if token == EXCLUSIVE) {
                        round.wait_for_exclusive(&task);
                    }
                    self.awaited.meet(lock.clone(), &task.id);
                    unavailable.insert(lock);
                    pass.put_off();
                }
            }
        }
        self.remember_turns(pass);
        chosen
    }

    /// Takes the task's own lock and those of its tokens, or returns the first unavailable one. `unavailable` lists locks
    /// known to be held.
    fn take_locks(
        &self,
        task: &QueuedTask,
        unavailable: &BTreeSet<Lock>,
    ) -> Result<Vec<OwnedFd>, Lock> {
        let services = &self.state.services;
        let Some(dir) = &services.locks else { return Ok(Vec::new()) };
        let tokens = services.offer.serialization_tokens(task);
        let needed = tokens.iter().cloned().map(Lock::Token).chain([Lock::AnyTask]);
        if let Some(held) = needed.into_iter().find(|lock| unavailable.contains(lock)) {
            return Err(held);
        }
        let own = dir.take_id(&task.id).map_err(|_| Lock::AnyTask)?;
        let own = own.ok_or_else(|| Lock::Task(task.id.clone()))?;
        let mut locks = dir.take_with_backup(&tokens).map_err(Lock::Token)?;
        locks.push(own);
        if let Some(store) = services.presence.store.as_ref().filter(|_| services.keeps_leases) {
            locks.push(store.hold(&task.id).map_err(|_| Lock::AnyTask)?);
        }
        Ok(locks)
    }

    /// This worker's slot, if the next claim gets a kept lease. lionagi may have begun to share the store since the start.
    fn kept_in(&self) -> Option<PathBuf> {
        let is_shared = self.state.studio.get().is_some_and(|(_, is_here)| is_here);
        let services = &self.state.services;
        let slot = services.slots.first().filter(|_| services.keeps_leases && !is_shared)?;
        std::path::absolute(slot.path()).ok()
    }

    /// Claims a task and starts its executor. The locks are freed if the claim fails.
    async fn claim_one(&self, task: QueuedTask, held: Assignment) -> Result<bool, StoreError> {
        let services = &self.state.services;
        // Each claim has its own time, so no lease starts expired.
        let (requested, now) = (BootTime::now(), services.clock.now());
        let (end, id) = (services.lease_end(), services.ids.transition_id());
        let claim = ClaimOne::of(&task, &services.worker_id, end, now, id);
        let claim = ClaimOne { machine: services.machine.clone(), ..claim };
        let checks = self.state.lease_checks.get();
        let slot = self.kept_in();
        let kill_deadline = match slot {
            Some(_) => BootTime::NEVER,
            None => requested.saturating_add(services.times.time_to_deadline()),
        };
        let mut evidence = Vec::from_iter(slot.as_deref().map(kept_lease::evidence));
        evidence.extend((!held.devices.is_empty()).then(|| gpus::evidence(&held.devices)));
        let answer =
            services.writer.write_grouped(StartTask((claim, evidence)), Lane::Second).await;
        // On PostgreSQL a claim is sent again after a lost connection, so any error may hide a commit.
        if let Err(error) = &answer
            && (services.shares_a_server() || matches!(error, StoreError::Interrupted))
        {
            requeue_unanswered(&self.state, task.id.clone());
        }
        let (outcome, stored) = answer?;
        if task.stagger().is_some() {
            // The next pass reads when the batch may start another task.
            services.due.wake();
        }
        match outcome {
            ClaimOutcome::Won { attempt } => {
                let attempt = Attempt { task_id: task.id.clone(), attempt };
                task_span("claim", &attempt, &task.action_kind).in_scope(|| info!("claimed"));
                executor::start_claimed(&self.state, task, stored, attempt, kill_deadline, held);
                if self.state.lease_checks.get() != checks {
                    // That check did not know of this task, which may have been cancelled since its claim.
                    services.due.lease_check.notify_one();
                }
                Ok(true)
            }
            ClaimOutcome::Expired => {
                info!(task_id = %task.id, "skipped: it has expired");
                let status = Status::Skipped;
                self.state.announce(TaskEnded { task_id: task.id, status, exit_code: None });
                Ok(false)
            }
            ClaimOutcome::AtHomeElsewhere => {
                debug!(task_id = %task.id, "left to the machine that has its session");
                self.state.postpone(task.id);
                Ok(false)
            }
            lost => {
                self.was_refused.update(|before| before || lost == ClaimOutcome::Paused);
                debug!(task_id = %task.id, ?lost, "not claimed");
                Ok(false)
            }
        }
    }
}
