//! What is known about a piece of work. The store and git provide it, and [`decide`](super::state::decide) reads it.

/// Everything that decides the state of a piece of work.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Facts {
    /// The task of this work that has not ended, if there is one.
    pub unfinished: Option<Unfinished>,
    /// How the latest turn that the user has asked for has ended. Repairs count as a part of the merge.
    pub turn: TurnOutcome,
    /// Whether that turn has changed a file.
    pub has_turn_changes: bool,
    /// Whether its check has failed, and also fails without the work.
    pub has_red_base: bool,
    /// Whether another piece of work is its retry.
    pub is_retried: bool,
    /// Whether it is a run of a row of a batch.
    pub is_of_batch: bool,
    pub is_discarded: bool,
    /// What the merge queue has done since that turn.
    pub merge: MergeOutcome,
    pub location: Location,
    /// Whether its branch conflicts with the base branch or the merged branch.
    pub has_conflict: bool,
    /// Whether its branch has no change against its base.
    pub is_empty: bool,
    /// Whether the merged branch holds this version or an earlier one.
    pub is_in_merged_branch: bool,
    /// Whether its base branch was deleted or renamed.
    pub is_base_gone: bool,
}

/// A task that is waiting or running.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Unfinished {
    pub role: Role,
    pub is_running: bool,
}

/// What a task does for its piece of work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    FirstTurn,
    Reply,
    Merge,
    Repair,
    Revert,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum TurnOutcome {
    #[default]
    Completed,
    /// A reply has completed without changing a file, and nothing else is wrong with it.
    ChangedNothing,
    /// It has completed, but there is a reason to doubt it, such as a removed test.
    Doubted,
    Question,
    Blocked,
    CheckFailed,
    /// It has failed in another way, or timed out.
    Failed,
    /// It was not started before its `--expires`.
    Expired,
    DependencyFailed,
    Cancelled,
    /// Only a later version knows its status.
    Unknown,
}

impl TurnOutcome {
    /// Whether it has completed, and there is no reason to doubt its result.
    pub fn is_good(self) -> bool {
        matches!(self, TurnOutcome::Completed | TurnOutcome::ChangedNothing)
    }
}

/// How the last merge, repair or revert has ended.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum MergeOutcome {
    #[default]
    NotRequested,
    /// The turn was to be merged, but there are doubts about it.
    HeldBack,
    Passed,
    Cancelled,
    /// The merge has failed, or a repair has ended without a merge.
    Stopped,
    /// The agent of a repair has a question, or is blocked.
    RepairAsks,
    Reverted,
    RevertFailed,
}

/// Where the changes are.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Location {
    /// The work has no worktree, or has changed nothing.
    #[default]
    NoBranch,
    /// Only on its own branch.
    OwnBranch,
    /// On its own branch, and some of it in the base branch.
    PartlyTaken,
    /// On its own branch. The user has taken it from the merged branch, and taken it out again.
    Reverted,
    /// On its own branch. It was left out when the merged branch was rebuilt.
    SetAside,
    MergedBranch,
    BaseBranch,
    /// The base branch had them when it was deleted or renamed. A squash of that branch may have changed them since.
    GoneBase,
    /// Its branch is gone, and no other has the changes.
    Deleted,
    /// In the store, until its submitter imports the branch from a worker's clone.
    NotImported,
    Unknown(Obscurity),
}

/// Why git cannot tell where the changes are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Obscurity {
    OtherHost,
    RepositoryGone,
    GitFailed,
}

impl Location {
    /// Whether the user has taken the changes.
    pub fn is_taken(self) -> bool {
        matches!(self, Location::BaseBranch | Location::GoneBase)
    }

    /// Whether the changes are on a branch here, and neither merged nor taken.
    pub fn is_open(self) -> bool {
        matches!(
            self,
            Location::OwnBranch | Location::PartlyTaken | Location::Reverted | Location::SetAside
        )
    }
}
