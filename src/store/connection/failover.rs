//! Moves the connection of an open store to the new primary after a failover.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use diesel::dsl::sql;
use diesel::sql_types::{Nullable, Text};

use super::Store;
use super::guarded::Guarded;
use super::postgres::better_server;
use super::settings::Mode;
use crate::store::engine::{AnyConn, BETTER_TARGET};
use crate::store::error::StoreError;
use crate::store::migrate::{migrate, with_migration_lock};
use crate::store::prelude::*;
use crate::store::restored::is_restored;
use crate::store::url::StoreUrl;
use crate::store::url::libpq::{READ_WRITE, chosen_target};

/// How often a connection in use checks whether its server still accepts writes. A connection that only reads gets no error when
/// its server falls behind.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// When a store of this process last had to replace its connection. The others then check theirs at once, so that a worker never
/// writes to the new primary and reads from the old one.
static REPLACED_AT: Mutex<Option<Instant>> = Mutex::new(None);

impl Store {
    /// Takes the connection of a store on PostgreSQL. It is replaced if it is missing, or leads to the wrong server.
    pub(super) fn take_postgres_connection(&mut self) -> Result<Guarded, StoreError> {
        let replaced_at = || REPLACED_AT.lock().unwrap_or_else(PoisonError::into_inner);
        let is_due = self.checked_at <= *replaced_at()
            || self.checked_at.is_none_or(|at| at.elapsed() >= CHECK_INTERVAL);
        let kept = match self.conn.take() {
            Some(conn) if !is_due => return Ok(conn),
            mut conn => conn.take_if(|kept| recheck(&mut kept.conn, &self.url, self.mode)),
        };
        let is_replaced = kept.is_none() && self.checked_at.is_some();
        let (url, mode) = (&self.url, self.mode);
        let conn =
            kept.map_or_else(|| Guarded::new(url, mode, None, Some(reconnect(url, mode)?)), Ok);
        if is_replaced {
            *replaced_at() = Some(Instant::now());
        }
        self.checked_at = Some(Instant::now());
        conn
    }
}

/// Whether the connection is still good. That of a reader is moved to a better server, if there is one.
fn recheck(conn: &mut AnyConn, store: &StoreUrl, mode: Mode) -> bool {
    let StoreUrl::Postgres(url) = store else { return true };
    if chosen_target(url).is_some_and(|target| target != READ_WRITE && target != "primary") {
        return true;
    }
    let target = diesel::select(sql::<Nullable<Text>>(BETTER_TARGET));
    let Ok(target) = target.get_result::<Option<String>>(conn) else { return false };
    if mode == Mode::Write {
        return target.is_none();
    }
    if let Some(better) = better_server(target, url, &store.to_string()) {
        *conn = better;
    }
    true
}

/// Connects to a store that was opened before. It may have been restored on another server since.
fn reconnect(store: &StoreUrl, mode: Mode) -> Result<AnyConn, StoreError> {
    let mut conn = super::open::connect(store, mode)?;
    // If this query fails, so does the caller's, with a better message.
    if mode == Mode::Write && is_restored(&mut conn).unwrap_or(false) {
        with_migration_lock(&mut conn, migrate)
            .map_err(|error| error.into_fault(&store.to_string(), "resume the event feed"))?;
    }
    Ok(conn)
}
