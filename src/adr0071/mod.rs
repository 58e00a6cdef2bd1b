//! The functions of ADR-0071 with their exact semantics, for programs that bring their own loop, and for tests.
//!
//! All calls block. A pass runs its tasks one after another and renews no lease.

mod execute;
mod pass;
mod tasks;
mod worker;

use std::sync::Arc;

pub use execute::{default_execute, execute_with};
pub use worker::{TickCounts, WorkerCall};

use crate::client::Queue;
use crate::clock::{Clock, SystemClock};
use crate::config::Config;
use crate::domain::ending::{ExecuteError, Execution};
use crate::domain::run::ClaimedTask;
#[doc(inline)]
pub use crate::domain::task::TaskApplication;
use crate::error::Error;
use crate::ids::{IdSource, RandomIds};
use crate::store::{Mode, Query, Store, StoreError, StoreUrl, TestHook};

/// An open store. ADR-0071 calls it the state database.
///
/// ```
/// use leasehold::Config;
/// use leasehold::adr0071::{StateDb, TaskApplication};
///
/// let dir = tempfile::tempdir()?;
/// let url = format!("sqlite:{}", dir.path().join("state.db").display());
/// let mut db = StateDb::open(&url, Config::adr0071())?;
/// let id = db.submit_task(&TaskApplication::new("agent", "host"))?;
/// assert_eq!(db.run(&id)?.status, "queued");
/// # Ok::<_, Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug)]
pub struct StateDb {
    pub(crate) store: Store,
    pub(crate) config: Config,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) ids: Arc<dyn IdSource>,
}

impl StateDb {
    /// Opens the store at `url` for writing.
    ///
    /// # Errors
    /// [`Error::Store`] if the address is invalid or the store cannot be opened.
    pub fn open(url: &str, config: Config) -> Result<StateDb, Error> {
        let url = StoreUrl::parse(url)?;
        let (clock, ids) = (Arc::new(SystemClock), Arc::new(RandomIds));
        Ok(StateDb::open_with(&url, Mode::Write, config, clock, ids)?)
    }

    /// Opens a store with a clock and ids of the caller.
    ///
    /// # Errors
    /// A [`StoreError`] if the store cannot be opened.
    pub(crate) fn open_with(
        url: &StoreUrl,
        mode: Mode,
        config: Config,
        clock: Arc<dyn Clock>,
        ids: Arc<dyn IdSource>,
    ) -> Result<StateDb, StoreError> {
        Ok(StateDb { store: Store::open(url, mode)?, config, clock, ids })
    }

    /// The settings.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// A client for the same store, with the same settings, clock and ids.
    ///
    /// # Errors
    /// [`Error::Argument`] if the machine has no threads left.
    pub fn queue(&self) -> Result<Queue, Error> {
        let (clock, ids) = (Arc::clone(&self.clock), Arc::clone(&self.ids));
        Queue::on(self.store.another(), self.config.clone(), clock, ids, None)?.reading_apart()
    }

    /// Calls `test_hook` before each write from now on.
    pub(crate) fn set_test_hook(&mut self, test_hook: TestHook) {
        self.store.set_test_hook(test_hook);
    }

    /// Runs one of the [queries](crate::store::ops).
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub(crate) fn read<Q: Query>(&mut self, query: &Q) -> Result<Q::Output, Error> {
        Ok(self.store.read(query)?)
    }
}

/// Runs a claimed task to completion. An [`ExecuteError`] fails the task.
pub type Execute<'a> = dyn FnMut(&ClaimedTask) -> Result<Execution, ExecuteError> + 'a;
