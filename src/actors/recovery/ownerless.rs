//! Recovers running tasks whose owner is provably dead, without waiting for an expiry.
//!
//! A kept lease has no other way back to the queue. Other leases are checked once, at the start: the store may be a restored
//! backup, whose tasks have left no trace on this machine.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tracing::{info, warn};

use crate::actors::services::Services;
use crate::actors::state::State;
use crate::domain::capability::host_of_worker;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::run::Attempt;
use crate::domain::status::Status;
use crate::guardian::AttemptDir;
use crate::off_thread::off_thread;
use crate::process::presence::tasks_with_processes;
use crate::store::ops::{Finish, HeldLease, Loss, Outcome, held_leases, list_reports};
use crate::store::{Lane, StoreError};

/// A busy worker ticks far more often than workers die.
const MIN_INTERVAL: Duration = Duration::from_secs(1);
/// Reading the environment of a process can hang, for example on a dead mount.
const SCAN_TIMEOUT: Duration = Duration::from_secs(5);

/// What the reaper remembers between two scans.
#[derive(Default)]
pub(crate) struct Ownerless {
    scanned_at: Cell<Option<Instant>>,
    /// Since when each attempt waits for the successor of its owner.
    waiting: RefCell<HashMap<Attempt, Instant>>,
}

/// What is to be done about an attempt without an owner.
enum Recovery {
    /// Its directory is in another state directory, where a result may wait.
    RequeueLater,
    /// It has no directory: it never started, or the store was restored.
    Requeue,
}

impl Ownerless {
    /// Returns the tasks that have left the status `running`, with their new status.
    pub async fn recover(&self, state: &Rc<State>) -> Result<Vec<(String, Status)>, StoreError> {
        let services = &state.services;
        let is_due = self
            .scanned_at
            .get()
            .is_none_or(|at| services.presence.store.is_some() && at.elapsed() >= MIN_INTERVAL);
        if !is_due || !state.has_requeued_unstarted.get() {
            return Ok(Vec::new());
        }
        let mut leases = services.reader.read(held_leases(self.scanned_at.get().is_some())).await?;
        let running = state.running();
        leases.retain(|lease| !running.contains(&lease.attempt) && !services.have(&lease.attempt));
        let reports = match leases.is_empty() {
            true => HashMap::new(),
            false => services.reader.read(list_reports()).await?.into_iter().collect(),
        };
        let earlier = self.waiting.take();
        let mut gone = Vec::new();
        for lease in leases {
            let machine = reports.get(&lease.owner).and_then(|report| report.machine.as_deref());
            let has_waited = |seconds: f64| {
                let wait = Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX);
                let since = earlier.get(&lease.attempt).copied().unwrap_or_else(|| {
                    state.wake_after(wait.saturating_add(MIN_INTERVAL));
                    Instant::now()
                });
                self.waiting.borrow_mut().insert(lease.attempt.clone(), since);
                since.elapsed() >= wait
            };
            match recovery(services, &lease, machine) {
                Some(Recovery::RequeueLater) if has_waited(services.times.ttl) => gone.push(lease),
                Some(Recovery::Requeue) => gone.push(lease),
                _ => {}
            }
        }
        let recovered = requeue(services, gone).await?;
        self.scanned_at.set(Some(Instant::now()));
        Ok(recovered)
    }
}

fn recovery(services: &Services, lease: &HeldLease, machine: Option<&str>) -> Option<Recovery> {
    let (HeldLease { attempt, owner, kept_in }, presence) = (lease, &services.presence);
    // This worker has neither an executor nor a directory for it, so the answer to its claim was lost.
    let is_forgotten = *owner == services.worker_id && kept_in.is_some();
    if !is_forgotten && !presence.is_dead(owner, machine, kept_in.is_some()) {
        return None;
    }
    let can_be_adopted = !services.slots.is_empty() && services.is_on_this_host(attempt);
    if can_be_adopted || !presence.is_free(&attempt.task_id) {
        return None;
    }
    match kept_in {
        Some(slot) => match AttemptDir::find(slot, &attempt.task_id, attempt.attempt.into()) {
            Ok(None) => Some(Recovery::Requeue),
            _ => Some(Recovery::RequeueLater),
        },
        None => (shares_state(services, owner) || presence.has_rebooted(machine))
            .then_some(Recovery::Requeue),
    }
}

/// Whether `owner` had the state directory of this worker.
fn shares_state(services: &Services, owner: &str) -> bool {
    !services.slots.is_empty() && host_of_worker(owner) == host_of_worker(&services.worker_id)
}

/// Requeues the tasks that have no live processes.
async fn requeue(
    services: &Arc<Services>,
    leases: Vec<HeldLease>,
) -> Result<Vec<(String, Status)>, StoreError> {
    let mut recovered = Vec::new();
    if leases.is_empty() {
        return Ok(recovered);
    }
    let scan = tokio::time::timeout(SCAN_TIMEOUT, off_thread(tasks_with_processes)).await;
    let Ok(Ok(Ok(alive))) = scan else {
        warn!("cannot read /proc, so tasks of dead workers are not requeued yet");
        return Ok(recovered);
    };
    for HeldLease { attempt, owner, .. } in leases {
        let task_id = attempt.task_id.clone();
        if alive.contains(&(task_id.clone(), attempt.attempt)) {
            warn!(%task_id, "its worker and guardian are gone; it is requeued when its last process has ended");
            continue;
        }
        let outcome = match shares_state(services, &owner) {
            true => {
                let why = "its worker is gone, and nothing of it is left on this machine";
                Outcome::Requeued(Reason::new(ReasonCode::START_FAILED, why))
            }
            false => {
                Outcome::Lost { loss: Loss::Guardian, max: services.config.queue.max_lost_leases }
            }
        };
        let (at, transition_id) = (services.clock.now(), services.ids.transition_id());
        let finish = Finish { attempt, owner, outcome, end: None, at, transition_id };
        if let Some(status) = services.writer.write(finish, Lane::Second).await? {
            info!(%task_id, %status, "its worker, guardian and processes are gone");
            recovered.push((task_id, status));
        }
    }
    Ok(recovered)
}
