//! The rules for launching a task.
//!
//! The first broken rule decides the error, so the order of the checks is part of the behaviour.
//! The prompt is checked after rendering, because a value from the trigger can make it unsafe.

mod command;
mod engine;
mod play;

use crate::domain::json::Map;

use super::error::{LaunchError, shown};
use super::fields::Fields;
use super::template::render;
use super::text::python_str;
use crate::domain::allow::AllowList;
use crate::domain::stored_names::stored_names;

pub(crate) use command::rendered_args;

/// The longest prompt, in Unicode code points.
const MAX_PROMPT_CHARACTERS: usize = 262_144;

stored_names! {
    /// The kinds that have a launcher.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum LaunchKind {
        Agent = "agent",
        Flow = "flow",
        Fanout = "fanout",
        Play = "play",
        FlowYaml = "flow_yaml",
        Engine = "engine",
        Command = "command",
    }
}

/// The checked fields of a task.
#[derive(Debug)]
pub(crate) struct Checked<'a> {
    pub(crate) model: Option<&'a str>,
    pub(crate) agent: Option<&'a str>,
    pub(crate) project: Option<&'a str>,
    pub(crate) playbook: Option<&'a str>,
    pub(crate) extra: Vec<String>,
    /// The words that only this kind has: the options of a playbook or an engine, or a command with its arguments.
    pub(crate) own_words: Vec<String>,
}

/// Checks the fields of a task before placeholders are filled.
pub(crate) fn check_fields<'a>(
    kind: LaunchKind,
    fields: Fields<'a>,
    allowed: &AllowList,
) -> Result<Checked<'a>, LaunchError> {
    let model = identifier(fields, "action_model")?;
    let agent = identifier(fields, "action_agent")?;
    let project = identifier(fields, "action_project")?;
    let playbook = identifier(fields, "action_playbook")?;
    if let (LaunchKind::Play, Some(playbook)) = (kind, playbook) {
        play::check_first_word(playbook)?;
    }
    let extra = extra_args(fields)?;
    let own_words = match kind {
        LaunchKind::Agent if model.is_none() && !extra.is_empty() => {
            return Err(LaunchError::AgentExtraWithoutModel);
        }
        LaunchKind::FlowYaml if !extra.is_empty() => return Err(LaunchError::FlowYamlExtraArgs),
        LaunchKind::Agent | LaunchKind::Flow | LaunchKind::Fanout | LaunchKind::FlowYaml => {
            Vec::new()
        }
        LaunchKind::Play => play::check(fields, playbook, &extra)?,
        LaunchKind::Engine => engine::check(fields, agent)?,
        LaunchKind::Command => command::check(fields, &extra, allowed)?,
    };
    Ok(Checked { model, agent, project, playbook, extra, own_words })
}

/// Returns the words of a command whose program is a path. The caller checks the path.
pub(crate) fn path_command(path: &str, fields: Fields<'_>) -> Result<Vec<String>, LaunchError> {
    command::words(path, fields, &extra_args(fields)?)
}

/// The prompt with its placeholders filled, or `""` if the kind sends no prompt.
pub(crate) fn rendered_prompt(
    kind: LaunchKind,
    fields: Fields<'_>,
    trigger: &Map,
) -> Result<String, LaunchError> {
    if !sends_prompt(kind, fields) {
        return Ok(String::new());
    }
    let prompt = render(fields.text("action_prompt")?.unwrap_or_default(), trigger);
    let characters = prompt.chars().count();
    if characters > MAX_PROMPT_CHARACTERS {
        return Err(LaunchError::PromptTooLong(characters));
    }
    if prompt == "--" {
        return Err(LaunchError::PromptSentinel);
    }
    match kind {
        LaunchKind::Play if prompt.starts_with('-') => Err(LaunchError::PlayPromptDash),
        LaunchKind::Engine if prompt.is_empty() => Err(LaunchError::EngineMissingPrompt),
        _ => Ok(prompt),
    }
}

fn sends_prompt(kind: LaunchKind, fields: Fields<'_>) -> bool {
    match kind {
        LaunchKind::Command | LaunchKind::FlowYaml => false,
        LaunchKind::Play => fields.set("action_playbook").is_some(),
        LaunchKind::Agent | LaunchKind::Flow | LaunchKind::Fanout | LaunchKind::Engine => true,
    }
}

fn identifier<'a>(fields: Fields<'a>, field: &'static str) -> Result<Option<&'a str>, LaunchError> {
    match fields.text(field)? {
        Some(value) if !is_identifier(value) => Err(match field {
            "action_model" => LaunchError::ModelInvalid(shown(value)),
            _ => LaunchError::IdentifierInvalid { field, value: shown(value) },
        }),
        value => Ok(value),
    }
}

/// The extra arguments as text. A value that is not a list is ignored.
fn extra_args(fields: Fields<'_>) -> Result<Vec<String>, LaunchError> {
    let extra: Vec<String> = fields.list("action_extra_args").iter().map(python_str).collect();
    match extra.iter().find(|word| word.starts_with('-')) {
        Some(flag) => Err(LaunchError::ExtraArgsFlag(shown(flag))),
        None => Ok(extra),
    }
}

/// The option that passes the field `key`.
fn option_of(key: &str) -> String {
    format!("--{}", key.replace('_', "-"))
}

fn is_identifier(text: &str) -> bool {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"_./:@-".contains(&byte);
    !text.starts_with('-') && text.bytes().all(allowed)
}

/// Whether a value is safe in an argv: letters, digits, `_ . / : @ - + =` and spaces, with no
/// leading `-`. lionagi's pattern also accepts one line feed at the end.
fn is_plain_value(text: &str) -> bool {
    let line = text.strip_suffix('\n').unwrap_or(text);
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"_./:@-+= ".contains(&byte);
    !line.is_empty() && !line.starts_with('-') && line.bytes().all(allowed)
}
