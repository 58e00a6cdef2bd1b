use super::Uptake::*;
use super::*;

#[test]
fn what_the_user_has_done_follows_from_the_evidence() {
    let own = Evidence { has_base_moved: true, ..Evidence::default() };
    let offered = Evidence { offer: Offer::ThisVersion, ..own };
    let former = Evidence { offer: Offer::Formerly, ..own };
    let traced = |trace, rest| Evidence { trace: Some(trace), ..rest };
    let gone = |rest| Evidence { has_no_content: true, ..rest };
    let whole = |rest| Evidence { has_all_content: true, ..rest };
    let empty = |rest| Evidence { is_empty: true, ..rest };
    let part = |rest| Evidence { has_some_lines: true, ..rest };
    let rebased = |rest| Evidence { was_rebased: true, ..rest };
    let discarded = Evidence { was_discarded: true, ..traced(Trace::Commits, own) };
    for (story, evidence, expected) in [
        ("unrelated commits", own, Untouched),
        ("its branch is merged", traced(Trace::Commits, own), Taken),
        ("its branch is squashed", traced(Trace::SameChange, own), Taken),
        ("its branch is merged and reverted", gone(traced(Trace::Commits, own)), Untouched),
        ("the merged branch is squashed", traced(Trace::MergedBranch, former), Taken),
        ("squashed with a small fix", traced(Trace::CorrectedChange, offered), Taken),
        ("picked and then edited", traced(Trace::Trailer, offered), Taken),
        ("picked and then reverted", gone(traced(Trace::Trailer, offered)), Reverted),
        ("taken and then reverted", gone(traced(Trace::Commits, former)), Reverted),
        ("the base has the same lines anyway", whole(offered), Taken),
        ("rebased with a conflict", rebased(offered), Taken),
        ("dropped in a rebase", gone(rebased(offered)), RebasedAway),
        (
            "dropped in a rebase back to its start",
            Evidence { has_base_moved: false, ..rebased(offered) },
            RebasedAway,
        ),
        ("one of its files is copied", part(offered), PartlyTaken),
        ("one file is copied, and the branch rebuilt", part(former), PartlyTaken),
        (
            "reverted, and merged again",
            Evidence { is_trace_outdated: true, ..traced(Trace::Commits, offered) },
            Untouched,
        ),
        ("the merged branch is taken after a discard", discarded, Untouched),
        ("applied by hand after a discard", whole(discarded), Taken),
        (
            "the version before a reply is taken",
            Evidence { offer: Offer::OtherVersion, ..whole(traced(Trace::SameChange, own)) },
            Untouched,
        ),
        ("an empty change beside any commit", empty(traced(Trace::SameChange, own)), Untouched),
        ("an empty change is merged", empty(traced(Trace::Commits, own)), Taken),
    ] {
        assert_eq!(classify(&evidence), expected, "{story}");
    }
}
