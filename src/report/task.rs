//! An ended task in a report: its result, and why it needs attention.

use schemars::JsonSchema;
use serde::Serialize;

use super::ReportCost;
use super::phrases::command_of;
use super::reason::{MAX_LINE, output_of, reason_of};
use super::work::WorkSummary;
use crate::domain::agent_outcome::AgentOutcome;
use crate::domain::diagnosis::Diagnosis;
use crate::domain::grounds::Grounds;
use crate::domain::harmless::{cut, uncoloured};
use crate::domain::isolation::Isolation;
use crate::domain::merge::TaskResult;
use crate::domain::status::Status;
use crate::domain::timestamp;
use crate::domain::words::shortened;
use crate::domain::worktree::Worktree;
use crate::store::Run;
use crate::store::ops::TaskFacts;

pub(crate) const MAX_ANSWER_CHARS: usize = 4000;
const MAX_OUTPUT_LINES: usize = 10;

/// An ended task in a report.
#[derive(Debug, Clone, Default, PartialEq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ReportedTask {
    /// Its id.
    pub id: String,
    /// Its name.
    pub name: Option<String>,
    /// Its name, or a prefix of its id. Both if other listed tasks have the same name.
    pub label: String,
    /// The title of a coding agent's work, from its first prompt.
    pub title: Option<String>,
    /// completed, failed, timed_out, skipped or cancelled.
    pub status: String,
    /// Its command or prompt, in one line.
    pub command: String,
    /// The id of the task that it is a retry of.
    pub retry_of: Option<String>,
    /// The id of the first task of the session that it continues.
    pub reply_to: Option<String>,
    /// When it ended.
    #[serde(serialize_with = "timestamp::serialize")]
    #[schemars(with = "String")]
    pub ended_at: f64,
    /// How long all of its attempts ran.
    pub seconds: Option<f64>,
    /// The host of its latest attempt.
    pub host: Option<String>,
    #[serde(skip)]
    pub(crate) is_remote: bool,
    /// How often it was started.
    pub attempts: u32,
    /// Why it did not simply complete.
    pub reason: Option<String>,
    /// The last lines of output of a failure, or of its failed check.
    pub output: Vec<String>,
    /// The result of its completion check. Absent if it has none, or never got there.
    pub check: Option<CheckResult>,
    /// Whether its check, or one of its merge, failed and then passed on the same commit.
    pub is_flaky: bool,
    /// Its base, such as `main (3f9a21c)`, if the failed check also fails there.
    pub red_base: Option<String>,
    #[serde(skip)]
    pub(crate) isolation: Isolation,
    #[serde(skip)]
    pub(crate) diagnosis: Option<Diagnosis>,
    /// What a coding agent has said of its own work.
    pub agent_outcome: Option<AgentOutcome>,
    /// The final answer of a coding agent. It ends with `…` after 4000 characters, unless it needs a reply.
    pub answer: Option<String>,
    /// The tools that the agent was not permitted to use.
    pub denied_tools: Vec<String>,
    /// The cost of all of its attempts and repairs.
    pub cost: ReportCost,
    /// The cost of all turns of a coding agent's work. Absent once a later reply has started.
    pub total_cost: Option<ReportCost>,
    /// What it left in its git worktree. Absent if it had none.
    pub worktree: Option<ReportedBranch>,
    /// The merge status of its branch.
    pub result: Option<TaskResult>,
    /// Where its piece of work stands.
    pub work: WorkSummary,
    /// How many stacked tasks cannot start until it is merged or discarded.
    pub stuck_tasks: usize,
}

/// The result of a completion check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum CheckResult {
    /// The task met its contract.
    Passed,
    /// It did not.
    Failed,
}

/// The branch of a task, and the size of its change. For a reply, that includes the earlier tasks of the session.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ReportedBranch {
    /// The root of the checkout.
    pub repository: String,
    /// The branch. Absent if the task changed nothing.
    pub branch: Option<String>,
    /// Whether the work of the latest attempt is on the branch.
    pub is_committed: bool,
    /// The number of changed files.
    pub files: u64,
    /// The number of added lines.
    pub insertions: u64,
    /// The number of removed lines.
    pub deletions: u64,
    #[serde(skip)]
    pub(crate) place: Option<String>,
}

impl From<&Worktree> for ReportedBranch {
    fn from(tree: &Worktree) -> ReportedBranch {
        ReportedBranch {
            repository: tree.repository.clone(),
            branch: tree.branch.clone(),
            place: tree.branch_in_words(),
            is_committed: tree.is_committed,
            files: tree.stat.files,
            insertions: tree.stat.insertions,
            deletions: tree.stat.deletions,
        }
    }
}

impl ReportedTask {
    /// The secrets of `task` and of the answer must be masked already. The caller adds the name, the label and the worktree.
    pub(crate) fn of(task: &Run, facts: TaskFacts, work: WorkSummary) -> ReportedTask {
        let is_completed = task.state() == Some(Status::Completed);
        let has_failed = task.state() == Some(Status::Failed);
        let grounds = if has_failed { task.grounds() } else { Grounds::default() };
        let has_check = facts.settings.contract.as_ref().is_some_and(|contract| {
            contract.check.is_some() || contract.json.is_some() || !contract.files.is_empty()
        });
        let detail = task.error_detail.as_deref().unwrap_or_default();
        let output = output_of(detail, grounds.unmet.is_some(), MAX_OUTPUT_LINES);
        let diagnosis = task.grounds().diagnosis;
        let attempts = u32::try_from(task.lease_attempts).unwrap_or(0);
        let answer = facts.answer.map(|answer| {
            if task.needs_reply() { answer } else { shortened(&answer, MAX_ANSWER_CHARS) }
        });
        ReportedTask {
            id: task.id.clone(),
            status: task.status.clone(),
            command: cut(&command_of(task), MAX_LINE),
            retry_of: task.chain_parent_id.clone(),
            reply_to: facts.settings.reply_to().map(str::to_owned),
            ended_at: task.ended_at.or(task.updated_at).unwrap_or(task.created_at),
            seconds: facts.seconds,
            attempts,
            reason: reason_of(task).map(|reason| cut(&uncoloured(&reason), MAX_LINE)),
            check: match (&grounds.unmet, task.declared().filter(|_| task.needs_reply())) {
                (Some(_), _) => Some(CheckResult::Failed),
                (_, Some(asked)) if !asked.is_contract_met => {
                    has_check.then_some(CheckResult::Failed)
                }
                (_, asked) => {
                    ((is_completed || asked.is_some()) && has_check).then_some(CheckResult::Passed)
                }
            },
            is_flaky: diagnosis == Some(Diagnosis::Flaky),
            red_base: match &grounds.diagnosis {
                Some(Diagnosis::RedBase(base)) if !work.is_rechecked => Some(base.clone()),
                _ => None,
            },
            isolation: facts.settings.isolation(),
            diagnosis,
            agent_outcome: task.agent_outcome(),
            output,
            answer,
            denied_tools: facts.denied,
            cost: ReportCost::from(&facts.spent),
            work,
            ..ReportedTask::default()
        }
    }

    /// Adds what more runs of its check have shown in its latest merge.
    pub(crate) fn add_diagnosis(&mut self, of_merge: Option<Diagnosis>) {
        self.is_flaky |= of_merge == Some(Diagnosis::Flaky);
        self.diagnosis = self.diagnosis.take().or(of_merge);
    }
}
