//! Polling a store through its outages, and reporting them.

use leasehold::internal::Reconnecting;
use leasehold::{Error, Queue};

use crate::cli::output::failure;

/// A reader that waits while the store is unavailable.
pub(crate) struct Watch(Reconnecting);

impl Watch {
    pub(crate) fn new(queue: Queue) -> Watch {
        Watch(Reconnecting::new(queue))
    }

    /// Reads, and repeats that during an outage.
    pub(crate) async fn read<T>(
        &mut self,
        read: impl AsyncFn(&Queue) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let read = &read;
        self.0.read(None, |queue| async move { read(&queue).await }, report_outage).await
    }
}

/// Reports the start of an outage, or its end.
pub(crate) fn report_outage(error: Option<Error>) {
    match error {
        Some(error) => failure::say(&format!("the store is unavailable, waiting for it: {error}")),
        None => failure::say("the store is available again"),
    }
}
