//! Recognizes a table that pandas' `to_json()` has written as one object. Read as JSON Lines, it would be a single task.

use leasehold::internal::domain::json::{self, Map, Value};

/// Enough for the largest batch with some dozen columns.
const MAX_VALUES: usize = 4_000_000;
/// Each row repeats the names of the columns, so it can be much larger than in the file.
const MAX_BYTES: usize = 128 << 20;

pub(super) enum Frame {
    /// Its rows as a JSON array, one on each line.
    Rows(String),
    /// It may be a table with a named index, or the nested settings of one task.
    Ambiguous,
}

/// Returns `None` for an ordinary object. `wanted` has the names that the template uses.
pub(super) fn read(text: &str, wanted: &[String]) -> Option<Frame> {
    json::check_values(text, MAX_VALUES).ok()?;
    let Value::Object(object) = json::parse_unique(text).ok()? else { return None };
    let is_wanted = |name: &String| wanted.contains(name);
    if !object.keys().any(is_wanted) {
        return match object.get("data").and_then(Value::as_array) {
            Some(data) if object.contains_key("schema") => of_objects(data.iter()),
            Some(data) => of_split(object.get("columns")?.as_array()?, data),
            // orient="index"
            None if object.values().next()?.as_object()?.keys().any(is_wanted) => {
                of_objects(object.values())
            }
            None => None,
        };
    }
    // orient="columns", the default. A template with `{model.size}` has asked for the nested values.
    let columns: Vec<&Map> = object.values().map(Value::as_object).collect::<Option<_>>()?;
    let index = columns.first().filter(|first| !first.is_empty())?.keys();
    let is_nested = |name: &String| {
        name.split_once('.').is_some_and(|(column, field)| {
            object.get(column).and_then(Value::as_object).is_some_and(|it| it.contains_key(field))
        })
    };
    let has_index =
        |it: &&Map| it.len() == index.len() && index.clone().all(|key| it.contains_key(key));
    if wanted.iter().any(is_nested) || !columns.iter().all(has_index) {
        return None;
    }
    if !index.clone().all(|key| key.parse::<u64>().is_ok()) {
        return (index.len() > 1).then_some(Frame::Ambiguous);
    }
    joined(index.map(|key| row(object.keys(), columns.iter().map(|column| &column[key]))))
}

fn of_objects<'a>(rows: impl Iterator<Item = &'a Value>) -> Option<Frame> {
    joined(rows.map(Value::to_string))
}

fn of_split(columns: &[Value], data: &[Value]) -> Option<Frame> {
    let name = |name: &Value| name.as_str().map_or_else(|| name.to_string(), str::to_owned);
    let names: Vec<String> = columns.iter().map(name).collect();
    let cells = data.iter().map(|cells| cells.as_array().filter(|it| it.len() == names.len()));
    let rows: Vec<_> = cells.collect::<Option<_>>()?;
    joined(rows.into_iter().map(|cells| row(names.iter(), cells.iter())))
}

/// Keeps a repeated name, so that the reader of the rows refuses it.
fn row<'a>(
    names: impl Iterator<Item = &'a String>,
    cells: impl Iterator<Item = &'a Value>,
) -> String {
    let fields = names.zip(cells).map(|(name, cell)| format!("{}:{cell}", json::dumps(name)));
    format!("{{{}}}", Vec::from_iter(fields).join(","))
}

fn joined(rows: impl Iterator<Item = String>) -> Option<Frame> {
    let mut text = String::from("[");
    for (index, row) in rows.enumerate() {
        text.extend([if index == 0 { "" } else { ",\n" }, &row]);
        if text.len() > MAX_BYTES {
            return None;
        }
    }
    Some(Frame::Rows(text + "]"))
}
