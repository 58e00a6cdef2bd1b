//! Merges and discards: in words, and as the JSON that all interfaces share.

use leasehold::client::{LeftOut, MergeReport, TaskResult};
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::secret::masked;
use leasehold::internal::domain::settings::TaskSettings;
use leasehold::internal::domain::why::{Finding, Short};
use leasehold::internal::mirror::users_path;
use schemars::JsonSchema;
use serde::Serialize;

const MERGED_PREFIX: &str = "leasehold-merged/";
pub(crate) const REPAIR: &str = "repair";
/// Options that the queue sets for itself.
pub(crate) const INTERNAL_OPTIONS: [&str; 9] = [
    REPAIR,
    "base_tip",
    "has_max_failures",
    "li_branch",
    "merge_repository",
    "min_isolation",
    "resumes",
    "source",
    "update_base",
];

/// What to do with a result.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Decision {
    Merge,
    Discard,
}

impl Decision {
    pub(crate) fn verb(self) -> &'static str {
        if self == Decision::Merge { "merge" } else { "discard" }
    }
}

/// The outcome of a merge or discard request.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "MergeReport")]
pub(crate) struct Merges {
    /// The new merge tasks. For a discard they are reverts, and it takes effect only when they complete.
    pub queued: Vec<QueuedMerge>,
    /// The results that are discarded now.
    pub discarded: Vec<DiscardedResult>,
    /// The tasks that were left alone.
    pub skipped: Vec<SkippedResult>,
    pub warnings: Vec<String>,
}

/// A queued merge or revert.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct QueuedMerge {
    /// The id of the new task.
    pub id: String,
    /// The id of the task whose result it merges or reverts.
    pub task: String,
    /// The merged branch.
    pub branch: String,
    /// The same as a sentence.
    pub message: String,
}

/// A discarded result.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct DiscardedResult {
    /// The id of its task.
    pub task: String,
    /// The deleted branch.
    pub branch: Option<String>,
    /// Its last commit, which stays recoverable for 30 days.
    pub commit: Option<String>,
    /// The same as a sentence.
    pub message: String,
}

/// A task that a merge or a discard did not apply to.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SkippedResult {
    /// Its id.
    pub task: String,
    /// Its name, and the reason.
    pub message: String,
}

impl Merges {
    pub(crate) fn of(report: &MergeReport, decision: Decision) -> Merges {
        let queued = report.queued.iter().map(|queued| {
            let (task, id, branch) = (&queued.task, queued.id.clone(), queued.branch.clone());
            let message = match decision {
                Decision::Merge => format!("{task}: merge into {branch} queued as {id:.8}"),
                Decision::Discard => format!(
                    "{task}: revert in {branch} queued as {id:.8}; it is discarded only if that task completes"
                ),
            };
            QueuedMerge { id, task: task.id.clone(), branch, message }
        });
        let discarded = report.discarded.iter().map(|gone| {
            let (task, branch, commit) = (&gone.task, gone.branch.clone(), gone.commit.clone());
            // A laptop can restore a branch only in a clone that it has.
            let place = match &gone.other_repository {
                Some(path) => users_path(path).map(|path| format!("-C {} ", quoted(&path))),
                None => Some(String::new()),
            };
            let message = match (&branch, commit.as_ref().zip(place)) {
                (Some(branch), Some((commit, place))) => format!(
                    "{task}: deleted {branch}; for 30 days, `git {place}branch {} {commit:.12}` restores it",
                    quoted(branch)
                ),
                (Some(branch), None) => format!("{task}: deleted {branch}"),
                (None, _) => format!("{task}: discarded"),
            };
            DiscardedResult { task: task.id.clone(), branch, commit, message }
        });
        let skipped = |left: &LeftOut| SkippedResult {
            task: left.task.id.clone(),
            message: masked(&format!("skipped {left}")),
        };
        Merges {
            queued: queued.collect(),
            discarded: discarded.collect(),
            skipped: report.skipped.iter().map(skipped).collect(),
            warnings: report.warnings.clone(),
        }
    }

    /// A sentence for each change.
    pub(crate) fn changes(&self) -> impl Iterator<Item = &String> {
        let queued = self.queued.iter().map(|queued| &queued.message);
        queued.chain(self.discarded.iter().map(|gone| &gone.message))
    }
}

/// The branch that a task with the option `merge` goes to. A dry run and a schedule may not know their base yet.
pub(crate) fn destination(settings: &TaskSettings) -> Option<String> {
    let tree = settings.worktree.as_ref().filter(|_| settings.options.merge)?;
    let base = tree.origin.as_ref().map(|origin| &origin.name).or(tree.base.as_ref());
    let base = base
        .filter(|base| *base != "HEAD")
        .map_or("BASE", |base| base.trim_start_matches("refs/heads/"));
    Some(format!("{MERGED_PREFIX}{}", base.trim_start_matches(MERGED_PREFIX)))
}

pub(crate) fn has_check(settings: &TaskSettings) -> bool {
    settings.contract.as_ref().is_some_and(|contract| contract.check.is_some())
}

/// The merge status, with the id of the merge task.
pub(crate) fn standing(result: &TaskResult) -> String {
    let task = result.merge_task.as_ref().map(|id| format!("; see task {id:.8}"));
    masked(&result.in_words()) + &task.unwrap_or_default()
}

/// The same for `why`.
pub(crate) fn finding(result: &TaskResult) -> Finding {
    Finding { check: "result", blocks: false, what: standing(result), short: Short::default() }
}
