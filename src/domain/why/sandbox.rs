//! Explains why a task from `todo` does not start on the hosts whose sandbox is broken.

use super::{Finding, Findings, SeenWorker, Surroundings, View};
use crate::domain::scheduling::pause::Pause;
use crate::domain::tasks::status::Status;

/// The check for a host on which the tasks from `todo` are paused.
pub(crate) const SANDBOX: &str = "sandbox";

/// Names the pauses that keep workers from such a task. They block it if no other worker is left.
pub(crate) fn broken_sandboxes(view: &View, around: &Surroundings) -> Vec<Finding> {
    if view.status != Status::Queued {
        return Vec::new();
    }
    let able = Findings::default().workers(view, around).unwrap_or_default();
    let stops = |pause: &Pause, worker: &SeenWorker| pause.scope.stops_todo(&worker.capabilities);
    let blocks = able.iter().all(|worker| around.pauses.iter().any(|pause| stops(pause, worker)));
    let finding = |pause: &Pause| {
        let short = format!("broken sandbox on {}", pause.scope.value());
        Some(Finding {
            check: SANDBOX,
            blocks,
            what: pause.of_todo_in_words()?,
            short: short.into(),
        })
    };
    // Without any worker, the user is about to start one, and should know that this is not enough.
    let matters =
        |pause: &&Pause| able.is_empty() || able.iter().any(|worker| stops(pause, worker));
    around.pauses.iter().filter(matters).filter_map(finding).collect()
}
