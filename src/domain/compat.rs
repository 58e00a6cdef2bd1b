//! Fields and modules under their names of release c796925, and the text that earlier releases store.

use crate::domain::text::json::{self, Value};

/// Gives the payload of a notification both `data.task_id` and `data.run_id`. Each earlier release stored only one of them.
pub(crate) fn with_both_ids(payload: String) -> String {
    let Ok(Value::Object(mut fields)) = json::parse(&payload) else { return payload };
    let Some(Value::Object(data)) = fields.get_mut("data") else { return payload };
    let (missing, id) = match (data.get("task_id"), data.get("run_id")) {
        (Some(id), None) => ("run_id", id.clone()),
        (None, Some(id)) => ("task_id", id.clone()),
        _ => return payload,
    };
    data.insert(missing.into(), id);
    json::dumps(&fields)
}
