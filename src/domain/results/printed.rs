//! Finds the last object that a program has printed, as JSON or as a Python `dict`, among other text.

use super::metric::value_of;
use super::{bounded, flattened};
use crate::domain::text::harmless::uncoloured;
use crate::domain::text::json::{self, Map, Value};

/// An object with more lines after it is more likely a configuration than a result.
const MAX_LINES_AFTER: usize = 50;
const MAX_DEPTH: usize = 8;

/// Returns the scalar fields of the last object near the end of an output.
pub(crate) fn last_object(output: &str) -> Option<Map> {
    let text = uncoloured(output);
    let (mut rest, mut last) = (text.as_str(), None);
    while let Some(at) = rest.find('{') {
        rest = &rest[at + 1..];
        let mut reader = Reader(rest);
        let Some(fields) = reader.fields(0) else { continue };
        rest = reader.0;
        let fields = bounded(flattened(fields));
        // An object in the middle of a sentence is no result. Optuna logs the parameters of each trial that way.
        let mut rest_of_line = rest.chars().take_while(|c| !matches!(c, '\n' | '\r'));
        if !fields.is_empty() && rest_of_line.all(|c| c == '.' || c.is_whitespace()) {
            last = Some((rest, fields));
        }
    }
    let (after, fields) = last?;
    (after.matches('\n').count() <= MAX_LINES_AFTER).then_some(fields)
}

/// The text that is not read yet.
struct Reader<'a>(&'a str);

impl<'a> Reader<'a> {
    /// Skips this character if it comes next.
    fn skip(&mut self, wanted: char) -> bool {
        self.0 = self.0.trim_start();
        self.0.strip_prefix(wanted).map(|rest| self.0 = rest).is_some()
    }

    /// Reads an object whose opening brace was skipped.
    fn fields(&mut self, depth: usize) -> Option<Map> {
        let mut fields = Map::new();
        while !self.skip('}') {
            let name = self.string().or_else(|| self.digits())?;
            if depth > MAX_DEPTH || !self.skip(':') {
                return None;
            }
            let value = if self.skip('{') {
                // Python writes a set in braces too.
                let mut inner = Reader(self.0);
                match inner.fields(depth + 1) {
                    Some(nested) => {
                        self.0 = inner.0;
                        Value::Object(nested)
                    }
                    None => self.expression(1).map(|_| Value::Null)?,
                }
            } else if let Some(text) = self.string() {
                Value::String(text)
            } else {
                literal(self.expression(0)?)
            };
            fields.insert(name, value);
            if !self.skip(',') && !self.0.starts_with('}') {
                return None;
            }
        }
        Some(fields)
    }

    fn digits(&mut self) -> Option<String> {
        let end = self.0.find(|c: char| !c.is_ascii_digit()).filter(|end| *end > 0)?;
        let (digits, rest) = self.0.split_at(end);
        self.0 = rest;
        Some(digits.into())
    }

    fn string(&mut self) -> Option<String> {
        let quote = self.0.chars().next().filter(|c| matches!(c, '"' | '\''))?;
        let mut is_escaped = false;
        let end = 1 + self.0[1..].find(|c: char| {
            let is_end = c == '\n' || c == quote && !is_escaped;
            is_escaped = c == '\\' && !is_escaped;
            is_end
        })?;
        let (text, rest) = (&self.0[1..end], self.0[end..].strip_prefix(quote)?);
        self.0 = rest;
        match json::parse(&format!("\"{text}\"")) {
            Ok(Value::String(unescaped)) => Some(unescaped),
            _ => Some(text.replace("\\'", "'")),
        }
    }

    /// Reads up to the end of a field. `open` counts the brackets that were skipped already.
    fn expression(&mut self, mut open: usize) -> Option<&'a str> {
        let start = self.0;
        loop {
            let next = self.0.chars().next()?;
            match next {
                ',' | '}' | '\n' if open == 0 => return Some(&start[..start.len() - self.0.len()]),
                '"' | '\'' if self.string().is_some() => continue,
                '(' | '[' | '{' => open += 1,
                ')' | ']' | '}' => open = open.checked_sub(1)?,
                _ => {}
            }
            self.0 = &self.0[next.len_utf8()..];
        }
    }
}

/// Reads a number or a boolean. NumPy and PyTorch wrap them, as in `np.float64(0.9)` and `tensor(0.9, device='cuda:0')`.
fn literal(text: &str) -> Value {
    let is_wrapper = |name: &str| {
        ["np.", "numpy.", "tensor", "array", "Array", "Decimal"]
            .iter()
            .any(|it| name.starts_with(it))
    };
    let wrapped = text.split_once('(').filter(|(name, _)| is_wrapper(name));
    let text =
        wrapped.and_then(|(_, arguments)| arguments.split([',', ')']).next()).unwrap_or(text);
    match text.trim().trim_matches('\'') {
        "true" | "True" | "np.True_" => Value::Bool(true),
        "false" | "False" | "np.False_" => Value::Bool(false),
        number if number.parse::<f64>().is_ok() => value_of(number),
        _ => Value::Null,
    }
}
