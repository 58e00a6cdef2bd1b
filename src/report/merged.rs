//! The merged branches in a report.

use schemars::JsonSchema;
use serde::Serialize;

use super::{Report, ReportedTask};
use crate::domain::describe::quoted;
use crate::domain::merge::{Checked, ResultState};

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
    /// Whether the reader is in another repository.
    #[serde(skip)]
    pub(crate) is_elsewhere: bool,
}

/// A merged branch that no longer fitted its base, and has started afresh.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct SetAsideBranch {
    /// The root of the checkout.
    pub repository: String,
    /// Its name.
    pub branch: String,
    /// The git reference that keeps its old commits for 30 days.
    pub reference: String,
}

impl MergedBranch {
    /// The command that takes it.
    pub fn command(&self) -> String {
        let place = self.is_elsewhere.then(|| format!("-C {} ", quoted(&self.repository)));
        format!("git {}merge {}", place.unwrap_or_default(), quoted(&self.branch))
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
        format!("{check}{warning} · +{insertions} −{deletions} · in {repository}")
    }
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
