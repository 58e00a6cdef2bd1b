//! The state of a piece of work in words, as every interface shows it.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::Serialize;

use super::Tone;
use super::phrases::outcome_of;
use super::reason::{line_of_check, reason_of};
use crate::domain::describe::quoted;
use crate::domain::grounds::Unmet;
use crate::domain::harmless::{cut, uncoloured};
use crate::domain::merge::{MergeRequest, TaskResult, merged_branch};
use crate::domain::secret::masked;
use crate::domain::work::advice::Step;
use crate::domain::work::evidence::TestEvidence;
use crate::domain::work::facts::{Facts, Location, MergeOutcome, TurnOutcome};
use crate::domain::work::state::{Decision, WorkReason, WorkState, merge_problem, turn_problem};
use crate::store::Run;
use crate::worktree::listed;

/// The most columns of a turn's own problem.
const MAX_PROBLEM: usize = 500;

/// Where a piece of work stands: a task with its replies, repairs and merges. All of its tasks have the same.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct WorkSummary {
    /// Whose move it is.
    pub state: WorkState,
    /// Why.
    pub reason: WorkReason,
    /// The same for people, with details. Values that look secret are masked.
    pub message: String,
    /// The commands to choose from, the recommended one first. TEXT stands for your reply.
    pub next: Vec<String>,
    /// The id of the task that stands for the work, usually its latest turn.
    pub task: String,
    /// Whether the merged branch holds it, or an earlier version of it.
    pub is_in_merged_branch: bool,
    /// What the tests prove about its latest commit. Absent if no experiments were made on that.
    pub evidence: Option<Box<TestEvidence>>,
    #[serde(skip)]
    pub(crate) steps: Vec<Step>,
    /// The message without an agent's own words, for a screen that shows its whole answer.
    #[serde(skip)]
    pub(crate) brief: String,
    /// Whether the user has accepted it despite a doubt.
    #[serde(skip)]
    pub(crate) has_doubts: bool,
    /// Whether the message ends with those doubts, or says that a reply has changed nothing.
    #[serde(skip)]
    pub(crate) has_warnings: bool,
    /// Whether a merge has run the failed check of its turn again.
    #[serde(skip)]
    pub(crate) is_rechecked: bool,
    /// Whether the merged branch has its latest turn.
    #[serde(skip)]
    pub(crate) is_merged: bool,
    /// Whether its branch has commits that came after its last turn, and are not merged.
    #[serde(skip)]
    pub(crate) has_later_commits: bool,
    /// The merge status of its branch, once its latest turn with that branch has ended.
    #[serde(skip)]
    pub(crate) result: Option<Box<TaskResult>>,
}

/// The words that must follow a passed check and its evidence, if those are about an earlier commit.
pub fn outdated_check(work: &WorkSummary) -> Option<&'static str> {
    work.has_later_commits.then_some("its branch has changed since that check")
}

impl WorkSummary {
    /// The commands of [`WorkSummary::next`] for the task with this name, each with what it does.
    pub fn advice(&self, name: &str) -> Vec<(String, &'static str)> {
        let name = quoted(name);
        self.steps.iter().map(|step| (step.command(&name), step.purpose())).collect()
    }

    /// The message, unless it only repeats the state.
    pub fn note(&self) -> Option<&str> {
        let is_evident = matches!(
            self.reason,
            WorkReason::Completed | WorkReason::OnOwnBranch | WorkReason::FirstTurn
        );
        (!is_evident || self.has_warnings || self.is_marked()).then_some(&self.message)
    }

    /// Whether it is accepted, but its [evidence](TestEvidence::is_marked) puts it first in a review.
    pub fn is_marked(&self) -> bool {
        is_accepted(self.state) && self.evidence.as_ref().is_some_and(|it| it.is_marked())
    }

    /// Whether it has ended, and nobody waits for anything.
    pub(crate) fn is_settled(&self) -> bool {
        matches!(self.state, WorkState::Ready | WorkState::Taken | WorkState::Dropped)
    }

    /// The sign that stands before it in a terminal, and the tone of that sign.
    pub fn mark(&self) -> (&'static str, Tone) {
        match self.reason {
            WorkReason::Question | WorkReason::Blocked => ("?", Tone::Warning),
            WorkReason::Failed | WorkReason::CheckFailed => ("✗", Tone::Bad),
            WorkReason::Retried => ("↻", Tone::Faint),
            // A check mark means that the work was done.
            _ if self.has_doubts || self.is_marked() => ("!", Tone::Warning),
            _ => mark_of(self.state),
        }
    }
}

/// The commands for several pieces of work, each with its name. Those that start with the same merge share one command.
pub fn joint_advice(pieces: &[(&WorkSummary, String)]) -> Vec<(String, &'static str)> {
    let mut merges: Vec<(&Step, Vec<String>)> = Vec::new();
    let mut others = Vec::new();
    for (work, name) in pieces {
        for (place, step) in work.steps.iter().enumerate() {
            if place > 0 || !matches!(step, Step::Merge(..)) {
                others.push((step.command(&quoted(name)), step.purpose()));
            } else if let Some((_, names)) = merges.iter_mut().find(|(known, _)| *known == step) {
                names.push(quoted(name));
            } else {
                merges.push((step, vec![quoted(name)]));
            }
        }
    }
    let joint = merges.iter().map(|(step, names)| (step.command(&names.join(" ")), step.purpose()));
    joint.chain(others).collect()
}

/// The sign of a state, whatever its reason.
pub fn mark_of(state: WorkState) -> (&'static str, Tone) {
    match state {
        WorkState::Ready | WorkState::Taken | WorkState::Done => ("✓", Tone::Good),
        WorkState::NeedsYou | WorkState::Unknown => ("!", Tone::Warning),
        WorkState::Running => ("●", Tone::Active),
        WorkState::Waiting => ("○", Tone::Warning),
        WorkState::Dropped => ("–", Tone::Faint),
    }
}

/// The rows and the names that the words of a state quote.
#[derive(Clone, Copy)]
pub(crate) struct Details<'a> {
    pub turn: &'a Run,
    pub last_merge: Option<&'a Run>,
    /// If that is a repair, the merge that it was for.
    pub repaired: Option<&'a MergeRequest>,
    pub base_branch: &'a str,
    /// The branch that has the work if it is taken. That is the base, unless the base is no branch.
    pub destination: &'a str,
    pub conflict: Option<&'a str>,
    /// The files in which partly taken work differs.
    pub rest: Option<&'a BTreeSet<String>>,
    /// Why a check has failed with work that was set aside.
    pub failure: Option<&'a str>,
    /// Whether the base has a part of the work.
    pub has_taken_part: bool,
    pub host: &'a str,
    pub git_error: Option<&'a str>,
    pub evidence: Option<&'a TestEvidence>,
}

impl<'a> Details<'a> {
    /// For work without a branch.
    pub fn of(turn: &'a Run) -> Details<'a> {
        Details {
            turn,
            last_merge: None,
            repaired: None,
            base_branch: "",
            destination: "",
            conflict: None,
            rest: None,
            failure: None,
            has_taken_part: false,
            host: "",
            git_error: None,
            evidence: None,
        }
    }

    /// `task` is the id that the steps apply to.
    pub fn summary(
        &self,
        facts: &Facts,
        decision: Decision,
        steps: Vec<Step>,
        task: &str,
    ) -> WorkSummary {
        let grounds = self.turn.grounds();
        let is_rechecked = self.turn.has_failed_check()
            && (facts.merge == MergeOutcome::Passed
                || facts.merge == MergeOutcome::Stopped && grounds.diagnosis.is_some());
        let doubts = Some(grounds.attention.join("; ")).filter(|it| !it.is_empty());
        let is_accepted = is_accepted(decision.state);
        let mut summary = WorkSummary {
            state: decision.state,
            reason: decision.reason,
            next: steps.iter().map(|step| step.command(&quoted(task))).collect(),
            task: task.into(),
            is_in_merged_branch: facts.is_in_merged_branch,
            evidence: self.evidence.cloned().map(Box::new),
            steps,
            has_doubts: is_accepted && doubts.is_some(),
            is_rechecked,
            is_merged: facts.location == Location::MergedBranch
                && facts.merge == MergeOutcome::Passed,
            ..WorkSummary::default()
        };

        let mut whole = Vec::new();
        let mut brief = Vec::new();
        if decision.state == WorkState::NeedsYou {
            whole.extend(merge_problem(facts).map(|reason| self.merge_problem(facts, reason)));
            brief.clone_from(&whole);
            if is_rechecked && !self.turn.needs_reply() {
                whole.extend(doubts.clone());
                brief.extend(doubts);
            } else if turn_problem(facts).is_some() {
                whole.push(self.turn_problem(facts, Quote::Whole));
                brief.push(self.turn_problem(facts, Quote::None));
            }
        } else {
            whole.push(self.without_problem(decision));
            let is_at_rest = is_accepted || decision.state == WorkState::Done;
            whole.extend(grounds.warnings().filter(|_| is_at_rest));
            summary.has_warnings = whole.len() > 1;
            brief.clone_from(&whole);
            let mark = self.evidence.filter(|_| summary.is_marked() && !summary.has_doubts);
            whole.extend(mark.and_then(TestEvidence::in_words));
        }
        summary.message = masked(&whole.join("; "));
        summary.brief = masked(&brief.join("; "));
        summary
    }

    fn without_problem(&self, Decision { state, reason }: Decision) -> String {
        let Details { base_branch, destination, host, .. } = self;
        match reason {
            WorkReason::Reply => format!("a reply is {state}"),
            WorkReason::Merge if state == WorkState::Waiting => "in the merge queue".into(),
            WorkReason::Merge => "being merged".into(),
            WorkReason::Repair => format!("the repair of its merge is {state}"),
            WorkReason::Revert => "being discarded".into(),
            WorkReason::InMergedBranch => format!("in {}", merged_branch(base_branch)),
            WorkReason::OnOwnBranch => "on its own branch".into(),
            WorkReason::NotImported => "not imported".into(),
            WorkReason::BaseGone => format!("its base {base_branch} is gone"),
            WorkReason::InBaseBranch => format!("already in {destination}"),
            WorkReason::InGoneBase => format!("it was in {base_branch}, which is gone"),
            WorkReason::Completed => "completed".into(),
            WorkReason::Discarded if self.has_taken_part => {
                format!("discarded, but {base_branch} keeps the part that you took")
            }
            WorkReason::Discarded => "discarded".into(),
            WorkReason::Cancelled => outcome_of(self.turn).unwrap_or_else(|| "cancelled".into()),
            WorkReason::Retried => "retried".into(),
            WorkReason::BranchDeleted => "branch deleted".into(),
            WorkReason::OtherHost => format!("its repository is on {host}"),
            WorkReason::RepositoryGone => "its repository is gone".into(),
            WorkReason::GitFailed => {
                format!("cannot read its repository: {}", self.git_error.unwrap_or_default())
            }
            WorkReason::UnknownStatus => format!("its status is {:?}", self.turn.status),
            _ => state.to_string(),
        }
    }

    fn turn_problem(&self, facts: &Facts, quote: Quote) -> String {
        let grounds = self.turn.grounds();
        let verb = self.turn.agent_outcome().and_then(|outcome| outcome.failure());
        let problem = match verb {
            Some((_, verb)) if quote == Quote::None => verb.into(),
            _ => reason_of(self.turn).unwrap_or_else(|| self.turn.status.clone()),
        };
        let problem = cut(&uncoloured(&problem), MAX_PROBLEM);
        match &grounds.diagnosis {
            Some(diagnosis) if facts.has_red_base && verb.is_some() => {
                format!("{problem}; its check fails, and {}", diagnosis.in_words())
            }
            _ if facts.has_red_base && !grounds.is_hopeless => problem + &grounds.advice(),
            _ => problem,
        }
    }

    /// Why the work is not in the merged branch, or still is. `reason` comes from [`merge_problem`].
    pub fn merge_problem(&self, facts: &Facts, reason: WorkReason) -> String {
        let base = self.base_branch;
        match (reason, self.last_merge) {
            (WorkReason::PartlyTaken, _) => {
                let files = self.rest.and_then(listed).unwrap_or_else(|| "no file".into());
                format!(
                    "{base} has some of its lines, and differs in {files}; merge it again for the rest, or discard it if you have taken what you want"
                )
            }
            (WorkReason::Reverted, _) => {
                format!("{base} had it, and has it no longer; discard it, or merge it again")
            }
            (WorkReason::SetAside, _) => match (self.conflict, self.failure) {
                (Some(conflict), _) => {
                    format!("left out of {}: it {conflict}", merged_branch(base))
                }
                (_, why) => format!(
                    "left out of {}: {}",
                    merged_branch(base),
                    why.unwrap_or("it no longer fits")
                ),
            },
            (WorkReason::ChangedSinceMerge, _) => format!(
                "it was merged, but its work has changed or is no longer in {}",
                merged_branch(base)
            ),
            (WorkReason::Conflict, _) if facts.merge == MergeOutcome::HeldBack => {
                format!("not merged: {}", self.conflict.unwrap_or_default())
            }
            (WorkReason::Conflict, _) => self.conflict.unwrap_or_default().into(),
            (WorkReason::RevertFailed, Some(last)) => format!("not discarded: {}", ending(last)),
            (_, Some(last)) if last.is_merge() => format!("not merged: {}", ending(last)),
            (_, Some(repair)) => format!("not merged: {}", self.repair_problem(repair)),
            (_, None) => "not merged".into(),
        }
    }

    fn repair_problem(&self, repair: &Run) -> String {
        let request = self.repaired.cloned().unwrap_or_default();
        let grounds = repair.grounds();
        match (repair.turn_outcome(), &grounds.unmet) {
            (TurnOutcome::Doubted, _) => {
                format!("its repair is in doubt: {}", grounds.attention.join("; "))
            }
            (_, Some(Unmet::Markers(_))) => request.still(&request.obstacle),
            (_, Some(unmet)) => {
                let output = masked(repair.error_detail.as_deref().unwrap_or_default());
                let line = line_of_check(&output, &grounds).map(|line| format!(": {line}"));
                request.still(&format!(
                    "fails ({unmet}{}{})",
                    line.unwrap_or_default(),
                    grounds.advice()
                ))
            }
            (TurnOutcome::Question | TurnOutcome::Blocked, None) => {
                format!("{}, and its repair needs a reply", request.obstacle)
            }
            _ => {
                format!("{}, and its repair did not complete: {}", request.obstacle, ending(repair))
            }
        }
    }
}

/// How much of an agent's question a message repeats.
#[derive(Clone, Copy, PartialEq)]
enum Quote {
    Whole,
    None,
}

fn is_accepted(state: WorkState) -> bool {
    matches!(state, WorkState::Ready | WorkState::Taken | WorkState::Unknown)
}

fn ending(task: &Run) -> String {
    outcome_of(task).unwrap_or_else(|| task.status.clone())
}
