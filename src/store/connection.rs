//! An open store. It has one connection, and replaces a broken one.

#[cfg(feature = "postgres")]
mod failover;
mod guarded;
pub(super) mod open;
#[cfg(feature = "postgres")]
mod postgres;
mod settings;
#[cfg(feature = "postgres")]
mod silence;

#[cfg(feature = "postgres")]
use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};

use diesel::result::QueryResult;

use guarded::Guarded;
pub use settings::Mode;

use self::open::blame_full_disk;
use super::engine::{
    AnyConn, Evidence, IDLE_LIMIT, LONGEST_WAIT, Query, TxError, Work, allow_slow_link, is_idle,
    lock_keys, write_and_announce,
};
use super::erased::with_stand_ins;
use super::error::{StoreError, is_connection_lost, is_read_only_session, is_transaction_victim};
use super::files::pin::Pin;
use super::inspect::Verdict;
use super::old_formats::stand_ins;
#[cfg(feature = "postgres")]
use super::ops::{Made, PlainChange, make_plain_changes};
use super::ops::{Operation, is_announced, is_stored};
use super::url::StoreUrl;
use crate::process::stretch::stretched;

/// How often a transaction runs if PostgreSQL rolls it back each time, for example after a deadlock.
const VICTIM_TRIES: u32 = 8;

/// A function that tests run before each write. It gets the operation's name and subject.
pub type TestHook = Arc<dyn Fn(&'static str, Option<&str>) + Send + Sync>;

/// An open store.
pub struct Store {
    url: StoreUrl,
    mode: Mode,
    /// The state of the store when it was opened, until a reader finds it migrated.
    pub(super) verdict: Verdict,
    /// Empty after a panic or a lost transaction. The next use connects again.
    conn: Option<Guarded>,
    pin: Option<Arc<Pin>>,
    /// When the server of the connection was last checked for a failover.
    #[cfg_attr(not(feature = "postgres"), expect(dead_code, reason = "SQLite has no failover"))]
    checked_at: Option<Instant>,
    /// Whether plain changes wait for [`Store::announce`].
    has_unannounced: bool,
    test_hook: Option<TestHook>,
}

impl fmt::Debug for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Store").field("url", &self.url).finish_non_exhaustive()
    }
}

impl Store {
    /// Opens the store at `url`. [`Mode::Write`] also creates and migrates it.
    ///
    /// # Errors
    /// [`StoreError`] if the store cannot be used. A database that is newer or belongs to another program stays
    /// untouched.
    pub fn open(url: &StoreUrl, mode: Mode) -> Result<Store, StoreError> {
        let (conn, verdict, pin) =
            open::open(url, mode).map_err(|error| blame_full_disk(url, error))?;
        let conn = Some(Guarded::new(url, mode, pin.as_ref(), Some(conn))?);
        Ok(Store {
            url: url.clone(),
            mode,
            verdict,
            conn,
            pin,
            checked_at: Some(Instant::now()),
            has_unannounced: false,
            test_hook: None,
        })
    }

    /// A store that the parent process has already opened for writing. It is not checked again, and connects at first
    /// use.
    #[must_use]
    pub(crate) fn known(url: StoreUrl) -> Store {
        Store {
            url,
            mode: Mode::Write,
            verdict: Verdict::Ready,
            conn: None,
            checked_at: None,
            has_unannounced: false,
            pin: None,
            test_hook: None,
        }
    }

    /// Reads a store that [`Store::open`] may refuse. Any query may fail.
    pub(crate) fn unchecked(url: StoreUrl) -> Store {
        Store { mode: Mode::Read, ..Store::known(url) }
    }

    /// Makes the next connections refuse any other file.
    #[must_use]
    pub(crate) fn pinned_to(self, pin: Option<Arc<Pin>>) -> Store {
        Store { pin, ..self }
    }

    /// The file that was opened, on SQLite.
    pub(crate) fn pin(&self) -> Option<Arc<Pin>> {
        self.pin.clone()
    }

    /// Closes the connection. The next use connects again.
    pub(super) fn disconnect(&mut self) {
        self.conn = None;
    }

    /// On SQLite, moves all commits from the log into the database file, unless a long read is in the way.
    pub(crate) fn checkpoint(&mut self) -> Result<(), StoreError> {
        let conn = self.take_connection()?;
        self.conn.insert(conn).checkpoint();
        Ok(())
    }

    /// The same store with a connection of its own, which opens at first use.
    #[must_use]
    pub fn another(&self) -> Store {
        Store {
            url: self.url.clone(),
            mode: self.mode,
            verdict: self.verdict.clone(),
            conn: None,
            checked_at: None,
            has_unannounced: false,
            pin: self.pin(),
            test_hook: self.test_hook.clone(),
        }
    }

    /// The address.
    pub fn url(&self) -> &StoreUrl {
        &self.url
    }

    /// Whether leasehold's own tables exist. They are missing only if lionagi made the store and this is a reader.
    pub fn is_complete(&self) -> bool {
        self.verdict != Verdict::Behind
    }

    /// Sets the function that is called before each write.
    pub fn set_test_hook(&mut self, test_hook: TestHook) {
        self.test_hook = Some(test_hook);
    }

    /// Runs `operation` in its own transaction, and returns after the commit.
    ///
    /// # Errors
    /// [`StoreError`] if nothing was stored. After [`StoreError::OutcomeUnknown`] the change may be stored.
    pub fn write<O: Operation>(&mut self, operation: &O) -> Result<O::Output, StoreError> {
        if self.mode == Mode::Read {
            return Err(StoreError::ReadOnly { store: self.url.to_string() });
        }
        self.call_test_hook(O::NAME, operation.subject());
        let mut output = None;
        let result =
            self.in_transaction(stretched(LONGEST_WAIT), is_announced(O::NAME), &mut |conn| {
                lock_keys(conn, operation.exclusive_keys())?;
                output = Some(operation.run(conn)?);
                Ok(())
            });
        let evidence = output.as_ref().and_then(|output| operation.evidence(output));
        self.conclude(result, evidence, O::NAME)?;
        output.ok_or(StoreError::Interrupted)
    }

    /// The answer to the caller of a transaction.
    pub(super) fn conclude(
        &mut self,
        result: Result<(), TxError<()>>,
        evidence: Option<Evidence<'_>>,
        doing: &'static str,
    ) -> Result<(), StoreError> {
        result.or_else(|error| match error {
            TxError::AtCommit(error, ()) if is_connection_lost(&error) => self.settle(evidence),
            error => Err(error.into_fault(&self.url.to_string(), doing)),
        })
    }

    /// Runs `query`. If the connection was lost, it connects again and repeats the query once.
    ///
    /// # Errors
    /// [`StoreError`] if the store cannot be read.
    pub fn read<Q: Query>(&mut self, query: &Q) -> Result<Q::Output, StoreError> {
        let mut output = None;
        self.read_with(query.name(), &mut |conn| {
            output = Some(query.run(conn)?);
            Ok(())
        })?;
        output.ok_or(StoreError::Interrupted)
    }

    fn read_with(&mut self, name: &'static str, query: &mut Work<'_>) -> Result<(), StoreError> {
        let result = match self.read_once(query)? {
            Err(error) if is_connection_lost(&error) => self.read_once(query)?,
            // Another process may have migrated the store during the query.
            Err(_) if self.verdict != Verdict::Ready => self.read_once(query)?,
            result => result,
        };
        result.map_err(|error| {
            let error = StoreError::from_diesel(&self.url.to_string(), name, error);
            blame_full_disk(&self.url, error.while_reading())
        })
    }

    fn read_once(&mut self, query: &mut Work<'_>) -> Result<QueryResult<()>, StoreError> {
        let mut conn = self.take_connection()?;
        let stand_ins = match self.verdict {
            Verdict::Ready => Ok(None),
            _ => stand_ins::find(&mut conn.conn, !self.is_complete()),
        };
        if let Ok(None) = stand_ins {
            self.verdict = Verdict::Ready;
        }
        let result = stand_ins.and_then(|all| with_stand_ins(all, || query(&mut conn.conn)));
        if !matches!(&result, Err(error) if is_connection_lost(error)) {
            self.conn = Some(conn);
        }
        Ok(result)
    }

    /// Finds out whether a commit succeeded although its answer was lost.
    ///
    /// # Errors
    /// [`StoreError::OutcomeUnknown`] if the row is not stored, or if the store cannot be read.
    pub(super) fn settle(&mut self, evidence: Option<Evidence<'_>>) -> Result<(), StoreError> {
        match evidence.map(|evidence| self.read(&is_stored(evidence))) {
            Some(Ok(true)) => Ok(()),
            _ => Err(StoreError::OutcomeUnknown { store: self.url.to_string() }),
        }
    }

    /// Runs `body` in a write transaction.
    ///
    /// The body runs again after a deadlock or a serialization conflict. If the connection is lost before the commit
    /// or is read-only, the body runs once more on a new connection.
    pub(super) fn in_transaction(
        &mut self,
        patience: Duration,
        is_announced: bool,
        body: &mut Work<'_>,
    ) -> Result<(), TxError<()>> {
        let (mut tries, mut reconnected, began) = (1, false, Instant::now());
        loop {
            // The server may have ended the first try because a large value was on its way for too long.
            let is_slow = reconnected && began.elapsed() >= IDLE_LIMIT;
            let once = |conn: &mut AnyConn| {
                if is_slow {
                    allow_slow_link(conn)?;
                }
                body(conn)
            };
            match self.try_transaction(patience, is_announced, once) {
                Err(TxError::NotBegun(error) | TxError::Undone(error))
                    if (is_connection_lost(&error) || is_read_only_session(&error))
                        && !reconnected =>
                {
                    (self.conn, reconnected) = (None, true);
                }
                Err(TxError::Undone(error) | TxError::AtCommit(error, _))
                    if is_transaction_victim(&error) && tries < VICTIM_TRIES =>
                {
                    tries += 1;
                }
                result => return result,
            }
        }
    }

    /// Runs `body` once in a write transaction.
    pub(super) fn try_transaction<T>(
        &mut self,
        patience: Duration,
        is_announced: bool,
        body: impl FnOnce(&mut AnyConn) -> QueryResult<T>,
    ) -> Result<T, TxError<T>> {
        // Taken out of `self`, so that a panic drops the connection and its open transaction.
        let mut conn = self.take_connection().map_err(TxError::NoConnection)?;
        let result = write_and_announce(&mut conn.conn, patience, is_announced, body);
        let checked = if result.is_ok() { conn.confirm_commit() } else { conn.check() };
        checked.map_err(TxError::NoConnection)?;
        let is_read_only =
            matches!(&result, Err(TxError::Undone(error)) if is_read_only_session(error));
        if is_idle(&mut conn.conn) && !is_read_only {
            self.conn = Some(conn);
        }
        result
    }

    /// Makes plain changes in a transaction of their own. Returns those that were made, by the ids of their transitions.
    #[cfg(feature = "postgres")]
    pub(super) fn try_plain_changes(
        &mut self,
        changes: &[PlainChange<'_>],
    ) -> HashMap<String, Made> {
        self.has_unannounced = true;
        let made = self.try_statement(|conn| match conn {
            AnyConn::Postgres(c) => make_plain_changes(c, changes),
            AnyConn::Sqlite(_) => Ok(HashMap::new()),
        });
        made.unwrap_or_default()
    }

    /// Whether [`Store::announce`] has something to announce.
    pub(crate) fn has_unannounced(&self) -> bool {
        self.has_unannounced
    }

    /// Announces the plain changes so far. They do not announce themselves, because PostgreSQL commits transactions that notify
    /// one at a time, each with its own disk sync.
    pub(crate) fn announce(&mut self) {
        self.has_unannounced = false;
        #[cfg(feature = "postgres")]
        self.try_statement(|conn| {
            diesel::connection::SimpleConnection::batch_execute(conn, super::engine::ANNOUNCE)
        });
    }

    /// Runs one statement on the open connection to PostgreSQL, outside a transaction. This saves the check for a failover, so the
    /// statement itself must notice a server that no longer accepts writes. Returns nothing after an error, or without a connection.
    pub(crate) fn try_statement<T>(
        &mut self,
        statement: impl FnOnce(&mut AnyConn) -> QueryResult<T>,
    ) -> Option<T> {
        if !self.is_postgres() {
            return None;
        }
        let mut conn = self.conn.take()?;
        let result = statement(&mut conn.conn);
        if !matches!(&result, Err(error) if is_connection_lost(error) || is_read_only_session(error))
        {
            self.conn = Some(conn);
        }
        result.ok()
    }

    fn take_connection(&mut self) -> Result<Guarded, StoreError> {
        #[cfg(feature = "postgres")]
        if self.is_postgres() {
            return self.take_postgres_connection();
        }
        match self.conn.take() {
            Some(mut conn) => conn.check().map(|()| conn),
            None => Guarded::new(&self.url, self.mode, self.pin.as_ref(), None),
        }
    }

    pub(crate) fn call_test_hook(&self, name: &'static str, subject: Option<&str>) {
        if let Some(test_hook) = &self.test_hook {
            test_hook(name, subject);
        }
    }

    pub(crate) fn is_postgres(&self) -> bool {
        matches!(self.url, StoreUrl::Postgres(_))
    }
}
