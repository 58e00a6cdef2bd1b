//! Tasks as children of the worker.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

use super::prepare::{Commands, prepare};
use super::{LaunchFailure, Launched, Launcher, Orders, TaskEnd, TaskStart};
use crate::domain::ending::{EndedBy, ExecuteError, Usage};
use crate::domain::settings::TaskSettings;
use crate::launch::failure;
use crate::process::direct::Running;
use crate::process::shutdown::{Canary, result_delay};

/// Runs each task as a child of this process, in its own process group.
///
/// If this process is killed, its tasks continue. When their leases expire, other workers start them again.
#[derive(Debug)]
pub(crate) struct ChildLauncher {
    commands: Arc<Commands>,
    canary: Mutex<Option<Arc<Canary>>>,
}

impl ChildLauncher {
    pub fn new(commands: Commands) -> ChildLauncher {
        let canary = Mutex::new(Canary::spawn().ok().map(Arc::new));
        ChildLauncher { commands: Arc::new(commands), canary }
    }

    /// Returns nothing on a system without a shell, where tasks must still run.
    fn live_canary(&self) -> Option<Arc<Canary>> {
        let mut canary = self.canary.lock().unwrap_or_else(PoisonError::into_inner);
        if canary.as_deref().is_none_or(Canary::has_died) {
            *canary = Canary::spawn().ok().map(Arc::new);
        }
        canary.clone()
    }
}

impl Launcher for ChildLauncher {
    fn launch(&self, start: TaskStart, mut orders: Orders) -> Launched {
        let (commands, canary) = (Arc::clone(&self.commands), self.live_canary());
        Box::pin(async move {
            let (start, command, _) = prepare(start, commands, &orders).await?;
            refuse_limits(&start.settings, "a child of the worker")?;
            let mut running = Running::start(command, start.locks).await.map_err(|error| {
                match error.is_resource_exhausted() {
                    true => LaunchFailure::NoResources(error.to_string()),
                    false => LaunchFailure::of_spawn(&error),
                }
            })?;
            tracing::debug!(pid = running.pid(), "started");
            orders.task_started();
            let (stopper, began) = (running.stopper(), Instant::now());
            let mut stopped_by = EndedBy::Stop;
            let ending = loop {
                tokio::select! {
                    biased;
                    ending = running.wait() => break ending,
                    order = orders.stop.asked() => {
                        stopped_by = order.ended_by;
                        stopper.terminate(order.grace);
                    }
                }
            };
            let delay = result_delay(ending.end.code(), began.elapsed());
            if !ending.stopped && !delay.is_zero() {
                tokio::time::sleep(delay).await;
            }
            let is_stopped = ending.stopped || canary.is_some_and(|canary| canary.has_died());
            let ended_by = if is_stopped { stopped_by } else { EndedBy::Task };
            let usage = Usage { core_dumped: Some(ending.core_dumped()), ..Usage::default() };
            Ok(TaskEnd { usage, ..TaskEnd::new(ending.into(), ended_by) })
        })
    }

    fn needs_outcome_stored(&self) -> bool {
        false
    }
}

/// Refuses a task with resource limits where nothing can set them.
pub(super) fn refuse_limits(settings: &TaskSettings, what: &str) -> Result<(), ExecuteError> {
    let has = match settings {
        TaskSettings { limits: Some(_), .. } => "limits",
        TaskSettings { idle_timeout: Some(_), .. } => "an idle timeout",
        _ => return Ok(()),
    };
    let why = format!(
        "the task has {has}, which {what} does not support: run it on a worker with guardians"
    );
    Err(failure("LimitsNeedGuardian", &why))
}
