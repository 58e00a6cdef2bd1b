//! Finds what a person needs to run a result by hand, and to continue its agent's session.

use std::path::Path;

use super::Queue;
use crate::agents::Agent;
use crate::domain::settings::TaskSettings;
use crate::domain::work::state::{WorkReason, WorkState};
use crate::domain::worktree::{BranchPlace, TreeState, Worktree};
use crate::environment::Environment;
use crate::error::Error;
use crate::report::work::WorkSummary;
use crate::store::ops::{find_conversation, latest_worktree};

/// The facts about a piece of work that has ended. Nothing is masked.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Handover {
    /// Where its files are.
    pub site: Site,
    /// The task's directory, relative to the site.
    pub subdirectory: String,
    /// The branch with the result, while there is something to try.
    pub branch: Option<String>,
    /// The command that prepares a new worktree.
    pub setup: Option<Vec<String>>,
    /// The command of its check.
    pub check: Option<Vec<String>>,
    /// Absent without an agent's session.
    pub session: Option<Resumption>,
}

/// Where the files of a piece of work are.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Site {
    /// In its worktree, which was kept.
    Worktree(String),
    /// Its worktree is gone, so the user's checkout stands in.
    Checkout {
        /// Its root.
        root: String,
        /// Whether the reader is in that repository.
        is_current: bool,
    },
    /// It had no worktree, and has worked in this directory.
    Directory(String),
    /// On this other host.
    Host(String),
}

/// How to continue an agent's session.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Resumption {
    /// With this command, and this account.
    Command(Vec<String>, Account),
    /// It is on this other host.
    OnHost(String),
    /// This agent finds it only in its worktree, which is gone.
    NeedsWorktree(&'static str),
    /// The command of its kind does not show how the agent starts.
    UnknownCommand,
}

/// The directory in which an agent keeps its login and its sessions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Account {
    /// The task has not chosen one.
    Default,
    /// The variable that names it, and its value.
    Directory(&'static str, String),
    /// The task had its own value for this variable, which is erased.
    Erased(&'static str),
    /// The saved environment that would have this variable is gone.
    Unknown(&'static str),
}

/// Returns nothing while the work is waiting or running, since it owns its branch and its session then, and for a plain command.
/// `command_of_kind` gives the command of a custom kind.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn handover(
    queue: &Queue,
    work: &WorkSummary,
    command_of_kind: fn(&str) -> Option<Vec<String>>,
) -> Result<Option<Handover>, Error> {
    let is_unfinished = matches!(work.state, WorkState::Waiting | WorkState::Running);
    if is_unfinished || matches!(work.reason, WorkReason::Discarded | WorkReason::RepositoryGone) {
        return Ok(None);
    }
    let task = queue.task(&work.task).await?;
    let settings = queue.settings_of(&task).await?.and_then(|stored| stored.settings.ok());
    let Some(settings) = settings.filter(|_| task.is_work() && !task.is_merge()) else {
        return Ok(None);
    };
    let work_id = settings.reply_to().unwrap_or(&task.id);
    let conversation = queue.read(find_conversation(work_id.into())).await?;
    let tree = match queue.read(latest_worktree(work_id.into())).await? {
        Some(latest) => queue.located_worktrees(vec![latest.task_id]).await?.into_values().next(),
        None => None,
    };
    let summary = queue.summaries([&task]).await?.remove(&task.id).unwrap_or_default();
    // All workers of a store in a file are on one machine, whatever its name was then.
    let other_host = summary.host.filter(|_| summary.is_remote && queue.url().file().is_none());
    let site = match (&tree, &conversation, &other_host) {
        (Some(tree), ..) => site_of(tree),
        (None, Some(_), Some(host)) => Site::Host(host.clone()),
        (None, Some(conversation), None) => Site::Directory(conversation.directory.clone()),
        (None, None, _) => return Ok(None),
    };

    let format = queue.agent_result(&task.id).await?.format;
    let agent = Agent::named(format.as_ref().unwrap_or(&task.action_kind));
    let conversation = conversation.filter(|_| !task.grounds().is_session_lost);
    let session = agent.zip(conversation).map(|(agent, conversation)| {
        let built_in = || (task.action_kind == agent.name).then(|| agent.command());
        let command = command_of_kind(&task.action_kind).or_else(built_in);
        let command = command.and_then(|it| agent.interactive(&it, &conversation.session));
        let has_moved = matches!(site, Site::Checkout { .. });
        match (other_host, command) {
            (Some(host), _) => Resumption::OnHost(host),
            _ if has_moved && agent.has_sessions_per_directory => {
                Resumption::NeedsWorktree(agent.title)
            }
            (None, Some(command)) => Resumption::Command(command, account_of(agent, &settings)),
            (None, None) => Resumption::UnknownCommand,
        }
    });

    let origin = settings.worktree.as_ref().and_then(|options| options.origin.as_ref());
    let subdirectory = origin.filter(|_| tree.is_some()).map(|it| it.subdirectory.clone());
    let tree = tree.filter(|it| it.is_committed && !it.awaits_import());
    let tree = tree.filter(|it| it.place != BranchPlace::Gone && work.state != WorkState::Taken);
    Ok(Some(Handover {
        site,
        subdirectory: subdirectory.unwrap_or_default(),
        branch: tree.and_then(|tree| tree.branch),
        setup: settings.setup().map(<[String]>::to_vec),
        check: settings.contract.and_then(|contract| contract.check).map(|check| check.argv),
        session,
    }))
}

fn site_of(tree: &Worktree) -> Site {
    // The tree of a worker's clone is not in the user's repository.
    let is_kept = tree.state == TreeState::Kept && tree.remote.is_none();
    match &tree.place {
        BranchPlace::OnHost(host) => Site::Host(host.clone()),
        _ if tree.awaits_import() => Site::Host(tree.host.clone()),
        _ if is_kept && Path::new(&tree.path).is_dir() => Site::Worktree(tree.path.clone()),
        place => Site::Checkout {
            root: tree.repository.clone(),
            is_current: *place != BranchPlace::Elsewhere,
        },
    }
}

fn account_of(agent: &Agent, settings: &TaskSettings) -> Account {
    let variable = agent.home_variable;
    if settings.env.contains_key(variable) {
        return Account::Erased(variable);
    }
    let Some(snapshot) = &settings.snapshot else { return Account::Default };
    let Ok(saved) = Environment::load(snapshot) else { return Account::Unknown(variable) };
    match saved.get(variable).filter(|value| !value.is_empty()) {
        Some(value) => Account::Directory(variable, value.to_string_lossy().into_owned()),
        None => Account::Default,
    }
}
