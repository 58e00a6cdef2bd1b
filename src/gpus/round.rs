//! Assigns devices in one claim pass, oldest task first.
//!
//! A task that cannot have its devices yet reserves them: later tasks of the pass get none, and its tickets keep the later
//! tasks of other workers away. It reserves nothing while outside processes or faults leave too few devices for it.

use std::io;
use std::os::fd::OwnedFd;
use std::time::Instant;

use tracing::{debug, warn};

use super::health::Snapshot;
use super::locks::{self, DEVICE_LINE, EXCLUSIVE_LINE};
use super::{Pool, Waiting};
use crate::domain::claim_plan::Offer;
use crate::domain::erased::Sort;
use crate::domain::gpus::{self, Device, EXCLUSIVE};
use crate::domain::run::QueuedTask;
use crate::process::machine_lock::{ByteLocks, LockDir};

/// The devices of a task and their locks. Both are empty for a task without GPUs.
#[derive(Debug, Default)]
pub(crate) struct Assignment {
    pub devices: Vec<String>,
    pub locks: Vec<OwnedFd>,
}

/// What a task needs of the GPUs.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Request {
    task_id: String,
    count: usize,
    is_exclusive: bool,
    /// Its place in the queue, in Unix seconds.
    since: f64,
    /// The devices that earlier tasks of its pass are waiting for.
    reserved: Vec<Device>,
}

impl Request {
    fn of(task: &QueuedTask, offer: &Offer) -> Option<Request> {
        let needs = task.required_capabilities.as_deref()?;
        let count = gpus::needed(Some(needs));
        let is_exclusive =
            needs.contains(EXCLUSIVE) && offer.serialization_tokens(task).contains(EXCLUSIVE);
        let since = task.place().unwrap_or(0.0);
        let request = || Request {
            task_id: task.id.clone(),
            count,
            is_exclusive,
            since,
            reserved: Vec::new(),
        };
        (count > 0 || is_exclusive).then(request)
    }
}

/// What a task can do now.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Verdict {
    /// It can start with these devices.
    Start(Vec<Device>),
    /// It waits, and reserves these devices.
    Reserve(Vec<Device>),
    /// It reserves these devices, and leaves those on which it has failed to later tasks.
    Prefer(Vec<Device>),
    /// It waits for outside processes or a repair, and later tasks may pass it.
    Yield,
}

/// The assignments of one pass. When it is dropped, its waiting tasks replace those of the pass before.
pub(crate) struct Round<'a> {
    pool: &'a Pool,
    waiters: Vec<(Request, Verdict)>,
    /// The first task that has found `gpu-exclusive` locked.
    locked_out: Option<f64>,
    replaces_waiters: bool,
}

impl Pool {
    /// Begins a pass.
    pub fn round(&self) -> Round<'_> {
        Round { pool: self, waiters: Vec::new(), locked_out: None, replaces_waiters: true }
    }

    /// Begins a pass over a few chosen tasks, which leaves the reservations of the queue in place.
    pub fn side_round(&self) -> Round<'_> {
        Round { pool: self, waiters: Vec::new(), locked_out: None, replaces_waiters: false }
    }

    /// Decides about a task without taking any device. Asks `nvidia-smi` if its answer could change the verdict.
    pub(super) fn judge(
        &self,
        dir: &LockDir,
        tickets: Option<&ByteLocks>,
        request: &Request,
        health: &Snapshot,
    ) -> io::Result<Verdict> {
        // Through the descriptor of this worker's own tickets, only those of others are seen.
        let opened;
        let seen = match tickets {
            Some(tickets) => tickets,
            None => {
                opened = dir.byte_locks()?;
                &opened
            }
        };
        let mut survey = self.survey();
        let (mut usable, mut free, mut must_ask) = (Vec::new(), Vec::new(), false);
        for device in &survey.devices {
            if survey.loss_of(device).is_some() {
                must_ask |= survey.is_loss_outdated();
                continue;
            }
            let is_held = locks::is_held(seen, device)?;
            let users = survey.users_of(device).filter(|_| !is_held);
            must_ask |= users.is_some_and(|users| survey.is_recheck_due(users));
            if users.is_some_and(|users| users.are_lasting()) || !health.admits(device) {
                continue;
            }
            usable.push(device.clone());
            let is_idle = !is_held && users.is_none() && !health.awaits_outcome(device);
            if is_idle
                && !request.reserved.contains(device)
                && !seen.has_earlier_ticket(&locks::by_id(device), request.since)?
            {
                free.push(device.clone());
            }
        }
        // Draining the machine for a probe is not worth it, so only devices in service justify a reservation.
        let in_service = usable.iter().filter(|device| !health.is_aside(device)).count();
        let mut preferred = usable.clone();
        preferred.retain(|device| !health.avoids(&request.task_id, device));
        let is_choosy =
            !request.is_exclusive && (request.count..usable.len()).contains(&preferred.len());
        free.retain(|device| !is_choosy || preferred.contains(device));
        let other_line = if request.is_exclusive { DEVICE_LINE } else { EXCLUSIVE_LINE };
        let is_next = free.len() >= request.count
            && !seen.has_earlier_ticket(other_line, request.since)?
            && (request.is_exclusive || dir.share(EXCLUSIVE)?.is_some());
        let is_unchecked = is_next && request.count > 0 && !survey.is_current();
        if request.count > 0 && (must_ask || is_unchecked) {
            self.ask(&mut survey, true);
        }
        Ok(if is_next && !is_unchecked {
            free.sort_on(|device| health.rank(&request.task_id, device));
            free.truncate(request.count);
            usable.retain(|device| free.contains(device));
            Verdict::Start(usable)
        } else if request.count == 0 {
            Verdict::Reserve(Vec::new())
        } else if in_service >= request.count && is_choosy {
            Verdict::Prefer(preferred)
        } else if in_service >= request.count || survey.is_detecting() && survey.is_awaited() {
            Verdict::Reserve(usable)
        } else {
            Verdict::Yield
        })
    }
}

impl Round<'_> {
    /// Takes the devices of a task. Returns nothing if it must wait.
    pub fn assign(&mut self, task: &QueuedTask, offer: &Offer) -> Option<Assignment> {
        let (Some(dir), Some(mut request)) = (&self.pool.dir, Request::of(task, offer)) else {
            return Some(Assignment::default());
        };
        let is_behind = |(earlier, verdict): &(Request, Verdict)| match verdict {
            Verdict::Yield => earlier.count <= request.count,
            Verdict::Prefer(_) => request.is_exclusive,
            _ => true,
        };
        if self.waiters.iter().any(is_behind) || self.locked_out.is_some() {
            return None;
        }
        for (_, verdict) in &self.waiters {
            if let Verdict::Prefer(devices) = verdict {
                request.reserved.extend_from_slice(devices);
            }
        }
        let verdict = match self.try_assign(dir, &request) {
            Ok(Ok(assignment)) => return Some(assignment),
            Ok(Err(verdict)) => verdict,
            // The task's other locks fail too, and are reported.
            Err(_) if request.count == 0 => return Some(Assignment::default()),
            Err(error) => {
                warn!(task_id = %task.id, %error, "cannot lock GPUs; tasks that need them stay queued");
                Verdict::Yield
            }
        };
        debug!(task_id = %task.id, ?verdict, "waiting for GPUs");
        self.waiters.push((request, verdict));
        None
    }

    fn try_assign(
        &self,
        dir: &LockDir,
        request: &Request,
    ) -> io::Result<Result<Assignment, Verdict>> {
        let health = self.pool.health();
        let verdict =
            self.pool.judge(dir, self.pool.waiting().tickets.as_ref(), request, &health)?;
        let Verdict::Start(devices) = verdict else { return Ok(Err(verdict)) };
        if devices.is_empty() {
            return Ok(Ok(Assignment::default()));
        }
        let (held, mut locks) = (dir.byte_locks()?, Vec::new());
        // A task that needs `gpu-exclusive` too takes that lock alone, with its other tokens.
        if !request.is_exclusive {
            locks.extend(dir.share(EXCLUSIVE)?.into_iter().flatten());
        }
        let mut has_all = request.is_exclusive || !locks.is_empty();
        for device in &devices {
            has_all = has_all
                && locks::take(&held, device)?
                && held.share(&locks::of_store(device, &self.pool.store_id))?;
        }
        if !has_all {
            // Another worker was faster.
            return Ok(Err(Verdict::Reserve(self.pool.survey().devices.clone())));
        }
        held.share(&locks::of_task(&request.task_id))?;
        locks.extend(held.into_descriptors());
        Ok(Ok(Assignment { devices: devices.into_iter().map(|it| it.id).collect(), locks }))
    }

    /// Notes that a task has found `gpu-exclusive` locked. Later tasks get no devices, so that the lock becomes free.
    pub fn wait_for_exclusive(&mut self, task: &QueuedTask) {
        self.locked_out.get_or_insert(task.place().unwrap_or(0.0));
    }

    fn post_tickets(&self, dir: &LockDir) -> io::Result<ByteLocks> {
        let tickets = dir.byte_locks()?;
        if let Some(since) = self.locked_out {
            tickets.post_ticket(EXCLUSIVE_LINE, since)?;
        }
        for (request, verdict) in &self.waiters {
            let (Verdict::Reserve(devices) | Verdict::Prefer(devices)) = verdict else { continue };
            let line = if request.is_exclusive { EXCLUSIVE_LINE } else { DEVICE_LINE };
            tickets.post_ticket(line, request.since)?;
            for device in devices {
                tickets.post_ticket(&locks::by_id(device), request.since)?;
            }
        }
        Ok(tickets)
    }
}

impl Drop for Round<'_> {
    fn drop(&mut self) {
        if !self.replaces_waiters && self.pool.waiting().since.is_some() {
            return;
        }
        let is_waiting = !self.waiters.is_empty() || self.locked_out.is_some();
        let dir = self.pool.dir.as_ref().filter(|_| is_waiting);
        *self.pool.waiting() = Waiting {
            // Without tickets the order between workers is lost, but no device is assigned twice.
            tickets: dir.and_then(|dir| self.post_tickets(dir).ok()),
            waiters: std::mem::take(&mut self.waiters),
            since: is_waiting.then(Instant::now),
        };
        if is_waiting {
            self.pool.changed.notify_one();
        }
    }
}
