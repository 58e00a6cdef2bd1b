//! Connects to PostgreSQL.
//!
//! A store that is open for writing also reads only from a server that accepts writes: on a standby that lags, a worker would not
//! find its leases and would kill its tasks. A reader prefers such a server, and uses a standby while there is none.

use diesel::connection::SimpleConnection;
use diesel::dsl::sql;
use diesel::sql_types::{Bool, Nullable, Text};

use super::settings::{BUSY_TIMEOUT_MS, Mode};
use super::silence;
use crate::store::engine::{AnyConn, BETTER_TARGET};
use crate::store::error::advice::NOT_COMPILED;
use crate::store::error::{StoreError, one_line};
use crate::store::prelude::*;
use crate::store::url::libpq::{READ_WRITE, default_target, with_defaults};
use crate::store::url::may_have_secret;

/// The timeout of a reader that has a standby and tries to reach the primary. Its query waits meanwhile.
const SHORT_TIMEOUT: &str = "&connect_timeout=2";

/// Whether a new connection has prepared statements of Diesel. They come from another client of a pooler. Diesel numbers
/// the statements of each client from 0, so a worker could execute the statement of another one.
const HAS_STATEMENTS: &str =
    "EXISTS (SELECT FROM pg_prepared_statements WHERE starts_with(name, '__diesel'))";

/// A new connection.
struct Session {
    conn: AnyConn,
    /// See [`BETTER_TARGET`].
    better_target: Option<String>,
}

pub(super) fn connect_postgres(url: &str, shown: &str, mode: Mode) -> Result<AnyConn, StoreError> {
    if mode == Mode::Read {
        let Session { conn, better_target } = establish(url, "", shown, mode)?;
        return Ok(better_server(better_target, url, shown).unwrap_or(conn));
    }
    let target = default_target(url, READ_WRITE);
    match establish(url, &target, shown, mode) {
        // libpq believes what the server reports at login. PgBouncer repeats an old report, also after a promotion.
        Err(refusal @ StoreError::NoPrimary { .. }) if !target.is_empty() => {
            match establish(url, "", shown, mode) {
                Ok(Session { conn, better_target: None }) => Ok(conn),
                _ => Err(refusal),
            }
        }
        session => session.map(|session| session.conn),
    }
}

/// Connects a reader to the primary, if the URL leads to one and the user has not chosen otherwise.
pub(super) fn better_server(target: Option<String>, url: &str, shown: &str) -> Option<AnyConn> {
    let target = Some(default_target(url, &target?)).filter(|target| !target.is_empty())?;
    Some(establish(url, &format!("{SHORT_TIMEOUT}{target}"), shown, Mode::Read).ok()?.conn)
}

/// Opens a connection with these default parameters, and checks the server's settings.
fn establish(url: &str, defaults: &str, shown: &str, mode: Mode) -> Result<Session, StoreError> {
    let unreachable =
        |detail: String| StoreError::Unreachable { store: shown.into(), detail: one_line(&detail) };
    let conn = silence::connect(&with_defaults(url, defaults)).map_err(|error| {
        StoreError::from_libpq(shown, &without_address(&error.to_string(), url))
    })?;
    let mut conn = AnyConn::Postgres(conn);
    // Nothing depends on these settings: a pooler can drop them, and only a superuser may set lc_messages.
    let english =
        "SELECT set_config('lc_messages', 'C', false) WHERE current_setting('is_superuser') = 'on'";
    // Parallel workers start late, and read far more than a query with a limit needs.
    let alone = "SET max_parallel_workers_per_gather = 0";
    conn.batch_execute(&format!("SET lock_timeout = {BUSY_TIMEOUT_MS}; {alone}; {english}"))
        .map_err(|error| unreachable(error.to_string()))?;
    let settings = (
        sql::<Text>("current_setting('synchronous_commit')"),
        sql::<Bool>(HAS_STATEMENTS),
        sql::<Nullable<Text>>(BETTER_TARGET),
    );
    let (commit, has_statements, better_target): (String, bool, _) = diesel::select(settings)
        .get_result(&mut conn)
        .map_err(|error| unreachable(error.to_string()))?;
    let why = if has_statements {
        "its connection pooler mixes up prepared statements; use PgBouncer 1.21 or later, and set max_prepared_statements"
    } else if mode == Mode::Write && commit == "off" {
        "synchronous_commit is off; turn it on for this database or user"
    } else {
        return Ok(Session { conn, better_target });
    };
    Err(StoreError::NotDurable { store: shown.into(), why: why.into() })
}

/// Removes the quoted part of an address from a message of libpq.
///
/// If the password has an unescaped character, libpq quotes a part of the password. After it has reached a server it
/// quotes none, nor when it names a valid setting that this build lacks.
fn without_address(message: &str, url: &str) -> String {
    let is_harmless = !may_have_secret(url)
        || message.starts_with("connection to server")
        || message.trim_end().ends_with(NOT_COMPILED);
    match (message.find('"'), message.rfind('"')) {
        (Some(first), Some(last)) if !is_harmless => {
            format!(
                "{}…{} (in a URL, write special characters as %XX)",
                &message[..first],
                &message[last + 1..]
            )
        }
        _ => message.to_owned(),
    }
}
