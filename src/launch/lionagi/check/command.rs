//! The rules of the kind `command`.

use crate::domain::json::{Map, Value};

use super::is_plain_value;
use crate::domain::allow::{self, AllowList};
use crate::launch::lionagi::error::{LaunchError, shown};
use crate::launch::lionagi::fields::Fields;
use crate::launch::lionagi::template::{has_placeholder, render};
use crate::launch::lionagi::text::python_str;

/// Returns the command and its arguments.
pub(crate) fn check(
    fields: Fields<'_>,
    extra: &[String],
    allowed: &AllowList,
) -> Result<Vec<String>, LaunchError> {
    let name = match fields.set("action_command") {
        Some(Value::String(name)) if is_program_name(name) => name,
        Some(other) => {
            return Err(LaunchError::CommandInvalid(shown(&python_str(other))));
        }
        None => return Err(LaunchError::CommandInvalid(shown(""))),
    };
    if !allowed.allows(name) {
        let allowed = if allowed.is_empty() { "none".to_owned() } else { allowed.to_string() };
        return Err(LaunchError::CommandNotAllowlisted { command: shown(name), allowed });
    }
    words(name, fields, extra)
}

/// Returns `program` and the arguments of the command.
pub(crate) fn words(
    program: &str,
    fields: Fields<'_>,
    extra: &[String],
) -> Result<Vec<String>, LaunchError> {
    if !extra.is_empty() {
        return Err(LaunchError::CommandExtraArgs);
    }
    let args: &[Value] = match fields.set("action_command_args") {
        None => &[],
        Some(Value::Array(args)) => args,
        Some(_) => return Err(LaunchError::CommandArgsType),
    };
    Ok([program.to_owned()].into_iter().chain(args.iter().map(python_str)).collect())
}

/// The arguments with their placeholders filled.
///
/// An argument without a placeholder may be an option. An argument with a placeholder must render to
/// a plain value, because the trigger's value may come from an outsider.
pub(crate) fn rendered_args(args: Vec<String>, trigger: &Map) -> Result<Vec<String>, LaunchError> {
    args.into_iter().map(|arg| rendered_arg(arg, trigger)).collect()
}

fn rendered_arg(template: String, trigger: &Map) -> Result<String, LaunchError> {
    if !has_placeholder(&template) {
        return Ok(template);
    }
    let rendered = render(&template, trigger);
    match is_plain_value(&rendered) {
        true => Ok(rendered),
        false => Err(LaunchError::CommandArgRenderedInvalid(shown(&template))),
    }
}

/// lionagi's pattern also accepts one line feed at the end. No allow-list has such a name.
fn is_program_name(name: &str) -> bool {
    allow::is_program_name(name.strip_suffix('\n').unwrap_or(name))
}
