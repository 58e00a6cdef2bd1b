//! The directory of a worktree, its lock, and the record beside it.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use rustix::fs::fsync;
use serde::{Deserialize, Serialize};

use super::git::{Git, TIMEOUT};
use super::{Result, WorktreeError};
use crate::domain::diagnosis::Diagnosis;
use crate::domain::fnv::fnv;
use crate::domain::merge::{Candidate, Work};
use crate::domain::remote::Source;
use crate::domain::work::evidence::TestEvidence;
use crate::domain::worktree::{BranchPlace, DiffStat, News, TreeState, Worktree};
use crate::process::disk::{self, DirectoryLock, found};

pub(super) const RECORD: &str = "record";
/// Earlier releases use this extension. In a tree, `node .` loads `TREE.json` instead of the project, and succeeds.
const OLD_RECORD: &str = "json";
const LOCK: &str = "lock";
/// The file with the fingerprints of untracked files that existed before the task began.
pub(super) const BASELINE: &str = "files";
/// The directory with the environments and caches of a [prepared](super::project) tree.
pub(super) const ENVIRONMENT: &str = "env";
const LOCK_POLL: Duration = Duration::from_millis(20);
/// How long to wait for other workers' changes of the repository's worktrees and branches.
pub(super) const REPOSITORY_PATIENCE: Duration = Duration::from_secs(60);

/// The worktrees of one store, in `<state directory>/worktrees/`.
#[derive(Debug, Clone)]
pub(crate) struct Trees {
    pub(super) directory: PathBuf,
    pub(super) store_id: String,
}

impl Trees {
    pub(crate) fn new(state_dir: &Path, store_id: &str) -> Trees {
        // git and `/proc` report paths without symbolic links.
        let state_dir = fs::canonicalize(state_dir).unwrap_or_else(|_| state_dir.into());
        Trees { directory: state_dir.join("worktrees"), store_id: store_id.into() }
    }

    /// The path is short, because tests create sockets in it.
    pub(super) fn path(&self, tree_id: &str) -> PathBuf {
        let start: String = tree_id.chars().filter(char::is_ascii_alphanumeric).take(8).collect();
        let hash = fnv(format!("{} {tree_id}", self.store_id).as_bytes());
        let folded = hash.to_le_bytes().chunks(4).fold(0_u32, |all, part| {
            all ^ part.iter().fold(0, |word, byte| word << 8 | u32::from(*byte))
        });
        self.directory.join(format!("{start}-{folded:08x}"))
    }

    /// Reads the records without their locks, each with the path of its tree.
    pub(crate) fn records(&self) -> Vec<(PathBuf, Record)> {
        let files =
            fs::read_dir(&self.directory).into_iter().flatten().flatten().map(|entry| entry.path());
        let trees = files
            .filter(|file| file.extension().is_some_and(|end| end == RECORD || end == OLD_RECORD));
        trees
            .map(|file| file.with_extension(""))
            .filter_map(|path| Some((Record::read(&path).ok()??, path)))
            .filter(|(record, _)| record.store_id == self.store_id)
            .map(|(record, path)| (path, record))
            .collect()
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Stage {
    /// The checkout or the setup is incomplete. Nothing in the tree is the task's work.
    #[default]
    Creating,
    Ready,
    /// The deletion has begun. Missing files are no changes.
    Removing,
}

/// The state of a tree. It is stored outside the tree, where a sandboxed task cannot change it.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Record {
    pub store_id: String,
    pub tree_id: String,
    /// The task and the attempt that opened the tree last.
    pub task_id: String,
    pub attempt: i32,
    /// Whether that task is a reply that has changed no file.
    pub is_unchanged_reply: bool,
    pub(super) host_id: String,
    pub(super) host: String,
    pub(super) stage: Stage,
    /// The root of the user's checkout, or of the worker's own clone.
    pub repository: String,
    /// For a clone, the submitter's repository.
    pub sent_from: Option<Source>,
    /// The commit whose bundle this process has stored.
    #[serde(skip)]
    pub(super) sent: Option<String>,
    pub(super) subdirectory: String,
    /// The git directory that all worktrees of the repository share.
    pub(super) common_dir: PathBuf,
    pub base: String,
    pub(super) base_name: String,
    /// The branch that the work is meant for. With a base task, that is not `base_name`.
    pub(super) base_branch: String,
    /// The commit of that branch, for a tree in a worker's clone.
    pub(super) base_tip: Option<String>,
    pub(super) diff_base: Option<String>,
    /// The name of the branch, without `leasehold/` and a suffix.
    pub(super) stem: String,
    pub(super) branch: Option<String>,
    pub(super) head: String,
    /// The commit at which the tree was left after its work reached the branch. Absent while there may be other work.
    pub(super) committed: Option<String>,
    pub(super) stat: DiffStat,
    /// The first line of the next commit, and the agent's answer for its body.
    pub subject: String,
    #[serde(skip)]
    pub answer: String,
    /// The variables of git calls.
    pub(super) variables: Vec<(String, String)>,
    /// The filters that were configured before the task began.
    pub(super) filters: Vec<(OsString, OsString)>,
    /// The files of `.worktreeinclude`, and the instructions for agents.
    pub(super) included: Vec<OsString>,
    /// The dependencies from the checkout. They are never committed.
    pub(super) provided: Vec<OsString>,
    /// The places of ignored builds and test reports. An agent writes them only to test its work.
    pub(super) built: Vec<OsString>,
    /// Names the installed files that an agent has edited.
    pub(super) edited_dependencies: Option<String>,
    /// The links that the last commit left out.
    pub(super) links: Vec<OsString>,
    /// A hash of the setup command that has run. Earlier releases did not record it.
    pub(super) setup: Option<String>,
    /// A hash of the manifests that it has seen.
    pub manifests: Option<String>,
    /// What more runs of a check have shown in this attempt.
    pub diagnosis: Option<Diagnosis>,
    /// What the tests of this attempt's files prove.
    pub evidence: Option<TestEvidence>,
    /// The tree object of an agent's files, until their check has ended by itself.
    pub(super) in_check: Option<String>,
    /// The id of the last agent's task, and the tree object of the files that it began with.
    pub(super) begun: Option<(String, String)>,
    /// The user's stash when that agent's attempt began.
    pub(super) stash: Option<Vec<String>>,
    /// Why this attempt needs attention if it completes.
    pub warnings: Vec<String>,
    /// Why the runner could not prepare the tree in this attempt.
    pub problem: Option<String>,
    /// The free space of the disk when the tree did not fit.
    pub(super) too_few_bytes: Option<u64>,
    pub(super) kept: Option<Kept>,
    /// What a merge checks in this tree. Such a tree has no branch, and holds no work.
    pub candidate: Option<Candidate>,
    pub(super) merging: Option<Merging>,
    /// What this attempt has taken in since its agent last saw the tree.
    #[serde(skip)]
    pub news: Option<News>,
    /// Whether this attempt has left the files of its branch as they were.
    #[serde(skip)]
    pub is_unchanged_attempt: bool,
}

/// A merge that this attempt starts with.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Merging {
    /// The commit that is merged into the task's branch.
    pub onto: String,
    pub conflicts: BTreeSet<String>,
    /// The results that must survive it.
    pub works: Vec<Work>,
    /// The tree object that the agent starts from, and the index entries of its unresolved files.
    pub files: String,
    pub stages: Vec<OsString>,
    /// The commit of a merge that is finished already. Without one, the agent must finish it.
    pub commit: Option<String>,
    /// Whether the work keeps its base, as it does after the agent's own merge. Otherwise `onto` becomes that.
    pub keeps_base: bool,
    /// Whether the work has been merged as it is, so that the merge matters only if the agent changes something.
    pub is_work_merged: bool,
}

/// Why a tree outlives its task.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Kept {
    pub reason: String,
    pub bytes: u64,
    /// Whether it only waits for a process to leave it.
    pub is_in_use: bool,
}

impl Record {
    /// The old name stays until the next attempt, since the processes of this one may be of an earlier release.
    pub(crate) fn file(path: &Path) -> PathBuf {
        let [new, old] = [RECORD, OLD_RECORD].map(|extension| path.with_extension(extension));
        if old.exists() && !new.exists() { old } else { new }
    }

    pub(super) fn read(path: &Path) -> Result<Option<Record>> {
        let file = Record::file(path);
        let damaged =
            |error| WorktreeError::Failed(format!("{} is damaged: {error}", file.display()));
        found(fs::read(&file))?
            .map(|text| serde_json::from_slice(&text).map_err(damaged))
            .transpose()
    }

    /// Whether only the user may remove the tree.
    pub(crate) fn is_kept(&self) -> bool {
        self.kept.as_ref().is_some_and(|kept| !kept.is_in_use)
    }

    /// The merge that the agent of this attempt must finish.
    pub(super) fn open_merge(&self) -> Option<&Merging> {
        self.merging.as_ref().filter(|merging| merging.commit.is_none())
    }

    pub(super) fn is_provided(&self, path: &Path) -> bool {
        self.provided.iter().any(|provided| path.starts_with(provided))
    }

    pub(super) fn git_at(&self, directory: impl Into<PathBuf>) -> Git {
        self.variables
            .iter()
            .fold(Git::at(directory), |git, (name, value)| git.variable(name, value))
    }

    /// git names it after the tree, whose name is unique.
    pub(super) fn git_dir(&self, path: &Path) -> PathBuf {
        self.common_dir.join("worktrees").join(path.file_name().unwrap_or_default())
    }

    /// git for the repository's objects and branches.
    pub(super) fn repository_git(&self) -> Git {
        self.git_at(&self.common_dir).variable("GIT_DIR", &self.common_dir)
    }

    /// git for the tree, whatever its `.git` file says by now.
    pub(super) fn tree_git(&self, path: &Path) -> Result<Git> {
        let git = self.git_at(path).variable("GIT_WORK_TREE", path);
        let git = git
            .variable("GIT_DIR", self.git_dir(path))
            .variable("GIT_COMMON_DIR", &self.common_dir);
        match self.stage {
            Stage::Creating => git.clone().trusting(&git.programs()?),
            // Fetching from a partial clone's remote would run the configured ssh command.
            _ => git.variable("GIT_NO_LAZY_FETCH", "1").trusting(&self.filters),
        }
    }
}

/// A locked tree.
#[derive(Debug)]
pub(crate) struct Tree {
    pub path: PathBuf,
    pub record: Record,
    pub(super) lock: Arc<File>,
}

impl Tree {
    /// Locks a tree. Returns nothing if it has no record.
    pub(crate) fn wait_for(path: &Path) -> Result<Option<Tree>> {
        Tree::lock(path, TIMEOUT)
    }

    /// As [`Tree::wait_for`], but fails after `patience`.
    pub(crate) fn lock(path: &Path, patience: Duration) -> Result<Option<Tree>> {
        let lock = take_lock(path, patience)?;
        let Some(record) = Record::read(path)? else {
            found(fs::remove_file(path.with_extension(LOCK)))?;
            return Ok(None);
        };
        Ok(Some(Tree { path: path.into(), record, lock }))
    }

    /// Replaces the record atomically and durably.
    pub(crate) fn save(&self) -> Result<()> {
        let draft = self.path.with_extension("new");
        let sync = |file: File| fsync(file).map_err(io::Error::from);
        sync(disk::write(&draft, &serde_json::to_vec(&self.record).map_err(io::Error::from)?)?)?;
        fs::rename(draft, Record::file(&self.path))?;
        Ok(sync(File::open(self.path.parent().unwrap_or(&self.path))?)?)
    }

    pub(super) fn git(&self) -> Result<Git> {
        Ok(self.record.tree_git(&self.path)?.holding(&self.lock))
    }

    pub(super) fn repository_git(&self) -> Git {
        self.record.repository_git().holding(&self.lock)
    }

    /// git fails on a worktree that another git is still registering. The lock creates no file in the repository.
    pub(super) fn lock_repository(&self) -> Option<DirectoryLock> {
        DirectoryLock::take(&self.record.common_dir, REPOSITORY_PATIENCE)
    }

    /// Whether the directory may hold work. A task may have deleted it, or replaced it by a link.
    pub(crate) fn is_ready(&self) -> bool {
        self.record.stage == Stage::Ready
            && self.path.symlink_metadata().is_ok_and(|found| found.is_dir())
    }

    /// The task's working directory.
    pub(crate) fn directory(&self) -> PathBuf {
        self.path.join(&self.record.subdirectory).components().collect()
    }

    /// What the store shows of the tree.
    pub(crate) fn describe(&self) -> Worktree {
        let record = self.record.clone();
        Worktree {
            state: match (&record.kept, record.stage) {
                (Some(_), _) => TreeState::Kept,
                (None, Stage::Removing) => TreeState::Removed,
                (None, _) => TreeState::Active,
            },
            task_id: record.task_id,
            attempt: record.attempt,
            tree_id: record.tree_id,
            host_id: record.host_id,
            host: record.host,
            remote: record.sent_from.as_ref().map(|source| source.url.clone()),
            repository: record.sent_from.map_or(record.repository, |source| source.checkout),
            imported: None,
            diff_base: record.diff_base,
            place: BranchPlace::Here,
            path: self.path.to_string_lossy().into_owned(),
            base: record.base,
            base_name: record.base_name,
            branch: record.branch,
            head: record.head,
            is_committed: record.committed.is_some(),
            stat: record.stat,
            kept_bytes: record.kept.as_ref().map(|kept| kept.bytes),
            kept_reason: record.kept.map(|kept| kept.reason),
        }
    }

    /// Deletes the record of a removed tree. Call it when the store knows of the removal.
    pub(crate) fn forget_if_removed(self) {
        if self.record.stage == Stage::Removing && self.record.kept.is_none() {
            self.delete_sent_branch();
            for extension in [BASELINE, RECORD, OLD_RECORD, LOCK] {
                // A record that stays is found again by the next sweep.
                let _ = fs::remove_file(self.path.with_extension(extension));
            }
        }
    }
}

pub(super) fn take_lock(path: &Path, patience: Duration) -> Result<Arc<File>> {
    let (name, began) = (path.with_extension(LOCK), Instant::now());
    loop {
        let file =
            OpenOptions::new().read(true).append(true).create(true).mode(0o600).open(&name)?;
        // The last holder may have deleted the file.
        if disk::lock(&file)?
            && found(name.metadata())?.map(|named| named.ino()) == Some(file.metadata()?.ino())
        {
            return Ok(Arc::new(file));
        }
        if began.elapsed() >= patience {
            return Err(WorktreeError::Failed(format!(
                "another process is working on {}",
                path.display()
            )));
        }
        std::thread::sleep(LOCK_POLL);
    }
}
