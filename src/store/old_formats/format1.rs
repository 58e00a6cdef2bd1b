//! Format 1, the store of release c796925. Its migrations are no ancestors of today's, so it has a conversion of its own.
//!
//! `migrations/format1/` leads to the state after the second current migration. Until then, readers map the old names.

use diesel::connection::SimpleConnection;

use crate::domain::json::{self, Value};
use crate::domain::settings::TaskSettings;
use crate::store::columns::JsonText;
use crate::store::engine::AnyConn;
use crate::store::prelude::*;
use crate::store::schema::leasehold_tasks;

/// The migrations that the conversion replaces.
pub(crate) const EQUIVALENT: [&str; 2] = ["20261217000001", "20261217000002"];

/// The triggers that `verify` requires, each with the consequence of its absence.
pub(crate) const TRIGGERS: [(&str, &str); 2] = [
    ("leasehold_events_of_runs", "new tasks leave no event"),
    ("leasehold_events_of_changes", "changes of tasks leave no event"),
];

const PAGE: i64 = 500;

/// Converts the store, inside the caller's transaction.
pub(crate) fn convert(conn: &mut AnyConn) -> QueryResult<()> {
    conn.batch_execute(include_str!("../../../migrations/format1/common.sql"))?;
    match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => {
            c.batch_execute(include_str!("../../../migrations/format1/postgres.sql"))
        }
        AnyConn::Sqlite(c) => {
            c.batch_execute(include_str!("../../../migrations/format1/sqlite.sql"))
        }
    }?;
    move_variables(conn)
}

/// Moves the values of variables from the settings to their own column. Ended tasks keep theirs, so they can still be retried.
fn move_variables(conn: &mut AnyConn) -> QueryResult<()> {
    use leasehold_tasks::dsl;
    let mut cursor = String::new();
    loop {
        let page: Vec<(String, Option<JsonText>)> = dsl::leasehold_tasks
            .select((dsl::task_id, dsl::settings))
            .filter(dsl::task_id.gt(&cursor))
            .order(dsl::task_id)
            .limit(PAGE)
            .load(conn)?;
        let Some((last, _)) = page.last() else { return Ok(()) };
        cursor.clone_from(last);
        for (task_id, text) in page {
            let settings = text.and_then(|text| TaskSettings::parse(&text.0).ok());
            let Some(settings) = settings.filter(|settings| !settings.env.is_empty()) else {
                continue;
            };
            let columns = (
                dsl::settings.eq(JsonText(settings.without_values().text())),
                dsl::variables.eq(JsonText(json::dumps(&settings.env))),
            );
            diesel::update(dsl::leasehold_tasks.find(task_id)).set(columns).execute(conn)?;
        }
    }
}

/// Renames `data.run_id` in the payload of a notification that an earlier format stored. Some have `data.task_id` too.
pub(crate) fn with_task_id(payload: String) -> String {
    let Ok(Value::Object(mut fields)) = json::parse(&payload) else { return payload };
    if let Some(Value::Object(data)) = fields.get_mut("data")
        && let Some(id) = data.shift_remove("run_id")
    {
        data.entry("task_id".into()).or_insert(id);
        return json::dumps(&fields);
    }
    payload
}

/// The tables that had other names: today's name, and that of format 1.
pub(super) const TABLES: [(&str, &str); 2] =
    [("leasehold_tasks", "leasehold_runs"), ("leasehold_workers", "leasehold_adapters")];

/// Today's columns in our own tables of format 1: the name, the old column, and the expression that reads it.
pub(super) const COLUMNS: [(&str, &str, &str); 5] = [
    ("task_id", "run_id", "run_id"),
    ("attempt", "epoch", "epoch"),
    ("transition_id", "fact_id", "fact_id"),
    ("ended_by", "ended_by", "replace(ended_by, 'fence', 'lost_lease')"),
    (
        "variables",
        "settings",
        r#"CASE WHEN CAST(settings AS TEXT) LIKE '%"env"%' THEN settings -> 'env' END"#,
    ),
];
