//! The protocol: its parameters, its flaw, and the bounds of the search.

use stateright::{Model, Property};

use super::actions::Action;
use super::bounds::Bounds;
use super::flaws::Flaw;
use super::keeping::Others;
use super::properties::{possibilities, promises};
use super::world::{Attempt, Budget, Guardian, Life, Machine, Time, Worker, World};

/// The length of a lease.
pub const TTL: Time = 2;

#[derive(Clone, Copy, Debug)]
pub struct Protocol {
    pub flaw: Flaw,
    /// The lease length of A2 and A3. An upgrade may change this setting.
    pub later_ttl: Time,
    /// How far the reaper's clock is ahead.
    pub skew: Time,
    /// The time from the kill deadline to the end of the lease.
    pub margin: Time,
    /// The task has a completion contract. The owner checks it before it stores the outcome.
    pub contract: bool,
    /// Machine A uses `--on-lease-loss keep`, beside workers of this release.
    pub keep: Option<Others>,
    pub bounds: Bounds,
}

impl Protocol {
    pub fn has(&self, flaw: Flaw) -> bool {
        self.flaw == flaw
    }

    pub fn has_no_slot_lock(&self) -> bool {
        self.has(Flaw::NoSlotLock) || self.has(Flaw::NoSlotLockAndOldWorkerObeyed)
    }

    pub fn ttl(&self, worker: Worker) -> Time {
        match worker {
            Worker::A2 | Worker::A3 => self.later_ttl,
            Worker::A1 | Worker::B1 => TTL,
        }
    }

    /// The kill deadline after a claim, renewal or adoption that was sent at `sent`. The grace period and the kill take
    /// no time in this model.
    pub fn kill_deadline(&self, w: &World, worker: Worker, sent: Time) -> Time {
        let from = if self.has(Flaw::KillDeadlineFromAnswer) { w.now } else { sent };
        from + self.ttl(worker) - self.margin
    }

    /// Whether the guardian acts on its kill deadline. Only a flaw can prevent that.
    pub fn kill_deadline_works(&self, w: &World, g: &Guardian) -> bool {
        !self.has(Flaw::NoKillDeadlineWhileAlone) || w.state(g.controller).can_act()
    }

    /// Whether a worker on machine A may adopt this attempt. The row must still name the attempt and an owner on this
    /// machine. The lease must be valid, unless only the contract check is left.
    ///
    /// Any owner on this machine will do. The attempt number proves that the task was claimed from this slot. The slot
    /// lock proves that all earlier workers of the slot are dead.
    pub fn is_adoptable(&self, w: &World, attempt: Attempt) -> bool {
        let unexpired = w.row.expires >= w.now || self.has(Flaw::AdoptionAfterExpiry);
        let lease_ok = unexpired || self.needs_check(w, attempt);
        let ours = match w.row.owner {
            Some(owner) if self.has(Flaw::OwnerFromAttemptDirectory) => {
                w.guardian(attempt).is_some_and(|g| g.spawned_by == owner)
            }
            Some(owner) => owner.machine() == Machine::A,
            None => false,
        };
        w.row.runs(attempt) && lease_ok && ours
    }
}

impl Model for Protocol {
    type State = World;
    type Action = Action;

    fn init_states(&self) -> Vec<World> {
        let mut world = World::new(Budget {
            faults: self.bounds.faults,
            pauses: self.bounds.pauses.into(),
            lost_answers: self.bounds.lost_answers.into(),
            guardian_kills: self.bounds.guardian_kills.into(),
            cancels: self.bounds.cancels.into(),
        });
        if !self.bounds.rival {
            world.state_mut(Worker::B1).life = Life::Down;
        }
        vec![world]
    }

    fn actions(&self, w: &World, actions: &mut Vec<Action>) {
        self.actions_in(w, actions);
    }

    fn next_state(&self, last: &World, action: Action) -> Option<World> {
        self.after(last, action)
    }

    fn properties(&self) -> Vec<Property<Protocol>> {
        promises().into_iter().chain(possibilities(self.keep)).collect()
    }
}
