//! The store: tasks in SQLite or PostgreSQL. Only this module uses Diesel.
//!
//! Each write is an [`Operation`] and each read is a [`Query`]. An operation never opens a transaction. Its caller
//! does, and runs the operation again if the transaction is lost.
//!
//! If the connection is lost during a commit, the operation's [`Evidence`] shows whether it succeeded. On SQLite, writes begin with
//! `BEGIN IMMEDIATE`. On PostgreSQL, the server's clock decides when leases expire.

mod abridged;
pub mod backup;
mod batch;
mod columns;
mod connection;
mod encoding;
mod engine;
mod erased;
mod error;
mod files;
mod fragments;
mod host;
mod inspect;
pub(crate) mod meter;
mod migrate;
mod migrations;
mod moment;
mod old_formats;
pub mod ops;
mod prelude;
mod private;
mod privileges;
mod process;
pub(crate) mod relocation;
mod restored;
mod rows;
mod schema;
pub(crate) mod sets;
pub(crate) mod threads;
mod url;
pub(crate) mod watch;
mod words;

#[cfg(test)]
pub(crate) mod tests;

/// The Diesel of [`HostConnection`]. A host program needs the same major version.
pub(crate) use abridged::LARGE_BYTES;
pub use batch::{Job, Pending};
pub use columns::JsonText;
pub use connection::{Mode, Store, TestHook};
pub use encoding::LimitedEncoding;
pub(crate) use encoding::limited_encoding;
pub use engine::{AnyConn, Evidence, Query};
pub use error::StoreError;
pub(crate) use files::pin::Pin;
pub(crate) use host::write_in;
pub use host::{HostConnection, HostRefusal};
pub use moment::Moment;
pub use ops::Operation;
pub use process::{skip_connection_locks, skip_memory_statistics};
pub use rows::{
    EndedAttempt, Event, HistoryEntry, Notification, Run, Schedule, StepRow, StoredOutput, Worker,
};
pub(crate) use threads::start_both;
pub use threads::{Lane, Reader, Writer};
pub use url::StoreUrl;
