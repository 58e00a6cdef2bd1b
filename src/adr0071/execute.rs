//! Runs a claimed task as a child process (ADR-0071 D4).

use std::env;

use crate::domain::allow::AllowList;
use crate::domain::ending::{ExecuteError, Execution};
use crate::domain::run::ClaimedTask;
use crate::launch::{LaunchSettings, command_for, spawn_failure};
use crate::process::direct::run_to_end;

/// Runs a task as lionagi does: builds its command line, starts it in this directory, and waits for it.
///
/// Like lionagi's function, it looks for `li` in `PATH` and in the active virtual environment, and runs a task of kind `command`
/// only if `LIONAGI_SCHEDULER_COMMAND_ALLOWLIST` names its program. [`execute_with`] takes these settings as an argument. The ADR has
/// no kind `command`, so a submit accepts it only if [`Config::allow_commands`](crate::Config::allow_commands) has the program.
///
/// ```
/// use leasehold::Config;
/// use leasehold::adr0071::{StateDb, TaskApplication, WorkerCall, default_execute};
///
/// let dir = tempfile::tempdir()?;
/// let url = format!("sqlite:{}", dir.path().join("state.db").display());
/// let mut db = StateDb::open(&url, Config::adr0071())?;
/// let id = db.submit_task(&TaskApplication::new("agent", "host"))?;
///
/// let call = WorkerCall::new("host:1", db.config());
/// assert_eq!(db.worker_tick(&call, &mut default_execute)?.claimed, 1);
/// // An agent needs a prompt, and `li`.
/// assert_eq!(db.run(&id)?.exit_code, Some(1));
/// # Ok::<_, Box<dyn std::error::Error>>(())
/// ```
///
/// # Errors
/// As [`execute_with`].
pub fn default_execute(task: &ClaimedTask) -> Result<Execution, ExecuteError> {
    let allowed = env::var_os("LIONAGI_SCHEDULER_COMMAND_ALLOWLIST").unwrap_or_default();
    let settings = LaunchSettings {
        allow_commands: AllowList::parse(&allowed.to_string_lossy()),
        ..LaunchSettings::from_environment()
    };
    execute_with(&settings, task)
}

/// As [`default_execute`], with the caller's allow-list, place of `li` and custom kinds.
///
/// If `li` is missing or the arguments give no valid command line, the result has exit code 1 and the reason. Only the columns of
/// ADR-0071 count, so use a [`Runtime`](crate::Runtime) for tasks with a directory, a timeout or other options.
///
/// # Errors
/// The process cannot be started. A claim pass then fails the task with exit code 1.
pub fn execute_with(
    settings: &LaunchSettings,
    task: &ClaimedTask,
) -> Result<Execution, ExecuteError> {
    let command = match command_for(task, None, settings) {
        Ok(command) => command,
        Err(error) => return Ok(error.into()),
    };
    let ending = run_to_end(&command).map_err(|error| spawn_failure(&error))?;
    Ok(ending.into())
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;
    use crate::Config;
    use crate::adr0071::{StateDb, TaskApplication, WorkerCall};
    use crate::domain::json::json;

    #[test]
    fn a_tick_runs_li_and_allowed_commands_and_fails_what_cannot_start() {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir(dir.path().join("bin")).unwrap();
        symlink("/bin/true", dir.path().join("bin/li")).unwrap();
        let mut settings = LaunchSettings::default();
        settings.li.path = Some(dir.path().join("bin").into());
        settings.allow_commands = AllowList::parse("false,no-such-program");
        let allow_commands = AllowList::parse("false,no-such-program,true");
        let url = format!("sqlite:{}/state.db", dir.path().display());
        let mut db = StateDb::open(&url, Config { allow_commands, ..Config::adr0071() }).unwrap();
        let call = WorkerCall::new("host:1", db.config());

        for (kind, args, status, detail) in [
            ("agent", json!({"action_prompt": "hi"}), "completed", ""),
            (
                "agent",
                json!({"action_prompt": "hi", "action_model": "-x"}),
                "failed",
                "LaunchError",
            ),
            ("command", json!({"action_command": "false"}), "failed", "exit code 1"),
            ("command", json!({"action_command": "true"}), "failed", "LaunchError"),
            ("command", json!({"action_command": "no-such-program"}), "failed", "SpawnError"),
        ] {
            let args = args.as_object().unwrap().clone();
            let app = TaskApplication { args, ..TaskApplication::new(kind, "host") };
            let id = db.submit_task(&app).unwrap();
            let ticked = db.worker_tick(&call, &mut |task| execute_with(&settings, task)).unwrap();
            let task = db.run(&id).unwrap();
            assert_eq!((ticked.claimed, task.status.as_str()), (1, status), "{app:?}");
            let reason = task.status_reason_summary.unwrap();
            assert!(reason.contains(detail), "{reason}");
        }
    }
}
