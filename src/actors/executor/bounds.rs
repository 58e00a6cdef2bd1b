//! Enforces the bounds that only a worker can check, because they depend on the task's environment or its local files.

use std::time::Duration;

use tokio::time::timeout;

use crate::actors::services::Services;
use crate::agents::{Agent, Bill};
use crate::domain::capability::{BILLED, CHECK_ONLY, REJECTED};
use crate::domain::limit::used;
use crate::domain::quota::refusing_bills;
use crate::domain::run::ClaimedTask;
use crate::domain::settings::TaskSettings;
use crate::domain::standing::Standing;
use crate::domain::words::short_id;
use crate::environment::Variables;
use crate::execution::LaunchFailure;
use crate::launch::LaunchSettings;
use crate::launch::agent::bill;
use crate::off_thread::off_thread;
use crate::store::Lane;
use crate::store::ops::{MarkTask, list_quotas};

/// The home of an agent may be on a dead mount.
pub(super) const READ_TIMEOUT: Duration = Duration::from_secs(30);

/// Refuses a task that would be billed although one of its limits has only a reserve. It is not claimed again while that lasts.
pub(super) async fn admit(
    services: &Services,
    task: &ClaimedTask,
    settings: &TaskSettings,
) -> Result<(), LaunchFailure> {
    let needs = task.required_capabilities.as_deref().unwrap_or_default();
    if needs.contains(REJECTED) {
        mark(services, &task.id, REJECTED, false).await;
    }
    if Standing::of(needs).is_check_only {
        mark(services, &task.id, CHECK_ONLY, false).await;
        return Ok(());
    }
    let launch = &services.config.launch;
    let agent = launch.adapters.direct_agent(&task.action_kind, &task.action_args);
    let Some(agent) = agent else { return Ok(()) };
    let quotas = services.read(|| list_quotas(services.clock.now())).await;
    let Some(limit) = refusing_bills(&quotas, used(needs)) else { return Ok(()) };
    // The rows of a batch share their environment, so one edit must cover them all.
    let subject = short_id(settings.batch.as_ref().unwrap_or(&task.id));
    let (worker, settings) = (variables(launch), settings.clone());
    let predict = off_thread(move || bill(agent, &settings, worker));
    let Ok(Ok(bill)) = timeout(READ_TIMEOUT, predict).await else {
        return Err(LaunchFailure::NotHere(format!("cannot read the login of {}", agent.title)));
    };
    let Some(why) = refusal(&subject, agent, &bill, limit) else { return Ok(()) };
    mark(services, &task.id, BILLED, true).await;
    Err(LaunchFailure::Billed(why))
}

/// `subject` is the short id of the task or of its batch.
fn refusal(subject: &str, agent: &Agent, bill: &Bill, limit: &str) -> Option<String> {
    let login = match bill.options_for_login() {
        Some(options) => format!(
            "{}run `leasehold edit {subject} {options}` (and `schedule edit` if it has a schedule)",
            if bill.has_login { "" } else { "log in and " }
        ),
        None if bill.is_fixed() => "cancel it and queue it again without that setting".into(),
        None => format!("remove that setting and run `leasehold limit open {limit}`"),
    };
    Some(format!(
        "it would be {}, and the limit {limit} has only a reserve; to use a subscription {login}, or to allow the bill {}",
        bill.in_words()?,
        agent.allowing_bills(limit)
    ))
}

/// The variables that tasks inherit from this worker.
pub(super) fn variables(launch: &LaunchSettings) -> Variables {
    launch.inherit.variables().chain(launch.env.iter().cloned()).collect()
}

/// Sets or clears a capability. A failure is harmless, since the next launch checks again.
pub(super) async fn mark(services: &Services, task_id: &str, token: &'static str, is_set: bool) {
    let mark = MarkTask { task_id: task_id.into(), token, is_set };
    let _ = services.writer.write(mark, Lane::Second).await;
}
