//! Connects to PostgreSQL.

use diesel::connection::{Connection, SimpleConnection};
use diesel::dsl::sql;
use diesel::prelude::*;
use diesel::sql_types::{Bool, Text};

use super::open::{BUSY_TIMEOUT_MS, Mode};
use crate::store::engine::AnyConn;
use crate::store::error::{StoreError, one_line};
use crate::store::url::with_timeouts;

/// Whether a new connection has prepared statements of Diesel. They come from another client of a pooler. Diesel numbers
/// the statements of each client from 0, so a worker could execute the statement of another one.
const HAS_STATEMENTS: &str =
    "EXISTS (SELECT FROM pg_prepared_statements WHERE starts_with(name, '__diesel'))";

pub(super) fn connect_postgres(url: &str, shown: &str, mode: Mode) -> Result<AnyConn, StoreError> {
    let unreachable =
        |detail: String| StoreError::Unreachable { store: shown.into(), detail: one_line(&detail) };
    let conn = diesel::PgConnection::establish(&with_timeouts(url))
        .map_err(|error| unreachable(without_address(&error.to_string())))?;
    let mut conn = AnyConn::Postgres(conn);
    // Nothing depends on these settings: a pooler can drop them, and only a superuser may set lc_messages.
    let english =
        "SELECT set_config('lc_messages', 'C', false) WHERE current_setting('is_superuser') = 'on'";
    // Parallel workers start late, and read far more than a query with a limit needs.
    let alone = "SET max_parallel_workers_per_gather = 0";
    conn.batch_execute(&format!("SET lock_timeout = {BUSY_TIMEOUT_MS}; {alone}; {english}"))
        .map_err(|error| unreachable(error.to_string()))?;
    let settings =
        (sql::<Text>("current_setting('synchronous_commit')"), sql::<Bool>(HAS_STATEMENTS));
    let (commit, has_statements): (String, bool) =
        diesel::select(settings)
            .get_result(&mut conn)
            .map_err(|error| unreachable(error.to_string()))?;
    let why = if has_statements {
        "its connection pooler mixes up prepared statements; use PgBouncer 1.21 or later, and set max_prepared_statements"
    } else if mode == Mode::Write && commit == "off" {
        "synchronous_commit is off; turn it on for this database or user"
    } else {
        return Ok(conn);
    };
    Err(StoreError::NotDurable { store: shown.into(), why: why.into() })
}

/// Removes the quoted part of an address from a message of libpq.
///
/// If the password has an unescaped character, libpq quotes a part of the password. After it has reached a server it
/// quotes none.
fn without_address(message: &str) -> String {
    match (message.find('"'), message.rfind('"')) {
        (Some(first), Some(last)) if !message.starts_with("connection to server") => {
            format!(
                "{}…{} (in an address, write special characters as %XX)",
                &message[..first],
                &message[last + 1..]
            )
        }
        _ => message.to_owned(),
    }
}
