//! Adoption of attempts that release c796925 started.

use std::time::Duration;

use crate::actors::services::Services;
use crate::domain::reason::{Reason, ReasonCode};
use crate::domain::settings::TaskSettings;
use crate::guardian::{AttemptDir, Guardian};
use crate::store::ops::{Outcome, find_settings};

/// The default grace period of that release, in seconds.
const GRACE: f64 = 5.0;

/// Sets the grace period, which an old guardian does not report.
pub(super) async fn restore_grace(services: &Services, dir: &AttemptDir, guardian: &mut Guardian) {
    if dir.is_format_1() {
        let grace = settings(services, dir).await.and_then(|settings| settings.grace);
        guardian.grace = Duration::from_secs_f64(grace.unwrap_or(GRACE));
    }
}

/// Requeues a task that exited with 0 but was never checked. The old worker ran the checks itself, after the guardian had ended.
pub(super) async fn unless_unchecked(
    services: &Services,
    dir: &AttemptDir,
    outcome: Outcome,
) -> Outcome {
    let is_unchecked = dir.is_format_1()
        && matches!(&outcome, Outcome::Ended(ending) if ending.exit_code == 0)
        && settings(services, dir).await.is_some_and(|settings| settings.contract.is_some());
    if !is_unchecked {
        return outcome;
    }
    let why = "its worker was upgraded before it ran the checks";
    Outcome::Requeued(Reason::new(ReasonCode::SHUTDOWN, why))
}

async fn settings(services: &Services, dir: &AttemptDir) -> Option<TaskSettings> {
    services.read(|| find_settings(dir.task_id().to_owned())).await?.settings.ok()
}
