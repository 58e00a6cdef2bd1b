//! Polling a store through its outages.

use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::{Queue, Shared, sleep};
use crate::error::Error;
use crate::off_thread::off_thread;
use crate::store::{Mode, StoreError, StoreUrl};

const BACKOFF: Duration = Duration::from_millis(500);

/// Device and inode.
type FileId = (u64, u64);

/// A reader that reopens the store after an outage, or after its file was replaced.
#[derive(Debug)]
pub struct Reconnecting {
    shared: Arc<Shared>,
    identity: Option<Arc<str>>,
    queue: Option<Queue>,
    file: Option<FileId>,
}

impl Reconnecting {
    /// Starts with a queue that is open.
    pub fn new(queue: Queue) -> Reconnecting {
        let (shared, file) = (Arc::clone(&queue.shared), file_id(queue.url()));
        // A queue that lost its file in an earlier outage would report that outage again.
        let is_usable = queue.reader.pin().is_none_or(|pin| pin.check().is_ok());
        let identity = queue.identity.clone();
        Reconnecting { shared, identity, queue: is_usable.then_some(queue), file }
    }

    /// Repeats `read` while the store is unavailable. `on_outage` gets the error when an outage begins, and `None` when it ends.
    ///
    /// # Errors
    /// An error that waiting cannot fix, or the last one before the deadline.
    pub async fn read<T, F: Future<Output = Result<T, Error>>>(
        &mut self,
        deadline: Option<Instant>,
        read: impl Fn(Queue) -> F,
        mut on_outage: impl FnMut(Option<Error>),
    ) -> Result<T, Error> {
        let mut is_unavailable = false;
        loop {
            let result = match self.open().await {
                Ok(queue) => read(queue).await,
                Err(error) => Err(error),
            };
            let left = deadline.map_or(BACKOFF, |at| at.saturating_duration_since(Instant::now()));
            match result {
                Err(error) if is_outage(&error) && !left.is_zero() => {
                    // Reopening also detects a store that was upgraded meanwhile.
                    self.queue = None;
                    if !std::mem::replace(&mut is_unavailable, true) {
                        on_outage(Some(error));
                    }
                }
                result => {
                    if result.is_ok() && is_unavailable {
                        on_outage(None);
                    }
                    return result;
                }
            }
            sleep(left.min(BACKOFF)).await;
        }
    }

    async fn open(&mut self) -> Result<Queue, Error> {
        let file = file_id(&self.shared.url);
        // An open connection would keep reading a file that was removed or replaced, as by a restored backup.
        let queue = match self.queue.take().filter(|_| self.file == file) {
            Some(queue) => queue,
            None => {
                let shared = Arc::clone(&self.shared);
                let opened = off_thread(move || {
                    let (config, locks) = (shared.config.clone(), shared.locks.clone());
                    Queue::connect(&shared.url, Mode::Read, config, locks)
                });
                let queue = opened.await.map_err(|_| StoreError::Interrupted)??;
                Queue { identity: self.identity.clone(), ..queue }
            }
        };
        self.file = file;
        Ok(self.queue.insert(queue).clone())
    }
}

fn file_id(url: &StoreUrl) -> Option<FileId> {
    let StoreUrl::Sqlite(path) = url else { return None };
    std::fs::metadata(path).ok().map(|file| (file.dev(), file.ino()))
}

/// Whether the store may become available again at the same URL.
fn is_outage(error: &Error) -> bool {
    match error {
        Error::Store(
            StoreError::Missing { .. } | StoreError::Replaced { .. } | StoreError::WrongLog { .. },
        ) => true,
        Error::Store(StoreError::Place { source, .. }) => {
            source.kind() != ErrorKind::PermissionDenied
        }
        error => error.is_retryable(),
    }
}
