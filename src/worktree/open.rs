//! Reopens the tree of the previous attempt, or creates an empty one.

use std::ffi::OsStr;
use std::fs;

use super::git::TIMEOUT;
use super::merge::{CatchUp, Foundation};
use super::tree::{RECORD, Record, Stage, Tree, Trees, take_lock};
use super::{Result, WorktreeError};
use crate::domain::merge::{Candidate, Work};
use crate::domain::remote::Source;
use crate::domain::run::Attempt;
use crate::domain::work::facts::Role;
use crate::domain::worktree::{Origin, Worktree};
use crate::process::disk::{self, found};

/// The attempt that needs a tree.
#[derive(Debug)]
pub(crate) struct Request {
    pub attempt: Attempt,
    /// The id of the task, or for a reply that of the session's first task.
    pub tree_id: String,
    pub host_id: String,
    pub host: String,
    /// The name of a new branch, without `leasehold/`.
    pub stem: String,
    /// The first line of the commit, unless an agent proposes another.
    pub subject: String,
    /// The branch that the work is meant for.
    pub base_branch: String,
    /// The `PATH` in which git is looked up.
    pub path: Option<String>,
    /// Where a new tree starts.
    pub start: Start,
    /// Only a merge has this.
    pub candidate: Option<Candidate>,
    /// Only a reply has this.
    pub session: Option<Session>,
    pub catch_up: Option<CatchUp>,
    /// Whether it builds on the branch of another task.
    pub has_base_task: bool,
}

/// The work that a reply continues.
#[derive(Debug, Clone)]
pub(crate) struct Session {
    pub work: Work,
    pub base_branch: String,
    pub foundations: Vec<Foundation>,
    pub is_discarded: bool,
    pub is_repair: bool,
}

/// The base of a tree, and the work that is already done.
#[derive(Debug)]
pub(crate) struct Start {
    pub origin: Origin,
    /// The worktree of an earlier attempt or reply, as the store has it.
    pub earlier: Option<Worktree>,
    /// Whether the task may start over if that work is in another host's repository.
    pub may_start_over: bool,
    /// The submitter's repository, if `origin` is in the worker's own clone.
    pub sent_from: Option<Source>,
    /// The commit that the base branch gets in that clone.
    pub base_tip: Option<String>,
}

impl Trees {
    /// Opens the tree of an attempt, on its branch. If it is not [ready](Tree::is_ready), the runner must populate it.
    pub(crate) fn open(&self, request: Request) -> Result<Tree> {
        disk::make_directory(&self.directory)?;
        let path = self.path(&request.tree_id);
        let lock = take_lock(&path, TIMEOUT)?;
        let record = match Record::read(&path)? {
            Some(record) => record,
            None if found(path.symlink_metadata())?.is_some() => {
                return Err(WorktreeError::Failed(format!(
                    "{} has lost its record; save the work in it, and delete it",
                    path.display()
                )));
            }
            None => self
                .new_record(&request)
                .inspect_err(|_| drop(fs::remove_file(path.with_extension("lock"))))?,
        };
        let mut tree = Tree { path, record, lock };
        let continuation = request.start.sent_from.and_then(|source| source.continuation);
        tree.record.base_tip = request.start.base_tip;
        let has_run = request.start.earlier.is_some();
        let Request { attempt: Attempt { task_id, attempt }, subject, candidate, session, .. } =
            request;
        if tree.record.task_id == task_id && tree.record.attempt > attempt {
            return Err(WorktreeError::Failed("a later attempt has the worktree".into()));
        }
        found(fs::rename(Record::file(&tree.path), tree.path.with_extension(RECORD)))?;
        let is_detached = tree.record.committed.is_some() || tree.record.merging.is_some();
        if tree.is_ready() && is_detached {
            // The user may have worked in a kept tree, or a lost attempt on its merge.
            tree.commit()?;
        }
        tree.undo_check();
        let record = &mut tree.record;
        (record.task_id, record.attempt, record.subject) = (task_id, attempt, subject);
        (record.problem, record.kept, record.base_branch) = (None, None, request.base_branch);
        (record.candidate, record.merging, record.diagnosis) = (candidate, None, None);
        record.warnings.clear();
        record.evidence = None;
        record.is_unchanged_reply = false;
        let seen = record.head.clone();
        let mut catch_up = request.catch_up;
        if let Some(Session { work, base_branch, is_discarded: false, is_repair, .. }) = &session
            && *work.task_id != tree.record.task_id
            && (is_detached || !tree.is_ready())
        {
            match continuation {
                Some(continuation) => tree.continue_from(work, continuation)?,
                None => {
                    let role = if *is_repair { Role::Repair } else { Role::Reply };
                    catch_up = catch_up.max(tree.restart_if_taken(base_branch, work, role)?);
                }
            }
        }
        let has_uncommitted = tree.is_ready() && !is_detached;
        let catch_up = catch_up.filter(|_| !has_uncommitted);
        let newest = catch_up.map(|kind| tree.find_newest(kind)).transpose()?.flatten();
        if let Some(newest) = newest.as_ref().filter(|_| !request.has_base_task) {
            tree.skip_to(newest)?;
        }
        if tree.record.candidate.is_some() {
            // Its runner checks out a commit only if a check must run.
            tree.clear()?;
        } else if tree.is_ready() {
            tree.reopen(is_detached)?;
        } else {
            tree.create()?;
        }
        tree.set_base_branch();
        if let Some(session) = session.as_ref().filter(|_| !has_uncommitted) {
            tree.plan_repair(session, catch_up)?;
        }
        // A further attempt of a first turn continues its work. Its merge takes in the rest.
        let is_new_turn = session.is_some() || request.has_base_task;
        if let Some(newest) = newest.filter(|_| is_new_turn && tree.record.merging.is_none()) {
            // The last turn is an earlier version too, once the user has added commits to it.
            let works = session.iter().map(|it| &it.work);
            let earlier = works.flat_map(|work| work.earlier.iter().chain([work])).cloned();
            tree.plan_catch_up(newest, &Vec::from_iter(earlier))?;
        }
        if catch_up.is_some() && has_run {
            tree.record.news = tree.news_since(&seen)?;
        }
        fs::create_dir_all(tree.directory())?;
        Ok(tree)
    }

    fn new_record(&self, request: &Request) -> Result<Record> {
        let Start { origin, earlier, may_start_over, sent_from, .. } = &request.start;
        let mut record = Record {
            store_id: self.store_id.clone(),
            tree_id: request.tree_id.clone(),
            host_id: request.host_id.clone(),
            host: request.host.clone(),
            repository: origin.repository.clone(),
            sent_from: sent_from.clone(),
            subdirectory: origin.subdirectory.clone(),
            base: origin.commit.clone(),
            base_name: origin.name.clone(),
            stem: request.stem.clone(),
            head: origin.commit.clone(),
            variables: request.path.iter().map(|path| ("PATH".into(), path.clone())).collect(),
            ..Record::default()
        };
        let git = record.git_at(&origin.repository);
        record.common_dir = git.common_dir()?;
        let exists =
            |commit: &str| git.resolve(&format!("{commit}^{{commit}}")).map(|id| id.is_some());
        if let Some(earlier) = earlier
            && (!may_start_over || exists(&earlier.head)?)
        {
            (record.base, record.base_name) = (earlier.base.clone(), earlier.base_name.clone());
            (record.branch, record.head) = (earlier.branch.clone(), earlier.head.clone());
            record.stat = earlier.stat;
        }
        // A merge has just read its commit.
        if request.candidate.is_none() && !exists(&record.head)? {
            return Err(WorktreeError::MissingCommit {
                repository: record.repository,
                commit: record.head,
            });
        }
        Ok(record)
    }
}

impl Tree {
    /// Deletes the files of the tree, and notes that it is being created.
    fn clear(&mut self) -> Result<()> {
        self.check_space()?;
        self.record.too_few_bytes = None;
        (self.record.stage, self.record.committed) = (Stage::Creating, None);
        self.record.included.clear();
        self.record.provided.clear();
        // From here on a sweep finds whatever this process leaves behind.
        self.save()?;
        self.delete()
    }

    pub(super) fn create(&mut self) -> Result<()> {
        self.clear()?;
        let _repository = self.lock_repository();
        let has_branch = self.record.candidate.is_none();
        if has_branch {
            self.resume_branch()?;
            self.save()?;
        }
        // Detached, so that git writes no tracking settings to the shared configuration.
        let add = ["worktree", "add", "--quiet", "--no-checkout", "--detach"].map(OsStr::new);
        self.repository_git()
            .run(add.into_iter().chain([self.path.as_ref(), self.record.head.as_ref()]))?;
        if has_branch { self.attach() } else { Ok(()) }
    }

    fn reopen(&mut self, is_detached: bool) -> Result<()> {
        self.remove_stale_locks();
        self.link_to_repository()?;
        if is_detached {
            let _repository = self.lock_repository();
            self.record.committed = None;
            self.resume_branch()?;
            self.save()?;
            let git = self.git()?;
            if git.resolve("HEAD")?.as_ref() != Some(&self.record.head) {
                git.optional(["update-index", "-q", "--ignore-submodules", "--refresh"])?;
                git.run(["read-tree", "-m", "-u", "HEAD", &self.record.head])?;
            }
            self.attach()?;
        }
        self.save()
    }

    fn attach(&self) -> Result<()> {
        let branch = format!("refs/heads/{}", self.record.branch.as_deref().unwrap_or_default());
        self.git()?.run(["symbolic-ref", "HEAD", &branch]).map(drop)
    }
}
