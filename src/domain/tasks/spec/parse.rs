//! Reads a spec from JSON, and explains what is wrong with a field.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use schemars::{Schema, schema_for};
use serde_json::Value as Json;
use serde_path_to_error::{Error as PathError, Segment};

use super::Spec;
use super::refusal::{NewTaskRefusal, invalid, without_position};
use super::values::ADVICE;
use crate::domain::tasks::sizes::SIZE_FIELDS;
use crate::domain::tasks::task::SubmitRefusal;
use crate::domain::text::json::{self, Map, Value};
use crate::domain::text::notation::{abridged, excerpt};
use crate::domain::text::quote::{literal, quoted, type_name};

/// Fields whose values may be secrets. An error names only their type.
const SECRET: [&str; 3] = ["env", "stdin", "notify"];

static SCHEMA: LazyLock<Schema> = LazyLock::new(|| schema_for!(Spec));
static NAMES: LazyLock<String> =
    LazyLock::new(|| fields().map(|(name, _)| name).collect::<Vec<_>>().join(", "));

/// The name and the schema of each field.
pub(super) fn fields() -> impl Iterator<Item = (&'static str, &'static Json)> {
    let fields = SCHEMA.get("properties").and_then(Json::as_object).into_iter().flatten();
    fields.map(|(name, schema)| (name.as_str(), schema))
}

/// The fields of a JSON object. A repeated field is an error.
pub(super) fn object(text: &str) -> Result<Map, NewTaskRefusal> {
    let not_json = |error: serde_json::Error| {
        // The text may be one line of a file, so its line number would mislead.
        let problem = match error.line() {
            1 => format!("{} at byte {}", without_position(&error), error.column()),
            _ => error.to_string(),
        };
        NewTaskRefusal::NotJson { problem: abridged(&problem) }
    };
    match json::parse_unique(text).map_err(not_json)? {
        Value::Object(fields) => Ok(fields),
        other => Err(NewTaskRefusal::NoObject { given: type_name(&other) }),
    }
}

impl Spec {
    /// Reads a spec from JSON text. Unlike serde's errors, these name the field, say what to give, and show no secrets.
    ///
    /// ```
    /// use leasehold::{NewTask, Spec};
    ///
    /// let spec = Spec::from_json(r#"{"command": ["make"], "timeout": "2h", "key": "build:7"}"#)?;
    /// let two_hours = std::time::Duration::from_secs(7200);
    /// let built = NewTask::command("make").argument("action_command_args", Vec::<String>::new());
    /// assert_eq!(NewTask::try_from(spec)?, built.timeout(two_hours).key("build:7"));
    /// assert_eq!(Spec::from_json(r#"{"timeout": "soon"}"#).unwrap_err().code(), "timeout");
    /// # Ok::<_, leasehold::NewTaskRefusal>(())
    /// ```
    ///
    /// # Errors
    /// The text is no JSON object, or a field is unknown, repeated or of the wrong form.
    pub fn from_json(text: &str) -> Result<Spec, NewTaskRefusal> {
        Spec::read(text, &object(text)?)
    }

    /// `fields` is the parsed `text`.
    pub(super) fn read(text: &str, fields: &Map) -> Result<Spec, NewTaskRefusal> {
        let template = |name: &str| {
            let text = fields.get(name)?.as_str().filter(|text| text.contains('{'))?;
            Some((name.to_owned(), text.to_owned()))
        };
        let size_texts = BTreeMap::from_iter(SIZE_FIELDS.into_iter().filter_map(template));
        if !size_texts.is_empty() {
            let mut rest = fields.clone();
            rest.retain(|name, _| !size_texts.contains_key(name));
            return Ok(Spec { size_texts, ..Spec::read(&json::dumps(&rest), &rest)? });
        }
        let mut deserializer = serde_json::Deserializer::from_str(text);
        serde_path_to_error::deserialize(&mut deserializer).or_else(
            |error| match with_whole_numbers(&error, fields) {
                Some(fields) => Spec::read(&json::dumps(&fields), &fields),
                None => Err(explain(&error, fields)),
            },
        )
    }
}

/// The fields with `3` in place of `3.0`, if the refused one has such a number. In a command, that number must keep its digits.
fn with_whole_numbers(error: &PathError<serde_json::Error>, given: &Map) -> Option<Map> {
    let Some(Segment::Map { key }) = error.path().iter().next() else { return None };
    let mut fields = given.clone();
    let numbers = match fields.get_mut(key)? {
        Value::Array(items) => items.as_mut_slice(),
        value => std::slice::from_mut(value),
    };
    let changed = numbers.iter_mut().map(Value::drop_zero_fraction).filter(|it| *it).count();
    (changed > 0).then_some(fields)
}

fn explain(error: &PathError<serde_json::Error>, given: &Map) -> NewTaskRefusal {
    let find = |name: &str| fields().find(|(known, _)| *known == name);
    // A misspelt name is the likeliest cause of any other error.
    if let Some(name) = given.keys().find(|name| find(name).is_none()) {
        return SubmitRefusal::UnknownField { field: quoted(name), known: &NAMES }.into();
    }
    let message = without_position(error.inner());
    let mut path = error.path().iter();
    let found = match path.next() {
        Some(Segment::Map { key }) => find(key).zip(given.get(key)),
        _ => None,
    };
    let Some(((field, schema), value)) = found else {
        return NewTaskRefusal::NotJson { problem: abridged(&message) };
    };
    let shown = |value: &Value| match value {
        Value::String(_) | Value::Number(_) if !SECRET.contains(&field) => literal(value),
        other => type_name(other).into(),
    };
    let given = match (path.next(), value) {
        (Some(Segment::Seq { index }), Value::Array(items)) => {
            shown(items.get(*index).unwrap_or(value))
        }
        (Some(Segment::Map { key }), _) => format!("{}=…", excerpt(key)),
        (None, Value::Object(_)) if schema["type"][0] == "object" => "this object".into(),
        _ => shown(value),
    };
    if field.starts_with("library_") {
        return SubmitRefusal::NotText { field, given: type_name(value) }.into();
    }
    invalid(
        field,
        given,
        message.strip_prefix(ADVICE).map_or_else(|| advice(schema), str::to_owned),
    )
}

/// What to give for a field with a plain type.
fn advice(schema: &Json) -> String {
    let what = match schema["type"][0].as_str() {
        Some("integer") if schema["maximum"].is_number() => {
            &format!("a whole number from {} to {}", schema["minimum"], schema["maximum"])
        }
        Some("integer") => "a whole number",
        Some("number") => "a number",
        Some("boolean") => "true or false",
        Some("object") if schema["additionalProperties"].is_object() => "an object of strings",
        Some("object") => "an object",
        Some("array") if schema["items"]["type"] == "string" => "a list of strings",
        Some("array") => "a list",
        _ => "a string",
    };
    format!("give {what}")
}
