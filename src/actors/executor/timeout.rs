//! Waits for the timeout of an attempt.

use std::rc::Rc;
use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::actors::state::State;
use crate::domain::run::Attempt;
use crate::guardian::AttemptDir;

/// Ends after `limit`, or later if an edit has extended it. The time counts from this call.
pub(super) fn reached(
    state: Rc<State>,
    attempt: Attempt,
    mut limit: Duration,
) -> impl Future<Output = ()> {
    let began = Instant::now();
    async move {
        loop {
            sleep(limit.saturating_sub(began.elapsed())).await;
            let slot = state.services.slots.first();
            match slot.and_then(|slot| AttemptDir::extension(slot.path(), &attempt)) {
                Some(extension) if extension.attempt_limit > limit => {
                    limit = extension.attempt_limit
                }
                _ => return,
            }
        }
    }
}
