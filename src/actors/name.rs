//! How a host names an actor.

/// An actor that SupervisorActor restarts after a panic.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ActorName {
    /// SchedulerActor sends `Tick`: by a timer, and at once when there may be work.
    Scheduler,
    /// WorkerActor turns a tick into a heartbeat, a reaping pass and claims, in this order.
    Worker,
    /// HeartbeatActor writes the worker's heartbeat, renews its leases and notices cancels.
    Heartbeat,
    /// ReaperActor requeues tasks whose lease has expired, and wakes those that are due.
    Reaper,
    /// ClaimActor claims queued tasks, and starts an executor for each.
    Claim,
    /// OutboxActor sends notifications.
    Outbox,
    /// DbActor commits the writes of all the others.
    Db,
    /// The ExecutorActor of the running task with this id. It supervises the task's process and stores its outcome.
    Executor(String),
}

impl ActorName {
    /// Its name in logs.
    pub(crate) fn label(&self) -> &'static str {
        match self {
            ActorName::Scheduler => "scheduler",
            ActorName::Worker => "worker",
            ActorName::Heartbeat => "heartbeat",
            ActorName::Reaper => "reaper",
            ActorName::Claim => "claim",
            ActorName::Outbox => "outbox",
            ActorName::Db => "db",
            ActorName::Executor(_) => "executor",
        }
    }
}
