//! The merged branches in a report.

use schemars::JsonSchema;
use serde::Serialize;

use super::phrases::outcome_of;
use super::{Report, ReportedTask};
use crate::domain::merge::{ResultState, merged_branch};
use crate::domain::secret::masked;
use crate::domain::words::{listed, plural, short_id};
use crate::domain::work::advice::{Destination, Hindrance, step_for_merged};
use crate::domain::work::checked::Checked;
use crate::domain::work::state::WorkState;
use crate::domain::worktree::DiffStat;
use crate::store::Run;
use crate::worktree::BranchSummary;

/// A merged branch with work that its base branch lacks.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct MergedBranch {
    /// The root of the checkout.
    pub repository: String,
    /// Its name.
    pub branch: String,
    /// The branch that it is meant for.
    pub base_branch: String,
    /// `check passed` or `not checked`. Anything more is a reason to doubt its last commit.
    pub check: String,
    /// A warning if the base branch has changed since that check, or a discard has not taken effect.
    pub warning: Option<String>,
    /// The number of changed files.
    pub files: u64,
    /// The number of added lines.
    pub insertions: u64,
    /// The number of removed lines.
    pub deletions: u64,
    /// The ids of its tasks.
    pub task_ids: Vec<String>,
    /// The names of those whose latest work it lacks.
    pub earlier_versions: Vec<String>,
    /// Everything that it holds and the base branch lacks, oldest first.
    pub results: Vec<HeldResult>,
    /// Whether `git merge` can take it now: it has passed with the newest commit of its base, and holds no work that you have discarded.
    pub can_be_taken: bool,
    #[serde(skip)]
    pub(crate) hindrance: Option<Hindrance>,
    /// Notes for the user about extra or missing commits on the branch.
    #[serde(skip)]
    remarks: Vec<String>,
    #[serde(skip)]
    destination: Destination,
}

/// A piece of work in a merged branch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct HeldResult {
    /// Its name, or a prefix of its id.
    pub name: String,
    /// The id of its latest turn.
    pub task: String,
    /// Its state. Absent if its tasks were removed, or are another submitter's.
    pub state: Option<WorkState>,
}

impl HeldResult {
    /// Says why it has no full entry below its merged branch.
    pub fn in_words(&self) -> String {
        match self.state {
            None => "its task is not in this report".into(),
            Some(WorkState::Ready) => WorkState::Ready.to_string(),
            Some(state) => format!("in this branch, but {}", state.as_predicate()),
        }
    }
}

/// A merged branch that has had to leave out one of your own commits, which no longer fitted its base.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct SetAsideBranch {
    /// The root of the checkout.
    pub repository: String,
    /// Its name.
    pub branch: String,
    /// The id of that commit, which git keeps for 30 days.
    pub reference: String,
}

impl MergedBranch {
    /// `unwanted` are the results whose discard has not taken effect. The caller adds its results.
    pub(crate) fn new(
        repository: &str,
        base_branch: &str,
        destination: Destination,
        summary: &BranchSummary,
        stat: DiffStat,
        unwanted: &[Hindrance],
    ) -> MergedBranch {
        let check = summary.checked.as_ref().unwrap_or(&Checked::Nothing).text();
        let hindrance = hindrance_of(summary, unwanted);
        let unwanted = unwanted.iter().filter_map(|hindrance| match hindrance {
            Hindrance::CheckDue => None,
            Hindrance::Reverting(name) | Hindrance::RevertFailed(name) => {
                Some(format!("it still has {name}, which you asked to discard"))
            }
        });
        let obstacle = summary.checked_out.clone().filter(|_| summary.is_due);
        let warnings =
            due_in_words(summary, base_branch).into_iter().chain(obstacle).chain(unwanted);
        let own = (summary.own_commits > 0)
            .then(|| format!("it has {} of yours", plural(summary.own_commits, "commit")));
        let left_out = listed(&summary.left_out).map(|names| format!("it has left out {names}"));
        MergedBranch {
            remarks: own.into_iter().chain(left_out).collect(),
            repository: repository.into(),
            branch: merged_branch(base_branch),
            base_branch: base_branch.into(),
            check: masked(&check),
            warning: warnings.reduce(|a, b| format!("{a}; {b}")),
            files: stat.files,
            insertions: stat.insertions,
            deletions: stat.deletions,
            task_ids: Vec::new(),
            earlier_versions: Vec::new(),
            results: Vec::new(),
            can_be_taken: hindrance.is_none() && !summary.is_base_gone,
            hindrance,
            destination,
        }
    }

    /// Adds why its last rebuild has failed.
    pub(crate) fn note_failure(&mut self, rebuild: &Run) {
        let why = masked(&outcome_of(rebuild).unwrap_or_else(|| rebuild.status.clone()));
        let failure =
            format!("; the last try has failed, since {why} (`leasehold log {:.8}`)", rebuild.id);
        self.warning.get_or_insert_default().push_str(&failure);
    }

    /// The command that takes it. If it [cannot be taken](Self::can_be_taken), the command leads there instead: it checks the
    /// branch, waits for a discard, or merges the results for another base.
    pub fn command(&self) -> String {
        if !self.destination.is_substitute {
            let step = step_for_merged(&self.destination, &self.branch, self.hindrance.as_ref());
            return step.command("");
        }
        let ids = Vec::from_iter(self.task_ids.iter().map(|id| short_id(id)));
        self.destination.merge(&ids.join(" "))
    }

    /// The heading of its section in a report.
    pub fn heading(&self) -> &'static str {
        if self.hindrance.is_some() { "Not ready" } else { "Ready" }
    }

    /// Whether its checks have passed without a doubt, with the current base.
    pub fn is_sound(&self) -> bool {
        Checked::parse(&self.check) == Checked::Passed && self.warning.is_none()
    }

    /// Such as `check passed · +412 −96 · in /srv/app`.
    pub fn in_words(&self) -> String {
        let MergedBranch { check, insertions, deletions, repository, .. } = self;
        let mut warning =
            self.warning.iter().map(|warning| format!("; {warning}")).collect::<String>();
        warning.extend(
            self.earlier_versions
                .iter()
                .map(|name| format!("; it has an earlier version of {name}")),
        );
        warning.extend(self.remarks.iter().map(|remark| format!("; {remark}")));
        format!("{check}{warning} · +{insertions} −{deletions} · in {repository}")
    }
}

/// Why a merged branch must not be taken. A discard that is under way comes first, since it may end a conflict.
pub(crate) fn hindrance_of(summary: &BranchSummary, unwanted: &[Hindrance]) -> Option<Hindrance> {
    let is_reverting = |it: &&Hindrance| matches!(it, Hindrance::Reverting(_));
    let due = (summary.is_due && !summary.is_base_gone).then_some(&Hindrance::CheckDue);
    unwanted.iter().find(is_reverting).or(due).or(unwanted.first()).cloned()
}

fn due_in_words(summary: &BranchSummary, base: &str) -> Option<String> {
    Some(if summary.is_base_gone {
        format!("its base {base} is gone, so its results must be merged again")
    } else if !summary.is_due {
        return None;
    } else if summary.has_base_moved {
        format!("it has yet to pass with the new commits of {base}")
    } else if summary.checked.is_none() {
        "it has changed since its last check".into()
    } else {
        "the results that were left out are yet to be tried again".into()
    })
}

impl ReportedTask {
    /// Whether its work is in a merged branch that the user has not taken.
    pub fn is_merged(&self) -> bool {
        self.result.as_ref().is_some_and(|result| result.state == ResultState::Merged)
    }
}

impl Report {
    /// The listed tasks of a merged branch that need no attention, oldest first.
    pub fn tasks_of(&self, branch: &MergedBranch) -> Vec<&ReportedTask> {
        let tasks = self.still_open.iter().chain(&self.done);
        tasks.filter(|task| task.is_merged() && branch.task_ids.contains(&task.id)).collect()
    }

    /// Those of the tasks that are not listed with a merged branch.
    pub fn unmerged<'a>(&self, tasks: &'a [ReportedTask]) -> Vec<&'a ReportedTask> {
        let is_listed = |task: &ReportedTask| {
            task.is_merged() && self.merged_branches.iter().any(|it| it.task_ids.contains(&task.id))
        };
        tasks.iter().filter(|task| !is_listed(task)).collect()
    }

    /// How many earlier results the list leaves out.
    pub fn omitted_open(&self) -> usize {
        self.counts.still_open.saturating_sub(self.still_open.len())
    }
}
