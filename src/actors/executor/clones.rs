//! Decides whether a task's worktree belongs to its submitter's repository or to this worker's own clone.

use super::host;
use crate::actors::services::Services;
use crate::client::travel::obtain;
use crate::domain::remote::Source;
use crate::domain::settings::TaskSettings;
use crate::domain::worktree::Origin;
use crate::execution::LaunchFailure;
use crate::off_thread::off_thread;
use crate::store::ops::find_bundle;
use crate::worktree::{Objects, Trees, WorktreeError, identity_of};

/// The worker's clone for one task.
pub(super) struct OwnClone {
    pub objects: Objects,
    pub source: Source,
}

/// Returns the clone if the task needs one, and gives the task this host's programs and its submitter's git identity.
pub(super) async fn choose(
    services: &Services,
    trees: &Trees,
    task_id: &str,
    settings: &mut TaskSettings,
) -> Result<Option<OwnClone>, LaunchFailure> {
    let options = &settings.options;
    let Some(source) = options.source.as_deref().cloned().filter(|_| !options.merge) else {
        return Ok(None);
    };
    let checkout = source.checkout.clone();
    let found = off_thread(move || identity_of(&checkout)).await.ok().flatten();
    if found.as_ref() == Some(&source.identity) {
        return Ok(None);
    }
    let is_foreign = host::is_foreign(services, task_id, settings).await;
    let url = match services.repositories.fetch_url(&source.url) {
        Some(url) if is_foreign || found.is_none() => url,
        None if is_foreign && found.is_none() => {
            return Err(LaunchFailure::Unprepared(format!(
                "it has no {}, and may not clone {}; add that URL to `repositories` under [worker]",
                source.checkout, source.url
            )));
        }
        _ => return Ok(None),
    };
    // Another clone at the same path may have an environment that runs its own code.
    settings.shell.retain(|name, _| name != "PATH" && !host::PREFIXES.contains(&name.as_str()));
    for role in ["GIT_AUTHOR", "GIT_COMMITTER"] {
        settings.shell.extend(source.author.iter().cloned().flat_map(|(name, email)| {
            [(format!("{role}_NAME"), name), (format!("{role}_EMAIL"), email)]
        }));
    }
    settings.use_clone();
    let origin = settings.worktree.as_ref().and_then(|tree| tree.origin.as_ref());
    let (trees, commit) = (trees.clone(), origin.map(|it| it.commit.clone()).unwrap_or_default());
    let objects = blocking(move || trees.clone_of(&url, &commit)).await?;
    Ok(Some(OwnClone { objects, source }))
}

impl OwnClone {
    /// The task's origin in the clone. A schedule's task starts from what the remote has now.
    pub(super) async fn origin(&self, settings: &TaskSettings) -> Result<Origin, LaunchFailure> {
        let repository = self.objects.path.to_string_lossy().into_owned();
        if let Some(origin) = settings.worktree.as_ref().and_then(|tree| tree.origin.clone()) {
            return Ok(Origin { repository, ..origin });
        }
        let Source { subdirectory, branch: name, .. } = self.source.clone();
        let (objects, branch) = (self.objects.clone(), name.clone());
        let commit = match settings.base_task().or(settings.reply_to()) {
            Some(_) => String::new(),
            None => blocking(move || objects.current(&branch)).await?,
        };
        Ok(Origin { repository, subdirectory, commit, name, has_uncommitted: false })
    }

    /// Fetches the commit that the base branch should point to in the task's worktree. `first` is the base commit of the session's
    /// first task. Returns `None` on failure, since the task can run without the branch.
    pub(super) async fn base_tip(
        &self,
        services: &Services,
        settings: &TaskSettings,
        branch: &str,
        first: String,
    ) -> Option<String> {
        let (objects, branch) = (self.objects.clone(), branch.to_owned());
        let is_reply = settings.reply_to().is_some();
        let sent = settings.options.base_tip.clone();
        let find = move || {
            if is_reply {
                // A reply may also ask for `origin/main`.
                drop(objects.fetch_all());
            }
            match sent {
                Some(tip) => Ok(tip),
                // A schedule's task has no commit of its submitter.
                None if first.is_empty() => objects.current(&branch),
                // The reply was submitted on a host that does not have the checkout.
                None if is_reply => Ok(objects.at_least(first, &branch)),
                None => Ok(first),
            }
        };
        let tip = blocking(find).await.ok()?;
        provide(services, &self.objects, &tip).await.ok().map(|()| tip)
    }
}

/// Gives the repository a commit that the task starts from.
pub(super) async fn provide(
    services: &Services,
    objects: &Objects,
    commit: &str,
) -> Result<(), LaunchFailure> {
    let find = |commit| services.download(find_bundle(commit));
    Box::pin(obtain(find, objects, commit)).await.map_err(unprepared)
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, WorktreeError> + Send + 'static,
) -> Result<T, LaunchFailure> {
    off_thread(work).await.map_err(WorktreeError::from).flatten().map_err(unprepared)
}

fn unprepared(error: WorktreeError) -> LaunchFailure {
    LaunchFailure::Unprepared(error.to_string())
}
