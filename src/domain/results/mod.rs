//! The results of a task: named numbers and short texts, which it reports as JSON or which a metric finds in its output.

mod cause;
pub(crate) mod condition;
mod metric;
mod order;
mod printed;
pub(crate) mod provenance;
mod record;
pub(crate) mod versions;

use std::borrow::Cow;

pub(crate) use cause::Cause;
pub(crate) use condition::{CAUSE, CODE, Condition};
pub(crate) use metric::{Metric, check_metrics};
pub use order::{ResultColumn, ResultColumns};
pub(crate) use order::{SortKey, SortOrder};
pub(crate) use printed::last_object;
pub(crate) use provenance::{Code, Edit, Provenance, program_in};
pub(crate) use record::{Remains, RunRecord};

use crate::domain::text::json::{self, Map, Value};
use crate::domain::text::secret::{HIDDEN, is_secret, masked};
use crate::domain::text::words::at_most;

/// How many results a task keeps. Later fields are dropped.
pub(crate) const MAX_RESULTS: usize = 64;
const MAX_NAME_CHARS: usize = 100;
const MAX_VALUE_CHARS: usize = 200;
/// How many fields of a document are searched for nested objects.
const MAX_VISITED: usize = 1000;

/// How Python writes the numbers that JSON lacks. Results keep them as text.
const NOT_FINITE: [&str; 3] = ["NaN", "Infinity", "-Infinity"];

/// The results of one task.
#[derive(Debug, Clone, Default)]
pub(crate) struct TaskResults {
    pub fields: Map,
    /// Whether they come from [`last_object`], and so may be something else that the task has printed.
    pub is_inferred: bool,
}

/// Puts quotes around `NaN` and `Infinity`, so that the text parses as JSON.
pub(crate) fn with_quoted_nan(text: &str) -> Cow<'_, str> {
    if !NOT_FINITE.iter().any(|word| text.contains(word)) {
        return text.into();
    }
    let (mut quoted, mut rest, mut is_in_string) = (String::new(), text, false);
    while let Some(first) = rest.chars().next() {
        if let Some(word) = NOT_FINITE.iter().find(|word| !is_in_string && rest.starts_with(*word))
        {
            quoted.extend(["\"", word, "\""]);
            rest = &rest[word.len()..];
            continue;
        }
        let length = rest.chars().take(if first == '\\' { 2 } else { 1 }).map(char::len_utf8).sum();
        is_in_string ^= first == '"';
        quoted += &rest[..length];
        rest = &rest[length..];
    }
    quoted.into()
}

/// Returns the scalar fields of a text, if it is a JSON object.
pub(crate) fn of_document(text: &str) -> Option<Map> {
    let text = text.trim_start_matches('\u{feff}').trim();
    let text = with_quoted_nan(text.starts_with('{').then_some(text)?);
    let Value::Object(fields) = json::parse(&text).ok()? else { return None };
    Some(bounded(flattened(fields)))
}

/// The scalar fields of nested objects get names such as `val.acc`, and come after those above them.
fn flattened(fields: Map) -> Vec<(String, Value)> {
    let mut all = Vec::from_iter(fields);
    for index in 0..MAX_VISITED {
        let Some((name, value)) = all.get_mut(index) else { break };
        let Value::Object(inner) = value else { continue };
        let inner: Vec<_> = inner
            .drain(..)
            .map(|(key, value)| (format!("{name:.MAX_NAME_CHARS$}.{key}"), value))
            .collect();
        all.extend(inner);
    }
    all
}

/// Returns the scalar fields of the last line.
pub(crate) fn of_output(stdout: &str) -> Option<Map> {
    of_document(stdout.rsplit(['\n', '\r']).find(|line| !line.trim().is_empty())?)
}

/// Keeps the first scalar fields, and shortens long texts. Of two fields with the same name, the first stays.
pub(crate) fn bounded(fields: impl IntoIterator<Item = (String, Value)>) -> Map {
    let mut kept = Map::new();
    for (name, value) in fields {
        let value = match value {
            Value::String(_) if is_secret(&name) => Value::String(HIDDEN.into()),
            Value::String(text) => Value::String(at_most(&masked(&text), MAX_VALUE_CHARS)),
            Value::Number(number) if number.as_str().len() <= MAX_VALUE_CHARS => {
                Value::Number(number)
            }
            Value::Bool(_) => value,
            _ => continue,
        };
        if kept.len() < MAX_RESULTS && (1..=MAX_NAME_CHARS).contains(&name.chars().count()) {
            kept.entry(name).or_insert(value);
        }
    }
    kept
}

/// A result as text, without the quotes of JSON.
pub fn text_of(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// The finite number that a parameter or a result stands for. A percent sign is ignored.
pub fn number_in(text: &str) -> Option<f64> {
    text.trim().trim_end_matches('%').parse().ok().filter(|number: &f64| number.is_finite())
}

/// Whether a result is NaN or infinite.
pub(crate) fn is_not_finite(value: &Value) -> bool {
    text_of(value).parse::<f64>().is_ok_and(|number| !number.is_finite())
}

#[cfg(test)]
mod tests;
