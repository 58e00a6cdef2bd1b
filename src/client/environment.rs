//! Saves and renews the environment snapshots of tasks.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ffi::OsStr;
use std::io;
use std::path::Path;
use std::sync::OnceLock;

use super::Queue;
use super::validate::Rechecks;
use crate::agents::Agent;
use crate::domain::limit::used;
use crate::domain::notation::abridged;
use crate::domain::settings::TaskSettings;
use crate::domain::status::Status;
use crate::environment::{
    Environment, Snapshot, Variables, cleanup, directory, providers, state_dir_beside,
};
use crate::error::{Error, InvalidArgument};
use crate::process::disk;
use crate::process::slot::state_dir_of;
use crate::store::Run;
use crate::store::ops::{Edited, list_tasks, snapshots_of};
use crate::store::sets::TASKS_PER_TRANSACTION;

/// How messages name the shell that supplies variables, if that is not the one in which the user types.
pub static SHELL_NAME: OnceLock<String> = OnceLock::new();

/// A task that was made from an earlier one.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Queued {
    /// The id of the new task.
    pub id: String,
    /// Warnings about variables that were taken from the caller, or could not be carried over.
    pub warnings: Vec<String>,
}

/// The snapshots of tasks that are made from earlier ones.
#[derive(Default)]
pub(super) struct Renewed {
    /// Each with its contents, so that the tasks of a batch share one again.
    snapshots: Vec<(Environment, Snapshot)>,
    /// The latest renewal: the old snapshot, the names of the task's own variables, and the new snapshot.
    latest: Option<(String, Vec<String>, Option<String>)>,
    warnings: Vec<String>,
    /// The variables that were taken from the caller.
    refilled: BTreeSet<String>,
    /// Those that were empty there, as after a failed `export TOKEN=$(…)`.
    empty: BTreeSet<String>,
    /// Those that are known to have changed, with the names of the tasks that had another value.
    changed: BTreeMap<String, BTreeSet<String>>,
    pub rechecks: Rechecks,
}

impl Renewed {
    pub fn open_files(&self) -> usize {
        self.snapshots.len()
    }

    fn note_refill(&mut self, name: &str, caller: Option<&Variables>) {
        let value = caller.and_then(|caller| caller.get(OsStr::new(name)));
        self.empty.extend(value.filter(|value| value.is_empty()).map(|_| name.into()));
        self.refilled.insert(name.into());
    }
}

impl Queue {
    /// Saves an environment for tasks that are about to be submitted. Give the snapshot to [`Queue::release`] after that.
    ///
    /// # Errors
    /// [`Error::Argument`] if the files cannot be written.
    pub(crate) fn save_environment(
        &self,
        state_dir: &Path,
        environment: Environment,
    ) -> Result<Snapshot, Error> {
        let create = || {
            disk::make_directory(state_dir)?;
            let directory = directory(state_dir, self.url()).ok_or(io::ErrorKind::NotFound)?;
            Snapshot::create(&directory, &self.shared.ids.transition_id(), environment)
        };
        Ok(create().map_err(|error| InvalidArgument {
            what: "the environment",
            given: format!("saved in {} ({error})", state_dir.display()),
            rule: "use another state directory, or set LEASEHOLD_SAVE_ENV=false",
        })?)
    }

    /// Leaves snapshots to their tasks. One that got no task is removed.
    pub(crate) async fn release(&self, snapshots: impl IntoIterator<Item = Snapshot>) {
        let paths: Vec<String> = snapshots.into_iter().map(|snapshot| snapshot.path()).collect();
        self.release_paths(paths).await;
    }

    pub(super) async fn release_paths(&self, paths: Vec<String>) {
        for path in paths {
            cleanup::release(&self.reader, &path).await;
        }
    }

    /// The snapshots of these tasks, each once.
    pub(super) async fn snapshots(&self, task_ids: Vec<String>) -> Result<Vec<String>, Error> {
        let mut paths = BTreeSet::new();
        for ids in task_ids.chunks(TASKS_PER_TRANSACTION) {
            paths.extend(self.read(snapshots_of(ids.to_vec())).await?.into_values());
        }
        Ok(paths.into_iter().collect())
    }

    /// Gives a new task its own copy of the snapshot that it has inherited, with erased values from `caller`.
    pub(super) fn renew(
        &self,
        settings: &mut TaskSettings,
        caller: Option<&Variables>,
        renewed: &mut Renewed,
    ) -> Result<(), Error> {
        for (name, is_changed) in settings.refilled() {
            renewed.note_refill(name, caller);
            if is_changed {
                let task = settings.name.as_deref().unwrap_or("an earlier task");
                renewed.changed.entry(name.into()).or_default().insert(task.into());
            }
        }
        let Some(old) = settings.snapshot.take() else { return Ok(()) };
        // A new machine may have its programs elsewhere.
        if let Some(own) = settings.shell.get_mut("PATH")
            && let Some(path) = caller.and_then(|caller| caller.get(OsStr::new("PATH"))?.to_str())
            && !own.contains(path)
            && !Path::new(&old).exists()
        {
            own.extend([":", path]);
        }
        let names: Vec<String> = settings.env.keys().cloned().collect();
        if let Some((.., new)) = renewed.latest.as_ref().filter(|it| it.0 == old && it.1 == names) {
            settings.snapshot.clone_from(new);
            return Ok(());
        }
        // Others could have written the path, to make this process save its secrets for them.
        let state_dir = state_dir_of(old.as_ref()).filter(|_| self.url().check_private().is_ok());
        // The queue may have moved.
        let state_dir = state_dir.and_then(|old| match old.is_dir() {
            true => Some(old.to_owned()),
            false => state_dir_beside(self.url()),
        });
        let gone = |whose| {
            format!(
                "the environment snapshot of the earlier task is gone; using {whose} environment"
            )
        };
        let (state_dir, mut environment) = match (state_dir, Environment::load(&old), caller) {
            (Some(state_dir), Ok(environment), _) => (state_dir, environment),
            (Some(state_dir), Err(_), Some(caller)) => {
                renewed.warnings.push(gone("the current"));
                (state_dir, Environment::of(caller.clone()))
            }
            _ => {
                renewed.warnings.push(gone("the worker's"));
                return Ok(());
            }
        };
        environment = environment.without(&settings.env);
        for name in caller.into_iter().flat_map(|caller| environment.refill(caller, &settings.env))
        {
            renewed.note_refill(&name, caller);
        }
        if let erased @ [_, ..] = &environment.erased()[..] {
            let names = erased.join(", ");
            let is_set =
                |name: &&String| caller.is_some_and(|all| all.contains_key(OsStr::new(name)));
            let why = erased.iter().find(is_set).map(|name| {
                format!(", and this shell's {name} is for another server or profile; pass it anyway with --env {name}")
            });
            let why = why.unwrap_or_else(|| ". The task may get the worker's instead, which can be another account; give yours with --env NAME".into());
            renewed
                .warnings
                .push(format!("no value for {names}: secrets are erased when a task ends{why}"));
        }
        let same = renewed.snapshots.iter().find(|(saved, _)| *saved == environment);
        settings.snapshot = same.map(|(_, snapshot)| snapshot.path());
        if settings.snapshot.is_none() {
            let snapshot = self.save_environment(&state_dir, environment.clone())?;
            settings.snapshot = Some(snapshot.path());
            renewed.snapshots.push((environment, snapshot));
        }
        renewed.latest = Some((old, names, settings.snapshot.clone()));
        Ok(())
    }

    pub(super) async fn queued(
        &self,
        id: Result<String, Error>,
        renewed: Renewed,
    ) -> Result<Queued, Error> {
        let Renewed { snapshots, mut warnings, mut refilled, empty, changed, .. } = renewed;
        let snapshots: Vec<Snapshot> =
            snapshots.into_iter().map(|(_, snapshot)| snapshot).collect();
        self.release(snapshots).await;
        warnings.dedup();
        let shell = SHELL_NAME.get().map_or("this shell", String::as_str);
        for (name, tasks) in changed {
            refilled.remove(&name);
            warnings.push(format!(
                "warning: taken from {shell}: {name}, but {} had another value; to keep that value, cancel and try again with --env",
                abridged(&Vec::from_iter(tasks).join(", "))
            ));
        }
        if !refilled.is_empty() {
            warnings.push(format!("taken from {shell}: {}", Vec::from_iter(refilled).join(", ")));
        }
        warnings.extend(empty.iter().map(|name| {
            format!("{name} is empty in {shell}: if the task needs it, cancel the task, set {name} and try again")
        }));
        Ok(Queued { id: id?, warnings })
    }

    /// Names a key of this task's agent that a reply, a retry or a repair would not get from `caller` as the task had it.
    pub(crate) async fn changed_key(&self, id: &str, caller: &Variables) -> Option<String> {
        let task = self.stored_task(&self.task(id).await.ok()?).await.ok()?;
        let environment = Environment::load(&task.settings.snapshot?).ok()?;
        match Agent::of_task(&task.app.action_kind, &task.app.args) {
            Some(agent) => environment.changed_key(&agent.provider, caller),
            None => providers().find_map(|provider| environment.changed_key(provider, caller)),
        }
    }

    /// Gives the waiting tasks of a limit the provider keys and URLs of `caller`. Returns how many tasks were changed.
    ///
    /// # Errors
    /// As [`Queue::submit`].
    pub(crate) async fn refresh_keys(
        &self,
        limit: &str,
        caller: &Variables,
    ) -> Result<usize, Error> {
        let waiting = vec![Status::Queued, Status::RetryWait, Status::WaitingDependency];
        let mut tasks = self.read(list_tasks(waiting, u32::MAX)).await?;
        tasks.retain(|task| {
            task.required_capabilities.iter().any(|needs| used(&needs.0).any(|name| name == limit))
        });
        self.refresh_keys_of(tasks, caller).await
    }

    pub(super) async fn refresh_keys_of(
        &self,
        tasks: Vec<Run>,
        caller: &Variables,
    ) -> Result<usize, Error> {
        if self.url().check_private().is_err() {
            return Ok(0);
        }
        let (mut snapshots, mut count) = (HashMap::new(), 0);
        for task in tasks {
            let mut new = self.stored_task(&task).await?;
            let Some(old) = new.settings.snapshot.clone() else { continue };
            let (Some(state_dir), Ok(mut environment)) =
                (state_dir_of(old.as_ref()), Environment::load(&old))
            else {
                continue;
            };
            let key = (old.clone(), task.action_kind);
            if !snapshots.contains_key(&key) {
                match Agent::of_task(&key.1, &new.app.args) {
                    Some(agent) => environment.replace_account(&agent.provider, caller),
                    None => providers()
                        .for_each(|provider| environment.replace_account(provider, caller)),
                }
                snapshots.insert(key.clone(), self.save_environment(state_dir, environment)?);
            }
            new.settings.snapshot = snapshots.get(&key).map(Snapshot::path);
            let new = self.shared.rechecked(new, &mut Rechecks::default())?;
            count += usize::from(self.replace(&task.id, new, None).await? == Edited::Yes);
            // Each snapshot holds a descriptor. The tasks of a batch follow each other.
            let done: Vec<_> =
                snapshots.extract_if(|(path, _), _| *path != old).map(|(_, done)| done).collect();
            self.release(done).await;
        }
        self.release(snapshots.into_values()).await;
        Ok(count)
    }
}
