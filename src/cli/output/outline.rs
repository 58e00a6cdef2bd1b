//! A JSON value as indented lines for people.

use leasehold::internal::domain::describe::{describe, quoted};
use leasehold::internal::domain::json::{Map, Value};
use leasehold::internal::domain::task::COMMAND;

use crate::view::harmless::harmless;

const PROGRAM: &str = "action_command";
const ARGUMENTS: &str = "action_command_args";

/// `name: value`. Nested and multi-line values are indented, so that their lines cannot be mistaken for other fields.
pub(crate) fn outline(name: &str, value: &Value) -> String {
    let name = harmless(name);
    let below: String = match value {
        Value::Object(fields) if !fields.is_empty() => {
            with_command_line(fields).iter().map(|(name, value)| outline(name, value)).collect()
        }
        Value::Array(items) if items.iter().any(has_parts) => items
            .iter()
            .zip(1..)
            .map(|(item, number)| outline(&format!("{number}"), item))
            .collect(),
        Value::String(text) if text.contains('\n') => {
            text.split_terminator('\n').map(|line| harmless(line) + "\n").collect()
        }
        _ => return format!("{name}: {}\n", harmless(&inline(value))),
    };
    let indented = below.lines().map(|line| format!("  {line}\n"));
    format!("{name}:\n{}", indented.collect::<String>())
}

pub(crate) fn has_parts(value: &Value) -> bool {
    matches!(value, Value::Array(_) | Value::Object(_))
}

fn inline(value: &Value) -> String {
    match value {
        Value::String(text) if text.is_empty() => quoted(text),
        Value::String(text) => text.clone(),
        Value::Bool(is_set) => if *is_set { "yes" } else { "no" }.into(),
        Value::Number(number) => number.as_str().into(),
        Value::Array(items) if !items.is_empty() => {
            let word = |item: &Value| item.as_str().map_or_else(|| inline(item), quoted);
            items.iter().map(word).collect::<Vec<_>>().join(" ")
        }
        _ => "-".into(),
    }
}

/// A program and its arguments, as they were typed.
pub(crate) fn command_line(program: &Value, arguments: &[Value]) -> String {
    let fields =
        [(PROGRAM.into(), program.clone()), (ARGUMENTS.into(), Value::Array(arguments.into()))];
    describe(COMMAND, &Map::from(fields))
}

fn with_command_line(fields: &Map) -> Vec<(&str, Value)> {
    let is_command = matches!(
        (fields.get(PROGRAM), fields.get(ARGUMENTS)),
        (Some(Value::String(_)), None | Some(Value::Array(_)))
    );
    let shown = fields.iter().filter_map(|(name, value)| match name.as_str() {
        PROGRAM if is_command => Some(("command", Value::String(describe(COMMAND, fields)))),
        ARGUMENTS if is_command => None,
        name => Some((name, value.clone())),
    });
    shown.collect()
}
