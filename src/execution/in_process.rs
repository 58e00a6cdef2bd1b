//! Runs tasks of custom kinds inside this process, each in its own thread.

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{debug, warn};

use super::child::refuse_limits;
use super::{LaunchFailure, Orders, TaskEnd, TaskStart};
use crate::domain::ending::{EndedBy, ExecuteError, Execution};
use crate::domain::run::Attempt;
use crate::guardian::{AttemptDir, DEFAULT_LOG_CAP};
use crate::launch::{AdapterTask, AnyAdapter, failure};
use crate::off_thread::off_thread;
use crate::process::direct::until;

/// How long the thread may take to drop the future. After that its code counts as blocked.
const DROP_TIMEOUT: Duration = Duration::from_millis(500);

/// The result of an adapter, or why there is none.
type Answer = Result<Result<Execution, ExecuteError>, String>;

/// Runs a task inside this process, and waits for its end. The start is recorded in `slot` for the next worker.
pub(crate) async fn run(
    adapter: Arc<dyn AnyAdapter>,
    start: TaskStart,
    mut orders: Orders,
    slot: Option<PathBuf>,
) -> Result<TaskEnd, LaunchFailure> {
    refuse_limits(&start.settings, "a task inside the worker")?;
    if start.settings.contract.is_some() {
        let why =
            "a task inside the worker has no completion contract: let its adapter check the result";
        return Err(failure("NoContract", &why).into());
    }
    let kind = start.task.action_kind.clone();
    if let Some(slot) = slot {
        record_start(slot, start.task.attempt()).await?;
    }
    let cancelled = CancellationToken::new();
    // The adapter is also told if this future is dropped.
    let _guard = cancelled.clone().drop_guard();
    let (drop_now, dropped) = oneshot::channel();
    let (send_answer, mut received_answer) = oneshot::channel();
    let token = cancelled.clone();
    let work = move || {
        let TaskStart { task, settings, stdin, locks, .. } = start;
        let task = AdapterTask { task, settings, stdin };
        let answer =
            catch_unwind(AssertUnwindSafe(|| run_adapter(&*adapter, task, token, dropped)));
        // Another attempt must not start before the code has ended.
        drop(locks);
        let panicked =
            |panic: Box<dyn Any + Send>| Err(format!("panicked: {}", panic_message(&*panic)));
        let _ = send_answer.send(answer.unwrap_or_else(panicked));
    };
    let spawned = thread::Builder::new().name("leasehold-task".into()).spawn(work);
    spawned.map_err(|error| {
        LaunchFailure::NoResources(format!("cannot start a thread for the task: {error}"))
    })?;
    debug!("started inside the worker");
    orders.task_started();

    let mut stop: Option<(EndedBy, Instant)> = None;
    let mut drop_now = Some(drop_now);
    let answer = loop {
        let deadline = stop.map(|(_, deadline)| deadline);
        tokio::select! {
            biased;
            // The thread always sends an answer.
            answer = &mut received_answer => break answer.unwrap_or_else(|_| no_answer()),
            order = orders.stop.asked() => {
                cancelled.cancel();
                let deadline = Instant::now() + order.grace;
                let (_, earliest) = stop.get_or_insert((order.ended_by, deadline));
                *earliest = deadline.min(*earliest);
            }
            () = until(deadline) => match drop_now.take() {
                Some(drop_now) => {
                    let _ = drop_now.send(());
                    stop = stop.map(|(ended_by, _)| (ended_by, Instant::now() + DROP_TIMEOUT));
                }
                None => {
                    warn!("the adapter did not stop; the task is recorded as ended anyway");
                    break no_answer();
                }
            },
        }
    };
    match (answer, stop) {
        // A task that was stopped has no result.
        (_, Some((ended_by, _))) => Ok(TaskEnd::new(Execution::OK, ended_by)),
        (Ok(result), None) => {
            Ok(TaskEnd::new(result.unwrap_or_else(Execution::from), EndedBy::Task))
        }
        (Err(why), None) => {
            Err(LaunchFailure::Exception(format!("the adapter of the kind {kind:?} {why}")))
        }
    }
}

fn no_answer() -> Answer {
    Err("returned no result".into())
}

/// Runs the adapter until its future ends or is dropped.
fn run_adapter(
    adapter: &dyn AnyAdapter,
    task: AdapterTask,
    cancelled: CancellationToken,
    dropped: oneshot::Receiver<()>,
) -> Answer {
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            let why = format!("cannot start a runtime for the task: {error}");
            return Ok(Err(failure("NoRuntime", &why)));
        }
    };
    runtime.block_on(async {
        tokio::select! {
            biased;
            result = adapter.run_any(task, cancelled) => Ok(result),
            _ = dropped => no_answer(),
        }
    })
}

fn panic_message(panic: &(dyn Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
    text.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_else(|| "no words".into())
}

/// Makes the directory of the attempt, so that the next worker knows that the task ran inside this one.
async fn record_start(slot: PathBuf, attempt: Attempt) -> Result<(), LaunchFailure> {
    let mark = move || {
        let number = attempt.attempt.into();
        AttemptDir::create(&slot, &attempt.task_id, number, DEFAULT_LOG_CAP)?.mark_in_process()
    };
    off_thread(mark).await.flatten().map_err(|error: std::io::Error| {
        LaunchFailure::NoResources(format!("cannot create the directory of the attempt: {error}"))
    })
}
