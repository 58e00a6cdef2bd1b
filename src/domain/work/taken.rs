//! Why does a result count as taken?
//!
//! Users take a result by a merge, a squash, a rebase or a cherry-pick, and may edit or revert it afterwards. So its commits say
//! little. `worktree/merge/evidence.rs` asks git for the [`Evidence`], and [`classify`] decides. If git fails, there is no
//! evidence and no answer. A base branch that is gone is judged by the last commit that it had.
//!
//! In the drawings, `W` is the result's commit, and `W'` another commit with the same change.

/// How the history of the base branch shows that it once got a result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Trace {
    /// It has the result's own commits.
    Commits,
    /// One of its commits has our trailer for this version. A rebase keeps that, and git's message of a squash quotes it.
    Trailer,
    /// It has all of a merged branch that held the result. Later results may have changed the same lines.
    MergedBranch,
    /// One of its commits has all of the result's lines.
    SameChange,
    /// One of its commits has the result with small corrections: one line, or at most a tenth of its lines.
    CorrectedChange,
}

/// Whether the merged branch has offered a result to the user.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Offer {
    #[default]
    Never,
    /// It held this version once, and no longer does.
    Formerly,
    ThisVersion,
    /// It holds another version, such as the one before a reply.
    OtherVersion,
}

impl Offer {
    /// Whether the merged branch holds some version now.
    pub fn is_current(self) -> bool {
        matches!(self, Offer::ThisVersion | Offer::OtherVersion)
    }
}

/// What git shows about one version of a result and its base branch.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Evidence {
    pub offer: Offer,
    /// Whether the base branch has moved since the work started.
    pub has_base_moved: bool,
    /// Whether the result changes no file.
    pub is_empty: bool,
    pub trace: Option<Trace>,
    /// Whether the trace is from before the result was last merged.
    pub is_trace_outdated: bool,
    /// Whether the base branch had the merged branch's commit of the result, until a rebase replaced or dropped that.
    pub was_rebased: bool,
    /// Whether a discard has reverted the result. The base may then have its commits without their content.
    pub was_discarded: bool,
    /// Whether applying the result to the base would change nothing.
    pub has_all_content: bool,
    /// Whether nothing of the result is left in the base, despite a trace or a rebase. An edited result has neither all nor none.
    pub has_no_content: bool,
    /// Whether the base has got lines that only this result had.
    pub has_some_lines: bool,
}

/// What the user has done with a result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Uptake {
    /// Nothing, as far as git shows.
    Untouched,
    Taken,
    /// Some of it was applied by hand. Nobody can tell whether the rest was rejected or postponed.
    PartlyTaken,
    /// It was taken from the merged branch, and reverted.
    Reverted,
    /// It was taken from the merged branch, and dropped in a rebase.
    RebasedAway,
}

pub(crate) fn classify(evidence: &Evidence) -> Uptake {
    // Whatever the user has taken from the merged branch is not this version.
    if evidence.offer == Offer::OtherVersion {
        return Uptake::Untouched;
    }
    if is_taken(evidence) {
        return Uptake::Taken;
    }
    // Work that was never offered stays open. Merging it later is the user's choice.
    if evidence.offer == Offer::Never {
        return Uptake::Untouched;
    }
    if evidence.has_some_lines {
        Uptake::PartlyTaken
    } else if has_current_trace(evidence) {
        Uptake::Reverted
    } else if evidence.was_rebased {
        Uptake::RebasedAway
    } else {
        Uptake::Untouched
    }
}

fn is_taken(evidence: &Evidence) -> bool {
    if !evidence.has_base_moved {
        return false;
    }
    let is_offered = evidence.offer == Offer::ThisVersion;

    // Every branch has the content of an empty change, so only its commit or its trailer counts. While it is on offer, the
    // merged branch has a commit of it that the base lacks.
    if evidence.is_empty {
        let is_named = matches!(evidence.trace, Some(Trace::Commits | Trace::Trailer));
        return is_named && !is_offered && !evidence.was_discarded;
    }

    // The user may edit a result in later commits. It stays taken while any of it is left.
    //
    //     main     A───W'───edit            taken
    //     main     A───W'───revert of W'    not taken
    //     merged   A───W
    if is_offered {
        let has_arrived = has_current_trace(evidence) || evidence.was_rebased;
        return evidence.has_all_content || (has_arrived && !evidence.has_no_content);
    }

    // After a discard the history misleads, so only the content counts.
    //
    //     main     A───────────────────M    has the commit W, but not its lines
    //               \                 /
    //     merged     W───revert of W─┘
    if evidence.was_discarded {
        return evidence.has_all_content;
    }

    // It is not on offer, so no later merge can have outdated its trace.
    evidence.trace.is_some() && !evidence.has_no_content
}

/// A result that was reverted and then merged again has left a trace the first time. That one says nothing about the second.
///
/// ```text
/// main     A───W'───revert of W'
///                        \
/// merged                  W''      on offer again, and not taken
/// ```
fn has_current_trace(evidence: &Evidence) -> bool {
    evidence.trace.is_some() && !evidence.is_trace_outdated
}

#[cfg(test)]
mod tests;
