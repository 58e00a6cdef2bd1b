//! The database. Each statement is atomic, and each one has a precondition.

use super::flaws::Flaw;
use super::keeping::NEVER;
use super::protocol::Protocol;
use super::requests::{Op, Outcome, Request};
use super::world::{End, MAX_ATTEMPTS, Machine, Phase, Status, Story, Worker, World};

impl Protocol {
    /// Applies a request. Returns whether it changed the row.
    pub fn apply(&self, w: &mut World, request: Request) -> bool {
        let from = request.from;
        let expires = w.now + self.ttl(from);
        match request.op {
            Op::Claim => {
                if w.row.status != Status::Queued {
                    return false;
                }
                w.broken.claimed_after_cancel |= w.row.cancel_requested;
                w.row.status = Status::Running;
                w.row.owner = Some(from);
                w.row.expires = self.first_expiry(from, expires);
                w.row.attempt += 1;
                true
            }
            Op::Renew { attempt } => {
                let ours = w.row.is_owned_in(attempt, from);
                let ignores_precondition =
                    self.has(Flaw::RenewalWithoutPrecondition) && w.row.status == Status::Running;
                if !ours && !ignores_precondition {
                    return false;
                }
                w.broken.foreign_extension |= !ours;
                w.row.expires = w.row.expires.max(expires);
                true
            }
            Op::Adopt { attempt, old_owner, ended } => {
                let expired = w.row.expires < w.now;
                let owner_ok =
                    w.row.owner == Some(old_owner) || self.has(Flaw::AdoptionIgnoresOwner);
                let lease_ok = !expired || ended || self.has(Flaw::AdoptionAfterExpiry);
                if !w.row.runs(attempt) || !owner_ok || !lease_ok {
                    return false;
                }
                w.broken.revived |= expired && !ended;
                w.checked_late |= expired && ended;
                w.row.owner = Some(from);
                let lowers =
                    self.has(Flaw::AdoptionLowersExpiry) || self.adoption_sets_expiry(from);
                w.row.expires = if lowers { expires } else { w.row.expires.max(expires) };
                true
            }
            Op::Finish { .. } => self.apply_finish(w, request),
        }
    }

    /// The precondition is the owner and the attempt. An expired lease is no obstacle.
    fn apply_finish(&self, w: &mut World, request: Request) -> bool {
        let Op::Finish { attempt, owner, outcome, for_old_owner, end } = request.op else {
            return false;
        };
        let ours = w.row.is_owned_in(attempt, owner);
        let allowed = match self.flaw {
            Flaw::FinishByOwnerOnly => {
                w.row.status == Status::Running && w.row.owner == Some(owner)
            }
            Flaw::FinishNeedsLiveLease => ours && w.row.expires >= w.now,
            Flaw::RecordWithoutPrecondition => ours || for_old_owner, // compares only the task's id
            _ => ours,
        };
        if !allowed {
            return false;
        }
        w.broken.foreign_result |= !w.row.runs(attempt);
        w.broken.false_result |= outcome == Outcome::Completed && end != End::Own;
        let started = w.guardian(attempt).is_some() || w.held(request.from, attempt).is_some();
        w.unstarted_requeued |= !started && w.row.expires >= w.now;
        let story = story_of(w, request.from, owner, attempt, outcome);
        match outcome {
            Outcome::Completed => self.set_status(w, Status::Completed),
            Outcome::Cancelled => self.set_status(w, Status::Cancelled),
            Outcome::Requeue => self.requeue(w, self.has(Flaw::RequeueIgnoresCancel)),
        }
        if w.row.status.is_terminal() {
            w.story = story;
        }
        true
    }

    /// A queued task is cancelled at once. For a running task the request is only recorded.
    pub fn cancel(&self, w: &mut World) {
        if w.row.status == Status::Queued || self.has(Flaw::CancelledBeforeTreeIsDead) {
            self.set_status(w, Status::Cancelled);
            w.story = Story::Plain;
        } else {
            w.row.cancel_requested = true;
            let owned_on_a = w.row.owner.is_some_and(|o| o.machine() == Machine::A);
            w.cancelled_while_down = w.workers_on_a_are_down() && owned_on_a;
        }
    }

    /// The reaper's write. Its precondition is the expiry that the reaper read: each renewal, adoption and claim
    /// changes it.
    pub fn reap(&self, w: &mut World) -> Option<()> {
        let seen = w.reaper.take()?;
        let unchanged = w.row.attempt == seen.attempt
            && w.row.expires == seen.expires
            && seen.owner.is_none_or(|owner| w.row.owner == Some(owner));
        let running = w.row.status == Status::Running;
        if running && (unchanged || self.has(Flaw::ReaperIgnoresExpiry)) {
            let is_kept = w.row.expires == NEVER;
            w.kept_reaped |= is_kept;
            w.broken.live_lease_reaped |= match is_kept {
                true => w.row.owner.is_some_and(|owner| w.state(owner).is_alive()),
                false => w.row.expires >= w.now + self.skew,
            };
            let has_own_record = w.guardian(w.row.attempt).is_some_and(|g| {
                g.phase == Phase::Ended(End::Own) && g.machine() == seen.by.machine()
            });
            w.broken.result_lost |= has_own_record;
            self.requeue(w, self.has(Flaw::ReaperIgnoresCancel));
            if w.row.status.is_terminal() {
                w.story = Story::Plain;
            }
        }
        Some(())
    }

    /// Requeues a running task, unless a cancel was requested or no attempt is left.
    fn requeue(&self, w: &mut World, ignores_cancel: bool) {
        let spent = w.row.attempt >= MAX_ATTEMPTS && !self.has(Flaw::AttemptsUnbounded);
        let status = if w.row.cancel_requested && !ignores_cancel {
            Status::Cancelled
        } else if spent {
            Status::Failed
        } else {
            Status::Queued
        };
        self.set_status(w, status);
    }

    fn set_status(&self, w: &mut World, status: Status) {
        w.broken.terminal_changed |= w.row.status.is_terminal() && w.row.status != status;
        w.row.status = status;
        w.row.owner = None;
        w.row.expires = 0;
    }
}

fn story_of(w: &World, from: Worker, owner: Worker, attempt: u8, outcome: Outcome) -> Story {
    match w.guardian(attempt) {
        Some(g) if outcome == Outcome::Completed && g.spawned_by != from => {
            if owner == from {
                Story::Adopted {
                    after_old_deadline: g.ended_after_old_deadline,
                    third_worker: from == Worker::A3,
                }
            } else {
                Story::StoredForOldOwner
            }
        }
        _ => Story::Plain,
    }
}
