//! Keeps slow transfers and lease renewals on separate connections to PostgreSQL.
//!
//! The extra connection lasts for one call. If the server grants none, the call uses the worker's own.

use std::time::Duration;

use tokio::time::sleep;
use tracing::debug;

use super::Services;
use crate::off_thread::off_thread;
use crate::store::{Lane, Operation, Query, Store, StoreError};

impl Services {
    /// Runs a query whose answer may be large, and is never abridged. Other reads do not wait for it.
    pub(crate) async fn download<Q>(&self, query: Q) -> Result<Q::Output, StoreError>
    where
        Q: Query + Clone + Send + 'static,
        Q::Output: Send,
    {
        let copy = query.clone();
        match self.apart(move |store| store.read(&copy)).await {
            Some(output) => Ok(output),
            None => self.reader.abridged(false).read(query).await,
        }
    }

    /// Runs a large write, which may run twice. Other writes do not wait for it.
    pub(crate) async fn upload<O>(&self, operation: O) -> Result<O::Output, StoreError>
    where
        O: Operation + Clone + Send + 'static,
        O::Output: Send,
    {
        let copy = operation.clone();
        match self.apart(move |store| store.write(&copy)).await {
            Some(output) => Ok(output),
            None => self.writer.write(operation, Lane::First).await,
        }
    }

    /// Runs a write that keeps leases, and may run twice. It overtakes DbActor if that is busy for long, such as with an agent's
    /// answer or a schedule's input on a slow link.
    pub(crate) async fn write_in_time<O>(&self, operation: O) -> Result<O::Output, StoreError>
    where
        O: Operation + Clone + Send + 'static,
        O::Output: Send,
    {
        let queued = self.writer.write(operation.clone(), Lane::First);
        let overtaking = async {
            loop {
                sleep(Duration::from_secs_f64(self.times.renewal() / 4.0)).await;
                let copy = operation.clone();
                if let Some(output) = self.apart(move |store| store.write(&copy)).await {
                    return output;
                }
            }
        };
        tokio::select! {
            biased;
            result = queued => result,
            output = overtaking => Ok(output),
        }
    }

    /// Returns nothing if the work has failed, and on SQLite.
    async fn apart<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Store) -> Result<T, StoreError> + Send + 'static,
    ) -> Option<T> {
        if !self.shares_a_server() {
            return None;
        }
        let mut store = self.reader.same_store(self.config.store.clone());
        let result = off_thread(move || work(&mut store)).await.ok()?;
        result.inspect_err(|error| debug!(%error, "cannot use a separate connection")).ok()
    }
}
