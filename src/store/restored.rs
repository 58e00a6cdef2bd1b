//! A store that was restored on another PostgreSQL server, from a dump.
//!
//! Events are ordered by stamps, which come from the server's transaction ids. The new server may have lower ids than
//! the old one. New events would then come before the old ones, and no reader would see them.
//!
//! So an offset is added to each stamp. An SQL function holds the offset: it costs nothing in an expression, and a dump
//! includes it.

use diesel::connection::SimpleConnection;
use diesel::dsl::sql;
use diesel::sql_types::{BigInt, Bool, Text};

use super::engine::AnyConn;
use super::error::NeedsOwner;
use super::prelude::*;

/// The distance between the restored stamps and the new ones. The old server went on after the dump, and readers have cursors from
/// that time. Without a gap, new events would get the same ids, and these readers would skip events without an error.
const GAP: i64 = 1 << 32;

/// Whether a stamp is higher than this server could have given.
pub(crate) fn is_restored(conn: &mut AnyConn) -> QueryResult<bool> {
    match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => diesel::select(sql::<Bool>(
            "(SELECT coalesce(max(stamp) >= pg_snapshot_xmax(pg_current_snapshot())::text::bigint + leasehold_event_offset(),
                              false)
              FROM leasehold_events)",
        ))
        .get_result(c),
        AnyConn::Sqlite(_) => Ok(false),
    }
}

/// Raises the offset, so that new stamps are higher than all stored ones.
///
/// The caller holds the migration lock. If two processes open the store at once, the second finds the work done.
///
/// # Errors
/// [`NeedsOwner`] if this role may not replace the function.
pub(crate) fn raise_event_offset(conn: &mut AnyConn) -> QueryResult<()> {
    if !is_restored(conn)? {
        return Ok(());
    }
    // xmin, not xmax: transactions that are still open must get higher stamps too.
    let offset: i64 = diesel::select(sql::<BigInt>(
        "(SELECT max(stamp) + 1 - pg_snapshot_xmin(pg_current_snapshot())::text::bigint FROM leasehold_events)",
    ))
    .get_result(conn)?;
    let (schema, owner, is_allowed): (String, String, bool) = sql::<(Text, Text, Bool)>(
        "SELECT pronamespace::regnamespace::text, proowner::regrole::text,
           pg_has_role(proowner, 'USAGE') AND has_schema_privilege(pronamespace, 'CREATE')
         FROM pg_proc WHERE oid = 'leasehold_event_offset()'::regprocedure",
    )
    .get_result(conn)?;
    let offset = offset.saturating_add(GAP);
    let statement = format!(
        "CREATE OR REPLACE FUNCTION {schema}.leasehold_event_offset() RETURNS BIGINT LANGUAGE sql IMMUTABLE AS 'SELECT {offset}::bigint'"
    );
    if !is_allowed {
        let refusal = Box::new(NeedsOwner { owner, statement });
        return Err(diesel::result::Error::QueryBuilderError(refusal));
    }
    conn.batch_execute(&statement)
}
