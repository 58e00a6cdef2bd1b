//! When a worker opens, commits and removes the git worktrees of tasks. [`worktree`](crate::worktree) does the work.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use tracing::{info, warn};

use super::{clones, merges};
use crate::actors::services::Services;
use crate::actors::services::patience::{PAUSES, wait};
use crate::actors::state::{Activity, Busy, State};
use crate::config::host_name;
use crate::domain::capability::host_of_worker;
use crate::domain::ending::{Ending, Execution, storable};
use crate::domain::grounds::Grounds;
use crate::domain::merge::{MergeRequest, base_branch};
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::remote::Bundle;
use crate::domain::run::{Attempt, ClaimedTask};
use crate::domain::settings::TaskSettings;
use crate::domain::status::Status;
use crate::domain::stored_text::SPAWN_ERROR;
use crate::domain::worktree::{Diff, Origin, TreeState, Worktree, WorktreeOptions, branch_stem};
use crate::execution::LaunchFailure;
use crate::launch::command::TaskTree;
use crate::launch::failure;
use crate::off_thread::off_thread;
use crate::process::reserve;
use crate::store::ops::{
    AgentReport, DirectoryUser, Outcome, StoreWorktree, base_worktree, directory_user, find_task,
    latest_worktree, work_items, worktrees_of,
};
use crate::store::{LARGE_BYTES, Lane, StoreError};
use crate::worktree::{
    CatchUp, EXIT_NO_SPACE, Objects, OriginError, Record, Request, Start, Tree, WorktreeError,
    find_origin, is_no_space,
};

/// How often trees are checked for tasks that ended while they were waiting.
const SWEEP_INTERVAL: Duration = Duration::from_secs(3);
const MAX_BUNDLE_TRIES: u32 = 5;

/// Opens the worktree of a claimed task, if it has one, and moves its directory there.
pub(crate) async fn open(
    services: &Services,
    task: &ClaimedTask,
    settings: &mut TaskSettings,
) -> Result<Option<TaskTree>, LaunchFailure> {
    let Some(options) = settings.worktree.clone() else { return Ok(None) };
    let is_in_process = services.config.launch.adapters.in_process_of(&task.action_kind).is_some();
    let Some(trees) = services.trees.clone().filter(|_| !is_in_process) else {
        return Err(LaunchFailure::Final(
            "a task with a worktree must run under a guardian".into(),
        ));
    };
    let is_permitted = settings.permitted && services.config.launch.run_permitted;
    let path = settings
        .shell
        .get("PATH")
        .filter(|_| is_permitted)
        .cloned()
        .or_else(|| std::env::var("PATH").ok());
    let tree_id = settings.reply_to().unwrap_or(&task.id).to_owned();
    let earlier = services.read(|| latest_worktree(tree_id.clone())).await;
    let host_id = host_of_worker(&services.worker_id).to_owned();
    let clone = match &earlier {
        Some(earlier) if earlier.host_id == host_id && earlier.remote.is_none() => None,
        _ => Box::pin(clones::choose(services, &trees, &task.id, settings)).await?,
    };
    if let Some(program) = settings.setup().and_then(<[String]>::first)
        && !is_permitted
        && !services.offer.allows(program, None)
    {
        return Err(LaunchFailure::Unprepared(format!(
            "this worker does not allow the setup command {program:?}"
        )));
    }
    let origin = match &clone {
        Some(clone) => Some(clone.origin(settings).await?),
        None => origin(&options, settings, path.clone()).await?,
    };
    let Some(mut origin) = origin else {
        settings.worktree = None;
        return Ok(None);
    };
    let base_branch = base_branch(&origin.name).to_owned();
    let submitted_at = origin.commit.clone();
    merges::check_repository(settings, &origin.repository).await?;
    let session = Box::pin(merges::session(services, settings)).await;
    merges::check_needed(session.as_ref(), &origin.repository).await?;
    let (mut candidate, mut checks) = (None, Vec::new());
    if let Some(request) = MergeRequest::of(&task.action_kind, &task.action_args) {
        let plan = Box::pin(merges::plan(services, request, settings, path.clone())).await?;
        origin.commit.clone_from(&plan.0.base);
        (candidate, checks) = (Some(plan.0), plan.1);
    }
    let mut source = earlier.as_ref().map(|earlier| earlier.host_id.clone());
    if let Some(earlier) = &earlier {
        (origin.commit, origin.name) = (earlier.base.clone(), earlier.base_name.clone());
    } else if let Some(base) = settings.base_task() {
        (origin.commit, origin.name, source) = base_of(services, task, base).await?;
    }
    let is_elsewhere = services.is_store_shared && source.is_some_and(|host| host != host_id);
    let may_start_over = settings.reply_to().is_none();
    // Earlier work may have been done in another host's clone.
    let is_bundled = is_elsewhere && settings.options.source.is_some();
    let objects = clone.as_ref().map(|clone| clone.objects.clone());
    if let Some(objects) = objects.or(is_bundled.then(|| Objects::of_checkout(&origin.repository)))
    {
        clones::provide(services, &objects, &origin.commit).await?;
        if let Some(from) = clone.as_ref().and_then(|it| it.source.continuation.as_ref()) {
            clones::provide(services, &objects, &from.head).await?;
        }
        if let Some(earlier) = &earlier {
            let provided = clones::provide(services, &objects, &earlier.head).await;
            provided.or_else(|failure| if may_start_over { Ok(()) } else { Err(failure) })?;
        }
    }
    let mut base_tip = None;
    if let Some(clone) = &clone {
        base_tip = Box::pin(clone.base_tip(services, settings, &base_branch, submitted_at)).await;
    }
    let item = services.read(|| work_items(vec![task.id.clone()])).await.remove(&task.id);
    let request = Request {
        attempt: Attempt { task_id: task.id.clone(), attempt: task.lease_attempts },
        stem: branch_stem(settings.name.as_deref(), &tree_id),
        subject: item.unwrap_or_default().title.clone(),
        base_branch,
        start: Start {
            origin,
            earlier,
            may_start_over,
            sent_from: clone.map(|clone| clone.source),
            base_tip,
        },
        catch_up: catch_up_of(settings).filter(|_| candidate.is_none()),
        has_base_task: settings.base_task().is_some(),
        session,
        candidate,
        host: host_name(),
        host_id,
        tree_id,
        path,
    };
    let mut tree = match blocking(move || trees.open(request)).await {
        Err(error @ WorktreeError::MissingCommit { .. }) if is_elsewhere => {
            return Err(LaunchFailure::NotHere(error.to_string()));
        }
        Err(error @ WorktreeError::TooLarge { .. }) => {
            return Err(LaunchFailure::NotHere(error.to_string()));
        }
        Err(error) if is_no_space(&error.to_string()) => {
            return Err(LaunchFailure::NoResources(format!("cannot create a worktree: {error}")));
        }
        opened => opened.map_err(|error| cannot_open(&error))?,
    };
    store(services, &mut tree, None).await;
    let submitted_in = settings.cwd.replace(tree.directory().to_string_lossy().into_owned());
    let news = tree.record.news.take();
    Ok(Some(TaskTree {
        is_reused: tree.is_ready(),
        repository: tree.record.repository,
        base: tree.record.base,
        path: tree.path,
        submitted_in,
        checks,
        news,
    }))
}

/// The code that a turn takes in before it starts. A repair has its own merge.
fn catch_up_of(settings: &TaskSettings) -> Option<CatchUp> {
    let options = &settings.options;
    if options.repair.is_some() {
        None
    } else if options.stack {
        Some(CatchUp::Stack)
    } else {
        options.update_base.then_some(CatchUp::Base)
    }
}

/// The repository and the base, as the submit found them or else as they are now. Nothing for an agent outside a repository.
async fn origin(
    options: &WorktreeOptions,
    settings: &TaskSettings,
    path: Option<String>,
) -> Result<Option<Origin>, LaunchFailure> {
    if options.origin.is_some() {
        return Ok(options.origin.clone());
    }
    let (cwd, base) = (settings.cwd.clone().unwrap_or_default(), options.base.clone());
    let directory = PathBuf::from(&cwd);
    let found = off_thread(move || find_origin(&directory, base.as_deref(), path.as_deref())).await;
    match found.map_err(|error| cannot_open(&error))? {
        Err(OriginError::NoRepository) if options.is_default => Ok(None),
        found => found.map(Some).map_err(|error| cannot_open(&format!("{cwd}: {error}"))),
    }
}

/// The commit that a base task has left, the name of its branch, and the id of its host.
async fn base_of(
    services: &Services,
    task: &ClaimedTask,
    base: &str,
) -> Result<(String, String, Option<String>), LaunchFailure> {
    if let Some(first) = services.read(|| base_worktree(base.to_owned())).await {
        // Replies add to the same branch.
        let latest = services.read(|| latest_worktree(first.tree_id.clone())).await;
        let Worktree { head, branch, base_name, host_id, .. } = latest.unwrap_or(first);
        return Ok((head, branch.unwrap_or(base_name), Some(host_id)));
    }
    // A retry can outlive its base task.
    let parent =
        services.read(|| find_task(task.id.clone())).await.and_then(|task| task.chain_parent_id);
    match services.read(|| worktrees_of(parent.iter().cloned().collect())).await.pop() {
        Some(Worktree { base, base_name, host_id, .. }) => Ok((base, base_name, Some(host_id))),
        None => Err(LaunchFailure::Final(format!(
            "the base task {base} has no worktree, or was removed; submit the task again with --base BRANCH"
        ))),
    }
}

fn cannot_open(why: &dyn std::fmt::Display) -> LaunchFailure {
    failure(SPAWN_ERROR, &format!("cannot create the worktree: {why}")).into()
}

/// The tree of an attempt whose processes have gone.
pub(crate) struct Found {
    path: PathBuf,
    attempt: Attempt,
    /// Why the runner did not start the task.
    problem: Option<String>,
    is_unfinished: bool,
}

/// A tree that stays locked until the outcome of its attempt is stored.
pub(crate) struct Committed {
    pub tree: Tree,
    failure: Option<WorktreeError>,
}

/// What the store gets of a commit.
struct Work {
    diff: Diff,
    bundle: Option<Arc<Bundle>>,
    /// What the submitter of a tree in this worker's clone will not get.
    unsent: Option<String>,
}

pub(crate) async fn find(services: &Services, attempt: &Attempt) -> Option<Found> {
    let trees = services.trees.clone()?;
    let records = off_thread(move || trees.records()).await.ok()?;
    let (path, is_unfinished, problem) =
        match records.into_iter().find(|(_, record)| belongs_to(record, attempt)) {
            Some((path, record)) => (
                path,
                record.is_unfinished(),
                record.problem.filter(|_| record.attempt == attempt.attempt),
            ),
            // If the record is damaged, the task must not complete without its commit.
            None => {
                let stored =
                    services.read(|| worktrees_of(vec![attempt.task_id.clone()])).await.pop();
                let stored =
                    stored.filter(|tree| tree.attempt == attempt.attempt && !tree.is_committed)?;
                (stored.path.into(), false, None)
            }
        };
    Some(Found { path, attempt: attempt.clone(), problem, is_unfinished })
}

/// An attempt that never started still ends the work of the one before.
fn belongs_to(record: &Record, attempt: &Attempt) -> bool {
    record.task_id == attempt.task_id && record.attempt <= attempt.attempt
}

impl Found {
    /// The outcome of an attempt whose checkout or setup command failed.
    pub(crate) fn failed_setup(&self, outcome: &Outcome) -> Option<Outcome> {
        let Outcome::Ended(ending) = outcome else { return None };
        if self.is_unfinished && ending.exit_code == EXIT_NO_SPACE {
            let why = "its worktree does not fit on the disk";
            return Some(Outcome::Requeued(Reason::new(ReasonCode::START_FAILED, why)));
        }
        let problem = self.problem.as_ref()?;
        let output = ending.error_detail.as_deref().unwrap_or_default();
        let output =
            output.trim_end().strip_suffix(&format!("leasehold: {problem}")).unwrap_or(output);
        let detail = format!("{SPAWN_ERROR}: {problem}\n{output}").trim_end().to_owned();
        Some(Outcome::Ended(Execution { exit_code: 1, detail }.into()))
    }

    /// Commits the work. A task whose commit fails does not complete.
    pub(crate) async fn commit(
        self,
        services: &Services,
        report: Option<&AgentReport>,
        outcome: &mut Outcome,
    ) -> Option<Committed> {
        let is_final = match &*outcome {
            // The sweep waits for those processes.
            Outcome::Ended(ending) if ending.reason.code == ReasonCode::UNKILLABLE => return None,
            Outcome::Ended(ending) => ending.status == Status::Completed,
            other => matches!(other, Outcome::Cancelled | Outcome::TimedOut),
        };
        let (path, attempt) = (self.path.clone(), self.attempt);
        let user = if is_final { user_of(services, &path, &attempt.task_id).await } else { None };
        let (subject, answer) =
            report.map(|it| (it.run.subject.clone(), it.run.answer.clone())).unwrap_or_default();
        let commit = move || {
            let missing = || WorktreeError::Failed("the record of the worktree is missing".into());
            let mut tree = Tree::wait_for(&path)?.ok_or_else(missing)?;
            tree.record.subject = subject.unwrap_or_else(|| tree.record.subject.clone());
            tree.record.answer = answer.unwrap_or_default();
            Ok(belongs_to(&tree.record, &attempt).then(|| Committed::new(tree, is_final, user)))
        };
        let mut pause = PAUSES.0;
        let result = loop {
            match blocking(commit.clone()).await {
                // No task can start until there is space again, so waiting costs nothing.
                Ok(Some((Committed { failure: Some(WorktreeError::Io(error)), .. }, _)))
                    if error.kind() == std::io::ErrorKind::StorageFull =>
                {
                    warn!(%error, "cannot record the commit of a task yet");
                    // The tree itself may be filling the disk, and cannot be removed without its record.
                    self.path.ancestors().nth(2).into_iter().for_each(reserve::release);
                }
                result => break result,
            }
            wait(&mut pause, PAUSES.1).await;
        };
        let (mut committed, diff) = match result {
            Ok(committed) => committed?,
            Err(error) => {
                fail_commit(outcome, &self.path, &error);
                return None;
            }
        };
        if let Some(error) = &committed.failure {
            fail_commit(outcome, &self.path, error);
        }
        let unsent = store(services, &mut committed.tree, diff).await;
        if let Outcome::Ended(ending) = outcome {
            let Record { warnings, diagnosis, is_unchanged_reply, .. } = &committed.tree.record;
            if *is_unchanged_reply {
                ending.note_unchanged();
            }
            ending.add_attention(unsent.into_iter().chain(warnings.iter().cloned()).collect());
            let mut grounds = Grounds { diagnosis: diagnosis.clone(), ..ending.reason.grounds() };
            if committed.failure.is_none() {
                grounds.tests = committed.tree.committed_evidence().map(Box::new);
            }
            if grounds.unmet.is_some() {
                // They matter if a merge passes the check later.
                grounds.attention.extend(warnings.iter().map(|it| storable(it)));
            }
            ending.reason.set_grounds(&grounds);
        }
        Some(committed)
    }
}

fn fail_commit(outcome: &mut Outcome, path: &Path, error: &WorktreeError) {
    warn!(%error, worktree = %path.display(), "cannot commit the work of a task");
    if let Outcome::Ended(ending) = outcome
        && ending.status == Status::Completed
    {
        let why = storable(&format!(
            "cannot commit the work, which stays in {}: {error}",
            path.display()
        ));
        let reason = Reason::new(ReasonCode::NOT_RETRYABLE, &why);
        *ending = Ending { status: Status::Failed, reason, exit_code: 1, error_detail: Some(why) };
    }
}

impl Committed {
    /// Commits, and removes the tree if its task cannot run again. This blocks.
    fn new(
        mut tree: Tree,
        is_final: bool,
        user: Option<DirectoryUser>,
    ) -> (Committed, Option<Work>) {
        let (diff, failure) = match tree.commit() {
            Ok(diff) => {
                let (bundle, unsent) = tree.bundle();
                (Some(Work { diff, bundle: bundle.map(Arc::new), unsent }), None)
            }
            Err(error) => (None, Some(error)),
        };
        let committed = Committed { tree, failure };
        (if is_final { committed.removed(user) } else { committed }, diff)
    }

    fn removed(mut self, user: Option<DirectoryUser>) -> Committed {
        match (&self.failure, user) {
            (Some(error), _) => self.tree.keep_uncommitted(error),
            (None, Some(user)) if self.tree.is_ready() => {
                self.tree.keep(user.to_string(), matches!(user, DirectoryUser::Unfinished { .. }));
            }
            (None, _) => self.tree.remove(false),
        }
        if let Some(reason) = self.tree.describe().kept_reason {
            info!(worktree = %self.tree.path.display(), reason, "keeping the worktree");
        }
        self
    }

    /// Unlocks the tree. If `status` is final, it is removed first.
    pub(crate) async fn release(mut self, services: &Services, status: Option<Status>) {
        if !status.is_some_and(Status::is_terminal) {
            return;
        }
        if self.tree.describe().state == TreeState::Active {
            let user = user_of(services, &self.tree.path, &self.tree.record.task_id).await;
            let Ok(mut removed) = off_thread(move || self.removed(user)).await else { return };
            store(services, &mut removed.tree, None).await;
            self = removed;
        }
        let _ = off_thread(move || self.tree.forget_if_removed()).await;
    }
}

/// Finds other work that needs the tree of a task, such as a task that was queued from inside it.
async fn user_of(services: &Services, path: &Path, task_id: &str) -> Option<DirectoryUser> {
    let query = || {
        let own = task_id.to_owned();
        directory_user(path, move |id| id == own)
    };
    services.read(query).await
}

/// Commits and removes the trees of tasks that ended without an attempt: by a cancel while they waited, or an expired lease.
pub(crate) async fn sweep(state: Rc<State>, first: Busy) {
    let (services, mut first) = (&state.services, Some(first));
    let Some(trees) = &services.trees else { return };
    // The unfinished task that needs each tree. Polling it is cheaper than searching the queue again.
    let mut users: HashMap<PathBuf, String> = HashMap::new();
    loop {
        let trees = trees.clone();
        let list = move || {
            let mut records = trees.records();
            records.retain(|(path, record)| !record.is_kept() || !path.exists());
            records
        };
        for (path, record) in off_thread(list).await.unwrap_or_default() {
            let mut is_free = true;
            for id in [&record.task_id].into_iter().chain(users.get(&path)) {
                let task = services.reader.read(find_task(id.clone())).await;
                is_free &= task.is_ok_and(|task| task.is_none_or(|task| task.has_ended()));
            }
            merges::reopen(services, &record, is_free).await;
            if is_free {
                let _busy = state.begin(Activity::Sweep);
                match sweep_one(services, path.clone(), record.task_id).await {
                    Some(DirectoryUser::Unfinished { id, .. }) => users.insert(path, id),
                    _ => users.remove(&path),
                };
            }
        }
        first.take();
        tokio::time::sleep(SWEEP_INTERVAL).await;
    }
}

/// Returns the work for which the tree stays.
async fn sweep_one(services: &Services, path: PathBuf, task_id: String) -> Option<DirectoryUser> {
    let lock = move || {
        // Whoever holds the lock is doing this, or is a reply.
        let tree = Tree::lock(&path, Duration::ZERO).ok()??;
        (tree.record.task_id == task_id && tree.user().is_none()).then_some(tree)
    };
    let tree = off_thread(lock).await.ok()??;
    // After the processes, since a shell may queue a task just before it leaves the tree.
    let user = user_of(services, &tree.path, &tree.record.task_id).await;
    // That task may start at any moment, and a commit would catch its files half written.
    if matches!(user, Some(DirectoryUser::Unfinished { .. }))
        && tree.describe().state == TreeState::Kept
    {
        return user;
    }
    let (mut committed, diff) = off_thread(move || Committed::new(tree, true, user)).await.ok()?;
    store(services, &mut committed.tree, diff).await;
    let _ = off_thread(move || committed.tree.forget_if_removed()).await;
    None
}

/// Stores the state of a tree, and returns what its submitter will not get. Its lock keeps these writes in order. The tree of a merge
/// has nothing to show.
async fn store(services: &Services, tree: &mut Tree, work: Option<Work>) -> Option<String> {
    if tree.record.candidate.is_some() {
        return None;
    }
    let (diff, bundle, mut unsent) =
        work.map(|work| (Some(work.diff), work.bundle, work.unsent)).unwrap_or_default();
    let mut write =
        StoreWorktree { worktree: tree.describe(), diff, bundle, at: services.clock.now() };
    let (mut pause, mut tries) = (PAUSES.0, 0);
    let is_stored = loop {
        let written = match write.bundle.as_ref().is_some_and(|it| it.data.len() > LARGE_BYTES) {
            true => Box::pin(services.upload(write.clone())).await,
            false => services.writer.write(write.clone(), Lane::First).await,
        };
        let error = match written {
            Ok(is_stored) => break is_stored,
            Err(error) => error,
        };
        warn!(%error, "cannot store the worktree of a task yet");
        // The outcome must not wait for a row that the store rejects.
        if matches!(error, StoreError::Sql { .. }) && write.diff.take().is_none() {
            tries += 1;
            if write.bundle.is_none() {
                break false;
            } else if tries >= MAX_BUNDLE_TRIES {
                write.bundle = None;
                unsent = Some(tree.left_here(&"the store rejected its bundle"));
            }
        }
        wait(&mut pause, PAUSES.1).await;
    };
    if is_stored && write.bundle.is_some() && unsent.is_none() {
        tree.mark_sent();
    }
    unsent
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, WorktreeError> + Send + 'static,
) -> Result<T, WorktreeError> {
    off_thread(work).await?
}
