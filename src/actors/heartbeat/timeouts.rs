//! Passes the timeouts that an edit has extended on to the running tasks.

use std::time::Duration;

use tracing::info;

use crate::actors::state::State;
use crate::guardian::AttemptDir;
use crate::guardian::protocol::extension::Extension;
use crate::store::StoreError;
use crate::store::ops::settings_of;

/// Reads the store only if a running task has a timeout.
pub(super) async fn extend(state: &State) -> Result<(), StoreError> {
    let (services, timed) = (&state.services, state.timeouts());
    if timed.is_empty() {
        return Ok(());
    }
    let ids = timed.iter().map(|(attempt, _)| attempt.task_id.clone()).collect();
    let stored = services.reader.read(settings_of(ids)).await?;
    for (attempt, known) in timed {
        let Some(Ok(settings)) = stored.get(&attempt.task_id).map(|it| &it.settings) else {
            continue;
        };
        let Some(timeout) = settings.timeout else {
            state.set_timeout(&attempt, None);
            continue;
        };
        let duration = |seconds| Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX);
        let attempt_limit = duration(settings.attempt_limit().unwrap_or(timeout));
        let extension = Extension { timeout: duration(timeout), attempt_limit };
        // A task that is still being set up has no directory. Its start asks for another check.
        let mut slots = services.slot_paths().into_iter();
        if timeout > known
            && slots.any(|slot| AttemptDir::extend(&slot, &attempt, extension).is_ok())
        {
            state.set_timeout(&attempt, Some(timeout));
            if known > 0.0 {
                info!(task_id = %attempt.task_id, timeout, "the timeout was extended");
            }
        }
    }
    Ok(())
}
