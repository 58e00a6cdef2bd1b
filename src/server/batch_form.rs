//! The JSON form of a batch: the fields of a task as its template, and a few more.

use std::borrow::Cow;
use std::time::Duration;

use leasehold::client::{MAX_BATCH_BYTES, NewBatch};
use leasehold::internal::SIZE_FIELDS;
use leasehold::internal::domain::json::{self, Map, Value};
use leasehold::internal::domain::nearest::hint;
use leasehold::internal::domain::notation::excerpt;
use leasehold::internal::domain::spec::Seconds;
use leasehold::types::{BatchRefusal, MAX_BATCH_TASKS, Parameters, SubmitRefusal};
use leasehold::{Error, NewTask, NewTaskRefusal, Spec};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::json;

use super::problem::{Answer, Problem};

/// The fields that a task lacks.
pub(crate) const BATCH_FIELDS: [&str; 8] = [
    "each",
    "max_parallel",
    "halt_after",
    "stagger",
    "append",
    "append_by",
    "in_order",
    "by_value",
];
/// Each task costs time for each column, and the checks of a grid are quadratic.
const MAX_COLUMNS: usize = 1000;

/// A batch as a client describes it.
pub(crate) struct BatchForm {
    pub template: Spec,
    parameters: Parameters,
    max_parallel: Option<u32>,
    halt_after: Option<u32>,
    stagger: Option<Duration>,
    is_in_order: bool,
    is_by_value: bool,
    pub appends: bool,
    pub append_by: Option<String>,
}

impl BatchForm {
    /// Keeps the order of the columns and the digits of numbers, which serde would lose.
    pub(crate) fn from_json(text: &str) -> Answer<BatchForm> {
        let not_json = |error| Problem::invalid_task("not_json", format!("invalid JSON: {error}"));
        let Value::Object(mut fields) = json::parse_unique(text).map_err(not_json)? else {
            return Err(Problem::invalid_task("not_an_object", "a batch is a JSON object"));
        };
        let [each, max_parallel, halt_after, stagger, append, append_by, in_order, by_value] =
            BATCH_FIELDS.map(|name| fields.shift_remove(name).unwrap_or_default());
        let text = Value::Object(fields).to_string();
        let mut template = Spec::from_json(&text).map_err(with_batch_fields)?;
        let is_in_order = match in_order {
            Value::Null | Value::Bool(false) => false,
            Value::Bool(true) if template.stack != Some(false) => true,
            _ => {
                let detail = "in_order takes true or false, and implies stack";
                return Err(Problem::invalid_task("in_order", detail));
            }
        };
        template.stack = template.stack.or(is_in_order.then_some(true));
        let parameters = parameters(each).map_err(Error::from)?;
        if text.len().saturating_mul(parameters.count()) > MAX_BATCH_BYTES {
            return Err(Error::from(BatchRefusal::TooLarge(MAX_BATCH_BYTES)).into());
        }
        let (appends, append_by) = match (append, append_by) {
            (Value::Null | Value::Bool(true), Value::String(column)) => (true, Some(column)),
            (Value::Bool(appends), Value::Null) => (appends, None),
            (Value::Null, Value::Null) => (false, None),
            _ => {
                let detail = "append takes true or false, and append_by the name of a column, which implies append";
                return Err(Problem::invalid_task("append", detail));
            }
        };
        let is_by_value = match by_value {
            Value::Null => false,
            Value::Bool(is_by_value) => is_by_value,
            _ => return Err(Problem::invalid_task("by_value", "by_value takes true or false")),
        };
        Ok(BatchForm {
            is_by_value,
            is_in_order,
            appends,
            append_by,
            template,
            parameters,
            max_parallel: count("max_parallel", &max_parallel)?,
            halt_after: count("halt_after", &halt_after)?,
            stagger: duration("stagger", &stagger)?,
        })
    }

    /// Returns the batch's name if the request is an append without rows. That is valid: the list may have no open items.
    pub(crate) fn empty_append(text: &str) -> Option<String> {
        let form: serde_json::Value = serde_json::from_str(text).ok()?;
        let is_empty = |list: &serde_json::Value| list.as_array().is_some_and(Vec::is_empty);
        let mut lists = form["each"].as_object().into_iter().flat_map(|grid| grid.values());
        let has_no_rows = is_empty(&form["each"]) || lists.any(is_empty);
        let appends = form["append"] == true || form["append_by"].is_string();
        form["name"].as_str().filter(|_| appends && has_no_rows).map(Into::into)
    }

    /// `build` turns the spec of the template into a task, with the defaults of the interface.
    pub(crate) fn into_batch(
        mut self,
        build: impl FnOnce(Spec) -> Answer<NewTask>,
    ) -> Answer<NewBatch> {
        // Whether `{dir}` is absolute can only be checked in the filled tasks.
        let cwd = self.template.cwd.take_if(|cwd| cwd.starts_with('{'));
        if cwd.is_some() {
            self.template.cwd = Some("/".into());
        }
        let mut template = build(self.template)?;
        template.settings.cwd = cwd.or(template.settings.cwd);
        let batch = NewBatch::new(template, self.parameters);
        let batch = if self.is_in_order { batch.in_order() } else { batch };
        let batch = if self.is_by_value { batch.by_value() } else { batch };
        Ok(batch.max_parallel(self.max_parallel).halt_after(self.halt_after).stagger(self.stagger))
    }
}

/// Lets the hint for a misspelt field suggest those of a batch too.
fn with_batch_fields(refusal: NewTaskRefusal) -> Problem {
    let NewTaskRefusal::Task(SubmitRefusal::UnknownField { field, known }) = &refusal else {
        return refusal.into();
    };
    let hint = hint(field.trim_matches('\''), known.split(", ").chain(BATCH_FIELDS));
    Problem::invalid_task(refusal.code(), format!("unknown field {field}: {hint}"))
}

fn count(field: &'static str, value: &Value) -> Answer<Option<u32>> {
    let is_count = |number: &f64| number.fract() == 0.0 && (1.0..=i32::MAX.into()).contains(number);
    match value.as_number().filter(is_count) {
        Some(number) => Ok(Some(number as u32)),
        _ if value.is_null() => Ok(None),
        _ => {
            let detail = format!("{field} is invalid: give a whole number from 1 to {}", i32::MAX);
            Err(Problem::invalid_task(field, detail))
        }
    }
}

fn duration(field: &'static str, value: &Value) -> Answer<Option<Duration>> {
    let detail = format!("{field} is invalid: give a duration such as 3s, or a number of seconds");
    let seconds: Option<Seconds> = serde_json::from_str(&value.to_string())
        .map_err(|_| Problem::invalid_task(field, detail))?;
    Ok(seconds.map(|seconds| Duration::from_secs_f64(seconds.0)))
}

fn invalid<T>(why: impl Into<String>) -> Result<T, BatchRefusal> {
    Err(BatchRefusal::Parameters(why.into()))
}

fn parameters(each: Value) -> Result<Parameters, BatchRefusal> {
    match each {
        Value::Object(lists) => grid(lists),
        Value::Array(items) => rows(items),
        _ => invalid(
            r#"a batch needs each: give an object of lists, such as {"seed": [1, 2]}, or a list of objects"#,
        ),
    }
}

fn check_width(columns: usize) -> Result<(), BatchRefusal> {
    match columns {
        1..=MAX_COLUMNS => Ok(()),
        _ => invalid(format!("each has {columns} columns: give from 1 to {MAX_COLUMNS}")),
    }
}

fn grid(lists: Map) -> Result<Parameters, BatchRefusal> {
    check_width(lists.len())?;
    let column = |(name, values): (String, Value)| {
        let shown = excerpt(&name);
        match values {
            Value::Array(values) if !values.is_empty() => {
                let text = |(index, value)| text(value, || format!("each[{shown:?}][{index}]"));
                let texts: Result<Vec<_>, _> = values.into_iter().enumerate().map(text).collect();
                Parameters::list(name.as_str(), texts?)
            }
            _ => invalid(format!("each[{shown:?}] is invalid: give a list of one or more values")),
        }
    };
    let grid = lists.into_iter().map(column).reduce(|grid, column| grid?.times(column?));
    grid.unwrap_or_else(|| invalid("each has no columns"))
}

fn rows(items: Vec<Value>) -> Result<Parameters, BatchRefusal> {
    if items.len() > MAX_BATCH_TASKS {
        return Err(BatchRefusal::TooMany(items.len() as u128));
    }
    let (mut columns, mut rows) = (Vec::new(), Vec::with_capacity(items.len()));
    for (index, item) in items.into_iter().enumerate() {
        let Value::Object(mut fields) = item else {
            return invalid(format!(
                r#"each[{index}] is invalid: give an object, such as {{"seed": 1}}"#
            ));
        };
        if index == 0 {
            check_width(fields.len())?;
            columns.extend(fields.keys().cloned());
        }
        let differs = |how: &str, name: &str| {
            let name = excerpt(name);
            format!("each[{index}] {how} {name:?}: give all rows the same fields")
        };
        let value = |name: &String| match fields.swap_remove(name) {
            Some(value) => text(value, || format!("each[{index}][{:?}]", excerpt(name))),
            None => invalid(differs("lacks the field", name)),
        };
        rows.push(columns.iter().map(value).collect::<Result<Vec<_>, _>>()?);
        if let Some(name) = fields.keys().next() {
            return invalid(differs("has the extra field", name));
        }
    }
    Parameters::table(columns, rows)
}

fn text(value: Value, path: impl FnOnce() -> String) -> Result<String, BatchRefusal> {
    match value {
        Value::String(text) => Ok(text),
        Value::Number(number) => Ok(number.as_str().to_owned()),
        Value::Bool(truth) => Ok(truth.to_string()),
        Value::Array(_) | Value::Object(_) => Ok(value.to_string()),
        Value::Null => {
            invalid(format!("{} is invalid: give a value, or \"\" for an empty one", path()))
        }
    }
}

impl JsonSchema for BatchForm {
    fn schema_name() -> Cow<'static, str> {
        "NewBatch".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let kinds = ["string", "number", "boolean", "object"].map(|kind| json!({ "type": kind }));
        // Client generators and models refuse an array without `items`.
        let array = json!({ "type": "array", "items": { "anyOf": kinds } });
        let value = json!({ "anyOf": kinds.into_iter().chain([array]).collect::<Vec<_>>() });
        let list = |items| json!({ "type": "array", "items": items, "minItems": 1 });
        let object = |values| json!({ "type": "object", "additionalProperties": values, "minProperties": 1 });
        let each = json!({
            "description": "The parameters, for at most 100000 tasks. An object of lists is a grid of all combinations. A list of objects has one task for each object.",
            "anyOf": [object(list(value.clone())), list(object(value))],
        });
        let count = |about: &str| json!({ "description": about, "type": ["integer", "null"], "minimum": 1, "maximum": i32::MAX });
        let schemas = [
            each,
            count("How many of its tasks may run at once."),
            count("Cancel the waiting tasks after this many failures."),
            json!({ "description": "Start its tasks at least this far apart: a duration such as 3s, or a number of seconds.", "type": ["string", "number", "null"] }),
            json!({ "description": "Add only the rows that the batch with this name lacks, or create it.", "type": ["boolean", "null"] }),
            json!({ "description": "As append, but a row is known by these columns alone. Separate several with commas.", "type": ["string", "null"] }),
            json!({ "description": "Start each task when the one before is merged, also across appends. It implies stack.", "type": ["boolean", "null"] }),
            json!({ "description": "Compare numbers, booleans and dates by value, so that 1e-3 is 0.001. The batch remembers it for appends and averages.", "type": ["boolean", "null"] }),
        ];
        let mut schema = Spec::json_schema(generator);
        if let Some(fields) = schema.get_mut("properties").and_then(|all| all.as_object_mut()) {
            fields.extend(BATCH_FIELDS.map(String::from).into_iter().zip(schemas));
            for (_, size) in
                fields.iter_mut().filter(|(name, _)| SIZE_FIELDS.contains(&name.as_str()))
            {
                // The type of `mem` has alternatives instead, which include a string.
                if let Some(kinds) = size.get_mut("type").and_then(|it| it.as_array_mut()) {
                    kinds.push("string".into());
                }
            }
        }
        let about = "A batch. The fields of a task are its template, in which {column} and {index} are replaced, also as in {seed:02d}, {author.login} and {file.stem}. The name, the key and the notification belong to the whole batch.";
        let example = json!({ "command": ["make", "SEED={seed}"], "each": { "seed": [1, 2, 3] }, "name": "sweep" });
        schema.insert("description".into(), about.into());
        schema.insert("examples".into(), json!([example]));
        schema.insert("required".into(), json!(["each"]));
        schema
    }
}
