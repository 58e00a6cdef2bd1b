//! Ties all connections of an open store to the file that was opened.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use super::{Fate, FileId, fate_of, id_of};
use crate::store::StoreError;

/// The database file of a store. Once it is lost, the store fails until it is opened again: what the program knows of the old
/// file, such as its leases, does not hold for a new one.
#[derive(Debug)]
pub(crate) struct Pin {
    shown: String,
    /// Absolute, with its symbolic links.
    path: PathBuf,
    id: FileId,
    loss: OnceLock<StoreError>,
    is_lost: CancellationToken,
    connections: Mutex<usize>,
    closed: Condvar,
}

/// Counts as an open connection until it is dropped.
#[derive(Debug)]
pub(super) struct Counted(pub Arc<Pin>);

impl Pin {
    /// Nothing if there is no such file.
    pub(in crate::store) fn new(path: &Path, shown: &str) -> Option<Arc<Pin>> {
        Some(Arc::new(Pin {
            shown: shown.into(),
            path: std::path::absolute(path).ok()?,
            id: id_of(path)?,
            loss: OnceLock::new(),
            is_lost: CancellationToken::new(),
            connections: Mutex::new(0),
            closed: Condvar::new(),
        }))
    }

    /// Fails if the path no longer leads to the file, or if a connection has found another loss.
    pub fn check(&self) -> Result<(), StoreError> {
        match self.fate() {
            Fate::Deleted => Err(self.lose("was deleted or moved")),
            Fate::Replaced => Err(self.lose("was replaced")),
            Fate::Same(_) => self.loss.get().cloned().map_or(Ok(()), Err),
        }
    }

    pub(super) fn id(&self) -> FileId {
        self.id
    }

    pub(super) fn fate(&self) -> Fate {
        fate_of(&self.path, self.id)
    }

    /// Records a loss, and returns the first one.
    pub(super) fn lose(&self, what: &'static str) -> StoreError {
        let loss =
            self.loss.get_or_init(|| StoreError::Replaced { store: self.shown.clone(), what });
        self.is_lost.cancel();
        loss.clone()
    }

    /// Waits until some use of the store has found a loss.
    pub async fn lost(&self) -> Option<&StoreError> {
        self.is_lost.cancelled().await;
        self.loss.get()
    }

    /// Waits until no connection is open, or for `patience`.
    pub fn wait_until_closed(&self, patience: Duration) {
        drop(self.closed.wait_timeout_while(self.connections(), patience, |open| *open > 0));
    }

    fn connections(&self) -> MutexGuard<'_, usize> {
        self.connections.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Counted {
    pub fn new(pin: Arc<Pin>) -> Counted {
        *pin.connections() += 1;
        Counted(pin)
    }
}

impl Drop for Counted {
    fn drop(&mut self) {
        *self.0.connections() -= 1;
        self.0.closed.notify_all();
    }
}
