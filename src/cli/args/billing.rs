//! Warns about billing at the submit, taking the background worker's variables into account.

use leasehold::internal::agents::Agent;
use leasehold::internal::billing_warning;
use leasehold::{NewTask, Queue};

use super::agent_kinds;
use super::store::StateOption;
use crate::cli::control::variables_of;
use crate::cli::place::Place;

/// Warns if a task with a saved environment would be billed although the user has a login or a reserve.
pub(crate) async fn warning(queue: &Queue, task: &NewTask) -> Option<String> {
    let agent = match agent_kinds::find(&task.app.action_kind) {
        // A wrapper may change the environment.
        Some((kind, _)) => Agent::named(kind.command.first()?.rsplit('/').next()?)?,
        None => Agent::of_task(&task.app.action_kind, &task.app.args)?,
    };
    let worker = Place::of(queue.url(), &StateOption::default()).and_then(|place| place.worker());
    let inherited = worker.ok().flatten().map(variables_of).unwrap_or_default();
    billing_warning(queue, agent, task, inherited).await
}
