//! The worker. It starts tasks, adopts them and stores their outcomes.

use super::flaws::Flaw;
use super::protocol::Protocol;
use super::requests::{Op, Outcome};
use super::rules::{Seen, Step};
use super::world::{
    Attempt, End, Held, Life, Machine, Phase, Status, TRACKED_ATTEMPTS, Time, Worker, World,
};

impl Protocol {
    /// Starts the guardian of a claimed task. Requeues the task if the worker is draining or the kill deadline has
    /// passed.
    pub fn start_guardian(&self, w: &mut World, worker: Worker, attempt: Attempt) -> Option<()> {
        let Some(Held::Claimed { kill_deadline }) = w.held(worker, attempt) else {
            return None;
        };
        let draining = w.state(worker).life == Life::Draining;
        let too_late = w.now >= kill_deadline;
        if too_late || (draining && !self.has(Flaw::DrainStillStarts)) {
            w.hold(worker, attempt, Some(Held::Ended { end: End::Stopped, owned: true }));
            return Some(());
        }
        let beside_leftover = w.guardians().any(|g| g.leftover && g.machine() == worker.machine());
        w.broken.started_beside_leftover |= beside_leftover;
        w.broken.started_while_draining |= draining;
        w.guardians[attempt as usize - 1] = Some(self.new_guardian(worker, attempt, kill_deadline));
        w.hold(worker, attempt, Some(Held::Running { fresh: true }));
        Some(())
    }

    /// A starting worker looks at one attempt directory.
    pub fn inspect(&self, w: &mut World, worker: Worker, attempt: Attempt) {
        let Some(g) = w.guardian_mut(attempt) else {
            return;
        };
        g.check = None; // a check that a dead worker left is killed
        let ended = |end| Some(Held::Ended { end, owned: false });
        match g.phase {
            Phase::Ended(End::Own) if self.contract => self.adopt_for_check(w, worker, attempt),
            Phase::Ended(end) => w.hold(worker, attempt, ended(end)),
            // The guardian is dead. The worker finds leftover processes by their marker and kills them.
            Phase::Gone => {
                g.leftover = false;
                w.hold(worker, attempt, ended(End::Lost));
            }
            // The guardian does not answer. Once the worker holds the attempt lock, this guardian can never start its
            // task.
            Phase::Starting => {
                if !self.has(Flaw::NoAttemptLock) {
                    g.phase = Phase::Gone;
                }
                w.hold(worker, attempt, ended(End::Lost));
            }
            Phase::Running => self.adopt(w, worker, attempt, None),
        }
    }

    /// Reads the row, then adopts the task or stops it. The worker repeats this when an adoption got no answer or
    /// changed no row. `unanswered` is when the oldest adoption without an answer was sent.
    pub fn adopt(&self, w: &mut World, worker: Worker, attempt: Attempt, unanswered: Option<Time>) {
        if let Some(g) = w.guardian_mut(attempt) {
            g.controller = worker;
        }
        // The lease may have expired if only the contract check is left.
        let ended = self.needs_check(w, attempt);
        let is_valid = w.row.expires >= w.now || ended;
        let seems_valid = is_valid || self.has(Flaw::AdoptionAfterExpiry);
        let step = (self.rules.next_step)(&w.row, seems_valid, attempt, Seen::Answers);
        let first_owner = w.guardian(attempt).map(|g| g.spawned_by);
        let owner = w
            .row
            .owner
            .filter(|_| !self.has(Flaw::OwnerFromAttemptDirectory) || w.row.owner == first_owner);
        match (unanswered, step, owner) {
            // An adoption without an answer did succeed. It was applied at `oldest` or later.
            (Some(oldest), ..) if w.row.is_owned_in(attempt, worker) => {
                let from = if self.has(Flaw::AdoptionDeadlineFromReread) { w.now } else { oldest };
                self.adoption_succeeded(w, worker, attempt, from);
            }
            (_, Step::Adopt, Some(old_owner)) => {
                w.broken.futile_write |= !(is_valid && w.row.runs(attempt));
                if self.has(Flaw::ExtendBeforeAdoption) {
                    let kill_deadline = self.kill_deadline(w, worker, w.now);
                    self.extend(w, worker, attempt, kill_deadline);
                }
                w.send(worker, Op::Adopt { attempt, old_owner, ended });
                w.hold(worker, attempt, Some(Held::AdoptionSent { unanswered }));
            }
            // The task cannot be adopted. It may exit by itself before it is stopped, so the exit record decides.
            (_, Step::Adopt | Step::Stop, _) => self.stop_unowned(w, worker, attempt),
            // These steps are wrong while the guardian is alive. They are modelled so that a faulty rule breaks a promise.
            (_, Step::WriteEnd | Step::RequeueAsLost, _) => {
                w.hold(worker, attempt, Some(Held::Ended { end: End::Lost, owned: false }))
            }
            (_, Step::Forget, _) => self.close(w, worker, attempt),
        }
    }

    /// The adoption that was sent at `sent` has succeeded.
    pub fn adoption_succeeded(&self, w: &mut World, worker: Worker, attempt: Attempt, sent: Time) {
        if let Some(g) = w.guardian_mut(attempt) {
            g.deadline_before_adoption.get_or_insert(g.kill_deadline);
        }
        let from = if self.has(Flaw::AdoptionDeadlineFromAnswer) { w.now } else { sent };
        self.extend_from(w, worker, attempt, from);
        w.hold(worker, attempt, Some(Held::Running { fresh: sent == w.now }));
    }

    pub fn stop_unowned(&self, w: &mut World, worker: Worker, attempt: Attempt) {
        let end = self.stop_tree(w, worker, attempt, End::Stopped);
        if self.has(Flaw::StopDropsRecord) {
            self.close(w, worker, attempt);
        } else {
            w.hold(worker, attempt, Some(Held::Ended { end, owned: false }));
        }
    }

    /// An owned task has exited, or its guardian's socket has closed.
    pub fn handle_end(&self, w: &mut World, worker: Worker, attempt: Attempt) -> Option<()> {
        let g = w.guardian_mut(attempt)?;
        g.leftover = false;
        let end = match g.phase {
            Phase::Ended(end) => end,
            _ => End::Lost,
        };
        if self.contract && end == End::Own {
            self.begin_check(w, worker, attempt);
            return Some(());
        }
        w.hold(worker, attempt, Some(Held::Ended { end, owned: true }));
        self.finish(w, worker, attempt, end, true);
        Some(())
    }

    /// Stores an outcome. The precondition is the owner and the attempt. A worker that does not own the task names the
    /// owner in the row.
    pub fn finish(&self, w: &mut World, worker: Worker, attempt: Attempt, end: End, owned: bool) {
        let (mut owner, mut is_lost) = (worker, false);
        if !owned && !self.has(Flaw::RecordWithoutPrecondition) {
            let seen = if end == End::Lost { Seen::Silent } else { Seen::Ended };
            let step = (self.rules.next_step)(&w.row, w.row.expires >= w.now, attempt, seen);
            (owner, is_lost) = match (step, w.row.owner) {
                (Step::WriteEnd, Some(old_owner)) => (old_owner, false),
                (Step::RequeueAsLost, Some(old_owner)) => (old_owner, true),
                _ => return self.close(w, worker, attempt),
            };
            w.broken.result_lost |= is_lost && end == End::Own;
            if self.has(Flaw::OwnerFromAttemptDirectory) {
                owner = w.guardian(attempt).map_or(owner, |g| g.spawned_by);
            }
        }
        w.broken.futile_write |= !owned && !w.row.runs(attempt);
        let outcome = match end {
            _ if is_lost => Outcome::Requeue,
            End::Own => Outcome::Completed,
            End::Cancel => Outcome::Cancelled,
            End::KillDeadline if self.has(Flaw::RecordWithoutReason) => Outcome::Completed,
            End::KillDeadline | End::Stopped | End::Lost => Outcome::Requeue,
        };
        w.send(worker, Op::Finish { attempt, owner, outcome, for_old_owner: !owned, end });
    }

    /// Whether a worker of this slot claimed the task and never started it. Then there is neither an executor nor an
    /// attempt directory. The caller waits for no answer, so no claim of its own is still open.
    pub fn sees_unstarted(&self, w: &World, worker: Worker) -> bool {
        let attempt = w.row.attempt;
        worker.machine() == Machine::A
            && w.row.status == Status::Running
            && w.row.owner.is_some_and(|owner| owner.machine() == Machine::A)
            && w.guardian(attempt).is_none()
            && (w.held(worker, attempt).is_none() || self.has(Flaw::RequeueWhileStarting))
    }

    pub fn requeue_unstarted(&self, w: &mut World, worker: Worker) -> Option<()> {
        let (attempt, owner) = (w.row.attempt, w.row.owner?);
        let (outcome, end, for_old_owner) = (Outcome::Requeue, End::Stopped, false);
        w.send(worker, Op::Finish { attempt, owner, outcome, for_old_owner, end });
        Some(())
    }

    /// Forgets an attempt. Its directory, if any, is removed later.
    pub fn close(&self, w: &mut World, worker: Worker, attempt: Attempt) {
        let has_directory = w.guardian(attempt).is_some();
        w.hold(worker, attempt, has_directory.then_some(Held::Closed));
    }

    /// Removes an attempt directory with its exit record. By then the outcome must be stored.
    pub fn remove_directory(&self, w: &mut World, worker: Worker, attempt: Attempt) {
        let has_own_record = w.guardian(attempt).is_some_and(|g| g.phase == Phase::Ended(End::Own));
        w.broken.result_lost |= has_own_record && w.row.runs(attempt);
        w.guardians[attempt as usize - 1] = None;
        w.hold(worker, attempt, None);
    }

    /// Whether `worker` can start: the slot lock must be free. A paused process keeps its lock.
    pub fn may_start(&self, w: &World, worker: Worker) -> bool {
        let Some(predecessor) = worker.predecessor() else {
            return false;
        };
        let before = w.state(predecessor).life;
        let still_inherited = self.has(Flaw::SlotLockInherited) && !w.nothing_lives();
        (before == Life::Down && !still_inherited)
            || (self.has_no_slot_lock() && before != Life::NotStarted)
    }

    /// A new worker claims and reaps only after it has handled every attempt directory on its machine.
    pub fn end_adoption(&self, w: &mut World) {
        for worker in Worker::ON_A {
            let handled = |attempt| {
                let held = w.held(worker, attempt);
                matches!(
                    held,
                    Some(
                        Held::Running { .. }
                            | Held::Checking { .. }
                            | Held::Ended { .. }
                            | Held::Closed
                    )
                )
            };
            if w.state(worker).life == Life::Adopting
                && w.guardians().all(|g| g.machine() != Machine::A || handled(g.attempt))
            {
                w.state_mut(worker).life = Life::Up;
            }
        }
    }

    /// SIGCONT: the worker sees which guardians were killed meanwhile, and kills their leftovers.
    pub fn resume(&self, w: &mut World, worker: Worker) {
        w.state_mut(worker).paused = false;
        for n in 0..TRACKED_ATTEMPTS {
            let connected = w.state(worker).held[n].is_some_and(Held::is_connected);
            if let Some(g) = w.guardians[n].as_mut().filter(|_| connected) {
                g.leftover = false;
            }
        }
    }

    /// A worker's process has ended. Its memory, locks and connections are gone. The database may still apply its
    /// requests.
    pub fn process_is_gone(&self, w: &mut World, worker: Worker) {
        let state = w.state_mut(worker);
        state.life = Life::Down;
        state.paused = false;
        state.held = [None; TRACKED_ATTEMPTS];
        w.requests.retain(|r| r.from != worker || r.answer.is_none() || r.may_have_become_extend());
        for r in w.requests.iter_mut().filter(|r| r.from == worker) {
            r.awaited = false;
        }
    }
}
