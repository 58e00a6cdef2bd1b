//! How far a change of many tasks has got. The program shows that, and can stop the change with an exact count.

use std::sync::{Arc, Mutex, PoisonError};

use diesel::result::{Error, QueryResult};

/// The stages of a change, in order.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// Nothing is counted yet.
    #[default]
    Starting,
    /// The selected tasks are read.
    Selecting,
    /// The new or changed tasks are checked.
    Checking,
    /// They are written.
    Storing,
}

/// What a [`Meter`] shows.
#[derive(Debug, Clone, Default)]
pub struct Reading {
    /// The latest stage.
    pub stage: Stage,
    /// How many tasks have passed the stage, whether or not that is committed.
    pub passed: usize,
    /// How many must pass it, or 0 if that is unknown.
    pub total: usize,
    /// How many tasks were changed by committed transactions.
    pub stored: usize,
    /// How many writes have not been answered.
    pub open_writes: usize,
    /// Whether a write has failed, and may still have been committed.
    pub has_failed: bool,
    /// What becomes of the other tasks after a stop, unless the same call continues with them.
    pub advice: Option<String>,
    is_rolled_back: bool,
}

/// Clones share one reading. The default measures nothing, and never stops.
#[derive(Debug, Clone, Default)]
pub struct Meter(Option<Arc<Shared>>);

#[derive(Debug)]
struct Shared {
    reading: Mutex<Reading>,
    is_stopped: fn() -> bool,
}

impl Meter {
    /// Once `is_stopped` is true, no counted write begins, and a long one is rolled back.
    pub fn new(is_stopped: fn() -> bool) -> Meter {
        Meter(Some(Arc::new(Shared { reading: Mutex::default(), is_stopped })))
    }

    /// The current state.
    pub fn reading(&self) -> Reading {
        self.with(|reading| reading.clone())
    }

    /// Sets [`Reading::advice`].
    pub fn advise(&self, advice: String) {
        self.with(|reading| reading.advice = Some(advice));
    }

    /// Sets the progress. An earlier stage is ignored, since a change may look up more tasks on its way.
    pub fn reach(&self, stage: Stage, passed: usize, total: usize) {
        self.with(|reading| {
            if stage >= reading.stage {
                (reading.stage, reading.passed, reading.total) = (stage, passed, total);
            }
        });
    }

    /// As [`Meter::reach`], between the statements of one long transaction. Fails after a stop.
    pub(crate) fn reach_in_transaction(&self, passed: usize, total: usize) -> QueryResult<()> {
        self.reach(Stage::Storing, passed, total);
        if !self.is_stopped() {
            return Ok(());
        }
        self.with(|reading| reading.is_rolled_back = true);
        Err(Error::RollbackTransaction)
    }

    /// Runs a write and advances the progress by `tasks`. `stored` reads from its result how many tasks were changed.
    /// After a stop, the write is not started and the future never completes.
    ///
    /// # Errors
    /// Returns the error of the write.
    pub async fn count<T, E>(
        &self,
        tasks: usize,
        write: impl Future<Output = Result<T, E>>,
        stored: impl FnOnce(&T) -> usize,
    ) -> Result<T, E> {
        if !self.begin_write() {
            std::future::pending::<()>().await;
        }
        let result = write.await;
        self.end_write(tasks, result.as_ref().ok().map(stored));
        result
    }

    /// Checks for a stop under the lock, so that no write can start after the tracker has seen a stop and no open writes.
    fn begin_write(&self) -> bool {
        self.with(|reading| {
            let may_begin = !self.is_stopped();
            reading.open_writes += usize::from(may_begin);
            may_begin
        })
    }

    fn end_write(&self, tasks: usize, stored: Option<usize>) {
        self.with(|reading| {
            reading.open_writes = reading.open_writes.saturating_sub(1);
            reading.has_failed |= stored.is_none() && !reading.is_rolled_back;
            reading.passed += stored.map_or(0, |_| tasks);
            reading.stored += stored.unwrap_or(0);
        });
    }

    fn is_stopped(&self) -> bool {
        self.0.as_ref().is_some_and(|shared| (shared.is_stopped)())
    }

    fn with<T>(&self, change: impl FnOnce(&mut Reading) -> T) -> T {
        match &self.0 {
            Some(shared) => {
                change(&mut shared.reading.lock().unwrap_or_else(PoisonError::into_inner))
            }
            None => change(&mut Reading::default()),
        }
    }
}
