//! Reads the events, to compare them with the tasks and their history.

use std::collections::HashMap;

use diesel::dsl::sql;
use diesel::sql_types::Text;

use super::super::grouped;
use crate::domain::consistency::Happened;
use crate::store::engine::AnyConn;
use crate::store::inspect::{Inspection, Verdict};
use crate::store::old_formats::format1;
use crate::store::prelude::*;
use crate::store::schema::{leasehold_events, schedule_runs};

/// Tasks whose events are in memory at a time. No index finds the events of a task, so each load reads the whole table.
const TASKS_PER_LOAD: i64 = 100_000;

/// The triggers that must exist, and what happens without each. They also see the changes that lionagi writes.
const TRIGGERS: [(&str, &str); 4] = [
    ("leasehold_events_of_tasks", "new tasks leave no event"),
    ("leasehold_events_of_transitions", "changes of tasks leave no event"),
    ("leasehold_events_keep_transitions", "events lose their details when history is removed"),
    ("leasehold_variables_go", "the variables of ended tasks stay in the store"),
];

/// The events of some tasks, in the order of the feed.
#[derive(Default)]
pub(crate) struct Feed {
    events: HashMap<String, Vec<Row>>,
    /// The last task whose events are loaded.
    pub up_to: String,
}

impl Feed {
    /// Loads the events of the tasks after this one.
    pub fn after(conn: &mut AnyConn, task_id: &str) -> QueryResult<Feed> {
        let last: Option<String> = schedule_runs::table
            .select(schedule_runs::id)
            .filter(schedule_runs::id.gt(task_id))
            .order(schedule_runs::id.asc())
            .offset(TASKS_PER_LOAD - 1)
            .first(conn)
            .optional()?;
        let events = events_between(conn, task_id, last.as_deref())?;
        Ok(Feed {
            events: grouped(events.into_iter().map(|event| (event.task_id.clone(), event))),
            // Greater than the id of any task, since ids are readable text.
            up_to: last.unwrap_or_else(|| char::MAX.to_string()),
        })
    }

    /// Takes the events of a task. `transition_ids` are the ids of its history.
    pub fn events_of(&mut self, task_id: &str, transition_ids: &[String]) -> Vec<Happened> {
        let events = self.events.remove(task_id).unwrap_or_default().into_iter();
        let happened = |event: Row| match (event.transition_id, event.status) {
            (Some(event_id), _) => transition_ids
                .iter()
                .position(|id| *id == event_id)
                .map_or(Happened::Unknown, Happened::Changed),
            (None, Some(status)) => Happened::Inserted(status),
            (None, None) => Happened::Unknown,
        };
        events.map(happened).collect()
    }
}

/// Returns the triggers that this store lacks, each with its consequence.
pub(crate) fn missing_triggers(
    conn: &mut AnyConn,
) -> QueryResult<Vec<(&'static str, &'static str)>> {
    let names = match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => {
            "SELECT tgname::text FROM pg_trigger AS t JOIN pg_class AS c ON c.oid = t.tgrelid
             WHERE c.relnamespace = current_schema()::regnamespace AND t.tgenabled IN ('O', 'A')"
        }
        AnyConn::Sqlite(_) => "SELECT name FROM sqlite_schema WHERE type = 'trigger'",
    };
    let existing: Vec<String> = sql::<Text>(names).load(conn)?;
    let is_missing = |name: &str| existing.iter().all(|trigger| trigger != name);
    let is_format_1 = Inspection::read(conn)?.verdict() == Verdict::Format1;
    let required = if is_format_1 { &format1::TRIGGERS[..] } else { &TRIGGERS };
    Ok(required.iter().copied().filter(|(name, _)| is_missing(name)).collect())
}

/// An inserted task has a status here, a changed task has a transition.
#[derive(Queryable, Selectable)]
#[diesel(table_name = leasehold_events)]
struct Row {
    task_id: String,
    status: Option<String>,
    transition_id: Option<String>,
}

/// Reads the events of the tasks after `after`, up to and including `up_to`. Events that readers of the feed cannot see yet
/// are included: the history is from the same moment.
fn events_between(conn: &mut AnyConn, after: &str, up_to: Option<&str>) -> QueryResult<Vec<Row>> {
    use leasehold_events::dsl;
    let mut events = dsl::leasehold_events
        .select(Row::as_select())
        .filter(dsl::task_id.gt(after))
        .order((dsl::stamp.asc(), dsl::number.asc()))
        .into_boxed();
    if let Some(up_to) = up_to {
        events = events.filter(dsl::task_id.le(up_to));
    }
    events.load(conn)
}
