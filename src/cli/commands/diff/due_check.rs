//! The check that `diff --merged --verify` waits for, or runs itself.

use std::time::{Duration, Instant};

use clap::Command;
use leasehold::client::{MergedBranch, WorkReason};
use leasehold::internal::domain::status::Status;
use leasehold::internal::runtime::only_merges;
use leasehold::internal::store::Run;
use leasehold::internal::{QueueExt, ending_in_words};
use leasehold::{Config, Queue, Runtime};

use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::worker::WorkerOptions;
use crate::cli::output::failure::{self, Failure};

const LOOK_EVERY: Duration = Duration::from_millis(50);
/// A check that has not started by then is held up, as by a pause. With a live worker it may only wait for a slot.
const PATIENCE: Duration = Duration::from_secs(5);

/// Brings a merged branch up to date with its base. Without a worker, this process is one that runs only merges, and so no agent.
pub(super) async fn run(
    branch: &MergedBranch,
    store: &StoreOption,
    state: &StateOption,
    command: &Command,
) -> Result<(), Failure> {
    let queue = store.write(Config::default())?;
    let mut own_worker = None;
    let mut refusal = None;
    let mut is_announced = false;
    while let Some((id, is_new)) = queue.request_rebuild(branch).await? {
        if !std::mem::replace(&mut is_announced, true) {
            failure::say(&format!(
                "checking {} with the newest {}",
                branch.branch, branch.base_branch
            ));
        }
        if own_worker.is_none() && queue.live_workers().await?.is_empty() {
            let mut options = WorkerOptions::parse(command, Vec::new())?;
            options.state = state.clone();
            let config = options.config(store)?;
            let start = move || Runtime::start_with_options(config, only_merges());
            own_worker = Some(tokio::task::spawn_blocking(start).await??);
        }
        let task = wait_for(&queue, &id).await?;
        let why = match task {
            None => format!("its check does not start; `leasehold why {id:.8}` explains that"),
            Some(task) if is_new && task.state() != Some(Status::Completed) => {
                let why = ending_in_words(&task).unwrap_or_else(|| task.status.clone());
                format!("{why}; `leasehold log {id:.8}` shows the output")
            }
            Some(_) => continue,
        };
        refusal = Some(Failure::Refused(format!("{} cannot be taken: {why}", branch.branch)));
        break;
    }
    if let Some(runtime) = own_worker {
        runtime.handle().idle().await?;
    }
    refusal.map_or(Ok(()), Err)?;

    // The user has reviewed the branch with these results.
    let mut left_out = Vec::new();
    for result in branch.results.iter().filter(|result| result.state.is_some()) {
        if queue.work_state(&queue.task(&result.task).await?).await?.reason == WorkReason::SetAside
        {
            left_out.push(&*result.name);
        }
    }
    if left_out.is_empty() {
        return Ok(());
    }
    Err(Failure::Refused(format!(
        "{} has just left out {}, since {} has changed; `leasehold report` says why. To accept the branch without that, repeat this command",
        branch.branch,
        left_out.join(", "),
        branch.base_branch
    )))
}

/// Returns the task when it has ended. `None` if nothing runs it.
async fn wait_for(queue: &Queue, id: &str) -> Result<Option<Run>, Failure> {
    let mut last_sign = Instant::now();
    loop {
        let task = queue.task(id).await?;
        if task.has_ended() {
            return Ok(Some(task));
        }
        if task.state() != Some(Status::Queued)
            || !queue.newest(&[Status::Running], 1).await?.is_empty()
        {
            last_sign = Instant::now();
        } else if last_sign.elapsed() > PATIENCE {
            return Ok(None);
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
}
