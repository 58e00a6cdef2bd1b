//! `--follow` of the verbs that queue a task.

use std::process::ExitCode;
use std::time::Duration;

use leasehold::Queue;
use leasehold::client::Found;
use leasehold::internal::domain::secret::masked;
use leasehold::internal::domain::status::Status;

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
    let again = format!(
        "`leasehold log -f {id:.8}` follows it again, `leasehold wait {id:.8}` gives its outcome"
    );
    let left = format!(
        "stopped following, but the work continues: {again}, `leasehold cancel {id:.8}` stops it"
    );
    let follow = async {
        let log = Log::of_new(state.clone());
        if let Err(failure) = print(&queue, id, &log).await {
            log.has_gap.set(true);
            failure::say(&format!("{}; waiting for the end without the output", failure.words()));
        }
        // After `| head`, the shell would sit there for hours without a sign.
        if out::is_closed() && !has_ended(&queue, id).await {
            return Err(Failure::Unknown(left.clone()));
        }
        let code = wait::exit_code_at_end(&queue, id).await?;
        // A script would take the redirected output for the whole result.
        if code == 0 && log.has_gap.get() && !out::is_terminal() && !out::is_closed() {
            return Err(Failure::Refused(
                "the task completed, but a part of its output is missing here: use --output-file, or redirect inside the command".into(),
            ));
        }
        Ok(code)
    };
    wait::until_signal(follow, left.clone()).await
}

async fn print(queue: &Queue, id: &str, log: &Log) -> Result<(), Failure> {
    let found = queue.lookup(id).await?;
    tokio::select! {
        printed = log.print_found(queue, &found) => printed,
        () = wait::report_stalls(queue, &found) => Ok(()),
        never = report_delays(queue, id), if matches!(found, Found::Task(_)) => match never {},
    }
}

/// Explains the silence before a start time, a dependency or a retry.
async fn report_delays(queue: &Queue, id: &str) -> ! {
    let mut reported = None;
    loop {
        tokio::time::sleep(Duration::from_secs(1)).await;
        if let Ok(task) = queue.task(id).await
            && matches!(task.state(), Some(Status::WaitingDependency | Status::RetryWait))
            && reported.replace(task.lease_attempts) != Some(task.lease_attempts)
            && let Some(finding) = queue.why(id).await.iter().flatten().find(|it| it.blocks)
        {
            failure::say(&masked(&format!("the task is waiting: {}", finding.what)));
        }
    }
}

async fn has_ended(queue: &Queue, id: &str) -> bool {
    queue.lookup(id).await.is_ok_and(|found| match found {
        Found::Task(task) => task.has_ended(),
        Found::Batch(batch) => batch.has_ended(),
    })
}
