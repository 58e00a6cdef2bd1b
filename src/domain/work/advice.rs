//! What to type next. A command is advised only if it would not be refused.

use super::facts::{Facts, Location, Obscurity, TurnOutcome};
use super::state::WorkReason;
use crate::domain::text::quote::shell_word;

/// What decides which commands work, besides the [`Facts`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Means {
    /// Whether a coding agent does the work, and can get a reply.
    pub has_agent: bool,
    /// Whether the latest turn has found that the agent's session is gone.
    pub has_lost_session: bool,
    /// Whether the latest turn has started, and so has a log.
    pub has_started: bool,
    /// Whether its merge has had repairs.
    pub was_repaired: bool,
    /// Whether the latest turn belongs to a schedule of lionagi, which creates the next task itself.
    pub is_scheduled: bool,
    /// The id of its last merge, repair or revert, if that has started and so has a log.
    pub last_merge: Option<String>,
    pub branches: Option<Branches>,
}

/// The branches of work that has committed changes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Branches {
    pub own: String,
    pub merged: String,
    pub destination: Destination,
    /// Whether it ran in a worker's clone, which has no merge queue.
    pub is_of_clone: bool,
    /// Whether the base lacks the commit that the work has started from.
    pub has_lost_start: bool,
    /// Whether the user has committed on its own branch.
    pub is_extended: bool,
    pub hindrance: Option<Hindrance>,
    /// Where its own branch is checked out, as it is while the user tries it.
    pub checkout: Option<Checkout>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Checkout {
    /// The one in which the reader runs git.
    Readers,
    Other(String),
}

impl Branches {
    /// The git command that leaves its own branch, if that is checked out. Only then can a discard delete it.
    fn leave(&self) -> Option<String> {
        let Destination { branch, needs_switch, .. } = &self.destination;
        Some(match self.checkout.as_ref()? {
            Checkout::Readers if *needs_switch => {
                format!("{} switch {}", self.destination.git(), shell_word(branch))
            }
            // Another checkout has the base, and git refuses to share it.
            Checkout::Readers => "git switch --detach".into(),
            Checkout::Other(path) => format!("git -C {} switch --detach", shell_word(path)),
        })
    }
}

/// Why a merged branch must not be taken now.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Hindrance {
    /// It has not passed its checks together with today's base.
    CheckDue,
    /// It holds the work with this name, whose discard is waiting or running.
    Reverting(String),
    /// It holds the work with this name, whose discard has failed.
    RevertFailed(String),
}

/// The branch that a result is meant for, as the reader of the advice finds it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Destination {
    pub branch: String,
    /// Whether `branch` stands in for a base that is no local branch.
    pub is_substitute: bool,
    /// The checkout to run git in, if that is not the reader's.
    pub directory: Option<String>,
    /// Whether that checkout has another branch checked out.
    pub needs_switch: bool,
    /// Where to pull from, if the reader's laptop gets no branches of this repository.
    pub remote: Option<String>,
}

impl Destination {
    /// The git command that takes a branch. On another branch, a plain `git merge` would bring all of the base along:
    ///
    /// ```text
    /// main                        A          `git merge` here brings F too
    ///                              \
    /// feature                       F
    ///                                \
    /// leasehold-merged/feature        W
    /// ```
    pub fn take(&self, branch: &str) -> String {
        let git = self.git();
        let merge = match &self.remote {
            Some(url) => {
                format!("{git} pull --no-rebase {} {}", shell_word(url), shell_word(branch))
            }
            None => format!("{git} merge {}", shell_word(branch)),
        };
        if self.needs_switch {
            format!("{git} switch {} && {merge}", shell_word(&self.branch))
        } else {
            merge
        }
    }

    fn git(&self) -> String {
        match &self.directory {
            Some(directory) => format!("git -C {}", shell_word(directory)),
            None => "git".into(),
        }
    }

    /// The command that queues the merges of these tasks.
    pub fn merge(&self, tasks: &str) -> String {
        if self.is_substitute {
            format!("leasehold merge {tasks} --into {}", shell_word(&self.branch))
        } else {
            format!("leasehold merge {tasks}")
        }
    }
}

/// A command to type.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Step {
    Why,
    Wait,
    Show,
    Log,
    /// With the id of the merge or the repair.
    MergeLog(String),
    Diff,
    Reply,
    ReplyInNewSession,
    /// A reply that asks the agent to merge this base branch.
    ReplyToMerge(String),
    Retry,
    RetryOnNewBase,
    Merge(Destination, MergeCost),
    /// With the branch to take.
    Take(Destination, String),
    /// With the base whose merged branch must be checked.
    Verify(String),
    /// With the name of other work, which is being taken out of the merged branch.
    AwaitRevert(String),
    /// The same if that has failed.
    ExplainRevert(String),
    Import,
    /// With the command that must leave its branch first.
    Discard(Option<String>),
    /// A discard that also takes an earlier version out of the merged branch.
    Revert(Option<String>),
}

/// What to know before a merge.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MergeCost {
    Usual,
    /// The same for the work of an agent, which is paid to repair a conflict or a failed check.
    MayRepair,
    /// It only runs the check again.
    Recheck,
    /// It withdraws a discard that has failed.
    Keep,
    /// Earlier repairs have failed, and it may pay for more.
    MoreRepairs,
    /// It fails, unless the user has resolved the conflict. No agent can.
    OwnResolution,
}

/// The commands to choose from, the recommended one first.
pub(crate) fn next_steps(reason: WorkReason, facts: &Facts, means: &Means) -> Vec<Step> {
    let merge = |cost| merge_step(facts, means, cost);
    let reply = means.has_agent.then_some(Step::Reply);
    let log = means.has_started.then_some(Step::Log);
    let diff = means.branches.as_ref().map(|_| Step::Diff);
    let merge_log = means.last_merge.clone().map(Step::MergeLog);
    let retry = (!means.is_scheduled).then_some(Step::Retry);
    let leave = means.branches.as_ref().and_then(Branches::leave);
    let discard = if facts.is_in_merged_branch {
        Some(Step::Revert(leave.clone()))
    } else {
        Some(Step::Discard(leave.clone()))
    };
    let steps = match reason {
        WorkReason::Failed | WorkReason::MergeFailed
            if means.has_agent && means.has_lost_session =>
        {
            vec![Some(Step::ReplyInNewSession), discard]
        }
        WorkReason::FirstTurn | WorkReason::Reply => vec![Some(Step::Wait), Some(Step::Why)],
        WorkReason::Merge | WorkReason::Repair | WorkReason::Revert => vec![Some(Step::Wait)],
        WorkReason::Question | WorkReason::Blocked if !means.has_agent => vec![log, discard],
        WorkReason::Question if facts.has_red_base => {
            vec![Some(Step::Reply), Some(after_red_base(facts, means))]
        }
        WorkReason::Question if !facts.location.is_taken() => vec![Some(Step::Reply)],
        WorkReason::Question | WorkReason::Blocked => vec![Some(Step::Reply), discard],
        WorkReason::RedBase if facts.turn == TurnOutcome::Blocked => {
            vec![Some(after_red_base(facts, means)), reply]
        }
        WorkReason::RedBase => vec![Some(after_red_base(facts, means))],
        WorkReason::CheckFailed if means.branches.as_ref().is_some_and(|it| it.is_extended) => {
            vec![merge(MergeCost::Usual), reply, discard]
        }
        WorkReason::CheckFailed if means.has_agent => vec![reply, discard],
        WorkReason::CheckFailed | WorkReason::Failed => vec![log, retry],
        WorkReason::Expired => vec![retry],
        WorkReason::DependencyFailed => vec![Some(Step::Show)],
        WorkReason::Doubt if facts.location.is_open() => vec![diff, merge(MergeCost::Usual)],
        WorkReason::Doubt => vec![reply.or(log), discard],
        WorkReason::Conflict => vec![diff, resolve_step(means), merge(conflict_cost(means))],
        WorkReason::MergeFailed if means.was_repaired => {
            vec![merge_log, reply, merge(MergeCost::MoreRepairs)]
        }
        WorkReason::MergeFailed if facts.has_conflict => {
            vec![merge_log, merge(conflict_cost(means))]
        }
        WorkReason::MergeFailed => vec![merge_log, merge(MergeCost::Usual)],
        WorkReason::PartlyTaken | WorkReason::Reverted | WorkReason::SetAside => {
            vec![diff, Some(Step::Discard(leave)), merge(MergeCost::Usual)]
        }
        WorkReason::ChangedSinceMerge => vec![diff, merge(MergeCost::Usual)],
        WorkReason::RevertFailed => vec![merge_log, merge(MergeCost::Keep)],
        WorkReason::InMergedBranch => vec![means.branches.as_ref().map(take_merged)],
        // `git merge` would bring back what a rebase has replaced:
        //
        //     main    A───C───B'
        //              \
        //     work      B───W
        WorkReason::OnOwnBranch if means.branches.as_ref().is_some_and(|it| it.has_lost_start) => {
            vec![merge(MergeCost::Usual)]
        }
        WorkReason::OnOwnBranch => vec![means.branches.as_ref().map(take_own)],
        WorkReason::BaseGone => vec![merge(MergeCost::Usual)],
        WorkReason::NotImported => vec![Some(Step::Import)],
        WorkReason::RepositoryGone => vec![discard],
        WorkReason::InBaseBranch
        | WorkReason::InGoneBase
        | WorkReason::Completed
        | WorkReason::Discarded
        | WorkReason::Cancelled
        | WorkReason::Retried
        | WorkReason::BranchDeleted
        | WorkReason::OtherHost
        | WorkReason::GitFailed
        | WorkReason::UnknownStatus => Vec::new(),
    };
    steps.into_iter().flatten().collect()
}

/// `leasehold merge` where it works, and git where there is no merge queue.
fn merge_step(facts: &Facts, means: &Means, cost: MergeCost) -> Option<Step> {
    let branches = means.branches.as_ref()?;
    match facts.location {
        Location::NotImported => Some(Step::Import),
        Location::Unknown(Obscurity::RepositoryGone) => Some(Step::Discard(None)),
        Location::Unknown(Obscurity::GitFailed) | Location::BaseBranch | Location::GoneBase => None,
        Location::Unknown(Obscurity::OtherHost) if branches.is_of_clone => None,
        _ if branches.is_of_clone => Some(take_own(branches)),
        _ if cost == MergeCost::Usual && means.has_agent => {
            Some(Step::Merge(branches.destination.clone(), MergeCost::MayRepair))
        }
        _ => Some(Step::Merge(branches.destination.clone(), cost)),
    }
}

/// A merge checks the work again without running its agent, so it is the free way out.
fn after_red_base(facts: &Facts, means: &Means) -> Step {
    let Some(branches) = &means.branches else { return Step::RetryOnNewBase };
    match merge_step(facts, means, MergeCost::Recheck) {
        Some(recheck) if !branches.is_of_clone => recheck,
        _ if means.has_agent => Step::ReplyToMerge(branches.destination.branch.clone()),
        _ => Step::RetryOnNewBase,
    }
}

/// In a worker's clone no merge asks the agent, so a reply must.
fn resolve_step(means: &Means) -> Option<Step> {
    let branches = means.branches.as_ref().filter(|it| it.is_of_clone && means.has_agent)?;
    Some(Step::ReplyToMerge(branches.destination.branch.clone()))
}

fn conflict_cost(means: &Means) -> MergeCost {
    if means.has_agent { MergeCost::Usual } else { MergeCost::OwnResolution }
}

fn take_own(branches: &Branches) -> Step {
    Step::Take(branches.destination.clone(), branches.own.clone())
}

fn take_merged(branches: &Branches) -> Step {
    let Branches { destination, merged, hindrance, .. } = branches;
    step_for_merged(destination, merged, hindrance.as_ref())
}

/// Takes a merged branch, or else clears the way for that.
pub(crate) fn step_for_merged(
    destination: &Destination,
    branch: &str,
    hindrance: Option<&Hindrance>,
) -> Step {
    match hindrance {
        None => Step::Take(destination.clone(), branch.into()),
        Some(Hindrance::CheckDue) => Step::Verify(destination.branch.clone()),
        Some(Hindrance::Reverting(name)) => Step::AwaitRevert(name.clone()),
        Some(Hindrance::RevertFailed(name)) => Step::ExplainRevert(name.clone()),
    }
}

impl Step {
    /// The command for the task with this name or id, which is quoted for a shell.
    pub fn command(&self, task: &str) -> String {
        match self {
            Step::Why => format!("leasehold why {task}"),
            Step::Wait | Step::Import => format!("leasehold wait {task}"),
            Step::Show => format!("leasehold show {task}"),
            Step::Log => format!("leasehold log {task}"),
            Step::MergeLog(id) => format!("leasehold log {id:.8}"),
            Step::Diff => format!("leasehold diff {task}"),
            Step::Reply => format!("leasehold reply {task} TEXT"),
            Step::ReplyInNewSession => format!("leasehold reply {task} --new-session TEXT"),
            Step::ReplyToMerge(base) => {
                let prompt = format!("Merge {base}, and resolve any conflicts");
                format!("leasehold reply {task} {}", shell_word(&prompt))
            }
            Step::Retry => format!("leasehold retry {task}"),
            Step::RetryOnNewBase => format!("leasehold retry {task} --update-base"),
            Step::Merge(destination, _) => destination.merge(task),
            Step::Take(destination, branch) => destination.take(branch),
            Step::Verify(base) => {
                format!("leasehold diff --merged {} --verify --stat", shell_word(base))
            }
            Step::AwaitRevert(name) => format!("leasehold wait {}", shell_word(name)),
            Step::ExplainRevert(name) => format!("leasehold why {}", shell_word(name)),
            Step::Discard(None) | Step::Revert(None) => format!("leasehold discard {task}"),
            Step::Discard(Some(leave)) | Step::Revert(Some(leave)) => {
                format!("{leave} && leasehold discard {task}")
            }
        }
    }

    /// What the command does. It follows the command in a sentence.
    pub fn purpose(&self) -> &'static str {
        match self {
            Step::Why => "explains what it waits for",
            Step::Wait => "waits for its end",
            Step::Show => "names its dependencies",
            Step::Log => "shows its output",
            Step::MergeLog(_) => "shows the output of its merge",
            Step::Diff => "shows its changes",
            Step::Reply => "answers its agent",
            Step::ReplyInNewSession => "continues with the conversation so far, and its branch",
            Step::ReplyToMerge(_) => "lets its agent catch up with the base",
            Step::Retry => "runs it again",
            Step::RetryOnNewBase => "runs it again, once the base passes",
            Step::Merge(_, MergeCost::Usual) => "merges it",
            Step::Merge(_, MergeCost::MayRepair) => "merges it, and may pay for a repair",
            Step::Merge(_, MergeCost::Recheck) => {
                "checks the work again once the base passes, instead of paying for a retry"
            }
            Step::Merge(_, MergeCost::Keep) => "keeps it after all",
            Step::Verify(_) => "checks the merged branch with the newest commits, for free",
            Step::Merge(_, MergeCost::MoreRepairs) => {
                "may pay for more repairs, unless you fix its branch first"
            }
            Step::Merge(_, MergeCost::OwnResolution) => {
                "merges it, once you have resolved the conflict on its branch"
            }
            Step::Take(..) => "takes it",
            Step::AwaitRevert(_) => "waits until the discarded work has left the merged branch",
            Step::ExplainRevert(_) => "explains why the merged branch still has discarded work",
            Step::Import => "imports its branch",
            Step::Discard(_) => "drops it",
            Step::Revert(_) => "drops all of it, also the earlier version in the merged branch",
        }
    }

    /// Whether it queues a copy of the task, which needs the values of the task's variables.
    pub fn needs_variables(&self) -> bool {
        matches!(
            self,
            Step::Reply
                | Step::ReplyInNewSession
                | Step::ReplyToMerge(_)
                | Step::Retry
                | Step::RetryOnNewBase
                | Step::Merge(..)
                | Step::Revert(_)
        )
    }

    /// Whether the command misleads without its purpose.
    pub fn has_condition(&self) -> bool {
        matches!(
            self,
            Step::RetryOnNewBase
                | Step::Verify(_)
                | Step::Revert(_)
                | Step::AwaitRevert(_)
                | Step::ExplainRevert(_)
        ) || matches!(self, Step::Merge(_, cost) if !matches!(cost, MergeCost::Usual | MergeCost::MayRepair))
    }
}
