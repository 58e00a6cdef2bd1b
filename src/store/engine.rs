//! One connection type for both engines, and the write transactions.

use std::num::NonZero;
use std::time::Duration;

use diesel::connection::{
    AnsiTransactionManager, Connection, SimpleConnection, TransactionManager,
};
use diesel::dsl::sql;
use diesel::result::{Error as DieselError, QueryResult};
use diesel::sql_types::Integer;

use super::erased::{RunQueryDsl, with_stand_ins};
use super::error::StoreError;
use crate::process::stretch::stretched;

/// A connection to either engine. Statements that only one engine knows need `on!`.
#[derive(diesel::MultiConnection)]
pub enum AnyConn {
    /// PostgreSQL.
    #[cfg(feature = "postgres")]
    Postgres(diesel::PgConnection),
    /// SQLite. It comes last because it accepts any string as a path.
    Sqlite(diesel::SqliteConnection),
}

/// Compiles one body for each engine, and runs the one that fits the connection.
macro_rules! on {
    ($conn:expr, $c:ident => $body:expr) => {
        match $conn {
            #[cfg(feature = "postgres")]
            $crate::store::AnyConn::Postgres($c) => $body,
            $crate::store::AnyConn::Sqlite($c) => $body,
        }
    };
}
pub(crate) use on;

/// A row whose id the operation has generated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Evidence<'a> {
    /// The transition with this id.
    HistoryEntry(&'a str),
    /// The task with this id.
    Run(&'a str),
}

/// A read from the store. It never takes the write lock.
pub trait Query {
    /// The result.
    type Output;

    /// A verb phrase for messages, such as `list the tasks`.
    fn name(&self) -> &'static str;

    /// Reads.
    ///
    /// # Errors
    /// An error of the database.
    fn run(&self, conn: &mut AnyConn) -> QueryResult<Self::Output>;
}

/// A query or an operation that keeps its own output. The code around it is then compiled once, not for each of them.
pub(crate) type Work<'a> = dyn FnMut(&mut AnyConn) -> QueryResult<()> + 'a;

/// Makes a [`Query`] of a function.
pub(crate) fn query<T, F>(name: &'static str, run: F) -> FnQuery<F>
where
    F: Fn(&mut AnyConn) -> QueryResult<T>,
{
    FnQuery { name, run }
}

/// See [`query`].
#[derive(Clone)]
pub(crate) struct FnQuery<F> {
    name: &'static str,
    run: F,
}

impl<T, F: Fn(&mut AnyConn) -> QueryResult<T>> Query for FnQuery<F> {
    type Output = T;

    fn name(&self) -> &'static str {
        self.name
    }

    fn run(&self, conn: &mut AnyConn) -> QueryResult<T> {
        (self.run)(conn)
    }
}

/// The longest single wait for a lock. A caller with a later deadline tries again.
pub(crate) const LONGEST_WAIT: Duration = Duration::from_secs(5);

/// How long a write transaction may be idle on PostgreSQL. Without a limit, a host that loses power would keep its locks for two
/// hours. Other writers wait longer than this for a lock.
pub(super) const IDLE_LIMIT: Duration = Duration::from_secs(10);

/// The server counts a transaction as idle while a statement or an answer is on its way, which on a slow link can take minutes.
/// These settings go with a longer limit. They drop a client that acknowledges nothing for 10 s, however slow it is.
#[cfg(feature = "postgres")]
const KEEPALIVES: &str = "SET LOCAL tcp_keepalives_idle = 5; SET LOCAL tcp_keepalives_interval = 1; \
    SET LOCAL tcp_keepalives_count = 5; SET LOCAL tcp_user_timeout = '10s'";

/// NULL if this session can write. Otherwise the `target_session_attrs` of a better server. On a standby it is not `read-write`,
/// since a role may be read-only on all servers.
#[cfg(feature = "postgres")]
pub(super) const BETTER_TARGET: &str = "CASE WHEN pg_is_in_recovery() THEN 'primary'
    WHEN current_setting('transaction_read_only')::boolean THEN 'read-write' END";

/// Wakes those who listen. Workers of earlier releases poll, and would tick after each commit if this used the channel of new tasks.
#[cfg(feature = "postgres")]
pub(super) const ANNOUNCE: &str = "NOTIFY leasehold_changes";

/// Gives the open transaction time for transfers whose size is not known beforehand.
pub(super) fn allow_slow_link(conn: &mut AnyConn) -> QueryResult<()> {
    match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => c.batch_execute(&slow_link()),
        AnyConn::Sqlite(_) => Ok(()),
    }
}

#[cfg(feature = "postgres")]
fn slow_link() -> String {
    format!("SET LOCAL idle_in_transaction_session_timeout = '10min'; {KEEPALIVES}")
}

/// Keeps statements with large parameters from timing out.
pub(crate) trait Upload {
    /// Runs a statement whose parameters have the given size. Call this inside a transaction.
    fn upload<T>(
        &mut self,
        _bytes: usize,
        statement: impl FnOnce(&mut Self) -> QueryResult<T>,
    ) -> QueryResult<T> {
        statement(self)
    }
}

impl Upload for diesel::SqliteConnection {}

/// Extends the idle limit by what the upload takes at 128 kbit/s. A host's own transaction may have no limit, and gets none.
#[cfg(feature = "postgres")]
impl Upload for diesel::PgConnection {
    fn upload<T>(
        &mut self,
        bytes: usize,
        statement: impl FnOnce(&mut Self) -> QueryResult<T>,
    ) -> QueryResult<T> {
        let seconds @ 8.. = bytes / (16 << 10) else { return statement(self) };
        let change = |sign: char| {
            format!(
                "SELECT set_config(name, (setting::int {sign} {seconds}000)::text, true) FROM pg_settings
                 WHERE name = 'idle_in_transaction_session_timeout' AND setting <> '0'"
            )
        };
        self.batch_execute(&format!("{}; {KEEPALIVES}", change('+')))?;
        let value = statement(self)?;
        self.batch_execute(&change('-')).map(|()| value)
    }
}

/// Where a write transaction failed.
#[derive(Debug)]
pub(crate) enum TxError<T> {
    /// Connecting failed.
    NoConnection(StoreError),
    /// The transaction did not begin, so the body did not run.
    NotBegun(DieselError),
    /// The body failed, and nothing is stored.
    Undone(DieselError),
    /// The commit failed after the body returned this value. If the connection was lost, the outcome is unknown.
    AtCommit(DieselError, T),
}

impl<T> TxError<T> {
    /// The error for the caller, if the outcome is known: nothing is stored.
    pub(crate) fn into_fault(self, store: &str, doing: &'static str) -> StoreError {
        match self {
            TxError::NoConnection(error) => error,
            TxError::NotBegun(error) | TxError::Undone(error) | TxError::AtCommit(error, _) => {
                StoreError::from_diesel(store, doing, error)
            }
        }
    }
}

/// Diesel's count of open transactions and savepoints.
pub(crate) type Transactions = <AnyConn as Connection>::TransactionManager;

/// Runs several reads on one snapshot of the store.
pub(crate) fn at_one_moment<T>(
    conn: &mut AnyConn,
    read: impl FnOnce(&mut AnyConn) -> QueryResult<T>,
) -> QueryResult<T> {
    match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => {
            let level = "ISOLATION LEVEL REPEATABLE READ, READ ONLY";
            // It locks no row, so no writer waits for it.
            c.batch_execute(&format!("BEGIN {level}; {}", slow_link()))?;
        }
        AnyConn::Sqlite(c) => c.batch_execute("BEGIN DEFERRED")?,
    }
    let result = read(conn);
    let ended = conn.batch_execute("ROLLBACK");
    let value = result?;
    ended.map(|()| value)
}

/// Runs `work` with a larger SQLite page cache. With the default of 2 MiB, an operation on thousands of tasks would read and
/// write the same index pages many times.
pub(crate) fn with_large_cache<T>(
    conn: &mut AnyConn,
    work: impl FnOnce(&mut AnyConn) -> QueryResult<T>,
) -> QueryResult<T> {
    let before = swap_cache_size(conn, LARGE_CACHE)?;
    let done = work(conn);
    let restored = swap_cache_size(conn, before);
    done.and_then(|value| restored.map(|_| value))
}

/// The size for [`with_large_cache`]. SQLite reads a negative size as KiB.
pub(crate) const LARGE_CACHE: i32 = -32_000;

/// Sets the size of SQLite's cache, and returns the previous one.
pub(crate) fn swap_cache_size(conn: &mut AnyConn, size: i32) -> QueryResult<i32> {
    match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => Ok(size),
        AnyConn::Sqlite(c) => {
            let before =
                with_stand_ins(None, || sql::<Integer>("PRAGMA cache_size").get_result(c))?;
            c.batch_execute(&format!("PRAGMA cache_size = {size}")).map(|()| before)
        }
    }
}

/// Runs `body` in a write transaction. Each lock is waited for up to `patience`, and at most [`LONGEST_WAIT`].
pub(crate) fn write_tx<T>(
    conn: &mut AnyConn,
    patience: Duration,
    body: impl FnOnce(&mut AnyConn) -> QueryResult<T>,
) -> Result<T, TxError<T>> {
    write_and_announce(conn, patience, false, body)
}

/// As [`write_tx`]. The commit also wakes those who listen, if it `is_announced`.
pub(super) fn write_and_announce<T>(
    conn: &mut AnyConn,
    patience: Duration,
    is_announced: bool,
    body: impl FnOnce(&mut AnyConn) -> QueryResult<T>,
) -> Result<T, TxError<T>> {
    begin(conn, patience).map_err(TxError::NotBegun)?;
    let result = body(conn).and_then(|value| check_transaction(conn).map(|()| value));
    match result {
        Ok(value) => match commit(conn, is_announced) {
            Ok(()) => Ok(value),
            Err(error) => Err(TxError::AtCommit(error, value)),
        },
        Err(error) => {
            // If this fails, the caller drops the connection, as it is not idle.
            let _ = Transactions::rollback_transaction(conn);
            Err(TxError::Undone(error))
        }
    }
}

/// Begins a write transaction.
///
/// SQLite needs `BEGIN IMMEDIATE`: a transaction that begins with a read can fail at its first write, without any wait.
/// PostgreSQL needs READ COMMITTED: after a wait for a lock, the next statement must see what was committed meanwhile.
pub(crate) fn begin(conn: &mut AnyConn, patience: Duration) -> QueryResult<()> {
    // To PostgreSQL, 0 means no timeout.
    let wait = patience.min(stretched(LONGEST_WAIT)).as_millis().max(1);
    match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => {
            let level = "ISOLATION LEVEL READ COMMITTED";
            let idle = format!("idle_in_transaction_session_timeout = {}", IDLE_LIMIT.as_millis());
            let sql = format!("BEGIN {level}; SET LOCAL lock_timeout = {wait}; SET LOCAL {idle}");
            AnsiTransactionManager::begin_transaction_sql(c, &sql)
        }
        AnyConn::Sqlite(c) => {
            let sql = format!("PRAGMA busy_timeout = {wait}; BEGIN IMMEDIATE");
            AnsiTransactionManager::begin_transaction_sql(c, &sql)
        }
    }
}

/// Commits. Call [`check_transaction`] first.
#[cfg_attr(
    not(feature = "postgres"),
    expect(unused_variables, reason = "SQLite announces nothing")
)]
fn commit(conn: &mut AnyConn, is_announced: bool) -> QueryResult<()> {
    match conn {
        // After a failed statement, COMMIT rolls back and still reports success. The statement before it fails instead.
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => c.batch_execute(&format!(
            "{}; COMMIT",
            if is_announced { ANNOUNCE } else { "SELECT 1" }
        )),
        AnyConn::Sqlite(c) => AnsiTransactionManager::commit_transaction(c),
    }
}

/// Locks `keys` until the transaction ends, in one order, so that no two transactions deadlock.
///
/// On PostgreSQL, two transactions could otherwise both find no running task with a key. The lock needs its own
/// statement: a statement that also read rows would use the snapshot from before the wait. SQLite has only one writer.
pub(crate) fn lock_keys(conn: &mut AnyConn, mut keys: Vec<&str>) -> QueryResult<()> {
    keys.sort_unstable();
    keys.dedup();
    match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(c) => keys.iter().try_for_each(|key| {
            diesel::select(postgres::pg_advisory_xact_lock(postgres::hashtextextended(*key, 0)))
                .execute(c)
                .map(drop)
        }),
        AnyConn::Sqlite(_) => {
            let _ = keys;
            Ok(())
        }
    }
}

/// Fails unless exactly the transaction that was begun is open.
///
/// SQLite can roll back by itself, for example when the disk is full, and the operation may have ignored that error.
/// If a savepoint is still open, Diesel's commit would only release the savepoint, and report success.
pub(crate) fn check_transaction(conn: &mut AnyConn) -> QueryResult<()> {
    let status = Transactions::transaction_manager_status_mut(conn);
    match status.transaction_depth()?.map(NonZero::get) {
        Some(1) => {}
        Some(_) => return Err(DieselError::AlreadyInTransaction),
        None => return Err(DieselError::NotInTransaction),
    }
    if is_engine_in_transaction(conn)? { Ok(()) } else { Err(DieselError::NotInTransaction) }
}

/// Whether a transaction is open to the engine. PostgreSQL never ends one without Diesel's knowledge.
pub(crate) fn is_engine_in_transaction(conn: &mut AnyConn) -> QueryResult<bool> {
    match conn {
        #[cfg(feature = "postgres")]
        AnyConn::Postgres(_) => Ok(true),
        // SQLite refuses BEGIN if and only if a transaction is open. Diesel does not offer sqlite3_get_autocommit.
        AnyConn::Sqlite(c) => match c.batch_execute("BEGIN") {
            Err(DieselError::TransactionRolledBackByDatabase) => Ok(false),
            Err(_) => Ok(true),
            Ok(()) => c.batch_execute("ROLLBACK").map(|()| false),
        },
    }
}

/// Whether the connection can be used again: no transaction is open or broken.
pub(crate) fn is_idle(conn: &mut AnyConn) -> bool {
    let status = Transactions::transaction_manager_status_mut(conn);
    matches!(status.transaction_depth(), Ok(None))
}

#[cfg(feature = "postgres")]
mod postgres {
    use diesel::sql_types::{BigInt, Text};

    diesel::define_sql_function! { fn hashtextextended(key: Text, seed: BigInt) -> BigInt; }
    // The real return type is void, which Diesel lacks. Nobody reads the result.
    diesel::define_sql_function! { fn pg_advisory_xact_lock(key: BigInt) -> Bool; }
}
