//! One step of the search: an action and its immediate effects.

use super::actions::Action;
use super::flaws::Flaw;
use super::keeping::NEVER;
use super::protocol::Protocol;
use super::requests::{Answer, Op, Request};
use super::world::{Attempt, End, Guardian, Held, Life, MAX_ATTEMPTS, Observed, Phase, Row, World};

impl Protocol {
    /// Returns the next state, or `None` if the action is impossible.
    pub fn after(&self, last: &World, action: Action) -> Option<World> {
        let mut w = last.clone();
        self.step(&mut w, action)?;
        self.end_adoption(&mut w);
        self.answer_b1_at_once(&mut w);
        self.forget_what_nobody_reads(&mut w);
        Some(w)
    }

    fn step(&self, w: &mut World, action: Action) -> Option<()> {
        match action {
            Action::Tick => tick(w),
            Action::Cancel => {
                w.budget.cancels -= 1;
                self.cancel(w);
            }
            Action::Crash(worker) | Action::Detach(worker) => {
                w.budget.faults -= 1;
                self.process_is_gone(w, worker);
            }
            Action::Drain(worker) => {
                w.budget.faults -= 1;
                w.state_mut(worker).life = Life::Draining;
            }
            Action::Leave(worker) => self.process_is_gone(w, worker),
            Action::Start(worker) => w.state_mut(worker).life = Life::Adopting,
            Action::Pause(worker) => {
                w.budget.faults -= 1;
                w.budget.pauses -= 1;
                w.state_mut(worker).paused = true;
            }
            Action::Resume(worker) => self.resume(w, worker),
            Action::KillGuardian(attempt) => {
                w.budget.faults -= 1;
                w.budget.guardian_kills -= 1;
                self.guardian_is_killed(w, attempt)?;
            }

            Action::Apply(request) => {
                let changed = self.apply(w, request);
                let attempt = w.row.attempt;
                let n = position(w, request)?;
                if request.awaited {
                    w.requests[n].answer = Some(Answer { changed, attempt });
                } else {
                    w.requests.remove(n);
                }
            }
            Action::Deliver(request) => {
                let n = position(w, request)?;
                w.requests.remove(n);
                self.deliver(w, request, request.answer?);
            }
            Action::GiveUp(request) => {
                w.budget.faults -= 1;
                w.budget.lost_answers -= 1;
                let n = position(w, request)?;
                w.requests[n].awaited = false;
                self.give_up(w, request);
            }

            Action::Claim(worker) => w.send(worker, Op::Claim),
            Action::StartGuardian(worker, attempt) => self.start_guardian(w, worker, attempt)?,
            Action::Renew(worker, attempt) => {
                let held = match w.held(worker, attempt)? {
                    Held::Checking { .. } => Held::Checking { fresh: true },
                    _ => Held::Running { fresh: true },
                };
                w.hold(worker, attempt, Some(held));
                w.send(worker, Op::Renew { attempt });
            }
            Action::HandleEnd(worker, attempt) => self.handle_end(w, worker, attempt)?,
            Action::StopCancelled(worker, attempt) if w.is_checking(worker, attempt) => {
                self.stop_check(w, worker, attempt, End::Cancel);
            }
            Action::StopForShutdown(worker, attempt) if w.is_checking(worker, attempt) => {
                self.stop_check(w, worker, attempt, End::Stopped);
            }
            Action::StopCancelled(worker, attempt) => {
                self.stop_tree(w, worker, attempt, End::Cancel);
            }
            Action::StopForShutdown(worker, attempt) => {
                // The operator asked for this kill, so it breaks no promise.
                let needless = w.broken.killed_needlessly;
                self.stop_tree(w, worker, attempt, End::Stopped);
                w.broken.killed_needlessly = needless;
            }
            Action::Inspect(worker, attempt) => self.inspect(w, worker, attempt),
            Action::Reread(worker, attempt) => {
                let Some(Held::AdoptionUnknown { unanswered }) = w.held(worker, attempt) else {
                    return None;
                };
                self.adopt(w, worker, attempt, unanswered);
            }
            Action::Finish(worker, attempt) => {
                let Some(Held::Ended { end, owned }) = w.held(worker, attempt) else {
                    return None;
                };
                self.finish(w, worker, attempt, end, owned);
            }
            Action::RemoveDirectory(worker, attempt) => self.remove_directory(w, worker, attempt),
            Action::RequeueUnstarted(worker) => self.requeue_unstarted(w, worker)?,

            Action::ReapSelect(by) => {
                let Row { attempt, expires, owner, .. } = w.row;
                let owner = owner.filter(|_| expires == NEVER);
                w.reaper = Some(Observed { by, attempt, expires, owner });
            }
            Action::ReapApply => self.reap(w)?,

            Action::StartTask(attempt) => self.start_task(w, attempt)?,
            Action::TaskExit(attempt) => self.task_exits(w, attempt)?,
            Action::KillAtDeadline(attempt) => {
                w.guardian_mut(attempt)?.phase = Phase::Ended(End::KillDeadline);
            }
            Action::CheckEnds(worker, attempt) => self.stop_check(w, worker, attempt, End::Own),
            Action::KillCheckAtDeadline(attempt) => self.end_check(w, attempt),
            Action::RequeueUnchecked(worker, attempt) => {
                self.stop_check(w, worker, attempt, End::Stopped);
            }
        }
        Some(())
    }

    /// Clears values that no later step reads. More states become equal, and the search gets smaller.
    fn forget_what_nobody_reads(&self, w: &mut World) {
        for g in w.guardians.iter_mut().flatten().filter(|g| !g.is_live()) {
            if g.check.is_some() || self.contract && g.phase == Phase::Ended(End::Own) {
                continue;
            }
            g.kill_deadline = 0;
            g.deadline_before_adoption = None;
            g.controller = g.spawned_by;
        }
        for r in &mut w.requests {
            let is_finish = matches!(r.op, Op::Finish { .. });
            if is_finish || (!r.awaited && r.answer.is_none()) {
                r.sent = 0;
            }
        }
        self.forget_hopeless_requests(w);
        w.requests.sort_unstable();
        // The reaper's write cannot succeed if the row has changed.
        let row = &w.row;
        if !self.has(Flaw::ReaperIgnoresExpiry) {
            w.reaper = w.reaper.filter(|o| row.runs(o.attempt) && row.expires == o.expires);
        }
        if w.budget.faults == 0 {
            (w.budget.pauses, w.budget.lost_answers, w.budget.guardian_kills) = (0, 0, 0);
        }
    }

    /// Removes requests that nobody waits for and that can have no effect any more.
    fn forget_hopeless_requests(&self, w: &mut World) {
        let preconditions_are_off = matches!(
            self.flaw,
            Flaw::RenewalWithoutPrecondition
                | Flaw::FinishByOwnerOnly
                | Flaw::RecordWithoutPrecondition
                | Flaw::AttemptsUnbounded
        );
        if preconditions_are_off {
            return;
        }
        let World { row, guardians, requests, .. } = w;
        let lives = |attempt: Attempt| {
            let lives = |g: &Guardian| g.is_live() || self.contract;
            guardians[attempt as usize - 1].as_ref().is_some_and(lives)
        };
        requests.retain(|r| {
            let hopeless = match r.op {
                Op::Claim => row.status.is_terminal() || row.attempt >= MAX_ATTEMPTS,
                Op::Renew { attempt } | Op::Adopt { attempt, .. } | Op::Finish { attempt, .. } => {
                    !row.runs(attempt) || (r.answer.is_some() && !lives(attempt))
                }
            };
            r.awaited || !hopeless
        });
    }
}

fn tick(w: &mut World) {
    w.now += 1;
    for held in w.workers.iter_mut().flat_map(|state| state.held.iter_mut().flatten()) {
        if let Held::Running { fresh } | Held::Checking { fresh } = held {
            *fresh = false;
        }
    }
}

fn position(w: &World, request: Request) -> Option<usize> {
    w.requests.iter().position(|&r| r == request)
}
