//! Tasks as children of the worker.

use std::sync::Arc;

use super::prepare::{Commands, prepare};
use super::{LaunchFailure, Launched, Launcher, Orders, TaskEnd, TaskStart};
use crate::domain::ending::{EndedBy, ExecuteError, Usage};
use crate::domain::settings::TaskSettings;
use crate::launch::{failure, spawn_failure};
use crate::process::direct::Running;

/// Runs each task as a child of this process, in its own process group.
///
/// If this process is killed, its tasks continue. When their leases expire, other workers start them again.
#[derive(Debug)]
pub(crate) struct ChildLauncher {
    pub commands: Arc<Commands>,
}

impl Launcher for ChildLauncher {
    fn launch(&self, start: TaskStart, mut orders: Orders) -> Launched {
        let commands = Arc::clone(&self.commands);
        Box::pin(async move {
            let (start, command) = prepare(start, commands, &orders).await?;
            refuse_limits(&start.settings, "a child of the worker")?;
            let mut running = Running::start(command, start.locks).await.map_err(|error| {
                match error.is_resource_exhausted() {
                    true => LaunchFailure::NoResources(error.to_string()),
                    false => spawn_failure(&error).into(),
                }
            })?;
            tracing::debug!(pid = running.pid(), "started");
            orders.task_started();
            let stopper = running.stopper();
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
            let ended_by = if ending.stopped { stopped_by } else { EndedBy::Task };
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
