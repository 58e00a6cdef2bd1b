//! Where a piece of work stands, and why it needs its user.
//!
//! [`decide`] answers one question: whose move is it? Every screen shows that answer, and no other code decides it.

use std::fmt;

use schemars::JsonSchema;
use serde::Serialize;

use super::facts::{Facts, Location, MergeOutcome, Obscurity, Role, TurnOutcome, Unfinished};

/// Whose move it is on a piece of work: a task with its replies, repairs and merges. It displays as words for people.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum WorkState {
    /// You can take it, from the merged branch or from its own.
    Ready,
    /// Your branch has it.
    Taken,
    /// It has completed, and has left nothing to take.
    #[default]
    Done,
    /// It goes no further by itself.
    NeedsYou,
    /// Its command, its agent, its check, a merge or a repair is running.
    Running,
    /// Nothing is running for it yet.
    Waiting,
    /// You did not want it.
    Dropped,
    /// git cannot tell here.
    Unknown,
}

/// Why a piece of work has its [`WorkState`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum WorkReason {
    /// Waiting or running: its first task.
    FirstTurn,
    /// Waiting or running: a reply.
    Reply,
    /// Waiting or running: its merge.
    Merge,
    /// Waiting or running: the repair of its merge.
    Repair,
    /// Waiting or running: the revert that discards it.
    Revert,
    /// Needs you: its agent has a question.
    Question,
    /// Needs you: its agent cannot do the work.
    Blocked,
    /// Needs you: its check fails, and also fails without the work.
    RedBase,
    /// Needs you: its check has failed.
    CheckFailed,
    /// Needs you: it has failed or timed out.
    Failed,
    /// Needs you: it was not started in time.
    Expired,
    /// Needs you: a task that it depends on did not complete.
    DependencyFailed,
    /// Needs you: it has completed, but there is a reason to doubt it.
    Doubt,
    /// Needs you: it conflicts with its base branch or the merged branch.
    Conflict,
    /// Needs you: its merge has failed, and gets no further repair.
    MergeFailed,
    /// Needs you: your branch has a part of it.
    PartlyTaken,
    /// Needs you: your branch had it, and has it no longer.
    Reverted,
    /// Needs you: it was left out when the merged branch was rebuilt.
    SetAside,
    /// Needs you: its branch or the merged branch has changed since its merge.
    ChangedSinceMerge,
    /// Needs you: you have discarded it, but it could not be taken out of the merged branch.
    RevertFailed,
    /// Ready: it is in the merged branch.
    InMergedBranch,
    /// Ready: it is on its own branch.
    OnOwnBranch,
    /// Ready: its branch must first be imported from a worker's clone.
    NotImported,
    /// Ready: its base branch is gone, so it must be merged into another one.
    BaseGone,
    /// Taken: the base branch has it.
    InBaseBranch,
    /// Taken: the base branch had it, and was then deleted or renamed.
    InGoneBase,
    /// Done: it has no changes to take.
    #[default]
    Completed,
    /// Dropped: it was discarded.
    Discarded,
    /// Dropped: it was cancelled.
    Cancelled,
    /// Dropped: a retry has taken its place.
    Retried,
    /// Dropped: its branch was deleted.
    BranchDeleted,
    /// Unknown: its repository is on another host.
    OtherHost,
    /// Unknown: its repository is gone.
    RepositoryGone,
    /// Unknown: git has failed.
    GitFailed,
    /// Unknown: only a later version knows its status.
    UnknownStatus,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub(crate) struct Decision {
    pub state: WorkState,
    pub reason: WorkReason,
}

/// The first rule that applies decides.
pub(crate) fn decide(facts: &Facts) -> Decision {
    let (state, reason) = if let Some(unfinished) = facts.unfinished {
        in_progress(unfinished)
    } else if facts.is_discarded && facts.location == Location::BaseBranch {
        (WorkState::Taken, WorkReason::InBaseBranch)
    } else if facts.is_discarded {
        (WorkState::Dropped, WorkReason::Discarded)
    } else if is_replaced(facts) {
        (WorkState::Dropped, WorkReason::Retried)
    } else if let Some(problem) = problem(facts) {
        (WorkState::NeedsYou, problem)
    } else {
        at_rest(facts)
    };
    Decision { state, reason }
}

fn in_progress(unfinished: Unfinished) -> (WorkState, WorkReason) {
    let state = if unfinished.is_running { WorkState::Running } else { WorkState::Waiting };
    let reason = match unfinished.role {
        Role::FirstTurn => WorkReason::FirstTurn,
        Role::Reply => WorkReason::Reply,
        Role::Merge => WorkReason::Merge,
        Role::Repair => WorkReason::Repair,
        Role::Revert => WorkReason::Revert,
    };
    (state, reason)
}

/// A retry replaces work that went wrong. It does not replace a good result, or one that the user has merged or taken.
fn is_replaced(facts: &Facts) -> bool {
    let is_still_wanted = match facts.turn {
        TurnOutcome::Completed => true,
        TurnOutcome::Doubted | TurnOutcome::ChangedNothing => facts.location != Location::NoBranch,
        _ => facts.is_in_merged_branch || facts.location.is_taken(),
    };
    facts.is_retried && !is_still_wanted
}

/// The reason why the work needs its user, if it does.
fn problem(facts: &Facts) -> Option<WorkReason> {
    // Nothing moves until an agent has its answer, so that comes first.
    if matches!(facts.turn, TurnOutcome::Question | TurnOutcome::Blocked) {
        return turn_problem(facts).or(merge_problem(facts));
    }
    // A merge follows the turn, so its problem is the more recent one.
    merge_problem(facts).or(turn_problem(facts))
}

/// What is wrong with the latest turn, unless the user has dealt with that since.
pub(crate) fn turn_problem(facts: &Facts) -> Option<WorkReason> {
    let problem = match facts.turn {
        TurnOutcome::Completed | TurnOutcome::Cancelled | TurnOutcome::Unknown => return None,
        // It leaves an earlier result as it was. Without one, the agent has done nothing at all.
        TurnOutcome::ChangedNothing if facts.location != Location::NoBranch => return None,
        TurnOutcome::ChangedNothing | TurnOutcome::Doubted => WorkReason::Doubt,
        // A question needs its answer, whatever the check says.
        TurnOutcome::Question => WorkReason::Question,
        TurnOutcome::Blocked | TurnOutcome::CheckFailed if facts.has_red_base => {
            WorkReason::RedBase
        }
        TurnOutcome::Blocked => WorkReason::Blocked,
        TurnOutcome::CheckFailed => WorkReason::CheckFailed,
        TurnOutcome::Failed => WorkReason::Failed,
        TurnOutcome::Expired => WorkReason::Expired,
        TurnOutcome::DependencyFailed => WorkReason::DependencyFailed,
    };
    (!is_turn_settled(facts)).then_some(problem)
}

/// Whether the user has accepted or rejected the work since its turn went wrong.
///
/// ```text
/// turn fails ── you merge it, and the check passes                  settled
/// turn fails ── you take its branch with git, or delete it          settled
/// turn asks ─── you merge it                                        the question is still open
/// turn asks ─── you merge it ── you take the merged branch          settled
/// turn 1 is taken ── turn 2 fails before it changes a file          turn 2 is still not done
/// ```
fn is_turn_settled(facts: &Facts) -> bool {
    let has_passed_merge = facts.merge == MergeOutcome::Passed;
    let is_taken = facts.location.is_taken();
    let is_deleted = facts.location == Location::Deleted;
    match facts.turn {
        TurnOutcome::Question => has_passed_merge && (is_taken || is_deleted),
        // A check that passes shows that a red base no longer blocks the agent.
        TurnOutcome::Blocked => has_passed_merge && (is_taken || is_deleted || facts.has_red_base),
        TurnOutcome::Doubted => has_passed_merge || is_taken || is_deleted,
        _ => has_passed_merge || (is_taken && facts.has_turn_changes) || is_deleted,
    }
}

/// What keeps the changes out of the merged branch, or in it against the user's will. The first arm that applies decides.
pub(crate) fn merge_problem(facts: &Facts) -> Option<WorkReason> {
    let may_be_unmerged =
        facts.location.is_open() || matches!(facts.location, Location::Unknown(_));
    let has_nothing_to_merge = facts.is_empty && !facts.is_in_merged_branch && !facts.has_conflict;
    match (facts.location, facts.merge) {
        // The user has discarded it, but it is still there.
        (Location::MergedBranch, MergeOutcome::RevertFailed) => Some(WorkReason::RevertFailed),
        // Whatever has happened before, it is merged, taken or gone now.
        _ if !may_be_unmerged => None,
        // Only the user knows whether the rest is wanted.
        (
            Location::PartlyTaken,
            MergeOutcome::NotRequested | MergeOutcome::HeldBack | MergeOutcome::Passed,
        ) => Some(WorkReason::PartlyTaken),

        // The merge queue has given up.
        (_, MergeOutcome::RevertFailed) => Some(WorkReason::RevertFailed),
        (_, MergeOutcome::RepairAsks) => Some(WorkReason::Question),
        (_, MergeOutcome::Stopped) => Some(WorkReason::MergeFailed),

        // Its merge has passed, yet the merged branch lacks it.
        (_, MergeOutcome::Passed) if has_nothing_to_merge => None,
        (Location::Reverted, MergeOutcome::Passed) => Some(WorkReason::Reverted),
        (Location::SetAside, _) => Some(WorkReason::SetAside),
        (Location::OwnBranch, MergeOutcome::Passed) if !facts.has_conflict => {
            Some(WorkReason::ChangedSinceMerge)
        }

        _ if facts.has_conflict => Some(WorkReason::Conflict),
        // Its automatic merge was not started, because of a warning.
        (_, MergeOutcome::HeldBack) => Some(WorkReason::Doubt),
        _ => None,
    }
}

/// The state of work that has ended without an open problem.
fn at_rest(facts: &Facts) -> (WorkState, WorkReason) {
    let is_offered = facts.location == Location::MergedBranch;
    match (facts.location, facts.turn) {
        (_, TurnOutcome::Unknown) => (WorkState::Unknown, WorkReason::UnknownStatus),
        (Location::BaseBranch, _) => (WorkState::Taken, WorkReason::InBaseBranch),
        (Location::GoneBase, _) => (WorkState::Taken, WorkReason::InGoneBase),
        (_, TurnOutcome::Cancelled) if !is_offered && facts.merge != MergeOutcome::Passed => {
            (WorkState::Dropped, WorkReason::Cancelled)
        }
        (Location::NoBranch, _) => (WorkState::Done, WorkReason::Completed),
        (Location::Deleted, _) => (WorkState::Dropped, WorkReason::BranchDeleted),
        (Location::NotImported, _) => (WorkState::Ready, WorkReason::NotImported),
        (Location::Unknown(Obscurity::OtherHost), _) => (WorkState::Unknown, WorkReason::OtherHost),
        (Location::Unknown(Obscurity::RepositoryGone), _) => {
            (WorkState::Unknown, WorkReason::RepositoryGone)
        }
        (Location::Unknown(Obscurity::GitFailed), _) => (WorkState::Unknown, WorkReason::GitFailed),
        _ if facts.is_empty && !facts.is_in_merged_branch => {
            (WorkState::Done, WorkReason::Completed)
        }
        _ if facts.is_base_gone => (WorkState::Ready, WorkReason::BaseGone),
        (Location::MergedBranch, _) => (WorkState::Ready, WorkReason::InMergedBranch),
        (
            Location::OwnBranch | Location::PartlyTaken | Location::Reverted | Location::SetAside,
            _,
        ) => (WorkState::Ready, WorkReason::OnOwnBranch),
    }
}

impl WorkState {
    /// The words for people, such as `needs you`.
    pub fn as_str(self) -> &'static str {
        match self {
            WorkState::Ready => "ready",
            WorkState::Taken => "taken",
            WorkState::Done => "done",
            WorkState::NeedsYou => "needs you",
            WorkState::Running => "running",
            WorkState::Waiting => "waiting",
            WorkState::Dropped => "dropped",
            WorkState::Unknown => "unknown",
        }
    }

    /// The same after the name of the work, such as `is ready`.
    pub(crate) fn as_predicate(self) -> String {
        match self {
            WorkState::NeedsYou => self.as_str().into(),
            WorkState::Unknown => "is in an unknown state".into(),
            _ => format!("is {self}"),
        }
    }

    /// Such as `3 ready` or `2 need you`.
    pub(crate) fn counted(self, count: usize) -> String {
        match self {
            WorkState::NeedsYou if count != 1 => format!("{count} need you"),
            _ => format!("{count} {self}"),
        }
    }
}

impl fmt::Display for WorkState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

#[cfg(test)]
mod tests;
