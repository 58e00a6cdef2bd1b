//! The guardian. It starts the task, kills it at the kill deadline, and obeys the newest worker connection.

use super::flaws::Flaw;
use super::protocol::Protocol;
use super::world::{Attempt, End, Guardian, Phase, Time, Worker, World};

impl Protocol {
    pub fn new_guardian(&self, worker: Worker, attempt: Attempt, kill_deadline: Time) -> Guardian {
        Guardian {
            attempt,
            spawned_by: worker,
            controller: worker,
            phase: Phase::Starting,
            kill_deadline,
            kept: self.keeps(worker),
            deadline_before_adoption: None,
            ended_after_old_deadline: false,
            leftover: false,
            check: None,
        }
    }

    /// The guardian takes the attempt lock. Just before, it checks the kill deadline.
    pub fn start_task(&self, w: &mut World, attempt: Attempt) -> Option<()> {
        let now = w.now;
        let g = w.guardian_mut(attempt)?;
        let too_late = now >= g.kill_deadline && !self.has(Flaw::NoDeadlineCheckAtStart);
        g.phase = if too_late { Phase::Ended(End::KillDeadline) } else { Phase::Running };
        Some(())
    }

    /// The task exits by itself.
    pub fn task_exits(&self, w: &mut World, attempt: Attempt) -> Option<()> {
        let now = w.now;
        let g = w.guardian_mut(attempt)?;
        g.phase = Phase::Ended(End::Own);
        g.ended_after_old_deadline =
            g.deadline_before_adoption.is_some_and(|deadline| deadline < now);
        Some(())
    }

    pub fn guardian_is_killed(&self, w: &mut World, attempt: Attempt) -> Option<()> {
        let watched = Worker::ALL.iter().any(|&i| {
            w.state(i).can_act() && w.held(i, attempt).is_some_and(|held| held.is_connected())
        });
        let g = w.guardian_mut(attempt)?;
        g.phase = Phase::Gone;
        // A connected worker sees the closed socket and kills leftover processes within a second.
        g.leftover = !watched;
        Some(())
    }

    /// `worker` tells the guardian to stop the task. Returns how the task ended: it may have exited before.
    pub fn stop_tree(&self, w: &mut World, worker: Worker, attempt: Attempt, why: End) -> End {
        let has_live_lease = w.row.runs(attempt) && w.row.expires >= w.now;
        let obeyed_anyway = self.has(Flaw::NoSlotLockAndOldWorkerObeyed);
        let Some(g) = w.guardian_mut(attempt) else {
            return why;
        };
        match g.phase {
            Phase::Ended(end) => end,
            // Leftovers of a dead guardian are killed before the outcome is stored.
            Phase::Gone => {
                g.leftover = false;
                End::Lost
            }
            Phase::Starting | Phase::Running => {
                if g.controller == worker || obeyed_anyway {
                    let was_running = g.phase == Phase::Running;
                    g.phase = Phase::Ended(why);
                    w.broken.killed_needlessly |=
                        was_running && has_live_lease && why == End::Stopped;
                }
                why
            }
        }
    }

    /// `worker` sends EXTEND. The kill deadline only moves forward, and only while the task or its contract check needs
    /// it.
    pub fn extend(&self, w: &mut World, worker: Worker, attempt: Attempt, kill_deadline: Time) {
        let obeys_all =
            self.has(Flaw::OldExtendObeyed) || self.has(Flaw::NoSlotLockAndOldWorkerObeyed);
        if let Some(g) = w.guardian_mut(attempt)
            && (g.controller == worker || obeys_all)
            && (g.is_live() || self.contract)
        {
            g.kill_deadline = g.kill_deadline.max(kill_deadline);
            if let Some(check) = g.check.as_mut().filter(|check| check.by == worker) {
                check.kill_deadline = check.kill_deadline.max(kill_deadline);
            }
        }
    }

    /// Sends EXTEND after a successful renewal or adoption. `sent` is the time of that request.
    pub fn extend_from(&self, w: &mut World, worker: Worker, attempt: Attempt, sent: Time) {
        let adopted = w.guardian(attempt).is_some_and(|g| g.spawned_by != worker);
        if !(adopted && self.has(Flaw::NoExtendAfterAdoption)) {
            let kill_deadline = self.kill_deadline(w, worker, sent);
            self.extend(w, worker, attempt, kill_deadline);
        }
    }
}
