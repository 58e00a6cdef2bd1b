//! How values are quoted in messages: at most one short line of the input.

use super::json::Value;
use super::words::{prefix, shortened_to_bytes};

/// The most characters of the input that a message quotes.
const MAX_QUOTE: usize = 100;
/// No message of ours is longer, so a longer one echoes its input.
const MAX_MESSAGE: usize = 1000;

/// A word as a shell reads it.
pub fn shell_word(word: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "_./:@-+=,%".contains(c);
    match !word.is_empty() && word.chars().all(is_plain) {
        true => word.to_owned(),
        false => format!("'{}'", word.replace('\'', r"'\''")),
    }
}

/// Returns the first line of `text`, cut to 100 characters. `…` marks a cut.
///
/// ```
/// use leasehold::internal::domain::notation::excerpt;
/// assert_eq!(excerpt("one\ntwo"), "one…");
/// assert_eq!(excerpt(&"x".repeat(5000)).chars().count(), 101);
/// ```
pub fn excerpt(text: &str) -> String {
    let text = text.trim_matches(['\n', '\r']);
    let start = prefix(text, MAX_QUOTE);
    shortened_to_bytes(text, start.find(['\n', '\r']).unwrap_or(start.len()))
}

/// Cuts the middle out of a message that echoes a huge value, as those of parsers may. The end has the position.
pub fn abridged(message: &str) -> String {
    if message.len() <= MAX_MESSAGE {
        return message.to_owned();
    }
    let head = message.floor_char_boundary(MAX_QUOTE);
    let tail = message.ceil_char_boundary(message.len() - MAX_QUOTE);
    format!("{}…{}", &message[..head], &message[tail..])
}

/// Names the type of a JSON value, with its article.
pub(crate) fn type_name(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "a boolean",
        Value::Number(_) => "a number",
        Value::String(_) => "a string",
        Value::Array(_) => "an array",
        Value::Object(_) => "an object",
    }
}

/// Writes a value as Python does: `'text'`, `None`, `True`. Users of lionagi know these messages.
pub(crate) fn literal(value: &Value) -> String {
    match value {
        Value::Null => "None".into(),
        Value::Bool(true) => "True".into(),
        Value::Bool(false) => "False".into(),
        Value::String(text) => quoted(text),
        other => excerpt(&other.to_string()),
    }
}

/// Puts the start of `text` in single quotes, and escapes line breaks.
pub(crate) fn quoted(text: &str) -> String {
    let mut out = String::from("'");
    let mut chars = text.chars();
    for c in chars.by_ref().take(MAX_QUOTE) {
        match c {
            '\'' | '\\' => out.extend(['\\', c]),
            c if c.is_control() => out.extend(c.escape_default()),
            c => out.push(c),
        }
    }
    out.extend(chars.next().map(|_| '…'));
    out.push('\'');
    out
}

pub(crate) fn quoted_list<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    names.into_iter().map(quoted).collect::<Vec<_>>().join(", ")
}
