//! `--on-lease-loss keep`: the lease has no expiry and the task no kill deadline. Locks on the store prove ownership.
//!
//! All workers are on one machine here. B1 has another lock directory and another state directory, so it sees neither the
//! machine locks nor the attempt directories of A. It uses `kill` for its own attempts.

use super::flaws::Flaw;
use super::protocol::Protocol;
use super::world::{Held, Machine, Status, Time, Worker, World};

/// The expiry of a kept lease, and the kill deadline of its task.
pub const NEVER: Time = Time::MAX;

/// The release of B1 and A2. A1 and A3 are always current.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Others {
    Current,
    /// They know nothing of kept leases.
    Previous,
}

impl Protocol {
    fn is_previous(&self, worker: Worker) -> bool {
        self.keep == Some(Others::Previous) && matches!(worker, Worker::A2 | Worker::B1)
    }

    /// Whether the claims of this worker are kept.
    pub fn keeps(&self, worker: Worker) -> bool {
        self.keep.is_some() && worker.machine() == Machine::A && !self.is_previous(worker)
    }

    /// The expiry that a claim stores.
    pub fn first_expiry(&self, worker: Worker, usual: Time) -> Time {
        if self.keeps(worker) && !self.has(Flaw::KeptWithUsualExpiry) { NEVER } else { usual }
    }

    /// The kill deadline with which a guardian starts.
    pub fn first_deadline(&self, worker: Worker, usual: Time) -> Time {
        if self.keeps(worker) && !self.has(Flaw::KeptWithKillDeadline) { NEVER } else { usual }
    }

    /// The previous release writes an expiry when it adopts. A trigger of the store removes it again.
    pub fn adoption_sets_expiry(&self, worker: Worker) -> bool {
        self.is_previous(worker) && self.has(Flaw::KeptWithoutTrigger)
    }

    /// Whether the reaper of `worker` may take the kept lease in the row.
    pub fn may_reap_kept(&self, w: &World, worker: Worker) -> bool {
        if w.row.status != Status::Running || w.row.expires != NEVER {
            return false;
        }
        let is_owner_dead = w.row.owner.is_none_or(|owner| !w.state(owner).is_alive());
        if self.is_previous(worker) {
            // It takes an expiry far ahead for the result of a clock that was set back.
            return self.has(Flaw::KeptWithFarExpiry) && is_owner_dead;
        }
        let sees_lock = !(self.has(Flaw::KeptLockInLockDirectory) && worker == Worker::B1);
        let has_leftovers = w.guardians().any(|g| g.leftover);
        (is_owner_dead || self.has(Flaw::KeptReaperIgnoresOwner))
            && !(sees_lock && is_task_locked(w))
            && (!has_leftovers || self.has(Flaw::KeptReaperIgnoresLeftovers))
    }
}

/// The worker takes the task's lock before the claim and passes it to the guardian.
fn is_task_locked(w: &World) -> bool {
    let is_starting = |&worker: &Worker| {
        let has_claimed = matches!(w.held(worker, w.row.attempt), Some(Held::Claimed { .. }));
        has_claimed || w.awaits_claim(worker)
    };
    Worker::ON_A.iter().any(is_starting) || w.guardians().any(|g| g.kept && g.is_live())
}
