//! Pauses this host's tasks from `todo` while the sandbox of an agent is broken, since each would be paid and run no command.
//!
//! Our probe only imitates the agent's sandbox, and may miss a fault. So it lifts the pause only if it has failed itself at first.
//! Otherwise the next task would pay to find the same fault, and so on all night.

use tracing::{info, warn};

use super::services::Services;
use crate::agents::{Agent, Briefing, Surroundings, probe_path};
use crate::config::host_name;
use crate::domain::ending::storable;
use crate::domain::grounds::Grounds;
use crate::domain::host_name::HostName;
use crate::domain::pause::{Pause, Scope};
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::secret::masked;
use crate::domain::settings::TaskSettings;
use crate::domain::transition::Principal;
use crate::off_thread::off_thread;
use crate::process::namespaces::Fault;
use crate::store::ops::{
    FailedProbe, Outcome, PauseTodo, ResumeTodo, failed_probe, find_settings, has_waiting_items,
    sandboxed_items,
};
use crate::store::{Lane, StoreError};

/// What the agent is told when its task continues.
const FOR_AGENT: &str =
    "your commands failed because the sandbox could not start, so run them again";

/// Absent if this host has a name that no command accepts.
fn this_host() -> Option<HostName> {
    HostName::all_of(&host_name()).next()
}

/// What the sandbox of a task depends on.
pub(super) fn surroundings(services: &Services, settings: &TaskSettings) -> Surroundings {
    let path = probe_path(settings, settings.permitted && services.config.launch.run_permitted);
    Surroundings { path, ..Briefing::here(settings).surroundings }
}

/// Handles an attempt in which no command could run. Returns its new outcome if the task is from `todo`, and waits with the others.
pub(super) async fn pause_todo(
    services: &Services,
    task_id: &str,
    settings: &TaskSettings,
    agent: &'static Agent,
    fault: &Fault,
) -> Option<Outcome> {
    let is_item = services.read(|| sandboxed_items(vec![task_id.into()])).await.contains(task_id);
    // Without a list to protect, a pause would only confuse.
    if !is_item && !services.read(has_waiting_items).await {
        return None;
    }
    let host = this_host()?;
    let here = surroundings(services, settings);
    let probed = off_thread(move || agent.sandbox_fault(&here)).await;
    let seen_by_probe = probed.ok().flatten();

    let message = storable(&masked(&fault.message)).replace('\n', " ");
    let what = format!("the sandbox of {} cannot start ({message})", agent.title);
    let reason = match &seen_by_probe {
        Some(seen) => format!("{what}; {}. A worker resumes them once it works", seen.remedy()),
        None => format!("{what}; {}", fault.remedy()),
    };
    let pause = Pause {
        scope: Scope::Todo(host.clone()),
        since: services.clock.now(),
        by: Principal::system("worker"),
        reason: Some(reason),
    };
    let probe = seen_by_probe.map(|_| FailedProbe::new(agent.name, task_id, &pause));
    let words = pause.of_todo_in_words()?;
    if let Err(error) = services.writer.write(PauseTodo { pause, probe }, Lane::First).await {
        // Without the pause, a requeued task would be paid again at once.
        warn!(%error, "cannot pause the tasks from todo");
        return None;
    }
    warn!("{words}");

    let reason = Reason::new(ReasonCode::SANDBOX, format!("on {host}: {what}"));
    let grounds = Grounds { failure: Some(FOR_AGENT.into()), ..Grounds::default() };
    is_item.then(|| Outcome::Requeued(reason.with_grounds(&grounds)))
}

/// Repeats the probe that has failed on this host, and lifts the pause if it passes. Returns whether another try may help.
pub(crate) async fn resume_if_repaired(services: &Services) -> Result<bool, StoreError> {
    let Some(host) = this_host() else { return Ok(false) };
    let Some(probe) = services.reader.read(failed_probe(host.clone())).await? else {
        return Ok(false);
    };
    let Some(agent) = Agent::named(&probe.agent) else { return Ok(false) };
    // If the task was removed, the worker's own `PATH` and settings stand in.
    let stored = services.reader.read(find_settings(probe.task_id.clone())).await?;
    let settings = stored.and_then(|stored| stored.settings.ok()).unwrap_or_default();
    let here = surroundings(services, &settings);
    if !matches!(off_thread(move || agent.passes_sandbox_probe(&here)).await, Ok(true)) {
        return Ok(true);
    }
    if services.writer.write(ResumeTodo { host, probe }, Lane::Second).await? {
        info!("the sandbox works again: resuming the tasks from todo");
        services.due.wake();
    }
    Ok(false)
}
