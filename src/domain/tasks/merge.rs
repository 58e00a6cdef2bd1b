//! The constants and data types of the merge queue.
//!
//! A task with the option `merge` is followed by a *merge*, a task of the kind [`KIND`]. A merge that fails is followed by a
//! *repair*, a reply in the task's session, and that by another merge. Each is stored with the outcome of the one before.

mod next;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub(crate) use next::{Ended, Next, next_step};

use crate::domain::series::{Series, Version};
use crate::domain::stored_text;
use crate::domain::text::fnv::fnv;
use crate::domain::text::json::{self, Map};
use crate::domain::text::words::plural;
use crate::domain::work::ids::{CommitId, TaskId, WorkId};

/// No custom kind can have this name. The capability of the option `merge` keeps it from older workers.
pub(crate) const KIND: &str = "leasehold:merge";

pub(crate) const MERGED_PREFIX: &str = "leasehold-merged/";
/// Begins the name of the limit that admits one repair at a time for a branch.
pub(crate) const REPAIR_LIMIT: &str = "leasehold:repair:";

/// The arguments of a merge. A repair keeps those of the merge that it follows.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct MergeRequest {
    /// The id of the task whose result is merged.
    pub task: String,
    /// Its name, or the beginning of its id.
    pub name: String,
    pub base_branch: String,
    /// The limit that admits one merge at a time.
    pub limit: String,
    /// Whether the result is taken out instead.
    pub is_revert: bool,
    /// Whether it only brings the merged branch up to date with its base. `task` then lends it the settings of its checks.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_rebuild: bool,
    /// Whether the result had been discarded.
    pub is_restored: bool,
    /// Whether its latest turn has gone wrong, so that a restore brings back only the turns that were merged before.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub only_restores: bool,
    /// If a user has asked for the merge, the reasons for attention that the task had then. Older rows have only this form.
    pub accepted: Option<String>,
    /// The same, one by one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub accepted_reasons: Vec<String>,
    /// Whether the check of the merge replaces that of the task.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_new_check: bool,
    pub repairs: u32,
    /// The reason for the latest repair, such as `conflicts with todo.1 in a.py`.
    pub obstacle: String,
}

impl MergeRequest {
    /// Returns `None` for other kinds of tasks.
    pub fn of(kind: &str, args: &Map) -> Option<MergeRequest> {
        (kind == KIND).then(|| serde_json::from_str(&json::dumps(args)).unwrap_or_default())
    }

    pub fn args(&self) -> Map {
        json::parse(&json::dumps(self))
            .ok()
            .and_then(|it| it.as_object().cloned())
            .unwrap_or_default()
    }

    /// Records that a user has asked for the merge, despite these reasons for attention.
    pub fn accepting(self, reasons: Vec<String>) -> MergeRequest {
        MergeRequest { accepted: Some(reasons.join("; ")), accepted_reasons: reasons, ..self }
    }

    /// Whether a user has seen each of these reasons for attention. Otherwise the work is not merged.
    pub fn accepts(&self, reasons: &[String]) -> bool {
        let known = match (&self.accepted, self.accepted_reasons.is_empty()) {
            (Some(words), true) => &stored_text::accepted(words),
            _ => &self.accepted_reasons,
        };
        reasons.iter().all(|reason| known.contains(reason))
    }

    pub fn repair_limit(&self) -> String {
        format!("{REPAIR_LIMIT}{}", self.limit.rsplit(':').next().unwrap_or_default())
    }

    pub fn merged_branch(&self) -> String {
        merged_branch(&self.base_branch)
    }

    pub fn in_words(&self) -> String {
        if self.is_rebuild {
            format!("rebuild {} on {}", self.merged_branch(), self.base_branch)
        } else if self.is_revert {
            format!("revert {} in {}", self.name, self.merged_branch())
        } else {
            format!("merge {} into {}", self.name, self.merged_branch())
        }
    }

    /// Adds the number of repairs to an obstacle.
    pub fn still(&self, obstacle: &str) -> String {
        match self.repairs {
            0 => obstacle.into(),
            count => format!("still {obstacle} after {}", plural(count, "repair")),
        }
    }
}

pub(crate) fn merged_branch(base_branch: &str) -> String {
    format!("{MERGED_PREFIX}{base_branch}")
}

/// The branch that a base stands for. Work that starts from a merged branch goes back to it.
pub(crate) fn base_branch(base: &str) -> &str {
    let prefixes = ["refs/heads/", MERGED_PREFIX].into_iter();
    prefixes.fold(base, |name, prefix| name.strip_prefix(prefix).unwrap_or(name))
}

/// Such as `merge:main:3f9a21c4`.
pub(crate) fn limit_name(repository: &str, base_branch: &str) -> String {
    let fits = |c: &char| c.is_ascii_alphanumeric() || "._-/".contains(*c);
    let start: String = base_branch.chars().filter(fits).take(30).collect();
    let hash = fnv(format!("{base_branch} {repository}").as_bytes());
    format!("merge:{start}:{:08x}", (hash ^ hash >> 32) & 0xffff_ffff)
}

/// The commits of a task and of the earlier tasks in its session.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Work {
    pub name: String,
    pub tree_id: WorkId,
    pub task_id: TaskId,
    pub base: CommitId,
    pub head: CommitId,
    /// The versions before its replies and repairs, oldest first.
    pub earlier: Vec<Work>,
    pub branch: Option<String>,
    /// The last commit of the merged branch that held it. It groups the results that a series lacks, since they are older.
    pub merged_tip: Option<CommitId>,
    /// Only read for a merge.
    #[serde(skip)]
    pub description: Description,
}

impl From<&Work> for Version {
    fn from(work: &Work) -> Version {
        Version {
            work: work.tree_id.clone(),
            task: work.task_id.clone(),
            name: work.name.clone(),
            base: work.base.clone(),
            head: work.head.clone(),
            is_unchecked: false,
        }
    }
}

/// What the commit of a result says.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct Description {
    pub title: String,
    /// The subject that its agent has proposed.
    pub subject: Option<String>,
    pub answer: String,
}

/// A commit that the merged branch moves to if it passes.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Candidate {
    pub request: MergeRequest,
    pub commit: String,
    /// The tip of the merged branch, if that exists.
    pub old: Option<String>,
    /// The tip of the base branch.
    pub base: String,
    /// The merged branch with the base's new commits, and without this work.
    pub start: String,
    pub work: Work,
    /// The ids of the tasks that `start` holds, and of those that `commit` does.
    pub held_before: Vec<String>,
    pub held: Vec<String>,
    /// Those of them whose check was replaced.
    pub unchecked: Vec<String>,
    /// The series that `commit` is derived from, and the commit with the record that it replaces.
    pub series: Series,
    pub record: Option<String>,
    /// For a discard that rewrites the merged branch, the oldest commit that it drops.
    pub erased: Option<String>,
    /// For a revert, what to do if later work needs this work.
    pub advice: String,
    /// Why the checks are not quite those of the tasks.
    pub doubts: Vec<String>,
    /// Whether an agent has worked on it since a user last asked for its merge.
    pub is_unreviewed: bool,
    /// Whether the work is an agent's, so that a failed check may lead to a repair.
    pub is_of_agent: bool,
    /// Whether a user has accepted a check with warnings.
    pub accepts_doubts: bool,
    pub verdict: Option<Verdict>,
}

/// The result of an attempt to merge.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Verdict {
    Done(String),
    /// The task's agent can repair these two.
    Conflict(String),
    CheckFailed(String),
    /// Only the user can help.
    Refused(String),
    /// The merge waits, because moving the branch would change a checkout.
    CheckedOut(String),
    /// The merge starts again, because the branch has changed.
    Moved(String),
}

impl Verdict {
    pub fn words(&self) -> &str {
        let (Self::Done(words)
        | Self::Conflict(words)
        | Self::CheckFailed(words)
        | Self::Refused(words)
        | Self::CheckedOut(words)
        | Self::Moved(words)) = self;
        words
    }
}

/// The merge status of a task.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ResultState {
    /// It is only on its own branch.
    Open,
    /// It conflicts with the base branch or the merged branch.
    Conflicting,
    /// A merge, a repair or a revert is waiting or running.
    Merging,
    /// It is in the merged branch.
    Merged,
    /// The base branch has it, also by a squash or a rebase.
    Taken,
    /// Its branch was deleted.
    Deleted,
    /// It was discarded.
    Discarded,
    /// git cannot tell, for example because the repository is on another host.
    Unknown,
    /// It ran in a worker's own clone, and its submitter has not imported the branch.
    NotImported,
}

/// The merge status of a task's branch. The tasks of a session share one result.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct TaskResult {
    /// The current state.
    pub state: ResultState,
    /// The branch or revision that the work is meant for.
    pub base_branch: String,
    /// The branch that a merge goes to.
    pub merged_branch: String,
    /// The id of the latest merge, repair or revert.
    pub merge_task: Option<String>,
    /// How often a merge has gone back to the agent.
    pub repairs: u32,
    /// Why it was not merged or discarded.
    pub problem: Option<String>,
    #[serde(skip)]
    pub(crate) has_revert: bool,
}

impl TaskResult {
    /// Whether a revert is waiting or running.
    pub fn is_being_discarded(&self) -> bool {
        self.state == ResultState::Merging && self.has_revert
    }

    /// Such as `in leasehold-merged/main`, `already in main`, or its problem.
    pub fn in_words(&self) -> String {
        self.problem.clone().unwrap_or_else(|| match self.state {
            ResultState::Open | ResultState::Conflicting => "not merged".into(),
            ResultState::Merging if self.has_revert => "being discarded".into(),
            ResultState::Merging => "in the merge queue".into(),
            ResultState::Merged => format!("in {}", self.merged_branch),
            ResultState::Taken => format!("already in {}", self.base_branch),
            ResultState::Deleted => "branch deleted".into(),
            ResultState::Discarded => "discarded".into(),
            ResultState::NotImported => "not imported".into(),
            ResultState::Unknown => "cannot read its repository here".into(),
        })
    }
}
