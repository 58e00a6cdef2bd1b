use super::WorkReason as Why;
use super::WorkState::*;
use super::*;

fn work(turn: TurnOutcome, merge: MergeOutcome, location: Location) -> Facts {
    Facts {
        turn,
        merge,
        location,
        has_turn_changes: location != Location::NoBranch,
        is_in_merged_branch: location == Location::MergedBranch,
        ..Facts::default()
    }
}

#[track_caller]
fn assert_decisions(cases: &[(Facts, WorkState, WorkReason)]) {
    for &(facts, state, reason) in cases {
        assert_eq!(decide(&facts), Decision { state, reason }, "{facts:?}");
    }
}

#[test]
fn a_good_turn_stands_where_its_changes_are() {
    use Location::*;
    use MergeOutcome::{NotRequested, Passed, RepairAsks, RevertFailed, Stopped};
    let good = |merge, location| work(TurnOutcome::Completed, merge, location);
    let open = good(NotRequested, OwnBranch);
    assert_decisions(&[
        (good(NotRequested, NoBranch), Done, Why::Completed),
        (open, Ready, Why::OnOwnBranch),
        (Facts { is_retried: true, ..open }, Ready, Why::OnOwnBranch),
        (Facts { is_empty: true, ..open }, Done, Why::Completed),
        (Facts { is_base_gone: true, ..open }, Ready, Why::BaseGone),
        (Facts { has_conflict: true, ..open }, NeedsYou, Why::Conflict),
        (good(NotRequested, NotImported), Ready, Why::NotImported),
        (good(NotRequested, Deleted), Dropped, Why::BranchDeleted),
        (good(MergeOutcome::Cancelled, OwnBranch), Ready, Why::OnOwnBranch),
        (good(Passed, MergedBranch), Ready, Why::InMergedBranch),
        (good(Passed, BaseBranch), Taken, Why::InBaseBranch),
        (good(Passed, OwnBranch), NeedsYou, Why::ChangedSinceMerge),
        (good(Passed, PartlyTaken), NeedsYou, Why::PartlyTaken),
        (good(Passed, Reverted), NeedsYou, Why::Reverted),
        (good(Passed, SetAside), NeedsYou, Why::SetAside),
        (good(Stopped, OwnBranch), NeedsYou, Why::MergeFailed),
        (good(Stopped, BaseBranch), Taken, Why::InBaseBranch),
        (good(RepairAsks, OwnBranch), NeedsYou, Why::Question),
        (good(RepairAsks, BaseBranch), Taken, Why::InBaseBranch),
        (good(RevertFailed, MergedBranch), NeedsYou, Why::RevertFailed),
        (good(Passed, Unknown(Obscurity::GitFailed)), WorkState::Unknown, Why::GitFailed),
        (good(Stopped, Unknown(Obscurity::OtherHost)), NeedsYou, Why::MergeFailed),
    ]);
}

#[test]
fn a_turn_that_went_wrong_needs_its_user_until_it_is_settled() {
    use Location::*;
    use MergeOutcome::{HeldBack, NotRequested, Passed, Stopped};
    use TurnOutcome::*;
    let red = |facts| Facts { has_red_base: true, ..facts };
    let idle = |facts| Facts { has_turn_changes: false, ..facts };
    assert_decisions(&[
        (work(Failed, NotRequested, NoBranch), NeedsYou, Why::Failed),
        (work(CheckFailed, NotRequested, OwnBranch), NeedsYou, Why::CheckFailed),
        (work(CheckFailed, Stopped, OwnBranch), NeedsYou, Why::MergeFailed),
        (work(CheckFailed, Passed, MergedBranch), Ready, Why::InMergedBranch),
        (work(CheckFailed, NotRequested, BaseBranch), Taken, Why::InBaseBranch),
        (work(CheckFailed, NotRequested, Deleted), Dropped, Why::BranchDeleted),
        (idle(work(Failed, NotRequested, MergedBranch)), NeedsYou, Why::Failed),
        (idle(work(Failed, NotRequested, BaseBranch)), NeedsYou, Why::Failed),
        (work(Doubted, HeldBack, OwnBranch), NeedsYou, Why::Doubt),
        (work(Doubted, Passed, MergedBranch), Ready, Why::InMergedBranch),
        (work(Question, Passed, MergedBranch), NeedsYou, Why::Question),
        (work(Question, Passed, BaseBranch), Taken, Why::InBaseBranch),
        (work(Question, NotRequested, BaseBranch), NeedsYou, Why::Question),
        (idle(work(Blocked, NotRequested, MergedBranch)), NeedsYou, Why::Blocked),
        (red(work(Blocked, NotRequested, OwnBranch)), NeedsYou, Why::RedBase),
        (red(work(Blocked, Passed, MergedBranch)), Ready, Why::InMergedBranch),
        (work(ChangedNothing, NotRequested, OwnBranch), Ready, Why::OnOwnBranch),
        (work(ChangedNothing, NotRequested, NoBranch), NeedsYou, Why::Doubt),
        (work(Cancelled, NotRequested, OwnBranch), Dropped, Why::Cancelled),
        (work(Cancelled, Passed, MergedBranch), Ready, Why::InMergedBranch),
    ]);
}

#[test]
fn dropped_and_unfinished_work_never_needs_its_user() {
    for turn in [TurnOutcome::Question, TurnOutcome::CheckFailed, TurnOutcome::Failed] {
        let stuck = work(turn, MergeOutcome::Stopped, Location::OwnBranch);
        let with =
            |role, is_running| Facts { unfinished: Some(Unfinished { role, is_running }), ..stuck };
        assert_decisions(&[
            (Facts { is_discarded: true, ..stuck }, Dropped, Why::Discarded),
            (Facts { is_retried: true, ..stuck }, Dropped, Why::Retried),
            (with(Role::Reply, false), Waiting, Why::Reply),
            (with(Role::Merge, true), Running, Why::Merge),
        ]);
    }
}
