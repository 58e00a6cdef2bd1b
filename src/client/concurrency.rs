//! Reading how many tasks a worker runs at once.

use super::Queue;
use crate::error::Error;
use crate::store::ops::{glance, list_reports};

impl Queue {
    /// Returns how many tasks a worker runs at once. `None` for an unknown worker, or one of another program.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn concurrency(&self, worker_id: &str) -> Result<Option<usize>, Error> {
        let report = self.read(list_reports()).await?.into_iter().find(|(id, _)| id == worker_id);
        Ok(report.and_then(|(_, report)| usize::try_from(report.concurrency?).ok()))
    }

    /// Returns the concurrency that was set for a worker after its start, as by `leasehold parallel`, also once it has exited.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn concurrency_override(&self, worker_id: &str) -> Result<Option<usize>, Error> {
        let wanted = self.read(glance(worker_id.to_owned())).await?.wanted_concurrency;
        Ok(wanted.and_then(|wanted| usize::try_from(wanted).ok()))
    }
}
