//! Reads the fields of `action_args`.
//!
//! lionagi checks fields by their truth in Python. So null, false, zero, and empty strings, lists
//! and objects count as "not set".

use crate::domain::json::{Map, Value};

use super::error::LaunchError;
use super::text::is_true;

/// The `action_args` of a task.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Fields<'a>(pub(crate) &'a Map);

impl<'a> Fields<'a> {
    /// The value under `name`, unless absent or null.
    pub(crate) fn present(self, name: &str) -> Option<&'a Value> {
        self.0.get(name).filter(|value| !value.is_null())
    }

    /// The value under `name`, if it is set.
    pub(crate) fn set(self, name: &str) -> Option<&'a Value> {
        self.0.get(name).filter(|value| is_true(value))
    }

    /// The text under `name`, or `None` if it is not set.
    ///
    /// # Errors
    /// [`LaunchError::WrongType`] if it is set to anything but a string.
    pub(crate) fn text(self, name: &'static str) -> Result<Option<&'a str>, LaunchError> {
        match self.set(name) {
            None => Ok(None),
            Some(Value::String(text)) => Ok(Some(text)),
            Some(other) => Err(LaunchError::WrongType { field: name, found: type_name(other) }),
        }
    }

    /// The list under `name`. Any other value counts as an empty list.
    pub(crate) fn list(self, name: &str) -> &'a [Value] {
        self.0.get(name).and_then(Value::as_array).map_or(&[], Vec::as_slice)
    }
}

fn type_name(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "a boolean",
        Value::Number(_) => "a number",
        Value::String(_) => "a string",
        Value::Array(_) => "a list",
        Value::Object(_) => "an object",
    }
}
