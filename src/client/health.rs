//! Health checks of the store. None of them writes.

use super::Queue;
use crate::error::Error;
use crate::store::ops::{self, EngineFacts, HeldBack, SchemaFacts, Verified, Verify};
use crate::store::{LimitedEncoding, limited_encoding};

impl Queue {
    /// Checks that all tasks, their history, events and notifications agree, in one snapshot of the store.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn verify(&self) -> Result<Verified, Error> {
        // Each host program chooses its own `max_lost_leases`, and the store does not record it.
        self.read(Verify { most_expiries: i32::MAX, is_complete: self.is_complete() }).await
    }

    /// Counts the applied and the pending migrations.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn check_schema(&self) -> Result<SchemaFacts, Error> {
        self.read(ops::check_schema()).await
    }

    /// Reads the database's version, and the settings that decide whether commits are durable.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn check_engine(&self) -> Result<EngineFacts, Error> {
        self.read(ops::check_engine()).await
    }

    /// Reads the encoding of a PostgreSQL database that cannot store every character. Returns `None` for any other store.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn check_encoding(&self) -> Result<Option<LimitedEncoding>, Error> {
        self.read(limited_encoding()).await
    }

    /// Reads the whole SQLite file and describes up to ten faults. Returns none on PostgreSQL.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn check_integrity(&self) -> Result<Vec<String>, Error> {
        self.read(ops::check_integrity()).await
    }

    /// Finds events that an open PostgreSQL transaction still hides from readers.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn check_events(&self) -> Result<Option<HeldBack>, Error> {
        self.read(ops::check_feed()).await
    }

    /// Reads the clock that leases are measured by, in Unix seconds: the server's on PostgreSQL, this host's on SQLite.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn store_time(&self) -> Result<f64, Error> {
        self.read(ops::read_clock()).await
    }
}
