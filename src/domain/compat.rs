//! Fields and modules under their names of release c796925, and the text that earlier releases store.

use ref_cast::RefCast;

use crate::domain::text::json::{self, Value};

/// Provides the field `run_id` through `Deref`. A second real field would break struct literals and patterns.
#[derive(Debug, RefCast)]
#[repr(transparent)]
pub struct RunId {
    /// The id of the task.
    #[deprecated(since = "0.2.0", note = "use `task_id`")]
    pub run_id: String,
}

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

/// Rewrites numbers such as `1E3` as `1e+3`, as that release did when it parsed JSON.
pub(super) fn normalize_exponents(value: &mut Value) {
    match value {
        Value::Object(fields) => fields.values_mut().for_each(normalize_exponents),
        Value::Array(items) => items.iter_mut().for_each(normalize_exponents),
        Value::Number(number) => {
            let Some((digits, exponent)) = number.as_str().split_once(['e', 'E']) else { return };
            let sign = if exponent.starts_with(['+', '-']) { "" } else { "+" };
            *value = json::parse(&format!("{digits}e{sign}{exponent}")).unwrap_or_default();
        }
        _ => {}
    }
}

pub(super) mod modules {
    pub use crate::domain::{
        json_schema as schema, kill_deadline as fence, notification as notice,
    };

    /// The earlier name of `consistency`.
    pub mod ledger {
        pub use crate::domain::consistency::{
            NotificationEntry as NoticeEntry, notification_faults as notice_faults, *,
        };
    }

    /// The earlier name of `json`.
    pub mod json_text {
        pub use crate::domain::text::json::{dumps as object, dumps as strings, dumps as value, *};
    }
}
