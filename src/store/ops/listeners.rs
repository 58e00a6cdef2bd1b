//! The statements that let listeners on PostgreSQL do without polling. `store/watch.rs` has the other side.

#[cfg(feature = "postgres")]
use diesel::sql_types::Text;

use super::bundles::RemoveBundles;
use super::{
    ForgetOrphans, ForgetWorkers, Heartbeat, LowerLeases, Operation, Renew, ReportGpus, ReportHost,
    RetireChunks, StoreChunks,
};
use crate::store::engine::{AnyConn, Query, query};
#[cfg(feature = "postgres")]
use crate::store::{engine::BETTER_TARGET, fragments::Kept, prelude::*};

/// The parts of a heartbeat. On PostgreSQL each is one statement that may run twice, so it needs no transaction.
pub(crate) const BEATS: [&str; 3] = [Heartbeat::NAME, ReportGpus::NAME, ReportHost::NAME];

/// What workers write by a timer, besides [`BEATS`].
const ROUTINE: [&str; 7] = [
    Renew::NAME,
    LowerLeases::NAME,
    StoreChunks::NAME,
    RetireChunks::NAME,
    ForgetWorkers::NAME,
    ForgetOrphans::NAME,
    RemoveBundles::NAME,
];

/// Whether the commit of the operation with this name wakes those who listen. A new operation does.
pub(crate) fn is_announced(name: &str) -> bool {
    !BEATS.contains(&name) && !ROUTINE.contains(&name)
}

/// The numbers of the newest event, and of the newest that readers can see. The second also moves after a late commit.
#[derive(Debug, Clone, Copy, PartialEq, diesel::QueryableByName)]
pub(crate) struct EventMark {
    #[diesel(sql_type = diesel::sql_types::Nullable<diesel::sql_types::BigInt>)]
    newest: Option<i64>,
    #[diesel(sql_type = diesel::sql_types::Nullable<diesel::sql_types::BigInt>)]
    settled: Option<i64>,
}

/// Notifies `channel`, unless this server no longer accepts writes. The mark reveals transitions that nobody has announced, such
/// as those of lionagi.
#[cfg_attr(not(feature = "postgres"), expect(unused_variables, reason = "SQLite has no channels"))]
pub(crate) fn probe(channel: String) -> impl Query<Output = Option<EventMark>> {
    query("check that notifications arrive", move |conn| match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => {
            let newest = |condition: &str| {
                format!(
                    "(SELECT number FROM leasehold_events WHERE {condition} ORDER BY stamp DESC, number DESC LIMIT 1)"
                )
            };
            let sql = format!(
                "SELECT {} AS newest, {} AS settled, pg_notify($1, '') WHERE {BETTER_TARGET} IS NULL",
                newest("TRUE"),
                newest(super::events::settled().0),
            );
            Kept(diesel::sql_query(sql).bind::<Text, _>(&channel)).get_result(c).optional()
        }
        AnyConn::Sqlite(_) => Ok(None),
    })
}
