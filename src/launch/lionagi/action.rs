//! The argv of each kind.
//!
//! | kind | argv after `li` |
//! |---|---|
//! | `agent` | `agent [--agent A] [--project J] -- [MODEL] PROMPT extra…` |
//! | `flow`, `fanout` | `o flow\|fanout [--project J] -- MODEL PROMPT extra…` |
//! | `play` | `play [NAME [--key value]… [PROMPT]] extra…` |
//! | `flow_yaml` | `o flow -f FILE [--project J] --` |
//! | `engine` | `engine run [--model M] [--max-depth n] [--max-agents n] [--test-cmd s] [--export-dir s] -- KIND SPEC` |
//! | `command` | the command and its arguments, without `li` |

use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;

use crate::domain::json::Map;

use super::check::{Checked, LaunchKind, check_fields, rendered_args, rendered_prompt};
use super::error::{LaunchError, shown};
use super::fields::Fields;
use super::flow_yaml::with_model;
use crate::domain::allow::AllowList;
use crate::domain::kinds::without_alias;
use crate::process::{TaskCommand, TempFile};

/// The longest argument that Linux accepts: `MAX_ARG_STRLEN` (32 pages of 4 KiB) without the final
/// NUL.
const MAX_ARGUMENT_BYTES: usize = 131_071;

/// What a launch needs besides the task.
#[derive(Debug, Clone, Copy)]
pub struct LaunchContext<'a> {
    /// The words that start `li`, from [`find_li`](crate::launch::find_li). Kinds that do not run `li`
    /// ignore them.
    pub executable_prefix: &'a [String],
    /// The commands that the kind `command` may start now. The list may have changed since the
    /// submit.
    pub allow_commands: &'a AllowList,
    /// The values of placeholders. Empty if no trigger started the task.
    pub trigger: &'a Map,
}

/// Builds the command of a task from its kind and its `action_args`.
///
/// An `action_kind` inside `args` is ignored, so that no task can start as another kind.
///
/// ```
/// use leasehold::internal::launch::{AllowList, LaunchContext, build_command};
/// use leasehold::internal::domain::json::{Map, parse};
///
/// let args = parse(r#"{"action_model": "m", "action_prompt": "ping"}"#).unwrap();
/// let prefix = ["/opt/li".to_owned()];
/// let context = LaunchContext {
///     executable_prefix: &prefix,
///     allow_commands: &AllowList::default(),
///     trigger: &Map::new(),
/// };
/// let command = build_command("agent", args.as_object().unwrap(), &context)?;
/// assert_eq!(command.argv, ["/opt/li", "agent", "--", "m", "ping"]);
/// # Ok::<(), leasehold::internal::launch::LaunchError>(())
/// ```
///
/// # Errors
/// The first rule that the task breaks. [`check_exec`] checks the limits of the kernel.
pub fn build_command(
    kind: &str,
    args: &Map,
    context: &LaunchContext<'_>,
) -> Result<TaskCommand, LaunchError> {
    let unknown = || LaunchError::UnknownKind(shown(kind));
    let kind = LaunchKind::parse(without_alias(kind)).ok_or_else(unknown)?;
    let fields = Fields(args);
    let task = check_fields(kind, fields, context.allow_commands)?;
    let prompt = rendered_prompt(kind, fields, context.trigger)?;
    let mut command = TaskCommand::default();
    let argv = &mut command.argv;
    if kind != LaunchKind::Command {
        if context.executable_prefix.is_empty() {
            return Err(LaunchError::ExecutableMissing);
        }
        push(argv, context.executable_prefix);
    }
    match kind {
        LaunchKind::Agent => agent(argv, &task, &prompt),
        LaunchKind::Flow | LaunchKind::Fanout => orchestrate(argv, kind.as_str(), &task, &prompt),
        LaunchKind::Play => play(argv, &task, &prompt),
        LaunchKind::FlowYaml => command.temp_file = Some(flow_file(argv, &task, fields)?),
        LaunchKind::Engine => engine(argv, &task, &prompt),
        LaunchKind::Command => push(argv, rendered_args(task.own_words, context.trigger)?),
    }
    Ok(command)
}

/// Checks that the kernel accepts every argument.
///
/// # Errors
/// * [`LaunchError::ArgTooLong`] for an argument of 131,072 bytes or more.
/// * [`LaunchError::ArgHasNul`] for one with a NUL byte.
pub fn check_exec(command: &TaskCommand) -> Result<(), LaunchError> {
    for (index, argument) in command.argv.iter().enumerate() {
        if argument.len() > MAX_ARGUMENT_BYTES {
            return Err(LaunchError::ArgTooLong { index, bytes: argument.len() });
        }
        if argument.as_bytes().contains(&0) {
            return Err(LaunchError::ArgHasNul(index));
        }
    }
    Ok(())
}

/// Without a model, `li` uses the model of the agent's profile.
fn agent(argv: &mut Vec<OsString>, task: &Checked<'_>, prompt: &str) {
    push(argv, ["agent"]);
    push_option(argv, "--agent", task.agent);
    push_option(argv, "--project", task.project);
    push(argv, ["--"]);
    push(argv, task.model);
    push(argv, [prompt]);
    push(argv, &task.extra);
}

/// The model and the prompt are always passed, even if they are empty.
fn orchestrate(argv: &mut Vec<OsString>, pattern: &str, task: &Checked<'_>, prompt: &str) {
    push(argv, ["o", pattern]);
    push_option(argv, "--project", task.project);
    push(argv, ["--", task.model.unwrap_or_default(), prompt]);
    push(argv, &task.extra);
}

/// Without a playbook, `li play` takes neither arguments nor a prompt.
fn play(argv: &mut Vec<OsString>, task: &Checked<'_>, prompt: &str) {
    push(argv, ["play"]);
    if let Some(playbook) = task.playbook {
        push(argv, [playbook]);
        push(argv, &task.own_words);
        push(argv, (!prompt.is_empty()).then_some(prompt));
    }
    push(argv, &task.extra);
}

/// The model goes into the file, because `li` would read it as the prompt after `-f`.
fn flow_file(
    argv: &mut Vec<OsString>,
    task: &Checked<'_>,
    fields: Fields<'_>,
) -> Result<TempFile, LaunchError> {
    let text = fields.text("action_flow_yaml")?.unwrap_or_default();
    let contents = match task.model {
        Some(model) => with_model(text, model)?,
        None => text.to_owned(),
    };
    push(argv, ["o", "flow", "-f"]);
    let file = TempFile { argv_index: argv.len(), contents: contents.into_bytes() };
    // The path of the file replaces this word.
    push(argv, [""]);
    push_option(argv, "--project", task.project);
    push(argv, ["--"]);
    Ok(file)
}

fn engine(argv: &mut Vec<OsString>, task: &Checked<'_>, prompt: &str) {
    push(argv, ["engine", "run"]);
    push_option(argv, "--model", task.model);
    push(argv, &task.own_words);
    push(argv, ["--"]);
    push(argv, task.agent);
    push(argv, [prompt]);
}

fn push_option(argv: &mut Vec<OsString>, option: &str, value: Option<&str>) {
    if let Some(value) = value {
        push(argv, [option, value]);
    }
}

fn push<W: Into<OsString>>(argv: &mut Vec<OsString>, words: impl IntoIterator<Item = W>) {
    argv.extend(words.into_iter().map(Into::into));
}

#[cfg(test)]
mod tests;
