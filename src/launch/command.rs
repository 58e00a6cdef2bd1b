//! Turns a claimed task into a command that [`process`](crate::process) can run.

use std::env;
use std::ffi::OsString;
use std::os::fd::OwnedFd;
use std::path::Path;
use std::time::Duration;

use super::check::{LaunchKind, check_fields, path_command};
use super::fields::Fields;
use super::paths::PathCheck;
use super::placeholders::AttemptWords;
use super::studio::{STATE_URL, is_state_url};
use super::{
    Adapters, Invocation, LaunchContext, LaunchError, LiSearch, build_command, check_exec, failure,
    find_li,
};
use crate::agents::Briefing;
use crate::domain::allow::AllowList;
use crate::domain::ending::ExecuteError;
use crate::domain::json::{Map, Value};
use crate::domain::kinds::{COMMAND, need_li};
use crate::domain::paths::is_path;
use crate::domain::run::ClaimedTask;
use crate::domain::settings::TaskSettings;
use crate::domain::stored_text::SPAWN_ERROR;
use crate::process::{Inherit, SpawnError, TaskCommand};

/// The kind of the error of a task that needs `li` when `li` is missing.
pub(crate) const LI_NOT_FOUND: &str = "LiNotFound";

/// A task to start.
#[derive(Debug)]
pub struct TaskStart {
    /// The task.
    pub task: ClaimedTask,
    /// Its settings.
    pub settings: TaskSettings,
    /// Its standard input; absent means none.
    pub stdin: Option<Vec<u8>>,
    /// The default time between TERM and KILL.
    pub grace: Duration,
    /// The machine locks of the task, close-on-exec. The launcher keeps them open until the last process of the task is
    /// gone.
    pub locks: Vec<OwnedFd>,
    /// Its row in lionagi's Studio, if Studio shares the store.
    pub invocation: Option<Invocation>,
    /// The options and retry context for a coding agent.
    pub briefing: Briefing,
    /// The git worktree that its directory is in.
    pub worktree: Option<TaskTree>,
}

impl TaskStart {
    /// Where the relative path of an allowed program starts. That is never the worktree: its files come from a branch that the
    /// submitter chooses, and the task may change them.
    pub(crate) fn program_directory(&self) -> Option<&str> {
        match &self.worktree {
            Some(tree) => tree.submitted_in.as_deref(),
            None => self.settings.cwd.as_deref(),
        }
    }
}

/// The git worktree of an attempt.
#[derive(Debug)]
pub struct TaskTree {
    pub(crate) path: std::path::PathBuf,
    /// The root of the checkout that it belongs to, and the commit that it starts from.
    pub(crate) repository: String,
    pub(crate) base: String,
    /// Whether it has the files of the last attempt.
    pub(crate) is_reused: bool,
    /// The task's directory in the checkout.
    pub(crate) submitted_in: Option<String>,
    /// The checks of a merge.
    pub(crate) checks: Vec<super::merge_check::MergeCheck>,
    pub(crate) news: Option<crate::domain::worktree::News>,
}

/// How tasks are launched.
#[derive(Debug, Clone, Default)]
pub struct LaunchSettings {
    /// The commands that tasks of kind `command` may run. Checked again at each launch.
    pub allow_commands: AllowList,
    /// Where to look for `li`, at each launch.
    pub li: LiSearch,
    /// Which environment variables of this process a task inherits.
    pub inherit: Inherit,
    /// Variables added to a task's environment.
    pub env: Vec<(OsString, OsString)>,
    /// How custom kinds are run.
    pub adapters: Adapters,
    /// Whether commands run without an allow-list, if their task is [permitted](TaskSettings::permitted).
    pub run_permitted: bool,
}

impl LaunchSettings {
    /// The settings that find `li` as a shell would, in `PATH` and in the active virtual environment, and pass it the URL of
    /// lionagi's store. By default, the library reads no variable, and looks for `li` only in `/bin` and `/usr/bin`.
    pub fn from_environment() -> LaunchSettings {
        let environment = env::var_os("VIRTUAL_ENV").filter(|home| !home.is_empty());
        LaunchSettings {
            li: LiSearch {
                path: env::var_os("PATH"),
                interpreter: environment.map(|home| Path::new(&home).join("bin/python")),
            },
            env: env::vars_os().filter(|(name, _)| is_state_url(name)).collect(),
            ..LaunchSettings::default()
        }
    }
}

/// Builds the command of a claimed task. `invocation` is the row of the task in lionagi's Studio.
///
/// # Errors
/// `li` cannot be found, or the task breaks a rule of [`build_command`]. The task then fails with this error.
pub fn command_for(
    task: &ClaimedTask,
    invocation: Option<&Invocation>,
    settings: &LaunchSettings,
) -> Result<TaskCommand, ExecuteError> {
    command_in(None, task, invocation, settings, &AttemptWords::default())
}

/// As [`command_for`]. The relative path of an allowed program starts at `directory`.
pub(crate) fn command_in(
    directory: Option<&str>,
    task: &ClaimedTask,
    invocation: Option<&Invocation>,
    settings: &LaunchSettings,
    attempt: &AttemptWords,
) -> Result<TaskCommand, ExecuteError> {
    settings.adapters.check_batch_values(task)?;
    let mut program =
        program_for(&task.action_kind, &task.action_args, invocation, settings, attempt)?;
    if task.action_kind == COMMAND && !settings.run_permitted {
        let check = PathCheck::new(&settings.allow_commands, directory);
        check.pin(&mut program).map_err(|error| spawn_failure(&error))?;
    }
    program.identity.task_id.clone_from(&task.id);
    program.identity.attempt = i64::from(task.lease_attempts);
    program.inherit.clone_from(&settings.inherit);
    Ok(program)
}

/// Builds the command of any task or step. A command's path still needs its [`PathCheck`].
///
/// `li` gets the id of the invocation only together with the address of its store. In another store `li` would not find
/// the row, and would save nothing.
pub(crate) fn program_for(
    kind: &str,
    args: &Map,
    invocation: Option<&Invocation>,
    settings: &LaunchSettings,
    attempt: &AttemptWords,
) -> Result<TaskCommand, ExecuteError> {
    if let Some(command) = settings.adapters.command_of(kind, args, attempt) {
        let (mut argv, stdin) = command?;
        let temp_file = settings.adapters.settings_file(kind, &mut argv, attempt);
        let env = settings.env.iter().filter(|(name, _)| !is_state_url(name)).cloned().collect();
        return Ok(TaskCommand { argv, stdin, env, temp_file, ..TaskCommand::default() });
    }
    if settings.run_permitted && kind == COMMAND {
        let command = permitted_command(args);
        check_exec(&command).map_err(|error| failure("LaunchError", &error))?;
        return Ok(command);
    }
    let prefix = match need_li(kind) {
        true => find_li(&settings.li).map_err(|error| failure(LI_NOT_FOUND, &error))?,
        false => Vec::new(),
    };
    let context = LaunchContext {
        executable_prefix: &prefix,
        allow_commands: &settings.allow_commands,
        trigger: &Map::new(),
    };
    let refused = |error: LaunchError| failure("LaunchError", &error);
    let command = match kind {
        COMMAND => literal_command(args, &settings.allow_commands),
        _ => build_command(kind, args, &context),
    };
    let mut command = command.map_err(refused)?;
    check_exec(&command).map_err(refused)?;
    let invocation = invocation.filter(|_| need_li(kind));
    let invocation = invocation.and_then(|row| Some((&row.id, row.address(&settings.env)?)));
    let keeps_state_url = need_li(kind) && invocation.is_none();
    let env = settings.env.iter().filter(|(name, _)| keeps_state_url || !is_state_url(name));
    command.env.extend(env.cloned());
    if let Some((id, address)) = invocation {
        command.identity.invocation_id.clone_from(id);
        command.env.push((STATE_URL.into(), address));
    }
    Ok(command)
}

/// Builds an allow-listed command. No trigger fills placeholders in a queued task, so `{{name}}` is text.
pub(crate) fn literal_command(args: &Map, allowed: &AllowList) -> Result<TaskCommand, LaunchError> {
    let words = match args.get("action_command").and_then(Value::as_str) {
        Some(path) if is_path(path) && allowed.has_paths() => path_command(path, Fields(args))?,
        _ => check_fields(LaunchKind::Command, Fields(args), allowed)?.own_words,
    };
    Ok(TaskCommand { argv: words.into_iter().map(Into::into).collect(), ..TaskCommand::default() })
}

/// Builds a command exactly as its submitter wrote it. It may be a path.
pub(crate) fn permitted_command(args: &Map) -> TaskCommand {
    let text = |value: &Value| value.as_str().unwrap_or_default().into();
    let words = args.get("action_command_args").and_then(Value::as_array);
    let words = words.into_iter().flatten();
    let argv = args.get("action_command").into_iter().chain(words).map(text).collect();
    TaskCommand { argv, ..TaskCommand::default() }
}

/// The error of a task whose process could not be started.
pub fn spawn_failure(error: &SpawnError) -> ExecuteError {
    failure(SPAWN_ERROR, error)
}

#[cfg(test)]
mod tests {
    use crate::domain::json::{Value, json};

    use super::*;
    use crate::domain::run::QueuedTask;
    use crate::process::direct::run_to_end;

    fn task(kind: &str, args: Value) -> ClaimedTask {
        let queued = QueuedTask {
            id: "r1".into(),
            action_kind: kind.into(),
            required_capabilities: None,
            execution_target: None,
            concurrency_key: None,
            queued_at: None,
        };
        queued.claimed(3, args.as_object().unwrap().clone())
    }

    fn settings(allowed: &str) -> LaunchSettings {
        LaunchSettings { allow_commands: AllowList::parse(allowed), ..LaunchSettings::default() }
    }

    #[test]
    fn a_command_sees_its_task_id_and_attempt() {
        let script =
            "echo $LEASEHOLD_TASK_ID $LEASEHOLD_ATTEMPT ${LIONAGI_INVOCATION_ID:-none}; exit 7";
        let task =
            task("command", json!({"action_command": "sh", "action_command_args": ["-c", script]}));
        let command = command_for(&task, None, &settings("sh")).unwrap();
        let ending = run_to_end(&command).unwrap();
        assert_eq!(ending.end.code(), 7);
        assert_eq!(ending.detail(), "[stdout]\nr1 3 none\n");
    }

    #[test]
    fn a_command_removed_from_the_allow_list_is_not_run() {
        let task = task("command", json!({"action_command": "sh", "action_command_args": []}));
        let error = command_for(&task, None, &settings("true")).err().unwrap();
        assert_eq!(error.kind, "LaunchError");
    }

    #[test]
    fn the_kind_in_the_arguments_is_ignored() {
        let mut settings = settings("true");
        settings.li.path = Some("/nowhere".into());
        let task = task("agent", json!({"action_kind": "command", "action_command": "true"}));
        assert_eq!(command_for(&task, None, &settings).err().unwrap().kind, "LiNotFound");
    }

    #[test]
    fn only_li_gets_the_address_of_the_original_s_state() {
        let mut settings = settings("true");
        settings.env.push(("LIONAGI_STATE_DB_URL".into(), "x".into()));
        let task = task("command", json!({"action_command": "true"}));
        assert!(command_for(&task, None, &settings).unwrap().env.is_empty());
    }
}
