//! Lists the actions that can happen next in a state.

use super::flaws::Flaw;
use super::protocol::Protocol;
use super::requests::Request;
use super::world::{Attempt, Guardian, Held, Life, Machine, Worker, WorkerState};
use super::world::{MAX_ATTEMPTS, Phase, Status, World};

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Action {
    /// Time passes. This cannot happen while a kill deadline is due.
    Tick,
    /// A user cancels the task.
    Cancel,
    /// SIGKILL ends a worker.
    Crash(Worker),
    /// SIGTERM with `detach`: the worker exits, and its tasks keep running.
    Detach(Worker),
    /// SIGTERM with `drain`: the worker finishes its tasks and claims no more.
    Drain(Worker),
    /// A draining worker has no task left and exits.
    Leave(Worker),
    /// The next worker on machine A starts, once the slot lock is free.
    Start(Worker),
    Pause(Worker),
    Resume(Worker),
    KillGuardian(Attempt),

    /// The database applies a request.
    Apply(Request),
    /// The answer reaches the sender. If the sender is dead, its EXTEND message reaches the guardian.
    Deliver(Request),
    /// The sender stops waiting for the answer.
    GiveUp(Request),

    Claim(Worker),
    /// The worker starts a guardian for a claimed task. It requeues the task if it is draining or the kill deadline has
    /// passed.
    StartGuardian(Worker, Attempt),
    Renew(Worker, Attempt),
    /// The task has exited, or the guardian's socket has closed. The worker stores the outcome.
    HandleEnd(Worker, Attempt),
    /// The owner sees that a cancel was requested, and stops the task.
    StopCancelled(Worker, Attempt),
    /// The drain has reached its time limit.
    StopForShutdown(Worker, Attempt),
    /// A starting worker looks at one attempt directory.
    Inspect(Worker, Attempt),
    /// The worker reads the row again, because the result of an adoption is unknown.
    Reread(Worker, Attempt),
    /// The worker stores an outcome for the old owner, or sends its own again after no answer came.
    Finish(Worker, Attempt),
    RemoveDirectory(Worker, Attempt),
    /// The worker requeues a task that was claimed but never started.
    RequeueUnstarted(Worker),

    ReapSelect(Worker),
    ReapApply,

    /// The guardian takes the attempt lock. It starts the task only before the kill deadline.
    StartTask(Attempt),
    TaskExit(Attempt),
    KillAtDeadline(Attempt),
    CheckEnds(Worker, Attempt),
    KillCheckAtDeadline(Attempt),
    RequeueUnchecked(Worker, Attempt),
}

impl Protocol {
    pub fn actions_in(&self, w: &World, actions: &mut Vec<Action>) {
        let over = w.is_over();
        if over && w.guardians().next().is_none() && w.requests.is_empty() {
            return; // nothing can change now
        }
        // Time changes nothing while the task is queued and no request is open.
        let idle = w.row.status == Status::Queued && w.requests.is_empty() && w.nothing_lives();
        let kill_deadline_is_due = w.guardians().any(|g| self.kill_deadline_is_due(w, g));
        if w.now < self.bounds.horizon && !over && !idle && !kill_deadline_is_due {
            actions.push(Action::Tick);
        }
        if w.budget.cancels > 0 && !w.row.status.is_terminal() {
            actions.push(Action::Cancel);
        }
        for g in w.guardians() {
            self.guardian_actions(w, g, actions);
        }
        for &request in &w.requests {
            self.request_actions(w, request, actions);
        }
        if w.reaper.is_some() {
            actions.push(Action::ReapApply);
        }
        for worker in Worker::ALL {
            self.worker_actions(w, worker, actions);
        }
    }

    fn kill_deadline_is_due(&self, w: &World, g: &Guardian) -> bool {
        g.phase == Phase::Running && w.now >= g.kill_deadline && self.kill_deadline_works(w, g)
            || self.check_deadline_is_due(w, g)
    }

    fn guardian_actions(&self, w: &World, g: &Guardian, actions: &mut Vec<Action>) {
        match g.phase {
            Phase::Starting => actions.push(Action::StartTask(g.attempt)),
            Phase::Running => {
                actions.push(Action::TaskExit(g.attempt));
                if self.kill_deadline_is_due(w, g) {
                    actions.push(Action::KillAtDeadline(g.attempt));
                }
                if g.machine() == Machine::A && w.budget.faults > 0 && w.budget.guardian_kills > 0 {
                    actions.push(Action::KillGuardian(g.attempt));
                }
            }
            Phase::Ended(_) | Phase::Gone => {
                if self.check_deadline_is_due(w, g) {
                    actions.push(Action::KillCheckAtDeadline(g.attempt));
                }
            }
        }
    }

    fn request_actions(&self, w: &World, request: Request, actions: &mut Vec<Action>) {
        let sender = w.state(request.from);
        if request.answer.is_some() {
            if sender.can_act() || !request.awaited {
                actions.push(Action::Deliver(request));
            }
            return;
        }
        actions.push(Action::Apply(request));
        let may_fail = request.from.machine() == Machine::A
            && w.budget.faults > 0
            && w.budget.lost_answers > 0
            && !w.is_over();
        if request.awaited && may_fail && sender.can_act() {
            actions.push(Action::GiveUp(request));
        }
    }

    fn worker_actions(&self, w: &World, worker: Worker, actions: &mut Vec<Action>) {
        let state = w.state(worker);
        match state.life {
            Life::NotStarted if self.may_start(w, worker) => actions.push(Action::Start(worker)),
            Life::NotStarted | Life::Down => {}
            Life::Adopting | Life::Up | Life::Draining => {
                let waits = w.awaits_answer(worker);
                self.fault_actions(w, worker, waits, actions);
                if state.paused {
                    actions.push(Action::Resume(worker));
                    return;
                }
                self.queue_actions(w, worker, waits, actions);
                for attempt in 1..=MAX_ATTEMPTS {
                    if let Some(held) = w.held(worker, attempt) {
                        self.attempt_actions(w, worker, attempt, held, waits, actions);
                    }
                }
            }
        }
    }

    /// Faults hit only machine A, and only while it has something to lose. A crash of A3 would show nothing new.
    fn fault_actions(&self, w: &World, worker: Worker, waits: bool, actions: &mut Vec<Action>) {
        if worker.machine() == Machine::B || w.budget.faults == 0 || w.machine_a_is_idle() {
            return;
        }
        let state = w.state(worker);
        if worker != Worker::A3 {
            if self.bounds.crashes {
                actions.push(Action::Crash(worker));
            }
            if self.bounds.stops && state.can_act() && state.life == Life::Up && !w.is_over() {
                actions.push(Action::Drain(worker));
                if !waits {
                    actions.push(Action::Detach(worker));
                }
            }
        }
        if state.can_act() && w.budget.pauses > 0 && !w.is_over() {
            actions.push(Action::Pause(worker));
        }
    }

    fn queue_actions(&self, w: &World, worker: Worker, waits: bool, actions: &mut Vec<Action>) {
        let state = w.state(worker);
        let may_claim = state.life == Life::Up
            || (state.life == Life::Draining && self.has(Flaw::DrainStillStarts))
            || (state.life == Life::Adopting && self.has(Flaw::ClaimBeforeAdoption));
        let attempts_left = w.row.attempt < MAX_ATTEMPTS || self.has(Flaw::AttemptsUnbounded);
        if may_claim && !waits && w.row.status == Status::Queued && attempts_left {
            actions.push(Action::Claim(worker));
        }
        if state.life == Life::Draining && !waits && state.holds_nothing() {
            actions.push(Action::Leave(worker));
        }
        if !waits && self.sees_unstarted(w, worker) {
            actions.push(Action::RequeueUnstarted(worker));
        }
        if self.may_reap(w, worker, state) {
            actions.push(Action::ReapSelect(worker));
        }
        if state.life == Life::Adopting && !waits {
            for g in w.guardians().filter(|g| g.machine() == Machine::A) {
                if w.held(worker, g.attempt).is_none() {
                    actions.push(Action::Inspect(worker, g.attempt));
                }
            }
        }
    }

    /// The reaper skips tasks that have an attempt directory on its own machine.
    fn may_reap(&self, w: &World, worker: Worker, state: &WorkerState) -> bool {
        let takes_own = self.has(Flaw::ReaperTakesOwnTasks);
        let handled = w.guardian(w.row.attempt).is_some_and(|g| g.machine() == worker.machine());
        let spared = handled && !takes_own;
        let expired = w.row.status == Status::Running && w.row.expires < w.now + self.skew;
        let reaps = state.life == Life::Up || (state.life == Life::Adopting && takes_own);
        reaps && (expired || self.may_reap_kept(w, worker)) && !spared && w.reaper.is_none()
    }

    /// Reasons for which a worker stops a task.
    fn stop_actions(&self, w: &World, worker: Worker, attempt: Attempt, actions: &mut Vec<Action>) {
        if w.row.is_owned_in(attempt, worker) && w.row.cancel_requested {
            actions.push(Action::StopCancelled(worker, attempt));
        }
        if w.state(worker).life == Life::Draining {
            actions.push(Action::StopForShutdown(worker, attempt));
        }
    }

    /// What a worker can do with one attempt. It waits for one answer at a time.
    fn attempt_actions(
        &self,
        w: &World,
        worker: Worker,
        attempt: Attempt,
        held: Held,
        waits: bool,
        actions: &mut Vec<Action>,
    ) {
        match held {
            Held::Claimed { .. } => actions.push(Action::StartGuardian(worker, attempt)),
            Held::AdoptionSent { .. } => {}
            Held::AdoptionUnknown { .. } if !waits => actions.push(Action::Reread(worker, attempt)),
            Held::Running { fresh } => {
                if !w.guardian(attempt).is_none_or(Guardian::is_live) {
                    // The worker waits for an open renewal before it stores the outcome.
                    if !waits {
                        actions.push(Action::HandleEnd(worker, attempt));
                    }
                    return;
                }
                if !waits && !fresh && worker.machine() == Machine::A {
                    actions.push(Action::Renew(worker, attempt));
                }
                self.stop_actions(w, worker, attempt, actions);
            }
            Held::Checking { fresh } => {
                if waits {
                    return;
                }
                if w.guardian(attempt).is_none_or(|g| g.check.is_none()) {
                    return actions.push(Action::RequeueUnchecked(worker, attempt));
                }
                actions.push(Action::CheckEnds(worker, attempt));
                if !fresh && worker.machine() == Machine::A {
                    actions.push(Action::Renew(worker, attempt));
                }
                self.stop_actions(w, worker, attempt, actions);
            }
            Held::Ended { .. } if !waits => actions.push(Action::Finish(worker, attempt)),
            Held::AdoptionUnknown { .. } | Held::Ended { .. } => {}
            Held::Closed => actions.push(Action::RemoveDirectory(worker, attempt)),
        }
    }
}
