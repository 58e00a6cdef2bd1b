//! The released JSON fields, filters and exit codes, as projections of the facts and the state.
//!
//! Scripts rely on them, so each keeps its meaning. Several describe one task rather than its piece of work: a failure that
//! was discarded still has the status `failed`, and a wait for it still exits with its code.

use super::facts::{Facts, Location, MergeOutcome, Obscurity, Role, TurnOutcome};
use super::state::{Decision, WorkReason, WorkState, merge_problem};
use crate::domain::tasks::merge::ResultState;
use crate::domain::tasks::status::Status;

const CANCELLED: u8 = 3;
const NOT_FINISHED: u8 = 4;

/// `needs_attention` of a task, the group `attention`, and `counts.attention` of a batch: it has completed with a warning.
/// `store/ops/warned.rs` repeats this in SQL.
pub(crate) fn needs_attention(turn: TurnOutcome) -> bool {
    matches!(turn, TurnOutcome::Doubted | TurnOutcome::ChangedNothing)
}

/// `needs_attention` of a task's notification, which also covers failures and work that could not be committed.
pub(crate) fn notification_needs_attention(turn: TurnOutcome, is_committed: bool) -> bool {
    let has_failed = matches!(
        turn,
        TurnOutcome::Failed
            | TurnOutcome::CheckFailed
            | TurnOutcome::Question
            | TurnOutcome::Blocked
    );
    has_failed || needs_attention(turn) || !is_committed
}

/// `result.state`.
pub(crate) fn result_state(facts: &Facts, is_merging: bool) -> ResultState {
    match facts.location {
        _ if is_merging => ResultState::Merging,
        Location::BaseBranch => ResultState::Taken,
        _ if facts.is_discarded => ResultState::Discarded,
        Location::NotImported => ResultState::NotImported,
        Location::MergedBranch => ResultState::Merged,
        // `taken` would let `discard --merged` delete what may be the last branch with these changes.
        Location::GoneBase if facts.is_in_merged_branch => ResultState::Merged,
        Location::GoneBase => ResultState::Open,
        Location::Deleted => ResultState::Deleted,
        Location::NoBranch | Location::Unknown(_) => ResultState::Unknown,
        _ if facts.has_conflict => ResultState::Conflicting,
        Location::OwnBranch | Location::PartlyTaken | Location::Reverted | Location::SetAside => {
            ResultState::Open
        }
    }
}

/// The reason that `result.problem` describes, if that is not null.
pub(crate) fn result_problem(facts: &Facts, is_merging: bool) -> Option<WorkReason> {
    if is_merging || facts.is_discarded { None } else { merge_problem(facts) }
}

/// A list of the report in JSON.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Section {
    Done,
    Attention,
    Cancelled,
    /// A retry or a reply stands for it. It is only counted.
    Superseded,
    /// It is neither listed nor counted.
    Omitted,
}

/// Where the report lists work that has ended in its period. `store/ops/report.rs` repeats this in SQL for tasks without a branch.
pub(crate) fn section(facts: &Facts, decision: Decision) -> Section {
    let has_completed = facts.turn.is_good();
    match (decision.state, decision.reason) {
        (WorkState::NeedsYou, _) => Section::Attention,
        (_, WorkReason::Retried) => Section::Superseded,
        // A batch counts each row once, by its latest run.
        (WorkState::Done, _) if facts.is_of_batch && facts.is_retried => Section::Superseded,
        (_, WorkReason::Reply) if !has_completed => Section::Superseded,
        (_, WorkReason::Cancelled) => Section::Cancelled,
        (_, WorkReason::Discarded) => Section::Omitted,
        (_, WorkReason::BranchDeleted) if !has_completed => Section::Omitted,
        _ => Section::Done,
    }
}

/// Whether the report keeps listing the work after its period, and a plain `prune` leaves it.
pub(crate) fn outlasts_period(facts: &Facts, decision: Decision) -> bool {
    let is_asking = matches!(facts.turn, TurnOutcome::Question | TurnOutcome::Blocked);
    let has_stuck_merge = facts.merge != MergeOutcome::NotRequested;
    let has_open_branch = facts.location.is_open()
        || matches!(
            facts.location,
            // What git cannot see now may well be open.
            Location::MergedBranch
                | Location::NotImported
                | Location::Unknown(Obscurity::GitFailed)
        );
    match (decision.state, decision.reason) {
        (_, WorkReason::Discarded | WorkReason::Retried) => false,
        (WorkState::Waiting | WorkState::Running, _) => {
            facts.unfinished.is_some_and(|it| !matches!(it.role, Role::FirstTurn | Role::Reply))
        }
        (WorkState::NeedsYou, _) => is_asking || has_stuck_merge || has_open_branch,
        _ => has_open_branch,
    }
}

/// How a task has ended, as far as a wait is concerned.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WaitOutcome {
    /// `None` if only a later version knows it.
    pub status: Option<Status>,
    /// The code of its process, or -N after signal N.
    pub process_code: Option<i32>,
}

impl WaitOutcome {
    /// The outcome of the last step in the merge queue. A turn or a repair that no merge follows has left its work unmerged, and
    /// so counts as a failure although it has completed.
    pub(crate) fn of_last_step(self, is_merge: bool) -> WaitOutcome {
        match self.status {
            Some(Status::Completed) if !is_merge => {
                WaitOutcome { status: Some(Status::Failed), process_code: None }
            }
            _ => self,
        }
    }

    /// Whether a wait has succeeded. This is the only rule for that, on the command line and in the server.
    pub fn is_success(self) -> bool {
        self.status == Some(Status::Completed)
    }

    /// The exit code of `leasehold wait`.
    pub fn exit_code(self) -> u8 {
        match (self.status, self.process_code) {
            _ if self.is_success() => 0,
            (Some(Status::Cancelled), _) => CANCELLED,
            (Some(Status::TimedOut | Status::Skipped), _) => NOT_FINISHED,
            // As in a shell.
            (_, Some(signal @ ..0)) => u8::try_from(128 - signal).unwrap_or(u8::MAX),
            // A failure never looks like a success.
            (_, Some(code @ 1..)) => u8::try_from(code).unwrap_or(1),
            (_, Some(0) | None) => 1,
        }
    }
}
