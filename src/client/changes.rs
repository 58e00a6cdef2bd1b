//! The changes of a task, from the best source that this host has.

use std::fmt;
use std::path::Path;

use super::merge::inbox::Entry;
use super::worktrees::read_diff;
use super::{Queue, TaskDetail};
use crate::config::host_name;
use crate::domain::worktree::{Diff, TreeState, Worktree, WorktreeOptions};
use crate::error::Error;
use crate::off_thread::off_thread;
use crate::store::ops::StoredResult;
use crate::worktree::{DiffRange, RawDiff, Repository};

/// What [`Queue::changes`] has found.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Changes {
    /// The worktree and the branch.
    pub worktree: Worktree,
    /// The changes since the base. For a reply they include the earlier tasks of the session.
    pub diff: Diff,
    /// The patch, with git's exact bytes unless it is the stored copy.
    pub bytes: Vec<u8>,
    /// Whether the diff was read from the tree, so that it includes uncommitted work.
    pub includes_uncommitted: bool,
    /// Why git cannot show the diff. It is then the copy in the store.
    pub git_error: Option<String>,
    pub(super) range: Option<DiffRange>,
}

impl Changes {
    fn from_git(worktree: Worktree, raw: RawDiff, includes_uncommitted: bool) -> Changes {
        let (bytes, range) = (raw.patch.clone(), Some(raw.range.clone()));
        Changes {
            worktree,
            diff: raw.decoded(),
            bytes,
            includes_uncommitted,
            git_error: None,
            range,
        }
    }

    /// Whether the tree may have work that the diff lacks, for example because it is on another host.
    pub fn lacks_uncommitted(&self) -> bool {
        !self.worktree.is_committed && !self.includes_uncommitted
    }

    /// Whether `git apply` could accept the patch and yet produce other files: it is cut, or bytes in it were replaced.
    pub fn is_unsafe_to_apply(&self) -> bool {
        let is_lossy = || self.diff.patch.contains(char::REPLACEMENT_CHARACTER);
        self.diff.is_truncated || self.git_error.is_some() && is_lossy()
    }

    /// Whether this is the stored copy of a diff with binary files, whose contents the store does not keep.
    pub fn lacks_binary_files(&self) -> bool {
        self.git_error.is_some() && self.diff.files.iter().any(|file| file.insertions.is_none())
    }
}

/// Why a task has no diff. It displays as a sentence for users.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum NoDiff {
    /// The task runs without a worktree.
    NoWorktree,
    /// The task has not got its worktree yet.
    NotStarted,
    /// The task has ended before it got its worktree.
    NeverStarted,
    /// git cannot show it, and the store has no copy. The text says why, and where uncommitted work is.
    Unavailable(String),
}

impl fmt::Display for NoDiff {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            NoDiff::NoWorktree => f.write_str("the task has no worktree, so it has no diff"),
            NoDiff::NotStarted => f.write_str("the task has not started, so it has no diff yet"),
            NoDiff::NeverStarted => {
                f.write_str("the task ended before its worktree was created, so it has no diff")
            }
            NoDiff::Unavailable(why) => f.write_str(why),
        }
    }
}

impl Queue {
    /// Returns a task's changes with at most `limit` bytes of the patch. Without a limit the patch has binary files too.
    ///
    /// This asks git, which also sees the uncommitted work of a running task, and commits that were added to an open branch. If git
    /// cannot show the changes, for example on another host, it returns the [stored diff](Queue::diff).
    ///
    /// # Errors
    /// [`Error::NotFound`] when there is no such task, [`Error::Store`] when the store cannot be read.
    pub async fn changes(
        &self,
        id: &str,
        limit: Option<usize>,
    ) -> Result<Result<Changes, NoDiff>, Error> {
        let task = self.task(id).await?;
        let source = if task.is_merge() { task.id.clone() } else { self.source_of(&task).await? };
        let entry = self.inbox_of(vec![source]).await?.pop();
        // A repair belongs to the turn before it, and a reply that has not started has the work so far.
        let latest = entry.filter(|Entry { stored, .. }| {
            let is_repaired = stored.task.id == id && stored.tree.is_committed;
            is_repaired || stored.tree.task_id == id || !stored.task_ids.contains(&task.id)
        });
        let id = latest.as_ref().map_or(id, |entry| &entry.stored.tree.task_id);
        let Some(worktree) = self.located_worktrees(vec![id.into()]).await?.remove(id) else {
            if let Some(request) = task.merge_request() {
                let why = format!("a merge has no diff of its own; see that of {}", request.name);
                return Ok(Err(NoDiff::Unavailable(why)));
            }
            return Ok(Err(self.why_no_diff(id).await?));
        };
        let is_committed = worktree.is_committed;
        // The stored range knows nothing of what the user has taken since, or of a repair that other work has shared.
        let is_computed = |entry: &&Entry| {
            let has_turns = entry.git.is_taken() && !entry.stored.work.earlier.is_empty();
            is_committed && (entry.location().is_open() || entry.git.is_on_offer() || has_turns)
        };
        if let Some(entry) = latest.as_ref().filter(is_computed)
            && let Some((raw, head)) = open_diff(entry.stored.clone(), limit).await
        {
            let mut changes = Changes::from_git(Worktree { head, ..worktree }, raw, false);
            changes.worktree.stat = changes.diff.stat;
            return Ok(Ok(changes));
        }
        let changes = self.changes_of(worktree, limit).await?;
        // The attempt may have ended meanwhile, and its tree may have been deleted under git.
        if !is_committed
            && let Some(ended) = self.worktree(id).await?.filter(|now| now.is_committed)
        {
            return self.changes_of(ended, limit).await;
        }
        Ok(changes)
    }

    async fn changes_of(
        &self,
        worktree: Worktree,
        limit: Option<usize>,
    ) -> Result<Result<Changes, NoDiff>, Error> {
        let why = match read_diff(&worktree, limit).await {
            Ok(raw) => {
                let includes_uncommitted = !worktree.is_committed
                    && worktree.state != TreeState::Removed
                    && Path::new(&worktree.path).is_dir();
                return Ok(Ok(Changes::from_git(worktree, raw, includes_uncommitted)));
            }
            Err(_) if worktree.remote.is_some() && !self.is_here(&worktree) => {
                "its branch is not imported here".into()
            }
            Err(_) if worktree.remote.is_none() && worktree.host != host_name() => {
                format!("the repository is on {}", worktree.host)
            }
            Err(why) => why,
        };
        let Some(mut diff) = self.diff(&worktree.task_id).await? else {
            let lack = match worktree.is_committed {
                true => "the store has no copy of the diff".into(),
                false => format!("the work in {} is not committed", worktree.path),
            };
            return Ok(Err(NoDiff::Unavailable(format!("{lack}, and git cannot show it: {why}"))));
        };
        if let Some(limit) = limit.filter(|limit| *limit < diff.patch.len()) {
            let last = diff.patch.as_bytes()[..limit].iter().rposition(|byte| *byte == b'\n');
            diff.patch.truncate(last.map_or(0, |last| last + 1));
            diff.is_truncated = true;
        }
        let (bytes, git_error) = (diff.patch.clone().into_bytes(), Some(why));
        Ok(Ok(Changes {
            worktree,
            diff,
            bytes,
            includes_uncommitted: false,
            git_error,
            range: None,
        }))
    }

    async fn why_no_diff(&self, id: &str) -> Result<NoDiff, Error> {
        let detail = self.detail(id).await?;
        Ok(match detail.worktree_options() {
            None => NoDiff::NoWorktree,
            Some(_) if detail.task.has_ended() => NoDiff::NeverStarted,
            Some(_) => NoDiff::NotStarted,
        })
    }
}

async fn open_diff(result: StoredResult, limit: Option<usize>) -> Option<(RawDiff, String)> {
    let StoredResult { tree, work, base_branch, .. } = result;
    let read = move || {
        let repository = Repository::read(&tree.repository)?;
        repository.open_diff(
            &repository.target(&base_branch)?,
            &work,
            &tree.base_name,
            limit.unwrap_or(usize::MAX),
        )
    };
    off_thread(read).await.ok()?.ok()?
}

impl TaskDetail {
    /// The worktree options, unless they are only an agent's default and its worker has found no repository.
    pub fn worktree_options(&self) -> Option<&WorktreeOptions> {
        let options = self.settings.as_ref()?.worktree.as_ref()?;
        let was_undecided = options.is_default && options.origin.is_none();
        let ran_in_place = was_undecided && self.task.lease_attempts > 0 && self.worktree.is_none();
        (!ran_in_place).then_some(options)
    }
}
