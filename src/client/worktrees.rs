//! The git worktrees of tasks: their base at the submit, their changes, and the removal of kept ones.

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use super::left_out::LeftOutReason;
use super::merge::{Targets, check_target, in_repository};
use super::travel::Sources;
use super::{NewTask, Queue, Removable, Selection};
use crate::domain::capability::host_of_worker;
use crate::domain::checkouts::Home;
use crate::domain::merge::base_branch;
use crate::domain::worktree::{BranchPlace, Diff, Origin, TreeState, Worktree};
use crate::environment::{Environment, undo_redirects};
use crate::error::{Error, InvalidArgument};
use crate::off_thread::off_thread;
use crate::store::ops::{
    ForgetTree, StoreWorktree, StoredResult, directory_user, foundations, has_open_reply,
    needed_bases, recent_settings, store_id, stored_diff, worktrees_of, worktrees_on_disk,
};
use crate::store::relocation::pending;
use crate::worktree::{
    OriginError, RawDiff, Record, Tree, WorktreeError, committed_diff, find_origin, live_diff,
    locate_branches,
};

/// How long `clean` waits for a worker that is checking a tree.
const LOCK_PATIENCE: Duration = Duration::from_secs(5);

/// What the tasks of one call have found, by directory and base. They share one base, and one run of git.
#[derive(Default)]
pub(super) struct Origins {
    found: HashMap<(String, Option<String>), Result<Origin, Absent>>,
    pub targets: Targets,
    sources: Sources,
}

/// Why a task that is accepted has no origin.
#[derive(Clone, Copy)]
pub(super) enum Absent {
    Repository,
    /// Only the worker may have the directory.
    Directory,
}

/// What [`Queue::remove_worktrees`] has done.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct RemovedWorktrees {
    /// The trees as they were before.
    pub removed: Vec<Worktree>,
    /// The trees that stay, each with the reason.
    pub skipped: Vec<(Worktree, String)>,
}

pub(super) async fn read_diff(
    worktree: &Worktree,
    limit: Option<usize>,
) -> Result<RawDiff, String> {
    let (worktree, limit) = (worktree.clone(), limit.unwrap_or(usize::MAX));
    let read = move || {
        let live = if worktree.is_committed { None } else { live_diff(&worktree, limit)? };
        live.map_or_else(|| committed_diff(&worktree, limit), Ok)
    };
    off_thread(read).await.map_err(|error| error.to_string())?.map_err(|error| error.to_string())
}

impl Queue {
    /// Lists where the owner of a private store has queued agents and worktrees in the last 30 days, newest first. A client of
    /// the server cannot add a directory.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) async fn recent_directories(&self) -> Result<Vec<String>, Error> {
        const MAX_AGE: f64 = 30.0 * 86_400.0;
        const MAX_TASKS: u32 = 5000;
        let recent =
            self.read(recent_settings(self.shared.clock.now() - MAX_AGE, MAX_TASKS)).await?;
        let own = recent.into_iter().filter(|it| it.permitted).filter_map(|it| it.cwd);
        Ok(own.collect::<indexmap::IndexSet<_>>().into_iter().collect())
    }

    /// Returns the worktree and the branch of a task. Nothing if it has none, or has not started.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn worktree(&self, id: &str) -> Result<Option<Worktree>, Error> {
        Ok(self.worktrees(vec![id.to_owned()]).await?.remove(id))
    }

    /// As [`Queue::worktree`] for many tasks, by their ids.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn worktrees(&self, ids: Vec<String>) -> Result<HashMap<String, Worktree>, Error> {
        let found = self.read(worktrees_of(ids)).await?;
        Ok(found.into_iter().map(|tree| (tree.task_id.clone(), tree)).collect())
    }

    /// As [`Queue::worktrees`], for showing them: this asks git whether each branch still holds its task's work. If other work
    /// has got the name, `branch` is the id of the commit.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn located_worktrees(
        &self,
        ids: Vec<String>,
    ) -> Result<HashMap<String, Worktree>, Error> {
        let mut trees = self.worktrees(ids).await?;
        if trees.is_empty() {
            return Ok(trees);
        }
        let here = self.checkouts();
        let is_ambiguous = here.is_ambiguous(trees.values().map(|tree| &tree.repository));
        for tree in trees.values_mut() {
            if !self.is_here(tree) && !tree.awaits_import() {
                tree.place =
                    BranchPlace::OnHost(tree.imported_host().unwrap_or(&tree.host).clone());
            } else if is_ambiguous || here.excludes(&Home::Root(tree.repository.clone())) {
                tree.place = BranchPlace::Elsewhere;
            }
        }
        let mut located = trees.clone();
        let locate = move || {
            let is_local = |tree: &&mut Worktree| {
                tree.is_committed && !matches!(tree.place, BranchPlace::OnHost(_))
            };
            locate_branches(located.values_mut().filter(is_local));
            located
        };
        Ok(off_thread(locate).await.unwrap_or(trees))
    }

    /// Lists the worktrees that were kept after their tasks had ended, oldest first.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn kept_worktrees(&self) -> Result<Vec<Worktree>, Error> {
        let mut trees = self.worktrees_on_disk().await?;
        trees.retain(|tree| tree.state == TreeState::Kept);
        Ok(trees)
    }

    /// Returns the changes on a task's branch when its latest attempt ended. The store keeps the first 256 KiB of the patch, so
    /// this needs no repository. Nothing if the task has no worktree, or nothing was committed yet.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn diff(&self, id: &str) -> Result<Option<Diff>, Error> {
        match self.worktree(id).await? {
            Some(_) => self.read(stored_diff(id.to_owned())).await,
            None => Ok(None),
        }
    }

    /// Lists the worktrees that [`Queue::remove_worktrees`] would delete.
    ///
    /// # Errors
    /// As [`Queue::select`].
    pub async fn removable_worktrees(&self, selection: &Selection) -> Result<Vec<Worktree>, Error> {
        Ok(self.plan_removal(selection).await?.removed)
    }

    /// Finds the trees that the saved environments of unfinished work name, each with the variable.
    async fn exported_among(&self, trees: &[Worktree]) -> Result<HashMap<String, String>, Error> {
        let mut found = HashMap::new();
        if self.url().check_private().is_err() {
            return Ok(found);
        }
        let snapshots: HashSet<_> = self
            .read(pending())
            .await?
            .into_iter()
            .filter_map(|user| user.settings.snapshot)
            .collect();
        for saved in snapshots.iter().flat_map(|path| Environment::load(path)) {
            found.extend(
                trees
                    .iter()
                    .filter_map(|tree| Some((tree.path.clone(), saved.variable_with(&tree.path)?))),
            );
        }
        Ok(found)
    }

    /// Divides the trees of the selected tasks into those that can go, and those that other work needs.
    async fn plan_removal(&self, selection: &Selection) -> Result<RemovedWorktrees, Error> {
        let (trees, mut plan) = (self.worktrees_on_disk().await?, RemovedWorktrees::default());
        if trees.is_empty() {
            return Ok(plan);
        }
        let tasks = self.candidates(selection).await?.into_iter();
        let tasks = tasks.filter(|one| one.is_admitted && one.passed_over.is_none());
        let tasks = tasks.map(|one| one.task).filter(|task| task.has_ended());
        let ended: HashSet<String> = tasks.map(|task| task.id).collect();
        // A failure that is removed too needs no directory. If the selection cannot be removed, all of its tasks stay.
        let Removable { task_ids, skipped, .. } =
            self.removable(selection).await.unwrap_or_default();
        let with_tree =
            skipped.into_iter().filter(|left| matches!(left.reason, LeftOutReason::HasWorktree(_)));
        let going: Arc<HashSet<String>> =
            Arc::new(with_tree.map(|left| left.task.id).chain(task_ids).collect());
        let spared = self.spared_by(selection).await?;
        let exported = self.exported_among(&trees).await?;
        for tree in trees.into_iter().filter(|tree| ended.contains(&tree.task_id)) {
            let why = if spared.contains(&tree.task_id) {
                Some(LeftOutReason::AwaitsReply.to_string())
            } else if self.read(has_open_reply(tree.tree_id.clone())).await? {
                Some("an unfinished reply needs it".into())
            } else if let Some(name) = exported.get(&tree.path) {
                Some(format!("an unfinished task or a schedule names it in ${name}"))
            } else {
                let going = Arc::clone(&going);
                let user = directory_user(tree.path.as_ref(), move |id| going.contains(id));
                self.read(user).await?.map(|user| user.to_string())
            };
            match why {
                Some(why) => plan.skipped.push((tree, why)),
                None => plan.removed.push(tree),
            }
        }
        Ok(plan)
    }

    async fn worktrees_on_disk(&self) -> Result<Vec<Worktree>, Error> {
        self.read(worktrees_on_disk()).await
    }

    /// Deletes the worktrees of the selected tasks that have ended, with their ignored files and submodules. Other changes are committed
    /// first. A tree stays if that fails, if a process or another task needs it, or if it is on another host that has a worker.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be written.
    pub async fn remove_worktrees(&self, selection: &Selection) -> Result<RemovedWorktrees, Error> {
        let mut result = self.plan_removal(selection).await?;
        for worktree in std::mem::take(&mut result.removed) {
            match self.remove_worktree(&worktree).await? {
                None => result.removed.push(worktree),
                Some(why) => result.skipped.push((worktree, why)),
            }
        }
        Ok(result)
    }

    /// Returns why the tree stays.
    async fn remove_worktree(&self, worktree: &Worktree) -> Result<Option<String>, Error> {
        let (path, task_id, store_id) =
            (PathBuf::from(&worktree.path), worktree.task_id.clone(), self.read(store_id()).await?);
        let remove = move || {
            // Others can write to a shared store. Only the record on this host shows that the path is a tree of ours.
            let tree =
                if Record::file(&path).exists() { Tree::lock(&path, LOCK_PATIENCE)? } else { None };
            let is_ours =
                |tree: &Tree| tree.record.store_id == store_id && tree.record.task_id == task_id;
            let Some(mut tree) = tree.filter(is_ours) else { return Ok(None) };
            let diff = tree.commit().inspect_err(|error| tree.keep_uncommitted(error)).ok();
            let (bundle, unsent) = tree.bundle();
            if diff.is_some() {
                tree.remove(true);
            }
            Ok::<_, WorktreeError>(Some((tree, diff, bundle.map(Arc::new), unsent.is_none())))
        };
        match off_thread(remove).await.map_err(WorktreeError::from).flatten() {
            Ok(Some((mut tree, diff, bundle, is_whole))) => {
                let worktree = tree.describe();
                let why = worktree.kept_reason.clone();
                let (is_sent, at) = (is_whole && bundle.is_some(), self.shared.clock.now());
                if self.write(StoreWorktree { worktree, diff, bundle, at }).await? && is_sent {
                    tree.mark_sent();
                }
                tree.forget_if_removed();
                Ok(why)
            }
            Ok(None) if Path::new(&worktree.path).exists() => {
                Ok(Some("it has lost its record; delete it yourself".into()))
            }
            Ok(None)
                if worktree.host != crate::config::host_name()
                    && self.has_worker(&worktree.host_id).await? =>
            {
                Ok(Some(format!("it is on {}; run the command there", worktree.host)))
            }
            Ok(None) => {
                Ok(self.write(ForgetTree(worktree.task_id.clone())).await.map(|()| None)?)
            }
            Err(error) => Ok(Some(error.to_string())),
        }
    }

    async fn has_worker(&self, host_id: &str) -> Result<bool, Error> {
        Ok(self.live_workers().await?.iter().any(|worker| host_of_worker(&worker.id) == host_id))
    }

    /// Finds those of the tasks that must stay in the store because of a worktree, each with the reason.
    pub(super) async fn held(
        &self,
        ids: Vec<String>,
    ) -> Result<HashMap<String, LeftOutReason>, Error> {
        let bases = self
            .read(needed_bases(ids.clone()))
            .await?
            .into_iter()
            .map(|id| (id, LeftOutReason::IsBase));
        let merged = self.held_by_merges(ids.clone()).await?;
        let trees = self.worktrees(ids).await?;
        let mut unimported = Vec::new();
        if trees.values().any(Worktree::awaits_import) {
            unimported = self.unimported().await?;
            unimported.retain(|id| trees.contains_key(id));
        }
        let on_disk = trees.into_iter().filter(|(_, tree)| tree.state != TreeState::Removed);
        Ok(bases
            .chain(merged)
            .chain(unimported.into_iter().map(|id| (id, LeftOutReason::NotImported)))
            .chain(on_disk.map(|(id, tree)| (id, LeftOutReason::HasWorktree(tree.path))))
            .collect())
    }

    /// Fixes the base of a task's worktree. `names` are those of the tasks in the same batch.
    pub(super) async fn with_base(
        &self,
        task: NewTask,
        names: &HashSet<String>,
        origins: &mut Origins,
    ) -> Result<NewTask, Error> {
        let mut task = with_origin(task, origins).await?;
        Box::pin(self.send_source(&mut task.settings, &mut origins.sources)).await?;
        let is_new = task.settings.cwd.is_some() && task.settings.reply_to().is_none();
        if let Some(tree) = task.settings.worktree.as_mut().filter(|_| is_new)
            && let Some(base) = &mut tree.base_task
        {
            if names.contains(base) {
                return Ok(task);
            }
            *base = self.base_task(base).await?;
            // Its work is meant for the same branch, also after the base task is removed.
            let (inherited, _) = self.read(foundations(base.clone())).await?;
            tree.origin.iter_mut().zip(inherited).for_each(|(origin, name)| origin.name = name);
        }
        self.follow_new_base(&mut task).await?;
        let identity = check_target(&task, &mut origins.targets).await?;
        self.bind_to_repository(&mut task, identity);
        Ok(task)
    }

    /// Gives a reply the base that its work has now. `merge --into` may have changed that since the first turn.
    async fn follow_new_base(&self, task: &mut NewTask) -> Result<(), Error> {
        let Some(earlier) = task.settings.reply_to().map(str::to_owned) else { return Ok(()) };
        let result = self.results_of(vec![earlier]).await?.pop();
        let origin = task.settings.worktree.as_mut().and_then(|tree| tree.origin.as_mut());
        if let (Some(origin), Some(result)) = (origin, result)
            && result.tree.remote.is_none()
            && base_branch(&origin.name) != result.base_branch
        {
            origin.name = result.base_branch;
        }
        Ok(())
    }

    /// Warns if the branch of a base task has commits of the user, which a task that builds on it does not get.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) async fn base_task_warning(&self, base: &str) -> Result<Option<String>, Error> {
        let result = self.results_of(vec![base.into()]).await?.pop();
        let Some(StoredResult { tree, work, .. }) = result else { return Ok(None) };
        if !tree.is_committed || tree.awaits_import() || !self.is_here(&tree) {
            return Ok(None);
        }
        let now = in_repository(&tree.repository, move |it| it.extended(&work)).await.ok();
        Ok(now.filter(|now| *now.head != tree.head).and_then(|now| now.branch).map(|branch| {
            format!("the task starts without your commits on {branch}; use --base {branch} to include them")
        }))
    }

    /// The id of a task that another one can build on.
    pub(super) async fn base_task(&self, name: &str) -> Result<String, Error> {
        let base = self.find(name).await?;
        if self.stored_task(&base).await?.settings.worktree.is_some() {
            return Ok(base.id);
        }
        let given = format!("{name:?}, which has no worktree");
        let rule = "to wait for it without building on its branch, use after_task (--after-task)";
        Err(InvalidArgument { what: "the base task", given, rule }.into())
    }
}

/// Finds the commit from which a task's worktree starts. This needs no store.
pub(super) async fn with_origin(
    mut task: NewTask,
    origins: &mut Origins,
) -> Result<NewTask, Error> {
    let settings = &mut task.settings;
    let (Some(mut options), Some(cwd), None) =
        (settings.worktree.clone(), settings.cwd.clone(), settings.reply_to())
    else {
        return Ok(task);
    };
    settings.check()?;
    let key = (cwd, options.base.clone());
    let found = match origins.found.get(&key) {
        Some(found) => found.clone(),
        None => {
            let found = look_up(&key.0, key.1.clone()).await?;
            origins.found.entry(key.clone()).or_insert(found).clone()
        }
    };
    match found {
        Ok(origin) => options.origin = Some(origin),
        Err(Absent::Directory) => {}
        Err(Absent::Repository) if options.is_default => {
            settings.worktree = None;
            return Ok(task);
        }
        Err(Absent::Repository) => return Err(refusal(&key.0, &OriginError::NoRepository)),
    }
    settings.worktree = Some(options);
    undo_redirects(&mut settings.shell);
    Ok(task)
}

async fn look_up(cwd: &str, base: Option<String>) -> Result<Result<Origin, Absent>, Error> {
    let directory = PathBuf::from(cwd);
    let found = off_thread(move || find_origin(&directory, base.as_deref(), None)).await;
    match found.map_err(|error| WorktreeError::from(error).into()).flatten() {
        Ok(origin) => Ok(Ok(origin)),
        Err(OriginError::NoDirectory) => Ok(Err(Absent::Directory)),
        Err(OriginError::NoRepository) => Ok(Err(Absent::Repository)),
        Err(error) => Err(refusal(cwd, &error)),
    }
}

fn refusal(cwd: &str, error: &OriginError) -> Error {
    let rule = match error {
        OriginError::NoCommits => "commit first, or run the task without a worktree (--in-place)",
        OriginError::NotCommitted(_) => {
            "commit the directory first, or run the task without a worktree (--in-place)"
        }
        OriginError::NoRevision(_) => "fetch it, or give another base",
        OriginError::NoRepository => "submit from a repository, or name one with cwd (--cwd)",
        _ => "fix that, or run the task without a worktree (--in-place)",
    };
    InvalidArgument { what: "a worktree", given: format!("created, since {error} ({cwd})"), rule }
        .into()
}
