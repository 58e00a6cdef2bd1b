//! The oracle: the rules of the store in memory, without SQL.

use std::collections::BTreeMap;

use leasehold::internal::domain::dispatch::DispatchStatus;
use leasehold::internal::domain::pause::Scope;
use leasehold::internal::domain::status::Status;
use leasehold::internal::store::Run;
use leasehold::internal::store::ops::Submitted;

/// A task fails when it loses this many leases.
pub const MAX_LOST_LEASES: i32 = 3;
/// The longest pause before the next attempt, in seconds.
pub const BACKOFF: f64 = 8.0;
/// How many times a notification is sent at most.
pub const MAX_SENDS: i32 = 2;
/// How many steps a workflow has.
pub const STEPS: usize = 3;

/// A task.
#[derive(Debug, Clone, PartialEq)]
pub struct Task {
    pub status: Status,
    pub owner: Option<String>,
    pub lease: Option<f64>,
    pub attempt: i32,
    pub key: Option<String>,
    pub queued_at: f64,
    pub ended_at: Option<f64>,
    pub exit_code: Option<i32>,
    pub wake_at: Option<f64>,
    pub expires_at: Option<f64>,
    pub failures: u32,
    pub max_failures: u32,
    pub lost_leases: i32,
    pub cancel_requested: bool,
    /// The ended task that this one retries.
    pub parent: Option<String>,
    /// For each workflow step the attempt that began it last, and its exit code.
    pub steps: Vec<(i32, Option<i32>)>,
    /// How many seconds after the end of the task its notification expires.
    pub notify_within: Option<f64>,
    pub notification: Option<Notification>,
    /// The reason code of each transition, in order.
    pub history: Vec<&'static str>,
    /// The attempts whose owner has stored an outcome.
    pub attempts: Vec<i32>,
}

/// The notification of an ended task.
#[derive(Debug, Clone, PartialEq)]
pub struct Notification {
    pub status: DispatchStatus,
    pub attempt: i32,
    pub expires_at: Option<f64>,
    /// The number of its transitions.
    pub history: usize,
}

impl Notification {
    pub fn transition(&mut self, to: DispatchStatus) {
        self.status = to;
        self.history += 1;
    }

    /// Claims the notification for one attempt. An expired or last one ends instead. Returns false if the caller has
    /// not seen the current attempt.
    pub fn take(&mut self, from: DispatchStatus, attempt: i32, now: f64) -> bool {
        if (from, attempt) != (self.status, self.attempt) {
            return false;
        }
        if self.expires_at.is_some_and(|at| at <= now) {
            self.transition(DispatchStatus::Expired);
        } else if from == DispatchStatus::Delivering && attempt >= MAX_SENDS {
            self.transition(DispatchStatus::DeadLetter);
        } else {
            self.transition(DispatchStatus::Delivering);
            self.attempt += 1;
        }
        true
    }
}

/// The expected content of a store.
#[derive(Debug, Clone, Default)]
pub struct Oracle {
    pub now: f64,
    pub tasks: BTreeMap<String, Task>,
    /// For each idempotency key the payload, and the id of its task.
    pub keys: BTreeMap<String, (u8, String)>,
    /// The start of each pause.
    pub pauses: BTreeMap<Scope, f64>,
    /// For each pruned task the reason codes that remain in the history.
    pub removed: BTreeMap<String, Vec<&'static str>>,
    /// The unsent notifications of pruned tasks.
    pub orphans: BTreeMap<String, Notification>,
}

impl Task {
    /// A task that was submitted at this time without options.
    pub fn queued_at(queued_at: f64) -> Task {
        Task {
            status: Status::Queued,
            owner: None,
            lease: None,
            attempt: 0,
            key: None,
            queued_at,
            ended_at: None,
            exit_code: None,
            wake_at: None,
            expires_at: None,
            failures: 0,
            max_failures: 0,
            lost_leases: 0,
            cancel_requested: false,
            parent: None,
            steps: Vec::new(),
            notify_within: None,
            notification: None,
            history: Vec::new(),
            attempts: Vec::new(),
        }
    }

    pub fn transition(&mut self, to: Status, code: &'static str, now: f64) {
        assert!(
            self.status.may_become(to),
            "the oracle made an undeclared transition: {} -> {to}",
            self.status
        );
        self.status = to;
        self.history.push(code);
        if to.is_terminal() {
            self.ended_at = Some(now);
            self.notification = self.notify_within.map(|within| Notification {
                status: DispatchStatus::Pending,
                attempt: 0,
                expires_at: Some(now + within),
                history: 0,
            });
        }
    }

    fn release(&mut self) {
        (self.owner, self.lease) = (None, None);
    }

    /// Requeues the task, or cancels it if that was requested.
    fn requeue(&mut self, code: &'static str, now: f64) {
        if self.cancel_requested {
            return self.transition(Status::Cancelled, "run.cancelled.operator", now);
        }
        self.transition(Status::Queued, code, now);
        self.release();
    }

    /// Counts a lost lease. The last allowed one fails the task.
    pub fn lose_lease(&mut self, code: &'static str, now: f64) {
        self.lost_leases += 1;
        self.expires_at = None;
        match self.lost_leases >= MAX_LOST_LEASES && !self.cancel_requested {
            true => self.transition(Status::Failed, "run.failed.lease_attempts_exhausted", now),
            false => self.requeue(code, now),
        }
    }

    /// Counts a failure. Returns whether the task gets another attempt.
    fn fail(&mut self, code: &'static str, exit_code: i32, pause: f64, now: f64) -> bool {
        if self.max_failures > 0 && !self.cancel_requested {
            self.failures += 1;
            if self.failures < self.max_failures {
                self.transition(Status::RetryWait, "run.retry_wait.backoff", now);
                self.release();
                self.wake_at = Some(now + pause);
                self.expires_at = None;
                return true;
            }
        }
        self.transition(Status::Failed, code, now);
        self.exit_code = Some(exit_code);
        false
    }

    /// Applies the outcome that the owner of the lease has stored.
    pub fn finish(&mut self, outcome: AttemptOutcome, fraction: f64, now: f64) {
        // The pause starts at a quarter of `BACKOFF` and doubles with each failure.
        let pause = BACKOFF / 4.0 * f64::from(1 << self.failures.min(2)) * fraction;
        match outcome {
            AttemptOutcome::Exited(0) => {
                self.transition(Status::Completed, "run.completed.ok", now);
                self.exit_code = Some(0);
            }
            AttemptOutcome::Exited(code) => {
                self.fail("run.failed.exit_nonzero", code, pause, now);
            }
            AttemptOutcome::ContractUnmet => {
                if self.fail("run.failed.contract_unmet", 0, pause, now) {
                    self.steps.clear();
                }
            }
            AttemptOutcome::Cancelled => {
                self.transition(Status::Cancelled, "run.cancelled.operator", now)
            }
            AttemptOutcome::TimedOut => {
                self.transition(Status::TimedOut, "run.timed_out.deadline", now)
            }
            AttemptOutcome::Requeued => self.requeue("run.queued.shutdown", now),
            AttemptOutcome::GuardianLost => self.lose_lease("run.queued.guardian_lost", now),
        }
    }
}

/// How an attempt ends.
#[derive(Debug, Clone, Copy)]
pub enum AttemptOutcome {
    Exited(i32),
    ContractUnmet,
    Cancelled,
    TimedOut,
    Requeued,
    GuardianLost,
}

impl Oracle {
    /// Adds a task. `key` is its idempotency key with the payload.
    pub fn submit(&mut self, id: &str, key: Option<(String, u8)>, task: Task) -> Submitted {
        if let Some((key, payload)) = key {
            match self.keys.get(&key) {
                Some((other, id)) if *other == payload => return Submitted::Again(id.clone()),
                Some((_, id)) => return Submitted::Taken(id.clone()),
                None => drop(self.keys.insert(key, (payload, id.to_owned()))),
            }
        }
        self.tasks.insert(id.to_owned(), task);
        Submitted::New
    }

    pub fn is_busy(&self, key: Option<&String>) -> bool {
        let running = |task: &Task| task.status == Status::Running && task.key.as_ref() == key;
        key.is_some() && self.tasks.values().any(running)
    }

    /// Whether a pause holds the queued tasks. All have the kind `agent` and the target `host`.
    pub fn is_paused(&self) -> bool {
        self.pauses.keys().any(|scope| ["", "agent", "host"].contains(&scope.value()))
    }

    /// The ids of all claimable tasks, in the order of the queue.
    pub fn queue(&self) -> Vec<String> {
        if self.is_paused() {
            return Vec::new();
        }
        let mut queued: Vec<_> =
            self.tasks.iter().filter(|(_, task)| task.status == Status::Queued).collect();
        queued.sort_by(|a, b| a.1.queued_at.total_cmp(&b.1.queued_at).then(a.0.cmp(b.0)));
        queued.into_iter().map(|(id, _)| id.clone()).collect()
    }

    /// The ids of all tasks with a notification, including pruned ones.
    pub fn tasks_with_notification(&self) -> Vec<String> {
        let notified = self.tasks.iter().filter(|(_, task)| task.notification.is_some());
        notified.map(|(id, _)| id).chain(self.orphans.keys()).cloned().collect()
    }

    pub fn notification(&mut self, task_id: &str) -> Option<&mut Notification> {
        match self.tasks.get_mut(task_id) {
            Some(task) => task.notification.as_mut(),
            None => self.orphans.get_mut(task_id),
        }
    }

    /// Removes a task if it has ended. Returns how many rows of history were removed with the task.
    pub fn remove(&mut self, id: &str, with_history: bool) -> Option<usize> {
        let task = self.tasks.get(id).filter(|task| task.status.is_terminal())?.clone();
        self.tasks.remove(id);
        for child in self.tasks.values_mut() {
            child.parent.take_if(|parent| parent == id);
        }
        let mut gone = task.history.len();
        if let Some(notification) = task.notification {
            let is_unsent = [DispatchStatus::Pending, DispatchStatus::Delivering]
                .contains(&notification.status);
            match is_unsent {
                true => drop(self.orphans.insert(id.to_owned(), notification)),
                false => gone += notification.history,
            }
        }
        self.removed.insert(id.to_owned(), if with_history { Vec::new() } else { task.history });
        Some(if with_history { gone } else { 0 })
    }

    pub fn expired(&self) -> Vec<String> {
        let expired = |task: &Task| {
            task.status == Status::Running && task.lease.is_some_and(|lease| lease < self.now)
        };
        self.tasks.iter().filter(|(_, task)| expired(task)).map(|(id, _)| id.clone()).collect()
    }

    /// Starts and expires the tasks that are due. Returns the new status of each changed task.
    pub fn wake(&mut self) -> BTreeMap<String, Status> {
        let now = self.now;
        let mut changed = BTreeMap::new();
        for (id, task) in &mut self.tasks {
            let before = task.history.len();
            if task.wake_at.take_if(|at| *at <= now).is_some() {
                match task.status {
                    Status::RetryWait => {
                        task.transition(Status::Queued, "run.queued.retry_due", now)
                    }
                    Status::WaitingDependency => {
                        task.transition(Status::Queued, "run.queued.due", now)
                    }
                    _ => {}
                }
            }
            if task.expires_at.take_if(|at| *at <= now).is_some() {
                if task.status == Status::WaitingDependency {
                    task.transition(Status::Queued, "run.queued.due", now);
                }
                if task.status == Status::Queued {
                    task.transition(Status::Skipped, "run.skipped.expired", now);
                }
            }
            if task.history.len() > before {
                changed.insert(id.clone(), task.status);
            }
        }
        changed
    }
}

/// Compares a stored row with the oracle's task.
pub fn agrees(task: &Task, row: &Run) -> Result<(), String> {
    let stored = (
        row.status.as_str(),
        row.leased_by.clone(),
        row.lease_expires_at,
        row.lease_attempts,
        row.concurrency_key.clone(),
        row.queued_at,
        row.ended_at,
        row.exit_code,
        row.status_reason_code.as_deref(),
        row.chain_parent_id.clone(),
    );
    let expected = (
        task.status.as_str(),
        task.owner.clone(),
        task.lease,
        task.attempt,
        task.key.clone(),
        Some(task.queued_at),
        task.ended_at,
        task.exit_code,
        task.history.last().copied(),
        task.parent.clone(),
    );
    match stored == expected {
        true => Ok(()),
        false => Err(format!("{}: {stored:?} is stored, {expected:?} was expected", row.id)),
    }
}
