//! Repeats a read until the store answers.

use std::time::Duration;

use tracing::warn;

use super::Services;
use crate::store::{Query, StoreError};

/// The first and the longest delay between two tries.
pub(crate) const PAUSES: (Duration, Duration) = (Duration::from_millis(20), Duration::from_secs(1));

/// Waits for `pause`, and doubles it up to `longest`.
pub(crate) async fn wait(pause: &mut Duration, longest: Duration) {
    tokio::time::sleep(*pause).await;
    *pause = (*pause * 2).min(longest);
}

/// Asks the store until it answers.
pub(crate) async fn until_answered<T>(
    what: &str,
    ask: impl AsyncFn() -> Result<T, StoreError>,
) -> T {
    let mut pause = PAUSES.0;
    loop {
        match ask().await {
            Ok(answer) => return answer,
            Err(error) => warn!(%error, "cannot {what} yet"),
        }
        wait(&mut pause, PAUSES.1).await;
    }
}

impl Services {
    /// Runs a query until the store answers.
    pub(crate) async fn read<Q>(&self, query: impl Fn() -> Q) -> Q::Output
    where
        Q: Query + Send + 'static,
        Q::Output: Send,
    {
        until_answered(query().name(), async || self.reader.read(query()).await).await
    }
}
