//! Operations inside a transaction of a host program that keeps its own tables in the same database.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use diesel::connection::TransactionManager;
use diesel::result::{Error as DieselError, QueryResult};
use thiserror::Error;

use super::engine::{AnyConn, Query, Transactions, is_engine_in_transaction, lock_keys};
use super::error::StoreError;
use super::ops::{Operation, store_id};
use super::url::StoreUrl;

/// A Diesel connection of a host program: a `SqliteConnection`, or a `PgConnection`.
pub trait HostConnection: sealed::Lend {}

/// Why a connection of a host program cannot be used. Its transaction is unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum HostRefusal {
    /// The connection has no open transaction.
    #[error(
        "no transaction is open on this connection: begin one through Diesel, on SQLite with immediate_transaction, and submit inside the transaction"
    )]
    NoTransaction,
    /// The connection uses another database, or another schema.
    #[error(
        "this connection does not use the store {store}: connect to the same file, or to the same database with the same search_path"
    )]
    OtherStore {
        /// The store's address, without its password.
        store: String,
    },
}

/// Runs `operation` in the open transaction of `conn`, which must use the store at `url` with the id `store_id`.
///
/// # Errors
/// If the operation fails, only its own changes are rolled back.
pub(crate) fn write_in<O: Operation, E: From<HostRefusal> + From<StoreError>>(
    conn: &mut impl HostConnection,
    url: &StoreUrl,
    store_id: &str,
    operation: &O,
) -> Result<O::Output, E> {
    let fault = |error| StoreError::from_diesel(&url.to_string(), O::NAME, error);
    conn.lend(|conn| {
        if !is_in_transaction(conn).map_err(fault)? {
            return Err(HostRefusal::NoTransaction.into());
        }
        // Inside a transaction, Diesel uses a savepoint.
        Transactions::begin_transaction(conn).map_err(fault)?;
        let result = uses_store(conn, store_id).and_then(|is_same| match is_same {
            true => {
                lock_keys(conn, operation.exclusive_keys())?;
                operation.run(conn).map(Some)
            }
            false => Ok(None),
        });
        match result {
            Ok(output) => {
                Transactions::commit_transaction(conn).map_err(fault)?;
                output.ok_or_else(|| HostRefusal::OtherStore { store: url.to_string() }.into())
            }
            Err(error) => {
                // The host gets an error also if this fails.
                let _ = Transactions::rollback_transaction(conn);
                Err(fault(error).into())
            }
        }
    })
}

/// Whether the connection uses the store with this id.
fn uses_store(conn: &mut AnyConn, expected: &str) -> QueryResult<bool> {
    match store_id().run(conn) {
        Ok(id) => Ok(id == expected),
        Err(DieselError::NotFound) => Ok(false),
        Err(DieselError::DatabaseError(_, info)) if info.message().contains("leasehold_meta") => {
            // The table is missing. PostgreSQL now refuses all statements until the savepoint is rolled back.
            Transactions::rollback_transaction(conn)?;
            Transactions::begin_transaction(conn)?;
            Ok(false)
        }
        Err(error) => Err(error),
    }
}

/// Whether a transaction is open, to Diesel and to the engine.
///
/// Diesel still counts a transaction that SQLite has rolled back by itself, for example when the disk is full.
fn is_in_transaction(conn: &mut AnyConn) -> QueryResult<bool> {
    let status = Transactions::transaction_manager_status_mut(conn);
    Ok(status.transaction_depth()?.is_some() && is_engine_in_transaction(conn)?)
}

mod sealed {
    use super::AnyConn;

    /// A connection that can be used as an [`AnyConn`] for a while.
    pub trait Lend {
        fn lend<T>(&mut self, body: impl FnOnce(&mut AnyConn) -> T) -> T;
    }
}

/// Moves the connection into an [`AnyConn`] and back. A panic of `body` continues after the connection is back.
macro_rules! lend {
    ($connection:ty, $variant:ident) => {
        impl HostConnection for $connection {}

        impl sealed::Lend for $connection {
            fn lend<T>(&mut self, body: impl FnOnce(&mut AnyConn) -> T) -> T {
                let result = replace_with::replace_with_or_abort_and_return(self, |own| {
                    let mut lent = AnyConn::$variant(own);
                    let result = catch_unwind(AssertUnwindSafe(|| body(&mut lent)));
                    match lent {
                        AnyConn::$variant(own) => (result, own),
                        #[cfg(feature = "postgres")]
                        _ => unreachable!("the connection has changed its engine"),
                    }
                });
                result.unwrap_or_else(|panic| resume_unwind(panic))
            }
        }
    };
}

lend!(diesel::SqliteConnection, Sqlite);
#[cfg(feature = "postgres")]
lend!(diesel::PgConnection, Postgres);
