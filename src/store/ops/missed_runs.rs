//! The times at which schedules submitted nothing.

use crate::domain::missed::Span;
use crate::store::engine::{AnyConn, Query, on, query};
use crate::store::prelude::*;
use crate::store::schema::leasehold_missed_runs::dsl;

/// How long a missed run is kept, in seconds. A schedule can add a row every minute.
const RETENTION: f64 = 31.0 * 86400.0;

pub(super) fn record(conn: &mut AnyConn, spans: Vec<Span>) -> QueryResult<()> {
    for span in spans {
        let of_schedule = dsl::leasehold_missed_runs.filter(dsl::schedule.eq(&span.schedule));
        diesel::delete(of_schedule.filter(dsl::last_at.lt(span.last_at - RETENTION)))
            .execute(conn)?;
        let row = (
            dsl::schedule.eq(&span.schedule),
            dsl::last_at.eq(span.last_at),
            dsl::first_at.eq(span.first_at),
            dsl::cron.eq(&span.cron),
            dsl::zone.eq(&span.zone),
            dsl::reason.eq(&span.reason),
        );
        on!(&mut *conn, c => {
            diesel::insert_into(dsl::leasehold_missed_runs).values(row).on_conflict_do_nothing().execute(c)
        })?;
    }
    Ok(())
}

/// Lists the spans that end at or after `since`, in no order.
pub(crate) fn missed_spans(since: f64) -> impl Query<Output = Vec<Span>> {
    query("read the missed runs of schedules", move |conn| {
        let rows: Vec<(String, f64, f64, String, String, String)> =
            dsl::leasehold_missed_runs.filter(dsl::last_at.ge(since)).load(conn)?;
        let span = |(schedule, last_at, first_at, cron, zone, reason)| Span {
            schedule,
            first_at,
            last_at,
            cron,
            zone,
            reason,
        };
        Ok(rows.into_iter().map(span).collect())
    })
}
