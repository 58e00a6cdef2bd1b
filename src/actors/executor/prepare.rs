//! Prepares a claimed task for its launch.

use std::os::fd::OwnedFd;
use std::rc::Rc;
use std::time::Duration;

use tracing::info;

use super::agent::{brief, brief_command};
use super::outcome::parts_of;
use super::studio::{begin_invocation, link_invocation};
use super::{bounds, host, provenance, worktrees};
use crate::actors::services::patience::until_answered;
use crate::actors::state::State;
use crate::domain::health::family_of;
use crate::domain::limit;
use crate::domain::obstacles::Traits;
use crate::domain::results::Provenance;
use crate::domain::run::{ClaimedTask, QueuedTask};
use crate::domain::settings::TaskSettings;
use crate::execution::{LaunchFailure, TaskStart};
use crate::gpus::Assignment;
use crate::store::ops::{StoredTask, stored_task};

/// A task with its settings as they apply on this worker.
pub(super) struct Resolved {
    pub task: ClaimedTask,
    pub settings: TaskSettings,
    /// Only on a shared store.
    pub traits: Option<Traits>,
    stdin: Option<Vec<u8>>,
    locks: Vec<OwnedFd>,
}

/// Reads the settings of a claimed task, and adds this worker's defaults and devices.
pub(super) async fn resolve(
    state: Rc<State>,
    task: QueuedTask,
    attempt: i32,
    mut stored: Box<StoredTask>,
    Assignment { devices, amounts, locks }: Assignment,
) -> Result<Resolved, LaunchFailure> {
    let services = &state.services;
    if stored.args.is_none() && services.shares_a_server() {
        // The claim of a large task does not return its contents, since its lease could expire during the download.
        let download = async || services.download(stored_task(task.id.clone())).await;
        *stored = Box::pin(until_answered("download the task", download)).await;
    }
    let (args, mut settings, stdin) = parts_of(*stored)?;
    let task = task.claimed(attempt, args);
    let traits = || Traits::of(&task.id, &task.action_kind, &task.action_args, &settings);
    let traits = services.is_store_shared.then(traits);
    if let Some(traits) = traits {
        host::admit(services, traits)?;
        Box::pin(host::localize(services, &task.id, &mut settings)).await;
    }
    if let Some(defaults) = services.config.defaults.get(&task.action_kind) {
        settings = settings.or(defaults);
    }
    if settings.gpus.unwrap_or(0) as usize != devices.len() {
        return Err(LaunchFailure::NotHere("its number of GPUs was just changed".into()));
    }
    if settings.options.amounts() != amounts {
        return Err(LaunchFailure::NotHere("its CPUs or its memory were just changed".into()));
    }
    if !devices.is_empty() {
        info!(gpus = devices.join(","), "assigned");
        let family = family_of(settings.batch.as_deref(), &task.action_kind, &task.action_args);
        settings.env.extend(services.gpus.begin(&task.id, &family, &devices));
    }
    Ok(Resolved { task, settings, traits, stdin, locks })
}

/// Checks that the task may start here, and sets up its worktree, its briefing and its row in Studio.
/// The task of a batch also gets its provenance.
pub(super) async fn set_up(
    state: Rc<State>,
    Resolved { task, mut settings, stdin, locks, .. }: Resolved,
    grace: Duration,
) -> Result<(TaskStart, Option<Provenance>), LaunchFailure> {
    let services = &state.services;
    let check = settings.contract.as_ref().and_then(|contract| contract.check.as_ref());
    if let Some(check) = check.filter(|_| !settings.permitted)
        && !services.offer.allows(check.program(), None)
    {
        // Refuse now, or the task would do its work and then be unable to run its check.
        let program = check.program();
        let why = format!("this worker does not allow the check {program:?}");
        return Err(LaunchFailure::Unprepared(why));
    }
    let needs = task.required_capabilities.as_deref().unwrap_or_default();
    if limit::used(needs).next().is_some() {
        Box::pin(bounds::admit(services, &task, &settings)).await?;
        Box::pin(super::models::admit(services, &task, &settings)).await?;
    }
    let worktree = worktrees::open(services, &task, &mut settings).await?;
    let mut briefing = match services.config.launch.adapters.is_agent(&task.action_kind) {
        true => brief(services, &task, &mut settings).await?,
        false if settings.agent.is_some() => {
            let why = format!("the kind {} has no format on this worker", task.action_kind);
            return Err(LaunchFailure::Final(why));
        }
        false => Box::pin(brief_command(services, &task, &settings)).await,
    };
    briefing.news = worktree.as_ref().and_then(|tree| tree.news.clone());
    let invocation = match &settings.studio {
        Some(run) => {
            link_invocation(&state, &task, run).await;
            None
        }
        None => begin_invocation(&state, &task).await,
    };
    let start = TaskStart { task, settings, stdin, grace, locks, invocation, briefing, worktree };
    let provenance = Box::pin(provenance::gather(&state, &start)).await?;
    Ok((start, provenance))
}
