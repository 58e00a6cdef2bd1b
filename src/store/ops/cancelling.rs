//! Cancelling tasks.

use std::collections::BTreeMap;

use super::Operation;
use super::batches::{begin_cancel, cancel_reason, locked_batch};
use super::change::{Change, Changes, swap, swap_all};
use super::events::event_of;
use super::tasks::{locked_status, locked_statuses, record_cancel};
use crate::domain::event::EventId;
use crate::domain::status::Status;
use crate::domain::transition::{Principal, TransitionRefusal};
use crate::store::engine::{AnyConn, Evidence, with_large_cache};
use crate::store::prelude::*;

/// Cancels a waiting task, or asks the worker of a running task to stop it.
#[derive(Debug, Clone)]
pub struct Cancel {
    /// The task.
    pub task_id: String,
    /// Who asked for it.
    pub by: Principal,
    /// When, in Unix seconds.
    pub at: f64,
    /// The id of the transition, if one is written.
    pub transition_id: String,
}

impl Cancel {
    /// Checks the ids.
    ///
    /// # Errors
    /// [`TransitionRefusal::Nul`] if an id contains a NUL character, which no store can hold.
    pub fn new(
        task_id: &str,
        by: Principal,
        at: f64,
        transition_id: String,
    ) -> Result<Cancel, TransitionRefusal> {
        if task_id.contains('\0') || by.id.contains('\0') {
            return Err(TransitionRefusal::Nul);
        }
        Ok(Cancel { task_id: task_id.to_owned(), by, at, transition_id })
    }
}

/// The result of [`Cancel`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Cancelled {
    /// The task was waiting, and is cancelled now.
    Yes {
        /// The transition's id: 32 lower-case hex digits.
        transition_id: String,
        /// The position of the change in the event feed.
        event_id: EventId,
    },
    /// The task is running. Its worker was asked to stop it.
    Requested,
    /// The task had already ended with this status.
    TooLate(Status),
    /// There is no such task.
    NotFound,
}

impl Operation for Cancel {
    const NAME: &'static str = "cancel a task";
    type Output = Cancelled;

    fn subject(&self) -> Option<&str> {
        Some(&self.task_id)
    }

    fn evidence(&self, cancelled: &Cancelled) -> Option<Evidence<'_>> {
        matches!(cancelled, Cancelled::Yes { .. })
            .then_some(Evidence::HistoryEntry(&self.transition_id))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Cancelled> {
        let Some(status) = locked_status(conn, &self.task_id)? else {
            return Ok(Cancelled::NotFound);
        };
        if status.is_terminal() {
            return Ok(Cancelled::TooLate(status));
        }
        self.apply(conn, status)?;
        if status == Status::Running {
            return Ok(Cancelled::Requested);
        }
        let event_id = event_of(conn, &self.transition_id)?;
        Ok(Cancelled::Yes { transition_id: self.transition_id.clone(), event_id })
    }
}

impl Cancel {
    /// Cancels an unfinished task. Its row is locked, so it still has this status.
    fn apply(&self, conn: &mut AnyConn, status: Status) -> QueryResult<()> {
        if status == Status::Running {
            return record_cancel(conn, &self.task_id, &self.by, self.at);
        }
        let reason = cancel_reason(status);
        let edge = (status, Status::Cancelled);
        let change =
            Change::unleased(&self.task_id, edge, &reason, &self.by, self.at, &self.transition_id);
        swap(conn, &change).map(drop)
    }
}

/// What [`CancelTasks`] did with a task. Unlike [`Cancelled`] it has no event, which PostgreSQL may search the whole feed for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CancelOutcome {
    Cancelled,
    Requested,
    /// It has ended, or no longer has a selected status.
    Left(Status),
    NotFound,
}

/// Cancels those tasks that still have one of the statuses.
#[derive(Debug, Clone)]
pub(crate) struct CancelTasks {
    /// The id of each task, with the id for its transition.
    pub tasks: Vec<(String, String)>,
    /// Empty means any.
    pub statuses: Vec<Status>,
    /// The batches to mark, since their other waiting tasks follow in later transactions.
    pub batches: Vec<String>,
    pub by: Principal,
    /// When, in Unix seconds.
    pub at: f64,
}

impl Operation for CancelTasks {
    const NAME: &'static str = "cancel tasks";

    /// One result for each task.
    type Output = Vec<CancelOutcome>;

    fn evidence(&self, output: &Self::Output) -> Option<Evidence<'_>> {
        let mut results = self.tasks.iter().zip(output);
        let ((_, id), _) = results.find(|(_, outcome)| **outcome == CancelOutcome::Cancelled)?;
        Some(Evidence::HistoryEntry(id))
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output> {
        for id in &self.batches {
            if locked_batch(conn, id)?.is_some_and(|row| row.ended_at.is_none()) {
                begin_cancel(conn, id, &self.by)?;
            }
        }
        with_large_cache(conn, |conn| self.cancel(conn))
    }
}

impl CancelTasks {
    fn cancel(&self, conn: &mut AnyConn) -> QueryResult<Vec<CancelOutcome>> {
        // The rows stay locked, so no worker can claim a task between the check and the cancel.
        let statuses = locked_statuses(conn, self.tasks.iter().map(|(id, _)| id))?;
        let is_selected = |status| self.statuses.is_empty() || self.statuses.contains(&status);
        let (mut outcomes, mut waiting) = (Vec::new(), BTreeMap::<Status, Vec<_>>::new());
        for (id, transition_id) in &self.tasks {
            outcomes.push(match statuses.get(id).copied() {
                None => CancelOutcome::NotFound,
                Some(status) if status.is_terminal() || !is_selected(status) => {
                    CancelOutcome::Left(status)
                }
                Some(Status::Running) => {
                    record_cancel(conn, id, &self.by, self.at)?;
                    CancelOutcome::Requested
                }
                Some(status) => {
                    waiting.entry(status).or_default().push((id.as_str(), transition_id.as_str()));
                    CancelOutcome::Cancelled
                }
            });
        }
        for (from, tasks) in waiting {
            let (to, reason) = (Status::Cancelled, &cancel_reason(from));
            swap_all(
                conn,
                &Changes { from, to, reason, principal: &self.by, at: self.at },
                &tasks,
            )?;
        }
        Ok(outcomes)
    }
}
