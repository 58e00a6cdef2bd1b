//! The worktree, the branch and the diff of a task: in words, and as the JSON that all interfaces share.

use std::collections::HashMap;

use leasehold::client::{Changes, TaskDetail};
use leasehold::internal::TaskSettingsExt;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::notation::size_in_words;
use leasehold::internal::domain::secret::masked;
use leasehold::internal::domain::words::plural;
use leasehold::internal::domain::worktree::{DiffStat, FileChange, TARGET, TreeState, Worktree};
use leasehold::internal::store::Run;
use leasehold::{Error, Queue};
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) const NO_CHANGES: &str = "no changes";
const NOT_IMPORTED: &str = "not imported";
pub(crate) const NOT_COMMITTED: &str = "not committed";

/// The git worktree of a task. Until the task starts, it has only what the submit has found.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct TaskWorktree {
    /// not_created, active, kept or removed.
    pub state: &'static str,
    /// The host that has the tree.
    pub host: Option<String>,
    /// The root of the user's checkout.
    pub repository: Option<String>,
    /// The directory of the tree, while it exists.
    pub path: Option<String>,
    /// The id of the commit that the work starts from.
    pub base: Option<String>,
    /// The branch or revision that named the base.
    pub base_name: Option<String>,
    /// The id of the task on whose branch this one builds.
    pub base_task: Option<String>,
    /// Whether the checkout had uncommitted changes at the submit. The base lacks them.
    pub base_lacks_changes: bool,
    /// The command that prepares a new tree. Values that look secret are hidden.
    pub setup: Option<Vec<String>>,
    /// The branch. null before the start, and if the task changed nothing.
    pub branch: Option<String>,
    /// The id of the last known commit of the branch.
    pub head: Option<String>,
    /// Whether the work of the latest attempt is on the branch. False while it runs, and if the commit failed.
    pub is_committed: bool,
    /// The size of the committed change. For a reply it includes the earlier tasks of the session.
    pub stat: Stat,
    /// Why the tree is kept after the task has ended.
    pub kept_reason: Option<String>,
    /// The disk space of a kept tree.
    pub kept_bytes: Option<u64>,
    /// The URL of the repository, if the task ran in its worker's own clone, or may do so.
    pub remote: Option<String>,
    /// Whether its branch is still only in the store. `leasehold wait TASK` in the submitter's repository imports it.
    pub awaits_import: bool,
    /// A reply that has not started takes its base from the session's branch.
    #[serde(skip)]
    is_reply: bool,
    #[serde(skip)]
    pub branch_in_words: Option<String>,
}

impl TaskWorktree {
    pub(crate) fn of(detail: &TaskDetail) -> Option<TaskWorktree> {
        let (tree, options) = (detail.worktree.as_ref(), detail.worktree_options());
        // A merge has the options of its task, but neither that base nor a branch.
        if tree.is_none() && options.is_none() || detail.task.is_merge() {
            return None;
        }
        let options = options.cloned().unwrap_or_default();
        let is_reply = detail.settings.as_ref().is_some_and(|all| all.reply_to().is_some());
        let origin = options.origin.as_ref();
        let own_base = origin.filter(|_| options.base_task.is_none());
        let (base, base_name) = match (tree, own_base) {
            (Some(tree), _) => (Some(tree.base.clone()), Some(tree.base_name.clone())),
            (None, Some(origin)) => (Some(origin.commit.clone()), Some(origin.name.clone())),
            (None, None) => (None, options.base.clone()),
        };
        let repository = tree.map(|tree| &tree.repository).or(origin.map(|it| &it.repository));
        Some(TaskWorktree {
            state: tree.map_or("not_created", |tree| tree.state.as_str()),
            host: tree.map(|tree| tree.host.clone()),
            repository: repository.cloned(),
            path: tree.filter(|it| it.state != TreeState::Removed).map(|it| it.path.clone()),
            base_lacks_changes: own_base.is_some_and(|origin| origin.has_uncommitted),
            base,
            base_name,
            branch: tree.and_then(|tree| tree.branch.clone()),
            head: tree.map(|tree| tree.head.clone()),
            is_committed: tree.is_some_and(|tree| tree.is_committed),
            stat: tree.map(|tree| tree.stat.into()).unwrap_or_default(),
            kept_reason: tree.and_then(|tree| tree.kept_reason.as_deref()).map(masked),
            kept_bytes: tree.and_then(|tree| tree.kept_bytes),
            remote: match tree {
                Some(tree) => tree.remote.clone(),
                None => detail.settings.as_ref().and_then(|settings| settings.remote()),
            },
            awaits_import: tree.is_some_and(Worktree::awaits_import),
            base_task: options.base_task,
            setup: options.setup,
            branch_in_words: tree.and_then(Worktree::branch_in_words),
            is_reply,
        })
    }

    /// Such as `main (7bcd8a5), without the checkout's uncommitted changes`.
    pub(crate) fn base_in_words(&self, detail: &TaskDetail) -> String {
        let name = self.base_name.as_deref().unwrap_or("HEAD");
        let words = match (&self.base, &self.base_task) {
            _ if self.is_reply && self.head.is_none() => {
                return "the branch of the session's earlier tasks".into();
            }
            (Some(commit), _) if commit.starts_with(name) => format!("{commit:.7}"),
            (Some(commit), _) => format!("{name} ({commit:.7})"),
            (None, Some(id)) => {
                let task = detail.dependencies.iter().find(|task| task.id == *id);
                let name = task.and_then(|task| task.name.clone());
                format!("the branch of {}", name.unwrap_or_else(|| format!("{id:.8}")))
            }
            (None, None) => format!("{name}, as it is when the task starts"),
        };
        match self.base_lacks_changes {
            true => words + ", without the checkout's uncommitted changes",
            false => words,
        }
    }

    pub(crate) fn setup_in_words(&self) -> Option<String> {
        let words: Vec<String> = self.setup.as_ref()?.iter().map(|word| quoted(word)).collect();
        Some(masked(&words.join(" ")))
    }

    /// The size of a kept tree, and why it is kept.
    pub(crate) fn kept_in_words(&self) -> Option<String> {
        let (reason, size) = (self.kept_reason.as_ref()?, self.kept_bytes.map(size_in_words));
        Some(size.map_or_else(|| reason.clone(), |size| format!("{size}; {reason}")))
    }

    /// The command that imports the branch, if that is the next step.
    pub(crate) fn import_command(&self, detail: &TaskDetail) -> Option<String> {
        let is_due = self.awaits_import && detail.task.has_ended();
        is_due.then(|| format!("leasehold wait {}", detail.summary.short_id))
    }
}

/// Where a task runs. With a worktree that is not `cwd`, but its counterpart in the tree, while that exists.
pub(crate) fn directory_of(detail: &TaskDetail) -> Option<String> {
    let settings = detail.settings.as_ref().filter(|_| !detail.task.is_merge())?;
    let Some(worktree) = TaskWorktree::of(detail) else { return settings.cwd.clone() };
    let Some(repository) = worktree.repository else { return settings.cwd.clone() };
    let origin = settings.worktree.as_ref().and_then(|options| options.origin.as_ref());
    let inside = || settings.cwd.as_ref()?.strip_prefix(&repository)?.strip_prefix('/');
    let subdirectory = origin.map(|origin| origin.subdirectory.as_str()).or_else(inside);
    let subdirectory =
        subdirectory.map(|it| it.trim_end_matches('/')).filter(|it| !it.is_empty())?;
    Some(match worktree.path {
        Some(path) => format!("{path}/{subdirectory}"),
        None => format!("{subdirectory}/ in the worktree"),
    })
}

/// The size of a change.
#[derive(Debug, Clone, Copy, Default, Serialize, JsonSchema)]
pub(crate) struct Stat {
    /// The number of changed files.
    pub files: u64,
    /// The number of added lines.
    pub insertions: u64,
    /// The number of removed lines.
    pub deletions: u64,
}

impl From<DiffStat> for Stat {
    fn from(stat: DiffStat) -> Stat {
        Stat { files: stat.files, insertions: stat.insertions, deletions: stat.deletions }
    }
}

impl Stat {
    /// Such as `2 files, +14 −3`.
    pub(crate) fn words(self) -> String {
        format!("{}, +{} −{}", plural(self.files, "file"), self.insertions, self.deletions)
    }
}

/// The worktrees of the tasks of a list, by their ids. A list without any costs no query.
pub(crate) async fn worktrees_of(
    queue: &Queue,
    tasks: impl IntoIterator<Item = &Run>,
) -> Result<HashMap<String, Worktree>, Error> {
    let tasks = tasks.into_iter().filter(|task| task.execution_target.as_deref() == Some(TARGET));
    let ids: Vec<String> = tasks.map(|task| task.id.clone()).collect();
    if ids.is_empty() { Ok(HashMap::new()) } else { queue.located_worktrees(ids).await }
}

/// What an ended task has left, for a list: `leasehold/login +14 −3`, `no changes` or `not committed`.
pub(crate) fn left_by(task: &Run, tree: &Worktree) -> Option<String> {
    task.has_ended().then(|| match tree.branch_in_words() {
        _ if !tree.is_committed => NOT_COMMITTED.into(),
        Some(branch) => {
            format!("{branch} +{} −{}", tree.stat.insertions, tree.stat.deletions)
        }
        None => NO_CHANGES.into(),
    })
}

/// What an ended task has left, as a sentence.
pub(crate) fn sentence(tree: &Worktree) -> String {
    let left = match tree.branch_in_words() {
        _ if !tree.is_committed => {
            return format!("the work is not committed; it is in {}", tree.path);
        }
        Some(_) if tree.awaits_import() => {
            format!(
                "committed on {} ({}), {NOT_IMPORTED}",
                tree.host,
                Stat::from(tree.stat).words()
            )
        }
        Some(branch) if tree.remote.is_some() => {
            format!("imported {branch} from {} ({})", tree.host, Stat::from(tree.stat).words())
        }
        Some(branch) => format!("committed to {branch} ({})", Stat::from(tree.stat).words()),
        None => NO_CHANGES.into(),
    };
    match tree.state {
        TreeState::Kept => format!("{left}; the worktree is kept in {}", tree.path),
        _ => left,
    }
}

/// What a reader must know about the source of a diff.
pub(crate) fn notes(changes: &Changes, task: &Run) -> Vec<String> {
    let Worktree { path, host, kept_reason, .. } = &changes.worktree;
    let copy =
        |why| format!("this is the copy in the store, since git cannot show the diff: {why}");
    let uncommitted = match kept_reason {
        _ if changes.lacks_uncommitted() => {
            Some(format!("uncommitted work in {path} on {host} is not shown"))
        }
        _ if !changes.includes_uncommitted => None,
        Some(why) => Some(format!("this work is not committed, and is kept in {path}: {why}")),
        None if task.has_ended() => Some(format!("this work is not committed; it is in {path}")),
        None => Some("the task has not ended; this includes its uncommitted work".into()),
    };
    changes.git_error.iter().map(copy).chain(uncommitted).map(|note| masked(&note)).collect()
}

/// The changes of a task since its base. For a reply they include the earlier tasks of the session.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct TaskDiff {
    /// The branch. null if the task changed nothing.
    pub branch: Option<String>,
    /// The id of the commit that the work started from.
    pub base: String,
    /// The branch or revision that named the base.
    pub base_name: String,
    /// The id of the last known commit of the branch.
    pub head: String,
    /// The size of the whole change.
    pub stat: Stat,
    /// The changed files. The copy in the store has the first 1000.
    pub files: Vec<ChangedFile>,
    /// The patch in git's format. Bytes that are not UTF-8 are replaced.
    pub patch: String,
    /// Whether `patch` lacks lines. In the copy in the store, the largest files lack their ends.
    pub is_truncated: bool,
    /// Whether it includes work that is not on the branch.
    pub includes_uncommitted: bool,
    /// Whether git cannot show the diff, so that this is the copy in the store.
    pub is_stored_copy: bool,
    /// What a reader should know, such as why this is the stored copy.
    pub notes: Vec<String>,
}

/// One file of a diff.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ChangedFile {
    /// The path, relative to the root of the repository.
    pub path: String,
    /// The earlier path of a renamed file.
    pub old_path: Option<String>,
    /// The number of added lines. null for a binary file.
    pub insertions: Option<u64>,
    /// The number of removed lines. null for a binary file.
    pub deletions: Option<u64>,
}

impl From<FileChange> for ChangedFile {
    fn from(FileChange { path, old_path, insertions, deletions, .. }: FileChange) -> ChangedFile {
        ChangedFile { path, old_path, insertions, deletions }
    }
}

impl TaskDiff {
    pub(crate) fn of(changes: Changes, task: &Run) -> TaskDiff {
        let notes = notes(&changes, task);
        let Changes { worktree, diff, includes_uncommitted, git_error, .. } = changes;
        TaskDiff {
            branch: worktree.branch,
            base: worktree.base,
            base_name: worktree.base_name,
            head: worktree.head,
            stat: diff.stat.into(),
            files: diff.files.into_iter().map(Into::into).collect(),
            patch: diff.patch,
            is_truncated: diff.is_truncated,
            includes_uncommitted,
            is_stored_copy: git_error.is_some(),
            notes,
        }
    }
}
