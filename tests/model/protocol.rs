//! The protocol: its parameters, its flaw, and the bounds of the search.

use stateright::{Model, Property};

use super::actions::Action;
use super::bounds::Bounds;
use super::flaws::Flaw;
use super::keeping::Others;
use super::properties::{possibilities, promises};
use super::rules::Rules;
use super::world::{Budget, Guardian, Life, Time, Worker, World};

/// The length of a lease.
pub const TTL: Time = 2;

#[derive(Clone, Copy, Debug)]
pub struct Protocol {
    pub rules: Rules,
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

    /// The kill deadline after a claim, renewal or adoption that was sent at `sent`.
    pub fn kill_deadline(&self, w: &World, worker: Worker, sent: Time) -> Time {
        let from = if self.has(Flaw::KillDeadlineFromAnswer) { w.now } else { sent };
        from + (self.rules.lifetime)(self.ttl(worker), self.margin)
    }

    /// Whether the guardian acts on its kill deadline. Only a flaw can prevent that.
    pub fn kill_deadline_works(&self, w: &World, g: &Guardian) -> bool {
        !self.has(Flaw::NoKillDeadlineWhileAlone) || w.state(g.controller).can_act()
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
