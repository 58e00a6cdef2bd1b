//! Runs a claimed task to its end: under a guardian, as a child of this process, or inside it.

pub(crate) mod child;
pub(crate) mod guardian;
pub(crate) mod in_process;
pub(crate) mod prepare;

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

use tokio::sync::watch;

use crate::domain::ending::{EndedBy, ExecuteError, Execution, Usage};
use crate::domain::run::Attempt;
pub use crate::launch::TaskStart;
use crate::launch::spawn_failure;
use crate::process::{BootTime, SpawnError};

/// Runs tasks. One launcher serves all executors of a worker.
pub trait Launcher: fmt::Debug + Send + Sync + 'static {
    /// Starts the task and waits for its end.
    ///
    /// If the future is dropped, a child is killed. A guardian goes on until its kill deadline.
    fn launch(&self, start: TaskStart, orders: Orders) -> Launched;

    /// Checks whether this machine could start a task now. Called after a failed start, on a thread that may block.
    ///
    /// # Errors
    /// What is missing.
    fn probe(&self) -> Result<(), String> {
        Ok(())
    }

    /// Called when the outcome could not be stored at once. Only this worker knows the outcome until then. This may
    /// block.
    fn outcome_waits(&self, _attempt: &Attempt) {}

    /// Called when the outcome is stored. This may block.
    fn outcome_stored(&self, _attempt: &Attempt) {}

    /// Whether [`outcome_stored`](Self::outcome_stored) does anything. If not, the worker saves the call.
    fn needs_outcome_stored(&self) -> bool {
        true
    }
}

/// A task that is running.
pub type Launched = Pin<Box<dyn Future<Output = Result<TaskEnd, LaunchFailure>>>>;

/// How a task ended.
#[derive(Debug, Clone, PartialEq)]
pub struct TaskEnd {
    /// Its exit code and the end of its output.
    pub execution: Execution,
    /// Who ended it. A task that ended just before its stop counts as ended by itself.
    pub ended_by: EndedBy,
    /// What it used.
    pub usage: Usage,
    /// Processes that cannot be killed. The task must not start again.
    pub unkillable: Vec<i32>,
}

impl TaskEnd {
    /// An end without usage or unkillable processes.
    pub fn new(execution: Execution, ended_by: EndedBy) -> TaskEnd {
        TaskEnd { execution, ended_by, usage: Usage::default(), unkillable: Vec::new() }
    }
}

/// Why a task did not run.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum LaunchFailure {
    /// It cannot run. The task fails with this error.
    Failed(ExecuteError),
    /// It cannot run, and must not be retried. The task fails with this message.
    Final(String),
    /// This machine has no descriptors, processes or memory left. The task goes back to the queue.
    NoResources(String),
    /// It cannot start on this machine now. The task goes back to the queue, and this worker leaves it alone for a
    /// while.
    NotHere(String),
    /// It was stopped before it started.
    Stopped(EndedBy),
    /// Its guardian was killed, and the task with it. The task goes back to the queue.
    GuardianLost,
    /// Some of its processes cannot be killed. The task fails and must not start again.
    Unkillable(Vec<i32>),
    /// The code that runs it inside this process panicked. The task fails with this message.
    Exception(String),
    /// This host lacks something that the task needs. As [`NotHere`](Self::NotHere), also for other tasks that need the same.
    Unprepared(String),
    /// As [`Failed`](Self::Failed), and no other host could run it either.
    Invalid(ExecuteError),
    /// One of its limits refuses billed attempts, and this one would be billed. The task goes back to the queue with this message.
    Billed(String),
    /// The limit of its model, which has this name, is closed. The task goes back to the queue, and waits for that limit.
    ModelLimit(String),
}

impl LaunchFailure {
    fn of_spawn(error: &SpawnError) -> LaunchFailure {
        let failure = spawn_failure(error);
        if error.is_of_task() { LaunchFailure::Invalid(failure) } else { failure.into() }
    }
}

impl From<ExecuteError> for LaunchFailure {
    fn from(error: ExecuteError) -> LaunchFailure {
        LaunchFailure::Failed(error)
    }
}

/// The order to stop a task.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StopOrder {
    /// Who ends the task.
    pub ended_by: EndedBy,
    /// The time between TERM and KILL.
    pub grace: Duration,
}

/// The orders for a running task.
pub struct Orders {
    /// The order to stop.
    pub stop: Stop,
    /// The time at which the task is killed.
    pub kill_deadline: KillDeadline,
    /// Called once, when the task has started.
    started: Option<Box<dyn FnOnce()>>,
}

impl Orders {
    /// Tells the worker that the task has started.
    pub fn task_started(&mut self) {
        if let Some(started) = self.started.take() {
            started();
        }
    }
}

/// The order to stop. It cannot be withdrawn.
#[derive(Debug, Clone)]
pub struct Stop(watch::Receiver<Option<StopOrder>>);

impl Stop {
    /// The order, if it was given.
    pub fn given(&self) -> Option<StopOrder> {
        *self.0.borrow()
    }

    /// Waits for the order. A second call waits for an order with a shorter grace.
    pub async fn asked(&mut self) -> StopOrder {
        loop {
            changed(&mut self.0).await;
            if let Some(order) = *self.0.borrow_and_update() {
                return order;
            }
        }
    }
}

/// The time at which the kill of a task begins, unless the lease is renewed before.
#[derive(Debug, Clone)]
pub struct KillDeadline(watch::Receiver<BootTime>);

impl KillDeadline {
    /// The deadline now.
    pub fn now(&self) -> BootTime {
        *self.0.borrow()
    }

    /// Waits for a new deadline.
    pub async fn moved(&mut self) -> BootTime {
        changed(&mut self.0).await;
        *self.0.borrow_and_update()
    }
}

async fn changed<T>(receiver: &mut watch::Receiver<T>) {
    if receiver.changed().await.is_err() {
        // The executor is gone, and this future will be dropped too.
        std::future::pending::<()>().await;
    }
}

/// The executor's side of [`Orders`].
pub(crate) struct Controls {
    stop: watch::Sender<Option<StopOrder>>,
    kill_deadline: watch::Sender<BootTime>,
}

impl Controls {
    /// Orders for a task that may run until `kill_deadline`. `started` is called when the task has started.
    pub fn new(kill_deadline: BootTime, started: impl FnOnce() + 'static) -> (Controls, Orders) {
        let (stop, stop_orders) = watch::channel(None);
        let (kill_deadline, deadlines) = watch::channel(kill_deadline);
        let orders = Orders {
            stop: Stop(stop_orders),
            kill_deadline: KillDeadline(deadlines),
            started: Some(Box::new(started)),
        };
        (Controls { stop, kill_deadline }, orders)
    }

    /// Tells the task to stop. Later orders keep the first reason and can only shorten the grace. Returns the order, if it has
    /// changed.
    pub fn stop(&mut self, reason: EndedBy, grace: Duration) -> Option<StopOrder> {
        let order = match *self.stop.borrow() {
            None => StopOrder { ended_by: reason, grace },
            Some(before) if grace < before.grace => StopOrder { grace, ..before },
            Some(_) => return None,
        };
        self.stop.send_replace(Some(order));
        Some(order)
    }

    /// When the task is killed, unless its lease is renewed.
    pub fn kill_deadline(&self) -> BootTime {
        *self.kill_deadline.borrow()
    }

    /// Moves the kill deadline after a renewal.
    pub fn extend(&mut self, kill_deadline: BootTime) {
        self.kill_deadline.send_replace(kill_deadline);
    }
}
