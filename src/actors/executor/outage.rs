//! Recognizes an attempt that has failed before its model answered.

use crate::actors::services::Services;
use crate::agents::{Cause, Summary};
use crate::domain::ending::Ending;
use crate::domain::grounds::Grounds;
use crate::domain::obstacles::start_problem;
use crate::domain::outage::Outage;
use crate::domain::reason::ReasonCode;
use crate::domain::settings::TaskSettings;
use crate::store::ops::{Outcome, find_settings, find_task};

/// Marks a failure as part of an outage, so that the store parks its task. `is_agent` says that an answer would be in `summary`
/// even if the output has no event at all.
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
        let outage = Some(Outage::FIRST);
        ending.reason.set_grounds(&Grounds { outage, ..ending.reason.grounds() });
    }
}

/// As [`mark`], for an attempt that got no process.
pub(super) async fn mark_unstarted(services: &Services, task_id: &str, outcome: &mut Outcome) {
    let Outcome::Ended(ending) = outcome else { return };
    if start_problem(ending, ending.reason.grounds().start, "", false).is_none() {
        return;
    }
    let Some(task) = services.read(|| find_task(task_id.into())).await else { return };
    if services.config.launch.adapters.is_agent(&task.action_kind) {
        let stored = services.read(|| find_settings(task_id.into())).await;
        let settings = stored.and_then(|stored| stored.settings.ok()).unwrap_or_default();
        mark(ending, &settings, &Summary::default(), true);
    }
}
