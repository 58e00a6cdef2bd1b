//! Passes a notification to a command, on its standard input.

use std::time::Duration;

use tokio::time::timeout;

use super::Delivery;
use crate::domain::notification::Failed;
use crate::process::direct::Running;
use crate::process::{End, TaskCommand, TaskIdentity};

/// The time between TERM and KILL for a command that is too slow.
const GRACE: Duration = Duration::from_secs(1);

/// Runs the command to its end, and kills the rest of its process group.
///
/// # Errors
/// When the command is not allowed, cannot be started, is too slow or fails.
pub(super) async fn run(name: &str, delivery: &Delivery<'_>) -> Result<String, Failed> {
    let Delivery { sender, notification, receiver } = *delivery;
    // Try again: another worker may allow the command.
    if receiver.is_none() && !sender.allow_commands.allows(name) {
        return Err(Failed::again(format!(
            "the command {name} is not allowed on this worker: allow it with --allow-command {name}"
        )));
    }
    let identity = TaskIdentity {
        task_id: notification.task_id.clone().unwrap_or_default(),
        attempt: i64::from(notification.attempt),
        invocation_id: String::new(),
    };
    let mut command = TaskCommand::new([name], identity);
    command.inherit = sender.inherit.clone();
    command.stdin = Some(notification.payload.clone().into_bytes());
    command.env = [
        ("LEASEHOLD_EVENT", notification.id.clone()),
        ("LEASEHOLD_ATTEMPT", notification.attempt.to_string()),
    ]
    .map(|(name, value)| (name.into(), value.into()))
    .into();
    command.confine_search();
    let mut running = Running::start(command, Vec::new())
        .await
        .map_err(|error| Failed::again(error.to_string()))?;
    let Ok(ending) = timeout(sender.config.timeout, running.wait()).await else {
        running.stopper().terminate(GRACE);
        running.wait().await;
        return Err(sender.too_slow());
    };
    let how = match ending.end {
        End::Exited(0) => return Ok("exit code 0".into()),
        End::Exited(code) => format!("exit code {code}"),
        End::Signalled { signal, .. } => format!("signal {signal}"),
        End::Unkillable | End::Lost => "no exit code".to_owned(),
    };
    let said = ending.stderr.text();
    let last = said.trim_end().lines().last().unwrap_or_default();
    Err(Failed::again(if last.is_empty() { how } else { format!("{how}: {last}") }))
}
