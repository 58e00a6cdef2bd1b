//! Assigns devices, CPUs and memory in one claim pass, oldest task first.
//!
//! A task that cannot have its devices yet reserves them: later tasks of the pass get none, and its tickets keep the later
//! tasks of other workers away. It reserves nothing while outside processes or faults leave too few devices for it.
//!
//! Once its devices are free, it reserves CPUs and memory in the same way. So a sweep that waits for GPUs leaves the CPUs to others.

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
use crate::domain::resources::Amounts;
use crate::domain::run::QueuedTask;
use crate::process::machine_lock::{ByteLocks, LockDir};

/// The devices, CPUs and memory of a task, and their locks. All are empty for a task without a size.
#[derive(Debug, Default)]
pub(crate) struct Assignment {
    pub devices: Vec<String>,
    pub amounts: Amounts,
    pub locks: Vec<OwnedFd>,
}

/// What a task needs of the machine.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Request {
    task_id: String,
    count: usize,
    amounts: Amounts,
    is_exclusive: bool,
    /// Its place in the queue, in Unix seconds.
    since: f64,
    /// The devices that earlier tasks of its pass are waiting for.
    reserved: Vec<Device>,
}

impl Request {
    fn of(task: &QueuedTask, offer: &Offer) -> Option<Request> {
        let needs = task.required_capabilities.as_deref()?;
        let (count, amounts) = (gpus::needed(Some(needs)), Amounts::needed(needs));
        let is_exclusive =
            needs.contains(EXCLUSIVE) && offer.serialization_tokens(task).contains(EXCLUSIVE);
        let since = task.place().unwrap_or(0.0);
        let request = || Request {
            task_id: task.id.clone(),
            count,
            amounts,
            is_exclusive,
            since,
            reserved: Vec::new(),
        };
        (count > 0 || is_exclusive || !amounts.is_empty()).then(request)
    }

    fn has_gpus(&self) -> bool {
        self.count > 0 || self.is_exclusive
    }

    /// Whether this task must stay behind an earlier one of its pass.
    fn is_behind(&self, (earlier, verdict): &(Request, Verdict)) -> bool {
        let have_gpus = self.has_gpus() && earlier.has_gpus();
        match verdict {
            Verdict::Short(_) if self.amounts.overlaps(earlier.amounts) => true,
            Verdict::Short(_) => have_gpus && (self.is_exclusive || earlier.is_exclusive),
            Verdict::Yield => have_gpus && earlier.count <= self.count,
            Verdict::Prefer(_) => self.is_exclusive,
            _ => have_gpus,
        }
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
    /// It reserves these devices, and the CPUs and the memory that it needs.
    Short(Vec<Device>),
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
        let has_room = || self.has_room(dir, seen, request);
        if !request.has_gpus() {
            return Ok(if has_room()? { Verdict::Start } else { Verdict::Short }(Vec::new()));
        }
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
        let is_short = is_next && !has_room()?;
        let is_unchecked = is_next && request.count > 0 && !survey.is_current();
        if request.count > 0 && (must_ask || is_unchecked && !is_short) {
            self.ask(&mut survey, true);
        }
        // While `nvidia-smi` answers, later tasks must not take the CPUs that this one has waited for.
        Ok(if is_next && (!is_unchecked || !request.amounts.is_empty()) {
            free.sort_on(|device| health.rank(&request.task_id, device));
            free.truncate(request.count);
            usable.retain(|device| free.contains(device));
            if is_short || is_unchecked { Verdict::Short(usable) } else { Verdict::Start(usable) }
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

    /// Whether the CPUs and the memory of a task are free, and no earlier task of another worker is waiting for them.
    fn has_room(&self, dir: &LockDir, seen: &ByteLocks, request: &Request) -> io::Result<bool> {
        for (resource, _) in request.amounts.each() {
            if seen.has_earlier_ticket(resource.name(), request.since)? {
                return Ok(false);
            }
        }
        let free = || dir.reserved().map(|reserved| self.amounts.minus(reserved));
        Ok(request.amounts.is_empty() || request.amounts.fits_into(free()?))
    }
}

impl Round<'_> {
    /// Takes the devices, CPUs and memory of a task. Returns nothing if it must wait.
    pub fn assign(&mut self, task: &QueuedTask, offer: &Offer) -> Option<Assignment> {
        let (Some(dir), Some(mut request)) = (&self.pool.dir, Request::of(task, offer)) else {
            return Some(Assignment::default());
        };
        if self.waiters.iter().any(|earlier| request.is_behind(earlier))
            || request.has_gpus() && self.locked_out.is_some()
        {
            return None;
        }
        for (_, verdict) in &self.waiters {
            if let Verdict::Prefer(devices) | Verdict::Short(devices) = verdict {
                request.reserved.extend_from_slice(devices);
            }
        }
        let verdict = match self.try_assign(dir, &request) {
            Ok(Ok(assignment)) => return Some(assignment),
            Ok(Err(verdict)) => verdict,
            // The task's other locks fail too, and are reported.
            Err(_) if request.count == 0 && request.amounts.is_empty() => {
                return Some(Assignment::default());
            }
            Err(error) => {
                warn!(task_id = %task.id, %error, "cannot lock GPUs, CPUs or memory; tasks that need them stay queued");
                if request.has_gpus() { Verdict::Yield } else { Verdict::Short(Vec::new()) }
            }
        };
        debug!(task_id = %task.id, ?verdict, "waiting for GPUs, CPUs or memory");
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
        let mut assignment = Assignment { amounts: request.amounts, ..Assignment::default() };
        if !request.amounts.is_empty() {
            match dir.reserve(request.amounts, self.pool.amounts)? {
                Some(lock) => assignment.locks.push(lock),
                // Another worker was faster.
                None => return Ok(Err(Verdict::Short(devices))),
            }
        }
        if devices.is_empty() {
            return Ok(Ok(assignment));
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
        assignment.locks.extend(locks.into_iter().chain(held.into_descriptors()));
        assignment.devices.extend(devices.into_iter().map(|it| it.id));
        Ok(Ok(assignment))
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
            if let Verdict::Short(_) = verdict {
                for (resource, _) in request.amounts.each() {
                    tickets.post_ticket(resource.name(), request.since)?;
                }
            }
            let devices = match verdict {
                Verdict::Reserve(devices) | Verdict::Prefer(devices) => devices,
                Verdict::Short(devices) if request.has_gpus() => devices,
                _ => continue,
            };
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
