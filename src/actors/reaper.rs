//! Requeues tasks whose leases have expired, and wakes tasks whose start time has come.

mod schedules;
mod stacks;

use std::cell::Cell;
use std::collections::HashMap;
use std::rc::Rc;
use std::time::Duration;

use actix::{Actor, AsyncContext, Context, Handler, Message, ResponseFuture, WrapFuture};
use futures_util::future::join_all;
use tokio::sync::Notify;
use tokio::task::JoinHandle;
use tracing::{Instrument, Span, debug, info};

use super::DeathWatch;
use super::recovery::orphans;
use super::recovery::ownerless::Ownerless;
use super::state::{Activity, State, TaskEnded, Ticked};
use crate::clock::Clock;
use crate::domain::clocks::{RENEWAL_WAIT, SeenLease};
use crate::domain::run::Attempt;
use crate::domain::status::Status;
use crate::environment::cleanup;
use crate::store::ops::{
    Counted, Due, ExpiredLease, Reap as ReapOne, WakeForProbes, WakeTask, WorkerReport,
    all_expired_leases, due_tasks, glance, has_parked_probes, list_reports, next_due,
    untrue_leases,
};
use crate::store::{Lane, StoreError};
use schedules::fire_due;

/// The pause before the store is asked again about a task that is due by this host's clock only, in seconds.
const LOOK_AGAIN: f64 = 0.25;
/// The most expired leases that are handled at once. More would fill the queue of writes.
const TAKEN_AT_ONCE: usize = 500;

/// Requeues each task whose lease has expired, and queues each task that is due.
#[derive(Debug, Message)]
#[rtype(result = "Result<Ticked, StoreError>")]
pub(crate) struct Reap;

/// Finds tasks that lost their worker, and tasks that have waited long enough.
pub(crate) struct ReaperActor {
    pass: Pass,
    span: Span,
    _watch: DeathWatch,
}

/// What each worker said about itself.
type Workers = HashMap<String, WorkerReport>;

#[derive(Clone)]
struct Pass {
    state: Rc<State>,
    /// Wakes the worker when the next task is due, or another lease may have expired.
    timer: Rc<Cell<Option<JoinHandle<()>>>>,
    ownerless: Rc<Ownerless>,
    /// Asks for a round of [`stacks::tend_on_request`].
    stack_request: Rc<Notify>,
}

impl ReaperActor {
    pub fn new(state: Rc<State>, watch: DeathWatch) -> Self {
        let pass = Pass {
            state,
            timer: Rc::default(),
            ownerless: Rc::default(),
            stack_request: Rc::default(),
        };
        ReaperActor { pass, span: tracing::info_span!("reaper"), _watch: watch }
    }
}

impl Actor for ReaperActor {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        let request = Rc::clone(&self.pass.stack_request);
        let tended = stacks::tend_on_request(Rc::clone(&self.pass.state), request);
        ctx.spawn(tended.instrument(self.span.clone()).into_actor(self));
        if !self.pass.state.services.slots.is_empty() {
            let watched = orphans::watch(Rc::clone(&self.pass.state));
            ctx.spawn(watched.instrument(self.span.clone()).into_actor(self));
        }
    }
}

impl Handler<Reap> for ReaperActor {
    type Result = ResponseFuture<Result<Ticked, StoreError>>;

    fn handle(&mut self, _: Reap, _: &mut Self::Context) -> Self::Result {
        let _in = self.pass.state.services.enter("reaper", &self.span);
        let pass = self.pass.clone();
        let reaped = async move {
            let mut counts = Ticked::default();
            for (task_id, status) in pass.ownerless.recover(&pass.state).await? {
                counts.requeued += usize::from(status == Status::Queued);
                counts.failed += usize::from(status == Status::Failed);
                pass.announce_end(&task_id, status).await;
            }
            if let Some(next) = pass.quiet_until().await? {
                pass.set_timer(next, None);
                return Ok(counts);
            }
            let wait = pass.take_leases(&mut counts).await?;
            counts.requeued += pass.wake_due().await? + fire_due(&pass.state.services).await?;
            pass.settle_batches().await?;
            let (services, now) = (&pass.state.services, pass.state.services.clock.now());
            pass.set_timer(services.reader.read(next_due(now)).await?, wait);
            Ok(counts)
        };
        Box::pin(reaped.instrument(self.span.clone()))
    }
}

impl Pass {
    /// Returns when something is due next, if nothing is due now. Most passes end here, after one read.
    async fn quiet_until(&self) -> Result<Option<Option<f64>>, StoreError> {
        let (state, services) = (&self.state, &self.state.services);
        let steady = |clock: &dyn Clock| clock.steady();
        let read = glance(services.worker_id.clone());
        let (seen, look) = services.read_with_clock(read, |seen| seen.clock, steady).await?;
        // `leasehold parallel` is obeyed here, before the tick claims.
        if seen.wanted_concurrency.is_some() {
            state.concurrency_includes_gpus.set(true);
        }
        if let Some(wanted) =
            seen.wanted_concurrency.and_then(|wanted| usize::try_from(wanted).ok())
            && state.concurrency.replace(wanted) != wanted
        {
            info!(wanted, "the concurrency was changed");
        }
        let seen = seen.without_unused_limits();
        let mut quiet = seen.quiet_until(look.wall);
        let now = services.clock.now();
        if seen.is_probe_due(now) && services.reader.read(has_parked_probes(now)).await? {
            services.writer.write(WakeForProbes { now }, Lane::Second).await?;
            quiet = None;
        }
        // A claim pass reports a wrong clock.
        let is_empty =
            seen.is_empty() && (look.wall - services.clock.now()).abs() <= services.times.margin;
        state.empty_until.set(quiet.filter(|_| is_empty).map(|next| next.unwrap_or(f64::INFINITY)));
        if quiet.is_some() {
            state.clock_seen(look);
            state.jumps.borrow_mut().waits(&[], services.clock.steady());
        }
        if seen.has_stacks && services.config.own_ticks {
            self.stack_request.notify_one();
        } else if seen.has_stacks {
            // Without a timer of ticks, no later one would claim what this releases.
            stacks::tend(state).await;
        }
        Ok(quiet)
    }

    /// Sets the timer. The next task is due at the Unix time `due`, and the next lease may expire after `wait` seconds.
    fn set_timer(&self, due: Option<f64>, wait: Option<f64>) {
        let services = &self.state.services;
        let now = services.clock.now();
        // The store's clock may be behind this host's.
        let due = due.map(|at| if at > now { at - now } else { LOOK_AGAIN });
        let left = due.into_iter().chain(wait).min_by(f64::total_cmp);
        let left = left.filter(|left| *left < services.config.tick.as_secs_f64());
        let timer = left.map(|left| self.state.wake_after(Duration::from_secs_f64(left)));
        if let Some(old) = self.timer.replace(timer) {
            old.abort();
        }
    }

    /// Handles the leases that have expired. Returns how soon the next one may expire, in seconds.
    async fn take_leases(&self, counts: &mut Ticked) -> Result<Option<f64>, StoreError> {
        let mut wait = self.take_what_is_over(counts).await?;
        // Without a timer of ticks, nobody may look later.
        if !self.state.services.config.own_ticks
            && let Some(seconds) = wait.filter(|wait| *wait <= RENEWAL_WAIT)
        {
            tokio::time::sleep(Duration::from_secs_f64(seconds)).await;
            wait = self.take_what_is_over(counts).await?;
        }
        Ok(wait)
    }

    async fn take_what_is_over(&self, counts: &mut Ticked) -> Result<Option<f64>, StoreError> {
        let services = &self.state.services;
        let (leases, workers) = self.leases().await?;
        // The clock is read after the leases: a jump may have made them look expired.
        self.state.check_clock().await?;
        let longest = workers.values().filter_map(|worker| worker.lease_ttl).fold(0.0, f64::max);
        let seen = leases.iter().map(|(lease, is_expired)| {
            let name = lease.leased_by.as_deref().unwrap_or_default();
            let machine = workers.get(name).and_then(|worker| worker.machine.as_deref());
            // From its claim to its expiry.
            let lasted = lease.lease_expires_at - lease.claimed_at.unwrap_or(f64::NEG_INFINITY);
            SeenLease {
                task_id: &lease.task_id,
                attempt: lease.lease_attempts,
                expires_at: lease.lease_expires_at,
                ttl: if *is_expired { lasted.max(services.times.ttl) } else { longest },
                owner: services.owner(name, machine),
                is_expired: *is_expired,
            }
        });
        let seen: Vec<_> = seen.collect();
        let waits = self.state.jumps.borrow_mut().waits(&seen, services.clock.steady());
        let soonest = waits.iter().copied().filter(|wait| *wait > 0.0).min_by(f64::total_cmp);
        let over = leases.iter().zip(waits).filter(|(_, wait)| *wait == 0.0);
        let over: Vec<_> = over.map(|((lease, _), _)| lease).collect();
        for leases in over.chunks(TAKEN_AT_ONCE) {
            for status in join_all(leases.iter().map(|lease| self.requeue_expired(lease))).await {
                match status? {
                    Some(Status::Queued) => counts.requeued += 1,
                    Some(Status::Failed) => counts.failed += 1,
                    _ => {}
                }
            }
        }
        Ok(soonest)
    }

    /// Returns the leases that may be over, each with whether it has expired. The others expire later than any lease can. A
    /// task that may be alive on this machine is left out. Also returns what the workers said, if there are such leases.
    async fn leases(&self) -> Result<(Vec<(ExpiredLease, bool)>, Workers), StoreError> {
        let services = &self.state.services;
        let now = services.lease_now();
        let expired = services.reader.read(all_expired_leases(now)).await?;
        let mut leases: Vec<_> = expired.into_iter().map(|lease| (lease, true)).collect();
        let untrue = services.reader.read(untrue_leases(now)).await?;
        leases.extend(untrue.into_iter().map(|lease| (lease, false)));
        if leases.is_empty() {
            return Ok(Default::default());
        }
        let workers: Workers = services.reader.read(list_reports()).await?.into_iter().collect();
        leases.retain(|(lease, is_expired)| {
            // Nobody knows how long the leases of a lionagi worker last.
            let name = lease.leased_by.as_deref().unwrap_or_default();
            (*is_expired || workers.contains_key(name)) && !self.is_in_hand(lease)
        });
        Ok((leases, workers))
    }

    /// Whether somebody on this machine takes care of the task: its outcome is known here, or it is alive. A guardian ends
    /// its task in time by itself.
    fn is_in_hand(&self, lease: &ExpiredLease) -> bool {
        let attempt = Attempt { task_id: lease.task_id.clone(), attempt: lease.lease_attempts };
        if self.state.services.have(&attempt) {
            return true;
        }
        let alive = self.state.services.may_be_alive_here(&lease.task_id);
        if alive {
            debug!(task_id = %lease.task_id, "its lease has expired, but the task is alive on this machine");
        }
        alive
    }

    async fn requeue_expired(&self, lease: &ExpiredLease) -> Result<Option<Status>, StoreError> {
        let services = &self.state.services;
        let reap = ReapOne {
            seen: lease.clone(),
            counted: Counted::Expiries,
            max_attempts: services.config.queue.max_lost_leases,
            at: services.clock.now(),
            transition_id: services.ids.transition_id(),
        };
        let _busy = self.state.begin(Activity::Reap);
        let status = services.writer.write(reap, Lane::Second).await?;
        if let Some(status) = status {
            let attempt = lease.lease_attempts;
            info!(task_id = %lease.task_id, attempt, %status, "recovered an expired lease");
            self.announce_end(&lease.task_id, status).await;
        }
        Ok(status)
    }

    async fn settle_batches(&self) -> Result<(), StoreError> {
        let services = &self.state.services;
        let (cancelled, has_settled) = services.queue().settle_batches().await?;
        if has_settled {
            services.due.notify();
        }
        for task_id in cancelled {
            self.state.announce(TaskEnded { task_id, status: Status::Cancelled, exit_code: None });
        }
        Ok(())
    }

    /// Wakes the tasks that are due. Returns how many are queued now.
    async fn wake_due(&self) -> Result<usize, StoreError> {
        let services = &self.state.services;
        let mut queued = 0;
        loop {
            let (due, is_full) = services.reader.read(due_tasks(services.lease_now())).await?;
            let woken = due.into_iter().map(|(task_id, due)| self.wake_one(task_id, due));
            let mut has_ended = false;
            for status in join_all(woken).await {
                let status = status?;
                queued += usize::from(status == Some(Status::Queued));
                has_ended |= status.is_some_and(Status::is_terminal);
            }
            // The end of a task wakes those that wait for it.
            if !is_full && !has_ended {
                return Ok(queued);
            }
        }
    }

    async fn wake_one(&self, task_id: String, due: Due) -> Result<Option<Status>, StoreError> {
        let services = &self.state.services;
        let at = services.clock.now();
        let transition_ids = [services.ids.transition_id(), services.ids.transition_id()];
        let now = services.lease_now();
        let wake = WakeTask { task_id: task_id.clone(), due, now, at, transition_ids };
        let _busy = self.state.begin(Activity::Reap);
        let status = services.writer.write(wake, Lane::Second).await?;
        if let Some(status) = status {
            info!(%task_id, %status, "the task was due");
            self.announce_end(&task_id, status).await;
        }
        Ok(status)
    }

    async fn announce_end(&self, task_id: &str, status: Status) {
        if status.is_terminal() {
            let services = &self.state.services;
            cleanup::release_task(&services.reader, &services.config.store, task_id).await;
            self.state.announce(TaskEnded { task_id: task_id.into(), status, exit_code: None });
        }
    }
}
