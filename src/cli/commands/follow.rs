//! `--follow` of the verbs that queue a task.

use std::process::ExitCode;

use leasehold::Queue;
use leasehold::client::Found;

use super::log::Log;
use super::wait;
use crate::cli::args::store::StateOption;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;

/// Prints the output of a new task or batch, and then ends as `--wait` does.
pub(super) async fn to_end(
    queue: Queue,
    id: &str,
    state: &StateOption,
) -> Result<ExitCode, Failure> {
    let again = format!("`leasehold log -f {id:.8}` follows it again");
    let left = format!(
        "stopped following, but the work continues: {again}, `leasehold cancel {id:.8}` stops it"
    );
    let follow = async {
        if let Err(failure) = print(&queue, id, state).await {
            failure::say(&format!("{}; waiting for the end without the output", failure.words()));
        }
        // After `| head`, the shell would sit there for hours without a sign.
        if out::is_closed() && !has_ended(&queue, id).await {
            return Err(Failure::Unknown(left.clone()));
        }
        wait::exit_code_at_end(&queue, id).await
    };
    wait::until_signal(follow, left.clone()).await
}

async fn print(queue: &Queue, id: &str, state: &StateOption) -> Result<(), Failure> {
    let (found, log) = (queue.lookup(id).await?, Log::of_new(state.clone()));
    tokio::select! {
        printed = log.print_found(queue, &found) => printed,
        never = wait::report_stalls(queue, &found) => match never {},
    }
}

async fn has_ended(queue: &Queue, id: &str) -> bool {
    queue.lookup(id).await.is_ok_and(|found| match found {
        Found::Task(task) => task.has_ended(),
        Found::Batch(batch) => batch.has_ended(),
    })
}
