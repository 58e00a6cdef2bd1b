//! `argv.json`: the command line of a task.

use std::path::Path;

use leasehold::internal::domain::json;
use leasehold::internal::launch::{AllowList, LaunchContext, LaunchError, build_command};
use leasehold::internal::process::TaskCommand;
use serde_json::{Value, json};

use crate::conformance::support::{Case, Outcome, Report};
use crate::conformance::yaml11;

/// Runs `directory/argv.json`.
pub(crate) fn run(directory: &Path) -> Report {
    Report::of(directory, "argv", "pure", outcome)
}

fn outcome(case: &Case) -> Outcome {
    // leasehold takes the kind as text. An absent kind becomes an empty text, and another type its JSON.
    let kind = match case.exact("input").as_object().and_then(|input| input.get("action_kind")) {
        None | Some(json::Value::Null) => String::new(),
        Some(json::Value::String(kind)) => kind.clone(),
        Some(other) => other.to_string(),
    };
    let got = launch(case, &kind);
    let expected = case.get("expect");
    let passed = match &got {
        _ if !case.is_normative() => true,
        Err(error) => case.flag("python_dynamic") || is_expected_error(expected, error),
        Ok(command) => is_expected_command(expected, command, case.flag("yaml_dump")),
    };
    match passed {
        true => Outcome::Passed,
        false => Outcome::failed(expected, shown(&got)),
    }
}

fn launch(case: &Case, kind: &str) -> Result<TaskCommand, LaunchError> {
    let empty = json::Map::new();
    let object = |key: &str| case.exact(key).as_object().unwrap_or(&empty);
    let prefix: Vec<String> =
        case.get("executable_prefix").as_array().into_iter().flatten().map(text).collect();
    let allowed = case.get("env")["LIONAGI_SCHEDULER_COMMAND_ALLOWLIST"].as_str();
    let context = LaunchContext {
        executable_prefix: &prefix,
        allow_commands: &AllowList::parse(allowed.unwrap_or_default()),
        trigger: object("context"),
    };
    build_command(kind, object("input"), &context)
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

fn is_expected_error(expected: &Value, error: &LaunchError) -> bool {
    match expected["error"]["category"].as_str() {
        // lionagi has no check here and fails by accident, so any error will do.
        Some("type_error") => true,
        expected => expected == Some(category(error).as_str()),
    }
}

/// The recorded name of an error: `model_invalid` for `ModelInvalid`.
fn category(error: &LaunchError) -> String {
    let error = format!("{error:?}");
    let mut category = String::new();
    for letter in error.split([' ', '(']).next().unwrap().chars() {
        if letter.is_uppercase() && !category.is_empty() {
            category.push('_');
        }
        category.push(letter.to_ascii_lowercase());
    }
    category
}

fn is_expected_command(expected: &Value, command: &TaskCommand, yaml_dump: bool) -> bool {
    let same_file = match (expected["tmp_file_contents"].as_str(), file_contents(command)) {
        (Some(wanted), Some(found)) if yaml_dump => {
            matches!((yaml11::read(wanted), yaml11::read(found)), (Ok(a), Ok(b)) if a == b)
        }
        (wanted, found) => wanted == found,
    };
    expected["argv"] == arguments(command) && same_file
}

fn file_contents(command: &TaskCommand) -> Option<&str> {
    command.temp_file.as_ref().map(|file| std::str::from_utf8(&file.contents).unwrap())
}

fn arguments(command: &TaskCommand) -> Value {
    let mut words: Vec<_> = command.argv.iter().map(|word| word.to_str().unwrap()).collect();
    if let Some(file) = &command.temp_file {
        words[file.argv_index] = "{TMP}";
    }
    words.into_iter().collect()
}

fn shown(got: &Result<TaskCommand, LaunchError>) -> Value {
    match got {
        Ok(command) => {
            json!({"argv": arguments(command), "tmp_file_contents": file_contents(command)})
        }
        Err(error) => {
            json!({"error": {"category": category(error), "message": error.to_string()}})
        }
    }
}
