//! Looking up idempotency keys.

use super::Queue;
use crate::error::Error;
use crate::store::ops::find_key;

impl Queue {
    /// Returns the id of the task that was submitted with this idempotency key.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn task_id_for_key(&self, key: &str) -> Result<Option<String>, Error> {
        // No stored key contains NUL, and PostgreSQL rejects a query that does.
        if key.contains('\0') {
            return Ok(None);
        }
        Ok(self.read(find_key(key.to_owned())).await?.map(|(_, id)| id))
    }
}
