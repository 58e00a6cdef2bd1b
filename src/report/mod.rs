//! The report on a period: its data, and its rendering as text and Markdown. [`Queue::report`](crate::Queue::report) reads it.

mod batch;
mod markdown;
pub(crate) mod merged;
pub(crate) mod payers;
pub(crate) mod period;
pub mod phrases;
mod reason;
pub(crate) mod sections;
mod task;
#[cfg(test)]
mod tests;
pub(crate) mod text;
mod tone;
mod wording;
pub(crate) mod work;

use jiff::tz::TimeZone;
use schemars::JsonSchema;
use serde::Serialize;

pub use batch::ReportedBatch;
pub use merged::MergedBranch;
use merged::SetAsideBranch;
use payers::PayerCost;
pub(crate) use task::MAX_ANSWER_CHARS;
pub use task::{CheckResult, ReportedBranch, ReportedTask};
pub use text::TextStyle;
pub use tone::Tone;
pub use wording::{Notice, NoticeSubject};

use crate::domain::ending::rounded_usd;
use crate::domain::missed::MissedRuns;
use crate::domain::quota::Quota;
use crate::domain::timestamp;
use crate::domain::work::tally::WorkTally;
use crate::store::ops::Spent;

/// The problems and results of a period, and the unfinished tasks. Values that look secret are masked.
///
/// The lists are bounded, and `counts` has the exact numbers. Times are Unix seconds in Rust, and RFC 3339 in JSON.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Report {
    /// The summary in one line, such as `Since 22:10: 9 ready, 2 need you · $4.12`.
    pub headline: String,
    /// The start of the period.
    #[serde(serialize_with = "timestamp::serialize")]
    #[schemars(with = "String")]
    pub since: f64,
    /// When the report was made.
    #[serde(serialize_with = "timestamp::serialize")]
    #[schemars(with = "String")]
    pub until: f64,
    /// The exact numbers.
    pub counts: ReportCounts,
    /// The cost of all attempts that ended in the period, including those of retried and removed tasks.
    pub cost: ReportCost,
    /// The same cost, broken down by payer. Attempts without a known payer come last.
    pub cost_by_payer: Vec<PayerCost>,
    /// Tasks that failed, timed out, expired, lost a dependency, completed with a warning, or cannot be merged. Questions and open branches stay after their period. Those that need a reply come first, then the oldest.
    pub attention: Vec<ReportedTask>,
    /// Waiting tasks that no worker can start.
    pub blocked: Vec<BlockedTasks>,
    /// The limits that are closed now.
    pub closed_limits: Vec<ClosedLimit>,
    /// The GPUs that are set aside, or were when their worker stopped in the period.
    pub set_aside_gpus: Vec<SetAsideGpu>,
    /// The limits that have a bound or a known weekly usage.
    pub quotas: Vec<Quota>,
    /// The scheduled times that got no task.
    pub missed_runs: Vec<MissedRuns>,
    /// The worktrees that are still on disk after their tasks have ended, also from before the period.
    pub kept_worktrees: Vec<KeptWorktree>,
    /// Tasks that completed without a warning, or were merged in spite of one. Oldest first.
    pub done: Vec<ReportedTask>,
    /// Tasks from before the period whose work the user has neither taken nor discarded. Oldest first.
    pub still_open: Vec<ReportedTask>,
    /// The merged branches that the user has not taken.
    pub merged_branches: Vec<MergedBranch>,
    /// The merged branches that have left out a commit of yours in the period.
    pub set_aside_branches: Vec<SetAsideBranch>,
    /// Tasks that somebody cancelled. Oldest first.
    pub cancelled: Vec<ReportedTask>,
    /// The tasks that are running now.
    pub running: Vec<RunningTask>,
    /// The tasks that are waiting now, grouped by reason.
    pub waiting: Vec<WaitingTasks>,
    /// The batches, oldest first. Each stands for its tasks, except for ended ones with an answer or a branch.
    pub batches: Vec<ReportedBatch>,
    /// The states of the results behind `counts.done` and `counts.still_open` that have a branch.
    #[serde(skip)]
    pub(crate) states: WorkTally,
    /// The part of `counts.waiting` that the overview counts apart.
    #[serde(skip)]
    pub(crate) interrupted: usize,
    #[serde(skip)]
    pub(crate) zone: TimeZone,
}

/// The exact numbers of a report.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ReportCounts {
    /// Tasks that completed without a warning.
    pub done: usize,
    /// Those of them that are in a merged branch.
    pub merged: usize,
    /// Results from before the period that need no attention, and are neither taken nor discarded.
    pub still_open: usize,
    /// Ended tasks that need attention.
    pub attention: usize,
    /// Tasks that somebody cancelled.
    pub cancelled: usize,
    /// Tasks that did not end well but were retried or replied to, and those whose branch a reply has continued. They are not listed.
    pub superseded: usize,
    /// Running tasks.
    pub running: usize,
    /// Waiting tasks, and interrupted ones.
    pub waiting: usize,
    /// Kept worktrees.
    pub kept_worktrees: usize,
}

/// What coding agents have reported as their cost.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ReportCost {
    /// The price in dollars, if any attempt reported one.
    pub usd: Option<f64>,
    /// The tokens that were read.
    pub input_tokens: i64,
    /// The tokens that were written.
    pub output_tokens: i64,
    /// Whether this is a lower bound: an attempt ended before it reported, or only some agents report a price.
    pub is_partial: bool,
}

impl From<&Spent> for ReportCost {
    fn from(spent: &Spent) -> ReportCost {
        ReportCost {
            usd: spent.usd.map(rounded_usd),
            input_tokens: spent.input_tokens,
            output_tokens: spent.output_tokens,
            is_partial: spent.unreported > 0 || spent.usd.is_some() && spent.unpriced > 0,
        }
    }
}

/// Waiting tasks that cannot start until somebody acts.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct BlockedTasks {
    /// The id of one of them.
    pub task_id: String,
    /// How many there are. If the queue is very long, there may be more.
    pub count: usize,
    /// Why, and what to do.
    pub reason: String,
    #[serde(skip)]
    pub(crate) label: String,
}

/// A closed limit, or the limit of an account that cannot be used.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ClosedLimit {
    /// Its name.
    pub name: String,
    /// Why it is closed.
    pub reason: Option<String>,
    /// When it opens by itself. Absent if somebody has to open it.
    #[serde(serialize_with = "timestamp::serialize_option")]
    #[schemars(with = "Option<String>")]
    pub opens_at: Option<f64>,
}

/// A GPU that tasks do not get, because it is lost or keeps failing them.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct SetAsideGpu {
    /// The host that has it.
    pub host: String,
    /// Its index, or the id of a MIG instance.
    pub id: String,
    /// Why, with the last error, the next probe and what to do.
    pub reason: String,
    /// The latest tasks that have failed on it.
    pub task_ids: Vec<String>,
}

/// A worktree with work that is on no branch.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct KeptWorktree {
    /// The id of its task.
    pub task_id: String,
    /// The name of the task, or a prefix of its id.
    pub label: String,
    /// The host that has it.
    pub host: String,
    /// Its directory.
    pub path: String,
    /// Its disk space.
    pub bytes: Option<u64>,
    /// Why it was kept.
    pub reason: Option<String>,
    /// False if the commit failed, so that the task's changes are only here.
    pub is_committed: bool,
    #[serde(skip)]
    pub(crate) is_on_other_host: bool,
}

/// A running task in a report.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct RunningTask {
    /// Its id.
    pub id: String,
    /// Its name, or a prefix of its id.
    pub label: String,
    /// The title of a coding agent's work.
    pub title: Option<String>,
    /// Its command or prompt, in one line.
    pub command: String,
    /// How long the current attempt has run.
    pub seconds: Option<f64>,
    /// The host on which it is running.
    pub host: Option<String>,
    #[serde(skip)]
    pub(crate) is_remote: bool,
}

/// Tasks that wait for the same reason.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct WaitingTasks {
    /// The id of the first.
    pub task_id: String,
    /// Its name, or a prefix of its id.
    pub label: String,
    /// How many there are. If the queue is very long, there may be more.
    pub count: usize,
    /// The reason, in a few words.
    pub reason: String,
}

impl Report {
    /// The report of a store that does not exist yet. Without `since`, it has the default period.
    pub fn empty(since: Option<f64>, now: f64) -> Report {
        let zone = TimeZone::system();
        let report = Report {
            headline: String::new(),
            since: since.unwrap_or_else(|| period::start(now, None, &zone)),
            until: now,
            counts: ReportCounts::default(),
            cost: ReportCost::default(),
            cost_by_payer: Vec::new(),
            attention: Vec::new(),
            blocked: Vec::new(),
            closed_limits: Vec::new(),
            set_aside_gpus: Vec::new(),
            quotas: Vec::new(),
            missed_runs: Vec::new(),
            kept_worktrees: Vec::new(),
            done: Vec::new(),
            still_open: Vec::new(),
            merged_branches: Vec::new(),
            set_aside_branches: Vec::new(),
            cancelled: Vec::new(),
            running: Vec::new(),
            waiting: Vec::new(),
            batches: Vec::new(),
            states: WorkTally::default(),
            interrupted: 0,
            zone,
        };
        report.with_headline()
    }
}
