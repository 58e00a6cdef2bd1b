//! The nine statuses of a task and the fourteen edges between them (ADR-0071 D3).

use crate::domain::text::stored_names::stored_names;

stored_names! {
    /// The status of a task. A status is *terminal* if no edge leaves it.
    ///
    /// ```
    /// use leasehold::Status;
    /// assert_eq!(Status::parse("running"), Some(Status::Running));
    /// assert_eq!(Status::parse("RUNNING"), None);
    /// ```
    #[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
    #[non_exhaustive]
    pub enum Status {
        /// Waits for a worker.
        #[default]
        Queued = "queued",
        /// Waits for something else than a worker, such as its start time.
        WaitingDependency = "waiting_dependency",
        /// A worker has the task under a lease.
        Running = "running",
        /// Failed, and waits for its next attempt.
        RetryWait = "retry_wait",
        /// Succeeded.
        Completed = "completed",
        /// Failed for good.
        Failed = "failed",
        /// Exceeded its time limit.
        TimedOut = "timed_out",
        /// Ended without being started.
        Skipped = "skipped",
        /// Cancelled on request.
        Cancelled = "cancelled",
    }
}

impl Status {
    /// The statuses of a task that has not ended and is not running.
    pub const WAITING: [Status; 3] = [Status::Queued, Status::WaitingDependency, Status::RetryWait];

    /// The statuses that may follow this one.
    pub const fn next(self) -> &'static [Status] {
        use Status::*;
        match self {
            Queued => &[WaitingDependency, Running, Skipped, Cancelled],
            WaitingDependency => &[Queued, Cancelled],
            Running => &[Completed, Failed, TimedOut, RetryWait, Queued, Cancelled],
            RetryWait => &[Queued, Cancelled],
            Completed | Failed | TimedOut | Skipped | Cancelled => &[],
        }
    }

    /// Whether a task may change from this status to `to`.
    pub fn may_become(self, to: Status) -> bool {
        self.next().contains(&to)
    }

    /// Whether a task with this status never changes again.
    pub const fn is_terminal(self) -> bool {
        self.next().is_empty()
    }
}

stored_names! {
    /// The status of a notification.
    ///
    /// ```
    /// use leasehold::client::DispatchStatus;
    /// assert_eq!(DispatchStatus::parse("dead_letter"), Some(DispatchStatus::DeadLetter));
    /// assert_eq!(DispatchStatus::parse("running"), None);
    /// ```
    #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
    pub enum DispatchStatus {
        /// It waits for its next attempt.
        Pending = "pending",
        /// A worker is sending it. Another worker may send it again once its next attempt is due.
        Delivering = "delivering",
        /// It was sent. Some notifications then wait for an acknowledgement.
        Delivered = "delivered",
        /// The receiver has acknowledged it.
        Acked = "acked",
        /// All attempts to send it have failed.
        DeadLetter = "dead_letter",
        /// It was not sent in time.
        Expired = "expired",
    }
}

impl DispatchStatus {
    /// The statuses that may follow this one.
    pub const fn next(self) -> &'static [DispatchStatus] {
        use DispatchStatus::*;
        match self {
            Pending => &[Delivering, Expired, Acked],
            Delivering => &[Delivering, Pending, Delivered, Acked, DeadLetter, Expired],
            Delivered => &[Acked],
            DeadLetter | Expired => &[Pending],
            Acked => &[],
        }
    }

    /// Whether `to` may follow this status. Only `delivering` may follow itself: another worker sends the notification again
    /// after the first one has died.
    pub fn may_become(self, to: DispatchStatus) -> bool {
        self.next().contains(&to)
    }

    /// Whether no worker will send the notification, unless an operator requeues it.
    pub const fn is_settled(self) -> bool {
        !matches!(self, DispatchStatus::Pending | DispatchStatus::Delivering)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_graph_has_fourteen_edges_and_five_terminal_statuses() {
        let edges: usize = Status::ALL.iter().map(|status| status.next().len()).sum();
        assert_eq!(edges, 14);
        let terminal: Vec<_> = Status::ALL.into_iter().filter(|s| s.is_terminal()).collect();
        use Status::*;
        assert_eq!(terminal, [Completed, Failed, TimedOut, Skipped, Cancelled]);
    }

    #[test]
    fn no_status_leads_to_itself() {
        assert!(Status::ALL.into_iter().all(|status| !status.may_become(status)));
    }

    #[test]
    fn names_round_trip() {
        for status in Status::ALL {
            assert_eq!(Status::parse(status.as_str()), Some(status));
        }
    }
}
