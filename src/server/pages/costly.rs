//! The questions that buttons ask before they pay for an agent or repeat work.

use leasehold::agents::Agent;
use leasehold::domain::kinds::{self, COMMAND};
use leasehold::domain::schedule::ScheduledTask;
use leasehold::domain::status::Status;
use leasehold::store::Schedule;

use crate::server::answers::Task;
use crate::view::tasks::command_of_schedule;

/// Whether a task runs a coding agent or one of lionagi's. `command` is its command in one line.
pub(super) fn runs_agent(kind: &str, command: &str) -> bool {
    if kind == COMMAND {
        let program = command.split(' ').next().and_then(|path| path.rsplit('/').next());
        return program.and_then(Agent::named).is_some();
    }
    Agent::named(kind).is_some() || kinds::launched().any(|launched| launched == kind)
}

/// Only a plain command that did not complete and left no work is retried without a question.
pub(super) fn retry_question(task: &Task) -> Option<&'static str> {
    if task.state == Some(Status::Completed) {
        Some("Run finished work again?")
    } else if task.retried {
        Some("Already retried. Run again?")
    } else if runs_agent(&task.kind, &task.command) {
        Some("Pay for the agent again?")
    } else if task.branch.is_some() {
        // The branch of a failed task may have been merged anyway.
        Some("Redo committed work?")
    } else {
        // A workflow or a custom kind may run agents too.
        (task.kind != COMMAND).then_some("Run all of it again?")
    }
}

/// The question of a schedule's "Run now".
pub(super) fn run_question(schedule: &Schedule) -> Option<&'static str> {
    let task = serde_json::from_str::<ScheduledTask>(&schedule.task.0);
    let kind = task.map(|task| task.spec.action_kind).unwrap_or_default();
    if runs_agent(&kind, &command_of_schedule(schedule).unwrap_or_default()) {
        Some("Pay for an extra run?")
    } else {
        (kind != COMMAND).then_some("Start an extra run?")
    }
}
