//! Reads from the guardian's exit record when an attempt really ended, and whether it ran out of memory.

use super::host::read_settings;
use crate::actors::services::Services;
use crate::domain::grounds::Grounds;
use crate::domain::out_of_memory::OutOfMemory;
use crate::domain::reason::ReasonCode;
use crate::domain::run::Attempt;
use crate::guardian::{AttemptDir, ExitRecord};
use crate::off_thread::off_thread;
use crate::store::ops::{AttemptEnd, Outcome};

/// An outcome that is this many seconds late gets its own end time, which costs an extra statement.
const MIN_DELAY: f64 = 0.25;

pub(super) async fn read(services: &Services, attempt: &Attempt) -> Option<ExitRecord> {
    let (slots, Attempt { task_id, attempt }) = (services.slot_paths(), attempt.clone());
    let find = move || {
        let mut found = slots.iter().map(|slot| AttemptDir::find(slot, &task_id, attempt.into()));
        found.find_map(|dir| dir.ok()?)?.exit_record().ok()?
    };
    off_thread(find).await.ok()?
}

/// When the attempt ended, if that was noticeably before `now`.
pub(super) fn earlier_end(record: Option<&ExitRecord>, now: f64) -> Option<f64> {
    Some(record?.ended_at).filter(|at| now - at > MIN_DELAY)
}

/// Adds to a failure whether it was for lack of memory.
pub(super) async fn note_out_of_memory(
    services: &Services,
    task_id: &str,
    (end, record): (&AttemptEnd, Option<&ExitRecord>),
    outcome: &mut Outcome,
) {
    let Outcome::Ended(ending) = outcome else { return };
    let kills = record.map(|record| record.oom_kills).unwrap_or_default();
    let out_of_memory = OutOfMemory::of(end.exit_code, kills);
    if out_of_memory.is_none() || ending.reason.code != ReasonCode::EXIT_NONZERO {
        return;
    }
    // The kernel also enforces a limit of CPU time with SIGKILL.
    let limit = read_settings(services, task_id).await.limits.and_then(|it| it.cpu_seconds);
    let used = end.usage.user_seconds.unwrap_or(0.0) + end.usage.system_seconds.unwrap_or(0.0);
    let is_over_limit = limit.is_some_and(|limit| used >= limit as f64);
    if !is_over_limit || out_of_memory == Some(OutOfMemory::Confirmed) {
        ending.reason.set_grounds(&Grounds { out_of_memory, ..ending.reason.grounds() });
    }
}
