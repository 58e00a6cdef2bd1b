//! The merge queue's next step. The runner only finds a verdict, and the worker only stores what this decides.

use super::{MergeRequest, Verdict};

const MAX_REPAIRS: u32 = 2;

/// The step of the merge queue that has just ended.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Ended<'a> {
    /// A task or a repair has completed, with these reasons for attention.
    Work { attention: &'a [String] },
    /// A task or a repair has failed its own check, or left conflict markers.
    Check { has_markers: bool },
    /// It has failed its own check, for a cause that no repair can mend.
    Blameless,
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
    let repair = |obstacle: String, is_possible: bool| match is_possible
        && request.repairs < MAX_REPAIRS
    {
        true => {
            Next::Repair(MergeRequest { repairs: request.repairs + 1, obstacle, ..request.clone() })
        }
        false => Next::Stop(request.still(&obstacle)),
    };
    // Before the first repair, the task's own retries deal with its check.
    let is_repair = request.repairs > 0;
    match ended {
        Ended::Work { attention } if request.accepts(attention) => Next::Merge(request.clone()),
        Ended::Work { .. } => Next::HoldBack,
        Ended::Check { has_markers: true } => repair(request.obstacle.clone(), is_repair),
        Ended::Check { .. } => {
            repair(format!("fails together with {}", request.merged_branch()), is_repair)
        }
        Ended::Blameless => repair(request.obstacle.clone(), false),
        Ended::Merge { verdict, has_agent } => match verdict {
            Verdict::Done(_) => Next::Finish,
            Verdict::Moved(_) => Next::Repeat { waits: false },
            Verdict::CheckedOut(_) => Next::Repeat { waits: true },
            Verdict::Refused(why) => Next::Stop(why.clone()),
            Verdict::Conflict(why) | Verdict::CheckFailed(why) => repair(why.clone(), has_agent),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_fault_of_the_work_is_repaired_and_at_most_twice() {
        let after =
            |repairs| MergeRequest { repairs, obstacle: "fails".into(), ..MergeRequest::default() };
        let [conflict, refused, moved] = [Verdict::Conflict, Verdict::Refused, Verdict::Moved]
            .map(|verdict| verdict("fails".into()));
        let merge = |verdict, has_agent| Ended::Merge { verdict, has_agent };
        for (repairs, ended, expected) in [
            (1, Ended::Work { attention: &[] }, Next::Merge(after(1))),
            (0, Ended::Work { attention: &["it removed tests".into()] }, Next::HoldBack),
            (0, Ended::Check { has_markers: true }, Next::Stop("fails".into())),
            (1, Ended::Check { has_markers: true }, Next::Repair(after(2))),
            (1, Ended::Blameless, Next::Stop("still fails after 1 repair".into())),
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
