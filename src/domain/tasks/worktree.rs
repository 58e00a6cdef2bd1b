//! What a task asks of its git worktree, and what it leaves on its branch.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::domain::text::notation::excerpt;
use crate::domain::text::stored_names::stored_names;
use crate::domain::text::words::short_id;

/// The execution target of tasks with a worktree.
pub const TARGET: &str = "local_worktree";
/// File systems limit a name to 255 bytes, and git appends `.lock` to it.
const MAX_BRANCH_BYTES: usize = 200;

/// The worktree options of a task.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct WorktreeOptions {
    /// The revision to start from. Absent means `HEAD`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub base: Option<String>,
    /// The task on whose branch this one builds. The submit replaces a name by the id.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub base_task: Option<String>,
    /// The program that prepares a new tree, and its arguments.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub setup: Option<Vec<String>>,
    /// Whether this is only an agent's default. It then does not apply outside a repository.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_default: bool,
    /// What the submit found. Absent for a schedule's task, or if only the worker has the directory.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub origin: Option<Origin>,
}

/// The repository of a task and its base, at the time of the submit.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Origin {
    /// The root of the checkout.
    pub repository: String,
    /// The task's directory, relative to the root.
    pub subdirectory: String,
    /// The id of the base commit.
    pub commit: String,
    /// The branch or revision that named the commit.
    pub name: String,
    /// Whether the checkout had changes that the commit lacks.
    pub has_uncommitted: bool,
}

impl WorktreeOptions {
    /// What an editing agent gets unless its submitter says otherwise.
    pub(crate) fn of_agent() -> WorktreeOptions {
        WorktreeOptions { is_default: true, ..WorktreeOptions::default() }
    }

    /// The first option that is not valid, its value, and what is allowed.
    pub(crate) fn problem(&self, has_cwd: bool) -> Option<(&'static str, String, &'static str)> {
        let is_unusable = |text: &&String| {
            text.trim().is_empty() || text.starts_with('-') || text.contains(char::is_control)
        };
        let is_empty = |argv: &&Vec<String>| {
            argv.first().is_none_or(|program| program.trim().is_empty())
                || argv.iter().any(|argument| argument.contains('\0'))
        };
        if !has_cwd {
            let rule = "give cwd (--cwd), a directory of a git repository";
            Some(("worktree", "used without a directory".into(), rule))
        } else if let Some(base) = self.base.as_ref().filter(is_unusable) {
            Some(("base", format!("{:?}", excerpt(base)), "give a branch, a tag or a commit"))
        } else if self.base.is_some() && self.base_task.is_some() {
            Some(("base", "used with base_task".into(), "give only one of them"))
        } else {
            let argv = self.setup.as_ref().filter(is_empty)?;
            Some(("setup", excerpt(&format!("{argv:?}")), "give a program and its arguments"))
        }
    }

    /// The options that count when an idempotency key is compared. A repeated submit may find another `HEAD`.
    pub(crate) fn as_requested(&self) -> Option<WorktreeOptions> {
        (!self.is_default).then(|| WorktreeOptions { origin: None, ..self.clone() })
    }
}

stored_names! {
    /// Whether the directory of a worktree exists.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    #[non_exhaustive]
    pub enum TreeState {
        /// A task is using it, or will use it again.
        Active = "active",
        /// Its task has ended, but it holds work that is on no branch.
        Kept = "kept",
        /// It was removed.
        Removed = "removed",
    }
}

/// The worktree and the branch of a task that has started.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Worktree {
    /// The task.
    pub task_id: String,
    /// The host that has the tree.
    pub host: String,
    /// The root of the user's checkout. With a `remote`, that is on another host.
    pub repository: String,
    /// The directory of the tree.
    pub path: String,
    /// The id of the commit that the work started from.
    pub base: String,
    /// The branch or revision that named the base.
    pub base_name: String,
    /// The branch. Absent if the task changed nothing.
    pub branch: Option<String>,
    /// The id of the branch's last known commit.
    pub head: String,
    /// Whether the work of the latest attempt is on the branch. False while it runs, and if the commit failed.
    pub is_committed: bool,
    /// The size of the change from `base` to `head`. For a reply it includes the earlier tasks of the session.
    pub stat: DiffStat,
    /// Whether the directory exists.
    pub state: TreeState,
    /// Why a tree is kept.
    pub kept_reason: Option<String>,
    /// The disk space of a kept tree.
    pub kept_bytes: Option<u64>,
    /// The URL of the repository, if the task ran in its worker's own clone. The user then has the branch only after an
    /// [import](crate::Queue::import_branches), which may give it another name.
    pub remote: Option<String>,
    pub(crate) imported: Option<Imported>,
    /// Where its diff starts, if the branch has taken in later commits of its base.
    pub(crate) diff_base: Option<String>,
    pub(crate) place: BranchPlace,
    pub(crate) attempt: i32,
    /// The id of the first task that used the tree. Its replies share it.
    pub(crate) tree_id: String,
    pub(crate) host_id: String,
}

/// Where the reader finds a task's branch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum BranchPlace {
    Here,
    /// In another repository than the reader's.
    Elsewhere,
    /// In a repository of this other host.
    OnHost(String),
    /// It was deleted, and its name may belong to other work by now.
    Gone,
}

/// The latest import of a task's branch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Imported {
    pub head: String,
    pub branch: String,
    pub host: String,
}

impl Worktree {
    /// Where a reader finds the work: `leasehold/login`, `leasehold/login in /srv/app`, `commit 7bcd8a5e01` or `not imported`.
    /// Nothing if the task changed nothing. See [`Queue::located_worktrees`](crate::Queue::located_worktrees).
    pub fn branch_in_words(&self) -> Option<String> {
        let branch = self.branch.as_ref()?;
        Some(match &self.place {
            _ if self.awaits_import() => "not imported".into(),
            BranchPlace::Here => branch.clone(),
            BranchPlace::Elsewhere => format!("{branch} in {}", self.repository),
            BranchPlace::OnHost(host) => format!("{branch} on {host}"),
            BranchPlace::Gone => format!("commit {:.10}", self.head),
        })
    }

    /// Whether it has work in a worker's clone that its submitter has not imported.
    pub fn awaits_import(&self) -> bool {
        self.remote.is_some() && self.head != self.base && !self.is_imported()
    }

    pub(crate) fn is_imported(&self) -> bool {
        self.imported.as_ref().is_some_and(|imported| imported.head == self.head)
    }

    pub(crate) fn imported_host(&self) -> Option<&String> {
        Some(&self.imported.as_ref()?.host)
    }

    /// Whether the latest attempt has ended and left nothing to review.
    pub fn has_no_changes(&self) -> bool {
        self.is_committed && self.branch.is_none()
    }
}

/// What a turn has taken in before it starts, so that its agent can be told.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct News {
    /// The commit that the agent has last seen.
    pub since: String,
    pub changed: BTreeSet<String>,
    /// The files that have conflict markers.
    pub conflicts: BTreeSet<String>,
}

/// The size of a change.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DiffStat {
    /// The number of changed files.
    pub files: u64,
    /// The number of added lines.
    pub insertions: u64,
    /// The number of removed lines.
    pub deletions: u64,
}

/// The changes of a task.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Diff {
    /// The size of the whole change.
    pub stat: DiffStat,
    /// The changed files. A stored diff lists at most 1000.
    pub files: Vec<FileChange>,
    /// The patch in git's format. Bytes that are not UTF-8 are replaced.
    pub patch: String,
    /// Whether `patch` lacks lines. In a stored diff, the largest files lack their ends.
    pub is_truncated: bool,
}

/// One file of a [`Diff`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct FileChange {
    /// The path, relative to the root of the repository.
    pub path: String,
    /// The earlier path of a renamed file.
    pub old_path: Option<String>,
    /// The number of added lines. Absent for a binary file.
    pub insertions: Option<u64>,
    /// The number of removed lines. Absent for a binary file.
    pub deletions: Option<u64>,
}

/// The last part of a task's branch: its name as far as git accepts it, or else the beginning of its id.
pub(crate) fn branch_stem(name: Option<&str>, task_id: &str) -> String {
    let id = short_id(task_id);
    let mut stem = String::new();
    for c in name.unwrap_or(&id).chars() {
        let is_plain = c.is_alphanumeric() || "_+".contains(c);
        let follows_word = !stem.is_empty() && !stem.ends_with(['.', '-']);
        if stem.len() < MAX_BRANCH_BYTES && (is_plain || follows_word) {
            stem.push(if is_plain || c == '.' { c } else { '-' });
        }
    }
    let stem = stem.trim_end_matches(['.', '-']);
    match stem.strip_suffix(".lock") {
        Some(start) => format!("{start}-lock"),
        None if stem.is_empty() => "task".into(),
        None => stem.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_task_name_becomes_a_valid_branch_name() {
        for (name, stem) in [
            ("todo.4", "todo.4"),
            ("größe", "größe"),
            ("fix/login", "fix-login"),
            ("a..b", "a.b"),
            ("a~1^:?*[\\b@{u}", "a-1-b-u"),
            ("Cargo.lock", "Cargo-lock"),
            ("done.", "done"),
        ] {
            assert_eq!(branch_stem(Some(name), "id"), stem);
        }
        assert_eq!(branch_stem(None, "15df84e0-b0a6"), "15df84e0");
        assert!(branch_stem(Some(&"語".repeat(100)), "id").len() < 240);
    }
}
