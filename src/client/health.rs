//! Health checks of the store. None of them writes.

use std::collections::BTreeSet;
use std::path::Path;

use super::Queue;
use super::merge::in_repository;
use crate::domain::consistency::Fault;
use crate::domain::merge::merged_branch;
use crate::error::Error;
use crate::store::ops::{
    self, EngineFacts, HeldBack, SchemaFacts, Verified, Verify, stored_results,
};
use crate::store::{LimitedEncoding, limited_encoding};

impl Queue {
    /// Checks that all tasks, their history, events and notifications agree, in one snapshot of the store. Also checks
    /// that each merged branch on this host is its base plus the results that it lists.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn verify(&self) -> Result<Verified, Error> {
        // Each host program chooses its own `max_lost_leases`, and the store does not record it.
        let mut found =
            self.read(Verify { most_expiries: i32::MAX, is_complete: self.is_complete() }).await?;
        found.faults.extend(Box::pin(self.faults_of_branches()).await?);
        Ok(found)
    }

    /// Each fault with the name of its merged branch.
    async fn faults_of_branches(&self) -> Result<Vec<(String, Fault)>, Error> {
        let results =
            if self.is_complete() { self.read(stored_results(None)).await? } else { Vec::new() };
        let merged =
            results.into_iter().filter(|it| it.work.merged_tip.is_some() && self.is_here(&it.tree));
        let bases = BTreeSet::from_iter(merged.map(|it| (it.tree.repository, it.base_branch)));
        let mut faults = Vec::new();
        for (path, base) in
            bases.into_iter().filter(|(path, _)| Path::new(path).join(".git").exists())
        {
            let name = merged_branch(&base);
            let what = match in_repository(&path, move |it| it.fault_of(&base)).await {
                Ok(None) => continue,
                Ok(Some(fault)) => format!("in {path}, {fault}"),
                Err(error) => format!("cannot read it in {path}: {error}"),
            };
            faults.push((name, Fault { check: "merged_branch", what }));
        }
        Ok(faults)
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
