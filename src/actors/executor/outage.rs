//! Recognizes an attempt that has failed before its model answered.

use super::host::read_settings;
use crate::actors::services::Services;
use crate::agents::{Cause, Summary};
use crate::domain::ending::Ending;
use crate::domain::grounds::Grounds;
use crate::domain::obstacles::start_problem;
use crate::domain::outage::Outage;
use crate::domain::reason::ReasonCode;
use crate::domain::settings::TaskSettings;
use crate::store::ops::{Outcome, find_task};

/// What package managers and the C library print without a network, in lower case.
const NO_NETWORK: [&str; 11] = [
    "could not resolve host",
    "couldn't resolve host",
    "failure in name resolution",
    "failed to lookup address",
    "network is unreachable",
    "failed to connect",
    "connection timed out",
    "eai_again",
    "getaddrinfo enotfound",
    "etimedout",
    "econnreset",
];

/// Marks a failure as part of an outage, so that the store parks its task. With `is_agent`, an output without any event
/// also counts as unanswered.
pub(super) fn mark(
    ending: &mut Ending,
    settings: &TaskSettings,
    summary: &Summary,
    is_agent: bool,
) {
    let is_outage = match summary.failure() {
        Some(failure) => failure.cause == Cause::Transient,
        None => is_agent && summary.refusal(settings.agent.as_ref()).is_none(),
    };
    if is_outage
        && !summary.has_answered()
        && ending.reason.code == ReasonCode::EXIT_NONZERO
        && settings.outlasts_outage(ending.exit_code)
    {
        excuse(ending);
    }
}

pub(super) fn excuse(ending: &mut Ending) {
    let outage = Some(Outage::FIRST);
    ending.reason.set_grounds(&Grounds { outage, ..ending.reason.grounds() });
}

/// As [`mark`], for an attempt whose program could not be started.
pub(super) async fn mark_unstarted(services: &Services, task_id: &str, outcome: &mut Outcome) {
    if let Outcome::Ended(ending) = outcome
        && start_problem(ending, ending.reason.grounds().start, "", false).is_some()
    {
        mark_if_agent(services, task_id, ending).await;
    }
}

/// As [`mark`], for a setup that failed for lack of a network. Any other failure of a setup is the task's.
pub(super) async fn mark_offline_setup(services: &Services, task_id: &str, outcome: &mut Outcome) {
    let Outcome::Ended(ending) = outcome else { return };
    let detail = ending.error_detail.as_deref().unwrap_or_default().to_lowercase();
    if NO_NETWORK.iter().any(|words| detail.contains(words)) {
        mark_if_agent(services, task_id, ending).await;
    }
}

async fn mark_if_agent(services: &Services, task_id: &str, ending: &mut Ending) {
    let Some(task) = services.read(|| find_task(task_id.into())).await else { return };
    if services.config.launch.adapters.is_agent(&task.action_kind) {
        let settings = read_settings(services, task_id).await;
        mark(ending, &settings, &Summary::default(), true);
    }
}
