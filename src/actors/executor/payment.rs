//! Gathers the facts about a failed check, and notes whether its agent is [paid again](crate::domain::work::payment).

use std::mem::discriminant;

use crate::actors::services::Services;
use crate::domain::contract::CHECK;
use crate::domain::diagnosis::Diagnosis;
use crate::domain::ending::Ending;
use crate::domain::grounds::Grounds;
use crate::domain::reason::ReasonCode;
use crate::domain::run::Attempt;
use crate::domain::stored_text;
use crate::domain::work::payment::{self, FailedCheck, Payment, Refusal, Setback};
use crate::store::ops::{Outcome, find_failed_step, find_settings, task_history};

/// Marks the ending as final if an agent has failed its check, and another run would be wasted.
pub(super) async fn judge(services: &Services, attempt: &Attempt, ending: &mut Ending) {
    let step = match ending.reason.code {
        ReasonCode::EXIT_NONZERO => services.read(|| find_failed_step(attempt.clone())).await,
        _ => None,
    };
    let step = step.filter(|step| step.kind == CHECK);
    if step.is_none() && ending.reason.code != ReasonCode::CONTRACT_UNMET {
        return;
    }
    let Some(stored) = services.read(|| find_settings(attempt.task_id.clone())).await else {
        return;
    };
    let Some(settings) = stored.settings.ok().filter(|it| it.access().is_some()) else { return };

    let mut grounds = ending.reason.grounds();
    // The runner of an earlier release has left only the words.
    let problem = step.and_then(|step| step.problem).unwrap_or_default();
    let unmet = grounds.unmet.clone().unwrap_or_else(|| stored_text::unmet(&problem));
    let output = ending.error_detail.as_deref().unwrap_or_default();
    let check = settings.contract.as_ref().and_then(|contract| contract.check.as_ref());
    let earlier = match &grounds.diagnosis {
        Some(diagnosis) => count_same_diagnosis(services, &attempt.task_id, diagnosis).await,
        None => 0,
    };
    let failed_check = FailedCheck {
        start_failure: check.and_then(|check| check.start_failure(unmet.check_end()?, output)),
        diagnosis: grounds.diagnosis.as_ref(),
        progress: grounds.progress,
        failures: stored.failures.unsigned_abs() + 1,
        failures_with_diagnosis: earlier + 1,
        has_max_failures: settings.has_max_failures(),
        may_download: settings.may_download(),
        is_repair: settings.options.repair.is_some(),
    };

    if let Payment::Refused(refusal) = payment::decide(Setback::Check(failed_check)) {
        grounds.is_final = true;
        grounds.is_hopeless = refusal == Refusal::CheckDoesNotStart;
        ending.reason.set_grounds(&grounds);
    }
}

/// Ends the retries of a task that asks for it, if an attempt that has changed no file has failed.
pub(super) async fn judge_unchanged(services: &Services, attempt: &Attempt, outcome: &mut Outcome) {
    let is_counted = match &*outcome {
        Outcome::Ended(Ending { reason, .. }) => {
            [ReasonCode::EXIT_NONZERO, ReasonCode::CONTRACT_UNMET].contains(&reason.code)
                && reason.grounds().outage.is_none()
        }
        other => matches!(other, Outcome::Silent { .. }),
    };
    if !is_counted {
        return;
    }
    let Some(stored) = services.read(|| find_settings(attempt.task_id.clone())).await else {
        return;
    };
    let Ok(settings) = stored.settings else { return };
    let setback = Setback::NoChange {
        failures: stored.failures.unsigned_abs() + 1,
        is_told_to_stop: settings.options.stop_unchanged,
    };
    if payment::decide(setback) == Payment::Attempt {
        return;
    }
    if let Outcome::Silent { exit_code } = *outcome {
        *outcome = Outcome::Ended(Ending::after_silence(settings.idle_timeout, exit_code));
    }
    if let Outcome::Ended(ending) = outcome {
        let grounds = Grounds { is_final: true, is_unchanged: true, ..ending.reason.grounds() };
        ending.reason.set_grounds(&grounds);
    }
}

/// Counts the earlier attempts that failed with this kind of diagnosis.
async fn count_same_diagnosis(services: &Services, task_id: &str, diagnosis: &Diagnosis) -> u32 {
    let transitions = services.read(|| task_history(task_id.into())).await;
    let earlier = transitions
        .iter()
        .filter_map(|entry| Grounds::of_evidence(&entry.evidence_refs.as_ref()?.0)?.diagnosis);
    let count = earlier.filter(|it| discriminant(it) == discriminant(diagnosis)).count();
    u32::try_from(count).unwrap_or(u32::MAX)
}
