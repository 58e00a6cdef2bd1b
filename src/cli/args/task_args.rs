//! Builds the arguments of a task from the command line.

use std::path::Path;

use leasehold::internal::domain::decode::{fence_advice, json_advice};
use leasehold::internal::domain::json::{self, Map, Value};
use leasehold::internal::domain::notation::{abridged, excerpt};
use leasehold::internal::domain::task::SubmitRefusal;

use crate::cli::input;
use crate::cli::output::failure::{self, Failure};

/// Merges `--args`, each `--arg` and the words of a command. Returns any other JSON value unchanged: the library refuses
/// it.
pub(crate) fn combined(
    object: Option<&str>,
    pairs: &[String],
    words: &[String],
) -> Result<Value, Failure> {
    let mut args = match object {
        Some(source) if source == "-" || source.starts_with('@') => {
            let (what, text) = read("--args", source)?;
            json::parse(&text).map_err(|error| not_json(&what, &text, &error))?
        }
        Some(text) => parse(text)?,
        None => Value::Object(Map::new()),
    };
    let Value::Object(map) = &mut args else { return Ok(args) };
    for pair in pairs {
        let (key, value) = key_and_value(pair)?;
        set(map, key, value)?;
    }
    // Only `li` parses this text, when the task runs.
    let flow = map.get("action_flow_yaml").and_then(Value::as_str).unwrap_or_default();
    if let Some(advice) = flow.trim_start().lines().next().and_then(fence_advice) {
        failure::warn(&format!("action_flow_yaml is not valid YAML: {advice}"));
    }
    if let [program, rest @ ..] = words {
        set(map, "action_command", Value::String(program.clone()))?;
        let rest = rest.iter().cloned().map(Value::String).collect();
        set(map, "action_command_args", Value::Array(rest))?;
    }
    Ok(args)
}

fn set(map: &mut Map, key: &str, value: Value) -> Result<(), Failure> {
    match map.insert(key.to_owned(), value) {
        None => Ok(()),
        Some(_) => Err(Failure::Refused(format!(
            "the argument {:?} is given twice: give it once",
            excerpt(key)
        ))),
    }
}

/// `K=V` or `K:=JSON`, split at the first `=`.
fn key_and_value(pair: &str) -> Result<(&str, Value), Failure> {
    let Some((key, text)) = pair.split_once('=') else {
        return Err(Failure::Refused(format!(
            "--arg {:?} has no '=': write K=V or K:=JSON",
            excerpt(pair)
        )));
    };
    if matches!(key, "" | ":") {
        return Err(Failure::Refused(format!(
            "--arg {:?} has no key: write K=V or K:=JSON",
            excerpt(pair)
        )));
    }
    match key.strip_suffix(':') {
        None => Ok((key, Value::String(text.into()))),
        Some(key) => match parse(text) {
            Ok(value) => Ok((key, value)),
            Err(refusal) => Err(Failure::Refused(format!("--arg {:?}: {refusal}", excerpt(key)))),
        },
    }
}

fn parse(text: &str) -> Result<Value, SubmitRefusal> {
    json::parse(text).map_err(|error| SubmitRefusal::NotJson { problem: explained(text, &error) })
}

fn explained(text: &str, error: &serde_json::Error) -> String {
    let problem = abridged(&error.to_string());
    match json_advice(text, error) {
        _ if text.trim().is_empty() => "it is empty".into(),
        Some(advice) => format!("{problem}; {advice}"),
        None => problem,
    }
}

/// A JSON value that is given as text, or as `@FILE`.
pub(crate) fn json_of(option: &str, source: &str) -> Result<serde_json::Value, Failure> {
    let (what, text) = match source.strip_prefix('@') {
        Some(_) => read(option, source)?,
        None => (option.to_owned(), source.to_owned()),
    };
    serde_json::from_str(&text).map_err(|error| not_json(&what, &text, &error))
}

fn not_json(what: &str, text: &str, error: &serde_json::Error) -> Failure {
    Failure::Refused(format!("{what} is not valid JSON: {}", explained(text, error)))
}

/// Reads `@FILE`, or else standard input. Returns the name of the source for errors, and its text.
fn read(option: &str, source: &str) -> Result<(String, String), Failure> {
    let (what, file) = match source.strip_prefix('@') {
        Some(name) => (format!("{option} from the file {name:?}"), Some(Path::new(name))),
        None => (format!("{option} from standard input"), None),
    };
    let text = input::read_text_as(&what, file)?;
    json::check_values(&text, json::MAX_VALUES)
        .map_err(|why| Failure::Refused(format!("cannot read {what}: {why}")))?;
    Ok((what, text))
}

/// Reads the raw bytes of a file, or of standard input if there is none. An error names `what`.
pub(crate) fn read_input(what: &str, file: Option<&str>) -> Result<Vec<u8>, Failure> {
    input::read_bytes(what, file.map(Path::new))
}
