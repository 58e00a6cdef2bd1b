//! The rules of the kind `engine`.

use crate::domain::json::{Map, Value};

use super::{is_plain_value, option_of};
use crate::launch::lionagi::error::{LaunchError, shown};
use crate::launch::lionagi::fields::Fields;

/// The options of `li engine run`, in the order of the command line.
const OPTIONS: [&str; 4] = ["max_depth", "max_agents", "test_cmd", "export_dir"];

/// Returns the options of the engine. `action_agent` names the engine, and `action_prompt` is its specification.
pub(crate) fn check(fields: Fields<'_>, agent: Option<&str>) -> Result<Vec<String>, LaunchError> {
    let none = Map::new();
    let options = match fields.set("action_engine_options") {
        None => &none,
        Some(Value::Object(options)) => options,
        Some(_) => return refused("must be an object".to_owned()),
    };
    if let Some(unknown) = options.keys().find(|key| !OPTIONS.contains(&key.as_str())) {
        return refused(format!(
            "{} is no option: use export_dir, max_agents, max_depth, test_cmd",
            shown(unknown)
        ));
    }
    let mut words = Vec::new();
    for key in OPTIONS {
        if let Some(value) = options.get(key).filter(|value| !value.is_null()) {
            words.extend([option_of(key), option_value(key, value)?]);
        }
    }
    let Some(agent) = agent else { return Err(LaunchError::EngineMissingAgent) };
    if fields.set("action_prompt").is_none() {
        return Err(LaunchError::EngineMissingPrompt);
    }
    let test_cmd = options.get("test_cmd").and_then(Value::as_str).unwrap_or_default();
    if agent == "coding" && test_cmd.trim().is_empty() {
        return Err(LaunchError::EngineCodingNeedsTestCmd);
    }
    Ok(words)
}

/// A count is an integer from 1 to 100, and `1.0` is refused. Other options are plain text.
fn option_value(key: &str, value: &Value) -> Result<String, LaunchError> {
    let is_count = key.starts_with("max_");
    match value {
        Value::Number(number)
            if is_count
                && number.is_integer()
                && matches!(number.as_str().parse(), Ok(1..=100_u8)) =>
        {
            Ok(number.as_str().to_owned())
        }
        Value::String(text) if !is_count && is_plain_value(text) => Ok(text.clone()),
        _ if is_count => refused(format!("{key} must be an integer from 1 to 100")),
        _ => refused(format!(
            "{key} must be a string of letters, digits and _ . / : @ - + = space, with no leading '-'"
        )),
    }
}

fn refused<T>(problem: String) -> Result<T, LaunchError> {
    Err(LaunchError::EngineOptionsInvalid(problem))
}
