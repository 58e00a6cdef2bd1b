//! The state of the search: one task's row, the workers, their guardians, and the open requests.
//!
//! Fields marked *ghost* exist only for the properties. The protocol never reads them.

use super::requests::{Op, Request};

/// Time in whole steps.
pub type Time = i8;
/// The attempt number. Each claim adds 1, and an adoption keeps the number.
pub type Attempt = u8;

pub const MAX_ATTEMPTS: Attempt = 2;
/// One more than allowed, for the mutant that starts too many attempts.
pub const TRACKED_ATTEMPTS: usize = MAX_ATTEMPTS as usize + 1;

/// A1, A2 and A3 follow each other on machine A and share a slot. B1 runs on another machine, never fails, and competes
/// for the task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Worker {
    A1,
    A2,
    A3,
    B1,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Machine {
    A,
    B,
}

impl Worker {
    pub const ALL: [Worker; 4] = [Worker::A1, Worker::A2, Worker::A3, Worker::B1];
    pub const ON_A: [Worker; 3] = [Worker::A1, Worker::A2, Worker::A3];

    pub fn machine(self) -> Machine {
        if self == Worker::B1 { Machine::B } else { Machine::A }
    }

    /// The worker that must be dead before this one starts.
    pub fn predecessor(self) -> Option<Worker> {
        match self {
            Worker::A2 => Some(Worker::A1),
            Worker::A3 => Some(Worker::A2),
            Worker::A1 | Worker::B1 => None,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Status {
    Queued,
    Running,
    Completed,
    Failed,
    Cancelled,
}

impl Status {
    pub fn is_terminal(self) -> bool {
        !matches!(self, Status::Queued | Status::Running)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Row {
    pub status: Status,
    /// `leased_by`
    pub owner: Option<Worker>,
    /// `lease_expires_at`
    pub expires: Time,
    /// `lease_attempts`
    pub attempt: Attempt,
    /// A user asked to cancel the running task.
    pub cancel_requested: bool,
}

impl Row {
    pub fn runs(&self, attempt: Attempt) -> bool {
        self.status == Status::Running && self.attempt == attempt
    }

    pub fn is_owned_in(&self, attempt: Attempt, owner: Worker) -> bool {
        self.runs(attempt) && self.owner == Some(owner)
    }
}

/// How a task ended, as its exit record says.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum End {
    /// The task exited by itself. Only this is a result.
    Own,
    /// Stopped because of a cancel.
    Cancel,
    /// Killed at the kill deadline.
    KillDeadline,
    /// Stopped by a worker for another reason: a shutdown, a lost lease, or a task that cannot be adopted.
    Stopped,
    /// The guardian was killed and left no exit record.
    Lost,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Phase {
    /// The guardian has neither taken the attempt lock nor started the task.
    Starting,
    /// The task is running.
    Running,
    /// The task has ended, and the exit record is on disk.
    Ended(End),
    /// The guardian was killed and left no exit record. The task's first process died too.
    Gone,
}

/// A guardian and its attempt directory. Both are removed together.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Guardian {
    pub attempt: Attempt,
    pub spawned_by: Worker,
    /// The worker with the newest connection. The guardian obeys only this one.
    pub controller: Worker,
    pub phase: Phase,
    pub kill_deadline: Time,
    /// The attempt was claimed with `keep`.
    pub kept: bool,
    /// Ghost: the kill deadline before the adoption.
    pub deadline_before_adoption: Option<Time>,
    /// Ghost: the task exited by itself after that deadline.
    pub ended_after_old_deadline: bool,
    /// The guardian was killed, and processes of the task survived without a kill deadline.
    pub leftover: bool,
    /// The running contract check. It has its own guardian in the same directory.
    pub check: Option<Check>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Check {
    /// The worker that started the check. The check's guardian obeys only this one.
    pub by: Worker,
    pub kill_deadline: Time,
}

impl Guardian {
    pub fn machine(&self) -> Machine {
        self.spawned_by.machine()
    }

    /// Whether the task is running or may still start.
    pub fn is_live(&self) -> bool {
        matches!(self.phase, Phase::Starting | Phase::Running)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Life {
    NotStarted,
    /// The worker has started. It handles the attempt directories on its machine before it claims.
    Adopting,
    Up,
    /// After SIGTERM with `drain`: the worker claims nothing and waits for its tasks.
    Draining,
    Down,
}

/// What a worker knows about one attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Held {
    /// The claim succeeded. There is no guardian yet.
    Claimed { kill_deadline: Time },
    /// The worker waits for the answer to an adoption. `unanswered` is when the oldest earlier adoption without an
    /// answer was sent.
    AdoptionSent { unanswered: Option<Time> },
    /// The adoption got no answer or changed no row. The worker must read the row again.
    AdoptionUnknown { unanswered: Option<Time> },
    /// The worker owns the task and is connected to its guardian. `fresh`: the lease was renewed at this moment.
    Running { fresh: bool },
    /// The task exited by itself, and its contract is being checked. The worker owns the task and renews the lease.
    Checking { fresh: bool },
    /// The task is dead, and its outcome must be stored. If the worker is not the owner (`owned`), it writes for the
    /// owner in the row.
    Ended { end: End, owned: bool },
    /// Everything is stored. The attempt directory can be removed.
    Closed,
}

impl Held {
    /// Whether the worker is connected to the guardian and would see the socket close.
    pub fn is_connected(self) -> bool {
        matches!(
            self,
            Held::AdoptionSent { .. } | Held::AdoptionUnknown { .. } | Held::Running { .. }
        )
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct WorkerState {
    pub life: Life,
    pub paused: bool,
    /// The index is the attempt - 1.
    pub held: [Option<Held>; TRACKED_ATTEMPTS],
}

impl WorkerState {
    pub fn new(life: Life) -> WorkerState {
        WorkerState { life, paused: false, held: [None; TRACKED_ATTEMPTS] }
    }

    pub fn is_alive(&self) -> bool {
        !matches!(self.life, Life::NotStarted | Life::Down)
    }

    pub fn can_act(&self) -> bool {
        self.is_alive() && !self.paused
    }

    pub fn holds_nothing(&self) -> bool {
        self.held.iter().all(Option::is_none)
    }
}

/// What the reaper read before its write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Observed {
    pub by: Worker,
    pub attempt: Attempt,
    pub expires: Time,
    /// Compared instead of the expiry if the lease is kept.
    pub owner: Option<Worker>,
}

/// The faults and cancels that may still happen in this history.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Budget {
    /// All kinds of faults together.
    pub faults: u8,
    pub pauses: u8,
    pub lost_answers: u8,
    pub guardian_kills: u8,
    pub cancels: u8,
}

/// Ghost: how the task reached its terminal status.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Story {
    Open,
    Plain,
    /// Completed by a worker that had adopted the task.
    Adopted {
        after_old_deadline: bool,
        third_worker: bool,
    },
    /// The task exited while no worker was alive. The next worker stored the outcome without owning the task.
    StoredForOldOwner,
}

/// Ghost: promises that a step has broken. A single state would not show them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Broken {
    pub terminal_changed: bool,
    pub foreign_result: bool,
    pub live_lease_reaped: bool,
    pub result_lost: bool,
    pub foreign_extension: bool,
    pub revived: bool,
    pub claimed_after_cancel: bool,
    pub killed_needlessly: bool,
    pub false_result: bool,
    pub started_beside_leftover: bool,
    pub started_while_draining: bool,
    pub futile_write: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct World {
    pub now: Time,
    pub row: Row,
    pub workers: [WorkerState; 4],
    /// The index is the attempt - 1.
    pub guardians: [Option<Guardian>; TRACKED_ATTEMPTS],
    pub requests: Vec<Request>,
    pub reaper: Option<Observed>,
    pub budget: Budget,
    pub broken: Broken,
    pub story: Story,
    /// Ghost: a cancel was requested while machine A owned the task and had no worker alive.
    pub cancelled_while_down: bool,
    /// Ghost: a task that never started was requeued before its lease expired.
    pub unstarted_requeued: bool,
    /// Ghost: a task that had exited was adopted for its contract check after its lease had expired.
    pub checked_late: bool,
    /// Ghost: a reaper has taken a kept lease.
    pub kept_reaped: bool,
}

impl World {
    /// A queued task and one worker on each machine.
    pub fn new(budget: Budget) -> World {
        let (up, not_started) = (WorkerState::new(Life::Up), WorkerState::new(Life::NotStarted));
        World {
            now: 0,
            row: Row {
                status: Status::Queued,
                owner: None,
                expires: 0,
                attempt: 0,
                cancel_requested: false,
            },
            workers: [up.clone(), not_started.clone(), not_started, up],
            guardians: [None, None, None],
            requests: vec![],
            reaper: None,
            budget,
            broken: Broken::default(),
            story: Story::Open,
            cancelled_while_down: false,
            unstarted_requeued: false,
            checked_late: false,
            kept_reaped: false,
        }
    }

    pub fn state(&self, worker: Worker) -> &WorkerState {
        &self.workers[worker as usize]
    }

    pub fn state_mut(&mut self, worker: Worker) -> &mut WorkerState {
        &mut self.workers[worker as usize]
    }

    pub fn held(&self, worker: Worker, attempt: Attempt) -> Option<Held> {
        self.state(worker).held[attempt as usize - 1]
    }

    pub fn hold(&mut self, worker: Worker, attempt: Attempt, held: Option<Held>) {
        self.state_mut(worker).held[attempt as usize - 1] = held;
    }

    /// Returns `None` for attempt 0 too: the task was never claimed.
    pub fn guardian(&self, attempt: Attempt) -> Option<&Guardian> {
        self.guardians.get((attempt as usize).wrapping_sub(1))?.as_ref()
    }

    pub fn guardian_mut(&mut self, attempt: Attempt) -> Option<&mut Guardian> {
        self.guardians.get_mut((attempt as usize).wrapping_sub(1))?.as_mut()
    }

    /// All guardians whose attempt directory still exists.
    pub fn guardians(&self) -> impl Iterator<Item = &Guardian> {
        self.guardians.iter().flatten()
    }

    pub fn send(&mut self, from: Worker, op: Op) {
        self.requests.push(Request { from, sent: self.now, op, answer: None, awaited: true });
    }

    pub fn awaits_answer(&self, worker: Worker) -> bool {
        self.requests.iter().any(|r| r.from == worker && r.awaited)
    }

    pub fn awaits_claim(&self, worker: Worker) -> bool {
        self.requests.iter().any(|r| r.from == worker && r.awaited && r.op == Op::Claim)
    }

    pub fn is_checking(&self, worker: Worker, attempt: Attempt) -> bool {
        matches!(self.held(worker, attempt), Some(Held::Checking { .. }))
    }

    pub fn nothing_lives(&self) -> bool {
        let claimed = |state: &WorkerState| {
            state.held.iter().any(|h| matches!(h, Some(Held::Claimed { .. })))
        };
        !self.guardians().any(|g| g.is_live() || g.check.is_some())
            && !self.workers.iter().any(claimed)
    }

    /// The task has a terminal status and none of its processes is alive. Time and faults change nothing now.
    pub fn is_over(&self) -> bool {
        self.row.status.is_terminal() && self.nothing_lives()
    }

    /// Whether machine A has nothing that a fault could hit.
    pub fn machine_a_is_idle(&self) -> bool {
        Worker::ON_A.iter().all(|&i| self.state(i).holds_nothing())
            && self.guardians().all(|g| g.machine() == Machine::B)
            && self.requests.iter().all(|r| r.from.machine() == Machine::B)
    }

    pub fn workers_on_a_are_down(&self) -> bool {
        Worker::ON_A.iter().all(|&i| !self.state(i).is_alive())
    }
}
