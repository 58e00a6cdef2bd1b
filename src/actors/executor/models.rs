//! Keeps a task from starting while the [limit of its model](crate::domain::model_limit) is closed.

use tokio::time::timeout;

use super::bounds::{READ_TIMEOUT, variables};
use crate::actors::services::Services;
use crate::domain::json::Map;
use crate::domain::limit::used;
use crate::domain::model_limit::{self, account_of, is_model_limit};
use crate::domain::run::ClaimedTask;
use crate::domain::settings::TaskSettings;
use crate::domain::standing::Standing;
use crate::environment::of_task;
use crate::execution::LaunchFailure;
use crate::off_thread::off_thread;
use crate::store::Lane;
use crate::store::ops::{SetModelLimit, list_limits, list_quotas};

/// The model that a coding agent's task asks for. It is unknown for other tasks, and if the agent's home does not answer.
pub(super) async fn requested(
    services: &Services,
    kind: &str,
    args: &Map,
    settings: &TaskSettings,
) -> Option<String> {
    let launch = &services.config.launch;
    let agent = launch.adapters.agent_of(kind, args)?;
    let command = launch.adapters.words_of(kind, args);
    let settings = settings.clone();
    let worker = variables(launch);
    let find = move || agent.requested_model(&command, &settings, &of_task(&settings, worker));
    timeout(READ_TIMEOUT, off_thread(find)).await.ok()?.ok()
}

/// Sends a claimed task back to the queue if the limit of its model is closed. The task then uses that limit, so it is not
/// claimed again until the limit opens or needs a probe.
pub(super) async fn admit(
    services: &Services,
    task: &ClaimedTask,
    settings: &TaskSettings,
) -> Result<(), LaunchFailure> {
    let needs = task.required_capabilities.as_deref().unwrap_or_default();
    let kind = &task.action_kind;
    let args = &task.action_args;
    let standing = Standing::of(needs);
    if standing.is_check_only || services.config.launch.adapters.agent_of(kind, args).is_none() {
        return Ok(());
    }
    let mut limits = services.read(list_limits).await;
    limits.retain(|(limit, _)| used(needs).any(|name| account_of(&limit.name) == Some(name)));
    if limits.is_empty() {
        return Ok(());
    }
    let Some(model) = requested(services, kind, args, settings).await else { return Ok(()) };
    limits.retain(|(limit, _)| used(needs).any(|it| model_limit::name(it, &model) == limit.name));

    let current = used(needs).find(|name| is_model_limit(name));
    if limits.iter().any(|(limit, _)| Some(limit.name.as_str()) == current) {
        // The claim has asked that limit.
        return Ok(());
    }
    let now = services.clock.now();
    let quotas = services.read(|| list_quotas(now)).await;
    let closed = limits.into_iter().find_map(|(mut limit, _)| {
        if let Some(quota) = quotas.iter().find(|quota| quota.name == limit.name) {
            quota.close(&mut limit, standing);
        }
        limit.is_closed(now).then_some(limit.name)
    });
    if closed.is_some() || current.is_some() {
        let change = SetModelLimit { task_id: task.id.clone(), name: closed.clone(), at: now };
        let written = services.writer.write(change, Lane::Second).await;
        written.map_err(|error| LaunchFailure::NotHere(error.to_string()))?;
    }
    closed.map_or(Ok(()), |name| Err(LaunchFailure::ModelLimit(name)))
}
