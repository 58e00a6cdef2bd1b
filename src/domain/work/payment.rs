//! Why was an agent paid again, or why not?
//!
//! Each run of an agent costs money. [`decide`] allows another one only if the agent can mend what went wrong. The runner finds
//! the cause by experiment (`runner/diagnosis.rs`, `runner/merge.rs`), and the store only records the decision.
//!
//! ```text
//! attempt ── fails ──▶ decide ──▶ attempt     at most --max-failures, 5 by default
//!    │
//!  passes
//!    ▼
//!  merge ─── fails ──▶ decide ──▶ repair      at most 2
//!    ▲                              │
//!    └──────────── passes ──────────┘         a repair that fails is decided on in the same way
//! ```
//!
//! A reply or a retry that the user asks for always runs. A usage limit, an outage, a rejected account or a lost worker is no
//! setback. The attempt is resumed, and does not count.

use crate::domain::tasks::contract::StartFailure;
use crate::domain::tasks::diagnosis::{CheckProgress, Diagnosis};

/// How often a merge goes back to the agent.
const MAX_REPAIRS: u32 = 2;

/// What has gone wrong.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Setback<'a> {
    /// The agent itself has stopped with an error.
    Agent(AgentFault),
    /// The check has failed after an attempt.
    Check(FailedCheck<'a>),
    /// A merge has failed, or the check after a repair.
    Merge(FailedMerge),
    /// An attempt has failed in any way, and has changed no file.
    NoChange {
        /// How many attempts have failed, including this one.
        failures: u32,
        /// Whether the task has the option `stop_unchanged`.
        is_told_to_stop: bool,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AgentFault {
    BudgetSpent,
    /// The session that a reply continues is gone.
    SessionLost,
    /// Another attempt would end in the same way, as with a prompt that is too long.
    Permanent {
        /// Whether the retries are our default for agents. Those that the user has asked for are always granted.
        has_default_retries: bool,
    },
    Other,
}

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct FailedCheck<'a> {
    /// Present if the check did not even start.
    pub start_failure: Option<StartFailure>,
    /// What further runs of the check have shown, if that points away from the work.
    pub diagnosis: Option<&'a Diagnosis>,
    /// What the attempt has done to the task's own check, if that also fails on the base.
    pub progress: Option<CheckProgress>,
    /// How many attempts have failed, including this one.
    pub failures: u32,
    /// How many of them had this kind of diagnosis.
    pub failures_with_diagnosis: u32,
    /// Whether the user has given `--max-failures`.
    pub has_max_failures: bool,
    /// Whether the agent can reach a package registry.
    pub may_download: bool,
    pub is_repair: bool,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct FailedMerge {
    /// Whether it is a conflict, or a check that fails because of this work. A red base or an outage is neither.
    pub is_fault_of_work: bool,
    /// Whether the work has an agent's session, in which the user has not replied meanwhile.
    pub has_idle_agent: bool,
    /// How many repairs it has had.
    pub repairs: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Payment {
    /// The agent gets another attempt, if its retry policy has one left.
    Attempt,
    Repair,
    Refused(Refusal),
}

/// Why an agent does not run again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Refusal {
    /// Another run would stop with the same error.
    AgentCannotRun,
    CheckDoesNotStart,
    /// The cause lies outside the work.
    NotItsFault,
    /// It knew what went wrong before, and still did nothing.
    NoProgress,
    NoIdleAgent,
    RepairHasOneAttempt,
    RepairsUsedUp,
}

pub(crate) fn decide(setback: Setback<'_>) -> Payment {
    match setback {
        Setback::Agent(fault) => after_agent_fault(fault),
        Setback::Check(check) => after_failed_check(&check),
        Setback::Merge(merge) => after_failed_merge(merge),
        Setback::NoChange { failures: 2.., is_told_to_stop: true } => {
            Payment::Refused(Refusal::NoProgress)
        }
        Setback::NoChange { .. } => Payment::Attempt,
    }
}

fn after_agent_fault(fault: AgentFault) -> Payment {
    match fault {
        AgentFault::BudgetSpent
        | AgentFault::SessionLost
        | AgentFault::Permanent { has_default_retries: true } => {
            Payment::Refused(Refusal::AgentCannotRun)
        }
        AgentFault::Permanent { has_default_retries: false } | AgentFault::Other => {
            Payment::Attempt
        }
    }
}

fn after_failed_check(check: &FailedCheck<'_>) -> Payment {
    let max_start_failures = match check.start_failure {
        // An agent cannot install a program.
        Some(StartFailure::UnknownProgram) => Some(1),
        // It may have broken a script of the project, and can mend that.
        Some(StartFailure::Other) => Some(2),
        None => None,
    };
    if max_start_failures.is_some_and(|max| check.failures >= max) {
        return Payment::Refused(Refusal::CheckDoesNotStart);
    }
    if max_failures_with_diagnosis(check).is_some_and(|max| check.failures_with_diagnosis >= max) {
        return Payment::Refused(Refusal::NotItsFault);
    }
    // Attempts within each repair would multiply the cost. Its failure counts as one of the merge instead, which may
    // buy the next repair.
    if check.is_repair {
        return Payment::Refused(Refusal::RepairHasOneAttempt);
    }
    Payment::Attempt
}

/// How many attempts a cause outside the work is worth. `None` leaves that to the retry policy.
fn max_failures_with_diagnosis(check: &FailedCheck<'_>) -> Option<u32> {
    match check.diagnosis? {
        // The check has passed in the end.
        Diagnosis::Flaky | Diagnosis::WithoutCi => None,
        // The task's own check states its goal, and the agent is getting closer:
        //
        //     on the base   attempt 1   attempt 2   attempt 3
        //     3 tests fail  2 fail      1 fails     the same one fails
        //                   paid again  paid again  stops
        Diagnosis::RedBase(_) if check.progress == Some(CheckProgress::Made) => None,
        // The user has said how many attempts it is worth.
        Diagnosis::RedBase(_) if check.has_max_failures => None,
        // Its task may be to mend the base, so it gets to see that output once.
        Diagnosis::RedBase(_) => Some(2),
        // Only the user can stop that server.
        Diagnosis::Server(_) => Some(1),
        // It may have misspelled the package, or can install it by itself.
        Diagnosis::Missing { has_setup, .. } if *has_setup || check.may_download => Some(2),
        Diagnosis::Missing { .. } => Some(1),
    }
}

fn after_failed_merge(merge: FailedMerge) -> Payment {
    if !merge.is_fault_of_work {
        Payment::Refused(Refusal::NotItsFault)
    } else if !merge.has_idle_agent {
        Payment::Refused(Refusal::NoIdleAgent)
    } else if merge.repairs >= MAX_REPAIRS {
        Payment::Refused(Refusal::RepairsUsedUp)
    } else {
        Payment::Repair
    }
}

#[cfg(test)]
mod tests;
