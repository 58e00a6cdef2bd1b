//! Reading notifications.

use super::Queue;
use crate::domain::dispatch::DispatchStatus;
use crate::error::Error;
use crate::store::ops::{
    batch_notification, find_notification, list_notifications, notification_history,
    notification_of, preferred_batch,
};
use crate::store::{HistoryEntry, Notification};

impl Queue {
    /// Lists up to `limit` notifications, oldest first. With a `status`, only those that have it.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn notifications(
        &self,
        status: Option<DispatchStatus>,
        limit: u32,
    ) -> Result<Vec<Notification>, Error> {
        self.read(list_notifications(status, limit)).await
    }

    /// Finds a notification by its own id, by the id of its task, or by the id or name of its batch.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn find_notification(&self, id: &str) -> Result<Option<Notification>, Error> {
        // No stored id contains NUL, and PostgreSQL rejects a query that does.
        if id.contains('\0') {
            return Ok(None);
        }
        if let Some(found) = self.read(find_notification(id.to_owned())).await? {
            return Ok(Some(found));
        }
        if let Some(found) = self.read(notification_of(id.to_owned())).await? {
            return Ok(Some(found));
        }
        let Some(batch) = self.read(preferred_batch(id.to_owned(), self.preference())).await?
        else {
            return Ok(None);
        };
        match self.read(batch_notification(batch)).await? {
            Some(id) => self.read(find_notification(id)).await,
            None => Ok(None),
        }
    }

    /// Lists the transitions of a notification, oldest first.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn notification_history(
        &self,
        notification: &Notification,
    ) -> Result<Vec<HistoryEntry>, Error> {
        self.read(notification_history(notification.id.clone())).await
    }
}
