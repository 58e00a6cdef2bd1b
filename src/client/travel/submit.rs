//! Records the remote of a new task's repository, and stores its unpushed commits.

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};

use crate::client::{NewTask, Queue};
use crate::config::host_name;
use crate::domain::contract::command_line;
use crate::domain::merge::base_branch;
use crate::domain::remote::{Repositories, Source};
use crate::domain::secret::masked;
use crate::domain::settings::TaskSettings;
use crate::domain::worktree::{Origin, Worktree};
use crate::error::{Error, InvalidArgument};
use crate::off_thread::off_thread;
use crate::process::file_system::network_name;
use crate::store::Run;
use crate::store::ops::{StoreBundle, StoredResult, host_reports, latest_worktree, stored_results};
use crate::worktree::{
    Repository, WorktreeError, branch_tip, find_origin, identity_of, left_behind, remote_named,
    source_of, unpushed,
};

/// What the tasks of one call share.
#[derive(Default)]
pub(in crate::client) struct Sources {
    is_private: Option<bool>,
    workers: Option<Workers>,
    /// The name of the remote and the source, by repository and base.
    found: HashMap<(String, String), Option<(String, Source)>>,
    sent: HashSet<String>,
}

/// Who could run a task of this host.
#[derive(Clone)]
struct Workers {
    /// What the workers may clone, including those that have stopped.
    repositories: Repositories,
    is_any_live: bool,
    is_any_here: bool,
}

impl Queue {
    async fn workers_for_clones(&self) -> Result<Workers, Error> {
        let (reports, live) = (self.read(host_reports()).await?, self.live_workers().await?);
        let urls = reports.values().flat_map(|report| &report.repositories);
        Ok(Workers {
            repositories: Repositories::parse(urls.map(String::as_str)).unwrap_or_default(),
            is_any_live: !live.is_empty(),
            is_any_here: live.iter().any(|worker| worker.host == Some(host_name())),
        })
    }

    /// Lets other hosts run a task with a worktree, if its repository has a remote.
    pub(in crate::client) async fn send_source(
        &self,
        settings: &mut TaskSettings,
        known: &mut Sources,
    ) -> Result<(), Error> {
        if let Some(first) = settings.reply_to() {
            return self.check_merge_of_reply(first, settings).await;
        }
        let setup = settings.options.source.take().map(|source| source.setup);
        let origin = settings.worktree.as_ref().and_then(|tree| tree.origin.clone());
        let Some(origin) = origin else { return Ok(()) };
        if *known.is_private.get_or_insert_with(|| self.url().check_private().is_ok()) {
            return Ok(());
        }
        let workers = match &known.workers {
            Some(workers) => workers.clone(),
            None => known.workers.insert(self.workers_for_clones().await?).clone(),
        };
        let key = (origin.repository.clone(), origin.name.clone());
        if !known.found.contains_key(&key) {
            let found = choose_source(origin.clone(), &workers.repositories).await;
            known.found.insert(key.clone(), found);
        }
        let Some((remote, source)) = known.found[&key].clone() else { return Ok(()) };
        let is_allowed = workers.repositories.allows(&source.url);
        if settings.options.merge {
            let is_seen = workers.is_any_here || network_name(origin.repository.as_ref()).is_some();
            if is_allowed && !is_seen {
                let given = format!(
                    "queued with merge (--merge, or the project file), since the merge queue works in {} and no worker is running on {}",
                    origin.repository,
                    host_name()
                );
                let rule = "run `leasehold start` here, or use --no-merge and merge the task's branch with git";
                return Err(InvalidArgument { what: "a task", given, rule }.into());
            }
        } else if known.sent.insert(origin.commit.clone()) {
            let rule = "push the branch first, or start from a pushed one with --base";
            match self.send(origin.repository, origin.commit.clone(), remote, rule).await {
                // Only a worker that shares the checkout can run the task.
                Err(Error::Argument(_)) if !is_allowed => {}
                // It starts from other work, and only its base branch is at this commit.
                Err(Error::Argument(_)) if settings.base_task().is_some() => {
                    known.sent.remove(&origin.commit);
                }
                sent => sent.inspect_err(|_| drop(known.sent.take(&origin.commit)))?,
            }
        }
        let (subdirectory, setup) = (origin.subdirectory, setup.flatten());
        settings.options.source = Some(Box::new(Source { subdirectory, setup, ..source }));
        Ok(())
    }

    /// Stores the part of a commit's history that the remote lacks. `rule` is the advice if it cannot be bundled.
    async fn send(
        &self,
        checkout: String,
        commit: String,
        remote: String,
        rule: &'static str,
    ) -> Result<(), Error> {
        let bundled = off_thread(move || unpushed(&checkout, &commit, &remote)).await;
        match bundled.map_err(WorktreeError::from).flatten() {
            Ok(Some(bundle)) => {
                Ok(self.write(StoreBundle { bundle, at: self.shared.clock.now() }).await?)
            }
            Ok(None) => Ok(()),
            Err(error) => {
                let given = format!("sent to other hosts, since {error}");
                Err(InvalidArgument { what: "unpushed work", given, rule }.into())
            }
        }
    }

    /// Gives a reply in a worker's clone the commits that the user has added to the imported branch, or the base that has taken it,
    /// and the base branch as it is now. Returns a warning if that cannot be sent.
    pub(in crate::client) async fn send_continuation(
        &self,
        settings: &mut TaskSettings,
    ) -> Result<Option<String>, Error> {
        let mut options = settings.options.clone();
        let (Some(source), Some(first)) = (&mut options.source, settings.reply_to()) else {
            return Ok(None);
        };
        source.continuation = None;
        let result = self.abridged().read(stored_results(Some(vec![first.into()]))).await?.pop();
        let origin = settings.worktree.as_ref().and_then(|tree| tree.origin.as_ref());
        let branch = base_branch(origin.map_or(&source.branch, |origin| &origin.name)).to_owned();
        let tip = self.find_base_tip(result.as_ref().map(|it| &it.tree), source, &branch).await;
        let result = result.filter(|it| it.tree.is_imported() && self.is_here(&it.tree));
        if let Some(StoredResult { tree, work, base_branch, is_discarded: false, .. }) = result {
            let (checkout, url) = (tree.repository.clone(), source.url.clone());
            let find = move || {
                let found = Repository::read(&checkout)?.continuation(&base_branch, &work)?;
                Ok::<_, WorktreeError>(
                    found.and_then(|it| Some((it, remote_named(&checkout, &url)?))),
                )
            };
            let found = match off_thread(find).await.map_err(WorktreeError::from).flatten() {
                Ok(found) => found,
                Err(_) if !Path::new(&tree.repository).exists() => None,
                // The user may have taken the work, and the agent would be paid to repeat it.
                Err(error) => {
                    let given =
                        format!("queued, since {} cannot be read: {error}", tree.repository);
                    return Err(
                        InvalidArgument { what: "a reply", given, rule: "try again" }.into()
                    );
                }
            };
            if let Some((continuation, remote)) = found {
                let head = continuation.head.clone();
                self.send(tree.repository, head, remote, "push your commits first").await?;
                source.continuation = Some(continuation);
            }
        }
        let (mut warning, sent) = (None, source.continuation.as_ref().map(|it| it.head.clone()));
        options.base_tip = tip.as_ref().map(|(_, commit, _)| commit.clone());
        if let Some((checkout, commit, remote)) = tip.filter(|_| options.base_tip != sent) {
            match self.send(checkout, commit, remote, "push it first").await {
                Err(Error::Argument(refusal)) => {
                    warning = Some(format!("the reply lacks your {branch}: {refusal}"));
                    options.base_tip = None;
                }
                sent => sent?,
            }
        }
        settings.options = options;
        Ok(warning)
    }

    /// Finds this host's checkout for a session, the tip of its base branch there, and the name of its remote.
    async fn find_base_tip(
        &self,
        tree: Option<&Worktree>,
        source: &Source,
        branch: &str,
    ) -> Option<(String, String, String)> {
        if tree.is_some_and(|tree| tree.remote.is_none()) {
            return None;
        }
        let imported = tree.filter(|it| it.is_imported() && self.is_here(it));
        let imported = imported.map(|tree| tree.repository.clone());
        let (source, branch) = (source.clone(), branch.to_owned());
        let find = move || {
            // A colleague may have a clone at the same path.
            let is_same = || {
                identity_of(&source.checkout).is_some_and(|it| it.inode == source.identity.inode)
            };
            let checkout = imported.or_else(|| is_same().then(|| source.checkout.clone()))?;
            let (tip, remote) =
                (branch_tip(&checkout, &branch)?, remote_named(&checkout, &source.url)?);
            Some((checkout, tip, remote))
        };
        off_thread(find).await.ok().flatten()
    }

    async fn check_merge_of_reply(
        &self,
        first: &str,
        settings: &TaskSettings,
    ) -> Result<(), Error> {
        if !settings.options.merge {
            return Ok(());
        }
        match self.read(latest_worktree(first.into())).await?.filter(|it| it.remote.is_some()) {
            None => Ok(()),
            Some(tree) => {
                let given = format!("merged, since its session is in a clone on {}", tree.host);
                let rule = "leave --merge out, and merge the task's branch with git";
                Err(InvalidArgument { what: "a reply", given, rule }.into())
            }
        }
    }

    /// Warns of a task without a worktree whose directory is in a checkout that workers could only clone.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) async fn checkout_warning(&self, task: &Run) -> Result<Option<String>, Error> {
        if self.url().check_private().is_ok() {
            return Ok(None);
        }
        let Workers { repositories, is_any_here, .. } = self.workers_for_clones().await?;
        if is_any_here || repositories.urls().is_empty() {
            return Ok(None);
        }
        let settings = self.stored_task(task).await?.settings;
        let is_new = settings.reply_to().is_none();
        let cwd = settings.cwd.filter(|cwd| is_new && network_name(cwd.as_ref()).is_none());
        let Some(cwd) = cwd else { return Ok(None) };
        let directory = PathBuf::from(&cwd);
        let origin = off_thread(move || find_origin(&directory, None, None)).await;
        let Ok(Ok(origin)) = origin else { return Ok(None) };
        let source = choose_source(origin, &repositories).await;
        Ok(source.filter(|(_, source)| repositories.allows(&source.url)).map(|_| {
            format!(
                "no worker is running here, so the task needs a host that has {cwd}; with --worktree it runs in a worker's own clone"
            )
        }))
    }

    /// Says where a task that was just submitted from this host will run.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) async fn travel_notes(&self, task: &NewTask) -> Result<TravelNotes, Error> {
        let (mut settings, mut notes) = (task.settings.clone(), TravelNotes::default());
        let origin = settings.worktree.as_ref().and_then(|tree| tree.origin.as_ref());
        let source = settings.options.source.clone();
        // Only a schedule's task has a source without an origin.
        let start = source.as_ref().filter(|_| origin.is_none()).map(|it| {
            format!(", from the branch {} there, without your unpushed commits", it.branch)
        });
        let checkout = origin.map(|it| it.repository.clone()).or(source.map(|it| it.checkout));
        let Some(checkout) = checkout else { return Ok(notes) };
        let is_bound = settings.reply_to().is_some() || settings.options.merge;
        if is_bound
            || self.url().check_private().is_ok()
            || network_name(checkout.as_ref()).is_some()
        {
            return Ok(notes);
        }
        let workers = self.workers_for_clones().await?;
        let advice = match settings.remote() {
            Some(url) if workers.repositories.allows(&url) => {
                settings.use_clone();
                let setup =
                    settings.setup().map(|it| format!(", after `{}`", masked(&command_line(it))));
                let verb = if workers.is_any_here { "may run" } else { "runs" };
                let place = format!(
                    "it {verb} in a worker's own clone of {url}{}{}",
                    start.unwrap_or_default(),
                    setup.unwrap_or_default()
                );
                let lacks_setup = settings.setup().is_none() && !settings.options.no_prepare;
                let lacks = off_thread(move || left_behind(&checkout, &settings)).await;
                let warnings = lacks.ok().and_then(Result::ok).unwrap_or_default();
                return Ok(TravelNotes {
                    place: Some(place),
                    warnings,
                    lacks_setup,
                    is_certain: !workers.is_any_here,
                });
            }
            Some(url) => {
                format!("no worker may clone {url}; add it to `repositories` under [worker] there")
            }
            None => {
                "its repository has no remote for workers to clone; add one with `git remote add`"
                    .into()
            }
        };
        if workers.is_any_live && !workers.is_any_here {
            notes.warnings.push(format!(
                "the task can run only on a host that has {checkout}, since {advice}"
            ));
        }
        Ok(notes)
    }
}

/// What a submitter should know about a task that may run on another host.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct TravelNotes {
    /// Says that it can run in a worker's own clone.
    pub place: Option<String>,
    /// Whether no worker has the checkout.
    pub is_certain: bool,
    /// Whether it would run in a clone without a setup command.
    pub lacks_setup: bool,
    /// What may keep the task from running on another host.
    pub warnings: Vec<String>,
}

async fn choose_source(origin: Origin, allowed: &Repositories) -> Option<(String, Source)> {
    let allowed = allowed.clone();
    off_thread(move || source_of(&origin, &allowed)).await.ok()?.ok()?
}
