//! Brings the branches of tasks that ran in a worker's clone into their submitter's repository.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use super::obtain;
use crate::client::Queue;
use crate::config::host_name;
use crate::domain::worktree::{Worktree, branch_stem};
use crate::error::Error;
use crate::off_thread::off_thread;
use crate::store::ops::{
    RecordImport, StoredResult, discarded, find_bundle, session_worktrees, stored_results,
    unimported,
};
use crate::store::{Mode, Store};
use crate::worktree::{Objects, WorktreeError, clone_of, identity_of, import_branch};

/// The import of one task's branch.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Import {
    /// The id of the task.
    pub task_id: String,
    /// The root of the checkout.
    pub repository: String,
    /// The local branch, or why the import failed.
    pub branch: Result<String, String>,
    /// Whether the task came from another repository. The store does not record such an import.
    pub is_copy: bool,
}

/// The root of a checkout, and the inode of its repository.
type Checkout = (String, u64);

/// Where a task's branch goes.
struct Destinations {
    /// The checkout whose import is recorded. After that the store need not keep the branch.
    home: Option<String>,
    /// Another clone, which may be deleted soon.
    copy: Option<String>,
}

impl Queue {
    /// Imports the branches of this identity's ended tasks that ran in a worker's clone. No other branch changes, and nothing is
    /// fetched.
    ///
    /// A branch goes to the checkout that the task was submitted from, and to the repository of `directory` if that has the task's
    /// remote. Returns nothing for a task with neither, or whose branch was imported there before.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn import_branches(
        &self,
        ids: Vec<String>,
        directory: &Path,
    ) -> Result<Vec<Import>, Error> {
        self.import_all(ids, directory, false).await
    }

    /// As [`Queue::import_branches`], but the repository of `directory` also gets the branches of other submitters. These still await
    /// their import afterwards.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn import_any_branches(
        &self,
        ids: Vec<String>,
        directory: &Path,
    ) -> Result<Vec<Import>, Error> {
        self.import_all(ids, directory, true).await
    }

    async fn import_all(
        &self,
        ids: Vec<String>,
        directory: &Path,
        takes_foreign: bool,
    ) -> Result<Vec<Import>, Error> {
        let mut trees = self.worktrees(ids.clone()).await?;
        let trees = ids.iter().filter_map(|id| trees.remove(id));
        let (mut imports, mut clones, mut writer) = (Vec::new(), HashMap::new(), None);
        for tree in trees.filter(|tree| tree.remote.is_some() && tree.head != tree.base) {
            let Destinations { home, copy } =
                self.destinations(&tree, directory, takes_foreign, &mut clones).await?;
            for (repository, is_copy) in [(home, false), (copy, true)] {
                let Some(repository) = repository else { continue };
                let branch = match self.import(&tree, &repository).await? {
                    Ok(None) => continue,
                    Ok(Some(record)) if is_copy => Ok(record.branch),
                    Ok(Some(record)) => self.record_import(record, &mut writer).await,
                    Err(why) => Err(why),
                };
                imports.push(Import { task_id: tree.task_id.clone(), repository, branch, is_copy });
            }
        }
        Ok(imports)
    }

    /// Lists the ids of the tasks whose branches are only in the store, oldest first. Discarded ones are left out.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn unimported(&self) -> Result<Vec<String>, Error> {
        let mut ids = self.read(unimported()).await?;
        if !ids.is_empty() {
            let discarded = self.read(discarded()).await?;
            ids.retain(|id| !discarded.contains(id));
        }
        Ok(ids)
    }

    /// `clones` remembers the checkouts by remote and directory.
    async fn destinations(
        &self,
        tree: &Worktree,
        directory: &Path,
        takes_foreign: bool,
        clones: &mut HashMap<(String, PathBuf), Option<Checkout>>,
    ) -> Result<Destinations, Error> {
        let queue = self.abridged();
        let settings = queue.stored_task(&queue.task(&tree.task_id).await?).await?.settings;
        let source = settings.options.source.clone().unwrap_or_default();
        let submitter = self.submitters(vec![tree.task_id.clone()]).await?.remove(&tree.task_id);
        let keys =
            [directory, source.checkout.as_ref()].map(|it| (source.url.clone(), it.to_owned()));
        for key in &keys {
            if !clones.contains_key(key) {
                let (url, directory) = key.clone();
                let find = move || {
                    let root = clone_of(&url, &directory)?;
                    let inode = identity_of(&root)?.inode;
                    Some((root, inode))
                };
                clones.insert(key.clone(), off_thread(find).await.ok().flatten());
            }
        }
        let [here, origin] = keys.map(|key| clones[&key].clone());
        // A laptop's name changes with its network, and the submitter's with it.
        let is_own = !self.is_foreign(submitter.as_deref())
            || origin == Some((source.checkout, source.identity.inode));
        let is_same = |a: &Checkout, b: &Option<Checkout>| b.as_ref().is_some_and(|b| a.1 == b.1);
        let home = here.clone().filter(|it| is_same(it, &origin)).or(origin).or(here.clone());
        let home = home.filter(|_| is_own);
        let copy = here.filter(|it| !is_same(it, &home) && (is_own || takes_foreign));
        Ok(Destinations { home: home.map(|it| it.0), copy: copy.map(|it| it.0) })
    }

    /// Imports the latest work of the task's session. Returns what to record, if a branch has received something.
    async fn import(
        &self,
        tree: &Worktree,
        repository: &str,
    ) -> Result<Result<Option<RecordImport>, String>, Error> {
        let mut session = self.read(session_worktrees(tree.tree_id.clone())).await?;
        let earlier = session.iter().rev().find_map(|it| it.imported.as_ref());
        let earlier = earlier.map(|imported| imported.branch.clone());
        let tasks = self
            .abridged()
            .tasks_by_id(session.iter().map(|it| it.task_id.clone()).collect())
            .await?;
        session.retain(|it| tasks.iter().any(|task| task.id == it.task_id && task.has_ended()));
        let objects = Objects::of_checkout(repository);
        // The diff of an unfinished task needs its commit too.
        let latest = session.iter().rfind(|it| it.head != it.base).cloned();
        for wanted in [tree].into_iter().chain(&latest) {
            let find = |commit| self.reader.read(find_bundle(commit));
            if let Err(error) = obtain(find, &objects, &wanted.head).await {
                let is_stored = self.read(find_bundle(wanted.head.clone())).await?.is_some();
                return Ok(match (&latest, error) {
                    (None, _) => Ok(None),
                    (_, WorktreeError::MissingCommit { .. }) if !is_stored => {
                        Err(format!("its commits are only on {}", wanted.host))
                    }
                    (_, error) => Err(error.to_string()),
                });
            }
        }
        let result = self.read(stored_results(Some(vec![tree.tree_id.clone()]))).await?.pop();
        let is_discarded = matches!(result, Some(StoredResult { is_discarded: true, .. }));
        // Importing it again would bring back a branch that the user has deleted.
        let is_here = |it: &Worktree| {
            it.is_imported()
                && it.repository == repository
                && it.imported_host() == Some(&host_name())
        };
        let Some(latest) = latest.filter(|it| !is_here(it) && !is_discarded) else {
            return Ok(Ok(None));
        };
        let name = self.names(std::slice::from_ref(&latest.task_id)).await?.remove(&latest.task_id);
        let (stem, root) = (branch_stem(name.as_deref(), &latest.tree_id), repository.to_owned());
        let branch = off_thread(move || import_branch(&root, &latest, stem, earlier)).await;
        let record = |branch| RecordImport {
            heads: session.into_iter().map(|it| (it.task_id, it.head)).collect(),
            branch,
            host: host_name(),
            repository: repository.into(),
        };
        let branch = branch.map_err(WorktreeError::from).flatten();
        Ok(branch.map(|name| name.map(record)).map_err(|error| error.to_string()))
    }

    /// Opens a connection of its own, since those of `wait` and `diff` only read. The queue of a worker uses the worker's writer.
    async fn record_import(
        &self,
        record: RecordImport,
        writer: &mut Option<Store>,
    ) -> Result<String, String> {
        let (url, branch, open) = (self.url().clone(), record.branch.clone(), writer.take());
        let unrecorded =
            |why| format!("it is on {branch}, but the store cannot record that: {why}");
        if self.shared.wake.is_some() {
            self.write(record).await.map_err(|error| unrecorded(error.to_string()))?;
            return Ok(branch);
        }
        let write = move || {
            let mut store = open.map_or_else(|| Store::open(&url, Mode::Write), Ok)?;
            store.write(&record).map(|()| store)
        };
        let written = off_thread(write).await.map_err(|error| error.to_string());
        let written = written.and_then(|it| it.map_err(|error| error.to_string()));
        *writer = Some(written.map_err(unrecorded)?);
        Ok(branch)
    }
}
