//! Notices that a task has reached its idle timeout.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::actors::services::Services;
use crate::domain::run::Attempt;
use crate::guardian::TaskDir;
use crate::off_thread::off_thread;

/// How often to check whether the task still writes.
const MIN_INTERVAL: Duration = Duration::from_millis(50);
const MAX_INTERVAL: Duration = Duration::from_secs(10);

/// Returns when the task has written nothing but heartbeats for `idle`. This worker counts the time, so that neither a jump of
/// the clock nor the sleep of the machine ends a task.
pub(super) async fn until_silent(services: Arc<Services>, attempt: Attempt, idle: Duration) {
    let (mut written, mut since) = ([0; 2], Instant::now());
    loop {
        tokio::time::sleep((idle / 10).clamp(MIN_INTERVAL, MAX_INTERVAL)).await;
        let (services, attempt) = (Arc::clone(&services), attempt.clone());
        let look = move || {
            let has_progressed = services.find(&attempt)?.has_progressed(&mut written).ok()?;
            let mut directories =
                services.slots.iter().filter_map(|slot| TaskDir::of(slot.path(), &attempt.task_id));
            Some((has_progressed || directories.any(|it| it.is_excused()), written))
        };
        let last = off_thread(look).await.ok().flatten();
        written = last.map_or(written, |(_, written)| written);
        if last.is_some_and(|(has_progressed, _)| has_progressed) {
            since = Instant::now();
        } else if since.elapsed() >= idle {
            return;
        }
    }
}
