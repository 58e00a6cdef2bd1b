//! What a selection remembers of each task. The whole rows of a large batch would take hundreds of megabytes.

use crate::client::left_out::TaskRef;
use crate::domain::agent_outcome::AgentOutcome;
use crate::domain::reason::ReasonCode;
use crate::domain::status::Status;
use crate::store::Run;

/// The fields are those of [`Run`], or the answers of its methods. Times are in Unix seconds.
pub(super) struct Brief {
    pub id: String,
    pub name: Option<String>,
    pub status: String,
    pub chain_parent_id: Option<String>,
    pub leased_by: Option<String>,
    pub created_at: f64,
    pub queued_at: f64,
    /// When it ended, or else when it was submitted.
    pub time: f64,
    pub is_scheduled: bool,
    pub has_prompt: bool,
    pub is_work: bool,
    pub is_question: bool,
    /// Whether it has failed, or was cancelled because others did.
    pub is_failure: bool,
    /// Only if it was asked for, or the task is given by its id or name.
    pub row: Option<Box<Run>>,
}

impl Brief {
    pub fn of(task: Run, name: Option<String>, keeps_row: bool) -> Brief {
        let is = |code: ReasonCode| task.status_reason_code.as_deref() == Some(code.as_str());
        Brief {
            id: task.id.clone(),
            name,
            status: task.status.clone(),
            chain_parent_id: task.chain_parent_id.clone(),
            leased_by: task.leased_by.clone(),
            created_at: task.created_at,
            queued_at: task.queued_at.unwrap_or(0.0),
            time: match task.state().is_some_and(Status::is_terminal) {
                // lionagi's worker stores no `ended_at`.
                true => task.ended_at.or(task.updated_at).unwrap_or(task.created_at),
                false => task.created_at,
            },
            is_scheduled: task.schedule_id.is_some(),
            has_prompt: task.has_prompt(),
            is_work: task.is_work(),
            is_question: task.agent_outcome() == Some(AgentOutcome::Question),
            is_failure: matches!(task.state(), Some(Status::Failed | Status::TimedOut))
                || is(ReasonCode::HALTED)
                || is(ReasonCode::AFTER_FAILED),
            row: keeps_row.then(|| Box::new(task)),
        }
    }

    pub fn state(&self) -> Option<Status> {
        Status::parse(&self.status)
    }

    pub fn has_ended(&self) -> bool {
        self.state().is_none_or(Status::is_terminal)
    }

    pub fn label(&self) -> TaskRef {
        TaskRef { id: self.id.clone(), name: self.name.clone() }
    }
}
