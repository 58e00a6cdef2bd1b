//! Assigns devices in one claim pass, oldest task first.
//!
//! A task that cannot have its devices yet reserves them: later tasks of the pass get none, and its tickets keep the later
//! tasks of other workers away. It reserves nothing while outside processes leave too few devices for it.

use std::io;
use std::os::fd::OwnedFd;
use std::time::Instant;

use tracing::{debug, warn};

use super::locks::{self, DEVICE_LINE, EXCLUSIVE_LINE};
use super::{Pool, Waiting};
use crate::domain::claim_plan::Offer;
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
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Request {
    count: usize,
    is_exclusive: bool,
    /// Its place in the queue, in Unix seconds.
    since: f64,
}

impl Request {
    fn of(task: &QueuedTask, offer: &Offer) -> Option<Request> {
        let needs = task.required_capabilities.as_deref()?;
        let count = gpus::needed(Some(needs));
        let is_exclusive =
            needs.contains(EXCLUSIVE) && offer.serialization_tokens(task).contains(EXCLUSIVE);
        let since = task.place().unwrap_or(0.0);
        (count > 0 || is_exclusive).then_some(Request { count, is_exclusive, since })
    }
}

/// What a task can do now.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Verdict {
    /// It can start with these devices.
    Start(Vec<Device>),
    /// It waits, and reserves these devices.
    Reserve(Vec<Device>),
    /// It waits for outside processes, and later tasks may pass it.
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
        request: Request,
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
            let is_held = locks::is_held(seen, device)?;
            let users = survey.users_of(device).filter(|_| !is_held);
            must_ask |= users.is_some_and(|users| survey.is_recheck_due(users));
            if users.is_some_and(|users| users.are_lasting()) {
                continue;
            }
            usable.push(device.clone());
            let is_idle = !is_held && users.is_none();
            if is_idle && !seen.has_earlier_ticket(&locks::by_id(device), request.since)? {
                free.push(device.clone());
            }
        }
        let other_line = if request.is_exclusive { DEVICE_LINE } else { EXCLUSIVE_LINE };
        let is_next = free.len() >= request.count
            && !seen.has_earlier_ticket(other_line, request.since)?
            && (request.is_exclusive || dir.share(EXCLUSIVE)?.is_some());
        let is_unchecked = is_next && request.count > 0 && !survey.is_current();
        if request.count > 0 && (must_ask || is_unchecked) {
            self.ask(&mut survey, true);
        }
        Ok(if is_next && !is_unchecked {
            free.truncate(request.count);
            Verdict::Start(free)
        } else if request.count == 0 {
            Verdict::Reserve(Vec::new())
        } else if usable.len() >= request.count || survey.is_detecting() && survey.is_awaited() {
            Verdict::Reserve(usable)
        } else {
            Verdict::Yield
        })
    }
}

impl Round<'_> {
    /// Takes the devices of a task. Returns nothing if it must wait.
    pub fn assign(&mut self, task: &QueuedTask, offer: &Offer) -> Option<Assignment> {
        let (Some(dir), Some(request)) = (&self.pool.dir, Request::of(task, offer)) else {
            return Some(Assignment::default());
        };
        let is_behind = |(earlier, verdict): &(Request, Verdict)| {
            *verdict != Verdict::Yield || earlier.count <= request.count
        };
        if self.waiters.iter().any(is_behind) || self.locked_out.is_some() {
            return None;
        }
        let verdict = match self.try_assign(dir, &task.id, request) {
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
        task_id: &str,
        request: Request,
    ) -> io::Result<Result<Assignment, Verdict>> {
        let verdict = self.pool.judge(dir, self.pool.waiting().tickets.as_ref(), request)?;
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
        held.share(&locks::of_task(task_id))?;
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
            let Verdict::Reserve(devices) = verdict else { continue };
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
