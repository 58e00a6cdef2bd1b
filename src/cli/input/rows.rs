//! The parameters in one input of `--each`, and the readers of plain lines and JSON.

use leasehold::internal::domain::batch::MAX_ROW_BYTES;
use leasehold::internal::domain::decode::{is_fence, json_advice, line_at};
use leasehold::internal::domain::json::{self, Value};
use leasehold::internal::domain::notation::excerpt;
use leasehold::internal::domain::words::plural;
use leasehold::internal::{BODIES, TITLE};
use leasehold::types::{BatchRefusal, MAX_BATCH_TASKS, Parameters};
use serde::de::IgnoredAny;
use serde_json::value::RawValue;

use super::data_frame::{self, Frame};
use super::front_matter::front_matter;

/// The column of plain lines.
pub(crate) const LINE: &str = "line";
/// As many as a spreadsheet has.
pub(crate) const MAX_COLUMNS: usize = 16_384;
/// A file of 64 MiB holds no more, except where JSON leaves keys out.
const MAX_CELLS: usize = 64 << 20;
/// Counting more rows would only delay the refusal.
const MAX_COUNTED: usize = 2 * MAX_BATCH_TASKS;
const MAX_JSON_VALUES: usize = 200_000;

#[derive(Debug, Default)]
pub(crate) struct Rows {
    pub columns: Vec<String>,
    /// The values of each row, with NUL between them. A string for each would take 50 times the size of a short value.
    pub values: Vec<String>,
    /// Parts of the input that were skipped, or may not mean what their author thinks.
    pub notes: Vec<String>,
    pub has_gap: bool,
    /// Whether messages count rows, since the file does not have each on its own line.
    pub counts_rows: bool,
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
            self.notes.push(format!(
                "{{{name}}} is empty in {} {}",
                unit(self.counts_rows),
                line()
            ));
            self.has_gap = true;
        }
        self.values.push(values.join("\0"));
    }

    pub(crate) fn into_parameters(self) -> Result<Parameters, BatchRefusal> {
        let split = |row: String| row.split('\0').map(str::to_owned).collect();
        Parameters::table(self.columns, self.values.into_iter().map(split))
    }

    pub(crate) fn note(&mut self, note: String) {
        if self.notes.len() < 10 && !self.notes.contains(&note) {
            self.notes.push(note);
        }
    }
}

fn unit(counts_rows: bool) -> &'static str {
    if counts_rows { "row" } else { "line" }
}

/// Refuses too many rows: those that are `counted`, and the `rest`.
pub(crate) fn check_count(counted: usize, rest: impl Iterator) -> Result<(), String> {
    match counted + rest.take(MAX_COUNTED.saturating_sub(counted)).count() {
        0..=MAX_BATCH_TASKS => Ok(()),
        MAX_COUNTED => Err(at_least(MAX_COUNTED as u128)),
        count => Err(BatchRefusal::TooMany(count as u128).to_string()),
    }
}

/// The error for a batch that was not counted to its end.
pub(crate) fn at_least(count: u128) -> String {
    format!(
        "a batch may have at most {MAX_BATCH_TASKS} tasks, not {count} or more: split it into several"
    )
}

pub(crate) const TOO_LONG: &str =
    "the row has more than 4 MiB: move long texts into files, or close an open quote";
pub(crate) const TOO_WIDE: &str = "the row has more than 16384 columns: write one row on each line";

/// One row for each line that is not blank.
pub(crate) fn of_lines(text: &str) -> Result<Rows, String> {
    let lines = text.lines().filter(|line| !line.trim().is_empty());
    check_count(0, lines.clone())?;
    if let Some(long) = lines.clone().find(|line| line.len() > MAX_ROW_BYTES) {
        return Err(format!("line {}: {TOO_LONG}", line_of(long, text)));
    }
    let values = lines.map(str::to_owned).collect();
    Ok(Rows { columns: vec![LINE.into()], values, ..Rows::default() })
}

/// As [`of_lines`], with a note for the first line that is probably not meant as a value.
pub(crate) fn of_typed_lines(text: &str) -> Result<Rows, String> {
    let mut rows = of_lines(text)?;
    let has_front_matter = !front_matter(text).is_empty();
    let oddity = |line: &str| match line {
        _ if line.starts_with("# ") || line.starts_with("#!") => Some("looks like a comment"),
        _ if line.trim_start().starts_with("- [x] ") => Some("is a ticked item"),
        _ if is_fence(line) => Some("is a Markdown code fence"),
        "---" | "+++" if has_front_matter => Some("begins the front matter of a Markdown file"),
        _ if line.trim().is_empty() => None,
        _ => line.ends_with([' ', '\u{a0}']).then_some("ends with a space"),
    };
    if let Some((what, number)) =
        text.lines().zip(1..).find_map(|(line, at)| Some((oddity(line)?, at)))
    {
        rows.note(format!(
            "line {number} {what}, and becomes a value as it is; write lines: before the file if that is intended"
        ));
    }
    Ok(rows)
}

fn line_of(part: &str, text: &str) -> usize {
    line_at(text.as_bytes(), part.as_ptr().addr() - text.as_ptr().addr())
}

/// Whether a text begins with a JSON object or an array of them, or is an empty array.
pub(crate) fn is_json(text: &str) -> bool {
    let text = text.trim_start();
    if text.strip_prefix('[').is_some_and(|rest| rest.trim() == "]") {
        return true;
    }
    let text = text.strip_prefix('[').unwrap_or(text).trim_start();
    text.strip_prefix('{').is_some_and(|rest| rest.trim_start().starts_with(['"', '\'', '“']))
}

/// One row for each object. The columns are the keys of the first. Only keys that are not `wanted` may be missing.
pub(crate) fn of_json(text: &str, wanted: &[String]) -> Result<Rows, String> {
    of_objects(text, wanted, false)
}

fn of_objects(text: &str, wanted: &[String], counts_rows: bool) -> Result<Rows, String> {
    let text = text.trim_end_matches('\n');
    let syntax = |error: serde_json::Error| {
        let advice = json_advice(text, &error)
            .unwrap_or("write one object on each line, without NaN, Infinity or trailing commas");
        format!("invalid JSON: {error}; {advice}")
    };
    let items: Vec<&RawValue> = match text.trim_start().starts_with('[') {
        true => {
            // Ignored items take no memory.
            let ignored: Vec<IgnoredAny> = serde_json::from_str(text).map_err(syntax)?;
            check_count(0, ignored.iter())?;
            serde_json::from_str(text)
        }
        false => serde_json::Deserializer::from_str(text).into_iter().take(MAX_COUNTED).collect(),
    }
    .map_err(syntax)?;
    check_count(0, items.iter())?;
    let line_of = |item: &RawValue| line_of(item.get(), text);
    let at = |item: &RawValue, problem: &str| {
        format!("{} {}: {problem}", unit(counts_rows), line_of(item))
    };
    let mut rows = Rows { counts_rows, ..Rows::default() };
    let is_one_object = items.len() == 1 && text.trim_start().starts_with('{');
    match is_one_object.then(|| data_frame::read(text, wanted)).flatten() {
        Some(Frame::Rows(table)) => {
            let mut rows = of_objects(&table, wanted, true)?;
            rows.note(format!(
                "read as a pandas table with {}; put the object in [ ] if it is one task",
                plural(rows.values.len(), "row")
            ));
            return Ok(rows);
        }
        Some(Frame::Ambiguous) => rows.note(
            "one object is one task; if it is a pandas table, write it with to_json(orient=\"records\"), and otherwise put it in [ ]".into(),
        ),
        None => {}
    }
    // Many issues have only a title, so that is no gap.
    let is_issue = wanted.iter().any(|name| name == TITLE);
    let mut needed = wanted.to_vec();
    needed.retain(|name| !(is_issue && BODIES.contains(&name.as_str())));
    for (index, item) in items.iter().enumerate() {
        if item.get().len() > MAX_ROW_BYTES {
            return Err(at(item, TOO_LONG));
        }
        let value = json::check_values(item.get(), MAX_JSON_VALUES)
            .and_then(|()| json::parse_unique(item.get()))
            .map_err(|error| at(item, &error.to_string()))?;
        let Value::Object(object) = value else {
            let found = excerpt(item.get());
            return Err(at(
                item,
                &format!("{found} is not an object: write {{\"name\": \"value\"}}"),
            ));
        };
        if index == 0 {
            if object.len() > MAX_COLUMNS.min(MAX_CELLS / items.len()) {
                return Err(at(
                    item,
                    "the object has too many keys: remove those that are not used",
                ));
            }
            rows.columns = object.keys().cloned().collect();
            if items.len() == 1
                && !counts_rows
                && object.values().any(|value| value.as_array().is_some())
            {
                rows.note("one object is one task, and its lists stay whole; for a grid, write --each a=1,2 --each b=3,4".into());
            }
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
        let values: Vec<String> = rows.columns.iter().map(text_of).collect();
        if values.iter().any(|value| value.contains('\0')) {
            return Err(at(item, "a value has the character U+0000: remove it"));
        }
        rows.push(values, &needed, || line_of(item));
    }
    Ok(rows)
}
