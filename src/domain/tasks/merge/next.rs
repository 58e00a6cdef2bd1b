//! The merge queue's next step. The runner only finds a verdict, and the worker only stores what this decides.

use super::{MergeRequest, Verdict};
use crate::domain::work::payment::{self, FailedMerge, Payment, Setback};

/// The step of the merge queue that has just ended.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Ended<'a> {
    /// A task or a repair has completed, with these reasons for attention.
    Work { attention: &'a [String] },
    /// A task or a repair has failed its own check, or left conflict markers.
    Check { has_markers: bool, is_fault_of_work: bool },
    /// A merge or a revert. `has_agent` is whether a session is free for a repair.
    Merge { verdict: &'a Verdict, has_agent: bool },
}

#[derive(Debug, PartialEq)]
pub(crate) enum Next {
    Merge(MergeRequest),
    Repair(MergeRequest),
    /// The work is merged only on request.
    HoldBack,
    /// The merged branch is as requested.
    Finish,
    /// The merge runs again, at once or when its branch is no longer checked out.
    Repeat {
        waits: bool,
    },
    /// Only the user can help.
    Stop(String),
}

pub(crate) fn next_step(request: &MergeRequest, ended: Ended<'_>) -> Next {
    let repairs = request.repairs;
    match ended {
        Ended::Work { attention } if request.accepts(attention) => Next::Merge(request.clone()),
        Ended::Work { .. } => Next::HoldBack,
        // Before the first repair, the task's own attempts deal with its check.
        Ended::Check { .. } if repairs == 0 => Next::Stop(request.obstacle.clone()),
        Ended::Check { has_markers, is_fault_of_work } => {
            let obstacle = if has_markers {
                request.obstacle.clone()
            } else {
                format!("fails together with {}", request.merged_branch())
            };
            let failure = FailedMerge { is_fault_of_work, has_idle_agent: true, repairs };
            repair_or_stop(request, obstacle, failure)
        }
        Ended::Merge { verdict, has_agent } => match verdict {
            Verdict::Done(_) => Next::Finish,
            Verdict::Moved(_) => Next::Repeat { waits: false },
            Verdict::CheckedOut(_) => Next::Repeat { waits: true },
            Verdict::Refused(why) => Next::Stop(why.clone()),
            Verdict::Conflict(why) | Verdict::CheckFailed(why) => {
                let is_fault_of_work = !request.is_rebuild;
                let failure = FailedMerge { is_fault_of_work, has_idle_agent: has_agent, repairs };
                repair_or_stop(request, why.clone(), failure)
            }
        },
    }
}

fn repair_or_stop(request: &MergeRequest, obstacle: String, failure: FailedMerge) -> Next {
    match payment::decide(Setback::Merge(failure)) {
        Payment::Repair => {
            Next::Repair(MergeRequest { repairs: request.repairs + 1, obstacle, ..request.clone() })
        }
        Payment::Attempt | Payment::Refused(_) => Next::Stop(request.still(&obstacle)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_step_leads_to_a_merge_a_repair_or_the_user() {
        let after =
            |repairs| MergeRequest { repairs, obstacle: "fails".into(), ..MergeRequest::default() };
        let [conflict, refused, moved] = [Verdict::Conflict, Verdict::Refused, Verdict::Moved]
            .map(|verdict| verdict("fails".into()));
        let merge = |verdict, has_agent| Ended::Merge { verdict, has_agent };
        let markers = |is_fault_of_work| Ended::Check { has_markers: true, is_fault_of_work };
        for (repairs, ended, expected) in [
            (1, Ended::Work { attention: &[] }, Next::Merge(after(1))),
            (0, Ended::Work { attention: &["it removed tests".into()] }, Next::HoldBack),
            (0, markers(true), Next::Stop("fails".into())),
            (1, markers(true), Next::Repair(after(2))),
            (1, markers(false), Next::Stop("still fails after 1 repair".into())),
            (0, merge(&conflict, true), Next::Repair(after(1))),
            (0, merge(&conflict, false), Next::Stop("fails".into())),
            (2, merge(&conflict, true), Next::Stop("still fails after 2 repairs".into())),
            (0, merge(&refused, true), Next::Stop("fails".into())),
            (2, merge(&moved, true), Next::Repeat { waits: false }),
        ] {
            assert_eq!(next_step(&after(repairs), ended), expected, "{ended:?}");
        }
    }
}
