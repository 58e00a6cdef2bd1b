//! The rules of the kind `play`.
//!
//! `li play NAME --key value PROMPT` has no `--`, so no value may look like an option. The arguments
//! of a playbook must not have the names of li's own options.

use crate::domain::json::Value;

use super::option_of;
use crate::launch::lionagi::error::{LaunchError, shown};
use crate::launch::lionagi::fields::Fields;
use crate::launch::lionagi::text::python_str;

/// Words that `li play` reads as its own subcommands.
const SUBCOMMANDS: [&str; 3] = ["list", "check", "status"];

/// The options of `li o flow`, without their dashes. `li play` becomes that command, so a playbook
/// argument with one of these names would set li's option.
const FLOW_OPTIONS: &str = "agent allow-degraded-context background bare bypass cwd dry-run \
    effort fast file help invocation max-agents max-concurrent max-ops mcp-config no-mcp-config \
    notify output pack playbook project reactive resume resume-on-timeout retry-failed save \
    show-graph team-attach team-max-rounds team-mode theme timeout verbose with-synthesis workers \
    yolo";

/// Returns the arguments of the playbook as options.
pub(crate) fn check(
    fields: Fields<'_>,
    playbook: Option<&str>,
    extra: &[String],
) -> Result<Vec<String>, LaunchError> {
    let mut options = Vec::new();
    let args = match playbook_args(fields) {
        None => None,
        Some(Value::Object(args)) => Some(args),
        Some(_) => return refused("must be an object of argument names and values"),
    };
    for (key, value) in args.into_iter().flatten() {
        options.extend(option_words(key, value)?);
    }
    let prompt = fields.set("action_prompt").filter(|_| playbook.is_some());
    if prompt.is_some_and(|prompt| python_str(prompt).starts_with('-')) {
        return Err(LaunchError::PlayPromptDash);
    }
    if let (None, Some(word)) = (playbook, extra.first()) {
        check_first_word(word)?;
    }
    Ok(options)
}

/// The first word after `li play`.
pub(crate) fn check_first_word(word: &str) -> Result<(), LaunchError> {
    match SUBCOMMANDS.contains(&word) {
        true => Err(LaunchError::PlaySubcommand(word.to_owned())),
        false => Ok(()),
    }
}

/// The playbook arguments of the task. A task from a schedule has them in its `resolved_target`.
fn playbook_args(fields: Fields<'_>) -> Option<&Value> {
    let own = fields.present("action_playbook_args");
    own.filter(|args| args.as_object().is_none_or(|args| !args.is_empty())).or_else(|| {
        let target = fields.present("resolved_target")?.as_object()?.get("target")?.as_object()?;
        let is_playbook = target.get("kind").and_then(Value::as_str) == Some("playbook");
        target.get("args").filter(|args| is_playbook && !args.is_null())
    })
}

fn option_words(key: &str, value: &Value) -> Result<Vec<String>, LaunchError> {
    let name = shown(key);
    if !is_arg_name(key) {
        return refused(&format!(
            "{name} is not an argument name: use letters, digits, _ and -, beginning with a letter or _"
        ));
    }
    let option = option_of(key);
    if FLOW_OPTIONS.split_ascii_whitespace().any(|reserved| option[2..] == *reserved) {
        return refused(&format!(
            "{name} would set li's own option {option}: give the playbook's argument another name"
        ));
    }
    match value {
        Value::Null | Value::Array(_) | Value::Object(_) => {
            refused(&format!("{name} must be a string, a number or a boolean"))
        }
        Value::String(text) if text.starts_with('-') => refused(&format!(
            "the value of {name} starts with '-' and would be read as an option: begin it with another character"
        )),
        Value::Bool(true) => Ok(vec![option]),
        Value::Bool(false) => Ok(Vec::new()),
        Value::String(_) | Value::Number(_) => Ok(vec![option, python_str(value)]),
    }
}

fn is_arg_name(key: &str) -> bool {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"_-".contains(&byte);
    key.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_') && key.bytes().all(allowed)
}

fn refused<T>(problem: &str) -> Result<T, LaunchError> {
    Err(LaunchError::PlaybookArgsInvalid(problem.to_owned()))
}
