//! The parameters in one input of `--each`, and the readers of plain lines and JSON.

use leasehold::domain::decode::{json_advice, line_at};
use leasehold::domain::json::{self, Value};
use leasehold::domain::notation::excerpt;
use leasehold::types::{BatchRefusal, MAX_BATCH_TASKS};
use serde_json::value::RawValue;

/// The column of plain lines.
pub(crate) const LINE: &str = "line";

#[derive(Debug, Default)]
pub(crate) struct Rows {
    pub columns: Vec<String>,
    pub values: Vec<Vec<String>>,
    /// Parts of the input that were skipped, or may not mean what their author thinks.
    pub notes: Vec<String>,
    pub has_gap: bool,
}

impl Rows {
    /// Adds a row. The first empty value of a `wanted` column gets a note, since it may be a row of units or a gap.
    pub(crate) fn push(
        &mut self,
        values: Vec<String>,
        wanted: &[String],
        line: impl FnOnce() -> usize,
    ) {
        let is_gap = |(name, value): &(&String, &String)| value.is_empty() && wanted.contains(name);
        if !self.has_gap
            && let Some((name, _)) = self.columns.iter().zip(&values).find(is_gap)
        {
            self.notes.push(format!("{{{name}}} is empty in line {}", line()));
            self.has_gap = true;
        }
        self.values.push(values);
    }

    pub(crate) fn note(&mut self, note: String) {
        if self.notes.len() < 10 && !self.notes.contains(&note) {
            self.notes.push(note);
        }
    }
}

pub(crate) fn check_count(count: usize) -> Result<(), String> {
    match count > MAX_BATCH_TASKS {
        true => Err(BatchRefusal::TooMany(count as u128).to_string()),
        false => Ok(()),
    }
}

/// One row for each line that is not blank.
pub(crate) fn of_lines(text: &str) -> Result<Rows, String> {
    let lines = text.lines().filter(|line| !line.trim().is_empty());
    check_count(lines.clone().count())?;
    let values = lines.map(|line| vec![line.to_owned()]).collect();
    Ok(Rows { columns: vec![LINE.into()], values, ..Rows::default() })
}

/// Whether a text begins with a JSON object, or with an array of them.
pub(crate) fn is_json(text: &str) -> bool {
    let text = text.trim_start();
    let text = text.strip_prefix('[').unwrap_or(text).trim_start();
    text.strip_prefix('{').is_some_and(|rest| rest.trim_start().starts_with(['"', '\'', '“']))
}

/// One row for each object. The columns are the keys of the first. Only keys that are not `wanted` may be missing.
pub(crate) fn of_json(text: &str, wanted: &[String]) -> Result<Rows, String> {
    let is_comment =
        |line: &str| line.trim_start().starts_with('#') || line.trim_start().starts_with("//");
    let lines: Vec<&str> =
        text.lines().map(|line| if is_comment(line) { "" } else { line }).collect();
    let text = &lines.join("\n");
    let syntax = |error: serde_json::Error| {
        let advice = json_advice(text, &error)
            .unwrap_or("write one object on each line, without NaN, Infinity or trailing commas");
        format!("invalid JSON: {error}; {advice}")
    };
    let items: Vec<&RawValue> = match text.trim_start().starts_with('[') {
        true => serde_json::from_str(text),
        false => serde_json::Deserializer::from_str(text).into_iter().collect(),
    }
    .map_err(syntax)?;
    check_count(items.len())?;
    let line_of = |item: &RawValue| {
        line_at(text.as_bytes(), item.get().as_ptr().addr() - text.as_ptr().addr())
    };
    let at = |item: &RawValue, problem: &str| format!("line {}: {problem}", line_of(item));
    let mut rows = Rows::default();
    for (index, item) in items.iter().enumerate() {
        let value = json::parse_unique(item.get()).map_err(|error| at(item, &error.to_string()))?;
        let Value::Object(object) = value else {
            let found = excerpt(item.get());
            return Err(at(
                item,
                &format!("{found} is not an object: write {{\"name\": \"value\"}}"),
            ));
        };
        if index == 0 {
            rows.columns = object.keys().cloned().collect();
        }
        let is_first = |name: &&String| rows.columns.contains(name);
        if let Some(name) = wanted.iter().find(|name| is_first(name) != object.contains_key(*name))
        {
            let lacking = if is_first(&name) { item } else { &items[0] };
            return Err(at(
                lacking,
                &format!("the key {name:?} is missing: add it, with \"\" for an empty value"),
            ));
        }
        let text_of = |name: &String| match object.get(name) {
            None | Some(Value::Null) => String::new(),
            Some(Value::String(text)) => text.clone(),
            Some(value) => value.to_string(),
        };
        let values = rows.columns.iter().map(text_of).collect();
        rows.push(values, wanted, || line_of(item));
    }
    Ok(rows)
}
