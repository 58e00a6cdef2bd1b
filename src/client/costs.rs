//! What coding agents have cost.

use super::Queue;
use crate::error::Error;
use crate::store::ops::{AttemptCost, list_costs, list_partial_costs, list_removed_costs};

impl Queue {
    /// Lists the cost of each attempt that reported one, also of removed tasks, in no order. An entry without tokens stands
    /// for an attempt that was killed before it could report.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn costs(&self) -> Result<Vec<AttemptCost>, Error> {
        let mut costs = self.read(list_removed_costs()).await?;
        costs.extend(self.read(list_costs()).await?);
        costs.extend(self.read(list_partial_costs()).await?);
        Ok(costs)
    }
}
