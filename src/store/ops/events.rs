//! Reads and removes events, and notices changes by other processes.
//!
//! On PostgreSQL a transaction may commit later than one with a higher number, so a single number as the cursor would miss events.
//! An id therefore has two parts, and readers see an event only when no older transaction is open. Triggers write the events,
//! since lionagi changes tasks too.

use std::collections::HashMap;

use diesel::dsl::sql;
use diesel::result::Error;
use diesel::sql_types::BigInt;

use super::Operation;
use crate::domain::event::{CursorRefusal, EventId};
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::erased::with_stand_ins;
#[cfg(feature = "postgres")]
use crate::store::fragments::{AfterEvent, Condition, Kept};
use crate::store::prelude::*;
use crate::store::rows::Event;
use crate::store::schema::{
    leasehold_event_transitions, leasehold_events, leasehold_meta, status_transitions,
};

/// The row of `leasehold_meta` that holds the id of the last removed event.
const REMOVED: &str = "events_removed";
/// A place before every event.
const BEGINNING: EventId = EventId { stamp: 0, number: 0 };
/// Events in one removal.
const EVENTS_PER_REMOVAL: usize = 512;
/// Events are ordered by commit and timed by the clock of their writer. No two clocks differ by more than this, in seconds.
const MAX_CLOCK_DIFFERENCE: f64 = 86_400.0;

/// Events of finished transactions. All later events have a greater stamp.
///
/// If the newest stamp is higher than this server could have given, the store was restored from a dump. All events are then
/// settled, since the first writer raises the offset above them. A transaction that has written may see such a stamp of its own.
#[cfg(feature = "postgres")]
pub(super) fn settled() -> Condition {
    if crate::store::erased::is_bare() {
        return Condition("TRUE");
    }
    Condition(
        "leasehold_events.stamp < (
       SELECT CASE WHEN max(e.stamp) >= pg_snapshot_xmax(pg_current_snapshot())::text::bigint + leasehold_event_offset()
           AND pg_current_xact_id_if_assigned() IS NULL
         THEN max(e.stamp) + 1
         ELSE pg_snapshot_xmin(pg_current_snapshot())::text::bigint + leasehold_event_offset() END
       FROM leasehold_events AS e)",
    )
}

/// Events of this transaction, and of the few transactions that began later.
#[cfg(feature = "postgres")]
const SINCE_THIS_TRANSACTION: Condition = Condition(
    "leasehold_events.stamp >= pg_current_xact_id()::text::bigint + leasehold_event_offset()",
);

/// Reads the events after the last one that the reader has seen, in their order.
pub fn list_events(
    after: Option<EventId>,
    limit: u32,
) -> impl Query<Output = Result<Vec<Event>, CursorRefusal>> {
    query("read the events", move |conn| {
        let page = page(conn, after.unwrap_or(BEGINNING), i64::from(limit))?;
        let mut changes = changes_of(conn, &page)?;
        // Checked after the page is read, because events can be removed between an earlier check and the read.
        if let Some(after) = after
            && let Some(refusal) = refusal(conn, after, page.is_empty())?
        {
            return Ok(Err(refusal));
        }
        let events = page.into_iter().map(|row| {
            let id = row.id();
            let change = row.transition_id.as_ref().and_then(|id| changes.remove(id));
            let change = change.unwrap_or_default();
            Event {
                id,
                created_at: row.created_at,
                task_id: row.task_id,
                previous_status: change.previous_status,
                status: change.status.or(row.status),
                reason_code: change.reason_code,
                source: change.source,
                actor: change.actor,
                transition_id: row.transition_id,
            }
        });
        Ok(Ok(events.collect()))
    })
}

/// Finds the event before the last `count` ones. Nothing if there are not so many.
pub fn event_before(count: u32) -> impl Query<Output = Option<EventId>> {
    query("find an event", move |conn| {
        let found = match conn {
            #[cfg(feature = "postgres")]
            AnyConn::Postgres(c) => leasehold_events::table
                .select(Row::as_select())
                .filter(settled())
                .order((leasehold_events::stamp.desc(), leasehold_events::number.desc()))
                .offset(count.into())
                .first(c)
                .optional()?,
            AnyConn::Sqlite(c) => leasehold_events::table
                .select(Row::as_select())
                .filter(leasehold_events::number.gt(0))
                .order(leasehold_events::number.desc())
                .offset(count.into())
                .first(c)
                .optional()?,
        };
        Ok(found.map(|row: Row| row.id()))
    })
}

/// Finds the newest event that readers can see. A reader that starts after this event gets all later events.
pub fn newest_event() -> impl Query<Output = Option<EventId>> {
    event_before(0)
}

/// Removes the oldest events, up to the first one that is not older than `before`. One call removes a few hundred events at
/// most. The newest event always stays, so that its number is not used again.
#[derive(Debug, Clone, Copy)]
pub struct RemoveEvents {
    /// In Unix seconds.
    pub before: f64,
}

impl RemoveEvents {
    /// Returns whether more old events may be left after a call that removed so many.
    pub fn is_full(removed: usize) -> bool {
        removed >= EVENTS_PER_REMOVAL
    }
}

impl Operation for RemoveEvents {
    const NAME: &'static str = "remove old events";

    /// The number of removed events.
    type Output = usize;

    fn run(&self, conn: &mut AnyConn) -> QueryResult<usize> {
        use leasehold_events::dsl;
        let mut oldest = page(conn, BEGINNING, EVENTS_PER_REMOVAL as i64 + 1)?;
        // The last event of the page may be the newest one.
        oldest.pop();
        // Leaves no gap: a reader can tell from its cursor alone whether it has missed events.
        let old = oldest.iter().take_while(|event| event.created_at < self.before).last();
        let Some(last) = old.map(Row::id) else { return Ok(0) };
        let earlier_stamp = dsl::stamp.lt(last.stamp);
        let same_stamp = dsl::stamp.eq(last.stamp).and(dsl::number.le(last.number));
        let removed = diesel::delete(dsl::leasehold_events.filter(earlier_stamp.or(same_stamp)))
            .execute(conn)?;
        if let Some(oldest_kept) = page(conn, BEGINNING, 1)?.first() {
            let unused = oldest_kept.created_at - MAX_CLOCK_DIFFERENCE;
            diesel::delete(leasehold_event_transitions::table)
                .filter(leasehold_event_transitions::created_at.lt(unused))
                .execute(conn)?;
        }
        let last = leasehold_meta::value.eq(last.to_string());
        on!(conn, c => {
            diesel::insert_into(leasehold_meta::table)
                .values((leasehold_meta::key.eq(REMOVED), last.clone()))
                .on_conflict(leasehold_meta::key)
                .do_update()
                .set(last)
                .execute(c)?
        });
        Ok(removed)
    }
}

/// Reads a number that differs after another process has written to the store. It can differ without such a write, too.
///
/// On SQLite the number is `data_version`. A connection's own commits do not change it, so it must be read on the writer's
/// connection. On PostgreSQL it counts the finished transactions of the whole server. The position of the write-ahead log would
/// not do: it moves before a commit is visible.
pub fn change_mark() -> impl Query<Output = i64> {
    query("look for changes", move |conn| match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => {
            let finished = sql::<BigInt>(
                "pg_snapshot_xmax(pg_current_snapshot())::text::bigint
                 - (SELECT count(*) FROM pg_snapshot_xip(pg_current_snapshot()))",
            );
            Kept(diesel::select(finished)).get_result(c)
        }
        AnyConn::Sqlite(c) => {
            with_stand_ins(None, || sql::<BigInt>("PRAGMA data_version").get_result(c))
        }
    })
}

/// Returns the event of the transition that the current transaction has just written.
pub(crate) fn event_of(conn: &mut AnyConn, transition_id: &str) -> QueryResult<EventId> {
    let event = match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => leasehold_events::table
            .select(Row::as_select())
            .filter(SINCE_THIS_TRANSACTION)
            .filter(leasehold_events::transition_id.eq(transition_id))
            .first(c)
            .optional(),
        // SQLite has one writer at a time, so the newest event is from this transaction.
        AnyConn::Sqlite(c) => newest(c),
    }?;
    match event {
        Some(event) if event.transition_id.as_deref() == Some(transition_id) => Ok(event.id()),
        _ => Err(Error::DeserializationError(
            "the change left no event, because the event triggers of this store are missing".into(),
        )),
    }
}

#[derive(Queryable, Selectable)]
#[diesel(table_name = leasehold_events)]
struct Row {
    number: i64,
    stamp: i64,
    created_at: f64,
    task_id: String,
    status: Option<String>,
    transition_id: Option<String>,
}

impl Row {
    fn id(&self) -> EventId {
        EventId { stamp: self.stamp, number: self.number }
    }
}

/// Reads the events after this one. Stops where an open transaction could still add an event in between.
fn page(conn: &mut AnyConn, after: EventId, limit: i64) -> QueryResult<Vec<Row>> {
    use leasehold_events::dsl;
    match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => dsl::leasehold_events
            .select(Row::as_select())
            .filter(AfterEvent(after))
            .filter(settled())
            .order((dsl::stamp.asc(), dsl::number.asc()))
            .limit(limit)
            .load(c),
        AnyConn::Sqlite(c) => dsl::leasehold_events
            .select(Row::as_select())
            .filter(dsl::number.gt(after.number))
            .order(dsl::number.asc())
            .limit(limit)
            .load(c),
    }
}

/// Returns why a reader cannot continue after this event, if so. `is_end` tells whether no event follows.
fn refusal(conn: &mut AnyConn, after: EventId, is_end: bool) -> QueryResult<Option<CursorRefusal>> {
    let (is_possible, is_missing) = match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => (after.stamp > 0, is_missing(c, after, is_end)?),
        AnyConn::Sqlite(c) => {
            let is_ahead = is_end && after.number > newest(c)?.map_or(0, |event| event.number);
            (after.stamp == 0 && !is_ahead, false)
        }
    };
    if !is_possible {
        return Ok(Some(CursorRefusal::Unknown { after }));
    }
    Ok(match removed(conn)? {
        Some(removed) if after < removed => Some(CursorRefusal::Removed { after, removed }),
        Some(removed) if after == removed => None,
        _ => is_missing.then_some(CursorRefusal::Unknown { after }),
    })
}

/// Whether the store lacks this event. A restore or a failover may have lost it, and newer events may have passed its stamp.
/// A standby with no later event may not have received it yet.
#[cfg(feature = "postgres")]
fn is_missing(conn: &mut PgConnection, event: EventId, is_end: bool) -> QueryResult<bool> {
    use leasehold_events::dsl;
    let found = dsl::leasehold_events
        .filter(dsl::stamp.eq(event.stamp))
        .filter(dsl::number.eq(event.number));
    let facts = (diesel::dsl::exists(found), sql::<diesel::sql_types::Bool>("pg_is_in_recovery()"));
    let (exists, is_standby): (bool, bool) = Kept(diesel::select(facts)).get_result(conn)?;
    let may_arrive = is_standby && is_end;
    Ok(!exists && !may_arrive)
}

/// Returns the newest event. Its number is the greatest that any event ever had, because the newest event is never removed.
fn newest(conn: &mut SqliteConnection) -> QueryResult<Option<Row>> {
    use leasehold_events::dsl;
    dsl::leasehold_events
        .select(Row::as_select())
        .filter(dsl::number.gt(0))
        .order(dsl::number.desc())
        .first(conn)
        .optional()
}

/// Returns the last removed event.
fn removed(conn: &mut AnyConn) -> QueryResult<Option<EventId>> {
    let text: Option<String> =
        leasehold_meta::table.find(REMOVED).select(leasehold_meta::value).first(conn).optional()?;
    let unreadable = |error| Error::DeserializationError(Box::new(error));
    text.map(|text| text.parse().map_err(unreadable)).transpose()
}

#[derive(Default, Queryable)]
struct ChangeRow {
    id: String,
    previous_status: Option<String>,
    status: Option<String>,
    reason_code: Option<String>,
    source: Option<String>,
    actor: Option<String>,
}

/// Reads the transitions with these ids from one of the two tables that have transitions. SQLite gets one statement for each
/// id: for a list it may read the whole table, if its statistics are from a time when the table was small.
macro_rules! changes_in {
    ($conn:expr, $table:ident, $id:ident, $ids:expr) => {{
        use $table::dsl;
        let columns = (
            dsl::$id,
            dsl::previous_status,
            dsl::status.nullable(),
            dsl::reason_code.nullable(),
            dsl::source.nullable(),
            dsl::actor,
        );
        match $conn {
            #[cfg(feature = "postgres")]
            AnyConn::Postgres(c) => {
                Kept(dsl::$table.select(columns).filter(dsl::$id.eq_any($ids))).load(c)
            }
            AnyConn::Sqlite(c) => $ids
                .iter()
                .filter_map(|id| {
                    dsl::$table.find(*id).select(columns).first(c).optional().transpose()
                })
                .collect::<QueryResult<Vec<ChangeRow>>>(),
        }
    }};
}

/// Reads the transitions of these events. A removed transition has a copy in `leasehold_event_transitions`.
fn changes_of(conn: &mut AnyConn, page: &[Row]) -> QueryResult<HashMap<String, ChangeRow>> {
    let mut missing: Vec<&str> =
        page.iter().filter_map(|row| row.transition_id.as_deref()).collect();
    let mut changes = HashMap::new();
    for is_removed in [false, true] {
        if missing.is_empty() {
            break;
        }
        let found: Vec<ChangeRow> = match is_removed {
            false => changes_in!(conn, status_transitions, id, &missing)?,
            true => changes_in!(conn, leasehold_event_transitions, transition_id, &missing)?,
        };
        changes.extend(found.into_iter().map(|change| (change.id.clone(), change)));
        missing.retain(|id| !changes.contains_key(*id));
    }
    Ok(changes)
}
